import type { DamagedOffsets } from '../../../admin/inspect/damaged-offsets.ts';
import { Arrival, ArrivalEstimator, type MergeHead } from '../../../admin/inspect/record-order.ts';
import type { Query } from '../../../admin/inspect/search/query.ts';
import type { TimeSlicer } from '../../../common/base/async/time-slicer.ts';
import type { Clock } from '../../../common/base/clock.ts';
import { messageOf } from '../../../common/base/errors.ts';
import { nameOfPartition } from '../../../common/base/topic-partition.ts';
import * as batch from '../../../common/records/record-batch.ts';
import { RecordCursor } from '../../../common/records/record-cursor.ts';
import type { Direction, RecordSummary } from '../api.ts';
import { LogRecord } from './log-record.ts';
import type { ReadableLog } from './logs.ts';
import { Lookback } from './lookback.ts';
import type { ScanRange } from './ranges.ts';
import { MAX_BATCH_BYTES, readRange } from './read-range.ts';
import type { LazyDecoder } from './schema-decoding.ts';
import { withTransactionStates } from './transaction-states.ts';

const INITIAL_STEP_OFFSETS = 16;
const STEP_GROWTH = 4;
const MAX_STEP_MATCHES = 512;
const MAX_STEP_BYTES = 4 * 1024 * 1024;
const RECORDS_PER_YIELD_CHECK = 32;

export interface ScanOptions {
  readonly clock: Clock;
  readonly query: Query;
  readonly direction: Direction;
  readonly decoder: LazyDecoder;
  readonly timeSlicer: TimeSlicer;
}

/** A range of offsets that was read. */
interface Step extends ScanRange {
  /** Lowered when the step reaches one of its limits. */
  end: number;
  readonly matches: RecordSummary[];
  /** One for each match. */
  readonly arrivals: Arrival[];
  readonly estimator: ArrivalEstimator;
  sizeBytes: number;
  /** The first and the last record, whether they match or not. */
  first?: Arrival;
  last?: Arrival;
  /** The last record whose timestamp is not in the future. */
  lastPlausible?: Arrival;
}

/** Reads the matching records of one partition in offset order, or in reverse. It holds the summaries of one step at most. */
export class PartitionScan implements MergeHead {
  readonly topic: string;
  readonly partition: number;
  hasStarted = false;
  hasReadRecords = false;
  /** The error that has ended the scan. */
  error: string | undefined;
  readonly #damaged: DamagedOffsets[] = [];
  readonly #log: ReadableLog;
  readonly #options: ScanOptions;
  readonly #isForward: boolean;
  readonly #lookback: Lookback | undefined;
  /** The unread range. */
  #from: number;
  #end: number;
  #stepOffsets = INITIAL_STEP_OFFSETS;
  #unreadArrivalMs: number | undefined;
  /** The next one is last. */
  #matches: RecordSummary[] = [];
  #arrivals: Arrival[] = [];

  /** @param isMerged false for the only partition of a page, whose arrival times do not matter */
  constructor({ log, from, end }: ScanRange, options: ScanOptions, isMerged: boolean) {
    this.topic = log.topic;
    this.partition = log.partition;
    this.#log = log;
    this.#from = from;
    this.#end = end;
    this.#options = options;
    this.#isForward = options.direction === 'newer';
    this.#unreadArrivalMs = this.#isForward ? undefined : log.maxTimestampMs;
    this.#lookback = isMerged ? new Lookback(options.clock.nowMs(), options.timeSlicer) : undefined;
  }

  /** The arrival time of the next match, or an estimate while that is unread. */
  get arrivalMs(): number | undefined {
    return this.#arrivals.at(-1)?.arrivalMs ?? this.#unreadArrivalMs;
  }

  get depth(): number {
    return this.#log.endOffset - this.position;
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
    return this.error !== undefined || this.remaining === 0;
  }

  /** The damage that the position has passed. */
  get damaged(): DamagedOffsets[] {
    const { position } = this;
    return this.#damaged.filter(({ firstOffset, lastOffset }) =>
      this.#isForward ? firstOffset < position : lastOffset >= position,
    );
  }

  /** The next match; undefined when a {@link step} is needed first. */
  take(): RecordSummary | undefined {
    this.#arrivals.pop();
    return this.#matches.pop();
  }

  /** Reads further. After a failed read the position stays, so that a later scan misses nothing. */
  async step(): Promise<void> {
    this.hasStarted = true;
    try {
      const step = await (this.#isForward ? this.#readForward() : this.#readBackward());
      this.hasReadRecords ||= step.sizeBytes > 0;
      const matches = await withTransactionStates(this.#log, step.matches);
      if (this.#isForward) await this.#moveForward(step, matches);
      else await this.#moveBackward(step, matches);
      if (matches.length * STEP_GROWTH <= MAX_STEP_MATCHES && step.sizeBytes * STEP_GROWTH <= MAX_STEP_BYTES)
        this.#stepOffsets *= STEP_GROWTH;
    } catch (error) {
      this.error = `Cannot read ${nameOfPartition(this)}: ${messageOf(error)}`;
    }
  }

  async #moveForward(step: Step, matches: RecordSummary[]): Promise<void> {
    // A record from the future must not hold back those after it, so it is placed in one step with them.
    const last = step.end < this.#end ? (step.lastPlausible ?? step.last) : step.last;
    const end = last === undefined || last === step.last ? step.end : last.offset + 1;
    const arrivals = step.arrivals.filter(({ offset }) => offset < end);
    if (last !== undefined) {
      await this.#lookback?.raise([...arrivals, last], { log: step.log, from: step.log.startOffset, end: step.from });
      this.#unreadArrivalMs = last.arrivalMs;
      let laterMs = last.arrivalMs;
      for (const arrival of arrivals.reverse()) {
        laterMs = Math.min(laterMs, arrival.arrivalMs);
        arrival.arrivalMs = laterMs;
      }
    }
    this.#from = end;
    this.#matches = matches.slice(0, arrivals.length).reverse();
    this.#arrivals = arrivals;
  }

  async #moveBackward({ log, from, first, arrivals }: Step, matches: RecordSummary[]): Promise<void> {
    if (first !== undefined) {
      await this.#lookback?.raise([first, ...arrivals], { log, from: this.#from, end: from });
      // The estimate saves a search from scanning a partition without matches to its start.
      this.#unreadArrivalMs = first.offset === matches[0]?.offset ? undefined : first.arrivalMs;
    }
    this.#end = from;
    this.#matches = matches;
    this.#arrivals = arrivals;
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
    const { clock, query, timeSlicer } = this.#options;
    const estimator = new ArrivalEstimator(clock.nowMs());
    const step: Step = { log: this.#log, from, end, matches: [], arrivals: [], estimator, sizeBytes: 0 };
    const cursor = new RecordCursor();
    for await (const bytes of readRange(step, (range) => this.#damaged.push(range))) {
      for (const start of batch.batchesIn(bytes)) {
        if (batch.baseOffset(bytes, start) >= step.end) break;
        if (timeSlicer.shouldYield) await timeSlicer.yieldToEventLoop();
        if (!batch.isControl(bytes, start) && batch.maxTimestamp(bytes, start) >= query.afterMs)
          await this.#readBatch(cursor, bytes, start, step);
      }
      if (timeSlicer.isStopped) break;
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
        step.estimator.add(cursor.offset, cursor.timestamp);
        const arrival = step.estimator.estimate(new Arrival(cursor.offset, cursor.timestamp));
        step.first ??= arrival;
        step.last = arrival;
        if (!step.estimator.isFuture(cursor.timestamp)) step.lastPlausible = arrival;
        const record = new LogRecord(this.topic, this.partition, cursor);
        const decoded = record.decode(decoder);
        if (decoded !== undefined) await decoded;
        if (query.matches(record)) {
          step.matches.push(record.summary(producerId, query.fields));
          step.arrivals.push(arrival);
        }
        if (count % RECORDS_PER_YIELD_CHECK === 0 && timeSlicer.shouldYield) await timeSlicer.yieldToEventLoop();
      }
    } catch (error) {
      const [firstOffset, lastOffset] = [batch.baseOffset(bytes, start), batch.lastOffset(bytes, start)];
      const cause = messageOf(error);
      this.#damaged.push({ topic: this.topic, partition: this.partition, firstOffset, lastOffset, cause });
    }
  }
}
