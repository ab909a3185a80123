/** A partition of a fetch session that fetches pass over, because its client knows all about it. */
export interface RestingFetch {
  /** The wall-clock time of the session's last request, which counts as a fetch of this partition. */
  readonly lastFetchMs: number;
  /** Ends the rest, so that the session's waiting or next fetch looks at the partition. */
  wake(): void;
}

/** Keeps resting fetches, and wakes them when it has news. */
export interface RestingPlace {
  add(fetch: RestingFetch): void;
  remove(fetch: RestingFetch): void;
}

/** The fetches that rest at one replica. Most replicas have none or a few. */
export class RestingFetches implements RestingPlace {
  #fetches: RestingFetch[] | undefined;

  get all(): readonly RestingFetch[] {
    return this.#fetches ?? [];
  }

  add(fetch: RestingFetch): void {
    if (this.#fetches === undefined) this.#fetches = [fetch];
    else this.#fetches.push(fetch);
  }

  remove(fetch: RestingFetch): void {
    const index = this.#fetches?.indexOf(fetch) ?? -1;
    if (index >= 0) this.#fetches?.splice(index, 1);
  }

  wakeAll(): void {
    const fetches = this.#fetches;
    if (fetches === undefined) return;
    this.#fetches = undefined;
    for (const fetch of fetches) fetch.wake();
  }
}
