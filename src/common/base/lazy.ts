/** A value that is built on first use. */
export class Lazy<T extends object> {
  readonly #build: () => T;
  readonly #waiting: ((value: T) => void)[] = [];
  #value: T | undefined;

  constructor(build: () => T) {
    this.#build = build;
  }

  get(): T {
    if (this.#value !== undefined) return this.#value;
    const value = this.#build();
    this.#value = value;
    for (const callback of this.#waiting.splice(0)) callback(value);
    return value;
  }

  /** The value, without building it. */
  get ifInitialized(): T | undefined {
    return this.#value;
  }

  /** Calls `callback` with the value: now if it is built, else before the first `get` returns. */
  whenBuilt(callback: (value: T) => void): void {
    if (this.#value === undefined) this.#waiting.push(callback);
    else callback(this.#value);
  }
}
