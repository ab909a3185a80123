import { ZERO_UUID } from '../../common/base/uuid.ts';
import { ErrorCode } from '../../common/protocol/error-codes.ts';
import type { UpdateRaftVoterResponse } from '../../common/protocol/messages/82-update-raft-voter.ts';
import {
  buildBeginQuorumEpochRequest,
  buildEndQuorumEpochRequest,
  buildVoteRequest,
  endPreVote,
  handleEndQuorumEpochResponse,
  handleLeadershipResponse,
  handleVoteResponse,
  logUnexpectedError,
} from './election/elections.ts';
import type {
  CandidateState,
  FollowerState,
  LeaderState,
  ProspectiveState,
  ResignedState,
  UnattachedState,
} from './election/epoch-state.ts';
import { handleCommonResponse } from './leader-discovery.ts';
import type { RaftCore } from './raft-core.ts';
import type { RaftApi, RaftApis, RaftDestination, RaftResult, ReplicaKey } from './raft-types.ts';
import {
  buildFetchRequest,
  buildFetchSnapshotRequest,
  handleFetchResponse,
  handleFetchSnapshotResponse,
  resetFetchTimeout,
} from './replication/replication.ts';
import type { SendResult } from './request-manager.ts';
import { SUPPORTED_KRAFT_VERSIONS } from './voters/voter-set.ts';

const NEVER = Number.POSITIVE_INFINITY;

/**
 * The actions that a node performs on its own: requests and timeouts, depending on its state. Each poll function performs
 * what is due and returns the ms until the next action.
 */
export class RaftDriver {
  readonly #core: RaftCore;
  #cleaningDeadlineMs: number;
  /** The last epoch whose leader has responded to a fetch. */
  #connectedEpoch = -1;

  constructor(core: RaftCore) {
    this.#core = core;
    this.#cleaningDeadlineMs = core.nowMs + core.options.config.cleaningIntervalMs;
  }

  poll(): number {
    return Math.min(this.#pollState(), this.#pollCleaning());
  }

  #pollState(): number {
    const { state } = this.#core;
    switch (state.name) {
      case 'Unattached':
        return this.#pollUnattached(state);
      case 'Prospective':
      case 'Candidate':
        return this.#pollNominee(state);
      case 'Follower':
        return this.#core.isVoter ? this.#pollVotingFollower(state) : this.#pollObservingFollower(state);
      case 'Leader':
        return this.#pollLeader(state);
      case 'Resigned':
        return this.#pollResigned(state);
    }
  }

  #pollCleaning(): number {
    const { nowMs, log, options } = this.#core;
    if (nowMs >= this.#cleaningDeadlineMs) {
      this.#cleaningDeadlineMs = nowMs + options.config.cleaningIntervalMs;
      if (log.clean()) this.#core.controlState.dropBefore(log.startOffset);
    }
    return this.#cleaningDeadlineMs - nowMs;
  }

  #remainingMs(deadlineMs: number): number {
    return Math.max(0, deadlineMs - this.#core.nowMs);
  }

  /** Sends a request if the destination is ready. */
  #send<A extends RaftApi>(
    destination: RaftDestination,
    api: A,
    makeRequest: () => RaftApis[A]['request'],
    handle: (result: RaftResult<A>) => boolean,
  ): SendResult {
    const core = this.#core;
    return core.requests.trySend(destination, api, makeRequest, (result) => {
      let isHandled = false;
      core.runOrFail(() => {
        isHandled = handle(result);
      });
      return isHandled;
    });
  }

  /** Like #send, but a transport error only causes a retry after the backoff. */
  #sendOrBackOff<A extends RaftApi>(
    destination: RaftDestination,
    api: A,
    makeRequest: () => RaftApis[A]['request'],
    handle: (response: RaftApis[A]['response']) => boolean,
  ): SendResult {
    return this.#send(destination, api, makeRequest, (result) =>
      result.response === undefined ? false : handle(result.response),
    );
  }

  #sendToVoters(voters: readonly ReplicaKey[], send: (voter: ReplicaKey, to: RaftDestination) => SendResult): number {
    const { controlState, options } = this.#core;
    let waitMs = NEVER;
    for (const voter of voters) {
      const destination = controlState.voters.destination(voter.id, options.listenerName);
      if (destination !== undefined) waitMs = Math.min(waitMs, send(voter, destination).waitMs);
    }
    return waitMs;
  }

  #pollUnattached(state: UnattachedState): number {
    const core = this.#core;
    if (!core.isVoter) return this.#fetchFromBootstrapServer();
    if (core.isShuttingDown) return NEVER;
    if (core.nowMs >= state.electionDeadlineMs) {
      core.becomeProspective();
      return 0;
    }
    return Math.min(this.#fetchFromBootstrapServer(), this.#remainingMs(state.electionDeadlineMs));
  }

  // A fetch offset acknowledges all records before it, so they must be on disk. Any server may be the leader.
  #awaitsSync(): boolean {
    const { syncer, options, isVoter } = this.#core;
    if (!(isVoter || options.canBecomeVoter) || !syncer.isBehind) return false;
    syncer.sync();
    return true;
  }

  #fetchFromBootstrapServer(): number {
    const core = this.#core;
    if (this.#awaitsSync()) return NEVER;
    const server = core.requests.findReadyBootstrapServer();
    if (server === undefined) return core.requests.backoffBeforeBootstrapServerMs();
    const { epoch, leaderId } = core.leaderAndEpoch;
    // Back off from a server that reports no new leader or epoch. Otherwise it would be queried in a busy loop.
    const hasNewLeaderOrEpoch = (): boolean => core.epoch !== epoch || core.leaderAndEpoch.leaderId !== leaderId;
    return this.#sendOrBackOff(
      server,
      'Fetch',
      () => buildFetchRequest(core),
      (response) => handleFetchResponse(core, server, response) && hasNewLeaderOrEpoch(),
    ).waitMs;
  }

  #pollNominee(state: ProspectiveState | CandidateState): number {
    const core = this.#core;
    if (!core.isShuttingDown && core.nowMs >= state.electionDeadlineMs) {
      if (state.name === 'Candidate') core.becomeProspective();
      else endPreVote(core);
      return 0;
    }
    const untilDeadlineMs = core.isShuttingDown ? NEVER : this.#remainingMs(state.electionDeadlineMs);
    if (state.election.isRejected) return untilDeadlineMs;
    const waitMs = this.#sendToVoters(state.election.unrecordedVoters, (voter, destination) =>
      this.#send(
        destination,
        'Vote',
        () => buildVoteRequest(core, voter),
        (result) => handleVoteResponse(core, voter.id, result),
      ),
    );
    return Math.min(waitMs, untilDeadlineMs);
  }

  #pollVotingFollower(state: FollowerState): number {
    const core = this.#core;
    const { nowMs } = core;
    if (core.isShuttingDown) return NEVER;
    if (nowMs >= state.fetchDeadlineMs) {
      core.options.logger.info(`leader ${state.leaderId} no longer responds to fetches`);
      core.becomeProspective();
      return 0;
    }
    let waitMs: number;
    if (nowMs >= state.updateVoterDeadlineMs) {
      const update = this.#mustUpdateVoter(state) ? this.#sendUpdateVoter(state) : undefined;
      waitMs = update?.waitMs ?? this.#fetchFromBestNode(state);
      if (update === undefined || update.isSent) this.#resetUpdateVoterTimer(state);
    } else {
      waitMs = this.#fetchFromBestNode(state);
    }
    return Math.min(waitMs, this.#remainingMs(state.fetchDeadlineMs));
  }

  #resetUpdateVoterTimer(state: FollowerState): void {
    state.updateVoterDeadlineMs = this.#core.nowMs + this.#core.options.config.fetchTimeoutMs;
  }

  // With kraft.version 0 the endpoints are not in the log, so each new leader must get them.
  #mustUpdateVoter(state: FollowerState): boolean {
    const { controlState, localVoterNode } = this.#core;
    return controlState.isReconfigurable ? controlState.voters.needsUpdate(localVoterNode) : !state.hasUpdatedLeader;
  }

  #sendUpdateVoter(state: FollowerState): SendResult {
    const core = this.#core;
    const { clusterId, localListeners } = core.options;
    return this.#send(
      core.leaderDestination(state),
      'UpdateRaftVoter',
      () => ({
        clusterId,
        currentLeaderEpoch: core.epoch,
        voterId: core.localKey.id,
        voterDirectoryId: core.localKey.directoryId ?? ZERO_UUID,
        listeners: localListeners,
        kRaftVersionFeature: {
          minSupportedVersion: SUPPORTED_KRAFT_VERSIONS.min,
          maxSupportedVersion: SUPPORTED_KRAFT_VERSIONS.max,
        },
      }),
      (result) => this.#handleUpdateVoter(result),
    );
  }

  #handleUpdateVoter(result: RaftResult<'UpdateRaftVoter'>): boolean {
    const core = this.#core;
    const { response } = result;
    if (response === undefined) {
      // An older leader does not support this request and does not need it.
      if (result.error.errorName !== 'UNSUPPORTED_VERSION') return false;
      if (core.state.name === 'Follower') core.state.hasUpdatedLeader = true;
      return true;
    }
    const handled = handleCommonResponse(core, updateVoterLeader(response));
    if (handled !== undefined) return handled;
    if (response.errorCode !== ErrorCode.NONE && response.errorCode !== ErrorCode.UNSUPPORTED_VERSION) {
      logUnexpectedError(core, 'UpdateRaftVoter', response.errorCode);
      return false;
    }
    if (core.state.name !== 'Follower') return true;
    core.state.hasUpdatedLeader = true;
    resetFetchTimeout(core, core.state);
    return true;
  }

  #pollObservingFollower(state: FollowerState): number {
    const core = this.#core;
    if (core.isShuttingDown) return NEVER;
    const mayJoin = core.controlState.isReconfigurable && core.options.canBecomeVoter && core.options.config.autoJoin;
    const { id } = core.leaderDestination(state);
    // Only a fetch can find the successor of a leader that does not respond.
    const hasFailed = core.requests.hasTimedOut(id) || core.requests.isBackingOff(id);
    if (mayJoin && !hasFailed && core.nowMs >= state.updateVoterDeadlineMs) {
      const sent = this.#sendJoin(state);
      if (sent.isSent) this.#resetUpdateVoterTimer(state);
      return sent.waitMs;
    }
    return this.#fetchFromBestNode(state);
  }

  /** Adds this node to the voters (auto-join). First removes a voter with the same id but another directory id. */
  #sendJoin(state: FollowerState): SendResult {
    const core = this.#core;
    const { clusterId, localListeners, config } = core.options;
    const destination = core.leaderDestination(state);
    const old = core.controlState.voters.get(core.localKey.id);
    const acceptedErrorCodes: readonly number[] = [ErrorCode.NONE, ErrorCode.REQUEST_TIMED_OUT];
    const handle = (errorCode: number, noChangeErrorCode: number): boolean => {
      if (!acceptedErrorCodes.includes(errorCode) && errorCode !== noChangeErrorCode) return false;
      if (core.state.name === 'Follower') this.#resetUpdateVoterTimer(core.state);
      return true;
    };
    if (old !== undefined) {
      return this.#sendOrBackOff(
        destination,
        'RemoveRaftVoter',
        () => ({ clusterId, voterId: old.key.id, voterDirectoryId: old.key.directoryId ?? ZERO_UUID }),
        (response) => handle(response.errorCode, ErrorCode.VOTER_NOT_FOUND),
      );
    }
    return this.#sendOrBackOff(
      destination,
      'AddRaftVoter',
      () => ({
        clusterId,
        timeoutMs: config.requestTimeoutMs,
        voterId: core.localKey.id,
        voterDirectoryId: core.localKey.directoryId ?? ZERO_UUID,
        listeners: localListeners,
        ackWhenCommitted: false,
      }),
      (response) => handle(response.errorCode, ErrorCode.DUPLICATE_VOTER),
    );
  }

  // A leader that does not respond may have lost its role. Another node may know the new leader.
  #fetchFromBestNode(state: FollowerState): number {
    const { requests, localKey } = this.#core;
    if (this.#awaitsSync()) return NEVER;
    const leader = this.#core.leaderDestination(state);
    if (leader.id === localKey.id) return NEVER;
    if (requests.hasTimedOut(leader.id)) {
      requests.reset(leader.id);
      return this.#fetchFromBootstrapServer();
    }
    if (requests.isBackingOff(leader.id)) return this.#fetchFromBootstrapServer();
    if (requests.hasAnyInFlight()) return requests.backoffBeforeBootstrapServerMs();
    return this.#fetchFromLeader(state, leader);
  }

  #fetchFromLeader(state: FollowerState, leader: RaftDestination): number {
    const core = this.#core;
    const { download } = state;
    if (download === undefined) {
      return this.#send(
        leader,
        'Fetch',
        () => buildFetchRequest(core),
        (result) => this.#handleLeaderFetch(state, leader, result),
      ).waitMs;
    }
    return this.#sendOrBackOff(
      leader,
      'FetchSnapshot',
      () => buildFetchSnapshotRequest(core, download),
      (response) => handleFetchSnapshotResponse(core, response),
    ).waitMs;
  }

  #handleLeaderFetch(state: FollowerState, leader: RaftDestination, result: RaftResult<'Fetch'>): boolean {
    const core = this.#core;
    if (result.response !== undefined) {
      this.#connectedEpoch = state.epoch;
      return handleFetchResponse(core, leader, result.response);
    }
    if (this.#connectedEpoch !== state.epoch || !core.options.isLeaderDead?.(leader, result.error)) return false;
    // After a pre-vote that it has not won, this node leaves time for the election of another one.
    const deadlineMs = state.hasFetchedFromLeader ? core.nowMs : core.electionDeadlineMs();
    state.fetchDeadlineMs = Math.min(state.fetchDeadlineMs, deadlineMs);
    return false;
  }

  #pollLeader(state: LeaderState): number {
    const core = this.#core;
    const { progress } = state;
    const untilCheckQuorumMs = progress.timeUntilCheckQuorumMs(core.nowMs);
    if (core.isShuttingDown || state.isResignRequested || untilCheckQuorumMs <= 0) {
      if (untilCheckQuorumMs <= 0)
        core.options.logger.info('this leader resigns, because a majority of the voters no longer fetches');
      core.becomeResigned(progress.successors());
      return 0;
    }
    if (progress.timeUntilBeginQuorumEpochMs(core.nowMs) <= 0) {
      progress.resetBeginQuorumEpoch(core.nowMs);
      this.#sendToVoters(progress.votersNeedingBeginQuorumEpoch(core.nowMs), (voter, destination) =>
        this.#sendOrBackOff(
          destination,
          'BeginQuorumEpoch',
          () => buildBeginQuorumEpochRequest(core, voter),
          (response) => handleLeadershipResponse(core, 'BeginQuorumEpoch', response),
        ),
      );
    }
    return Math.min(untilCheckQuorumMs, progress.timeUntilBeginQuorumEpochMs(core.nowMs));
  }

  #pollResigned(state: ResignedState): number {
    const core = this.#core;
    const voters = core.controlState.voters.nodes
      .map((node) => node.key)
      .filter((key) => state.unacknowledgedVoterIds.has(key.id));
    const waitMs = this.#sendToVoters(voters, (voter, destination) =>
      this.#sendOrBackOff(
        destination,
        'EndQuorumEpoch',
        () => buildEndQuorumEpochRequest(core, state),
        (response) => handleEndQuorumEpochResponse(core, voter.id, response),
      ),
    );
    if (core.isShuttingDown) return waitMs;
    if (core.nowMs >= state.electionDeadlineMs) {
      // Uses a higher epoch, because nobody but this node can have been the leader in the current one.
      core.becomeUnattached(state.epoch + 1);
      return 0;
    }
    return Math.min(waitMs, this.#remainingMs(state.electionDeadlineMs));
  }
}

function updateVoterLeader({ errorCode, currentLeader }: UpdateRaftVoterResponse) {
  const { leaderId, leaderEpoch, host, port } = currentLeader;
  return {
    errorCode,
    leaderId,
    leaderEpoch,
    nodeEndpoints: host === '' ? [] : [{ nodeId: leaderId, host, port }],
  };
}
