/**
 * StreamsGroupDescribe, key 89, versions 0-1: describes the streams groups (KIP-1071) that this broker coordinates.
 *
 * v1: the name of the assignor and, on request, the description of the topology (KIP-1331). An unknown group, or a group of
 * another type, gets GROUP_ID_NOT_FOUND. UNSUPPORTED_VERSION means the same as in StreamsGroupHeartbeat.
 */
import {
  streamsGroupDescribeRequest,
  streamsGroupDescribeResponse,
} from '../../protocol/messages/89-streams-group-describe.ts';
import { defineHandler } from '../requests/handler.ts';
import { withGroupOperations } from './authorized-operations.ts';
import { requireStreamsGroups } from './consumer-group-feature.ts';

export const streamsGroupDescribe = defineHandler({
  request: streamsGroupDescribeRequest,
  response: streamsGroupDescribeResponse,
  listeners: ['broker'],
  handle(services, request, context, reply) {
    requireStreamsGroups(services);
    services.groups.streams.describe(request, context, ({ groups = [] }) => {
      reply({ groups: request.includeAuthorizedOperations ? withGroupOperations(groups) : groups });
    });
  },
  errorResponse: (error, request) => ({
    groups: request.groupIds.map((groupId) => ({ groupId, errorCode: error.code })),
  }),
});
