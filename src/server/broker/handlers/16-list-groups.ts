/**
 * ListGroups, key 16: lists the groups of all types that this broker coordinates.
 *
 * v4: states, and a filter by state (KIP-518). v5: types, and a filter by type (KIP-848). Filters ignore case.
 */

import { listGroupsRequest, listGroupsResponse } from '../../../common/protocol/messages/16-list-groups.ts';
import { defineHandler } from '../requests/handler.ts';
import { checkedByHandler } from '../requests/permissions.ts';

export const listGroups = defineHandler({
  request: listGroupsRequest,
  response: listGroupsResponse,
  versions: { min: 0, max: 5 },
  listeners: ['broker'],
  permissions: [checkedByHandler('DESCRIBE', 'CLUSTER'), checkedByHandler('DESCRIBE', 'GROUP')],
  handle(services, request, context, reply) {
    const { access } = context;
    services.groups.listGroups(request, context, (response) => {
      const isVisible = (groupId = ''): boolean =>
        access.has('DESCRIBE', 'CLUSTER') || access.has('DESCRIBE', 'GROUP', groupId);
      reply({ ...response, groups: response.groups?.filter(({ groupId }) => isVisible(groupId)) });
    });
  },
  errorResponse: (error) => ({ errorCode: error.code }),
});
