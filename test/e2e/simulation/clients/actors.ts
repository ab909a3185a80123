import { ErrorCode, errorNameOf } from '../../../../src/common/protocol/error-codes.ts';
import { produceRequest, produceResponse } from '../../../../src/common/protocol/messages/00-produce.ts';
import { fetchRequest, fetchResponse } from '../../../../src/common/protocol/messages/01-fetch.ts';
import { listOffsetsRequest, listOffsetsResponse } from '../../../../src/common/protocol/messages/02-list-offsets.ts';
import {
  initProducerIdRequest,
  initProducerIdResponse,
} from '../../../../src/common/protocol/messages/22-init-producer-id.ts';
import { BatchBuilder } from '../../../../src/common/records/batch-builder.ts';
import * as batch from '../../../../src/common/records/record-batch.ts';
import { forEachRecord } from '../../../../src/common/records/record-cursor.ts';
import type { PartitionOracle } from '../checks/oracle.ts';
import { pick } from '../plan.ts';
import type { SimulatedCluster } from '../simulated-cluster.ts';
import { type AbortedTransaction, readCommitted } from '../transactions/read-committed.ts';
import { RETRY_MS, SimulatedClient } from './simulated-client.ts';
import { appendRecord, newRecord, type SimulatedRecord, textAt, textOf, wholeBatches } from './simulated-record.ts';

const REQUEST_TIMEOUT_MS = 2000;
const MAX_IN_FLIGHT = 3;
const RESTART_EACH = 12;
/** One in this many batches may be too large for its topic. */
const LARGE_EACH = 20;
const FETCH_MAX_WAIT_MS = 500;
/** The pause between two fetches, so that a consumer reads several batches at once. */
const FETCH_PAUSE_MS = 100;
const REWIND_EACH = 15;
const EARLIEST_TIMESTAMP = -2;

/** The cluster and the oracle that all actors of a simulation share. */
export interface ActorContext {
  readonly cluster: SimulatedCluster;
  readonly oracle: PartitionOracle;
}

/** The context of actors that use only the permanent topic. */
export interface TopicContext extends ActorContext {
  readonly topic: string;
  readonly topicId: string;
  readonly partitionCount: number;
}

interface QueuedBatch {
  readonly baseSequence: number;
  readonly records: readonly SimulatedRecord[];
  isInFlight: boolean;
  isDone: boolean;
}

/**
 * An idempotent producer with acks=all that writes to one partition, with several requests in flight. It sends the same
 * batches with the same sequence numbers, in the same order, until they are acknowledged.
 */
export class Producer {
  readonly name: string;
  readonly #context: ActorContext;
  readonly #client: SimulatedClient;
  readonly topic: string;
  readonly partition: number;
  readonly #maxPauseMs: number;
  /** Old clients send no timestamps. A broker forgets such a producer at once, so it writes only to short-lived topics. */
  readonly #hasTimestamps: boolean;
  #producerId = -1;
  #producerEpoch = -1;
  #nextSequence = 0;
  /** The number of records from before the current producer id. */
  #firstSequence = 0;
  #queue: QueuedBatch[] = [];
  #isWaiting = false;
  #isStopped = false;

  constructor(context: ActorContext, name: string, topic: string, partition: number) {
    this.#context = context;
    this.name = name;
    this.#client = new SimulatedClient(context.cluster, name);
    this.topic = topic;
    this.partition = partition;
    this.#maxPauseMs = pick(context.cluster.random, [300, 300, 1000]);
    this.#hasTimestamps = context.cluster.random.int(2) === 0;
  }

  start(): void {
    this.#client.refresh(() => this.#initProducerId());
  }

  /** Stops creating records; records that are already queued are still delivered. */
  stop(): void {
    this.#isStopped = true;
  }

  /** Drops all queued records, because the topic is about to be deleted. */
  abandon(): void {
    this.#isStopped = true;
    this.#queue = [];
  }

  get isDrained(): boolean {
    return this.#queue.length === 0;
  }

  #initProducerId(): void {
    const body = { transactionalId: null, transactionTimeoutMs: -1 };
    const client = this.#client;
    client.send(
      client.anyNode(),
      initProducerIdRequest,
      initProducerIdResponse,
      body,
      REQUEST_TIMEOUT_MS,
      (response) => {
        if (response === undefined || response.errorCode !== 0) {
          client.clock.schedule(RETRY_MS, () => this.#initProducerId());
          return;
        }
        this.#producerId = Number(response.producerId);
        this.#producerEpoch = response.producerEpoch;
        this.#firstSequence = this.#nextSequence;
        for (let i = 1; i < MAX_IN_FLIGHT && !this.#isStopped; i++) this.#enqueue();
        this.#produce();
      },
    );
  }

  #produce(): void {
    if (this.#isStopped) return;
    const { random } = this.#context.cluster;
    // The application restarts. Its first batches are in flight together, while no broker knows the new producer.
    if (this.isDrained && random.int(RESTART_EACH) === 0) {
      this.#client.clock.schedule(random.int(1000), () => this.#initProducerId());
      return;
    }
    if (this.#queue.length < 2 * MAX_IN_FLIGHT) this.#enqueue();
    this.#client.clock.schedule(20 + random.int(this.#maxPauseMs), () => this.#produce());
  }

  #enqueue(): void {
    const { random } = this.#context.cluster;
    const count = 1 + random.int(random.int(LARGE_EACH) === 0 ? 24 : 3);
    const baseSequence = this.#nextSequence;
    const records = Array.from({ length: count }, (_, i) =>
      newRecord(this.name, this.partition, baseSequence + i, random),
    );
    this.#nextSequence += count;
    this.#queue.push({ baseSequence, records, isInFlight: false, isDone: false });
    this.#send();
  }

  // Batches are sent in the order of their sequence numbers.
  #send(): void {
    if (this.#isWaiting) return;
    const leader = this.#client.partition(this.topic, this.partition);
    // Old metadata may name a deleted topic of the same name, whose sequence numbers would not carry over.
    const topicId = this.#client.topicId(this.topic);
    if (
      leader === undefined ||
      (topicId !== undefined && this.#context.oracle.committed(topicId, this.partition).isDoomed)
    ) {
      this.#retryLater();
      return;
    }
    for (const [i, queued] of this.#queue.entries()) {
      if (i >= MAX_IN_FLIGHT) return;
      if (!queued.isInFlight && !queued.isDone) this.#sendBatch(queued, leader);
    }
  }

  #sendBatch(sent: QueuedBatch, { leaderId, leaderEpoch }: { leaderId: number; leaderEpoch: number }): void {
    const client = this.#client;
    const topicId = client.topicId(this.topic);
    if (topicId === undefined) return;
    sent.isInFlight = true;
    const builder = new BatchBuilder();
    const hasTimestamps = this.#hasTimestamps || !this.#context.oracle.isShortLived(topicId, this.partition);
    for (const record of sent.records) appendRecord(builder, hasTimestamps ? client.clock.nowMs() : -1, record);
    const records = builder.finish({
      producerId: this.#producerId,
      producerEpoch: this.#producerEpoch,
      baseSequence: sent.baseSequence - this.#firstSequence,
    });
    const partitionData = [{ index: this.partition, records }];
    client.send(
      leaderId,
      produceRequest,
      produceResponse,
      { acks: -1, timeoutMs: REQUEST_TIMEOUT_MS, topicData: [{ topicId, name: this.topic, partitionData }] },
      REQUEST_TIMEOUT_MS * 1.5,
      (response, error) => {
        sent.isInFlight = false;
        const answer = response?.responses[0]?.partitionResponses[0];
        // A real client keeps the newest leader epoch that it has seen, and would not ask a deposed leader.
        const isDeposed = leaderEpoch < this.#context.oracle.committed(topicId, this.partition).maxLeaderEpoch;
        if (isDeposed && answer?.errorCode === ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER) this.#retryLater();
        else this.#handleResponse(sent, topicId, answer, error?.message);
      },
    );
  }

  #handleResponse(
    sent: QueuedBatch,
    topicId: string,
    answer: { readonly errorCode: number; readonly baseOffset: number } | undefined,
    transportError: string | undefined,
  ): void {
    const errorName = answer === undefined ? (transportError ?? 'no answer') : errorNameOf(answer.errorCode);
    const { cluster, oracle } = this.#context;
    const isFirst = this.#queue.find((queued) => !queued.isDone) === sent;
    if (errorName === 'NONE' && answer !== undefined) {
      // Duplicates of old batches are acknowledged without an offset.
      if (answer.baseOffset >= 0) {
        oracle.check();
        for (const [i, record] of sent.records.entries()) {
          oracle.acked(topicId, this.partition, answer.baseOffset + i, textOf(record));
        }
      }
      sent.isDone = true;
    } else if (errorName === 'DUPLICATE_SEQUENCE_NUMBER') sent.isDone = true;
    else if (errorName === 'OUT_OF_ORDER_SEQUENCE_NUMBER' && isFirst && this.#isThereAlready(sent, topicId))
      sent.isDone = true;
    else if (FATAL.has(errorName) && isFirst && oracle.isShortLived(topicId, this.partition)) sent.isDone = true;
    else if (FATAL.has(errorName) && isFirst) {
      throw new Error(
        `producer ${this.name}: the batch at sequence ${sent.baseSequence} was rejected with ${errorName}`,
      );
    } else {
      cluster.trace(`${this.name} ${sent.baseSequence}: ${errorName}`);
      if (errorName === 'MESSAGE_TOO_LARGE') this.#split(sent);
      this.#retryLater();
      return;
    }
    while (this.#queue[0]?.isDone === true) this.#queue.shift();
    this.#send();
  }

  #split(sent: QueuedBatch): void {
    const half = sent.records.length >> 1;
    const first = { ...sent, records: sent.records.slice(0, half) };
    const second = { ...sent, baseSequence: sent.baseSequence + half, records: sent.records.slice(half) };
    this.#queue = this.#queue.flatMap((queued) => (queued === sent ? [first, second] : queued));
  }

  // Kafka's producer snapshots hold only the last batch of each producer. After a restart, the leader does not recognise
  // an older batch that is sent again. The batch must be in the log, though.
  #isThereAlready(sent: QueuedBatch, topicId: string): boolean {
    const { oracle } = this.#context;
    oracle.check();
    return oracle.lastWritten(this.name, topicId, this.partition) >= sent.baseSequence + sent.records.length - 1;
  }

  #retryLater(): void {
    if (this.#isWaiting) return;
    this.#isWaiting = true;
    this.#client.clock.schedule(RETRY_MS, () => {
      this.#client.refresh(() => {
        // Requests in flight must end first, so that the batches stay in order.
        if (this.#queue.some(({ isInFlight }) => isInFlight)) {
          this.#isWaiting = false;
          this.#retryLater();
          return;
        }
        this.#isWaiting = false;
        this.#send();
      });
    });
  }
}

const FATAL: ReadonlySet<string> = new Set([
  'OUT_OF_ORDER_SEQUENCE_NUMBER',
  'UNKNOWN_PRODUCER_ID',
  'INVALID_PRODUCER_EPOCH',
  'INVALID_RECORD',
  'CORRUPT_MESSAGE',
  'UNSUPPORTED_VERSION',
  'INVALID_REQUEST',
  'UNKNOWN_SERVER_ERROR',
]);

/** Reads one partition from the start, follows its leader, and compares the records with the committed ones. */
export class Consumer {
  readonly #context: ActorContext;
  readonly #client: SimulatedClient;
  readonly name: string;
  readonly topic: string;
  readonly #partition: number;
  #isAbandoned = false;
  /**
   * The position in each topic of this name, by topic id. A broker with old metadata may lead the consumer back to a
   * deleted topic.
   */
  readonly #positions = new Map<string, number>();
  #topicId = '';
  readonly #isReadCommitted: boolean;
  /** True while the consumer sometimes goes back, to read what compaction, repairs and new leaders made of old records. */
  rewinds: boolean;

  constructor(context: ActorContext, name: string, topic: string, partition: number, isReadCommitted: boolean) {
    this.#isReadCommitted = isReadCommitted;
    this.rewinds = isReadCommitted;
    this.#context = context;
    this.#client = new SimulatedClient(context.cluster, name);
    this.name = name;
    this.topic = topic;
    this.#partition = partition;
  }

  get position(): number {
    return this.#positions.get(this.#topicId) ?? 0;
  }

  set position(offset: number) {
    this.#positions.set(this.#topicId, offset);
  }

  start(): void {
    this.#refresh();
  }

  /** Stops reading, because the topic is about to be deleted. */
  abandon(): void {
    this.#isAbandoned = true;
  }

  #refresh(): void {
    if (this.#isAbandoned) return;
    this.#client.clock.schedule(RETRY_MS, () => this.#client.refresh(() => this.#fetch()));
  }

  get isAtEnd(): boolean {
    if (this.#isAbandoned) return true;
    const topicId = this.#client.topicId(this.topic);
    if (topicId === undefined) return false;
    return (this.#positions.get(topicId) ?? 0) === this.#context.oracle.endOffset(topicId, this.#partition);
  }

  /** @param replicaId the follower that the leader has named */
  #fetch(replicaId?: number): void {
    const client = this.#client;
    const leader = client.partition(this.topic, this.#partition);
    const topicId = client.topicId(this.topic);
    if (leader === undefined || topicId === undefined) {
      this.#refresh();
      return;
    }
    this.#topicId = topicId;
    const { random } = client.cluster;
    if (this.rewinds && random.int(REWIND_EACH) === 0) this.position = random.int(this.position + 1);
    const partition = {
      partition: this.#partition,
      currentLeaderEpoch: leader.leaderEpoch,
      fetchOffset: this.position,
      partitionMaxBytes: 1000,
    };
    client.send(
      replicaId ?? leader.leaderId,
      fetchRequest,
      fetchResponse,
      {
        maxWaitMs: FETCH_MAX_WAIT_MS,
        minBytes: 1,
        isolationLevel: this.#isReadCommitted ? 1 : 0,
        sessionEpoch: -1,
        rackId: `rack-${client.anyNode()}`,
        topics: [{ topicId, topic: this.topic, partitions: [partition] }],
      },
      REQUEST_TIMEOUT_MS,
      (response) => {
        if (this.#isAbandoned) return;
        const answer = response?.responses[0]?.partitions[0];
        const errorName = answer === undefined ? undefined : errorNameOf(answer.errorCode);
        if (errorName === 'OFFSET_OUT_OF_RANGE') this.#findStart(topicId, leader.leaderId);
        else if (answer === undefined || errorName !== 'NONE') this.#refresh();
        else {
          if (this.#isReadCommitted && answer.records !== null)
            this.#noteOutcomes(answer.records, answer.abortedTransactions ?? []);
          if (answer.records !== null && answer.records.length > 0) this.#readRecords(topicId, answer.records);
          // A follower that has no news may have been removed or cut off, so the consumer asks the leader again.
          const nextId =
            answer.preferredReadReplica >= 0
              ? answer.preferredReadReplica
              : answer.records?.length
                ? replicaId
                : undefined;
          client.clock.schedule(FETCH_PAUSE_MS, () => this.#fetch(nextId));
        }
      },
    );
  }

  // The records at the consumer's position were deleted, so it continues at the start of the log.
  #findStart(topicId: string, leaderId: number): void {
    const partitions = [{ partitionIndex: this.#partition, timestamp: EARLIEST_TIMESTAMP }];
    const body = { replicaId: -1, topics: [{ name: this.topic, partitions }] };
    const moveToStart = (answer: { readonly errorCode: number; readonly offset: number } | undefined): void => {
      if (answer?.errorCode === 0 && answer.offset > this.position && !this.#isAbandoned) {
        this.#context.oracle.skipped(topicId, this.#partition, this.position, answer.offset);
        this.position = answer.offset;
      }
      this.#refresh();
    };
    this.#client.send(leaderId, listOffsetsRequest, listOffsetsResponse, body, REQUEST_TIMEOUT_MS, (response) =>
      moveToStart(response?.topics[0]?.partitions[0]),
    );
  }

  #noteOutcomes(records: Buffer, aborted: readonly AbortedTransaction[]): void {
    const ledger = this.#context.oracle.transactions;
    for (const [bytes, outcome] of readCommitted(records, aborted)) {
      forEachRecord(bytes, (cursor) => {
        ledger.witnessRecord(textAt(cursor), outcome, `${this.name} at ${cursor.offset}`);
        ledger.counts[outcome === 'committed' ? 'visibleRecords' : 'hiddenRecords']++;
      });
    }
  }

  #readRecords(topicId: string, records: Buffer): void {
    const { oracle } = this.#context;
    oracle.check();
    const moveTo = (offset: number): void => {
      if (offset > this.position) oracle.jumped(topicId, this.#partition, this.position, offset);
      this.position = Math.max(offset, this.position);
    };
    forEachRecord(records, (cursor) => {
      if (cursor.offset < this.position) return;
      moveTo(cursor.offset);
      oracle.consumed(topicId, this.#partition, cursor.offset, textAt(cursor));
      this.position = cursor.offset + 1;
    });
    // Compaction may have removed records at the end of a batch.
    for (const bytes of wholeBatches(records)) moveTo(batch.lastOffset(bytes, 0) + 1);
  }
}
