/** Vote, key 52 (KIP-595, KIP-996): a candidate of the metadata quorum asks for a vote. */

import { voteRequest, voteResponse } from '../../../common/protocol/messages/52-vote.ts';
import { defineHandler } from '../requests/handler.ts';
import { onCluster } from '../requests/permissions.ts';
import { raftContext } from './raft-context.ts';

export const vote = defineHandler({
  request: voteRequest,
  response: voteResponse,
  versions: { min: 0, max: 2 },
  listeners: ['controller'],
  permissions: [onCluster('CLUSTER_ACTION')],
  handle(services, request, context, reply) {
    reply(services.kraft.raft.handleVote(request, raftContext(context)));
  },
  errorResponse: (error) => ({ errorCode: error.code }),
});
