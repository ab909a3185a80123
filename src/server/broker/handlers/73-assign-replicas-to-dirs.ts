/** AssignReplicasToDirs, key 73 (KIP-858): a broker reports which log directories hold its replicas. */

import {
  assignReplicasToDirsRequest,
  assignReplicasToDirsResponse,
} from '../../../common/protocol/messages/73-assign-replicas-to-dirs.ts';
import { defineHandler } from '../requests/handler.ts';
import { onCluster } from '../requests/permissions.ts';

export const assignReplicasToDirs = defineHandler({
  request: assignReplicasToDirsRequest,
  response: assignReplicasToDirsResponse,
  versions: { min: 0, max: 0 },
  listeners: ['controller'],
  permissions: [onCluster('CLUSTER_ACTION')],

  handle(services, request, _context, reply) {
    services.kraft.controller.assignReplicasToDirs(request, reply);
  },
  errorResponse: (error) => ({ errorCode: error.code }),
});
