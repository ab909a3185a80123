/**
 * DescribeGroups, key 15: describes the classic groups that this broker coordinates.
 *
 * v3: authorized operations (KIP-430). v4: group instance ids. v6: GROUP_ID_NOT_FOUND with a message for an unknown
 * group (KIP-1043). The state of an unknown group is Dead in all versions.
 */

import { describeGroupsRequest, describeGroupsResponse } from '../../../common/protocol/messages/15-describe-groups.ts';
import { defineHandler } from '../requests/handler.ts';
import { checkedByHandler } from '../requests/permissions.ts';
import { describeAuthorizedGroups } from './group-permissions.ts';

export const describeGroups = defineHandler({
  request: describeGroupsRequest,
  response: describeGroupsResponse,
  versions: { min: 0, max: 6 },
  listeners: ['broker'],
  permissions: [checkedByHandler('DESCRIBE', 'GROUP')],
  handle(services, request, context, reply) {
    const describe = (groupIds: readonly string[]) => services.groups.describeGroups(groupIds, context.apiVersion);
    reply(describeAuthorizedGroups(context.access, { ...request, groupIds: request.groups }, describe));
  },
  errorResponse: (error, request) => ({
    groups: request.groups.map((groupId) => ({ groupId, errorCode: error.code })),
  }),
});
