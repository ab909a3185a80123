import type { Clock } from '../base/clock.ts';
import { SCHEMAS_TOPIC } from '../base/internal-topics.ts';
import { parseObject } from '../base/json-object.ts';
import { KafkaError } from '../base/kafka-error.ts';
import type { Logger } from '../base/logger.ts';
import { safeLine } from '../base/text/escape.ts';
import { pollUntil, within } from '../base/waiting/deadline.ts';
import type { ClientEnvironment } from '../client/index.ts';
import * as errors from './errors.ts';
import { Call, PlainText, type RegistryRequest, type Target } from './rest/call.ts';
import { findRoute, type ReadingRoute, type WritingRoute } from './rest/routes.ts';
import { RecordDecoder } from './serde/record-decoder.ts';
import { TopicSource } from './sources/topic-source.ts';
import { Steps } from './steps.ts';
import { contentOf, recordsToReturn } from './store/content.ts';
import { ParsedSchemas } from './store/parsed-schemas.ts';
import { type Batch, safeBatch } from './store/safe-batch.ts';
import { DraftTopic, SchemasTopic } from './store/schemas-topic.ts';
import { SubjectsClient } from './subjects/subjects-client.ts';
import { InvalidSchemaError } from './types.ts';

export type { RegistryRequest } from './rest/call.ts';
export type { EncoderOptions } from './serde/content-text.ts';
export { type OnRemark, remarkOnCopy } from './serde/line-remarks.ts';
export type { DecodedRecord, RecordHeader } from './serde/record-decoder.ts';
export { RecordDecoder, TopicDecoder } from './serde/record-decoder.ts';
export { TopicEncoder } from './serde/topic-encoder.ts';
export { HttpSource } from './sources/http-source.ts';

export interface RegistryResponse {
  readonly status: number;
  readonly body: string;
  readonly contentType: string;
}

export interface RegistryOptions {
  /** The settings of clients by Kafka's names, with `bootstrap.servers`. */
  readonly clientProperties: ReadonlyMap<string, string>;
  readonly clientEnvironment: ClientEnvironment;
  /** The id of the broker in this process. Without it the registry writes by itself, whoever leads the topic. */
  readonly nodeId: number | undefined;
  readonly logger: Logger;
  /** True for a dry run: the registry starts with the current schemas, and writes nothing. */
  readonly isDraft?: boolean;
  /** Sends a request to the registry of another node. */
  passOn?(nodeId: number, request: RegistryRequest): Promise<RegistryResponse>;
}

/** A write that is valid only if its records are appended at this offset. */
interface Proposal extends Batch {
  readonly offset: number;
  readonly body: unknown;
}

const CONTENT_TYPE = 'application/vnd.schemaregistry.v1+json';
/** The timeout of a write, including retries while the topic's leader changes. */
const WRITE_TIMEOUT_MS = 15_000;
const RETRY_MS = 100;
/** How long a lookup by id waits to catch up before it is served from the local state. */
const FINAL_WAIT_MS = 500;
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
  readonly subjects = new SubjectsClient({ place: `the topic ${SCHEMAS_TOPIC}` }, ({ method, path: full, body }) => {
    const [path = '', query] = full.split('?');
    const bytes = Buffer.from(body === undefined ? '' : JSON.stringify(body));
    return this.handle({ method, path, query: new URLSearchParams(query), body: bytes, isForwarded: false });
  });
  readonly #options: RegistryOptions;
  readonly #clock: Clock;
  readonly #topic: SchemasTopic;
  readonly #schemas: ParsedSchemas;
  /** The tail of the write queue. Writes are serialized, because each depends on the earlier ones. */
  #lastChange: Promise<unknown> = Promise.resolve();
  readonly #steps: Steps;
  #writeCount = 0;
  #isLossReported = false;

  constructor(options: RegistryOptions) {
    const { clientProperties: properties, clientEnvironment: environment } = options;
    this.#options = options;
    this.#clock = environment.clock;
    this.#steps = new Steps(environment.clock);
    this.#topic = new (options.isDraft ? DraftTopic : SchemasTopic)({ properties, environment });
    this.#schemas = new ParsedSchemas(() => this.#topic.state);
    this.decoder = new RecordDecoder(new TopicSource(this.#topic, () => this.#clock.monotonicMs(), this.#schemas));
  }

  close(): void {
    this.#topic.close();
  }

  /** Never rejects: every failure becomes a response. */
  async handle(request: RegistryRequest): Promise<RegistryResponse> {
    try {
      const { route, ...target } = findRoute(request);
      return 'decide' in route ? await this.#write(request, target, route) : await this.#read(request, target, route);
    } catch (error) {
      const { status, code, message } = this.#refusalOf(error, request);
      // Serializers often hide the reason for an incompatible schema, so it is logged.
      if (status === INCOMPATIBLE)
        this.#options.logger.warn(`the schema registry rejected a schema: ${lineOf(message)}`);
      return jsonResponse(status, { error_code: code, message });
    }
  }

  /** The subjects, configs and modes, for {@link restore}. */
  async content(): Promise<Map<string, string>> {
    await this.#catchUp();
    return contentOf(this.#topic.state);
  }

  /** Restores a snapshot in one write. The ids of removed schemas stay readable. Throws KafkaError. */
  async returnTo(content: ReadonlyMap<string, string>): Promise<void> {
    const decide = async (): Promise<Proposal> => {
      await this.#catchUpOrCreate();
      const { state, nextOffset: offset } = this.#topic;
      return { offset, body: undefined, ...safeBatch(state, recordsToReturn(state, content)) };
    };
    if ((await this.#untilWritten(() => this.#change(decide))) === undefined)
      throw new KafkaError('REQUEST_TIMED_OUT', 'the topic _schemas does not accept records');
  }

  /** Retries a write, refreshing the leader, until it has a result; undefined on timeout. */
  #untilWritten<T extends object>(write: () => Promise<T | undefined>): Promise<T | undefined> {
    return pollUntil({ clock: this.#clock, timeoutMs: WRITE_TIMEOUT_MS, pauseMs: RETRY_MS }, async (_, pauses) => {
      if (pauses > 0) await this.#topic.refreshLeader();
      return write();
    });
  }

  #refusalOf(error: unknown, { method, path }: RegistryRequest): errors.RegistryError {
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

  #call(request: RegistryRequest, target: Target, results = new Map<string, unknown>()): Call {
    const { state, clusterId } = this.#topic;
    return new Call(request, target, results, {
      state,
      clusterId,
      schemas: this.#schemas,
      step: this.#steps.run,
      steps: this.#steps.runAll,
    });
  }

  async #read(request: RegistryRequest, target: Target, route: ReadingRoute): Promise<RegistryResponse> {
    const reading = this.#catchUp();
    if (route.isFinal === true && !(await this.#succeedsSoon(reading))) {
      try {
        return respond(await route.read(this.#call(request, target)));
      } catch (error) {
        if (!(error instanceof errors.RegistryError)) throw error;
      }
    }
    await reading;
    return respond(await route.read(this.#call(request, target)));
  }

  async #succeedsSoon(work: Promise<unknown>): Promise<boolean> {
    const outcome = work.then(
      () => true,
      () => false,
    );
    return (await within(this.#clock, FINAL_WAIT_MS, outcome)) ?? false;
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
  async #write(sent: RegistryRequest, sentTarget: Target, route: WritingRoute): Promise<RegistryResponse> {
    const { nodeId, passOn } = this.#options;
    // A forwarded request means that another node takes this one for the leader, and its metadata may be newer.
    if (this.#topic.leaderId === undefined || sent.isForwarded || route.pin !== undefined)
      await this.#catchUpOrCreate();
    const pinned = route.pin?.(this.#call(sent, sentTarget));
    const request = pinned === undefined ? sent : { ...sent, path: sent.path.replace(/(?<![^/])[^/]+\/?$/, pinned) };
    const target = pinned === undefined ? sentTarget : findRoute(request);
    const results = new Map<string, unknown>();
    let isDecidedHere = true;
    const answer = await this.#untilWritten(async () => {
      const { leaderId } = this.#topic;
      isDecidedHere = passOn === undefined || leaderId === nodeId;
      const response = isDecidedHere
        ? await this.#change(() => this.#decide(route, () => this.#call(request, target, results)))
        : await this.#askLeader(leaderId, request);
      if (response === undefined && request.isForwarded) throw errors.unknownLeader();
      return response;
    });
    if (answer === undefined) throw isDecidedHere ? errors.writeTimedOut() : errors.unknownLeader();
    return answer;
  }

  #inOrder<T>(change: () => Promise<T>): Promise<T> {
    const result = this.#lastChange.then(change);
    this.#lastChange = result.catch(() => {});
    return result;
  }

  async #decide(route: WritingRoute, callOf: () => Call): Promise<Proposal> {
    await this.#catchUpOrCreate();
    const offset = this.#topic.nextOffset;
    const call = callOf();
    const { records, body } = await route.decide(call);
    return { offset, body, ...(records.length === 0 ? { records, warnings: [] } : safeBatch(call.state, records)) };
  }

  /**
   * Prepares the write optimistically, outside the queue, so that slow work delays no other write. If another write got
   * in first, prepares it again with the cached results. Returns undefined when the request must be retried: the topic
   * has another leader, or records that cannot be read yet.
   */
  async #change(decide: () => Promise<Proposal>): Promise<RegistryResponse | undefined> {
    const writesBefore = this.#writeCount;
    const first = await decide();
    if (first.records.length === 0) return respond(first.body);
    return this.#inOrder(async () => {
      const { offset, records, warnings, body } = this.#writeCount === writesBefore ? first : await decide();
      if (records.length === 0) return respond(body);
      try {
        if ((await this.#topic.append(records, offset)) === 'refused') return undefined;
      } finally {
        this.#writeCount++;
      }
      for (const warning of warnings) this.#options.logger.warn(lineOf(warning));
      // Read the new records now, so that this node can serve them even if the cluster fails next.
      this.#topic.catchUp().catch(() => {});
      return respond(body);
    });
  }

  /** Returns undefined when there is no leader, or the target node is not the leader. */
  async #askLeader(leaderId: number | undefined, request: RegistryRequest): Promise<RegistryResponse | undefined> {
    const { passOn } = this.#options;
    if (leaderId === undefined || passOn === undefined || request.isForwarded) return undefined;
    try {
      const response = await passOn(leaderId, { ...request, isForwarded: true });
      const isRefused = response.status === 500 && parseObject(response.body)?.['error_code'] === errors.UNKNOWN_LEADER;
      return isRefused ? undefined : response;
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

function lineOf(message: string): string {
  const line = safeLine(message.replaceAll(/\s+/g, ' '));
  return line.length > MAX_LOGGED_LENGTH ? `${line.slice(0, MAX_LOGGED_LENGTH)}…` : line;
}
