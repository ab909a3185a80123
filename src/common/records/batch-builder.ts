import { EMPTY_BUFFER } from '../base/bytes.ts';
import type { ExactInt64 } from '../base/java/exact-int64.ts';
import { KafkaError } from '../base/kafka-error.ts';
import { type CodecName, codecId, compress } from './compression.ts';
import * as batch from './record-batch.ts';
import type { RecordCursor } from './record-cursor.ts';
import { ScratchBuffer } from './scratch-buffer.ts';
import { sizeOfVarint, sizeOfVarlong, writeVarint, writeVarlong } from './varint.ts';

/** A header to write; a null value stays null. */
export interface HeaderToWrite {
  /** Replaces `key`, for a name that is not UTF-8. */
  readonly keyBytes?: Uint8Array;
  readonly key: string | Uint8Array;
  readonly value: Uint8Array | null;
}

/** The options of {@link BatchBuilder.finish}; every field has a default. */
export interface BatchOptions {
  readonly codec?: CodecName;
  /** The level of the codec; undefined = the codec's default. */
  readonly level?: number | undefined;
  readonly producerId?: ExactInt64;
  readonly producerEpoch?: number;
  readonly baseSequence?: number;
  readonly isTransactional?: boolean;
  readonly isControl?: boolean;
  /** The default is 0, which producers send. */
  readonly baseOffset?: number;
  /** The default is -1, which producers send. */
  readonly partitionLeaderEpoch?: number;
  readonly timestampType?: batch.TimestampType;
  /** Replaces the largest timestamp of the records. */
  readonly maxTimestamp?: number;
  /** Compaction sets it, because a batch keeps its last offset even when its last records are removed. */
  readonly lastOffsetDelta?: number;
  /** True when the base timestamp, see {@link BatchBuilder.setBaseTimestamp}, is the delete horizon (KIP-534). */
  readonly hasDeleteHorizon?: boolean;
}

export const NO_HEADERS: readonly HeaderToWrite[] = [];

const MAX_HEADERS_OVERHEAD = 10;
// The largest sizes of length, attributes, timestampDelta, offsetDelta, keyLength, valueLength and headerCount.
const MAX_RECORD_OVERHEAD = 5 + 1 + 10 + 5 + 5 + 5 + 5;
// Up to this size a loop over 32-bit words is faster than a view of the bytes. Buffer.copy is slower than both.
const SMALL_COPY_BYTES = 64;

const compressed = new ScratchBuffer();

/**
 * Builds one record batch in a growing buffer. {@link finish} returns the buffer, and the builder can start a new batch.
 */
export class BatchBuilder {
  readonly #initialBytes: number;
  #buffer: Buffer;
  #view: DataView;
  #end = batch.BATCH_HEADER_SIZE;
  #recordCount = 0;
  #baseTimestamp = 0;
  #hasBaseTimestamp = false;
  #maxTimestamp = batch.NO_TIMESTAMP;
  #offsetDelta = -1;
  #source: Uint8Array | undefined;
  #sourceView: DataView | undefined;
  // Cached, because reading `buffer` and `byteOffset` of the source takes as long as a copy.
  #sourceMemory: ArrayBufferLike = EMPTY_VIEW.buffer;
  #sourceOffset = 0;
  #lastFinishedBuffer: Buffer = EMPTY_BUFFER;

  /** @param initialBytes the first size of the buffer, e.g. the producer's batch size; it grows as needed */
  constructor(initialBytes = 512) {
    this.#initialBytes = Math.max(initialBytes, batch.BATCH_HEADER_SIZE + 64);
    this.#buffer = EMPTY_BUFFER;
    this.#view = EMPTY_VIEW;
  }

  get recordCount(): number {
    return this.#recordCount;
  }

  /** The current size of the batch in bytes, uncompressed and with its header. */
  get sizeBytes(): number {
    return this.#end;
  }

  /** A view of the uncompressed records. It stays valid until the builder starts its next batch. */
  get records(): Buffer {
    return this.#buffer.subarray(batch.BATCH_HEADER_SIZE, this.#end);
  }

  /** The size of the buffer in bytes. */
  get capacityBytes(): number {
    return this.#buffer.length;
  }

  /** The largest timestamp so far in ms; -1 when there is none. */
  get maxTimestamp(): number {
    return this.#maxTimestamp;
  }

  /** The largest number of bytes that a record without headers can add. */
  static upperBound(keyLength: number, valueLength: number): number {
    return MAX_RECORD_OVERHEAD + keyLength + valueLength;
  }

  /** Sets the base timestamp in ms. Without this call it is the timestamp of the first record. */
  setBaseTimestamp(baseTimestamp: number): void {
    this.#baseTimestamp = baseTimestamp;
    this.#hasBaseTimestamp = true;
  }

  /** Adds a record; `timestamp` in ms. Key, value and header values may be null. */
  append(
    timestamp: number,
    key: Uint8Array | null,
    value: Uint8Array | null,
    headers: readonly HeaderToWrite[] = [],
  ): void {
    this.appendAt(this.#offsetDelta + 1, timestamp, key, value, headers);
  }

  /** Does the same as append, with a given offset delta: compaction leaves gaps. Deltas must increase. */
  appendAt(
    offsetDelta: number,
    timestamp: number,
    key: Uint8Array | null,
    value: Uint8Array | null,
    headers: readonly HeaderToWrite[] = [],
  ): void {
    const keyLength = key === null ? -1 : key.length;
    const valueLength = value === null ? -1 : value.length;
    if (headers.length === 0) {
      this.#beginRecord(offsetDelta, timestamp, keyLength, valueLength, 1);
      if (key !== null) this.#copy(key, 0, keyLength);
      this.#end = writeVarint(this.#buffer, valueLength, this.#end);
      if (value !== null) this.#copy(value, 0, valueLength);
      this.#buffer[this.#end++] = 0;
      return;
    }
    const encoded = encodeHeaders(headers);
    this.#beginRecord(offsetDelta, timestamp, keyLength, valueLength, encoded.length);
    if (key !== null) this.#copy(key, 0, keyLength);
    this.#end = writeVarint(this.#buffer, valueLength, this.#end);
    if (value !== null) this.#copy(value, 0, valueLength);
    this.#copy(encoded, 0, encoded.length);
  }

  /** Adds a record without a key. Its value is `source` from `start` to `end`, which is copied only once. */
  appendSlice(timestamp: number, source: Uint8Array, start: number, end: number): void {
    const valueLength = end - start;
    this.#beginRecord(this.#offsetDelta + 1, timestamp, -1, valueLength, 1);
    this.#end = writeVarint(this.#buffer, valueLength, this.#end);
    this.#copy(source, start, end);
    this.#buffer[this.#end++] = 0;
  }

  /** Does the same as appendSlice, with a key. A negative length means that the key or value is null. */
  appendKeyedSlice(
    timestamp: number,
    source: Uint8Array,
    keyStart: number,
    keyLength: number,
    valueStart: number,
    valueLength: number,
    keySource = source,
    headers = NO_HEADERS,
  ): void {
    const encoded = headers.length === 0 ? undefined : encodeHeaders(headers);
    this.#beginRecord(this.#offsetDelta + 1, timestamp, keyLength, valueLength, encoded?.length ?? 1);
    if (keyLength > 0) this.#copy(keySource, keyStart, keyStart + keyLength);
    this.#end = writeVarint(this.#buffer, valueLength, this.#end);
    if (valueLength > 0) this.#copy(source, valueStart, valueStart + valueLength);
    if (encoded === undefined) this.#buffer[this.#end++] = 0;
    else this.#copy(encoded, 0, encoded.length);
  }

  /** Adds the current record of a cursor unchanged, with the next offset delta or the given one. */
  appendRecord(cursor: RecordCursor, offsetDelta = this.#offsetDelta + 1): void {
    const { buffer, keyLength, valueLength, headersStart, end } = cursor;
    const countStart = headersStart - sizeOfVarint(cursor.headerCount);
    this.#beginRecord(offsetDelta, cursor.timestamp, keyLength, valueLength, end - countStart);
    if (keyLength > 0) this.#copy(buffer, cursor.keyStart, cursor.keyStart + keyLength);
    this.#end = writeVarint(this.#buffer, valueLength, this.#end);
    if (valueLength > 0) this.#copy(buffer, cursor.valueStart, cursor.valueStart + valueLength);
    this.#copy(buffer, countStart, end);
  }

  // Writes a record up to its key length. `tailBytes` is the size of everything after the value.
  #beginRecord(
    offsetDelta: number,
    timestamp: number,
    keyLength: number,
    valueLength: number,
    tailBytes: number,
  ): void {
    const keyBytes = Math.max(keyLength, 0);
    const valueBytes = Math.max(valueLength, 0);
    this.#reserve(MAX_RECORD_OVERHEAD + keyBytes + valueBytes + tailBytes);
    if (!this.#hasBaseTimestamp) this.setBaseTimestamp(timestamp);
    if (timestamp > this.#maxTimestamp) this.#maxTimestamp = timestamp;
    const delta = timestamp - this.#baseTimestamp;
    const length =
      1 +
      sizeOfVarlong(delta) +
      sizeOfVarint(offsetDelta) +
      sizeOfVarint(keyLength) +
      keyBytes +
      sizeOfVarint(valueLength) +
      valueBytes +
      tailBytes;
    const buffer = this.#buffer;
    let at = writeVarint(buffer, length, this.#end);
    buffer[at++] = 0;
    at = writeVarlong(buffer, delta, at);
    at = writeVarint(buffer, offsetDelta, at);
    this.#end = writeVarint(buffer, keyLength, at);
    this.#offsetDelta = offsetDelta;
    this.#recordCount++;
  }

  #reserve(bytes: number): void {
    if (this.#buffer.length - this.#end >= bytes) return;
    const needed = this.#end + bytes;
    const capacity = Math.max(this.#initialBytes, needed, this.#buffer.length * 2);
    const larger = Buffer.allocUnsafe(capacity);
    if (this.#recordCount > 0) this.#buffer.copy(larger, 0, 0, this.#end);
    this.#setBuffer(larger);
  }

  #setBuffer(buffer: Buffer): void {
    this.#buffer = buffer;
    this.#view = new DataView(buffer.buffer, buffer.byteOffset, buffer.length);
  }

  // Little-endian order avoids swapping the bytes, because all common machines are little-endian.
  #copy(source: Uint8Array, start: number, end: number): void {
    const length = end - start;
    if (length === source.length) {
      this.#buffer.set(source, this.#end);
      this.#end += length;
      return;
    }
    const from = this.#viewOf(source);
    if (length > SMALL_COPY_BYTES) {
      this.#buffer.set(new Uint8Array(this.#sourceMemory, this.#sourceOffset + start, length), this.#end);
      this.#end += length;
      return;
    }
    const to = this.#view;
    let read = start;
    let write = this.#end;
    for (; read + 4 <= end; read += 4, write += 4) to.setInt32(write, from.getInt32(read, true), true);
    this.#end += length;
    // The last word overlaps the one before it.
    if (length >= 4) to.setInt32(this.#end - 4, from.getInt32(end - 4, true), true);
    else for (; read < end; read++, write++) to.setUint8(write, from.getUint8(read));
  }

  #viewOf(source: Uint8Array): DataView {
    if (source !== this.#source || this.#sourceView === undefined) {
      this.#source = source;
      this.#sourceMemory = source.buffer;
      this.#sourceOffset = source.byteOffset;
      this.#sourceView = new DataView(this.#sourceMemory, this.#sourceOffset, source.length);
    }
    return this.#sourceView;
  }

  /**
   * Completes the batch and returns its bytes, which then belong to the caller. The builder is empty again.
   * Throws RangeError when there is no record.
   */
  finish(options: BatchOptions = {}): Buffer {
    if (this.#recordCount === 0) throw new RangeError('a record batch needs at least one record');
    const bytes = this.#assemble(options);
    const attributes =
      codecId(options.codec ?? 'none') |
      (options.timestampType === 'LogAppendTime' ? batch.LOG_APPEND_TIME_FLAG : 0) |
      (options.isTransactional === true ? batch.TRANSACTIONAL_FLAG : 0) |
      (options.isControl === true ? batch.CONTROL_FLAG : 0) |
      (options.hasDeleteHorizon === true ? batch.DELETE_HORIZON_FLAG : 0);
    batch.writeBatchHeader(bytes, 0, bytes.length, {
      baseOffset: options.baseOffset ?? 0,
      partitionLeaderEpoch: options.partitionLeaderEpoch ?? batch.NO_PARTITION_LEADER_EPOCH,
      attributes,
      lastOffsetDelta: options.lastOffsetDelta ?? this.#offsetDelta,
      baseTimestamp: this.#baseTimestamp,
      maxTimestamp: options.maxTimestamp ?? this.#maxTimestamp,
      producerId: options.producerId ?? batch.NO_PRODUCER_ID,
      producerEpoch: options.producerEpoch ?? batch.NO_PRODUCER_EPOCH,
      baseSequence: options.baseSequence ?? batch.NO_SEQUENCE,
      recordCount: this.#recordCount,
    });
    this.reset();
    return bytes;
  }

  #assemble(options: BatchOptions): Buffer {
    const codec = options.codec ?? 'none';
    if (codec === 'none') {
      const bytes = this.#buffer.subarray(0, this.#end);
      this.#lastFinishedBuffer = this.#buffer;
      this.#buffer = EMPTY_BUFFER;
      this.#view = EMPTY_VIEW;
      return bytes;
    }
    const records = compress(codec, this.records, options.level, compressed);
    const bytes = Buffer.allocUnsafeSlow(batch.BATCH_HEADER_SIZE + records.length);
    records.copy(bytes, batch.BATCH_HEADER_SIZE);
    return bytes;
  }

  /** Resets the builder and reuses the buffer of the last finished batch, which must no longer be in use. */
  recycle(): void {
    this.reset();
    if (this.#lastFinishedBuffer.length > this.#buffer.length) this.#setBuffer(this.#lastFinishedBuffer);
    this.#lastFinishedBuffer = EMPTY_BUFFER;
  }

  reset(): void {
    this.#end = batch.BATCH_HEADER_SIZE;
    this.#recordCount = 0;
    this.#offsetDelta = -1;
    this.#hasBaseTimestamp = false;
    this.#maxTimestamp = batch.NO_TIMESTAMP;
    this.#source = undefined;
    this.#sourceView = undefined;
    this.#sourceMemory = EMPTY_VIEW.buffer;
  }
}

const EMPTY_VIEW = new DataView(new ArrayBuffer(0));

function encodeHeaders(headers: readonly HeaderToWrite[]): Buffer {
  const keys = headers.map(
    (header) => header.keyBytes ?? (typeof header.key === 'string' ? Buffer.from(header.key) : header.key),
  );
  let capacity = 5;
  headers.forEach((header, i) => {
    capacity += MAX_HEADERS_OVERHEAD + (keys[i]?.length ?? 0) + (header.value?.length ?? 0);
  });
  if (capacity > 0x7fffffff) throw new KafkaError('RECORD_LIST_TOO_LARGE', `headers of ${capacity} bytes`);
  const buffer = Buffer.allocUnsafe(capacity);
  let at = writeVarint(buffer, headers.length, 0);
  headers.forEach((header, i) => {
    const key = keys[i] ?? EMPTY_BUFFER;
    at = writeVarint(buffer, key.length, at);
    buffer.set(key, at);
    at = writeVarint(buffer, header.value === null ? -1 : header.value.length, at + key.length);
    if (header.value !== null) {
      buffer.set(header.value, at);
      at += header.value.length;
    }
  });
  return buffer.subarray(0, at);
}
