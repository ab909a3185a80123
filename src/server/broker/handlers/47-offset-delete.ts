/**
 * OffsetDelete, key 47: deletes offsets of a group (KIP-496). A topic that a member subscribes to gets the
 * error GROUP_SUBSCRIBED_TO_TOPIC.
 */

import { offsetDeleteRequest, offsetDeleteResponse } from '../../../common/protocol/messages/47-offset-delete.ts';
import { defineHandler } from '../requests/handler.ts';
import { checkedByHandler, onGroup } from '../requests/permissions.ts';

export const offsetDelete = defineHandler({
  request: offsetDeleteRequest,
  response: offsetDeleteResponse,
  versions: { min: 0, max: 0 },
  listeners: ['broker'],
  permissions: [onGroup('DELETE'), checkedByHandler('READ', 'TOPIC')],
  handle: (services, request, context, reply) => services.groups.deleteOffsets(request, context, reply),
  errorResponse: (error) => ({ errorCode: error.code }),
});
