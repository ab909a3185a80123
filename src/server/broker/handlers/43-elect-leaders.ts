/** ElectLeaders, key 43: elects preferred leaders, since version 1 also unclean ones (KIP-460). */

import { electLeadersRequest, electLeadersResponse } from '../../../common/protocol/messages/43-elect-leaders.ts';
import { defineHandler } from '../requests/handler.ts';
import { onCluster } from '../requests/permissions.ts';

const FIRST_VERSION_WITH_REQUEST_ERROR = 1;

export const electLeaders = defineHandler({
  request: electLeadersRequest,
  response: electLeadersResponse,
  versions: { min: 0, max: 2 },
  listeners: ['broker', 'controller'],
  permissions: [onCluster('ALTER')],
  forwarded: true,
  handle(services, request, _context, reply) {
    services.kraft.controller.electLeaders(request, reply);
  },
  errorResponse: (error, request, { apiVersion }) => ({
    ...(apiVersion >= FIRST_VERSION_WITH_REQUEST_ERROR ? { errorCode: error.code } : {}),
    replicaElectionResults: (request.topicPartitions ?? []).map(({ topic, partitions }) => ({
      topic,
      partitionResult: partitions.map((partitionId) => ({
        partitionId,
        errorCode: error.code,
        errorMessage: error.message,
      })),
    })),
  }),
});
