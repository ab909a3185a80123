import { KafkaError } from '../../base/kafka-error.ts';
import * as batch from '../record-batch.ts';
import { DEFAULT_MAX_DECOMPRESSED_BYTES, type RecordCursor } from '../record-cursor.ts';
import { crc32 } from './crc32.ts';
import { ATTRIBUTES_AT, CRC_AT, keyLengthAt, type MessageFormat, TIMESTAMP_AT } from './message.ts';

/** The key and value of a message, as ranges of a buffer. A negative length means null. */
export type Payload = Pick<RecordCursor, 'buffer' | 'keyStart' | 'keyLength' | 'valueStart' | 'valueLength'>;

/** Up to this size a loop is faster than a view of the bytes. */
const SMALL_COPY_BYTES = 256;

function viewOf(bytes: Buffer): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}

/** Writes messages into a growing buffer. */
export class MessageSetWriter {
  /** Setting an earlier value removes the messages behind it. */
  sizeBytes = 0;
  readonly #format: MessageFormat;
  #buffer: Buffer;
  #view: DataView;
  #source: Buffer;
  #sourceView: DataView;

  constructor(format: MessageFormat, initialBuffer: Buffer) {
    this.#format = format;
    this.#buffer = initialBuffer;
    this.#view = viewOf(this.#buffer);
    this.#source = this.#buffer;
    this.#sourceView = this.#view;
  }

  /** A view, which later appends may overwrite. */
  get bytes(): Buffer {
    return this.#buffer.subarray(0, this.sizeBytes);
  }

  /** Returns false, and writes nothing, when the set would get larger than `maxBytes`. Throws MESSAGE_TOO_LARGE. */
  append(offset: number, attributes: number, timestamp: number, payload: Payload, maxBytes: number): boolean {
    const { buffer, keyLength, valueLength } = payload;
    const start = this.sizeBytes;
    const keyAt = start + keyLengthAt(this.#format);
    const valueAt = keyAt + 4 + Math.max(0, keyLength);
    const end = valueAt + 4 + Math.max(0, valueLength);
    if (end > maxBytes) return false;
    if (end > this.#buffer.length) this.#grow(end);
    const view = this.#view;
    this.#writeInt64(start, offset);
    view.setInt32(start + batch.BATCH_LENGTH_AT, end - start - batch.LOG_OVERHEAD);
    view.setInt8(start + batch.MAGIC_AT, this.#format);
    view.setInt8(start + ATTRIBUTES_AT, attributes);
    if (this.#format > 0) this.#writeInt64(start + TIMESTAMP_AT, timestamp);
    this.#writeBytes(keyAt, buffer, payload.keyStart, keyLength);
    this.#writeBytes(valueAt, buffer, payload.valueStart, valueLength);
    view.setInt32(start + CRC_AT, crc32(view, start + batch.MAGIC_AT, end));
    this.sizeBytes = end;
    return true;
  }

  #writeInt64(at: number, value: number): void {
    this.#view.setInt32(at, Math.floor(value / 2 ** 32));
    this.#view.setInt32(at + 4, value | 0);
  }

  #writeBytes(at: number, source: Buffer, start: number, length: number): void {
    const to = this.#view;
    to.setInt32(at, Math.max(-1, length));
    if (length > SMALL_COPY_BYTES) {
      source.copy(this.#buffer, at + 4, start, start + length);
      return;
    }
    if (source !== this.#source) {
      this.#source = source;
      this.#sourceView = viewOf(source);
    }
    const from = this.#sourceView;
    let i = 0;
    for (; i + 4 <= length; i += 4) to.setInt32(at + 4 + i, from.getInt32(start + i, true), true);
    for (; i < length; i++) to.setUint8(at + 4 + i, from.getUint8(start + i));
  }

  // A message of format 1 can be five times as large as its record.
  #grow(neededBytes: number): void {
    if (neededBytes > DEFAULT_MAX_DECOMPRESSED_BYTES)
      throw new KafkaError(
        'MESSAGE_TOO_LARGE',
        `a batch is larger than ${DEFAULT_MAX_DECOMPRESSED_BYTES} bytes as a message set`,
      );
    const larger = Buffer.allocUnsafe(Math.min(2 * neededBytes, DEFAULT_MAX_DECOMPRESSED_BYTES));
    this.#buffer.copy(larger, 0, 0, this.sizeBytes);
    this.#buffer = larger;
    this.#view = viewOf(larger);
  }
}
