/** IncrementalAlterConfigs, key 44 (KIP-339): sets, deletes, appends to and subtracts from configs. */

import type { Callback } from '../../../common/base/callback.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import {
  incrementalAlterConfigsRequest,
  incrementalAlterConfigsResponse,
} from '../../../common/protocol/messages/44-incremental-alter-configs.ts';
import type { AlterResult } from '../../metadata/controller/config-changes.ts';
import { defineHandler } from '../requests/handler.ts';
import { checkedByHandler } from '../requests/permissions.ts';
import { alterConfigs, alterConfigsErrorResponse, originOf } from './alter-configs.ts';
import { reportAlteredRemovedConfigs } from './removed-configs.ts';

export const incrementalAlterConfigs = defineHandler({
  request: incrementalAlterConfigsRequest,
  response: incrementalAlterConfigsResponse,
  versions: { min: 0, max: 1 },
  listeners: ['broker', 'controller'],
  permissions: [
    checkedByHandler('ALTER_CONFIGS', 'TOPIC'),
    checkedByHandler('ALTER_CONFIGS', 'GROUP'),
    checkedByHandler('ALTER_CONFIGS', 'CLUSTER'),
    checkedByHandler('CLUSTER_ACTION', 'CLUSTER'),
  ],
  forwarded: true,
  forwardsItself: true,
  handle(services, request, context, reply) {
    const alter = (resources: typeof request.resources, done: Callback<readonly AlterResult[]>): void => {
      const body = { ...request, resources };
      services.kraft.forwarder.forwardRequest({
        request: incrementalAlterConfigsRequest,
        response: incrementalAlterConfigsResponse,
        body,
        context,
        local: (controller, result) => controller.incrementalAlterConfigs(body, originOf(context), result),
        remote: ({ responses }) => responses,
        reply(results: readonly AlterResult[] | KafkaError) {
          if (!(results instanceof KafkaError)) reportAlteredRemovedConfigs(services, context, resources, results);
          done(results);
        },
      });
    };
    alterConfigs(services, request, context, false, alter, reply);
  },
  errorResponse: alterConfigsErrorResponse,
});
