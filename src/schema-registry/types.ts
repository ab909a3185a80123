/** The schemas of the registry. Each format (Avro, JSON Schema, Protobuf) implements {@link SchemaFormat}. */

import type { LosslessJson } from '../common/base/text/json-values.ts';
import type { SteppedTask } from './time-slicer.ts';

type SchemaType = 'AVRO' | 'JSON' | 'PROTOBUF';

/** A reference to a version of a subject, as clients register it. */
export interface SchemaReference {
  /** The name that the schema uses: a full name in Avro, a `$ref` in JSON Schema, an import in Protobuf. */
  readonly name: string;
  readonly subject: string;
  readonly version: number;
}

/** The text of a referenced schema. Schemas come after those that they use. */
export interface ReferencedSchema {
  readonly name: string;
  readonly text: string;
}

/**
 * Validation level for new schemas. `default` accepts whatever some version of Confluent's registry accepts by default.
 */
export type Strictness = 'default' | 'strict';

export interface ComparisonOptions {
  /** True for the policy LENIENT, with which a JSON Schema may gain and lose optional properties. */
  readonly isLenient?: boolean;
}

/** A schema that was found to be valid. */
export interface ParsedSchema {
  readonly type: SchemaType;
  /** The text that is stored and returned to clients. */
  readonly canonicalText: string;
  /** The text for requests with `normalize=true`: equivalent schemas have the same one. */
  readonly normalizedText: string;
  /** Time-sliced variant, for formats in which it is slow. */
  normalizedInSteps?(): SteppedTask<string>;
  /** The names of the fields at the top level. */
  readonly fieldNames: readonly string[];
  /** Extra validation for new schemas; stored and imported ones are exempt. Throws {@link InvalidSchemaError}. */
  validate?(strictness: Strictness): void;
  /** The text in the form that `?format=` names, e.g. `serialized`; an unknown form gives the canonical text. */
  formatted(format: string): string;
  /** Time-sliced variant, for formats in which it is slow. */
  formattedInSteps?(format: string): SteppedTask<string>;
  /**
   * The reasons why readers with this schema cannot read all data that was written with `writer`; empty when they can. The
   * texts are those of Confluent's registry as far as clients show them. They call this schema "the new schema" and the writer
   * "the old schema"; with `reader` "old" it is the other way round.
   */
  findReadIncompatibilities(writer: ParsedSchema, reader?: 'new' | 'old', options?: ComparisonOptions): string[];
  /**
   * Decodes a record's payload, without the schema id prefix, to JSON text. Numbers keep all their digits. Throws when
   * the payload does not match the schema.
   */
  toJson(payload: Buffer): string;
  /** Protobuf only: the same with the fields that writers leave out because they are zero or empty. */
  toJsonWithDefaults?(payload: Buffer): string;
  /**
   * Encodes JSON text in the format of `toJson`. `original`, the payload before an edit, resolves ambiguities. Throws,
   * with the path of the value, when the text does not match the schema.
   */
  fromJson(text: string, original?: Buffer, options?: EncodingOptions): Buffer;
  /** The same as `toJson`, in the form of Confluent's console consumers. `writer` is the payload's schema, if that is another version. */
  toConsoleJson(payload: Buffer, options: ConsoleOptions, writer?: ParsedSchema): string;
  /** Encodes a line of Confluent's console producers. Null is a tombstone. */
  fromConsoleJson(text: string, options: ConsoleOptions): Buffer | null;
  /** An example value for `fromJson`. The generator is loaded with the first call. Rejects when it finds none. */
  sample(options: SampleOptions): Promise<LosslessJson>;
  /** The name for subject name strategies: that of an Avro record or of the first Protobuf message, or a JSON Schema's title. */
  readonly recordName: string | undefined;
  /** The JSON types that the schema allows at the top level. */
  readonly shapes: ReadonlySet<ValueShape>;
  /**
   * Protobuf only: the message type of a payload, and the size of its message indexes. Throws when there is no such
   * type.
   */
  messageTypeOf?(payload: Buffer): { readonly name: string; readonly length: number };
}

/** `bytes` is a string with one character for each byte. `other` is a number, true or false. */
export type ValueShape = 'object' | 'array' | 'string' | 'bytes' | 'null' | 'other';

/** Options that resolve ambiguities when encoding JSON text. */
export interface EncodingOptions {
  /** The name of a Protobuf message; the package may be left out. */
  readonly message?: string | undefined;
  /** True when the text is known to be in the JSON encoding of Avro's specification. */
  readonly isAvroJson?: boolean | undefined;
}

export interface SampleOptions extends Pick<EncodingOptions, 'message'> {
  /** The time for dates and timestamps. */
  readonly nowMs: number;
}

export interface ConsoleOptions extends Pick<EncodingOptions, 'message'> {
  /** The producer's own schema, when it writes with a registered one. Its types select the branches of Avro unions. */
  readonly declared?: ParsedSchema | undefined;
  /** True to print Protobuf fields by their names in the schema, not in camel case. */
  readonly keepsFieldNames?: boolean;
  /** True to accept JSON that does not match its JSON Schema. */
  readonly skipsValidation?: boolean;
}

export interface SchemaFormat {
  readonly type: SchemaType;
  /** Throws {@link InvalidSchemaError}. */
  parse(text: string, references: readonly ReferencedSchema[]): ParsedSchema;
  /** Time-sliced variant, which does not block a broker's event loop. */
  parseInSteps(text: string, references: readonly ReferencedSchema[]): SteppedTask<ParsedSchema>;
}

export class InvalidSchemaError extends Error {
  /** The invalid declaration or JSON value. The schema file reader maps it to a line. */
  invalidNode: object | undefined;

  constructor(message: string, invalidNode?: object) {
    super(message);
    this.invalidNode = invalidNode;
  }
}

/** Runs `action`, and sets `invalidNode` on its {@link InvalidSchemaError} unless an inner call already has. */
export function withErrorNode<T>(invalidNode: object, action: () => T): T {
  try {
    return action();
  } catch (error) {
    if (error instanceof InvalidSchemaError) error.invalidNode ??= invalidNode;
    throw error;
  }
}

/** The maximum length of a schema's stored text, which can be longer than what the client sent. */
export const MAX_TEXT_LENGTH = 2_000_000;
