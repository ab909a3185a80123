import { type PollOptions, withTimeout } from '../common/base/async/deadline.ts';
import type { Timer } from '../common/base/clock.ts';
import { KafkaError } from '../common/base/kafka-error.ts';
import { silentLogger } from '../common/base/logger.ts';
import type { Connection, Node } from '../common/network/connection.ts';
import {
  closedError,
  hasReason,
  isRetriable,
  isStaleMetadata,
  notServedByControllers,
  PeerError,
  throwIfError,
} from '../common/network/errors.ts';
import type { VersionBounds } from '../common/network/node-versions.ts';
import { metadataRequest, metadataResponse } from '../common/protocol/messages/03-metadata.ts';
import type { Decoded, DecodedFields, Fields, InputFields, MessageSchema } from '../common/protocol/schema.ts';
import { ExponentialBackoff } from './backoff.ts';
import { ClientConfig, type ClientKind } from './client-config.ts';
import type { ConfigDefinitions } from './config-parser.ts';
import { bootstrapNodes } from './connections/bootstrap.ts';
import { ClusterGuard } from './connections/cluster-guard.ts';
import { Network, SLOW_CONNECTION_MS } from './connections/network.ts';
import { isAuthenticationFailure } from './connections/open-connection.ts';
import { type ClientEnvironment, defaultEnvironment } from './environment.ts';
import { ClusterMetadata, FIRST_VERSION_WITH_NULL_TOPICS, metadataBody, warnAboutTopics } from './metadata.ts';
import { readOnlyProfile } from './read-only.ts';
import { ClientTimers } from './timers.ts';
import { type OperationWait, type WaitSubject, WaitTracker } from './waits.ts';

const NODE_ASSIGNMENT_TIMEOUT_PREFIX = 'Timed out waiting for a node assignment. Call: ';

/** The node for a call: any node, the controller (with KRaft any broker forwards the request), or the broker with an id. */
export type NodeChoice = 'any' | 'controller' | number;

/** A call of Kafka's Admin client. It is retried until it succeeds, fails with a permanent error, or times out. */
export interface Call<T> {
  /** Kafka's call name, used in timeout messages. */
  readonly name: string;
  readonly node: NodeChoice;
  /** The timeout for all attempts together. */
  readonly timeoutMs?: number | undefined;
  /** The broker, topic or group that the call depends on; used to diagnose a timeout. */
  readonly subject?: WaitSubject;
  /** True when controllers serve the call, too (`bootstrap.controllers`). */
  readonly servedByControllers?: boolean;
  /** Makes one attempt within `timeoutMs`. A retriable KafkaError leads to another attempt. */
  readonly attempt: (connection: Connection, timeoutMs: number) => Promise<T>;
}

/** A call that consists of one request, for `KafkaClient.request`. */
export interface RequestCall<Q extends Fields, P extends Fields> extends Omit<Call<unknown>, 'attempt'>, VersionBounds {
  readonly request: MessageSchema<Q>;
  readonly response: MessageSchema<P>;
  /** Creates the body for the remaining time and the chosen version. */
  readonly body: (timeoutMs: number, version: number) => InputFields<Q>;
  /** Throws for a response that is a failure. A retriable KafkaError leads to another attempt. */
  readonly check?: (response: DecodedFields<P>) => void;
}

/**
 * A client of a cluster: its configuration, its connections and its metadata. `src/client/admin` has the calls of
 * Kafka's Admin client, as functions with a client as parameter. Producer and fetcher use this class, too.
 */
export class KafkaClient {
  readonly config: ClientConfig;
  readonly environment: ClientEnvironment;
  readonly network: Network;
  readonly metadata = new ClusterMetadata();
  /** Tracks pending calls, so that a timeout can report its cause. */
  readonly waits: WaitTracker;
  readonly #bootstrap: readonly Node[];
  readonly #retryBackoff: ExponentialBackoff;
  readonly #timers: ClientTimers;
  #refreshing: Promise<void> | undefined;
  #forController: KafkaClient | undefined;
  #auxiliary: KafkaClient | undefined;
  #isClosed = false;

  /**
   * @param properties Kafka's property names (`bootstrap.servers`, `security.protocol`, …)
   * @param definitions the settings that only this kind of client has
   * @throws ClientError with the text of Kafka's ConfigException when a setting is invalid or no address resolves
   */
  static async create(
    kind: ClientKind,
    properties: ReadonlyMap<string, string>,
    environment: Partial<ClientEnvironment> = {},
    definitions: ConfigDefinitions = {},
  ): Promise<KafkaClient> {
    const fullEnvironment = { ...defaultEnvironment, ...environment };
    const config = new ClientConfig(kind, properties, definitions);
    fullEnvironment.onSettings?.(properties, kind);
    const setting = config.usesControllers ? 'bootstrap.controllers' : 'bootstrap.servers';
    const { logger, guard } = fullEnvironment;
    const nodes = await bootstrapNodes(config.bootstrapServers, setting, logger, config.tunnels, guard?.reachability);
    return new KafkaClient(config, nodes, fullEnvironment);
  }

  constructor(config: ClientConfig, bootstrap: readonly Node[], environment: ClientEnvironment) {
    this.config = config;
    // Verifies the cluster id of each connection, and lists as `misrouted` the brokers whose address reaches another one.
    const guard = environment.guard ?? new ClusterGuard();
    this.environment = { ...environment, guard };
    this.network = new Network(config, this.environment, guard, { bootstrap, metadata: this.metadata });
    const { onResponse } = environment.logger;
    if (onResponse !== undefined) {
      this.network.onResponse = (apiName, request, response) =>
        onResponse({ client: this, apiName, request, response });
    }
    this.#timers = new ClientTimers(environment.clock);
    this.#bootstrap = bootstrap;
    this.#retryBackoff = new ExponentialBackoff(config.retryBackoffMs, config.retryBackoffMaxMs, environment.random);
    this.waits = new WaitTracker(this);
    environment.onClient?.(this);
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Closes all connections and stops all retries and timers. Running calls fail with {@link closedError}. */
  close(): void {
    this.#isClosed = true;
    this.#forController?.close();
    this.#auxiliary?.close();
    this.network.close();
    this.#timers.close();
  }

  /**
   * A client with the same settings and its own connections, for requests that only the active controller can serve. A
   * broker holds such a request while there is no active controller, which blocks all later requests on the same
   * connection.
   */
  get forController(): KafkaClient {
    this.#forController ??= new KafkaClient(this.config, this.#bootstrap, this.environment);
    if (this.#isClosed) this.#forController.close();
    return this.#forController;
  }

  /**
   * A client that logs nothing and has its own connections, for requests that must not queue behind fetches. It closes
   * with this one.
   */
  get auxiliary(): KafkaClient {
    this.#auxiliary ??= this.createSibling();
    if (this.#isClosed) this.#auxiliary.close();
    return this.#auxiliary;
  }

  /** A new client with the same settings, without logging or the `onClient` hook. The caller closes it. */
  createSibling(bootstrap = this.#bootstrap): KafkaClient {
    const environment = { ...this.environment, logger: silentLogger, onClient: undefined };
    return new KafkaClient(this.config, bootstrap, environment);
  }

  /** The brokers in the metadata, and the bootstrap addresses. */
  get knownNodes(): readonly Node[] {
    return [...this.metadata.brokers.values(), ...this.#bootstrap];
  }

  /** Waits `delayMs`. Rejects when the client is closed. */
  sleep(delayMs: number): Promise<void> {
    return this.#timers.sleep(delayMs);
  }

  /** The settings for `pollUntil` with pauses that reject when the client is closed. */
  pollOptions(timeoutMs: number, pauseMs: PollOptions['pauseMs']): PollOptions {
    return { clock: this.environment.clock, timeoutMs, pauseMs, sleep: (delayMs) => this.sleep(delayMs) };
  }

  /** Calls `run` after `delayMs`, unless the client is closed before. */
  schedule(delayMs: number, run: () => void): Timer {
    return this.#timers.schedule(delayMs, run);
  }

  /** The delay before attempt `attempts` + 1, in ms. */
  retryBackoffMs(attempts: number): number {
    return this.#retryBackoff.delayMs(attempts);
  }

  /**
   * Runs a call like Kafka's Admin client. Rejects with the first error that is not retriable, or with
   * REQUEST_TIMED_OUT (TimeoutException).
   */
  async call<T>(call: Call<T>): Promise<T> {
    if (this.config.usesControllers && call.servedByControllers !== true) throw notServedByControllers();
    return this.waits.track({ ...subjectOf(call.node), ...call.subject }, (wait) => this.#callWithRetries(call, wait));
  }

  async #callWithRetries<T>(call: Call<T>, wait: OperationWait): Promise<T> {
    const { clock } = this.environment;
    const deadline = this.network.throttle.deadline(call.timeoutMs ?? this.config.defaultApiTimeoutMs);
    let lastError: unknown;
    for (let tries = 0; ;) {
      const connection = await this.assignNode(call.node, deadline(), call.name, lastError, wait);
      wait.recordProgress(clock.nowMs());
      try {
        return await call.attempt(connection, this.#attemptTimeoutMs(deadline()));
      } catch (error) {
        lastError = error;
        wait.recordError(error);
        const backoffMs = this.retryBackoffMs(tries++);
        const [nowMs, deadlineMs] = [clock.nowMs(), deadline()];
        const isExpired = nowMs >= deadlineMs || (isRetriable(error) && tries > this.config.retries);
        if (isExpired && error instanceof KafkaError && error.errorName === 'REQUEST_TIMED_OUT') throw error;
        if (isExpired)
          throw this.waits.timeout(
            wait,
            callTimeoutMessage(call.name, deadlineMs, tries, nowMs, nowMs + backoffMs),
            error,
          );
        if (!isRetriable(error) && !isNotController(error) && !this.#canFallBackToBootstrap(call.node, error))
          throw error;
        this.#throwIfBootstrapFailed(false);
        await this.sleep(Math.min(backoffMs, Math.max(0, deadlineMs - nowMs)));
        if (isNotController(error) || isStaleMetadata(error)) await this.#tryRefresh(deadlineMs);
      }
    }
  }

  /**
   * True when the advertised addresses are unreachable or belong to another cluster, but a bootstrap address may serve
   * the call.
   */
  #canFallBackToBootstrap(choice: NodeChoice, error: unknown): boolean {
    const isUsable = (node: Node): boolean => !this.network.isUnusable(node);
    return (
      typeof choice !== 'number' &&
      hasReason(error, 'other-cluster', 'advertised-unreachable') &&
      this.#candidateNodes().some(isUsable)
    );
  }

  #attemptTimeoutMs(deadlineMs: number): number {
    return Math.max(1, Math.min(this.config.requestTimeoutMs, deadlineMs - this.environment.clock.nowMs()));
  }

  /** Sends one request as a call. Without `check`, the caller must check the error codes of the response. */
  request<Q extends Fields, P extends Fields>(call: RequestCall<Q, P>): Promise<DecodedFields<P>> {
    const { request, response, body, minVersion, maxVersion } = call;
    return this.call({
      ...call,
      attempt: async (connection, timeoutMs) => {
        const sendOptions = { timeoutMs, minVersion, maxVersion };
        const decoded = await connection.send(
          request,
          response,
          (version: number) => body(timeoutMs, version),
          sendOptions,
        );
        call.check?.(decoded);
        return decoded;
      },
    });
  }

  /**
   * Connects to a node that may serve a call. Tries until `deadlineMs` (wall time). Rejects with REQUEST_TIMED_OUT, or
   * with an authentication failure.
   * @param lastError the failure of the attempt before, which becomes the cause of a timeout
   */
  async assignNode(
    choice: NodeChoice,
    deadlineMs: number,
    callName: string,
    lastError?: unknown,
    wait?: OperationWait,
  ): Promise<Connection> {
    if (wait === undefined)
      return this.waits.track(subjectOf(choice), (newWait) =>
        this.assignNode(choice, deadlineMs, callName, lastError, newWait),
      );
    const { clock } = this.environment;
    const limitMs = Math.max(deadlineMs, wait.startMs + this.config.throttledTimeoutMs);
    const throttleAdjustedDeadline = this.network.throttle.deadline(deadlineMs - clock.nowMs());
    const deadline = (): number => Math.min(throttleAdjustedDeadline(), limitMs);
    for (;;) {
      if (this.#isClosed) throw closedError();
      const node = await this.#chooseNode(choice, deadline());
      let waitMs = this.config.reconnectBackoffMs;
      if (node !== undefined) {
        waitMs = this.network.backoffMs(node);
        if (waitMs === 0) {
          const connection = await this.#tryConnect(node, deadline(), wait, choice);
          // The connection delays the request until the throttle time has passed.
          if (connection !== undefined && connection.throttleDelayMs <= Math.max(0, limitMs - clock.nowMs()))
            return connection;
          waitMs = connection?.throttleDelayMs ?? (choice === 'any' ? 0 : this.network.backoffMs(node));
        }
      }
      const remainingMs = deadline() - clock.nowMs();
      this.#throwIfBootstrapFailed(remainingMs <= 0);
      if (remainingMs <= 0) throw this.waits.timeout(wait, NODE_ASSIGNMENT_TIMEOUT_PREFIX + callName, lastError);
      await this.sleep(Math.min(Math.max(waitMs, 1), remainingMs));
    }
  }

  /** Throws when no broker is known and every bootstrap address has failed fatally. */
  #throwIfBootstrapFailed(isExpired: boolean): void {
    if (this.metadata.isReady || this.#isClosed) return;
    const errors = this.#bootstrap.map((node) => this.network.fatalErrorOf(node, isExpired));
    if (errors[0] !== undefined && !errors.includes(undefined)) throw errors[0];
  }

  /** Undefined when the attempt has failed, or goes on for longer than the caller should wait. */
  async #tryConnect(
    node: Node,
    deadlineMs: number,
    wait: OperationWait,
    choice: NodeChoice = 'any',
  ): Promise<Connection | undefined> {
    const remainingMs = Math.min(deadlineMs - this.environment.clock.nowMs(), SLOW_CONNECTION_MS);
    try {
      return await withTimeout(this.environment.clock, remainingMs, this.network.connect(node));
    } catch (error) {
      if (this.#canFallBackToBootstrap(choice, error)) return void wait.recordError(error);
      if (isAuthenticationFailure(error) || !isRetriable(error)) throw error;
      if (!(error instanceof PeerError && error.kind === 'wrong answer')) this.#warnAboutBootstrap(node);
      wait.recordError(error);
      return undefined;
    }
  }

  // Kafka's producers and consumers log this after the connection's own warning; its Admin client does not.
  #warnAboutBootstrap(node: Node): void {
    if (this.config.kind === 'admin' || this.metadata.isReady || this.#isClosed) return;
    const text = `Bootstrap broker ${node.host}:${node.port} (id: ${node.id} rack: null isFenced: false) disconnected`;
    this.environment.logger.warn(this.config.logPrefix + text, 'connection-failed');
  }

  async #chooseNode(choice: NodeChoice, deadlineMs: number): Promise<Node | undefined> {
    if (typeof choice === 'number') {
      const known = this.metadata.brokers.get(choice);
      if (known === undefined || this.network.isMisrouted(known)) await this.#tryRefresh(deadlineMs);
      return this.metadata.brokers.get(choice);
    }
    if (this.config.usesControllers && !this.metadata.isReady) await this.#tryRefresh(deadlineMs);
    if (choice === 'controller' || this.config.usesControllers) {
      const controller = this.metadata.brokers.get(this.metadata.controllerId);
      if (controller !== undefined && this.#canTry(controller)) return controller;
    }
    return this.network.leastLoaded(this.#candidateNodes());
  }

  /** The known brokers; the bootstrap addresses when no broker is known or none can be reached (KIP-899). */
  #candidateNodes(): readonly Node[] {
    const brokers = [...this.metadata.brokers.values()];
    const isRebootstrapDisabled =
      brokers.length > 0 && this.config.values.string('metadata.recovery.strategy') === 'none';
    const nodes = isRebootstrapDisabled || brokers.some((node) => this.#canTry(node)) ? brokers : this.#bootstrap;
    const usable = nodes.filter((node) => !this.network.isUnusable(node));
    return usable.some((node) => this.#canTry(node)) ? usable : nodes;
  }

  #canTry(node: Node): boolean {
    return (
      this.network.backoffMs(node) === 0 &&
      !this.network.isUnusable(node) &&
      this.environment.guard?.misrouted.has(node.id) !== true
    );
  }

  /** Refreshes the metadata. Ignores temporary failures, because the next attempt refreshes again. */
  async #tryRefresh(deadlineMs: number): Promise<void> {
    try {
      await this.refreshNodes(deadlineMs);
    } catch (error) {
      if (isAuthenticationFailure(error) || !isRetriable(error)) throw error;
    }
  }

  /** Reads the list of brokers (or controllers) again. Simultaneous calls share one request. */
  async refreshNodes(deadlineMs = this.environment.clock.nowMs() + this.config.defaultApiTimeoutMs): Promise<void> {
    this.#refreshing ??= this.#refresh(deadlineMs).finally(() => {
      this.#refreshing = undefined;
    });
    await this.#refreshing;
  }

  async #refresh(deadlineMs: number): Promise<void> {
    if (this.config.usesControllers) {
      const { describeControllers } = await import('./connections/controllers.ts');
      const connection = await this.waits.track({}, (wait) => this.#anyConnection(deadlineMs, wait));
      return describeControllers(this, connection, this.#attemptTimeoutMs(deadlineMs));
    }
    await this.fetchMetadata([], deadlineMs);
  }

  async #anyConnection(deadlineMs: number, wait: OperationWait): Promise<Connection> {
    for (;;) {
      const nodes = this.#candidateNodes();
      const node = this.network.leastLoaded(nodes);
      const connection = node === undefined ? undefined : await this.#tryConnect(node, deadlineMs, wait);
      if (connection !== undefined) return connection;
      const remainingMs = deadlineMs - this.environment.clock.nowMs();
      this.#throwIfBootstrapFailed(remainingMs <= 0);
      if (remainingMs <= 0) throw this.waits.timeout(wait, `${NODE_ASSIGNMENT_TIMEOUT_PREFIX}fetchMetadata`);
      const backoffMs = Math.min(...nodes.map((candidate) => this.network.backoffMs(candidate)));
      await this.sleep(Math.min(Math.max(backoffMs, 1), remainingMs));
    }
  }

  /**
   * Requests metadata of topics (null = all, [] = only the brokers) from a broker and stores it. Resolves to the
   * response. Rejects with REQUEST_TIMED_OUT when no broker can be reached, or with the error of `send`.
   */
  async fetchMetadata(
    topics: readonly string[] | null,
    deadlineMs: number,
    allowAutoTopicCreation = false,
  ): Promise<Decoded<typeof metadataResponse>> {
    const mayCreate = allowAutoTopicCreation && readOnlyProfile(this.config) === undefined;
    const body = (version: number) => metadataBody(topicsField(topics, version), version, mayCreate);
    const { correlationId, response } = await this.waits.track({}, async (wait) => {
      const connection = await this.#anyConnection(deadlineMs, wait);
      const options = { timeoutMs: this.#attemptTimeoutMs(deadlineMs) };
      const { nextCorrelationId } = connection;
      return {
        correlationId: nextCorrelationId,
        response: await connection.send(metadataRequest, metadataResponse, body, options),
      };
    });
    throwIfError(response.errorCode);
    if (response.brokers.length > 0) this.updateMetadata(response);
    warnAboutTopics(this, response, correlationId);
    return response;
  }

  /** Stores a Metadata response. After the first one the bootstrap connections serve the brokers with the same addresses. */
  updateMetadata(response: Decoded<typeof metadataResponse>): void {
    const isFirst = !this.metadata.isReady;
    this.metadata.update(response);
    if (isFirst) this.adoptBootstrapConnections();
  }

  adoptBootstrapConnections(): void {
    for (const bootstrap of this.#bootstrap) {
      for (const node of this.metadata.brokers.values()) {
        if (node.host === bootstrap.host && node.port === bootstrap.port)
          this.network.adoptBootstrapConnection(bootstrap, node);
      }
    }
  }
}

// Version 0 has no null; its empty list means all topics.
function topicsField(topics: readonly string[] | null, version: number): { name: string }[] | null {
  if (topics === null) return version < FIRST_VERSION_WITH_NULL_TOPICS ? [] : null;
  return topics.map((name) => ({ name }));
}

function isNotController(error: unknown): boolean {
  return error instanceof KafkaError && error.errorName === 'NOT_CONTROLLER';
}

function subjectOf(choice: NodeChoice): WaitSubject {
  return typeof choice === 'number' ? { node: choice } : {};
}

/** The message of Kafka's Admin client for a call that timed out. */
export function callTimeoutMessage(
  name: string,
  deadlineMs: number,
  tries: number,
  nowMs: number,
  nextMs: number,
): string {
  const call = `Call(callName=${name}, deadlineMs=${deadlineMs}, tries=${tries}, nextAllowedTryMs=${nextMs})`;
  return `${call} timed out at ${nowMs} after ${tries} attempt(s)`;
}
