import { errorOf } from '../../../common/network/errors.ts';
import { leaveGroupRequest, leaveGroupResponse } from '../../../common/protocol/messages/13-leave-group.ts';
import { deleteGroupsRequest, deleteGroupsResponse } from '../../../common/protocol/messages/42-delete-groups.ts';
import type { KafkaClient } from '../../client.ts';
import { callCoordinators } from '../../lookups.ts';
import type { ChangeOptions, Results } from '../../types.ts';
import type { MemberDescription } from './describe-groups.ts';
import { groupCall } from './group-call.ts';

/** Deletes groups of any type; success is undefined. */
export function deleteGroups(
  client: KafkaClient,
  groupIds: readonly string[],
  options: ChangeOptions & { readonly callName?: string } = {},
): Promise<Results<string, undefined>> {
  return callCoordinators(client, 'GROUP', groupIds, {
    name: options.callName ?? 'deleteConsumerGroups',
    api: 'DELETE_GROUPS',
    timeoutMs: options.timeoutMs,
    attempt: async (connection, groupsNames, timeoutMs) => {
      const body = { groupsNames };
      options.onSend?.(groupsNames);
      const response = await connection.send(deleteGroupsRequest, deleteGroupsResponse, body, { timeoutMs });
      return new Map(
        response.results.map((result) => [result.groupId, errorOf(result.errorCode, result.errorMessage)]),
      );
    },
  });
}

/** Removes members from a classic or consumer group; results by member id. Throws when the group rejects the whole request. */
export function removeGroupMembers(
  client: KafkaClient,
  groupId: string,
  removed: readonly MemberDescription[],
): Promise<Results<string, undefined>> {
  const reason = 'member was removed by an admin';
  const members = removed.map(({ memberId, groupInstanceId }) => ({ memberId, groupInstanceId, reason }));
  return groupCall(client, 'leaveGroup', 'LEAVE_GROUP', groupId, {}, async (connection, timeoutMs) => {
    const response = await connection.send(leaveGroupRequest, leaveGroupResponse, { groupId, members }, { timeoutMs });
    return (
      errorOf(response.errorCode) ??
      new Map(response.members.map(({ memberId, errorCode }) => [memberId, errorOf(errorCode)]))
    );
  });
}
