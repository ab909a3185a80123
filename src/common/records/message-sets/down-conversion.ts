/**
 * Converts fetched record batches to a message set, as Kafka 3.9 does. Offsets and codecs stay. Headers and control batches
 * are dropped, and format 0 also drops the timestamps.
 */
import { KafkaError } from '../../base/kafka-error.ts';
import { type CodecName, codecId, codecName, compress } from '../compression.ts';
import * as batch from '../record-batch.ts';
import { RecordCursor } from '../record-cursor.ts';
import { ScratchBuffer } from '../scratch-buffer.ts';
import type { MessageFormat } from './message.ts';
import { MessageSetWriter } from './message-set-writer.ts';

export interface DownConverted {
  readonly messageSet: Buffer;
  readonly recordCount: number;
  /** The offset after the last message, where the consumer goes on. Without a message: the offset after the dropped batches. */
  readonly nextOffset: number;
  /** The size of the messages before compression, as a measure of the work. */
  readonly uncompressedBytes: number;
}

const NO_LIMIT = Number.POSITIVE_INFINITY;
/** In format 0, the checksum of the lz4 frame descriptor wrongly includes the frame's magic number (KIP-57). */
const LZ4_CHECKSUM_OF_FORMAT_0 = { at: 6, value: 0x1a };

/** Holds the decompressed records of a batch, and then its compressed messages. */
const scratch = new ScratchBuffer();

/**
 * The result has the whole first batch with a record from `fetchOffset` on, and further messages while it is no larger than
 * `batches`. No batch is begun beyond `maxUncompressedBytes`. It ends before a batch that is corrupt or uses zstd; if that is
 * the first one, this throws KafkaError.
 */
export function downConvert(
  batches: Buffer,
  format: MessageFormat,
  fetchOffset: number,
  maxUncompressedBytes: number,
  allocate: (sizeBytes: number) => Buffer = Buffer.allocUnsafe,
): DownConverted {
  const conversion = new Conversion(batches, format, fetchOffset, allocate(batches.length));
  for (const at of batch.batchesIn(batches)) {
    const isFirst = conversion.recordCount === 0;
    try {
      if (!conversion.add(at, isFirst ? NO_LIMIT : batches.length)) break;
    } catch (error) {
      if (isFirst || !(error instanceof KafkaError)) throw error;
      break;
    }
    if (conversion.uncompressedBytes >= maxUncompressedBytes) break;
  }
  return conversion;
}

class Conversion implements DownConverted {
  recordCount = 0;
  nextOffset: number;
  uncompressedBytes = 0;
  readonly #batches: Buffer;
  readonly #format: MessageFormat;
  readonly #fetchOffset: number;
  readonly #record = new RecordCursor(scratch);
  readonly #writer: MessageSetWriter;
  #innerWriter: MessageSetWriter | undefined;

  constructor(batches: Buffer, format: MessageFormat, fetchOffset: number, target: Buffer) {
    this.#batches = batches;
    this.#format = format;
    this.#fetchOffset = fetchOffset;
    this.nextOffset = fetchOffset;
    this.#writer = new MessageSetWriter(format, target);
  }

  get messageSet(): Buffer {
    return this.#writer.bytes;
  }

  /** Converts one batch. Returns false when not all of it fits into `maxBytes`. */
  add(at: number, maxBytes: number): boolean {
    const batches = this.#batches;
    // The messages get new checksums, so the consumer could not notice the damage.
    if (!batch.hasValidCrc(batches, at))
      throw new KafkaError('CORRUPT_MESSAGE', `the batch at offset ${batch.baseOffset(batches, at)} has a wrong CRC`);
    if (!batch.isControl(batches, at)) {
      const codec = codecName(batch.codecId(batches, at));
      if (codec === 'zstd') throw new KafkaError('UNSUPPORTED_COMPRESSION_TYPE', 'zstd needs message format 2');
      const attributes = this.#format === 0 ? 0 : batch.attributes(batches, at) & batch.LOG_APPEND_TIME_FLAG;
      this.#record.open(batches, at);
      const fits =
        codec === 'none' ? this.#addMessages(attributes, maxBytes) : this.#addWrapper(codec, attributes, maxBytes);
      if (!fits) return false;
    }
    if (this.recordCount === 0) this.nextOffset = batch.lastOffset(batches, at) + 1;
    return true;
  }

  #addMessages(attributes: number, maxBytes: number): boolean {
    const record = this.#record;
    const writer = this.#writer;
    while (record.next()) {
      if (record.offset < this.#fetchOffset) continue;
      const { sizeBytes } = writer;
      if (!writer.append(record.offset, attributes, record.timestamp, record, maxBytes)) return false;
      this.uncompressedBytes += writer.sizeBytes - sizeBytes;
      this.recordCount++;
      this.nextOffset = record.offset + 1;
    }
    return true;
  }

  /** The wrapper also has the records before the fetch offset. */
  #addWrapper(codec: CodecName, attributes: number, maxBytes: number): boolean {
    const record = this.#record;
    this.#innerWriter ??= new MessageSetWriter(this.#format, Buffer.allocUnsafe(record.buffer.length));
    const inner = this.#innerWriter;
    inner.sizeBytes = 0;
    let baseOffset = this.#format === 0 ? 0 : undefined;
    let maxTimestamp = batch.NO_TIMESTAMP;
    let count = 0;
    while (record.next()) {
      baseOffset ??= record.offset;
      inner.append(record.offset - baseOffset, attributes, record.timestamp, record, NO_LIMIT);
      maxTimestamp = Math.max(maxTimestamp, record.timestamp);
      if (record.offset >= this.#fetchOffset) count++;
    }
    // Compaction has removed the batch's last records.
    if (count === 0) return true;
    this.uncompressedBytes += inner.sizeBytes;
    const buffer = compress(codec, inner.bytes, undefined, scratch);
    if (codec === 'lz4' && this.#format === 0) buffer[LZ4_CHECKSUM_OF_FORMAT_0.at] = LZ4_CHECKSUM_OF_FORMAT_0.value;
    const payload = { buffer, keyStart: 0, keyLength: -1, valueStart: 0, valueLength: buffer.length };
    if (!this.#writer.append(record.offset, attributes | codecId(codec), maxTimestamp, payload, maxBytes)) return false;
    this.recordCount += count;
    this.nextOffset = record.offset + 1;
    return true;
  }
}
