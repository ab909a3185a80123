/** Long work without I/O, written as a generator that yields after each short step. The caller decides whether others run in between. */
import { type Clock, sleep } from '../clock.ts';
import { SLICE_MS } from './time-slicer.ts';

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

/** Like {@link runStepsAsync} for tiny or uneven steps: each event loop iteration runs as many as fit into a time slice. */
export async function runStepsInSlices<Result>(steps: Steps<Result>, clock: Clock): Promise<Result> {
  for (;;) {
    const endMs = clock.monotonicMs() + SLICE_MS;
    do {
      const step = steps.next();
      if (step.done === true) return step.value;
    } while (clock.monotonicMs() < endMs);
    await sleep(clock, 0);
  }
}

/** Maps each item in a step of its own, or as many as the budget allows. */
export function* mapInSteps<T, R>(
  items: Iterable<T>,
  map: (item: T, index: number) => R,
  budget?: StepBudget,
): Steps<R[]> {
  const results: R[] = [];
  for (const item of items) {
    results.push(map(item, results.length));
    if (budget?.shouldYield() ?? true) yield;
  }
  return results;
}

/** `Array.map` that lets others run after each time slice. */
export function mapInSlices<T, R>(clock: Clock, items: Iterable<T>, map: (item: T, index: number) => R): Promise<R[]> {
  return runStepsInSlices(mapInSteps(items, map), clock);
}
