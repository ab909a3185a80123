/** AlterPartitionReassignments, key 45 (KIP-455, KIP-860): starts or cancels reassignments. */

import {
  alterPartitionReassignmentsRequest,
  alterPartitionReassignmentsResponse,
} from '../../../common/protocol/messages/45-alter-partition-reassignments.ts';
import { defineHandler } from '../requests/handler.ts';
import { onCluster } from '../requests/permissions.ts';

export const alterPartitionReassignments = defineHandler({
  request: alterPartitionReassignmentsRequest,
  response: alterPartitionReassignmentsResponse,
  versions: { min: 0, max: 1 },
  listeners: ['broker', 'controller'],
  permissions: [onCluster('ALTER')],
  forwarded: true,
  handle(services, request, _context, reply) {
    services.kraft.controller.alterPartitionReassignments(request, reply);
  },
  errorResponse: (error, request) => ({
    errorCode: error.code,
    errorMessage: error.message,
    responses: request.topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ partitionIndex }) => ({
        partitionIndex,
        errorCode: error.code,
        errorMessage: error.message,
      })),
    })),
  }),
});
