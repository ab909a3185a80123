import type { Backlog } from '../../admin/inspect/backlog.ts';
import type { RecordCounter } from '../../admin/inspect/record-counter.ts';
import { partitionName } from '../../common/base/topic-partition.ts';

/** In a large cluster, updates are further apart than a window. The last sample then counts up to this age. */
const MAX_SAMPLE_AGE_MS = 120_000;

/** Measures the rates of counters, such as the records of a topic or those that a group has committed. */
export class RateTracker {
  readonly #windowMs: number | undefined;
  readonly #samples = new Map<string, { readonly atMs: number; readonly sum: number }[]>();
  readonly #offsetTotals = new Map<string, { readonly offsets: ReadonlyMap<string, number>; readonly sum: number }>();

  /** @param windowMs the averaging window; by default the time since the last sample */
  constructor(windowMs?: number) {
    this.#windowMs = windowMs;
  }

  /** Takes a sample and returns the growth per second; 0 at first. `atMs` is monotonic. */
  sample(name: string, sum: number, atMs: number): number {
    const windowMs = this.#windowMs;
    const existing = this.#samples.get(name) ?? [];
    const samples =
      windowMs === undefined
        ? existing.slice(-1)
        : existing.filter((old) => atMs - old.atMs <= (old === existing.at(-1) ? MAX_SAMPLE_AGE_MS : windowMs));
    // The counter was reset.
    if (sum < (samples.at(-1)?.sum ?? 0)) samples.length = 0;
    const [first] = samples;
    this.#samples.set(name, [...samples, { atMs, sum }]);
    if (first === undefined || first.atMs === atMs) return 0;
    const rate = ((sum - first.sum) * 1000) / (atMs - first.atMs);
    return rate < 10 ? Math.round(rate * 10) / 10 : Math.round(rate);
  }

  /**
   * Like {@link sample}, for the records that offsets have advanced over: the log ends of a topic, or the commits of a
   * group.
   */
  sampleOffsets(
    name: string,
    positions: readonly Omit<Backlog, 'endOffset'>[],
    counter: RecordCounter,
    atMs: number,
  ): number {
    const before = this.#offsetTotals.get(name);
    const offsets = new Map<string, number>();
    let sum = before?.sum ?? 0;
    for (const { topic, partition, offset: endOffset } of positions) {
      const key = partitionName(topic, partition);
      sum += counter.count({ topic, partition, offset: before?.offsets.get(key) ?? endOffset, endOffset }).count;
      offsets.set(key, endOffset);
    }
    this.#offsetTotals.set(name, { offsets, sum });
    return this.sample(name, sum, atMs);
  }

  /** False until there are two samples. */
  isKnown(name: string): boolean {
    return (this.#samples.get(name)?.length ?? 0) > 1;
  }

  /** Removes all other counters. */
  retainAll(names: ReadonlySet<string>): void {
    for (const existing of [this.#samples, this.#offsetTotals])
      for (const name of existing.keys()) if (!names.has(name)) existing.delete(name);
  }
}
