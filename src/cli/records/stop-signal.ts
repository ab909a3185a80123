/**
 * Cancels pending waits. Racing against one long-lived promise would also work, but would leak memory for every wait
 * until the stop.
 */
export class StopSignal {
  #isStopped = false;
  readonly #waiting = new Set<(result: undefined) => void>();

  get isStopped(): boolean {
    return this.#isStopped;
  }

  stop(): void {
    this.#isStopped = true;
    for (const resolve of this.#waiting) resolve(undefined);
  }

  /** Resolves to the result of `work`, or to undefined at the stop. Later errors of the work are ignored. */
  race<T>(work: Promise<T>): Promise<T | undefined> {
    return new Promise((resolve, reject) => {
      this.#waiting.add(resolve);
      work.then(resolve, reject).then(() => this.#waiting.delete(resolve));
      if (this.#isStopped) resolve(undefined);
    });
  }
}
