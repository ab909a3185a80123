/**
 * ShareGroupHeartbeat, key 76: a member of a share group (KIP-932) joins, reports its subscription and gets
 * its assignment. It leaves with epoch -1. The error is UNSUPPORTED_VERSION while share.version is finalised at 0.
 */

import { KafkaError } from '../../../common/base/kafka-error.ts';
import {
  shareGroupHeartbeatRequest,
  shareGroupHeartbeatResponse,
} from '../../../common/protocol/messages/76-share-group-heartbeat.ts';
import { estimateHeartbeatProcessingMs } from '../groups/join-cost.ts';
import { defineHandler } from '../requests/handler.ts';
import { checkedByHandler, onGroup } from '../requests/permissions.ts';
import { requireShareGroups } from './group-features.ts';
import { requireDescribeOnTopics } from './group-permissions.ts';
import { recordHeartbeat } from './heartbeats.ts';

const MAX_MEMBER_ID_LENGTH = 36;

export const shareGroupHeartbeat = defineHandler({
  request: shareGroupHeartbeatRequest,
  response: shareGroupHeartbeatResponse,
  versions: { min: 1, max: 1 },
  listeners: ['broker'],
  checkFeature: requireShareGroups,
  permissions: [onGroup('READ'), checkedByHandler('DESCRIBE', 'TOPIC')],
  estimatedProcessingMs: estimateHeartbeatProcessingMs,
  handle(services, request, context, reply) {
    if (request.memberId === '' || request.memberId.length > MAX_MEMBER_ID_LENGTH)
      throw new KafkaError('INVALID_REQUEST');
    requireDescribeOnTopics(context.access, request.subscribedTopicNames);
    context.connection.groupId = request.groupId;
    if (request.memberEpoch === 0) services.groups.beforeJoin?.({ ...request, topics: request.subscribedTopicNames });
    services.groups.share.heartbeat(request, context, (response) => {
      recordHeartbeat(services, context, request, response);
      reply(response);
    });
  },
  errorResponse: (error) => ({ errorCode: error.code }),
});
