import type { RaftCore } from '../raft-core.ts';
import type { RaftEndpoint, ReplicaKey } from '../raft-types.ts';
import { LeaderProgress } from '../replication/leader-progress.ts';
import { matchesReplica } from '../voters/voter-set.ts';
import { EpochElection } from './epoch-election.ts';
import type { EpochState, FollowerState, LeaderState, ResignedState } from './epoch-state.ts';
import type { ElectionState } from './quorum-state-file.ts';

const NO_LEADER_AND_VOTE = { leaderId: undefined, votedKey: undefined } as const;
const NO_ENDPOINTS_OR_WATERMARK = { leaderEndpoints: [], highWatermark: undefined } as const;

/**
 * The state of a node after its start. A former leader becomes Resigned. In that epoch it must not vote for another node, and
 * must not write other records at offsets that it may have lost.
 */
export function initialState(core: RaftCore, stored: ElectionState | undefined): EpochState {
  const logEpoch = core.log.lastEpoch;
  const electionDeadlineMs = core.isVoter ? core.firstElectionDeadlineMs() : Number.POSITIVE_INFINITY;
  const common = { ...NO_ENDPOINTS_OR_WATERMARK, electionDeadlineMs, name: 'Unattached' } as const;
  if (stored === undefined) return { ...common, ...NO_LEADER_AND_VOTE, epoch: logEpoch };
  const { epoch, leaderId, votedKey } = stored;
  if (epoch < logEpoch) {
    core.options.logger.warn(`quorum-state has epoch ${epoch}, but the log has epoch ${logEpoch}`);
    return { ...common, ...NO_LEADER_AND_VOTE, epoch: logEpoch };
  }
  if (leaderId === core.localKey.id) {
    const resigned = resignedState(core, epoch, []);
    // A node that is no longer a voter starts no election. It looks for the new leader after the timeout.
    return core.isVoter ? { ...resigned, electionDeadlineMs } : resigned;
  }
  if (votedKey !== undefined && core.isVoter && matchesReplica(votedKey, core.localKey)) {
    return candidateState(core, epoch);
  }
  const endpoints = leaderId === undefined ? [] : core.controlState.voters.endpoints(leaderId);
  if (leaderId === undefined || !core.canReach(endpoints)) return { ...common, epoch, leaderId, votedKey };
  return followerState(core, epoch, leaderId, endpoints, votedKey, undefined);
}

/**
 * Starts an election with this node's own vote. If the node has lost records that it may have acknowledged, it votes against
 * itself. It then becomes leader only if a majority of other voters has no newer records either.
 */
export function newElection(core: RaftCore): EpochElection {
  const election = new EpochElection(core.controlState.voters);
  election.record(core.localKey.id, core.log.endBeforeLoss === undefined);
  return election;
}

export function candidateState(core: RaftCore, epoch: number): EpochState {
  return {
    ...NO_ENDPOINTS_OR_WATERMARK,
    name: 'Candidate',
    epoch,
    leaderId: undefined,
    votedKey: core.localKey,
    election: newElection(core),
    electionDeadlineMs: core.electionDeadlineMs(),
  };
}

export function leaderState(core: RaftCore, epoch: number): LeaderState {
  const { fetchTimeoutMs } = core.options.config;
  const epochStartOffset = core.log.endOffset;
  return {
    name: 'Leader',
    epoch,
    leaderId: core.localKey.id,
    leaderEndpoints: core.options.localListeners,
    votedKey: undefined,
    // Unknown until a majority has reached this epoch, because other nodes may have seen a higher value.
    highWatermark: undefined,
    epochStartOffset,
    progress: new LeaderProgress(core.localKey, core.controlState.voters, epochStartOffset, fetchTimeoutMs, core.nowMs),
    isResignRequested: false,
  };
}

export function resignedState(
  core: RaftCore,
  epoch: number,
  preferredSuccessors: readonly ReplicaKey[],
): ResignedState {
  const others = core.controlState.voters.ids.filter((id) => id !== core.localKey.id);
  return {
    name: 'Resigned',
    epoch,
    leaderId: core.localKey.id,
    leaderEndpoints: core.options.localListeners,
    votedKey: undefined,
    highWatermark: undefined,
    electionDeadlineMs: core.electionDeadlineMs(),
    preferredSuccessors,
    unacknowledgedVoterIds: new Set(others),
  };
}

export function followerState(
  core: RaftCore,
  epoch: number,
  leaderId: number,
  leaderEndpoints: readonly RaftEndpoint[],
  votedKey: ReplicaKey | undefined,
  highWatermark: number | undefined,
): FollowerState {
  const deadlineMs = core.nowMs + core.options.config.fetchTimeoutMs;
  return {
    name: 'Follower',
    epoch,
    leaderId,
    leaderEndpoints,
    votedKey,
    highWatermark,
    fetchDeadlineMs: deadlineMs,
    updateVoterDeadlineMs: deadlineMs,
    hasFetchedFromLeader: false,
    hasUpdatedLeader: false,
    download: undefined,
  };
}
