/**
 * A string may have 32,767 bytes in every version, so every string that a client sends can be sent back.
 * TruncatingWriter truncates error messages that quote such a string.
 */
import type { ExactInt64 } from '../base/java/exact-int64.ts';
import { KafkaError } from '../base/kafka-error.ts';
import { type Uuid, writeUuid } from '../base/uuid.ts';
import { MAX_STRING_BYTES } from './reader.ts';

const TWO_32 = 0x1_0000_0000;
/** Smaller chunks of records are copied, because a separate chunk costs about as much. */
const MIN_CHUNK_BYTES = 2048;
/**
 * The largest message without its records; it allows the metadata of a million partitions. A request of 100 KB could
 * otherwise ask for gigabytes, e.g. by naming one partition many times.
 */
const MAX_MESSAGE_BYTES = 64 * 1024 * 1024;
/** A loop is faster than two native calls up to this length, which fits in one byte in both string formats. */
const MAX_SHORT_STRING = 48;

/**
 * Writes Kafka's primitive types into a growing buffer. Record batches are not copied: they become separate chunks
 * between the written parts, for a single gathered write.
 */
export class Writer {
  /** An encoder sets this when it writes an error code other than NONE. */
  hasErrors = false;
  #buffer: Buffer;
  #position = 0;
  /** The start of the part of #buffer that is not in #chunks yet. */
  #chunkStart = 0;
  #chunks: Uint8Array[] = [];
  /** The number of bytes in #chunks. */
  #chunkBytes = 0;

  constructor(initialBytes = 256) {
    this.#buffer = Buffer.allocUnsafe(initialBytes);
  }

  /** The number of bytes written so far, including chunks that were not copied. */
  get sizeBytes(): number {
    return this.#chunkBytes + this.#position - this.#chunkStart;
  }

  /** Returns everything that was written, in order. The writer must not be used afterwards. */
  finish(): Uint8Array[] {
    this.#closeChunk();
    return this.#chunks;
  }

  /** Returns everything that was written in one buffer. The writer must not be used afterwards. */
  toBuffer(): Buffer {
    if (this.#chunks.length > 0) return Buffer.concat(this.finish());
    return this.#buffer.subarray(this.#chunkStart, this.#position);
  }

  #closeChunk(): void {
    if (this.#position === this.#chunkStart) return;
    this.#chunks.push(this.#buffer.subarray(this.#chunkStart, this.#position));
    this.#chunkBytes += this.#position - this.#chunkStart;
    this.#chunkStart = this.#position;
  }

  #reserve(count: number): number {
    const at = this.#position;
    const end = at + count;
    if (end > this.#buffer.length) return this.#grow(count);
    this.#position = end;
    return at;
  }

  // The part that is not in #chunks moves. The chunks keep using the old buffer.
  #grow(count: number): number {
    const used = this.#position - this.#chunkStart;
    if (used + count > MAX_MESSAGE_BYTES) {
      throw new KafkaError('INVALID_REQUEST', `the message would be larger than ${MAX_MESSAGE_BYTES} bytes`);
    }
    const larger = Buffer.allocUnsafe(Math.max(256, 2 * this.#buffer.length, used + count));
    this.#buffer.copy(larger, 0, this.#chunkStart, this.#position);
    this.#buffer = larger;
    this.#chunkStart = 0;
    this.#position = used + count;
    return used;
  }

  boolean(value: boolean): void {
    const at = this.#reserve(1);
    this.#buffer[at] = value ? 1 : 0;
  }

  int8(value: number): void {
    checkInteger(value, -0x80, 0x7f, 'int8');
    const at = this.#reserve(1);
    this.#buffer[at] = value;
  }

  int16(value: number): void {
    checkInteger(value, -0x8000, 0x7fff, 'int16');
    this.#put16(value);
  }

  uint16(value: number): void {
    checkInteger(value, 0, 0xffff, 'uint16');
    this.#put16(value);
  }

  #put16(value: number): void {
    const at = this.#reserve(2);
    const buffer = this.#buffer;
    buffer[at] = value >> 8;
    buffer[at + 1] = value;
  }

  int32(value: number): void {
    if ((value | 0) !== value) throw outOfRange(value, 'int32');
    this.#put32(value);
  }

  uint32(value: number): void {
    if (value >>> 0 !== value) throw outOfRange(value, 'uint32');
    this.#put32(value | 0);
  }

  #put32(value: number): void {
    const at = this.#reserve(4);
    const buffer = this.#buffer;
    buffer[at] = value >> 24;
    buffer[at + 1] = value >> 16;
    buffer[at + 2] = value >> 8;
    buffer[at + 3] = value;
  }

  /** Writes a safe integer, or the largest or smallest int64 for Infinity and -Infinity. */
  int64(value: number): void {
    if (Number.isSafeInteger(value)) {
      const high = Math.floor(value / TWO_32);
      this.#put32(high);
      this.#put32((value - high * TWO_32) | 0);
    } else if (value === Number.POSITIVE_INFINITY) {
      this.#put32(0x7fffffff);
      this.#put32(-1);
    } else if (value === Number.NEGATIVE_INFINITY) {
      this.#put32(-0x80000000);
      this.#put32(0);
    } else {
      throw outOfRange(value, 'int64');
    }
  }

  exactInt64(value: ExactInt64): void {
    if (typeof value === 'string') {
      const at = this.#reserve(8);
      this.#buffer.writeBigInt64BE(BigInt(value), at);
    } else this.int64(value);
  }

  float64(value: number): void {
    const at = this.#reserve(8);
    this.#buffer.writeDoubleBE(value, at);
  }

  uuid(value: Uuid): void {
    const at = this.#reserve(16);
    writeUuid(value, this.#buffer, at);
  }

  uvarint(value: number): void {
    if (value >>> 0 !== value) throw outOfRange(value, 'unsigned varint');
    let rest = value;
    while (rest > 0x7f) {
      const at = this.#reserve(1);
      this.#buffer[at] = (rest & 0x7f) | 0x80;
      rest >>>= 7;
    }
    const at = this.#reserve(1);
    this.#buffer[at] = rest;
  }

  string(value: string): void {
    const charCount = value.length;
    if (charCount <= MAX_SHORT_STRING) {
      const at = this.#reserve(2 + charCount);
      if (this.#ascii(value, at + 2)) {
        this.#buffer[at] = 0;
        this.#buffer[at + 1] = charCount;
        return;
      }
      this.#position -= 2 + charCount;
    }
    const length = stringBytes(value);
    this.#put16(length);
    this.#utf8(value, length);
  }

  nullableString(value: string | null): void {
    if (value === null) this.#put16(-1);
    else this.string(value);
  }

  compactString(value: string): void {
    const charCount = value.length;
    if (charCount <= MAX_SHORT_STRING) {
      const at = this.#reserve(1 + charCount);
      if (this.#ascii(value, at + 1)) {
        this.#buffer[at] = charCount + 1;
        return;
      }
      this.#position -= 1 + charCount;
    }
    const length = stringBytes(value);
    this.uvarint(length + 1);
    this.#utf8(value, length);
  }

  /** Writes an ASCII string at `at`. Returns false when the string has other characters. */
  #ascii(value: string, at: number): boolean {
    const buffer = this.#buffer;
    for (let i = 0; i < value.length; i++) {
      const code = value.charCodeAt(i);
      if (code > 0x7f) return false;
      buffer[at + i] = code;
    }
    return true;
  }

  compactNullableString(value: string | null): void {
    if (value === null) this.uvarint(0);
    else this.compactString(value);
  }

  #utf8(value: string, length: number): void {
    const at = this.#reserve(length);
    this.#buffer.write(value, at, length, 'utf8');
  }

  bytes(value: Uint8Array): void {
    this.int32(value.length);
    this.raw(value);
  }

  nullableBytes(value: Uint8Array | null): void {
    if (value === null) this.#put32(-1);
    else this.bytes(value);
  }

  compactBytes(value: Uint8Array): void {
    this.uvarint(value.length + 1);
    this.raw(value);
  }

  compactNullableBytes(value: Uint8Array | null): void {
    if (value === null) this.uvarint(0);
    else this.compactBytes(value);
  }

  records(value: Uint8Array | readonly Uint8Array[]): void {
    this.int32(chunksSizeBytes(value));
    this.#addRecords(value);
  }

  nullableRecords(value: Uint8Array | readonly Uint8Array[] | null): void {
    if (value === null) this.#put32(-1);
    else this.records(value);
  }

  compactRecords(value: Uint8Array | readonly Uint8Array[]): void {
    this.uvarint(chunksSizeBytes(value) + 1);
    this.#addRecords(value);
  }

  compactNullableRecords(value: Uint8Array | readonly Uint8Array[] | null): void {
    if (value === null) this.uvarint(0);
    else this.compactRecords(value);
  }

  arrayLength(length: number): void {
    this.#put32(length);
  }

  compactArrayLength(length: number): void {
    this.uvarint(length + 1);
  }

  /** Writes the size and the data of a tagged field that the schema does not define. */
  compactTag(data: Uint8Array): void {
    this.uvarint(data.length);
    this.raw(data);
  }

  /** Writes bytes without their length. */
  raw(value: Uint8Array): void {
    const at = this.#reserve(value.length);
    this.#buffer.set(value, at);
  }

  #addRecords(value: Uint8Array | readonly Uint8Array[]): void {
    if (isBytes(value)) {
      this.#addRecordChunk(value);
      return;
    }
    for (const chunk of value) this.#addRecordChunk(chunk);
  }

  #addRecordChunk(chunk: Uint8Array): void {
    if (chunk.length < MIN_CHUNK_BYTES) {
      this.raw(chunk);
      return;
    }
    this.#closeChunk();
    this.#chunks.push(chunk);
    this.#chunkBytes += chunk.length;
  }

  /** Starts a part with its size in front as an unsigned varint. Pass the result to {@link endSized}. */
  beginSized(): number {
    this.#reserve(1);
    return this.sizeBytes;
  }

  /** Ends a part that {@link beginSized} started. It must not contain records. */
  endSized(start: number): void {
    const size = this.sizeBytes - start;
    const extra = uvarintBytes(size) - 1;
    if (extra > 0) {
      this.#reserve(extra);
      const from = this.#position - extra - size;
      this.#buffer.copyWithin(from + extra, from, from + size);
    }
    const end = this.#position;
    this.#position = end - size - extra - 1;
    this.uvarint(size);
    this.#position = end;
  }

  /** Overwrites four bytes with an int32. `at` counts from the start and must be before the first chunk of records. */
  patchInt32(at: number, value: number): void {
    const first = this.#chunks[0];
    const target = first === undefined ? this.#buffer : Buffer.from(first.buffer, first.byteOffset, first.length);
    target.writeInt32BE(value, at);
  }
}

export class StringTooLongError extends RangeError {}

function stringBytes(value: string): number {
  const length = Buffer.byteLength(value);
  if (length <= MAX_STRING_BYTES) return length;
  throw new StringTooLongError(`a string of ${length} bytes is longer than ${MAX_STRING_BYTES} bytes`);
}

/** Truncates oversized strings, for responses whose error message quotes a string from the peer. */
export class TruncatingWriter extends Writer {
  override string(value: string): void {
    super.string(truncate(value));
  }

  override compactString(value: string): void {
    super.compactString(truncate(value));
  }
}

function truncate(value: string): string {
  if (value.length * 3 <= MAX_STRING_BYTES || Buffer.byteLength(value) <= MAX_STRING_BYTES) return value;
  const bytes = Buffer.from(value);
  let end = MAX_STRING_BYTES;
  // Bytes of the form 10xxxxxx continue a character, which must not be cut in the middle.
  while (((bytes[end] ?? 0) & 0xc0) === 0x80) end--;
  return bytes.toString('utf8', 0, end);
}

function uvarintBytes(value: number): number {
  let count = 1;
  for (let rest = value; rest > 0x7f; rest >>>= 7) count++;
  return count;
}

/** `instanceof Uint8Array` would fail in a test runner that gives each test file its own global classes. */
function isBytes(value: Uint8Array | readonly Uint8Array[]): value is Uint8Array {
  return ArrayBuffer.isView(value);
}

function chunksSizeBytes(value: Uint8Array | readonly Uint8Array[]): number {
  if (isBytes(value)) return value.length;
  let size = 0;
  for (const chunk of value) size += chunk.length;
  return size;
}

function checkInteger(value: number, min: number, max: number, kind: string): void {
  if (!Number.isInteger(value) || value < min || value > max) throw outOfRange(value, kind);
}

function outOfRange(value: unknown, kind: string): RangeError {
  return new RangeError(`${String(value)} is outside the range of ${kind}`);
}
