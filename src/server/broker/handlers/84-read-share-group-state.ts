/**
 * ReadShareGroupState, key 84: the leader of a partition reads the state of a share group (KIP-932). From
 * then on, older leaders get FENCED_LEADER_EPOCH.
 */

import {
  readShareGroupStateRequest,
  readShareGroupStateResponse,
} from '../../../common/protocol/messages/84-read-share-group-state.ts';
import { defineHandler } from '../requests/handler.ts';
import { onCluster } from '../requests/permissions.ts';
import { failEachPartition, handleEachPartition } from './share-state-request.ts';

export const readShareGroupState = defineHandler({
  request: readShareGroupStateRequest,
  response: readShareGroupStateResponse,
  versions: { min: 0, max: 0 },
  listeners: ['broker'],
  permissions: [onCluster('CLUSTER_ACTION')],
  handle({ share }, request, _context, reply) {
    handleEachPartition(request, reply, (key, { leaderEpoch }, done) => share.coordinator.read(key, leaderEpoch, done));
  },
  errorResponse: failEachPartition,
});
