import { KafkaError } from '../base/kafka-error.ts';
import { BatchBuilder } from './batch-builder.ts';
import { type CodecName, codecName } from './compression.ts';
import { fastScanResult } from './fast-record-scan.ts';
import * as batch from './record-batch.ts';
import { RecordCursor } from './record-cursor.ts';
import { type RecordError, RecordValidationError } from './record-errors.ts';

/** The rules of the log to which a batch is appended (Kafka's LogValidator). */
export interface ValidationRules {
  /** `topic-partition`, for error messages. */
  readonly topicPartition: string;
  /** True for a client's batch: it must not contain what only this broker may write. A coordinator's batch may. */
  readonly isFromClient: boolean;
  /** True when every record needs a key. */
  readonly isCompacted: boolean;
  readonly timestampType: batch.TimestampType;
  readonly timestampBeforeMaxMs: number;
  readonly timestampAfterMaxMs: number;
  /** The codec of the log; undefined keeps the producer's codec. */
  readonly targetCodec: CodecName | undefined;
  readonly targetLevel: number | undefined;
  readonly maxMessageBytes: number;
  /** The limit for each record of a compressed batch. */
  readonly maxDecompressedRecordBytes: number;
}

/** A batch that is ready to be written to the log. */
export interface ValidatedBatch {
  /** The given bytes with a changed header, or new bytes when the batch was rebuilt. */
  readonly bytes: Buffer;
  readonly lastOffset: number;
  readonly maxTimestamp: number;
}

const MIN_RECORD_SIZE = 14;
const HEADER_UP_TO_MAGIC = 17;
/**
 * The limit for the decompressed records of a batch, unless the topic allows larger messages. Apache Kafka has no limit.
 * But 15 KB can become gigabytes, and checking 100 MB of the smallest records takes a second.
 */
const MIN_DECOMPRESSED_LIMIT_BYTES = 64 * 1024 * 1024;
/** The limit for headers in a batch. Checking a header of two bytes takes 100 times as long as two bytes of a value. */
const MAX_HEADERS = 4_000_000;
// A batch can have millions of invalid records, and nobody reads a report on all of them.
const MAX_RECORD_ERRORS = 10_000;
/** Older versions of Produce may have any message format and codec. */
export const FIRST_VERSION_WITH_BATCHES = 3;
const FIRST_VERSION_WITH_ZSTD = 7;

const cursor = new RecordCursor();

export function maxDecompressedBytesOf({ maxMessageBytes }: Pick<ValidationRules, 'maxMessageBytes'>): number {
  return Math.max(MIN_DECOMPRESSED_LIMIT_BYTES, maxMessageBytes);
}

/**
 * The size of the first batch in `records` in bytes; 0 when the batch is incomplete. Throws CORRUPT_MESSAGE when its size
 * or magic is impossible.
 */
export function firstBatchSize(records: Buffer, at = 0): number {
  const remaining = records.length - at;
  if (remaining < batch.LOG_OVERHEAD) return 0;
  const length = batch.batchLength(records, at);
  if (length < MIN_RECORD_SIZE) {
    throw new KafkaError(
      'CORRUPT_MESSAGE',
      `Record size ${length} is less than the minimum record overhead (${MIN_RECORD_SIZE})`,
    );
  }
  if (remaining < HEADER_UP_TO_MAGIC) return 0;
  const magic = batch.magic(records, at);
  if (magic < 0 || magic > batch.CURRENT_MAGIC) {
    throw new KafkaError('CORRUPT_MESSAGE', `Invalid magic found in record: ${magic}`);
  }
  return remaining < length + batch.LOG_OVERHEAD ? 0 : length + batch.LOG_OVERHEAD;
}

/**
 * Returns the batch that a Produce request has for one partition. Checks, as Kafka's ProduceRequest does, that there is
 * exactly one batch and that it has magic 2; a partial batch behind it is cut off. Throws INVALID_RECORD,
 * CORRUPT_MESSAGE or UNSUPPORTED_COMPRESSION_TYPE (zstd in versions 3 to 6).
 */
export function onlyBatchOfProduceRequest(records: Buffer, apiVersion: number): Buffer {
  const sizeBytes = firstBatchSize(records);
  const prefix = `Produce requests with version ${apiVersion} are`;
  if (sizeBytes === 0) {
    throw new KafkaError(
      'INVALID_RECORD',
      `Produce requests with version ${apiVersion} must have at least one record batch per partition`,
    );
  }
  if (batch.magic(records, 0) !== batch.CURRENT_MAGIC) {
    throw new KafkaError(
      'INVALID_RECORD',
      `${prefix} only allowed to contain record batches with magic version ${batch.CURRENT_MAGIC}`,
    );
  }
  if (sizeBytes < batch.BATCH_HEADER_SIZE) {
    throw new KafkaError('CORRUPT_MESSAGE', `Record size ${sizeBytes} is less than a record batch header`);
  }
  const forbidsZstd = apiVersion >= FIRST_VERSION_WITH_BATCHES && apiVersion < FIRST_VERSION_WITH_ZSTD;
  if (forbidsZstd && codecName(batch.codecId(records, 0)) === 'zstd') {
    throw new KafkaError('UNSUPPORTED_COMPRESSION_TYPE', `${prefix} not allowed to use ZStandard compression`);
  }
  if (firstBatchSize(records, sizeBytes) > 0) {
    throw new KafkaError('INVALID_RECORD', `${prefix} only allowed to contain exactly one record batch per partition`);
  }
  return sizeBytes === records.length ? records : records.subarray(0, sizeBytes);
}

/**
 * Validates one whole batch as Kafka's broker does on a produce, then changes its header in place: base offset, leader
 * epoch and, if they differ, timestamp type and maxTimestamp with a new CRC. The batch is rebuilt only when the log has
 * another codec, or when a compressed batch has offset deltas other than 0 to n-1.
 *
 * @param bytes exactly one batch
 * @param baseOffset the offset of its first record
 * @param nowMs the broker's time
 * @param decompressed the records of a batch that the broker has compressed itself
 */
export function validateAndAssign(
  bytes: Buffer,
  rules: ValidationRules,
  baseOffset: number,
  leaderEpoch: number,
  nowMs: number,
  decompressed?: Buffer,
): ValidatedBatch {
  checkBatchIntegrity(bytes, rules);
  if (rules.isFromClient) checkClientBatch(bytes, rules.topicPartition);
  const isControl = batch.isControl(bytes, 0);
  const sourceCodec = codecName(batch.codecId(bytes, 0));
  // Transaction markers are never compressed, whatever codec the topic has.
  const targetCodec = isControl && sourceCodec === 'none' ? 'none' : (rules.targetCodec ?? sourceCodec);
  const scan = scanRecords(bytes, rules, nowMs, decompressed);
  const isRebuilt = targetCodec !== sourceCodec || (sourceCodec !== 'none' && !scan.hasExpectedDeltas);
  const isAppendTime = rules.timestampType === 'LogAppendTime';
  const maxTimestamp = isAppendTime ? nowMs : scan.maxTimestamp;
  const result = isRebuilt ? rebuild(bytes, targetCodec, rules) : bytes;
  const lastOffset = baseOffset + scan.recordCount - 1;
  batch.setLastOffset(result, 0, lastOffset);
  batch.setPartitionLeaderEpoch(result, 0, leaderEpoch);
  batch.setMaxTimestamp(result, 0, rules.timestampType, maxTimestamp);
  return { bytes: result, lastOffset, maxTimestamp };
}

function checkBatchIntegrity(bytes: Buffer, rules: ValidationRules): void {
  const topicPartition = rules.topicPartition;
  if (bytes.length < batch.BATCH_HEADER_SIZE || batch.batchSizeBytes(bytes, 0) !== bytes.length) {
    throw new KafkaError(
      'CORRUPT_MESSAGE',
      `Record is corrupt (${bytes.length} bytes) in topic partition ${topicPartition}.`,
    );
  }
  if (batch.magic(bytes, 0) !== batch.CURRENT_MAGIC) {
    throw new KafkaError('CORRUPT_MESSAGE', `Invalid magic found in record: ${batch.magic(bytes, 0)}`);
  }
  if (rules.isFromClient && batch.baseOffset(bytes, 0) !== 0) {
    throw new KafkaError(
      'INVALID_RECORD',
      `The baseOffset of the record batch in the append to ${topicPartition} should be 0, but it is ${batch.baseOffset(bytes, 0)}`,
    );
  }
  if (bytes.length > rules.maxMessageBytes) {
    throw new KafkaError(
      'MESSAGE_TOO_LARGE',
      `The record batch size in the append to ${topicPartition} is ${bytes.length} bytes which exceeds the maximum configured value of ${rules.maxMessageBytes}).`,
    );
  }
  if (!batch.hasValidCrc(bytes, 0)) {
    throw new KafkaError(
      'CORRUPT_MESSAGE',
      `Record is corrupt (stored crc = ${batch.storedCrc(bytes, 0)}) in topic partition ${topicPartition}.`,
    );
  }
}

function checkClientBatch(bytes: Buffer, topicPartition: string): void {
  const lastDelta = batch.lastOffsetDelta(bytes, 0);
  const count = batch.recordCount(bytes, 0);
  const range = `[0, ${lastDelta}]`;
  if (lastDelta < 0) {
    throw new KafkaError(
      'INVALID_RECORD',
      `Batch has an invalid offset range: ${range} in topic partition ${topicPartition}`,
    );
  }
  if (count <= 0) {
    throw new KafkaError(
      'INVALID_RECORD',
      `Invalid reported count for record batch: ${count} in topic partition ${topicPartition}`,
    );
  }
  if (count !== lastDelta + 1) {
    throw new KafkaError(
      'INVALID_RECORD',
      `Inconsistent batch offset range ${range} and count of records ${count} in topic partition ${topicPartition}`,
    );
  }
  if (batch.isControl(bytes, 0)) {
    throw new KafkaError(
      'INVALID_RECORD',
      `Clients are not allowed to write control records in topic partition ${topicPartition}`,
    );
  }
  if (batch.hasProducerId(bytes, 0) && batch.baseSequence(bytes, 0) < 0) {
    throw new KafkaError(
      'INVALID_RECORD',
      `Invalid sequence number ${batch.baseSequence(bytes, 0)} in record batch with producerId ${batch.producerId(bytes, 0)} in topic partition ${topicPartition}`,
    );
  }
}

interface Scan {
  readonly maxTimestamp: number;
  readonly recordCount: number;
  readonly hasExpectedDeltas: boolean;
}

// The fast path handles typical producer records. Anything else falls back to a second pass with full validation.
function scanRecords(bytes: Buffer, rules: ValidationRules, nowMs: number, decompressed: Buffer | undefined): Scan {
  const earliest = nowMs - rules.timestampBeforeMaxMs;
  const latest = nowMs + rules.timestampAfterMaxMs;
  cursor.open(bytes, 0, maxDecompressedBytesOf(rules), decompressed);
  const baseTimestamp = batch.baseTimestamp(bytes, 0);
  if (
    !mayHaveTooLargeRecord(bytes, rules) &&
    batch.timestampType(bytes, 0) === 'CreateTime' &&
    cursor.passesFastScan(rules.isCompacted)
  ) {
    const minTimestamp = baseTimestamp + fastScanResult.minTimestampDelta;
    const maxTimestamp = baseTimestamp + fastScanResult.maxTimestampDelta;
    const isInRange = minTimestamp >= Math.max(earliest, 0) && maxTimestamp <= latest;
    if (isInRange || rules.timestampType === 'LogAppendTime') {
      cursor.release();
      return { maxTimestamp, recordCount: batch.recordCount(bytes, 0), hasExpectedDeltas: true };
    }
  }
  return scanSlowPath(bytes, rules, earliest, latest);
}

function mayHaveTooLargeRecord(bytes: Buffer, rules: ValidationRules): boolean {
  return cursor.buffer !== bytes && cursor.buffer.length > rules.maxDecompressedRecordBytes;
}

function checkRecordSize(maxBytes: number): void {
  if (cursor.bodySizeBytes <= maxBytes) return;
  const problem = `${cursor.bodySizeBytes} exceeds the configured maximum record size of ${maxBytes}`;
  throw new KafkaError('INVALID_RECORD', `Invalid record size: ${problem}.`);
}

// The cursor must be before the first record. Memory is allocated only for invalid records.
function scanSlowPath(bytes: Buffer, rules: ValidationRules, earliest: number, latest: number): Scan {
  const isCreateTime = rules.timestampType === 'CreateTime';
  const claimsAppendTime = batch.timestampType(bytes, 0) === 'LogAppendTime';
  const errors = new RecordErrors();
  let maxTimestamp = batch.NO_TIMESTAMP;
  let hasExpectedDeltas = true;
  let index = 0;
  let headerCount = 0;
  const checksSizes = mayHaveTooLargeRecord(bytes, rules);
  while (cursor.next()) {
    if (checksSizes) checkRecordSize(rules.maxDecompressedRecordBytes);
    headerCount += cursor.headerCount;
    if (headerCount > MAX_HEADERS) throw new KafkaError('INVALID_RECORD', 'The batch has too many record headers.');
    cursor.checkHeaders();
    const { timestamp } = cursor;
    if (rules.isCompacted && cursor.keyLength < 0) {
      errors.add(index, `Compacted topic cannot accept message without key in topic partition ${rules.topicPartition}`);
    } else if (isCreateTime && timestamp !== batch.NO_TIMESTAMP) {
      if (timestamp < earliest || timestamp > latest) errors.addTimestamp(index, outOfRange(cursor, earliest, latest));
    } else if (claimsAppendTime) {
      errors.addTimestamp(index, wrongTimestampType(cursor));
    }
    if (timestamp > maxTimestamp) maxTimestamp = timestamp;
    if (cursor.offsetDelta !== index) hasExpectedDeltas = false;
    index++;
  }
  cursor.release();
  errors.throwIfAny();
  return { maxTimestamp, recordCount: index, hasExpectedDeltas };
}

function outOfRange(record: RecordCursor, earliest: number, latest: number): string {
  const from = earliest === Number.NEGATIVE_INFINITY ? '-9223372036854775808' : String(earliest);
  const to = latest === Number.POSITIVE_INFINITY ? '9223372036854775807' : String(latest);
  return `Timestamp ${record.timestamp} of message with offset ${record.offset} is out of range. The timestamp should be within [${from}, ${to}]`;
}

function wrongTimestampType(record: RecordCursor): string {
  return `Invalid timestamp type in message with offset ${record.offset}. Producer should not set timestamp type to LogAppendTime.`;
}

class RecordErrors {
  #errors: RecordError[] = [];
  #hasTimestampError = false;

  add(batchIndex: number, message: string): void {
    if (this.#errors.length < MAX_RECORD_ERRORS) this.#errors.push({ batchIndex, message });
  }

  addTimestamp(batchIndex: number, message: string): void {
    this.#hasTimestampError = true;
    this.add(batchIndex, message);
  }

  throwIfAny(): void {
    const errors = this.#errors;
    if (errors.length === 0) return;
    if (this.#hasTimestampError) {
      const message = 'One or more records have been rejected due to invalid timestamp';
      throw new RecordValidationError('INVALID_TIMESTAMP', message, errors);
    }
    const firstErrors = errors
      .slice(0, 3)
      .map((e) => `RecordError(batchIndex=${e.batchIndex}, message='${e.message}')`);
    throw new RecordValidationError(
      'INVALID_RECORD',
      `One or more records have been rejected due to ${errors.length} record errors in total, and only showing the first three errors at most: [${firstErrors.join(', ')}]`,
      errors,
    );
  }
}

function rebuild(bytes: Buffer, codec: CodecName, rules: ValidationRules): Buffer {
  const builder = new BatchBuilder(bytes.length);
  cursor.open(bytes, 0, maxDecompressedBytesOf(rules));
  while (cursor.next()) builder.appendRecord(cursor);
  cursor.release();
  const rebuilt = builder.finish({
    codec,
    level: rules.targetLevel,
    producerId: batch.producerId(bytes, 0),
    producerEpoch: batch.producerEpoch(bytes, 0),
    baseSequence: batch.baseSequence(bytes, 0),
    isTransactional: batch.isTransactional(bytes, 0),
  });
  if (rebuilt.length > rules.maxMessageBytes) {
    throw new KafkaError(
      'MESSAGE_TOO_LARGE',
      `Message batch size is ${rebuilt.length} bytes in append to partition ${rules.topicPartition} which exceeds the maximum configured size of ${rules.maxMessageBytes}.`,
    );
  }
  return rebuilt;
}
