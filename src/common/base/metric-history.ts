/** The interval between two points of a time series. Step n begins at wall-clock time n * STEP_MS, on all brokers. */
export const STEP_MS = 5000;
/** The number of retained steps: 15 minutes. */
export const STEP_COUNT = 180;

const MAX_SAMPLES = 200_000;
/** At most this many steps are merged to free capacity. */
const MAX_MERGED_STEPS = 12;

export function stepOf(timeMs: number): number {
  return Math.floor(timeMs / STEP_MS);
}

/** An object whose numeric values are sampled over time. */
export interface Sampled {
  /** The step of its last change. Managed by {@link MetricHistory}. */
  sampledStep: number;
}

/** The objects that changed in one or more steps, and their values before that. */
interface Bucket<T> {
  readonly firstStep: number;
  lastStep: number;
  readonly sources: T[];
  readonly values: number[];
}

/** The values of one metric at the start of each step. The list ends with the step of its last change. */
export type SampleSeries = readonly number[];

/**
 * Keeps 15 minutes of history for the metrics of objects, without a timer. An object is sampled once for each step in
 * which it changes, and not while it is idle. Above `maxSamples` samples, old steps are merged, and then the oldest are
 * evicted.
 */
export class MetricHistory<T extends Sampled> {
  readonly #valuesOf: (source: T) => readonly number[];
  readonly #maxSamples: number;
  /** Oldest first. */
  readonly #buckets: Bucket<T>[] = [];
  sampleCount = 0;
  /** The samples before this step were evicted. */
  firstKnownStep = 0;

  /** @param valuesOf returns the current values of an object, always the same number of them */
  constructor(valuesOf: (source: T) => readonly number[], maxSamples = MAX_SAMPLES) {
    this.#valuesOf = valuesOf;
    this.#maxSamples = maxSamples;
  }

  /** Must be called before the values of an object change. */
  beforeChange(source: T, timeMs: number): void {
    const step = stepOf(timeMs);
    if (step !== source.sampledStep) this.#sample(source, step);
  }

  #sample(source: T, step: number): void {
    source.sampledStep = step;
    if (step < this.firstKnownStep) return;
    const bucket = this.#bucketOf(step);
    bucket.sources.push(source);
    bucket.values.push(...this.#valuesOf(source));
    if (++this.sampleCount > this.#maxSamples && !this.#merge()) this.#evictOldest();
  }

  #bucketOf(step: number): Bucket<T> {
    const buckets = this.#buckets;
    const at = buckets.findLastIndex(({ firstStep }) => firstStep <= step);
    const known = buckets[at];
    if (known !== undefined && step <= known.lastStep) return known;
    const bucket = { firstStep: step, lastStep: step, sources: [], values: [] };
    buckets.splice(at + 1, 0, bucket);
    while (buckets[0] !== undefined && buckets[0].lastStep < step - STEP_COUNT) this.#evictOldest();
    return bucket;
  }

  #evictOldest(): void {
    const oldest = this.#buckets.shift();
    if (oldest === undefined) return;
    this.sampleCount -= oldest.sources.length;
    this.firstKnownStep = oldest.lastStep + 1;
  }

  /**
   * Merges the two adjacent buckets that cover the shortest time, except the newest. False when that frees no samples.
   */
  #merge(): boolean {
    const buckets = this.#buckets;
    const lengths = buckets.slice(1, -1).map(({ lastStep }, i) => lastStep - (buckets[i]?.firstStep ?? 0) + 1);
    const at = lengths.indexOf(Math.min(MAX_MERGED_STEPS, ...lengths));
    const [older, newer] = [buckets[at], buckets[at + 1]];
    if (older === undefined || newer === undefined) return false;
    const known = new Set(older.sources);
    const width = newer.values.length / newer.sources.length;
    const countBefore = this.sampleCount;
    newer.sources.forEach((source, i) => {
      if (known.has(source)) this.sampleCount--;
      else {
        older.sources.push(source);
        older.values.push(...newer.values.slice(i * width, (i + 1) * width));
      }
    });
    older.lastStep = newer.lastStep;
    buckets.splice(at + 1, 1);
    return this.sampleCount < countBefore;
  }

  /**
   * The time series of each metric of the selected objects, from `firstStep` to `lastStep`. Objects that have not
   * changed since `firstStep` are omitted. Values within merged steps are interpolated linearly.
   */
  read(firstStep: number, lastStep: number, isSelected: (source: T) => boolean): Map<T, SampleSeries[]> {
    const found = new Map<T, { readonly series: number[][]; after: readonly number[] }>();
    // Backwards, because the values after a bucket are those before the next one.
    for (const bucket of this.#buckets.filter((candidate) => candidate.lastStep >= firstStep).reverse()) {
      const width = bucket.values.length / bucket.sources.length;
      const stepCount = bucket.lastStep - bucket.firstStep + 1;
      const lastIndex = Math.min(bucket.lastStep, lastStep) - firstStep;
      for (let i = bucket.sources.length - 1; i >= 0; i--) {
        const source = bucket.sources[i];
        if (source === undefined || !isSelected(source)) continue;
        const before = bucket.values.slice(i * width, (i + 1) * width);
        const entry = found.get(source) ?? { series: before.map((): number[] => []), after: this.#valuesOf(source) };
        entry.series.forEach((points, column) => {
          const [from = 0, to = 0] = [before[column], entry.after[column]];
          while (points.length <= lastIndex) points.push(from);
          points.fill(from, 0, lastIndex + 1);
          // A negative number stands for none.
          for (
            let index = Math.max(0, bucket.firstStep - firstStep);
            from >= 0 && to >= 0 && index <= lastIndex;
            index++
          )
            points[index] = from + Math.round(((to - from) * (firstStep + index - bucket.firstStep)) / stepCount);
        });
        entry.after = before;
        found.set(source, entry);
      }
    }
    return new Map(Array.from(found, ([source, { series }]) => [source, series]));
  }
}
