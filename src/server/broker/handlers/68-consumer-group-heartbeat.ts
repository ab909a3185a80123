/**
 * ConsumerGroupHeartbeat, key 68: a member of a consumer group (KIP-848) joins, reports its subscription
 * and its partitions, and gets its assignment. It leaves with epoch -1; a static member leaves for a while with -2.
 *
 * v1: subscriptions by regular expression; the member creates its own id (KIP-1082). The error is UNSUPPORTED_VERSION
 * while group.version is finalised at 0, or when group.coordinator.rebalance.protocols does not contain `consumer`.
 */

import {
  consumerGroupHeartbeatRequest,
  consumerGroupHeartbeatResponse,
} from '../../../common/protocol/messages/68-consumer-group-heartbeat.ts';
import { estimateHeartbeatProcessingMs } from '../groups/join-cost.ts';
import { defineHandler } from '../requests/handler.ts';
import { checkedByHandler, onGroup } from '../requests/permissions.ts';
import { requireConsumerGroups } from './group-features.ts';
import { requireDescribeOnTopics } from './group-permissions.ts';
import { recordHeartbeat } from './heartbeats.ts';

export const consumerGroupHeartbeat = defineHandler({
  request: consumerGroupHeartbeatRequest,
  response: consumerGroupHeartbeatResponse,
  versions: { min: 0, max: 1 },
  listeners: ['broker'],
  checkFeature: requireConsumerGroups,
  permissions: [onGroup('READ'), checkedByHandler('DESCRIBE', 'TOPIC')],
  estimatedProcessingMs: estimateHeartbeatProcessingMs,
  handle(services, request, context, reply) {
    requireDescribeOnTopics(context.access, request.subscribedTopicNames);
    context.connection.groupId = request.groupId;
    if (request.memberEpoch === 0) services.groups.beforeJoin?.({ ...request, topics: request.subscribedTopicNames });
    else services.groups.beforeHeartbeat?.(request);
    services.groups.consumerGroupHeartbeat(request, context, (response) => {
      recordHeartbeat(services, context, request, response);
      reply(response);
    });
  },
  errorResponse: (error) => ({ errorCode: error.code }),
});
