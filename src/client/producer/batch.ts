import type { ExactInt64 } from '../../common/base/java/exact-int64.ts';
import { BatchBuilder } from '../../common/records/batch-builder.ts';
import { incrementSequence, setProducer, writeCrc } from '../../common/records/record-batch.ts';
import { RecordCursor } from '../../common/records/record-cursor.ts';
import { OperationWait } from '../waits.ts';
import type { ProducerConfig } from './config.ts';

/** The producer id and epoch of an idempotent producer (KIP-98). */
export interface ProducerIdAndEpoch {
  readonly producerId: ExactInt64;
  readonly epoch: number;
}

/** The errors that also come after the leader has appended a batch. */
export const POSSIBLY_PERSISTED_ERRORS = new Set([
  'NETWORK_EXCEPTION',
  'REQUEST_TIMED_OUT',
  'NOT_ENOUGH_REPLICAS_AFTER_APPEND',
  'NOT_LEADER_OR_FOLLOWER',
  'UNKNOWN_SERVER_ERROR',
]);

/** The errors for a batch above max.message.bytes, and above segment.bytes. */
export const TOO_LARGE_ERRORS = new Set(['MESSAGE_TOO_LARGE', 'RECORD_LIST_TOO_LARGE']);

export const SEQUENCE_ERRORS = new Set([
  'OUT_OF_ORDER_SEQUENCE_NUMBER',
  'UNKNOWN_PRODUCER_ID',
  'INVALID_PRODUCER_EPOCH',
]);

const MAX_POOL_BYTES = 24 * 1024 * 1024;

/** Keeps the builders of delivered batches with their buffers. Otherwise the garbage would take more memory than the records. */
export class BuilderPool {
  readonly #free: BatchBuilder[] = [];
  #sizeBytes = 0;

  /** A new builder starts small, because most batches stay small when there are many partitions. */
  take(): BatchBuilder {
    const builder = this.#free.pop() ?? new BatchBuilder();
    this.#sizeBytes -= builder.capacityBytes;
    return builder;
  }

  /** Nobody may use the bytes of the builder's last batch any more. */
  release(builder: BatchBuilder): void {
    builder.recycle();
    if (this.#sizeBytes + builder.capacityBytes > MAX_POOL_BYTES) return;
    this.#sizeBytes += builder.capacityBytes;
    this.#free.push(builder);
  }
}

/** A batch of records for one partition. */
export class ProducerBatch {
  readonly queue: PartitionQueue;
  readonly createdAtMs: number;
  /** 0 until the batch is sent. */
  firstSentAtMs = 0;
  readonly builder: BatchBuilder;
  /** Position among the batches of its partition. The halves of a batch lie between its position and the next one. */
  readonly order: number;
  readonly #orderSpan: number;
  recordCount = 0;
  /** Bytes of keys and values. */
  payloadBytes = 0;
  /** Bytes that the batch uses of buffer.memory. */
  reservedBytes = 0;
  /** Number of times that the batch was sent. */
  attempts = 0;
  /** True after an attempt that the broker may have appended without acknowledging it. */
  isPossiblyPersisted = false;
  /**
   * True when the batch has expired in flight. Its result is reported, but it stays in flight until its request ends,
   * because the broker may still append it.
   */
  isExpired = false;
  /** Wall time before which the batch is not sent again. */
  retryAtMs = 0;
  /** Sequence number of the first record; -1 until the batch is first sent. */
  baseSequence = -1;
  /** The producer id and epoch in the batch header. */
  producerIdAndEpoch: ProducerIdAndEpoch | undefined;
  #bytes: Buffer | undefined;

  constructor(
    queue: PartitionQueue,
    builder: BatchBuilder,
    createdAtMs: number,
    order = queue.takeOrder(),
    orderSpan = 1,
  ) {
    this.queue = queue;
    this.builder = builder;
    this.createdAtMs = createdAtMs;
    this.order = order;
    this.#orderSpan = orderSpan;
  }

  /** The encoded batch. It is encoded when it is first sent, so that sequence numbers follow the order of sending. */
  bytesFor(config: ProducerConfig, idAndEpoch: ProducerIdAndEpoch | undefined): Buffer {
    if (this.#bytes === undefined) {
      const baseSequence = idAndEpoch === undefined ? -1 : this.queue.takeSequence(this.builder.recordCount);
      return this.#encode(config, idAndEpoch, baseSequence);
    }
    if (idAndEpoch !== this.producerIdAndEpoch) {
      // The epoch changed after a failure, so the sequence numbers start again; or idempotence was turned off.
      this.producerIdAndEpoch = idAndEpoch;
      this.baseSequence = idAndEpoch === undefined ? -1 : this.queue.takeSequence(this.recordCount);
      setProducer(this.#bytes, 0, idAndEpoch?.producerId ?? -1, idAndEpoch?.epoch ?? -1, this.baseSequence);
      writeCrc(this.#bytes, 0);
    }
    return this.#bytes;
  }

  #encode(config: ProducerConfig, idAndEpoch: ProducerIdAndEpoch | undefined, baseSequence: number): Buffer {
    this.producerIdAndEpoch = idAndEpoch;
    this.recordCount = this.builder.recordCount;
    this.baseSequence = baseSequence;
    this.#bytes = this.builder.finish({
      codec: config.codec,
      level: config.compressionLevel,
      isTransactional: config.transactionalId !== undefined,
      ...(idAndEpoch && { producerId: idAndEpoch.producerId, producerEpoch: idAndEpoch.epoch, baseSequence }),
    });
    return this.#bytes;
  }

  /** Splits a sent batch into two, which keep its sequence numbers. */
  split(config: ProducerConfig): ProducerBatch[] {
    const span = this.#orderSpan / 2;
    const half = (order: number) => new ProducerBatch(this.queue, new BatchBuilder(), this.createdAtMs, order, span);
    const [first, second] = [half(this.order), half(this.order + span)];
    const firstCount = this.recordCount >> 1;
    this.forEachRecord((cursor) => {
      const part = cursor.offsetDelta < firstCount ? first : second;
      part.builder.appendRecord(cursor);
      part.payloadBytes += Math.max(cursor.keyLength, 0) + Math.max(cursor.valueLength, 0);
    });
    first.#encode(config, this.producerIdAndEpoch, this.baseSequence);
    second.#encode(config, this.producerIdAndEpoch, incrementSequence(this.baseSequence, firstCount));
    second.reservedBytes = this.reservedBytes;
    return [first, second].map((part) => Object.assign(part, { attempts: 1 }));
  }

  /** Calls `visit` for all records in order, with the same cursor. Decompresses the batch if necessary. */
  forEachRecord(visit: (cursor: RecordCursor) => void): void {
    if (this.#bytes === undefined && this.builder.recordCount === 0) return;
    this.#bytes ??= this.builder.finish();
    const cursor = new RecordCursor();
    cursor.open(this.#bytes, 0);
    while (cursor.next()) visit(cursor);
  }

  /** Size of the encoded batch; an estimate until it is first sent. */
  get sizeBytes(): number {
    return this.#bytes?.length ?? this.builder.sizeBytes;
  }
}

/** The batches of one partition: an open batch that accepts records, and closed ones in the order of their records. */
export class PartitionQueue {
  readonly topic: string;
  readonly partition: number;
  open: ProducerBatch | undefined;
  readonly closed: ProducerBatch[] = [];
  readonly inFlight: ProducerBatch[] = [];
  /** The producer id and epoch for the next batches; undefined without idempotence. */
  producerIdAndEpoch: ProducerIdAndEpoch | undefined;
  /** The last errors since the last delivered batch; undefined when there were none. */
  failures: OperationWait | undefined;
  /** The wall time of that delivery. */
  deliveredAtMs = 0;
  #nextSequence = 0;
  #nextOrder = 0;

  constructor(topic: string, partition: number) {
    this.topic = topic;
    this.partition = partition;
  }

  /** Reserves `count` sequence numbers and returns the first. After the largest int32 they continue with 0. */
  takeSequence(count: number): number {
    const sequence = this.#nextSequence;
    this.#nextSequence = (sequence + count) % 0x8000_0000;
    return sequence;
  }

  takeOrder(): number {
    return this.#nextOrder++;
  }

  /** Switches to a new producer id or epoch once no batch is in flight. Sequence numbers then start at 0 (KIP-360). */
  updateProducerIdAndEpoch(idAndEpoch: ProducerIdAndEpoch | undefined): void {
    if (this.producerIdAndEpoch === idAndEpoch || this.inFlight.length > 0) return;
    this.producerIdAndEpoch = idAndEpoch;
    this.#nextSequence = 0;
  }

  /**
   * True when the first closed batch may be sent. With idempotence a retried batch is sent alone, so that later batches
   * do not arrive out of sequence. So is the very first one, because a broker accepts any sequence number from a new
   * producer. After a fallback from idempotence there is no producer id, and every batch is sent alone.
   * None follows an expired batch in flight, whose epoch may be that of an aborted transaction.
   */
  mayDrain(nowMs: number, isIdempotent: boolean): boolean {
    const head = this.closed[0];
    if (head === undefined || head.retryAtMs > nowMs) return false;
    if (!isIdempotent || this.inFlight.length === 0) return true;
    if (this.deliveredAtMs === 0) return false;
    return (
      this.producerIdAndEpoch !== undefined &&
      head.attempts === 0 &&
      this.inFlight.every((batch) => batch.attempts === 1 && !batch.isExpired)
    );
  }

  /** True when no earlier batch waits for its acknowledgement. */
  isFirst(batch: ProducerBatch): boolean {
    const isEarlier = (other: ProducerBatch): boolean => other.order < batch.order;
    return !this.closed.some(isEarlier) && !this.inFlight.some(isEarlier);
  }

  close(): void {
    if (this.open === undefined) return;
    this.closed.push(this.open);
    this.open = undefined;
  }

  /** Returns a failed batch to its position among the others. */
  reenqueue(batch: ProducerBatch): void {
    const at = this.closed.findIndex((other) => other.order > batch.order);
    this.closed.splice(at < 0 ? this.closed.length : at, 0, batch);
  }

  /** Describes what a batch is waiting for, to explain delays and timeouts. */
  waitOf(batch: ProducerBatch): OperationWait {
    const { topic, partition, failures } = this;
    // Until it was sent, the batch waited for a leader or a producer id, and not for a response.
    const sentAtMs = failures === undefined ? batch.firstSentAtMs : 0;
    const sinceMs = Math.max(batch.createdAtMs, sentAtMs, this.deliveredAtMs);
    return new OperationWait({ topic, partition, isWrite: true }, sinceMs)
      .recordError(failures?.brokerError)
      .recordError(failures?.connectionError);
  }

  /** The oldest closed or in-flight batch without a result. */
  get oldest(): ProducerBatch | undefined {
    let oldest = this.closed[0];
    for (const batch of this.inFlight)
      if (!batch.isExpired && batch.order < (oldest?.order ?? Infinity)) oldest = batch;
    return oldest;
  }

  /** What the oldest closed or in-flight batch is waiting for; undefined when there is none. */
  get wait(): OperationWait | undefined {
    const batch = this.oldest;
    return batch && this.waitOf(batch);
  }

  get isEmpty(): boolean {
    return this.open === undefined && this.closed.length === 0 && this.inFlight.length === 0;
  }
}
