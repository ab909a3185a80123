import { basename } from 'node:path';

/**
 * Weighs the steps of a disk so that each kind of step is chosen equally often. Otherwise checkpoints and new segments would get nearly
 * all crashes, and the few renames of a compaction hardly any.
 */
export class StepWeights {
  readonly #counts = new Map<string, number>();
  #total = 0;
  #previous = '';

  /** Counts a step. Its kind is its file's name and that of the step before, without numbers. Returns 1 for a step of average frequency. */
  weigh(path: string): number {
    const name = basename(path).replace(/\d+/g, '');
    const kind = `${this.#previous}/${name}`;
    const count = (this.#counts.get(kind) ?? 0) + 1;
    this.#counts.set(kind, count);
    this.#previous = name;
    return ++this.#total / this.#counts.size / count;
  }
}
