import type { Random } from '../../../../src/common/base/random.ts';
import type { BatchBuilder } from '../../../../src/common/records/batch-builder.ts';
import { BATCH_HEADER_SIZE, batchSizeBytes } from '../../../../src/common/records/record-batch.ts';
import type { RecordCursor } from '../../../../src/common/records/record-cursor.ts';

const KEY_COUNT = 6;
const HOT_EACH = 4;
const TOMBSTONE_EACH = 3;
const DELETED_BY = 'deleted by';

/**
 * A record of a simulated producer. Its value is its origin, `producer:partition:sequence`. A tombstone has no value, and
 * has the origin in a header.
 */
export interface SimulatedRecord {
  readonly key: string;
  readonly origin: string;
  readonly isTombstone: boolean;
}

/**
 * Creates the record with this sequence number. A few keys are written all the time. Most are in use only for a while, so that
 * their last value or tombstone stays the last, and compaction must keep records of every age.
 */
export function newRecord(producer: string, partition: number, sequence: number, random: Random): SimulatedRecord {
  const origin = `${producer}:${partition}:${sequence}`;
  const key =
    random.int(HOT_EACH) === 0 ? `hot${random.int(KEY_COUNT)}` : `key${(sequence >> 2) + random.int(KEY_COUNT)}`;
  return { key, origin, isTombstone: random.int(TOMBSTONE_EACH) === 0 };
}

export function appendRecord(builder: BatchBuilder, timestamp: number, record: SimulatedRecord): void {
  const key = Buffer.from(record.key);
  const origin = Buffer.from(record.origin);
  if (record.isTombstone) builder.append(timestamp, key, null, [{ key: DELETED_BY, value: origin }]);
  else builder.append(timestamp, key, origin);
}

/** Describes a record in words. The text is the same for the record to send and for the record that was read. */
export function textOf({ key, origin, isTombstone }: SimulatedRecord): string {
  return isTombstone ? `${key} ${DELETED_BY} ${origin}` : `${key}=${origin}`;
}

/** The batches of a response, without a last one that is cut off. */
export function* wholeBatches(records: Buffer): Generator<Buffer> {
  for (let at = 0; at + BATCH_HEADER_SIZE <= records.length; at += batchSizeBytes(records, at)) {
    const end = at + batchSizeBytes(records, at);
    if (end <= records.length) yield records.subarray(at, end);
  }
}

/** The key of the record at a cursor. A null key gives the same text as an empty one. */
export function keyAt({ buffer, keyStart, keyLength }: RecordCursor): string {
  return buffer.toString('latin1', keyStart, keyStart + Math.max(0, keyLength));
}

/** Like {@link textOf}, for the record at a cursor. The record may come from any writer. */
export function textAt(cursor: RecordCursor): string {
  const { buffer, valueStart, valueLength } = cursor;
  const key = keyAt(cursor);
  if (valueLength >= 0) return `${key}=${buffer.toString('latin1', valueStart, valueStart + valueLength)}`;
  return `${key} ${cursor.headers().map((header) => `${header.key} ${header.value}`)}`;
}

/** The producer and sequence number of a record; undefined when no simulated producer wrote it. */
export function originOf(text: string): { readonly producer: string; readonly sequence: number } | undefined {
  const [, producer, sequence] = /([\w-]+):\d+:(\d+)$/.exec(text) ?? [];
  return producer === undefined ? undefined : { producer, sequence: Number(sequence) };
}
