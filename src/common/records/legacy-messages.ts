/** Up-converts fetched messages in the legacy formats (magic 0 and 1) to record batches. */
import { KafkaError } from '../base/kafka-error.ts';
import { loadDependency } from '../base/system/dependencies.ts';
import { BatchBuilder } from './batch-builder.ts';
import { codecName, decompress } from './compression.ts';
import * as batch from './record-batch.ts';

const SIZE_AT = 8;
const CRC_AT = 12;
const MAGIC_AT = 16;
const CODEC_MASK = 0x07;
const MAX_INNER_BYTES = 256 * 1024 * 1024;

interface Message {
  readonly offset: number;
  readonly magic: number;
  readonly attributes: number;
  readonly timestamp: number;
  readonly key: Buffer | null;
  readonly value: Buffer | null;
}

/** The complete log entries in fetched bytes. Legacy messages and batches both start with an offset and a size. */
function* entriesOf(bytes: Buffer): Generator<Buffer> {
  for (let at = 0; at + MAGIC_AT < bytes.length; ) {
    const end = at + CRC_AT + bytes.readInt32BE(at + SIZE_AT);
    if (end <= at + MAGIC_AT || end > bytes.length) return;
    yield bytes.subarray(at, end);
    at = end;
  }
}

export function hasLegacyMessages(bytes: Buffer): boolean {
  for (let at = 0; at + MAGIC_AT < bytes.length; at += CRC_AT + Math.max(1, bytes.readInt32BE(at + SIZE_AT))) {
    if (bytes.readUInt8(at + MAGIC_AT) < batch.CURRENT_MAGIC) return true;
  }
  return false;
}

/**
 * Replaces each legacy message with a batch that has the same records and offsets. The result ends before a corrupt
 * message. Throws KafkaError CORRUPT_MESSAGE when that is the first one.
 */
export function upConvertLegacyMessages(name: string, bytes: Buffer, checksCrcs: boolean): Buffer {
  const crc32: { buf(bytes: Buffer): number } = loadDependency('crc-32');
  const read = (entry: Buffer): Message => {
    const offset = Number(entry.readBigInt64BE(0));
    try {
      if (checksCrcs && entry.readInt32BE(CRC_AT) !== crc32.buf(entry.subarray(MAGIC_AT)))
        throw new RangeError('its CRC is wrong');
      return readMessage(entry, offset);
    } catch (cause) {
      const text = `Record for partition ${name} at offset ${offset} is invalid, cause: ${(cause as Error).message}`;
      throw new KafkaError('CORRUPT_MESSAGE', text, { cause });
    }
  };
  const batches: Buffer[] = [];
  try {
    for (const entry of entriesOf(bytes))
      batches.push(entry.readUInt8(MAGIC_AT) < batch.CURRENT_MAGIC ? batchOf(read(entry), read) : entry);
  } catch (error) {
    if (batches.length === 0) throw error;
  }
  return Buffer.concat(batches);
}

function readMessage(entry: Buffer, offset: number): Message {
  const magic = entry.readUInt8(MAGIC_AT);
  let at = MAGIC_AT + 2 + (magic === 0 ? 0 : 8);
  const nextBytes = (): Buffer | null => {
    const length = entry.readInt32BE(at);
    at += 4 + Math.max(0, length);
    if (at > entry.length) throw new RangeError('it is cut off');
    return length < 0 ? null : entry.subarray(at - length, at);
  };
  const timestamp = magic === 0 ? batch.NO_TIMESTAMP : Number(entry.readBigInt64BE(MAGIC_AT + 2));
  return { offset, magic, attributes: entry.readUInt8(MAGIC_AT + 1), timestamp, key: nextBytes(), value: nextBytes() };
}

function batchOf(wrapper: Message, read: (entry: Buffer) => Message): Buffer {
  const codec = codecName(wrapper.attributes & CODEC_MASK);
  const inner =
    codec === 'none' || wrapper.value === null
      ? [wrapper]
      : Array.from(entriesOf(decompress(codec, wrapper.value, MAX_INNER_BYTES)), read);
  // The wrapper message has the offset of the last inner one. With magic 1 the inner offsets are relative.
  const shift = wrapper.offset - (inner.at(-1)?.offset ?? wrapper.offset);
  const firstOffset = inner[0]?.offset ?? wrapper.offset;
  const isAppendTime = wrapper.magic > 0 && (wrapper.attributes & batch.LOG_APPEND_TIME_FLAG) !== 0;
  const builder = new BatchBuilder();
  for (const { offset, timestamp, key, value } of inner)
    builder.appendAt(offset - firstOffset, isAppendTime ? wrapper.timestamp : timestamp, key, value);
  return builder.finish({
    baseOffset: firstOffset + shift,
    timestampType: isAppendTime ? 'LogAppendTime' : 'CreateTime',
  });
}
