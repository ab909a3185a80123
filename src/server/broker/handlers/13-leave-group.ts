/**
 * LeaveGroup, key 13: members leave their group at once, before their sessions time out.
 *
 * v3: several members, each with its own error; administrators name static members without a member id (KIP-345).
 * v5: reasons (KIP-800).
 */

import { leaveGroupRequest, leaveGroupResponse } from '../../../common/protocol/messages/13-leave-group.ts';
import { defineHandler } from '../requests/handler.ts';
import { onGroup } from '../requests/permissions.ts';

export const leaveGroup = defineHandler({
  request: leaveGroupRequest,
  response: leaveGroupResponse,
  versions: { min: 0, max: 5 },
  listeners: ['broker'],
  permissions: [onGroup('READ')],
  handle: (services, request, context, reply) => services.groups.leaveGroup(request, context, reply),
  errorResponse: (error) => ({ errorCode: error.code }),
});
