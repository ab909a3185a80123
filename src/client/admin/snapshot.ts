/**
 * Snapshot mode is for a client that reads the cluster state once and then closes, as in `ottla topics`. It caches the
 * brokers, leaders and coordinators of earlier responses. Other clients look them up for each call, as Kafka's Admin
 * client does.
 */
import { getOrInsert } from '../../base/get-or-insert.ts';
import type { KafkaClient } from '../client.ts';

interface Snapshot {
  readonly answers: Map<string, Promise<unknown>>;
  /** The broker id of each group's coordinator. */
  readonly coordinators: Map<string, number>;
  /** The lower bound for all timeouts. */
  leastTimeoutMs: number;
}

const snapshots = new WeakMap<KafkaClient, Snapshot>();

/** @param settings the user's own settings, without ottla's defaults. Their timeouts also apply to optional requests. */
export function beginSnapshot(client: KafkaClient, settings: ReadonlyMap<string, string>): void {
  const { defaultApiTimeoutMs, requestTimeoutMs } = client.config;
  const givenMs = settings.has('request.timeout.ms') ? requestTimeoutMs : 0;
  const leastTimeoutMs = settings.has('default.api.timeout.ms') ? defaultApiTimeoutMs : givenMs;
  snapshots.set(client, { answers: new Map(), coordinators: new Map(), leastTimeoutMs });
}

export function isSnapshot(client: KafkaClient): boolean {
  return snapshots.has(client);
}

/** The coordinators that ListGroups and FindCoordinator have revealed; undefined outside a snapshot. */
export function knownCoordinators(client: KafkaClient): Map<string, number> | undefined {
  return snapshots.get(client)?.coordinators;
}

/** In snapshot mode, runs `request` once for each key; otherwise every time. Failures are not cached. */
export function askOnce<T>(client: KafkaClient, key: string, ask: () => Promise<T>): Promise<T> {
  const answers = snapshots.get(client)?.answers;
  if (answers === undefined) return ask();
  return getOrInsert(answers, key, () => {
    const answer = ask();
    answer.catch(() => answers.delete(key));
    return answer;
  }) as Promise<T>;
}

/** Raises the timeouts of a snapshot, for a cluster whose first responses were slow. */
export function allowAtLeast(client: KafkaClient, timeoutMs: number): void {
  const snapshot = snapshots.get(client);
  if (snapshot !== undefined) snapshot.leastTimeoutMs = Math.max(snapshot.leastTimeoutMs, Math.round(timeoutMs));
}

/**
 * The timeout of a request that a nearby cluster serves within `defaultMs`, adjusted for observed latency and the
 * user's timeouts.
 */
export function timeLimitMs(client: KafkaClient, usualMs: number): number {
  return Math.max(usualMs, snapshots.get(client)?.leastTimeoutMs ?? 0);
}
