/** A `.proto` file in memory. Declarations of one kind keep their order; comments are not kept, as in Confluent's registry. */

/** One step of an option's name: `(confluent.field_meta)` is an extension, `deprecated` is not. */
export interface OptionNamePart {
  readonly name: string;
  readonly isExtension: boolean;
}

export interface OptionEntry {
  readonly name: OptionNamePart;
  readonly value: OptionValue;
}

/** Strings hold one character for each byte, because `bytes` values need not be text. A word is a number, a boolean or an identifier. */
export type OptionValue =
  | { readonly kind: 'string'; readonly bytes: string }
  | { readonly kind: 'word'; readonly word: string }
  | { readonly kind: 'message'; readonly entries: readonly OptionEntry[] }
  | { readonly kind: 'list'; readonly values: readonly OptionValue[] };

export interface ProtoOption {
  readonly name: readonly OptionNamePart[];
  readonly value: OptionValue;
}

export type Label = 'optional' | 'required' | 'repeated';

/** From edition 2024 on, a type says whether other files can use it. */
export const VISIBILITIES = ['export', 'local'] as const;
export type Visibility = (typeof VISIBILITIES)[number];

/** Both ends are inclusive. */
export interface NumberRange {
  readonly first: number;
  readonly last: number;
}

export interface ProtoField {
  readonly label: Label | undefined;
  /** The type as written; of a map, the type of its values; of a group, the name of its message. */
  readonly type: string;
  readonly mapKey: string | undefined;
  /** The message that a group declares beside its field. */
  readonly group: Message | undefined;
  readonly name: string;
  readonly number: number;
  /** `default` and `json_name` are among them. */
  readonly options: readonly ProtoOption[];
}

export interface Oneof {
  readonly name: string;
  readonly options: readonly ProtoOption[];
  readonly fields: readonly ProtoField[];
}

export interface Extend {
  readonly type: string;
  readonly fields: readonly ProtoField[];
}

export interface ExtensionRanges {
  readonly ranges: readonly NumberRange[];
  readonly options: readonly ProtoOption[];
}

export interface Message {
  readonly visibility?: Visibility | undefined;
  readonly name: string;
  readonly options: readonly ProtoOption[];
  /** Each inner list is one `reserved` statement. */
  readonly reserved: readonly (readonly (NumberRange | string)[])[];
  /** The fields outside of oneofs. */
  readonly fields: readonly ProtoField[];
  readonly oneofs: readonly Oneof[];
  readonly extensions: readonly ExtensionRanges[];
  readonly messages: readonly Message[];
  readonly enums: readonly Enum[];
  readonly extends: readonly Extend[];
}

export interface EnumValue {
  readonly name: string;
  readonly number: number;
  readonly options: readonly ProtoOption[];
}

export interface Enum {
  readonly visibility?: Visibility | undefined;
  readonly name: string;
  readonly options: readonly ProtoOption[];
  readonly reserved: readonly (readonly (NumberRange | string)[])[];
  readonly values: readonly EnumValue[];
}

export interface Method {
  readonly name: string;
  readonly request: string;
  readonly response: string;
  readonly isRequestStream: boolean;
  readonly isResponseStream: boolean;
  readonly options: readonly ProtoOption[];
}

export interface Service {
  readonly name: string;
  readonly options: readonly ProtoOption[];
  readonly methods: readonly Method[];
}

export interface Import {
  readonly path: string;
  readonly kind: 'plain' | 'public' | 'weak' | 'option';
}

export interface ProtoFile {
  /** Undefined without a `syntax` statement, which means proto2. */
  readonly syntax: 'proto2' | 'proto3' | undefined;
  /** The year of an edition, e.g. `2023`; such a file has no syntax. */
  readonly edition: string | undefined;
  readonly package: string;
  readonly imports: readonly Import[];
  readonly options: readonly ProtoOption[];
  readonly messages: readonly Message[];
  readonly enums: readonly Enum[];
  readonly extends: readonly Extend[];
  readonly services: readonly Service[];
}

/** Field numbers end at 2^29 - 1. */
export const MAX_FIELD_NUMBER = 536_870_911;
export const MAX_ENUM_NUMBER = 2_147_483_647;

export const SCALAR_TYPES: ReadonlySet<string> = new Set([
  'double',
  'float',
  'int32',
  'int64',
  'uint32',
  'uint64',
  'sint32',
  'sint64',
  'fixed32',
  'fixed64',
  'sfixed32',
  'sfixed64',
  'bool',
  'string',
  'bytes',
]);

/** The value of an option with a plain name, e.g. `deprecated`. */
export function findOption(options: readonly ProtoOption[], name: string): OptionValue | undefined {
  const found = options.find(
    ({ name: parts }) => parts.length === 1 && parts[0]?.name === name && !parts[0].isExtension,
  );
  return found?.value;
}

export function isOptionTrue(options: readonly ProtoOption[], name: string): boolean {
  const value = findOption(options, name);
  return value?.kind === 'word' && value.word === 'true';
}

/** Descriptors, and `.proto` text printed from them, declare the entry message of a map field explicitly. */
export function isMapEntry(message: Message): boolean {
  return isOptionTrue(message.options, 'map_entry');
}

/** Decodes a byte string (one character per byte) as UTF-8. */
export function decodeByteString(bytes: string): string {
  return Buffer.from(bytes, 'latin1').toString('utf8');
}

export function encodeByteString(text: string): string {
  return Buffer.from(text, 'utf8').toString('latin1');
}

/** Numbers can be written in hexadecimal and in octal. */
export function parseIntegerLiteral(word: string): bigint {
  const digits = word.replace(/^-/, '');
  const value = BigInt(/^0[0-7]+$/.test(digits) ? `0o${digits.slice(1)}` : digits);
  return word.startsWith('-') ? -value : value;
}
