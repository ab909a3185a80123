import { readExactInt64 } from '../base/bytes.ts';
import type { ExactInt64 } from '../base/java/exact-int64.ts';
import { KafkaError } from '../base/kafka-error.ts';
import { crc32c } from './crc32c.ts';

export { crc32c };

/**
 * Functions for the header of a record batch (magic 2) that starts at byte `at` of a buffer; there are no batch objects.
 * KIP-98 describes the layout. The CRC does not cover baseOffset, batchLength, partitionLeaderEpoch and magic, so a
 * broker can change them without computing it again.
 *
 * An int64 is a number here. A value outside the safe integers is never rounded; it causes `CORRUPT_MESSAGE`.
 */

/** The size of a batch's header in bytes. */
export const BATCH_HEADER_SIZE = 61;
/** The number of bytes that batchLength does not count: baseOffset and batchLength itself. */
export const LOG_OVERHEAD = 12;
/** The format version that ottla reads and writes. */
export const CURRENT_MAGIC = 2;

export const NO_PRODUCER_ID = -1;
export const NO_PRODUCER_EPOCH = -1;
export const NO_SEQUENCE = -1;
export const NO_TIMESTAMP = -1;
export const NO_PARTITION_LEADER_EPOCH = -1;

/** Positions of the fields, relative to the start of the batch. */
export const BATCH_LENGTH_AT = 8;
export const PARTITION_LEADER_EPOCH_AT = 12;
export const MAGIC_AT = 16;
const CRC_AT = 17;
const ATTRIBUTES_AT = 21;
const LAST_OFFSET_DELTA_AT = 23;
const BASE_TIMESTAMP_AT = 27;
const MAX_TIMESTAMP_AT = 35;
const PRODUCER_ID_AT = 43;
const PRODUCER_EPOCH_AT = 51;
const BASE_SEQUENCE_AT = 53;
const RECORD_COUNT_AT = 57;

/** The bits of the batch attributes. */
export const CODEC_MASK = 0x07;
export const LOG_APPEND_TIME_FLAG = 0x08;
export const TRANSACTIONAL_FLAG = 0x10;
export const CONTROL_FLAG = 0x20;
export const DELETE_HORIZON_FLAG = 0x40;

export type TimestampType = 'CreateTime' | 'LogAppendTime';

const TWO_POW_32 = 0x1_0000_0000;

/** Reads an int64 as a number. Throws CORRUPT_MESSAGE when it is not a safe integer. */
export function readInt64(buffer: Buffer, at: number): number {
  const value = buffer.readInt32BE(at) * TWO_POW_32 + buffer.readUInt32BE(at + 4);
  if (!Number.isSafeInteger(value)) {
    throw new KafkaError('CORRUPT_MESSAGE', `the int64 ${buffer.readBigInt64BE(at)} is out of the supported range`);
  }
  return value;
}

/** Writes a safe integer as an int64. Throws INVALID_REQUEST for other values, which could not be read again. */
export function writeInt64(buffer: Buffer, value: number, at: number): void {
  if (!Number.isSafeInteger(value)) {
    throw new KafkaError('INVALID_REQUEST', `the int64 ${value} is out of the supported range`);
  }
  const high = Math.floor(value / TWO_POW_32);
  buffer.writeInt32BE(high, at);
  buffer.writeUInt32BE(value - high * TWO_POW_32, at + 4);
}

/** The sequence that is `increment` (>= 0) records after `sequence`. The largest int32 is followed by 0. */
export function incrementSequence(sequence: number, increment: number): number {
  return sequence > 0x7fffffff - increment ? increment - (0x7fffffff - sequence) - 1 : sequence + increment;
}

export const baseOffset = (buffer: Buffer, at: number): number => readInt64(buffer, at);
/** The number of bytes after the batchLength field, as stored; not checked. */
export const batchLength = (buffer: Buffer, at: number): number => buffer.readInt32BE(at + BATCH_LENGTH_AT);
/** The size of the whole batch in bytes; not checked. */
export const batchSizeBytes = (buffer: Buffer, at: number): number => LOG_OVERHEAD + batchLength(buffer, at);
export const partitionLeaderEpoch = (buffer: Buffer, at: number): number =>
  buffer.readInt32BE(at + PARTITION_LEADER_EPOCH_AT);
export const magic = (buffer: Buffer, at: number): number => buffer.readInt8(at + MAGIC_AT);
/** The stored CRC-32C, unsigned. */
export const storedCrc = (buffer: Buffer, at: number): number => buffer.readUInt32BE(at + CRC_AT);
export const attributes = (buffer: Buffer, at: number): number => buffer.readInt16BE(at + ATTRIBUTES_AT);
/** The codec's id, 0 to 7; `compression.ts` knows the names. */
export const codecId = (buffer: Buffer, at: number): number => attributes(buffer, at) & CODEC_MASK;
export const timestampType = (buffer: Buffer, at: number): TimestampType =>
  (attributes(buffer, at) & LOG_APPEND_TIME_FLAG) === 0 ? 'CreateTime' : 'LogAppendTime';
export const isTransactional = (buffer: Buffer, at: number): boolean =>
  (attributes(buffer, at) & TRANSACTIONAL_FLAG) !== 0;
export const isControl = (buffer: Buffer, at: number): boolean => (attributes(buffer, at) & CONTROL_FLAG) !== 0;
export const lastOffsetDelta = (buffer: Buffer, at: number): number => buffer.readInt32BE(at + LAST_OFFSET_DELTA_AT);
export const lastOffset = (buffer: Buffer, at: number): number => readInt64(buffer, at) + lastOffsetDelta(buffer, at);
export const baseTimestamp = (buffer: Buffer, at: number): number => readInt64(buffer, at + BASE_TIMESTAMP_AT);
export const maxTimestamp = (buffer: Buffer, at: number): number => readInt64(buffer, at + MAX_TIMESTAMP_AT);
export const producerId = (buffer: Buffer, at: number): number => readInt64(buffer, at + PRODUCER_ID_AT);
/** For clients: other brokers may assign ids beyond the safe integers. */
export const exactProducerId = (buffer: Buffer, at: number): ExactInt64 => readExactInt64(buffer, at + PRODUCER_ID_AT);
export const hasProducerId = (buffer: Buffer, at: number): boolean => buffer.readInt32BE(at + PRODUCER_ID_AT) >= 0;
export const producerEpoch = (buffer: Buffer, at: number): number => buffer.readInt16BE(at + PRODUCER_EPOCH_AT);
export const baseSequence = (buffer: Buffer, at: number): number => buffer.readInt32BE(at + BASE_SEQUENCE_AT);
/** The sequence of the last record; -1 when the batch has no sequences. */
export function lastSequence(buffer: Buffer, at: number): number {
  const first = baseSequence(buffer, at);
  return first === NO_SEQUENCE ? NO_SEQUENCE : incrementSequence(first, lastOffsetDelta(buffer, at));
}
export const recordCount = (buffer: Buffer, at: number): number => buffer.readInt32BE(at + RECORD_COUNT_AT);
/** The time in ms after which a compacted batch may lose its tombstones and markers (KIP-534); undefined when not set. */
export const deleteHorizonMs = (buffer: Buffer, at: number): number | undefined =>
  (attributes(buffer, at) & DELETE_HORIZON_FLAG) === 0 ? undefined : baseTimestamp(buffer, at);

export const setBaseOffset = (buffer: Buffer, at: number, value: number): void => writeInt64(buffer, value, at);
/** Sets baseOffset so that the last record gets the offset `value`. */
export const setLastOffset = (buffer: Buffer, at: number, value: number): void =>
  writeInt64(buffer, value - lastOffsetDelta(buffer, at), at);
export function setPartitionLeaderEpoch(buffer: Buffer, at: number, value: number): void {
  buffer.writeInt32BE(value, at + PARTITION_LEADER_EPOCH_AT);
}
/** Sets the producer's id, epoch and first sequence. The CRC is wrong until {@link writeCrc} is called. */
export function setProducer(buffer: Buffer, at: number, id: ExactInt64, epoch: number, sequence: number): void {
  if (typeof id === 'string') buffer.writeBigInt64BE(BigInt(id), at + PRODUCER_ID_AT);
  else writeInt64(buffer, id, at + PRODUCER_ID_AT);
  buffer.writeInt16BE(epoch, at + PRODUCER_EPOCH_AT);
  buffer.writeInt32BE(sequence, at + BASE_SEQUENCE_AT);
}

/**
 * Sets the timestamp type and maxTimestamp (ms), and computes a new CRC. Does nothing when both values are already right,
 * so the batch stays as it was sent.
 */
export function setMaxTimestamp(buffer: Buffer, at: number, type: TimestampType, timestamp: number): void {
  const before = attributes(buffer, at);
  const after = type === 'LogAppendTime' ? before | LOG_APPEND_TIME_FLAG : before & ~LOG_APPEND_TIME_FLAG;
  if (before === after && maxTimestamp(buffer, at) === timestamp) return;
  buffer.writeInt16BE(after, at + ATTRIBUTES_AT);
  writeInt64(buffer, timestamp, at + MAX_TIMESTAMP_AT);
  writeCrc(buffer, at);
}

/** Computes the CRC-32C of a batch, unsigned. The buffer must contain the whole batch. */
export function computeCrc(buffer: Buffer, at: number): number {
  return crc32c(buffer.subarray(at + ATTRIBUTES_AT, at + batchSizeBytes(buffer, at)));
}

/** True when the stored CRC matches the bytes. The buffer must contain the whole batch. */
export function hasValidCrc(buffer: Buffer, at: number): boolean {
  return computeCrc(buffer, at) === storedCrc(buffer, at);
}

/** Computes the CRC of the current bytes and stores it. */
export function writeCrc(buffer: Buffer, at: number): void {
  buffer.writeUInt32BE(computeCrc(buffer, at), at + CRC_AT);
}

/** The header fields that {@link writeBatchHeader} writes. */
export interface BatchHeader {
  readonly baseOffset: number;
  readonly partitionLeaderEpoch: number;
  readonly attributes: number;
  readonly lastOffsetDelta: number;
  readonly baseTimestamp: number;
  readonly maxTimestamp: number;
  readonly producerId: ExactInt64;
  readonly producerEpoch: number;
  readonly baseSequence: number;
  readonly recordCount: number;
}

/** Writes the 61 header bytes of a batch of `sizeBytes`. The records must already be there, because the CRC covers them. */
export function writeBatchHeader(buffer: Buffer, at: number, sizeBytes: number, header: BatchHeader): void {
  writeInt64(buffer, header.baseOffset, at);
  buffer.writeInt32BE(sizeBytes - LOG_OVERHEAD, at + BATCH_LENGTH_AT);
  buffer.writeInt32BE(header.partitionLeaderEpoch, at + PARTITION_LEADER_EPOCH_AT);
  buffer.writeInt8(CURRENT_MAGIC, at + MAGIC_AT);
  buffer.writeInt16BE(header.attributes, at + ATTRIBUTES_AT);
  buffer.writeInt32BE(header.lastOffsetDelta, at + LAST_OFFSET_DELTA_AT);
  writeInt64(buffer, header.baseTimestamp, at + BASE_TIMESTAMP_AT);
  writeInt64(buffer, header.maxTimestamp, at + MAX_TIMESTAMP_AT);
  setProducer(buffer, at, header.producerId, header.producerEpoch, header.baseSequence);
  buffer.writeInt32BE(header.recordCount, at + RECORD_COUNT_AT);
  writeCrc(buffer, at);
}

/**
 * Fills `target` with the header of the batch at `at`, and with `count` of its records, which are given uncompressed.
 */
export function writeSubBatch(target: Buffer, buffer: Buffer, at: number, records: Buffer, count: number): void {
  buffer.copy(target, 0, at, at + BATCH_HEADER_SIZE);
  records.copy(target, BATCH_HEADER_SIZE);
  target.writeInt32BE(target.length - LOG_OVERHEAD, BATCH_LENGTH_AT);
  target.writeInt16BE(attributes(target, 0) & ~CODEC_MASK, ATTRIBUTES_AT);
  target.writeInt32BE(count, RECORD_COUNT_AT);
  writeCrc(target, 0);
}

/** The positions of the complete batches in bytes from a log. A fetch can end within a batch. */
export function* batchesIn(bytes: Buffer): Generator<number, undefined> {
  for (let at = 0; at + BATCH_HEADER_SIZE <= bytes.length;) {
    const sizeBytes = batchSizeBytes(bytes, at);
    if (sizeBytes < BATCH_HEADER_SIZE || at + sizeBytes > bytes.length) return;
    yield at;
    at += sizeBytes;
  }
}
