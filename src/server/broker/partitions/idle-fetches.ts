/** A partition of a fetch session that fetches skip, because the client is caught up on it. */
export interface IdleFetch {
  /** The wall-clock time of the session's last request, which counts as a fetch of this partition. */
  readonly lastFetchMs: number;
  /** Reactivates the partition, so that the session's delayed or next fetch reads it. */
  wake(): void;
}

/** Holds idle fetches, and wakes them when the partition changes. */
export interface IdleFetchSet {
  add(fetch: IdleFetch): void;
  remove(fetch: IdleFetch): void;
}

/** The idle fetches of one replica. Most replicas have none or a few. */
export class IdleFetches implements IdleFetchSet {
  #fetches: IdleFetch[] | undefined;

  get all(): readonly IdleFetch[] {
    return this.#fetches ?? [];
  }

  add(fetch: IdleFetch): void {
    if (this.#fetches === undefined) this.#fetches = [fetch];
    else this.#fetches.push(fetch);
  }

  remove(fetch: IdleFetch): void {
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
