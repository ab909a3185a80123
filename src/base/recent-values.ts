/** The interval between two points of a time series. Step n begins at wall-clock time n * STEP_MS, on all brokers. */
export const STEP_MS = 5000;
/** The number of retained steps: 15 minutes. */
export const STEP_COUNT = 180;

const MAX_NOTES = 200_000;
/** At most this many steps are merged to free capacity. */
const MAX_JOINED_STEPS = 12;

export function stepOf(timeMs: number): number {
  return Math.floor(timeMs / STEP_MS);
}

/** An object whose numeric values are sampled over time. */
export interface Noted {
  /** The step of its last change. Belongs to {@link RecentValues}. */
  notedStep: number;
}

/** The objects that changed in one or more steps, and their values before that. */
interface Span<T> {
  readonly firstStep: number;
  lastStep: number;
  readonly owners: T[];
  readonly values: number[];
}

/** The values of one metric at the start of each step. The list ends with the step of its last change. */
export type Past = readonly number[];

/**
 * Keeps 15 minutes of history for the metrics of objects, without a timer. An object is sampled once for each step in
 * which it changes, and not while it is idle. Above `maxSamples` samples, old steps are merged, and then the oldest are
 * evicted.
 */
export class RecentValues<T extends Noted> {
  readonly #valuesOf: (owner: T) => readonly number[];
  readonly #maxNotes: number;
  /** Oldest first. */
  readonly #spans: Span<T>[] = [];
  noteCount = 0;
  /** The samples before this step were evicted. */
  firstKnownStep = 0;

  /** @param valuesOf returns the current values of an object, always the same number of them */
  constructor(valuesOf: (owner: T) => readonly number[], maxNotes = MAX_NOTES) {
    this.#valuesOf = valuesOf;
    this.#maxNotes = maxNotes;
  }

  /** Must be called before the values of an object change. */
  beforeChange(owner: T, timeMs: number): void {
    const step = stepOf(timeMs);
    if (step !== owner.notedStep) this.#note(owner, step);
  }

  #note(owner: T, step: number): void {
    owner.notedStep = step;
    if (step < this.firstKnownStep) return;
    const span = this.#spanOf(step);
    span.owners.push(owner);
    span.values.push(...this.#valuesOf(owner));
    if (++this.noteCount > this.#maxNotes && !this.#join()) this.#forgetOldest();
  }

  #spanOf(step: number): Span<T> {
    const spans = this.#spans;
    const at = spans.findLastIndex(({ firstStep }) => firstStep <= step);
    const known = spans[at];
    if (known !== undefined && step <= known.lastStep) return known;
    const span = { firstStep: step, lastStep: step, owners: [], values: [] };
    spans.splice(at + 1, 0, span);
    while (spans[0] !== undefined && spans[0].lastStep < step - STEP_COUNT) this.#forgetOldest();
    return span;
  }

  #forgetOldest(): void {
    const oldest = this.#spans.shift();
    if (oldest === undefined) return;
    this.noteCount -= oldest.owners.length;
    this.firstKnownStep = oldest.lastStep + 1;
  }

  /**
   * Merges the two adjacent buckets that cover the shortest time, except the newest. False when that frees no samples.
   */
  #join(): boolean {
    const spans = this.#spans;
    const lengths = spans.slice(1, -1).map(({ lastStep }, i) => lastStep - (spans[i]?.firstStep ?? 0) + 1);
    const at = lengths.indexOf(Math.min(MAX_JOINED_STEPS, ...lengths));
    const [older, newer] = [spans[at], spans[at + 1]];
    if (older === undefined || newer === undefined) return false;
    const known = new Set(older.owners);
    const width = newer.values.length / newer.owners.length;
    const countBefore = this.noteCount;
    newer.owners.forEach((owner, i) => {
      if (known.has(owner)) this.noteCount--;
      else {
        older.owners.push(owner);
        older.values.push(...newer.values.slice(i * width, (i + 1) * width));
      }
    });
    older.lastStep = newer.lastStep;
    spans.splice(at + 1, 1);
    return this.noteCount < countBefore;
  }

  /**
   * The time series of each metric of the selected objects, from `firstStep` to `lastStep`. Objects that have not
   * changed since `firstStep` are omitted. Values within merged steps are interpolated linearly.
   */
  read(firstStep: number, lastStep: number, isWanted: (owner: T) => boolean): Map<T, Past[]> {
    const found = new Map<T, { readonly pasts: number[][]; after: readonly number[] }>();
    // Backwards, because the values after a bucket are those before the next one.
    for (const span of this.#spans.filter((candidate) => candidate.lastStep >= firstStep).reverse()) {
      const width = span.values.length / span.owners.length;
      const stepCount = span.lastStep - span.firstStep + 1;
      const lastIndex = Math.min(span.lastStep, lastStep) - firstStep;
      for (let i = span.owners.length - 1; i >= 0; i--) {
        const owner = span.owners[i];
        if (owner === undefined || !isWanted(owner)) continue;
        const before = span.values.slice(i * width, (i + 1) * width);
        const entry = found.get(owner) ?? { pasts: before.map((): number[] => []), after: this.#valuesOf(owner) };
        entry.pasts.forEach((past, column) => {
          const [from = 0, to = 0] = [before[column], entry.after[column]];
          while (past.length <= lastIndex) past.push(from);
          past.fill(from, 0, lastIndex + 1);
          // A negative number stands for none.
          for (let index = Math.max(0, span.firstStep - firstStep); from >= 0 && to >= 0 && index <= lastIndex; index++)
            past[index] = from + Math.round(((to - from) * (firstStep + index - span.firstStep)) / stepCount);
        });
        entry.after = before;
        found.set(owner, entry);
      }
    }
    return new Map(Array.from(found, ([owner, { pasts }]) => [owner, pasts]));
  }
}
