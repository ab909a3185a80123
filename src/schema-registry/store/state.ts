import { getOrInsert } from '../../common/base/get-or-insert.ts';
import { type JsonObject, parseObject } from '../../common/base/json-object.ts';
import { guidOf, type SchemaContent } from '../guid.ts';
import { getIntField, getObjectField, getStringField } from '../json.ts';
import { referencesIn } from '../rest/request-fields.ts';
import {
  contextOf,
  DEFAULT_CONTEXT,
  isContext,
  isInScope,
  normalizeSubject,
  qualifySubject,
  referencedSubject,
  scopeChain,
} from '../subject-names.ts';
import { CONFIG_FIELDS, type SchemasRecord } from './records.ts';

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
  /** The highest id ever assigned. `persistedHighestId` is the one in the NOOP record, which survives compaction. */
  highestId = 0;
  persistedHighestId = 0;
  hasContextRecord = false;
}

/** A record that is ignored, because an earlier one has its id for another schema. */
export type SchemaIdConflict = Pick<StoredSchema, 'subject' | 'version' | 'id' | 'text'>;

/** The scope of the records without a subject: the default context. */
const NO_SUBJECT = '';

/**
 * The state materialized from the records of `_schemas`. Only {@link SchemaState.apply} changes it, so all nodes that
 * have read the whole topic have the same state.
 */
export class SchemaState {
  readonly #subjects = new Map<string, Map<number, StoredSchema>>();
  readonly #contexts = new Map<string, Context>([[DEFAULT_CONTEXT, new Context()]]);
  readonly #configs = new Map<string, JsonObject>();
  readonly #modes = new Map<string, string>();
  /** The versions that reference a version, keyed by `subject version`. */
  readonly #referencedBy = new Map<string, Set<StoredSchema>>();
  /** The size of all schema texts, in characters. */
  textLength = 0;
  /** The ignored records that compaction would keep, by `subject version`. */
  readonly #conflicts = new Map<string, SchemaIdConflict>();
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
    const subject = getStringField(key, 'subject');
    switch (key['keytype']) {
      case 'SCHEMA':
        this.#applySchema(subject, getIntField(key, 'version'), value);
        break;
      case 'CONFIG':
        if (value === null) this.#configs.delete(subject ?? NO_SUBJECT);
        else this.#configs.set(subject ?? NO_SUBJECT, configOf(value));
        break;
      case 'MODE':
        if (value === null) this.#modes.delete(subject ?? NO_SUBJECT);
        else this.#modes.set(subject ?? NO_SUBJECT, getStringField(value, 'mode') ?? 'READWRITE');
        break;
      case 'DELETE_SUBJECT':
        if (value !== null) this.#deleteUpTo(subject ?? '', getIntField(value, 'version') ?? 0);
        break;
      case 'CLEAR_SUBJECT':
        for (const schema of this.schemas(true)) {
          if (schema.isDeleted && isInScope(schema.subject, subject)) this.#remove(schema);
        }
        break;
      case 'NOOP':
        this.#applyHighestIds(getObjectField(value ?? {}, 'highestIds') ?? {});
        break;
      case 'CONTEXT':
        this.#context(getStringField(key, 'context') ?? DEFAULT_CONTEXT).hasContextRecord = value !== null;
        break;
    }
  }

  #applyHighestIds(ids: JsonObject): void {
    for (const name of Object.keys(ids)) {
      const context = this.#context(name);
      context.persistedHighestId = getIntField(ids, name) ?? 0;
      context.highestId = Math.max(context.highestId, context.persistedHighestId);
    }
  }

  #applySchema(subject: string | undefined, version: number | undefined, value: JsonObject | null): void {
    if (subject === undefined || version === undefined) return;
    const existing = this.version(subject, version);
    const schema = value === null ? undefined : schemaOf(subject, version, value);
    this.#conflicts.delete(versionKey(subject, version));
    if (schema !== undefined) {
      const context = this.#context(contextOf(subject));
      // Two registries that wrote at once gave the same id to two schemas. As in Confluent's registry, the first one has it.
      const [owner] = context.byId.get(schema.id) ?? [];
      if (owner !== undefined && owner !== existing && owner.text !== schema.text) {
        this.#conflicts.set(versionKey(subject, version), schema);
        return;
      }
    }
    if (existing !== undefined) this.#remove(existing);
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
    if (
      context.byId
        .get(context.idOfGuid.get(guid) ?? id)
        ?.values()
        .next().value?.type === schema.type
    )
      context.idOfGuid.set(guid, id);
    context.highestId = Math.max(context.highestId, id);
    for (const reference of schema.references) {
      const key = versionKey(referencedSubject(subject, reference.subject), reference.version);
      getOrInsert(this.#referencedBy, key, () => new Set<StoredSchema>()).add(schema);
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
      this.#referencedBy
        .get(versionKey(referencedSubject(subject, reference.subject), reference.version))
        ?.delete(schema);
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
  findById(id: number, context = DEFAULT_CONTEXT): readonly StoredSchema[] {
    return [...(this.#contexts.get(context)?.byId.get(id) ?? [])];
  }

  /** The id of a schema that some subject of the context has. */
  idOf(guid: string, context: string): number | undefined {
    return this.#contexts.get(context)?.idOfGuid.get(guid);
  }

  nextId(context: string): number {
    return Math.max(this.lostRecordCount, this.#contexts.get(context)?.highestId ?? 0) + 1;
  }

  /** Returns the highest id of each context if removing these versions would erase the last record of one; else undefined. */
  highestIdsToPersist(removed: ReadonlySet<unknown>): Record<string, number> | undefined {
    const contexts = [...this.#contexts].filter(([, { highestId }]) => highestId > 0);
    const wouldLoseHighestId = contexts.some(([name, { highestId, persistedHighestId }]) => {
      return highestId > persistedHighestId && this.findById(highestId, name).every((schema) => removed.has(schema));
    });
    return wouldLoseHighestId
      ? Object.fromEntries(contexts.map(([name, { highestId }]) => [name, highestId]))
      : undefined;
  }

  get conflicts(): readonly SchemaIdConflict[] {
    return [...this.#conflicts.values()];
  }

  get contexts(): readonly string[] {
    const visible = [...this.#contexts].filter(
      ([name, { hasContextRecord, byId }]) => name === DEFAULT_CONTEXT || hasContextRecord || byId.size > 0,
    );
    return visible.map(([name]) => name).sort();
  }

  /** The subject itself and, if it names no context, the subjects of its name in the other contexts. Lookups try them in this order. */
  candidateSubjects(subject: string): string[] {
    if (contextOf(subject) !== DEFAULT_CONTEXT || subject === '') return [subject];
    return this.contexts.map((context) => qualifySubject(context, subject));
  }

  /** The versions with an id, in the context that this subject resolves to. Ids are scoped to a context. */
  findByIdForSubject(id: number, subject: string): readonly StoredSchema[] {
    const inContext = this.findById(id, contextOf(subject));
    if (this.#contexts.size === 1) return inContext;
    for (const name of this.candidateSubjects(subject)) {
      const versions = this.findById(id, contextOf(name));
      if (versions.some((version) => version.subject === name)) return versions;
    }
    return inContext;
  }

  /** The versions with a GUID: those of a context, or else of any other. */
  findByGuid(guid: string, context: string): readonly StoredSchema[] {
    const found =
      this.idOf(guid, context) === undefined
        ? this.contexts.find((name) => this.idOf(guid, name) !== undefined)
        : context;
    return found === undefined ? [] : this.findById(this.idOf(guid, found) ?? 0, found);
  }

  /** The subject whose versions a serializer gets when it asks for this name. */
  findSubject(name: string): string {
    const subject = this.resolveAlias(normalizeSubject(name));
    return this.candidateSubjects(subject).find((candidate) => this.versions(candidate, false).length > 0) ?? subject;
  }

  /** The subject that a name stands for: the `alias` in its config, or itself. */
  resolveAlias(subject: string): string {
    const alias = isContext(subject) ? undefined : this.config(subject)?.['alias'];
    return typeof alias === 'string' && alias !== '' ? referencedSubject(subject, alias) : subject;
  }

  /** The names that stand for other subjects. */
  get aliases(): string[] {
    return [...this.#configs.keys()].filter((subject) => this.resolveAlias(subject) !== subject).sort();
  }

  get scopesWithConfig(): string[] {
    return [...this.#configs.keys()];
  }

  get scopesWithMode(): string[] {
    return [...this.#modes.keys()];
  }

  /** The versions that refer to a version. */
  referencedBy({ subject, version }: StoredSchema, includeDeleted: boolean): StoredSchema[] {
    return [...(this.#referencedBy.get(versionKey(subject, version)) ?? [])].filter(
      ({ isDeleted }) => includeDeleted || !isDeleted,
    );
  }

  /** The config of a subject or a context; without a name, that of the default context. */
  config(subject?: string): JsonObject | undefined {
    return this.#configs.get(subject ?? NO_SUBJECT);
  }

  /** Each field comes from the nearest scope that sets it. */
  effectiveConfig(subject?: string): JsonObject {
    const configs = scopeChain(subject).map((scope) => this.config(scope));
    return Object.assign({ compatibilityLevel: 'BACKWARD' }, ...configs.reverse());
  }

  mode(subject?: string): string | undefined {
    return this.#modes.get(subject ?? NO_SUBJECT);
  }

  effectiveMode(subject?: string): string {
    const modes = scopeChain(subject).map((scope) => this.mode(scope));
    return (
      modes.find((mode) => mode === 'READONLY_OVERRIDE') ?? modes.find((mode) => mode !== undefined) ?? 'READWRITE'
    );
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
  const id = getIntField(value, 'id');
  const text = getStringField(value, 'schema');
  if (id === undefined || text === undefined) return undefined;
  const content = {
    text,
    references: referencesIn(value) ?? [],
    metadata: getObjectField(value, 'metadata'),
    ruleSet: getObjectField(value, 'ruleSet'),
  };
  const type = getStringField(value, 'schemaType') ?? 'AVRO';
  return { subject, version, id, type, isDeleted: value['deleted'] === true, guid: guidOf(content), ...content };
}
