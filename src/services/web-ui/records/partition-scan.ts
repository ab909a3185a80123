import type { Query } from '../../../admin/inspect/search/query.ts';
import type { TimeSlicer } from '../../../common/base/async/time-slicer.ts';
import { messageOf } from '../../../common/base/errors.ts';
import { nameOfPartition } from '../../../common/base/topic-partition.ts';
import * as batch from '../../../common/records/record-batch.ts';
import { RecordCursor } from '../../../common/records/record-cursor.ts';
import type { Direction, RecordSummary } from '../api.ts';
import { LogRecord } from './log-record.ts';
import type { ReadableLog } from './logs.ts';
import type { ScanRange } from './ranges.ts';
import type { LazyDecoder } from './schema-decoding.ts';
import { withTransactionStates } from './transaction-states.ts';

const INITIAL_STEP_OFFSETS = 16;
const STEP_GROWTH = 4;
const MAX_STEP_MATCHES = 512;
const MAX_STEP_BYTES = 4 * 1024 * 1024;
const READ_BYTES_PER_OFFSET = 1024;
const MAX_READ_BYTES = 256 * 1024;
const RECORDS_PER_YIELD_CHECK = 32;
/** A batch of a hostile producer must not expand to more than this. */
const MAX_BATCH_BYTES = 32 * 1024 * 1024;

export interface ScanOptions {
  readonly query: Query;
  readonly direction: Direction;
  readonly decoder: LazyDecoder;
  readonly timeSlicer: TimeSlicer;
}

/** A range of offsets that was read. */
interface Step {
  readonly from: number;
  /** Lowered when the step reaches one of its limits. */
  end: number;
  readonly matches: RecordSummary[];
  sizeBytes: number;
  firstTimestampMs?: number;
  lastTimestampMs?: number;
}

/** Reads the matching records of one partition in offset order, or in reverse. It holds the summaries of one step at most. */
export class PartitionScan {
  readonly log: ReadableLog;
  hasStarted = false;
  hasReadRecords = false;
  /** The last read error. */
  error: string | undefined;
  #hasFailed = false;
  readonly #options: ScanOptions;
  readonly #isForward: boolean;
  /** The unread range. */
  #from: number;
  #end: number;
  #stepOffsets = INITIAL_STEP_OFFSETS;
  #unreadTimestampMs: number | undefined;
  /** The next one is last. */
  #matches: RecordSummary[] = [];

  constructor({ log, from, end }: ScanRange, options: ScanOptions) {
    this.log = log;
    this.#from = from;
    this.#end = end;
    this.#options = options;
    this.#isForward = options.direction === 'newer';
    this.#unreadTimestampMs = this.#isForward ? undefined : log.maxTimestampMs;
  }

  /** The timestamp of the next match, or an estimate while that is unread. */
  get timestampMs(): number | undefined {
    return this.#matches.at(-1)?.timestampMs ?? this.#unreadTimestampMs;
  }

  /** The boundary between the records that were taken and the others. */
  get position(): number {
    const next = this.#matches.at(-1)?.offset;
    if (this.#isForward) return next ?? this.#from;
    return next === undefined ? this.#end : next + 1;
  }

  get remaining(): number {
    return this.#isForward ? this.#end - this.position : this.position - this.#from;
  }

  get isFinished(): boolean {
    return this.#hasFailed || this.remaining === 0;
  }

  /** The next match; undefined when a {@link step} is needed first. */
  take(): RecordSummary | undefined {
    return this.#matches.pop();
  }

  /** Reads further. After a failed read the position stays, so that a later scan misses nothing. */
  async step(): Promise<void> {
    this.hasStarted = true;
    try {
      const step = await (this.#isForward ? this.#readForward() : this.#readBackward());
      this.hasReadRecords ||= step.sizeBytes > 0;
      const matches = await withTransactionStates(this.log, step.matches);
      this.#matches = this.#isForward ? matches.reverse() : matches;
      if (this.#isForward) this.#from = step.end;
      else this.#end = step.from;
      this.#unreadTimestampMs =
        (this.#isForward ? step.lastTimestampMs : step.firstTimestampMs) ?? this.#unreadTimestampMs;
      if (matches.length * STEP_GROWTH <= MAX_STEP_MATCHES && step.sizeBytes * STEP_GROWTH <= MAX_STEP_BYTES)
        this.#stepOffsets *= STEP_GROWTH;
    } catch (error) {
      this.#hasFailed = true;
      this.error = `Cannot read ${nameOfPartition(this.log)}: ${messageOf(error)}`;
    }
  }

  #readForward(): Promise<Step> {
    return this.#read(this.#from, Math.min(this.#end, this.#from + this.#stepOffsets));
  }

  // Logs can only be read forwards, so a step that stops short of the position is repeated with fewer offsets.
  async #readBackward(): Promise<Step> {
    for (;;) {
      const step = await this.#read(Math.max(this.#from, this.#end - this.#stepOffsets), this.#end);
      if (step.end === this.#end) return step;
      this.#stepOffsets = Math.ceil((this.#end - step.from) / STEP_GROWTH);
    }
  }

  async #read(from: number, end: number): Promise<Step> {
    const { query, timeSlicer } = this.#options;
    const step: Step = { from, end, matches: [], sizeBytes: 0 };
    const cursor = new RecordCursor();
    for (let at = Math.max(from, this.log.startOffset); at < step.end && !timeSlicer.isStopped; ) {
      const bytes = await this.log.read(at, Math.min(MAX_READ_BYTES, (end - at) * READ_BYTES_PER_OFFSET));
      let next = at;
      for (const start of batch.batchesIn(bytes)) {
        next = batch.lastOffset(bytes, start) + 1;
        if (batch.baseOffset(bytes, start) >= step.end) break;
        if (timeSlicer.shouldYield) await timeSlicer.yieldToEventLoop();
        if (!batch.isControl(bytes, start) && batch.maxTimestamp(bytes, start) >= query.afterMs)
          await this.#readBatch(cursor, bytes, start, step);
      }
      // Compaction may have removed the last records.
      if (next <= at) break;
      at = Math.max(next, this.log.startOffset);
    }
    return step;
  }

  async #readBatch(cursor: RecordCursor, bytes: Buffer, start: number, step: Step): Promise<void> {
    const { query, decoder, timeSlicer } = this.#options;
    const producerId = batch.isTransactional(bytes, start) ? batch.exactProducerId(bytes, start) : undefined;
    try {
      cursor.open(bytes, start, MAX_BATCH_BYTES);
      for (let count = 1; cursor.next() && cursor.offset < step.end; count++) {
        if (cursor.offset < step.from) continue;
        if (step.matches.length >= MAX_STEP_MATCHES || step.sizeBytes >= MAX_STEP_BYTES) {
          step.end = cursor.offset;
          return;
        }
        step.sizeBytes += cursor.end - cursor.start;
        step.firstTimestampMs ??= cursor.timestamp;
        step.lastTimestampMs = cursor.timestamp;
        const record = new LogRecord(this.log.topic, this.log.partition, cursor);
        const decoded = record.decode(decoder);
        if (decoded !== undefined) await decoded;
        if (query.matches(record)) step.matches.push(record.summary(producerId));
        if (count % RECORDS_PER_YIELD_CHECK === 0 && timeSlicer.shouldYield) await timeSlicer.yieldToEventLoop();
      }
    } catch (error) {
      const offset = batch.baseOffset(bytes, start);
      this.error = `Skipped the batch at offset ${offset} of ${nameOfPartition(this.log)}: ${messageOf(error)}`;
    }
  }
}
