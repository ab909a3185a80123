import { EMPTY_BUFFER } from '../../../common/base/bytes.ts';
import { attempt } from '../../../common/base/errors.ts';
import { Reader } from '../../../common/protocol/reader.ts';
import { MessageCursor } from '../../../common/records/message-sets/message.ts';
import { isBatch } from './bytes-text.ts';

/** The broker copies smaller records into the response. */
const MIN_RECORDS_BYTES = 2048;

/**
 * Reads a response from its chunks without a copy of the records. The broker sends records as large chunks of their own; the
 * reader skips them. A field with such records is decoded as an empty buffer, and `partsOf` has its real bytes.
 */
export class SparseReader extends Reader {
  /** The positions of the skipped chunks within the remaining bytes, in order. */
  readonly #gaps: { readonly position: number; readonly records: Buffer }[] = [];
  readonly #parts = new Map<Buffer, readonly Buffer[]>();

  constructor(chunks: readonly Uint8Array[]) {
    const fieldChunks = chunks.filter((chunk) => !isRecords(chunk));
    super(
      fieldChunks.length === 1 && fieldChunks[0] !== undefined ? asBuffer(fieldChunks[0]) : Buffer.concat(fieldChunks),
    );
    let position = 0;
    for (const chunk of chunks) {
      if (isRecords(chunk)) this.#gaps.push({ position, records: asBuffer(chunk) });
      else position += chunk.length;
    }
  }

  /** The bytes of a decoded field, in one or more parts. */
  partsOf(bytes: Buffer): readonly Buffer[] {
    return this.#parts.get(bytes) ?? [bytes];
  }

  override view(length: number): Buffer {
    const parts: Buffer[] = [];
    let remaining = length;
    let gap = this.#gaps[0];
    while (gap !== undefined && remaining > 0 && gap.position <= this.position + remaining) {
      const before = gap.position - this.position;
      if (before + gap.records.length > remaining) break;
      parts.push(super.view(before), gap.records);
      remaining -= before + gap.records.length;
      this.#gaps.shift();
      gap = this.#gaps[0];
    }
    const rest = super.view(remaining);
    if (remaining === length) return rest;
    const marker = EMPTY_BUFFER.subarray();
    this.#parts.set(marker, [...parts, rest]);
    return marker;
  }
}

/** True for a large chunk that begins with a record batch or a message. Other chunks are copied. */
function isRecords(chunk: Uint8Array): boolean {
  return chunk.length >= MIN_RECORDS_BYTES && (isBatch(asBuffer(chunk), 0) || beginsWithMessage(asBuffer(chunk)));
}

/** Only the CRC tells a message from other fields, because its magic is 0 or 1. */
function beginsWithMessage(bytes: Buffer): boolean {
  const message = new MessageCursor(bytes);
  return attempt(() => message.next()) === true && message.hasValidCrc;
}

function asBuffer({ buffer, byteOffset, length }: Uint8Array): Buffer {
  return Buffer.from(buffer, byteOffset, length);
}
