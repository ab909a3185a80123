import { KafkaError } from '../../common/base/kafka-error.ts';
import type { Uuid } from '../../common/base/uuid.ts';
import { ErrorCode } from '../../common/protocol/error-codes.ts';
import type { FetchRequest, FetchResponseInput } from '../../common/protocol/messages/01-fetch.ts';
import type { VoteRequest, VoteResponseInput } from '../../common/protocol/messages/52-vote.ts';
import type {
  BeginQuorumEpochRequest,
  BeginQuorumEpochResponseInput,
} from '../../common/protocol/messages/53-begin-quorum-epoch.ts';
import type {
  EndQuorumEpochRequest,
  EndQuorumEpochResponseInput,
} from '../../common/protocol/messages/54-end-quorum-epoch.ts';
import type {
  DescribeQuorumRequest,
  DescribeQuorumResponseInput,
} from '../../common/protocol/messages/55-describe-quorum.ts';
import type {
  FetchSnapshotRequest,
  FetchSnapshotResponseInput,
} from '../../common/protocol/messages/59-fetch-snapshot.ts';
import type {
  AddRaftVoterRequest,
  AddRaftVoterResponseInput,
} from '../../common/protocol/messages/80-add-raft-voter.ts';
import type {
  RemoveRaftVoterRequest,
  RemoveRaftVoterResponseInput,
} from '../../common/protocol/messages/81-remove-raft-voter.ts';
import type {
  UpdateRaftVoterRequest,
  UpdateRaftVoterResponseInput,
} from '../../common/protocol/messages/82-update-raft-voter.ts';
import { handleBeginQuorumEpoch, handleEndQuorumEpoch, handleVote } from './election/elections.ts';
import type { StateName } from './election/epoch-state.ts';
import { RaftCore } from './raft-core.ts';
import { RaftDriver } from './raft-driver.ts';
import { decodeCommittedBatches } from './raft-listeners.ts';
import type { RaftNodeOptions } from './raft-options.ts';
import type {
  LeaderAndEpoch,
  OffsetAndEpoch,
  RaftDestination,
  RaftEndpoint,
  RaftListener,
  RaftRequestContext,
  ReplicaKey,
} from './raft-types.ts';
import { handleFetch, handleFetchSnapshot } from './replication/replication.ts';
import { buildSnapshot, MAX_BATCH_SIZE_BYTES } from './storage/snapshot-format.ts';
import { handleDescribeQuorum, VoterChanges } from './voters/voter-changes.ts';
import { VoterMonitor } from './voters/voter-monitor.ts';

/** A node's view of the quorum. */
export interface QuorumStatus {
  readonly leader: LeaderAndEpoch;
  /** False while this node gets no responses from its last known leader. */
  readonly hasLeader: boolean;
  /** The high watermark; -1 while it is unknown. */
  readonly highWatermark: number;
  readonly logStartOffset: number;
  readonly logEndOffset: number;
  readonly latestSnapshotId: OffsetAndEpoch | undefined;
  readonly state: StateName;
  /** The node that this one has voted for in the present epoch. */
  readonly votedId: number | undefined;
  readonly isVoter: boolean;
  readonly kraftVersion: number;
  readonly voters: readonly {
    readonly id: number;
    readonly directoryId: Uuid | undefined;
    readonly endpoints: readonly RaftEndpoint[];
  }[];
}

/**
 * One node of a KRaft quorum (KIP-595, KIP-630, KIP-853, KIP-996). It owns `__cluster_metadata-0`, takes part in elections,
 * replicates the log and passes committed records to its listeners. It does not interpret the records.
 *
 * All methods are synchronous. Request handlers call `reply` exactly once, immediately or later.
 */
export class RaftNode {
  readonly #core: RaftCore;
  readonly #voterChanges: VoterChanges;
  #voterMonitor: VoterMonitor | undefined;

  /**
   * Opens or creates the log in `options.directory` and recovers it after an unclean shutdown. Throws
   * KAFKA_STORAGE_ERROR or CORRUPT_MESSAGE when the files cannot be used.
   */
  constructor(options: RaftNodeOptions) {
    this.#core = new RaftCore(options);
    this.#voterChanges = new VoterChanges(this.#core);
    const driver = new RaftDriver(this.#core);
    this.#core.poll = () => driver.poll();
    this.#core.onHighWatermark = (state) => this.#voterChanges.onHighWatermarkUpdated(state);
    this.#core.onLeadershipLost = () => this.#voterChanges.onLeadershipLost();
  }

  /** Starts the node. A single voter leads when this returns; its first record is committed after the first sync. */
  start(): void {
    const core = this.#core;
    core.start();
    core.runAndPoll(() => {
      const { state } = core;
      if (!core.isOnlyVoter) return;
      if (state.name === 'Candidate') core.maybeBecomeLeader();
      else if (state.name !== 'Leader') core.becomeProspective();
    });
  }

  /** Starts probing the other voters, so that shutdown does not wait for a lost quorum. */
  prepareClose(): void {
    this.#voterMonitor ??= new VoterMonitor(this.#core);
  }

  /** True when too few voters run for a quorum. This is known only after {@link prepareClose}. */
  get isQuorumLost(): boolean {
    return this.#voterMonitor?.isQuorumLost === true;
  }

  /**
   * Stops the node. A leader resigns first (EndQuorumEpoch) and waits up to `timeoutMs` for a new leader. Calls `done` when
   * the files are closed, possibly before this returns.
   */
  close(timeoutMs: number, done: () => void): void {
    const core = this.#core;
    if (core.isStopped) {
      done();
      return;
    }
    core.beginShutdown();
    const { clock } = core.options;
    const deadlineMs = core.nowMs + timeoutMs;
    const finish = (): void => {
      try {
        core.stop(true);
      } catch (error) {
        core.options.logger.error('the metadata log could not be closed; it will be recovered', error);
      }
      done();
    };
    const canStop = (): boolean => {
      const { leaderId } = core.state;
      const hasRemoteLeader = leaderId !== undefined && leaderId !== core.localKey.id;
      const shouldStopWaiting = this.isQuorumLost || core.nowMs >= deadlineMs;
      return core.isStopped || !core.isVoter || core.isOnlyVoter || hasRemoteLeader || shouldStopWaiting;
    };
    const check = (): void => {
      if (canStop()) finish();
      else clock.schedule(SHUTDOWN_CHECK_MS, check);
    };
    if (!canStop()) core.runPollLoop();
    check();
  }

  /** Stops the node immediately, because another component found an error on the disk of the log. */
  fail(error: unknown): void {
    this.#core.fail(error);
  }

  /** Adds a listener. It receives all committed records from the log start, or from the latest snapshot. */
  addListener(listener: RaftListener): void {
    this.#core.listeners.add(listener);
    this.#core.runPollLoop();
  }

  removeListener(listener: RaftListener): void {
    this.#core.listeners.remove(listener);
  }

  /** The leader and epoch that this node knows. */
  get leaderAndEpoch(): LeaderAndEpoch {
    return this.#core.leaderAndEpoch;
  }

  get isLeader(): boolean {
    return this.#core.state.name === 'Leader';
  }

  /** Records below this offset are committed; undefined while it is unknown. */
  get highWatermark(): number | undefined {
    return this.#core.state.highWatermark;
  }

  /** True when the high watermark is known and the listeners have all records below it. */
  get hasCaughtUp(): boolean {
    const { highWatermark } = this;
    return highWatermark !== undefined && this.#core.listeners.haveReached(highWatermark);
  }

  get logEndOffset(): number {
    return this.#core.log.endOffset;
  }

  /**
   * The offset up to which the log is on disk. After corruption, the former log end until the lost records are fetched
   * again.
   */
  get recoveryPoint(): number {
    const { log, syncer } = this.#core;
    return log.endBeforeLoss?.offset ?? syncer.syncedOffset;
  }

  /** The log end offset and the epoch of the last record. */
  get logEnd(): OffsetAndEpoch {
    return this.#core.log.end;
  }

  /** The node that this node voted for in its epoch; undefined when it has not voted. */
  get votedKey(): ReplicaKey | undefined {
    return this.#core.state.votedKey;
  }

  get latestSnapshotId(): OffsetAndEpoch | undefined {
    return this.#core.log.snapshots.latest;
  }

  get status(): QuorumStatus {
    const { state, log, controlState, isVoter, nowMs } = this.#core;
    const isFollowing = state.name === 'Follower' && state.hasFetchedFromLeader && nowMs < state.fetchDeadlineMs;
    return {
      leader: this.leaderAndEpoch,
      hasLeader: state.name === 'Leader' || isFollowing,
      highWatermark: state.highWatermark ?? -1,
      logStartOffset: log.startOffset,
      logEndOffset: log.endOffset,
      latestSnapshotId: log.snapshots.latest,
      state: state.name,
      votedId: state.votedKey?.id,
      isVoter,
      kraftVersion: controlState.kraftVersion,
      voters: controlState.voters.nodes.map(({ key, endpoints }) => ({ ...key, endpoints })),
    };
  }

  /** The address of the leader's controller listener; undefined while the leader is unknown. */
  get leaderEndpoint(): RaftDestination | undefined {
    const { leaderId, leaderEndpoints } = this.#core.state;
    const endpoint = leaderEndpoints.find((listener) => listener.name === this.#core.options.listenerName);
    if (leaderId === undefined || endpoint === undefined) return undefined;
    return { id: leaderId, host: endpoint.host, port: endpoint.port };
  }

  /**
   * Appends record values as one atomic batch and returns the last offset. The batch is committed when handleCommit receives
   * it. If the leader changes before that, the batch may be lost.
   * Throws NOT_LEADER_OR_FOLLOWER when this node does not lead in `epoch`; RECORD_LIST_TOO_LARGE over 8 MiB.
   */
  append(epoch: number, values: readonly Uint8Array[]): number {
    const core = this.#core;
    let lastOffset: number;
    try {
      lastOffset = core.appendValues(epoch, values);
    } catch (error) {
      const isCallerError = error instanceof KafkaError && error.errorName !== 'KAFKA_STORAGE_ERROR';
      if (!isCallerError) core.fail(error);
      throw error;
    }
    core.runPollLoop();
    return lastOffset;
  }

  /** Resigns as leader of `epoch`, e.g. after an error in the controller. Does nothing in any other epoch. */
  resign(epoch: number): void {
    const { state } = this.#core;
    if (state.name !== 'Leader' || state.epoch !== epoch) return;
    state.isResignRequested = true;
    this.#core.runPollLoop();
  }

  /**
   * Raises kraft.version of a static quorum from 0 to 1 (KIP-853). After that the voters are in the log and can change.
   * Returns false when the version is already set. With `isValidationOnly` nothing is written.
   * Throws NOT_LEADER_OR_FOLLOWER when this node does not lead in `epoch`; INVALID_UPDATE_VERSION for a downgrade, or when a
   * voter has not reported yet that it supports the version.
   */
  upgradeKRaftVersion(epoch: number, version: number, isValidationOnly: boolean): boolean {
    if (!this.isLeader || epoch !== this.leaderAndEpoch.epoch) {
      throw new KafkaError('NOT_LEADER_OR_FOLLOWER', `this node does not lead in epoch ${epoch}`);
    }
    const isChange = this.#voterChanges.upgradeKRaftVersion(version, isValidationOnly);
    this.#core.runPollLoop();
    return isChange;
  }

  /** Reads the values of the committed records that the log still has, also those that a snapshot covers. Returns their end offset. */
  readCommittedValues(fromOffset: number, visit: (value: Buffer) => void): number {
    const { log } = this.#core;
    let offset = Math.max(fromOffset, log.startOffset);
    while (offset < log.highWatermark) {
      const { chunks, nextOffset } = log.read(offset, MAX_BATCH_SIZE_BYTES, log.highWatermark);
      if (nextOffset <= offset) break;
      for (const { values } of chunks.flatMap(decodeCommittedBatches)) values.forEach(visit);
      offset = nextOffset;
    }
    return offset;
  }

  /** Checks whether another process has written to the log. Each append does that, too. */
  checkForExternalWrite(): void {
    this.#core.runOrFail(() => this.#core.log.checkForExternalWrite());
  }

  /** True when a snapshot up to `offset` must be taken immediately, independent of the configs. */
  needsSnapshot(offset: number): boolean {
    return this.#core.log.needsResetAt(offset);
  }

  /**
   * Writes a snapshot of everything below `snapshotId.offset`, which must be committed and the end of a batch.
   * `lastContainedLogTimestamp` is the append time of the last record in the snapshot.
   * Returns false when the snapshot exists already or the log starts later. Throws RangeError for an invalid offset or epoch.
   */
  createSnapshot(snapshotId: OffsetAndEpoch, lastContainedLogTimestamp: number, values: Iterable<Uint8Array>): boolean {
    const { log, controlState, options, syncer } = this.#core;
    const { offset, epoch } = snapshotId;
    if (offset < log.startOffset) return false;
    if (log.snapshots.has(snapshotId)) {
      if (log.needsResetAt(offset) && log.truncateToLatestSnapshot()) syncer.resetTo(log.endOffset);
      return false;
    }
    if (offset > log.highWatermark) {
      throw new RangeError(
        `a snapshot up to ${offset} would contain records that are not committed: the high watermark is ${log.highWatermark}`,
      );
    }
    if (log.validate(offset, epoch).kind !== 'valid' || !log.isBatchBoundary(offset)) {
      throw new RangeError(`a snapshot must end where a batch of epoch ${epoch} ends, received offset ${offset}`);
    }
    const bytes = buildSnapshot({
      id: snapshotId,
      lastContainedLogTimestamp,
      kraftVersion: controlState.kraftVersionAt(offset - 1),
      voters: controlState.votersAt(offset - 1),
      values,
      timestampMs: options.clock.nowMs(),
    });
    log.snapshots.store(snapshotId, bytes);
    if (log.truncateToLatestSnapshot()) syncer.resetTo(log.endOffset);
    return true;
  }

  /** Handles a request with an immediate response; BROKER_NOT_AVAILABLE when the node has stopped, or stops now. */
  #handleSync<R extends object>(handle: () => R): R | { errorCode: number } {
    let response: R | undefined;
    this.#core.runAndPoll(() => {
      response = handle();
    });
    return response ?? { errorCode: ErrorCode.BROKER_NOT_AVAILABLE };
  }

  /** Handles a request whose response may come later. */
  #handleAsync<R extends object>(
    reply: (response: R | { errorCode: number }) => void,
    handle: (reply: (response: R) => void) => void,
  ): void {
    let hasResponded = false;
    const replyOnce = (response: R | { errorCode: number }): void => {
      if (hasResponded) return;
      hasResponded = true;
      reply(response);
    };
    this.#core.runAndPoll(() => handle(replyOnce));
    if (this.#core.isStopped) replyOnce({ errorCode: ErrorCode.BROKER_NOT_AVAILABLE });
  }

  handleVote(request: VoteRequest, context: RaftRequestContext): VoteResponseInput {
    return this.#handleSync(() => handleVote(this.#core, request, context));
  }

  handleBeginQuorumEpoch(request: BeginQuorumEpochRequest, context: RaftRequestContext): BeginQuorumEpochResponseInput {
    return this.#handleSync(() => handleBeginQuorumEpoch(this.#core, request, context));
  }

  handleEndQuorumEpoch(request: EndQuorumEpochRequest, context: RaftRequestContext): EndQuorumEpochResponseInput {
    return this.#handleSync(() => handleEndQuorumEpoch(this.#core, request, context));
  }

  /** Handles a Fetch of the metadata topic. Without new data it waits up to maxWaitMs. */
  handleFetch(request: FetchRequest, context: RaftRequestContext, reply: (response: FetchResponseInput) => void): void {
    this.#handleAsync(reply, (respond: (response: FetchResponseInput) => void) =>
      handleFetch(this.#core, request, context, respond),
    );
  }

  handleFetchSnapshot(request: FetchSnapshotRequest, context: RaftRequestContext): FetchSnapshotResponseInput {
    return this.#handleSync(() => handleFetchSnapshot(this.#core, request, context));
  }

  handleDescribeQuorum(request: DescribeQuorumRequest, context: RaftRequestContext): DescribeQuorumResponseInput {
    return this.#handleSync(() => handleDescribeQuorum(this.#core, request, context));
  }

  /** Responds when the new voter set is committed or rejected. */
  handleAddRaftVoter(
    request: AddRaftVoterRequest,
    _context: RaftRequestContext,
    reply: (response: AddRaftVoterResponseInput) => void,
  ): void {
    this.#handleAsync(reply, (respond: (response: AddRaftVoterResponseInput) => void) =>
      this.#voterChanges.handleAdd(request, respond),
    );
  }

  /** Responds when the new voter set is committed or rejected. */
  handleRemoveRaftVoter(
    request: RemoveRaftVoterRequest,
    _context: RaftRequestContext,
    reply: (response: RemoveRaftVoterResponseInput) => void,
  ): void {
    this.#handleAsync(reply, (respond: (response: RemoveRaftVoterResponseInput) => void) =>
      this.#voterChanges.handleRemove(request, respond),
    );
  }

  handleUpdateRaftVoter(request: UpdateRaftVoterRequest, context: RaftRequestContext): UpdateRaftVoterResponseInput {
    return this.#handleSync(() => this.#voterChanges.handleUpdate(request, context));
  }
}

/** The interval at which a closing node checks for a new leader. */
const SHUTDOWN_CHECK_MS = 5;
