import { SCHEMAS_TOPIC } from '../../common/base/internal-topics.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { ParsedSchemaCache } from '../store/parsed-schemas.ts';
import type { SchemasTopic } from '../store/schemas-topic.ts';
import type { StoredSchema } from '../store/state.ts';
import { contextOf, DEFAULT_CONTEXT, normalizeSubject } from '../subject-names.ts';
import type { ParsedSchema } from '../types.ts';
import { IMPLAUSIBLE_ID_KEY, MAX_ID_GAP, RecentMisses } from './misses.ts';
import type { SchemaIdOrGuid, SchemaSource } from './source.ts';

/** How long a miss is cached before the topic is read again for that id. */
const MISS_TTL_MS = 2000;

/** The schemas in the topic `_schemas` of any Kafka. No registry has to run. When the topic cannot be read, no schema is found. */
export class TopicSource implements SchemaSource {
  readonly displayName = SCHEMAS_TOPIC;
  isAccessDenied = false;
  readonly #topic: SchemasTopic;
  readonly #schemas: ParsedSchemaCache;
  readonly #misses: RecentMisses;

  constructor(topic: SchemasTopic, monotonicMs: () => number, schemas = new ParsedSchemaCache(() => topic.state)) {
    this.#topic = topic;
    this.#schemas = schemas;
    this.#misses = new RecentMisses(monotonicMs, MISS_TTL_MS);
  }

  getCached(idOrGuid: SchemaIdOrGuid, subject: string): StoredSchema | 'missing' | undefined {
    return this.#lookUp(idOrGuid, subject) ?? (this.#misses.has(this.#missCacheKey(idOrGuid)) ? 'missing' : undefined);
  }

  async find(idOrGuid: SchemaIdOrGuid, subject: string): Promise<StoredSchema | undefined> {
    const outcome = await this.#topic.catchUp().catch((error: unknown) => error);
    this.isAccessDenied = outcome instanceof KafkaError && outcome.errorName === 'TOPIC_AUTHORIZATION_FAILED';
    const found = this.#lookUp(idOrGuid, subject);
    if (found === undefined) this.#misses.add(this.#missCacheKey(idOrGuid));
    return found;
  }

  /** Rejects with KafkaError when the topic cannot be read. */
  async idsOf(subjectOrId: string): Promise<number[]> {
    await this.#topic.catchUp();
    const { state } = this.#topic;
    const subject = state.findSubject(subjectOrId);
    const versions = state.versions(subject, false);
    // Records outlive the deletion of the version that wrote them.
    const deleted = state.versions(subject, true).filter(({ isDeleted }) => isDeleted);
    return (versions.length > 0 ? [...deleted, ...versions] : state.findById(Number(subjectOrId))).map(({ id }) => id);
  }

  subjectFor(name: string): string {
    return this.#topic.state.findSubject(name);
  }

  isFallback(name: string): boolean {
    return this.subjectFor(name) !== this.#topic.state.resolveAlias(normalizeSubject(name));
  }

  parsed(schema: StoredSchema): ParsedSchema {
    return this.#schemas.get(schema);
  }

  isPlausibleId(idOrGuid: SchemaIdOrGuid, mayBeNumber = false): boolean {
    if (mayBeNumber) return false;
    return (
      typeof idOrGuid === 'number' && idOrGuid > 0 && idOrGuid < this.#topic.state.nextId(DEFAULT_CONTEXT) + MAX_ID_GAP
    );
  }

  conflictingSubjectOf({ id, guid }: Pick<StoredSchema, 'id' | 'guid'>, subject: string): string | undefined {
    const { state } = this.#topic;
    const candidateSubjects = state.candidateSubjects(state.resolveAlias(subject));
    const all = state.contexts.flatMap((context) => state.findById(id, context));
    const topicSchemas = all.filter((schema) => candidateSubjects.includes(schema.subject));
    return (topicSchemas.length > 0 ? topicSchemas : all).find((schema) => schema.guid !== guid)?.subject;
  }

  close(): void {
    this.#topic.close();
  }

  #missCacheKey(idOrGuid: SchemaIdOrGuid): SchemaIdOrGuid {
    return this.isPlausibleId(idOrGuid) ? idOrGuid : IMPLAUSIBLE_ID_KEY;
  }

  #lookUp(idOrGuid: SchemaIdOrGuid, subject: string): StoredSchema | undefined {
    const { state } = this.#topic;
    const schemas =
      typeof idOrGuid === 'number'
        ? state.findByIdForSubject(idOrGuid, state.resolveAlias(subject))
        : state.findByGuid(idOrGuid, contextOf(subject));
    return schemas.find((schema) => schema.subject === subject) ?? schemas[0];
  }
}
