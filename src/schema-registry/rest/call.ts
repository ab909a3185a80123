import { type JsonObject, parseObject } from '../../common/base/json-object.ts';
import { decodeText, TextError } from '../../common/base/text/decode.ts';
import { badRequest, invalidSubject, invalidVersion, tooLarge, unknownRoute } from '../errors.ts';
import { isDeeperThan } from '../json.ts';
import type { ParsedSchemaCache } from '../store/parsed-schemas.ts';
import type { SchemasRecord } from '../store/records.ts';
import type { SchemaState } from '../store/state.ts';
import { inContext, isValidSubject, normalizeSubject } from '../subject-names.ts';
import type { SteppedTaskScheduler } from '../time-slicer.ts';

/** A request to the registry, from an HTTP server or from another node. */
export interface RegistryRequest {
  readonly method: string;
  /** The path as it was sent, still percent-encoded, without the query. */
  readonly path: string;
  readonly query: URLSearchParams;
  readonly body: Buffer;
  /** True when another node forwarded the request. It is never forwarded again. */
  readonly isForwarded: boolean;
}

/** The result of a request that changes something: the records to write, and the body of the response. */
export interface WriteResult {
  readonly records: readonly SchemasRecord[];
  /** Undefined for a response without content. */
  readonly body: unknown;
}

/** A body that is sent as it is, not as JSON. */
export class PlainText {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** The values extracted from a request's path. */
export interface RouteMatch {
  readonly parameters: readonly string[];
  /** The context of a path that begins with `/contexts/NAME`, or the default one. */
  readonly context: string;
}

/** Large enough for the largest schema with JSON escaping. */
const MAX_BODY_BYTES = 3 * 1024 * 1024;
/** Newer versions of Node can store deeper JSON than older ones can serialize. */
const MAX_BODY_DEPTH = 500;
const MAX_INTEGER = 2 ** 31 - 1;

/** The parts of a request that a route reads. The methods throw RegistryError when a part is invalid. */
export class RestCall {
  readonly state: SchemaState;
  readonly schemas: ParsedSchemaCache;
  readonly clusterId: string;
  /** Runs CPU-heavy work, first yielding to the event loop if this iteration has taken long. */
  readonly runStep: SteppedTaskScheduler['run'];
  readonly runSteps: SteppedTaskScheduler['runAll'];
  readonly #memoCache: Map<string, unknown>;
  readonly #request: RegistryRequest;
  readonly context: string;
  readonly #parameters: readonly string[];

  constructor(
    request: RegistryRequest,
    { parameters, context }: RouteMatch,
    memoCache: Map<string, unknown>,
    registry: Pick<RestCall, 'state' | 'schemas' | 'clusterId' | 'runStep' | 'runSteps'>,
  ) {
    this.#request = request;
    this.#parameters = parameters;
    this.context = context;
    this.state = registry.state;
    this.schemas = registry.schemas;
    this.clusterId = registry.clusterId;
    this.runStep = registry.runStep;
    this.runSteps = registry.runSteps;
    this.#memoCache = memoCache;
  }

  /**
   * Caches an expensive result across retries of the request. The key must cover everything that the result depends on.
   */
  memoize<T>(key: string, compute: () => T): T {
    if (!this.#memoCache.has(key)) this.#memoCache.set(key, compute());
    return this.#memoCache.get(key) as T;
  }

  /** A parameter of the path, by its position. */
  pathParam(index: number): string {
    return this.#parameters[index] ?? '';
  }

  /** The full name of a subject that the request names. An alias is replaced by its subject. */
  subjectOf(name: string): string {
    return this.state.resolveAlias(normalizeSubject(inContext(this.context, name)));
  }

  /** The subject, which is the first parameter of all paths that have one. */
  get subject(): string {
    return this.subjectOf(this.pathParam(0));
  }

  /** The subject of a request that writes. */
  get validSubject(): string {
    if (!isValidSubject(this.subject)) throw invalidSubject(this.pathParam(0));
    return this.subject;
  }

  /** The subject or the context of a config or mode; undefined means the default context. An alias has settings of its own. */
  get scope(): string | undefined {
    return normalizeSubject(inContext(this.context, this.pathParam(0))) || undefined;
  }

  /** The version, which is the second parameter; -1 means the latest one. */
  get version(): number {
    const text = this.pathParam(1).trim();
    if (text.toLowerCase() === 'latest' || text === '-1') return -1;
    const version = /^\+?\d{1,10}$/.test(text) ? Number(text) : 0;
    if (version < 1 || version > MAX_INTEGER) throw invalidVersion(text);
    return version;
  }

  /** The id of a schema, which is the first parameter. */
  get id(): number {
    const text = this.pathParam(0);
    if (!/^-?\d{1,10}$/.test(text)) throw unknownRoute();
    return Number(text);
  }

  queryParam(name: string): string {
    return this.#request.query.get(name) ?? '';
  }

  queryParams(name: string): string[] {
    return this.#request.query.getAll(name);
  }

  queryFlag(name: string): boolean {
    const text = this.queryParam(name).toLowerCase();
    // Confluent's registry treats every other value as false, and clients send values such as `None` or `undefined`.
    if (text === '1' || text === 'yes' || text === 'on')
      throw badRequest(`The parameter ${name} must be true or false`);
    return text === 'true';
  }

  /** The part of a list that `offset` and `limit` ask for. */
  paginate<T>(list: readonly T[], maxItems = Number.POSITIVE_INFINITY): T[] {
    const offset = this.#integer('offset', 0);
    const limit = this.#integer('limit', -1);
    const start = Math.max(0, offset);
    return list.slice(start, start + Math.min(limit < 0 ? maxItems : limit, maxItems));
  }

  #integer(name: string, defaultValue: number): number {
    const text = this.queryParam(name);
    if (text === '') return defaultValue;
    if (!/^-?\d{1,10}$/.test(text)) throw unknownRoute();
    return Number(text);
  }

  /** The body, which must be a JSON object. */
  get body(): JsonObject {
    return this.memoize('body', () => parseBody(this.#request.body));
  }
}

function parseBody(body: Buffer): JsonObject {
  if (body.length > MAX_BODY_BYTES)
    throw tooLarge(`The body has ${body.length} bytes, at most ${MAX_BODY_BYTES} are allowed`);
  const text = textOf(body);
  const object = parseObject(text);
  if (object === undefined) {
    throw badRequest(
      `The body must be a JSON object, received ${text === '' ? 'nothing' : JSON.stringify(text.slice(0, 60))}`,
    );
  }
  if (isDeeperThan(object, MAX_BODY_DEPTH))
    throw badRequest(`The body is nested more than ${MAX_BODY_DEPTH} levels deep`);
  return object;
}

function textOf(body: Buffer): string {
  try {
    return decodeText(body, { name: 'The body' });
  } catch (error) {
    throw error instanceof TextError ? badRequest(error.message) : error;
  }
}
