import type { BatchResult } from '../../../client/producer/producer.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { partitionName } from '../../../common/base/topic-partition.ts';
import type { CommandError } from '../../framework/error.ts';
import { toCommandError } from '../../records/messages.ts';

interface PartitionStats {
  readonly topic: string;
  readonly partition: number;
  count: number;
  firstOffset: number;
  lastOffset: number;
}

export interface ProduceJson {
  /** Null when each record has named its own topic. */
  readonly topic: string | null;
  /** The number of delivered records. */
  readonly records: number;
  /** The offsets are null with acks=0. */
  readonly partitions: readonly {
    topic: string;
    partition: number;
    records: number;
    firstOffset: number | null;
    lastOffset: number | null;
  }[];
}

/** The highest number of partitions that are listed; more are only counted. */
const MAX_LISTED_PARTITIONS = 5;

/** Counts delivered and failed records, and summarizes them. */
export class DeliveryStats {
  #partitions = new Map<string, PartitionStats>();
  delivered = 0;
  failed = 0;
  /** The failed records that were sent but not acknowledged, and so may have been written. */
  inDoubt = 0;
  /** The error of the first failed record. */
  #firstError: Error | undefined;
  #firstFailure: Promise<CommandError> | undefined;

  recordBatch({ topic, partition, recordCount, baseOffset, error, isPossiblyPersisted }: BatchResult): void {
    if (error !== undefined) {
      this.failed += recordCount;
      if (isPossiblyPersisted) this.inDoubt += recordCount;
      this.#firstError ??= error;
      return;
    }
    this.delivered += recordCount;
    const name = partitionName(topic, partition);
    const stats = this.#partitions.get(name) ?? {
      topic,
      partition,
      count: 0,
      firstOffset: baseOffset,
      lastOffset: baseOffset,
    };
    stats.count += recordCount;
    stats.firstOffset = Math.min(stats.firstOffset, baseOffset);
    stats.lastOffset = Math.max(stats.lastOffset, baseOffset + recordCount - 1);
    this.#partitions.set(name, stats);
  }

  /** Counts records that were never sent. */
  recordDropped(count: number): void {
    this.failed += count;
  }

  /** Counts a record that the producer rejected. */
  recordRejected(error: KafkaError, location: string): void {
    this.failed++;
    this.#firstError ??= new KafkaError(error.errorName, `${location}: ${error.message}`);
  }

  /** The cause of the first failure. */
  firstFailure(): Promise<CommandError> {
    this.#firstFailure ??= toCommandError(this.#firstError ?? '');
    return this.#firstFailure;
  }

  #sortedPartitions(): PartitionStats[] {
    return [...this.#partitions.values()].sort((a, b) => a.partition - b.partition);
  }

  toJson(topic: string | undefined): ProduceJson {
    const partitions = this.#sortedPartitions().map(({ count, firstOffset, lastOffset, ...stats }) => {
      return {
        ...stats,
        records: count,
        firstOffset: firstOffset < 0 ? null : firstOffset,
        lastOffset: firstOffset < 0 ? null : lastOffset,
      };
    });
    return { topic: topic ?? null, records: this.delivered, partitions };
  }

  /** Describes the partitions and offsets of the records that were delivered since the last call; empty when there were none. */
  takeSummary(): string {
    const sorted = this.#sortedPartitions();
    this.#partitions = new Map();
    const count = sorted.reduce((sum, stats) => sum + stats.count, 0);
    if (count === 0) return '';
    if (count === 1) return sorted.map(formatPartition).join('');
    const details =
      sorted.length > MAX_LISTED_PARTITIONS ? `${sorted.length} partitions` : sorted.map(formatPartition).join('; ');
    return `${count} records: ${details}`;
  }
}

function formatPartition({ partition, firstOffset, lastOffset }: PartitionStats): string {
  if (firstOffset < 0) return `partition ${partition}`;
  return firstOffset === lastOffset
    ? `partition ${partition}, offset ${firstOffset}`
    : `partition ${partition}, offsets ${firstOffset} to ${lastOffset}`;
}
