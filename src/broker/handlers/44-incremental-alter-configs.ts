/** IncrementalAlterConfigs, key 44, versions 0-1 (KIP-339): sets, deletes, appends to and subtracts from configs. */

import {
  incrementalAlterConfigsRequest,
  incrementalAlterConfigsResponse,
} from '../../protocol/messages/44-incremental-alter-configs.ts';
import { defineHandler } from '../requests/handler.ts';
import { checked } from '../requests/needs.ts';
import { alterConfigs, askController, refuseAlterations } from './alter-configs.ts';

export const incrementalAlterConfigs = defineHandler({
  request: incrementalAlterConfigsRequest,
  response: incrementalAlterConfigsResponse,
  listeners: ['broker', 'controller'],
  needs: [
    checked('ALTER_CONFIGS', 'TOPIC'),
    checked('ALTER_CONFIGS', 'GROUP'),
    checked('ALTER_CONFIGS', 'CLUSTER'),
    checked('CLUSTER_ACTION', 'CLUSTER'),
  ],
  forwarded: true,
  forwardsItself: true,
  handle(services, request, context, reply) {
    alterConfigs(
      services,
      request,
      context,
      false,
      (resources, done) => {
        const body = { ...request, resources };
        askController(
          services,
          {
            request: incrementalAlterConfigsRequest,
            response: incrementalAlterConfigsResponse,
            body,
            context,
            local: (controller, origin, result) => controller.incrementalAlterConfigs(body, origin, result),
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
