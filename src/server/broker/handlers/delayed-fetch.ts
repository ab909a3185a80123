import type { LogPosition } from '../../log/partition-log-types.ts';
import type { FetchIsolation, Partition } from '../partitions/partition.ts';
import type { CachedPartition } from '../requests/fetch-partitions.ts';

export interface DelayedFetchOptions {
  readonly isolation: FetchIsolation;
  readonly minBytes: number;
  readonly requireLeader: boolean;
  readonly isFollower: boolean;
  /** True while replication of the partition is throttled. */
  isThrottled(partition: Partition): boolean;
  /** True when this replica no longer exists: its topic was deleted, and perhaps created again. */
  isDeleted(partition: Partition): boolean;
}

/** The data of one partition that arrived after the fetch offset. */
interface PartitionStatus {
  readonly partition: Partition;
  readonly requested: CachedPartition;
  readonly fetchOffset: number;
  /** The position of the fetch offset in the log. */
  start: LogPosition | undefined;
  sizeBytes: number;
}

/**
 * Tells when enough data has arrived for a waiting fetch. Hundreds of fetches may wait for one partition, and every
 * append checks all of them. Therefore nothing is read: the size is the distance between two positions in a segment, as
 * in Kafka's DelayedFetch.
 */
export class DelayedFetch {
  readonly #options: DelayedFetchOptions;
  readonly #statuses = new Map<object, PartitionStatus>();
  #totalBytes = 0;
  /**
   * True once a partition was throttled. The end of a throttle triggers no event, so every later check covers all
   * partitions.
   */
  #hasThrottled = false;

  constructor(options: DelayedFetchOptions) {
    this.#options = options;
  }

  /** The partitions whose changes the purgatory must report. */
  get keys(): object[] {
    return [...this.#statuses.keys()];
  }

  watch(partition: Partition, requested: CachedPartition, fetchOffset = requested.fetchOffset): void {
    this.#statuses.set(partition, { partition, requested, fetchOffset, start: undefined, sizeBytes: 0 });
  }

  /** True when the fetch can complete. `changedKey` is the partition that changed; undefined checks all. */
  canComplete(changedKey?: object): boolean {
    const changed = changedKey === undefined || this.#hasThrottled ? undefined : this.#statuses.get(changedKey);
    if (changed !== undefined) return this.#update(changed);
    for (const status of this.#statuses.values()) if (this.#update(status)) return true;
    return false;
  }

  /** Updates the size of one partition. Returns true when the fetch can complete. */
  #update(status: PartitionStatus): boolean {
    const { partition, requested, fetchOffset } = status;
    const { isolation, minBytes, requireLeader, isFollower } = this.#options;
    if (this.#options.isDeleted(partition)) return true;
    try {
      const log = partition.localLogOrThrow(requested.currentLeaderEpoch, requireLeader);
      if (this.#options.isThrottled(partition)) {
        this.#hasThrottled = true;
        return false;
      }
      // DeleteRecords waits until the followers have the new log start.
      const { sentLogStartOffset } = requested;
      if (isFollower && sentLogStartOffset >= 0 && sentLogStartOffset < log.logStartOffset) return true;
      const endOffset = partition.endOffset(isolation);
      // A consumer beyond the last stable offset waits for the open transaction.
      if (fetchOffset > endOffset && fetchOffset <= log.highWatermark) return false;
      if (fetchOffset > endOffset || fetchOffset < log.logStartOffset) return true;
      if (minBytes <= 1) return fetchOffset < endOffset;
      if (partition.divergingEpoch(fetchOffset, requested.lastFetchedEpoch) !== undefined) return true;
      status.start ??= log.positionOf(fetchOffset);
      const end = log.positionOf(endOffset);
      // A read ends at the end of its segment, so waiting longer brings no more data.
      if (end.segmentBaseOffset !== status.start.segmentBaseOffset) return true;
      const sizeBytes = Math.min(end.position - status.start.position, requested.maxBytes);
      this.#totalBytes += sizeBytes - status.sizeBytes;
      status.sizeBytes = sizeBytes;
    } catch {
      return true;
    }
    return this.#totalBytes >= minBytes;
  }
}
