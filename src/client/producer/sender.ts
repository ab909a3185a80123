import type { Timer } from '../../common/base/clock.ts';
import { getOrInsert } from '../../common/base/get-or-insert.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { ZERO_UUID } from '../../common/base/uuid.ts';
import type { Connection, Node } from '../../common/network/connection.ts';
import { errorOf, isRetriable, isStaleMetadata, timeoutError } from '../../common/network/errors.ts';
import { ErrorCode } from '../../common/protocol/error-codes.ts';
import { type ProduceResponse, produceRequest, produceResponse } from '../../common/protocol/messages/00-produce.ts';
import type { KafkaClient } from '../client.ts';
import { withDeniedTopic } from '../diagnostics/authorization-errors.ts';
import {
  type PartitionQueue,
  POSSIBLY_PERSISTED_ERRORS,
  type ProducerBatch,
  type ProducerIdAndEpoch,
  SEQUENCE_ERRORS,
  TOO_LARGE_ERRORS,
} from './batch.ts';
import type { ProducerConfig } from './config.ts';
import { type IdempotenceFallback, initProducerId } from './idempotence.ts';
import type { ProducerTransactions } from './transactions.ts';

type PartitionResponse = ProduceResponse['responses'][number]['partitionResponses'][number];

/** The final result of a batch. */
export interface BatchDeliveryResult {
  readonly error: KafkaError | undefined;
  readonly baseOffset: number;
  readonly logAppendTimeMs: number;
}

/** The sender's callbacks into the producer. */
export interface SenderCallbacks {
  onBatchComplete(batch: ProducerBatch, delivery: BatchDeliveryResult): void;
  /** Called when a batch has been split in two. Without it, a batch that is too large fails as a whole. */
  readonly onSplit: ((batch: ProducerBatch) => void) | undefined;
  /** Without it, batches fail where idempotence is not allowed. */
  readonly fallback: IdempotenceFallback | undefined;
}

const LAST_VERSION_WITH_TOPIC_NAMES = 12;
const MAX_EPOCH = 32767;

/** Sends closed batches to the leaders of their partitions, and sends them again after temporary failures. */
export class ProducerSender {
  readonly #client: KafkaClient;
  readonly #config: ProducerConfig;
  readonly #transactions: ProducerTransactions | undefined;
  readonly #callbacks: SenderCallbacks;
  /** Queues that may have batches to send. */
  readonly #active = new Set<PartitionQueue>();
  /** Topics whose metadata is kept up to date. */
  readonly #topics = new Set<string>();
  readonly #connecting = new Set<number>();
  readonly #topicIds: ReadonlyMap<string, string> | undefined;
  #producerIdAndEpoch: ProducerIdAndEpoch | undefined;
  #prefetched: Promise<ProducerIdAndEpoch> | undefined;
  #retryTimer: Timer | undefined;
  #isRequestingProducerId = false;
  #isRefreshing = false;
  #refreshFailures = 0;
  #initProducerIdFailures = 0;
  #fatal: KafkaError | undefined;

  constructor(
    client: KafkaClient,
    config: ProducerConfig,
    transactions: ProducerTransactions | undefined,
    callbacks: SenderCallbacks,
    topicIds?: ReadonlyMap<string, string>,
  ) {
    this.#topicIds = topicIds;
    this.#client = client;
    this.#config = config;
    this.#transactions = transactions;
    this.#callbacks = callbacks;
  }

  #nowMs(): number {
    return this.#client.environment.clock.nowMs();
  }

  /** Adds a queue that has closed batches. */
  add(queue: PartitionQueue): void {
    this.#active.add(queue);
    this.#topics.add(queue.topic);
  }

  #scheduleSend(delayMs: number): void {
    this.#client.schedule(delayMs, () => this.sendReadyBatches());
  }

  // Called again on every send attempt for batches that are still backing off, because a timer may fire a little early
  // by the wall clock.
  #scheduleRetry(delayMs: number): void {
    this.#retryTimer ??= this.#client.schedule(Math.max(1, delayMs), () => {
      this.#retryTimer = undefined;
      this.sendReadyBatches();
    });
  }

  /** Sends all batches that can be sent now. */
  sendReadyBatches(): void {
    if (this.#active.size === 0 || this.#client.isClosed) return;
    // A batch that was in flight when the topic was found to be recreated must not be retried.
    if (this.#topicIds !== undefined && this.#fatal !== undefined) this.#failWaiting(this.#fatal);
    if (this.#transactions !== undefined) {
      this.#producerIdAndEpoch = this.#transactions.producerIdAndEpoch;
      if (this.#transactions.failure !== undefined) this.#failWaiting(this.#transactions.failure);
    } else if (this.#needsProducerId) this.#requestProducerId();
    const nowMs = this.#nowMs();
    for (const [leader, queues] of this.#byLeader(nowMs)) {
      const connection = this.#client.network.readyConnection(leader);
      if (connection === undefined) this.#connect(leader);
      else if (!this.#needsProducerId) this.#sendTo(connection, queues, nowMs);
    }
  }

  get #needsProducerId(): boolean {
    const isIdempotent = this.#config.isIdempotent && !this.#callbacks.fallback?.appliesToCluster;
    return isIdempotent && this.#producerIdAndEpoch === undefined && this.#transactions === undefined;
  }

  prefetchProducerId(): void {
    if (!this.#needsProducerId || this.#isRequestingProducerId) return;
    this.#prefetched ??= initProducerId(this.#client, this.#config.maxBlockMs);
    this.#prefetched.catch(() => {});
  }

  #byLeader(nowMs: number): Map<Node, PartitionQueue[]> {
    const { metadata } = this.#client;
    const byLeader = new Map<Node, PartitionQueue[]>();
    for (const queue of this.#active) {
      if (queue.closed.length === 0) {
        this.#active.delete(queue);
        continue;
      }
      const dueMs = (queue.closed[0]?.retryAtMs ?? 0) - nowMs;
      if (dueMs > 0) this.#scheduleRetry(dueMs);
      if (!queue.mayDrain(nowMs, this.#config.isIdempotent) || this.#transactions?.isSendAllowed(queue) === false)
        continue;
      const leader = metadata.leader(queue.topic, queue.partition);
      if (leader === undefined) {
        this.#refreshMetadata();
        continue;
      }
      getOrInsert(byLeader, leader, () => []).push(queue);
    }
    return byLeader;
  }

  #connect(node: Node): void {
    if (this.#connecting.has(node.id)) return;
    const backoffMs = this.#client.network.backoffMs(node);
    if (backoffMs > 0) {
      this.#scheduleSend(backoffMs);
      return;
    }
    this.#connecting.add(node.id);
    this.#client.network.connect(node).then(
      () => {
        this.#connecting.delete(node.id);
        this.sendReadyBatches();
      },
      (error) => {
        this.#connecting.delete(node.id);
        if (error instanceof KafkaError && !isRetriable(error)) this.failAll(error);
        this.#refreshMetadata();
        this.#scheduleSend(Math.max(1, this.#client.network.backoffMs(node)));
      },
    );
  }

  // A request has at most one batch per partition, as in Kafka. Several requests may be in flight.
  #sendTo(connection: Connection, queues: readonly PartitionQueue[], nowMs: number): void {
    for (;;) {
      if (connection.inFlightCount >= this.#config.maxInFlight) {
        // Only a Produce response triggers the next send, but other requests count as in flight too.
        if (queues.every(({ inFlight }) => inFlight.length === 0))
          this.#scheduleRetry(this.#client.config.retryBackoffMs);
        return;
      }
      const batches = this.#drain(queues, nowMs);
      if (batches.length === 0) return;
      this.#produce(connection, batches);
    }
  }

  #drain(queues: readonly PartitionQueue[], nowMs: number): ProducerBatch[] {
    const batches: ProducerBatch[] = [];
    let size = 0;
    for (const queue of queues) {
      queue.updateProducerIdAndEpoch(this.#callbacks.fallback?.appliesTo(queue) ? undefined : this.#producerIdAndEpoch);
      const head = queue.closed[0];
      if (head === undefined || !queue.mayDrain(nowMs, this.#config.isIdempotent)) continue;
      if (size > 0 && size + head.sizeBytes > this.#config.maxRequestSize) continue;
      queue.closed.shift();
      queue.inFlight.push(head);
      head.firstSentAtMs ||= nowMs;
      size += head.sizeBytes;
      batches.push(head);
    }
    return batches;
  }

  #produce(connection: Connection, batches: readonly ProducerBatch[]): void {
    const { metadata } = this.#client;
    const hasIds = batches.every(
      (batch) => (metadata.topics.get(batch.queue.topic)?.topicId ?? ZERO_UUID) !== ZERO_UUID,
    );
    const maxVersion = this.#transactions?.maxProduceVersion ?? (hasIds ? undefined : LAST_VERSION_WITH_TOPIC_NAMES);
    const version = connection.versions.choose(produceRequest, { maxVersion });
    const { transactionalId = null, acks, requestTimeoutMs: timeoutMs } = this.#config;
    const body = { transactionalId, acks, timeoutMs, topicData: this.#topicData(batches) };
    if (acks === 0) {
      let isAsync = false;
      connection.sendOneWay(produceRequest, version, body, (error) => {
        for (const batch of batches) {
          if (error === undefined) this.#complete(batch, -1, -1);
          else this.#handleFailure(batch, error);
        }
        if (isAsync) this.sendReadyBatches();
      });
      isAsync = true;
      return;
    }
    connection.request(produceRequest, produceResponse, version, body, timeoutMs, (error, response) => {
      if (response === undefined) {
        for (const batch of batches) this.#handleFailure(batch, error ?? timeoutError('no response'));
      } else this.#handleResponse(batches, response);
      this.sendReadyBatches();
    });
  }

  #topicData(batches: readonly ProducerBatch[]) {
    const topics = new Map<string, { index: number; records: Buffer }[]>();
    for (const batch of batches) {
      const { topic, partition: index } = batch.queue;
      batch.attempts++;
      const data = { index, records: batch.bytesFor(this.#config, batch.queue.producerIdAndEpoch) };
      getOrInsert(topics, topic, () => []).push(data);
    }
    return [...topics].map(([name, partitionData]) => ({
      name,
      topicId: this.#client.metadata.topics.get(name)?.topicId ?? ZERO_UUID,
      partitionData,
    }));
  }

  #handleResponse(batches: readonly ProducerBatch[], response: ProduceResponse): void {
    const { metadata } = this.#client;
    const endpoints = new Map(response.nodeEndpoints.map(({ nodeId, ...node }) => [nodeId, { id: nodeId, ...node }]));
    const waiting = new Set(batches);
    for (const { name, topicId, partitionResponses } of response.responses) {
      const topic = name === '' ? metadata.topicName(topicId) : name;
      for (const partition of partitionResponses) {
        const batch = batches.find(({ queue }) => queue.partition === partition.index && queue.topic === topic);
        if (batch === undefined || !waiting.delete(batch)) continue;
        this.#handleBatchResponse(batch, partition);
        const { leaderId, leaderEpoch } = partition.currentLeader;
        if (leaderId >= 0) {
          metadata.updateLeader(batch.queue.topic, partition.index, leaderId, leaderEpoch, endpoints.get(leaderId));
        }
      }
    }
    for (const batch of waiting) {
      this.#handleFailure(batch, new KafkaError('UNKNOWN_SERVER_ERROR', 'the response lacks the partition'));
    }
  }

  #handleBatchResponse(batch: ProducerBatch, partition: PartitionResponse): void {
    const { errorCode, errorMessage, recordErrors, baseOffset, logAppendTimeMs } = partition;
    // The broker already has the batch; an earlier response was lost.
    const isDuplicate = errorCode === ErrorCode.DUPLICATE_SEQUENCE_NUMBER;
    const recordError = recordErrors.find((record) => record.batchIndexErrorMessage !== null);
    const error = isDuplicate ? undefined : errorOf(errorCode, recordError?.batchIndexErrorMessage ?? errorMessage);
    if (error !== undefined) this.#handleFailure(batch, withDeniedTopic(error, batch.queue.topic));
    else this.#complete(batch, isDuplicate ? -1 : baseOffset, isDuplicate ? -1 : logAppendTimeMs);
  }

  #handleFailure(batch: ProducerBatch, error: KafkaError): void {
    const { queue } = batch;
    removeFrom(queue.inFlight, batch);
    // The epoch stays, so that the broker can deduplicate the later batches. If there is a gap, it rejects the next one.
    if (batch.isExpired) return;
    batch.isPossiblyPersisted ||= POSSIBLY_PERSISTED_ERRORS.has(error.errorName);
    const canSplit = batch.recordCount > 1 && !batch.isPossiblyPersisted;
    if (TOO_LARGE_ERRORS.has(error.errorName) && canSplit && this.#callbacks.onSplit !== undefined) {
      for (const half of batch.split(this.#config)) queue.reenqueue(half);
      this.#callbacks.onSplit(batch);
      this.#active.add(queue);
      return;
    }
    if (!this.#client.isClosed && this.#callbacks.fallback?.acceptsBatchError(batch, error)) {
      queue.reenqueue(batch);
      this.#active.add(queue);
      return;
    }
    // Later batches are only out of sequence because of the first one.
    if (!SEQUENCE_ERRORS.has(error.errorName) || queue.isFirst(batch))
      queue.failures = queue.waitOf(batch).recordError(error);
    if (isStaleMetadata(error) || error.errorName === 'NETWORK_EXCEPTION') this.#refreshMetadata();
    if (!this.#mayRetry(batch, error)) {
      if (isRetriable(error)) this.#client.waits.markFailed(queue.waitOf(batch), error);
      const explained = this.#callbacks.fallback?.explain(error, queue.topic) ?? error;
      this.#failBatch(batch, this.#client.isClosed ? closedForcefully() : explained);
      return;
    }
    const backoffMs = this.#client.retryBackoffMs(batch.attempts - 1);
    batch.retryAtMs = this.#nowMs() + backoffMs;
    batch.queue.reenqueue(batch);
    this.#active.add(batch.queue);
    this.#scheduleRetry(backoffMs);
  }

  #mayRetry(batch: ProducerBatch, error: KafkaError): boolean {
    if (this.#nowMs() - batch.createdAtMs >= this.#config.deliveryTimeoutMs || this.#client.isClosed) return false;
    if (batch.attempts > this.#config.retries) return false;
    if (isRetriable(error)) return true;
    if (!this.#config.isIdempotent || !SEQUENCE_ERRORS.has(error.errorName)) return false;
    // After a failed batch, later ones are out of sequence until it is sent again. The first batch only fails this way
    // when the broker has lost its state.
    if (!batch.queue.isFirst(batch)) return true;
    this.#bumpEpoch(batch);
    return this.#transactions === undefined;
  }

  #failBatch(batch: ProducerBatch, error: KafkaError): void {
    if (this.#config.isIdempotent) this.#bumpEpoch(batch);
    this.#callbacks.onBatchComplete(batch, { error, baseOffset: -1, logAppendTimeMs: -1 });
  }

  // A gap in the sequence numbers requires a new epoch (KIP-360). With transactions only the coordinator gives one.
  #bumpEpoch(batch: ProducerBatch): void {
    const idAndEpoch = this.#producerIdAndEpoch;
    if (idAndEpoch === undefined || batch.producerIdAndEpoch !== idAndEpoch || this.#transactions !== undefined) return;
    this.#producerIdAndEpoch =
      idAndEpoch.epoch < MAX_EPOCH ? { ...idAndEpoch, epoch: idAndEpoch.epoch + 1 } : undefined;
  }

  #complete(batch: ProducerBatch, baseOffset: number, logAppendTimeMs: number): void {
    removeFrom(batch.queue.inFlight, batch);
    batch.queue.failures = undefined;
    batch.queue.deliveredAtMs = this.#nowMs();
    this.#callbacks.fallback?.onDelivered(batch);
    if (!batch.isExpired) this.#callbacks.onBatchComplete(batch, { error: undefined, baseOffset, logAppendTimeMs });
  }

  /** Fails the batches that are older than delivery.timeout.ms, also those in flight, which a quota can delay without limit. */
  expire(queues: Iterable<PartitionQueue>): void {
    const nowMs = this.#nowMs();
    for (const queue of queues) {
      for (let batch = queue.oldest; batch !== undefined; batch = queue.oldest) {
        if (nowMs - batch.createdAtMs < this.#config.deliveryTimeoutMs) break;
        this.#expireBatch(batch, nowMs - batch.createdAtMs);
      }
    }
    if (this.#transactions?.failure !== undefined) this.#failWaiting(this.#transactions.failure);
  }

  #expireBatch(batch: ProducerBatch, ageMs: number): void {
    const { queue } = batch;
    const isInFlight = batch !== queue.closed[0];
    if (!isInFlight) queue.closed.shift();
    batch.isExpired = isInFlight;
    batch.isPossiblyPersisted ||= isInFlight;
    const count = batch.recordCount === 0 ? batch.builder.recordCount : batch.recordCount;
    const text = `Expiring ${count} record(s) for ${queue.topic}-${queue.partition}:${ageMs} ms has passed since batch creation`;
    const outcome = isInFlight ? '. The batch is in flight, so its outcome is unknown.' : '';
    const error = this.#client.waits.timeout(queue.waitOf(batch), text + outcome);
    if (batch.attempts > 0 && !isInFlight) this.#failBatch(batch, error);
    else this.#callbacks.onBatchComplete(batch, { error, baseOffset: -1, logAppendTimeMs: -1 });
  }

  /** Fails all batches that wait to be sent. */
  failAll(error: KafkaError): void {
    this.#fatal = error;
    this.#failWaiting(error);
  }

  #failWaiting(error: KafkaError): void {
    for (const queue of this.#active) {
      queue.close();
      for (const batch of queue.closed.splice(0))
        this.#callbacks.onBatchComplete(batch, { error, baseOffset: -1, logAppendTimeMs: -1 });
    }
    this.#active.clear();
  }

  /** The error after which nothing can be sent any more; undefined when there is none. */
  get fatalError(): KafkaError | undefined {
    return this.#fatal;
  }

  /** Loads the metadata of topics. When a topic has another id than the given one, all batches fail, and so does this call. */
  async fetchMetadata(topics: readonly string[], deadlineMs: number): Promise<void> {
    await this.#client.fetchMetadata(topics, deadlineMs, this.#topicIds === undefined);
    const isRecreated = (name: string): boolean => {
      const { topicId = ZERO_UUID } = this.#client.metadata.topics.get(name) ?? {};
      return topicId !== ZERO_UUID && topicId !== (this.#topicIds?.get(name) ?? topicId);
    };
    const replaced = topics.find(isRecreated);
    if (replaced === undefined) return;
    const error = new KafkaError(
      'TOPIC_ALREADY_EXISTS',
      `somebody else has replaced the topic ${replaced}, so it is left alone`,
    );
    this.failAll(error);
    throw error;
  }

  #refreshMetadata(): void {
    if (this.#isRefreshing || this.#client.isClosed) return;
    this.#isRefreshing = true;
    const topics = [...this.#topics];
    const done = (isSuccess: boolean): void => {
      this.#refreshFailures = isSuccess ? 0 : this.#refreshFailures + 1;
      const hasLeaders = [...this.#active].every((queue) => this.#client.metadata.leader(queue.topic, queue.partition));
      const waitMs = isSuccess && hasLeaders ? 0 : this.#client.retryBackoffMs(this.#refreshFailures);
      this.#client.schedule(waitMs, () => {
        this.#isRefreshing = false;
        this.sendReadyBatches();
      });
    };
    this.fetchMetadata(topics, this.#nowMs() + this.#config.requestTimeoutMs).then(
      () => done(true),
      () => done(false),
    );
  }

  #requestProducerId(): void {
    if (this.#isRequestingProducerId) return;
    this.#isRequestingProducerId = true;
    const request = this.#prefetched ?? initProducerId(this.#client, this.#config.maxBlockMs);
    this.#prefetched = undefined;
    request.then(
      (idAndEpoch) => {
        this.#isRequestingProducerId = false;
        this.#initProducerIdFailures = 0;
        this.#producerIdAndEpoch = idAndEpoch;
        this.sendReadyBatches();
      },
      (error) => {
        this.#isRequestingProducerId = false;
        if (!isRetriable(error)) {
          const failure = error instanceof KafkaError ? error : new KafkaError('UNKNOWN_SERVER_ERROR', String(error));
          if (this.#callbacks.fallback?.acceptsInitError(failure)) this.sendReadyBatches();
          else this.failAll(this.#callbacks.fallback?.explain(failure) ?? failure);
          return;
        }
        for (const queue of this.#active) queue.failures = queue.wait?.recordError(error);
        this.#scheduleSend(this.#client.retryBackoffMs(this.#initProducerIdFailures++));
      },
    );
  }
}

/** The error for records that a closed producer did not deliver. */
export function closedForcefully(): KafkaError {
  return new KafkaError('NETWORK_EXCEPTION', 'Producer is closed forcefully.');
}

function removeFrom(batches: ProducerBatch[], batch: ProducerBatch): void {
  const at = batches.indexOf(batch);
  if (at === 0) batches.shift();
  else if (at > 0) batches.splice(at, 1);
}
