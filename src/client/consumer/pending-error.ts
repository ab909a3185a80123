import type { AssignedPartition } from './assigned-partition.ts';

/** The first error of a fetcher, which waits until the fetched records are delivered. */
export class PendingError {
  #first: { readonly error: unknown; readonly applies: () => boolean } | undefined;
  /** The partition of the error that was set last. */
  partition: AssignedPartition | undefined;

  /**
   * The error of a partition is dropped after a seek, pause or revocation, or at its end offset. A later fetch would
   * raise it again.
   */
  set(error: unknown, partition?: AssignedPartition): void {
    if (this.isSet) return;
    const generation = partition?.seekGeneration;
    const applies = (): boolean =>
      partition === undefined ||
      (partition.seekGeneration === generation && !partition.isPaused && partition.fetchOffset < partition.endOffset);
    this.#first = { error, applies };
    this.partition = partition;
  }

  get isSet(): boolean {
    if (this.#first?.applies() === false) this.#first = undefined;
    return this.#first !== undefined;
  }

  /** Throws the error once. */
  throwIfSet(): void {
    const first = this.#first;
    this.#first = undefined;
    if (first?.applies()) throw first.error;
  }
}
