/**
 * Avro schemas and their records.
 *
 * `avsc` 5.7 cannot replace this directory, and serves only as a test oracle:
 * - Its JSON silently changes values: NaN and Infinity become null, -0.0 becomes 0, the float 0.1 is
 *   0.10000000149011612, and map keys such as "1" move to the front. It drops a misspelled field, and writes the
 *   default.
 * - It rejects a long beyond 2^53, and has no logical types, such as decimals. Its hooks for both would need our code
 *   anyway.
 * - It prints a schema without `logicalType` and custom properties, but the registry must keep them in the text that
 *   Java prints.
 * - It stops at the first incompatibility, where the registry lists each one with its path.
 * - Its error for a wrong value does not name the field, such as `items[2].total`.
 */

import { messageOf } from '../../../common/base/errors.ts';
import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import type { LosslessJson } from '../../../common/base/text/json-values.ts';
import { runToCompletion, type SteppedTask } from '../../time-slicer.ts';
import type {
  ConsoleOptions,
  EncodingOptions,
  ParsedSchema,
  ReferencedSchema,
  SampleOptions,
  SchemaFormat,
  Strictness,
  ValueShape,
} from '../../types.ts';
import { type DeclaredTypes, declaredTypesOf } from './branches.ts';
import { findIncompatibilities, type Incompatibility, type IncompatibilityType } from './compatibility.ts';
import { decodeToAvroJson } from './decoder.ts';
import { AvroParser } from './parser.ts';
import { decodePayload, encodePayload, shapesOf } from './payload.ts';
import { printNormalized, printType } from './printer.ts';
import { resolvePayload } from './resolution.ts';
import { type AvroType, isNamed, type NamedType } from './types.ts';
import { validateTypes } from './validation.ts';

export const avroFormat: SchemaFormat = {
  type: 'AVRO',

  parse(text, references) {
    return runToCompletion(this.parseInSteps(text, references));
  },

  *parseInSteps(text: string, references: readonly ReferencedSchema[]): SteppedTask<ParsedSchema> {
    const parser = new AvroParser();
    const referenced: AvroType[] = [];
    for (const reference of references) referenced.push(yield* parser.parse(reference.text));
    return new AvroSchema(yield* parser.parse(text), referenced.filter(isNamed), parser.defined);
  },
};

class AvroSchema implements ParsedSchema {
  readonly type = 'AVRO';
  readonly canonicalText: string;
  readonly #root: AvroType;
  readonly #defined: readonly NamedType[];
  readonly #referencedNames: readonly string[];
  #declaredTypes: Map<AvroType, DeclaredTypes> | undefined;

  constructor(root: AvroType, referenced: readonly { readonly fullName: string }[], defined: readonly NamedType[]) {
    this.#defined = defined;
    this.#root = root;
    this.#referencedNames = referenced.map(({ fullName }) => fullName);
    this.canonicalText = printType(root, this.#referencedNames);
  }

  get normalizedText(): string {
    return printNormalized(this.#root, this.#referencedNames);
  }

  get fieldNames(): string[] {
    return this.#root.kind === 'record' ? this.#root.fields.map(({ name }) => name) : [];
  }

  validate(strictness: Strictness): void {
    validateTypes(this.#defined, strictness);
  }

  formatted(format: string): string {
    return format.toLowerCase() === 'resolved' ? printType(this.#root) : this.canonicalText;
  }

  findReadIncompatibilities(writer: ParsedSchema, reader: 'new' | 'old' = 'new'): string[] {
    if (!(writer instanceof AvroSchema)) return ['Incompatible because of different schema type'];
    try {
      return findIncompatibilities(this.#root, writer.#root).map((problem) => describe(problem, reader));
    } catch (error) {
      return [`Unexpected exception during compatibility check: ${messageOf(error)}`];
    }
  }

  toJson(payload: Buffer): string {
    return decodePayload(this.#root, payload);
  }

  fromJson(text: string, original?: Buffer, options?: EncodingOptions): Buffer {
    return encodePayload(this.#root, text, original, options?.isAvroJson);
  }

  toConsoleJson(payload: Buffer, _options: ConsoleOptions, writer?: ParsedSchema): string {
    if (!(writer instanceof AvroSchema)) return decodePayload(this.#root, payload, decodeToAvroJson);
    return decodePayload(writer.#root, payload, (type, bytes) =>
      decodeToAvroJson(this.#root, resolvePayload(this.#root, type, bytes)),
    );
  }

  #declaredTypesOf(declared: AvroType): DeclaredTypes {
    this.#declaredTypes ??= new Map();
    return getOrInsert(this.#declaredTypes, declared, () => declaredTypesOf(this.#root, declared));
  }

  fromConsoleJson(text: string, { declared }: ConsoleOptions): Buffer | null {
    const declaredTypes = declared instanceof AvroSchema ? this.#declaredTypesOf(declared.#root) : undefined;
    const payload = encodePayload(this.#root, text, undefined, 'unchecked', declaredTypes);
    return text.trim() === 'null' ? null : payload;
  }

  async sample(options: SampleOptions): Promise<LosslessJson> {
    const { sampleOf } = await import('./sample.ts');
    return sampleOf(this.#root, options.nowMs);
  }

  get recordName(): string | undefined {
    return this.#root.kind === 'record' ? this.#root.fullName : undefined;
  }

  get shapes(): ReadonlySet<ValueShape> {
    return shapesOf(this.#root);
  }
}

type Describe = (problem: Incompatibility, reader: string, writer: string) => string;

/** The messages of Confluent's registry. */
const DESCRIPTIONS: Readonly<Record<IncompatibilityType, Describe>> = {
  FIXED_SIZE_MISMATCH: ({ path }, reader, writer) =>
    `The size of FIXED type field at path '${path}' in the ${reader} schema does not match with the ${writer} schema`,
  TYPE_MISMATCH: ({ path }, reader, writer) =>
    `The type (path '${path}') of a field in the ${reader} schema does not match with the ${writer} schema`,
  NAME_MISMATCH: ({ path }) => `The name of the schema has changed (path '${path}')`,
  MISSING_ENUM_SYMBOLS: ({ path, message }, reader, writer) =>
    `The ${reader} schema is missing enum symbols '${message}' at path '${path}' in the ${writer} schema`,
  MISSING_UNION_BRANCH: ({ path }, reader, writer) =>
    `The ${reader} schema is missing a type inside a union field at path '${path}' in the ${writer} schema`,
  READER_FIELD_MISSING_DEFAULT_VALUE: ({ path, message }, reader, writer) =>
    `The field '${message}' at path '${path}' in the ${reader} schema has no default value and is missing in the ${writer} schema`,
};

function describe(problem: Incompatibility, reader: 'new' | 'old'): string {
  const description = DESCRIPTIONS[problem.type](problem, reader, reader === 'new' ? 'old' : 'new');
  return `{errorType:'${problem.type}', description:'${description}', additionalInfo:'${problem.message}'}`;
}
