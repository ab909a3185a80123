/**
 * The broker's interface for the HTTP server: accepting connections, checking credentials, and sending Kafka requests
 * with the broker's own permissions. Only the HTTP server and the code that assembles a node get it. This file has only
 * types; `httpGateway` implements them.
 */
import type { Callback } from '../../common/base/callback.ts';
import type { Logger } from '../../common/base/logger.ts';
import type { NodeConnectOptions } from '../../common/network/node-network.ts';
import type { KafkaPrincipal } from '../../common/security/principal.ts';
import type { HttpCredentials } from '../../common/security/sasl/mechanism.ts';
import type { DeniedPermission } from './listeners/client-problems.ts';
import type { PeerChannel, ResponseSink } from './listeners/connection-info.ts';
import type { HttpAcceptorFunction } from './listeners/http-stream.ts';
import type { AcceptedStream } from './listeners/tcp-server.ts';

/** Handles the requests of one client, each as a frame without its size. */
export type InProcessHandler = (frame: Buffer, sink: ResponseSink, channel: PeerChannel) => void;

export interface HttpGateway {
  /** Hands the HTTP clients of the broker listeners to `acceptor`. Without one they are disconnected. */
  serveHttp(acceptor: HttpAcceptorFunction): void;
  /**
   * Applies the TLS and the limits of a listener to a paused socket from another port, then passes it to the acceptor.
   */
  adoptSocket(listenerName: string, socket: AcceptedStream): void;
  /** Checks a password or a token with the mechanisms of a listener. Error: SASL_AUTHENTICATION_FAILED. */
  checkCredentials(listenerName: string, credentials: HttpCredentials, done: Callback<KafkaPrincipal>): void;
  /**
   * Logs missing or wrong credentials and records them for `ottla doctor`. `description` is appended to the client's
   * name.
   */
  reportFailedAuthentication(
    logger: Logger,
    address: string,
    kind: 'missing-login' | 'wrong-password',
    description: string,
  ): void;
  /** Logs an authorization failure and records it for the doctor. */
  reportDenial(logger: Logger, address: string, request: string, denied: DeniedPermission): void;
  /** Connects a client in this process. Its user is `principal`, or else the node itself. */
  connectInProcess(clientId: string, principal: KafkaPrincipal | undefined): InProcessHandler;
  /** The TLS and SASL settings for connections to other brokers. */
  readonly brokerConnectOptions: NodeConnectOptions;
}
