/**
 * The notation for Kafka's messages. One schema describes all versions of a message:
 *
 *     export const heartbeatRequest = request('Heartbeat', 12, '0-4', '4+', () => ({
 *       groupId: string('0+'),
 *       generationId: int32('0+'),
 *       groupInstanceId: string('3+', { nullable: '3+', default: null }),
 *     }));
 *     export type HeartbeatRequest = Decoded<typeof heartbeatRequest>;
 *
 * `versions` are the versions that have the field; in other versions a reader gets its default. `Decoded` is the type
 * with all fields. `Input` is the type for encoders, in which fields with default values are optional. The fields are
 * created when the message is first used: a process needs only a few of the hundreds of messages, and starts faster.
 */

import { EMPTY_BUFFER } from '../base/bytes.ts';
import type { ExactInt64 } from '../base/java/exact-int64.ts';
import type { Uuid } from '../base/uuid.ts';
import { compileDecoder, compileEncoder, type Decoder, type Encoder } from './compiler.ts';
import type { Reader } from './reader.ts';
import { APIS_WITH_REMOVED_VERSIONS } from './removed-versions.ts';
import { parseVersions, type VersionRange } from './versions.ts';
import type { Writer } from './writer.ts';

/** A tagged field that the schema does not define. It is kept so that it can be passed on (KIP-482). */
export interface UnknownTaggedField {
  readonly tag: number;
  readonly data: Uint8Array;
}

type PrimitiveKind =
  | 'boolean'
  | 'int8'
  | 'int16'
  | 'uint16'
  | 'int32'
  | 'uint32'
  | 'int64'
  | 'float64'
  | 'string'
  | 'uuid'
  | 'bytes'
  | 'records';

/** The description of a field for the compiler. `T` is the decoded type, `I` the type for encoders. */
export interface Field<out T = unknown, out I = unknown> {
  readonly kind: PrimitiveKind | 'struct' | 'array';
  readonly versions: VersionRange;
  readonly nullable: VersionRange;
  readonly tag: number | undefined;
  readonly taggedVersions: VersionRange;
  readonly defaultValue: unknown;
  /** True when encoding ignores a value that the version does not support; otherwise it throws. */
  readonly ignorable: boolean;
  /** True for an int64 that keeps all its bits. */
  readonly isExact?: boolean;
  /** True for a field that Kafka 4 no longer defines. */
  readonly isRemoved?: boolean;
  /** The fields of a struct. */
  readonly fields: Fields | undefined;
  /** The element of an array. */
  readonly element: Field | undefined;
  /** This field never exists at run time; it only carries the type. */
  readonly decodedType?: T;
  readonly inputType?: I;
}

export type Fields = Readonly<Record<string, Field>>;

type DecodedOf<F> = F extends Field<infer T, unknown> ? T : never;
type InputOf<F> = F extends Field<unknown, infer I> ? I : never;
interface WithUnknownTaggedFields {
  unknownTaggedFields?: UnknownTaggedField[] | undefined;
}
/** The decoded form of a set of fields. */
export type DecodedFields<F extends Fields> = { -readonly [K in keyof F]: DecodedOf<F[K]> } & WithUnknownTaggedFields;
/** The type for encoders: fields with default values are optional. */
export type InputFields<F extends Fields> = {
  readonly [K in keyof F]?: InputOf<F[K]> | undefined;
} & { readonly unknownTaggedFields?: readonly UnknownTaggedField[] | undefined };

/** The decoded type of a message schema. */
export type Decoded<M> = M extends MessageSchema<infer F> ? DecodedFields<F> : never;
/** The type for the encoder of a message schema. */
export type Input<M> = M extends MessageSchema<infer F> ? InputFields<F> : never;

export interface FieldOptions {
  /** The versions in which the value may be null. */
  readonly nullable?: string;
  /** The number of a tagged field. */
  readonly tag?: number;
  /** The versions in which the field is tagged; default: all of `versions`. */
  readonly tagged?: string;
  readonly default?: unknown;
  readonly ignorable?: boolean;
}
type NullableOptions = FieldOptions & { readonly nullable: string };

interface FieldFactory<T, I = T> {
  (versions: string, options: NullableOptions): Field<T | null, I | null>;
  (versions: string, options?: FieldOptions): Field<T, I>;
}

const NONE: VersionRange = parseVersions('none');

function makeField(kind: Field['kind'], versions: string, options: FieldOptions, zero: unknown): Field {
  return {
    kind,
    versions: parseVersions(versions),
    nullable: options.nullable === undefined ? NONE : parseVersions(options.nullable),
    tag: options.tag,
    taggedVersions: options.tag === undefined ? NONE : parseVersions(options.tagged ?? versions),
    defaultValue: 'default' in options ? options.default : zero,
    ignorable: options.ignorable ?? false,
    fields: undefined,
    element: undefined,
  };
}

function primitive<T, I = T>(kind: PrimitiveKind, zero: I): FieldFactory<T, I> {
  return ((versions: string, options: FieldOptions = {}) => makeField(kind, versions, options, zero)) as FieldFactory<
    T,
    I
  >;
}

export const boolean = primitive<boolean>('boolean', false);
export const int8 = primitive<number>('int8', 0);
export const int16 = primitive<number>('int16', 0);
export const uint16 = primitive<number>('uint16', 0);
export const int32 = primitive<number>('int32', 0);
/** A safe integer, or Infinity and -Infinity for the largest and smallest int64. Other values are errors. */
export const int64 = primitive<number>('int64', 0);
/** An int64 with any value, for the producer ids that clients get from other brokers. */
export function exactInt64(versions: string, options: FieldOptions = {}): Field<ExactInt64, ExactInt64> {
  return { ...int64(versions, options), isExact: true };
}
export const float64 = primitive<number>('float64', 0);
export const string = primitive<string>('string', '');
export const uuid = primitive<Uuid>('uuid', 'AAAAAAAAAAAAAAAAAAAAAA');
/** Bytes; decoding returns a view of the frame, not a copy. */
export const bytes = primitive<Buffer, Uint8Array>('bytes', EMPTY_BUFFER);
/** Record batches; decoding returns a view of the frame, encoding accepts one or several chunks without copying. */
export const records = primitive<Buffer, Uint8Array | readonly Uint8Array[]>('records', EMPTY_BUFFER);

/** A field that only the versions removed by KIP-896 have. Messages of other versions are decoded without it. */
export function removed<T, I>(field: Field<T, I>): Field<T | undefined, I> {
  return { ...field, isRemoved: true };
}

/** A structure inside a message. */
export function struct<F extends Fields>(
  versions: string,
  fields: F,
  options: NullableOptions,
): Field<DecodedFields<F> | null, InputFields<F> | null>;
export function struct<F extends Fields>(
  versions: string,
  fields: F,
  options?: FieldOptions,
): Field<DecodedFields<F>, InputFields<F>>;
export function struct(versions: string, fields: Fields, options: FieldOptions = {}): Field {
  return { ...makeField('struct', versions, options, undefined), fields };
}

type ElementInput<E> = E extends Fields ? InputFields<E> : E extends Field<unknown, infer I> ? I : never;
type ElementDecoded<E> = E extends Fields ? DecodedFields<E> : E extends Field<infer T, unknown> ? T : never;

/** An array of structures (element: their fields) or of primitives (element: a field such as `int32('0+')`). */
export function array<E extends Fields | Field>(
  versions: string,
  element: E,
  options: NullableOptions,
): Field<ElementDecoded<E>[] | null, readonly ElementInput<E>[] | null>;
export function array<E extends Fields | Field>(
  versions: string,
  element: E,
  options?: FieldOptions,
): Field<ElementDecoded<E>[], readonly ElementInput<E>[]>;
export function array(versions: string, element: Fields | Field, options: FieldOptions = {}): Field {
  const field = makeField('array', versions, options, []);
  return { ...field, element: isField(element) ? element : struct('0+', element) };
}

function isField(value: Fields | Field): value is Field {
  return typeof (value as Field).kind === 'string';
}

export type MessageSchemaType = 'request' | 'response' | 'data';

/** A message in all its versions. */
export class MessageSchema<F extends Fields = Fields> {
  /** The name in Kafka without the suffix Request or Response. */
  readonly name: string;
  readonly type: MessageSchemaType;
  /** The number of the request type or record type; -1 when it has none. */
  readonly apiKey: number;
  /** The versions of Kafka 4.4. ottla sends no others. */
  readonly versions: VersionRange;
  /** The versions that can be encoded and decoded: also those that Kafka 4.0 has removed. */
  readonly knownVersions: VersionRange;
  readonly flexibleVersions: VersionRange;
  readonly #makeFields: () => F;
  #fields: F | undefined;
  readonly #decoders: (Decoder | undefined)[] = [];
  readonly #encoders: (Encoder | undefined)[] = [];

  constructor(
    name: string,
    type: MessageSchemaType,
    apiKey: number,
    versions: string,
    flexible: string,
    fields: () => F,
  ) {
    this.name = name;
    this.type = type;
    this.apiKey = apiKey;
    this.versions = parseVersions(versions);
    const hasRemovedVersions = type !== 'data' && APIS_WITH_REMOVED_VERSIONS.has(apiKey);
    this.knownVersions = hasRemovedVersions ? { min: 0, max: this.versions.max } : this.versions;
    this.flexibleVersions = parseVersions(flexible);
    this.#makeFields = fields;
  }

  get fields(): F {
    this.#fields ??= this.#makeFields();
    return this.#fields;
  }

  /** True after the fields were created. */
  get isBuilt(): boolean {
    return this.#fields !== undefined;
  }

  /** True when the version has compact types and tagged fields (KIP-482). */
  isFlexible(version: number): boolean {
    return version >= this.flexibleVersions.min && version <= this.flexibleVersions.max;
  }

  /**
   * Reads one message at the reader's position. Throws KafkaError INVALID_REQUEST when the bytes are not such a
   * message, UNSUPPORTED_VERSION when the schema does not have the version.
   */
  decode(reader: Reader, version: number): DecodedFields<F> {
    let decoder = this.#decoders[version];
    if (decoder === undefined) {
      decoder = compileDecoder(this, version);
      this.#decoders[version] = decoder;
    }
    return decoder(reader) as DecodedFields<F>;
  }

  /**
   * Writes one message. Throws KafkaError UNSUPPORTED_VERSION when the version does not support a value, and RangeError
   * when a number is outside the range of its field.
   */
  encode(writer: Writer, version: number, value: InputFields<F>): void {
    let encoder = this.#encoders[version];
    if (encoder === undefined) {
      encoder = compileEncoder(this, version);
      this.#encoders[version] = encoder;
    }
    encoder(writer, value);
  }
}

/** A request of the API with the number `apiKey`. */
export function request<F extends Fields>(
  name: string,
  apiKey: number,
  versions: string,
  flexible: string,
  fields: () => F,
) {
  return new MessageSchema(name, 'request', apiKey, versions, flexible, fields);
}

/** A response of the API with the number `apiKey`. */
export function response<F extends Fields>(
  name: string,
  apiKey: number,
  versions: string,
  flexible: string,
  fields: () => F,
) {
  return new MessageSchema(name, 'response', apiKey, versions, flexible, fields);
}

/** A message inside a record or another message; `apiKey` is the number of its type, -1 when it has none. */
export function data<F extends Fields>(
  name: string,
  apiKey: number,
  versions: string,
  flexible: string,
  fields: () => F,
) {
  return new MessageSchema(name, 'data', apiKey, versions, flexible, fields);
}
