import type { LogPlace } from '../../log/partition-log-types.ts';
import type { FetchIsolation, Partition } from '../partitions/partition.ts';
import type { FetchPartition } from '../requests/fetch-partitions.ts';

export interface FetchArrivalsOptions {
  readonly isolation: FetchIsolation;
  readonly minBytes: number;
  readonly mustLead: boolean;
  readonly isFollower: boolean;
  /** True while replication of the partition is throttled. */
  isThrottled(partition: Partition): boolean;
  /** True when this replica no longer exists: its topic was deleted, and perhaps created again. */
  isGone(partition: Partition): boolean;
}

/** The data of one partition that arrived after the fetch offset. */
interface Arrival {
  readonly partition: Partition;
  readonly requested: FetchPartition;
  /** The position of the fetch offset in the log. */
  start: LogPlace | undefined;
  sizeBytes: number;
}

/**
 * Tells when enough data has arrived for a waiting fetch. Hundreds of fetches may wait for one partition, and every
 * append checks all of them. Therefore nothing is read: the size is the distance between two positions in a segment, as
 * in Kafka's DelayedFetch.
 */
export class FetchArrivals {
  readonly #options: FetchArrivalsOptions;
  readonly #arrivals = new Map<object, Arrival>();
  #totalBytes = 0;
  /** True after a throttle, whose end causes no event: every check then covers all partitions. */
  #hasThrottled = false;

  constructor(options: FetchArrivalsOptions) {
    this.#options = options;
  }

  /** The partitions whose changes the purgatory must report. */
  get keys(): object[] {
    return [...this.#arrivals.keys()];
  }

  watch(partition: Partition, requested: FetchPartition): void {
    this.#arrivals.set(partition, { partition, requested, start: undefined, sizeBytes: 0 });
  }

  /** True when the fetch can complete. `touched` is the partition that changed; undefined checks all. */
  isEnough(touched?: object): boolean {
    const changed = touched === undefined || this.#hasThrottled ? undefined : this.#arrivals.get(touched);
    if (changed !== undefined) return this.#update(changed);
    for (const arrival of this.#arrivals.values()) if (this.#update(arrival)) return true;
    return false;
  }

  /** Updates the size of one partition. Returns true when the fetch can complete. */
  #update(arrival: Arrival): boolean {
    const { partition, requested } = arrival;
    const { isolation, minBytes, mustLead, isFollower } = this.#options;
    if (this.#options.isGone(partition)) return true;
    try {
      const log = partition.logFor(requested.currentLeaderEpoch, mustLead);
      if (this.#options.isThrottled(partition)) {
        this.#hasThrottled = true;
        return false;
      }
      // DeleteRecords waits until the followers have the new log start.
      const { sentLogStartOffset } = requested;
      if (isFollower && sentLogStartOffset >= 0 && sentLogStartOffset < log.logStartOffset) return true;
      const endOffset = partition.endOffset(isolation);
      // A consumer beyond the last stable offset waits for the open transaction.
      if (requested.fetchOffset > endOffset && requested.fetchOffset <= log.highWatermark) return false;
      if (requested.fetchOffset > endOffset || requested.fetchOffset < log.logStartOffset) return true;
      if (minBytes <= 1) return requested.fetchOffset < endOffset;
      if (partition.divergingEpoch(requested.fetchOffset, requested.lastFetchedEpoch) !== undefined) return true;
      arrival.start ??= log.placeOf(requested.fetchOffset);
      const end = log.placeOf(endOffset);
      // A read ends at the end of its segment, so waiting longer brings no more data.
      if (end.segmentBaseOffset !== arrival.start.segmentBaseOffset) return true;
      const sizeBytes = Math.min(end.position - arrival.start.position, requested.maxBytes);
      this.#totalBytes += sizeBytes - arrival.sizeBytes;
      arrival.sizeBytes = sizeBytes;
    } catch {
      return true;
    }
    return this.#totalBytes >= minBytes;
  }
}
