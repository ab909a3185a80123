/** AddRaftVoter, key 80 (KIP-853): adds a voter to the metadata quorum. */

import { addRaftVoterRequest, addRaftVoterResponse } from '../../../common/protocol/messages/80-add-raft-voter.ts';
import { defineHandler } from '../requests/handler.ts';
import { onCluster, redactedErrorMessage } from '../requests/permissions.ts';
import { raftContext } from './raft-context.ts';

export const addRaftVoter = defineHandler({
  request: addRaftVoterRequest,
  response: addRaftVoterResponse,
  versions: { min: 0, max: 1 },
  listeners: ['broker', 'controller'],
  permissions: [onCluster('ALTER')],
  forwarded: true,
  handle(services, request, context, reply) {
    services.kraft.raft.handleAddRaftVoter(request, raftContext(context), reply);
  },
  errorResponse: (error) => ({ errorCode: error.code, errorMessage: redactedErrorMessage(error) }),
});
