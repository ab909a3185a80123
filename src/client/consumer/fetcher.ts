import type { Timer } from '../../common/base/clock.ts';
import { getOrInsert } from '../../common/base/get-or-insert.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { partitionName, type TopicPartition } from '../../common/base/topic-partition.ts';
import { ZERO_UUID } from '../../common/base/uuid.ts';
import type { Connection, Node } from '../../common/network/connection.ts';
import { errorOf, isRetriable } from '../../common/network/errors.ts';
import { FetchSession, type FetchTarget, type SessionFetchPosition } from '../../common/network/fetch-session.ts';
import { ErrorCode } from '../../common/protocol/error-codes.ts';
import { type FetchResponse, fetchRequest, fetchResponse } from '../../common/protocol/messages/01-fetch.ts';
import { KafkaClient } from '../client.ts';
import {
  AssignedPartition,
  type Assignment,
  CompletedFetch,
  completeBatches,
  type RecordVisitor,
  type StartOffset,
} from './assigned-partition.ts';
import { BusyBrokers, dropFencedBrokers } from './busy-brokers.ts';
import { FetchErrorHandler } from './fetch-error-handler.ts';
import {
  type FetcherConfig,
  type FetcherOptions,
  fetcherConfig,
  fetcherDefinitions,
  fetchLimits,
  type ServedPartition,
} from './fetcher-config.ts';
import { MetadataRefresh } from './metadata-refresh.ts';
import { PendingError } from './pending-error.ts';
import { PositionLookup } from './position-lookup.ts';

export type { RecordCursor } from '../../common/records/record-cursor.ts';

type PartitionData = FetchResponse['responses'][number]['partitions'][number];

const LAST_VERSION_WITH_TOPIC_NAMES = 12;

/**
 * Fetches assigned partitions from their leaders, or from the replica that the leader prefers for `client.rack`
 * (KIP-392), with fetch sessions (KIP-227). Uses these settings of Kafka's consumer: fetch.min.bytes, fetch.max.bytes,
 * fetch.max.wait.ms, max.partition.fetch.bytes, isolation.level, auto.offset.reset, check.crcs, client.rack. Fetches at
 * most one response ahead of the polled records.
 */
export class Fetcher {
  readonly client: KafkaClient;
  readonly config: FetcherConfig;
  readonly #options: FetcherOptions;
  #partitions = new Map<string, AssignedPartition>();
  readonly #sessions = new Map<number, FetchSession<FetchTarget>>();
  readonly #busyBrokers = new BusyBrokers();
  readonly #positionLookup: PositionLookup;
  readonly #errorHandler: FetchErrorHandler;
  readonly #metadataRefresh: MetadataRefresh;
  #completedFetches: CompletedFetch[] = [];
  readonly #error = new PendingError();
  #wake: () => void = () => {};
  #retryTimer: Timer | undefined;

  /** Rejects with ClientError (ConfigException) when a setting is invalid or no bootstrap address resolves. */
  static async create(properties: ReadonlyMap<string, string>, options: FetcherOptions = {}): Promise<Fetcher> {
    const client = await KafkaClient.create('consumer', properties, options.environment, fetcherDefinitions);
    return new Fetcher(client, options);
  }

  /** @param client a client that was created with `fetcherDefinitions`; the fetcher closes it */
  constructor(client: KafkaClient, options: FetcherOptions = {}) {
    this.client = client;
    this.config = fetcherConfig(client.config.values);
    this.#options = options;
    client.waits.add(() => this.#busyBrokers.longestWait);
    if (options.dropsFencedBrokers) dropFencedBrokers(client, this.#busyBrokers);
    this.#positionLookup = new PositionLookup(client, this.config, options, (error) => {
      if (error !== undefined) this.#fail(error);
      this.#sendFetches();
    });
    this.#metadataRefresh = new MetadataRefresh(client, this.config.allowAutoCreateTopics, {
      partitions: () => this.assignment,
      hasAllBrokers: () =>
        [...this.#partitions.values()].every((partition) => this.#nodeOf(partition, this.#monotonicMs())),
      onFailure: (error) => this.#fail(error),
      onFinished: () => this.#sendFetches(),
    });
    this.#errorHandler = new FetchErrorHandler(client, options, this.config.offsetReset !== 'none', {
      fail: (error, partition) => this.fail(error, partition),
      backOff: (partition) => this.#backOff(partition),
      refreshMetadata: () => this.#metadataRefresh.start(),
    });
  }

  #monotonicMs(): number {
    return this.client.environment.clock.monotonicMs();
  }

  /** Replaces the assignment. Partitions that stay assigned keep their position, unless they have a new offset. */
  assign(partitions: readonly Assignment[]): void {
    const before = this.#partitions;
    this.#partitions = new Map();
    for (const { topic, partition, offset, leaderEpoch, topicId = ZERO_UUID, endOffset } of partitions) {
      const fresh = new AssignedPartition(topic, partition);
      const known = before.get(fresh.name);
      const state = known ?? fresh;
      if (known === undefined || offset !== undefined) state.seek(offset ?? 'policy', leaderEpoch);
      state.topicId = topicId;
      state.endOffset = endOffset ?? Number.POSITIVE_INFINITY;
      this.#partitions.set(state.name, state);
    }
    for (const [name, removed] of before) {
      if (!this.#partitions.has(name)) removed.seekGeneration++;
    }
    this.#dropStale();
  }

  /** Skips the first refresh of the metadata, because the caller has just loaded that of the topics to read. */
  markMetadataFresh(): void {
    this.#metadataRefresh.markFresh();
  }

  get assignment(): readonly TopicPartition[] {
    return [...this.#partitions.values()];
  }

  #get(topic: string, partition: number): AssignedPartition {
    const known = this.#partitions.get(partitionName(topic, partition));
    if (known === undefined) throw new RangeError(`No current assignment for partition ${topic}-${partition}`);
    return known;
  }

  /** Offset of the next record to poll; undefined until it is known. */
  position(topic: string, partition: number): number | undefined {
    return this.#resetIfRecreated(this.#get(topic, partition)).position;
  }

  /** With `onTopicRecreated`, a partition starts again at the beginning when its topic was deleted and created again. */
  #resetIfRecreated(partition: AssignedPartition): AssignedPartition {
    const { onTopicRecreated } = this.#options;
    if (
      onTopicRecreated &&
      partition.resetIfRecreated(this.client.metadata.topics.get(partition.topic)?.topicId ?? ZERO_UUID)
    )
      onTopicRecreated(partition);
    return partition;
  }

  /** Leader epoch of the last record before the position; -1 when not known. */
  positionEpoch(topic: string, partition: number): number {
    return this.#get(topic, partition).positionEpoch;
  }

  /** The high watermark of the last response; -1 when there was none. */
  highWatermark(topic: string, partition: number): number {
    return this.#get(topic, partition).highWatermark;
  }

  /** True when the log was truncated, and the position had to move back. */
  wasTruncated(topic: string, partition: number): boolean {
    return this.#get(topic, partition).wasTruncated;
  }

  seek(topic: string, partition: number, offset: StartOffset): void {
    this.#get(topic, partition).seek(offset);
    this.#dropStale();
  }

  /** Discards the records that are fetched but not polled. Like every seek, this clears the position's leader epoch. */
  discardBufferedRecords(): void {
    for (const { partition, hasRecordsLeft } of this.#completedFetches) {
      if (hasRecordsLeft && partition.position !== undefined) partition.seek(partition.position);
    }
    this.#dropStale();
  }

  pause(partitions: readonly TopicPartition[]): void {
    for (const { topic, partition } of partitions) this.#get(topic, partition).isPaused = true;
  }

  resume(partitions: readonly TopicPartition[]): void {
    for (const { topic, partition } of partitions) this.#get(topic, partition).isPaused = false;
  }

  #dropStale(): void {
    this.#completedFetches = this.#completedFetches.filter((completedFetch) => !completedFetch.isStale);
  }

  /**
   * Calls `visit` for each available record and resolves to their number. Waits up to `timeoutMs` for the first record.
   * Skips control records and, with read_committed, aborted records. When `visit` returns false, the poll ends after
   * that record; the next poll delivers the rest. The cursor is always the same object.
   *
   * Rejects with KafkaError: OFFSET_OUT_OF_RANGE when auto.offset.reset=none, TOPIC_AUTHORIZATION_FAILED,
   * CORRUPT_MESSAGE, INVALID_RECORD, an authentication failure. All fetched records are delivered before that.
   */
  async poll(timeoutMs: number, visit: RecordVisitor, maxRecords = Number.POSITIVE_INFINITY): Promise<number> {
    const deadlineMs = this.#monotonicMs() + timeoutMs;
    for (;;) {
      this.#sendFetches();
      const count = this.#deliver(visit, maxRecords);
      if (count > 0) {
        this.#sendFetches();
        return count;
      }
      this.#error.throwIfSet();
      const remainingMs = deadlineMs - this.#monotonicMs();
      if (remainingMs <= 0 || this.client.isClosed) return 0;
      await this.#waitForData(remainingMs);
    }
  }

  #deliver(visit: RecordVisitor, maxRecords: number): number {
    let count = 0;
    for (let i = 0; i < this.#completedFetches.length && count < maxRecords;) {
      const completedFetch = this.#completedFetches[i];
      if (completedFetch === undefined) break;
      if (completedFetch.partition.isPaused && !completedFetch.isStale) {
        i++;
        continue;
      }
      if (!completedFetch.isStale) {
        const { topic, partition, position: offset = 0, positionEpoch: leaderEpoch } = completedFetch.partition;
        this.#options.beforeDelivery?.({ topic, partition, offset, leaderEpoch });
        count += completedFetch.deliver(visit, maxRecords - count);
        if (completedFetch.error !== undefined) this.#fail(completedFetch.error, completedFetch.partition);
      }
      if (completedFetch.isDone || completedFetch.isStale) {
        if (!completedFetch.isStale) completedFetch.partition.completedFetchCount--;
        this.#remove(completedFetch);
        this.#sendFetches();
      }
      if (completedFetch.wasStopped) break;
    }
    return count;
  }

  #remove(completedFetch: CompletedFetch): void {
    // A seek during the visit has removed it already.
    const at = this.#completedFetches.indexOf(completedFetch);
    if (at < 0) return;
    this.#completedFetches.splice(at, 1);
    const { pool } = this.client.environment;
    if (pool && !this.#completedFetches.some(({ records }) => records.buffer === completedFetch.records.buffer))
      pool.release(completedFetch.records);
  }

  /** Resolves when a response or an error has arrived, or after `timeoutMs`. */
  #waitForData(timeoutMs: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = this.client.environment.clock.schedule(timeoutMs, () => this.#wake());
      this.#wake = () => {
        this.#wake = () => {};
        timer.cancel();
        resolve();
      };
    });
  }

  /** Stops fetching, and makes a poll reject once the fetched records are delivered. */
  fail(error: unknown, partition?: AssignedPartition): void {
    if (this.client.isClosed) return;
    this.#error.set(error, partition);
    this.#wake();
  }

  #fail(error: unknown, partition?: AssignedPartition): void {
    this.fail(error instanceof KafkaError ? error : new KafkaError('UNKNOWN_SERVER_ERROR', String(error)), partition);
  }

  /** The partition for which the last poll was rejected. */
  get failedPartition(): Pick<AssignedPartition, 'topic' | 'partition' | 'position'> | undefined {
    return this.#error.partition;
  }

  get isFailing(): boolean {
    return this.#error.isSet;
  }

  // Each fetch calls this again for partitions that are not due yet, because a timer may fire a little early.
  #scheduleFetch(delayMs: number): void {
    this.#retryTimer ??= this.client.schedule(Math.max(1, Math.ceil(delayMs)), () => {
      this.#retryTimer = undefined;
      this.#sendFetches();
    });
  }

  /** Sends a request to every broker that leads fetchable partitions and has no pending request. */
  #sendFetches(): void {
    if (this.client.isClosed || this.#partitions.size === 0 || this.isFailing) return;
    this.#metadataRefresh.startIfStale();
    if (this.#options.onTopicRecreated)
      for (const partition of this.#partitions.values()) this.#resetIfRecreated(partition);
    this.#positionLookup.lookUp(this.#partitions.values());
    if (this.#bufferedBytes() >= (this.#options.maxBufferedBytes ?? Number.POSITIVE_INFINITY)) return;
    for (const [node, partitions] of this.#fetchablePartitionsByNode()) {
      if (this.#busyBrokers.has(node.id)) continue;
      const connection = this.client.network.readyConnection(node);
      if (connection === undefined) this.#connect(node);
      else this.#send(connection, node, partitions);
    }
  }

  /** True when a poll has fetched records to deliver, of this topic or of any. */
  hasBufferedRecords(topic?: string): boolean {
    return this.#completedFetches.some(
      ({ partition }) => !partition.isPaused && (topic === undefined || partition.topic === topic),
    );
  }

  #bufferedBytes(): number {
    return this.#completedFetches.reduce(
      (sum, { partition, records }) => sum + (partition.isPaused ? 0 : records.length),
      0,
    );
  }

  #nodeOf(partition: AssignedPartition, nowMs: number): Node | undefined {
    return partition.selectReadReplica(this.client.metadata, nowMs, this.#options.replicaId);
  }

  #fetchablePartitionsByNode(): Map<Node, AssignedPartition[]> {
    const nodes = new Map<Node, AssignedPartition[]>();
    const nowMs = this.#monotonicMs();
    for (const partition of this.#partitions.values()) {
      if (partition.retryAtMs > nowMs) this.#scheduleFetch(partition.retryAtMs - nowMs);
      if (!partition.isFetchable(nowMs)) continue;
      const node = this.#nodeOf(partition, nowMs);
      if (node === undefined) this.#metadataRefresh.start();
      else getOrInsert(nodes, node, () => []).push(partition);
    }
    return nodes;
  }

  #connect(node: Node): void {
    const backoffMs = this.client.network.backoffMs(node);
    this.#busyBrokers.add(node.id);
    const retryAfter = (delayMs: number): void => {
      this.client.schedule(delayMs, () => {
        this.#busyBrokers.delete(node.id);
        this.#sendFetches();
      });
    };
    if (backoffMs > 0) {
      retryAfter(backoffMs);
      return;
    }
    this.client.network.connect(node).then(
      () => {
        this.#busyBrokers.delete(node.id);
        this.#sendFetches();
      },
      (error) => {
        if (!isRetriable(error)) this.#fail(error);
        for (const target of this.#partitions.values())
          if (target.preferredReplica === node.id) target.preferredReplica = -1;
        this.#metadataRefresh.start();
        retryAfter(Math.max(1, this.client.network.backoffMs(node)));
      },
    );
  }

  #send(connection: Connection, node: Node, partitions: readonly AssignedPartition[]): void {
    const { metadata, config, environment } = this.client;
    const positions = new Map<FetchTarget, SessionFetchPosition>();
    const generations = new Map<string, number>();
    for (const target of partitions) {
      const { name, topic, partition, fetchOffset } = target;
      const currentLeaderEpoch = metadata.partition(topic, partition)?.leaderEpoch ?? -1;
      const sessionKey = target.sessionKeyFor(metadata.topics.get(topic)?.topicId ?? ZERO_UUID);
      const lastFetchedEpoch = target.epochToCheck(currentLeaderEpoch);
      positions.set(sessionKey, { fetchOffset, currentLeaderEpoch, lastFetchedEpoch, logStartOffset: -1 });
      generations.set(name, target.seekGeneration);
      target.isFetching = true;
    }
    const hasIds = [...positions.keys()].every((target) => target.topicId !== ZERO_UUID);
    const version = connection.versions.choose(
      fetchRequest,
      hasIds ? {} : { maxVersion: LAST_VERSION_WITH_TOPIC_NAMES },
    );
    const session = this.#sessions.get(node.id) ?? new FetchSession<FetchTarget>();
    this.#sessions.set(node.id, session);
    const body = { ...fetchLimits(this.config), ...session.nextFor(positions, this.config.maxPartitionBytes) };
    this.#busyBrokers.add(node.id, partitions[0], environment.clock.nowMs() + this.config.maxWaitMs);
    connection.request(fetchRequest, fetchResponse, version, body, config.requestTimeoutMs, (error, response) => {
      this.#busyBrokers.delete(node.id);
      for (const target of partitions) target.isFetching = false;
      if (response === undefined) {
        session.handleError(false);
        for (const target of partitions) this.#backOff(target);
        if (error !== undefined && !isRetriable(error)) this.#fail(error);
        this.#metadataRefresh.start();
      } else if (response.errorCode !== ErrorCode.NONE) {
        session.handleError(response.errorCode === ErrorCode.FETCH_SESSION_ID_NOT_FOUND);
      } else {
        session.handleResponse(response.sessionId);
        this.#storeResponse(node, response, generations);
      }
      this.#sendFetches();
      this.#wake();
    });
  }

  #storeResponse({ id }: Node, response: FetchResponse, generations: ReadonlyMap<string, number>): void {
    const { metadata } = this.client;
    const endpoints = new Map(response.nodeEndpoints.map(({ nodeId, ...node }) => [nodeId, { id: nodeId, ...node }]));
    const served: ServedPartition[] = [];
    for (const { topic: name, topicId, partitions } of response.responses) {
      const topic = name === '' ? metadata.topicName(topicId) : name;
      for (const data of partitions) {
        const partition = this.#partitions.get(partitionName(topic ?? '', data.partitionIndex));
        if (partition === undefined || generations.get(partition.name) !== partition.seekGeneration) continue;
        const { leaderId, leaderEpoch } = data.currentLeader;
        if (leaderId >= 0) {
          metadata.updateLeader(partition.topic, partition.partition, leaderId, leaderEpoch, endpoints.get(leaderId));
        }
        if (!this.#handlePartitionResponse(partition, data)) continue;
        const isLeader = metadata.partition(partition.topic, partition.partition)?.leaderId === id;
        if (partition.recordServingBroker(id, isLeader)) served.push({ ...partition, isLeader });
        this.#storeRecords(partition, data);
      }
    }
    if (served.length > 0) this.#options.onServed?.(id, served);
  }

  /** Handles errors and redirections, for which it returns false. */
  #handlePartitionResponse(partition: AssignedPartition, data: PartitionData): boolean {
    const error = errorOf(data.errorCode);
    if (error !== undefined) this.#errorHandler.handleError(partition, error);
    else if (data.divergingEpoch.endOffset >= 0)
      this.#errorHandler.handleDivergingEpoch(partition, data.divergingEpoch.endOffset);
    else if (partition.needsLeader) {
      // The offset is valid, so the chosen replica has yet to catch up.
      partition.needsLeader = false;
      this.#backOff(partition);
    } else {
      partition.updateOffsets(data);
      if (data.preferredReadReplica < 0) return true;
      partition.preferredReplica = data.preferredReadReplica;
      partition.preferredUntilMs = this.#monotonicMs() + this.client.config.metadataMaxAgeMs;
      return (data.records?.length ?? 0) > 0;
    }
    return false;
  }

  #storeRecords(partition: AssignedPartition, data: PartitionData): void {
    if (data.records === null || data.records.length === 0) return;
    const fetched = completeBatches(partition, data.records, this.config.checkCrcs);
    if (fetched instanceof KafkaError) {
      this.fail(fetched, partition);
      return;
    }
    const { records, nextOffset: next, leaderEpoch } = fetched;
    partition.fetchEpoch = leaderEpoch;
    partition.fetchOffset = Math.max(next, partition.fetchOffset);
    partition.completedFetchCount++;
    const aborted = this.config.isReadCommitted ? (data.abortedTransactions ?? []) : undefined;
    this.#completedFetches.push(new CompletedFetch(partition, records, this.config.checkCrcs, aborted));
  }

  #backOff(partition: AssignedPartition): void {
    const backoffMs = this.client.config.retryBackoffMs;
    partition.retryAtMs = this.#monotonicMs() + backoffMs;
    this.#scheduleFetch(backoffMs);
  }

  /** Closes the connections. A running poll returns. */
  close(): void {
    this.client.close();
    this.#wake();
  }
}
