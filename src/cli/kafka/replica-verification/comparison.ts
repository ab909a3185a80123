import { batchHeaders } from '../../../client/consumer/replica-fetch.ts';
import { EMPTY_BUFFER } from '../../../common/base/bytes.ts';
import { partitionName, type TopicPartition } from '../../../common/base/topic-partition.ts';
import { inPartitionHashOrder } from '../../records/partitions.ts';

/** The fetch result of one replica. It has no records and the high watermark -1 when the fetch failed. */
export interface ReplicaFetchResult {
  readonly highWatermark: number;
  readonly records: Buffer | null;
}

/** A partition and the brokers with its replicas. */
export interface ReplicatedPartition extends TopicPartition {
  readonly replicas: readonly number[];
}

/** A difference between the batches of two replicas. */
export interface Difference {
  readonly partition: string;
  readonly kind: 'offset' | 'checksum';
  /** The last offset of the batch on the replica with the higher id. */
  readonly offset: number;
  /** The replica with the lowest id, and its offset or checksum. */
  readonly first: { readonly replica: number; readonly value: number };
  readonly other: { readonly replica: number; readonly value: number };
}

/** The partition with the largest distance between the compared offset and the high watermark. */
export interface MaxLag {
  readonly lag: number;
  readonly partition: string | null;
  readonly offset: number;
}

/**
 * The state of the comparison: the offset up to which all replicas agree, and the fetch results of the current round.
 */
export class Comparison {
  readonly partitions: readonly ReplicatedPartition[];
  readonly #startOffsets: ReadonlyMap<string, number>;
  readonly #offsets: Map<string, number>;
  readonly #highWatermarks = new Map<string, number>();
  readonly #results = new Map<string, Map<number, ReplicaFetchResult>>();
  // A round without any lag keeps the partition and offset of the last one, as in Kafka's tool.
  #maxLag: MaxLag = { lag: -1, partition: null, offset: -1 };

  /** @param offsets the offset where the comparison of each partition starts, by partition name */
  constructor(partitions: readonly ReplicatedPartition[], offsets: ReadonlyMap<string, number>) {
    this.partitions = inPartitionHashOrder(partitions);
    this.#startOffsets = offsets;
    this.#offsets = new Map(offsets);
  }

  get maxLag(): MaxLag {
    return this.#maxLag;
  }

  /** The number of records on which all replicas agree, and the number of records up to the high watermarks. */
  get progress(): { readonly compared: number; readonly total: number } {
    let [compared, total] = [0, 0];
    for (const [name, start] of this.#startOffsets) {
      const offset = this.offsetOf(name);
      compared += offset - start;
      total += Math.max(offset, this.#highWatermarks.get(name) ?? offset) - start;
    }
    return { compared, total };
  }

  offsetOf(name: string): number {
    return this.#offsets.get(name) ?? 0;
  }

  /** Stores a replica's fetch result for the next {@link compare}. */
  add(name: string, replica: number, result: ReplicaFetchResult): void {
    const results = this.#results.get(name) ?? new Map<number, ReplicaFetchResult>();
    this.#results.set(name, results.set(replica, result));
  }

  /**
   * Compares the batches of this round up to the high watermark. The next round continues after the batches that all replicas
   * have. A different offset ends the comparison and is the last reported difference.
   */
  compare(): Difference[] {
    const differences: Difference[] = [];
    this.#maxLag = { ...this.#maxLag, lag: -1 };
    for (const { topic, partition } of this.partitions) {
      const name = partitionName(topic, partition);
      const results = [...(this.#results.get(name) ?? [])].sort(([a], [b]) => a - b);
      differences.push(...this.#comparePartition(name, results));
      if (differences.at(-1)?.kind === 'offset') break;
      const maxHighWatermark = Math.max(-1, ...results.map(([, { highWatermark }]) => highWatermark));
      this.#highWatermarks.set(name, maxHighWatermark);
      const offset = this.offsetOf(name);
      if (maxHighWatermark - offset > this.#maxLag.lag) {
        this.#maxLag = { lag: maxHighWatermark - offset, partition: name, offset };
      }
    }
    this.#results.clear();
    return differences;
  }

  #comparePartition(name: string, results: readonly (readonly [number, ReplicaFetchResult])[]): Difference[] {
    const differences: Difference[] = [];
    const replicas = results.map(([replica, { highWatermark, records }]) => ({
      replica,
      highWatermark,
      batches: batchHeaders(records ?? EMPTY_BUFFER),
    }));
    for (;;) {
      let first: { replica: number; lastOffset: number; checksum: number } | undefined;
      let isInAll = true;
      for (const { replica, highWatermark, batches } of replicas) {
        const { value: batch } = batches.next();
        if (batch === undefined || batch.lastOffset >= highWatermark) {
          isInAll = false;
          continue;
        }
        const { lastOffset, checksum } = batch;
        first ??= { replica, lastOffset, checksum };
        const difference = (kind: 'offset' | 'checksum', expected: number, actual: number): Difference => ({
          partition: name,
          kind,
          offset: lastOffset,
          first: { replica: first?.replica ?? replica, value: expected },
          other: { replica, value: actual },
        });
        if (first.lastOffset !== lastOffset)
          return [...differences, difference('offset', first.lastOffset, lastOffset)];
        if (first.checksum !== checksum) differences.push(difference('checksum', first.checksum, checksum));
      }
      if (!isInAll || first === undefined) return differences;
      this.#offsets.set(name, first.lastOffset + 1);
    }
  }
}
