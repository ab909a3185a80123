import type { Slices } from '../../base/waiting/slices.ts';
import type { Query } from '../../inspect/search/query.ts';
import * as batch from '../../records/record-batch.ts';
import { RecordCursor } from '../../records/record-cursor.ts';
import type { RecordSummary } from '../api.ts';
import { LogRecord } from './log-record.ts';
import type { ReadableLog } from './logs.ts';
import type { Decoding } from './schema-decoding.ts';
import { summariesOf } from './transaction-states.ts';

/** An offset range of a log; `end` is exclusive. */
export interface LogRange {
  readonly log: ReadableLog;
  readonly from: number;
  readonly end: number;
  /** No record is newer than this, as far as it is known. */
  readonly newestMs?: number;
}

/** The number of matching records that one step keeps. What is older is read again when it is needed. */
const MAX_KEPT = 100;
/**
 * These steps run even when the time budget is used up, which on a busy machine can happen before anything was read.
 */
const MIN_STEPS = 4;
const FIRST_STEP = 50;
const MAX_STEP = 200_000;
const READ_BYTES = 256 * 1024;
/** Steps grow until they read about this much. */
const STEP_BYTES = 1024 * 1024;
/** A batch of a hostile producer must not expand to more than this. */
const MAX_BATCH_BYTES = 32 * 1024 * 1024;
const PROBES_AT_ONCE = 50;
const RECORDS_A_CLOCK_READING = 32;

/** The progress of the backward scan of one partition. */
class Tail {
  readonly log: ReadableLog;
  readonly from: number;
  /** Records from this offset on were read. */
  unreadTo: number;
  /** The time of the newest unread record; undefined when it is not known yet. */
  unreadMs: number | undefined;
  /** The number of offsets to read in the next step. */
  step = FIRST_STEP;
  /** The matching records that were read and not returned, newest last. */
  found: RecordSummary[] = [];

  constructor({ log, from, end, newestMs }: LogRange) {
    this.log = log;
    this.from = from;
    this.unreadTo = end;
    this.unreadMs = newestMs;
  }

  /** The time of the newest record that was not returned. */
  get newestMs(): number {
    return this.found.at(-1)?.timestampMs ?? this.unreadMs ?? 0;
  }

  get isFinished(): boolean {
    return this.found.length === 0 && this.unreadTo <= this.from;
  }

  /** Looks for the time of the newest record. */
  async findTime(): Promise<void> {
    try {
      this.unreadMs = this.log.newestMs;
      if (this.unreadMs !== undefined) return;
      const bytes = await this.log.read(this.unreadTo - 1, 1);
      this.unreadMs = bytes.length === 0 ? 0 : batch.maxTimestamp(bytes, 0);
    } catch {
      this.unreadMs = 0;
    }
  }
}

export interface ScanOptions {
  readonly query: Query;
  readonly decoding: Decoding;
}

/**
 * Finds the newest records that match a query, in the order of time, over many partitions. Logs can only be read forwards, so each
 * partition is read in steps from its end to its start. Work can stop at any time and continue later.
 */
export class NewestFirst {
  readonly total: number;
  readonly #options: ScanOptions;
  readonly #cursor = new RecordCursor();
  /** A max-heap by `newestMs`. */
  readonly #tails: Tail[];
  #scanned = 0;
  #hasTimes = false;

  constructor(ranges: readonly LogRange[], options: ScanOptions) {
    this.#options = options;
    this.#tails = ranges.filter(({ from, end }) => from < end).map((range) => new Tail(range));
    this.total = this.#tails.reduce((sum, { from, unreadTo }) => sum + unreadTo - from, 0);
  }

  /** The number of records that were compared with the query. */
  get scanned(): number {
    return this.#scanned;
  }

  get isFinished(): boolean {
    return this.#tails.length === 0;
  }

  /**
   * Returns the next matching records, newest first: `limit` of them, or fewer when there are no more, when `isTimeOver` says so,
   * or when the work was stopped.
   */
  async next(limit: number, slices: Slices, isTimeOver: () => boolean): Promise<RecordSummary[]> {
    const records: RecordSummary[] = [];
    await this.#findTimes(slices);
    for (let steps = 0; records.length < limit && !slices.isStopped; ) {
      const tail = this.#tails[0];
      if (tail === undefined) break;
      const record = tail.found.pop();
      if (record !== undefined) records.push(record);
      else if (steps++ >= MIN_STEPS && isTimeOver()) break;
      else await this.#step(tail, slices);
      if (tail.isFinished) this.#removeFirst();
      else this.#sink(0);
      if (slices.isOver) await slices.rest();
    }
    return records;
  }

  /** Returns records that were found already, newest first, although others may be newer. */
  takeFound(): RecordSummary[] {
    const found = this.#tails.flatMap((tail) => tail.found.splice(0).reverse());
    return found.sort((a, b) => b.timestampMs - a.timestampMs);
  }

  #removeFirst(): void {
    const last = this.#tails.pop();
    if (last === undefined || this.#tails.length === 0) return;
    this.#tails[0] = last;
    this.#sink(0);
  }

  #sink(from: number): void {
    const tails = this.#tails;
    const tail = tails[from];
    if (tail === undefined) return;
    let at = from;
    for (;;) {
      const left = tails[2 * at + 1];
      const right = tails[2 * at + 2];
      const isRight = left !== undefined && right !== undefined && right.newestMs > left.newestMs;
      const newer = isRight ? right : left;
      if (newer === undefined || newer.newestMs <= tail.newestMs) break;
      tails[at] = newer;
      at = 2 * at + (isRight ? 2 : 1);
    }
    tails[at] = tail;
  }

  async #findTimes(slices: Slices): Promise<void> {
    if (this.#hasTimes) return;
    this.#hasTimes = true;
    const unknown = this.#tails.filter(({ unreadMs }) => unreadMs === undefined);
    for (let i = 0; i < unknown.length && !slices.isStopped; i += PROBES_AT_ONCE) {
      if (slices.isOver) await slices.rest();
      await Promise.all(unknown.slice(i, i + PROBES_AT_ONCE).map((tail) => tail.findTime()));
    }
    for (let i = this.#tails.length >> 1; i >= 0; i--) this.#sink(i);
  }

  async #step(tail: Tail, slices: Slices): Promise<void> {
    const from = Math.max(tail.from, tail.unreadTo - tail.step);
    const before = tail.unreadTo;
    try {
      const step = await this.#readStep(tail, from, slices);
      if (slices.isStopped) return;
      tail.unreadTo = step.from;
      tail.unreadMs = Math.min(tail.unreadMs ?? Number.POSITIVE_INFINITY, step.oldestMs);
      if (step.records.length < MAX_KEPT / 2 && step.sizeBytes < STEP_BYTES)
        tail.step = Math.min(MAX_STEP, tail.step * 4);
      for (const record of step.records) await record.decode(this.#options.decoding);
      tail.found = await summariesOf(tail.log, step.records);
    } catch {
      // The partition was deleted, has lost its leader, or is damaged here. The search goes on with the rest.
      tail.unreadTo = from;
    }
    this.#scanned += before - tail.unreadTo;
  }

  /** Reads the records from `from` to those that were read before, and compares them with the query. */
  async #readStep(tail: Tail, from: number, slices: Slices) {
    const { log, unreadTo } = tail;
    const kept: LogRecord[] = [];
    // Whole batches are read, so that a step never ends within one and no batch is read twice.
    const step = { records: kept, from, oldestMs: Number.POSITIVE_INFINITY, sizeBytes: 0 };
    for (let at = from; at < unreadTo && !slices.isStopped; ) {
      const read = log.read(at, READ_BYTES);
      const bytes = read instanceof Promise ? await read : read;
      step.sizeBytes += bytes.length;
      let next = at;
      for (const start of batch.batchesIn(bytes)) {
        if (next === from) step.from = Math.max(tail.from, Math.min(from, batch.baseOffset(bytes, start)));
        next = batch.lastOffset(bytes, start) + 1;
        step.oldestMs = Math.min(step.oldestMs, batch.baseTimestamp(bytes, start));
        if (batch.isControl(bytes, start) || batch.maxTimestamp(bytes, start) < this.#options.query.afterMs) continue;
        await this.#readBatch(bytes, start, { log, from: step.from, end: unreadTo }, kept, slices);
      }
      // Compaction may have removed the last records.
      if (next <= at) break;
      at = next;
    }
    if (kept.length > MAX_KEPT) {
      kept.splice(0, kept.length - MAX_KEPT);
      step.from = kept[0]?.offset ?? step.from;
      step.oldestMs = kept[0]?.timestampMs ?? step.oldestMs;
    }
    return step;
  }

  async #readBatch(
    bytes: Buffer,
    start: number,
    { log, from, end }: LogRange,
    kept: LogRecord[],
    slices: Slices,
  ): Promise<void> {
    const { query, decoding } = this.#options;
    const cursor = this.#cursor;
    cursor.open(bytes, start, MAX_BATCH_BYTES);
    for (let count = 1; cursor.next(); count++) {
      if (count % RECORDS_A_CLOCK_READING === 0 && slices.isOver) {
        await slices.rest();
        if (slices.isStopped) return;
      }
      if (cursor.offset < from || cursor.offset >= end) continue;
      const record = new LogRecord(log.topic, log.partition, cursor);
      if (!query.isEmpty) {
        const decoded = record.decode(decoding);
        if (decoded !== undefined) await decoded;
        if (!query.matches(record)) continue;
      }
      if (batch.isTransactional(bytes, start)) record.transactionalProducerId = batch.exactProducerId(bytes, start);
      kept.push(record);
      // The extra record signals that older ones were dropped.
      if (kept.length > 4 * MAX_KEPT) kept.splice(0, kept.length - MAX_KEPT - 1);
    }
  }
}
