import type { Clock, Timer } from '../../base/clock.ts';
import { KafkaError } from '../../base/kafka-error.ts';
import type { Logger } from '../../base/logger.ts';
import { aboutSettings } from '../../base/setting-origins.ts';
import { whyPortIsTaken } from '../../base/system/listen.ts';
import { counted } from '../../base/text/counts.ts';
import { ANONYMOUS } from '../../security/principal.ts';
import { Login } from '../../security/sasl/login.ts';
import type { AcceptThrottle } from './accept-throttle.ts';
import type { ClientProblems } from './client-problems.ts';
import { Connection, type FrameHandler } from './connection.ts';
import type { ConnectionInfo, ListenerInfo } from './connection-info.ts';
import { fourLetterResponse } from './four-letter-commands.ts';
import type { HttpAcceptor } from './http-stream.ts';
import type { ListenerLogins } from './listener-logins.ts';
import { LoginGuard } from './login-guard.ts';
import type { NetworkMemory } from './network-memory.ts';
import type { ClosedReaders } from './readings.ts';
import type { AcceptedStream, ListenFunction, ListeningServer } from './tcp-server.ts';
import type { TlsAcceptor } from './tls-acceptor.ts';
import type { Turns } from './turns.ts';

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
  wait(enter: () => void): number {
    return this.#waiting.length < this.#limits.backlog ? this.#waiting.push(enter) : 0;
  }

  /** Wakes all waiting connections; one that finds no free slot has to wait again. */
  wakeAll(): void {
    for (const enter of this.#waiting.splice(0)) enter();
  }

  #admitWaiting(): void {
    while (!this.isFull) {
      const enter = this.#waiting.shift();
      if (enter === undefined) return;
      enter();
    }
  }

  /** Counts a new connection. Returns the reason when its address has too many connections. */
  admit(address: string): string | undefined {
    const ofAddress = this.#byAddress.get(address) ?? 0;
    const { maxConnectionsPerIp, maxConnectionsPerIpOverrides } = this.#limits;
    const perIp = maxConnectionsPerIpOverrides.get(address) ?? maxConnectionsPerIp;
    if (ofAddress >= perIp)
      return `${address} has ${counted(perIp, 'connection', String)}, as many as max.connections.per.ip allows`;
    this.#byAddress.set(address, ofAddress + 1);
    this.#total++;
    return undefined;
  }

  leave(address: string): void {
    const ofAddress = (this.#byAddress.get(address) ?? 1) - 1;
    if (ofAddress === 0) this.#byAddress.delete(address);
    else this.#byAddress.set(address, ofAddress);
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
  readonly logins?: ListenerLogins | undefined;
  /** Limits the rate of new connections; without it, there is no limit. */
  readonly throttle?: AcceptThrottle;
  /** True when only other brokers use this listener; its connections are exempt from `max.connections`. */
  readonly isForBrokersAlone?: boolean;
  readonly memory: NetworkMemory;
  readonly turns: Turns;
  readonly handleFrame: FrameHandler;
  readonly httpAcceptor: () => HttpAcceptor | undefined;
  /** True to respond to ZooKeeper's four-letter health checks. */
  readonly answersFourLetterCommands?: boolean | undefined;
  readonly problems: ClientProblems;
  readonly closedReaders?: ClosedReaders;
  /** Set when the listener speaks TLS. */
  readonly tlsAcceptor?: TlsAcceptor | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** The shortest time between two searches for idle connections, unless their limit is short. */
const SWEEP_PAUSE_MS = 30_000;
/** Any HTTP server's response to a Kafka request. Tools recognise it, and do not retry. */
const BAD_REQUEST = Buffer.from('HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\n');

/** Java shows an IPv4 peer of a dual-stack socket by its IPv4 address; group descriptions contain this form. */
function plainAddress(address: string | undefined): string {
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
  readonly #connections = new Set<Connection>();
  readonly #httpPorts = new Set<number | undefined>();
  #port = 0;
  #connectionCount = 0;
  #sweepTimer: Timer | undefined;
  #isClosed = false;
  /** Connections that were accepted before {@link open}; undefined afterwards. */
  #held: AcceptedStream[] | undefined = [];

  constructor(options: ListenerOptions) {
    this.#options = options;
    this.info = options.info;
  }

  get port(): number {
    return this.#port;
  }

  get connections(): ReadonlySet<Connection> {
    return this.#connections;
  }

  /**
   * Binds the port; connections stay unread until {@link open}. Throws a KafkaError with a clear message when the port
   * is in use or not allowed.
   * @param others the other listeners of the broker. One on IPv4 and one on IPv6 may have the same port (KIP-797).
   */
  async bind(others: readonly Listener[] = []): Promise<void> {
    const isOwnPort = others.some(({ port }) => port !== 0 && port === this.#options.port);
    this.#port = await this.#bind(this.info.boundHost, isOwnPort).catch((error: NodeJS.ErrnoException) => {
      throw this.#bindError(error);
    });
  }

  open(): void {
    const held = this.#held ?? [];
    this.#held = undefined;
    for (const socket of held) if (!socket.destroyed) this.#arrive(socket);
    this.#scheduleSweep();
  }

  async #bind(host: string, isOwnPort: boolean): Promise<number> {
    const { port } = this.#options;
    if (host === 'localhost') {
      const bound = await this.#listen('127.0.0.1', port, isOwnPort);
      // IPv6 may be missing, or an outgoing connection may have the port there. Then the listener serves 127.0.0.1 only.
      await this.#listen('::1', bound, true).catch(() => undefined);
      return bound;
    }
    if (host !== '') return this.#listen(host, port, isOwnPort);
    return this.#listen('::', port, isOwnPort).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'EAFNOSUPPORT' && error.code !== 'EADDRNOTAVAIL') throw error;
      return this.#listen('0.0.0.0', port, isOwnPort);
    });
  }

  async #listen(host: string, port: number, isOwnPort: boolean): Promise<number> {
    const { listen, quotas, logger } = this.#options;
    const server = await listen({
      listenerName: this.info.name,
      host,
      port,
      isOwnPort,
      backlog: quotas.limits.backlog,
      onStream: (socket) => {
        if (this.#held === undefined) this.#arrive(socket);
        else this.#hold(socket);
      },
      onError: (error) => logger.warn(`listener ${this.info.name}: ${error.message}`),
    });
    this.#servers.push(server);
    return server.port;
  }

  #bindError(error: NodeJS.ErrnoException): KafkaError {
    const where = `${this.info.boundHost === '' ? '0.0.0.0' : this.info.boundHost}:${this.#options.port}`;
    const taken = whyPortIsTaken(error);
    const why =
      taken !== undefined
        ? `the port ${taken}`
        : error.code === 'EACCES'
          ? 'this user may not bind the port'
          : error.code === 'ENOTFOUND' || error.code === 'EADDRNOTAVAIL'
            ? 'the host is not an address of this machine'
            : error.message;
    const failure = new KafkaError('NETWORK_EXCEPTION', `cannot listen on ${where}: ${why}`, { cause: error });
    return aboutSettings(failure, 'listeners');
  }

  #hold(socket: AcceptedStream): void {
    if (this.#held === undefined || this.#held.length >= this.#options.quotas.limits.backlog) {
      socket.destroy();
      return;
    }
    socket.pause();
    // The peer may disconnect while it is held; open() checks that.
    socket.on('error', () => {});
    this.#held.push(socket);
  }

  /** Takes an HTTP client that has connected to another port. It gets the TLS, the users and the limits of this listener. */
  acceptHttp(socket: AcceptedStream): void {
    this.#httpPorts.add(socket.localPort);
    this.#arrive(socket);
  }

  #arrive(socket: AcceptedStream): void {
    const { throttle } = this.#options;
    if (throttle === undefined) this.#accept(socket);
    else throttle.admit(socket, plainAddress(socket.remoteAddress), () => this.#accept(socket));
  }

  #accept(socket: AcceptedStream): void {
    const { quotas, turns, isForBrokersAlone } = this.#options;
    turns.newcomer();
    if (quotas.isFull && !isForBrokersAlone && !this.#isClosed) {
      this.#waitForRoom(socket);
      return;
    }
    const address = plainAddress(socket.remoteAddress);
    const refusal = this.#isClosed ? 'the broker is stopping' : quotas.admit(address);
    if (refusal !== undefined) {
      if (!this.#isClosed) this.#noteRefusal(address, refusal);
      socket.on('error', () => {});
      socket.destroy();
      return;
    }
    const info = this.#connectionInfo(socket, address);
    const { tlsAcceptor, problems } = this.#options;
    const afterHandshake = (secure?: AcceptedStream) => (secure ? this.#serve(secure, info) : quotas.leave(address));
    if (tlsAcceptor === undefined) this.#serve(socket, info);
    else tlsAcceptor.shakeHands(socket, info, problems, afterHandshake);
  }

  #noteRefusal(remoteAddress: string, refusal: string): void {
    const { problems, logger } = this.#options;
    const client = { remoteAddress, clientSoftwareName: 'unknown', clientSoftwareVersion: 'unknown' };
    const describe = () => `has its connection rejected: ${refusal}`;
    problems.log(logger, problems.note('connection-closed', client, '', describe, { refusal }));
  }

  #serve(socket: AcceptedStream, info: ConnectionInfo): void {
    const { logins } = this.#options;
    const guard = logins && info.login && new LoginGuard(info.login, logins, this.#options);
    const connection = new Connection({
      socket,
      info,
      maxRequestBytes: this.#options.quotas.limits.maxRequestBytes,
      memory: this.#options.memory,
      turns: this.#options.turns,
      handleFrame: this.#httpPorts.has(info.localPort)
        ? this.#refuseFrame
        : (guard?.handleFrame ?? this.#options.handleFrame),
      httpAcceptor: this.#options.httpAcceptor,
      fourLetterResponse: (command) =>
        this.#options.answersFourLetterCommands ? fourLetterResponse(command, this.#connections) : undefined,
      problems: this.#options.problems,
      clock: this.#options.clock,
      logger: this.#options.logger,
      onClosed: (closed: Connection) => {
        this.#connections.delete(closed);
        info.closedMs = this.#options.clock.nowMs();
        this.#options.closedReaders?.add(info);
        if (closed.info.hasWorked) this.#options.problems.worked(closed.info);
        this.#options.quotas.leave(info.remoteAddress);
      },
    });
    guard?.watch(connection);
    this.#connections.add(connection);
  }

  readonly #refuseFrame: FrameHandler = (_frame, { id }, sink, link) => {
    this.#options.logger.warn(`closing the connection ${id}: this port serves only HTTP`);
    sink.send([BAD_REQUEST]);
    link.closeWhenSent?.();
  };

  #waitForRoom(socket: AcceptedStream): void {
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
    const { logins, clock } = this.#options;
    const localAddress = plainAddress(socket.localAddress);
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
      hasWorked: false,
      lastFetchMs: -1,
      fetched: [],
      readings: undefined,
      closedMs: undefined,
      groupId: undefined,
      transactionalId: undefined,
      connectedMs: clock.nowMs(),
      principal: ANONYMOUS,
      ...(logins && { login: new Login(logins.mechanisms, clock) }),
    };
  }

  // No connection can reach the limit before the one that has been idle for the longest time.
  #scheduleSweep(longestIdleMs = 0): void {
    const { maxIdleMs } = this.#options.quotas.limits;
    if (maxIdleMs < 0 || this.#isClosed) return;
    const pauseMs = Math.min(SWEEP_PAUSE_MS, Math.max(10, maxIdleMs / 4));
    this.#sweepTimer = this.#options.clock.schedule(Math.max(pauseMs, Math.ceil(maxIdleMs - longestIdleMs) + 1), () =>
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
    this.#options.logins?.close();
    for (const server of this.#servers) server.close();
    for (const socket of this.#held ?? []) socket.destroy();
    this.#held = undefined;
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
