import type { Clock } from '../../base/clock.ts';
import { KafkaError } from '../../base/kafka-error.ts';
import type { ClientQuotas } from './client-quotas.ts';
import { type Allowance, type CountedQuota, charge, countThrottle, type QuotaKey } from './quota-table.ts';

const MAX_THROTTLE_TIME_MS = 0x7fffffff;
/** 10 ms of work in a second are one percent. */
const MS_PER_PERCENT = 10;

export interface Throttle {
  readonly timeMs: number;
  readonly quota: CountedQuota;
  /** True when the records of a fetch are larger than the quota allows in all windows: waiting does not help. */
  readonly isHopeless: boolean;
}

/** Records one request against its client's quotas, and computes the maximum throttle time. */
export class RequestMeter {
  /** True when the request is exempt from the request quota: it is cluster-internal, or has no response. */
  isExempt = false;
  readonly #quotas: ClientQuotas;
  readonly #clock: Clock;
  readonly #user: string;
  readonly #clientId: string;
  #workingSinceMs: number | undefined;
  /** The processing time that is not recorded yet. */
  #workedMs = 0;
  #throttle: Throttle | undefined;
  #throttledAtMs = 0;
  #isFetchAllowed = false;

  /** @param startedMs the monotonic time at which the work on the request began */
  constructor(quotas: ClientQuotas, clock: Clock, user: string, clientId: string, startedMs: number) {
    this.#quotas = quotas;
    this.#clock = clock;
    this.#user = user;
    this.#clientId = clientId;
    this.#workingSinceMs = startedMs;
  }

  /** Called when processing resumes. Time spent waiting does not count. */
  resume(): void {
    this.#workingSinceMs ??= this.#clock.monotonicMs();
  }

  pause(): void {
    if (this.#workingSinceMs !== undefined) this.#workedMs += this.#clock.monotonicMs() - this.#workingSinceMs;
    this.#workingSinceMs = undefined;
  }

  produced(sizeBytes: number): void {
    const allowance = this.#allowance('producer_byte_rate');
    if (allowance !== undefined) this.#ask(allowance, charge(allowance, sizeBytes, this.#clock.monotonicMs()));
  }

  /** The most bytes that a fetch may read. More would be above the quota however long the client waits (KAFKA-9677). */
  get maxFetchBytes(): number {
    const limit = this.#allowance('consumer_byte_rate')?.quota.limit ?? Number.POSITIVE_INFINITY;
    const { count, sizeMs } = this.#quotas.windows;
    return Number.isFinite(limit) ? Math.floor((limit * (count - 1) * sizeMs) / 1000) : limit;
  }

  /** False when the client is throttled. It then gets an empty response, which does not count against the quota. */
  mayFetch(sizeBytes: number): boolean {
    this.#ask(...this.#chargeTime());
    const allowance = this.#allowance('consumer_byte_rate');
    if (allowance !== undefined) {
      const { quota, usage } = allowance;
      const { count, sizeMs } = this.#quotas.windows;
      const nowMs = this.#clock.monotonicMs();
      const isHopeless = sizeBytes > (quota.limit * (count + 1) * sizeMs) / 1000;
      this.#ask(allowance, charge(allowance, sizeBytes, nowMs), isHopeless);
      usage.record(-sizeBytes, quota.limit, nowMs);
    }
    this.#isFetchAllowed = this.#throttle === undefined;
    return this.#isFetchAllowed;
  }

  /**
   * Records created or deleted partitions (KIP-599). When `isStrict`, throws KafkaError THROTTLING_QUOTA_EXCEEDED while
   * the token bucket is negative. Otherwise the mutation is accepted, and the client is throttled afterwards.
   */
  mutate(partitionCount: number, isStrict: boolean): void {
    const allowance = this.#allowance('controller_mutation_rate');
    if (allowance === undefined) return;
    const nowMs = this.#clock.monotonicMs();
    const timeMs = charge(allowance, isStrict ? 0 : partitionCount, nowMs);
    this.#ask(allowance, timeMs);
    if (!isStrict) return;
    if (timeMs > 0) throw new KafkaError('THROTTLING_QUOTA_EXCEEDED');
    charge(allowance, partitionCount, nowMs);
  }

  /** Records an auto-created topic. False while the token bucket is negative; the client is not throttled. */
  mayMutate(partitionCount: number): boolean {
    const allowance = this.#allowance('controller_mutation_rate');
    if (allowance === undefined) return true;
    const nowMs = this.#clock.monotonicMs();
    if (charge(allowance, 0, nowMs) > 0) return false;
    charge(allowance, partitionCount, nowMs);
    return true;
  }

  /** Called before the response is encoded. Returns the throttle to apply, if any. */
  settle(): Throttle | undefined {
    this.resume();
    const earlier = this.#throttle;
    if (earlier?.quota.key === 'controller_mutation_rate') {
      // The bucket has filled while the change was committed.
      const timeMs = earlier.timeMs - Math.floor(this.#clock.monotonicMs() - this.#throttledAtMs);
      this.#throttle = timeMs > 0 ? { ...earlier, timeMs } : undefined;
    }
    if (!this.#isFetchAllowed) this.#ask(...this.#chargeTime());
    if (this.#throttle !== undefined) countThrottle(this.#throttle.quota, this.#throttle.timeMs);
    return this.#throttle;
  }

  /**
   * Called with the encoded response. Records the remaining usage, which can only throttle the client's next request.
   */
  finish(response: readonly Uint8Array[]): void {
    this.#chargeTime();
    this.#workingSinceMs = undefined;
    const allowance = this.#isFetchAllowed ? this.#allowance('consumer_byte_rate') : undefined;
    if (allowance === undefined) return;
    const sizeBytes = response.reduce((sum, chunk) => sum + chunk.length, 0);
    allowance.usage.record(sizeBytes, allowance.quota.limit, this.#clock.monotonicMs());
  }

  // The throttle time is capped at one window: a single slow request may be the broker's fault (KIP-124).
  #chargeTime(): [allowance: Allowance | undefined, timeMs: number] {
    const allowance = this.isExempt ? undefined : this.#allowance('request_percentage');
    if (allowance === undefined) return [undefined, 0];
    const nowMs = this.#clock.monotonicMs();
    const workedMs = this.#workedMs + nowMs - (this.#workingSinceMs ?? nowMs);
    this.#workedMs = 0;
    this.#workingSinceMs = nowMs;
    return [allowance, Math.min(charge(allowance, workedMs / MS_PER_PERCENT, nowMs), this.#quotas.windows.sizeMs)];
  }

  #ask(allowance: Allowance | undefined, timeMs: number, isHopeless = false): void {
    if (allowance === undefined || timeMs <= (this.#throttle?.timeMs ?? 0)) return;
    this.#throttle = { timeMs: Math.min(timeMs, MAX_THROTTLE_TIME_MS), quota: allowance.quota, isHopeless };
    this.#throttledAtMs = this.#clock.monotonicMs();
  }

  #allowance(key: QuotaKey): Allowance | undefined {
    return this.#quotas.tables[key].allowanceOf(this.#user, this.#clientId);
  }
}
