/**
 * WriteShareGroupState, key 85: the leader of a partition stores the states of records (KIP-932). Apache Kafka's
 * brokers may send several writes for one partition, and expect one result. v1: the number of completed deliveries
 * (KIP-1226).
 */

import {
  writeShareGroupStateRequest,
  writeShareGroupStateResponse,
} from '../../../common/protocol/messages/85-write-share-group-state.ts';
import { combineWrites } from '../../share/state/state-batches.ts';
import { defineHandler } from '../requests/handler.ts';
import { onCluster } from '../requests/permissions.ts';
import { failEachPartition, handleEachPartition } from './share-state-request.ts';

export const writeShareGroupState = defineHandler({
  request: writeShareGroupStateRequest,
  response: writeShareGroupStateResponse,
  versions: { min: 0, max: 1 },
  listeners: ['broker'],
  permissions: [onCluster('CLUSTER_ACTION')],
  handle({ share }, request, _context, reply) {
    handleEachPartition(request, reply, (key, last, done, earlier) => {
      const ofSameState = earlier.filter(({ stateEpoch }) => stateEpoch === last.stateEpoch);
      share.coordinator.write(key, combineWrites(ofSameState, last), done);
    });
  },
  errorResponse: failEachPartition,
});
