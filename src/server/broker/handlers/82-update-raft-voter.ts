/** UpdateRaftVoter, key 82 (KIP-853): a voter reports its new endpoints. */

import {
  updateRaftVoterRequest,
  updateRaftVoterResponse,
} from '../../../common/protocol/messages/82-update-raft-voter.ts';
import { defineHandler } from '../requests/handler.ts';
import { onCluster } from '../requests/permissions.ts';
import { raftContext } from './raft-context.ts';

export const updateRaftVoter = defineHandler({
  request: updateRaftVoterRequest,
  response: updateRaftVoterResponse,
  versions: { min: 0, max: 0 },
  listeners: ['controller'],
  permissions: [onCluster('CLUSTER_ACTION')],
  handle(services, request, context, reply) {
    reply(services.kraft.raft.handleUpdateRaftVoter(request, raftContext(context)));
  },
  errorResponse: (error) => ({ errorCode: error.code }),
});
