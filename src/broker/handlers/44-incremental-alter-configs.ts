/** IncrementalAlterConfigs, key 44 (KIP-339): sets, deletes, appends to and subtracts from configs. */

import type { Callback } from '../../base/callback.ts';
import type { AlterResult } from '../../metadata/controller/config-changes.ts';
import {
  incrementalAlterConfigsRequest,
  incrementalAlterConfigsResponse,
} from '../../protocol/messages/44-incremental-alter-configs.ts';
import { defineHandler } from '../requests/handler.ts';
import { checked } from '../requests/needs.ts';
import { alterConfigs, originOf, refuseAlterations } from './alter-configs.ts';

export const incrementalAlterConfigs = defineHandler({
  request: incrementalAlterConfigsRequest,
  response: incrementalAlterConfigsResponse,
  versions: { min: 0, max: 1 },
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
    const alter = (resources: typeof request.resources, done: Callback<readonly AlterResult[]>): void => {
      const body = { ...request, resources };
      services.kraft.forwarder.passOn({
        request: incrementalAlterConfigsRequest,
        response: incrementalAlterConfigsResponse,
        body,
        context,
        local: (controller, result) => controller.incrementalAlterConfigs(body, originOf(context), result),
        remote: ({ responses }) => responses,
        reply: done,
      });
    };
    alterConfigs(services, request, context, false, alter, reply);
  },
  errorResponse: refuseAlterations,
});
