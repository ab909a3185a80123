/** ListPartitionReassignments, key 46 (KIP-455): lists ongoing reassignments. */

import {
  listPartitionReassignmentsRequest,
  listPartitionReassignmentsResponse,
} from '../../../common/protocol/messages/46-list-partition-reassignments.ts';
import { defineHandler } from '../requests/handler.ts';
import { onCluster } from '../requests/permissions.ts';

export const listPartitionReassignments = defineHandler({
  request: listPartitionReassignmentsRequest,
  response: listPartitionReassignmentsResponse,
  versions: { min: 0, max: 0 },
  listeners: ['broker', 'controller'],
  permissions: [onCluster('DESCRIBE')],
  forwarded: true,
  handle(services, request, _context, reply) {
    services.kraft.controller.listPartitionReassignments(request, reply);
  },
  errorResponse: (error, { topics }) => ({
    errorCode: error.code,
    errorMessage: error.message,
    topics: (topics ?? []).map(({ name, partitionIndexes }) => ({
      name,
      partitions: partitionIndexes.map((partitionIndex) => ({ partitionIndex })),
    })),
  }),
});
