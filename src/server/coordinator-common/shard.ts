import { scheduleWhileAwake } from '../../common/base/async/awake-timer.ts';
import type { Clock } from '../../common/base/clock.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import type { Logger } from '../../common/base/logger.ts';
import { CONTROL_RECORD_TYPES, controlRecordType } from '../../common/records/control-record.ts';
import * as batch from '../../common/records/record-batch.ts';
import { RecordCursor } from '../../common/records/record-cursor.ts';
import { BATCH_OVERHEAD_BYTES, maxRecordBytes } from './batch.ts';
import { RecordWriter } from './record-writer.ts';
import type { ReplyQueue } from './reply-queue.ts';
import { CoordinatorTimer } from './timer-slot.ts';
import type { AppendRecords, CommitCallback, CoordinatorRecord, CoordinatorResult, CoordinatorState } from './types.ts';

/** Called for a stored record that cannot be decoded. */
export type SkipListener = (offset: number, message: string) => void;

/** The largest batch for records that may be split over several batches. */
const MAX_BATCH_BYTES = 512 * 1024;

/** The services that a shard offers to its state. */
export interface ShardServices {
  readonly partition: number;
  readonly timers: CoordinatorTimer;
  /** For the timeouts of clients: time in which the broker was asleep does not count. */
  readonly sessionTimers: CoordinatorTimer;
  /**
   * Writes and applies an operation's records. Calls `done` when they are committed or have failed. Without records, it
   * waits for all earlier writes, because the response may reflect their state.
   */
  write(result: CoordinatorResult, done?: CommitCallback): void;
  /**
   * Writes records that need not be in the same batch, such as offsets and tombstones. They are split, because one
   * batch with all of them may be too large for the log. Calls `done` when all are committed or rejected, with the
   * first error.
   */
  writeNonAtomic(records: readonly CoordinatorRecord[], done?: CommitCallback): void;
  /** Calls `done` when all writes up to now are committed, or with REQUEST_TIMED_OUT. */
  afterPendingWrites(done: CommitCallback): void;
  /** See {@link ReplyQueue.runAfterReplies}. */
  runAfterReplies(operation: () => void): void;
}

export interface ShardOptions<S extends CoordinatorState> {
  readonly topic: string;
  readonly clock: Clock;
  readonly logger: Logger;
  /** The commit timeout. The request then gets REQUEST_TIMED_OUT; its records may still be committed later. */
  readonly commitTimeoutMs: number;
  /** The current value of `message.max.bytes`; it can change. */
  readonly messageMaxBytes: () => number;
  readonly append: AppendRecords;
  readonly createState: (shard: ShardServices) => S;
}

type ShardStatus = 'loading' | 'active' | 'closed';

/** One partition of a coordinator's topic while this broker leads it: its state and its records. */
export class CoordinatorShard<S extends CoordinatorState> implements ShardServices {
  readonly partition: number;
  readonly timers: CoordinatorTimer;
  readonly sessionTimers: CoordinatorTimer;
  readonly state: S;
  readonly #options: ShardOptions<S>;
  readonly #writer: RecordWriter;
  readonly #replies: ReplyQueue;
  /** The producers with an open transaction in the replayed part of the log. */
  readonly #openProducers = new Set<number>();
  #status: ShardStatus = 'loading';

  constructor(partition: number, options: ShardOptions<S>, replies: ReplyQueue) {
    const { clock, logger } = options;
    this.partition = partition;
    this.#options = options;
    this.#replies = replies;
    const run = (operation: () => void): void => replies.run(operation);
    this.timers = new CoordinatorTimer(clock, logger, run);
    this.sessionTimers = new CoordinatorTimer({ schedule: scheduleWhileAwake.bind(null, clock) }, logger, run);
    this.#writer = new RecordWriter({ ...options, partition, run, apply: (...record) => this.#apply(...record) });
    this.state = options.createState(this);
  }

  get isLoading(): boolean {
    return this.#status === 'loading';
  }

  get isActive(): boolean {
    return this.#status === 'active';
  }

  write(result: CoordinatorResult, done?: CommitCallback): void {
    this.#replies.run(() => {
      if (result !== null && result.records.length > 0) {
        this.#writer.write(result, done);
        return;
      }
      result?.onApplied?.();
      result?.onWritten?.(undefined);
      if (done !== undefined) this.#writer.afterPending(done);
    });
  }

  runAfterReplies(operation: () => void): void {
    this.#replies.runAfterReplies(operation);
  }

  afterPendingWrites(done: CommitCallback): void {
    this.#writer.afterPending(done);
  }

  writeNonAtomic(records: readonly CoordinatorRecord[], done: CommitCallback = () => {}): void {
    const chunks = this.#splitIntoBatches(records);
    let pendingCount = chunks.length;
    let firstError: KafkaError | undefined;
    for (const chunk of chunks) {
      this.write({ records: chunk }, (error) => {
        firstError ??= error;
        if (--pendingCount === 0) done(firstError);
      });
    }
  }

  /** Returns at least one list of records, which may be empty. */
  #splitIntoBatches(records: readonly CoordinatorRecord[]): CoordinatorRecord[][] {
    const maxBytes = Math.min(MAX_BATCH_BYTES, this.#options.messageMaxBytes()) - BATCH_OVERHEAD_BYTES;
    let chunk: CoordinatorRecord[] = [];
    const chunks = [chunk];
    let sizeBytes = 0;
    for (const record of records) {
      const recordBytes = maxRecordBytes(record);
      if (sizeBytes + recordBytes > maxBytes && chunk.length > 0) {
        chunk = [];
        chunks.push(chunk);
        sizeBytes = 0;
      }
      chunk.push(record);
      sizeBytes += recordBytes;
    }
    return chunks;
  }

  /** Replays whole batches of the partition's log. */
  replayBatches(batches: Buffer, onSkipped?: SkipListener): void {
    const cursor = new RecordCursor();
    for (let at = 0; at + batch.BATCH_HEADER_SIZE <= batches.length; at += batch.batchSizeBytes(batches, at)) {
      cursor.open(batches, at);
      const producerId = batch.isTransactional(batches, at) ? batch.producerId(batches, at) : batch.NO_PRODUCER_ID;
      const isControl = batch.isControl(batches, at);
      while (cursor.next()) {
        if (isControl) this.#replayMarker(producerId, controlRecordType(cursor));
        else this.#replayRecord(cursor, producerId, onSkipped);
      }
    }
  }

  #replayRecord(cursor: RecordCursor, producerId: number, onSkipped?: SkipListener): void {
    if (producerId !== batch.NO_PRODUCER_ID) this.#openProducers.add(producerId);
    const key = cursor.key();
    if (key === null) {
      const message = `skipped the record at offset ${cursor.offset} of ${this}: it has no key`;
      this.#options.logger.warn(message);
      onSkipped?.(cursor.offset, message);
      return;
    }
    this.#apply({ key, value: cursor.value() }, cursor.offset, producerId, cursor.timestamp, onSkipped)?.();
  }

  /**
   * Drops the records of open transactions. Their markers may be in the corrupt range, and a later marker must not
   * commit them.
   */
  skipCorruptRange(): void {
    for (const producerId of this.#openProducers) this.#replayMarker(producerId, CONTROL_RECORD_TYPES.abort);
  }

  #replayMarker(producerId: number, type: number): void {
    this.#openProducers.delete(producerId);
    if (type === CONTROL_RECORD_TYPES.commit) this.state.endTransaction(producerId, true);
    else if (type === CONTROL_RECORD_TYPES.abort) this.state.endTransaction(producerId, false);
  }

  // A record that cannot be read is skipped, so that the rest of the partition can still be served.
  #apply(
    record: CoordinatorRecord,
    recordOffset: number,
    producerId: number,
    timestampMs: number,
    onSkipped?: SkipListener,
  ): (() => void) | undefined {
    try {
      return this.state.apply(record, recordOffset, producerId, timestampMs);
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      const message = `skipped the record at offset ${recordOffset} of ${this}: it cannot be read`;
      this.#options.logger.error(message, error);
      onSkipped?.(recordOffset, message);
      return undefined;
    }
  }

  /** Starts to serve requests, after the whole log was applied. */
  activate(awaitCommit?: (done: CommitCallback) => void): void {
    awaitCommit?.(this.#writer.awaitLoaded());
    this.#status = 'active';
    this.#replies.run(() => this.state.onLoaded());
  }

  /** Ends this shard, because the partition moved away. All waiting requests get an error. */
  close(): void {
    if (this.#status === 'closed') return;
    this.#status = 'closed';
    this.#replies.run(() => {
      this.state.onUnloaded();
      this.#writer.close();
    });
  }

  toString(): string {
    return `${this.#options.topic}-${this.partition}`;
  }
}
