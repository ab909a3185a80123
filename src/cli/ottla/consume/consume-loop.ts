import type { Fetcher } from '../../../client/consumer/fetcher.ts';
import type { CommandContext } from '../../framework/context.ts';
import { RecordOutput } from '../../records/record-output.ts';
import type { DisplayRecord, DisplayRecordSource, DisplayRecordVisitor } from '../../records/record-source.ts';
import type { Filter } from './filter.ts';
import type { RecordPrinter } from './printers.ts';

/** The poll timeout, and so the longest delay before the end of a source is noticed. */
const POLL_TIMEOUT_MS = 100;

export interface ConsumeLoopOptions {
  readonly matches: Filter | undefined;
  /** Infinity means no limit. */
  readonly maxRecords: number;
  /** True when a group commits the printed records. */
  readonly commits: boolean;
}

/** Prints records until the record limit, the end of a source, a closed output or {@link ConsumeLoop.stop}. */
export class ConsumeLoop {
  readonly #io: CommandContext;
  readonly #printer: RecordPrinter;
  readonly #maxRecords: number;
  readonly matches: Filter | undefined;
  readonly output: RecordOutput;
  #unreadPartitions: () => readonly string[] = () => [];
  /** The partitions that were unfinished when stdout was last drained. */
  #unflushedPartitions: readonly string[] = [];
  /** Aborts the final offset commit when the grace period after a signal expires. */
  abortCommit: () => void = () => {};
  /** The consumer whose records are printed. */
  consumer: Pick<Fetcher, 'hasBufferedRecords' | 'fail'> | undefined;
  failure: Error | undefined;
  /** True while the command follows partitions indefinitely, without a group. */
  isFollowing = false;

  constructor(io: CommandContext, printer: RecordPrinter, { matches, maxRecords, commits }: ConsumeLoopOptions) {
    this.#io = io;
    this.#printer = printer;
    this.matches = matches;
    this.#maxRecords = maxRecords;
    this.output = new RecordOutput(io, commits);
  }

  /** Ends reading after the write in progress. */
  stop(): void {
    this.output.stop.stop();
  }

  /** Ends reading because of an error. */
  fail(error: Error): void {
    this.failure ??= error;
    this.stop();
  }

  /** Fails once the already fetched records have been printed. */
  failAfterFetched(error: Error): void {
    (this.consumer?.hasBufferedRecords() ? this.consumer : this).fail(error);
  }

  get isStopped(): boolean {
    return this.output.stop.isStopped || this.#io.stdout.closed;
  }

  /** @param unread returns the partitions that a bounded read has not finished */
  trackUnfinished(unread: () => readonly string[]): void {
    this.#unreadPartitions = unread;
    this.#unflushedPartitions = unread();
  }

  /** The partitions whose records have not all reached stdout. After a failure, stdout still gets all that was read. */
  get unfinished(): string[] {
    return [
      ...new Set([...(this.failure === undefined ? this.#unflushedPartitions : []), ...this.#unreadPartitions()]),
    ];
  }

  #recordProgress(): void {
    const unread = this.#unreadPartitions();
    if (unread.length === this.#unflushedPartitions.length) return;
    void this.#io.stdout.drained().then(() => {
      this.#unflushedPartitions = unread;
    });
  }

  get remainingCount(): number {
    return this.#maxRecords - this.output.count;
  }

  get isDone(): boolean {
    return this.isStopped || this.remainingCount <= 0;
  }

  /** Resolves to the result of `work`, or to undefined as soon as reading is stopped. */
  unlessStopped<T>(work: Promise<T>): Promise<T | undefined> {
    return this.output.stop.race(work);
  }

  /** Passes all records of a source to `visit`, until the end of the source. */
  async readToEnd(source: DisplayRecordSource, visit: DisplayRecordVisitor): Promise<void> {
    while (!this.isStopped && !source.isAtEnd()) {
      await this.unlessStopped(source.poll(POLL_TIMEOUT_MS, (record) => !this.output.stop.isStopped && visit(record)));
    }
  }

  /**
   * Prints the matching records of a source until its end. `onFlushed` is called whenever all records so far have been
   * written.
   */
  async printAll(source: DisplayRecordSource, onFlushed: () => void = () => {}): Promise<void> {
    const visit = (record: DisplayRecord): boolean => {
      if (this.output.stop.isStopped) return false;
      return this.matches === undefined || this.matches(record) ? this.print(record) : true;
    };
    const confirm = (): void => {
      onFlushed();
      this.#recordProgress();
    };
    while (!this.isDone && !source.isAtEnd()) {
      const { count } = this.output;
      await this.output.pollAndWrite(() => source.poll(POLL_TIMEOUT_MS, visit), confirm);
      // Without a write, an idle consumer would outlive its reader.
      if (this.output.count === count && this.#io.terminal.isStdoutSocket) this.#io.stdout.write('');
    }
  }

  /** Returns false when the poll must end. */
  print(record: DisplayRecord): boolean {
    this.#printer.print(record, this.output.buffer);
    return this.output.endRecord() && this.output.count < this.#maxRecords;
  }
}
