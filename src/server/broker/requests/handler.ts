/**
 * The definition of a request handler. The directory handlers/ has one file per API. The dispatch table and the ApiVersions
 * response are built from them, so an API without a handler is not advertised.
 *
 *     export const describeCluster = defineHandler({
 *       request: describeClusterRequest,
 *       response: describeClusterResponse,
 *       versions: { min: 0, max: 2 },
 *       listeners: ['broker', 'controller'],
 *       permissions: [checkedByHandler('DESCRIBE', 'CLUSTER')],
 *       handle(services, request, context, reply) {
 *         reply({ clusterId: services.clusterId, … });
 *       },
 *       errorResponse: (error) => ({ errorCode: error.code, errorMessage: error.message }),
 *     });
 */

import { invalidRequest, KafkaError, withoutStackTraces } from '../../../common/base/kafka-error.ts';
import type { Logger } from '../../../common/base/logger.ts';
import { errorCodeOf, errorNameOf } from '../../../common/protocol/error-codes.ts';
import { encodeResponse } from '../../../common/protocol/header.ts';
import type { Reader } from '../../../common/protocol/reader.ts';
import { errorsIn } from '../../../common/protocol/response-errors.ts';
import type { DecodedFields, Fields, InputFields, MessageSchema } from '../../../common/protocol/schema.ts';
import type { VersionRange } from '../../../common/protocol/versions.ts';
import { StringTooLongError, TruncatingWriter, Writer } from '../../../common/protocol/writer.ts';
import type { ListenerType, ResponseDetails, ResponseSink } from '../listeners/connection-info.ts';
import { type Access, type DeclaredOperations, declaredOperations, type RequiredPermission } from './permissions.ts';
import type { RequestContext } from './request-context.ts';
import type { BrokerServices } from './services.ts';
import { throttle, throttleWithoutResponse } from './throttling.ts';

/**
 * Responds to a request, now or later. Only the first call counts. Responses on one connection are always sent in the
 * order of its requests.
 */
export interface Reply<P extends Fields> {
  /** Sends a response. For a KafkaError, the response comes from the handler's errorResponse. */
  (response: InputFields<P> | KafkaError): void;
  /**
   * Responds with the error for any thrown value. A value that is not a KafkaError is logged and becomes
   * UNKNOWN_SERVER_ERROR.
   */
  fail(error: unknown): void;
  /** Sends nothing (Produce with acks=0). */
  noResponse(): void;
  /** Closes the connection without a response. `unsent` is the response with the errors; the default is INVALID_REQUEST. */
  disconnect(reason: string, unsent?: InputFields<P>): void;
}

/** The error for the response that {@link ApiHandler.errorResponse} builds. */
export interface HandlerError {
  readonly code: number;
  /** Kafka's name of the error. */
  readonly name: string;
  /** The error's own message, or null. */
  readonly message: string | null;
}

/** The handler of one API. */
export interface ApiHandler<Q extends Fields = Fields, P extends Fields = Fields> {
  readonly request: MessageSchema<Q>;
  readonly response: MessageSchema<P>;
  /** The versions that Kafka 4.4 serves. For old clients, `handle` also gets those of `protocol/removed-versions.ts`. */
  readonly versions: VersionRange;
  /** The versions in the ApiVersions response, if they differ (Produce, KAFKA-18659). */
  readonly advertisedVersions?: VersionRange;
  /** The types of listener that serve the API. */
  readonly listeners: readonly ListenerType[];
  /** Throws KafkaError while the cluster has the API turned off. Kafka checks that before the permissions. */
  checkFeature?(services: BrokerServices): void;
  /** The permissions that the request needs; empty when everybody may send it. */
  readonly permissions: readonly RequiredPermission<DecodedFields<NoInfer<Q>>>[];
  /** True when only the active controller can execute the request. Any other broker forwards it in an Envelope (KIP-590). */
  readonly forwarded?: boolean;
  /** True when the handler itself forwards the request with services.kraft.forwarder, after checks by the client's broker. */
  readonly forwardsItself?: boolean;
  /**
   * The expected processing time, for APIs where a short request can cause much work. A request of 1 ms or more may be
   * queued.
   */
  estimatedProcessingMs?(services: BrokerServices, request: DecodedFields<Q>, context: RequestContext): number;
  /**
   * Handles the request. Must not be async: nothing else may run between reading and changing state. A request that has to
   * wait is stored as an object, and `reply` is called later. A KafkaError that is thrown here becomes an errorResponse.
   */
  handle(services: BrokerServices, request: DecodedFields<Q>, context: RequestContext, reply: Reply<P>): void;
  /** Builds the response for a failed request, with the error in the fields that the API's version has for it. */
  errorResponse(error: HandlerError, request: DecodedFields<Q>, context: RequestContext): InputFields<P>;
}

/** A decoded request that can be handled several times. */
interface DecodedRequest {
  readonly body: object;
  handle(services: BrokerServices, sink: ResponseSink): void;
  reject(services: BrokerServices, error: unknown, sink: ResponseSink): void;
}

/** A handler without its message types, for the dispatch table. */
export interface RegisteredHandler {
  readonly apiKey: number;
  readonly name: string;
  readonly request: MessageSchema;
  readonly response: MessageSchema;
  readonly versions: VersionRange;
  readonly advertisedVersions: VersionRange;
  readonly listeners: readonly ListenerType[];
  readonly declaredOperations: DeclaredOperations;
  /** True when only the active controller can execute the request. */
  readonly forwarded: boolean;
  /** True when a broker forwards the request without a change. */
  readonly isForwardedVerbatim: boolean;
  /** True for the APIs with which a client connects and finds brokers, before it uses records or groups. */
  readonly isBootstrap: boolean;
  /** True when a version uses request header version 2. */
  isFlexible(version: number): boolean;
  /**
   * Decodes and handles a request, and sends its response to the sink. Throws KafkaError INVALID_REQUEST when the body
   * cannot be decoded; the connection must then be closed.
   */
  serve(services: BrokerServices, reader: Reader, context: RequestContext, sink: ResponseSink): void;
  /** Only decodes a request, which can be handled later. */
  decode(reader: Reader, context: RequestContext): DecodedRequest;
}

/**
 * Metadata, FindCoordinator, SaslHandshake, ApiVersions, InitProducerId, SaslAuthenticate, DescribeCluster,
 * GetTelemetrySubscriptions, PushTelemetry and DescribeTopicPartitions.
 */
const BOOTSTRAP_API_KEYS: ReadonlySet<number> = new Set([3, 10, 17, 18, 22, 36, 60, 71, 72, 75]);

/** Defines a handler; its parameters get their types from the schemas. */
export function defineHandler<Q extends Fields, P extends Fields>(
  handler: ApiHandler<Q, P>,
): RegisteredHandler & { readonly definition: ApiHandler<Q, P> } {
  const { versions } = handler;
  return {
    definition: handler,
    apiKey: handler.request.apiKey,
    name: handler.request.name,
    request: handler.request,
    response: handler.response,
    versions,
    advertisedVersions: handler.advertisedVersions ?? versions,
    listeners: handler.listeners,
    declaredOperations: declaredOperations(handler.permissions),
    forwarded: handler.forwarded ?? false,
    isForwardedVerbatim: handler.forwarded === true && handler.forwardsItself !== true,
    isBootstrap: BOOTSTRAP_API_KEYS.has(handler.request.apiKey),
    isFlexible: (version) => handler.request.isFlexible(version),
    serve(services, reader, context, sink) {
      const request = handler.request.decode(reader, context.apiVersion);
      context.body = request;
      run(handler, services, request, context, sink);
    },
    decode(reader, context) {
      const request = handler.request.decode(reader, context.apiVersion);
      context.body = request;
      return {
        body: request,
        handle: (services, sink) => run(handler, services, request, context, sink),
        reject: (services, error, sink) => makeReply(handler, services, request, context, sink).fail(error),
      };
    },
  };
}

function run<Q extends Fields, P extends Fields>(
  handler: ApiHandler<Q, P>,
  services: BrokerServices,
  request: DecodedFields<Q>,
  context: RequestContext,
  sink: ResponseSink,
): void {
  const reply = makeReply(handler, services, request, context, sink);
  const handle = (): void => {
    try {
      withoutStackTraces(() => {
        handler.checkFeature?.(services);
        if (services.security.authorizer !== undefined)
          requirePermissions(handler.permissions, request, context.access);
        handler.handle(services, request, context, reply);
      });
    } catch (error) {
      reply.fail(error);
    }
  };
  const estimatedMs = handler.estimatedProcessingMs?.(services, request, context) ?? 0;
  if (estimatedMs < 1 || !services.listeners.scheduler.mustWait(estimatedMs)) {
    handle();
    return;
  }
  services.listeners.scheduler.enqueue(() => {
    if (!context.channel.isConnected()) return;
    context.quotaMeter?.resume();
    handle();
    context.quotaMeter?.pause();
  }, estimatedMs);
}

function requirePermissions<Request>(
  permissions: readonly RequiredPermission<Request>[],
  request: Request,
  access: Access,
): void {
  for (const { operation, resourceType, resourceNameOf } of permissions) {
    const name = resourceNameOf?.(request) ?? null;
    if (name !== null) access.require(operation, resourceType, name);
  }
}

function makeReply<Q extends Fields, P extends Fields>(
  handler: ApiHandler<Q, P>,
  services: BrokerServices,
  request: DecodedFields<Q>,
  context: RequestContext,
  sink: ResponseSink,
): Reply<P> {
  let isDone = false;
  const { quotaMeter } = context;
  let throttleTimeMs: number | undefined;
  const encode = (response: InputFields<P>, error?: unknown): Encoded => {
    if (quotaMeter === undefined) return encodeTruncating(handler.response, context, response);
    throttleTimeMs ??= throttle(services, context, quotaMeter, error);
    const body = throttleTimeMs > 0 ? { ...response, throttleTimeMs } : response;
    const encoded = encodeTruncating(handler.response, context, body);
    quotaMeter.finish(encoded.chunks);
    return encoded;
  };
  const encodeErrorResponse = (cause: unknown): Encoded => {
    const responseError = handlerError(cause);
    try {
      return encode(handler.errorResponse(responseError, request, context), cause);
    } catch (error) {
      // The response is too large if a long message is repeated for each of many partitions.
      if (!(error instanceof KafkaError)) throw error;
      return encode(handler.errorResponse({ ...responseError, message: null }, request, context));
    }
  };
  const fail = (error: unknown): void => {
    if (isDone) return;
    isDone = true;
    if (sink.interceptError?.(error) === true) return;
    const name = handler.request.name;
    services.logger.debug?.(formatRejection(name, context, [handlerError(error).name]));
    if (!(error instanceof KafkaError)) services.logger.error(`${name} failed unexpectedly`, error);
    try {
      const encoded = encodeErrorResponse(error);
      sink.send(encoded.chunks, { ...encoded, reason: handlerError(error).message });
    } catch (encodeError) {
      services.logger.error(`the error response of ${name} v${context.apiVersion} cannot be encoded`, encodeError);
      sink.disconnect('the response could not be encoded');
    }
  };
  const reply = (response: InputFields<P> | KafkaError): void => {
    if (isDone) return;
    if (response instanceof KafkaError) {
      fail(response);
      return;
    }
    let encoded: Encoded;
    try {
      encoded = encode(response);
    } catch (error) {
      fail(error);
      return;
    }
    isDone = true;
    reportErrors(services.logger, handler.request.name, context, response);
    sink.send(encoded.chunks, encoded);
  };
  const noResponse = (): void => {
    if (isDone) return;
    isDone = true;
    if (quotaMeter !== undefined) throttleWithoutResponse(services, context, quotaMeter);
    sink.noResponse();
  };
  const disconnect = (reason: string, body?: InputFields<P>): void => {
    if (isDone) return;
    isDone = true;
    if (quotaMeter !== undefined) throttleWithoutResponse(services, context, quotaMeter);
    sink.disconnect(reason, body === undefined ? invalidRequest(reason) : { body, hasErrors: true });
  };
  reply.fail = fail;
  reply.noResponse = noResponse;
  reply.disconnect = disconnect;
  return reply;
}

interface Encoded extends ResponseDetails {
  readonly chunks: Uint8Array[];
}

/** Encodes a response. Strings that are too long for it are shortened. */
function encodeTruncating<P extends Fields>(
  schema: MessageSchema<P>,
  context: RequestContext,
  body: InputFields<P>,
  writer = new Writer(),
): Encoded {
  try {
    const chunks = encodeResponse(schema, context.apiVersion, context.header.correlationId, body, writer);
    return { chunks, body, hasErrors: writer.hasErrors };
  } catch (error) {
    if (!(error instanceof StringTooLongError) || writer instanceof TruncatingWriter) throw error;
    return encodeTruncating(schema, context, body, new TruncatingWriter());
  }
}

/** Converts a thrown value to the error that the client gets. Details of unexpected errors are only logged, as in Kafka. */
export function handlerError(error: unknown): HandlerError {
  const code = errorCodeOf(error);
  return { code, name: errorNameOf(code), message: error instanceof KafkaError ? error.detail : null };
}

/** A log line about a request that was rejected, completely or in part. */
function formatRejection(requestName: string, { clientId }: RequestContext, errors: readonly string[]): string {
  return `${requestName} of client ${JSON.stringify(clientId)} failed: ${errors.join(', ')}`;
}

/** Logs the errors in a response, if the logger has a debug level. */
function reportErrors(logger: Logger, requestName: string, context: RequestContext, response: unknown): void {
  if (logger.debug === undefined) return;
  const errors = errorsIn(response);
  if (errors.length > 0) logger.debug(formatRejection(requestName, context, errors));
}
