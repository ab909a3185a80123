import type { Clock } from '../../base/clock.ts';
import { RecentValues, STEP_COUNT, STEP_MS } from '../../base/recent-values.ts';
import type { OffsetSlot } from './offset-store.ts';

/** The committed offsets of the last 15 minutes, for the curves of the page. */
export class RecentCommits {
  readonly values = new RecentValues<OffsetSlot>(({ committed }) => [committed?.offset ?? -1]);
  readonly #clock: Clock;
  /** A recent time of the clock. It spares the many old records of a load a look at the clock. */
  #seenMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Must be called before a slot takes another offset. The time is that of the record, so that a load restores the past. */
  beforeCommit(slot: OffsetSlot, commitTimeMs: number): void {
    const maxAgeMs = (STEP_COUNT + 1) * STEP_MS;
    if (commitTimeMs < this.#seenMs - maxAgeMs) return;
    this.#seenMs = this.#clock.nowMs();
    if (commitTimeMs >= this.#seenMs - maxAgeMs) this.values.beforeChange(slot, Math.min(commitTimeMs, this.#seenMs));
  }
}
