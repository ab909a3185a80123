import { withTimeout } from '../../common/base/async/deadline.ts';
import { BufferPool } from '../../common/base/buffer-pool.ts';
import { sleep } from '../../common/base/clock.ts';
import { pluralize } from '../../common/base/text/counts.ts';
import type { CommandContext } from '../framework/context.ts';
import { OutputBuffer } from './output-buffer.ts';
import { StopSignal } from './stop-signal.ts';

/**
 * Bounds of the write size when offsets are committed. The minimum plus one record fits in PIPE_BUF, up to which a pipe
 * write is atomic.
 */
const MIN_GROUP_WRITE_BYTES = 2 * 1024;
const MAX_GROUP_WRITE_BYTES = 64 * 1024;
/** After a write that took this long, writes are small again, so that a signal or a rebalance finds little in flight. */
const SLOW_WRITE_MS = 100;
/** How much of the two-second grace period after a signal is spent draining stdout. The commit needs the rest. */
const DRAIN_TIMEOUT_MS = 800;

// A closed pipe shows only at the next write. Kafka's consumer writes each record separately, so it ends as soon as `head` has exited
// and another record follows. To do the same without that cost, writes start with one record and grow, and the last record of a poll
// gets a write of its own. The pauses give the reader time to exit.
const RAMP_RECORDS = 256;
const RAMP_PAUSE_MS = 1;
const LAST_RECORD_PAUSE_MS = 10;
/** The last record is held back only this often. A stream that goes on finds a closed pipe by itself. */
const MAX_LAST_RECORD_PAUSES = 8;

/** The warning for records that were printed, or may have been, and that no committed offset covers. */
function redeliveryWarning(recordCount: number, reason: string): string {
  return `${reason}; up to ${pluralize(recordCount, 'record', String)} may be consumed again`;
}

export function rebalanceWarning(recordCount: number): string {
  return redeliveryWarning(recordCount, 'the group rebalanced before the last offsets were committed');
}

/**
 * The stdout of a consumer. It applies the pipe's backpressure to polling, and confirms records for commit only once
 * they are written.
 */
export class RecordOutput {
  readonly buffer: OutputBuffer;
  readonly stop = new StopSignal();
  /** The number of records so far. */
  count = 0;
  readonly #io: CommandContext;
  readonly #commits: boolean;
  readonly #isPipe: boolean;
  readonly #pool = new BufferPool();
  #confirmedCount = 0;
  /** A poll ends at this `count`, at this size of the buffer, or when the reader has fallen behind. */
  #maxCount = Number.POSITIVE_INFINITY;
  #maxBytes: number;
  #isBackpressured = false;
  /** The bounds of the last record in the buffer. */
  #recordStart = 0;
  #recordEnd = 0;
  #pausesLeft = MAX_LAST_RECORD_PAUSES;

  /** @param commits true when a group commits the records; each write must then be complete before the next */
  constructor(io: CommandContext, commits: boolean) {
    this.#io = io;
    this.#commits = commits;
    this.#isPipe = !io.terminal.stdout && io.terminal.isStdoutFile !== true;
    this.#maxBytes = commits ? MAX_GROUP_WRITE_BYTES : Number.POSITIVE_INFINITY;
    this.buffer = new OutputBuffer((chunk) => this.#send(chunk), undefined, this.#pool.allocate);
  }

  /** Call this after each record in {@link buffer}. Returns false when the poll must end. */
  endRecord(): boolean {
    this.count++;
    this.#recordStart = this.#recordEnd;
    this.#recordEnd = this.buffer.sizeBytes;
    return this.#hasCapacity;
  }

  get #hasCapacity(): boolean {
    return this.count < this.#maxCount && this.#recordEnd < this.#maxBytes && !this.#isBackpressured;
  }

  /**
   * Runs one poll, writes its records, and calls `confirm` unless the reader has gone or stalls after a {@link stop}. Resolves to the
   * duration of the poll alone: timeouts must not count the wait for the reader.
   */
  async pollAndWrite(poll: () => Promise<unknown>, confirm?: () => void): Promise<number> {
    const { clock, stdout } = this.#io;
    const { count, stop } = this;
    const isRamp = this.#isPipe && count < RAMP_RECORDS;
    this.#maxCount = this.#isPipe ? count + 1 + (isRamp ? count >> 2 : count) : Number.POSITIVE_INFINITY;
    const startMs = clock.monotonicMs();
    await stop.race(poll());
    const pollMs = clock.monotonicMs() - startMs;
    // A poll that is still running skips its records.
    if (stop.isStopped) return pollMs;
    const writing = this.#write().then(() => !stdout.closed);
    if ((await stop.race(writing)) ?? (await withTimeout(clock, DRAIN_TIMEOUT_MS, writing))) {
      this.#confirmedCount = this.count;
      confirm?.();
      if (isRamp && this.count > count) await sleep(clock, RAMP_PAUSE_MS);
    }
    return pollMs;
  }

  async #write(): Promise<void> {
    const { clock, stdout } = this.#io;
    const lastStart = this.#recordStart;
    const holdsBack = this.#isPipe && this.#hasCapacity && lastStart > 0 && this.#pausesLeft-- > 0;
    const chunk = this.buffer.take();
    if (chunk.length === 0 && !this.#isBackpressured) return;
    if (holdsBack) {
      stdout.write(chunk.subarray(0, lastStart));
      await stdout.drained();
      await sleep(clock, LAST_RECORD_PAUSE_MS);
    }
    const startMs = clock.monotonicMs();
    this.#send(holdsBack ? chunk.subarray(lastStart) : chunk);
    if (this.#isBackpressured || holdsBack) await stdout.drained();
    this.#isBackpressured = false;
    if (!this.#commits) return;
    const isSlow = clock.monotonicMs() - startMs > SLOW_WRITE_MS;
    this.#maxBytes = isSlow ? MIN_GROUP_WRITE_BYTES : Math.min(1.25 * this.#maxBytes, MAX_GROUP_WRITE_BYTES);
  }

  #send(chunk: Buffer): void {
    const { stdout } = this.#io;
    stdout.write(chunk, () => this.#pool.release(chunk));
    this.#recordStart = 0;
    this.#recordEnd = 0;
    this.#isBackpressured = this.#commits || stdout.needsDrain;
  }

  /**
   * The warning for a group consumer that exits; undefined when its committed offsets match its output.
   * @param uncommittedCount the confirmed records that the last commit does not cover
   */
  redeliveryWarningAtExit(uncommittedCount: number): string | undefined {
    const unconfirmedCount = this.#commits ? this.count - this.#confirmedCount : 0;
    if (uncommittedCount > 0)
      return redeliveryWarning(uncommittedCount + unconfirmedCount, 'the last offsets were not committed');
    // The last record of a failed write has not arrived.
    const writtenCount = unconfirmedCount - (this.#io.stdout.closed ? 1 : 0);
    return writtenCount > 0 ? redeliveryWarning(writtenCount, 'the last write to stdout did not complete') : undefined;
  }
}
