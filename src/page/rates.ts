/** Measures how fast sums of offsets grow, such as the ends of a topic or the commits of a group. */
export class Rates {
  readonly #averageMs: number | undefined;
  readonly #samples = new Map<string, { readonly atMs: number; readonly sum: number }[]>();

  /** @param averageMs a rate is the average of this time; by default of the time since the last sample */
  constructor(averageMs?: number) {
    this.#averageMs = averageMs;
  }

  /** Takes a sample and returns the growth per second; 0 at first. `atMs` is monotonic. */
  of(name: string, sum: number, atMs: number): number {
    const averageMs = this.#averageMs;
    const known = this.#samples.get(name) ?? [];
    const samples = averageMs === undefined ? known.slice(-1) : known.filter((old) => atMs - old.atMs <= averageMs);
    // The offsets were reset.
    if (sum < (samples.at(-1)?.sum ?? 0)) samples.length = 0;
    const [first] = samples;
    this.#samples.set(name, [...samples, { atMs, sum }]);
    if (first === undefined || first.atMs === atMs) return 0;
    const rate = ((sum - first.sum) * 1000) / (atMs - first.atMs);
    return rate < 10 ? Math.round(rate * 10) / 10 : Math.round(rate);
  }

  /** Forgets all other names. */
  keepOnly(names: ReadonlySet<string>): void {
    for (const name of this.#samples.keys()) if (!names.has(name)) this.#samples.delete(name);
  }
}
