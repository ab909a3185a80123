/** Writes and reads message formats 0 and 1, independently of ottla's conversion. */
import CRC32 from 'crc-32';
import { type CodecName, codecId, codecName, compress, decompress } from '../../src/common/records/compression.ts';
import { T0 } from './batches.ts';

export interface Message {
  readonly offset?: number;
  readonly attributes?: number;
  readonly timestamp?: number;
  readonly key?: Buffer | string | null;
  readonly value?: Buffer | string | null;
}

export const OLD_CODECS = ['none', 'gzip', 'snappy', 'lz4'] as const;

function int(bytes: number, number: number): Buffer {
  const buffer = Buffer.alloc(8);
  buffer.writeBigInt64BE(BigInt(number));
  return buffer.subarray(8 - bytes);
}

function sized(content: Buffer | string | null): Buffer[] {
  return content === null ? [int(4, -1)] : [int(4, Buffer.byteLength(content)), Buffer.from(content)];
}

/** Corrects the size and the CRC of a message that a test has changed. */
export function sealed(message: Buffer): Buffer {
  const body = message.subarray(16);
  return Buffer.concat([message.subarray(0, 8), int(4, body.length + 4), int(4, CRC32.buf(body)), body]);
}

export function messageOf(magic: number, message: Message = {}): Buffer {
  const { offset = 0, attributes = 0, timestamp = T0, key = 'k', value = 'v' } = message;
  const time = magic === 0 ? [] : [int(8, timestamp)];
  return sealed(
    Buffer.concat([
      int(8, offset),
      int(8, 0),
      int(1, magic),
      int(1, attributes),
      ...time,
      ...sized(key),
      ...sized(value),
    ]),
  );
}

export function wrapperOf(magic: number, codec: CodecName, inner: Buffer, wrapper: Message = {}): Buffer {
  const attributes = codecId(codec) | (wrapper.attributes ?? 0);
  return messageOf(magic, { key: null, value: compress(codec, inner), ...wrapper, attributes });
}

export function messageSetOf(magic: number, codec: CodecName, messages: readonly Message[]): Buffer {
  const set = Buffer.concat(messages.map((message, offset) => messageOf(magic, { offset, ...message })));
  return codec === 'none' ? set : wrapperOf(magic, codec, set, { offset: messages.length - 1 });
}

export interface ParsedMessage {
  readonly offset: number;
  readonly magic: number;
  readonly attributes: number;
  readonly timestamp: number;
  readonly key: string | null;
  /** Of a wrapper: only the lz4 frame header, because compressors differ. */
  readonly value: string | null;
  readonly inner?: ParsedMessage[];
}

/** The complete messages of a set, with keys and values in latin1. Throws for a wrong CRC or size. */
export function parseMessageSet(bytes: Buffer): ParsedMessage[] {
  const messages: ParsedMessage[] = [];
  for (let at = 0; at + 12 <= bytes.length;) {
    const end = at + 12 + bytes.readInt32BE(at + 8);
    if (end > bytes.length) break;
    if (bytes.readInt32BE(at + 12) !== CRC32.buf(bytes.subarray(at + 16, end))) throw new Error('a CRC is wrong');
    const offset = Number(bytes.readBigInt64BE(at));
    const [magic = 0, attributes = 0] = bytes.subarray(at + 16);
    const timestamp = magic === 0 ? -1 : Number(bytes.readBigInt64BE(at + 18));
    at += magic === 0 ? 18 : 26;
    const [key = null, value = null] = [0, 1].map(() => {
      const length = bytes.readInt32BE(at);
      at += 4 + Math.max(0, length);
      return length < 0 ? null : bytes.toString('latin1', at - length, at);
    });
    if (at !== end) throw new Error('a size is wrong');
    const codec = codecName(attributes & 7);
    const compressed = Buffer.from(value ?? '', 'latin1');
    const wrapper = codec !== 'none' && {
      value: codec === 'lz4' ? compressed.toString('hex', 0, 7) : null,
      inner: parseMessageSet(decompress(codec, compressed, 2 ** 28)),
    };
    messages.push({ offset, magic, attributes, timestamp, key, value, ...wrapper });
  }
  return messages;
}

/** The messages as a consumer sees them: unwrapped, and with absolute offsets. */
export function consumedMessages(bytes: Buffer): ParsedMessage[] {
  return parseMessageSet(bytes).flatMap((message) => {
    const { inner = [message], magic, offset } = message;
    const base = magic === 0 ? 0 : offset - (inner.at(-1)?.offset ?? 0);
    return inner.map((it) => ({ ...it, offset: base + it.offset }));
  });
}
