import { KafkaError } from '../../base/kafka-error.ts';
import { within } from '../../base/waiting/deadline.ts';
import { type Connection, type Node, silentPeer } from '../../network/connection.ts';
import {
  closedError,
  disconnectError,
  finalError,
  hasReason,
  isRetriable,
  PeerError,
  withReason,
} from '../../network/errors.ts';
import { ExponentialBackoff } from '../backoff.ts';
import type { ClientConfig } from '../client-config.ts';
import type { ClientEnvironment, NodeNews } from '../environment.ts';
import { readOnlyGate, readOnlyProfile } from '../read-only.ts';
import { cutOffError, failureText } from './address-watch.ts';
import { askCluster, type ClusterAnswer, type ClusterGuard, clusterCheck, tellsCluster } from './cluster-guard.ts';
import { isSamePlace, type Link, newLink, type Suspicion } from './link.ts';
import type { Attempt } from './open-connection.ts';
import { type KnownNodes, PeerVerifier } from './peer-verifier.ts';
import { Throttle } from './throttle.ts';

/**
 * A broker that does not trust a certificate may disconnect without a TLS alert. A single disconnect can have other
 * causes.
 */
const HANG_UPS_FOR_CERTIFICATE = 3;
/**
 * A hung broker accepts connections and never responds. After this time, a call that any broker can serve tries another
 * one.
 */
export const SLOW_CONNECTION_MS = 1000;

/** The connections of a client: one per node, opened when first needed, with Kafka's backoff between attempts. */
export class Network {
  /** Sees the responses on all connections that are opened afterwards. */
  onResponse: Connection['onResponse'];
  readonly throttle: Throttle;
  readonly #guard: ClusterGuard;
  readonly #verifier: PeerVerifier;
  readonly #nodes: KnownNodes;
  readonly #config: ClientConfig;
  readonly #environment: ClientEnvironment;
  readonly #reconnectBackoff: ExponentialBackoff;
  readonly #setupTimeout: ExponentialBackoff;
  readonly #links = new Map<number, Link>();
  /** Running attempts to connect. */
  readonly #attempts = new Set<AbortController>();
  /** The suspected causes that were ruled out. Each is probed once; none is after a node has served the client. */
  readonly #cleared = new Set<Suspicion>();
  readonly #closing = new AbortController();
  #isClosed = false;

  constructor(config: ClientConfig, environment: ClientEnvironment, guard: ClusterGuard, nodes: KnownNodes) {
    const { random } = environment;
    this.throttle = new Throttle(environment.clock, config);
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
  ready(node: Node): Connection | undefined {
    const link = this.#links.get(node.id);
    if (link === undefined || !isSamePlace(link.node, node)) return undefined;
    return this.#usable(link);
  }

  /** Closes a connection after `connections.max.idle.ms`, because a load balancer may have dropped it silently. */
  #usable(link: Link): Connection | undefined {
    const { connection } = link;
    const { maxIdleMs } = this.#config;
    if (connection === undefined || maxIdleMs < 0 || !connection.hasServed || connection.idleMs <= maxIdleMs)
      return connection;
    link.connection = undefined;
    link.uselessSinceMs = undefined;
    connection.close();
    return undefined;
  }

  /** Time until the next attempt to connect to the node, in ms; 0 when it can be tried now. */
  backoffMs(node: Node): number {
    const link = this.#links.get(node.id);
    if (link === undefined || link.connection !== undefined) return 0;
    return Math.max(0, link.retryAtMs - this.#environment.clock.monotonicMs());
  }

  /** Closes the connections to all brokers but these. Their requests fail with a retriable error. */
  disconnectOthers(brokers: readonly Node[]): void {
    for (const { node, connection } of this.#links.values())
      if (node.id >= 0 && !brokers.some((broker) => isSamePlace(broker, node))) connection?.close();
  }

  /** True while attempts to connect to the node are being made, and fail or hang. */
  isUnreachable(node: Node): boolean {
    const link = this.#links.get(node.id);
    if (link === undefined || link.connection !== undefined) return false;
    const nowMs = this.#environment.clock.monotonicMs();
    if (link.opening !== undefined) return link.failures > 0 || nowMs > (link.slowFromMs ?? nowMs);
    return link.failures > 1 && nowMs < link.retryAtMs + 2 * this.#config.retryBackoffMaxMs;
  }

  /** True when the last attempt to connect to the node found another broker at its address. */
  isMisrouted(node: Node): boolean {
    return this.backoffMs(node) > 0 && hasReason(this.#links.get(node.id)?.lastError, 'other-broker', 'other-cluster');
  }

  /** True when the node's address last belonged to another cluster, or is unreachable from here. */
  isForeign(node: Node): boolean {
    if (this.#guard.addresses?.isCutOff(node) === true) return true;
    const link = this.#links.get(node.id);
    if (link === undefined || link.connection !== undefined || !isSamePlace(link.node, node)) return false;
    return hasReason(link.lastError, 'other-cluster');
  }

  /**
   * Returns the connection to a node and opens it if necessary. Rejects with KafkaError: an authentication failure, or
   * a disconnection, after which the caller should wait for {@link backoffMs}.
   */
  connect(node: Node): Promise<Connection> {
    if (this.#isClosed) return Promise.reject(closedError());
    const link = this.#link(node);
    const connection = this.#usable(link);
    if (connection !== undefined) return Promise.resolve(connection);
    link.opening ??= this.#open(link);
    return link.opening;
  }

  /** The node whose open connection has the fewest pending requests; else one that is connecting, or can be tried; else undefined. */
  leastLoaded(nodes: readonly Node[]): Node | undefined {
    let best: Node | undefined;
    let fewest = Number.POSITIVE_INFINITY;
    for (const node of nodes) {
      const count = this.ready(node)?.inFlightCount ?? Number.POSITIVE_INFINITY;
      if (count < fewest) [best, fewest] = [node, count];
    }
    if (best !== undefined) return best;
    const triable = nodes.filter((node) => this.backoffMs(node) === 0);
    const nowMs = this.#environment.clock.monotonicMs();
    const quick = triable.filter(({ id }) => nowMs < (this.#links.get(id)?.slowFromMs ?? Number.POSITIVE_INFINITY));
    // Calls that start together share one connection.
    const opening = quick.find(({ id }) => this.#links.get(id)?.opening !== undefined);
    if (opening !== undefined) return opening;
    const candidates = quick.length > 0 ? quick : triable;
    return candidates[this.#environment.random.int(Math.max(candidates.length, 1))];
  }

  /** Assigns the connection of a bootstrap address to the broker that has this address. */
  adopt(bootstrap: Node, node: Node): void {
    const from = this.#links.get(bootstrap.id);
    const connection = from?.connection;
    if (from === undefined || connection === undefined || this.#links.get(node.id)?.connection !== undefined) return;
    if (this.#verifier.brokerToVerify(node) !== undefined) return;
    this.#links.delete(bootstrap.id);
    const link: Link = { ...from, node };
    this.#links.set(node.id, link);
    connection.node = node;
    connection.onClose = (error) => this.#lost(link, connection, error);
  }

  close(): void {
    if (!this.#isClosed) this.#environment.logger.closed?.();
    this.#isClosed = true;
    this.#closing.abort();
    for (const attempt of this.#attempts) attempt.abort();
    for (const link of this.#links.values()) link.connection?.close(closedError());
    this.#links.clear();
  }

  #link(node: Node): Link {
    const known = this.#links.get(node.id);
    if (known !== undefined) {
      if (isSamePlace(known.node, node)) return known;
      known.connection?.close(disconnectError(`node ${node.id} moved to ${node.host}:${node.port}`));
    }
    const link = newLink(node);
    this.#links.set(node.id, link);
    return link;
  }

  /**
   * The error with which to give up on a node: it sent an invalid response, or it has accepted connections without
   * responding for a whole request timeout (with `isExpired`, for any time). Undefined when a retry makes sense. An
   * unreachable node is retried, because it may be starting.
   */
  hopelessness(node: Node, isOver: boolean): KafkaError | undefined {
    const link = this.#links.get(node.id);
    if (link === undefined || link.connection !== undefined) return undefined;
    const { uselessSinceMs, lastError, slowFromMs = 0 } = link;
    // An attempt that has only begun says less about the node than the one that failed before it.
    const knowsMore = lastError instanceof PeerError && this.#environment.clock.monotonicMs() < slowFromMs;
    if (isOver && link.isAccepted) return finalError(knowsMore ? lastError : silentPeer(node));
    if (uselessSinceMs === undefined || !(lastError instanceof PeerError)) return undefined;
    // The request timeout of kafka-console-producer is only 1.5 s; a broker may need more time to start.
    const patienceMs = Math.max(this.#config.requestTimeoutMs, this.#config.setupTimeoutMs);
    const hasWaited = this.#environment.clock.monotonicMs() - uselessSinceMs >= patienceMs;
    return isOver || hasWaited || lastError.kind === 'wrong answer' ? finalError(lastError) : undefined;
  }

  async #open(link: Link): Promise<Connection> {
    const startedMs = this.#environment.clock.monotonicMs();
    const abort = new AbortController();
    this.#attempts.add(abort);
    link.slowFromMs = startedMs + SLOW_CONNECTION_MS;
    this.#report(link.node, 'connecting', { setupTimeoutMs: this.#config.setupTimeoutMs });
    const watch = this.#guard.addresses;
    const isBootstrap = link.node.id < 0;
    const isNew = !isBootstrap && watch?.hasAccepted(link.node) === false;
    const examine = (): void => void this.examineAddress(link.node);
    const slow = isNew ? this.#environment.clock.schedule(SLOW_CONNECTION_MS, examine, true) : undefined;
    try {
      const setupTimeoutMs = this.#setupTimeout.delayMs(link.failures);
      const onTaken = (): void => {
        link.isAccepted = true;
        watch?.onAccepted(link.node, startedMs);
        this.#report(link.node, 'accepted');
      };
      const attempt = {
        setupTimeoutMs,
        onTaken,
        signal: abort.signal,
        clusterId: this.#verifier.clusterToName(link.node),
      };
      if (link.suspicion !== undefined) await unlessAborted(abort.signal, this.#examine(link, link.suspicion, attempt));
      const connection = await unlessAborted(abort.signal, this.#openGuarded(link, attempt));
      connection.onResponse = (apiName, request, response) => {
        if (isBootstrap && 'brokers' in response) this.#verifier.noteAdvertised(response as ClusterAnswer);
        this.onResponse?.(apiName, request, response);
      };
      connection.onThrottle = (apiName, timeMs) => this.throttle.record(link.node, apiName, timeMs);
      if (this.#config.kind === 'admin') connection.maxThrottleMs = this.#config.throttledTimeoutMs;
      const profile = readOnlyProfile(this.#config);
      if (profile !== undefined) connection.gate = readOnlyGate(profile, this.#environment);
      link.failures = 0;
      link.connection = connection;
      link.uselessSinceMs ??= startedMs;
      connection.onClose = (error) => this.#lost(link, connection, error);
      // With SASL the node has already responded to requests.
      if (connection.hasServed) this.#report(link.node, 'serving');
      else connection.onServed = () => this.#report(link.node, 'serving');
      return connection;
    } catch (failure) {
      const error = link.isAccepted ? failure : await this.#explained(link, failure);
      if (hasReason(error, 'other-cluster', 'other-broker')) {
        this.#backOff(link, error);
        throw error.reason === 'other-broker' ? error : this.#finalIfLast(link.node, error);
      }
      this.#report(link.node, 'failed', { error: error instanceof KafkaError ? error : undefined });
      link.uselessSinceMs = error instanceof PeerError ? (link.uselessSinceMs ?? startedMs) : undefined;
      // With TLS 1.2, a broker that rejects a certificate disconnects before the client's handshake is done.
      const usesTls = this.#config.securityProtocol.endsWith('SSL');
      const agreesOnTls = (usesTls && link.isAccepted) || hasReason(error, 'lost-in-tls');
      if (agreesOnTls && this.#config.showsCertificate) {
        link.hangUps = (link.hangUps ?? 0) + 1;
        if (link.hangUps >= HANG_UPS_FOR_CERTIFICATE) this.#suspect(link, 'certificate', error);
      } else if (!agreesOnTls && (link.isAccepted || isLostHandshake(error))) this.#suspect(link, 'TLS', error);
      this.#backOff(link, error);
      throw error instanceof KafkaError ? error : disconnectError(String(error), error);
    } finally {
      slow?.cancel();
      this.#attempts.delete(abort);
      link.opening = undefined;
      link.slowFromMs = undefined;
      link.isAccepted = false;
    }
  }

  /**
   * Checks whether all advertised addresses are unreachable, not only this broker's. The guard's `addresses` then has
   * the result.
   */
  async examineAddress(broker: Node): Promise<void> {
    const { bootstrap } = this.#nodes;
    await this.#guard.addresses?.examine(broker, {
      bootstrap,
      brokers: [...this.#nodes.metadata.brokers.values()],
      tunnels: this.#config.tunnels,
      setupTimeoutMs: this.#config.setupTimeoutMs,
      signal: this.#closing.signal,
      askAgain: async (address) => {
        const node = bootstrap.find((named) => isSamePlace(named, address));
        return node && (await askCluster(await this.connect(node), this.#config))?.brokers;
      },
    });
  }

  /**
   * Makes a connection failure non-retriable when waiting cannot help. Kafka's tools keep trying, as scripts expect.
   */
  async #explained({ node }: Link, error: unknown): Promise<unknown> {
    const watch = this.#guard.addresses;
    if (watch === undefined || this.#isClosed || !(error instanceof KafkaError) || isLostHandshake(error)) return error;
    if (node.id < 0) {
      const { bootstrap } = this.#nodes;
      const refuses = (other: Node) => failureText(other.id === node.id ? error : this.#links.get(other.id)?.lastError);
      if (!watch.endsOnRefusal || watch.hasAccepted() || !bootstrap.every(refuses)) return error;
      return withReason(
        finalError(disconnectError(`no broker at ${this.#config.bootstrapServers}`, error)),
        'no-broker',
      );
    }
    if (!isRetriable(error)) return error;
    // For addresses already reported as unresponsive, wait for the rest of the setup timeout.
    const patienceMs = watch.isCutOff(node) ? this.#config.setupTimeoutMs : watch.quietMs;
    await within(this.#environment.clock, patienceMs, this.examineAddress(node));
    const { cutOff } = watch;
    return cutOff?.isFinal === true && this.#environment.hasKafkaTexts !== true
      ? cutOffError(cutOff, node, error)
      : error;
  }

  /** Opens a connection on which no write can reach another cluster. */
  async #openGuarded(link: Link, attempt: Attempt): Promise<Connection> {
    const [config, guard] = [this.#config, this.#guard];
    const { connection, isProven } = await this.#verifier.openToBroker(link.node, attempt);
    if (guard.approve !== undefined) return this.#verifier.verified(connection);
    if (isProven) return connection;
    if (!config.values.boolean('metadata.cluster.check.enable') || !tellsCluster(connection, config)) return connection;
    if (hasReason(link.lastError, 'other-cluster')) return this.#verifier.verified(connection);
    connection.peerCheck = clusterCheck(connection, config, guard, (clusterId) => {
      const error = this.#verifier.admit(connection.node, clusterId);
      return error && this.#finalIfLast(connection.node, error);
    });
    return connection;
  }

  /** A dead broker whose port was reused may come back, or leave the metadata. Nothing helps when all lead to another cluster. */
  #finalIfLast(node: Node, error: KafkaError): KafkaError {
    const brokers = [...this.#nodes.metadata.brokers.values()];
    const all = brokers.length > 0 ? brokers : this.#nodes.bootstrap;
    return all.every((other) => isSamePlace(other, node) || this.isForeign(other)) ? finalError(error) : error;
  }

  #lost(link: Link, connection: Connection, error: KafkaError): void {
    if (link.connection !== connection) return;
    link.connection = undefined;
    if (connection.hasServed || hasReason(error, 'other-cluster')) link.uselessSinceMs = undefined;
    else {
      this.#report(link.node, 'failed', { error, isBroker: true });
      this.#suspect(link, 'login', error);
    }
    this.#backOff(link, error);
  }

  #suspect(link: Link, suspicion: Suspicion, error: unknown): void {
    const hasHungUp = error instanceof PeerError ? error.kind === 'gone' : isLostHandshake(error);
    if (hasHungUp && link.node.id < 0 && !this.#cleared.has(suspicion)) link.suspicion = suspicion;
  }

  /** Rejects when the listener has another security protocol than the client. */
  async #examine(link: Link, suspicion: Suspicion, attempt: Attempt): Promise<void> {
    const { missingLogin, tlsMismatch } = await import('../refusals/listener-probe.ts');
    if (attempt.signal.aborted) return;
    link.suspicion = undefined;
    if (suspicion === 'certificate') {
      const text = 'hangs up after the TLS handshake; it may not trust the certificate of this client';
      throw new PeerError(link.node, text, 'wrong answer', { reason: 'client-certificate-suspected' });
    }
    const [config, environment] = [this.#config, this.#environment];
    const error =
      suspicion === 'TLS'
        ? await tlsMismatch(link.node, config, environment, attempt.signal)
        : await missingLogin(link.node, config, environment, attempt);
    if (error === undefined) this.#cleared.add(suspicion);
    else {
      link.suspicion = suspicion;
      throw error;
    }
  }

  #report({ id, host, port }: Node, state: NodeNews['state'], more: Partial<NodeNews> = {}): void {
    if (this.#isClosed) return;
    if (state === 'serving') this.#cleared.add('TLS').add('login').add('certificate');
    if (state === 'serving' && id < 0) this.#guard.addresses?.onBootstrapServed({ host, port });
    const isTls = this.#config.securityProtocol.endsWith('SSL');
    this.#environment.logger.nodeNews?.({ host, port, isTls, isBootstrap: id < 0, state, ...more });
  }

  #backOff(link: Link, error: unknown): void {
    link.lastError = error instanceof KafkaError ? error : undefined;
    link.retryAtMs = this.#environment.clock.monotonicMs() + this.#reconnectBackoff.delayMs(link.failures);
    link.failures++;
  }
}

/** Resolves like `work`. Rejects at once when `signal` is aborted, because a name lookup cannot be stopped. */
function unlessAborted<T>(signal: AbortSignal, work: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    signal.addEventListener('abort', () => reject(closedError()), { once: true });
    work.then(resolve, reject);
  });
}

function isLostHandshake(error: unknown): boolean {
  return hasReason(error, 'lost-before-tls', 'lost-in-tls');
}
