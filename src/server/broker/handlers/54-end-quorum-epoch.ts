/** EndQuorumEpoch, key 54 (KIP-595): the leader of the metadata quorum steps down. */

import {
  endQuorumEpochRequest,
  endQuorumEpochResponse,
} from '../../../common/protocol/messages/54-end-quorum-epoch.ts';
import { defineHandler } from '../requests/handler.ts';
import { onCluster } from '../requests/permissions.ts';
import { raftContext } from './raft-context.ts';

export const endQuorumEpoch = defineHandler({
  request: endQuorumEpochRequest,
  response: endQuorumEpochResponse,
  versions: { min: 0, max: 1 },
  listeners: ['controller'],
  permissions: [onCluster('CLUSTER_ACTION')],
  handle(services, request, context, reply) {
    reply(services.kraft.raft.handleEndQuorumEpoch(request, raftContext(context)));
  },
  errorResponse: (error) => ({ errorCode: error.code }),
});
