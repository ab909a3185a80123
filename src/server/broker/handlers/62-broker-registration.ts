/** BrokerRegistration, key 62 (KIP-631): a broker joins the cluster. */

import {
  brokerRegistrationRequest,
  brokerRegistrationResponse,
} from '../../../common/protocol/messages/62-broker-registration.ts';
import { defineHandler } from '../requests/handler.ts';
import { onCluster } from '../requests/permissions.ts';

export const brokerRegistration = defineHandler({
  request: brokerRegistrationRequest,
  response: brokerRegistrationResponse,
  versions: { min: 0, max: 4 },
  listeners: ['controller'],
  permissions: [onCluster('CLUSTER_ACTION')],

  handle(services, request, _context, reply) {
    services.kraft.controller.registerBroker(request, reply);
  },
  errorResponse: (error) => ({ errorCode: error.code }),
});
