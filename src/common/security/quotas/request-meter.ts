import type { Clock } from '../../base/clock.ts';
import { KafkaError } from '../../base/kafka-error.ts';
import type { ClientQuotas } from './client-quotas.ts';
import {
  type QuotaKey,
  type QuotaSensor,
  type QuotaWithStats,
  recordAndGetThrottleTimeMs,
  recordThrottle,
} from './quota-table.ts';

const MAX_THROTTLE_TIME_MS = 0x7fffffff;
/** 10 ms of work in a second are one percent. */
const MS_PER_PERCENT = 10;

export interface QuotaThrottle {
  readonly timeMs: number;
  readonly quota: QuotaWithStats;
  /** True when the records of a fetch are larger than the quota allows in all windows: waiting does not help. */
  readonly exceedsMaxBurst: boolean;
}

/** Records one request against its client's quotas, and computes the maximum throttle time. */
export class RequestMeter {
  /** True when the request is exempt from the request quota: it is cluster-internal, or has no response. */
  isExempt = false;
  readonly #quotas: ClientQuotas;
  readonly #clock: Clock;
  readonly #user: string;
  readonly #clientId: string;
  #processingSinceMs: number | undefined;
  /** The processing time that is not recorded yet. */
  #processingTimeMs = 0;
  #throttle: QuotaThrottle | undefined;
  #throttledAtMs = 0;
  #isFetchAllowed = false;

  /** @param startedMs the monotonic time at which the work on the request began */
  constructor(quotas: ClientQuotas, clock: Clock, user: string, clientId: string, startedMs: number) {
    this.#quotas = quotas;
    this.#clock = clock;
    this.#user = user;
    this.#clientId = clientId;
    this.#processingSinceMs = startedMs;
  }

  /** Called when processing resumes. Time spent waiting does not count. */
  resume(): void {
    this.#processingSinceMs ??= this.#clock.monotonicMs();
  }

  pause(): void {
    if (this.#processingSinceMs !== undefined)
      this.#processingTimeMs += this.#clock.monotonicMs() - this.#processingSinceMs;
    this.#processingSinceMs = undefined;
  }

  recordProduce(sizeBytes: number): void {
    const sensor = this.#sensor('producer_byte_rate');
    if (sensor !== undefined)
      this.#maybeThrottle(sensor, recordAndGetThrottleTimeMs(sensor, sizeBytes, this.#clock.monotonicMs()));
  }

  /** The most bytes that a fetch may read. More would be above the quota however long the client waits (KAFKA-9677). */
  get maxFetchBytes(): number {
    const limit = this.#sensor('consumer_byte_rate')?.quota.limit ?? Number.POSITIVE_INFINITY;
    const { count, sizeMs } = this.#quotas.windows;
    return Number.isFinite(limit) ? Math.floor((limit * (count - 1) * sizeMs) / 1000) : limit;
  }

  /** False when the client is throttled. It then gets an empty response, which does not count against the quota. */
  mayFetch(sizeBytes: number): boolean {
    this.#maybeThrottle(...this.#recordRequestTime());
    const sensor = this.#sensor('consumer_byte_rate');
    if (sensor !== undefined) {
      const { quota, usage } = sensor;
      const { count, sizeMs } = this.#quotas.windows;
      const nowMs = this.#clock.monotonicMs();
      const exceedsMaxBurst = sizeBytes > (quota.limit * (count + 1) * sizeMs) / 1000;
      this.#maybeThrottle(sensor, recordAndGetThrottleTimeMs(sensor, sizeBytes, nowMs), exceedsMaxBurst);
      usage.record(-sizeBytes, quota.limit, nowMs);
    }
    this.#isFetchAllowed = this.#throttle === undefined;
    return this.#isFetchAllowed;
  }

  /**
   * Records created or deleted partitions (KIP-599). When `isStrict`, throws KafkaError THROTTLING_QUOTA_EXCEEDED while
   * the token bucket is negative. Otherwise the mutation is accepted, and the client is throttled afterwards.
   */
  recordMutation(partitionCount: number, isStrict: boolean): void {
    const sensor = this.#sensor('controller_mutation_rate');
    if (sensor === undefined) return;
    const nowMs = this.#clock.monotonicMs();
    const timeMs = recordAndGetThrottleTimeMs(sensor, isStrict ? 0 : partitionCount, nowMs);
    this.#maybeThrottle(sensor, timeMs);
    if (!isStrict) return;
    if (timeMs > 0) throw new KafkaError('THROTTLING_QUOTA_EXCEEDED');
    recordAndGetThrottleTimeMs(sensor, partitionCount, nowMs);
  }

  /** Records an auto-created topic. False while the token bucket is negative; the client is not throttled. */
  tryRecordMutation(partitionCount: number): boolean {
    const sensor = this.#sensor('controller_mutation_rate');
    if (sensor === undefined) return true;
    const nowMs = this.#clock.monotonicMs();
    if (recordAndGetThrottleTimeMs(sensor, 0, nowMs) > 0) return false;
    recordAndGetThrottleTimeMs(sensor, partitionCount, nowMs);
    return true;
  }

  /** Called before the response is encoded. Returns the throttle to apply, if any. */
  computeThrottle(): QuotaThrottle | undefined {
    this.resume();
    const earlier = this.#throttle;
    if (earlier?.quota.key === 'controller_mutation_rate') {
      // The bucket has filled while the change was committed.
      const timeMs = earlier.timeMs - Math.floor(this.#clock.monotonicMs() - this.#throttledAtMs);
      this.#throttle = timeMs > 0 ? { ...earlier, timeMs } : undefined;
    }
    if (!this.#isFetchAllowed) this.#maybeThrottle(...this.#recordRequestTime());
    if (this.#throttle !== undefined) recordThrottle(this.#throttle.quota, this.#throttle.timeMs);
    return this.#throttle;
  }

  /**
   * Called with the encoded response. Records the remaining usage, which can only throttle the client's next request.
   */
  finish(response: readonly Uint8Array[]): void {
    this.#recordRequestTime();
    this.#processingSinceMs = undefined;
    const sensor = this.#isFetchAllowed ? this.#sensor('consumer_byte_rate') : undefined;
    if (sensor === undefined) return;
    const sizeBytes = response.reduce((sum, chunk) => sum + chunk.length, 0);
    sensor.usage.record(sizeBytes, sensor.quota.limit, this.#clock.monotonicMs());
  }

  // The throttle time is capped at one window: a single slow request may be the broker's fault (KIP-124).
  #recordRequestTime(): [sensor: QuotaSensor | undefined, timeMs: number] {
    const sensor = this.isExempt ? undefined : this.#sensor('request_percentage');
    if (sensor === undefined) return [undefined, 0];
    const nowMs = this.#clock.monotonicMs();
    const processingTimeMs = this.#processingTimeMs + nowMs - (this.#processingSinceMs ?? nowMs);
    this.#processingTimeMs = 0;
    this.#processingSinceMs = nowMs;
    return [
      sensor,
      Math.min(
        recordAndGetThrottleTimeMs(sensor, processingTimeMs / MS_PER_PERCENT, nowMs),
        this.#quotas.windows.sizeMs,
      ),
    ];
  }

  #maybeThrottle(sensor: QuotaSensor | undefined, timeMs: number, exceedsMaxBurst = false): void {
    if (sensor === undefined || timeMs <= (this.#throttle?.timeMs ?? 0)) return;
    this.#throttle = { timeMs: Math.min(timeMs, MAX_THROTTLE_TIME_MS), quota: sensor.quota, exceedsMaxBurst };
    this.#throttledAtMs = this.#clock.monotonicMs();
  }

  #sensor(key: QuotaKey): QuotaSensor | undefined {
    return this.#quotas.tables[key].sensorFor(this.#user, this.#clientId);
  }
}
