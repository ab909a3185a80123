import type { Timer } from '../../common/base/clock.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { leaderChangeMessage } from '../../common/protocol/control-records.ts';
import { BatchBuilder } from '../../common/records/batch-builder.ts';
import { buildControlBatch, type ControlRecord } from '../../common/records/control-record.ts';
import type { LogEnvironment } from '../log/partition-log-types.ts';
import { FilePool } from '../log/segments/file-pool.ts';
import { type EpochState, type FollowerState, invalidTransition, type LeaderState } from './election/epoch-state.ts';
import { QuorumStateFile } from './election/quorum-state-file.ts';
import {
  candidateState,
  followerState,
  initialState,
  leaderState,
  newElection,
  resignedState,
} from './election/state-factories.ts';
import { leaderDiscoveryNodes } from './leader-discovery.ts';
import { RaftListeners } from './raft-listeners.ts';
import type { RaftNodeOptions } from './raft-options.ts';
import type { LeaderAndEpoch, RaftDestination, RaftEndpoint, ReplicaKey } from './raft-types.ts';
import { FetchPurgatory } from './replication/fetch-purgatory.ts';
import type { Instant } from './replication/leader-progress.ts';
import { LogMatchCheck } from './replication/log-match.ts';
import { RequestManager } from './request-manager.ts';
import { LogSyncer } from './storage/log-syncer.ts';
import type { MetadataLog } from './storage/metadata-log.ts';
import { encodeControl, MAX_BATCH_SIZE_BYTES, quorumControlRecords } from './storage/snapshot-format.ts';
import { checkMetadataLoss, checkVoterIdentity, openMetadataLog } from './storage/start-checks.ts';
import { KRaftControlState } from './voters/control-state.ts';
import { SUPPORTED_KRAFT_VERSIONS, type VoterNode, VoterSet } from './voters/voter-set.ts';

/** The maximum number of consecutive polls without waiting. No valid chain of transitions is longer. */
const MAX_ROUNDS = 100;

/**
 * The shared parts of a raft node: its state, its log and its timer. Elections, replication and voter changes are functions
 * that use it. All changes of the state go through {@link transitionTo}.
 */
export class RaftCore {
  readonly options: RaftNodeOptions;
  readonly localKey: ReplicaKey;
  readonly log: MetadataLog;
  readonly controlState: KRaftControlState;
  readonly requests: RequestManager;
  readonly syncer: LogSyncer;
  readonly listeners: RaftListeners;
  readonly logMatch: LogMatchCheck;
  readonly fetchPurgatory: FetchPurgatory;
  /** Performs the due actions of the current state and returns the ms until the next one. Set by the node. */
  poll: () => number = () => Number.POSITIVE_INFINITY;
  /** Called when the leader's high watermark has moved. Set by the node. */
  onHighWatermark: (state: LeaderState) => void = () => {};
  /** Called when this node is no longer the leader. Set by the node. */
  onLeadershipLost: () => void = () => {};
  readonly #quorumStateFile: QuorumStateFile;
  #state: EpochState;
  #timer: Timer | undefined;
  #isPolling = false;
  #mustPollAgain = false;
  #isStarted = false;
  #isStopped = false;
  #isShuttingDown = false;

  constructor(options: RaftNodeOptions) {
    this.options = options;
    this.localKey = { id: options.nodeId, directoryId: options.directoryId };
    const environment: LogEnvironment = {
      fileSystem: options.fileSystem,
      clock: options.clock,
      random: options.random,
      logger: options.logger,
      filePool: new FilePool(options.fileSystem),
    };
    this.log = openMetadataLog(options, environment);
    this.controlState = new KRaftControlState(VoterSet.fromStatic(options.staticVoters, options.listenerName));
    this.#loadControlState();
    checkMetadataLoss(this.log, this.controlState.voters, this.localKey, options);
    options.onLogOpened?.((offset) => this.log.timestampAt(offset));
    if (this.log.truncation !== undefined) options.onCorruption?.(this.log.truncation);
    checkVoterIdentity(this.log, this.controlState.voters, this.localKey, options);
    const { transport, config, random, clock } = options;
    const sources = leaderDiscoveryNodes(options, this.controlState);
    this.requests = new RequestManager(transport, sources, config, random, clock, () => this.runPollLoop());
    this.syncer = new LogSyncer(
      this.log,
      () => this.#onSynced(),
      (error) => this.fail(error),
    );
    this.listeners = new RaftListeners(this.log);
    this.fetchPurgatory = new FetchPurgatory(options.clock);
    this.#quorumStateFile = new QuorumStateFile(options.fileSystem, options.directory, options.logger);
    const hasOtherVoters = options.canBecomeVoter && !this.controlState.voters.isOnlyVoter(this.localKey);
    const stored = this.#quorumStateFile.read(hasOtherVoters);
    this.#state = initialState(this, stored);
    this.logMatch = new LogMatchCheck(this);
    if (stored !== undefined && stored.epoch < this.#state.epoch) this.#persist(this.#state);
  }

  #loadControlState(): void {
    const snapshot = this.log.loadLatestSnapshot();
    if (snapshot !== undefined)
      this.controlState.applyControlRecords(snapshot.bytes, snapshot.content.snapshotId.offset - 1);
    this.applyControlRecordsFrom(Math.max(snapshot?.content.snapshotId.offset ?? 0, this.log.startOffset));
  }

  /** Applies the voters and kraft.version records in the log from `fromOffset` on. */
  applyControlRecordsFrom(fromOffset: number): void {
    let offset = fromOffset;
    while (offset < this.log.endOffset) {
      const { chunks, nextOffset } = this.log.read(offset, MAX_BATCH_SIZE_BYTES, this.log.endOffset);
      for (const chunk of chunks) this.controlState.applyControlRecords(chunk);
      if (nextOffset <= offset) throw new KafkaError('KAFKA_STORAGE_ERROR', `the metadata log ends at ${offset}`);
      offset = nextOffset;
    }
  }

  /** Reloads the voters and kraft.version after a snapshot replaced the log. */
  reloadControlState(): void {
    this.controlState.clear();
    this.#loadControlState();
  }

  get state(): EpochState {
    return this.#state;
  }

  get epoch(): number {
    return this.#state.epoch;
  }

  get leaderAndEpoch(): LeaderAndEpoch {
    return { leaderId: this.#state.leaderId, epoch: this.#state.epoch };
  }

  get isVoter(): boolean {
    return this.controlState.voters.isVoter(this.localKey);
  }

  get isOnlyVoter(): boolean {
    return this.controlState.voters.isOnlyVoter(this.localKey);
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  get isShuttingDown(): boolean {
    return this.#isShuttingDown;
  }

  get localVoterNode(): VoterNode {
    const { localListeners } = this.options;
    return { key: this.localKey, endpoints: localListeners, supportedKRaftVersions: SUPPORTED_KRAFT_VERSIONS };
  }

  get nowMs(): number {
    return this.options.clock.monotonicMs();
  }

  get now(): Instant {
    return { monotonicMs: this.nowMs, timestampMs: this.options.clock.nowMs() };
  }

  /** A random deadline for an election or for the wait before one. */
  electionDeadlineMs(): number {
    const { electionTimeoutMs } = this.options.config;
    return this.nowMs + electionTimeoutMs + this.options.random.int(Math.max(1, electionTimeoutMs));
  }

  /**
   * A random deadline after the start of the node. It does not have to wait for an existing leader: the voters that reject
   * its pre-vote name the leader, and a pre-vote disturbs nobody (KIP-996).
   */
  firstElectionDeadlineMs(): number {
    return this.nowMs + this.options.random.int(Math.max(1, this.options.config.electionTimeoutMs));
  }

  canReach(endpoints: readonly RaftEndpoint[]): boolean {
    return endpoints.some((endpoint) => endpoint.name === this.options.listenerName);
  }

  /** The address of the leader that this node follows. */
  leaderDestination(state: FollowerState): RaftDestination {
    const endpoint = state.leaderEndpoints.find((listener) => listener.name === this.options.listenerName);
    if (endpoint === undefined)
      throw new Error(`leader ${state.leaderId} has no listener ${this.options.listenerName}`);
    return { id: state.leaderId, host: endpoint.host, port: endpoint.port };
  }

  /** Changes the state. Checks the transition, stores it if needed, and informs the other parts of the node. */
  transitionTo(next: EpochState): void {
    const from = this.#state;
    const problem = invalidTransition(from, next, this.isVoter);
    if (problem !== undefined) throw new Error(`invalid transition: ${problem}`);
    // Prospective and Resigned contain nothing new to store. A vote or a new epoch must be stored.
    const isVolatile =
      next.name === 'Resigned' ||
      (next.name === 'Prospective' && next.votedKey === from.votedKey) ||
      // A single voter becomes the leader immediately, and that state is stored.
      (next.name === 'Candidate' && next.election.isGranted);
    if (!isVolatile) this.#persist(next);
    this.#state = next;
    const { logger } = this.options;
    logger.info(`raft state ${from.name} -> ${next.name} in epoch ${next.epoch}, leader ${next.leaderId ?? 'unknown'}`);
    if (from.name === 'Leader') this.onLeadershipLost();
    if (next.name === 'Follower' || next.name === 'Resigned' || from.name === 'Leader') {
      this.fetchPurgatory.failAll();
    }
    if (next.name !== 'Prospective' || from.name !== 'Prospective') this.requests.resetAll();
    this.#mustPollAgain = true;
  }

  #persist({ epoch, leaderId, votedKey }: EpochState): void {
    this.#quorumStateFile.write(
      { epoch, leaderId, votedKey },
      this.controlState.kraftVersion,
      this.controlState.voters.ids,
    );
  }

  becomeUnattached(epoch: number, leaderId?: number): void {
    const from = this.#state;
    this.transitionTo({
      name: 'Unattached',
      epoch,
      leaderId,
      leaderEndpoints: [],
      votedKey: epoch === from.epoch ? from.votedKey : undefined,
      highWatermark: from.highWatermark,
      electionDeadlineMs: this.#unattachedDeadlineMs(from),
    });
  }

  // New epochs must not keep postponing this node's own election.
  #unattachedDeadlineMs(from: EpochState): number {
    if (!this.isVoter) return Number.POSITIVE_INFINITY;
    const isWaiting =
      from.name === 'Candidate' ||
      from.name === 'Unattached' ||
      from.name === 'Resigned' ||
      (from.name === 'Prospective' && !from.election.isRejected);
    return isWaiting && Number.isFinite(from.electionDeadlineMs) ? from.electionDeadlineMs : this.electionDeadlineMs();
  }

  /** Grants a vote, and stores it before the response is sent. */
  vote(candidate: ReplicaKey): void {
    const from = this.#state;
    if (from.name !== 'Unattached' && from.name !== 'Prospective') throw new Error(`${from.name} cannot vote`);
    this.transitionTo({ ...from, votedKey: candidate, electionDeadlineMs: this.electionDeadlineMs() });
  }

  becomeProspective(): void {
    const { epoch, leaderId, leaderEndpoints, votedKey, highWatermark } = this.#state;
    const retained = { epoch, leaderId, leaderEndpoints, votedKey, highWatermark };
    const election = newElection(this);
    this.transitionTo({ ...retained, name: 'Prospective', election, electionDeadlineMs: this.electionDeadlineMs() });
    if (election.isGranted) this.becomeCandidate();
  }

  becomeCandidate(): void {
    const next = candidateState(this, this.epoch + 1);
    next.highWatermark = this.#state.highWatermark;
    this.transitionTo(next);
    this.maybeBecomeLeader();
  }

  maybeBecomeLeader(): void {
    const state = this.#state;
    if (state.name !== 'Candidate' || !state.election.isGranted) return;
    const { epoch } = state;
    const { voters } = this.controlState;
    this.transitionTo(leaderState(this, epoch));
    this.log.startEpoch(epoch);
    const voterIds = (ids: readonly number[]): { voterId: number }[] => ids.map((voterId) => ({ voterId }));
    const leaderChange = encodeControl(leaderChangeMessage, 0, {
      version: 0,
      leaderId: this.localKey.id,
      voters: voterIds(voters.ids),
      grantingVoters: voterIds(state.election.grantingVoterIds),
    });
    this.appendControl([{ type: 'leaderChange', value: leaderChange }, ...this.#firstQuorumRecords(voters)]);
  }

  // The first leader copies the voters from the bootstrap checkpoint into the log. A later one updates its own endpoints.
  #firstQuorumRecords(voters: VoterSet): ControlRecord[] {
    const { kraftVersion, votersOffset, isReconfigurable } = this.controlState;
    if (!isReconfigurable) return [];
    if (votersOffset !== -1 && !voters.needsUpdate(this.localVoterNode)) return [];
    return quorumControlRecords(kraftVersion, voters.withUpdated(this.localVoterNode) ?? voters);
  }

  becomeResigned(preferredSuccessors: readonly ReplicaKey[]): void {
    const next = resignedState(this, this.epoch, preferredSuccessors);
    next.highWatermark = this.#state.highWatermark;
    this.transitionTo(next);
  }

  becomeFollower(epoch: number, leaderId: number, endpoints: readonly RaftEndpoint[]): void {
    const { epoch: oldEpoch, votedKey, highWatermark } = this.#state;
    const retainedVote = epoch === oldEpoch ? votedKey : undefined;
    this.transitionTo(followerState(this, epoch, leaderId, endpoints, retainedVote, highWatermark));
  }

  /** Appends control records as one batch and returns the last offset. New voters take effect immediately. */
  appendControl(records: readonly ControlRecord[]): number {
    const batch = buildControlBatch(this.options.clock.nowMs(), records, {
      baseOffset: this.log.endOffset,
      partitionLeaderEpoch: this.epoch,
    });
    return this.#append(batch);
  }

  /** Appends record values as one atomic batch and returns the last offset. */
  appendValues(epoch: number, values: readonly Uint8Array[]): number {
    if (this.#state.name !== 'Leader' || epoch !== this.epoch || this.#isStopped) {
      throw new KafkaError('NOT_LEADER_OR_FOLLOWER', `this node does not lead in epoch ${epoch}`);
    }
    const builder = new BatchBuilder();
    const timestamp = this.options.clock.nowMs();
    for (const value of values) builder.append(timestamp, null, value);
    if (builder.sizeBytes > MAX_BATCH_SIZE_BYTES) {
      throw new KafkaError(
        'RECORD_LIST_TOO_LARGE',
        `${values.length} records take ${builder.sizeBytes} bytes, a batch holds ${MAX_BATCH_SIZE_BYTES}`,
      );
    }
    return this.#append(builder.finish({ baseOffset: this.log.endOffset, partitionLeaderEpoch: epoch }));
  }

  #append(batch: Buffer): number {
    this.log.append(batch, this.epoch);
    this.controlState.applyControlRecords(batch);
    this.syncer.sync();
    this.updateLeaderEndOffset();
    this.#mustPollAgain = true;
    return this.log.endOffset - 1;
  }

  /** Updates the leader's own progress after a sync, and completes fetches that wait for new records. */
  updateLeaderEndOffset(): void {
    const state = this.#state;
    if (state.name !== 'Leader') return;
    if (state.progress.updateLocal(this.syncer.syncedOffset, this.controlState.voters))
      this.onUpdateLeaderHighWatermark(state);
    this.fetchPurgatory.completeBelow(this.log.endOffset);
  }

  onUpdateLeaderHighWatermark(state: LeaderState): void {
    const { highWatermark } = state.progress;
    if (highWatermark === undefined) return;
    state.highWatermark = highWatermark;
    this.log.leaderHighWatermark = highWatermark;
    this.log.updateHighWatermark(highWatermark);
    this.onHighWatermark(state);
    this.fetchPurgatory.completeAll();
    this.#mustPollAgain = true;
  }

  #onSynced(): void {
    this.runAndPoll(() => this.updateLeaderEndOffset());
  }

  /** Runs an operation that may change the state, then performs the due actions. */
  runAndPoll(run: () => void): void {
    this.runOrFail(run);
    this.runPollLoop();
  }

  /** Runs an operation. An error, from the disk or from a bug, stops the node. */
  runOrFail(run: () => void): void {
    if (this.#isStopped) return;
    try {
      run();
    } catch (error) {
      this.fail(error);
    }
  }

  /** Performs the due actions and sets the timer for the next one. */
  runPollLoop(): void {
    this.#mustPollAgain = true;
    if (this.#isPolling || this.#isStopped || !this.#isStarted) return;
    this.#isPolling = true;
    let waitMs = 0;
    try {
      for (let round = 0; (this.#mustPollAgain || waitMs <= 0) && round < MAX_ROUNDS && !this.#isStopped; round++) {
        this.#mustPollAgain = false;
        waitMs = this.poll();
        if (!this.#isStopped) this.listeners.update(() => this.#state);
      }
    } catch (error) {
      this.fail(error);
    } finally {
      this.#isPolling = false;
    }
    if (this.#isStopped) return;
    this.#timer?.cancel();
    this.#timer = undefined;
    if (Number.isFinite(waitMs)) {
      this.#timer = this.options.clock.schedule(Math.max(1, Math.ceil(waitMs)), () => this.runPollLoop());
    }
  }

  /** Enables polling. */
  start(): void {
    this.#isStarted = true;
  }

  beginShutdown(): void {
    this.#isShuttingDown = true;
  }

  /** Stops immediately and closes the log. With `isClean` false, the log is recovered at the next start. */
  stop(isClean: boolean): void {
    if (this.#isStopped) return;
    this.#isStopped = true;
    this.#timer?.cancel();
    this.fetchPurgatory.failAll();
    this.onLeadershipLost();
    this.syncer.close();
    this.log.close(isClean);
    if (isClean) this.syncer.resetTo(this.log.endOffset);
  }

  /** Stops the node after a fatal error. */
  fail(error: unknown): void {
    if (this.#isStopped) return;
    try {
      this.stop(false);
    } catch {
      // On a failed disk, closing a file may fail too.
    }
    this.options.onFatal(error);
  }
}
