/**
 * ReadShareGroupStateSummary, key 87: reads the start offsets and epochs of share partitions, without fencing older
 * leaders (KIP-932). v1: the number of completed deliveries (KIP-1226).
 */

import {
  readShareGroupStateSummaryRequest,
  readShareGroupStateSummaryResponse,
} from '../../../common/protocol/messages/87-read-share-group-state-summary.ts';
import { defineHandler } from '../requests/handler.ts';
import { onCluster } from '../requests/permissions.ts';
import { failEachPartition, handleEachPartition } from './share-state-request.ts';

export const readShareGroupStateSummary = defineHandler({
  request: readShareGroupStateSummaryRequest,
  response: readShareGroupStateSummaryResponse,
  versions: { min: 0, max: 1 },
  listeners: ['broker'],
  permissions: [onCluster('CLUSTER_ACTION')],
  handle({ share }, request, _context, reply) {
    handleEachPartition(request, reply, (key, _entry, done) => share.coordinator.readSummary(key, done));
  },
  errorResponse: failEachPartition,
});
