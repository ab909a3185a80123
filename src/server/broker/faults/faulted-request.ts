import { scheduleMicrotask } from '../../../common/base/clock.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import {
  encodeRequest,
  encodeResponse,
  readRequestHeader,
  readResponseHeader,
  skipTags,
} from '../../../common/protocol/header.ts';
import { Reader } from '../../../common/protocol/reader.ts';
import { RESOURCE_FIELDS_BY_API } from '../../../common/protocol/request-resources.ts';
import type { ResponseSink } from '../listeners/connection-info.ts';
import { serveRequest } from '../requests/dispatch.ts';
import type { RegisteredHandler } from '../requests/handler.ts';
import type { RequestContext } from '../requests/request-context.ts';
import { requestReader } from '../requests/request-reader.ts';
import type { BrokerServices } from '../requests/services.ts';
import { type ClientRequest, requestNestingOf, rootResourceOf } from './client-request.ts';
import { errorCodeOfRule, PartialErrorInjector } from './partial-errors.ts';
import {
  covers,
  type NestingLevel,
  nestingOf,
  overlaps,
  type RequestResource,
  requestResource,
  type Struct,
  withTransactionalId,
} from './request-resources.ts';
import type { InstalledRule } from './rule.ts';

const SIZE_PREFIX_BYTES = 4;
/** The handlers of these APIs fail partitions themselves, because their sessions must see every request. */
const APIS_WITH_SESSIONS: ReadonlySet<string> = new Set(['Fetch', 'ShareFetch', 'ShareAcknowledge']);
/** In those APIs and in Metadata, clients expect all other errors at the topic level. */
const TOP_LEVEL_ERRORS = /SESSION|^GROUP_|^REBOOTSTRAP_REQUIRED$/;

export interface FaultedRequestOptions {
  readonly handler: RegisteredHandler;
  readonly services: BrokerServices;
  readonly context: RequestContext;
  readonly sink: ResponseSink;
  readonly frame: Buffer;
  readonly request: ClientRequest;
  /** False for Produce with acks=0. */
  readonly expectsResponse: boolean;
}

function responseNestingOf(
  { name, response }: RegisteredHandler,
  { version, resources }: ClientRequest,
): NestingLevel | undefined {
  const level = nestingOf(RESOURCE_FIELDS_BY_API.get(name)?.response ?? [], response, version);
  const hasTransactionKeys =
    name === 'FindCoordinator' && resources.some((resource) => resource.transactionalId !== undefined);
  return level && hasTransactionKeys ? { ...level, kind: 'transactions' } : level;
}

/**
 * True when a rule puts its error on individual resources of a request. A rule of the library's `fail()` (`isOfFail`)
 * always fails the whole request.
 */
export function failsPerResource(
  { fields, definition }: InstalledRule,
  handler: RegisteredHandler,
  request: ClientRequest,
): boolean {
  const { error, topic, group, transactionalId } = fields;
  const level = error === undefined || definition.isOfFail ? undefined : responseNestingOf(handler, request);
  if (level === undefined) return false;
  if (level.kind === 'transactions') return transactionalId !== undefined;
  if (!APIS_WITH_SESSIONS.has(request.api) && request.api !== 'Metadata')
    return topic !== undefined || (group !== undefined && level.kind === 'groups');
  const hasTopics = request.resources.some(
    (resource) => resource.isAllTopics || (resource.topic ?? resource.topicId) !== undefined,
  );
  return hasTopics && !TOP_LEVEL_ERRORS.test(error ?? '');
}

/**
 * Serves a request that fault rules have hit: applies the delays before the handler, runs it, applies the delays after
 * it, and injects errors.
 */
export class FaultedRequest {
  readonly #options: FaultedRequestOptions;
  readonly #delays: readonly InstalledRule[];
  /** The rules that fail individual resources, oldest first. */
  readonly #partialRules: readonly InstalledRule[];
  /** The rule that replaces the whole response. */
  readonly #wholeRequestRule: InstalledRule | undefined;
  readonly #errorInjector: PartialErrorInjector;
  /** How long the request was queued behind delayed requests. It counts towards its own delay. */
  #waitedMs = 0;

  constructor(options: FaultedRequestOptions, triggeredRules: readonly InstalledRule[]) {
    const { handler, request, services, frame } = options;
    // The memory of a Produce request is reused when the dispatcher returns.
    this.#options = { ...options, frame: Buffer.from(frame) };
    this.#delays = triggeredRules.filter(({ action }) => action === 'delayMs');
    this.#partialRules = triggeredRules.filter((rule) => failsPerResource(rule, handler, request));
    this.#wholeRequestRule = triggeredRules.find((rule) => rule.replacesResponse && !this.#partialRules.includes(rule));
    this.#errorInjector = new PartialErrorInjector(request.version, (id) => services.image.topicById(id)?.name);
  }

  run(): void {
    const { context } = this.#options;
    const { channel, connection } = context;
    connection.lastFaultedRequest = connection.requestCount;
    const failing = [
      ...this.#partialRules,
      ...(this.#wholeRequestRule?.action === 'error' ? [this.#wholeRequestRule] : []),
    ];
    context.injectedCodes = failing.map(({ fields }) => errorCodeOfRule(fields));
    if (this.#delays.length > 0 || this.#wholeRequestRule?.action === 'silence')
      this.#waitedMs = channel.readAhead?.() ?? 0;
    this.#redecodeProduceBody();
    const wholeRequestRule = this.#wholeRequestRule;
    const before = this.#delays.filter(({ appliesAfterHandler }) => !appliesAfterHandler);
    this.#delay(before, () =>
      wholeRequestRule === undefined || wholeRequestRule.appliesAfterHandler
        ? this.#serve()
        : this.#replaceResponse(wholeRequestRule),
    );
  }

  #delay([rule, ...others]: readonly InstalledRule[], proceed: () => void): void {
    if (rule === undefined) {
      proceed();
      return;
    }
    const { delayMs = 0 } = rule.fields;
    const remainingMs = Math.ceil(delayMs - this.#waitedMs);
    this.#waitedMs = Math.max(0, this.#waitedMs - delayMs);
    if (remainingMs <= 0 || rule.isRemoved) this.#delay(others, proceed);
    else this.#hold(rule, remainingMs, () => this.#delay(others, proceed));
  }

  /** Calls `proceed` when the time has passed or the rule is removed, unless the connection closes first. */
  #hold(rule: InstalledRule, timeMs: number | undefined, proceed: () => void): void {
    const { services, context, sink } = this.#options;
    if (!context.channel.isConnected()) return;
    const cleanUp = (): void => {
      timer?.cancel();
      rule.releaseCallbacks.delete(release);
      unwatch();
    };
    const resume = (): void => {
      if (!context.channel.isConnected()) return;
      context.quotaMeter?.resume();
      try {
        proceed();
      } catch (error) {
        services.logger.error(`a request delayed by fault ${rule.id} failed unexpectedly`, error);
        sink.disconnect('its request failed');
      }
      context.quotaMeter?.pause();
    };
    // A rule may be removed in the middle of another request.
    const release = (): void => {
      cleanUp();
      scheduleMicrotask(resume);
    };
    const timer = timeMs === undefined ? undefined : services.clock.schedule(timeMs, release);
    const unwatch = context.channel.onClose(cleanUp);
    rule.releaseCallbacks.add(release);
  }

  /** The first-batch guard and the diagnostics need all batches of a Produce request, in memory that is not reused. */
  #redecodeProduceBody(): void {
    const { handler, context } = this.#options;
    if (handler.name === 'Produce') handler.decode(this.#reader(), context);
  }

  /** A reader at the body of a request. */
  #reader(frame = this.#options.frame): Reader {
    const reader = requestReader(this.#options.services, frame);
    if (this.#options.handler.isFlexible(readRequestHeader(reader).apiVersion)) skipTags(reader);
    return reader;
  }

  #serve(): void {
    const { handler, services, context, request, frame } = this.#options;
    const sink: ResponseSink = {
      send: (chunks) => this.#respond(chunks),
      noResponse: () => this.#respond(undefined),
      disconnect: (...cause) => this.#options.sink.disconnect(...cause),
    };
    const before = this.#partialRules.filter(
      ({ appliesAfterHandler }) => !appliesAfterHandler || request.api === 'Fetch',
    );
    let remainingFrame: Buffer | undefined = frame;
    if (APIS_WITH_SESSIONS.has(request.api)) {
      context.injectedErrorOf = (topic, partition) => {
        const resource = requestResource(request.resources[0]?.group, topic, undefined, partition);
        const rule = before.find(({ fields }) => covers(fields, resource));
        return rule && errorCodeOfRule(rule.fields);
      };
    } else if (before.length > 0 && RESOURCE_FIELDS_BY_API.get(request.api)?.isReadOnly === false)
      remainingFrame = this.#frameWithout(before);
    if (remainingFrame !== undefined) serveRequest(handler, services, this.#reader(remainingFrame), context, sink);
    else sink.send(encodeResponse(handler.response, request.version, context.header.correlationId, {}));
  }

  /** The frame without the resources that the rules fail; undefined when none remain. */
  #frameWithout(rules: readonly InstalledRule[]): Buffer | undefined {
    const { handler, context } = this.#options;
    const { apiVersion, correlationId, clientId } = context.header;
    const body = handler.request.decode(this.#reader(), apiVersion);
    const level = requestNestingOf(handler, apiVersion);
    const isEmpty = rules.some(({ fields }) => this.#errorInjector.remove(body, level, rootResourceOf(body), fields));
    // A Metadata request is served even without topics, because its response also lists the brokers.
    if (isEmpty && handler.name !== 'Metadata') return undefined;
    const chunks = encodeRequest(handler.request, apiVersion, correlationId, clientId, body);
    return Buffer.concat(chunks).subarray(SIZE_PREFIX_BYTES);
  }

  #respond(chunks: Uint8Array[] | undefined): void {
    const { sink, expectsResponse, services } = this.#options;
    // Copy the chunks so that they return to the pool even if the response is delayed or dropped.
    const response = chunks && Buffer.concat(chunks);
    for (const chunk of chunks ?? []) services.listeners.memory.buffers.release(chunk);
    const after = this.#delays.filter(({ appliesAfterHandler }) => appliesAfterHandler);
    const [failing] = this.#partialRules;
    this.#delay(after, () => {
      this.#redecodeProduceBody();
      if (this.#wholeRequestRule !== undefined) this.#replaceResponse(this.#wholeRequestRule);
      else if (failing !== undefined && !expectsResponse) this.#replaceResponse(failing);
      else if (response === undefined) sink.noResponse();
      else sink.send(this.#withErrors(response));
    });
  }

  #withErrors(bytes: Buffer): Uint8Array[] {
    const { handler, request, context } = this.#options;
    const { api, version, resources } = request;
    const rules = this.#partialRules.filter(
      ({ appliesAfterHandler }) => !APIS_WITH_SESSIONS.has(api) || (appliesAfterHandler && api !== 'Fetch'),
    );
    if (rules.length === 0) return [bytes];
    const reader = new Reader(bytes, SIZE_PREFIX_BYTES);
    readResponseHeader(handler.response, version, reader);
    const response: Struct = handler.response.decode(reader, version);
    const level = responseNestingOf(handler, request);
    const root: RequestResource = withTransactionalId(
      requestResource(resources[0]?.group),
      resources[0]?.transactionalId,
    );
    // The oldest rule comes last, so that its error stays.
    for (const { fields } of rules.reverse()) {
      const failed = resources.filter((resource) => overlaps(fields, resource));
      this.#errorInjector.addMissing(response, level, root, failed);
      this.#errorInjector.fail(response, level, root, fields);
    }
    return encodeResponse(handler.response, version, context.header.correlationId, response);
  }

  #replaceResponse(rule: InstalledRule): void {
    const { handler, services, context, sink, expectsResponse } = this.#options;
    // Kafka, too, closes the connection when a Produce request with acks=0 fails.
    const action = rule.action === 'error' && !expectsResponse ? 'disconnect' : rule.action;
    // Responses are ordered, so the connection is unusable once one has been withheld (`silence`).
    const disconnect = (): void => sink.disconnect(`fault ${rule.id} dropped the response to a request`);
    if (action === 'silence') {
      if (!expectsResponse) sink.noResponse();
      else if (rule.isRemoved) disconnect();
      else this.#hold(rule, undefined, disconnect);
    } else if (action === 'error') {
      handler.decode(this.#reader(), context).reject(services, new KafkaError(String(rule.fields.error)), sink);
    } else {
      // A new action does not compile until it has a branch here.
      action satisfies 'disconnect' | 'delayMs' | undefined;
      sink.disconnect(`fault ${rule.id} has hit a ${handler.name} request`);
    }
  }
}

/** A consumer sends these to find its position. */
const POSITION_APIS: ReadonlySet<string> = new Set(['OffsetFetch', 'ListOffsets']);
/** Clients time out and retry a request after about this time. */
const CLIENT_REQUEST_TIMEOUT_MS = 60_000;

/** The time for which these rules keep a consumer from finding its position; undefined for an API that it does not need for that. */
export function positionDelayMs(api: string, rules: readonly InstalledRule[]): number | undefined {
  if (!POSITION_APIS.has(api)) return undefined;
  return rules.reduce(
    (sum, { fields }) => sum + (fields.silence ? CLIENT_REQUEST_TIMEOUT_MS : (fields.delayMs ?? 0)),
    0,
  );
}
