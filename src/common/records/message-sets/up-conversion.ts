/** Converts a produced message set to one record batch, with the errors of Kafka 3.9. The log validates that batch like any other. */
import { KafkaError } from '../../base/kafka-error.ts';
import { BatchBuilder } from '../batch-builder.ts';
import { maxDecompressedBytesOf, type ValidationRules } from '../batch-validator.ts';
import { type CodecName, codecId, codecName, decompress } from '../compression.ts';
import * as batch from '../record-batch.ts';
import { ScratchBuffer } from '../scratch-buffer.ts';
import { MessageCursor } from './message.ts';

export type ConversionRules = Pick<
  ValidationRules,
  'maxMessageBytes' | 'targetCodec' | 'targetLevel' | 'timestampType'
>;

/** The next conversion overwrites both buffers. */
export interface UpConverted {
  readonly batch: Buffer;
  readonly decompressed: Buffer;
}

const MAX_REUSED_BYTES = 2 * 1024 * 1024;
const reusedBuilder = new BatchBuilder();
const innerMessages = new ScratchBuffer();

/** True unless the bytes begin with a record batch. */
export function isMessageSet(records: Buffer): boolean {
  return records.length <= batch.MAGIC_AT || batch.magic(records, 0) !== batch.CURRENT_MAGIC;
}

/** Returns the batch, in the codec of the log; undefined when the set has no complete message. Throws KafkaError. */
export function upConvert(messageSet: Buffer, rules: ConversionRules): UpConverted | undefined {
  const sourceCodec = checkOuterMessages(messageSet, rules.maxMessageBytes);
  if (sourceCodec === undefined) return undefined;
  const codec = rules.targetCodec ?? sourceCodec;
  const maxBytes = codec === 'none' ? rules.maxMessageBytes : maxDecompressedBytesOf(rules);
  const wrapper = sourceCodec === 'none' ? undefined : new MessageCursor(messageSet);
  const messages = wrapper === undefined ? messageSet : unwrap(wrapper, sourceCodec, maxDecompressedBytesOf(rules));
  const message = new MessageCursor(messages);
  const builder =
    messages.length <= MAX_REUSED_BYTES ? reusedBuilder : new BatchBuilder(Math.min(messages.length, maxBytes));
  builder.recycle();
  while (message.next()) {
    if (wrapper !== undefined) checkInnerMessage(message, wrapper);
    readPayload(message);
    const timestamp = timestampOf(message, wrapper ?? message, rules.timestampType);
    const { keyStart, keyLength, valueStart, valueLength } = message;
    builder.appendKeyedSlice(timestamp, messages, keyStart, keyLength, valueStart, valueLength);
    if (builder.sizeBytes > maxBytes)
      throw new KafkaError('MESSAGE_TOO_LARGE', `the message set is larger than ${maxBytes} bytes as a record batch`);
  }
  if (builder.recordCount === 0) throw invalid('the compressed message is empty');
  // Some versions of librdkafka give every wrapper the offset 0.
  if (wrapper?.magic === 1 && wrapper.offset !== 0 && wrapper.offset < message.offset)
    throw invalid('the offset of the compressed message is below that of its last inner message');
  return { decompressed: builder.records, batch: builder.finish({ codec, level: rules.targetLevel }) };
}

/** Returns the codec of the set; undefined when it is empty. */
function checkOuterMessages(messageSet: Buffer, maxMessageBytes: number): CodecName | undefined {
  let count = 0;
  let codec: CodecName = 'none';
  let hasOneFormat = true;
  for (const message = new MessageCursor(messageSet); message.next(); count++) {
    const { magic } = message;
    const sizeBytes = message.end - message.start;
    if (magic < 0 || magic > batch.CURRENT_MAGIC)
      throw new KafkaError('CORRUPT_MESSAGE', `a message has the magic ${magic}`);
    if (sizeBytes > maxMessageBytes)
      throw new KafkaError(
        'MESSAGE_TOO_LARGE',
        `a message has ${sizeBytes} bytes, and max.message.bytes is ${maxMessageBytes}`,
      );
    hasOneFormat &&= magic === messageSet[batch.MAGIC_AT];
    if (magic === batch.CURRENT_MAGIC) continue;
    checkCrc(message);
    if (message.codecId !== 0) codec = codecOf(message);
  }
  if (!hasOneFormat) throw invalid('the messages have different formats');
  if (codec !== 'none' && count > 1) throw invalid('a compressed message must be the only one for its partition');
  return count === 0 ? undefined : codec;
}

function unwrap(wrapper: MessageCursor, codec: CodecName, maxBytes: number): Buffer {
  if (codec === 'zstd') throw invalid('zstd needs message format 2');
  wrapper.next();
  readPayload(wrapper);
  const value = wrapper.value();
  if (value === null) throw invalid('the compressed message has no value');
  try {
    return decompress(codec, value, maxBytes, innerMessages);
  } catch (error) {
    throw error instanceof KafkaError && error.errorName === 'CORRUPT_MESSAGE' ? unreadable(error.message) : error;
  }
}

function checkInnerMessage(message: MessageCursor, wrapper: MessageCursor): void {
  if (codecOf(message) !== 'none') throw invalid('an inner message is compressed');
  if (message.magic !== wrapper.magic) throw invalid('an inner message has another format than its wrapper');
  checkCrc(message);
}

function timestampOf(message: MessageCursor, outer: MessageCursor, typeOfLog: batch.TimestampType): number {
  const { isLogAppendTime } = outer;
  const { timestamp } = isLogAppendTime ? outer : message;
  if (isLogAppendTime && (typeOfLog === 'LogAppendTime' || timestamp === batch.NO_TIMESTAMP))
    throw new KafkaError('INVALID_TIMESTAMP', 'a producer must not set the timestamp type LogAppendTime');
  if (timestamp < batch.NO_TIMESTAMP) throw unreadable(`a message has the negative timestamp ${timestamp}`);
  if (timestamp >= Number.MAX_SAFE_INTEGER)
    throw new KafkaError('INVALID_TIMESTAMP', `the timestamp ${timestamp} is not in milliseconds`);
  return timestamp;
}

function codecOf(message: MessageCursor): CodecName {
  const id = message.codecId;
  if (id === 0) return 'none';
  if (id > codecId('zstd')) throw unreadable(`a message has the unknown codec ${id}`);
  return codecName(id);
}

function checkCrc(message: MessageCursor): void {
  if (!message.hasValidCrc) throw new KafkaError('CORRUPT_MESSAGE', 'a message has a wrong CRC');
}

function readPayload(message: MessageCursor): void {
  if (!message.readPayload()) throw unreadable('a key or value reaches beyond its message');
}

function invalid(reason: string): KafkaError {
  return new KafkaError('INVALID_RECORD', reason);
}

/** Kafka has no error code for a message that has a valid CRC, but cannot be read. */
function unreadable(reason: string): KafkaError {
  return new KafkaError('UNKNOWN_SERVER_ERROR', reason);
}
