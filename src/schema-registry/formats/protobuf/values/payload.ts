/**
 * Decodes records to JSON, and encodes them again.
 *
 * `@bufbuild/protobuf` 2.17 cannot replace this directory, because it silently changes values:
 * - It prints -0.0 as 0, unlike Confluent's serializers.
 * - It rounds an int64 that JSON gives as a number: 9007199254740993 is written as 9007199254740992.
 * - It does not check wire types, so a payload of another schema is misread instead of rejected.
 * - Its JSON differs: the float 0.1 is 0.10000000149011612, fields and map entries are reordered, and an `Any` of an
 *   unknown type fails.
 * - Its errors name a field, but not the path to it, such as `items[2].total`.
 * The descriptors are read and written by the same code, because their custom options are such messages.
 */

import { attempt } from '../../../../common/base/errors.ts';
import { ByteOutput } from '../../avro/output.ts';
import { parseRecordJson } from '../../json-text.ts';
import { qualify } from '../schema/linker.ts';
import { isMapEntry, type Message, type ProtoFile } from '../schema/model.ts';
import { type PrintOptions, ProtoJsonPrinter } from './json-printer.ts';
import { ProtoJsonReader } from './json-reader.ts';
import { decodeMessage } from './message-decoder.ts';
import { encodeMessage } from './message-encoder.ts';
import type { MessageTypes } from './message-types.ts';
import { withUnknownFields } from './unknown-fields.ts';

/** One index for each level of nesting; the parser allows fewer levels than this. */
const MAX_INDEX_COUNT = 32;
/** An empty list of indexes, which means the first message of the schema. */
const FIRST_MESSAGE = Buffer.from([0]);
const MAX_LISTED = 20;

/** The payload begins with Confluent's message indexes, which identify the message type within the schema. */
export function decodePayload(payload: Buffer, file: ProtoFile, types: MessageTypes, options?: PrintOptions): string {
  const { name, length } = readMessageType(payload, file);
  const type = types.get(name);
  return new ProtoJsonPrinter(types, options).printMessage(
    type.fullName,
    decodeMessage(types, type, payload.subarray(length)),
  );
}

/** The full name of a payload's message type, and the length of its message indexes. */
export function readMessageType(payload: Buffer, file: ProtoFile): { name: string; length: number } {
  const { indexes, length } = readMessageIndexes(payload);
  return { name: findMessageName(file, indexes), length };
}

/** The type is `messageName`, or else that of `original` (the payload before the edit), or else the schema's first. */
export function encodePayload(
  text: string,
  file: ProtoFile,
  types: MessageTypes,
  original?: Buffer,
  messageName?: string,
): Buffer {
  // The payload being replaced may not match the schema.
  const originalType = original && attempt(() => readMessageType(original, file));
  const requestedType =
    messageName === undefined || messageName === originalType?.name ? undefined : findMessage(file, messageName);
  const name = requestedType?.name ?? originalType?.name ?? findMessageName(file, [0]);
  const type = types.get(name);
  const value = parseRecordJson(text);
  let bytes: Buffer;
  try {
    bytes = encodeMessage(types, type, new ProtoJsonReader(types).readMessage(type, value));
  } catch (error) {
    const others = requestedType || originalType ? [] : messagesIn(file.messages, file.package, []).slice(1);
    const matching = others.find((other) =>
      attempt(() => new ProtoJsonReader(types).readMessage(types.get(other.name), value)),
    );
    if (matching && error instanceof Error) error.message += `; the message ${matching.name} would fit, if it is named`;
    throw error;
  }
  if (original === undefined || originalType?.name !== name)
    return Buffer.concat([writeMessageIndexes(requestedType?.indexes ?? [0]), bytes]);
  const isReadable = attempt(() => decodePayload(original, file, types)) !== undefined;
  const merged = isReadable ? withUnknownFields(types, type, bytes, original.subarray(originalType.length)) : bytes;
  return Buffer.concat([original.subarray(0, originalType.length), merged]);
}

interface IndexedMessage {
  readonly name: string;
  readonly indexes: readonly number[];
}

export function messagesIn(messages: readonly Message[], scope: string, outer: readonly number[]): IndexedMessage[] {
  return messages.flatMap((message, index) => {
    const indexed = { name: qualify(scope, message.name), indexes: [...outer, index] };
    return isMapEntry(message) ? [] : [indexed, ...messagesIn(message.messages, indexed.name, indexed.indexes)];
  });
}

/** Finds a message by its full name, or by a unique suffix. */
export function findMessage(file: ProtoFile, messageName: string): IndexedMessage {
  const all = messagesIn(file.messages, file.package, []);
  const suffixMatches = all.filter(({ name }) => name.endsWith(`.${messageName}`));
  const found =
    all.find(({ name }) => name === messageName.replace(/^\./, '') || name === qualify(file.package, messageName)) ??
    (suffixMatches.length === 1 ? suffixMatches[0] : undefined);
  if (found) return found;
  const names = (suffixMatches.length > 1 ? suffixMatches : all).slice(0, MAX_LISTED).map(({ name }) => name);
  throw new Error(
    `The schema has ${suffixMatches.length > 1 ? 'more than one' : 'no'} message ${JSON.stringify(messageName)}; it has ${names.join(', ')}`,
  );
}

/** The indexes are zigzag varints, as in Avro. */
function writeMessageIndexes(indexes: readonly number[]): Buffer {
  if (indexes.length === 1 && indexes[0] === 0) return FIRST_MESSAGE;
  const output = new ByteOutput();
  for (const number of [indexes.length, ...indexes]) output.long(BigInt(number));
  return output.finish();
}

/** A count and then that many indexes; a count of 0 stands for the first message of the schema. */
export function readMessageIndexes(payload: Buffer): { indexes: number[]; length: number } {
  let position = 0;
  const readNumber = (): number => {
    let value = 0;
    for (let shift = 1; shift <= 2 ** 28; shift *= 128) {
      const byte = payload[position++];
      if (byte === undefined) throw new Error('The payload ends within its message indexes');
      value += (byte & 0x7f) * shift;
      if (byte < 0x80) return value % 2 === 0 ? value / 2 : -(value + 1) / 2;
    }
    throw new Error('A message index has more than 32 bits');
  };
  const count = readNumber();
  if (count < 0 || count > MAX_INDEX_COUNT) throw new Error(`The payload has ${count} message indexes`);
  const indexes = Array.from({ length: count }, readNumber);
  return { indexes: count === 0 ? [0] : indexes, length: position };
}

function findMessageName(file: ProtoFile, indexes: readonly number[]): string {
  let messages: readonly Message[] = file.messages;
  let name = file.package;
  for (const index of indexes) {
    // Clients for JavaScript do not count the entries of maps, others do. Nobody sends an entry alone.
    const candidate = messages[index];
    const message = candidate && isMapEntry(candidate) ? messages.filter((one) => !isMapEntry(one))[index] : candidate;
    if (!message) throw new Error(`The schema has no message with the indexes [${indexes.join(', ')}]`);
    name = qualify(name, message.name);
    messages = message.messages;
  }
  return name;
}
