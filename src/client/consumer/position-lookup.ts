import { KafkaError } from '../../common/base/kafka-error.ts';
import { ClientError, isRetriable } from '../../common/network/errors.ts';
import { listOffsets, OffsetSpec } from '../admin/topics/offsets.ts';
import type { KafkaClient } from '../client.ts';
import { withDeniedTopic } from '../diagnostics/authorization-errors.ts';
import type { AssignedPartition } from './assigned-partition.ts';
import type { FetcherConfig, FetcherOptions } from './fetcher-config.ts';

interface Query {
  readonly partition: AssignedPartition;
  readonly generation: number;
  /** Undefined without a reset policy. */
  readonly timestamp: number | undefined;
  /** A lookup by time asks for the end first: a later end could be past a record that has arrived between the two requests. */
  readonly isForFallback: boolean;
}

/** Finds the start offsets of partitions without a position, with ListOffsets. An unavailable partition holds up no other. */
export class PositionLookup {
  readonly #client: KafkaClient;
  readonly #config: FetcherConfig;
  readonly #options: FetcherOptions;
  readonly #done: (error?: unknown) => void;
  /** The generation of each partition whose lookup is running. */
  readonly #inFlightLookups = new Map<AssignedPartition, number>();
  #isNotifying = false;

  /** @param done called when there are new positions, and with the error of a lookup that cannot succeed */
  constructor(client: KafkaClient, config: FetcherConfig, options: FetcherOptions, done: (error?: unknown) => void) {
    this.#client = client;
    this.#config = config;
    this.#options = options;
    this.#done = done;
  }

  /** Starts a lookup for the partitions that need one and have none running. */
  lookUp(partitions: Iterable<AssignedPartition>): void {
    const queries: Query[] = [];
    for (const partition of partitions) {
      const { position, isPaused, seekGeneration } = partition;
      if (position !== undefined || isPaused || this.#inFlightLookups.get(partition) === seekGeneration) continue;
      this.#inFlightLookups.set(partition, seekGeneration);
      const timestamp = this.#timestampOf(partition);
      const isForFallback = timestamp !== undefined && timestamp >= 0 && partition.fallbackOffset === undefined;
      queries.push({ partition, generation: seekGeneration, timestamp, isForFallback });
    }
    if (queries.length === 0) return;
    const end = (error?: unknown): void => {
      for (const { partition, generation } of queries)
        if (this.#inFlightLookups.get(partition) === generation) this.#inFlightLookups.delete(partition);
      this.#done(error);
    };
    this.#find(queries).then(end, end);
  }

  async #find(queries: readonly Query[]): Promise<void> {
    const withoutResetPolicy = queries.filter((query) => query.timestamp === undefined);
    if (withoutResetPolicy.length > 0) {
      const names = withoutResetPolicy.map((query) => query.partition.name).join(', ');
      const exception = 'org.apache.kafka.clients.consumer.NoOffsetForPartitionException';
      const text = `Undefined offset with no reset policy for partitions: [${names}]`;
      // A permanent error would return immediately; the pause lets other work run.
      await this.#client.sleep(this.#client.config.retryBackoffMs);
      throw new ClientError(exception, 'OFFSET_OUT_OF_RANGE', text);
    }
    const requests = queries.map(({ partition, timestamp = OffsetSpec.LATEST, isForFallback }) => ({
      topic: partition.topic,
      partition: partition.partition,
      timestamp: isForFallback ? OffsetSpec.LATEST : timestamp,
    }));
    const byName = new Map(queries.map((query) => [query.partition.name, query]));
    await listOffsets(this.#client, requests, {
      readCommitted: this.#config.isReadCommitted,
      onResult: (name, result) => {
        const { partition, generation, isForFallback } = byName.get(name) ?? {};
        if (partition === undefined || partition.seekGeneration !== generation) return;
        if (!(result instanceof KafkaError)) {
          if (isForFallback) {
            partition.fallbackOffset = result.offset;
            partition.seekGeneration++;
          } else this.#resetPosition(partition, result.offset < 0 ? (partition.fallbackOffset ?? -1) : result.offset);
          this.#notify();
        } else if (!isRetriable(result)) this.#done(withDeniedTopic(result, partition.topic));
      },
    });
    // Like Kafka's consumer, this never gives up on a partition.
    if (queries.some(({ partition, generation }) => partition.seekGeneration === generation))
      await this.#client.sleep(this.#client.config.retryBackoffMs);
  }

  /** Reports once for all partitions of a response, so that one Fetch has them all. */
  #notify(): void {
    if (this.#isNotifying) return;
    this.#isNotifying = true;
    void Promise.resolve().then(() => {
      this.#isNotifying = false;
      this.#done();
    });
  }

  #resetPosition(fetched: AssignedPartition, found: number): void {
    const { topic, partition, outOfRangeOffset, resetTo } = fetched;
    if (outOfRangeOffset === undefined) fetched.seek(found < 0 ? 'latest' : found);
    // The log start offset is not above the out-of-range offset, so that was past the log end.
    else if (found < 0 || (resetTo === 'nearest' && found <= outOfRangeOffset)) fetched.resetOutOfRange('latest');
    else {
      fetched.seek(found);
      fetched.wasTruncated = found < outOfRangeOffset;
      this.#options.onOffsetReset?.({ topic, partition, from: outOfRangeOffset, to: found });
    }
  }

  #timestampOf(partition: AssignedPartition): number | undefined {
    const isFirst = partition.resetTo === 'policy' && partition.outOfRangeOffset === undefined;
    const startMs = isFirst ? this.#options.startTimeOf?.(partition.name) : undefined;
    if (startMs !== undefined) return startMs;
    const to = partition.resetTo === 'policy' ? this.#config.offsetReset : partition.resetTo;
    if (to === 'earliest' || to === 'nearest') return OffsetSpec.EARLIEST;
    if (to === 'latest') return OffsetSpec.LATEST;
    if (typeof to === 'object') return Math.max(0, this.#client.environment.clock.nowMs() - to.durationMs);
    return undefined;
  }
}
