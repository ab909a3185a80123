/** Decodes Protobuf messages. Lengths are checked before allocating, and the nesting depth is limited. */

import { getOrInsert } from '../../../../common/base/get-or-insert.ts';
import { decodeUtf8Strict } from '../../mismatch.ts';
import type { FieldType, MessageTypes, ProtoMessageType } from './message-types.ts';

/** The limit of Protobuf's own libraries. */
const MAX_DEPTH = 100;

const VARINT = 0;
const FIXED64 = 1;
const BYTES = 2;
const START_GROUP = 3;
const END_GROUP = 4;
const FIXED32 = 5;

const SCALAR_WIRE_TYPES: Readonly<Record<string, number>> = {
  double: FIXED64,
  fixed64: FIXED64,
  sfixed64: FIXED64,
  float: FIXED32,
  fixed32: FIXED32,
  sfixed32: FIXED32,
  string: BYTES,
  bytes: BYTES,
};

/**
 * The fields that are set. 64-bit integers are bigints; enums are the numbers of their values; repeated fields are arrays; map entries
 * are messages with the fields `key` and `value`.
 */
export type MessageValue = Map<FieldType, unknown>;

/** The bytes of the fields that the schema does not have, for each message with such fields. */
export type UnknownFields = Map<MessageValue, Buffer[]>;

/** Unknown fields are skipped, or added to `unknown`. Throws Error when the bytes do not fit the type. */
export function decodeMessage(
  types: MessageTypes,
  type: ProtoMessageType,
  bytes: Buffer,
  unknown?: UnknownFields,
): MessageValue {
  const value: MessageValue = new Map();
  new Decoder(types, bytes, unknown).readFields(type, value, bytes.length, 0, 0);
  return value;
}

class Decoder {
  readonly #types: MessageTypes;
  readonly #bytes: Buffer;
  readonly #unknown: UnknownFields | undefined;
  #position = 0;

  constructor(types: MessageTypes, bytes: Buffer, unknown: UnknownFields | undefined) {
    this.#unknown = unknown;
    this.#types = types;
    this.#bytes = bytes;
  }

  /** Reads up to `end`, or to the end of the group with this number. */
  readFields(type: ProtoMessageType, value: MessageValue, end: number, groupNumber: number, depth: number): void {
    if (depth > MAX_DEPTH) throw new Error(`The message has more than ${MAX_DEPTH} levels`);
    while (this.#position < end) {
      const start = this.#position;
      const { number, wireType } = this.#readTag(end);
      if (wireType === END_GROUP) {
        if (number !== groupNumber || number === 0)
          throw new Error(`The message ends a group ${number} that it has not begun`);
        return;
      }
      const field = type.fieldsByNumber.get(number);
      if (field) {
        // The last field of a oneof wins.
        if (field.oneof !== undefined) {
          for (const other of value.keys()) if (other !== field && other.oneof === field.oneof) value.delete(other);
        }
        this.#readField(field, type, value, wireType, end, depth);
        continue;
      }
      this.#skip(number, wireType, end, depth);
      if (this.#unknown) getOrInsert(this.#unknown, value, () => []).push(this.#bytes.subarray(start, this.#position));
    }
    if (groupNumber !== 0) throw new Error(`The group ${groupNumber} has no end`);
  }

  #readField(
    field: FieldType,
    type: ProtoMessageType,
    value: MessageValue,
    wireType: number,
    end: number,
    depth: number,
  ): void {
    // A message is either length-prefixed or delimited by group tags.
    const isGroup = field.isMessage && wireType === START_GROUP;
    const expected = field.isMessage ? BYTES : (SCALAR_WIRE_TYPES[field.type] ?? VARINT);
    if (field.isRepeated && wireType === BYTES && expected !== BYTES) {
      const list = listOf(value, field);
      const packedEnd = this.#readLength(end);
      while (this.#position < packedEnd) list.push(this.#readScalar(field, packedEnd));
      return;
    }
    if (wireType !== expected && !isGroup)
      throw new Error(`"${type.fullName}.${field.name}" has another type in the message than in the schema`);
    if (!field.isMessage) {
      const scalar = this.#readScalar(field, end);
      if (field.isRepeated) listOf(value, field).push(scalar);
      else value.set(field, scalar);
      return;
    }
    // A singular message that comes in parts is merged.
    const previous = field.isRepeated ? undefined : value.get(field);
    const message: MessageValue = previous instanceof Map ? previous : new Map();
    const messageType = this.#types.get(field.type);
    if (isGroup) this.readFields(messageType, message, end, field.number, depth + 1);
    else this.readFields(messageType, message, this.#readLength(end), 0, depth + 1);
    if (field.isRepeated) listOf(value, field).push(message);
    else value.set(field, message);
  }

  #readTag(end: number): { number: number; wireType: number } {
    const tag = Number(this.#readVarint(end));
    const number = Math.floor(tag / 8);
    if (number < 1 || number >= 2 ** 29) throw new Error(`The message has a field with the number ${number}`);
    return { number, wireType: tag % 8 };
  }

  #skip(number: number, wireType: number, end: number, depth: number): void {
    if (wireType === VARINT) this.#readVarint(end);
    else if (wireType === FIXED64) this.#take(8, end);
    else if (wireType === FIXED32) this.#take(4, end);
    else if (wireType === BYTES) this.#position = this.#readLength(end);
    else if (wireType === START_GROUP) this.readFields(UNKNOWN_TYPE, new Map(), end, number, depth + 1);
    else throw new Error(`The message has a field of the unknown wire type ${wireType}`);
  }

  #take(length: number, end: number): number {
    const start = this.#position;
    if (length > end - start) throw new Error('The message ends within a field');
    this.#position += length;
    return start;
  }

  /** Reads a length prefix, and returns the end position of the field. */
  #readLength(end: number): number {
    const length = Number(this.#readVarint(end));
    if (length > end - this.#position) throw new Error(`A field has ${length} bytes, but the message ends before`);
    return this.#position + length;
  }

  /** Numbers up to 2^53 come without the cost of a bigint. */
  #readVarint(end: number): number | bigint {
    let value = 0;
    let factor = 1;
    const start = this.#position;
    for (let length = 1; length <= 10; length++) {
      const byte = this.#bytes[this.#take(1, end)] ?? 0;
      value += (byte & 0x7f) * factor;
      factor *= 128;
      if (byte < 0x80) return value <= Number.MAX_SAFE_INTEGER ? value : this.#readLongVarint(start, length);
    }
    throw new Error('A number in the message has more than 64 bits');
  }

  #readLongVarint(start: number, length: number): bigint {
    let value = 0n;
    for (let index = length - 1; index >= 0; index--)
      value = (value << 7n) | BigInt((this.#bytes[start + index] ?? 0) & 0x7f);
    return BigInt.asUintN(64, value);
  }

  #readScalar(field: FieldType, end: number): unknown {
    const bytes = this.#bytes;
    switch (field.type) {
      case 'double':
        return bytes.readDoubleLE(this.#take(8, end));
      case 'float':
        return bytes.readFloatLE(this.#take(4, end));
      case 'fixed32':
        return bytes.readUInt32LE(this.#take(4, end));
      case 'sfixed32':
        return bytes.readInt32LE(this.#take(4, end));
      case 'fixed64':
        return bytes.readBigUInt64LE(this.#take(8, end));
      case 'sfixed64':
        return bytes.readBigInt64LE(this.#take(8, end));
      case 'string':
      case 'bytes': {
        const stop = this.#readLength(end);
        const content = bytes.subarray(this.#position, stop);
        this.#position = stop;
        return field.type === 'string' ? decodeUtf8Strict(content) : content;
      }
      default:
        return toInteger(field.type, this.#readVarint(end));
    }
  }
}

const UNKNOWN_TYPE: ProtoMessageType = { fullName: '', fieldsByNumber: new Map(), fieldsByName: new Map() };

function listOf(value: MessageValue, field: FieldType): unknown[] {
  const previous = value.get(field);
  if (Array.isArray(previous)) return previous;
  const list: unknown[] = [];
  value.set(field, list);
  return list;
}

function toInteger(type: string, varint: number | bigint): unknown {
  switch (type) {
    case 'bool':
      return varint !== 0;
    case 'uint64':
      return BigInt(varint);
    case 'int64':
      return BigInt.asIntN(64, BigInt(varint));
    case 'sint64':
      return decodeZigZag(BigInt(varint));
    case 'uint32':
      return Number(BigInt.asUintN(32, BigInt(varint)));
    case 'sint32':
      return Number(decodeZigZag(BigInt.asUintN(32, BigInt(varint))));
    default:
      // int32 and enums: negative numbers have ten bytes.
      return typeof varint === 'number' && varint < 2 ** 31 ? varint : Number(BigInt.asIntN(32, BigInt(varint)));
  }
}

/** Zigzag: 0, -1, 1, -2 are 0, 1, 2, 3. */
function decodeZigZag(value: bigint): bigint {
  return (value >> 1n) ^ -(value & 1n);
}
