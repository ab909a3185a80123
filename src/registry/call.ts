import { badRequest, invalidSubject, invalidVersion, tooLarge, unknownRoute } from './errors.ts';
import { isDeeperThan, type JsonObject, parseObject } from './json.ts';
import type { ParsedSchemas } from './parsed-schemas.ts';
import type { SchemasRecord } from './records.ts';
import type { SchemaState } from './state.ts';
import { isValidSubject, normalizeSubject } from './subject-names.ts';

/** A request to the registry, from an HTTP server or from another node. */
export interface RegistryRequest {
  readonly method: string;
  /** The path as it was sent, still percent-encoded, without the query. */
  readonly path: string;
  readonly query: URLSearchParams;
  readonly body: Buffer;
  /** True when another node passed the request on. It is never passed on again. */
  readonly isForwarded: boolean;
}

/** The result of a request that changes something: the records to write, and the body of the response. */
export interface Decision {
  readonly records: readonly SchemasRecord[];
  readonly body: unknown;
}

/** A body that is sent as it is, not as JSON. */
export class PlainText {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** Twice the largest record, because JSON escapes the quotes of a schema. */
const MAX_BODY_BYTES = 2 * 1024 * 1024;
/** Newer versions of Node can store deeper JSON than older ones can answer with. */
const MAX_BODY_DEPTH = 500;
const MAX_INTEGER = 2 ** 31 - 1;

/** The parts of a request that a route reads. The methods throw RegistryError when a part is invalid. */
export class Call {
  readonly state: SchemaState;
  readonly schemas: ParsedSchemas;
  readonly clusterId: string;
  /** Resolves in a later turn of the event loop when this turn has taken long. */
  readonly pause: () => Promise<void>;
  readonly #request: RegistryRequest;
  readonly #parameters: readonly string[];

  constructor(
    request: RegistryRequest,
    parameters: readonly string[],
    registry: Pick<Call, 'state' | 'schemas' | 'clusterId' | 'pause'>,
  ) {
    this.#request = request;
    this.#parameters = parameters;
    this.state = registry.state;
    this.schemas = registry.schemas;
    this.clusterId = registry.clusterId;
    this.pause = registry.pause;
  }

  /** A parameter of the path, by its position. */
  parameter(index: number): string {
    return this.#parameters[index] ?? '';
  }

  /** The subject, which is the first parameter of all paths that have one. */
  get subject(): string {
    return normalizeSubject(this.parameter(0));
  }

  /** The subject of a request that writes. */
  get validSubject(): string {
    if (!isValidSubject(this.parameter(0))) throw invalidSubject(this.parameter(0));
    return this.subject;
  }

  /** The subject of a config or mode; undefined means all subjects. */
  get scope(): string | undefined {
    return this.#parameters.length === 0 || this.subject === '' ? undefined : this.subject;
  }

  /** The version, which is the second parameter; -1 means the latest one. */
  get version(): number {
    const text = this.parameter(1).trim();
    if (text.toLowerCase() === 'latest' || text === '-1') return -1;
    const version = /^\+?\d{1,10}$/.test(text) ? Number(text) : 0;
    if (version < 1 || version > MAX_INTEGER) throw invalidVersion(text);
    return version;
  }

  /** The id of a schema, which is the first parameter. */
  get id(): number {
    const text = this.parameter(0);
    if (!/^-?\d{1,10}$/.test(text)) throw unknownRoute();
    return Number(text);
  }

  text(name: string): string {
    return this.#request.query.get(name) ?? '';
  }

  texts(name: string): string[] {
    return this.#request.query.getAll(name);
  }

  isSet(name: string): boolean {
    return this.text(name).toLowerCase() === 'true';
  }

  /** The part of a list that `offset` and `limit` ask for. */
  page<T>(list: readonly T[], maxItems = Number.POSITIVE_INFINITY): T[] {
    const offset = this.#integer('offset', 0);
    const limit = this.#integer('limit', -1);
    const start = Math.max(0, offset);
    return list.slice(start, start + Math.min(limit < 0 ? maxItems : limit, maxItems));
  }

  #integer(name: string, missing: number): number {
    const text = this.text(name);
    if (text === '') return missing;
    if (!/^-?\d{1,10}$/.test(text)) throw unknownRoute();
    return Number(text);
  }

  /** The body, which must be a JSON object. */
  get body(): JsonObject {
    const { body } = this.#request;
    if (body.length > MAX_BODY_BYTES) {
      throw tooLarge(`The body has ${body.length} bytes, at most ${MAX_BODY_BYTES} are allowed`);
    }
    const object = parseObject(body.toString('utf8'));
    if (object === undefined) throw badRequest(`The body must be a JSON object, received ${shortened(body)}`);
    if (isDeeperThan(object, MAX_BODY_DEPTH))
      throw badRequest(`The body is nested more than ${MAX_BODY_DEPTH} levels deep`);
    return object;
  }
}

function shortened(body: Buffer): string {
  return body.length === 0 ? 'nothing' : JSON.stringify(body.toString('utf8', 0, 60));
}
