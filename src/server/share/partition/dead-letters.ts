/** The records of a dead-letter topic (KIP-1191). The header names and values are Kafka's. */

import { KafkaError } from '../../../common/base/kafka-error.ts';
import { BatchBuilder } from '../../../common/records/batch-builder.ts';
import { BATCH_HEADER_SIZE, lastOffset } from '../../../common/records/record-batch.ts';
import { RecordCursor } from '../../../common/records/record-cursor.ts';
import type { AcquiredRecords } from './acquisition.ts';

/** Records that are never delivered again: a member has rejected them, or they have reached the delivery count limit. */
export interface DeadLetterRange extends AcquiredRecords {
  readonly isRejected: boolean;
}

export interface DeadLetterSource {
  readonly groupId: string;
  readonly topic: string;
  readonly partition: number;
  /** Reads the first batch that ends at or after an offset. Undefined when records are not copied. */
  readonly readBatch: ((offset: number) => Buffer | undefined) | undefined;
}

/** Building a batch and reading its source records block the event loop. */
const MAX_RECORDS_PER_BATCH = 1000;
const MAX_READ_BYTES_PER_BATCH = 4 * 1024 * 1024;
/** The lengths of a header's name and value take at most this many bytes. */
const HEADER_OVERHEAD = 4;

/** Builds batches with one DLQ record for each offset in the given ranges. */
export class DeadLetterBatchBuilder {
  readonly #source: DeadLetterSource;
  /** The unprocessed ranges in descending order. */
  readonly #remaining: DeadLetterRange[];
  readonly #cursor = new RecordCursor();
  #nextOffset = 0;
  /** The last offset of the cursor's batch. */
  #batchLastOffset = -1;
  #readBytes = 0;
  #hasRecord = false;

  constructor(source: DeadLetterSource, records: readonly DeadLetterRange[]) {
    this.#source = source;
    this.#remaining = [...records].sort((a, b) => b.firstOffset - a.firstOffset);
  }

  /**
   * The next batch; undefined after the last. If the source record is deleted or too large, the DLQ record has only
   * headers.
   */
  nextBatch(timestamp: number, maxBytes: number): Buffer | undefined {
    const builder = new BatchBuilder();
    const cursor = this.#cursor;
    this.#readBytes = 0;
    while (builder.recordCount < MAX_RECORDS_PER_BATCH && this.#readBytes < MAX_READ_BYTES_PER_BATCH) {
      const records = this.#remaining.at(-1);
      if (records === undefined) break;
      const offset = Math.max(this.#nextOffset, records.firstOffset);
      const headers = this.#headers(records, offset);
      const headersOnlyBytes = headers.reduce(
        (sum, { key, value }) => sum + key.length + value.length + HEADER_OVERHEAD,
        BatchBuilder.upperBound(0, 0),
      );
      const fullBytes = this.#seek(offset) ? headersOnlyBytes + cursor.headersStart - cursor.keyStart : maxBytes;
      const isCopied = BATCH_HEADER_SIZE + fullBytes <= maxBytes;
      if (builder.recordCount > 0 && builder.sizeBytes + (isCopied ? fullBytes : headersOnlyBytes) > maxBytes) break;
      builder.append(timestamp, isCopied ? cursor.key() : null, isCopied ? cursor.value() : null, headers);
      this.#nextOffset = offset + 1;
      if (offset >= records.lastOffset) this.#remaining.pop();
    }
    return builder.recordCount === 0 ? undefined : builder.finish();
  }

  /** Moves the cursor forward to the record at `offset`; false when that cannot be read. */
  #seek(offset: number): boolean {
    const cursor = this.#cursor;
    try {
      if (offset > this.#batchLastOffset) {
        const batch = this.#source.readBatch?.(offset);
        if (batch === undefined) return false;
        this.#batchLastOffset = lastOffset(batch, 0);
        cursor.open(batch, 0);
        this.#readBytes += cursor.buffer.length;
        this.#hasRecord = cursor.next();
      }
      while (this.#hasRecord && cursor.offset < offset) this.#hasRecord = cursor.next();
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      this.#hasRecord = false;
    }
    return this.#hasRecord && cursor.offset === offset;
  }

  #headers({ deliveryCount, isRejected }: DeadLetterRange, offset: number) {
    const { topic, partition, groupId: group } = this.#source;
    const message = isRejected ? 'Offset rejected by client.' : 'Offset delivery count exceeded the threshold.';
    return Object.entries({ topic, partition, offset, group, 'delivery.count': deliveryCount, message }).map(
      ([name, value]) => ({ key: `__dlq.errors.${name}`, value: Buffer.from(String(value)) }),
    );
  }
}
