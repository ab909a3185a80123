import { scheduleWhileAwake } from '../../../common/base/async/awake-timer.ts';
import type { Clock, Timer } from '../../../common/base/clock.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { Logger } from '../../../common/base/logger.ts';
import { tagWithSettings } from '../../../common/base/setting-origins.ts';
import { bindFailureReason } from '../../../common/base/system/listen.ts';
import { pluralize } from '../../../common/base/text/counts.ts';
import { ANONYMOUS } from '../../../common/security/principal.ts';
import { SaslServerAuthenticator } from '../../../common/security/sasl/server-authenticator.ts';
import type { AcceptThrottle } from './accept-throttle.ts';
import type { ProblemListener } from './client-problems.ts';
import { type FrameHandler, ServerConnection } from './connection.ts';
import type { ConnectionInfo, ListenerInfo } from './connection-info.ts';
import { fourLetterResponse } from './four-letter-commands.ts';
import type { HttpAcceptorFunction } from './http-stream.ts';
import type { ListenerSasl } from './listener-sasl.ts';
import type { NetworkMemory } from './network-memory.ts';
import type { RequestScheduler } from './request-scheduler.ts';
import { SaslGuard } from './sasl-guard.ts';
import type { AcceptedStream, ListenFunction, ListeningServer } from './tcp-server.ts';
import type { TlsAcceptor } from './tls-acceptor.ts';

/** The limits that all listeners of one type share. */
export interface ConnectionLimits {
  /** `socket.request.max.bytes`. */
  readonly maxRequestBytes: number;
  /** `max.connections`. */
  readonly maxConnections: number;
  /** `max.connections.per.ip`. */
  readonly maxConnectionsPerIp: number;
  /** `max.connections.per.ip.overrides`: limits by address or host name. */
  readonly maxConnectionsPerIpOverrides: ReadonlyMap<string, number>;
  /** `connections.max.idle.ms`; -1 = never. */
  readonly maxIdleMs: number;
  /** `socket.listen.backlog.size`. */
  readonly backlog: number;
}

/**
 * Counts the connections of all listeners of one type. Each type has its own limit, so that clients cannot use up the
 * connections that brokers need to reach a controller. Kafka's rules apply: a connection above `max.connections` waits
 * until another one closes, and a connection above `max.connections.per.ip` is refused.
 */
export class ConnectionQuotas {
  #limits: ConnectionLimits;
  readonly #byAddress = new Map<string, number>();
  readonly #waiting: (() => void)[] = [];
  #total = 0;

  constructor(limits: ConnectionLimits) {
    this.#limits = limits;
  }

  get limits(): ConnectionLimits {
    return this.#limits;
  }

  set limits(limits: ConnectionLimits) {
    this.#limits = limits;
    this.#admitWaiting();
  }

  get isFull(): boolean {
    return this.#total >= this.#limits.maxConnections;
  }

  /**
   * Calls `accept` once a connection slot is free. Returns the number of waiting connections, or 0 when too many wait
   * already.
   */
  wait(accept: () => void): number {
    return this.#waiting.length < this.#limits.backlog ? this.#waiting.push(accept) : 0;
  }

  /** Wakes all waiting connections; one that finds no free slot has to wait again. */
  wakeAll(): void {
    for (const accept of this.#waiting.splice(0)) accept();
  }

  #admitWaiting(): void {
    while (!this.isFull) {
      const accept = this.#waiting.shift();
      if (accept === undefined) return;
      accept();
    }
  }

  /** Counts a new connection. Returns the reason when its address has too many connections. */
  admit(address: string): string | undefined {
    const addressCount = this.#byAddress.get(address) ?? 0;
    const { maxConnectionsPerIp, maxConnectionsPerIpOverrides } = this.#limits;
    const perIp = maxConnectionsPerIpOverrides.get(address) ?? maxConnectionsPerIp;
    if (addressCount >= perIp)
      return `${address} has ${pluralize(perIp, 'connection', String)}, as many as max.connections.per.ip allows`;
    this.#byAddress.set(address, addressCount + 1);
    this.#total++;
    return undefined;
  }

  release(address: string): void {
    const addressCount = (this.#byAddress.get(address) ?? 1) - 1;
    if (addressCount === 0) this.#byAddress.delete(address);
    else this.#byAddress.set(address, addressCount);
    this.#total--;
    this.#admitWaiting();
  }
}

export interface ListenerOptions {
  readonly info: ListenerInfo;
  /** The port to listen on; 0 takes a free one. */
  readonly port: number;
  readonly listen: ListenFunction;
  readonly quotas: ConnectionQuotas;
  /** Set when clients have to authenticate. */
  readonly sasl?: ListenerSasl | undefined;
  /** Limits the rate of new connections; without it, there is no limit. */
  readonly throttle?: AcceptThrottle;
  /** True when only other brokers use this listener; its connections are exempt from `max.connections`. */
  readonly isInterBrokerOnly?: boolean;
  readonly memory: NetworkMemory;
  readonly scheduler: RequestScheduler;
  readonly handleFrame: FrameHandler;
  readonly httpAcceptor: () => HttpAcceptorFunction | undefined;
  /** True to respond to ZooKeeper's four-letter health checks. */
  readonly servesFourLetterCommands?: boolean | undefined;
  readonly problems: ProblemListener;
  readonly onConnectionClosed?: (info: ConnectionInfo) => void;
  /** Set when the listener speaks TLS. */
  readonly tlsAcceptor?: TlsAcceptor | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** The minimum interval between scans for idle connections, unless `connections.max.idle.ms` is short. */
const MIN_IDLE_SWEEP_INTERVAL_MS = 30_000;
/** Any HTTP server's response to a Kafka request. Tools recognise it, and do not retry. */
const BAD_REQUEST = Buffer.from('HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\n');

/** Java shows an IPv4 peer of a dual-stack socket by its IPv4 address; group descriptions contain this form. */
function unmapIpv4(address: string | undefined): string {
  if (address === undefined) return '';
  return address.startsWith('::ffff:') ? address.slice('::ffff:'.length) : address;
}

/**
 * One entry of `listeners`: accepts connections on a port. A listener on `localhost` serves both loopback addresses,
 * because clients may resolve the name to either one.
 */
export class Listener {
  readonly info: ListenerInfo;
  readonly #options: ListenerOptions;
  readonly #servers: ListeningServer[] = [];
  readonly #connections = new Set<ServerConnection>();
  readonly #httpPorts = new Set<number | undefined>();
  #port = 0;
  #connectionCount = 0;
  #sweepTimer: Timer | undefined;
  #isClosed = false;
  /** Connections that were accepted before {@link open}; undefined afterwards. */
  #pending: AcceptedStream[] | undefined = [];

  constructor(options: ListenerOptions) {
    this.#options = options;
    this.info = options.info;
  }

  get port(): number {
    return this.#port;
  }

  get connections(): ReadonlySet<ServerConnection> {
    return this.#connections;
  }

  /**
   * Binds the port; connections stay unread until {@link open}. Throws a KafkaError with a clear message when the port
   * is in use or not allowed.
   * @param others the other listeners of the broker. One on IPv4 and one on IPv6 may have the same port (KIP-797).
   */
  async bind(others: readonly Listener[] = []): Promise<void> {
    const isPortShared = others.some(({ port }) => port !== 0 && port === this.#options.port);
    this.#port = await this.#bind(this.info.boundHost, isPortShared).catch((error: NodeJS.ErrnoException) => {
      throw this.#bindError(error);
    });
  }

  open(): void {
    const pending = this.#pending ?? [];
    this.#pending = undefined;
    for (const socket of pending) if (!socket.destroyed) this.#onSocket(socket);
    this.#scheduleSweep();
  }

  async #bind(host: string, isPortShared: boolean): Promise<number> {
    const { port } = this.#options;
    if (host === 'localhost') {
      const bound = await this.#listen('127.0.0.1', port, isPortShared);
      // IPv6 may be missing, or an outgoing connection may have the port there. Then the listener serves 127.0.0.1 only.
      await this.#listen('::1', bound, true).catch(() => undefined);
      return bound;
    }
    if (host !== '') return this.#listen(host, port, isPortShared);
    return this.#listen('::', port, isPortShared).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'EAFNOSUPPORT' && error.code !== 'EADDRNOTAVAIL') throw error;
      return this.#listen('0.0.0.0', port, isPortShared);
    });
  }

  async #listen(host: string, port: number, isPortShared: boolean): Promise<number> {
    const { listen, quotas, logger } = this.#options;
    const server = await listen({
      listenerName: this.info.name,
      host,
      port,
      isPortShared,
      backlog: quotas.limits.backlog,
      onStream: (socket) => {
        if (this.#pending === undefined) this.#onSocket(socket);
        else this.#holdUntilOpen(socket);
      },
      onError: (error) => logger.warn(`listener ${this.info.name}: ${error.message}`),
    });
    this.#servers.push(server);
    return server.port;
  }

  #bindError(error: NodeJS.ErrnoException): KafkaError {
    const address = `${this.info.boundHost === '' ? '0.0.0.0' : this.info.boundHost}:${this.#options.port}`;
    const inUseReason = bindFailureReason(error);
    const reason =
      inUseReason !== undefined
        ? `the port ${inUseReason}`
        : error.code === 'EACCES'
          ? 'this user may not bind the port'
          : error.code === 'ENOTFOUND' || error.code === 'EADDRNOTAVAIL'
            ? 'the host is not an address of this machine'
            : error.message;
    const failure = new KafkaError('NETWORK_EXCEPTION', `cannot listen on ${address}: ${reason}`, { cause: error });
    return tagWithSettings(failure, 'listeners');
  }

  #holdUntilOpen(socket: AcceptedStream): void {
    if (this.#pending === undefined || this.#pending.length >= this.#options.quotas.limits.backlog) {
      socket.destroy();
      return;
    }
    socket.pause();
    // The peer may disconnect while it is held; open() checks that.
    socket.on('error', () => {});
    this.#pending.push(socket);
  }

  /** Takes an HTTP client that has connected to another port. It gets the TLS, the users and the limits of this listener. */
  acceptHttp(socket: AcceptedStream): void {
    this.#httpPorts.add(socket.localPort);
    this.#onSocket(socket);
  }

  #onSocket(socket: AcceptedStream): void {
    const { throttle } = this.#options;
    if (throttle === undefined) this.#accept(socket);
    else throttle.admit(socket, unmapIpv4(socket.remoteAddress), () => this.#accept(socket));
  }

  #accept(socket: AcceptedStream): void {
    const { quotas, scheduler, isInterBrokerOnly } = this.#options;
    scheduler.onNewConnection();
    if (quotas.isFull && !isInterBrokerOnly && !this.#isClosed) {
      this.#waitForSlot(socket);
      return;
    }
    const address = unmapIpv4(socket.remoteAddress);
    const rejection = this.#isClosed ? 'the broker is stopping' : quotas.admit(address);
    if (rejection !== undefined) {
      if (!this.#isClosed) this.#recordRejection(address, rejection);
      socket.on('error', () => {});
      socket.destroy();
      return;
    }
    const info = this.#connectionInfo(socket, address);
    const { tlsAcceptor, problems } = this.#options;
    const afterHandshake = (secure?: AcceptedStream) => (secure ? this.#serve(secure, info) : quotas.release(address));
    if (tlsAcceptor === undefined) this.#serve(socket, info);
    else tlsAcceptor.handshake(socket, info, problems, afterHandshake);
  }

  #recordRejection(remoteAddress: string, rejection: string): void {
    const { problems, logger } = this.#options;
    problems.onClientProblem({
      kind: 'connection-closed',
      client: { remoteAddress },
      clientId: '',
      describe: () => `has its connection rejected: ${rejection}`,
      subject: { reason: rejection },
      logger,
    });
  }

  #serve(socket: AcceptedStream, info: ConnectionInfo): void {
    const { sasl } = this.#options;
    const guard = sasl && info.saslSession && new SaslGuard(info.saslSession, sasl, this.#options);
    const connection = new ServerConnection({
      socket,
      info,
      maxRequestBytes: this.#options.quotas.limits.maxRequestBytes,
      memory: this.#options.memory,
      scheduler: this.#options.scheduler,
      handleFrame: this.#httpPorts.has(info.localPort)
        ? this.#rejectFrame
        : (guard?.handleFrame ?? this.#options.handleFrame),
      httpAcceptor: this.#options.httpAcceptor,
      fourLetterResponse: (command) =>
        this.#options.servesFourLetterCommands ? fourLetterResponse(command, this.#connections) : undefined,
      problems: this.#options.problems,
      clock: this.#options.clock,
      logger: this.#options.logger,
      onClosed: (closed: ServerConnection) => {
        this.#connections.delete(closed);
        info.closedMs = this.#options.clock.nowMs();
        this.#options.onConnectionClosed?.(info);
        this.#options.quotas.release(info.remoteAddress);
      },
    });
    guard?.watch(connection);
    this.#connections.add(connection);
  }

  readonly #rejectFrame: FrameHandler = (_frame, { id }, sink, channel) => {
    this.#options.logger.warn(`closing the connection ${id}: this port serves only HTTP`);
    sink.send([BAD_REQUEST]);
    channel.closeWhenSent?.();
  };

  #waitForSlot(socket: AcceptedStream): void {
    const { quotas, logger } = this.#options;
    socket.pause();
    socket.on('error', () => {});
    const waitingCount = quotas.wait(() => this.#accept(socket));
    if (waitingCount === 0) socket.destroy();
    if (waitingCount === 1) {
      logger.warn(`max.connections (${quotas.limits.maxConnections}) is reached: new connections have to wait`);
    }
  }

  #connectionInfo(socket: AcceptedStream, remoteAddress: string): ConnectionInfo {
    const { sasl, clock } = this.#options;
    const localAddress = unmapIpv4(socket.localAddress);
    const localPort = socket.localPort ?? this.#port;
    const remotePort = socket.remotePort ?? 0;
    return {
      id: `${localAddress}:${localPort}-${remoteAddress}:${remotePort}-${this.#connectionCount++}`,
      localAddress,
      localPort,
      remoteAddress,
      remotePort,
      listener: this.info,
      clientSoftwareName: 'unknown',
      clientSoftwareVersion: 'unknown',
      clientId: '',
      requestCount: 0,
      isPastBootstrap: false,
      lastFetchMs: -1,
      fetchedPartitions: [],
      closedMs: undefined,
      isClosedByPeer: false,
      groupId: undefined,
      transactionalId: undefined,
      connectedMs: clock.nowMs(),
      principal: ANONYMOUS,
      ...(sasl && { saslSession: new SaslServerAuthenticator(sasl.mechanisms, clock) }),
    };
  }

  // No connection can reach the limit before the one that has been idle for the longest time.
  #scheduleSweep(longestIdleMs = 0): void {
    const { maxIdleMs } = this.#options.quotas.limits;
    if (maxIdleMs < 0 || this.#isClosed) return;
    const pauseMs = Math.min(MIN_IDLE_SWEEP_INTERVAL_MS, Math.max(10, maxIdleMs / 4));
    const delayMs = Math.max(pauseMs, Math.ceil(maxIdleMs - longestIdleMs) + 1);
    this.#sweepTimer = scheduleWhileAwake(this.#options.clock, delayMs, () =>
      this.#scheduleSweep(this.#closeIdle(maxIdleMs)),
    );
  }

  /** Returns the longest idle time of the connections that stay. */
  #closeIdle(maxIdleMs: number): number {
    const nowMs = this.#options.clock.monotonicMs();
    let longestIdleMs = 0;
    for (const connection of this.#connections) {
      const idleMs = connection.idleMs(nowMs);
      if (idleMs > maxIdleMs) connection.close();
      else longestIdleMs = Math.max(longestIdleMs, idleMs);
    }
    return longestIdleMs;
  }

  /** Accepts no more connections; existing connections stay open. */
  stopAccepting(): void {
    this.#isClosed = true;
    this.#sweepTimer?.cancel();
    this.#options.sasl?.close();
    for (const server of this.#servers) server.close();
    for (const socket of this.#pending ?? []) socket.destroy();
    this.#pending = undefined;
    this.#options.throttle?.close();
    this.#options.tlsAcceptor?.dropHandshakes();
    this.#options.quotas.wakeAll();
  }

  /** Closes the port. Closes the connections when their written data has been sent, or after `graceMs`. */
  async close(graceMs = 200): Promise<void> {
    this.stopAccepting();
    if (this.#connections.size === 0) return;
    for (const connection of this.#connections) connection.closeWhenSent();
    await new Promise<void>((resolve) => {
      const timer = this.#options.clock.schedule(graceMs, () => {
        for (const connection of [...this.#connections]) connection.close();
        resolve();
      });
      const check = (): void => {
        if (this.#connections.size > 0) {
          this.#options.clock.schedule(1, check);
          return;
        }
        timer.cancel();
        resolve();
      };
      check();
    });
  }
}
