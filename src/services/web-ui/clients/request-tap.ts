import type { Clock } from '../../../common/base/clock.ts';
import type { TopicNameResolver } from '../../../common/protocol/response-errors.ts';
import type { BrokerView, ConnectionView, RequestObserver } from '../../../server/broker/broker-view.ts';
import type { WireRequest } from '../api.ts';
import { TappedExchange } from './exchange.ts';

/** For each watched connection. */
const MAX_BUFFERED_REQUESTS = 300;
const MAX_GROUPS = 20;
const PERIOD_MS = 100;
/** The time for decoding in each period: for the clients that somebody watches, and for all others together. */
const WATCHED_BUDGET_MS = 5;
const OTHERS_BUDGET_MS = 2;
/**
 * This many are decoded in each period regardless of the budget, so that one stall does not hide the requests of a
 * quiet client.
 */
const MIN_REQUESTS = 5;

/** Limits the CPU time spent on decoding. Requests beyond the budget are only counted. */
class DecodeBudget {
  readonly #limitMs: number;
  #usedMs = 0;
  #requestCount = 0;
  #periodEndMs = 0;

  constructor(limitMs: number) {
    this.#limitMs = limitMs;
  }

  /** Tells whether one more request may be decoded. */
  tryAcquire(nowMs: number): boolean {
    if (nowMs >= this.#periodEndMs) {
      this.#periodEndMs = nowMs + PERIOD_MS;
      this.#usedMs = 0;
      this.#requestCount = 0;
    }
    return this.#requestCount++ < MIN_REQUESTS || this.#usedMs < this.#limitMs;
  }

  charge(ms: number): void {
    this.#usedMs += ms;
  }
}

/** The requests of one connection since somebody opened the screen. */
export class ConnectionTraffic {
  readonly groups = new Set<string>();
  errorCount = 0;
  lastError: string | null = null;
  /** Decoded requests, while somebody watches this connection. */
  readonly requests: WireRequest[] = [];
  /** The number of requests that were decoded. */
  decodedCount = 0;
  /** The number of requests that were not decoded because the budget was exhausted. */
  skippedCount = 0;
  watcherCount = 0;
}

/** Decodes the requests and responses of clients while the web UI shows them. */
export class RequestTap {
  readonly #clock: Clock;
  readonly #broker: Pick<BrokerView, 'observeRequests'>;
  readonly #topicNameOf: TopicNameResolver;
  /** Outlives the last viewer, so that the user can switch between the list and a client. */
  readonly #traffic = new WeakMap<ConnectionView, ConnectionTraffic>();
  #viewerCount = 0;
  #stop = (): void => {};
  readonly #watchedBudget = new DecodeBudget(WATCHED_BUDGET_MS);
  readonly #othersBudget = new DecodeBudget(OTHERS_BUDGET_MS);

  constructor(clock: Clock, broker: Pick<BrokerView, 'observeRequests'>, topicNameOf: TopicNameResolver) {
    this.#clock = clock;
    this.#broker = broker;
    this.#topicNameOf = topicNameOf;
  }

  /** Observes all connections until the returned function is called. */
  start(): () => void {
    if (this.#viewerCount++ === 0) this.#stop = this.#broker.observeRequests(this.#observe);
    let isEnded = false;
    return () => {
      if (isEnded) return;
      isEnded = true;
      if (--this.#viewerCount === 0) this.#stop();
    };
  }

  /** Buffers the requests of a connection until the returned function is called. */
  watch(connection: ConnectionView): () => void {
    const traffic = this.trafficOf(connection);
    traffic.watcherCount++;
    return () => {
      if (--traffic.watcherCount === 0) traffic.requests.length = 0;
    };
  }

  trafficOf(connection: ConnectionView): ConnectionTraffic {
    let traffic = this.#traffic.get(connection);
    if (traffic === undefined) {
      traffic = new ConnectionTraffic();
      this.#traffic.set(connection, traffic);
    }
    return traffic;
  }

  readonly #observe: RequestObserver = (frame, connection) => {
    if (connection.listener.type !== 'broker') return () => {};
    const traffic = this.trafficOf(connection);
    const startedMs = this.#clock.monotonicMs();
    const budget = traffic.watcherCount > 0 ? this.#watchedBudget : this.#othersBudget;
    if (!budget.tryAcquire(startedMs)) {
      traffic.skippedCount++;
      return (_response, closeReason) => {
        if (closeReason !== undefined) recordError(traffic, `Connection closed: ${closeReason}`);
      };
    }
    const timeMs = this.#clock.nowMs();
    const exchange = new TappedExchange(frame, this.#topicNameOf);
    const { groupId } = exchange;
    if (groupId !== null && traffic.groups.size < MAX_GROUPS) traffic.groups.add(groupId.slice(0, 300));
    budget.charge(this.#clock.monotonicMs() - startedMs);
    return (response, closeReason) => {
      const respondedMs = this.#clock.monotonicMs();
      const decoded = exchange.complete(response, closeReason);
      const [error] = decoded.errors;
      if (error !== undefined) recordError(traffic, `${decoded.name}: ${error}`);
      const number = traffic.decodedCount++;
      if (traffic.watcherCount > 0) {
        const tookMs = Math.round((respondedMs - startedMs) * 100) / 100;
        traffic.requests.push({ number, timeMs, tookMs, ...decoded });
        if (traffic.requests.length > MAX_BUFFERED_REQUESTS) traffic.requests.shift();
      }
      budget.charge(this.#clock.monotonicMs() - respondedMs);
    };
  };
}

function recordError(traffic: ConnectionTraffic, error: string): void {
  traffic.errorCount++;
  traffic.lastError = error.slice(0, 300);
}
