/**
 * Snapshot mode is for a client that reads the cluster state once and then closes, as in `ottla topics`. It caches the
 * brokers, leaders and coordinators of earlier responses. Other clients look them up for each call, as Kafka's Admin
 * client does.
 */
import { getOrInsert } from '../../common/base/get-or-insert.ts';
import type { KafkaClient } from '../client.ts';

interface Snapshot {
  readonly cache: Map<string, Promise<unknown>>;
  /** The broker id of each group's coordinator. */
  readonly coordinators: Map<string, number>;
  /** The lower bound for all timeouts. */
  minTimeoutMs: number;
}

const snapshots = new WeakMap<KafkaClient, Snapshot>();

/** @param settings the user's own settings, without ottla's defaults. Their timeouts also apply to optional requests. */
export function beginSnapshot(client: KafkaClient, settings: ReadonlyMap<string, string>): void {
  const { defaultApiTimeoutMs, requestTimeoutMs } = client.config;
  const configuredMs = settings.has('request.timeout.ms') ? requestTimeoutMs : 0;
  const minTimeoutMs = settings.has('default.api.timeout.ms') ? defaultApiTimeoutMs : configuredMs;
  snapshots.set(client, { cache: new Map(), coordinators: new Map(), minTimeoutMs });
}

export function isSnapshotMode(client: KafkaClient): boolean {
  return snapshots.has(client);
}

/** The coordinators that ListGroups and FindCoordinator have revealed; undefined outside a snapshot. */
export function knownCoordinators(client: KafkaClient): Map<string, number> | undefined {
  return snapshots.get(client)?.coordinators;
}

/** In snapshot mode, runs `request` once for each key; otherwise every time. Failures are not cached. */
export function cachedRequest<T>(client: KafkaClient, key: string, request: () => Promise<T>): Promise<T> {
  const cache = snapshots.get(client)?.cache;
  if (cache === undefined) return request();
  return getOrInsert(cache, key, () => {
    const result = request();
    result.catch(() => cache.delete(key));
    return result;
  }) as Promise<T>;
}

/** Raises the timeouts of a snapshot, for a cluster whose first responses were slow. */
export function raiseMinTimeout(client: KafkaClient, timeoutMs: number): void {
  const snapshot = snapshots.get(client);
  if (snapshot !== undefined) snapshot.minTimeoutMs = Math.max(snapshot.minTimeoutMs, Math.round(timeoutMs));
}

/**
 * The timeout of a request that a nearby cluster serves within `defaultMs`, adjusted for observed latency and the
 * user's timeouts.
 */
export function effectiveTimeoutMs(client: KafkaClient, defaultMs: number): number {
  return Math.max(defaultMs, snapshots.get(client)?.minTimeoutMs ?? 0);
}
