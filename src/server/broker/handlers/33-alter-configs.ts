/** AlterConfigs, key 33: the old API, which removes every config that the request does not name. */

import type { Callback } from '../../../common/base/callback.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { alterConfigsRequest, alterConfigsResponse } from '../../../common/protocol/messages/33-alter-configs.ts';
import type { AlterResult } from '../../metadata/controller/config-changes.ts';
import { defineHandler } from '../requests/handler.ts';
import { checkedByHandler } from '../requests/permissions.ts';
import { alterConfigs as alterAll, alterConfigsErrorResponse, originOf } from './alter-configs.ts';
import { reportAlteredRemovedConfigs } from './removed-configs.ts';

export const alterConfigs = defineHandler({
  request: alterConfigsRequest,
  response: alterConfigsResponse,
  versions: { min: 0, max: 2 },
  listeners: ['broker', 'controller'],
  permissions: [
    checkedByHandler('ALTER_CONFIGS', 'TOPIC'),
    checkedByHandler('ALTER_CONFIGS', 'GROUP'),
    checkedByHandler('ALTER_CONFIGS', 'CLUSTER'),
  ],
  forwarded: true,
  forwardsItself: true,
  handle(services, request, context, reply) {
    const alter = (resources: typeof request.resources, done: Callback<readonly AlterResult[]>): void => {
      const body = { ...request, resources };
      services.kraft.forwarder.forwardRequest({
        request: alterConfigsRequest,
        response: alterConfigsResponse,
        body,
        context,
        local: (controller, result) => controller.legacyAlterConfigs(body, originOf(context), result),
        remote: ({ responses }) => responses,
        reply(results: readonly AlterResult[] | KafkaError) {
          if (!(results instanceof KafkaError)) reportAlteredRemovedConfigs(services, context, resources, results);
          done(results);
        },
      });
    };
    alterAll(services, request, context, true, alter, reply);
  },
  errorResponse: alterConfigsErrorResponse,
});
