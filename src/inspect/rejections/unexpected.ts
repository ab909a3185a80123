/** Merges the rejected requests of all brokers, and keeps those that healthy clients do not cause. */
import { classifyClient } from '../../base/own-clients.ts';
import type { RejectionSummary } from '../../broker/operations.ts';
import { groupBy } from '../../client/admin/by-topic.ts';
import type { ErrorName } from '../../protocol/error-codes.ts';
import { FENCINGS, MISSING_TOPICS, ONE_COMMAND, RUN_GAP_MS, toleranceOf } from '../../protocol/expected-errors.ts';

/**
 * The rejections of one client with one error for one resource, on all brokers. The details are those of the first one,
 * so that all brokers report the same message.
 */
export interface UnexpectedRejection extends RejectionSummary {
  readonly apis: readonly string[];
  readonly topics: readonly string[];
  /** The reason why the rejection is unexpected. */
  readonly ground: 'never-normal' | 'lost-records' | 'lasts' | 'repeated-fencing' | 'failed-change';
}

/** A client that has had no error for this long, or for three of its retry intervals, has recovered from a transient error. */
const MIN_QUIET_MS = 10_000;
/** An interactive command ends within this time after its error. */
const COMMAND_MS = 5000;
/** A success does not clear these, because it belongs to the other process. */
const DUPLICATE_INSTANCES: readonly ErrorName[] = ['FENCED_INSTANCE_ID'];

/** The rejections that are findings, the oldest first. */
export function unexpectedRejections(all: readonly RejectionSummary[], nowMs: number): UnexpectedRejection[] {
  const fencings = fencingCounts(all.filter((seen) => isFencing(seen) && nowMs - seen.lastMs <= RUN_GAP_MS));
  const open = all.flatMap((seen) => {
    const isRepeated = isFencing(seen) && (fencings.get(seen.transactionalId) ?? 0) > 1;
    const ground = isRepeated ? 'repeated-fencing' : groundOf(seen, nowMs);
    return ground === undefined
      ? []
      : { ...seen, ground, apis: [seen.api], topics: seen.topic === null ? [] : [seen.topic] };
  });
  return [...groupBy(open, identityOf).values()].flatMap(merged).sort((a, b) => a.firstMs - b.firstMs);
}

function isFencing({ error, transactionalId }: RejectionSummary): boolean {
  return transactionalId !== null && FENCINGS.includes(error);
}

/** The number of fenced producers for each transactional id. One producer is rejected in several APIs, and by several brokers. */
function fencingCounts(fencings: readonly RejectionSummary[]): Map<string | null, number> {
  const counts = new Map<string | null, number>();
  for (const own of groupBy(fencings, (it) => JSON.stringify([it.transactionalId, it.host, it.clientId])).values()) {
    const id = own[0]?.transactionalId ?? null;
    counts.set(id, (counts.get(id) ?? 0) + Math.max(...own.map(({ producerCount }) => producerCount)));
  }
  return counts;
}

function groundOf(seen: RejectionSummary, nowMs: number): UnexpectedRejection['ground'] | undefined {
  const { api, error, hasEnded, runCount, runSinceMs, lastMs } = seen;
  const tolerance = toleranceOf(seen);
  const quietMs = nowMs - lastMs;
  if (tolerance === null) {
    // A producer waits for a disk, and gives up its records after any other of these errors.
    const isLoss = api === 'Produce' && (error !== 'KAFKA_STORAGE_ERROR' || seen.circumstance === 'unanswered');
    if (isLoss) return 'lost-records';
    const isRecurring = quietMs <= RUN_GAP_MS && (seen.relapseCount > 1 || DUPLICATE_INSTANCES.includes(error));
    return !hasEnded || isRecurring ? 'never-normal' : undefined;
  }
  if (hasEnded || quietMs > RUN_GAP_MS) return undefined;
  const lastedMs = lastMs - runSinceMs;
  const hasLasted = runCount > tolerance.times && lastedMs >= tolerance.forMs;
  if (tolerance === ONE_COMMAND) {
    const isProgram = seen.isConnected || classifyClient(seen.clientId) === 'application';
    return hasLasted || (isProgram && nowMs - runSinceMs >= COMMAND_MS) ? 'failed-change' : undefined;
  }
  // A success on another broker is not seen here, so a rejection must still be going on.
  const isOngoing = tolerance.forMs === 0 || quietMs <= Math.max(MIN_QUIET_MS, (3 * lastedMs) / runCount);
  return hasLasted && isOngoing ? 'lasts' : undefined;
}

/** Equal for the rejections that make one finding. */
function identityOf(rejection: UnexpectedRejection): string {
  const { clientId, host, error, topic, group, transactionalId, ground } = rejection;
  if (ground === 'repeated-fencing') return JSON.stringify([ground, transactionalId]);
  if (MISSING_TOPICS.includes(error)) return JSON.stringify([clientId, host, MISSING_TOPICS[0], topic]);
  return JSON.stringify([clientId, host, error, group ?? topic ?? transactionalId]);
}

function merged(same: readonly UnexpectedRejection[]): UnexpectedRejection | [] {
  const [first] = same.toSorted((a, b) => a.firstMs - b.firstMs || a.host.localeCompare(b.host));
  if (first === undefined) return [];
  return {
    ...first,
    apis: [...new Set(same.map(({ api }) => api))].sort(),
    topics: [...new Set(same.flatMap(({ topics }) => topics))].sort(),
    partitions: [...new Set(same.flatMap(({ topic, partitions }) => (topic === first.topic ? partitions : [])))].sort(
      (a, b) => a - b,
    ),
    count: same.reduce((sum, { count }) => sum + count, 0),
    lastMs: Math.max(...same.map(({ lastMs }) => lastMs)),
    isConnected: same.some(({ isConnected }) => isConnected),
  };
}
