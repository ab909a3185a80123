/** The limits for callers that keep all records in one list. */
import { isAscii } from 'node:buffer';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { RecordCursor } from '../../../common/records/record-cursor.ts';

/** The overhead counted per record, on top of its bytes. */
export const RECORD_OVERHEAD_BYTES = 100;
/** The V8 heap size of one record's objects, excluding its strings. */
const RECORD_HEAP_BYTES = 330;
const MIB = 1024 * 1024;
/** The heap reserved for the rest of the process. */
const RESERVED_HEAP_BYTES = 8 * MIB;

/** The memory limit for a list of records. */
export interface ListMemoryLimit {
  readonly maxBytes: number;
  bytesOf(record: RecordCursor): number;
  /** For the error message: a description of the limit, and how to avoid it. */
  readonly name: string;
  readonly hint: string;
}

export function recordSizeBytes({ start, end }: RecordCursor): number {
  return RECORD_OVERHEAD_BYTES + end - start;
}

/** A limit set by an HTTP caller. */
export function sizeLimit(maxBytes: number): ListMemoryLimit {
  return {
    maxBytes,
    bytesOf: recordSizeBytes,
    name: `the ${maxBytes} bytes that this list may have`,
    hint: 'go through the records one at a time (each_record in Python, eachRecord in Java, no maxBytes by HTTP)',
  };
}

/** V8 stores a string with one byte per character if it can, otherwise with two. */
function textBytes(bytes: Buffer | null): number {
  if (bytes === null || isAscii(bytes)) return bytes?.length ?? 0;
  const text = bytes.toString();
  return text.length * (/[\u0100-\uffff]/.test(text) ? 2 : 1);
}

function heapBytesOf(record: RecordCursor): number {
  let sum = RECORD_HEAP_BYTES + textBytes(record.key()) + textBytes(record.value());
  for (const { value } of record.headers()) sum += RECORD_OVERHEAD_BYTES + textBytes(value);
  return sum;
}

/**
 * The old generation's share of the heap limit. V8 reports only the total with the young generation, which is at least
 * 48 MiB, depending on the Node version, but less than a tenth of a default limit.
 */
function oldSpaceBytes(limitBytes: number): number {
  const options = [process.env['NODE_OPTIONS'], ...process.execArgv].join(' ');
  const configuredBytes = Number([...options.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1)?.[1]) * MIB;
  return configuredBytes > 0 && configuredBytes < limitBytes
    ? configuredBytes
    : limitBytes - Math.max(48 * MIB, limitBytes / 10);
}

/** The limit set by this process's heap. A larger list would crash the process. */
export async function heapLimit(): Promise<ListMemoryLimit> {
  const { getHeapStatistics } = await import('node:v8');
  const limitBytes = getHeapStatistics().heap_size_limit;
  const maxBytes = Math.max(oldSpaceBytes(limitBytes) - RESERVED_HEAP_BYTES, RESERVED_HEAP_BYTES);
  return {
    maxBytes,
    bytesOf: heapBytesOf,
    name: `the ${Math.round(maxBytes / MIB)} MiB that the heap of this process has for a list`,
    hint: 'go through the records one at a time with eachRecord',
  };
}

/** @param count the number of records at which the limit was exceeded */
export function listTooLargeError(topic: string, count: number, { name, hint }: ListMemoryLimit): KafkaError {
  const text = `${topic} is too large for one list: its first ${count} records need more than ${name}`;
  return new KafkaError('MESSAGE_TOO_LARGE', `${text}; give a limit, or ${hint}`);
}
