/** Lists, registers, checks and deletes subjects. It needs only routes that all Confluent-compatible registries have. */
import { attempt } from '../../common/base/errors.ts';
import { isObject, type JsonObject } from '../../common/base/json-object.ts';
import { RegistryError, subjectNotFound } from '../errors.ts';
import { getIntField, getObjectField, getStringField } from '../json.ts';
import { fetchAllPages, fetchRemainingPages } from '../pagination.ts';
import { referencesIn } from '../rest/request-fields.ts';
import {
  NOT_A_REGISTRY,
  RateLimitedError,
  type RegistryCall,
  type RegistryConnection,
  type RegistryHttpResult,
  RegistryResponseError,
  UNKNOWN_ROUTE_STATUSES,
} from '../sources/http-client.ts';
import { SchemaSourceError } from '../sources/source.ts';
import { DEFAULT_CONTEXT, inContext, normalizeSubject } from '../subject-names.ts';
import type { SchemaReference } from '../types.ts';

export interface SubjectVersion {
  readonly subject: string;
  readonly version: number;
  /** The schema id that records carry. */
  readonly id: number;
  /** `AVRO`, `JSON` or `PROTOBUF`. */
  readonly type: string;
  /** The text of the schema. */
  readonly schema: string;
  readonly references: readonly SchemaReference[];
}

export interface StoredVersion extends SubjectVersion {
  readonly metadata: JsonObject | undefined;
}

/** A schema to find, check or register. */
export interface SchemaRequest {
  readonly type: string;
  readonly text: string;
  readonly references: readonly SchemaReference[];
  readonly metadata?: JsonObject | undefined;
  readonly ruleSet?: JsonObject | undefined;
  readonly normalize?: boolean;
}

const MAX_PARALLEL_REQUESTS = 8;
const UNKNOWN_ROUTE = 404;

function pathOf(subject: string): string {
  // A URL drops these as path segments, even when they are percent-encoded.
  if (/^\.{0,2}$/.test(subject)) throw new RegistryError(422, 42208, `${JSON.stringify(subject)} is no valid subject`);
  return `/subjects/${encodeURIComponent(subject)}`;
}

/** Registries before Confluent's 5.5 reject the fields that they do not know, so the defaults are left out. */
function post(path: string, { type, text, references, metadata, ruleSet, normalize }: SchemaRequest): RegistryCall {
  const optional = { ...(type !== 'AVRO' && { schemaType: type }), ...(references.length > 0 && { references }) };
  const body = { schema: text, ...optional, metadata, ruleSet };
  return { method: 'POST', path: normalize ? `${path}?normalize=true` : path, body };
}

const numbersIn = (list: readonly unknown[]): number[] =>
  list.filter((item) => typeof item === 'number').sort((a, b) => a - b);

function parseVersion(body: unknown): StoredVersion | undefined {
  if (!isObject(body)) return undefined;
  const [subject, schema] = [getStringField(body, 'subject'), getStringField(body, 'schema')];
  const [version, id] = [getIntField(body, 'version'), getIntField(body, 'id')];
  if (subject === undefined || schema === undefined || version === undefined || id === undefined) return undefined;
  return {
    subject,
    version,
    id,
    type: getStringField(body, 'schemaType') ?? 'AVRO',
    schema,
    references: referencesIn(body) ?? [],
    metadata: getObjectField(body, 'metadata'),
  };
}

/** Turns the error for a missing subject, version or schema into undefined. */
export function ignoreNotFound<T>(request: Promise<T>): Promise<T | undefined> {
  return request.catch((error: unknown) => {
    if (error instanceof RegistryError && error.status === 404) return undefined;
    throw error;
  });
}

/** True when the registry has rejected one request, so that others may still succeed. */
export const isErrorResponse = (error: unknown): boolean =>
  error instanceof RegistryError || error instanceof RegistryResponseError;

/** Its methods reject with RegistryError for an error response, and with SchemaSourceError when they get no usable response. */
export class SubjectsClient {
  /** The name of the registry in messages. */
  readonly displayName: string;
  readonly #send: (call: RegistryCall) => Promise<RegistryHttpResult>;
  readonly #context: string;
  #allLatest: Promise<readonly unknown[]> | undefined;

  constructor(
    { displayName, context = DEFAULT_CONTEXT }: Pick<RegistryConnection, 'displayName' | 'context'>,
    send: (call: RegistryCall) => Promise<RegistryHttpResult>,
  ) {
    this.displayName = displayName;
    this.#context = context;
    this.#send = send;
  }

  /** The name of a subject in the registry's responses. */
  fullName(subject: string): string {
    return normalizeSubject(inContext(this.#context, subject));
  }

  /** The first page of subjects, which is enough for suggestions. */
  async firstSubjectsPage(): Promise<string[]> {
    return (await this.#fetchPage('/subjects')).filter((name) => typeof name === 'string').sort();
  }

  async remainingSubjects(first: readonly string[]): Promise<string[]> {
    const all = await fetchRemainingPages('/subjects', first, (path) => this.#fetchPage(path));
    return all.slice(new Set(first).size).filter((name) => typeof name === 'string');
  }

  /** The latest version of each subject, or the reason why it cannot be read. */
  async latestOf(subjects: readonly string[]): Promise<Map<string, StoredVersion | Error>> {
    const rethrowIfRateLimited = (error: Error): Error => {
      if (error instanceof RateLimitedError) throw error;
      return error;
    };
    // Not every registry has this route, and it covers one context. The rest is asked for one by one.
    if (subjects.length > MAX_PARALLEL_REQUESTS) this.#allLatest ??= this.#fetchList('/schemas?latestOnly=true');
    const all = await this.#allLatest?.catch(rethrowIfRateLimited);
    const versions = (Array.isArray(all) ? all : []).flatMap((item) => parseVersion(item) ?? []);
    const bySubject = new Map(versions.sort((a, b) => a.version - b.version).map((one) => [one.subject, one]));
    const latest = new Map<string, StoredVersion | Error>();
    const pending = subjects.values();
    const worker = async (): Promise<void> => {
      for (const subject of pending)
        latest.set(
          subject,
          bySubject.get(subject) ?? (await this.version(subject, 'latest').catch(rethrowIfRateLimited)),
        );
    };
    await Promise.all(Array.from({ length: MAX_PARALLEL_REQUESTS }, worker));
    return latest;
  }

  async versions(subject: string, withDeleted = false): Promise<number[]> {
    return numbersIn(await this.#fetchList(`${pathOf(subject)}/versions${withDeleted ? '?deleted=true' : ''}`));
  }

  /**
   * True when a returned version belongs to `subject`. A response with another subject is for an alias's target, or
   * from another context that the registry fell back to. The version list tells them apart, because it follows only
   * aliases.
   */
  async belongsToSubject(
    subject: string,
    found: Pick<SubjectVersion, 'subject' | 'version'>,
    withDeleted = false,
  ): Promise<boolean> {
    if (this.fullName(found.subject) === this.fullName(subject)) return true;
    return (await ignoreNotFound(this.versions(subject, withDeleted)))?.includes(found.version) === true;
  }

  async version(subject: string, version: number | 'latest', withDeleted = false): Promise<StoredVersion> {
    const path = `${pathOf(subject)}/versions/${version}${withDeleted ? '?deleted=true' : ''}`;
    const found = await this.#requestVersion({ method: 'GET', path });
    if (!(await this.belongsToSubject(subject, found, withDeleted))) throw subjectNotFound(subject);
    return found;
  }

  /** The version of a subject that has this schema. */
  async find(subject: string, schema: SchemaRequest): Promise<StoredVersion | undefined> {
    const found = await ignoreNotFound(this.#requestVersion(post(pathOf(subject), schema)));
    if (found === undefined || this.fullName(found.subject) === this.fullName(subject)) return found;
    const subjectVersion = await ignoreNotFound(this.version(subject, found.version));
    return subjectVersion?.subject === found.subject ? found : undefined;
  }

  /** Not every registry returns the version. It is then looked up, and is undefined if that fails. */
  async register(subject: string, schema: SchemaRequest): Promise<{ id: number; version: number | undefined }> {
    const body = await this.#requestObject({ ...post(`${pathOf(subject)}/versions`, schema), isMutation: true });
    const id = getIntField(body, 'id') ?? this.#fail('its response has no id');
    const lookUp = async (): Promise<number | undefined> => {
      const found =
        (await this.find(subject, schema).catch(() => undefined)) ?? (await this.version(subject, 'latest'));
      return found.id === id ? found.version : undefined;
    };
    return { id, version: getIntField(body, 'version') ?? (await lookUp().catch(() => undefined)) };
  }

  /** The reasons why the registry would reject a schema as the next version. Undefined when it lacks this route. */
  async checkSubjectCompatibility(subject: string, schema: SchemaRequest): Promise<string[] | undefined> {
    const call = post(`/compatibility${pathOf(subject)}/versions?verbose=true`, schema);
    const body = await this.#requestJson({ ...call, isOptional: true });
    return body === undefined ? undefined : this.#problemsIn(body);
  }

  async checkVersionCompatibility(
    subject: string,
    version: number | 'latest',
    schema: SchemaRequest,
  ): Promise<string[]> {
    const path = `/compatibility${pathOf(subject)}/versions/${version}?verbose=true`;
    return this.#problemsIn(await this.#requestJson(post(path, schema)));
  }

  /** The effective config of a subject. */
  async configOf(subject: string): Promise<JsonObject & { readonly compatibilityLevel: string }> {
    const path = `/config/${encodeURIComponent(subject)}?defaultToGlobal=true`;
    const subjectConfig = await ignoreNotFound(this.#requestObject({ method: 'GET', path }));
    const global = subjectConfig?.['compatibilityLevel']
      ? {}
      : await this.#requestObject({ method: 'GET', path: '/config' });
    const level =
      getStringField(subjectConfig ?? {}, 'compatibilityLevel') ?? getStringField(global, 'compatibilityLevel');
    return {
      ...global,
      ...subjectConfig,
      compatibilityLevel: level ?? this.#fail('its response has no compatibilityLevel'),
    };
  }

  /** The subjects with a schema that references one of these versions. */
  async referrersOf(subject: string, versions: readonly number[]): Promise<string[]> {
    const ids = new Set<unknown>();
    for (const version of versions)
      for (const id of await this.#fetchList(`${pathOf(subject)}/versions/${version}/referencedby`)) ids.add(id);
    const subjects = new Set<string>();
    for (const id of ids)
      for (const name of await this.#fetchList(`/schemas/ids/${Number(id)}/subjects`)) subjects.add(String(name));
    return [...subjects].sort();
  }

  /** Deletes a version, or else the subject, and returns the versions that the response names. A permanent deletion needs a soft one first. */
  async delete(subject: string, version: number | undefined, isPermanent: boolean): Promise<number[]> {
    const path = `${pathOf(subject)}${version === undefined ? '' : `/versions/${version}`}`;
    const query = isPermanent ? '?permanent=true' : '';
    return numbersIn([await this.#requestJson({ method: 'DELETE', path: path + query, isMutation: true })].flat());
  }

  #problemsIn(body: unknown): string[] {
    const { is_compatible: isCompatible, messages } = isObject(body) ? body : {};
    if (typeof isCompatible !== 'boolean') this.#fail('its response has no is_compatible');
    if (isCompatible) return [];
    return Array.isArray(messages) && messages.length > 0 ? messages.map(String) : ['The registry gives no reason.'];
  }

  async #requestVersion(call: RegistryCall): Promise<StoredVersion> {
    return parseVersion(await this.#requestJson(call)) ?? this.#fail('its response has no schema');
  }

  async #requestJson(call: RegistryCall): Promise<unknown> {
    const { status, body } = await this.#send(call);
    const json: unknown = attempt(() => JSON.parse(body));
    if (status < 300) return json ?? null;
    const error = isObject(json) ? json : {};
    const code = getIntField(error, 'error_code') ?? status;
    if (call.isOptional && UNKNOWN_ROUTE_STATUSES.includes(status)) return undefined;
    if (code === UNKNOWN_ROUTE) this.#fail('HTTP 404');
    throw new RegistryError(status, code, getStringField(error, 'message') ?? `HTTP ${status}`);
  }

  async #requestObject(call: RegistryCall): Promise<JsonObject> {
    const json = await this.#requestJson(call);
    return isObject(json) ? json : this.#fail('its response is no JSON object');
  }

  #fetchList(path: string): Promise<readonly unknown[]> {
    return fetchAllPages(path, (page) => this.#fetchPage(page));
  }

  async #fetchPage(path: string): Promise<unknown[]> {
    const json = await this.#requestJson({ method: 'GET', path });
    return Array.isArray(json) ? json : this.#fail('its response is no list');
  }

  #fail(reason: string): never {
    throw new SchemaSourceError(`${this.displayName} ${NOT_A_REGISTRY} (${reason})`);
  }
}
