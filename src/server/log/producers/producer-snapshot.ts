import { crc32c, readInt64, writeInt64 } from '../../../common/records/record-batch.ts';
import { ProducerStateEntry } from './producer-state-entry.ts';

/** The format of `.snapshot` files: version, CRC-32C of the rest, number of producers, and 46 bytes per producer. */

const VERSION = 1;
const CRC_OFFSET = 2;
const COUNT_OFFSET = 6;
const ENTRIES_OFFSET = 10;
const ENTRY_BYTES = 46;

export function encodeProducerSnapshot(entries: ReadonlyMap<number, ProducerStateEntry>): Buffer {
  const bytes = Buffer.alloc(ENTRIES_OFFSET + ENTRY_BYTES * entries.size);
  bytes.writeInt16BE(VERSION, 0);
  bytes.writeInt32BE(entries.size, COUNT_OFFSET);
  let at = ENTRIES_OFFSET;
  for (const entry of entries.values()) {
    const last = entry.batches.at(-1);
    writeInt64(bytes, entry.producerId, at);
    bytes.writeInt16BE(entry.producerEpoch, at + 8);
    bytes.writeInt32BE(last?.lastSequence ?? -1, at + 10);
    writeInt64(bytes, last?.lastOffset ?? -1, at + 14);
    bytes.writeInt32BE(last === undefined ? 0 : last.lastOffset - last.firstOffset, at + 22);
    writeInt64(bytes, entry.lastTimestamp, at + 26);
    bytes.writeInt32BE(entry.coordinatorEpoch, at + 34);
    writeInt64(bytes, entry.transactionFirstOffset ?? -1, at + 38);
    at += ENTRY_BYTES;
  }
  bytes.writeUInt32BE(crc32c(bytes.subarray(COUNT_OFFSET)), CRC_OFFSET);
  return bytes;
}

/** The producers in a snapshot; undefined when the bytes are invalid. */
export function decodeProducerSnapshot(bytes: Buffer): ProducerStateEntry[] | undefined {
  if (bytes.length < ENTRIES_OFFSET || bytes.readInt16BE(0) !== VERSION) return undefined;
  if (crc32c(bytes.subarray(COUNT_OFFSET)) !== bytes.readUInt32BE(CRC_OFFSET)) return undefined;
  const count = bytes.readInt32BE(COUNT_OFFSET);
  if (bytes.length < ENTRIES_OFFSET + count * ENTRY_BYTES) return undefined;
  return Array.from({ length: count }, (_, i) => decodeEntry(bytes, ENTRIES_OFFSET + i * ENTRY_BYTES));
}

function decodeEntry(bytes: Buffer, at: number): ProducerStateEntry {
  const entry = new ProducerStateEntry(readInt64(bytes, at));
  const producerEpoch = bytes.readInt16BE(at + 8);
  const lastOffset = readInt64(bytes, at + 14);
  const timestamp = readInt64(bytes, at + 26);
  if (lastOffset >= 0) {
    const lastSequence = bytes.readInt32BE(at + 10);
    const offsetDelta = bytes.readInt32BE(at + 22);
    entry.addBatch(producerEpoch, {
      firstSequence: firstSequenceOf(lastSequence, offsetDelta),
      lastSequence,
      firstOffset: lastOffset - offsetDelta,
      lastOffset,
      timestamp,
    });
  }
  entry.producerEpoch = producerEpoch;
  entry.lastTimestamp = timestamp;
  entry.coordinatorEpoch = bytes.readInt32BE(at + 34);
  const transactionFirstOffset = readInt64(bytes, at + 38);
  if (transactionFirstOffset >= 0) entry.transactionFirstOffset = transactionFirstOffset;
  return entry;
}

/** The sequence that is `offsetDelta` records before `lastSequence`. The largest int32 comes before 0. */
function firstSequenceOf(lastSequence: number, offsetDelta: number): number {
  return lastSequence < offsetDelta ? 0x7fffffff - (offsetDelta - lastSequence) + 1 : lastSequence - offsetDelta;
}
