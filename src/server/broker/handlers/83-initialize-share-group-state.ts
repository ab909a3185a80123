/**
 * InitializeShareGroupState, key 83: the group coordinator gives share partitions an empty state with a
 * start offset (KIP-932). An older state epoch gets FENCED_STATE_EPOCH.
 */

import {
  initializeShareGroupStateRequest,
  initializeShareGroupStateResponse,
} from '../../../common/protocol/messages/83-initialize-share-group-state.ts';
import { defineHandler } from '../requests/handler.ts';
import { onCluster } from '../requests/permissions.ts';
import { failEachPartition, handleEachPartition } from './share-state-request.ts';

export const initializeShareGroupState = defineHandler({
  request: initializeShareGroupStateRequest,
  response: initializeShareGroupStateResponse,
  versions: { min: 0, max: 0 },
  listeners: ['broker'],
  permissions: [onCluster('CLUSTER_ACTION')],
  handle({ share }, request, _context, reply) {
    handleEachPartition(request, reply, (key, { stateEpoch, startOffset }, done) =>
      share.coordinator.initialize(key, stateEpoch, startOffset, done),
    );
  },
  errorResponse: failEachPartition,
});
