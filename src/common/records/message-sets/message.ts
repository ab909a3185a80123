/**
 * Message formats 0 and 1 (magic 0 and 1). A message set is a sequence of:
 *
 *     offset int64, size int32, crc int32, magic int8, attributes int8, [format 1: timestamp int64], key bytes, value bytes
 *
 * A compressed message is a wrapper: its value is a message set, and its offset is that of the last inner message.
 * Inner offsets are absolute in format 0, and relative in format 1.
 */
import { KafkaError } from '../../base/kafka-error.ts';
import * as batch from '../record-batch.ts';
import { crc32 } from './crc32.ts';

export type MessageFormat = 0 | 1;

export const CRC_AT = 12;
export const ATTRIBUTES_AT = 17;
export const TIMESTAMP_AT = 18;
/** The size field of a message of format 0 without key and value. */
const MIN_MESSAGE_SIZE = 14;

export function keyLengthAt(magic: number): number {
  return magic === 0 ? TIMESTAMP_AT : TIMESTAMP_AT + 8;
}

/** Walks over a message set without allocations. The fields describe the current message. */
export class MessageCursor {
  readonly buffer: Buffer;
  readonly #view: DataView;
  start = 0;
  end = 0;
  /** Record batches have their size and magic in the same places, so this may also be 2. */
  magic = 0;
  keyStart = 0;
  /** -1 when the key is null. */
  keyLength = 0;
  valueStart = 0;
  /** -1 when the value is null. */
  valueLength = 0;

  constructor(buffer: Buffer) {
    this.buffer = buffer;
    this.#view = new DataView(buffer.buffer, buffer.byteOffset, buffer.length);
  }

  /** Moves to the next message; false when no complete one follows. Throws CORRUPT_MESSAGE for an impossible size. */
  next(): boolean {
    const start = this.end;
    const remaining = this.buffer.length - start - batch.LOG_OVERHEAD;
    if (remaining < 0) return false;
    const size = this.#view.getInt32(start + batch.BATCH_LENGTH_AT);
    if (size < MIN_MESSAGE_SIZE) throw new KafkaError('CORRUPT_MESSAGE', `a message has the size ${size}`);
    if (size > remaining) return false;
    this.start = start;
    this.end = start + batch.LOG_OVERHEAD + size;
    this.magic = this.#view.getInt8(start + batch.MAGIC_AT);
    return true;
  }

  /** Inexact beyond 2^53: producers may send any value. */
  get offset(): number {
    return this.#int64(this.start);
  }

  get timestamp(): number {
    return this.magic === 0 ? batch.NO_TIMESTAMP : this.#int64(this.start + TIMESTAMP_AT);
  }

  get codecId(): number {
    return this.#view.getUint8(this.start + ATTRIBUTES_AT) & batch.CODEC_MASK;
  }

  get isLogAppendTime(): boolean {
    return this.magic > 0 && (this.#view.getUint8(this.start + ATTRIBUTES_AT) & batch.LOG_APPEND_TIME_FLAG) !== 0;
  }

  get hasValidCrc(): boolean {
    return this.#view.getInt32(this.start + CRC_AT) === crc32(this.#view, this.start + batch.MAGIC_AT, this.end);
  }

  /** Sets the positions of key and value. Returns false when they reach beyond the message. */
  readPayload(): boolean {
    this.keyStart = this.start + keyLengthAt(this.magic) + 4;
    if (this.keyStart > this.end) return false;
    this.keyLength = Math.max(-1, this.#view.getInt32(this.keyStart - 4));
    this.valueStart = this.keyStart + Math.max(0, this.keyLength) + 4;
    if (this.valueStart > this.end) return false;
    this.valueLength = Math.max(-1, this.#view.getInt32(this.valueStart - 4));
    return this.valueStart + this.valueLength <= this.end;
  }

  key(): Buffer | null {
    return this.keyLength < 0 ? null : this.buffer.subarray(this.keyStart, this.keyStart + this.keyLength);
  }

  value(): Buffer | null {
    return this.valueLength < 0 ? null : this.buffer.subarray(this.valueStart, this.valueStart + this.valueLength);
  }

  #int64(at: number): number {
    return this.#view.getInt32(at) * 2 ** 32 + this.#view.getUint32(at + 4);
  }
}
