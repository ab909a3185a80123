import type { Clock } from '../../common/base/clock.ts';
import { attempt } from '../../common/base/errors.ts';
import { getOrInsert } from '../../common/base/get-or-insert.ts';
import { isObject, type JsonObject } from '../../common/base/json-object.ts';
import { guidOf } from '../guid.ts';
import { getIntField, getObjectField, getStringField } from '../json.ts';
import { referencesIn } from '../rest/request-fields.ts';
import { MAX_REFERENCED_SCHEMAS, ParsedSchemaCache } from '../store/parsed-schemas.ts';
import type { StoredSchema } from '../store/state.ts';
import { contextOf, DEFAULT_CONTEXT, isContext, qualifySubject, referencedSubject } from '../subject-names.ts';
import { SubjectsClient } from '../subjects/subjects-client.ts';
import type { ParsedSchema } from '../types.ts';
import { ForbiddenError, NOT_A_REGISTRY, RegistryClient, type RegistryConnection } from './http-client.ts';
import { IMPLAUSIBLE_ID_KEY, MAX_ID_GAP, RecentMisses } from './misses.ts';
import { type SchemaIdOrGuid, type SchemaSource, SchemaSourceError } from './source.ts';

/** A schema is registered before its first record is written, so a missing one rarely appears later. */
const MISS_TTL_MS = 60_000;
/** How long a failure is cached. Each record would otherwise wait for the timeout. */
const FAILURE_TTL_MS = 3000;
/** After so many misses, the bytes of a topic are probably binary data. Only likely ids are then looked up. */
const MAX_MISSES_PER_SUBJECT = 50;
const LATEST = -1;

type SchemaCoordinates = Pick<StoredSchema, 'subject' | 'version' | 'id'>;

/** The schemas of a registry with Confluent's REST interface. Each one is fetched once, with those that it refers to. */
export class HttpSource implements SchemaSource {
  readonly displayName: string;
  readonly isAccessDenied = false;
  readonly client: RegistryClient;
  readonly subjects: SubjectsClient;
  readonly #clock: Clock;
  readonly #parsed: ParsedSchemaCache;
  /** Lookup results by subject, then by schema id or GUID. */
  readonly #cache = new Map<string, Map<SchemaIdOrGuid, StoredSchema>>();
  /** The versions that references name, by their subject. */
  readonly #versions = new Map<string, Map<number, StoredSchema>>();
  /** The qualified names of subjects, by requested name. */
  readonly #fullNames = new Map<string, { readonly subject: string; readonly isFallback: boolean }>();
  readonly #inFlight = new Map<string, Promise<StoredSchema | undefined>>();
  readonly #misses: RecentMisses;
  readonly #missCounts = new Map<string, number>();
  readonly #deniedSubjects = new Set<string>();
  readonly #failures = new Map<string, { readonly error: SchemaSourceError; readonly atMs: number }>();
  #highestId = 0;

  constructor(connection: RegistryConnection, clock: Clock) {
    this.displayName = connection.displayName;
    this.client = new RegistryClient(connection, clock);
    this.subjects = new SubjectsClient(connection, (call) => this.client.send(call));
    this.#clock = clock;
    this.#misses = new RecentMisses(() => clock.monotonicMs(), MISS_TTL_MS);
    const version = (subject: string, number: number) => this.#versions.get(subject)?.get(number);
    const versions = (subject: string) => [version(subject, LATEST) ?? []].flat();
    this.#parsed = new ParsedSchemaCache(() => ({ version, versions }));
  }

  getCached(idOrGuid: SchemaIdOrGuid, subject: string): StoredSchema | 'missing' | undefined {
    const found = this.#cache.get(subject)?.get(idOrGuid);
    return (
      found ??
      (!this.isPlausibleId(idOrGuid) || this.#misses.has(this.#missCacheKey(idOrGuid, subject)) ? 'missing' : undefined)
    );
  }

  async find(idOrGuid: SchemaIdOrGuid, subject: string, mayBeRawData = false): Promise<StoredSchema | undefined> {
    const key = `${idOrGuid} ${subject}`;
    try {
      return await getOrInsert(this.#inFlight, key, () =>
        this.#find(idOrGuid, subject).finally(() => this.#inFlight.delete(key)),
      );
    } catch (error) {
      if (!mayBeRawData || !(error instanceof ForbiddenError)) throw error;
      this.#deniedSubjects.add(subject);
      this.#addMiss(idOrGuid, subject);
      return undefined;
    }
  }

  wasLookupDenied(subject: string): boolean {
    return this.#deniedSubjects.has(subject);
  }

  async idsOf(subjectOrId: string): Promise<number[]> {
    const latest = await this.#fetchVersion(subjectOrId, LATEST);
    if (latest !== undefined) {
      const isFallback = !(await this.subjects.belongsToSubject(subjectOrId, latest));
      this.#fullNames.set(subjectOrId, { subject: latest.subject, isFallback });
      await this.#addToCache(latest, [latest.subject, subjectOrId]);
      return [latest.id];
    }
    const id = /^\d{1,9}$/.test(subjectOrId) ? Number(subjectOrId) : undefined;
    return id !== undefined && (await this.find(id, '')) !== undefined ? [id] : [];
  }

  /**
   * Rejects with SchemaSourceError unless a registry responds and accepts the credentials. A user need not be allowed to
   * read every schema.
   */
  async check(): Promise<void> {
    await this.#get('/schemas/ids/1').catch((error: unknown) => {
      if (!(error instanceof ForbiddenError)) throw error;
    });
  }

  subjectFor(name: string): string {
    return this.#fullNames.get(name)?.subject ?? name;
  }

  isFallback(name: string): boolean {
    return this.#fullNames.get(name)?.isFallback === true;
  }

  parsed(schema: StoredSchema): ParsedSchema {
    return this.#parsed.get(schema);
  }

  isPlausibleId(idOrGuid: SchemaIdOrGuid, mayBeNumber = false): boolean {
    return typeof idOrGuid === 'string' || (idOrGuid > 0 && (!mayBeNumber || idOrGuid < this.#highestId + MAX_ID_GAP));
  }

  close(): void {
    this.client.close();
  }

  #missCacheKey(idOrGuid: SchemaIdOrGuid, subject: string): string {
    const isNearKnownIds = typeof idOrGuid === 'number' && idOrGuid < this.#highestId + MAX_ID_GAP;
    const isImplausible = !isNearKnownIds && (this.#missCounts.get(subject) ?? 0) >= MAX_MISSES_PER_SUBJECT;
    return `${isImplausible ? IMPLAUSIBLE_ID_KEY : idOrGuid} ${subject}`;
  }

  #addMiss(idOrGuid: SchemaIdOrGuid, subject: string): void {
    this.#misses.add(this.#missCacheKey(idOrGuid, subject));
    this.#missCounts.set(subject, (this.#missCounts.get(subject) ?? 0) + 1);
  }

  async #find(idOrGuid: SchemaIdOrGuid, subject: string): Promise<StoredSchema | undefined> {
    const schema =
      typeof idOrGuid === 'number'
        ? await this.#fetchById(idOrGuid, subject)
        : await this.#fetchByGuid(idOrGuid, subject);
    if (schema === undefined) {
      this.#addMiss(idOrGuid, subject);
      return undefined;
    }
    await this.#addToCache(schema, [subject]);
    getOrInsert(this.#cache, subject, () => new Map()).set(idOrGuid, schema);
    return schema;
  }

  /** Fetches the references of a schema. From then on, lookups with these subjects or with its context find it. */
  async #addToCache(schema: StoredSchema, subjects: readonly string[]): Promise<void> {
    const queue = [schema];
    const seen = new Set<StoredSchema>();
    for (const { subject: parent, references } of queue) {
      for (const { subject, version } of queue.length > MAX_REFERENCED_SCHEMAS ? [] : references) {
        const name = referencedSubject(parent, subject);
        const versions = getOrInsert(this.#versions, name, () => new Map<number, StoredSchema>());
        const referenced = versions.get(version) ?? (await this.#fetchVersion(name, version));
        // The parser names a reference that is missing.
        if (
          referenced === undefined ||
          seen.has(referenced) ||
          !(await this.subjects.belongsToSubject(name, referenced, true))
        )
          continue;
        versions.set(version, referenced);
        seen.add(referenced);
        queue.push(referenced);
      }
    }
    this.#highestId = Math.max(this.#highestId, schema.id);
    for (const subject of [...subjects, qualifySubject(contextOf(schema.subject), '')]) {
      const found = getOrInsert(this.#cache, subject, () => new Map<SchemaIdOrGuid, StoredSchema>());
      found.set(schema.guid, schema);
      if (schema.id > 0) found.set(schema.id, schema);
    }
  }

  async #fetchById(id: number, subject: string): Promise<StoredSchema | undefined> {
    // Some registries find an id only in the given subject, and strategies other than TopicNameStrategy use other
    // subjects.
    for (const scope of new Set([subject, qualifySubject(contextOf(subject), '')])) {
      const response = await this.#get(`/schemas/ids/${id}${queryOf(scope)}`);
      if (response !== undefined)
        return this.#toStoredSchema(response, await this.#coordinatesOf(id, scope, response, subject));
    }
    return undefined;
  }

  async #fetchByGuid(guid: string, subject: string): Promise<StoredSchema | undefined> {
    const response = await this.#get(`/schemas/guids/${guid}`, 'may be unknown');
    if (response === undefined) return undefined;
    const ids = await this.#getOptionalList(`/schemas/guids/${guid}/ids`);
    const entry = ids.find((one) => one['context'] === contextOf(subject)) ?? ids[0] ?? response;
    const id = getIntField(entry, 'id') ?? 0;
    const context = getStringField(entry, 'context') ?? DEFAULT_CONTEXT;
    const coordinates = await this.#coordinatesOf(id, qualifySubject(context, ''), response, subject);
    return { ...this.#toStoredSchema(response, coordinates), guid };
  }

  /**
   * Older registries omit the subject from the response for an id. A schema is still usable when its subject stays
   * unknown.
   */
  async #coordinatesOf(
    id: number,
    scope: string,
    response: JsonObject,
    preferredSubject: string,
  ): Promise<SchemaCoordinates> {
    const hasSubject = getStringField(response, 'subject') !== undefined || id === 0;
    const candidates = hasSubject
      ? [response]
      : await this.#getOptionalList(`/schemas/ids/${id}/versions${queryOf(scope)}`);
    const coordinates = candidates.find((one) => one['subject'] === preferredSubject) ?? candidates[0] ?? {};
    const fallbackSubject =
      isContext(scope) && contextOf(scope) !== contextOf(preferredSubject) ? scope : preferredSubject;
    return {
      id,
      subject: getStringField(coordinates, 'subject') ?? fallbackSubject,
      version: getIntField(coordinates, 'version') ?? 0,
    };
  }

  async #fetchVersion(subject: string, version: number): Promise<StoredSchema | undefined> {
    const versionPath = version === LATEST ? 'latest' : `${version}?deleted=true`;
    const response = await this.#get(`/subjects/${encodeURIComponent(subject)}/versions/${versionPath}`);
    if (response === undefined) return undefined;
    const id = getIntField(response, 'id');
    if (id === undefined && version === LATEST) throw this.#notARegistryError('its response has no id');
    // With a context in the URL's path, the response has the qualified subject.
    const coordinates = { id: id ?? 0, subject: getStringField(response, 'subject') ?? subject };
    return this.#toStoredSchema(response, { ...coordinates, version: getIntField(response, 'version') ?? version });
  }

  #toStoredSchema(response: unknown, coordinates: SchemaCoordinates): StoredSchema {
    const object = isObject(response) ? response : {};
    const [text, references] = [getStringField(object, 'schema'), referencesIn(object)];
    if (text === undefined || references === undefined) throw this.#notARegistryError('its response has no schema');
    const content = {
      text,
      references,
      metadata: getObjectField(object, 'metadata'),
      ruleSet: getObjectField(object, 'ruleSet'),
    };
    const guid = getStringField(object, 'guid') ?? guidOf(content);
    return { ...coordinates, ...content, guid, type: getStringField(object, 'schemaType') ?? 'AVRO', isDeleted: false };
  }

  /** Returns undefined for "not found". Registries before version 8 lack the GUID routes. */
  async #get(path: string, route?: 'may be unknown'): Promise<JsonObject | undefined> {
    const failure = this.#failures.get('') ?? this.#failures.get(path);
    if (failure !== undefined && this.#clock.monotonicMs() - failure.atMs < FAILURE_TTL_MS) throw failure.error;
    this.#failures.delete('');
    try {
      const { status, body } = await this.client.get(path);
      const response: unknown = attempt(() => JSON.parse(body));
      if (!isObject(response)) throw this.#notARegistryError('its response is not a JSON object');
      if (status === 200) return response;
      if (response['error_code'] === 404 && route === undefined) throw this.#notARegistryError('HTTP 404');
      return undefined;
    } catch (error) {
      if (error instanceof SchemaSourceError)
        this.#failures.set(error instanceof ForbiddenError ? path : '', { error, atMs: this.#clock.monotonicMs() });
      throw error;
    }
  }

  /** A list that only describes a schema. Not every registry has it, and not every user may read it. */
  async #getOptionalList(path: string): Promise<JsonObject[]> {
    const response = await this.client.get(path).catch(() => undefined);
    const list: unknown = attempt(() => JSON.parse(response?.body ?? ''));
    return Array.isArray(list) ? list.filter(isObject) : [];
  }

  #notARegistryError(reason: string): SchemaSourceError {
    return new SchemaSourceError(`${this.displayName} ${NOT_A_REGISTRY} (${reason})`);
  }
}

function queryOf(subject: string): string {
  return subject === '' ? '' : `?subject=${encodeURIComponent(subject)}`;
}
