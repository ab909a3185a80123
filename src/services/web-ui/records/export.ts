import type { Query } from '../../../admin/inspect/search/query.ts';
import { recordToJson } from '../../../client/record-json.ts';
import { TimeSlicer } from '../../../common/base/async/time-slicer.ts';
import type { Clock } from '../../../common/base/clock.ts';
import * as batch from '../../../common/records/record-batch.ts';
import { RecordCursor } from '../../../common/records/record-cursor.ts';
import type { Download } from '../../../http/route.ts';
import { LogRecord } from './log-record.ts';
import type { ScanRange } from './ranges.ts';
import type { LazyDecoder } from './schema-decoding.ts';

const READ_BYTES = 256 * 1024;
const FLUSH_THRESHOLD_CHARS = 64 * 1024;

/** Writes all records that match a query as lines of JSON, each partition from its first to its last record. */
export async function exportRecords(
  ranges: readonly ScanRange[],
  query: Query,
  decoder: LazyDecoder,
  clock: Clock,
  file: Download,
): Promise<void> {
  const timeSlicer = new TimeSlicer(clock);
  let lines = '';
  for await (const record of recordsOf(ranges, timeSlicer)) {
    if (!query.isEmpty) {
      await record.decode(decoder);
      if (!query.matches(record)) continue;
    }
    lines += `${recordToJson(record)}\n`;
    if (lines.length < FLUSH_THRESHOLD_CHARS) continue;
    if (!(await file.write(lines))) return;
    lines = '';
  }
  await file.write(lines);
}

async function* recordsOf(ranges: readonly ScanRange[], timeSlicer: TimeSlicer): AsyncGenerator<LogRecord> {
  const cursor = new RecordCursor();
  for (const { log, from, end } of ranges) {
    for (let offset = from; offset < end; ) {
      const bytes = await log.read(offset, READ_BYTES);
      let next = offset;
      for (const start of batch.batchesIn(bytes)) {
        const isControl = batch.isControl(bytes, start);
        cursor.open(bytes, start);
        while (!isControl && cursor.next()) {
          if (cursor.offset >= offset && cursor.offset < end) yield new LogRecord(log.topic, log.partition, cursor);
          if (timeSlicer.shouldYield) await timeSlicer.yieldToEventLoop();
        }
        next = batch.lastOffset(bytes, start) + 1;
      }
      if (next <= offset) break;
      offset = next;
    }
  }
}
