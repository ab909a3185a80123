/**
 * Heartbeat, key 12: keeps a member's session alive. REBALANCE_IN_PROGRESS tells the member to rejoin.
 *
 * v3: static members (KIP-345). While the group is loading, the response has no error.
 */

import { heartbeatRequest, heartbeatResponse } from '../../../common/protocol/messages/12-heartbeat.ts';
import { defineHandler } from '../requests/handler.ts';
import { onGroup } from '../requests/permissions.ts';
import { recordHeartbeat } from './heartbeats.ts';

export const heartbeat = defineHandler({
  request: heartbeatRequest,
  response: heartbeatResponse,
  versions: { min: 0, max: 4 },
  listeners: ['broker'],
  permissions: [onGroup('READ')],
  handle(services, request, context, reply) {
    const { groupId } = request;
    context.connection.groupId = groupId;
    services.groups.beforeHeartbeat?.(request);
    services.groups.heartbeat(request, context, (response) => {
      recordHeartbeat(services, context, request, response);
      reply(response);
    });
  },
  errorResponse: (error) => ({ errorCode: error.code }),
});
