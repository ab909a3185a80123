import { isDamageError } from '../../../admin/inspect/damage-probe.ts';
import { listOffsetsAt, OffsetSpec } from '../../../client/admin/topics/offsets.ts';
import { fetchReplicas, type ReplicaRecords } from '../../../client/consumer/replica-fetch.ts';
import { isRetriable, type KafkaClient } from '../../../client/index.ts';
import { successfulResults } from '../../../client/results.ts';
import { isInternalTopic } from '../../../common/base/internal-topics.ts';
import type { ExactInt64 } from '../../../common/base/java/exact-int64.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { partitionName } from '../../../common/base/topic-partition.ts';
import { errorOf } from '../../../common/network/errors.ts';
import type { BrokerView, ReplicaView } from '../../../server/broker/broker-view.ts';
import type { TransactionState } from '../api.ts';
import type { WebUiContext } from '../context.ts';

/** A record of a transaction in a log. */
export interface TransactionalOffset {
  readonly producerId: ExactInt64;
  readonly offset: number;
}

/** A partition whose records can be read. Its offsets are up to date after {@link ClusterLogs.refresh}. */
export interface ReadableLog {
  readonly topic: string;
  readonly partition: number;
  readonly startOffset: number;
  /** The offset after the last record that consumers may read. */
  readonly endOffset: number;
  /** The largest record timestamp; undefined when it is not known without reading. */
  readonly maxTimestampMs: number | undefined;
  /** Reads whole batches, from the one that contains `offset` or the next one: `maxBytes`, but at least one batch. */
  read(offset: number, maxBytes: number): Buffer | Promise<Buffer>;
  /** The first offset whose record is not older than `timeMs`; undefined when there is none. */
  offsetForTimestamp(timeMs: number): number | undefined | Promise<number | undefined>;
  /** The offset after the damage at `offset`. Only a log in this process knows it without reading. */
  endOfDamage?(offset: number): number | undefined;
  /** The states of the transactions of records, by offset. Only a log in this process knows them without reading. */
  transactionStates?(records: readonly TransactionalOffset[]): Map<number, TransactionState>;
}

/** A partition with a replica in this process. It is read from the page cache, without a request. */
class LocalLog implements ReadableLog {
  readonly topic: string;
  readonly partition: number;
  readonly #log: ReplicaView['log'];

  constructor({ topic, partition, log }: ReplicaView) {
    this.topic = topic;
    this.partition = partition;
    this.#log = log;
  }

  get startOffset(): number {
    return this.#log.logStartOffset;
  }

  get endOffset(): number {
    return this.#log.highWatermark;
  }

  get maxTimestampMs(): number | undefined {
    const { newestTimestamp } = this.#log;
    return newestTimestamp < 0 ? undefined : newestTimestamp;
  }

  read(offset: number, maxBytes: number): Buffer {
    const { chunks } = this.#log.read(offset, maxBytes, this.endOffset, true);
    return chunks.length === 1 && chunks[0] !== undefined ? chunks[0] : Buffer.concat(chunks);
  }

  endOfDamage(offset: number): number | undefined {
    return this.#log.corruptions.find(({ firstOffset, nextOffset }) => firstOffset <= offset && offset < nextOffset)
      ?.nextOffset;
  }

  offsetForTimestamp(timeMs: number): number | undefined {
    return this.#log.offsetForTimestamp(timeMs)?.offset;
  }

  transactionStates(records: readonly TransactionalOffset[]): Map<number, TransactionState> {
    const log = this.#log;
    const producers = records.some(({ offset }) => offset >= log.lastStableOffset) ? log.activeProducers() : [];
    const starts = new Map<ExactInt64, number>(
      producers.map((producer) => [producer.producerId, producer.currentTransactionStartOffset]),
    );
    const stateOf = ({ producerId, offset }: TransactionalOffset): TransactionState => {
      const startOffset = starts.get(producerId) ?? -1;
      if (startOffset >= 0 && startOffset <= offset) return 'open';
      const isAborted = log.abortedTransactions(offset, offset + 1).some((entry) => entry.producerId === producerId);
      return isAborted ? 'aborted' : 'committed';
    };
    return new Map(records.map((record) => [record.offset, stateOf(record)]));
  }
}

const FETCH_TIMEOUT_MS = 10_000;
const FETCH_ATTEMPTS = 3;
/** The refresh interval for the topic list and the log start offsets of remote partitions. */
const METADATA_MAX_AGE_MS = 3000;

const timeoutMs = ({ config }: KafkaClient): number => Math.min(FETCH_TIMEOUT_MS, config.defaultApiTimeoutMs);

/** A partition that only other brokers have. */
class RemoteLog implements ReadableLog {
  readonly topic: string;
  readonly partition: number;
  startOffset = 0;
  endOffset = 0;
  maxTimestampMs: number | undefined;
  readonly #client: KafkaClient;
  readonly #fetchClient: KafkaClient;

  constructor(client: KafkaClient, fetchClient: KafkaClient, topic: string, partition: number) {
    this.topic = topic;
    this.partition = partition;
    this.#client = client;
    this.#fetchClient = fetchClient;
  }

  async read(offset: number, maxBytes: number): Promise<Buffer> {
    const { topic, partition } = this;
    const { metadata } = this.#client;
    const leader = metadata.leader(topic, partition);
    const topicId = metadata.topics.get(topic)?.topicId;
    const name = partitionName(topic, partition);
    if (leader === undefined || topicId === undefined) {
      throw new KafkaError('LEADER_NOT_AVAILABLE', `${name} has no leader at the moment`);
    }
    const limits = { partitionMaxBytes: maxBytes, maxWaitMs: 0, timeoutMs: FETCH_TIMEOUT_MS };
    const target = { topic, partition, topicId, fetchOffset: offset };
    let found: ReplicaRecords | undefined;
    // Over a quota, the broker responds without the partition and throttles the connection.
    for (let attempt = 0; found === undefined && attempt < FETCH_ATTEMPTS; attempt++) {
      const pauseMs = this.#fetchClient.network.readyConnection(leader)?.throttleDelayMs ?? 0;
      if (pauseMs > 0) await this.#fetchClient.sleep(pauseMs);
      found = (await fetchReplicas(this.#fetchClient, leader.id, [target], limits)).get(name);
    }
    const error = errorOf(found?.errorCode ?? 0);
    if (isDamageError(error)) throw error;
    if (found === undefined || found.highWatermark < 0) {
      throw new KafkaError('OFFSET_NOT_AVAILABLE', `broker ${leader.id} cannot read ${name} at offset ${offset}`);
    }
    return found.records ?? Buffer.alloc(0);
  }

  async offsetForTimestamp(timeMs: number): Promise<number | undefined> {
    const [found] = successfulResults(await listOffsetsAt(this.#client, [this], timeMs)).values();
    return found === undefined || found.offset < 0 ? undefined : found.offset;
  }
}

type LogFilter = (log: ReadableLog) => boolean;

/** All partitions of the cluster: those of this process directly, the others through the Kafka protocol. */
export class ClusterLogs {
  readonly #context: WebUiContext;
  readonly #local = new WeakMap<ReplicaView, LocalLog>();
  #remote = new Map<string, RemoteLog>();
  /** By topic id and partition. A log keeps its object while it has no leader, but not when its topic is created again. */
  #remoteById = new Map<string, RemoteLog>();
  #remotePartitionCounts: ReadonlyMap<string, number> = new Map();
  #lastMetadataRefreshMs = Number.NEGATIVE_INFINITY;
  /** The topics that are left out, because the user may not read them. */
  unreadableTopics: readonly string[] = [];

  constructor(context: WebUiContext) {
    this.#context = context;
  }

  /** True when offsets must be requested from other brokers. */
  get isRemote(): boolean {
    return this.#remote.size > 0 || this.#context.broker === undefined;
  }

  /** The logs that {@link refresh} has left out, because they have no leader. */
  get offlineLogs(): readonly ReadableLog[] {
    return [...this.#remoteById.values()].filter((log) => !this.#remote.has(partitionName(log.topic, log.partition)));
  }

  /** The partition counts of all topics, as of the last {@link refresh}. */
  get partitionCounts(): ReadonlyMap<string, number> {
    const counts = new Map(this.#remotePartitionCounts);
    for (const { topic, partition } of this.#context.broker?.replicas() ?? [])
      counts.set(topic, Math.max(counts.get(topic) ?? 0, partition + 1));
    return counts;
  }

  /** Refreshes the offsets of the wanted logs, and optionally their max timestamps. */
  async refresh(isWanted: LogFilter = () => true, withMaxTimestamps = false): Promise<readonly ReadableLog[]> {
    const { broker } = this.#context;
    const logs: ReadableLog[] = broker === undefined ? [] : this.#localLogs(broker).filter(isWanted);
    if (broker !== undefined && broker.metadata.brokers.size <= 1) return logs;
    return [...logs, ...(await this.#refreshRemote(broker, isWanted, withMaxTimestamps))];
  }

  async find(topic: string, partition: number): Promise<ReadableLog | undefined> {
    const local = this.#context.broker?.replica(topic, partition);
    if (local !== undefined) return new LocalLog(local);
    await this.refresh();
    return this.#remote.get(partitionName(topic, partition));
  }

  #localLogs(broker: BrokerView): LocalLog[] {
    const logs: LocalLog[] = [];
    for (const partition of broker.replicas()) {
      let log = this.#local.get(partition);
      if (log === undefined) {
        log = new LocalLog(partition);
        this.#local.set(partition, log);
      }
      logs.push(log);
    }
    return logs;
  }

  async #refreshRemote(
    broker: BrokerView | undefined,
    isWanted: LogFilter,
    withMaxTimestamps: boolean,
  ): Promise<RemoteLog[]> {
    const nowMs = this.#context.clock.monotonicMs();
    const isStale = nowMs - this.#lastMetadataRefreshMs > METADATA_MAX_AGE_MS;
    if (!isStale && this.#remote.size === 0) return [];
    const client = await this.#context.admin();
    if (isStale) {
      await this.#refreshTopics(client, broker);
      await this.#refreshOffsets(client, [...this.#remote.values()], OffsetSpec.EARLIEST);
      this.#lastMetadataRefreshMs = nowMs;
    }
    const logs = [...this.#remote.values()].filter(isWanted);
    await this.#refreshOffsets(client, logs, OffsetSpec.LATEST);
    // Brokers before Kafka 3.0 do not support MAX_TIMESTAMP. The last batch of each log is read instead.
    if (withMaxTimestamps) await this.#refreshOffsets(client, logs, OffsetSpec.MAX_TIMESTAMP).catch(() => {});
    return logs;
  }

  async #refreshTopics(client: KafkaClient, broker: BrokerView | undefined): Promise<void> {
    const deadlineMs = this.#context.clock.nowMs() + timeoutMs(client);
    const { topics } = await client.fetchMetadata(null, deadlineMs);
    const { onTopic } = await this.#context.permissions();
    this.unreadableTopics = topics
      .flatMap(({ name }) => (name === null || isInternalTopic(name) || onTopic('READ', name) ? [] : name))
      .sort();
    const fetchClient = await this.#context.fetchClient();
    const before = this.#remoteById;
    this.#remoteById = new Map();
    this.#remotePartitionCounts = new Map(topics.map(({ name, partitions }) => [name ?? '', partitions.length]));
    this.#remote = new Map();
    for (const { name: topic, topicId, partitions } of topics) {
      for (const { partitionIndex: partition, leaderId } of partitions) {
        if (topic === null || !onTopic('READ', topic)) continue;
        if (broker?.replica(topic, partition) !== undefined) continue;
        const name = partitionName(topic, partition);
        const id = `${topicId} ${name}`;
        const log = before.get(id) ?? new RemoteLog(client, fetchClient, topic, partition);
        this.#remoteById.set(id, log);
        if (leaderId >= 0) this.#remote.set(name, log);
      }
    }
  }

  async #refreshOffsets(client: KafkaClient, logs: readonly RemoteLog[], timestamp: number): Promise<void> {
    if (logs.length === 0) return;
    const results = await listOffsetsAt(client, logs, timestamp, {
      timeoutMs: timeoutMs(client),
    });
    const errors = [...results.values()].filter(isRetriable);
    // Some partitions may have no leader. When all partitions of an external cluster fail, it is unreachable.
    if (errors.length === results.size && this.#context.broker === undefined) throw errors[0];
    for (const [name, result] of results) {
      const log = this.#remote.get(name);
      if (log === undefined || result instanceof KafkaError) continue;
      if (timestamp === OffsetSpec.EARLIEST) log.startOffset = result.offset;
      else if (timestamp === OffsetSpec.MAX_TIMESTAMP) log.maxTimestampMs = result.timestamp;
      else if (log.endOffset !== result.offset) {
        log.endOffset = result.offset;
        log.maxTimestampMs = undefined;
      }
    }
  }
}
