import { PROBE_ID } from '../../../common/base/client-ids.ts';
import type { Clock, Timer } from '../../../common/base/clock.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { Logger } from '../../../common/base/logger.ts';
import { readRequestHeader } from '../../../common/protocol/header.ts';
import { Reader } from '../../../common/protocol/reader.ts';
import type { SaslServerAuthenticator } from '../../../common/security/sasl/server-authenticator.ts';
import type { ProblemListener, RemovedFeature } from './client-problems.ts';
import type { FrameHandler, ServerConnection } from './connection.ts';
import type { ResponseSink } from './connection-info.ts';
import type { ListenerSasl } from './listener-sasl.ts';

const SASL_HANDSHAKE = 17;
const API_VERSIONS = 18;
const SASL_AUTHENTICATE = 36;
/** The time for authentication. Kafka has no such limit; its clients give up after socket.connection.setup.timeout.max.ms. */
export const AUTHENTICATION_TIMEOUT_MS = 30_000;
/**
 * Kafka sends an error response to an unexpected request during authentication. Larger requests are not decoded for
 * that.
 */
const MAX_REJECTED_REQUEST_BYTES = 4096;

const REPEATED_NONCE: RemovedFeature = {
  id: 'scram-nonce',
  describe: () => ({
    action: 'repeats its nonce in SCRAM',
    onKafka4: 'rejects the authentication',
    advice: 'Upgrade to librdkafka 2.6.1 or later, or use PLAIN',
  }),
};

export interface SaslGuardOptions {
  readonly handleFrame: FrameHandler;
  readonly problems: ProblemListener;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Sits between a connection of a SASL listener and the dispatcher. Without a valid session only authentication requests
 * pass, subject to a timeout and a size limit. A rejection is delayed, and then the connection is closed.
 */
export class SaslGuard {
  readonly #session: SaslServerAuthenticator;
  readonly #settings: ListenerSasl;
  readonly #options: SaslGuardOptions;
  #connection: ServerConnection | undefined;
  /** Times out the authentication, or sends a delayed rejection. */
  #timer: Timer | undefined;

  constructor(session: SaslServerAuthenticator, settings: ListenerSasl, options: SaslGuardOptions) {
    this.#session = session;
    this.#settings = settings;
    this.#options = options;
  }

  /** Takes over a new connection, before it has received anything. */
  watch(connection: ServerConnection): void {
    this.#connection = connection;
    connection.limitRequestSize(this.#settings.maxRequestBytes);
    this.#startTimeout(connection);
    connection.onClose(() => this.#timer?.cancel());
  }

  readonly handleFrame: FrameHandler = (frame, info, sink, channel) => {
    const session = this.#session;
    const apiKey = frame.length < 2 ? -1 : frame.readInt16BE(0);
    if (session.state === 'complete') {
      if (session.hasExpired && !(apiKey === SASL_HANDSHAKE && session.mayReauthenticate)) return this.#expire();
      if (apiKey !== SASL_HANDSHAKE) return this.#options.handleFrame(frame, info, sink, channel);
    }
    if (this.#connection !== undefined && session.state !== 'failed')
      this.#handleAuthentication(this.#connection, frame, apiKey, sink);
  };

  #expire(): void {
    this.#options.logger.debug?.(`closing the connection ${this.#connection?.info.id}: its SASL session has expired`);
    this.#connection?.close();
  }

  #handleAuthentication(connection: ServerConnection, frame: Buffer, apiKey: number, originalSink: ResponseSink): void {
    const session = this.#session;
    const { state } = session;
    const sink = { ...originalSink, send: (chunks: Uint8Array[]) => this.#send(connection, chunks, originalSink) };
    if (state === 'raw-token') {
      // Such a frame is the password itself. It never reaches the dispatcher, or those who observe the requests.
      session.authenticate(frame, (result) =>
        sink.send(result instanceof KafkaError ? [] : rawTokenFrame(result.authBytes)),
      );
      return;
    }
    if (state === 'complete') this.#startTimeout(connection);
    const isExpected =
      state === 'token'
        ? apiKey === SASL_AUTHENTICATE
        : apiKey === SASL_HANDSHAKE || (apiKey === API_VERSIONS && state === 'versions');
    if (!isExpected) {
      const { info } = connection;
      info.clientId = readRequestHeader(new Reader(frame)).clientId ?? '';
      const reason = `does not authenticate, but this listener requires SASL; set security.protocol=${info.listener.securityProtocol}, sasl.mechanism=${session.mechanismNames.join(' or ')} and sasl.jaas.config in the client`;
      session.fail({ kind: 'missing-login', reason });
      if (state !== 'token' || frame.length > MAX_REJECTED_REQUEST_BYTES) {
        this.#reportFailure(connection);
        connection.close();
        return;
      }
    }
    // After a failed authentication, the dispatcher responds with ILLEGAL_SASL_STATE.
    this.#options.handleFrame(frame, connection.info, sink, connection);
  }

  #send(connection: ServerConnection, chunks: Uint8Array[], sink: ResponseSink): void {
    if (!connection.isConnected()) return;
    const { state, principal } = this.#session;
    if (state === 'failed') {
      this.#reportFailure(connection);
      this.#timer?.cancel();
      this.#timer = this.#options.clock.schedule(this.#settings.failureDelayMs, () => {
        this.#startTimeout(connection);
        if (chunks.length > 0) sink.send(chunks);
        connection.closeWhenSent();
      });
      return;
    }
    if (state === 'complete' && principal !== undefined) {
      this.#timer?.cancel();
      connection.info.principal = principal;
      connection.limitRequestSize(-1);
      const { problems, logger } = this.#options;
      if (this.#session.hasRepeatedNonce)
        problems.onRemovedFeature(logger, connection.info, connection.info.clientId, REPEATED_NONCE);
    }
    sink.send(chunks);
  }

  #startTimeout(connection: ServerConnection): void {
    const { clock, logger } = this.#options;
    this.#timer = clock.schedule(AUTHENTICATION_TIMEOUT_MS, () => {
      // The HTTP server asks for credentials by itself.
      if (connection.isServedByHttp) return;
      logger.debug?.(
        `closing the connection ${connection.info.id}: not authenticated within ${AUTHENTICATION_TIMEOUT_MS} ms`,
      );
      connection.close();
    });
  }

  #reportFailure({ info }: ServerConnection): void {
    const problem = this.#session.problem;
    if (problem === undefined) return;
    const { problems, logger } = this.#options;
    const { kind, reason } = problem;
    // ottla's own protocol probe sends no credentials, so rejected ones are always reported.
    if (info.clientId === PROBE_ID && kind !== 'wrong-password') return;
    problems.onClientProblem({
      kind,
      client: info,
      clientId: info.clientId,
      describe: () => reason,
      subject: { reason },
      logger,
      isAlwaysLogged: true,
    });
  }
}

/** A token with only its size in front, as after SaslHandshake version 0. */
function rawTokenFrame(token: Uint8Array): Uint8Array[] {
  const frame = Buffer.alloc(4 + token.length);
  frame.writeInt32BE(token.length);
  frame.set(token, 4);
  return [frame];
}
