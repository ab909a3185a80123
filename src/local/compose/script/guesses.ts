/** The conditions of one run that ottla cannot decide. An init script may run again with other answers. */
export class Guesses {
  /** For each condition so far, whether its usual answer is probably right. */
  readonly made = new Map<string, boolean>();
  readonly #inverted: readonly string[];

  constructor(inverted: readonly string[] = []) {
    this.#inverted = inverted;
  }

  /** `condition` must be the same text in every run. */
  exitCode(condition: string, usual: number, isLikely = false): number {
    this.made.set(condition, isLikely);
    return this.#inverted.includes(condition) ? Number(usual === 0) : usual;
  }
}
