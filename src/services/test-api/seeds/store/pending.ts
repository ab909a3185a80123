/**
 * The marker file of a seed, reseed or restore in progress. It is in the data directory, so the next startup finds it
 * after a kill. Its mtime is a heartbeat, kept slightly in the future: an upper bound on when the operation last wrote.
 */

import { existsSync, statSync, truncateSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Timer } from '../../../../common/base/clock.ts';
import { messageOf } from '../../../../common/base/errors.ts';
import { parseObject } from '../../../../common/base/json-object.ts';
import { KafkaError } from '../../../../common/base/kafka-error.ts';
import { ephemeralFileSystem, nodeFileSystem } from '../../../../common/base/system/files/file-system.ts';
import { OWNER_ONLY, SNAPSHOT_FILE_PREFIX } from '../../../../common/base/system/files/safe-removal.ts';
import { hintText, type Message, safeMessage } from '../../../../common/base/text/hint.ts';
import type { TestApiSession } from '../../session.ts';
import type { TestCluster } from '../../test-cluster.ts';

const FILE_NAME = `${SNAPSHOT_FILE_PREFIX}pending.json`;
const HEARTBEAT_INTERVAL_MS = 100;
const MTIME_LEAD_MS = 500;
/** Reserves space for {@link PendingMarker.left}, because the file may be unable to grow on a full disk. */
const PADDING = ' '.repeat(40);

export interface PendingRestore {
  readonly kind: 'restore';
  /** The name of the snapshot. */
  readonly state: string;
  /** The topics that existed before the restore. Topics created later are left alone. */
  readonly present: readonly string[];
  /** The topics to empty and to seed; undefined for all. */
  readonly only: readonly string[] | undefined;
}

/** A seed's progress is in the seed store. */
export type PendingOperation =
  { readonly kind: 'seed' } | { readonly kind: 'reseed'; readonly schemas: boolean } | PendingRestore;

export interface PendingMarker {
  /** The operation; undefined when the marker is corrupt. */
  readonly work: PendingOperation | undefined;
  /** The process that runs or ran the operation. */
  readonly pid: number;
  /** The operation wrote nothing after this time. */
  readonly activeUntilMs: number;
  /**
   * Set when a broker kept running after the operation failed: the digest of its data at that point, or null when
   * unknown.
   */
  readonly left?: string | null | undefined;
}

/** Checked on every startup, so that the seeding code is loaded only when needed. */
export function hasPendingMarker(directory: string | undefined): boolean {
  return directory !== undefined && existsSync(join(directory, FILE_NAME));
}

/** An external cluster (OTTLA_USE) has no marker, because its run directory is never reused. */
function pathOf({ directory, external }: TestCluster): string | undefined {
  return directory === undefined || external !== undefined ? undefined : join(directory(), FILE_NAME);
}

export function readPendingMarker(target: TestCluster): PendingMarker | undefined {
  const path = pathOf(target);
  const stats = path === undefined ? undefined : statSync(path, { throwIfNoEntry: false });
  if (path === undefined || stats === undefined) return undefined;
  const {
    work: operation,
    pid = 0,
    left: contentDigest,
  }: Partial<PendingMarker> = parseObject(nodeFileSystem.readFile(path).toString()) ?? {};
  return { work: operation, pid, left: contentDigest, activeUntilMs: stats.mtimeMs };
}

/** The message for an interrupted operation that is not resumed. */
export function interruptedMessage({ work: operation }: PendingMarker, cause?: string): Message {
  const why = cause === undefined ? '' : ` It cannot be finished now: ${cause.replace(/\.$/, '')}.`;
  const hint = hintText`To replace all records with the seeds, which needs --allow-control, run: [[ottla clear --reseed]]`;
  return safeMessage(
    hintText`the last ${operation?.kind ?? 'reseed or restore'} was interrupted, so seeded data may be missing.${why} ${hint}`,
  );
}

export function removePendingMarker(target: TestCluster): void {
  const path = pathOf(target);
  if (path !== undefined && existsSync(path)) nodeFileSystem.remove(path);
}

/**
 * Records that the broker serves clients while a reseed or restore is unfinished, so that a later startup does not undo
 * their writes.
 */
export function markBrokerContinued(target: TestCluster, contentDigest: string | null): void {
  const [path, pending] = [pathOf(target), readPendingMarker(target)];
  if (path === undefined || pending?.work === undefined || pending.work.kind === 'seed') return;
  const text = JSON.stringify({ work: pending.work, pid: pending.pid, left: contentDigest });
  try {
    writeFileSync(path, text.padEnd(statSync(path).size), { flag: 'r+' });
  } catch {
    // Startup never resumes from a corrupt marker.
    truncateSync(path);
  }
}

/**
 * Like {@link markBrokerContinued}, after a failure. A single broker that is shutting down serves no more clients, so
 * that counts as a kill.
 */
export async function markOperationFailed(target: TestCluster): Promise<void> {
  const [broker] = target.kind === 'broker' ? target.brokers() : [];
  if ((await broker?.operations.health().catch(() => undefined))?.isStopping) return;
  const view = await broker?.operations.viewState().catch(() => undefined);
  markBrokerContinued(target, null);
  if (view !== undefined) markBrokerContinued(target, (await import('./content.ts')).brokerContentDigest(view) ?? null);
}

/**
 * Runs an operation under its marker, which remains on failure. Throws KafkaError up front when the marker cannot be
 * written.
 * @param needsMarker false for an operation without seeds, which then runs anyway, since it may free space on a full
 *   disk
 */
export async function withPendingMarker<T>(
  { target, clock }: TestApiSession,
  operation: PendingOperation,
  steps: () => Promise<T>,
  needsMarker = true,
): Promise<T> {
  const path = pathOf(target);
  if (path === undefined) return steps();
  // No fsync otherwise: suites restore after each test, and snapshots are not synced either.
  const fileSystem = operation.kind === 'reseed' ? nodeFileSystem : ephemeralFileSystem;
  try {
    fileSystem.writeFileAtomically(path, JSON.stringify({ work: operation, pid: process.pid }) + PADDING, OWNER_ONLY);
  } catch (error) {
    if (!needsMarker) return steps();
    const problem = `the ${operation.kind} has changed no records, because ${path} cannot be written: ${messageOf(error)}`;
    throw new KafkaError('KAFKA_STORAGE_ERROR', problem, { cause: error });
  }
  const touch = (aheadMs: number): void => {
    const seconds = (clock.nowMs() + aheadMs) / 1000;
    try {
      utimesSync(path, seconds, seconds);
    } catch {
      // An older mtime only makes the next startup less likely to resume the operation.
    }
  };
  const heartbeat = (): void => {
    touch(MTIME_LEAD_MS);
    timer = clock.schedule(HEARTBEAT_INTERVAL_MS, heartbeat, true);
  };
  let timer: Timer | undefined;
  heartbeat();
  try {
    const result = await steps();
    removePendingMarker(target);
    return result;
  } catch (error) {
    timer?.cancel();
    // Do not mask the operation's error.
    await markOperationFailed(target).catch(() => {});
    touch(0);
    throw error;
  } finally {
    timer?.cancel();
  }
}
