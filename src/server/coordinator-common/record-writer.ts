import type { Clock, Timer } from '../../common/base/clock.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import type { Logger } from '../../common/base/logger.ts';
import type { AppendRecords, CommitCallback, CoordinatorState, CoordinatorWrite } from './types.ts';

/** A request that waits until a write is committed. */
interface Waiter {
  readonly done: CommitCallback;
  readonly timer: Timer;
}

interface PendingWrite {
  waiters: Set<Waiter> | undefined;
  /** Callbacks to run when the records are committed. */
  readonly onCommitted: (() => void)[];
  /** The outcome, if the log reported it before the call to `append` returned. */
  earlyOutcome: { readonly error: KafkaError | undefined } | null;
  isApplied: boolean;
}

export interface RecordWriterOptions {
  readonly topic: string;
  readonly partition: number;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly commitTimeoutMs: number;
  readonly append: AppendRecords;
  /** Applies a record to the state; see {@link CoordinatorState.apply}. */
  readonly apply: CoordinatorState['apply'];
  /** Runs an operation that changes the state. Responses are sent after it ends. */
  readonly run: (operation: () => void) => void;
}

/** Appends a coordinator's records to one partition, applies them and reports when they are committed. */
export class RecordWriter {
  readonly #options: RecordWriterOptions;
  /** Writes that are not committed yet, in the order of their appends. */
  readonly #pending = new Set<PendingWrite>();
  /** The newest write, until it is settled. */
  #last: PendingWrite | null = null;
  #isClosed = false;

  constructor(options: RecordWriterOptions) {
    this.#options = options;
  }

  /**
   * Appends and applies records. Calls `done` once: when they are committed, when the log rejected them, when they were
   * not committed in time (REQUEST_TIMED_OUT; they may still be committed later), or when this broker lost the
   * partition (NOT_COORDINATOR).
   */
  write(result: CoordinatorWrite, done?: CommitCallback): void {
    const finish: CommitCallback = (error) => {
      result.onWritten?.(error);
      done?.(error);
    };
    if (this.#isClosed) {
      finish(new KafkaError('NOT_COORDINATOR'));
      return;
    }
    const { partition, append, apply, clock } = this.#options;
    const write: PendingWrite = { waiters: undefined, onCommitted: [], earlyOutcome: null, isApplied: false };
    let baseOffset: number;
    try {
      baseOffset = append(partition, result.records, (error) => this.#onOutcome(write, error), result.transaction);
    } catch (error) {
      finish(this.#appendError(error));
      return;
    }
    if (write.earlyOutcome === null) this.#pending.add(write);
    this.#last = write;
    if (result.applyRecords ?? true) {
      const producerId = result.transaction?.producerId ?? -1;
      const nowMs = clock.nowMs();
      result.records.forEach((record, i) => {
        const onCommitted = apply(record, baseOffset + i, producerId, nowMs);
        if (onCommitted !== undefined) write.onCommitted.push(onCommitted);
      });
    }
    write.isApplied = true;
    result.onApplied?.();
    if (write.earlyOutcome === null) this.#wait(write, finish);
    else {
      this.#settle(write, write.earlyOutcome.error);
      finish(write.earlyOutcome.error);
    }
  }

  /** Treats the loaded records as a pending write. Returns the function that reports their commit. */
  awaitLoaded(): CommitCallback {
    const write: PendingWrite = { waiters: undefined, onCommitted: [], earlyOutcome: null, isApplied: true };
    this.#pending.add(write);
    this.#last = write;
    return (error) => this.#onOutcome(write, error);
  }

  /** Calls `done` when all writes up to now are committed (immediately when none is pending), or with REQUEST_TIMED_OUT. */
  afterPending(done: CommitCallback): void {
    const last = this.#last;
    if (last === null) done(undefined);
    else this.#wait(last, done);
  }

  /** Ends the writer, because this broker lost the partition. All pending writes fail with NOT_COORDINATOR. */
  close(): void {
    this.#isClosed = true;
    const pending = [...this.#pending];
    this.#pending.clear();
    this.#last = null;
    for (const write of pending) this.#notifyWaiters(write, new KafkaError('NOT_COORDINATOR'));
  }

  #appendError(error: unknown): KafkaError {
    if (error instanceof KafkaError) return error;
    const { logger, topic, partition } = this.#options;
    logger.error(`${topic}-${partition}: records of the coordinator could not be written`, error);
    return new KafkaError('UNKNOWN_SERVER_ERROR');
  }

  #onOutcome(write: PendingWrite, error: KafkaError | undefined): void {
    if (!write.isApplied) {
      write.earlyOutcome = { error };
      return;
    }
    this.#options.run(() => this.#settle(write, error));
  }

  #settle(write: PendingWrite, error: KafkaError | undefined): void {
    if (write.earlyOutcome === null && !this.#pending.delete(write)) return;
    if (this.#last === write) this.#last = null;
    if (error === undefined) for (const onCommitted of write.onCommitted) onCommitted();
    this.#notifyWaiters(write, error);
  }

  #notifyWaiters(write: PendingWrite, error: KafkaError | undefined): void {
    if (write.waiters === undefined) return;
    for (const { timer, done } of write.waiters) {
      timer.cancel();
      done(error);
    }
    write.waiters.clear();
  }

  #wait(write: PendingWrite, done: CommitCallback): void {
    const { clock, commitTimeoutMs, run } = this.#options;
    const timer = clock.schedule(commitTimeoutMs, () => {
      write.waiters?.delete(waiter);
      run(() => done(new KafkaError('REQUEST_TIMED_OUT')));
    });
    const waiter: Waiter = { done, timer };
    write.waiters ??= new Set();
    write.waiters.add(waiter);
  }
}
