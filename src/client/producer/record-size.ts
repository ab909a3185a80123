/** The size of a record before it is encoded, and the producer's limits for it. */
import { namedError } from '../../common/network/errors.ts';
import { BatchBuilder, type HeaderToWrite } from '../../common/records/batch-builder.ts';
import { BATCH_HEADER_SIZE } from '../../common/records/record-batch.ts';
import { sizeOfVarint } from '../../common/records/varint.ts';
import type { ProducerConfig } from './config.ts';

const HEADER_OVERHEAD = 20;
const MAX_UTF8_BYTES_PER_CODE_UNIT = 3;
/** Size that Kafka's producer adds for length, attributes, timestamp and offset of a record at their longest. */
const RECORD_OVERHEAD = 21;

function sizeOfField(length: number): number {
  return sizeOfVarint(length) + Math.max(length, 0);
}

function sizeOfHeaders(headers: readonly HeaderToWrite[]): number {
  return headers.reduce((size, { key, value }) => size + HEADER_OVERHEAD + key.length + (value?.length ?? 0), 0);
}

/** The size that Kafka's producer compares with its limits: the largest size of a batch with only this record. */
function sizeUpperBound(keyLength: number, valueLength: number, headers: readonly HeaderToWrite[]): number {
  let size = BATCH_HEADER_SIZE + RECORD_OVERHEAD + sizeOfField(keyLength) + sizeOfField(valueLength);
  size += sizeOfVarint(headers.length);
  for (const { key, value } of headers) size += sizeOfField(Buffer.byteLength(key)) + sizeOfField(value?.length ?? -1);
  return size;
}

/** A cheap estimate of the bytes that a record adds to a batch. It counts the names of headers in characters. */
export function estimatedSize(payloadBytes: number, headers: readonly HeaderToWrite[]): number {
  return BatchBuilder.upperBound(0, payloadBytes) + (headers.length === 0 ? 0 : sizeOfHeaders(headers));
}

/** A record with at most this {@link estimatedSize} always passes {@link checkRecordSize}. */
export function safeEstimatedSize({ maxRequestSize, bufferMemory }: ProducerConfig): number {
  return Math.floor(Math.min(maxRequestSize, bufferMemory) / MAX_UTF8_BYTES_PER_CODE_UNIT);
}

/** Throws KafkaError MESSAGE_TOO_LARGE for a record that cannot be sent. A length of -1 means null. */
export function checkRecordSize(
  config: ProducerConfig,
  keyLength: number,
  valueLength: number,
  headers: readonly HeaderToWrite[],
): void {
  const size = sizeUpperBound(keyLength, valueLength, headers);
  const { maxRequestSize, bufferMemory } = config;
  if (size > maxRequestSize) {
    throw namedError(
      'MESSAGE_TOO_LARGE',
      `The message is ${size} bytes when serialized which is larger than ${maxRequestSize}, which is the value of the max.request.size configuration.`,
    );
  }
  if (size > bufferMemory) {
    throw namedError(
      'MESSAGE_TOO_LARGE',
      `The message is ${size} bytes when serialized which is larger than the total memory buffer you have configured with the buffer.memory configuration.`,
    );
  }
}
