import { isUtf8 } from 'node:buffer';
import { EMPTY_BUFFER } from '../base/bytes.ts';
import { KafkaError } from '../base/kafka-error.ts';
import { codecName, decompress } from './compression.ts';
import { fastScanRecords } from './fast-record-scan.ts';
import * as batch from './record-batch.ts';
import type { ScratchBuffer } from './scratch-buffer.ts';

/** A header of a record; `value` is null when it has none. */
export interface RecordHeader {
  readonly key: string;
  /** The bytes of a name that is not UTF-8. */
  readonly keyBytes?: Buffer;
  readonly value: Buffer | null;
}

/** The limit for the decompressed records of one batch when the caller sets none. */
export const DEFAULT_MAX_DECOMPRESSED_BYTES = 128 * 1024 * 1024;

// The position after the varint that was read last. It is a second return value that needs no object.
let readEnd = 0;

function readVarint(buffer: Buffer, at: number, end: number): number {
  let zigzag = 0;
  let position = at;
  for (let shift = 0; shift < 35; shift += 7) {
    if (position >= end) throw invalidRecord('it ends within a varint');
    const byte = buffer[position++] ?? 0;
    zigzag |= (byte & 0x7f) << shift;
    if (byte < 0x80) {
      readEnd = position;
      return (zigzag >>> 1) ^ -(zigzag & 1);
    }
  }
  throw invalidRecord('a varint has more than 5 bytes');
}

function readVarlong(buffer: Buffer, at: number, end: number): number {
  let position = at;
  let byte = readByte(buffer, position++, end);
  const isNegative = (byte & 1) === 1;
  // All bits except the sign bit, as a double, which is exact for safe integers.
  let magnitude = (byte & 0x7f) >> 1;
  let factor = 64;
  for (let count = 1; byte >= 0x80 && count < 10; count++) {
    byte = readByte(buffer, position++, end);
    magnitude += (byte & 0x7f) * factor;
    factor *= 128;
  }
  if (byte < 0) throw invalidRecord('it ends within a varlong');
  if (byte >= 0x80) throw invalidRecord('a varlong has more than 10 bytes');
  if (magnitude > Number.MAX_SAFE_INTEGER) throw invalidRecord('a timestamp is out of the supported range');
  readEnd = position;
  return isNegative ? -magnitude - 1 : magnitude;
}

function readByte(buffer: Buffer, at: number, end: number): number {
  return at < end ? (buffer[at] ?? 0) : -1;
}

function invalidRecord(reason: string): KafkaError {
  return new KafkaError('INVALID_RECORD', `Found an invalid record: ${reason}.`);
}

/**
 * Walks over the records of a batch, and can be used for any number of batches. The fields describe the current record,
 * to which {@link RecordCursor.next} moved. Nothing is allocated per record; keys and values are positions in `buffer`.
 */
export class RecordCursor {
  /** The buffer that the positions refer to: the batch's own buffer, or its decompressed records. */
  buffer: Buffer = EMPTY_BUFFER;
  offset = 0;
  /** The offset minus the base offset, as stored in the record. */
  offsetDelta = 0;
  /** The record's timestamp in ms. With LogAppendTime it is the batch's maxTimestamp for every record. */
  timestamp = 0;
  /** The record's own attributes. Kafka does not use them yet; they are always 0. */
  attributes = 0;
  keyStart = 0;
  /** Negative when the key is null. */
  keyLength = 0;
  valueStart = 0;
  /** Negative when the value is null. */
  valueLength = 0;
  headerCount = 0;
  headersStart = 0;
  /** The position where the record starts, and the position after it. */
  start = 0;
  end = 0;

  #recordsEnd = 0;
  #remaining = 0;
  #baseOffset = 0;
  #baseTimestamp = 0;
  #appendTime = batch.NO_TIMESTAMP;
  readonly #scratch: ScratchBuffer | undefined;

  /** @param scratch for decompressed records, when no view of them outlives their batch */
  constructor(scratch?: ScratchBuffer) {
    this.#scratch = scratch;
  }

  /**
   * Opens the batch at `at`, before its first record. `buffer` must contain the whole batch. A compressed batch is
   * decompressed as a whole. Throws CORRUPT_MESSAGE or INVALID_RECORD when the bytes are not a batch, and
   * MESSAGE_TOO_LARGE when the decompressed records are larger than `maxDecompressedBytes`.
   * @param decompressed the batch's records, when the caller has just compressed them
   */
  open(buffer: Buffer, at: number, maxDecompressedBytes = DEFAULT_MAX_DECOMPRESSED_BYTES, decompressed?: Buffer): void {
    const attributes = batch.attributes(buffer, at);
    const batchEnd = at + batch.batchSizeBytes(buffer, at);
    if (batchEnd > buffer.length || batchEnd < at + batch.BATCH_HEADER_SIZE) {
      throw new KafkaError('CORRUPT_MESSAGE', `a record batch of ${batchEnd - at} bytes does not fit its buffer`);
    }
    this.#remaining = batch.recordCount(buffer, at);
    if (this.#remaining < 0) throw invalidRecord(`the batch has a record count of ${this.#remaining}`);
    this.#baseOffset = batch.baseOffset(buffer, at);
    this.#baseTimestamp = batch.baseTimestamp(buffer, at);
    this.#appendTime = (attributes & batch.LOG_APPEND_TIME_FLAG) === 0 ? -1 : batch.maxTimestamp(buffer, at);
    const codec = attributes & batch.CODEC_MASK;
    if (codec === 0) {
      this.buffer = buffer;
      this.end = at + batch.BATCH_HEADER_SIZE;
      this.#recordsEnd = batchEnd;
    } else {
      const records = buffer.subarray(at + batch.BATCH_HEADER_SIZE, batchEnd);
      this.buffer =
        this.#remaining === 0
          ? EMPTY_BUFFER
          : (decompressed ?? decompress(codecName(codec), records, maxDecompressedBytes, this.#scratch));
      this.end = 0;
      this.#recordsEnd = this.buffer.length;
    }
  }

  /** The size of the current record without the varint that states it. */
  get bodySizeBytes(): number {
    return readVarint(this.buffer, this.start, this.end);
  }

  /** True when all records pass {@link fastScanRecords}. May only be called before the first record. */
  passesFastScan(needKeys: boolean): boolean {
    return fastScanRecords(this.buffer, this.end, this.#recordsEnd, this.#remaining, needKeys);
  }

  /** Moves to the next record; false after the last one. Throws INVALID_RECORD when the bytes are not a record. */
  next(): boolean {
    if (this.#remaining === 0) {
      if (this.end !== this.#recordsEnd) {
        throw invalidRecord('Incorrect declared batch size, records still remaining in file');
      }
      return false;
    }
    this.#remaining--;
    const buffer = this.buffer;
    this.start = this.end;
    const length = readVarint(buffer, this.end, this.#recordsEnd);
    const end = readEnd + length;
    // The smallest record has attributes, four one-byte varints and a header count.
    if (length < 6 || end > this.#recordsEnd) throw invalidRecord(`its length is ${length}`);
    this.attributes = buffer[readEnd] ?? 0;
    const timestampDelta = readVarlong(buffer, readEnd + 1, end);
    this.timestamp = this.#appendTime === -1 ? this.#baseTimestamp + timestampDelta : this.#appendTime;
    this.offsetDelta = readVarint(buffer, readEnd, end);
    this.offset = this.#baseOffset + this.offsetDelta;
    const keyLength = readVarint(buffer, readEnd, end);
    this.keyStart = readEnd;
    this.keyLength = keyLength;
    const keyEnd = readEnd + Math.max(keyLength, 0);
    const valueLength = readVarint(buffer, keyEnd, end);
    this.valueStart = readEnd;
    this.valueLength = valueLength;
    const valueEnd = readEnd + Math.max(valueLength, 0);
    this.headerCount = readVarint(buffer, valueEnd, end);
    this.headersStart = readEnd;
    if (this.headerCount === 0 ? readEnd !== end : this.headerCount < 0 || this.headerCount > end - readEnd) {
      throw invalidRecord(`it has a header count of ${this.headerCount} in ${end - readEnd} bytes`);
    }
    this.end = end;
    return true;
  }

  /** Releases the buffer, so that a cursor in a long-lived variable does not keep it in memory. */
  release(): void {
    this.buffer = EMPTY_BUFFER;
    this.end = 0;
    this.#recordsEnd = 0;
    this.#remaining = 0;
  }

  get timestampType(): batch.TimestampType {
    return this.#appendTime === batch.NO_TIMESTAMP ? 'CreateTime' : 'LogAppendTime';
  }

  get hasKey(): boolean {
    return this.keyLength >= 0;
  }

  /** A view of the key's bytes; null when the record has no key. */
  key(): Buffer | null {
    return this.keyLength < 0 ? null : this.buffer.subarray(this.keyStart, this.keyStart + this.keyLength);
  }

  /** A view of the value's bytes; null when the record has no value. */
  value(): Buffer | null {
    return this.valueLength < 0 ? null : this.buffer.subarray(this.valueStart, this.valueStart + this.valueLength);
  }

  /** The record's headers in order. Throws INVALID_RECORD when they do not end where the record ends. */
  headers(): RecordHeader[] {
    if (this.headerCount === 0) return [];
    const headers: RecordHeader[] = [];
    this.#walkHeaders(headers);
    return headers;
  }

  /** Checks the headers without creating objects for them. Throws INVALID_RECORD. */
  checkHeaders(): void {
    if (this.headerCount > 0) this.#walkHeaders(undefined);
  }

  #walkHeaders(into: RecordHeader[] | undefined): void {
    const { buffer, end } = this;
    let at = this.headersStart;
    for (let i = 0; i < this.headerCount; i++) {
      const keyLength = readVarint(buffer, at, end);
      const keyStart = readEnd;
      if (keyLength < 0) throw invalidRecord(`a header key has length ${keyLength}`);
      const valueLength = readVarint(buffer, keyStart + keyLength, end);
      const valueStart = readEnd;
      at = valueStart + Math.max(valueLength, 0);
      if (at > end) throw invalidRecord('a header reaches beyond its record');
      if (into === undefined) continue;
      const value = valueLength < 0 ? null : buffer.subarray(valueStart, at);
      const key = buffer.toString('utf8', keyStart, keyStart + keyLength);
      const keyBytes = key.includes('\ufffd') ? buffer.subarray(keyStart, keyStart + keyLength) : undefined;
      into.push(keyBytes === undefined || isUtf8(keyBytes) ? { key, value } : { key, keyBytes, value });
    }
    if (at !== end) throw invalidRecord(`there are ${end - at} bytes after its headers`);
  }
}

/** Calls `visit` for every record in all complete batches of `records`, in order. It always gets the same cursor. */
export function forEachRecord(
  records: Buffer,
  visit: (cursor: RecordCursor, batchAt: number) => void,
  maxDecompressedBytes = DEFAULT_MAX_DECOMPRESSED_BYTES,
): void {
  const cursor = new RecordCursor();
  for (let at = 0; at + batch.BATCH_HEADER_SIZE <= records.length; at += batch.batchSizeBytes(records, at)) {
    if (at + batch.batchSizeBytes(records, at) > records.length) return;
    cursor.open(records, at, maxDecompressedBytes);
    while (cursor.next()) visit(cursor, at);
  }
}
