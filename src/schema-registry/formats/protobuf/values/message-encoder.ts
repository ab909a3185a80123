/** Encodes messages from objects with the names of their fields. */

import type { FieldType, MessageTypes, ProtoMessageType } from './message-types.ts';

export type MessageObject = Readonly<Record<string, unknown>>;

/** The member with the bytes of fields that the schema does not have. No field can have this name. */
export const UNKNOWN_FIELDS = 'unknown fields';

/** Undefined values and names that the type does not have are left out. */
export function encodeMessage(types: MessageTypes, type: ProtoMessageType, object: MessageObject): Buffer {
  const parts: Buffer[] = [];
  for (const [name, value] of Object.entries(object)) {
    const field = type.fieldsByName.get(name);
    if (name === UNKNOWN_FIELDS && Buffer.isBuffer(value)) parts.push(value);
    if (!field || value === undefined) continue;
    const values: readonly unknown[] = Array.isArray(value) ? value : [value];
    if (field.isPacked && values.length > 0) {
      const packed = Buffer.concat(values.map((one) => encodeScalar(field, one)));
      parts.push(encodeTag(field, 2), encodeVarint(packed.length), packed);
    } else for (const one of values) parts.push(...encodeField(types, field, one));
  }
  return Buffer.concat(parts);
}

function encodeField(types: MessageTypes, field: FieldType, value: unknown): Buffer[] {
  if (field.isMessage) {
    const message = encodeMessage(types, types.get(field.type), isObject(value) ? value : {});
    if (field.isGroup) return [encodeTag(field, 3), message, encodeTag(field, 4)];
    return [encodeTag(field, 2), encodeVarint(message.length), message];
  }
  const bytes = encodeScalar(field, value);
  const size = FIXED_SIZES[field.type];
  if (field.type === 'string' || field.type === 'bytes')
    return [encodeTag(field, 2), encodeVarint(bytes.length), bytes];
  return [encodeTag(field, size === undefined ? 0 : size === 8 ? 1 : 5), bytes];
}

const FIXED_SIZES: Readonly<Record<string, number>> = {
  double: 8,
  fixed64: 8,
  sfixed64: 8,
  float: 4,
  fixed32: 4,
  sfixed32: 4,
};

function encodeTag({ number }: FieldType, wireType: number): Buffer {
  return encodeVarint(number * 8 + wireType);
}

function encodeVarint(value: number | bigint): Buffer {
  if (value >= 0 && value < 0x80) return Buffer.of(Number(value));
  const bytes: number[] = [];
  let rest = BigInt.asUintN(64, BigInt(value));
  while (rest >= 0x80n) {
    bytes.push(Number(rest & 0x7fn) | 0x80);
    rest >>= 7n;
  }
  bytes.push(Number(rest));
  return Buffer.from(bytes);
}

function encodeScalar(field: FieldType, value: unknown): Buffer {
  const { type } = field;
  if (type === 'string') return Buffer.from(String(value), 'utf8');
  if (type === 'bytes') return value instanceof Uint8Array ? Buffer.from(value) : Buffer.alloc(0);
  if (type === 'bool') return encodeVarint(value === true ? 1 : 0);
  if (field.enum) return encodeVarint(field.enum.values.find(({ name }) => name === value)?.number ?? integerOf(value));
  const size = FIXED_SIZES[type];
  if (size === undefined) return encodeVarint(type.startsWith('s') ? encodeZigZag(integerOf(value)) : integerOf(value));
  const bytes = Buffer.alloc(size);
  if (type === 'double') bytes.writeDoubleLE(Number(value));
  else if (type === 'float') bytes.writeFloatLE(Number(value));
  else if (size === 8) bytes.writeBigUInt64LE(BigInt.asUintN(64, integerOf(value)));
  else bytes.writeUInt32LE(Number(BigInt.asUintN(32, integerOf(value))));
  return bytes;
}

function integerOf(value: unknown): bigint {
  return typeof value === 'bigint' || (typeof value === 'number' && Number.isInteger(value)) ? BigInt(value) : 0n;
}

function encodeZigZag(value: bigint): bigint {
  return value < 0n ? -2n * value - 1n : 2n * value;
}

export function isObject(value: unknown): value is MessageObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof Uint8Array);
}
