/** Long work without I/O, written as a generator that yields after each short step. The caller decides whether others run in between. */
import { type Clock, sleep } from '../clock.ts';

export type Steps<Result = void> = Generator<void, Result, void>;

/** Counts units of work, and ends a step after a fixed number of them. */
export class StepBudget {
  readonly #unitsPerStep: number;
  #count = 0;

  constructor(unitsPerStep: number) {
    this.#unitsPerStep = unitsPerStep;
  }

  /** True when the step is over, and the work should yield. */
  shouldYield(count = 1): boolean {
    this.#count += count;
    if (this.#count < this.#unitsPerStep) return false;
    this.#count = 0;
    return true;
  }
}

export function runStepsSync<Result>(steps: Steps<Result>): Result {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

/**
 * Runs each step in its own event loop iteration, so that a broker in this process can serve its clients. Unlike
 * `TimeSlicer`, it keeps the process alive.
 */
export async function runStepsAsync<Result>(steps: Steps<Result>, clock: Clock): Promise<Result> {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
    await sleep(clock, 0);
  }
}
