import { fetchRequest, fetchResponse } from '../../../src/common/protocol/messages/01-fetch.ts';
import { apiVersionsRequest, apiVersionsResponse } from '../../../src/common/protocol/messages/18-api-versions.ts';
import { voteRequest, voteResponse } from '../../../src/common/protocol/messages/52-vote.ts';
import {
  beginQuorumEpochRequest,
  beginQuorumEpochResponse,
} from '../../../src/common/protocol/messages/53-begin-quorum-epoch.ts';
import {
  endQuorumEpochRequest,
  endQuorumEpochResponse,
} from '../../../src/common/protocol/messages/54-end-quorum-epoch.ts';
import {
  type DescribeQuorumRequestInput,
  type DescribeQuorumResponse,
  describeQuorumRequest,
  describeQuorumResponse,
} from '../../../src/common/protocol/messages/55-describe-quorum.ts';
import {
  fetchSnapshotRequest,
  fetchSnapshotResponse,
} from '../../../src/common/protocol/messages/59-fetch-snapshot.ts';
import { addRaftVoterRequest, addRaftVoterResponse } from '../../../src/common/protocol/messages/80-add-raft-voter.ts';
import {
  removeRaftVoterRequest,
  removeRaftVoterResponse,
} from '../../../src/common/protocol/messages/81-remove-raft-voter.ts';
import {
  updateRaftVoterRequest,
  updateRaftVoterResponse,
} from '../../../src/common/protocol/messages/82-update-raft-voter.ts';
import { Reader } from '../../../src/common/protocol/reader.ts';
import type { DecodedFields, Fields, InputFields, MessageSchema } from '../../../src/common/protocol/schema.ts';
import { Writer } from '../../../src/common/protocol/writer.ts';
import type { RaftNode } from '../../../src/server/raft/raft-node.ts';
import type { RaftApis, RaftRequestContext } from '../../../src/server/raft/raft-types.ts';

/** The controller listener of all simulated nodes. */
export const LISTENER = 'CONTROLLER';

/** Encodes and decodes a message, as if it went through a socket. */
export function throughWire<F extends Fields>(
  schema: MessageSchema<F>,
  version: number,
  value: InputFields<F>,
): DecodedFields<F> {
  const writer = new Writer();
  schema.encode(writer, version, value);
  return schema.decode(new Reader(writer.toBuffer()), version);
}

/** The requests that a node handles, from other nodes and from tools. */
export interface WireApis extends RaftApis {
  readonly DescribeQuorum: { request: DescribeQuorumRequestInput; response: DescribeQuorumResponse };
}

type Deliver<A extends keyof WireApis> = (
  raft: RaftNode,
  request: WireApis[A]['request'],
  answer: (response: WireApis[A]['response']) => void,
) => void;

function wired<Q extends Fields, S extends Fields>(
  request: MessageSchema<Q>,
  response: MessageSchema<S>,
  version: number,
  handle: (
    raft: RaftNode,
  ) => (decoded: DecodedFields<Q>, context: RaftRequestContext, reply: (response: InputFields<S>) => void) => void,
) {
  return (raft: RaftNode, value: InputFields<Q>, answer: (response: DecodedFields<S>) => void): void => {
    const context: RaftRequestContext = { listenerName: LISTENER, apiVersion: version };
    handle(raft).call(raft, throughWire(request, version, value), context, (reply) =>
      answer(throughWire(response, version, reply)),
    );
  };
}

const DELIVERIES: { readonly [A in keyof WireApis]: Deliver<A> } = {
  DescribeQuorum: wired(
    describeQuorumRequest,
    describeQuorumResponse,
    2,
    (raft) => (request, context, reply) => reply(raft.handleDescribeQuorum(request, context)),
  ),
  Vote: wired(
    voteRequest,
    voteResponse,
    2,
    (raft) => (request, context, reply) => reply(raft.handleVote(request, context)),
  ),
  BeginQuorumEpoch: wired(
    beginQuorumEpochRequest,
    beginQuorumEpochResponse,
    1,
    (raft) => (request, context, reply) => reply(raft.handleBeginQuorumEpoch(request, context)),
  ),
  EndQuorumEpoch: wired(
    endQuorumEpochRequest,
    endQuorumEpochResponse,
    1,
    (raft) => (request, context, reply) => reply(raft.handleEndQuorumEpoch(request, context)),
  ),
  Fetch: wired(fetchRequest, fetchResponse, 18, (raft) => raft.handleFetch),
  FetchSnapshot: wired(
    fetchSnapshotRequest,
    fetchSnapshotResponse,
    1,
    (raft) => (request, context, reply) => reply(raft.handleFetchSnapshot(request, context)),
  ),
  AddRaftVoter: wired(addRaftVoterRequest, addRaftVoterResponse, 1, (raft) => raft.handleAddRaftVoter),
  RemoveRaftVoter: wired(removeRaftVoterRequest, removeRaftVoterResponse, 0, (raft) => raft.handleRemoveRaftVoter),
  UpdateRaftVoter: wired(
    updateRaftVoterRequest,
    updateRaftVoterResponse,
    0,
    (raft) => (request, context, reply) => reply(raft.handleUpdateRaftVoter(request, context)),
  ),
  // In a real node the broker answers this request, not the raft node.
  ApiVersions: wired(apiVersionsRequest, apiVersionsResponse, 4, () => (_request, _context, reply) => {
    reply({ supportedFeatures: [{ name: 'kraft.version', minVersion: 0, maxVersion: 1 }] });
  }),
};

/** Delivers a request to a node and returns its response. Both are encoded and decoded in the newest version. */
export function deliverOverWire<A extends keyof WireApis>(
  raft: RaftNode,
  api: A,
  request: WireApis[A]['request'],
  answer: (response: WireApis[A]['response']) => void,
): void {
  DELIVERIES[api](raft, request, answer);
}
