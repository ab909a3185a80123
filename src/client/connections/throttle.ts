/**
 * Tracks the throttle times of a client that exceeds a quota (KIP-219). A broker that throttles is alive, so ottla
 * waits for it.
 */
import type { Clock } from '../../common/base/clock.ts';
import { safeLine } from '../../common/base/text/escape.ts';
import type { Node } from '../../common/network/connection.ts';
import type { ClientConfig } from '../client-config.ts';

/** A response does not say which quota applies. `request_percentage` applies to every API. */
function quotasOf(apiName: string): string {
  if (apiName === 'Produce') return 'producer_byte_rate or request_percentage';
  if (/^(?:Share)?Fetch$/.test(apiName)) return 'consumer_byte_rate or request_percentage';
  const isMutation = ['CreateTopics', 'CreatePartitions', 'DeleteTopics'].includes(apiName);
  return `${isMutation ? 'controller_mutation_rate or ' : ''}request_percentage`;
}

/** The next response arrives within this time after throttling ends. */
const RESPONSE_GRACE_MS = 1000;

export class ThrottleTracker {
  readonly #clock: Clock;
  readonly #config: ClientConfig;
  /** The last throttle of each address, in wall-clock time. */
  readonly #throttles = new Map<string, { readonly apiName: string; readonly untilMs: number }>();
  /** The total time for which any broker has throttled the client, up to {@link #countedUntilMs}. */
  #totalMs = 0;
  #countedUntilMs = 0;

  constructor(clock: Clock, config: ClientConfig) {
    this.#clock = clock;
    this.#config = config;
  }

  record({ host, port }: Node, apiName: string, throttleTimeMs: number): void {
    const nowMs = this.#clock.nowMs();
    const untilMs = nowMs + throttleTimeMs;
    this.#throttles.set(`${host}:${port}`, { apiName, untilMs });
    // A throttle time above the maximum call timeout does not extend deadlines.
    if (throttleTimeMs > this.#config.throttledTimeoutMs || untilMs <= this.#countedUntilMs) return;
    this.#totalMs += untilMs - Math.max(nowMs, this.#countedUntilMs);
    this.#countedUntilMs = untilMs;
  }

  /**
   * Starts a timeout, and returns a function for its deadline. Throttling extends it, until the call has taken
   * `throttledTimeoutMs`.
   */
  deadline(timeoutMs: number): () => number {
    const startMs = this.#clock.nowMs();
    const throttledBeforeStartMs = this.#totalMs - Math.max(0, this.#countedUntilMs - startMs);
    const maxMs = Math.max(timeoutMs, this.#config.throttledTimeoutMs);
    return () => startMs + Math.min(timeoutMs + this.#totalMs - throttledBeforeStartMs, maxMs);
  }

  get isActive(): boolean {
    return this.describe() !== undefined;
  }

  /** Describes the current throttling by a broker, or by any broker; undefined when there is none. */
  describe(broker?: Node): string | undefined {
    for (const [address, { apiName, untilMs }] of this.#throttles) {
      if (untilMs + RESPONSE_GRACE_MS < this.#clock.nowMs()) continue;
      if (broker !== undefined && address !== `${broker.host}:${broker.port}`) continue;
      const client = JSON.stringify(this.#config.clientId);
      return safeLine(`${address} throttles the client ${client} for exceeding a quota (${quotasOf(apiName)})`);
    }
    return undefined;
  }
}
