/**
 * StreamsGroupDescribe, key 89: describes the streams groups (KIP-1071) that this broker coordinates.
 *
 * v1: the name of the assignor and, on request, the description of the topology (KIP-1331). An unknown group, or a group of
 * another type, gets GROUP_ID_NOT_FOUND. UNSUPPORTED_VERSION means the same as in StreamsGroupHeartbeat.
 */

import {
  streamsGroupDescribeRequest,
  streamsGroupDescribeResponse,
} from '../../../common/protocol/messages/89-streams-group-describe.ts';
import { defineHandler } from '../requests/handler.ts';
import { checkedByHandler } from '../requests/permissions.ts';
import { requireStreamsGroups } from './group-features.ts';
import { describeAuthorizedGroups, topicsOfTopology } from './group-permissions.ts';

export const streamsGroupDescribe = defineHandler({
  request: streamsGroupDescribeRequest,
  response: streamsGroupDescribeResponse,
  versions: { min: 0, max: 1 },
  listeners: ['broker'],
  permissions: [checkedByHandler('DESCRIBE', 'GROUP'), checkedByHandler('DESCRIBE', 'TOPIC')],
  handle(services, request, context, reply) {
    requireStreamsGroups(services);
    const describe = (groupIds: readonly string[]) =>
      services.groups.streams.describe(groupIds, request.includeTopologyDescription);
    const response = describeAuthorizedGroups(context.access, request, describe, {
      topicsOf: ({ topology }) => topicsOfTopology(topology?.subtopologies ?? []),
      message: 'The described group uses topics that the client is not authorized to describe.',
    });
    reply(response);
  },
  errorResponse: (error, request) => ({
    groups: request.groupIds.map((groupId) => ({ groupId, errorCode: error.code })),
  }),
});
