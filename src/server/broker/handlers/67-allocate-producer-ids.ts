/** AllocateProducerIds, key 67 (KIP-730): a broker gets a block of producer ids. */

import {
  allocateProducerIdsRequest,
  allocateProducerIdsResponse,
} from '../../../common/protocol/messages/67-allocate-producer-ids.ts';
import { defineHandler } from '../requests/handler.ts';
import { onCluster } from '../requests/permissions.ts';

export const allocateProducerIds = defineHandler({
  request: allocateProducerIdsRequest,
  response: allocateProducerIdsResponse,
  versions: { min: 0, max: 0 },
  listeners: ['controller'],
  permissions: [onCluster('CLUSTER_ACTION')],
  forwarded: true,
  handle(services, request, _context, reply) {
    services.kraft.controller.allocateProducerIds(request, reply);
  },
  errorResponse: (error) => ({ errorCode: error.code }),
});
