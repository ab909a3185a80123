import { connect as connectTcp, isIP, type OnReadOpts, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { Connection, type Node } from '../../common/network/connection.ts';
import { KEEP_ALIVE, sharedReadBuffer } from '../../common/network/connector.ts';
import { closedError, disconnectError, isRetriable } from '../../common/network/errors.ts';
import { reusingAllocator } from '../../common/network/frame-splitter.ts';
import { negotiateVersions } from '../../common/network/negotiation.ts';
import { Pacer, stallsOnBufferedRequests } from '../../common/network/pacer.ts';
import { withSha1Retry } from '../../common/network/tls/sha1-retry.ts';
import { serverNameOf, tunnelTo } from '../../common/network/tunnels.ts';
import type { ClientConfig } from '../client-config.ts';
import type { ClientEnvironment, NodeAddress } from '../environment.ts';
import { ApiVersionsCache, fallbackVersion } from './api-versions-cache.ts';
import { addressText, resolveHost } from './bootstrap.ts';
import { CONNECTION_REFUSED, connectFailureText } from './reachability-tracker.ts';

/** True for a failure that a retry cannot fix: a wrong password, an unknown certificate, a mechanism that is not enabled. */
export function isAuthenticationFailure(error: unknown): error is KafkaError {
  return error instanceof KafkaError && AUTHENTICATION_FAILURES.has(error.errorName);
}

const AUTHENTICATION_FAILURES = new Set([
  'SASL_AUTHENTICATION_FAILED',
  'UNSUPPORTED_SASL_MECHANISM',
  'ILLEGAL_SASL_STATE',
]);

/** Many networks drop IPv6 packets silently. That must not hold up the next attempt at a broker that is restarting. */
const FALLBACK_TIMEOUT_MS = 1000;

/**
 * The minimum timeout for a new version of ApiVersions before SASL. The fallback to version 0 gets the whole request
 * timeout.
 */
const NEW_VERSION_TIMEOUT_MS = 1500;
const SETUP_TIME_MULTIPLIER = 3;

/** The address at which a node is reached from here. Every socket of a client is opened to it. */
export function dialAddress(node: NodeAddress, config: ClientConfig, environment: ClientEnvironment): NodeAddress {
  return tunnelTo(config.tunnels, node) ?? environment.addressOf?.(node) ?? node;
}

/** One attempt to connect to a node. */
export interface ConnectAttempt {
  readonly setupTimeoutMs: number;
  /** Aborts the attempt. */
  readonly signal: AbortSignal;
  /** Called when the node has accepted the connection. */
  readonly onAccepted: () => void;
  /** The cluster to which the node must belong. */
  readonly clusterId?: string | undefined;
  /** Replaces the configured `client.id`. */
  readonly clientId?: string;
}

/**
 * Connects to a node with TCP, TLS and SASL as configured, and asks for its API versions. Tries all addresses of the
 * host (KIP-602). Logs like Kafka's clients. Rejects with KafkaError (an authentication failure or a disconnection).
 */
export async function openConnection(
  node: Node,
  config: ClientConfig,
  environment: ClientEnvironment,
  attempt: ConnectAttempt,
  olderVersion?: number,
): Promise<Connection> {
  const startedMs = environment.clock.monotonicMs();
  const versionCache = environment.guard?.versions ?? new ApiVersionsCache();
  const { host, reusesMemory, pool } = environment;
  let onBytes = (_chunk: Buffer): void => {};
  const isInProcessBroker = host !== undefined && (node.id < 0 || node.id === host.nodeId);
  const opened = isInProcessBroker
    ? { socket: host.connect(), address: 'this broker' }
    : await connectToAny(node, config, environment, attempt, (chunk) => onBytes(chunk));
  const clientSaslConfig = config.securityProtocol.startsWith('SASL') ? config.values : undefined;
  const saslConfig = isInProcessBroker ? undefined : (host?.connectOptions.saslConfig ?? clientSaslConfig);
  // Check after connecting, so that another process cannot take the port in between.
  const rejection =
    saslConfig === undefined ? undefined : environment.guard?.checkPortOwner(tunnelTo(config.tunnels, node) ?? node);
  if (rejection !== undefined) {
    opened.socket.on('error', () => {}).destroy();
    throw rejection;
  }
  attempt.onAccepted();
  const connection = new Connection({
    node,
    clientId: attempt.clientId ?? config.clientId,
    environment,
    open(receive) {
      onBytes = receive;
      return opened.socket.on('data', receive);
    },
    ...(pool && { allocate: pool.allocate, alwaysCopy: true }),
    ...(reusesMemory && { allocate: reusingAllocator() }),
  });
  const version = olderVersion ?? versionCache.initialVersionFor(node);
  const mayFallBack = !isInProcessBroker && version > 0 && versionCache.isUnknown(node);
  const newVersionTimeoutMs =
    NEW_VERSION_TIMEOUT_MS + SETUP_TIME_MULTIPLIER * (environment.clock.monotonicMs() - startedMs);
  const timeoutMs = Math.min(
    config.requestTimeoutMs,
    mayFallBack && saslConfig ? newVersionTimeoutMs : Number.POSITIVE_INFINITY,
  );
  const negotiationError = await new Promise<KafkaError | undefined>((resolve) =>
    negotiateVersions(connection, timeoutMs, resolve, attempt.clusterId, version),
  );
  const fallback = mayFallBack ? fallbackVersion(version, negotiationError, saslConfig !== undefined) : undefined;
  if (
    fallback !== undefined &&
    !attempt.signal.aborted &&
    (await tlsFailureIn(negotiationError, config)) === undefined
  ) {
    connection.close();
    return openConnection(node, config, environment, attempt, fallback);
  }
  try {
    if (negotiationError !== undefined) throw negotiationError;
    versionCache.record(node, connection.versions.requestVersion);
    if (saslConfig !== undefined) {
      const { authenticate } = await import('../../common/network/sasl/sasl.ts');
      await authenticate(connection, saslConfig, config.requestTimeoutMs, environment);
    }
  } catch (error) {
    if (attempt.signal.aborted) connection.close(closedError());
    let failure = error instanceof KafkaError ? error : disconnectError(String(error), error);
    failure = (await tlsFailureIn(failure, config)) ?? failure;
    if (attempt.signal.aborted) throw failure;
    if (isAuthenticationFailure(failure)) logFailedAuthentication(node, opened.address, failure, config, environment);
    else if (config.securityProtocol !== 'PLAINTEXT') warnOfTermination(node, opened.address, config, environment);
    connection.close(failure);
    throw failure;
  }
  if (config.securityProtocol.endsWith('SSL') && stallsOnBufferedRequests(connection.versions))
    connection.pacer = new Pacer(environment.clock);
  return connection;
}

/** With TLS 1.3, a broker rejects the client's certificate only after the handshake. */
async function tlsFailureIn(error: KafkaError | undefined, config: ClientConfig): Promise<KafkaError | undefined> {
  if (error === undefined || !config.securityProtocol.endsWith('SSL')) return undefined;
  return (await import('../../common/network/tls/handshake.ts')).lateHandshakeError(error);
}

function logFailedAuthentication(
  node: Node,
  address: string,
  failure: KafkaError,
  config: ClientConfig,
  environment: ClientEnvironment,
): void {
  environment.logger.error(
    `${config.logPrefix}Connection to node ${node.id} (${address}) failed authentication due to: ${failure.message}`,
    undefined,
    'connection-failed',
  );
}

function warnOfTermination(node: Node, address: string, config: ClientConfig, environment: ClientEnvironment): void {
  environment.logger.warn(
    `${config.logPrefix}Connection to node ${node.id} (${address}) terminated during authentication. This may happen due to any of the following reasons: (1) Firewall blocking Kafka TLS traffic (eg it may only allow HTTPS traffic), (2) Transient network issue.`,
    'connection-failed',
  );
}

interface OpenedSocket {
  readonly socket: Duplex;
  /** The address as Java prints it. */
  readonly address: string;
}

async function connectToAny(
  node: Node,
  config: ClientConfig,
  environment: ClientEnvironment,
  { signal, setupTimeoutMs }: ConnectAttempt,
  receive: (chunk: Buffer) => void,
): Promise<OpenedSocket> {
  const { host: name, port } = dialAddress(node, config, environment);
  if (environment.connector !== undefined) return { socket: environment.connector(name, port), address: name };
  const addresses = await resolve(name, environment);
  let lastError: KafkaError = disconnectError(`${name} has no address`);
  const withTls = environment.host?.connectOptions.withTls;
  const isPlain = withTls === undefined && !config.securityProtocol.endsWith('SSL');
  const readOptions = isPlain && (environment.reusesMemory || environment.pool) ? sharedReadBuffer(receive) : {};
  const unreachable: string[] = [];
  for (const host of addresses) {
    // Java's clients try only one address family. The other one is a fallback here, and is not reported when it is unreachable.
    const isFallback = isIP(host) !== isIP(addresses[0] ?? host);
    if (isFallback && unreachable.length === 0) break;
    const isRefused = isFallback && connectFailureText(lastError) === CONNECTION_REFUSED;
    const timeoutMs = isRefused ? Math.min(setupTimeoutMs, FALLBACK_TIMEOUT_MS) : setupTimeoutMs;
    const address = addressText(name, host, port);
    let socket: Socket | undefined;
    const open = async (): Promise<OpenedSocket> => {
      socket = await connectTo({ host, port, signal, ...readOptions }, config, environment, timeoutMs);
      const connected = socket;
      if (withTls !== undefined) return { socket: withTls(() => connected)(node.host, port), address };
      if (isPlain) return { socket, address };
      const { startTls } = await import('../../common/network/tls/handshake.ts');
      const serverName = node.id < 0 ? serverNameOf(config.tunnels, node) : node.host;
      const secure = await startTls(socket, serverName, config.values, setupTimeoutMs, environment.clock);
      if (config.usesClientCertificate) config.clientCertificate ??= secure.getX509Certificate();
      return { socket: secure, address };
    };
    try {
      return await withSha1Retry(open);
    } catch (error) {
      if (signal.aborted) throw closedError();
      if (isAuthenticationFailure(error)) logFailedAuthentication(node, address, error, config, environment);
      if (!(error instanceof KafkaError) || !isRetriable(error)) throw error;
      if (isFallback && socket === undefined) continue;
      lastError = error;
      if (socket !== undefined) warnOfTermination(node, address, config, environment);
      else unreachable.push(address);
    }
  }
  environment.guard?.reachability?.evictLookup(name);
  for (const address of unreachable) {
    environment.logger.warn(
      `${config.logPrefix}Connection to node ${node.id} (${address}) could not be established. Node may not be available.`,
      'connection-failed',
    );
  }
  throw lastError;
}

async function resolve(host: string, { guard }: ClientEnvironment): Promise<string[]> {
  try {
    return await (guard?.reachability?.resolve(host) ?? resolveHost(host));
  } catch (error) {
    throw disconnectError(`${host} does not resolve`, error);
  }
}

function connectTo(
  address: { readonly host: string; readonly port: number; readonly signal: AbortSignal; readonly onread?: OnReadOpts },
  config: ClientConfig,
  environment: ClientEnvironment,
  setupTimeoutMs: number,
): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const socket = connectTcp({ ...address, noDelay: true, ...KEEP_ALIVE });
    if (environment.isInBackground === true) socket.unref();
    const fail = (error: Error): void => {
      timer.cancel();
      socket.destroy();
      reject(disconnectError(`${address.host}:${address.port} cannot be reached: ${error.message}`, error));
    };
    const timer = environment.clock.schedule(setupTimeoutMs, () => {
      const text = `Disconnecting from node due to socket connection setup timeout. The timeout value is ${setupTimeoutMs} ms.`;
      environment.logger.info(`${config.logPrefix}${text}`);
      fail(new Error(`no connection within ${setupTimeoutMs} ms`));
    });
    socket.once('error', fail);
    socket.once('connect', () => {
      timer.cancel();
      socket.removeListener('error', fail);
      resolve(socket);
    });
  });
}
