/** Enough for two schemas of the maximum size; about a third of a second. */
const MAX_STEPS = 1_000_000;
const TOO_COMPLEX = 'The schemas are too complex to be compared';

/** Bounds the steps of one schema comparison, which blocks the event loop. Large unions can make it quadratic. */
export class ComparisonBudget {
  #steps = MAX_STEPS;

  /** Throws Error when the budget is used up. */
  spend(steps: number): void {
    this.#steps -= steps;
    if (this.#steps < 0) throw new Error(TOO_COMPLEX);
  }

  /** Throws Error when a comparison is nested more deeply than the stack allows. */
  static checkDepth(depth: number, maxDepth: number): void {
    if (depth > maxDepth) throw new Error(TOO_COMPLEX);
  }
}
