import type { Clock } from '../base/clock.ts';
import { KafkaError } from '../base/kafka-error.ts';
import { silentLogger } from '../base/logger.ts';
import { type Random, systemRandom } from '../base/random.ts';
import type { DecodedFields, Fields, InputFields, MessageSchema } from '../protocol/schema.ts';
import { Connection, unresponsivePeerError } from './connection.ts';
import type { Connector } from './connector.ts';
import { PeerError } from './errors.ts';
import { reusingAllocator } from './frame-splitter.ts';
import { negotiateVersions } from './negotiation.ts';
import { authenticate } from './sasl/sasl.ts';
import type { SettingsReader } from './settings.ts';

/** A response, or the error when there is none. */
export type PeerResult<T> =
  { readonly response: T; readonly error?: undefined } | { readonly error: KafkaError; readonly response?: undefined };

export interface PeerConnectionOptions {
  readonly host: string;
  readonly port: number;
  readonly clientId: string;
  /** Connects to the node: by plain TCP, TLS, or a simulated network. */
  readonly connector: Connector;
  readonly clock: Clock;
  readonly maxResponseBytes?: number;
  /**
   * True when the memory of responses is reused: the receiver must not keep any of their bytes after `done` returns.
   * Default: false.
   */
  readonly reusesMemory?: boolean;
  /** The settings `sasl.mechanism` and `sasl.jaas.config`, if the node requires authentication. */
  readonly saslConfig?: SettingsReader | undefined;
  /** Called after each authentication, with its error if it has failed. */
  readonly onAuthentication?: (error: KafkaError | undefined) => void;
  readonly random?: Random;
}

const HANDSHAKE_TIMEOUT_MS = 30_000;

/**
 * A connection from one node to another. It negotiates versions and authenticates, then sends each request in the highest
 * version that both nodes support. Earlier requests wait until the connection is ready.
 */
export class PeerConnection {
  readonly #options: PeerConnectionOptions;
  readonly #connection: Connection;
  /** The callbacks of waiting requests, called when the handshake succeeds or fails; undefined afterwards. */
  #waitingRequests: Set<(error: KafkaError | undefined) => void> | undefined = new Set();

  constructor(options: PeerConnectionOptions) {
    this.#options = options;
    const { host, port, clientId, connector, clock, reusesMemory = false, maxResponseBytes } = options;
    this.#connection = new Connection({
      node: { id: -1, host, port, rack: null },
      clientId,
      environment: { clock, logger: silentLogger },
      open: (receive) => {
        const stream = reusesMemory ? connector(host, port, receive) : connector(host, port);
        return stream.on('data', receive);
      },
      ...(maxResponseBytes === undefined ? {} : { maxResponseBytes }),
      ...(reusesMemory ? { allocate: reusingAllocator() } : {}),
    });
    this.#connection.onClose = (error) => {
      if (isAuthenticationFailure(error)) options.onAuthentication?.(error);
      this.#finishHandshake(error);
    };
    negotiateVersions(this.#connection, HANDSHAKE_TIMEOUT_MS, (error) => {
      if (error !== undefined) this.#connection.close(error);
      else if (options.saslConfig === undefined) this.#finishHandshake(undefined);
      else this.#authenticate(options.saslConfig, options.random ?? systemRandom);
    });
  }

  #authenticate(saslConfig: SettingsReader, random: Random): void {
    authenticate(this.#connection, saslConfig, HANDSHAKE_TIMEOUT_MS, { clock: this.#options.clock, random }).then(
      () => {
        this.#options.onAuthentication?.(undefined);
        this.#finishHandshake(undefined);
      },
      (error) => this.#connection.close(error instanceof KafkaError ? error : undefined),
    );
  }

  #finishHandshake(error: KafkaError | undefined): void {
    const waitingRequests = this.#waitingRequests;
    this.#waitingRequests = undefined;
    for (const begin of waitingRequests ?? []) begin(error);
  }

  get isClosed(): boolean {
    return !this.#connection.isOpen;
  }

  /**
   * Sends a request in a version of at least `minVersion`. `done` is called exactly once, and never before this method
   * returns. Errors: UNSUPPORTED_VERSION when the peer has no suitable version, BROKER_NOT_AVAILABLE when the
   * connection breaks, REQUEST_TIMED_OUT when no response arrives within `timeoutMs` (the connection is then closed, as
   * in Kafka).
   */
  send<Q extends Fields, S extends Fields>(
    request: MessageSchema<Q>,
    response: MessageSchema<S>,
    body: InputFields<Q>,
    timeoutMs: number,
    done: (result: PeerResult<DecodedFields<S>>) => void,
    minVersion = 0,
  ): void {
    const connection = this.#connection;
    // `done` runs in a later event loop iteration, never inside this call or inside a call that closes the connection.
    const fail = (error: KafkaError): void => {
      this.#options.clock.schedule(0, () => done({ error: nodeError(error) }));
    };
    const begin = (remainingMs: number): void => {
      let version: number;
      try {
        version = connection.versions.choose(request, { minVersion });
      } catch (error) {
        if (!(error instanceof KafkaError)) throw error;
        fail(error);
        return;
      }
      connection.request(request, response, version, body, remainingMs, (error, decoded) => {
        if (decoded !== undefined) {
          done({ response: decoded });
          return;
        }
        fail(error ?? new KafkaError('BROKER_NOT_AVAILABLE'));
        // The response cannot be decoded, so the next one could not be decoded either.
        connection.close(error);
      });
    };
    if (this.#waitingRequests === undefined) begin(timeoutMs);
    else this.#wait(this.#waitingRequests, timeoutMs, begin, fail);
  }

  #wait(
    waitingRequests: Set<(error: KafkaError | undefined) => void>,
    timeoutMs: number,
    begin: (remainingMs: number) => void,
    fail: (error: KafkaError) => void,
  ): void {
    const { clock } = this.#options;
    const deadlineMs = clock.monotonicMs() + timeoutMs;
    const timer = clock.schedule(timeoutMs, () => this.#connection.close(unresponsivePeerError(this.#connection.node)));
    waitingRequests.add((error) => {
      timer.cancel();
      if (error === undefined) begin(deadlineMs - clock.monotonicMs());
      else fail(error);
    });
  }

  /** Closes the connection. Requests without a response fail with BROKER_NOT_AVAILABLE and `reason`. */
  close(reason = 'the connection is closed'): void {
    this.#connection.close(new KafkaError('BROKER_NOT_AVAILABLE', reason));
  }
}

function isAuthenticationFailure({ errorName }: KafkaError): boolean {
  return errorName.includes('SASL') || errorName === 'INVALID_CONFIG';
}

/** Maps client errors to inter-node errors. A failed authentication is retried like a lost connection. */
function nodeError(error: KafkaError): KafkaError {
  if (error.errorName !== 'NETWORK_EXCEPTION' && !isAuthenticationFailure(error)) return error;
  const isTimeout = error instanceof PeerError && error.kind === 'silent';
  return new KafkaError(isTimeout ? 'REQUEST_TIMED_OUT' : 'BROKER_NOT_AVAILABLE', error.message, { cause: error });
}
