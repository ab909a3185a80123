/**
 * Diagnoses why a listener disconnects. A listener with another security protocol than the client's does so silently,
 * and Kafka's clients then retry until they time out. No probe sends a secret, and each carries {@link PROBE_ID}.
 */

import { connect as connectTcp, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { PROBE_ID } from '../../common/base/client-ids.ts';
import type { Clock } from '../../common/base/clock.ts';
import { TRY_ALL_ADDRESSES } from '../../common/network/addresses.ts';
import { Connection, type Node, wrongProtocolError } from '../../common/network/connection.ts';
import { PeerError } from '../../common/network/errors.ts';
import { negotiateVersions } from '../../common/network/negotiation.ts';
import { ErrorCode } from '../../common/protocol/error-codes.ts';
import { saslHandshakeRequest, saslHandshakeResponse } from '../../common/protocol/messages/17-sasl-handshake.ts';
import type { ClientConfig } from '../client-config.ts';
import { type ConnectAttempt, dialAddress, openConnection } from '../connections/open-connection.ts';
import type { ClientEnvironment, NodeAddress } from '../environment.ts';

/** Resolves to the result that `listen` reports, or to false when the socket closes, or is closed after `timeoutMs`. */
export function probeSocket(
  socket: Socket,
  clock: Clock,
  timeoutMs: number,
  listen: (done: (ok: boolean) => void) => void,
): Promise<boolean> {
  return new Promise((resolve) => {
    const timer = clock.schedule(timeoutMs, () => socket.destroy());
    socket.on('error', () => {});
    socket.on('close', () => {
      timer.cancel();
      resolve(false);
    });
    listen((ok) => {
      resolve(ok);
      socket.destroy();
    });
  });
}

export function probeTls(
  address: NodeAddress,
  clock: Clock,
  timeoutMs: number,
  signal?: AbortSignal,
): Promise<boolean> {
  // Any certificate is accepted: it proves that the port uses TLS, and no data is sent.
  const socket = connectTls({
    host: address.host,
    port: address.port,
    ...TRY_ALL_ADDRESSES,
    ALPNProtocols: [PROBE_ID],
    rejectUnauthorized: false,
  });
  signal?.addEventListener('abort', () => socket.destroy(), { once: true });
  return probeSocket(socket, clock, timeoutMs, (done) => {
    socket.once('secureConnect', () => done(true));
    // A server that requires another TLS version, another ALPN protocol or a client certificate sends a TLS alert.
    socket.on('error', (error: NodeJS.ErrnoException) => done(/_ALERT_/.test(error.code ?? '')));
  });
}

/**
 * The error for a node that disconnects before its first response, if it uses TLS and the client does not, or vice
 * versa.
 */
export async function detectTlsMismatch(
  node: Node,
  config: ClientConfig,
  environment: ClientEnvironment,
  signal: AbortSignal,
): Promise<PeerError | undefined> {
  const { host, port } = dialAddress(node, config, environment);
  if (!config.securityProtocol.endsWith('SSL')) {
    const isTls = await probeTls({ host, port }, environment.clock, config.setupTimeoutMs, signal);
    return isTls ? wrongProtocolError(node, 'speaks-tls') : undefined;
  }
  const socket = connectTcp({ host, port, signal, ...TRY_ALL_ADDRESSES });
  const open = (receive: (chunk: Buffer) => void) => socket.on('data', receive);
  const connection = new Connection({ node, clientId: PROBE_ID, environment, open });
  const error = await new Promise((resolve) => negotiateVersions(connection, config.setupTimeoutMs, resolve));
  connection.close();
  if (error !== undefined) return undefined;
  const protocol = config.securityProtocol === 'SSL' ? 'PLAINTEXT' : 'SASL_PLAINTEXT';
  const problem = `does not use TLS; it may need security.protocol=${protocol}`;
  return new PeerError(node, problem, 'wrong answer', { reason: 'speaks-plaintext' });
}

/** The error for a node that requires authentication. Only a listener with SASL names its mechanisms. */
export async function detectSaslRequired(
  node: Node,
  config: ClientConfig,
  environment: ClientEnvironment,
  attempt: ConnectAttempt,
): Promise<PeerError | undefined> {
  const connection = await openConnection(node, config, environment, { ...attempt, clientId: PROBE_ID });
  attempt.signal.addEventListener('abort', () => connection.close(), { once: true });
  const response = await connection
    .send(saslHandshakeRequest, saslHandshakeResponse, { mechanism: 'PLAIN' }, { timeoutMs: config.setupTimeoutMs })
    .catch(() => undefined);
  connection.close();
  if (response === undefined || response.errorCode === ErrorCode.ILLEGAL_SASL_STATE) return undefined;
  const settings = `security.protocol=SASL_${config.securityProtocol}, sasl.mechanism=${response.mechanisms.join(' or ')}`;
  const problem = `requires authentication (${settings}, and sasl.jaas.config)`;
  return new PeerError(node, problem, 'wrong answer', { reason: 'needs-login' });
}
