import type { Duplex } from 'node:stream';
import type { Clock, Timer } from '../base/clock.ts';
import { KafkaError } from '../base/kafka-error.ts';
import type { Logger } from '../base/logger.ts';
import { decodeFully, encodeRequest, readResponseHeader } from '../protocol/header.ts';
import { Reader } from '../protocol/reader.ts';
import type { DecodedFields, Fields, InputFields, MessageSchema } from '../protocol/schema.ts';
import { connectError } from './addresses.ts';
import { asNonRetriable, disconnectError, type FailureReason, PeerError } from './errors.ts';
import { detectOtherProtocol, FrameSplitter } from './frame-splitter.ts';
import { NO_VERSIONS, type NodeVersions, type VersionBounds } from './node-versions.ts';
import type { Pacer } from './pacer.ts';

/** A broker or controller of the cluster. Bootstrap addresses have the ids -1, -2, and so on. */
export interface Node {
  readonly id: number;
  readonly host: string;
  readonly port: number;
  readonly rack: string | null;
}

/** The largest response that is accepted. The limit also detects peers that speak another protocol. */
const MAX_RESPONSE_BYTES = 256 * 1024 * 1024;

/** A request body, or a function that creates it for the chosen version. */
export type Body<F extends Fields> = InputFields<F> | ((version: number) => InputFields<F>);

export interface SendOptions extends VersionBounds {
  /** The request timeout. After it the connection is closed, as in Kafka's clients. */
  readonly timeoutMs: number;
}

/** Returns the error for a request that must not be sent. */
export type RequestGate = (apiName: string, version: number, body: object) => KafkaError | undefined;

/** Verifies a node by its first response. */
export interface PeerCheck {
  /**
   * Called for each request until the node is verified, and may send a probe first. Returns true when the request must
   * wait for the verification.
   */
  mustWait(apiName: string, version: number, body: object): boolean;
  /** Returns the error with which the connection closes. */
  verify(response: object): KafkaError | undefined;
}

type ResponseCallback<P> = (error: KafkaError | undefined, response: P | undefined) => void;

interface InFlight {
  readonly correlationId: number;
  readonly complete: (frame: Buffer) => void;
  readonly fail: (error: KafkaError) => void;
  timer: Timer | undefined;
}

/** An encoded request that waits for the end of authentication, or of a {@link PeerCheck}. */
interface QueuedRequest {
  send(): void;
  readonly fail: (error: KafkaError) => void;
}

/** SaslHandshake and SaslAuthenticate. */
const SASL_API_KEYS: readonly number[] = [17, 36];

export interface NodeConnectionOptions {
  readonly node: Node;
  readonly clientId: string;
  readonly environment: {
    readonly clock: Clock;
    readonly softwareName?: string;
    /** The logger for the lines that Kafka's clients log. */
    readonly logger: Pick<Logger, 'info'>;
  };
  /** Opens the stream and passes its bytes to `receive`. The connection then owns the stream. */
  readonly open: (receive: (chunk: Buffer) => void) => Duplex;
  readonly maxResponseBytes?: number;
  /** Allocates memory for responses that span several chunks; see {@link FrameSplitter}. */
  readonly allocate?: (sizeBytes: number) => Buffer;
  /** True to give every response its memory from `allocate`. */
  readonly alwaysCopy?: boolean;
}

/**
 * One connection to a node. Requests are sent at once; responses arrive in the order of the requests. A new connection
 * must first negotiate versions (`negotiateVersions`) and authenticate if the node requires it (`authenticate`).
 */
export class Connection {
  /** The node at the other end. A bootstrap connection gets the real node when it is known. */
  node: Node;
  readonly clientId: string;
  /** The API versions of the node; empty until its ApiVersions response. */
  versions: NodeVersions = NO_VERSIONS;
  /** True after the first response that follows the handshake. */
  hasResponded = false;
  /** Called once, when {@link hasResponded} becomes true. */
  onFirstResponse: () => void = () => {};
  /** Called once when the connection ends, with the reason. */
  onClose: (error: KafkaError) => void = () => {};
  /** Called for each decoded response, with its request body or the function that built it. */
  onResponse: ((apiName: string, request: object, response: object) => void) | undefined;
  onThrottle: ((apiName: string, throttleTimeMs: number) => void) | undefined;
  /** A longer throttle time than this does not extend a request's timeout. */
  maxThrottleMs = Number.POSITIVE_INFINITY;
  /** Called for each request before it is encoded. */
  gate: RequestGate | undefined;
  peerCheck: PeerCheck | undefined;
  pacer: Pacer | undefined;
  readonly #stream: Duplex;
  readonly #environment: NodeConnectionOptions['environment'];
  readonly #splitter: FrameSplitter;
  readonly #inFlight: InFlight[] = [];
  #firstInFlight = 0;
  #nextCorrelationId = 0;
  /** The monotonic time of the last response, or of the last request without one. */
  #lastUsedMs = 0;
  #closeError: KafkaError | undefined;
  #closeController: AbortController | undefined;
  /** Set when the SASL session has a limited lifetime. */
  #reauthentication: { readonly fromMs: number; readonly reauthenticate: () => Promise<void> } | undefined;
  /** Set while the connection reauthenticates. */
  #awaitingAuth: QueuedRequest[] | undefined;
  /** Set while requests wait for {@link peerCheck}. */
  #awaitingCheck: QueuedRequest[] | undefined;
  /** The monotonic time at which the last throttle ends. */
  #throttledUntilMs = Number.NEGATIVE_INFINITY;
  /** Set while the stream holds new requests back. */
  #throttleTimer: Timer | undefined;

  constructor(options: NodeConnectionOptions) {
    const { node, clientId, environment, open, maxResponseBytes = MAX_RESPONSE_BYTES, allocate } = options;
    this.node = node;
    this.clientId = clientId;
    this.#environment = environment;
    this.#splitter = new FrameSplitter(maxResponseBytes, (frame) => this.#receive(frame), allocate, options.alwaysCopy);
    this.#stream = open((chunk) => this.#push(chunk));
    this.#stream.on('error', (error) => this.close(this.#disconnectError(connectError(error))));
    this.#stream.on('close', () => this.close(this.#disconnectError(undefined)));
  }

  get isOpen(): boolean {
    return this.#closeError === undefined;
  }

  /** The number of requests without a response yet. */
  get inFlightCount(): number {
    return (
      this.#inFlight.length -
      this.#firstInFlight +
      (this.#awaitingAuth?.length ?? 0) +
      (this.#awaitingCheck?.length ?? 0)
    );
  }

  get idleMs(): number {
    return this.inFlightCount > 0 ? 0 : this.#environment.clock.monotonicMs() - this.#lastUsedMs;
  }

  /** Aborts when the connection closes. */
  get closeSignal(): AbortSignal {
    this.#closeController ??= new AbortController();
    if (!this.isOpen) this.#closeController.abort();
    return this.#closeController.signal;
  }

  /** Makes the first request after a monotonic time wait for reauthentication (KIP-368). An idle connection does nothing. */
  reauthenticateAfter(fromMs: number, reauthenticate: () => Promise<void>): void {
    this.#reauthentication = { fromMs, reauthenticate };
  }

  /** The remaining throttle time; 0 when the client is not throttled. */
  get throttleDelayMs(): number {
    return Math.max(0, this.#throttledUntilMs - this.#environment.clock.monotonicMs());
  }

  /** The correlation id of the next request. */
  get nextCorrelationId(): number {
    return this.#nextCorrelationId;
  }

  /**
   * Sends a request in the newest version that the node, the schemas and the bounds allow. Rejects with KafkaError
   * UNSUPPORTED_VERSION, or NETWORK_EXCEPTION (a DisconnectException) when no response arrives. The caller must check
   * the error code inside the response.
   */
  send<Q extends Fields, P extends Fields>(
    request: MessageSchema<Q>,
    response: MessageSchema<P>,
    body: Body<Q>,
    options: SendOptions,
  ): Promise<DecodedFields<P>> {
    return new Promise((resolve, reject) => {
      const version = this.versions.choose(request, options);
      this.request(request, response, version, body, options.timeoutMs, (error, decoded) => {
        if (decoded === undefined) reject(error);
        else resolve(decoded);
      });
    });
  }

  /** Sends a request in a given version, with a callback; for hot paths and the handshake. */
  request<Q extends Fields, P extends Fields>(
    request: MessageSchema<Q>,
    response: MessageSchema<P>,
    version: number,
    body: Body<Q>,
    timeoutMs: number,
    done: ResponseCallback<DecodedFields<P>>,
  ): void {
    this.requestRaw(request, version, body, timeoutMs, (error, frame) => {
      if (frame === undefined) return done(error, undefined);
      let decoded: DecodedFields<P>;
      try {
        const reader = new Reader(frame);
        readResponseHeader(response, version, reader);
        decoded = decodeFully(response, version, reader);
      } catch (cause) {
        if (!(cause instanceof KafkaError)) throw cause;
        // A retry would get the same bytes.
        const failure = asNonRetriable(invalidResponseError(this.node, cause.message, cause));
        if (this.peerCheck !== undefined) this.close(failure);
        return done(failure, undefined);
      }
      const isChecked = this.peerCheck === undefined || SASL_API_KEYS.includes(request.apiKey);
      if (!isChecked && !this.#verifyPeer(decoded)) return done(this.#closeError, undefined);
      if (!this.hasResponded) {
        this.hasResponded = true;
        this.onFirstResponse();
      }
      this.#throttle(request.name, decoded);
      this.onResponse?.(request.name, body, decoded);
      done(undefined, decoded);
    });
  }

  #verifyPeer(response: object): boolean {
    const rejection = this.peerCheck?.verify(response);
    this.peerCheck = undefined;
    if (rejection !== undefined) this.close(rejection);
    const waiting = this.#awaitingCheck ?? [];
    // A callback may add a request, which must stay behind the others.
    for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) next.send();
    this.#awaitingCheck = undefined;
    return rejection === undefined;
  }

  get softwareName(): string | undefined {
    return this.#environment.softwareName;
  }

  // The node mutes the connection for the throttle time of a response (KIP-219).
  #throttle(apiName: string, response: object): void {
    const throttleTimeMs = 'throttleTimeMs' in response ? response.throttleTimeMs : 0;
    if (typeof throttleTimeMs !== 'number' || throttleTimeMs <= 0 || !this.isOpen) return;
    const { clock } = this.#environment;
    this.#throttledUntilMs = clock.monotonicMs() + throttleTimeMs;
    this.onThrottle?.(apiName, throttleTimeMs);
    if (this.#throttleTimer === undefined) this.#stream.cork();
    else this.#throttleTimer.cancel();
    this.#throttleTimer = clock.schedule(throttleTimeMs, () => this.#releaseRequests(), true);
  }

  #releaseRequests(): void {
    if (this.#throttleTimer === undefined) return;
    this.#throttleTimer.cancel();
    this.#throttleTimer = undefined;
    this.#stream.uncork();
  }

  /** Does the same as {@link request}, but returns the undecoded frame with its header. */
  requestRaw<Q extends Fields>(
    request: MessageSchema<Q>,
    version: number,
    body: Body<Q>,
    timeoutMs: number,
    done: ResponseCallback<Buffer>,
  ): void {
    const chunks = this.#closeError ?? this.#encode(request, version, body);
    if (chunks instanceof KafkaError) {
      done(chunks, undefined);
      return;
    }
    const inFlight: InFlight = {
      correlationId: (this.#nextCorrelationId - 1) & 0x7fffffff,
      complete: (frame) => done(undefined, frame),
      fail: (error) => done(error, undefined),
      timer: undefined,
    };
    inFlight.timer = this.#environment.clock.schedule(timeoutMs, () => this.#timeOut(inFlight, timeoutMs));
    const queued = this.#queueFor(request.apiKey);
    if (queued === undefined) {
      this.#write(chunks, inFlight);
      return;
    }
    const fail = (error: KafkaError): void => {
      inFlight.timer?.cancel();
      inFlight.fail(error);
    };
    queued.push({ send: () => this.#write(chunks, inFlight), fail });
  }

  /** Sends a request without a response (Produce with acks=0). `done` is called when it is written, mostly at once. */
  sendOneWay<Q extends Fields>(
    request: MessageSchema<Q>,
    version: number,
    body: Body<Q>,
    done: (error: KafkaError | undefined) => void,
  ): void {
    const chunks = this.#closeError ?? this.#encode(request, version, body);
    if (chunks instanceof KafkaError) {
      done(chunks);
      return;
    }
    const send = (): void => {
      // The caller takes the request as sent, and may close the connection.
      this.#releaseRequests();
      this.#write(chunks, undefined);
      done(undefined);
    };
    const queued = this.#queueFor(request.apiKey);
    if (queued === undefined) send();
    else queued.push({ send, fail: done });
  }

  /** The list in which a request must wait; undefined when it can be sent. Begins a reauthentication that is due. */
  #queueFor(apiKey: number): QueuedRequest[] | undefined {
    const renewal = this.#reauthentication;
    if (this.#awaitingAuth !== undefined)
      return SASL_API_KEYS.includes(apiKey) ? undefined : (this.#awaitingCheck ?? this.#awaitingAuth);
    if (this.#awaitingCheck !== undefined) return this.#awaitingCheck;
    if (renewal === undefined || this.#environment.clock.monotonicMs() < renewal.fromMs) return undefined;
    const queued: QueuedRequest[] = [];
    this.#reauthentication = undefined;
    this.#awaitingAuth = queued;
    renewal.reauthenticate().then(
      () => {
        // A callback may add a request, which must stay behind the others.
        for (let next = queued.shift(); next !== undefined; next = queued.shift()) next.send();
        this.#awaitingAuth = undefined;
      },
      (error: unknown) => this.close(error instanceof KafkaError ? error : disconnectError(String(error), error)),
    );
    return queued;
  }

  #encode<Q extends Fields>(request: MessageSchema<Q>, version: number, body: Body<Q>): Uint8Array[] | KafkaError {
    const value = typeof body === 'function' ? body(version) : body;
    const rejection = this.gate?.(request.name, version, value);
    if (rejection !== undefined) return rejection;
    const check = this.peerCheck && !SASL_API_KEYS.includes(request.apiKey) ? this.peerCheck : undefined;
    if (check?.mustWait(request.name, version, value) === true) this.#awaitingCheck ??= [];
    const chunks = encodeRequest(request, version, this.#nextCorrelationId, this.clientId, value);
    this.#nextCorrelationId = (this.#nextCorrelationId + 1) & 0x7fffffff;
    return chunks;
  }

  #write(chunks: readonly Uint8Array[], inFlight: InFlight | undefined): void {
    if (inFlight !== undefined) this.#inFlight.push(inFlight);
    else this.#lastUsedMs = this.#environment.clock.monotonicMs();
    if (inFlight !== undefined && this.pacer !== undefined) this.pacer.add(() => this.#writeChunks(chunks));
    else {
      this.pacer?.flush();
      this.#writeChunks(chunks);
    }
  }

  #writeChunks(chunks: readonly Uint8Array[]): void {
    const singleChunk = chunks.length === 1 ? chunks[0] : undefined;
    if (singleChunk !== undefined) {
      this.#stream.write(singleChunk);
      return;
    }
    this.#stream.cork();
    for (const chunk of chunks) this.#stream.write(chunk);
    this.#stream.uncork();
  }

  #push(chunk: Buffer): void {
    try {
      this.#splitter.push(chunk);
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      const reason = this.hasResponded ? undefined : detectOtherProtocol(chunk);
      this.close(
        reason ? wrongProtocolError(this.node, reason, error) : invalidResponseError(this.node, error.message, error),
      );
    }
  }

  #receive(frame: Buffer): void {
    const inFlight = this.#inFlight[this.#firstInFlight];
    if (inFlight === undefined) throw new KafkaError('INVALID_REQUEST', 'a response arrived without a request');
    const correlationId = frame.length < 4 ? undefined : frame.readInt32BE(0);
    if (correlationId !== inFlight.correlationId) {
      throw new KafkaError(
        'INVALID_REQUEST',
        `Correlation id for response (${correlationId}) does not match request (${inFlight.correlationId})`,
      );
    }
    this.#removeFirst();
    this.pacer?.onResponse();
    this.#lastUsedMs = this.#environment.clock.monotonicMs();
    inFlight.timer?.cancel();
    inFlight.complete(frame);
  }

  // Moving a cursor is cheaper than shifting the array for every response. Old entries are removed from time to time.
  #removeFirst(): void {
    this.#firstInFlight++;
    if (this.#firstInFlight === this.#inFlight.length || this.#firstInFlight > 64) {
      this.#inFlight.splice(0, this.#firstInFlight);
      this.#firstInFlight = 0;
    }
  }

  #timeOut(inFlight: InFlight, timeoutMs: number): void {
    // The request timeout starts when throttling ends.
    const { clock } = this.#environment;
    const remainingMs = this.#throttledUntilMs + timeoutMs - clock.monotonicMs();
    if (remainingMs > 0 && this.throttleDelayMs <= this.maxThrottleMs) {
      inFlight.timer = clock.schedule(remainingMs, () => this.#timeOut(inFlight, timeoutMs));
      return;
    }
    this.#environment.logger.info(`Disconnecting from node ${this.node.id} due to request timeout.`);
    this.close(unresponsivePeerError(this.node));
  }

  #disconnectError(cause: Error | undefined): KafkaError {
    const isUnreachable = cause !== undefined && 'syscall' in cause && cause.syscall !== 'read';
    if (isUnreachable) return new PeerError(this.node, `cannot be reached: ${cause.message}`, 'gone', { cause });
    const detail = this.hasResponded
      ? 'closed the connection'
      : 'accepts connections and closes them without an answer';
    return new PeerError(this.node, detail, 'gone', { cause });
  }

  /** Closes the connection. Requests without a response fail with `error`. Does nothing when it is already closed. */
  close(error: KafkaError = disconnectError('The connection was closed by the client.')): void {
    if (this.#closeError !== undefined) return;
    this.#closeError = error;
    this.#throttleTimer?.cancel();
    this.pacer?.close();
    this.#stream.destroy();
    const inFlight = this.#inFlight.splice(this.#firstInFlight);
    this.#inFlight.length = 0;
    this.#firstInFlight = 0;
    for (const { timer } of inFlight) timer?.cancel();
    const queued = [...(this.#awaitingAuth?.splice(0) ?? []), ...(this.#awaitingCheck?.splice(0) ?? [])];
    this.#closeController?.abort();
    this.onClose(error);
    for (const { fail } of [...inFlight, ...queued]) fail(error);
  }
}

/** The error when a node does not respond in time. */
export function unresponsivePeerError(node: Node): PeerError {
  return new PeerError(node, 'accepts connections but does not answer in time', 'silent');
}

/** The error when a node sends something that is not Kafka's protocol. */
export function invalidResponseError(node: Node, detail: string, cause: unknown, reason?: FailureReason): PeerError {
  return new PeerError(node, `does not answer as a Kafka broker does: ${detail}`, 'wrong answer', { cause, reason });
}

export function wrongProtocolError(node: Node, reason: 'speaks-http' | 'speaks-tls', cause?: unknown): PeerError {
  const detail = reason === 'speaks-http' ? 'HTTP' : 'TLS (security.protocol is SSL or SASL_SSL then)';
  return invalidResponseError(node, `it speaks ${detail}`, cause, reason);
}
