import type { Clock } from '../../../common/base/clock.ts';
import { MetricHistory, STEP_COUNT, STEP_MS } from '../../../common/base/metric-history.ts';
import type { OffsetSlot } from './offset-store.ts';

/** The number of offset changes retained per partition. Changes in quick succession are coalesced. */
const MAX_CHANGES = 16;
const MIN_CHANGE_INTERVAL_MS = 2500;

/** The last changes of a committed offset as [timestamp, offset], oldest first, and whether earlier ones may be missing. */
export function recentOffsetChanges({ recentChanges }: OffsetSlot): {
  commitHistory: [number, number][];
  isHistoryTruncated: boolean;
} {
  const pairs = recentChanges.flatMap((timeMs, i): [number, number][] =>
    i % 2 === 0 ? [[timeMs, recentChanges[i + 1] ?? 0]] : [],
  );
  return { commitHistory: pairs, isHistoryTruncated: pairs.length === MAX_CHANGES };
}

function recordChange(changes: number[], timeMs: number, offset: number): void {
  let at = changes.length;
  if (at >= 4 && timeMs - (changes[at - 4] ?? 0) < MIN_CHANGE_INTERVAL_MS) at -= 2;
  else if (at === 2 * MAX_CHANGES) {
    changes.copyWithin(0, 2);
    at -= 2;
  }
  changes[at] = timeMs;
  changes[at + 1] = offset;
}

export type CommitListener = Pick<RecentCommits, 'beforeCommit'>;

/**
 * The committed offsets of the last 15 minutes for the web UI's charts, and the exact last changes for a group's health
 * status.
 */
export class RecentCommits {
  readonly values = new MetricHistory<OffsetSlot>(({ committed }) => [committed?.offset ?? -1]);
  readonly #clock: Clock;
  /** Avoids reading the clock for each old record while a partition loads. */
  #cachedNowMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Must be called before a slot's offset changes. Takes the record's timestamp, so that replaying the log restores the
   * history.
   */
  beforeCommit(slot: OffsetSlot, commitTimeMs: number, offset: number): void {
    recordChange(slot.recentChanges, commitTimeMs, offset);
    const maxAgeMs = (STEP_COUNT + 1) * STEP_MS;
    if (commitTimeMs < this.#cachedNowMs - maxAgeMs) return;
    this.#cachedNowMs = this.#clock.nowMs();
    if (commitTimeMs >= this.#cachedNowMs - maxAgeMs)
      this.values.beforeChange(slot, Math.min(commitTimeMs, this.#cachedNowMs));
  }
}
