/** Converts the messages that a consumer fetches from an old log to record batches. */
import { messageOf } from '../../base/errors.ts';
import { KafkaError } from '../../base/kafka-error.ts';
import { BatchBuilder } from '../batch-builder.ts';
import { codecName, decompress } from '../compression.ts';
import * as batch from '../record-batch.ts';
import { MessageCursor } from './message.ts';

const MAX_INNER_BYTES = 256 * 1024 * 1024;

export function hasLegacyMessages(bytes: Buffer): boolean {
  for (
    let at = 0;
    at + batch.MAGIC_AT < bytes.length;
    at += batch.LOG_OVERHEAD + Math.max(1, batch.batchLength(bytes, at))
  ) {
    if (bytes.readUInt8(at + batch.MAGIC_AT) < batch.CURRENT_MAGIC) return true;
  }
  return false;
}

/**
 * Replaces each legacy message with a batch that has the same records and offsets. The result ends before a corrupt
 * message. Throws KafkaError CORRUPT_MESSAGE when that is the first one.
 */
export function upConvertLegacyMessages(name: string, bytes: Buffer, checksCrcs: boolean): Buffer {
  const batches: Buffer[] = [];
  const entry = new MessageCursor(bytes);
  try {
    while (entry.next()) {
      const isMessage = entry.magic === 0 || entry.magic === 1;
      batches.push(isMessage ? batchOf(entry, checksCrcs) : bytes.subarray(entry.start, entry.end));
    }
  } catch (cause) {
    const text = `Record for partition ${name} at offset ${entry.offset} is invalid, cause: ${messageOf(cause)}`;
    if (batches.length === 0) throw new KafkaError('CORRUPT_MESSAGE', text, { cause });
  }
  return Buffer.concat(batches);
}

function read(message: MessageCursor, checksCrc: boolean): void {
  if (checksCrc && !message.hasValidCrc) throw new RangeError('its CRC is wrong');
  if (!message.readPayload()) throw new RangeError('it is cut off');
}

function batchOf(wrapper: MessageCursor, checksCrcs: boolean): Buffer {
  read(wrapper, checksCrcs);
  const { isLogAppendTime } = wrapper;
  const codec = codecName(wrapper.codecId);
  const value = wrapper.value();
  const builder = new BatchBuilder();
  let offsetDelta = 0;
  if (codec === 'none' || value === null) builder.append(wrapper.timestamp, wrapper.key(), value);
  else {
    let firstOffset: number | undefined;
    for (const inner = new MessageCursor(decompress(codec, value, MAX_INNER_BYTES)); inner.next();) {
      read(inner, checksCrcs);
      firstOffset ??= inner.offset;
      offsetDelta = inner.offset - firstOffset;
      builder.appendAt(offsetDelta, (isLogAppendTime ? wrapper : inner).timestamp, inner.key(), inner.value());
    }
  }
  return builder.finish({
    baseOffset: wrapper.offset - offsetDelta,
    timestampType: isLogAppendTime ? 'LogAppendTime' : 'CreateTime',
  });
}
