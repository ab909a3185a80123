import { withTimeout } from '../../common/base/async/deadline.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { type Connection, type Node, unresponsivePeerError } from '../../common/network/connection.ts';
import {
  asNonRetriable,
  closedError,
  disconnectError,
  hasReason,
  isRetriable,
  PeerError,
  withReason,
} from '../../common/network/errors.ts';
import { ExponentialBackoff } from '../backoff.ts';
import type { ClientConfig } from '../client-config.ts';
import type { ClientEnvironment, ConnectionEvent } from '../environment.ts';
import { readOnlyGate, readOnlyProfile } from '../read-only.ts';
import {
  type ClusterGuard,
  type ClusterIdentity,
  clusterCheck,
  fetchClusterIdentity,
  reportsClusterId,
} from './cluster-guard.ts';
import {
  isSameAddress,
  type NodeConnectionState,
  newConnectionState,
  type SuspectedCause,
} from './connection-state.ts';
import type { ConnectAttempt } from './open-connection.ts';
import { type KnownNodes, PeerVerifier } from './peer-verifier.ts';
import { connectFailureText, unreachableError } from './reachability-tracker.ts';
import { ThrottleTracker } from './throttle.ts';

/**
 * A broker that does not trust a certificate may disconnect without a TLS alert. A single disconnect can have other
 * causes.
 */
const CERTIFICATE_DISCONNECT_THRESHOLD = 3;
/**
 * A hung broker accepts connections and never responds. After this time, a call that any broker can serve tries another
 * one.
 */
export const SLOW_CONNECTION_MS = 1000;

/** The connections of a client: one per node, opened when first needed, with Kafka's backoff between attempts. */
export class Network {
  /** Sees the responses on all connections that are opened afterwards. */
  onResponse: Connection['onResponse'];
  readonly throttle: ThrottleTracker;
  readonly #guard: ClusterGuard;
  readonly #verifier: PeerVerifier;
  readonly #nodes: KnownNodes;
  readonly #config: ClientConfig;
  readonly #environment: ClientEnvironment;
  readonly #reconnectBackoff: ExponentialBackoff;
  readonly #setupTimeout: ExponentialBackoff;
  readonly #states = new Map<number, NodeConnectionState>();
  /** Running attempts to connect. */
  readonly #attempts = new Set<AbortController>();
  /** The suspected causes that were ruled out. Each is probed once; none is after a node has served the client. */
  readonly #ruledOut = new Set<SuspectedCause>();
  readonly #closing = new AbortController();
  #isClosed = false;

  constructor(config: ClientConfig, environment: ClientEnvironment, guard: ClusterGuard, nodes: KnownNodes) {
    const { random } = environment;
    this.throttle = new ThrottleTracker(environment.clock, config);
    this.#guard = guard;
    this.#verifier = new PeerVerifier(config, environment, guard, nodes);
    this.#nodes = nodes;
    this.#config = config;
    this.#environment = environment;
    this.#reconnectBackoff = new ExponentialBackoff(config.reconnectBackoffMs, config.reconnectBackoffMaxMs, random);
    this.#setupTimeout = new ExponentialBackoff(
      config.setupTimeoutMs,
      config.values.number('socket.connection.setup.timeout.max.ms'),
      random,
    );
  }

  /** The open connection to a node, if there is one. */
  readyConnection(node: Node): Connection | undefined {
    const state = this.#states.get(node.id);
    if (state === undefined || !isSameAddress(state.node, node)) return undefined;
    return this.#connectionUnlessIdle(state);
  }

  /** Closes a connection after `connections.max.idle.ms`, because a load balancer may have dropped it silently. */
  #connectionUnlessIdle(state: NodeConnectionState): Connection | undefined {
    const { connection } = state;
    const { maxIdleMs } = this.#config;
    if (connection === undefined || maxIdleMs < 0 || !connection.hasResponded || connection.idleMs <= maxIdleMs)
      return connection;
    state.connection = undefined;
    state.unresponsiveSinceMs = undefined;
    connection.close();
    return undefined;
  }

  /** Time until the next attempt to connect to the node, in ms; 0 when it can be tried now. */
  backoffMs(node: Node): number {
    const state = this.#states.get(node.id);
    if (state === undefined || state.connection !== undefined) return 0;
    return Math.max(0, state.retryAtMs - this.#environment.clock.monotonicMs());
  }

  /** Closes the connections to all brokers but these. Their requests fail with a retriable error. */
  disconnectOthers(brokers: readonly Node[]): void {
    for (const { node, connection } of this.#states.values())
      if (node.id >= 0 && !brokers.some((broker) => isSameAddress(broker, node))) connection?.close();
  }

  /** True while attempts to connect to the node are being made, and fail or hang. */
  isUnreachable(node: Node): boolean {
    const state = this.#states.get(node.id);
    if (state === undefined || state.connection !== undefined) return false;
    const nowMs = this.#environment.clock.monotonicMs();
    if (state.opening !== undefined) return state.failures > 0 || nowMs > (state.slowFromMs ?? nowMs);
    return state.failures > 1 && nowMs < state.retryAtMs + 2 * this.#config.retryBackoffMaxMs;
  }

  /** True when the last attempt to connect to the node found another broker at its address. */
  isMisrouted(node: Node): boolean {
    return this.backoffMs(node) > 0 && hasReason(this.#states.get(node.id)?.lastError, 'other-broker', 'other-cluster');
  }

  /** True when the node's address last belonged to another cluster, or is unreachable from here. */
  isUnusable(node: Node): boolean {
    if (this.#guard.reachability?.isUnreachable(node) === true) return true;
    const state = this.#states.get(node.id);
    if (state === undefined || state.connection !== undefined || !isSameAddress(state.node, node)) return false;
    return hasReason(state.lastError, 'other-cluster');
  }

  /**
   * Returns the connection to a node and opens it if necessary. Rejects with KafkaError: an authentication failure, or
   * a disconnection, after which the caller should wait for {@link backoffMs}.
   */
  connect(node: Node): Promise<Connection> {
    if (this.#isClosed) return Promise.reject(closedError());
    const state = this.#stateOf(node);
    const connection = this.#connectionUnlessIdle(state);
    if (connection !== undefined) return Promise.resolve(connection);
    state.opening ??= this.#open(state);
    return state.opening;
  }

  /** The node whose open connection has the fewest pending requests; else one that is connecting, or can be tried; else undefined. */
  leastLoaded(nodes: readonly Node[]): Node | undefined {
    let best: Node | undefined;
    let fewest = Number.POSITIVE_INFINITY;
    for (const node of nodes) {
      const count = this.readyConnection(node)?.inFlightCount ?? Number.POSITIVE_INFINITY;
      if (count < fewest) [best, fewest] = [node, count];
    }
    if (best !== undefined) return best;
    const connectableNodes = nodes.filter((node) => this.backoffMs(node) === 0);
    const nowMs = this.#environment.clock.monotonicMs();
    const responsiveNodes = connectableNodes.filter(
      ({ id }) => nowMs < (this.#states.get(id)?.slowFromMs ?? Number.POSITIVE_INFINITY),
    );
    // Calls that start together share one connection.
    const opening = responsiveNodes.find(({ id }) => this.#states.get(id)?.opening !== undefined);
    if (opening !== undefined) return opening;
    const candidates = responsiveNodes.length > 0 ? responsiveNodes : connectableNodes;
    return candidates[this.#environment.random.int(Math.max(candidates.length, 1))];
  }

  /** Assigns the connection of a bootstrap address to the broker that has this address. */
  adoptBootstrapConnection(bootstrap: Node, node: Node): void {
    const from = this.#states.get(bootstrap.id);
    const connection = from?.connection;
    if (from === undefined || connection === undefined || this.#states.get(node.id)?.connection !== undefined) return;
    if (this.#verifier.brokerToVerify(node) !== undefined) return;
    this.#states.delete(bootstrap.id);
    const state: NodeConnectionState = { ...from, node };
    this.#states.set(node.id, state);
    connection.node = node;
    connection.onClose = (error) => this.#handleDisconnect(state, connection, error);
  }

  close(): void {
    if (!this.#isClosed) this.#environment.logger.closed?.();
    this.#isClosed = true;
    this.#closing.abort();
    for (const attempt of this.#attempts) attempt.abort();
    for (const state of this.#states.values()) state.connection?.close(closedError());
    this.#states.clear();
  }

  #stateOf(node: Node): NodeConnectionState {
    const known = this.#states.get(node.id);
    if (known !== undefined) {
      if (isSameAddress(known.node, node)) return known;
      known.connection?.close(disconnectError(`node ${node.id} moved to ${node.host}:${node.port}`));
    }
    const state = newConnectionState(node);
    this.#states.set(node.id, state);
    return state;
  }

  /**
   * The error with which to give up on a node: it sent an invalid response, or it has accepted connections without
   * responding for a whole request timeout (with `isExpired`, for any time). Undefined when a retry makes sense. An
   * unreachable node is retried, because it may be starting.
   */
  fatalErrorOf(node: Node, isExpired: boolean): KafkaError | undefined {
    const state = this.#states.get(node.id);
    if (state === undefined || state.connection !== undefined) return undefined;
    const { unresponsiveSinceMs, lastError, slowFromMs = 0 } = state;
    // An attempt that has only begun says less about the node than the one that failed before it.
    const preferLastError = lastError instanceof PeerError && this.#environment.clock.monotonicMs() < slowFromMs;
    if (isExpired && state.isAccepted) return asNonRetriable(preferLastError ? lastError : unresponsivePeerError(node));
    if (unresponsiveSinceMs === undefined || !(lastError instanceof PeerError)) return undefined;
    // The request timeout of kafka-console-producer is only 1.5 s; a broker may need more time to start.
    const timeoutMs = Math.max(this.#config.requestTimeoutMs, this.#config.setupTimeoutMs);
    const hasWaited = this.#environment.clock.monotonicMs() - unresponsiveSinceMs >= timeoutMs;
    return isExpired || hasWaited || lastError.kind === 'wrong answer' ? asNonRetriable(lastError) : undefined;
  }

  async #open(state: NodeConnectionState): Promise<Connection> {
    const startedMs = this.#environment.clock.monotonicMs();
    const abort = new AbortController();
    this.#attempts.add(abort);
    state.slowFromMs = startedMs + SLOW_CONNECTION_MS;
    this.#emitConnectionEvent(state.node, 'connecting', { setupTimeoutMs: this.#config.setupTimeoutMs });
    const tracker = this.#guard.reachability;
    const isBootstrap = state.node.id < 0;
    const isNew = !isBootstrap && tracker?.hasAccepted(state.node) === false;
    const probe = (): void => void this.probeAddress(state.node);
    const slowTimer = isNew ? this.#environment.clock.schedule(SLOW_CONNECTION_MS, probe, true) : undefined;
    try {
      const setupTimeoutMs = this.#setupTimeout.delayMs(state.failures);
      const onAccepted = (): void => {
        state.isAccepted = true;
        tracker?.onAccepted(state.node, startedMs);
        this.#emitConnectionEvent(state.node, 'accepted');
      };
      const attempt = {
        setupTimeoutMs,
        onAccepted,
        signal: abort.signal,
        clusterId: this.#verifier.clusterIdToSend(state.node),
      };
      if (state.suspectedCause !== undefined)
        await unlessAborted(abort.signal, this.#probeSecurityMismatch(state, state.suspectedCause, attempt));
      const connection = await unlessAborted(abort.signal, this.#openGuarded(state, attempt));
      connection.onResponse = (apiName, request, response) => {
        if (isBootstrap && 'brokers' in response) this.#verifier.recordAdvertised(response as ClusterIdentity);
        this.onResponse?.(apiName, request, response);
      };
      connection.onThrottle = (apiName, timeMs) => this.throttle.record(state.node, apiName, timeMs);
      if (this.#config.kind === 'admin') connection.maxThrottleMs = this.#config.throttledTimeoutMs;
      const profile = readOnlyProfile(this.#config);
      if (profile !== undefined) connection.gate = readOnlyGate(profile, this.#environment);
      state.failures = 0;
      state.connection = connection;
      state.unresponsiveSinceMs ??= startedMs;
      connection.onClose = (error) => this.#handleDisconnect(state, connection, error);
      // With SASL the node has already responded to requests.
      if (connection.hasResponded) this.#emitConnectionEvent(state.node, 'serving');
      else connection.onFirstResponse = () => this.#emitConnectionEvent(state.node, 'serving');
      return connection;
    } catch (failure) {
      const error = state.isAccepted ? failure : await this.#classifyConnectError(state, failure);
      if (hasReason(error, 'other-cluster', 'other-broker')) {
        this.#backOff(state, error);
        throw error.reason === 'other-broker' ? error : this.#fatalIfNoBrokerLeft(state.node, error);
      }
      this.#emitConnectionEvent(state.node, 'failed', { error: error instanceof KafkaError ? error : undefined });
      state.unresponsiveSinceMs = error instanceof PeerError ? (state.unresponsiveSinceMs ?? startedMs) : undefined;
      // With TLS 1.2, a broker that rejects a certificate disconnects before the client's handshake is done.
      const usesTls = this.#config.securityProtocol.endsWith('SSL');
      const agreesOnTls = (usesTls && state.isAccepted) || hasReason(error, 'lost-in-tls');
      if (agreesOnTls && this.#config.usesClientCertificate) {
        state.certificateDisconnects = (state.certificateDisconnects ?? 0) + 1;
        if (state.certificateDisconnects >= CERTIFICATE_DISCONNECT_THRESHOLD)
          this.#suspect(state, 'certificate', error);
      } else if (!agreesOnTls && (state.isAccepted || isHandshakeDisconnect(error))) this.#suspect(state, 'TLS', error);
      this.#backOff(state, error);
      throw error instanceof KafkaError ? error : disconnectError(String(error), error);
    } finally {
      slowTimer?.cancel();
      this.#attempts.delete(abort);
      state.opening = undefined;
      state.slowFromMs = undefined;
      state.isAccepted = false;
    }
  }

  /**
   * Checks whether all advertised addresses are unreachable, not only this broker's. The guard's reachability tracker
   * then has the result.
   */
  async probeAddress(broker: Node): Promise<void> {
    const { bootstrap } = this.#nodes;
    await this.#guard.reachability?.probeAdvertised(broker, {
      bootstrap,
      brokers: [...this.#nodes.metadata.brokers.values()],
      tunnels: this.#config.tunnels,
      setupTimeoutMs: this.#config.setupTimeoutMs,
      signal: this.#closing.signal,
      refetchBrokers: async (address) => {
        const node = bootstrap.find((candidate) => isSameAddress(candidate, address));
        return node && (await fetchClusterIdentity(await this.connect(node), this.#config))?.brokers;
      },
    });
  }

  /**
   * Makes a connection failure non-retriable when waiting cannot help. Kafka's tools keep trying, as scripts expect.
   */
  async #classifyConnectError({ node }: NodeConnectionState, error: unknown): Promise<unknown> {
    const tracker = this.#guard.reachability;
    if (tracker === undefined || this.#isClosed || !(error instanceof KafkaError) || isHandshakeDisconnect(error))
      return error;
    if (node.id < 0) {
      const { bootstrap } = this.#nodes;
      const connectFailureOf = (other: Node) =>
        connectFailureText(other.id === node.id ? error : this.#states.get(other.id)?.lastError);
      if (!tracker.failsOnConnectionRefused || tracker.hasAccepted() || !bootstrap.every(connectFailureOf))
        return error;
      return withReason(
        asNonRetriable(disconnectError(`no broker at ${this.#config.bootstrapServers}`, error)),
        'no-broker',
      );
    }
    if (!isRetriable(error)) return error;
    // For addresses already reported as unresponsive, wait for the rest of the setup timeout.
    const timeoutMs = tracker.isUnreachable(node) ? this.#config.setupTimeoutMs : tracker.probeTimeoutMs;
    await withTimeout(this.#environment.clock, timeoutMs, this.probeAddress(node));
    const { unreachable } = tracker;
    return unreachable?.isFinal === true && this.#environment.usesKafkaMessages !== true
      ? unreachableError(unreachable, node, error)
      : error;
  }

  /** Opens a connection on which no write can reach another cluster. */
  async #openGuarded(state: NodeConnectionState, attempt: ConnectAttempt): Promise<Connection> {
    const [config, guard] = [this.#config, this.#guard];
    const { connection, isVerified } = await this.#verifier.openToBroker(state.node, attempt);
    if (guard.approve !== undefined) return this.#verifier.verifyCluster(connection);
    if (isVerified) return connection;
    if (!config.values.boolean('metadata.cluster.check.enable') || !reportsClusterId(connection, config))
      return connection;
    if (hasReason(state.lastError, 'other-cluster')) return this.#verifier.verifyCluster(connection);
    connection.peerCheck = clusterCheck(connection, config, guard, (clusterId) => {
      const error = this.#verifier.checkClusterId(connection.node, clusterId);
      return error && this.#fatalIfNoBrokerLeft(connection.node, error);
    });
    return connection;
  }

  /** A dead broker whose port was reused may come back, or leave the metadata. Nothing helps when all lead to another cluster. */
  #fatalIfNoBrokerLeft(node: Node, error: KafkaError): KafkaError {
    const brokers = [...this.#nodes.metadata.brokers.values()];
    const all = brokers.length > 0 ? brokers : this.#nodes.bootstrap;
    return all.every((other) => isSameAddress(other, node) || this.isUnusable(other)) ? asNonRetriable(error) : error;
  }

  #handleDisconnect(state: NodeConnectionState, connection: Connection, error: KafkaError): void {
    if (state.connection !== connection) return;
    state.connection = undefined;
    if (connection.hasResponded || hasReason(error, 'other-cluster')) state.unresponsiveSinceMs = undefined;
    else {
      this.#emitConnectionEvent(state.node, 'failed', { error, isBroker: true });
      this.#suspect(state, 'SASL', error);
    }
    this.#backOff(state, error);
  }

  #suspect(state: NodeConnectionState, cause: SuspectedCause, error: unknown): void {
    const isDisconnect = error instanceof PeerError ? error.kind === 'gone' : isHandshakeDisconnect(error);
    if (isDisconnect && state.node.id < 0 && !this.#ruledOut.has(cause)) state.suspectedCause = cause;
  }

  /** Rejects when the listener has another security protocol than the client. */
  async #probeSecurityMismatch(
    state: NodeConnectionState,
    cause: SuspectedCause,
    attempt: ConnectAttempt,
  ): Promise<void> {
    const { detectSaslRequired, detectTlsMismatch } = await import('../diagnostics/listener-probe.ts');
    if (attempt.signal.aborted) return;
    state.suspectedCause = undefined;
    if (cause === 'certificate') {
      const text = 'hangs up after the TLS handshake; it may not trust the certificate of this client';
      throw new PeerError(state.node, text, 'wrong answer', { reason: 'client-certificate-suspected' });
    }
    const [config, environment] = [this.#config, this.#environment];
    const error =
      cause === 'TLS'
        ? await detectTlsMismatch(state.node, config, environment, attempt.signal)
        : await detectSaslRequired(state.node, config, environment, attempt);
    if (error === undefined) this.#ruledOut.add(cause);
    else {
      state.suspectedCause = cause;
      throw error;
    }
  }

  #emitConnectionEvent(
    { id, host, port }: Node,
    state: ConnectionEvent['state'],
    details: Partial<ConnectionEvent> = {},
  ): void {
    if (this.#isClosed) return;
    if (state === 'serving') this.#ruledOut.add('TLS').add('SASL').add('certificate');
    if (state === 'serving' && id < 0) this.#guard.reachability?.onBootstrapServed({ host, port });
    const isTls = this.#config.securityProtocol.endsWith('SSL');
    this.#environment.logger.onConnectionEvent?.({ host, port, isTls, isBootstrap: id < 0, state, ...details });
  }

  #backOff(state: NodeConnectionState, error: unknown): void {
    state.lastError = error instanceof KafkaError ? error : undefined;
    state.retryAtMs = this.#environment.clock.monotonicMs() + this.#reconnectBackoff.delayMs(state.failures);
    state.failures++;
  }
}

/** Resolves like `work`. Rejects at once when `signal` is aborted, because a name lookup cannot be stopped. */
function unlessAborted<T>(signal: AbortSignal, work: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    signal.addEventListener('abort', () => reject(closedError()), { once: true });
    work.then(resolve, reject);
  });
}

function isHandshakeDisconnect(error: unknown): boolean {
  return hasReason(error, 'lost-before-tls', 'lost-in-tls');
}
