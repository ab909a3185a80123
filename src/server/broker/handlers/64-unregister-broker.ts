/** UnregisterBroker, key 64 (KIP-631): removes the registration of a broker that will not return. */

import {
  unregisterBrokerRequest,
  unregisterBrokerResponse,
} from '../../../common/protocol/messages/64-unregister-broker.ts';
import { defineHandler } from '../requests/handler.ts';
import { onCluster } from '../requests/permissions.ts';

export const unregisterBroker = defineHandler({
  request: unregisterBrokerRequest,
  response: unregisterBrokerResponse,
  versions: { min: 0, max: 0 },
  listeners: ['broker', 'controller'],
  permissions: [onCluster('ALTER')],
  forwarded: true,
  handle(services, request, _context, reply) {
    services.kraft.controller.unregisterBroker(request.brokerId, reply);
  },
  errorResponse: (error) => ({ errorCode: error.code, errorMessage: error.message }),
});
