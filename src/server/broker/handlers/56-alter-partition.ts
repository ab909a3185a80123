/** AlterPartition, key 56 (KIP-497): a partition's leader changes its ISR. */

import { alterPartitionRequest, alterPartitionResponse } from '../../../common/protocol/messages/56-alter-partition.ts';
import { defineHandler } from '../requests/handler.ts';
import { onCluster } from '../requests/permissions.ts';

export const alterPartition = defineHandler({
  request: alterPartitionRequest,
  response: alterPartitionResponse,
  versions: { min: 2, max: 3 },
  listeners: ['controller'],
  permissions: [onCluster('CLUSTER_ACTION')],

  handle(services, request, context, reply) {
    services.kraft.controller.alterPartition(request, context.apiVersion, reply);
  },
  errorResponse: (error) => ({ errorCode: error.code }),
});
