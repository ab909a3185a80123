/** DeleteGroups, key 42: deletes groups without members, and their offsets. Each has its own error. */
import { ErrorCode } from '../../../common/protocol/error-codes.ts';
import { deleteGroupsRequest, deleteGroupsResponse } from '../../../common/protocol/messages/42-delete-groups.ts';
import { defineHandler } from '../requests/handler.ts';
import { checkedByHandler, partitionBy } from '../requests/permissions.ts';

export const deleteGroups = defineHandler({
  request: deleteGroupsRequest,
  response: deleteGroupsResponse,
  versions: { min: 0, max: 3 },
  listeners: ['broker'],
  permissions: [checkedByHandler('DELETE', 'GROUP')],
  handle(services, request, context, reply) {
    const requested = [...new Set(request.groupsNames)];
    const [groupsNames, denied] = partitionBy(requested, (groupId) =>
      context.access.authorize('DELETE', 'GROUP', groupId),
    );
    const deniedResults = denied.map((groupId) => ({ groupId, errorCode: ErrorCode.GROUP_AUTHORIZATION_FAILED }));
    services.groups.deleteGroups({ ...request, groupsNames }, context, ({ results = [] }) =>
      reply({ results: [...results, ...deniedResults] }),
    );
  },
  errorResponse: (error, request) => ({
    results: request.groupsNames.map((groupId) => ({ groupId, errorCode: error.code })),
  }),
});
