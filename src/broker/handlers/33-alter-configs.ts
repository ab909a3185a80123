/** AlterConfigs, key 33, versions 0-2: the old API, which removes every config that the request does not name. */

import { alterConfigsRequest, alterConfigsResponse } from '../../protocol/messages/33-alter-configs.ts';
import { defineHandler } from '../requests/handler.ts';
import { checked } from '../requests/needs.ts';
import { alterConfigs as alterAll, askController, refuseAlterations } from './alter-configs.ts';

export const alterConfigs = defineHandler({
  request: alterConfigsRequest,
  response: alterConfigsResponse,
  listeners: ['broker', 'controller'],
  needs: [checked('ALTER_CONFIGS', 'TOPIC'), checked('ALTER_CONFIGS', 'GROUP'), checked('ALTER_CONFIGS', 'CLUSTER')],
  forwarded: true,
  forwardsItself: true,
  handle(services, request, context, reply) {
    alterAll(
      services,
      request,
      context,
      true,
      (resources, done) => {
        const body = { ...request, resources };
        askController(
          services,
          {
            request: alterConfigsRequest,
            response: alterConfigsResponse,
            body,
            context,
            local: (controller, origin, result) => controller.legacyAlterConfigs(body, origin, result),
            remote: ({ responses }) => responses,
          },
          done,
        );
      },
      reply,
    );
  },
  errorResponse: refuseAlterations,
});
