import { Stop } from '../../../base/waiting/stop.ts';
import { PacedOutput } from '../../shared/records/paced-output.ts';
import type { ToolIo } from '../../shared/tool.ts';
import type { Filter } from './filter.ts';
import type { RecordPrinter } from './printers.ts';
import type { ShownRecord, Source, VisitReadRecord } from './sources.ts';

/** The longest wait of one poll. The end of a source is noticed after this time at the latest. */
const SHORT_POLL_MS = 100;

export interface ReadingOptions {
  readonly matches: Filter | undefined;
  /** Infinity means no limit. */
  readonly maxRecords: number;
  /** True when a group commits the printed records. */
  readonly commits: boolean;
}

/** Prints records until the limit, the end of a source, a closed output or {@link Reading.stop}. */
export class Reading {
  readonly #io: ToolIo;
  readonly #printer: RecordPrinter;
  readonly #matches: Filter | undefined;
  readonly #maxRecords: number;
  readonly #output: PacedOutput;
  readonly #stop = new Stop();
  /** The number of printed records. */
  count = 0;
  failure: Error | undefined;

  constructor(io: ToolIo, printer: RecordPrinter, { matches, maxRecords, commits }: ReadingOptions) {
    this.#io = io;
    this.#printer = printer;
    this.#matches = matches;
    this.#maxRecords = maxRecords;
    this.#output = new PacedOutput(io.stdout, commits);
  }

  /** Ends reading at once. */
  stop(): void {
    this.#stop.stop();
  }

  /** Ends reading because of an error. */
  fail(error: Error): void {
    this.failure ??= error;
    this.stop();
  }

  get isStopped(): boolean {
    return this.#stop.isStopped || this.#io.stdout.closed;
  }

  /** Resolves to the result of `work`, or to undefined as soon as reading is stopped. */
  unlessStopped<T>(work: Promise<T>): Promise<T | undefined> {
    return this.#stop.unless(work);
  }

  /** Passes all records of a source to `visit`, until the end of the source. */
  async readToEnd(source: Source, visit: VisitReadRecord): Promise<void> {
    while (!this.isStopped && !source.isAtEnd()) {
      await this.unlessStopped(source.poll(SHORT_POLL_MS, (record) => !this.#stop.isStopped && visit(record)));
    }
  }

  /** Prints the matching records of a source until its end. `onTaken` is called whenever the output has taken all of them. */
  async printAll(source: Source, onTaken: () => void = () => {}): Promise<void> {
    const visit = (record: ShownRecord): boolean => {
      if (this.#stop.isStopped) return false;
      if (this.#matches === undefined || this.#matches(record)) this.print(record);
      return this.count < this.#maxRecords && !this.#output.isAhead;
    };
    const poll = async (): Promise<void> => {
      await source.poll(SHORT_POLL_MS, visit);
      this.flush();
      await this.#output.catchUp(onTaken);
    };
    while (!this.isStopped && this.count < this.#maxRecords && !source.isAtEnd()) await this.unlessStopped(poll());
  }

  print(record: ShownRecord): void {
    this.#printer.print(record, this.#output.buffer);
    this.count++;
  }

  flush(): void {
    this.#output.buffer.flush();
  }
}
