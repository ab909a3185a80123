import type { ClientEnvironment } from '../client/index.ts';
import { withTimeout } from '../common/base/async/deadline.ts';
import { type Clock, sleep } from '../common/base/clock.ts';
import { SCHEMAS_TOPIC } from '../common/base/internal-topics.ts';
import { parseObject } from '../common/base/json-object.ts';
import { KafkaError } from '../common/base/kafka-error.ts';
import type { Logger } from '../common/base/logger.ts';
import { safeLine } from '../common/base/text/escape.ts';
import * as errors from './errors.ts';
import { PlainText, type RegistryRequest, RestCall, type RouteMatch } from './rest/call.ts';
import { findRoute, type ReadRoute, type WriteRoute } from './rest/routes.ts';
import { RecordDecoder } from './serde/record-decoder.ts';
import { TopicSource } from './sources/topic-source.ts';
import { ParsedSchemaCache } from './store/parsed-schemas.ts';
import { compactionSafeBatch, type SchemasBatch } from './store/safe-batch.ts';
import { DryRunSchemasTopic, SchemasTopic } from './store/schemas-topic.ts';
import { recordsToRestore, snapshotRegistry } from './store/snapshot.ts';
import { SubjectsClient } from './subjects/subjects-client.ts';
import { SteppedTaskScheduler } from './time-slicer.ts';
import { InvalidSchemaError } from './types.ts';

export type { RegistryRequest } from './rest/call.ts';
export type { EncoderOptions } from './serde/content-text.ts';
export { type WarningHandler, warnAboutRawCopy } from './serde/line-warnings.ts';
export type { SchemaDecodeResult, SerdeHeader } from './serde/record-decoder.ts';
export { RecordDecoder, TopicDecoder } from './serde/record-decoder.ts';
export { TopicEncoder } from './serde/topic-encoder.ts';
export { HttpSource } from './sources/http-source.ts';

export interface RegistryResponse {
  readonly status: number;
  readonly body: string;
  readonly contentType: string;
}

export interface SchemaRegistryOptions {
  /** Kafka client properties, including `bootstrap.servers`. */
  readonly clientProperties: ReadonlyMap<string, string>;
  readonly clientEnvironment: ClientEnvironment;
  /** The id of the broker in this process. Writes are forwarded when another broker leads `_schemas`. */
  readonly nodeId: number | undefined;
  readonly logger: Logger;
  /** True for a dry run: the registry starts with the current schemas, and writes nothing. */
  readonly isDryRun?: boolean;
  /**
   * Sends a request to the registry of another node. Without it, this registry writes directly, whichever broker is the
   * leader.
   */
  forwardRequest?(nodeId: number, request: RegistryRequest): Promise<RegistryResponse>;
}

/** A write that is valid only if its records are appended at this offset. */
interface ConditionalWrite extends SchemasBatch {
  readonly offset: number;
  readonly body: unknown;
}

const CONTENT_TYPE = 'application/vnd.schemaregistry.v1+json';
/** The timeout of a write, including retries while the topic's leader changes. */
const WRITE_TIMEOUT_MS = 15_000;
const RETRY_MS = 100;
/** How long a lookup by id waits to catch up before it is served from the local state. */
const STALE_READ_WAIT_MS = 500;
const INCOMPATIBLE = 409;
const MAX_LOGGED_LENGTH = 500;

/**
 * A schema registry with Confluent's REST API. Its state is in the topic `_schemas`, in the same format. Every node
 * serves reads; writes are forwarded to the topic's leader. It connects on the first request, and creates the topic on
 * the first write.
 */
export class SchemaRegistry {
  readonly decoder: RecordDecoder;
  /** A client that calls this registry without HTTP. */
  readonly subjects = new SubjectsClient(
    { displayName: `the topic ${SCHEMAS_TOPIC}` },
    ({ method, path: pathAndQuery, body }) => {
      const [path = '', query] = pathAndQuery.split('?');
      const bytes = Buffer.from(body === undefined ? '' : JSON.stringify(body));
      return this.handle({ method, path, query: new URLSearchParams(query), body: bytes, isForwarded: false });
    },
  );
  readonly #options: SchemaRegistryOptions;
  readonly #clock: Clock;
  readonly #topic: SchemasTopic;
  readonly #schemas: ParsedSchemaCache;
  /** The tail of the write queue. Writes are serialized, because each depends on the earlier ones. */
  #writeQueue: Promise<unknown> = Promise.resolve();
  readonly #scheduler: SteppedTaskScheduler;
  #writeCount = 0;
  #isLossReported = false;

  constructor(options: SchemaRegistryOptions) {
    const { clientProperties: properties, clientEnvironment: environment } = options;
    this.#options = options;
    this.#clock = environment.clock;
    this.#scheduler = new SteppedTaskScheduler(environment.clock);
    this.#topic = new (options.isDryRun ? DryRunSchemasTopic : SchemasTopic)({ properties, environment });
    this.#schemas = new ParsedSchemaCache(() => this.#topic.state);
    this.decoder = new RecordDecoder(new TopicSource(this.#topic, () => this.#clock.monotonicMs(), this.#schemas));
  }

  close(): void {
    this.#topic.close();
  }

  /** Never rejects: every failure becomes a response. */
  async handle(request: RegistryRequest): Promise<RegistryResponse> {
    try {
      const { route, ...match } = findRoute(request);
      return 'prepareWrite' in route
        ? await this.#write(request, match, route)
        : await this.#read(request, match, route);
    } catch (error) {
      const { status, code, message } = this.#toRegistryError(error, request);
      // Serializers often hide the reason for an incompatible schema, so it is logged.
      if (status === INCOMPATIBLE)
        this.#options.logger.warn(`the schema registry rejected a schema: ${toLogLine(message)}`);
      return jsonResponse(status, { error_code: code, message });
    }
  }

  /** The subjects, configs and modes, for {@link restore}. */
  async snapshot(): Promise<Map<string, string>> {
    await this.#catchUp();
    return snapshotRegistry(this.#topic.state);
  }

  /** Restores a snapshot in one write. The ids of removed schemas stay readable. Throws KafkaError. */
  async restore(snapshot: ReadonlyMap<string, string>): Promise<void> {
    const prepare = async (): Promise<ConditionalWrite> => {
      await this.#catchUpOrCreate();
      const { state, nextOffset: offset } = this.#topic;
      return { offset, body: undefined, ...compactionSafeBatch(state, recordsToRestore(state, snapshot)) };
    };
    if ((await this.#retryWrite((onAppend) => this.#commit(prepare, onAppend))) === undefined)
      throw new KafkaError('REQUEST_TIMED_OUT', 'the topic _schemas does not accept records');
  }

  /**
   * Retries a write, refreshing the leader, until it has a result; undefined on timeout. The timeout starts again at
   * the first append, because checking a large schema can take all of it.
   */
  async #retryWrite<T extends object>(write: (onAppend: () => void) => Promise<T | undefined>): Promise<T | undefined> {
    const clock = this.#clock;
    const startMs = clock.monotonicMs();
    let firstAppendMs: number | undefined;
    for (;;) {
      const result = await write(() => {
        firstAppendMs ??= clock.monotonicMs();
      });
      if (result !== undefined || clock.monotonicMs() - (firstAppendMs ?? startMs) >= WRITE_TIMEOUT_MS) return result;
      await sleep(clock, RETRY_MS);
      await this.#topic.refreshLeaderForRetry();
    }
  }

  #toRegistryError(error: unknown, { method, path }: RegistryRequest): errors.RegistryError {
    if (error instanceof errors.RegistryError) return error;
    if (error instanceof InvalidSchemaError) return errors.invalidSchema(`Invalid schema, details: ${error.message}`);
    if (error instanceof KafkaError) {
      if (error.errorName === 'MESSAGE_TOO_LARGE') return errors.schemaTooLarge(error.message);
      const text = `Error from the backend Kafka store: ${error.message}`;
      return error.errorName === 'REQUEST_TIMED_OUT' ? errors.timedOut(text) : errors.storeError(text);
    }
    // JSON can be nested so deeply that it exceeds the stack.
    if (error instanceof RangeError) return errors.badRequest(`The request cannot be processed: ${error.message}`);
    this.#options.logger.error(`the schema registry failed to handle ${method} ${path.slice(0, 200)}`, error);
    return new errors.RegistryError(500, 500, 'Internal Server Error');
  }

  #createCall(request: RegistryRequest, match: RouteMatch, memoCache = new Map<string, unknown>()): RestCall {
    const { state, clusterId } = this.#topic;
    return new RestCall(request, match, memoCache, {
      state,
      clusterId,
      schemas: this.#schemas,
      runStep: this.#scheduler.run,
      runSteps: this.#scheduler.runAll,
    });
  }

  async #read(request: RegistryRequest, match: RouteMatch, route: ReadRoute): Promise<RegistryResponse> {
    const caughtUp = this.#catchUp();
    if (route.isImmutable === true && !(await this.#resolvesWithinTimeout(caughtUp))) {
      try {
        return respond(await route.read(this.#createCall(request, match)));
      } catch (error) {
        if (!(error instanceof errors.RegistryError)) throw error;
      }
    }
    await caughtUp;
    return respond(await route.read(this.#createCall(request, match)));
  }

  async #resolvesWithinTimeout(promise: Promise<unknown>): Promise<boolean> {
    const outcome = promise.then(
      () => true,
      () => false,
    );
    return (await withTimeout(this.#clock, STALE_READ_WAIT_MS, outcome)) ?? false;
  }

  /** Reads the topic to its end. Returns false when it does not exist; then the state is empty. */
  async #catchUp(): Promise<boolean> {
    const exists = await this.#topic.catchUp();
    const { lostRecordCount } = this.#topic.state;
    if (lostRecordCount > 0 && !this.#isLossReported) {
      this.#isLossReported = true;
      const loss = `the first ${lostRecordCount} records of the topic _schemas were deleted while it was not compacted`;
      this.#options.logger.warn(`${loss}; their schemas are lost, and new schemas get higher ids`);
    }
    return exists;
  }

  async #catchUpOrCreate(): Promise<void> {
    if (await this.#catchUp()) return;
    await this.#topic.create();
    await this.#catchUp();
  }

  /** Executes a write locally, or forwards it to the topic's leader. */
  async #write(
    originalRequest: RegistryRequest,
    originalMatch: RouteMatch,
    route: WriteRoute,
  ): Promise<RegistryResponse> {
    const { nodeId, forwardRequest } = this.#options;
    // A forwarded request means that another node considers this one the leader, and its metadata may be newer.
    if (this.#topic.leaderId === undefined || originalRequest.isForwarded || route.resolveVersion !== undefined)
      await this.#catchUpOrCreate();
    const pinned = route.resolveVersion?.(this.#createCall(originalRequest, originalMatch));
    const request =
      pinned === undefined
        ? originalRequest
        : { ...originalRequest, path: originalRequest.path.replace(/(?<![^/])[^/]+\/?$/, pinned) };
    const match = pinned === undefined ? originalMatch : findRoute(request);
    const memoCache = new Map<string, unknown>();
    let isLocal = true;
    const finalResponse = await this.#retryWrite(async (onAppend) => {
      const { leaderId } = this.#topic;
      isLocal = forwardRequest === undefined || leaderId === nodeId;
      const response = isLocal
        ? await this.#commit(
            () => this.#prepareWrite(route, () => this.#createCall(request, match, memoCache)),
            onAppend,
          )
        : await this.#forwardToLeader(leaderId, request);
      if (response === undefined && request.isForwarded) throw errors.unknownLeader();
      return response;
    });
    if (finalResponse === undefined) throw isLocal ? errors.writeTimedOut() : errors.unknownLeader();
    return finalResponse;
  }

  #enqueue<T>(change: () => Promise<T>): Promise<T> {
    const result = this.#writeQueue.then(change);
    this.#writeQueue = result.catch(() => {});
    return result;
  }

  async #prepareWrite(route: WriteRoute, callOf: () => RestCall): Promise<ConditionalWrite> {
    await this.#catchUpOrCreate();
    const offset = this.#topic.nextOffset;
    const call = callOf();
    const { records, body } = await route.prepareWrite(call);
    return {
      offset,
      body,
      ...(records.length === 0 ? { records, warnings: [] } : compactionSafeBatch(call.state, records)),
    };
  }

  /**
   * Prepares the write optimistically, outside the queue, so that slow work delays no other write. If another write got
   * in first, prepares it again with the cached results. Returns undefined when the request must be retried: the topic
   * has another leader, or records that cannot be read yet.
   */
  async #commit(prepare: () => Promise<ConditionalWrite>, onAppend: () => void): Promise<RegistryResponse | undefined> {
    const writesBefore = this.#writeCount;
    const first = await prepare();
    if (first.records.length === 0) return respond(first.body);
    return this.#enqueue(async () => {
      const { offset, records, warnings, body } = this.#writeCount === writesBefore ? first : await prepare();
      if (records.length === 0) return respond(body);
      onAppend();
      try {
        if ((await this.#topic.append(records, offset)) === 'rejected') return undefined;
      } finally {
        this.#writeCount++;
      }
      for (const warning of warnings) this.#options.logger.warn(toLogLine(warning));
      // Read the new records now, so that this node can serve them even if the cluster fails next.
      this.#topic.catchUp().catch(() => {});
      return respond(body);
    });
  }

  /** Returns undefined when there is no leader, or the target node is not the leader. */
  async #forwardToLeader(
    leaderId: number | undefined,
    request: RegistryRequest,
  ): Promise<RegistryResponse | undefined> {
    const { forwardRequest } = this.#options;
    if (leaderId === undefined || forwardRequest === undefined || request.isForwarded) return undefined;
    try {
      const response = await forwardRequest(leaderId, { ...request, isForwarded: true });
      const isNotLeader =
        response.status === 500 && parseObject(response.body)?.['error_code'] === errors.UNKNOWN_LEADER;
      return isNotLeader ? undefined : response;
    } catch (error) {
      this.#options.logger.debug?.(`the schema registry did not reach node ${leaderId}: ${String(error)}`);
      return undefined;
    }
  }
}

function respond(body: unknown): RegistryResponse {
  if (body === undefined) return { status: 204, body: '', contentType: CONTENT_TYPE };
  return body instanceof PlainText
    ? { status: 200, body: body.text, contentType: CONTENT_TYPE }
    : jsonResponse(200, body);
}

function jsonResponse(status: number, body: unknown): RegistryResponse {
  return { status, body: JSON.stringify(body), contentType: CONTENT_TYPE };
}

function toLogLine(message: string): string {
  const line = safeLine(message.replaceAll(/\s+/g, ' '));
  return line.length > MAX_LOGGED_LENGTH ? `${line.slice(0, MAX_LOGGED_LENGTH)}…` : line;
}
