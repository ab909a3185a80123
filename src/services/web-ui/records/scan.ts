import { mergePartitions } from '../../../admin/inspect/record-order.ts';
import { nameOfPartition } from '../../../common/base/topic-partition.ts';
import type { RecordPage, RecordSummary } from '../api.ts';
import { PartitionScan, type ScanOptions } from './partition-scan.ts';
import { countOffsets, type ScanRange } from './ranges.ts';
import { readProblems } from './read-problems.ts';

/** These steps run even when the time budget is used up, which on a busy machine can happen at once. */
const MIN_STEPS = 4;
const MAX_CONCURRENT_READS = 8;

export interface PageOptions extends ScanOptions {
  readonly limit: number;
  /** After this time the page ends with fewer records, or none. */
  readonly budgetMs: number;
}

/**
 * Reads one page of matching records from one end of the ranges. Partitions are merged by arrival time, and each stays
 * in offset order. So one offset per partition says exactly where a page ends, and no state is kept between pages.
 */
export async function readPage(ranges: readonly ScanRange[], options: PageOptions): Promise<RecordPage> {
  const { clock, direction, limit, timeSlicer } = options;
  const deadlineMs = clock.monotonicMs() + options.budgetMs;
  const nonEmpty = ranges.filter(({ from, end }) => from < end);
  const scans = nonEmpty.map((range) => new PartitionScan(range, options, nonEmpty.length > 1));
  const unknown = scans.filter(({ arrivalMs }) => arrivalMs === undefined);
  for (let i = 0; i < unknown.length && !timeSlicer.isStopped; i += MAX_CONCURRENT_READS)
    await Promise.all(unknown.slice(i, i + MAX_CONCURRENT_READS).map((scan) => scan.step()));

  const records: RecordSummary[] = [];
  // Every page repeats the steps up to a partition's next record, so only later ones count as progress.
  let requiredSteps = MIN_STEPS + unknown.length;
  for (const scan of mergePartitions(scans, direction === 'older' ? 'newest' : 'oldest', (it) => it.isFinished)) {
    if (records.length >= limit || timeSlicer.isStopped) break;
    const record = scan.take();
    if (record !== undefined) records.push(record);
    else if (scan.hasReadRecords && requiredSteps-- <= 0 && clock.monotonicMs() > deadlineMs) break;
    else await scan.step();
  }

  const total = countOffsets(ranges);
  const started = scans.filter(({ hasStarted }) => hasStarted);
  return {
    records,
    offsets: Object.fromEntries(started.map((scan) => [nameOfPartition(scan), scan.position])),
    scanned: scans.reduce((rest, { remaining }) => rest - remaining, total),
    total,
    ...readProblems({
      damaged: scans.flatMap(({ damaged }) => damaged),
      readError: scans.find(({ error }) => error !== undefined)?.error,
    }),
  };
}
