/** RemoveRaftVoter, key 81 (KIP-853): removes a voter from the metadata quorum. */

import {
  removeRaftVoterRequest,
  removeRaftVoterResponse,
} from '../../../common/protocol/messages/81-remove-raft-voter.ts';
import { defineHandler } from '../requests/handler.ts';
import { onCluster, redactedErrorMessage } from '../requests/permissions.ts';
import { raftContext } from './raft-context.ts';

export const removeRaftVoter = defineHandler({
  request: removeRaftVoterRequest,
  response: removeRaftVoterResponse,
  versions: { min: 0, max: 0 },
  listeners: ['broker', 'controller'],
  permissions: [onCluster('ALTER')],
  forwarded: true,
  handle(services, request, context, reply) {
    services.kraft.raft.handleRemoveRaftVoter(request, raftContext(context), reply);
  },
  errorResponse: (error) => ({ errorCode: error.code, errorMessage: redactedErrorMessage(error) }),
});
