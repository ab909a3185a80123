/** BrokerHeartbeat, key 63 (KIP-631): a broker reports that it is alive, or asks to shut down. */

import {
  brokerHeartbeatRequest,
  brokerHeartbeatResponse,
} from '../../../common/protocol/messages/63-broker-heartbeat.ts';
import { defineHandler } from '../requests/handler.ts';
import { onCluster } from '../requests/permissions.ts';

export const brokerHeartbeat = defineHandler({
  request: brokerHeartbeatRequest,
  response: brokerHeartbeatResponse,
  versions: { min: 0, max: 2 },
  listeners: ['controller'],
  permissions: [onCluster('CLUSTER_ACTION')],

  handle(services, request, { connection, channel }, reply) {
    services.kraft.deadNodes.onHeartbeat(request.brokerId, connection, channel);
    services.kraft.controller.heartbeat(request, reply);
  },
  errorResponse: (error) => ({ errorCode: error.code }),
});
