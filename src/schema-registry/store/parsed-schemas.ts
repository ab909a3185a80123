import { avroFormat } from '../formats/avro/index.ts';
import { jsonSchemaFormat } from '../formats/json-schema/index.ts';
import { protobufFormat } from '../formats/protobuf/index.ts';
import { referencedSubject } from '../subject-names.ts';
import { runToCompletion, type SteppedTask } from '../time-slicer.ts';
import {
  InvalidSchemaError,
  type ParsedSchema,
  type ReferencedSchema,
  type SchemaFormat,
  type SchemaReference,
} from '../types.ts';
import type { SchemaState, StoredSchema } from './state.ts';

const FORMATS = new Map<string, SchemaFormat>(
  [jsonSchemaFormat, protobufFormat, avroFormat].map((format) => [format.type, format]),
);
/** The types in the order in which Confluent's registry lists them. */
export const FORMAT_TYPES: readonly string[] = [...FORMATS.keys()];

/**
 * Limits the total text length of cached schemas, references included. Parsed schemas need many times as much memory.
 */
const MAX_CACHED_CHARACTERS = 5_000_000;
export const MAX_REFERENCED_SCHEMAS = 1000;
const MAX_LENGTH_WITH_REFERENCES = 5_000_000;

/** The versions that references can name. */
type Versions = Pick<SchemaState, 'version' | 'versions'>;

interface CachedSchema {
  readonly parsed: ParsedSchema;
  readonly characters: number;
}

/** Parses schemas with their references, behind an LRU cache. */
export class ParsedSchemaCache {
  readonly #state: () => Versions;
  readonly #cache = new Map<StoredSchema, CachedSchema>();
  #cachedCharacters = 0;

  constructor(state: () => Versions) {
    this.#state = state;
  }

  /** Parses a schema sent by a client. Throws {@link InvalidSchemaError}. */
  *parse(
    type: string,
    text: string,
    subject: string,
    references: readonly SchemaReference[],
  ): SteppedTask<ParsedSchema> {
    return (yield* this.#parse(type, text, subject, references, MAX_LENGTH_WITH_REFERENCES)).parsed;
  }

  *#parse(
    type: string,
    text: string,
    subject: string,
    references: readonly SchemaReference[],
    maxLength = Number.POSITIVE_INFINITY,
  ): SteppedTask<CachedSchema> {
    const format = FORMATS.get(type);
    if (format === undefined) throw new InvalidSchemaError(`Invalid schema type ${type}`);
    const referenced = this.#resolve(subject, references);
    const characters = referenced.reduce((sum, reference) => sum + reference.text.length, text.length);
    if (characters > maxLength) {
      throw new InvalidSchemaError(
        `The schema has ${characters} characters with its references; at most ${maxLength} are read`,
      );
    }
    try {
      return { parsed: yield* format.parseInSteps(text, referenced), characters };
    } catch (error) {
      // Text that is nested very deeply can exceed the stack.
      if (error instanceof InvalidSchemaError || !(error instanceof RangeError)) throw error;
      throw new InvalidSchemaError(error.message);
    }
  }

  /** Parses a version of a subject. */
  get(schema: StoredSchema): ParsedSchema {
    // The order of use matters only when the cache is about to drop a schema.
    const cached = this.#cachedCharacters < MAX_CACHED_CHARACTERS / 2 ? this.#cache.get(schema) : undefined;
    return cached?.parsed ?? runToCompletion(this.getInSteps(schema));
  }

  *getInSteps(schema: StoredSchema): SteppedTask<ParsedSchema> {
    const cached =
      this.#cache.get(schema) ?? (yield* this.#parse(schema.type, schema.text, schema.subject, schema.references));
    if (!this.#cache.has(schema)) this.#cachedCharacters += cached.characters;
    // Reinsert to keep the map in LRU order.
    this.#cache.delete(schema);
    this.#cache.set(schema, cached);
    for (const [oldest, { characters }] of this.#cache) {
      if (this.#cachedCharacters <= MAX_CACHED_CHARACTERS || oldest === schema) break;
      this.#cache.delete(oldest);
      this.#cachedCharacters -= characters;
    }
    return cached.parsed;
  }

  /** The version that a reference names; -1 is the latest one. */
  resolveReference(subject: string, reference: SchemaReference): StoredSchema {
    const name = referencedSubject(subject, reference.subject);
    const state = this.#state();
    const schema =
      reference.version === -1 ? state.versions(name, false).at(-1) : state.version(name, reference.version);
    if (schema !== undefined) return schema;
    const { version } = reference;
    throw new InvalidSchemaError(`No schema reference found for subject "${reference.subject}" and version ${version}`);
  }

  /** The texts of all schemas that are needed, each once. Schemas come after those that they use. */
  #resolve(subject: string, references: readonly SchemaReference[]): ReferencedSchema[] {
    const names = new Set<string>();
    const resolved: ReferencedSchema[] = [];
    const visit = (parent: string, reference: SchemaReference): void => {
      if (names.has(reference.name)) return;
      names.add(reference.name);
      if (names.size > MAX_REFERENCED_SCHEMAS) {
        throw new InvalidSchemaError(`A schema can use at most ${MAX_REFERENCED_SCHEMAS} other schemas`);
      }
      const schema = this.resolveReference(parent, reference);
      for (const next of schema.references) visit(schema.subject, next);
      resolved.push({ name: reference.name, text: schema.text });
    };
    for (const reference of references) visit(subject, reference);
    return resolved;
  }
}
