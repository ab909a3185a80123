import type { Clock } from '../../../../common/base/clock.ts';
import { getOrInsert } from '../../../../common/base/get-or-insert.ts';
import type { ErrorResource } from '../../../../common/protocol/error-code-visitor.ts';
import {
  FAILOVER_TOLERANCE,
  MAX_STREAK_GAP_MS,
  REJECTION_RETENTION_MS,
  type RequestRejection,
  type Tolerance,
  toleranceOf,
  UNLIMITED_TOLERANCE,
} from '../../../../common/protocol/expected-errors.ts';
import type { ConnectionInfo } from '../../listeners/connection-info.ts';

/** One error code for one resource in one response. */
export interface Rejection extends RequestRejection, Omit<ErrorResource, 'partition'> {
  /** The first partitions that got the code. */
  readonly partitions: readonly number[];
  /** The `group.instance.id` of a static member. */
  readonly instanceId: string | null;
  /** The error message of the response, or the broker's own reason. */
  readonly reason: string | null;
  /** True when `reason` names a missing permission, which is also recorded as a client problem. */
  readonly isDenial: boolean;
}

/**
 * The rejections of one client with one error, in one API and for one resource. `reason` is from the first rejection of
 * the current streak.
 */
export interface RejectionSummary extends Rejection {
  /** Empty, like the client id and the resource, for the rejections beyond the limit of entries. */
  readonly host: string;
  /** The name and version that the library reports. */
  readonly software: string | null;
  readonly count: number;
  readonly firstMs: number;
  readonly lastMs: number;
  /** The length of the current streak: consecutive rejections without a success or a long pause between them. */
  readonly runCount: number;
  /** The start of the current streak. */
  readonly runSinceMs: number;
  /** The number of times that the rejection has recurred soon after a success. */
  readonly relapseCount: number;
  /** The number of distinct producers (epochs or connections) that were rejected in quick succession. */
  readonly producerCount: number;
  /** True when the same request has succeeded since. */
  readonly hasEnded: boolean;
  /** True while the connection of the last rejection is open. */
  readonly isConnected: boolean;
}

type Mutable<T> = { -readonly [K in keyof T]: T[K] };

interface Entry {
  readonly summary: Mutable<Omit<RejectionSummary, 'isConnected'>>;
  readonly tolerance: Tolerance | null;
  connection: WeakRef<ConnectionInfo>;
  /** Distinguishes one producer from the next. */
  producer: number | string;
}

/** The rejections of one client id in one API that a success would end. */
interface SuccessWatch {
  readonly byResource: Map<string, Set<Entry>>;
  /** The responses without errors since the last rejection. */
  errorFreeCount: number;
}

/**
 * The limit applies separately to tolerated rejections and to all others, so expected errors cannot crowd out those
 * that `ottla doctor` reports.
 */
const MAX_ENTRIES = 1000;
const MAX_NAME_LENGTH = 255;
const MAX_REASON_LENGTH = 400;
/** A client retries after a failover within this time, unless it has backed off. */
const RETRY_GAP_MS = 10_000;
/** The minimum interval between sweeps for expired entries. */
const SWEEP_INTERVAL_MS = 1000;
/** This many responses without errors after a rejection are all searched for a success. */
const FULL_CHECK_COUNT = 32;
/** Later, only one in this many is searched. It is a prime, so that each topic of a round-robin client gets sampled. */
const SAMPLE_INTERVAL = 61;

/**
 * Counts every error response of a broker in a fixed amount of memory, without a timer. A tolerance says how often and
 * for how long an error is expected, before the doctor reports it.
 */
export class RejectionCounter {
  readonly #clock: Clock;
  readonly #entries = new Map<string, Entry>();
  /** The rejections beyond the limit of entries, by API, error and circumstance. */
  readonly #overflow = new Map<string, Entry>();
  /** The watches by API and client id. */
  readonly #watches = new Map<string, Map<string, SuccessWatch>>();
  readonly #sizes = { allowed: 0, others: 0 };
  #sweptMs = 0;
  #leaderChangeMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** @param producerEpoch that of the request, if it has one */
  add(input: Rejection, connection: ConnectionInfo, producerEpoch?: number): Omit<RejectionSummary, 'isConnected'> {
    const nowMs = this.#clock.nowMs();
    if (Math.abs(nowMs - this.#sweptMs) >= SWEEP_INTERVAL_MS) this.#sweep(nowMs);
    const rejection = withTruncatedStrings(input);
    const key = keyOf(rejection, connection.remoteAddress);
    const entry = this.#entries.get(key) ?? this.#createEntry(key, rejection, connection, nowMs);
    const { summary } = entry;
    const producer = producerEpoch ?? connection.id;
    const isRecent = summary.count > 0 && nowMs - summary.lastMs <= MAX_STREAK_GAP_MS;
    if (!isRecent || summary.hasEnded || this.#isNewFailover(entry, nowMs))
      Object.assign(summary, { runCount: 0, runSinceMs: nowMs });
    summary.relapseCount = isRecent ? summary.relapseCount + Number(summary.hasEnded) : 0;
    summary.producerCount = isRecent ? summary.producerCount + Number(producer !== entry.producer) : 1;
    summary.count++;
    summary.runCount++;
    summary.lastMs = nowMs;
    summary.hasEnded = false;
    entry.producer = producer;
    if (summary.host === '') return summary;
    if (entry.connection.deref() !== connection) entry.connection = new WeakRef(connection);
    Object.assign(summary, rejection, { reason: summary.runCount === 1 ? rejection.reason : summary.reason });
    // `leftover`: an error for state that the test API's `restore` or `clear` has removed.
    if (entry.tolerance !== UNLIMITED_TOLERANCE || summary.circumstance === 'leftover') this.#watch(entry);
    return summary;
  }

  /** Called when a partition gets another leader. That also moves coordinators. */
  leaderChanged(): void {
    this.#leaderChangeMs = this.#clock.nowMs();
  }

  /**
   * True when an error belongs to a new failover, not to a retry in the previous one. An exponential backoff at most
   * doubles the time so far.
   */
  #isNewFailover({ tolerance, summary: { runSinceMs, lastMs } }: Entry, nowMs: number): boolean {
    if (tolerance !== FAILOVER_TOLERANCE) return false;
    return runSinceMs < this.#leaderChangeMs || nowMs - lastMs > RETRY_GAP_MS + lastMs - runSinceMs;
  }

  /** True when the same request has succeeded after such a rejection. */
  hasEnded(rejection: Rejection, { remoteAddress }: ConnectionInfo): boolean {
    return this.#entries.get(keyOf(withTruncatedStrings(rejection), remoteAddress))?.summary.hasEnded ?? false;
  }

  /** True when a response without errors may resolve a rejection. This is the only check on the success path. */
  awaitsSuccess(api: string, clientId: string): boolean {
    const watch = this.#watches.get(api)?.get(truncateString(clientId));
    return (
      watch !== undefined &&
      (++watch.errorFreeCount <= FULL_CHECK_COUNT || watch.errorFreeCount % SAMPLE_INTERVAL === 0)
    );
  }

  /** Clears the rejections that a successful request resolves. */
  recordSuccess(api: string, clientId: string, subject: ErrorResource, connection: ConnectionInfo): void {
    const entries = this.#watches.get(api)?.get(truncateString(clientId))?.byResource.get(resourceKeyOf(subject));
    for (const entry of entries ?? []) {
      const { summary } = entry;
      const { partition } = subject;
      if (partition !== null && summary.partitions.length > 0 && !summary.partitions.includes(partition)) continue;
      if (summary.host !== connection.remoteAddress) continue;
      // Many applications use their library's default client id, so the success of one says nothing about another.
      const isSuccessor = !isConnected(entry) && (entry.tolerance !== null || connection.connectedMs >= summary.lastMs);
      if (entry.connection.deref() !== connection && !isSuccessor) continue;
      summary.hasEnded = true;
      this.#unwatch(entry);
    }
  }

  /** The rejections of the last minutes. */
  all(): RejectionSummary[] {
    this.#sweep(this.#clock.nowMs());
    return [...this.#entries.values(), ...this.#overflow.values()].map((entry) => ({
      ...entry.summary,
      isConnected: entry.summary.host !== '' && isConnected(entry),
    }));
  }

  clear(): void {
    for (const map of [this.#entries, this.#overflow, this.#watches]) map.clear();
    Object.assign(this.#sizes, { allowed: 0, others: 0 });
  }

  #createEntry(key: string, rejection: Rejection, connection: ConnectionInfo, nowMs: number): Entry {
    const tolerance = toleranceOf(rejection);
    const entryOf = (first: Rejection, host: string, software: string | null): Entry => ({
      summary: {
        ...{ ...first, host, software, count: 0, firstMs: nowMs, lastMs: nowMs },
        ...{ runCount: 0, runSinceMs: nowMs, relapseCount: 0, producerCount: 0, hasEnded: false },
      },
      tolerance,
      connection: new WeakRef(connection),
      producer: '',
    });
    if (this.#sizes[poolOf(tolerance)] >= MAX_ENTRIES) {
      const { api, error } = rejection;
      // The tolerance may depend on the client id, which is not kept. `own` (an internal client) is always tolerated.
      const circumstance = tolerance === UNLIMITED_TOLERANCE ? 'own' : rejection.circumstance;
      const aggregate = { ...OVERFLOW_FIELDS, api, error, circumstance };
      return getOrInsert(this.#overflow, `${api} ${error} ${circumstance}`, () => entryOf(aggregate, '', null));
    }
    const entry = entryOf(rejection, connection.remoteAddress, softwareOf(connection));
    this.#entries.set(key, entry);
    this.#sizes[poolOf(tolerance)]++;
    return entry;
  }

  /** Removes old entries. Near the limit, it also removes expected errors that have ended. */
  #sweep(nowMs: number): void {
    this.#sweptMs = nowMs;
    const isNearLimit = this.#sizes.allowed > MAX_ENTRIES / 2;
    for (const [key, entry] of this.#entries) {
      const { summary, tolerance } = entry;
      const idleMs = nowMs - summary.lastMs;
      const isEvictable =
        tolerance === UNLIMITED_TOLERANCE || (tolerance !== null && (summary.hasEnded || idleMs > MAX_STREAK_GAP_MS));
      if (idleMs <= REJECTION_RETENTION_MS && !(isNearLimit && isEvictable)) continue;
      this.#entries.delete(key);
      this.#sizes[poolOf(tolerance)]--;
      this.#unwatch(entry);
    }
    for (const [key, { summary }] of this.#overflow)
      if (nowMs - summary.lastMs > REJECTION_RETENTION_MS) this.#overflow.delete(key);
  }

  #watch(entry: Entry): void {
    const { summary } = entry;
    const byClient = getOrInsert(this.#watches, summary.api, () => new Map<string, SuccessWatch>());
    const watch = getOrInsert(
      byClient,
      summary.clientId,
      (): SuccessWatch => ({ byResource: new Map(), errorFreeCount: 0 }),
    );
    watch.errorFreeCount = 0;
    getOrInsert(watch.byResource, resourceKeyOf(summary), () => new Set<Entry>()).add(entry);
  }

  #unwatch(entry: Entry): void {
    const { api, clientId } = entry.summary;
    const resource = resourceKeyOf(entry.summary);
    const byClient = this.#watches.get(api);
    const byResource = byClient?.get(clientId)?.byResource;
    const entries = byResource?.get(resource);
    entries?.delete(entry);
    if (entries?.size === 0) byResource?.delete(resource);
    if (byResource?.size === 0) byClient?.delete(clientId);
    if (byClient?.size === 0) this.#watches.delete(api);
  }
}

const OVERFLOW_FIELDS = {
  ...{ clientId: '', topic: null, group: null, transactionalId: null },
  ...{ partitions: [], instanceId: null, reason: null, isDenial: false },
};

function poolOf(tolerance: Tolerance | null): 'allowed' | 'others' {
  return tolerance === null ? 'others' : 'allowed';
}

function isConnected({ connection }: Entry): boolean {
  const info = connection.deref();
  return info !== undefined && info.closedMs === undefined;
}

export function softwareOf({
  clientSoftwareName: name,
  clientSoftwareVersion: version,
}: ConnectionInfo): string | null {
  return name === 'unknown' ? null : truncateString(`${name} ${version}`);
}

export function resourceKeyOf({ topic, group, transactionalId }: Omit<ErrorResource, 'partition'>): string {
  return `${truncateString(topic ?? '')}\0${truncateString(group ?? '')}\0${truncateString(transactionalId ?? '')}`;
}

function keyOf(rejection: Rejection, host: string): string {
  const { api, error, circumstance, clientId } = rejection;
  return `${api} ${error} ${circumstance} ${host} ${clientId}\0${resourceKeyOf(rejection)}`;
}

/** Truncates a client-supplied string. The result is a copy, because a slice would keep the long string in memory. */
export function truncateString(text: string, maxLength = MAX_NAME_LENGTH): string {
  return text.length > maxLength ? Buffer.from(`${text.slice(0, maxLength - 1)}…`).toString() : text;
}

function withTruncatedStrings(rejection: Rejection): Rejection {
  const { clientId, topic, group, transactionalId, instanceId, reason } = rejection;
  return {
    ...rejection,
    clientId: truncateString(clientId),
    topic: topic && truncateString(topic),
    group: group && truncateString(group),
    transactionalId: transactionalId && truncateString(transactionalId),
    instanceId: instanceId && truncateString(instanceId),
    reason: reason && truncateString(reason, MAX_REASON_LENGTH),
  };
}
