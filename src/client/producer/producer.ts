import { EMPTY_BUFFER } from '../../common/base/bytes.ts';
import type { Timer } from '../../common/base/clock.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { namedError } from '../../common/network/errors.ts';
import { type HeaderToWrite, NO_HEADERS } from '../../common/records/batch-builder.ts';
import type { RecordCursor } from '../../common/records/record-cursor.ts';
import { KafkaClient } from '../client.ts';
import type { ClientEnvironment } from '../environment.ts';
import { throwIfReadOnly } from '../read-only.ts';
import { longestWaitOf, OperationWait } from '../waits.ts';
import { BuilderPool, PartitionQueue, ProducerBatch } from './batch.ts';
import { type ProducerConfig, producerConfig, producerDefinitions } from './config.ts';
import { IdempotenceFallback } from './idempotence.ts';
import { KeylessPartitioner, partitionOfKey } from './partitioner.ts';
import { checkRecordSize, estimatedSize, safeEstimatedSize } from './record-size.ts';
import { type BatchDeliveryResult, closedForcefully, ProducerSender } from './sender.ts';
import { lookUpTopic } from './topic-lookup.ts';
import { ProducerTransactions } from './transactions.ts';

/** The result of one batch; all its records share it. */
export interface BatchResult {
  readonly topic: string;
  readonly partition: number;
  readonly recordCount: number;
  /** undefined when the broker acknowledged the batch. */
  readonly error: KafkaError | undefined;
  /** True for a failed batch that may be in the log all the same. */
  readonly isPossiblyPersisted: boolean;
  /** Offset of the first record; -1 when not known (acks=0, errors). */
  readonly baseOffset: number;
  /** In ms; -1 unless the topic uses the log append time. */
  readonly logAppendTimeMs: number;
  /** Bytes of keys and values. */
  readonly sizeBytes: number;
  /** Wall time in ms when the first record of the batch was added. */
  readonly createdAtMs: number;
  /** Calls `visit` for all records in order, with the same cursor. Can only be used during the `onBatch` call. */
  readonly forEachRecord: (visit: (cursor: RecordCursor) => void) => void;
}

export interface ProducerOptions {
  /** Lets a batch that is too large fail. Otherwise its records are sent again in smaller batches, as by Kafka's producer. */
  readonly disableSplitting?: boolean;
  /** Called once for every batch, in the order of the responses. */
  readonly onBatch?: ((result: BatchResult) => void) | undefined;
  /** Lets the producer continue without idempotence where that is rejected. Called once for each cause. */
  readonly onIdempotenceFallback?: (cause: string) => void;
  readonly environment?: Partial<ClientEnvironment>;
  /** The ids of the topics, by name. With them the producer creates no topic, and fails when it finds one replaced. */
  readonly topicIds?: ReadonlyMap<string, string> | undefined;
}

/** A record whose key and value are separate buffers. */
export interface ProducerRecord {
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers?: readonly HeaderToWrite[];
  /** Missing or -1: by key; without a key sticky. */
  readonly partition?: number | undefined;
  /** Missing or -1: the current time. */
  readonly timestampMs?: number | undefined;
}

interface TopicQueues {
  readonly name: string;
  queues: PartitionQueue[];
  readonly keyless: KeylessPartitioner;
  /** The size at which a batch is full. */
  batchBytes: number;
}

/** A batch that would only wait behind another stays open this much longer. Many small batches cost time and memory. */
const BACKLOG_LINGER_MS = 200;
const RECORDS_PER_CLOCK_READ = 64;

/**
 * A batching producer with Kafka's settings: acks, linger.ms, batch.size, compression.type, enable.idempotence,
 * max.in.flight.requests.per.connection, retries, delivery.timeout.ms, buffer.memory, max.block.ms, max.request.size.
 *
 *     const producer = await Producer.create(properties, { onBatch: (batch) => … });
 *     await producer.connectTopic('orders');          // metadata, or the error after max.block.ms
 *     if (!producer.sendSlice('orders', -1, -1, source, 0, -1, start, length)) await producer.drained();
 *     await producer.flush();
 *     await producer.close();
 *
 * Records are copied when they are added; `source` can be reused immediately.
 */
export class Producer {
  readonly client: KafkaClient;
  readonly config: ProducerConfig;
  /** undefined without a `transactional.id`. With one, records can only be added while a transaction is open. */
  readonly transactions: ProducerTransactions | undefined;
  /** Backpressure starts when the incomplete batches reach this size. It is `buffer.memory`, and may be lowered. */
  bufferLimitBytes: number;
  /** True to distribute records without a key round-robin, instead of with the sticky partitioner. */
  isRoundRobin: boolean;
  readonly #onBatch: (result: BatchResult) => void;
  readonly #sender: ProducerSender;
  readonly #safeRecordBytes: number;
  readonly #topics = new Map<string, TopicQueues>();
  /** The topic of the last record, because most producers have only one topic. */
  #lastTopic: TopicQueues | undefined;
  #usedBytes = 0;
  #incompleteBatchCount = 0;
  /** Wall-clock time for the records of this event loop iteration; 0 = read the clock again. */
  #cachedNowMs = 0;
  #cachedNowUses = 0;
  #lingerTimer: Timer | undefined;
  #expiryTimer: Timer | undefined;
  #drainWaiters: (() => void)[] = [];
  #flushWaiters: (() => void)[] = [];
  readonly #builders = new BuilderPool();

  /** Rejects with ClientError (ConfigException) when a setting is invalid or no bootstrap address resolves. */
  static async create(properties: ReadonlyMap<string, string>, options: ProducerOptions = {}): Promise<Producer> {
    throwIfReadOnly(properties, 'send records', options.environment);
    const client = await KafkaClient.create('producer', properties, options.environment, producerDefinitions);
    return new Producer(client, producerConfig(client.config.values), options);
  }

  constructor(
    client: KafkaClient,
    config: ProducerConfig,
    { onBatch = () => {}, topicIds, disableSplitting, onIdempotenceFallback }: ProducerOptions,
  ) {
    this.client = client;
    this.config = config;
    this.bufferLimitBytes = config.bufferMemory;
    this.isRoundRobin = config.isRoundRobin;
    this.#onBatch = onBatch;
    this.#safeRecordBytes = safeEstimatedSize(config);
    if (config.transactionalId !== undefined) {
      const batches = { flush: () => this.flush(), sendReadyBatches: () => this.#sender.sendReadyBatches() };
      this.transactions = new ProducerTransactions(client, config, config.transactionalId, batches);
    }
    const owner = {
      onBatchComplete: this.#onBatchComplete.bind(this),
      onSplit: disableSplitting ? undefined : this.#onSplit.bind(this),
      fallback: onIdempotenceFallback && new IdempotenceFallback(config, onIdempotenceFallback),
    };
    this.#sender = new ProducerSender(client, config, this.transactions, owner, topicIds);
    client.waits.add(() => longestWaitOf(this.#allQueues().map((queue) => queue.wait)));
  }

  #nowMs(): number {
    return this.client.environment.clock.nowMs();
  }

  /** The time for a record. Reading the clock takes as long as adding a record, so some records share the time. */
  #recordTimeMs(): number {
    if (this.#cachedNowMs !== 0 && ++this.#cachedNowUses < RECORDS_PER_CLOCK_READ) return this.#cachedNowMs;
    if (this.#cachedNowMs === 0) {
      this.client.environment.clock.schedule(0, () => {
        this.#cachedNowMs = 0;
      });
    }
    this.#cachedNowUses = 0;
    this.#cachedNowMs = this.#nowMs();
    return this.#cachedNowMs;
  }

  /**
   * Loads the partitions of a topic and resolves to their number. Must have resolved before records for the topic are
   * added. Creates the topic if the broker allows it. Rejects with REQUEST_TIMED_OUT, INVALID_TOPIC_EXCEPTION or
   * TOPIC_AUTHORIZATION_FAILED.
   */
  async connectTopic(topic: string): Promise<number> {
    const count = await lookUpTopic(this.client, this.#sender, topic, this.config.maxBlockMs);
    this.#topicOf(topic, count);
    return count;
  }

  /**
   * Like {@link connectTopic}, but sends no request when the caller has just loaded the topic's metadata with this
   * client.
   */
  async connectLoadedTopic(topic: string): Promise<void> {
    const count = this.client.metadata.topics.get(topic)?.partitions.length ?? 0;
    if (count > 0) this.#topicOf(topic, count);
    else await this.connectTopic(topic);
  }

  /** Requests the producer id now, so that the first batch need not wait for it. A failure is reported with that batch. */
  prefetchProducerId(): void {
    this.#sender.prefetchProducerId();
  }

  #topicOf(name: string, partitionCount: number): TopicQueues {
    let topic = this.#topics.get(name);
    if (topic === undefined) {
      const hasLeader = (partition: number): boolean => this.client.metadata.leader(name, partition) !== undefined;
      const keyless = new KeylessPartitioner(this.config, this.client.environment.random, hasLeader);
      topic = { name, queues: [], keyless, batchBytes: this.config.batchSize };
      this.#topics.set(name, topic);
    }
    while (topic.queues.length < partitionCount) topic.queues.push(new PartitionQueue(name, topic.queues.length));
    return topic;
  }

  /** Lets the batches of a connected topic grow beyond `batch.size`. The size must fit max.request.size. */
  setLargeBatchBytes(topic: string, sizeBytes: number): void {
    this.#connectedTopic(topic).batchBytes = Math.max(sizeBytes, this.config.batchSize);
  }

  #connectedTopic(name: string): TopicQueues {
    if (this.#lastTopic?.name === name) return this.#lastTopic;
    const topic = this.#topics.get(name);
    if (topic === undefined)
      throw new RangeError(`connectTopic('${name}') must have resolved before records are added`);
    this.#lastTopic = topic;
    return topic;
  }

  /**
   * Adds a record from `source`. Never waits. Returns false when `buffer.memory` is full: this record was accepted, but
   * the caller must wait for {@link drained} before the next one.
   * @param partition -1 = by key (murmur2); without a key sticky
   * @param timestampMs -1 = now
   * @param keyLength -1 = no key
   * @param valueLength -1 = null
   * @param keySource the bytes that `keyStart` points into
   * @throws KafkaError MESSAGE_TOO_LARGE when the record is larger than max.request.size or buffer.memory
   */
  sendSlice(
    topic: string,
    partition: number,
    timestampMs: number,
    source: Uint8Array,
    keyStart: number,
    keyLength: number,
    valueStart: number,
    valueLength: number,
    keySource = source,
    headers = NO_HEADERS,
  ): boolean {
    const queues = this.#connectedTopic(topic);
    const payloadBytes = Math.max(keyLength, 0) + Math.max(valueLength, 0);
    const size = estimatedSize(payloadBytes, headers);
    const chosen = partition < 0 ? this.#partitionOf(queues, keySource, keyStart, keyLength, size) : partition;
    let batch = queues.queues[chosen]?.open;
    if (batch === undefined || batch.builder.sizeBytes + size > queues.batchBytes)
      batch = this.#newBatch(queues, chosen, keyLength, valueLength, headers);
    else if (size > this.#safeRecordBytes) this.#checkRecord(keyLength, valueLength, headers);
    const { builder } = batch;
    const before = builder.sizeBytes;
    const timestamp = timestampMs < 0 ? this.#recordTimeMs() : timestampMs;
    builder.appendKeyedSlice(timestamp, source, keyStart, keyLength, valueStart, valueLength, keySource, headers);
    const addedBytes = builder.sizeBytes - before;
    batch.payloadBytes += payloadBytes;
    batch.reservedBytes += addedBytes;
    this.#usedBytes += addedBytes;
    return this.#usedBytes < this.bufferLimitBytes;
  }

  /** Like {@link sendSlice}, for a key and a value in separate buffers. */
  send(topic: string, { key, value, headers, partition = -1, timestampMs = -1 }: ProducerRecord): boolean {
    const timestamp = timestampMs < 0 ? this.#nowMs() : timestampMs;
    const [keyBytes, valueBytes] = [key ?? EMPTY_BUFFER, value ?? EMPTY_BUFFER];
    const [keyLength, length] = [key?.length ?? -1, value?.length ?? -1];
    return this.sendSlice(topic, partition, timestamp, valueBytes, 0, keyLength, 0, length, keyBytes, headers);
  }

  #partitionOf(
    { keyless, queues }: TopicQueues,
    bytes: Uint8Array,
    start: number,
    length: number,
    size: number,
  ): number {
    const { keyHash, ignoreKeys } = this.config;
    if (keyHash !== undefined && !ignoreKeys) {
      const hash = keyHash(length < 0 ? null : Buffer.from(bytes.subarray(start, start + length)));
      if (hash !== undefined) return hash % queues.length;
    } else if (length >= 0 && !ignoreKeys) return partitionOfKey(bytes, start, start + length, queues.length);
    return this.isRoundRobin ? keyless.roundRobin(queues.length) : keyless.sticky(queues.length, size);
  }

  /** Closes the open batch of a partition, and opens the next one for a record. */
  #newBatch(
    topic: TopicQueues,
    partition: number,
    keyLength: number,
    valueLength: number,
    headers: readonly HeaderToWrite[],
  ): ProducerBatch {
    const queue = topic.queues[partition];
    if (queue === undefined) {
      throw this.client.waits.timeout(
        new OperationWait({ topic: topic.name, partition }, this.#nowMs()).recordError(
          namedError('UNKNOWN_TOPIC_OR_PARTITION'),
        ),
        `Partition ${partition} of topic ${topic.name} with partition count ${topic.queues.length} is not present in metadata after ${this.config.maxBlockMs} ms.`,
      );
    }
    if (queue.open !== undefined) {
      queue.close();
      this.#sender.add(queue);
      this.#sender.sendReadyBatches();
    }
    this.#checkRecord(keyLength, valueLength, headers);
    this.transactions?.maybeAddPartition(queue);
    const nowMs = this.#nowMs();
    const batch = new ProducerBatch(queue, this.#builders.take(), nowMs);
    queue.open = batch;
    this.#incompleteBatchCount++;
    this.#scheduleLinger();
    this.#expiryTimer ??= this.#scheduleExpiry(nowMs + this.config.deliveryTimeoutMs);
    return batch;
  }

  /** Throws KafkaError when a record cannot be added. */
  #checkRecord(keyLength: number, valueLength: number, headers: readonly HeaderToWrite[]): void {
    try {
      if (this.#sender.fatalError !== undefined) throw this.#sender.fatalError;
      checkRecordSize(this.config, keyLength, valueLength, headers);
    } catch (error) {
      // A transaction must not be committed without one of its records.
      if (error instanceof KafkaError) this.transactions?.fail(error);
      throw error;
    }
  }

  #scheduleLinger(): void {
    this.#lingerTimer ??= this.client.environment.clock.schedule(this.config.lingerMs, () => {
      this.#lingerTimer = undefined;
      this.#closeLingering();
    });
  }

  #closeLingering(): void {
    const latest = this.#nowMs() - this.config.lingerMs;
    let isAnyOpen = false;
    for (const topic of this.#topics.values()) {
      for (const queue of topic.queues) {
        if (queue.open === undefined) continue;
        if (queue.open.createdAtMs > latest - (queue.closed.length > 0 ? BACKLOG_LINGER_MS : 0)) {
          isAnyOpen = true;
          continue;
        }
        queue.close();
        this.#sender.add(queue);
      }
    }
    if (isAnyOpen) this.#scheduleLinger();
    this.#sender.sendReadyBatches();
  }

  #scheduleExpiry(atMs: number): Timer {
    return this.client.environment.clock.schedule(Math.max(1, atMs - this.#nowMs()), () => {
      this.#expiryTimer = undefined;
      this.#sender.expire(this.#allQueues());
      const oldest = Math.min(
        ...this.#allQueues().map((queue) => (queue.oldest ?? queue.open)?.createdAtMs ?? this.#nowMs()),
      );
      if (this.#incompleteBatchCount > 0)
        this.#expiryTimer = this.#scheduleExpiry(oldest + this.config.deliveryTimeoutMs);
    });
  }

  #allQueues(): PartitionQueue[] {
    return [...this.#topics.values()].flatMap((topic) => topic.queues);
  }

  /** Counts the second half of a batch that was too large. Batches that have grown beyond `batch.size` shrink again. */
  #onSplit({ queue, sizeBytes }: ProducerBatch): void {
    this.#incompleteBatchCount++;
    this.setLargeBatchBytes(queue.topic, Math.min(this.#connectedTopic(queue.topic).batchBytes, sizeBytes >> 1));
  }

  #onBatchComplete(batch: ProducerBatch, delivery: BatchDeliveryResult): void {
    const { builder, queue } = batch;
    const recordCount = batch.recordCount === 0 ? builder.recordCount : batch.recordCount;
    this.#usedBytes -= batch.reservedBytes;
    this.#incompleteBatchCount--;
    if (delivery.error !== undefined) this.transactions?.fail(delivery.error);
    this.#onBatch({
      topic: queue.topic,
      partition: queue.partition,
      recordCount,
      error: delivery.error,
      isPossiblyPersisted: delivery.error !== undefined && batch.isPossiblyPersisted,
      baseOffset: delivery.baseOffset,
      logAppendTimeMs: delivery.logAppendTimeMs,
      sizeBytes: batch.payloadBytes,
      createdAtMs: batch.createdAtMs,
      forEachRecord: (visit) => batch.forEachRecord(visit),
    });
    // Only a response to the first and only attempt guarantees that no socket still holds the bytes.
    if (delivery.error === undefined && batch.attempts === 1 && this.config.acks !== 0) this.#builders.release(builder);
    if (this.#drainWaiters.length > 0 && this.#usedBytes <= this.bufferLimitBytes / 2) wake(this.#drainWaiters);
    if (this.#incompleteBatchCount === 0) {
      this.#expiryTimer?.cancel();
      this.#expiryTimer = undefined;
      wake(this.#flushWaiters);
    }
  }

  /** Resolves when records may be added again. */
  drained(): Promise<void> {
    if (this.#usedBytes < this.bufferLimitBytes) return Promise.resolve();
    // Open batches cannot grow any more, so they need not wait for linger.ms.
    const drained = new Promise<void>((resolve) => this.#drainWaiters.push(resolve));
    this.#sendOpenBatches();
    return drained;
  }

  #sendOpenBatches(): void {
    for (const queue of this.#allQueues()) {
      if (queue.open === undefined) continue;
      queue.close();
      this.#sender.add(queue);
    }
    this.#lingerTimer?.cancel();
    this.#lingerTimer = undefined;
    this.#sender.sendReadyBatches();
  }

  /** Sends all open batches and resolves when every batch has its result. */
  flush(): Promise<void> {
    this.#sendOpenBatches();
    if (this.#incompleteBatchCount === 0) return Promise.resolve();
    return new Promise((resolve) => this.#flushWaiters.push(resolve));
  }

  /** Flushes, then closes the connections. Unfinished batches fail after `timeoutMs`. Can be called again with less time. */
  async close(timeoutMs = Number.POSITIVE_INFINITY): Promise<void> {
    const flushed = this.flush();
    if (timeoutMs <= 0) this.#forceClose();
    else if (Number.isFinite(timeoutMs)) this.client.schedule(timeoutMs, () => this.#forceClose());
    await flushed;
    this.#expiryTimer?.cancel();
    this.client.close();
  }

  #forceClose(): void {
    this.#sendOpenBatches();
    this.#sender.failAll(closedForcefully());
    this.client.close();
  }
}

function wake(waiters: (() => void)[]): void {
  for (const resolve of waiters.splice(0)) resolve();
}
