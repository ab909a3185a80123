const MAX_OPTIONAL_STEPS = 2000;
const MAX_STEPS = 50_000;
/** The limit for a string or an array that a schema demands. */
const MAX_LENGTH = 100_000;

export const SAMPLE_UUID = '123e4567-e89b-42d3-a456-426614174000';

/** Limits the work for a sample, because a short schema can describe a huge value. */
export class SampleBudget {
  #steps = 0;

  /** False once the sample should get only what its schema requires. */
  get allowsOptional(): boolean {
    return this.#steps < MAX_OPTIONAL_STEPS;
  }

  /** Counts one value of a length. Throws Error over the limit. */
  spend(length = 0): void {
    this.#steps += 1 + length / 64;
    if (this.#steps > MAX_STEPS || length > MAX_LENGTH) throw new Error('The schema is too large or too complex');
  }
}
