/**
 * SyncGroup, key 14: the group leader sends the assignment, and every member gets its part.
 *
 * v3: static members (KIP-345). v5: protocol type and name are required; without them the error is
 * INCONSISTENT_GROUP_PROTOCOL (KIP-559).
 */

import { syncGroupRequest, syncGroupResponse } from '../../../common/protocol/messages/14-sync-group.ts';
import { defineHandler } from '../requests/handler.ts';
import { checkedByHandler } from '../requests/permissions.ts';

export const syncGroup = defineHandler({
  request: syncGroupRequest,
  response: syncGroupResponse,
  versions: { min: 0, max: 5 },
  listeners: ['broker'],
  permissions: [checkedByHandler('READ', 'GROUP')],
  handle: (services, request, context, reply) => services.groups.syncGroup(request, context, reply),
  errorResponse: (error) => ({ errorCode: error.code }),
});
