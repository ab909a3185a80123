/**
 * Prints messages in Protobuf's JSON mapping: 64-bit integers as strings, bytes in base64, enums by name. Well-known
 * types have a special representation, e.g. `"2024-02-29T12:00:00Z"` for a Timestamp.
 */

import { javaDouble, javaFloat } from '../../../../common/base/java/numbers.ts';
import { printDouble } from '../../../../common/base/text/json-values.ts';
import { defaultOf, javaPrintsDefault } from './defaults.ts';
import { MAX_DURATION_SECONDS } from './json-times.ts';
import { decodeMessage, type MessageValue } from './message-decoder.ts';
import { type FieldType, findValueName, type MessageTypes } from './message-types.ts';

export const GOOGLE_PREFIX = 'google.protobuf.';
export const WRAPPERS: ReadonlySet<string> = new Set(
  ['Double', 'Float', 'Int64', 'UInt64', 'Int32', 'UInt32', 'Bool', 'String', 'Bytes'].map((type) => `${type}Value`),
);
/** The bytes of an `Any` are a message, which can contain another one. */
const MAX_ANY_DEPTH = 20;

export interface PrintOptions {
  /** True to print also the fields that writers leave out because they are zero or empty. */
  readonly withDefaults?: boolean;
  /** True to order fields by number, and to print floats and defaults as Java does. */
  readonly isJavaCompatible?: boolean;
  readonly keepsFieldNames?: boolean;
}

export class ProtoJsonPrinter {
  readonly #types: MessageTypes;
  readonly #options: PrintOptions;
  #anyDepth = 0;

  constructor(types: MessageTypes, options: PrintOptions = {}) {
    this.#options = options;
    this.#types = types;
  }

  printMessage(fullName: string, message: MessageValue): string {
    return this.#printWellKnownType(fullName, message) ?? `{${this.#printMembers(fullName, message).join(',')}}`;
  }

  #printMembers(fullName: string, message: MessageValue): string[] {
    const { withDefaults, isJavaCompatible, keepsFieldNames } = this.#options;
    const members: [FieldType, unknown][] = [...message];
    for (const field of withDefaults ? this.#types.get(fullName).fieldsByNumber.values() : []) {
      if (message.has(field)) continue;
      if (field.isRepeated || field.isMap) members.push([field, []]);
      else if (!field.isMessage && (isJavaCompatible ? javaPrintsDefault(field) : !field.hasPresence))
        members.push([field, defaultOf(field)]);
    }
    if (isJavaCompatible) members.sort(([a], [b]) => a.number - b.number);
    return members.map(([field, value]) => {
      const name = field.name.startsWith('.')
        ? `[${field.name.slice(1)}]`
        : keepsFieldNames
          ? field.name
          : field.jsonName;
      return `${JSON.stringify(name)}:${this.#printField(field, value)}`;
    });
  }

  #printField(field: FieldType, value: unknown): string {
    if (!Array.isArray(value)) return this.#printValue(field, value);
    if (field.isMap) return this.#printMap(this.#types.get(field.type).fieldsByName, value);
    return `[${value.map((one: unknown) => this.#printValue(field, one)).join(',')}]`;
  }

  /** With duplicate keys, the last entry wins. */
  #printMap(fields: ReadonlyMap<string, FieldType>, entries: readonly unknown[]): string {
    const keyField = fields.get('key');
    const valueField = fields.get('value');
    if (!keyField || !valueField) throw new Error('The entries of a map have no key or no value');
    const members = new Map<string, string>();
    for (const entry of entries) {
      if (!(entry instanceof Map)) continue;
      const key: unknown = entry.get(keyField) ?? defaultOf(keyField);
      const value: unknown = entry.get(valueField) ?? defaultOf(valueField);
      members.set(String(key), this.#printValue(valueField, value));
    }
    return `{${[...members].map(([key, value]) => `${JSON.stringify(key)}:${value}`).join(',')}}`;
  }

  #printValue(field: FieldType, value: unknown): string {
    if (value instanceof Map) return this.printMessage(field.type, value);
    if (typeof value === 'bigint') return `"${value}"`;
    if (value instanceof Uint8Array) return `"${Buffer.from(value).toString('base64')}"`;
    if (typeof value !== 'number') return JSON.stringify(value);
    if (field.type === 'google.protobuf.NullValue') return 'null';
    if (field.enum) {
      const name = findValueName(field.enum, value);
      return name === undefined ? `${value}` : JSON.stringify(name);
    }
    if (this.#options.isJavaCompatible && Number.isFinite(value)) {
      if (field.type === 'float') return javaFloat(value);
      if (field.type === 'double') return javaDouble(value);
    }
    return printDouble(field.type === 'float' ? shortenFloat(value) : value);
  }

  /** Gives undefined for other types, and for values that the form cannot express. */
  #printWellKnownType(fullName: string, message: MessageValue): string | undefined {
    if (!fullName.startsWith(GOOGLE_PREFIX)) return undefined;
    const name = fullName.slice(GOOGLE_PREFIX.length);
    const fields = this.#types.get(fullName).fieldsByName;
    const read = (fieldName: string): unknown => {
      const field = fields.get(fieldName);
      return field && message.get(field);
    };
    if (name === 'Timestamp') return printTimestamp(read('seconds'), read('nanos'));
    if (name === 'Duration') return printDuration(read('seconds'), read('nanos'));
    if (name === 'FieldMask') return printFieldMask(read('paths'));
    if (name === 'Any') return this.#printAny(read('type_url'), read('value'));
    const isWrapper = WRAPPERS.has(name);
    if (!isWrapper && !['Struct', 'ListValue', 'Value'].includes(name)) return undefined;
    // These types have one field, or one that is set, and are printed as its value.
    const [entry] = message;
    if (entry) return this.#printField(...entry);
    const [only] = fields.values();
    if (isWrapper && only) return this.#printValue(only, defaultOf(only));
    return name === 'Struct' ? '{}' : name === 'ListValue' ? '[]' : 'null';
  }

  /** A message of an unknown type stays in base64. */
  #printAny(typeUrl: unknown, value: unknown): string {
    if (typeof typeUrl !== 'string') return '{}';
    const start = `{"@type":${JSON.stringify(typeUrl)}`;
    const bytes = value instanceof Uint8Array ? Buffer.from(value) : Buffer.alloc(0);
    const type = this.#types.find(typeUrl.slice(typeUrl.lastIndexOf('/') + 1));
    if (!type) return `${start},"value":"${bytes.toString('base64')}"}`;
    if (this.#anyDepth >= MAX_ANY_DEPTH)
      throw new Error(`The message has more than ${MAX_ANY_DEPTH} levels of google.protobuf.Any`);
    this.#anyDepth++;
    const message = decodeMessage(this.#types, type, bytes);
    const wellKnownJson = this.#printWellKnownType(type.fullName, message);
    const members =
      wellKnownJson === undefined ? this.#printMembers(type.fullName, message) : [`"value":${wellKnownJson}`];
    this.#anyDepth--;
    return `${[start, ...members].join(',')}}`;
  }
}

/** The shortest number that means the same float: 0.1, not 0.10000000149011612. */
function shortenFloat(value: number): number {
  for (let digits = 6; digits < 9 && value !== 0; digits++) {
    const shorter = Number(value.toPrecision(digits));
    if (Math.fround(shorter) === value) return shorter;
  }
  return value;
}

function partsOf(seconds: unknown, nanos: unknown): { seconds: bigint; nanos: number } {
  return { seconds: typeof seconds === 'bigint' ? seconds : 0n, nanos: typeof nanos === 'number' ? nanos : 0 };
}

/** Three, six or nine digits, as many as are needed. */
function printFraction(nanos: number): string {
  return nanos === 0
    ? ''
    : `.${String(nanos)
        .padStart(9, '0')
        .replace(/(?:000){1,2}$/, '')}`;
}

/** The years 1 to 9999. */
function printTimestamp(...parts: [unknown, unknown]): string | undefined {
  const { seconds, nanos } = partsOf(...parts);
  if (seconds < -62_135_596_800n || seconds > 253_402_300_799n || nanos < 0 || nanos > 999_999_999) return undefined;
  const time = new Date(Number(seconds) * 1000).toISOString();
  return `"${time.slice(0, time.indexOf('.'))}${printFraction(nanos)}Z"`;
}

function printDuration(...parts: [unknown, unknown]): string | undefined {
  const { seconds, nanos } = partsOf(...parts);
  if (seconds > MAX_DURATION_SECONDS || seconds < -MAX_DURATION_SECONDS) return undefined;
  if (Math.abs(nanos) > 999_999_999 || (seconds > 0n && nanos < 0) || (seconds < 0n && nanos > 0)) return undefined;
  const sign = seconds < 0n || nanos < 0 ? '-' : '';
  return `"${sign}${seconds < 0n ? -seconds : seconds}${printFraction(Math.abs(nanos))}s"`;
}

function printFieldMask(paths: unknown): string | undefined {
  const texts = Array.isArray(paths) ? paths.map(String) : [];
  if (texts.some((path) => path === '' || /[A-Z,]/.test(path))) return undefined;
  return JSON.stringify(
    texts.map((path) => path.replace(/_([a-z])/g, (_, letter: string) => letter.toUpperCase())).join(','),
  );
}
