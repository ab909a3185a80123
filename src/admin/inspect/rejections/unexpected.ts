/** Merges the rejected requests of all brokers, and keeps those that healthy clients do not cause. */

import { classifyClient } from '../../../common/base/client-ids.ts';
import { groupBy } from '../../../common/base/get-or-insert.ts';
import type { ErrorName } from '../../../common/protocol/error-codes.ts';
import {
  INTERACTIVE_COMMAND_TOLERANCE,
  MAX_STREAK_GAP_MS,
  PRODUCER_FENCED_ERRORS,
  toleranceOf,
  UNKNOWN_TOPIC_ERRORS,
} from '../../../common/protocol/expected-errors.ts';
import type { RejectionSummary } from '../../../server/broker/operations.ts';

/**
 * The rejections of one client with one error for one resource, on all brokers. The details are those of the first one,
 * so that all brokers report the same message.
 */
export interface UnexpectedRejection extends RejectionSummary {
  readonly apis: readonly string[];
  readonly topics: readonly string[];
  /**
   * Why the rejection is unexpected. `never-normal`: healthy clients never get this error. `lost-records`: a Produce
   * failed for good. `lasts`: a normally transient error persists. `repeated-fencing`: producers keep fencing each
   * other. `failed-change`: an admin request failed.
   */
  readonly category: 'never-normal' | 'lost-records' | 'lasts' | 'repeated-fencing' | 'failed-change';
}

/** A client that has had no error for this long, or for three of its retry intervals, has recovered from a transient error. */
const MIN_ERROR_FREE_MS = 10_000;
/** An interactive command ends within this time after its error. */
const COMMAND_EXIT_MS = 5000;
/** A success does not clear these, because it belongs to the other process. */
const DUPLICATE_INSTANCE_ERRORS: readonly ErrorName[] = ['FENCED_INSTANCE_ID'];

/** The rejections that are findings, the oldest first. */
export function unexpectedRejections(all: readonly RejectionSummary[], nowMs: number): UnexpectedRejection[] {
  const fencings = fencingCounts(
    all.filter((summary) => isFencing(summary) && nowMs - summary.lastMs <= MAX_STREAK_GAP_MS),
  );
  const unexpected = all.flatMap((summary) => {
    const isRepeated = isFencing(summary) && (fencings.get(summary.transactionalId) ?? 0) > 1;
    const category = isRepeated ? 'repeated-fencing' : categoryOf(summary, nowMs);
    return category === undefined
      ? []
      : { ...summary, category, apis: [summary.api], topics: summary.topic === null ? [] : [summary.topic] };
  });
  return [...groupBy(unexpected, identityOf).values()].flatMap(mergeRejections).sort((a, b) => a.firstMs - b.firstMs);
}

function isFencing({ error, transactionalId }: RejectionSummary): boolean {
  return transactionalId !== null && PRODUCER_FENCED_ERRORS.includes(error);
}

/** The number of fenced producers for each transactional id. One producer is rejected in several APIs, and by several brokers. */
function fencingCounts(fencings: readonly RejectionSummary[]): Map<string | null, number> {
  const counts = new Map<string | null, number>();
  for (const clientFencings of groupBy(fencings, (it) =>
    JSON.stringify([it.transactionalId, it.host, it.clientId]),
  ).values()) {
    const id = clientFencings[0]?.transactionalId ?? null;
    counts.set(id, (counts.get(id) ?? 0) + Math.max(...clientFencings.map(({ producerCount }) => producerCount)));
  }
  return counts;
}

function categoryOf(summary: RejectionSummary, nowMs: number): UnexpectedRejection['category'] | undefined {
  // A run is the current streak of rejections, and a relapse is a rejection that recurs soon after a success.
  const { api, error, hasEnded, runCount, runSinceMs, lastMs } = summary;
  const tolerance = toleranceOf(summary);
  const sinceLastErrorMs = nowMs - lastMs;
  if (tolerance === null) {
    // A producer retries a storage error, and drops its records after any other of these errors.
    const isLoss = api === 'Produce' && (error !== 'KAFKA_STORAGE_ERROR' || summary.circumstance === 'unanswered');
    if (isLoss) return 'lost-records';
    const isRecurring =
      sinceLastErrorMs <= MAX_STREAK_GAP_MS && (summary.relapseCount > 1 || DUPLICATE_INSTANCE_ERRORS.includes(error));
    return !hasEnded || isRecurring ? 'never-normal' : undefined;
  }
  if (hasEnded || sinceLastErrorMs > MAX_STREAK_GAP_MS) return undefined;
  const durationMs = lastMs - runSinceMs;
  const isPersistent = runCount > tolerance.times && durationMs >= tolerance.forMs;
  if (tolerance === INTERACTIVE_COMMAND_TOLERANCE) {
    const isApplication = summary.isConnected || classifyClient(summary.clientId) === 'application';
    return isPersistent || (isApplication && nowMs - runSinceMs >= COMMAND_EXIT_MS) ? 'failed-change' : undefined;
  }
  // A success on another broker is not seen here, so a rejection must still be going on.
  const isOngoing =
    tolerance.forMs === 0 || sinceLastErrorMs <= Math.max(MIN_ERROR_FREE_MS, (3 * durationMs) / runCount);
  return isPersistent && isOngoing ? 'lasts' : undefined;
}

/** Equal for the rejections that make one finding. */
function identityOf(rejection: UnexpectedRejection): string {
  const { clientId, host, error, topic, group, transactionalId, category } = rejection;
  if (category === 'repeated-fencing') return JSON.stringify([category, transactionalId]);
  if (UNKNOWN_TOPIC_ERRORS.includes(error)) return JSON.stringify([clientId, host, UNKNOWN_TOPIC_ERRORS[0], topic]);
  return JSON.stringify([clientId, host, error, group ?? topic ?? transactionalId]);
}

function mergeRejections(rejections: readonly UnexpectedRejection[]): UnexpectedRejection | [] {
  const [first] = rejections.toSorted((a, b) => a.firstMs - b.firstMs || a.host.localeCompare(b.host));
  if (first === undefined) return [];
  return {
    ...first,
    apis: [...new Set(rejections.map(({ api }) => api))].sort(),
    topics: [...new Set(rejections.flatMap(({ topics }) => topics))].sort(),
    partitions: [
      ...new Set(rejections.flatMap(({ topic, partitions }) => (topic === first.topic ? partitions : []))),
    ].sort((a, b) => a - b),
    count: rejections.reduce((sum, { count }) => sum + count, 0),
    lastMs: Math.max(...rejections.map(({ lastMs }) => lastMs)),
    isConnected: rejections.some(({ isConnected }) => isConnected),
  };
}
