/**
 * Converts options between their `.proto` syntax and their descriptor messages. Custom options are extensions of these
 * messages.
 */

import {
  decodeByteString,
  encodeByteString,
  type OptionEntry,
  type OptionNamePart,
  type OptionValue,
  type ProtoOption,
  parseIntegerLiteral,
} from '../schema/model.ts';
import { isObject } from '../values/message-encoder.ts';
import type { FieldType, MessageTypes, ProtoMessageType } from '../values/message-types.ts';
import type { OptionsObject } from './descriptor.ts';

const INTEGER = /^-?(?:0[xX][0-9a-fA-F]+|[0-9]+)$/;
const SPECIAL_NUMBERS: Readonly<Record<string, number>> = {
  inf: Number.POSITIVE_INFINITY,
  '-inf': Number.NEGATIVE_INFINITY,
  nan: Number.NaN,
  '-nan': Number.NaN,
};

/** Resolves an extension's full name in the scope of the option. */
export type FindExtension = (name: string) => string | undefined;

/** Options that no imported file defines are left out, as in Confluent's registry. */
export function optionsToObject(
  types: MessageTypes,
  type: ProtoMessageType,
  options: readonly ProtoOption[],
  find: FindExtension,
): OptionsObject | undefined {
  const object: OptionsObject = {};
  const setOption = (
    parent: OptionsObject,
    parentType: ProtoMessageType,
    name: readonly OptionNamePart[],
    value: OptionValue,
  ): void => {
    const [part, ...rest] = name;
    const field = part && parentType.fieldsByName.get(part.isExtension ? `.${find(part.name)}` : part.name);
    if (!field) return;
    const previous = parent[field.name];
    if (rest.length > 0 && field.isMessage && !field.isRepeated) {
      const child: OptionsObject = isObject(previous) ? previous : {};
      parent[field.name] = child;
      setOption(child, types.get(field.type), rest, value);
      return;
    }
    const values = (value.kind === 'list' ? value.values : [value])
      .map((one) => convert(field, one))
      .filter((one) => one !== undefined);
    if (values.length === 0) return;
    if (!field.isRepeated) parent[field.name] = values[0];
    else if (Array.isArray(previous)) for (const one of values) previous.push(one);
    else parent[field.name] = values;
  };
  const convert = (field: FieldType, value: OptionValue): unknown => {
    if (!field.isMessage) return toScalar(field, value);
    if (value.kind !== 'message') return undefined;
    const message: OptionsObject = {};
    for (const entry of value.entries) setOption(message, types.get(field.type), [entry.name], entry.value);
    return message;
  };
  for (const { name, value } of options) setOption(object, type, name, value);
  return Object.keys(object).length > 0 ? object : undefined;
}

/** Gives undefined for a value that does not fit the type. */
function toScalar({ type, enum: declaration }: FieldType, value: OptionValue): unknown {
  if (type === 'string') return value.kind === 'string' ? decodeByteString(value.bytes) : undefined;
  if (type === 'bytes') return value.kind === 'string' ? Buffer.from(value.bytes, 'latin1') : undefined;
  if (value.kind !== 'word') return undefined;
  const { word } = value;
  if (type === 'bool') return word === 'true' || word === 't' || word === '1';
  if (type === 'float' || type === 'double') return SPECIAL_NUMBERS[word.toLowerCase()] ?? Number(word);
  if (INTEGER.test(word)) return parseIntegerLiteral(word);
  return declaration ? word : undefined;
}

/** The options in the order of their numbers. */
export function objectToOptions(
  types: MessageTypes,
  type: ProtoMessageType,
  object: OptionsObject | undefined,
): ProtoOption[] {
  if (!object) return [];
  return entriesOf(types, type, object).flatMap(({ name, value }): ProtoOption[] => {
    if (value.kind === 'list') return value.values.map((one) => ({ name: [name], value: one }));
    // `option features.field_presence = EXPLICIT;`: only custom options are written as messages.
    if (value.kind === 'message' && !name.isExtension) {
      return value.entries.map((entry) => ({ name: [name, entry.name], value: entry.value }));
    }
    return [{ name: [name], value }];
  });
}

function entriesOf(types: MessageTypes, type: ProtoMessageType, object: OptionsObject): OptionEntry[] {
  const fields = Object.keys(object).flatMap((name) => type.fieldsByName.get(name) ?? []);
  fields.sort((a, b) => a.number - b.number);
  return fields.map((field): OptionEntry => {
    const isExtension = field.name.startsWith('.');
    const name = { name: isExtension ? field.name.slice(1) : field.name, isExtension };
    const value = object[field.name];
    if (!Array.isArray(value)) return { name, value: toOptionValue(types, field, value) };
    return { name, value: { kind: 'list', values: value.map((one: unknown) => toOptionValue(types, field, one)) } };
  });
}

function toOptionValue(types: MessageTypes, field: FieldType, value: unknown): OptionValue {
  if (field.isMessage) {
    return { kind: 'message', entries: isObject(value) ? entriesOf(types, types.get(field.type), value) : [] };
  }
  if (value instanceof Uint8Array) return { kind: 'string', bytes: Buffer.from(value).toString('latin1') };
  if (field.type === 'string') return { kind: 'string', bytes: encodeByteString(String(value)) };
  const word = String(value);
  return {
    kind: 'word',
    word: word === 'Infinity' ? 'inf' : word === '-Infinity' ? '-inf' : word === 'NaN' ? 'nan' : word,
  };
}
