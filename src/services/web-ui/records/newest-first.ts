import type { Query } from '../../../admin/inspect/search/query.ts';
import type { TimeSlicer } from '../../../common/base/async/time-slicer.ts';
import * as batch from '../../../common/records/record-batch.ts';
import { RecordCursor } from '../../../common/records/record-cursor.ts';
import type { RecordSummary } from '../api.ts';
import { LogRecord } from './log-record.ts';
import type { ReadableLog } from './logs.ts';
import type { LazyDecoder } from './schema-decoding.ts';
import { summariesOf } from './transaction-states.ts';

/** An offset range of a log; `end` is exclusive. */
export interface ScanRange {
  readonly log: ReadableLog;
  readonly from: number;
  readonly end: number;
  /** No record is newer than this, as far as it is known. */
  readonly maxTimestampMs?: number;
}

/** The number of matching records that one step keeps. What is older is read again when it is needed. */
const MAX_MATCHES_PER_STEP = 100;
/**
 * These steps run even when the time budget is used up, which on a busy machine can happen before anything was read.
 */
const MIN_STEPS = 4;
const INITIAL_STEP_OFFSETS = 50;
const MAX_STEP_OFFSETS = 200_000;
const READ_BYTES = 256 * 1024;
/** Steps grow until they read about this much. */
const STEP_BYTES = 1024 * 1024;
/** A batch of a hostile producer must not expand to more than this. */
const MAX_BATCH_BYTES = 32 * 1024 * 1024;
const MAX_CONCURRENT_PROBES = 50;
const RECORDS_PER_YIELD_CHECK = 32;

/** The progress of the backward scan of one partition. */
class PartitionScan {
  readonly log: ReadableLog;
  readonly from: number;
  /** Records from this offset on were read. */
  unreadEndOffset: number;
  /** The time of the newest unread record; undefined when it is not known yet. */
  unreadMaxTimestampMs: number | undefined;
  /** The number of offsets to read in the next step. */
  step = INITIAL_STEP_OFFSETS;
  /** The matching records that were read and not returned, newest last. */
  matches: RecordSummary[] = [];

  constructor({ log, from, end, maxTimestampMs }: ScanRange) {
    this.log = log;
    this.from = from;
    this.unreadEndOffset = end;
    this.unreadMaxTimestampMs = maxTimestampMs;
  }

  /** The time of the newest record that was not returned. */
  get maxTimestampMs(): number {
    return this.matches.at(-1)?.timestampMs ?? this.unreadMaxTimestampMs ?? 0;
  }

  get isFinished(): boolean {
    return this.matches.length === 0 && this.unreadEndOffset <= this.from;
  }

  async loadMaxTimestamp(): Promise<void> {
    try {
      this.unreadMaxTimestampMs = this.log.maxTimestampMs;
      if (this.unreadMaxTimestampMs !== undefined) return;
      const bytes = await this.log.read(this.unreadEndOffset - 1, 1);
      this.unreadMaxTimestampMs = bytes.length === 0 ? 0 : batch.maxTimestamp(bytes, 0);
    } catch {
      this.unreadMaxTimestampMs = 0;
    }
  }
}

export interface ScanOptions {
  readonly query: Query;
  readonly decoder: LazyDecoder;
}

/**
 * Finds the newest records that match a query, in the order of time, over many partitions. Logs can only be read forwards, so each
 * partition is read in steps from its end to its start. Work can stop at any time and continue later.
 */
export class NewestFirstScan {
  readonly total: number;
  readonly #options: ScanOptions;
  readonly #cursor = new RecordCursor();
  /** A max-heap by `maxTimestampMs`. */
  readonly #heap: PartitionScan[];
  #scanned = 0;
  #hasMaxTimestamps = false;

  constructor(ranges: readonly ScanRange[], options: ScanOptions) {
    this.#options = options;
    this.#heap = ranges.filter(({ from, end }) => from < end).map((range) => new PartitionScan(range));
    this.total = this.#heap.reduce((sum, { from, unreadEndOffset }) => sum + unreadEndOffset - from, 0);
  }

  /** The number of records that were compared with the query. */
  get scanned(): number {
    return this.#scanned;
  }

  get isFinished(): boolean {
    return this.#heap.length === 0;
  }

  /**
   * Returns the next matching records, newest first: `limit` of them, or fewer when there are no more, when `isOverBudget` says so,
   * or when the work was stopped.
   */
  async next(limit: number, timeSlicer: TimeSlicer, isOverBudget: () => boolean): Promise<RecordSummary[]> {
    const records: RecordSummary[] = [];
    await this.#loadMaxTimestamps(timeSlicer);
    for (let steps = 0; records.length < limit && !timeSlicer.isStopped; ) {
      const scan = this.#heap[0];
      if (scan === undefined) break;
      const record = scan.matches.pop();
      if (record !== undefined) records.push(record);
      else if (steps++ >= MIN_STEPS && isOverBudget()) break;
      else await this.#step(scan, timeSlicer);
      if (scan.isFinished) this.#removeFirst();
      else this.#siftDown(0);
      if (timeSlicer.shouldYield) await timeSlicer.yieldToEventLoop();
    }
    return records;
  }

  /** Returns records that were found already, newest first, although others may be newer. */
  drainMatches(): RecordSummary[] {
    const found = this.#heap.flatMap((scan) => scan.matches.splice(0).reverse());
    return found.sort((a, b) => b.timestampMs - a.timestampMs);
  }

  #removeFirst(): void {
    const last = this.#heap.pop();
    if (last === undefined || this.#heap.length === 0) return;
    this.#heap[0] = last;
    this.#siftDown(0);
  }

  #siftDown(from: number): void {
    const heap = this.#heap;
    const scan = heap[from];
    if (scan === undefined) return;
    let at = from;
    for (;;) {
      const left = heap[2 * at + 1];
      const right = heap[2 * at + 2];
      const isRight = left !== undefined && right !== undefined && right.maxTimestampMs > left.maxTimestampMs;
      const newer = isRight ? right : left;
      if (newer === undefined || newer.maxTimestampMs <= scan.maxTimestampMs) break;
      heap[at] = newer;
      at = 2 * at + (isRight ? 2 : 1);
    }
    heap[at] = scan;
  }

  async #loadMaxTimestamps(timeSlicer: TimeSlicer): Promise<void> {
    if (this.#hasMaxTimestamps) return;
    this.#hasMaxTimestamps = true;
    const unknown = this.#heap.filter(({ unreadMaxTimestampMs }) => unreadMaxTimestampMs === undefined);
    for (let i = 0; i < unknown.length && !timeSlicer.isStopped; i += MAX_CONCURRENT_PROBES) {
      if (timeSlicer.shouldYield) await timeSlicer.yieldToEventLoop();
      await Promise.all(unknown.slice(i, i + MAX_CONCURRENT_PROBES).map((scan) => scan.loadMaxTimestamp()));
    }
    for (let i = this.#heap.length >> 1; i >= 0; i--) this.#siftDown(i);
  }

  async #step(scan: PartitionScan, timeSlicer: TimeSlicer): Promise<void> {
    const from = Math.max(scan.from, scan.unreadEndOffset - scan.step);
    const before = scan.unreadEndOffset;
    try {
      const step = await this.#readStep(scan, from, timeSlicer);
      if (timeSlicer.isStopped) return;
      scan.unreadEndOffset = step.from;
      scan.unreadMaxTimestampMs = Math.min(scan.unreadMaxTimestampMs ?? Number.POSITIVE_INFINITY, step.oldestMs);
      if (step.records.length < MAX_MATCHES_PER_STEP / 2 && step.sizeBytes < STEP_BYTES)
        scan.step = Math.min(MAX_STEP_OFFSETS, scan.step * 4);
      for (const record of step.records) await record.decode(this.#options.decoder);
      scan.matches = await summariesOf(scan.log, step.records);
    } catch {
      // The partition was deleted, has lost its leader, or is corrupt here. The scan skips this range.
      scan.unreadEndOffset = from;
    }
    this.#scanned += before - scan.unreadEndOffset;
  }

  /** Reads the records from `from` to those that were read before, and compares them with the query. */
  async #readStep(scan: PartitionScan, from: number, timeSlicer: TimeSlicer) {
    const { log, unreadEndOffset } = scan;
    const matches: LogRecord[] = [];
    // Whole batches are read, so that a step never ends within one and no batch is read twice.
    const step = { records: matches, from, oldestMs: Number.POSITIVE_INFINITY, sizeBytes: 0 };
    for (let at = from; at < unreadEndOffset && !timeSlicer.isStopped; ) {
      const read = log.read(at, READ_BYTES);
      const bytes = read instanceof Promise ? await read : read;
      step.sizeBytes += bytes.length;
      let next = at;
      for (const start of batch.batchesIn(bytes)) {
        if (next === from) step.from = Math.max(scan.from, Math.min(from, batch.baseOffset(bytes, start)));
        next = batch.lastOffset(bytes, start) + 1;
        step.oldestMs = Math.min(step.oldestMs, batch.baseTimestamp(bytes, start));
        if (batch.isControl(bytes, start) || batch.maxTimestamp(bytes, start) < this.#options.query.afterMs) continue;
        await this.#readBatch(bytes, start, { log, from: step.from, end: unreadEndOffset }, matches, timeSlicer);
      }
      // Compaction may have removed the last records.
      if (next <= at) break;
      at = next;
    }
    if (matches.length > MAX_MATCHES_PER_STEP) {
      matches.splice(0, matches.length - MAX_MATCHES_PER_STEP);
      step.from = matches[0]?.offset ?? step.from;
      step.oldestMs = matches[0]?.timestampMs ?? step.oldestMs;
    }
    return step;
  }

  async #readBatch(
    bytes: Buffer,
    start: number,
    { log, from, end }: ScanRange,
    matches: LogRecord[],
    timeSlicer: TimeSlicer,
  ): Promise<void> {
    const { query, decoder } = this.#options;
    const cursor = this.#cursor;
    cursor.open(bytes, start, MAX_BATCH_BYTES);
    for (let count = 1; cursor.next(); count++) {
      if (count % RECORDS_PER_YIELD_CHECK === 0 && timeSlicer.shouldYield) {
        await timeSlicer.yieldToEventLoop();
        if (timeSlicer.isStopped) return;
      }
      if (cursor.offset < from || cursor.offset >= end) continue;
      const record = new LogRecord(log.topic, log.partition, cursor);
      if (!query.isEmpty) {
        const decoded = record.decode(decoder);
        if (decoded !== undefined) await decoded;
        if (!query.matches(record)) continue;
      }
      if (batch.isTransactional(bytes, start)) record.transactionalProducerId = batch.exactProducerId(bytes, start);
      matches.push(record);
      // The extra record signals that older ones were dropped.
      if (matches.length > 4 * MAX_MATCHES_PER_STEP) matches.splice(0, matches.length - MAX_MATCHES_PER_STEP - 1);
    }
  }
}
