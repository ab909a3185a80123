/**
 * A former leader restarts as Resigned, so that it neither votes for another node in that epoch nor rewrites offsets that it may have
 * lost. A node that has just started runs for election within one timeout, not after it; pre-vote protects an existing leader.
 */
import { dirname, join } from 'node:path';
import { METADATA_TOPIC } from '../../../common/base/internal-topics.ts';
import { deleteDataAdvice } from '../../../common/base/system/files/storage-error.ts';
import { ZERO_UUID } from '../../../common/base/uuid.ts';
import { ErrorCode, type ErrorName, errorNameOf } from '../../../common/protocol/error-codes.ts';
import type {
  VoteRequest,
  VoteRequestInput,
  VoteResponse,
  VoteResponseInput,
} from '../../../common/protocol/messages/52-vote.ts';
import type {
  BeginQuorumEpochRequest,
  BeginQuorumEpochRequestInput,
  BeginQuorumEpochResponse,
  BeginQuorumEpochResponseInput,
} from '../../../common/protocol/messages/53-begin-quorum-epoch.ts';
import type {
  EndQuorumEpochRequest,
  EndQuorumEpochRequestInput,
  EndQuorumEpochResponse,
  EndQuorumEpochResponseInput,
} from '../../../common/protocol/messages/54-end-quorum-epoch.ts';
import {
  handleCommonResponse,
  hasValidClusterId,
  isMetadataPartition,
  leaderNodeEndpoints,
  MAX_EPOCH,
  maybeTransition,
} from '../leader-discovery.ts';
import type { RaftCore } from '../raft-core.ts';
import type { RaftRequestContext, RaftResult, ReplicaKey } from '../raft-types.ts';
import { compareOffsetAndEpoch } from '../storage/snapshot-format.ts';
import { replicaKey } from '../voters/voter-set.ts';
import { canGrantVote, type ResignedState } from './epoch-state.ts';

/** Vote, BeginQuorumEpoch and EndQuorumEpoch: the response contains the leader's endpoints (KIP-853). */
const FIRST_VERSION_WITH_ENDPOINTS = 1;

/** True when the request is for this node. Requests of versions without a voter id are for any node. */
function isForThisNode(core: RaftCore, voterId: number, voterDirectoryId: string): boolean {
  if (voterId < 0) return true;
  const key = replicaKey(voterId, voterDirectoryId);
  return (
    key.id === core.localKey.id && (key.directoryId === undefined || key.directoryId === core.localKey.directoryId)
  );
}

function validateVoterRequest(core: RaftCore, senderId: number, epoch: number): ErrorName | undefined {
  if (epoch < core.epoch) return 'FENCED_LEADER_EPOCH';
  return senderId < 0 || epoch > MAX_EPOCH ? 'INVALID_REQUEST' : undefined;
}

type QuorumResponse = VoteResponseInput & BeginQuorumEpochResponseInput & EndQuorumEpochResponseInput;

function quorumResponse(
  core: RaftCore,
  context: RaftRequestContext,
  error: ErrorName,
  voteGranted?: boolean,
): QuorumResponse {
  const { epoch, leaderId } = core.state;
  const partition = {
    partitionIndex: 0,
    errorCode: ErrorCode[error],
    leaderId: leaderId ?? -1,
    leaderEpoch: epoch,
    ...(voteGranted === undefined ? {} : { voteGranted }),
  };
  return {
    topics: [{ topicName: METADATA_TOPIC, partitions: [partition] }],
    nodeEndpoints: leaderNodeEndpoints(core, context, FIRST_VERSION_WITH_ENDPOINTS),
  };
}

/** Handles Vote: a candidate requests this node's vote (KIP-595), or checks if it would get it (pre-vote, KIP-996). */
export function handleVote(core: RaftCore, request: VoteRequest, context: RaftRequestContext): VoteResponseInput {
  if (!hasValidClusterId(core, request.clusterId)) return { errorCode: ErrorCode.INCONSISTENT_CLUSTER_ID };
  const partition = request.topics[0]?.partitions[0];
  if (!isMetadataPartition(request.topics) || partition === undefined) return { errorCode: ErrorCode.INVALID_REQUEST };
  const { replicaId, replicaEpoch, preVote, lastOffset, lastOffsetEpoch } = partition;
  // A candidate has a higher epoch than any record in its log. In a pre-vote the epochs can be equal.
  const hasImpossibleEpoch = preVote ? lastOffsetEpoch > replicaEpoch : lastOffsetEpoch >= replicaEpoch;
  if (lastOffset < 0 || lastOffsetEpoch < 0 || hasImpossibleEpoch) {
    return quorumResponse(core, context, 'INVALID_REQUEST', false);
  }
  const error = validateVoterRequest(core, replicaId, replicaEpoch);
  if (error !== undefined) return quorumResponse(core, context, error, false);
  if (replicaEpoch > core.epoch) core.becomeUnattached(replicaEpoch);
  if (!isForThisNode(core, request.voterId, partition.voterDirectoryId)) {
    return quorumResponse(core, context, 'INVALID_VOTER_KEY', false);
  }
  const candidate = replicaKey(replicaId, partition.replicaDirectoryId);
  // If corruption has truncated the local log, compare with its former end, which this node may have acknowledged.
  const { endBeforeLoss } = core.log;
  const localEnd = endBeforeLoss ?? core.log.end;
  const isUpToDate = compareOffsetAndEpoch({ offset: lastOffset, epoch: lastOffsetEpoch }, localEnd) >= 0;
  // The epoch of that former end may be lost, too, so a later epoch does not make up for a shorter log.
  // Two voters commit only what both have. A dynamic quorum may have more, because their record may be among the lost ones.
  const isStaticPair = core.controlState.voters.size === 2 && !core.controlState.isReconfigurable;
  const isLongEnough = lastOffset >= (endBeforeLoss?.offset ?? 0) || isStaticPair;
  // Another node with this node's id is a configuration error and must not win the election.
  const isOther = replicaId !== core.localKey.id;
  const isGranted = isOther && canGrantVote(core.state, candidate, isUpToDate && isLongEnough, preVote);
  if (isGranted && !preVote && core.state.votedKey === undefined) core.vote(candidate);
  // Two nodes that pre-vote at the same time would both become candidates, and split the vote. The higher id backs off.
  if (isGranted && preVote && core.state.name === 'Prospective' && replicaId < core.localKey.id) endPreVote(core);
  core.options.logger.info(
    `${preVote ? 'pre-vote' : 'vote'} for node ${replicaId} in epoch ${replicaEpoch} is ${isGranted ? 'granted' : 'rejected'}`,
  );
  return quorumResponse(core, context, 'NONE', isGranted);
}

/** Handles BeginQuorumEpoch: a new leader announces itself. */
export function handleBeginQuorumEpoch(
  core: RaftCore,
  request: BeginQuorumEpochRequest,
  context: RaftRequestContext,
): BeginQuorumEpochResponseInput {
  if (!hasValidClusterId(core, request.clusterId)) return { errorCode: ErrorCode.INCONSISTENT_CLUSTER_ID };
  const partition = request.topics[0]?.partitions[0];
  if (!isMetadataPartition(request.topics) || partition === undefined) return { errorCode: ErrorCode.INVALID_REQUEST };
  const { leaderId, leaderEpoch } = partition;
  const error = validateVoterRequest(core, leaderId, leaderEpoch);
  if (error !== undefined) return quorumResponse(core, context, error);
  const endpoints =
    request.leaderEndpoints.length > 0 ? request.leaderEndpoints : core.controlState.voters.endpoints(leaderId);
  if (!maybeTransition(core, leaderEpoch, leaderId, endpoints)) return quorumResponse(core, context, 'INVALID_REQUEST');
  const isValidVoterKey = isForThisNode(core, request.voterId, partition.voterDirectoryId);
  return quorumResponse(core, context, isValidVoterKey ? 'NONE' : 'INVALID_VOTER_KEY');
}

/** Handles EndQuorumEpoch: the leader resigns. The first successor starts an election immediately, the others later. */
export function handleEndQuorumEpoch(
  core: RaftCore,
  request: EndQuorumEpochRequest,
  context: RaftRequestContext,
): EndQuorumEpochResponseInput {
  if (!hasValidClusterId(core, request.clusterId)) return { errorCode: ErrorCode.INCONSISTENT_CLUSTER_ID };
  const partition = request.topics[0]?.partitions[0];
  if (!isMetadataPartition(request.topics) || partition === undefined) return { errorCode: ErrorCode.INVALID_REQUEST };
  const { leaderId, leaderEpoch } = partition;
  const error = validateVoterRequest(core, leaderId, leaderEpoch);
  if (error !== undefined) return quorumResponse(core, context, error);
  const endpoints =
    request.leaderEndpoints.length > 0 ? request.leaderEndpoints : core.controlState.voters.endpoints(leaderId);
  if (!maybeTransition(core, leaderEpoch, leaderId, endpoints)) return quorumResponse(core, context, 'INVALID_REQUEST');
  const { state } = core;
  if (state.name === 'Follower' && state.leaderId === leaderId) {
    const { preferredCandidates, preferredSuccessors } = partition;
    const successors: ReplicaKey[] =
      preferredCandidates.length > 0
        ? preferredCandidates.map((candidate) => replicaKey(candidate.candidateId, candidate.candidateDirectoryId))
        : preferredSuccessors.map((id) => ({ id, directoryId: undefined }));
    state.fetchDeadlineMs = core.nowMs + successorBackoffMs(core, successors);
  }
  return quorumResponse(core, context, 'NONE');
}

/** The delay of a successor: 0 for the first one. Each later one waits twice as long as the one before it. */
function successorBackoffMs(core: RaftCore, successors: readonly ReplicaKey[]): number {
  const { electionBackoffMaxMs } = core.options.config;
  const position = successors.findIndex(({ id, directoryId }) => isForThisNode(core, id, directoryId ?? ZERO_UUID));
  if (position === 0) return 0;
  if (position < 0) return electionBackoffMaxMs;
  const baseMs = electionBackoffMaxMs >> (successors.length - 1);
  return Math.min(electionBackoffMaxMs, baseMs << (position - 1));
}

export function buildVoteRequest(core: RaftCore, voter: ReplicaKey): VoteRequestInput {
  const { offset, epoch } = core.log.end;
  const partition = {
    partitionIndex: 0,
    replicaEpoch: core.epoch,
    replicaId: core.localKey.id,
    replicaDirectoryId: core.options.directoryId,
    voterDirectoryId: voter.directoryId ?? ZERO_UUID,
    lastOffsetEpoch: epoch,
    lastOffset: offset,
    preVote: core.state.name === 'Prospective',
  };
  return {
    clusterId: core.options.clusterId,
    voterId: voter.id,
    topics: [{ topicName: METADATA_TOPIC, partitions: [partition] }],
  };
}

export function buildBeginQuorumEpochRequest(core: RaftCore, voter: ReplicaKey): BeginQuorumEpochRequestInput {
  const partition = {
    partitionIndex: 0,
    voterDirectoryId: voter.directoryId ?? ZERO_UUID,
    leaderId: core.localKey.id,
    leaderEpoch: core.epoch,
  };
  return {
    clusterId: core.options.clusterId,
    voterId: voter.id,
    topics: [{ topicName: METADATA_TOPIC, partitions: [partition] }],
    leaderEndpoints: core.options.localListeners,
  };
}

export function buildEndQuorumEpochRequest(core: RaftCore, state: ResignedState): EndQuorumEpochRequestInput {
  const partition = {
    partitionIndex: 0,
    leaderId: core.localKey.id,
    leaderEpoch: state.epoch,
    preferredSuccessors: state.preferredSuccessors.map((successor) => successor.id),
    preferredCandidates: state.preferredSuccessors.map((successor) => ({
      candidateId: successor.id,
      candidateDirectoryId: successor.directoryId ?? ZERO_UUID,
    })),
  };
  return {
    clusterId: core.options.clusterId,
    topics: [{ topicName: METADATA_TOPIC, partitions: [partition] }],
  };
}

/** Returns the partition of a response about the quorum; undefined when the response contains an error. */
function responsePartition<P extends { errorCode: number; leaderId: number; leaderEpoch: number }>(
  core: RaftCore,
  api: string,
  response: { readonly errorCode: number; readonly topics: readonly { topicName: string; partitions: P[] }[] },
): P | undefined {
  const partition = response.topics[0]?.partitions[0];
  if (response.errorCode === ErrorCode.NONE && isMetadataPartition(response.topics) && partition !== undefined) {
    return partition;
  }
  logUnexpectedError(core, api, response.errorCode);
  return undefined;
}

export function logUnexpectedError(core: RaftCore, api: string, errorCode: number): void {
  if (errorCode === ErrorCode.BROKER_NOT_AVAILABLE) return;
  const { logger, clusterId, directory } = core.options;
  const error = `a ${api} response has the unexpected error ${errorNameOf(errorCode)}`;
  const isOtherCluster = errorCode === ErrorCode.INCONSISTENT_CLUSTER_ID;
  const path = join(dirname(directory), 'meta.properties');
  // Both nodes may log this, and neither knows which id is the intended one.
  const mismatch =
    `${path} has cluster.id=${clusterId}, the other node a different one. ` +
    `Only if this node's id is the wrong one, stop it and ${deleteDataAdvice([dirname(directory)])}`;
  logger.error(isOtherCluster ? `${error}: ${mismatch}` : error);
}

export function handleVoteResponse(core: RaftCore, voterId: number, result: RaftResult<'Vote'>): boolean {
  const { response } = result;
  const error = response === undefined ? result.error.errorName : errorNameOf(response.errorCode);
  if (error === 'UNSUPPORTED_VERSION' && core.state.name === 'Prospective') {
    core.options.logger.info(`voter ${voterId} does not support pre-votes: this node starts an election immediately`);
    core.becomeCandidate();
    return true;
  }
  const partition = response === undefined ? undefined : responsePartition(core, 'Vote', response);
  if (response === undefined || partition === undefined) return false;
  const handled = handleCommonResponse(core, { ...partition, nodeEndpoints: response.nodeEndpoints });
  if (handled !== undefined) return handled;
  if (partition.errorCode !== ErrorCode.NONE) {
    logUnexpectedError(core, 'Vote', partition.errorCode);
    return false;
  }
  const { state } = core;
  if (state.name !== 'Prospective' && state.name !== 'Candidate') return true;
  state.election.record(voterId, partition.voteGranted);
  if (state.name === 'Candidate') core.maybeBecomeLeader();
  else if (state.election.isGranted) core.becomeCandidate();
  else if (state.election.isRejected) endPreVote(core);
  return true;
}

/** Ends a pre-vote that was not won. The node follows the known leader again, or waits for a new one. */
export function endPreVote(core: RaftCore): void {
  const { epoch, leaderId, leaderEndpoints } = core.state;
  if (leaderId !== undefined && core.canReach(leaderEndpoints)) core.becomeFollower(epoch, leaderId, leaderEndpoints);
  else core.becomeUnattached(epoch, leaderId);
}

export function handleEndQuorumEpochResponse(
  core: RaftCore,
  voterId: number,
  response: EndQuorumEpochResponse,
): boolean {
  if (!handleLeadershipResponse(core, 'EndQuorumEpoch', response)) return false;
  if (core.state.name === 'Resigned') core.state.unacknowledgedVoterIds.delete(voterId);
  return true;
}

export function handleLeadershipResponse(
  core: RaftCore,
  api: string,
  response: BeginQuorumEpochResponse | EndQuorumEpochResponse | VoteResponse,
): boolean {
  const partition = responsePartition(core, api, response);
  if (partition === undefined) return false;
  const handled = handleCommonResponse(core, { ...partition, nodeEndpoints: response.nodeEndpoints });
  if (handled !== undefined) return handled;
  if (partition.errorCode === ErrorCode.NONE) return true;
  logUnexpectedError(core, api, partition.errorCode);
  return false;
}
