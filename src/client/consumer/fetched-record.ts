import { EMPTY_BUFFER } from '../../common/base/bytes.ts';
import { RecordCursor } from '../../common/records/record-cursor.ts';
import type { ClientRecordHeader, ConsumerRecordView } from '../record-json.ts';

/** The byte range of a key or value in a buffer. `length` is -1 for null. */
export interface Span {
  buffer: Buffer;
  start: number;
  length: number;
}

const NO_HEADERS: readonly ClientRecordHeader[] = [];

/**
 * A flyweight view of a cursor's current record, so it must not be retained. Its key, value and headers are allocated
 * on access; {@link keySpan} and {@link valueSpan} reach the bytes without allocating.
 */
export class FetchedRecord implements ConsumerRecordView {
  topic = '';
  partition = 0;
  cursor = new RecordCursor();
  readonly #key: Span = { buffer: EMPTY_BUFFER, start: 0, length: -1 };
  readonly #value: Span = { buffer: EMPTY_BUFFER, start: 0, length: -1 };

  /** Returns this object, which then stands for the current record of `cursor`. */
  at(cursor: RecordCursor, topic: string, partition: number): this {
    // Storing a reference costs more than comparing it, here and in `updateSpan`.
    if (cursor !== this.cursor) this.cursor = cursor;
    if (topic !== this.topic) this.topic = topic;
    this.partition = partition;
    return this;
  }

  get offset(): number {
    return this.cursor.offset;
  }

  get timestampMs(): number | undefined {
    const { timestamp } = this.cursor;
    return timestamp < 0 ? undefined : timestamp;
  }

  get timestampType(): string {
    return this.cursor.timestampType;
  }

  get headers(): readonly ClientRecordHeader[] {
    return this.cursor.headerCount === 0 ? NO_HEADERS : this.cursor.headers();
  }

  get key(): Buffer | null {
    return this.cursor.key();
  }

  get value(): Buffer | null {
    return this.cursor.value();
  }

  get keySpan(): Span {
    return updateSpan(this.#key, this.cursor.buffer, this.cursor.keyStart, this.cursor.keyLength);
  }

  get valueSpan(): Span {
    return updateSpan(this.#value, this.cursor.buffer, this.cursor.valueStart, this.cursor.valueLength);
  }
}

function updateSpan(span: Span, buffer: Buffer, start: number, length: number): Span {
  if (span.buffer !== buffer) span.buffer = buffer;
  span.start = start;
  span.length = length < 0 ? -1 : length;
  return span;
}

export function spanOf(bytes: Buffer | null): Span {
  return { buffer: bytes ?? EMPTY_BUFFER, start: 0, length: bytes?.length ?? -1 };
}

/** The byte range of the key. It is valid as long as the record. */
export function keySpan(record: ConsumerRecordView): Span {
  return record instanceof FetchedRecord ? record.keySpan : spanOf(record.key);
}

/** The byte range of the value. It is valid as long as the record. */
export function valueSpan(record: ConsumerRecordView): Span {
  return record instanceof FetchedRecord ? record.valueSpan : spanOf(record.value);
}

/**
 * Searches for a byte sequence in the records of large buffers. One scan of the buffer covers all records up to the
 * next match, if they are tested in order.
 */
export class ByteSearch {
  readonly #needle: Buffer;
  #buffer = EMPTY_BUFFER;
  #searchedFrom = 0;
  /** The end of the first match from `#searchedFrom` on. */
  #matchEnd = 0;

  constructor(needle: Buffer) {
    this.#needle = needle;
  }

  occursBetween(buffer: Buffer, start: number, end: number): boolean {
    const { length } = this.#needle;
    if (end - start < length) return false;
    if (buffer !== this.#buffer || start < this.#searchedFrom || start > this.#matchEnd - length) {
      const at = buffer.indexOf(this.#needle, start);
      this.#buffer = buffer;
      this.#searchedFrom = start;
      this.#matchEnd = (at < 0 ? buffer.length + 1 : at) + length;
    }
    return this.#matchEnd <= end;
  }

  occursIn({ buffer, start, length }: Span): boolean {
    return this.occursBetween(buffer, start, start + length);
  }
}
