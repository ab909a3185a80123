import type { Clock } from '../../base/clock.ts';
import { attempt } from '../../base/errors.ts';
import { getOrInsert } from '../../base/get-or-insert.ts';
import { isObject, type JsonObject } from '../../base/json-object.ts';
import { guidOf } from '../guid.ts';
import { integerIn, objectIn, stringIn } from '../json.ts';
import { referencesIn } from '../rest/request-fields.ts';
import { MAX_REFERENCED_SCHEMAS, ParsedSchemas } from '../store/parsed-schemas.ts';
import type { StoredSchema } from '../store/state.ts';
import { contextOf, DEFAULT_CONTEXT, isContext, qualified, referencedSubject } from '../subject-names.ts';
import { SubjectsClient } from '../subjects/subjects-client.ts';
import type { ParsedSchema } from '../types.ts';
import { Forbidden, NOT_A_REGISTRY, type RegistryAccess, RegistryClient } from './http-client.ts';
import { MAX_ID_GAP, RecentMisses, UNLIKELY } from './misses.ts';
import { type SchemaName, type SchemaSource, SourceFailure } from './source.ts';

/** A schema is registered before its first record is written, so a missing one rarely appears later. */
const MISSING_FOR_MS = 60_000;
/** How long a failure is cached. Each record of a page would otherwise wait for the timeout. */
const FAILED_FOR_MS = 3000;
/** After so many misses, the bytes of a topic are probably binary data. Only likely ids are then looked up. */
const MAX_MISSES_OF_SUBJECT = 50;
const LATEST = -1;

type Place = Pick<StoredSchema, 'subject' | 'version' | 'id'>;

/** The schemas of a registry with Confluent's REST interface. Each one is fetched once, with those that it refers to. */
export class HttpSource implements SchemaSource {
  readonly place: string;
  readonly isRefused = false;
  readonly client: RegistryClient;
  readonly subjects: SubjectsClient;
  readonly #clock: Clock;
  readonly #parsed: ParsedSchemas;
  /** Lookup results by subject, then by schema id or GUID. */
  readonly #found = new Map<string, Map<SchemaName, StoredSchema>>();
  /** The versions that references name, by their subject. */
  readonly #versions = new Map<string, Map<number, StoredSchema>>();
  /** The qualified names of subjects, by requested name. */
  readonly #fullNames = new Map<string, { readonly subject: string; readonly isFallback: boolean }>();
  readonly #running = new Map<string, Promise<StoredSchema | undefined>>();
  readonly #misses: RecentMisses;
  readonly #missCounts = new Map<string, number>();
  readonly #deniedGuesses = new Set<string>();
  readonly #failures = new Map<string, { readonly error: SourceFailure; readonly atMs: number }>();
  #highestId = 0;

  constructor(access: RegistryAccess, clock: Clock) {
    this.place = access.place;
    this.client = new RegistryClient(access, clock);
    this.subjects = new SubjectsClient(access, (call) => this.client.send(call));
    this.#clock = clock;
    this.#misses = new RecentMisses(() => clock.monotonicMs(), MISSING_FOR_MS);
    const version = (subject: string, number: number) => this.#versions.get(subject)?.get(number);
    const versions = (subject: string) => [version(subject, LATEST) ?? []].flat();
    this.#parsed = new ParsedSchemas(() => ({ version, versions }));
  }

  known(name: SchemaName, subject: string): StoredSchema | 'missing' | undefined {
    const found = this.#found.get(subject)?.get(name);
    return found ?? (!this.isLikely(name) || this.#misses.has(this.#keyOf(name, subject)) ? 'missing' : undefined);
  }

  async find(name: SchemaName, subject: string, isGuess = false): Promise<StoredSchema | undefined> {
    const key = `${name} ${subject}`;
    try {
      return await getOrInsert(this.#running, key, () =>
        this.#find(name, subject).finally(() => this.#running.delete(key)),
      );
    } catch (error) {
      if (!isGuess || !(error instanceof Forbidden)) throw error;
      this.#deniedGuesses.add(subject);
      this.#addMiss(name, subject);
      return undefined;
    }
  }

  hasDeniedGuess(subject: string): boolean {
    return this.#deniedGuesses.has(subject);
  }

  async idsOf(subjectOrId: string): Promise<number[]> {
    const latest = await this.#version(subjectOrId, LATEST);
    if (latest !== undefined) {
      const isFallback = !(await this.subjects.isAbout(subjectOrId, latest));
      this.#fullNames.set(subjectOrId, { subject: latest.subject, isFallback });
      await this.#remember(latest, [latest.subject, subjectOrId]);
      return [latest.id];
    }
    const id = /^\d{1,9}$/.test(subjectOrId) ? Number(subjectOrId) : undefined;
    return id !== undefined && (await this.find(id, '')) !== undefined ? [id] : [];
  }

  /**
   * Rejects with SourceFailure unless a registry responds and accepts the credentials. A user need not be allowed to
   * read every schema.
   */
  async check(): Promise<void> {
    await this.#get('/schemas/ids/1').catch((error: unknown) => {
      if (!(error instanceof Forbidden)) throw error;
    });
  }

  subjectFor(name: string): string {
    return this.#fullNames.get(name)?.subject ?? name;
  }

  isFallback(name: string): boolean {
    return this.#fullNames.get(name)?.isFallback === true;
  }

  parsed(schema: StoredSchema): ParsedSchema {
    return this.#parsed.of(schema);
  }

  isLikely(name: SchemaName, mayBeNumber = false): boolean {
    return typeof name === 'string' || (name > 0 && (!mayBeNumber || name < this.#highestId + MAX_ID_GAP));
  }

  close(): void {
    this.client.close();
  }

  #keyOf(name: SchemaName, subject: string): string {
    const isNear = typeof name === 'number' && name < this.#highestId + MAX_ID_GAP;
    const isHopeless = !isNear && (this.#missCounts.get(subject) ?? 0) >= MAX_MISSES_OF_SUBJECT;
    return `${isHopeless ? UNLIKELY : name} ${subject}`;
  }

  #addMiss(name: SchemaName, subject: string): void {
    this.#misses.add(this.#keyOf(name, subject));
    this.#missCounts.set(subject, (this.#missCounts.get(subject) ?? 0) + 1);
  }

  async #find(name: SchemaName, subject: string): Promise<StoredSchema | undefined> {
    const schema = typeof name === 'number' ? await this.#withId(name, subject) : await this.#withGuid(name, subject);
    if (schema === undefined) {
      this.#addMiss(name, subject);
      return undefined;
    }
    await this.#remember(schema, [subject]);
    getOrInsert(this.#found, subject, () => new Map()).set(name, schema);
    return schema;
  }

  /** Fetches the references of a schema. From then on, lookups with these subjects or with its context find it. */
  async #remember(schema: StoredSchema, subjects: readonly string[]): Promise<void> {
    const waiting = [schema];
    const seen = new Set<StoredSchema>();
    for (const { subject: parent, references } of waiting) {
      for (const { subject, version } of waiting.length > MAX_REFERENCED_SCHEMAS ? [] : references) {
        const name = referencedSubject(parent, subject);
        const versions = getOrInsert(this.#versions, name, () => new Map<number, StoredSchema>());
        const used = versions.get(version) ?? (await this.#version(name, version));
        // The parser names a reference that is missing.
        if (used === undefined || seen.has(used) || !(await this.subjects.isAbout(name, used, true))) continue;
        versions.set(version, used);
        seen.add(used);
        waiting.push(used);
      }
    }
    this.#highestId = Math.max(this.#highestId, schema.id);
    for (const subject of [...subjects, qualified(contextOf(schema.subject), '')]) {
      const found = getOrInsert(this.#found, subject, () => new Map<SchemaName, StoredSchema>());
      found.set(schema.guid, schema);
      if (schema.id > 0) found.set(schema.id, schema);
    }
  }

  async #withId(id: number, subject: string): Promise<StoredSchema | undefined> {
    // Some registries find an id only in the given subject, and strategies other than TopicNameStrategy use other
    // subjects.
    for (const scope of new Set([subject, qualified(contextOf(subject), '')])) {
      const answer = await this.#get(`/schemas/ids/${id}${queryOf(scope)}`);
      if (answer !== undefined) return this.#schemaIn(answer, await this.#placeOf(id, scope, answer, subject));
    }
    return undefined;
  }

  async #withGuid(guid: string, subject: string): Promise<StoredSchema | undefined> {
    const answer = await this.#get(`/schemas/guids/${guid}`, 'may be unknown');
    if (answer === undefined) return undefined;
    const ids = await this.#details(`/schemas/guids/${guid}/ids`);
    const entry = ids.find((one) => one['context'] === contextOf(subject)) ?? ids[0] ?? answer;
    const id = integerIn(entry, 'id') ?? 0;
    const context = stringIn(entry, 'context') ?? DEFAULT_CONTEXT;
    const place = await this.#placeOf(id, qualified(context, ''), answer, subject);
    return { ...this.#schemaIn(answer, place), guid };
  }

  /**
   * Older registries omit the subject from the response for an id. A schema is still usable when its subject stays
   * unknown.
   */
  async #placeOf(id: number, scope: string, answer: JsonObject, wanted: string): Promise<Place> {
    const isTold = stringIn(answer, 'subject') !== undefined || id === 0;
    const places = isTold ? [answer] : await this.#details(`/schemas/ids/${id}/versions${queryOf(scope)}`);
    const place = places.find((one) => one['subject'] === wanted) ?? places[0] ?? {};
    const guess = isContext(scope) && contextOf(scope) !== contextOf(wanted) ? scope : wanted;
    return { id, subject: stringIn(place, 'subject') ?? guess, version: integerIn(place, 'version') ?? 0 };
  }

  async #version(subject: string, version: number): Promise<StoredSchema | undefined> {
    const which = version === LATEST ? 'latest' : `${version}?deleted=true`;
    const answer = await this.#get(`/subjects/${encodeURIComponent(subject)}/versions/${which}`);
    if (answer === undefined) return undefined;
    const id = integerIn(answer, 'id');
    if (id === undefined && version === LATEST) throw this.#noRegistry('its response has no id');
    // With a context in the URL's path, the response has the qualified subject.
    const place = { id: id ?? 0, subject: stringIn(answer, 'subject') ?? subject };
    return this.#schemaIn(answer, { ...place, version: integerIn(answer, 'version') ?? version });
  }

  #schemaIn(answer: unknown, place: Place): StoredSchema {
    const object = isObject(answer) ? answer : {};
    const [text, references] = [stringIn(object, 'schema'), referencesIn(object)];
    if (text === undefined || references === undefined) throw this.#noRegistry('its response has no schema');
    const content = { text, references, metadata: objectIn(object, 'metadata'), ruleSet: objectIn(object, 'ruleSet') };
    const guid = stringIn(object, 'guid') ?? guidOf(content);
    return { ...place, ...content, guid, type: stringIn(object, 'schemaType') ?? 'AVRO', isDeleted: false };
  }

  /** Returns undefined when the registry has no such thing. Registries before version 8 do not know the routes for GUIDs. */
  async #get(path: string, route?: 'may be unknown'): Promise<JsonObject | undefined> {
    const failure = this.#failures.get('') ?? this.#failures.get(path);
    if (failure !== undefined && this.#clock.monotonicMs() - failure.atMs < FAILED_FOR_MS) throw failure.error;
    this.#failures.delete('');
    try {
      const { status, body } = await this.client.get(path);
      const answer: unknown = attempt(() => JSON.parse(body));
      if (!isObject(answer)) throw this.#noRegistry('its response is not a JSON object');
      if (status === 200) return answer;
      if (answer['error_code'] === 404 && route === undefined) throw this.#noRegistry('HTTP 404');
      return undefined;
    } catch (error) {
      if (error instanceof SourceFailure)
        this.#failures.set(error instanceof Forbidden ? path : '', { error, atMs: this.#clock.monotonicMs() });
      throw error;
    }
  }

  /** A list that only describes a schema. Not every registry has it, and not every user may read it. */
  async #details(path: string): Promise<JsonObject[]> {
    const answer = await this.client.get(path).catch(() => undefined);
    const list: unknown = attempt(() => JSON.parse(answer?.body ?? ''));
    return Array.isArray(list) ? list.filter(isObject) : [];
  }

  #noRegistry(sign: string): SourceFailure {
    return new SourceFailure(`${this.place} ${NOT_A_REGISTRY} (${sign})`);
  }
}

function queryOf(subject: string): string {
  return subject === '' ? '' : `?subject=${encodeURIComponent(subject)}`;
}
