/** Reads the rows of a list again: for other columns, or when the browser returns to it. */
import { groupBy } from '../../../common/base/get-or-insert.ts';
import { nameOfPartition } from '../../../common/base/topic-partition.ts';
import * as batch from '../../../common/records/record-batch.ts';
import { RecordCursor } from '../../../common/records/record-cursor.ts';
import type { RecordLocation, RecordSummary } from '../api.ts';
import { LogRecord } from './log-record.ts';
import type { ReadableLog } from './logs.ts';
import type { ScanOptions } from './partition-scan.ts';
import { MAX_BATCH_BYTES, readRange } from './read-range.ts';
import { withTransactionStates } from './transaction-states.ts';

/** Offsets that are at most this far apart are read as one range. */
const MAX_GAP_OFFSETS = 100;
const MAX_CONCURRENT_READS = 8;

type RowOptions = Pick<ScanOptions, 'query' | 'decoder' | 'timeSlicer'>;

/** Keeps the order, and leaves out the records that are gone or do not match. */
export async function readRows(
  logs: readonly ReadableLog[],
  locations: readonly RecordLocation[],
  options: RowOptions,
): Promise<RecordSummary[]> {
  const keyOf = (location: RecordLocation): string => `${nameOfPartition(location)}/${location.offset}`;
  const byPartition = groupBy(locations, nameOfPartition);
  const found = new Map<string, RecordSummary>();
  const queue = logs.values();
  const readQueued = async (): Promise<void> => {
    for (const log of queue) {
      const offsets = byPartition.get(nameOfPartition(log))?.map(({ offset }) => offset);
      if (offsets === undefined) continue;
      for (const row of await readOffsets(log, offsets, options)) found.set(keyOf(row), row);
    }
  };
  await Promise.all(Array.from({ length: MAX_CONCURRENT_READS }, readQueued));
  return locations.flatMap((location) => found.get(keyOf(location)) ?? []);
}

async function readOffsets(
  log: ReadableLog,
  offsets: readonly number[],
  options: RowOptions,
): Promise<RecordSummary[]> {
  const wanted = new Set(offsets.toSorted((a, b) => a - b));
  const rows: RecordSummary[] = [];
  const ranges: { readonly from: number; end: number }[] = [];
  for (const offset of wanted) {
    if (offset < log.startOffset || offset >= log.endOffset) continue;
    const last = ranges.at(-1);
    if (last !== undefined && offset - last.end < MAX_GAP_OFFSETS) last.end = offset + 1;
    else ranges.push({ from: offset, end: offset + 1 });
  }
  // One batch may span several ranges.
  let nextOffset = 0;
  for (const { from, end } of ranges) {
    for await (const bytes of readRange({ log, from: Math.max(from, nextOffset), end })) {
      if (options.timeSlicer.isStopped) return [];
      for (const start of batch.batchesIn(bytes)) {
        if (batch.baseOffset(bytes, start) >= end) break;
        nextOffset = batch.lastOffset(bytes, start) + 1;
        rows.push(...(await readBatch(log, bytes, start, wanted, options)));
      }
    }
  }
  return withTransactionStates(log, rows);
}

async function readBatch(
  log: ReadableLog,
  bytes: Buffer,
  start: number,
  wanted: ReadonlySet<number>,
  { query, decoder, timeSlicer }: RowOptions,
): Promise<RecordSummary[]> {
  const [first, last] = [batch.baseOffset(bytes, start), batch.lastOffset(bytes, start)];
  const isWanted = first === last ? wanted.has(first) : [...wanted].some((offset) => offset >= first && offset <= last);
  if (!isWanted || batch.isControl(bytes, start)) return [];
  const producerId = batch.isTransactional(bytes, start) ? batch.exactProducerId(bytes, start) : undefined;
  const rows: RecordSummary[] = [];
  const cursor = new RecordCursor();
  cursor.open(bytes, start, MAX_BATCH_BYTES);
  while (cursor.next()) {
    if (!wanted.has(cursor.offset) || cursor.offset < log.startOffset) continue;
    const record = new LogRecord(log.topic, log.partition, cursor);
    await record.decode(decoder);
    if (query.matches(record)) rows.push(record.summary(producerId, query.fields));
    if (timeSlicer.shouldYield) await timeSlicer.yieldToEventLoop();
  }
  return rows;
}
