import { type DamagedOffsets, damagedText } from '../../../admin/inspect/damaged-offsets.ts';
import type { Query } from '../../../admin/inspect/search/query.ts';
import { recordToJson } from '../../../client/record-json.ts';
import { TimeSlicer } from '../../../common/base/async/time-slicer.ts';
import type { Clock } from '../../../common/base/clock.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import * as batch from '../../../common/records/record-batch.ts';
import { RecordCursor } from '../../../common/records/record-cursor.ts';
import type { Download } from '../../../http/route.ts';
import { LogRecord } from './log-record.ts';
import type { ScanRange } from './ranges.ts';
import { readRange } from './read-range.ts';
import type { LazyDecoder } from './schema-decoding.ts';

const FLUSH_THRESHOLD_CHARS = 64 * 1024;

/** Writes all records that match a query as lines of JSON, each partition from its first to its last record. */
export async function exportRecords(
  ranges: readonly ScanRange[],
  query: Query,
  decoder: LazyDecoder,
  clock: Clock,
  file: Download,
  skipsDamage: boolean,
): Promise<void> {
  const timeSlicer = new TimeSlicer(clock);
  const damaged: DamagedOffsets[] = [];
  let lines = '';
  for await (const record of recordsOf(ranges, timeSlicer, (range) => damaged.push(range))) {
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
  // The format has no place for a warning, and an incomplete file must not look complete.
  if (damaged.length > 0 && !skipsDamage)
    throw new KafkaError('CORRUPT_MESSAGE', `the export lacks ${damagedText(damaged)}`);
}

async function* recordsOf(
  ranges: readonly ScanRange[],
  timeSlicer: TimeSlicer,
  onDamage: (range: DamagedOffsets) => void,
): AsyncGenerator<LogRecord> {
  const cursor = new RecordCursor();
  for (const range of ranges) {
    const { log, from, end } = range;
    for await (const bytes of readRange(range, onDamage)) {
      for (const start of batch.batchesIn(bytes)) {
        if (batch.isControl(bytes, start)) continue;
        cursor.open(bytes, start);
        while (cursor.next()) {
          if (cursor.offset >= from && cursor.offset < end) yield new LogRecord(log.topic, log.partition, cursor);
          if (timeSlicer.shouldYield) await timeSlicer.yieldToEventLoop();
        }
      }
    }
  }
}
