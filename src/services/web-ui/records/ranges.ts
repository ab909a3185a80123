import type { Query } from '../../../admin/inspect/search/query.ts';
import { isInternalTopic } from '../../../common/base/internal-topics.ts';
import type { ReadableLog } from './logs.ts';
import type { ScanRange } from './newest-first.ts';

/** True when a partition may have records that match a query. Internal topics must be named explicitly. */
export function isInQueryScope(query: Query, log: ReadableLog): boolean {
  return (query.hasInternalTopics || !isInternalTopic(log.topic)) && query.matchesPartition(log) !== false;
}

/** The offset ranges that a query has to scan. `endOf` limits them; the default is the current log end. */
export async function rangesToScan(
  query: Query,
  logs: readonly ReadableLog[],
  endOf: (log: ReadableLog) => number = ({ endOffset }) => endOffset,
): Promise<ScanRange[]> {
  const { afterMs, offset } = query;
  const ranges = logs
    .filter((log) => isInQueryScope(query, log))
    .map((log) => ({
      log,
      from: Math.max(log.startOffset, offset ?? 0),
      end: Math.min(endOf(log), offset === undefined ? Number.POSITIVE_INFINITY : offset + 1),
    }))
    .filter(({ from, end }) => from < end);
  // Negative timestamps have special meanings in ListOffsets.
  if (afterMs <= 0) return ranges;
  return Promise.all(
    ranges.map(async ({ log, from, end }) => ({
      log,
      from: Math.max(from, await offsetAt(log, afterMs)),
      end,
    })),
  );
}

async function offsetAt(log: ReadableLog, timeMs: number): Promise<number> {
  try {
    return (await log.offsetForTimestamp(timeMs)) ?? log.endOffset;
  } catch {
    // The log is corrupt there, so it is scanned from its start.
    return log.startOffset;
  }
}
