/** BeginQuorumEpoch, key 53 (KIP-595): a new leader of the metadata quorum announces itself. */

import {
  beginQuorumEpochRequest,
  beginQuorumEpochResponse,
} from '../../../common/protocol/messages/53-begin-quorum-epoch.ts';
import { defineHandler } from '../requests/handler.ts';
import { onCluster } from '../requests/permissions.ts';
import { raftContext } from './raft-context.ts';

export const beginQuorumEpoch = defineHandler({
  request: beginQuorumEpochRequest,
  response: beginQuorumEpochResponse,
  versions: { min: 0, max: 1 },
  listeners: ['controller'],
  permissions: [onCluster('CLUSTER_ACTION')],
  handle(services, request, context, reply) {
    reply(services.kraft.raft.handleBeginQuorumEpoch(request, raftContext(context)));
  },
  errorResponse: (error) => ({ errorCode: error.code }),
});
