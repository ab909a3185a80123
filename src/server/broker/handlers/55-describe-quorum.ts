/** DescribeQuorum, key 55 (KIP-595, KIP-853): describes the metadata quorum; only its leader can. */

import { describeQuorumRequest, describeQuorumResponse } from '../../../common/protocol/messages/55-describe-quorum.ts';
import { defineHandler } from '../requests/handler.ts';
import { onCluster, redactedErrorMessage } from '../requests/permissions.ts';
import { raftContext } from './raft-context.ts';

export const describeQuorum = defineHandler({
  request: describeQuorumRequest,
  response: describeQuorumResponse,
  versions: { min: 0, max: 2 },
  listeners: ['broker', 'controller'],
  permissions: [onCluster('DESCRIBE')],
  forwarded: true,
  handle(services, request, context, reply) {
    reply(services.kraft.raft.handleDescribeQuorum(request, raftContext(context)));
  },
  errorResponse: (error) => ({ errorCode: error.code, errorMessage: redactedErrorMessage(error) }),
});
