/** A part that is built when it is first used. */
export class Lazy<T extends object> {
  readonly #build: () => T;
  readonly #waiting: ((value: T) => void)[] = [];
  #value: T | undefined;

  constructor(build: () => T) {
    this.#build = build;
  }

  /** Returns the part, and builds it at the first call. */
  get(): T {
    if (this.#value !== undefined) return this.#value;
    const value = this.#build();
    this.#value = value;
    for (const act of this.#waiting.splice(0)) act(value);
    return value;
  }

  /** The part; undefined while nobody has used it. */
  get ifBuilt(): T | undefined {
    return this.#value;
  }

  /** Calls `act` with the part: now, or before its first user gets it. */
  whenBuilt(act: (value: T) => void): void {
    if (this.#value === undefined) this.#waiting.push(act);
    else act(this.#value);
  }
}
