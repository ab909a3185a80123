import { javaStringHash, kafkaAbs } from '../../../../common/base/java/hash.ts';
import type { NodeChannel } from '../../../../common/network/node-network.ts';
import type { Partition } from '../partition.ts';
import { ReplicaFetcher, type ReplicaFetcherOptions } from './replica-fetcher.ts';

export interface ReplicaFetchersOptions extends Omit<ReplicaFetcherOptions, 'channel' | 'leaderId'> {
  /** `num.replica.fetchers`: the connections per source broker. May change at run time. */
  fetcherCount(): number;
  openChannel(clientId: string, brokerId: number): Pick<NodeChannel, 'send' | 'disconnect' | 'close'>;
}

interface Assignment {
  readonly fetcher: ReplicaFetcher;
  readonly key: string;
  readonly leaderEpoch: number;
}

/** Distributes partitions over fetchers. Each source broker has `num.replica.fetchers` fetchers. */
export class ReplicaFetchers {
  readonly #options: ReplicaFetchersOptions;
  readonly #fetchers = new Map<string, ReplicaFetcher>();
  readonly #assignments = new Map<Partition, Assignment>();
  #count: number;
  #isClosed = false;

  constructor(options: ReplicaFetchersOptions) {
    this.#options = options;
    this.#count = options.fetcherCount();
  }

  /**
   * Fetches the partition from its leader, in the current leader epoch. Does nothing when this is already the case. A
   * partition without a leader is not fetched. Throws KAFKA_STORAGE_ERROR.
   */
  follow(partition: Partition): void {
    if (this.#isClosed) return;
    const { leader, leaderEpoch } = partition.registration;
    const known = this.#assignments.get(partition);
    if (leader < 0) {
      this.unfollow(partition);
      return;
    }
    const fetcherId = fetcherIdOf(partition, this.#count);
    const key = `${leader}-${fetcherId}`;
    if (known !== undefined && known.key === key && known.leaderEpoch === leaderEpoch) return;
    this.unfollow(partition);
    const fetcher = this.#fetchers.get(key) ?? this.#createFetcher(leader, fetcherId);
    this.#fetchers.set(key, fetcher);
    fetcher.add(partition);
    this.#assignments.set(partition, { fetcher, key, leaderEpoch });
  }

  #createFetcher(leaderId: number, fetcherId: number): ReplicaFetcher {
    const channel = this.#options.openChannel(`broker-${this.#options.nodeId}-fetcher-${fetcherId}`, leaderId);
    return new ReplicaFetcher({ ...this.#options, leaderId, channel });
  }

  /** Stops fetching the partition, because this broker is its leader or no longer a replica. */
  unfollow(partition: Partition): void {
    const known = this.#assignments.get(partition);
    if (known === undefined) return;
    this.#assignments.delete(partition);
    known.fetcher.remove(partition);
  }

  /** Reports that the offsets of a partition's log may have changed. */
  markDirty(partition: Partition): void {
    this.#assignments.get(partition)?.fetcher.markDirty(partition);
  }

  /** Applies a new value of `num.replica.fetchers`. */
  resize(): void {
    const count = this.#options.fetcherCount();
    if (count === this.#count) return;
    this.#count = count;
    for (const partition of [...this.#assignments.keys()]) this.follow(partition);
    this.closeIdle();
  }

  /** Closes the fetchers without partitions; called after a set of changes. */
  closeIdle(): void {
    for (const [key, fetcher] of this.#fetchers) {
      if (!fetcher.isEmpty) continue;
      fetcher.close();
      this.#fetchers.delete(key);
    }
  }

  close(): void {
    this.#isClosed = true;
    for (const fetcher of this.#fetchers.values()) fetcher.close();
    this.#fetchers.clear();
    this.#assignments.clear();
  }
}

/** The same as Kafka's AbstractFetcherManager.getFetcherId. */
function fetcherIdOf({ topic, partition }: Partition, count: number): number {
  return kafkaAbs((Math.imul(31, javaStringHash(topic)) + partition) | 0) % count;
}
