import { readExactInt64 } from '../base/bytes.ts';
import type { ExactInt64 } from '../base/java/exact-int64.ts';
import { KafkaError } from '../base/kafka-error.ts';
import { type Uuid, uuidFromBytes } from '../base/uuid.ts';

const TWO_32 = 0x1_0000_0000;
/** The longest string in any version of any message. */
export const MAX_STRING_BYTES = 0x7fff;
/**
 * The maximum number of array elements and unknown tagged fields in a request. A one-byte element takes hundreds of
 * bytes in memory, and up to 20 microseconds to reject: 100 MB of them would exhaust the memory and block the broker
 * for half an hour. The largest requests of real clients have tens of thousands of elements.
 */
const MAX_REQUEST_ELEMENTS = 100_000;
/** The same limit for a response; it allows the metadata of a million partitions. */
export const MAX_RESPONSE_ELEMENTS = 10_000_000;

/**
 * Reads Kafka's primitive types from a frame. It never reads beyond `end`, and never allocates more memory than the
 * remaining bytes justify. An invalid frame causes KafkaError INVALID_REQUEST.
 */
export class Reader {
  readonly buffer: Buffer;
  position: number;
  end: number;
  /** The number of array elements and unknown tagged fields that may still follow. */
  elementsLeft = MAX_REQUEST_ELEMENTS;

  constructor(buffer: Buffer, position = 0, end = buffer.length) {
    this.buffer = buffer;
    this.position = position;
    this.end = end;
  }

  get remaining(): number {
    return this.end - this.position;
  }

  /** Skips `count` bytes and returns their start. */
  skip(count: number): number {
    const at = this.position;
    if (count > this.end - at) throw underflow(count, this.end - at);
    this.position = at + count;
    return at;
  }

  boolean(): boolean {
    return this.buffer[this.skip(1)] !== 0;
  }

  int8(): number {
    return (byteAt(this.buffer, this.skip(1)) << 24) >> 24;
  }

  int16(): number {
    return (this.uint16() << 16) >> 16;
  }

  uint16(): number {
    const at = this.skip(2);
    return (byteAt(this.buffer, at) << 8) | byteAt(this.buffer, at + 1);
  }

  int32(): number {
    const at = this.skip(4);
    const buffer = this.buffer;
    return (
      (byteAt(buffer, at) << 24) |
      (byteAt(buffer, at + 1) << 16) |
      (byteAt(buffer, at + 2) << 8) |
      byteAt(buffer, at + 3)
    );
  }

  uint32(): number {
    return this.int32() >>> 0;
  }

  /** Returns a safe integer, or Infinity and -Infinity for the largest and smallest int64. Throws for other values. */
  int64(): number {
    const high = this.int32();
    const low = this.uint32();
    const value = high * TWO_32 + low;
    if (Number.isSafeInteger(value)) return value;
    if (high === 0x7fffffff && low === 0xffffffff) return Number.POSITIVE_INFINITY;
    if (high === -0x80000000 && low === 0) return Number.NEGATIVE_INFINITY;
    const exact = (BigInt(high) << 32n) | BigInt(low);
    throw new KafkaError('INVALID_REQUEST', `an int64 must be within ±(2^53-1) or an extreme, received ${exact}`);
  }

  exactInt64(): ExactInt64 {
    return readExactInt64(this.buffer, this.skip(8));
  }

  float64(): number {
    return this.buffer.readDoubleBE(this.skip(8));
  }

  uuid(): Uuid {
    return uuidAt(this.buffer, this.skip(16));
  }

  /** Reads an unsigned varint of up to 32 bits. */
  uvarint(): number {
    const buffer = this.buffer;
    let at = this.position;
    let value = 0;
    for (let shift = 0; shift < 35; shift += 7) {
      if (at >= this.end) throw underflow(1, 0);
      const byte = byteAt(buffer, at++);
      value += shift === 28 ? (byte & 0x7f) * 0x1000_0000 : (byte & 0x7f) << shift;
      if (byte < 0x80) {
        this.position = at;
        if (value > 0xffff_ffff) break;
        return value;
      }
    }
    throw new KafkaError('INVALID_REQUEST', 'an unsigned varint is longer than 32 bits');
  }

  string(): string {
    const length = this.int16();
    if (length < 0) throw nullNotAllowed('string');
    return this.utf8(length);
  }

  nullableString(): string | null {
    const length = this.int16();
    return length < 0 ? null : this.utf8(length);
  }

  compactString(): string {
    const length = this.uvarint() - 1;
    if (length < 0) throw nullNotAllowed('string');
    return this.#compactUtf8(length);
  }

  compactNullableString(): string | null {
    const length = this.uvarint() - 1;
    return length < 0 ? null : this.#compactUtf8(length);
  }

  // The varint allows longer strings, but Kafka rejects them. Older versions could not return them in a response.
  #compactUtf8(length: number): string {
    if (length > MAX_STRING_BYTES) {
      throw new KafkaError('INVALID_REQUEST', `a string of ${length} bytes is longer than ${MAX_STRING_BYTES} bytes`);
    }
    return this.utf8(length);
  }

  bytes(): Buffer {
    const length = this.int32();
    if (length < 0) throw nullNotAllowed('bytes');
    return this.view(length);
  }

  nullableBytes(): Buffer | null {
    const length = this.int32();
    return length < 0 ? null : this.view(length);
  }

  compactBytes(): Buffer {
    const length = this.uvarint() - 1;
    if (length < 0) throw nullNotAllowed('bytes');
    return this.view(length);
  }

  compactNullableBytes(): Buffer | null {
    const length = this.uvarint() - 1;
    return length < 0 ? null : this.view(length);
  }

  /**
   * Reads the length of an array whose elements have at least `minElementBytes` each; -1 for null. A length that cannot
   * fit in the remaining bytes is rejected before memory is allocated.
   */
  arrayLength(minElementBytes: number): number {
    return this.#checkedLength(this.int32(), minElementBytes);
  }

  compactArrayLength(minElementBytes: number): number {
    return this.#checkedLength(this.uvarint() - 1, minElementBytes);
  }

  #checkedLength(length: number, minElementBytes: number): number {
    if (length < 0) return -1;
    if (length * minElementBytes > this.end - this.position) {
      const remaining = this.end - this.position;
      throw new KafkaError(
        'INVALID_REQUEST',
        `an array of ${length} elements cannot fit in the ${remaining} bytes left`,
      );
    }
    this.#countElements(length);
    return length;
  }

  /** Reads the number of tagged fields that follow. */
  tagCount(): number {
    const count = this.uvarint();
    if (count > 0) this.#countElements(count);
    return count;
  }

  #countElements(elements: number): void {
    this.elementsLeft -= elements;
    if (this.elementsLeft < 0) throw new KafkaError('INVALID_REQUEST', 'the message has too many elements');
  }

  /** Returns a view of the next `length` bytes, not a copy. */
  view(length: number): Buffer {
    const at = this.skip(length);
    return this.buffer.subarray(at, at + length);
  }

  utf8(length: number): string {
    if (length === 0) return '';
    const at = this.skip(length);
    const text = this.buffer.toString('utf8', at, at + length);
    // Each invalid byte becomes a character of three bytes, so the text may be too long to be written again.
    if (length > MAX_STRING_BYTES / 3 && Buffer.byteLength(text) > MAX_STRING_BYTES) {
      throw new KafkaError('INVALID_REQUEST', `a string of ${length} bytes is not valid UTF-8`);
    }
    return text;
  }
}

function byteAt(buffer: Buffer, at: number): number {
  return buffer[at] as number;
}

function underflow(expected: number, remaining: number): KafkaError {
  return new KafkaError(
    'INVALID_REQUEST',
    `the message ends early: ${expected} bytes were expected, ${remaining} are left`,
  );
}

function nullNotAllowed(type: string): KafkaError {
  return new KafkaError('INVALID_REQUEST', `a ${type} must not be null`);
}

/** The error of compiled decoders for a null array that must not be null. */
export function nullArray(): KafkaError {
  return nullNotAllowed('array');
}

/**
 * A cache for the text of topic ids: every produce and fetch request contains some, mostly the same ones. Its size is
 * fixed, so that peers cannot fill the memory.
 */
const SLOTS = 256;
const slots: ({ bytes: Buffer; text: Uuid } | undefined)[] = Array(SLOTS).fill(undefined);

/** The UUID of the 16 bytes at `at`, which must be there. */
function uuidAt(buffer: Buffer, at: number): Uuid {
  const index = ((buffer[at + 15] ?? 0) ^ (buffer[at + 1] ?? 0)) & (SLOTS - 1);
  slots[index] ??= { bytes: Buffer.alloc(16), text: uuidFromBytes(Buffer.alloc(16)) };
  const slot = slots[index];
  const { bytes } = slot;
  for (let i = 0; i < 16; i++) {
    if (bytes[i] === buffer[at + i]) continue;
    slot.text = uuidFromBytes(buffer, at);
    buffer.copy(bytes, 0, at, at + 16);
    break;
  }
  return slot.text;
}
