/**
 * JoinGroup, key 11: a member joins or rejoins its classic group and gets the new generation.
 *
 * v1: a separate rebalance timeout. v4: a new member first gets its id, with MEMBER_ID_REQUIRED (KIP-394). v5: static
 * members (KIP-345). v7: protocol type in the response. v8: reason (KIP-800). v9: skipAssignment (KIP-814).
 */

import { joinGroupRequest, joinGroupResponse } from '../../../common/protocol/messages/11-join-group.ts';
import { defineHandler } from '../requests/handler.ts';
import { checkedByHandler, onGroup } from '../requests/permissions.ts';

const FIRST_VERSION_WITH_NULLABLE_PROTOCOL_NAME = 7;

export const joinGroup = defineHandler({
  request: joinGroupRequest,
  response: joinGroupResponse,
  versions: { min: 0, max: 9 },
  listeners: ['broker'],
  // The join of a classic member can refresh the regex subscriptions of a consumer group, which match only authorized
  // topics.
  permissions: [onGroup('READ'), checkedByHandler('DESCRIBE', 'TOPIC')],
  handle(services, request, context, reply) {
    const { groupId } = request;
    context.connection.groupId = groupId;
    services.groups.beforeJoin?.({ groupId, memberId: request.memberId, classicClient: context.connection });
    let isWaiting = true;
    services.groups.joinGroup(request, context, (response) => {
      isWaiting = false;
      if (response.memberId) context.connection.memberId = response.memberId;
      if (!response.errorCode) services.heartbeats.record(groupId, response.memberId ?? '', context.connection);
      services.diagnostics.onHeartbeat(groupId, response.memberId ?? '', context.connection, false);
      reply(response);
    });
    // A member sends no heartbeats while it waits for the others.
    if (isWaiting) services.heartbeats.record(groupId, request.memberId, context.connection);
    services.diagnostics.onJoinRequest(groupId, request.memberId, context.connection);
  },
  errorResponse: (error, _request, { apiVersion }) => ({
    errorCode: error.code,
    protocolName: apiVersion >= FIRST_VERSION_WITH_NULLABLE_PROTOCOL_NAME ? null : '',
  }),
});
