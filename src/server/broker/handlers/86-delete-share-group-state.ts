/**
 * DeleteShareGroupState, key 86: the group coordinator deletes the state of share partitions (KIP-932). Deleting
 * missing state is not an error.
 */

import {
  deleteShareGroupStateRequest,
  deleteShareGroupStateResponse,
} from '../../../common/protocol/messages/86-delete-share-group-state.ts';
import { defineHandler } from '../requests/handler.ts';
import { onCluster } from '../requests/permissions.ts';
import { failEachPartition, handleEachPartition } from './share-state-request.ts';

export const deleteShareGroupState = defineHandler({
  request: deleteShareGroupStateRequest,
  response: deleteShareGroupStateResponse,
  versions: { min: 0, max: 0 },
  listeners: ['broker'],
  permissions: [onCluster('CLUSTER_ACTION')],
  handle({ share }, request, _context, reply) {
    handleEachPartition(request, reply, (key, _entry, done) => share.coordinator.delete(key, done));
  },
  errorResponse: failEachPartition,
});
