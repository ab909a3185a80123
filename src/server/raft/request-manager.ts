import type { Clock } from '../../common/base/clock.ts';
import type { Random } from '../../common/base/random.ts';
import type { RaftApi, RaftApis, RaftDestination, RaftResult, RaftTransport } from './raft-types.ts';

/** The state of a connection that is busy, or that backs off after an error. A ready connection has no entry. */
interface ConnectionState {
  /** The destination as `host:port`. */
  readonly address: string;
  /** Identifies the request that waits for its response; undefined during a back-off. */
  inFlight: object | undefined;
  /** The monotonic time at which the request times out or the back-off ends. */
  deadlineMs: number;
}

/**
 * How long an unresponsive server is skipped, in request timeouts. A frozen node still accepts connections, so each
 * leader discovery could otherwise lose another timeout to it.
 */
const UNRESPONSIVE_BACKOFF_FACTOR = 3;

function addressOf({ host, port }: RaftDestination): string {
  return `${host}:${port}`;
}

/** Tells whether a request was sent, and the ms until the destination can be used again. */
export interface SendResult {
  readonly isSent: boolean;
  readonly waitMs: number;
}

/** Sends one request at a time to each node, backs off after errors, and selects servers for leader discovery. */
export class RequestManager {
  readonly #transport: RaftTransport;
  readonly #bootstrapServers: () => readonly RaftDestination[];
  readonly #retryBackoffMs: number;
  readonly #requestTimeoutMs: number;
  readonly #random: Random;
  readonly #clock: Clock;
  /** Called after each handled result, when the connection can be used again. */
  readonly #onSettled: () => void;
  readonly #connections = new Map<number, ConnectionState>();
  /** The monotonic times until which unresponsive servers are skipped, by address. */
  readonly #unresponsiveUntilMs = new Map<string, number>();

  constructor(
    transport: RaftTransport,
    bootstrapServers: () => readonly RaftDestination[],
    timing: { readonly retryBackoffMs: number; readonly requestTimeoutMs: number },
    random: Random,
    clock: Clock,
    onSettled: () => void,
  ) {
    this.#onSettled = onSettled;
    this.#clock = clock;
    this.#transport = transport;
    this.#bootstrapServers = bootstrapServers;
    this.#retryBackoffMs = timing.retryBackoffMs;
    this.#requestTimeoutMs = timing.requestTimeoutMs;
    this.#random = random;
  }

  /**
   * Sends a request unless the destination is busy or backing off. `handle` gets the result and returns false to start a
   * back-off. It is not called if the connections were reset or the request timed out before.
   */
  trySend<A extends RaftApi>(
    destination: RaftDestination,
    api: A,
    makeRequest: () => RaftApis[A]['request'],
    handle: (result: RaftResult<A>) => boolean,
  ): SendResult {
    const sentAtMs = this.#clock.monotonicMs();
    if (!this.isReady(destination.id)) {
      return { isSent: false, waitMs: this.#remainingMs(destination.id) };
    }
    const inFlight = {};
    const { id } = destination;
    const address = addressOf(destination);
    this.#connections.set(id, { address, inFlight, deadlineMs: sentAtMs + this.#requestTimeoutMs });
    const isExpected = (): boolean => this.#connections.get(id)?.inFlight === inFlight;
    this.#transport.send(destination, api, makeRequest(), this.#requestTimeoutMs, (result) => {
      if (!isExpected()) return;
      if (result.error === undefined) this.#unresponsiveUntilMs.delete(address);
      else if (result.error.errorName === 'REQUEST_TIMED_OUT') this.#markUnresponsive(address);
      const isSuccess = handle(result);
      // The handler may have reset all connections.
      if (isExpected()) {
        if (isSuccess) this.#connections.delete(id);
        else this.#backOff(id, address);
      }
      this.#onSettled();
    });
    return { isSent: true, waitMs: this.#requestTimeoutMs };
  }

  #backOff(id: number, address: string): void {
    this.#connections.set(id, {
      address,
      inFlight: undefined,
      deadlineMs: this.#clock.monotonicMs() + this.#retryBackoffMs,
    });
  }

  #markUnresponsive(address: string): void {
    const untilMs = this.#clock.monotonicMs() + UNRESPONSIVE_BACKOFF_FACTOR * this.#requestTimeoutMs;
    this.#unresponsiveUntilMs.set(address, untilMs);
  }

  /** Removes a connection whose request timed out or whose back-off is over. */
  #expire(id: number, { address, inFlight }: ConnectionState): void {
    if (inFlight !== undefined) this.#markUnresponsive(address);
    this.#connections.delete(id);
  }

  #remainingMs(id: number): number {
    const nowMs = this.#clock.monotonicMs();
    return Math.max(0, (this.#connections.get(id)?.deadlineMs ?? nowMs) - nowMs);
  }

  /** True when the destination has no request in flight and is not backing off. */
  isReady(id: number): boolean {
    const nowMs = this.#clock.monotonicMs();
    const connection = this.#connections.get(id);
    if (connection === undefined) return true;
    if (nowMs < connection.deadlineMs) return false;
    this.#expire(id, connection);
    return true;
  }

  isBackingOff(id: number): boolean {
    const nowMs = this.#clock.monotonicMs();
    const connection = this.#connections.get(id);
    return connection !== undefined && connection.inFlight === undefined && nowMs < connection.deadlineMs;
  }

  hasTimedOut(id: number): boolean {
    const nowMs = this.#clock.monotonicMs();
    const connection = this.#connections.get(id);
    return connection?.inFlight !== undefined && nowMs >= connection.deadlineMs;
  }

  hasAnyInFlight(): boolean {
    const nowMs = this.#clock.monotonicMs();
    for (const [id, connection] of this.#connections) {
      if (nowMs >= connection.deadlineMs) this.#expire(id, connection);
      else if (connection.inFlight !== undefined) return true;
    }
    return false;
  }

  /** The servers for leader discovery. Unresponsive ones are skipped, unless all are unresponsive. */
  #responsiveServers(): readonly RaftDestination[] {
    const servers = this.#bootstrapServers();
    const nowMs = this.#clock.monotonicMs();
    const responsive = servers.filter((server) => nowMs >= (this.#unresponsiveUntilMs.get(addressOf(server)) ?? 0));
    return responsive.length > 0 ? responsive : servers;
  }

  /** Selects a random bootstrap server that is ready; undefined while any request is in flight. */
  findReadyBootstrapServer(): RaftDestination | undefined {
    const servers = this.#responsiveServers();
    if (servers.length === 0 || this.hasAnyInFlight()) return undefined;
    const start = this.#random.int(servers.length);
    for (let i = 0; i < servers.length; i++) {
      const server = servers[(start + i) % servers.length];
      if (server !== undefined && this.isReady(server.id)) return server;
    }
    return undefined;
  }

  /** The ms until a bootstrap server is ready for a request. */
  backoffBeforeBootstrapServerMs(): number {
    const nowMs = this.#clock.monotonicMs();
    let waitMs = this.#retryBackoffMs;
    for (const [id, connection] of this.#connections) {
      if (nowMs >= connection.deadlineMs) this.#expire(id, connection);
      else if (connection.inFlight !== undefined) return connection.deadlineMs - nowMs;
      else waitMs = Math.min(waitMs, connection.deadlineMs - nowMs);
    }
    const servers = this.#responsiveServers();
    if (servers.length === 0) return Number.POSITIVE_INFINITY;
    return servers.some((server) => this.isReady(server.id)) ? 0 : waitMs;
  }

  /** Removes a request that has timed out. */
  reset(id: number): void {
    const connection = this.#connections.get(id);
    if (connection !== undefined) this.#expire(id, connection);
  }

  resetAll(): void {
    this.#connections.clear();
  }
}
