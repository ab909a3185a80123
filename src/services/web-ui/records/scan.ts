import type { Clock } from '../../../common/base/clock.ts';
import { comparePartitions, nameOfPartition } from '../../../common/base/topic-partition.ts';
import type { RecordPage, RecordSummary } from '../api.ts';
import { PartitionScan, type ScanOptions } from './partition-scan.ts';
import { countOffsets, type ScanRange } from './ranges.ts';

/** These steps run even when the time budget is used up, which on a busy machine can happen at once. */
const MIN_STEPS = 4;
const MAX_CONCURRENT_READS = 8;

export interface PageOptions extends ScanOptions {
  readonly clock: Clock;
  readonly limit: number;
  /** After this time the page ends with fewer records, or none. */
  readonly budgetMs: number;
}

/**
 * Reads one page of matching records from one end of the ranges. Partitions are merged by timestamp, but each stays in
 * offset order. So one offset per partition says exactly where a page ends, and no state is kept between pages.
 */
export async function readPage(ranges: readonly ScanRange[], options: PageOptions): Promise<RecordPage> {
  const { clock, direction, limit, timeSlicer } = options;
  const deadlineMs = clock.monotonicMs() + options.budgetMs;
  const scans = ranges.filter(({ from, end }) => from < end).map((range) => new PartitionScan(range, options));
  const unknown = scans.filter(({ timestampMs }) => timestampMs === undefined);
  for (let i = 0; i < unknown.length && !timeSlicer.isStopped; i += MAX_CONCURRENT_READS)
    await Promise.all(unknown.slice(i, i + MAX_CONCURRENT_READS).map((scan) => scan.step()));

  const sign = direction === 'older' ? 1 : -1;
  const priorityOf = ({ timestampMs }: PartitionScan): number =>
    timestampMs === undefined ? Number.MAX_VALUE : sign * timestampMs;
  const compare = (a: PartitionScan, b: PartitionScan): number =>
    priorityOf(a) - priorityOf(b) || sign * comparePartitions(a.log, b.log);
  const queue = scans.filter(({ isFinished }) => !isFinished).sort(compare);
  const records: RecordSummary[] = [];
  // Every page repeats the steps up to a partition's next record, so only later ones count as progress.
  let requiredSteps = MIN_STEPS + unknown.length;
  for (let scan = queue.pop(); scan && records.length < limit && !timeSlicer.isStopped; scan = queue.pop()) {
    const record = scan.take();
    if (record !== undefined) records.push(record);
    else if (scan.hasReadRecords && requiredSteps-- <= 0 && clock.monotonicMs() > deadlineMs) break;
    else await scan.step();
    if (!scan.isFinished) insertSorted(queue, scan, compare);
  }

  const total = countOffsets(ranges);
  const started = scans.filter(({ hasStarted }) => hasStarted);
  return {
    records,
    offsets: Object.fromEntries(started.map(({ log, position }) => [nameOfPartition(log), position])),
    scanned: scans.reduce((rest, { remaining }) => rest - remaining, total),
    total,
    error: scans.find(({ error }) => error !== undefined)?.error,
  };
}

function insertSorted<T>(items: T[], item: T, compare: (a: T, b: T) => number): void {
  let low = 0;
  for (let high = items.length; low < high; ) {
    const middle = (low + high) >> 1;
    if (compare(items[middle] ?? item, item) < 0) low = middle + 1;
    else high = middle;
  }
  items.splice(low, 0, item);
}
