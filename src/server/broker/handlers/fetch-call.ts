import { EMPTY_BUFFER } from '../../../common/base/bytes.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { ErrorCode, errorCodeOf } from '../../../common/protocol/error-codes.ts';
import type { FetchRequest, fetchResponse } from '../../../common/protocol/messages/01-fetch.ts';
import type { ReadResult } from '../../log/partition-log-types.ts';
import type { IdleFetchSet } from '../partitions/idle-fetches.ts';
import type { FetchIsolation, Partition } from '../partitions/partition.ts';
import { DEBUGGING_REPLICA_ID, isRepairClient, throwIfSkipped } from '../partitions/replication/replica-reader.ts';
import { preferredReadReplica } from '../partitions/replication/replica-selector.ts';
import { isCleanerClient, syncedHighWatermark } from '../partitions/replication/replicated-offsets.ts';
import { byRank, type CachedPartition } from '../requests/fetch-partitions.ts';
import type { FetchContext, FetchPartitionResult, FetchSender } from '../requests/fetch-session.ts';
import type { Reply } from '../requests/handler.ts';
import type { RequestContext } from '../requests/request-context.ts';
import type { BrokerServices } from '../requests/services.ts';
import { currentLeaderOf, LeaderHints } from './current-leader.ts';
import { DelayedFetch } from './delayed-fetch.ts';
import {
  errorResult,
  groupByTopic,
  type LogReadResult,
  missingPartitionResult,
  preferredReplicaResult,
  recordsSizeOf,
  unknownIdsFirst,
} from './fetch-results.ts';
import type { ConvertedRead, MessageSetFetch } from './message-set-fetch.ts';

const CONSUMER = -1;
const READ_COMMITTED = 1;
const FIRST_VERSION_WITH_FOLLOWER_FETCH = 11;
const FIRST_VERSION_WITH_TOPIC_IDS = 13;
const FIRST_VERSION_WITH_REPLICA_STATE = 15;
const FIRST_VERSION_WITH_LEADER = 16;
const FIRST_VERSION_WITH_STORAGE_ERROR = 6;
/** A connection keeps no longer list of its fetched partitions, or idle clients would hold too much memory. */
const MAX_FETCHED_PARTITIONS = 1000;
/** A larger response may be deferred to a later event loop iteration. */
const LARGE_RESPONSE_BYTES = 64 * 1024;
/** The maximum response size while other requests are queued for a time slice. */
export const MAX_BYTES_PER_SLICE = 1024 * 1024;

export type FetchServices = Pick<
  BrokerServices,
  'nodeId' | 'clock' | 'logger' | 'config' | 'image' | 'cluster' | 'replicaManager' | 'fetch' | 'leniencies'
> & {
  readonly listeners: Pick<BrokerServices['listeners'], 'memory' | 'scheduler'>;
  readonly diagnostics: Pick<BrokerServices['diagnostics'], 'onFetch' | 'onPartitionFetched' | 'onRecordsSent'>;
};

/** Serves one Fetch request: reads, waits if there is too little data, reads again, responds. */
export class FetchCall {
  readonly #services: FetchServices;
  readonly #request: FetchRequest;
  readonly #context: RequestContext;
  readonly #reply: Reply<typeof fetchResponse.fields>;
  readonly #session: FetchContext<LogReadResult>;
  readonly #replicaId: number;
  readonly #replicaEpoch: number;
  readonly #isolation: FetchIsolation;
  readonly #requireLeader: boolean;
  /** True when the cleaner of another broker asks for high watermarks. */
  readonly #isCleaner: boolean;
  /** True when another broker reads records to repair its replica. */
  readonly #isRepair: boolean;
  readonly #messageSets: MessageSetFetch | undefined;
  readonly #leaderHints = new LeaderHints();
  /**
   * The partitions to read: those that exist and are not idle in the session. `#erroneous` has the ones that failed
   * validation.
   */
  readonly #toRead: CachedPartition[] = [];
  readonly #erroneous: LogReadResult[] = [];
  #isSorted = true;
  #waiting: { readonly delayedFetch: DelayedFetch; watch(key: object): void } | undefined;

  constructor(
    services: FetchServices,
    request: FetchRequest,
    context: RequestContext,
    reply: Reply<typeof fetchResponse.fields>,
    messageSets?: MessageSetFetch,
  ) {
    this.#services = services;
    this.#request = request;
    this.#context = context;
    this.#reply = reply;
    this.#messageSets = messageSets;
    const hasReplicaState = context.apiVersion >= FIRST_VERSION_WITH_REPLICA_STATE;
    this.#replicaId = hasReplicaState ? request.replicaState.replicaId : request.replicaId;
    this.#replicaEpoch = hasReplicaState ? request.replicaState.replicaEpoch : -1;
    this.#isCleaner = isCleanerClient(context.clientId) && context.access.authorize('CLUSTER_ACTION', 'CLUSTER');
    this.#isRepair = isRepairClient(context.clientId) && context.access.authorize('CLUSTER_ACTION', 'CLUSTER');
    const readsToLogEnd = this.#isFollower || (this.#isRepair && this.#replicaId === DEBUGGING_REPLICA_ID);
    this.#isolation = readsToLogEnd
      ? 'logEnd'
      : request.isolationLevel === READ_COMMITTED
        ? 'lastStableOffset'
        : 'highWatermark';
    if (this.#isFollower && context.quotaMeter !== undefined) context.quotaMeter.isExempt = true;
    if (!this.#isFollower) services.diagnostics.onFetch(context.connection, this.#isolation === 'lastStableOffset');
    this.#requireLeader =
      this.#isFollower || (this.#replicaId === CONSUMER && context.apiVersion < FIRST_VERSION_WITH_FOLLOWER_FETCH);
    this.#session = services.fetch.sessions.newContext<LogReadResult>(
      request,
      {
        apiVersion: context.apiVersion,
        isFollower: this.#isFollower,
        fingerprint: this.#fingerprint(),
        idleSetFor: (result) => this.#idleSetFor(result),
      },
      (id) => services.image.topicById(id)?.name,
    );
  }

  /**
   * While this stays the same, the session's idle (caught-up) partitions need no new validation. Undefined under an
   * injected fault.
   */
  #fingerprint(): FetchSender['fingerprint'] {
    const { connection, apiVersion, injectedErrorOf } = this.#context;
    if (injectedErrorOf !== undefined) return undefined;
    const { fetchValidationEpoch } = this.#services.replicaManager;
    const { rackId } = this.#request;
    return [
      connection.id,
      apiVersion,
      this.#replicaId,
      this.#replicaEpoch,
      this.#isolation,
      rackId,
      fetchValidationEpoch,
    ];
  }

  // A response that the client does not read must not use up the memory of other connections.
  get #limitBytes(): number {
    const { listeners, config } = this.#services;
    const limitBytes = Math.min(
      this.#request.maxBytes,
      config.number('fetch.max.bytes'),
      listeners.memory.fairShareBytes,
    );
    const { quotaMeter } = this.#context;
    return quotaMeter === undefined || this.#isFollower ? limitBytes : Math.min(limitBytes, quotaMeter.maxFetchBytes);
  }

  // A large response must not delay queued requests.
  get #maxBytes(): number {
    return this.#services.listeners.scheduler.hasQueuedTasks
      ? Math.min(this.#limitBytes, MAX_BYTES_PER_SLICE)
      : this.#limitBytes;
  }

  // This limit does not shrink while requests are queued: a thousand long polls would then complete at once.
  get #minBytes(): number {
    return Math.min(this.#request.minBytes, this.#limitBytes);
  }

  get #isFollower(): boolean {
    return this.#replicaId >= 0;
  }

  run(): void {
    if (this.#session.error !== undefined) {
      this.#reply({ errorCode: ErrorCode[this.#session.error] });
      return;
    }
    const isUnauthorizedFollower = this.#isFollower && !this.#context.access.authorize('CLUSTER_ACTION', 'CLUSTER');
    const { partitions, active } = this.#session;
    for (const requested of active) {
      const errorCode = isUnauthorizedFollower
        ? ErrorCode.TOPIC_AUTHORIZATION_FAILED
        : this.#validatePartition(requested);
      requested.isRejected = errorCode !== ErrorCode.NONE;
      if (requested.isRejected) this.#erroneous.push(missingPartitionResult(requested, errorCode));
      else this.#toRead.push(requested);
    }
    if (!this.#isFollower && this.#erroneous.length > 1) this.#erroneous.sort(unknownIdsFirst);
    this.#context.connection.fetchedPartitions = partitions.size <= MAX_FETCHED_PARTITIONS ? partitions : [];
    if (this.#erroneous.length === partitions.size) {
      this.#respond([]);
      return;
    }
    if (active.length < partitions.size) partitions.onWake = (requested) => this.#onWake(requested);
    const { scheduler } = this.#services.listeners;
    if (scheduler.isBudgetExhausted && this.#delayedFetch(LARGE_RESPONSE_BYTES).canComplete())
      scheduler.enqueue(() => this.#serveLater());
    else this.#serve();
  }

  #validatePartition({ topicName, partition }: CachedPartition): number {
    if (topicName === undefined) return ErrorCode.UNKNOWN_TOPIC_ID;
    const mayRead = this.#isFollower || this.#isCleaner || this.#context.access.authorize('READ', 'TOPIC', topicName);
    if (!mayRead) return ErrorCode.TOPIC_AUTHORIZATION_FAILED;
    if (!this.#services.replicaManager.exists(topicName, partition)) return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    return this.#context.injectedErrorOf?.(topicName, partition) ?? ErrorCode.NONE;
  }

  #serveLater(): void {
    if (!this.#context.channel.isConnected()) return;
    try {
      this.#serve();
    } catch (error) {
      this.#reply.fail(error);
    }
  }

  #serve(): void {
    const countsBytes = this.#request.maxWaitMs > 0 && this.#minBytes > 1;
    const delayedFetch = countsBytes ? this.#delayedFetch(this.#minBytes) : undefined;
    // The first pass only checks the partitions when there is too little data. It reads no records then.
    const validateOnly = delayedFetch?.canComplete() === false;
    const results = this.#readAll(true, validateOnly);
    const canComplete = (delayedFetch !== undefined && !validateOnly) || this.#canComplete(results);
    if (!canComplete) this.#wait(delayedFetch ?? this.#delayedFetch(this.#minBytes));
    else this.#respond(validateOnly ? this.#readAll(false) : results);
  }

  #canComplete(results: readonly LogReadResult[]): boolean {
    if (this.#request.maxWaitMs <= 0) return true;
    let sizeBytes = 0;
    for (const result of results) {
      if (result.errorCode !== 0 || result.hasDivergingEpoch || result.preferredReadReplica >= 0) return true;
      sizeBytes += result.recordsSizeBytes;
    }
    return sizeBytes >= this.#minBytes;
  }

  #delayedFetch(minBytes: number): DelayedFetch {
    const { replicaManager } = this.#services;
    const delayedFetch = new DelayedFetch({
      isolation: this.#isolation,
      minBytes,
      requireLeader: this.#requireLeader,
      isFollower: this.#isFollower,
      isThrottled: (partition) => this.#isThrottled(partition),
      isDeleted: (partition) => replicaManager.get(partition.topic, partition.partition) !== partition,
    });
    for (const requested of this.#toRead) {
      const found = replicaManager.get(requested.topicName ?? '', requested.partition);
      if (found !== undefined) delayedFetch.watch(found, requested, this.#messageSets?.awaitedOffset(requested));
    }
    return delayedFetch;
  }

  get #maxWaitMs(): number {
    const { replicaManager, fetch } = this.#services;
    const { maxWaitMs } = this.#request;
    if (this.#isFollower) return replicaManager.expectedFollowers.maxWaitMs(this.#replicaId, maxWaitMs);
    // kafka-go's Conn, which sends up to version 10, reports an early empty response as a timeout.
    return this.#context.apiVersion <= 10 ? maxWaitMs : Math.min(maxWaitMs, fetch.maxFetchWaitMs);
  }

  #wait(delayedFetch: DelayedFetch): void {
    const { purgatory, expectedFollowers } = this.#services.replicaManager;
    const keys = [this, ...delayedFetch.keys];
    if (this.#isFollower) keys.push(expectedFollowers);
    this.#context.quotaMeter?.pause();
    const watch = purgatory.tryCompleteElseWatch(
      {
        isClientFetch: !this.#isFollower,
        isReady: (changedKey) =>
          changedKey === expectedFollowers
            ? this.#maxWaitMs < this.#request.maxWaitMs
            : changedKey === this || delayedFetch.canComplete(changedKey),
        complete: () => this.#respond(this.#readAll(false)),
      },
      keys,
      this.#maxWaitMs,
      this.#context.channel,
    );
    if (watch !== undefined) this.#waiting = { delayedFetch, watch };
  }

  // An idle partition has changed and joins the waiting fetch. The validation from before it went idle still holds.
  #onWake(requested: CachedPartition): void {
    this.#toRead.push(requested);
    this.#isSorted = false;
    if (this.#waiting === undefined) return;
    const { replicaManager } = this.#services;
    const partition = replicaManager.get(requested.topicName ?? '', requested.partition);
    if (partition !== undefined) {
      this.#waiting.delayedFetch.watch(partition, requested);
      this.#waiting.watch(partition);
    }
    // A replica that is gone ends the wait.
    replicaManager.purgatory.checkAndComplete(partition ?? this);
  }

  #partitionOf(requested: CachedPartition): Partition {
    return this.#services.replicaManager.getOrThrow(requested.topicName ?? '', requested.partition);
  }

  #readAll(updatesFollower: boolean, validateOnly = false): LogReadResult[] {
    this.#context.quotaMeter?.resume();
    let bytesLeft = validateOnly ? 0 : this.#maxBytes;
    let minOneMessage = !validateOnly && !this.#isCleaner;
    if (!this.#isSorted) this.#toRead.sort(byRank);
    return this.#toRead.map((requested) => {
      const result = this.#read(requested, bytesLeft, minOneMessage, updatesFollower);
      if (result.recordsSizeBytes > 0) minOneMessage = false;
      bytesLeft = Math.max(0, bytesLeft - result.recordsSizeBytes);
      return result;
    });
  }

  #read(
    requested: CachedPartition,
    bytesLeft: number,
    minOneMessage: boolean,
    updatesFollower: boolean,
  ): LogReadResult {
    try {
      const partition = this.#partitionOf(requested);
      const usesTopicId = requested.topicName !== undefined && this.#context.apiVersion >= FIRST_VERSION_WITH_TOPIC_IDS;
      if (usesTopicId && partition.topicId !== requested.topicId) throw new KafkaError('INCONSISTENT_TOPIC_ID');
      partition.localLogOrThrow(requested.currentLeaderEpoch, this.#requireLeader);
      const preferred = this.#preferredReplica(partition, requested.fetchOffset);
      const { fetchOffset, lastFetchedEpoch, maxBytes } = requested;
      if (preferred !== undefined) {
        this.#services.diagnostics.onPartitionFetched(this.#context.connection, partition, fetchOffset, true);
        return preferredReplicaResult(requested, partition, preferred);
      }
      const isThrottled = this.#isThrottled(partition);
      const limit = isThrottled ? 0 : Math.min(maxBytes, bytesLeft);
      const follower = this.#isFollower
        ? partition.followerOrThrow(this.#replicaId, requested.currentLeaderEpoch >= 0)
        : undefined;
      const { allocate } = this.#services.listeners.memory.buffers;
      const read =
        this.#messageSets?.read(partition, requested, this.#isolation, limit, minOneMessage && !isThrottled) ??
        partition.read(
          fetchOffset,
          lastFetchedEpoch,
          this.#isolation,
          limit,
          minOneMessage && !isThrottled,
          allocate,
          !this.#services.leniencies.has('whole-batches'),
        );
      if (this.#isRepair && read.records !== undefined)
        throwIfSkipped(partition, fetchOffset, this.#isolation, read.records);
      if (follower !== undefined && updatesFollower && read.divergingEpoch === undefined) {
        partition.followerFetched(follower, fetchOffset, requested.followerLogStartOffset, this.#replicaEpoch);
      }
      if (updatesFollower && !this.#isFollower)
        this.#services.diagnostics.onPartitionFetched(this.#context.connection, partition, fetchOffset, false);
      return this.#toResult(requested, partition, read);
    } catch (error) {
      return this.#readErrorResult(requested, error);
    }
  }

  // Replicas in the ISR are never throttled: they would drop out of it (KIP-73).
  #isThrottled(partition: Partition): boolean {
    if (!this.#isFollower) return false;
    const { leaderQuota } = this.#services.replicaManager.replication;
    if (!leaderQuota.isThrottled(partition.topic, partition.partition) || !leaderQuota.isExceeded) return false;
    return !partition.isr.includes(this.#replicaId);
  }

  #preferredReplica(partition: Partition, fetchOffset: number): number | undefined {
    const { replicaManager, cluster, nodeId, clock } = this.#services;
    const { selector } = replicaManager.replication;
    const { leadership } = partition;
    if (selector === undefined || leadership === undefined || this.#isFollower || this.#isCleaner) return undefined;
    if (this.#context.apiVersion < FIRST_VERSION_WITH_FOLLOWER_FETCH) return undefined;
    return preferredReadReplica(selector, leadership, partition.log.logEndOffset, {
      leaderId: nodeId,
      rackId: this.#request.rackId,
      fetchOffset,
      nowMs: clock.nowMs(),
      reachable: (id) => cluster.aliveBroker(id, this.#context),
    });
  }

  #toResult(requested: CachedPartition, partition: Partition, read: ConvertedRead): LogReadResult {
    const { lastStableOffset, logStartOffset, divergingEpoch } = read;
    const highWatermark = this.#isCleaner
      ? syncedHighWatermark(partition.log, requested.fetchOffset)
      : read.highWatermark;
    const records = read.records;
    const sizeBytes = records?.sizeBytes ?? 0;
    const chunks = records?.chunks ?? [];
    return {
      request: requested,
      chunks,
      recordCount: read.recordCount,
      nextOffset: records?.nextOffset ?? requested.fetchOffset,
      errorCode: 0,
      highWatermark,
      logStartOffset,
      recordsSizeBytes: sizeBytes,
      preferredReadReplica: -1,
      hasDivergingEpoch: divergingEpoch !== undefined,
      response: {
        partitionIndex: requested.partition,
        highWatermark,
        lastStableOffset,
        logStartOffset,
        divergingEpoch:
          divergingEpoch === undefined
            ? undefined
            : { epoch: divergingEpoch.leaderEpoch, endOffset: divergingEpoch.endOffset },
        abortedTransactions: this.#abortedTransactions(partition, requested.fetchOffset, records),
        records: sizeBytes === 0 ? EMPTY_BUFFER : chunks,
      },
    };
  }

  /**
   * The set in which a caught-up partition is parked until its log changes; undefined when every fetch must read it.
   */
  #idleSetFor({ request, highWatermark, logStartOffset }: FetchPartitionResult): IdleFetchSet | undefined {
    const { topicName, fetchOffset, followerLogStartOffset } = request;
    const partition = this.#services.replicaManager.get(topicName ?? '', request.partition);
    // A follower's fetch can advance high watermarks after they were read for its response.
    if (partition?.log.highWatermark !== highWatermark || partition.log.logStartOffset !== logStartOffset)
      return undefined;
    if (this.#isFollower) {
      return partition.leadership?.idleSetFor(this.#replicaId, fetchOffset, followerLogStartOffset, this.#replicaEpoch);
    }
    // The preferred replica depends on follower progress, which does not wake idle partitions.
    const maySelect = this.#request.rackId !== '' && this.#services.replicaManager.replication.selector !== undefined;
    if (maySelect && partition.isLeader) return undefined;
    const isCaughtUp = fetchOffset >= partition.endOffset(this.#isolation) && fetchOffset <= highWatermark;
    return isCaughtUp ? partition.idleConsumerFetches : undefined;
  }

  #abortedTransactions(partition: Partition, fetchOffset: number, records: ReadResult | undefined) {
    if (this.#isolation !== 'lastStableOffset') return null;
    if (records === undefined || records.sizeBytes === 0) return [];
    // A consumer would wait in vain for an abort marker in a gap before the records.
    return partition.log.abortedTransactions(Math.max(fetchOffset, records.baseOffset), records.nextOffset);
  }

  #readErrorResult(requested: CachedPartition, error: unknown): LogReadResult {
    const { apiVersion } = this.#context;
    let code = errorCodeOf(error);
    if (!(error instanceof KafkaError)) {
      this.#services.replicaManager.get(requested.topicName ?? '', requested.partition)?.count('failedReads');
      this.#services.logger.error(`reading ${requested.topicName}-${requested.partition} failed`, error);
    }
    // Old clients do not know KAFKA_STORAGE_ERROR and would not retry.
    if (code === ErrorCode.KAFKA_STORAGE_ERROR && apiVersion < FIRST_VERSION_WITH_STORAGE_ERROR) {
      code = ErrorCode.NOT_LEADER_OR_FOLLOWER;
    }
    const needsLeaderHint = code === ErrorCode.NOT_LEADER_OR_FOLLOWER || code === ErrorCode.FENCED_LEADER_EPOCH;
    if (apiVersion < FIRST_VERSION_WITH_LEADER || !needsLeaderHint) return errorResult(requested, code);
    const leader = currentLeaderOf(this.#services, this.#context, requested.topicName ?? '', requested.partition);
    this.#leaderHints.add(leader);
    return errorResult(requested, code, { leaderId: leader.leaderId, leaderEpoch: leader.leaderEpoch });
  }

  #recordReplicationQuota(results: readonly LogReadResult[]): void {
    const { leaderQuota } = this.#services.replicaManager.replication;
    for (const { request, recordsSizeBytes } of results) {
      if (recordsSizeBytes > 0 && leaderQuota.isThrottled(request.topicName ?? '', request.partition)) {
        leaderQuota.record(recordsSizeBytes);
      }
    }
  }

  #reportRecordsSent(results: readonly LogReadResult[]): void {
    const { replicaManager, diagnostics } = this.#services;
    for (const result of results) {
      if (result.recordsSizeBytes === 0) continue;
      const partition = replicaManager.get(result.request.topicName ?? '', result.request.partition);
      if (partition !== undefined) diagnostics.onRecordsSent(this.#context, partition, result);
    }
  }

  // The results are not recorded in the session, so the next response includes them. A new session is not created.
  #respondThrottled(results: readonly LogReadResult[]): void {
    const { buffers } = this.#services.listeners.memory;
    for (const { chunks } of results) for (const chunk of chunks) buffers.release(chunk);
    const session = this.#request.sessionEpoch > 0 ? this.#session.respond([]) : undefined;
    this.#reply({ errorCode: ErrorCode[session?.error ?? 'NONE'], sessionId: session?.sessionId ?? 0 });
  }

  #respond(results: readonly LogReadResult[]): void {
    const { quotaMeter } = this.#context;
    if (quotaMeter !== undefined && !this.#isFollower && !quotaMeter.mayFetch(recordsSizeOf(results))) {
      this.#respondThrottled(results);
      return;
    }
    const all = this.#erroneous.length === 0 ? results : [...results, ...this.#erroneous];
    const { error, sessionId, results: toSend } = this.#session.respond(all);
    if (this.#isFollower) this.#recordReplicationQuota(toSend);
    else this.#reportRecordsSent(toSend);
    this.#reply({
      errorCode: error === undefined ? 0 : ErrorCode[error],
      sessionId,
      responses: groupByTopic(toSend),
      nodeEndpoints: this.#isFollower ? undefined : this.#leaderHints.endpoints,
    });
  }
}
