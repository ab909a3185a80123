import type { Callback } from '../../../common/base/callback.ts';
import type { Clock } from '../../../common/base/clock.ts';
import { messageOf } from '../../../common/base/errors.ts';
import { isolateListener } from '../../../common/base/isolate-listener.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { Logger } from '../../../common/base/logger.ts';
import { CONTAINER_LISTENER } from '../../../common/configs/container-listener.ts';
import type { KafkaPrincipal } from '../../../common/security/principal.ts';
import { ClientQuotas } from '../../../common/security/quotas/client-quotas.ts';
import { type QuotaWindows, SampledRate } from '../../../common/security/quotas/rates.ts';
import type { HttpCredentials } from '../../../common/security/sasl/mechanism.ts';
import type { BrokerConfig } from '../../metadata/configs/broker-config.ts';
import { AcceptThrottle } from './accept-throttle.ts';
import type { ProblemListener } from './client-problems.ts';
import type { FrameHandler, ServerConnection } from './connection.ts';
import type { ConnectionInfo, ListenerType, ResponseSink } from './connection-info.ts';
import type { HttpAcceptorFunction } from './http-stream.ts';
import { type ConnectionLimits, ConnectionQuotas, Listener } from './listener.ts';
import type { ListenerConfig } from './listener-config.ts';
import { checkCredentials, type ListenerSasl } from './listener-sasl.ts';
import { NetworkMemory } from './network-memory.ts';
import { RequestScheduler } from './request-scheduler.ts';
import type { AcceptedStream, ListenFunction } from './tcp-server.ts';
import type { TlsAcceptor } from './tls-acceptor.ts';

// Kafka has no limit for queued.max.request.bytes by default; the size of its heap is the limit. Node.js needs one.
const DEFAULT_MEMORY_BYTES = 512 * 1024 * 1024;

/**
 * The bytes that all connections together may hold. The largest request must fit in beside others. Kafka also lets one
 * such request exceed its limit.
 */
function networkMemoryBytes(config: BrokerConfig): number {
  const configured = config.number('queued.max.request.bytes');
  const bytes = configured > 0 ? configured : DEFAULT_MEMORY_BYTES;
  return Math.max(bytes, config.number('socket.request.max.bytes') * 1.25);
}

function connectionLimits(config: BrokerConfig): ConnectionLimits {
  const overrides = new Map<string, number>();
  for (const part of (config.stringOrNull('max.connections.per.ip.overrides') ?? '').split(',')) {
    const at = part.lastIndexOf(':');
    if (at > 0) overrides.set(part.slice(0, at).trim(), Number(part.slice(at + 1)));
  }
  return {
    maxRequestBytes: config.number('socket.request.max.bytes'),
    maxConnections: config.number('max.connections'),
    maxConnectionsPerIp: config.number('max.connections.per.ip'),
    maxConnectionsPerIpOverrides: overrides,
    maxIdleMs: config.number('connections.max.idle.ms'),
    backlog: config.number('socket.listen.backlog.size'),
  };
}

function quotaWindows(config: BrokerConfig): [clients: QuotaWindows, controller: QuotaWindows] {
  const windows = (count: string, seconds: string) => ({
    count: config.number(count),
    sizeMs: config.number(seconds) * 1000,
  });
  return [
    windows('quota.window.num', 'quota.window.size.seconds'),
    windows('controller.quota.window.num', 'controller.quota.window.size.seconds'),
  ];
}

export interface ListenersOptions {
  readonly listeners: readonly ListenerConfig[];
  readonly interBrokerListenerName: string;
  /** The settings of all SASL listeners, by name. */
  readonly saslByListener: ReadonlyMap<string, ListenerSasl>;
  readonly listen: ListenFunction;
  /** True to respond to ZooKeeper's four-letter health checks. */
  readonly servesFourLetterCommands?: boolean | undefined;
  /** The acceptors of the TLS listeners, by listener name. */
  readonly tlsAcceptors?: ReadonlyMap<string, TlsAcceptor> | undefined;
  readonly config: BrokerConfig;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Called before a request is handled. The returned function gets the chunks of the response before they are sent, or
 * undefined when there is no response. All buffers are borrowed: copy them to keep them, and do not modify them.
 * `disconnectReason` is set when the connection is closed instead.
 */
export type RequestObserver = (
  frame: Buffer,
  connection: ConnectionInfo,
) => (response: readonly Uint8Array[] | undefined, disconnectReason?: string) => void;

/** The part of the diagnostics listener that gets the events of connections. */
export interface ConnectionListener extends ProblemListener {
  onConnectionClosed(connection: ConnectionInfo): void;
}

/** All listeners of a node. */
export class Listeners {
  readonly #options: ListenersOptions;
  readonly #quotas: Readonly<Record<ListenerType, ConnectionQuotas>>;
  readonly #listeners: readonly Listener[];
  readonly memory: NetworkMemory;
  readonly scheduler: RequestScheduler;
  /** Set before {@link open}. */
  diagnostics: ConnectionListener | undefined;
  onConnectionClosed: ((info: ConnectionInfo) => void) | undefined;
  readonly clientQuotas: ClientQuotas;
  /** The limits on the rate of new connections, by the name of the listener. */
  readonly acceptThrottles = new Map<string, AcceptThrottle>();
  /** Handles the requests; set before {@link open}. */
  handleFrame: FrameHandler = () => {
    throw new KafkaError('BROKER_NOT_AVAILABLE', 'this node is not open yet');
  };
  /** Serves the HTTP clients of the broker listeners; undefined = they are disconnected. */
  httpAcceptor: HttpAcceptorFunction | undefined;
  readonly #observers = new Set<RequestObserver>();
  /** Runs a call of an observer, and never throws. */
  readonly #observeRequest: (call: () => void) => void;
  #stopObserving = (): void => {};

  constructor(options: ListenersOptions) {
    this.#options = options;
    const { listen, config, clock, logger } = options;
    const limits = connectionLimits(config);
    this.#quotas = { broker: new ConnectionQuotas(limits), controller: new ConnectionQuotas(limits) };
    const memory = new NetworkMemory(networkMemoryBytes(config), clock);
    const scheduler = new RequestScheduler(clock);
    this.memory = memory;
    this.scheduler = scheduler;
    const problems: ProblemListener = {
      onClientProblem: (report) => this.diagnostics?.onClientProblem(report),
      onRemovedFeature: (...report) => this.diagnostics?.onRemovedFeature(...report),
    };
    this.#observeRequest = isolateListener(logger, { observeRequest: (call: () => void) => call() }).observeRequest;
    const handleFrame: FrameHandler = (frame, connection, sink, channel) =>
      this.handleFrame(frame, connection, sink, channel);
    const clientQuotas = new ClientQuotas(...quotaWindows(config));
    this.clientQuotas = clientQuotas;
    const rates = { broker: new SampledRate(clientQuotas.windows), controller: new SampledRate(clientQuotas.windows) };
    const hasClientListener =
      options.listeners.filter(({ type, name }) => type === 'broker' && name !== CONTAINER_LISTENER).length > 1;
    this.#listeners = options.listeners.map((info) => {
      const isInterBrokerOnly = hasClientListener && info.name === options.interBrokerListenerName;
      const shared = {
        onConnectionClosed: (info: ConnectionInfo) => {
          this.diagnostics?.onConnectionClosed(info);
          this.onConnectionClosed?.(info);
        },
        listen,
        quotas: this.#quotas[info.type],
        memory,
        scheduler,
        problems,
        handleFrame,
        clock,
        logger,
      };
      const httpAcceptor = () => (info.type === 'broker' ? this.httpAcceptor : undefined);
      const tlsAcceptor = options.tlsAcceptors?.get(info.name);
      const nodeRate = isInterBrokerOnly ? undefined : rates[info.type];
      const throttle = new AcceptThrottle({
        listenerName: info.name,
        nodeRate,
        clientQuotas,
        config,
        problems,
        clock,
        logger,
      });
      this.acceptThrottles.set(info.name, throttle);
      const sasl = options.saslByListener.get(info.name);
      return new Listener({
        info,
        port: info.port,
        throttle,
        isInterBrokerOnly,
        httpAcceptor,
        servesFourLetterCommands: options.servesFourLetterCommands,
        tlsAcceptor,
        sasl,
        ...shared,
      });
    });
  }

  /** Binds all ports. Closes them again when one fails. */
  async bind(): Promise<void> {
    try {
      for (const listener of this.#listeners) await listener.bind(this.#listeners);
    } catch (error) {
      await this.close(0);
      throw error;
    }
  }

  /** The open connections of clients and other brokers. */
  *connections(): Generator<ServerConnection> {
    for (const { connections } of this.#listenersOf('broker')) yield* connections;
  }

  /**
   * Passes all requests and responses to an observer, until the returned function is called. There is no overhead
   * without an observer.
   */
  observe(observer: RequestObserver): () => void {
    if (this.#observers.size === 0) {
      const handle = this.handleFrame;
      this.handleFrame = (frame, connection, sink, channel) => {
        const { observed, report } = this.#wrapSink(frame, connection, sink);
        try {
          handle(frame, connection, observed, channel);
        } catch (error) {
          report(undefined, messageOf(error));
          throw error;
        }
      };
      this.#stopObserving = () => {
        this.handleFrame = handle;
      };
    }
    this.#observers.add(observer);
    return () => {
      if (this.#observers.delete(observer) && this.#observers.size === 0) this.#stopObserving();
    };
  }

  #wrapSink(frame: Buffer, connection: ConnectionInfo, sink: ResponseSink) {
    const callbacks: ReturnType<RequestObserver>[] = [];
    for (const observer of this.#observers) this.#observeRequest(() => callbacks.push(observer(frame, connection)));
    const report = (response: readonly Uint8Array[] | undefined, disconnectReason?: string): void => {
      for (const onResponse of callbacks) this.#observeRequest(() => onResponse(response, disconnectReason));
    };
    const observed: ResponseSink = {
      send: (chunks) => {
        report(chunks);
        sink.send(chunks);
      },
      noResponse: () => {
        report(undefined);
        sink.noResponse();
      },
      disconnect: (reason) => {
        report(undefined, reason);
        sink.disconnect(reason);
      },
    };
    return { observed, report };
  }

  /**
   * Checks the credentials of an HTTP client with the mechanisms of a listener: a password with PLAIN and SCRAM, a token with
   * OAUTHBEARER. `done` may be called at once. Error: SASL_AUTHENTICATION_FAILED, also on a listener without authentication.
   */
  checkCredentials(listenerName: string, credentials: HttpCredentials, done: Callback<KafkaPrincipal>): void {
    checkCredentials(this.#options.saslByListener.get(listenerName), credentials, this.#options.clock, done);
  }

  /** See {@link Listener.acceptHttp}. */
  acceptHttp(listenerName: string, socket: AcceptedStream): void {
    this.#listeners.find(({ info }) => info.name === listenerName)?.acceptHttp(socket);
  }

  open(type: ListenerType): void {
    for (const listener of this.#listeners) if (listener.info.type === type) listener.open();
  }

  portOf(listenerName: string): number {
    return this.#listeners.find(({ info }) => info.name === listenerName)?.port ?? 0;
  }

  /** Applies the current connection limits, which may change at run time. */
  updateLimits(): void {
    const limits = connectionLimits(this.#options.config);
    for (const quotas of Object.values(this.#quotas)) quotas.limits = limits;
  }

  /** Accepts no more connections, on the listeners of one type or on all. */
  stopAccepting(type?: ListenerType): void {
    for (const listener of this.#listenersOf(type)) listener.stopAccepting();
  }

  async close(graceMs?: number, type?: ListenerType): Promise<void> {
    await Promise.all(this.#listenersOf(type).map((listener) => listener.close(graceMs)));
  }

  #listenersOf(type: ListenerType | undefined): Listener[] {
    return this.#listeners.filter(({ info }) => type === undefined || info.type === type);
  }
}
