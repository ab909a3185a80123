import { getOrInsert } from '../base/get-or-insert.ts';
import { guidOf, type SchemaContent } from './guid.ts';
import { integerIn, isObject, type JsonObject, objectIn, parseObject, stringIn } from './json.ts';
import { CONFIG_FIELDS, type SchemasRecord } from './records.ts';
import { contextOf, DEFAULT_CONTEXT, referencedSubject } from './subject-names.ts';
import type { SchemaReference } from './types.ts';

/** A version of a subject. */
export interface StoredSchema extends SchemaContent {
  readonly subject: string;
  readonly version: number;
  readonly id: number;
  /** `AVRO`, `JSON`, `PROTOBUF`, or the type of a plugin of another registry. */
  readonly type: string;
  /** True after a soft deletion: records can still be decoded, but the version is hidden. */
  readonly isDeleted: boolean;
  readonly guid: string;
}

/** The schemas of one context, which has its own ids. */
class Context {
  readonly byId = new Map<number, Set<StoredSchema>>();
  readonly idOfGuid = new Map<string, number>();
  /** The highest id that was ever given, and the one that the record of the highest ids has. */
  highestId = 0;
  savedId = 0;
}

/** A record that is ignored, because an earlier one has its id for another schema. */
export type Conflict = Pick<StoredSchema, 'subject' | 'version' | 'id' | 'text'>;

const GLOBAL = '';

/**
 * Everything that the records of `_schemas` say. Only {@link SchemaState.apply} changes it. The state of a node that has
 * read the whole topic is the state of every other node.
 */
export class SchemaState {
  readonly #subjects = new Map<string, Map<number, StoredSchema>>();
  readonly #contexts = new Map<string, Context>([[DEFAULT_CONTEXT, new Context()]]);
  readonly #configs = new Map<string, JsonObject>();
  readonly #modes = new Map<string, string>();
  /** The versions that use a version, by `subject version`. */
  readonly #users = new Map<string, Set<StoredSchema>>();
  /** The size of all schema texts, in characters. */
  textLength = 0;
  /** The ignored records that compaction would keep, by `subject version`. */
  readonly #conflicts = new Map<string, Conflict>();
  /** The number of records that retention or a request has deleted from the topic. Each of them may have had an id. */
  readonly lostRecordCount: number;

  constructor(lostRecordCount = 0) {
    this.lostRecordCount = lostRecordCount;
  }

  /** Ignores records that it does not understand, for example those of plugins. */
  apply({ key: keyText, value: valueText }: SchemasRecord): void {
    const key = parseObject(keyText);
    const value = valueText === null ? null : parseObject(valueText);
    if (key === undefined || value === undefined) return;
    const subject = stringIn(key, 'subject');
    switch (key['keytype']) {
      case 'SCHEMA':
        this.#applySchema(subject, integerIn(key, 'version'), value);
        break;
      case 'CONFIG':
        if (value === null) this.#configs.delete(subject ?? GLOBAL);
        else this.#configs.set(subject ?? GLOBAL, configOf(value));
        break;
      case 'MODE':
        if (value === null) this.#modes.delete(subject ?? GLOBAL);
        else this.#modes.set(subject ?? GLOBAL, stringIn(value, 'mode') ?? 'READWRITE');
        break;
      case 'DELETE_SUBJECT':
        if (value !== null) this.#deleteUpTo(subject ?? '', integerIn(value, 'version') ?? 0);
        break;
      case 'CLEAR_SUBJECT':
        for (const schema of this.schemas(true)) {
          if (schema.isDeleted && (subject === undefined || schema.subject === subject)) this.#remove(schema);
        }
        break;
      case 'NOOP':
        this.#applyHighestIds(objectIn(value ?? {}, 'highestIds') ?? {});
        break;
      case 'CONTEXT':
        if (value !== null) this.#context(stringIn(value, 'context') ?? DEFAULT_CONTEXT);
        break;
    }
  }

  #applyHighestIds(ids: JsonObject): void {
    for (const name of Object.keys(ids)) {
      const context = this.#context(name);
      context.savedId = integerIn(ids, name) ?? 0;
      context.highestId = Math.max(context.highestId, context.savedId);
    }
  }

  #applySchema(subject: string | undefined, version: number | undefined, value: JsonObject | null): void {
    if (subject === undefined || version === undefined) return;
    const known = this.version(subject, version);
    const schema = value === null ? undefined : schemaOf(subject, version, value);
    this.#conflicts.delete(versionKey(subject, version));
    if (schema !== undefined) {
      const context = this.#context(contextOf(subject));
      // Two registries that wrote at once gave the same id to two schemas. As in Confluent's registry, the first one has it.
      const [owner] = context.byId.get(schema.id) ?? [];
      if (owner !== undefined && owner !== known && owner.text !== schema.text) {
        this.#conflicts.set(versionKey(subject, version), schema);
        return;
      }
    }
    if (known !== undefined) this.#remove(known);
    if (schema !== undefined) this.#add(schema);
  }

  #context(name: string): Context {
    return getOrInsert(this.#contexts, name, () => new Context());
  }

  #add(schema: StoredSchema): void {
    const { subject, version, id, guid } = schema;
    getOrInsert(this.#subjects, subject, () => new Map<number, StoredSchema>()).set(version, schema);
    const context = this.#context(contextOf(subject));
    getOrInsert(context.byId, id, () => new Set<StoredSchema>()).add(schema);
    context.idOfGuid.set(guid, id);
    context.highestId = Math.max(context.highestId, id);
    for (const reference of schema.references) {
      const key = versionKey(referencedSubject(subject, reference.subject), reference.version);
      getOrInsert(this.#users, key, () => new Set<StoredSchema>()).add(schema);
    }
    this.textLength += schema.text.length;
  }

  #remove(schema: StoredSchema): void {
    const { subject, version, id, guid } = schema;
    const versions = this.#subjects.get(subject);
    versions?.delete(version);
    if (versions?.size === 0) this.#subjects.delete(subject);
    const context = this.#context(contextOf(subject));
    const sameId = context.byId.get(id);
    sameId?.delete(schema);
    if (sameId?.size === 0) {
      context.byId.delete(id);
      if (context.idOfGuid.get(guid) === id) context.idOfGuid.delete(guid);
    }
    for (const reference of schema.references) {
      this.#users.get(versionKey(referencedSubject(subject, reference.subject), reference.version))?.delete(schema);
    }
    this.textLength -= schema.text.length;
  }

  #deleteUpTo(subject: string, version: number): void {
    for (const schema of this.versions(subject, false)) {
      if (schema.version > version) continue;
      this.#remove(schema);
      this.#add({ ...schema, isDeleted: true });
    }
  }

  version(subject: string, version: number): StoredSchema | undefined {
    return this.#subjects.get(subject)?.get(version);
  }

  /** The versions of a subject, the oldest first. */
  versions(subject: string, includeDeleted: boolean): StoredSchema[] {
    return [...(this.#subjects.get(subject)?.values() ?? [])]
      .filter(({ isDeleted }) => includeDeleted || !isDeleted)
      .sort((a, b) => a.version - b.version);
  }

  /** All versions, sorted by subject and version. */
  schemas(includeDeleted: boolean): StoredSchema[] {
    return [...this.#subjects.keys()].sort().flatMap((subject) => this.versions(subject, includeDeleted));
  }

  /** The versions with an id. All of them have the same text. */
  withId(id: number, context = DEFAULT_CONTEXT): readonly StoredSchema[] {
    return [...(this.#contexts.get(context)?.byId.get(id) ?? [])];
  }

  /** The id of a schema that some subject of the context has. */
  idOf(guid: string, context: string): number | undefined {
    return this.#contexts.get(context)?.idOfGuid.get(guid);
  }

  nextId(context: string): number {
    return Math.max(this.lostRecordCount, this.#contexts.get(context)?.highestId ?? 0) + 1;
  }

  /** The highest id of each context, when a reader could not find one of them after compaction has removed these versions. */
  endangeredIds(removed: ReadonlySet<unknown>): Record<string, number> | undefined {
    const contexts = [...this.#contexts].filter(([, { highestId }]) => highestId > 0);
    const isEndangered = contexts.some(([name, { highestId, savedId }]) => {
      return highestId > savedId && this.withId(highestId, name).every((schema) => removed.has(schema));
    });
    return isEndangered ? Object.fromEntries(contexts.map(([name, { highestId }]) => [name, highestId])) : undefined;
  }

  get conflicts(): readonly Conflict[] {
    return [...this.#conflicts.values()];
  }

  get contexts(): readonly string[] {
    return [...this.#contexts.keys()];
  }

  /** The versions that refer to a version. */
  usersOf({ subject, version }: StoredSchema, includeDeleted: boolean): StoredSchema[] {
    return [...(this.#users.get(versionKey(subject, version)) ?? [])].filter(
      ({ isDeleted }) => includeDeleted || !isDeleted,
    );
  }

  /** The config of a subject, or the one for all subjects. */
  config(subject?: string): JsonObject | undefined {
    return this.#configs.get(subject ?? GLOBAL);
  }

  /** The config that counts for a subject. */
  effectiveConfig(subject?: string): JsonObject {
    return { compatibilityLevel: 'BACKWARD', ...this.config(), ...(subject === undefined ? {} : this.config(subject)) };
  }

  mode(subject?: string): string | undefined {
    return this.#modes.get(subject ?? GLOBAL);
  }

  /** The mode that counts for a subject. */
  effectiveMode(subject?: string): string {
    const globalMode = this.mode() ?? 'READWRITE';
    return globalMode === 'READONLY_OVERRIDE' ? globalMode : (this.mode(subject) ?? globalMode);
  }
}

function versionKey(subject: string, version: number): string {
  return `${subject} ${version}`;
}

function configOf(value: JsonObject): JsonObject {
  return Object.fromEntries(
    CONFIG_FIELDS.filter((field) => value[field] !== undefined && value[field] !== null).map((field) => [
      field,
      value[field],
    ]),
  );
}

function schemaOf(subject: string, version: number, value: JsonObject): StoredSchema | undefined {
  const id = integerIn(value, 'id');
  const text = stringIn(value, 'schema');
  if (id === undefined || text === undefined) return undefined;
  const content = {
    text,
    references: referencesIn(value) ?? [],
    metadata: objectIn(value, 'metadata'),
    ruleSet: objectIn(value, 'ruleSet'),
  };
  const type = stringIn(value, 'schemaType') ?? 'AVRO';
  return { subject, version, id, type, isDeleted: value['deleted'] === true, guid: guidOf(content), ...content };
}

/** The references of a record or request; undefined when they are not a list of references. */
export function referencesIn(value: JsonObject): readonly SchemaReference[] | undefined {
  const list = value['references'] ?? [];
  if (!Array.isArray(list)) return undefined;
  const references: SchemaReference[] = [];
  for (const item of list) {
    if (!isObject(item)) return undefined;
    const name = stringIn(item, 'name');
    const subject = stringIn(item, 'subject');
    const version = integerIn(item, 'version');
    if (name === undefined || subject === undefined || version === undefined) return undefined;
    references.push({ name, subject, version });
  }
  return references;
}
