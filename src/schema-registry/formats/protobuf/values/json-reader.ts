/** Reads messages in Protobuf's JSON mapping; the inverse of {@link ProtoJsonPrinter}. */

import { closestName } from '../../../../common/base/text/closest.ts';
import { isNumber, scaledInteger } from '../../../../common/base/text/decimal.ts';
import { JsonNumber, type LosslessJson, type LosslessJsonObject } from '../../../../common/base/text/json-values.ts';
import { formatJsonPath, type JsonPath, mismatchError, WELL_FORMED_STRING } from '../../mismatch.ts';
import { GOOGLE_PREFIX, WRAPPERS } from './json-printer.ts';
import { readDuration, readFieldMask, readTimestamp } from './json-times.ts';
import { encodeMessage, type MessageObject } from './message-encoder.ts';
import { type FieldType, findValueName, type MessageTypes, type ProtoMessageType } from './message-types.ts';

/** The limit of Protobuf's own libraries. */
const MAX_DEPTH = 100;

const SPECIAL_NUMBERS = ['NaN', 'Infinity', '-Infinity'];
const BASE64 = /^[\w+/-]*(={0,2})$/;

interface MessageNames {
  /** The fields by all names that JSON can have for them. */
  readonly fields: ReadonlyMap<string, FieldType>;
  readonly required: readonly FieldType[];
}

export class ProtoJsonReader {
  readonly #types: MessageTypes;
  readonly #names = new Map<ProtoMessageType, MessageNames>();

  constructor(types: MessageTypes) {
    this.#types = types;
  }

  /** Returns an object for {@link encodeMessage}. Throws Error when the value does not fit. */
  readMessage(
    type: ProtoMessageType,
    value: LosslessJson,
    path: JsonPath | undefined = undefined,
    depth = 0,
  ): MessageObject {
    if (depth > MAX_DEPTH) throw new Error(`The message has more than ${MAX_DEPTH} levels`);
    const wellKnown = this.#readWellKnownType(type, value, path, depth);
    if (wellKnown) return wellKnown;
    if (!(value instanceof Map)) throw mismatchError(path, 'an object', value);
    return this.#readMembers(type, value, path, depth);
  }

  #readMembers(
    type: ProtoMessageType,
    value: LosslessJsonObject,
    path: JsonPath | undefined,
    depth: number,
  ): MessageObject {
    const { fields, required } = this.#namesOf(type);
    const members = new Map<FieldType, unknown>();
    const oneofs = new Map<string, string>();
    for (const [name, member] of value) {
      const field = fields.get(name);
      const memberPath = { parent: path, name };
      if (!field) {
        const similar = closestName(name, [...fields.keys()]);
        const hint = similar === undefined ? '' : `; did you mean ${similar}?`;
        throw new Error(`${formatJsonPath(memberPath)}: the message ${type.fullName} has no such field${hint}`);
      }
      // Only these types have a value that is written as null.
      const isValue = field.type === 'google.protobuf.Value' || field.type === 'google.protobuf.NullValue';
      if (member === null && (!isValue || field.isRepeated)) continue;
      if (members.has(field))
        throw mismatchError(memberPath, `only one of ${field.name} and ${field.jsonName}`, member);
      if (field.oneof !== undefined) {
        const other = oneofs.get(field.oneof);
        if (other !== undefined)
          throw mismatchError(memberPath, `only one of ${other} and ${name} (oneof ${field.oneof})`, member);
        oneofs.set(field.oneof, name);
      }
      members.set(field, this.#readField(field, member, memberPath, depth));
    }
    for (const field of required) {
      if (!members.has(field)) throw mismatchError({ parent: path, name: field.jsonName }, 'a value', undefined);
    }
    // Serializers write fields in the order of their numbers.
    const written = [...members].filter(([field, member]) => field.hasPresence || !isDefault(member));
    return Object.fromEntries(
      written.sort(([a], [b]) => a.number - b.number).map(([{ name }, member]) => [name, member]),
    );
  }

  #readField(field: FieldType, value: LosslessJson, path: JsonPath, depth: number): unknown {
    if (field.isMap && value instanceof Map) return this.#readMap(field, value, path, depth);
    if (field.isMap) throw mismatchError(path, 'an object', value);
    if (!field.isRepeated) return this.#readValue(field, value, path, depth);
    if (!Array.isArray(value)) throw mismatchError(path, 'an array', value);
    return value.map((item, name) => this.#readValue(field, item, { parent: path, name }, depth));
  }

  #readMap(field: FieldType, value: LosslessJsonObject, path: JsonPath, depth: number): MessageObject[] {
    const { fieldsByName } = this.#types.get(field.type);
    const [keyField, valueField] = [fieldsByName.get('key'), fieldsByName.get('value')];
    if (!keyField || !valueField) throw new Error('The entries of a map have no key or no value');
    const keys = new Set<unknown>();
    return [...value].map(([name, member]) => {
      const memberPath = { parent: path, name };
      const key = keyField.type === 'bool' && /^(?:true|false)$/.test(name) ? name === 'true' : name;
      const scalar = readScalar(keyField, key, memberPath);
      if (keys.has(scalar)) throw mismatchError(memberPath, 'a key that the map does not have yet', name);
      keys.add(scalar);
      return { key: scalar, value: this.#readValue(valueField, member, memberPath, depth + 1) };
    });
  }

  #readValue(field: FieldType, value: LosslessJson, path: JsonPath | undefined, depth: number): unknown {
    if (!field.isMessage) return readScalar(field, value, path);
    return this.readMessage(this.#types.get(field.type), value, path, depth + 1);
  }

  #namesOf(type: ProtoMessageType): MessageNames {
    const cached = this.#names.get(type);
    if (cached) return cached;
    const all = [...type.fieldsByNumber.values()];
    const names = {
      fields: new Map(
        all.flatMap((field): [string, FieldType][] =>
          field.name.startsWith('.')
            ? [[`[${field.name.slice(1)}]`, field]]
            : [
                [field.name, field],
                [field.jsonName, field],
              ],
        ),
      ),
      required: all.filter(({ isRequired }) => isRequired),
    };
    this.#names.set(type, names);
    return names;
  }

  /** Gives undefined for other types, and for values that are written like other messages. */
  #readWellKnownType(
    type: ProtoMessageType,
    value: LosslessJson,
    path: JsonPath | undefined,
    depth: number,
  ): MessageObject | undefined {
    if (!type.fullName.startsWith(GOOGLE_PREFIX)) return undefined;
    const name = type.fullName.slice(GOOGLE_PREFIX.length);
    if (WRAPPERS.has(name)) {
      const field = type.fieldsByName.get('value');
      const scalar = field && readScalar(field, value, path);
      return field && (isDefault(scalar) ? {} : { value: scalar });
    }
    switch (name) {
      case 'Timestamp':
        return value instanceof Map ? undefined : readTimestamp(value, path);
      case 'Duration':
        return value instanceof Map ? undefined : readDuration(value, path);
      case 'FieldMask':
        return value instanceof Map ? undefined : readFieldMask(value, path);
      case 'Any':
        return value instanceof Map && value.size > 0 ? this.#readAny(value, path, depth) : undefined;
      case 'Struct':
        return value instanceof Map ? this.#readMembers(type, new Map([['fields', value]]), path, depth) : undefined;
      case 'ListValue':
        if (!Array.isArray(value)) throw mismatchError(path, 'an array', value);
        return this.#readMembers(type, new Map([['values', value]]), path, depth);
      case 'Value':
        return this.#readAnyValue(type, value, path, depth);
      default:
        return undefined;
    }
  }

  /** The type `Value` has one field for each type of JSON. */
  #readAnyValue(type: ProtoMessageType, value: LosslessJson, path: JsonPath | undefined, depth: number): MessageObject {
    if (value === null) return { null_value: 0 };
    if (typeof value === 'string') return { string_value: readString(value, path) };
    if (typeof value === 'boolean') return { bool_value: value };
    const name = value instanceof JsonNumber ? 'number_value' : Array.isArray(value) ? 'list_value' : 'struct_value';
    const field = type.fieldsByName.get(name);
    if (!field) throw new Error(`The type ${type.fullName} has no field ${name}`);
    return { [name]: this.#readValue(field, value, path, depth) };
  }

  /** The bytes of an `Any` are a message. Its fields are beside `@type`, or in `value` for a well-known type. */
  #readAny(value: LosslessJsonObject, path: JsonPath | undefined, depth: number): MessageObject {
    const typeUrl = value.get('@type');
    if (typeof typeUrl !== 'string') throw mismatchError({ parent: path, name: '@type' }, 'the URL of a type', typeUrl);
    const members = new Map([...value].filter(([name]) => name !== '@type'));
    const valuePath = { parent: path, name: 'value' };
    const type = this.#types.find(typeUrl.slice(typeUrl.lastIndexOf('/') + 1));
    const valueJson = members.get('value');
    if (!type) {
      if (members.size > (valueJson === undefined ? 0 : 1)) {
        throw mismatchError({ parent: path, name: '@type' }, 'a type that the schema declares or imports', typeUrl);
      }
      return anyOf(typeUrl, readBase64(valueJson ?? '', valuePath));
    }
    const isWellKnown = type.fullName.startsWith(GOOGLE_PREFIX) && valueJson !== undefined && members.size === 1;
    const message = isWellKnown
      ? this.readMessage(type, valueJson, valuePath, depth + 1)
      : this.#readMembers(type, members, path, depth + 1);
    return anyOf(typeUrl, encodeMessage(this.#types, type, message));
  }
}

function anyOf(typeUrl: string, bytes: Buffer): MessageObject {
  return { type_url: typeUrl, value: bytes.length === 0 ? undefined : bytes };
}

/** -0 is no default: its bytes are not zero. */
function isDefault(value: unknown): boolean {
  return (
    Object.is(value, 0) ||
    value === 0n ||
    value === '' ||
    value === false ||
    (Buffer.isBuffer(value) && value.length === 0)
  );
}

function readString(value: LosslessJson, path: JsonPath | undefined): string {
  if (typeof value !== 'string') throw mismatchError(path, 'a string', value);
  if (!value.isWellFormed()) throw mismatchError(path, WELL_FORMED_STRING, value);
  return value;
}

/** Numbers can also be written as strings, as JavaScript would round large ones. */
function readScalar(
  { type, enum: declaration, isClosedEnum }: FieldType,
  value: LosslessJson,
  path: JsonPath | undefined,
): unknown {
  if (type === 'google.protobuf.NullValue' && value === null) return 0;
  const text = value instanceof JsonNumber ? value.text : value;
  if (declaration && (typeof value === 'string' || isClosedEnum)) {
    const name = value instanceof JsonNumber ? findValueName(declaration, Number(value.text)) : value;
    const found = declaration.values.find((one) => one.name === name);
    if (!found) throw mismatchError(path, `one of ${declaration.values.map((one) => one.name).join(', ')}`, value);
    return found.number;
  }
  switch (type) {
    case 'string':
      return readString(value, path);
    case 'bytes':
      return readBase64(value, path);
    case 'bool':
      if (typeof value !== 'boolean') throw mismatchError(path, 'true or false', value);
      return value;
    case 'float':
    case 'double': {
      const isSpecial = typeof text === 'string' && SPECIAL_NUMBERS.includes(text);
      if (typeof text !== 'string' || !(isSpecial || isNumber(text))) throw mismatchError(path, 'a number', value);
      const number = type === 'float' ? Math.fround(Number(text)) : Number(text);
      if (!isSpecial && !Number.isFinite(number)) throw mismatchError(path, `a number that fits in a ${type}`, value);
      return number;
    }
    default:
      if (typeof text !== 'string' || !isNumber(text)) throw mismatchError(path, 'a number', value);
      return readInteger(type, text, value, path);
  }
}

/** Enums have 32 bits, too. */
function readInteger(type: string, text: string, value: LosslessJson, path: JsonPath | undefined): bigint {
  const bits = type.endsWith('64') ? 64n : 32n;
  const isUnsigned = /^(?:uint|fixed)(?:32|64)$/.test(type);
  const min = isUnsigned ? 0n : -(2n ** (bits - 1n));
  const max = min + 2n ** bits - 1n;
  const number = scaledInteger(text);
  if (number === undefined || number < min || number > max) {
    throw mismatchError(path, `a whole number from ${min} to ${max}`, value);
  }
  return number;
}

function readBase64(value: LosslessJson, path: JsonPath | undefined): Buffer {
  const padding = typeof value === 'string' ? BASE64.exec(value)?.[1] : undefined;
  const hasValidLength =
    typeof value === 'string' && (padding === '' ? value.length % 4 !== 1 : value.length % 4 === 0);
  if (padding === undefined || !hasValidLength) throw mismatchError(path, 'a string in base64', value);
  return Buffer.from(value, 'base64');
}
