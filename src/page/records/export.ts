import type { Clock } from '../../base/clock.ts';
import { Slices } from '../../base/waiting/slices.ts';
import { recordToJson } from '../../client/record-json.ts';
import type { Download } from '../../http/answer.ts';
import type { Query } from '../../inspect/search/query.ts';
import * as batch from '../../records/record-batch.ts';
import { RecordCursor } from '../../records/record-cursor.ts';
import { LogRecord } from './log-record.ts';
import type { LogRange } from './newest-first.ts';
import type { Decoding } from './schema-decoding.ts';

const READ_BYTES = 256 * 1024;
const WRITE_CHARACTERS = 64 * 1024;

/** Writes all records that match a query as lines of JSON, each partition from its first to its last record. */
export async function exportRecords(
  ranges: readonly LogRange[],
  query: Query,
  decoding: Decoding,
  clock: Clock,
  file: Download,
): Promise<void> {
  const slices = new Slices(clock);
  let lines = '';
  for await (const record of recordsOf(ranges, slices)) {
    if (!query.isEmpty) {
      await record.decode(decoding);
      if (!query.matches(record)) continue;
    }
    lines += `${recordToJson(record)}\n`;
    if (lines.length < WRITE_CHARACTERS) continue;
    if (!(await file.write(lines))) return;
    lines = '';
  }
  await file.write(lines);
}

async function* recordsOf(ranges: readonly LogRange[], slices: Slices): AsyncGenerator<LogRecord> {
  const cursor = new RecordCursor();
  for (const { log, from, end } of ranges) {
    for (let at = from; at < end; ) {
      const bytes = await log.read(at, READ_BYTES);
      let next = at;
      for (const start of batch.batchesIn(bytes)) {
        const isControl = batch.isControl(bytes, start);
        cursor.open(bytes, start);
        while (!isControl && cursor.next()) {
          if (cursor.offset >= at && cursor.offset < end) yield new LogRecord(log.topic, log.partition, cursor);
          if (slices.isOver) await slices.rest();
        }
        next = batch.lastOffset(bytes, start) + 1;
      }
      if (next <= at) break;
      at = next;
    }
  }
}
