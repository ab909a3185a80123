import { KafkaError } from '../../base/kafka-error.ts';
import { ClientError } from '../../network/errors.ts';
import { listOffsets, OffsetSpec } from '../admin/topics/offsets.ts';
import type { KafkaClient } from '../client.ts';
import { withDeniedTopic } from '../refusals/denials.ts';
import type { FetchPartition } from './fetch-partition.ts';
import type { FetcherConfig, FetcherOptions } from './fetcher-config.ts';

/** Finds the start offsets of partitions without a position, with ListOffsets. */
export class PositionLookup {
  readonly #client: KafkaClient;
  readonly #config: FetcherConfig;
  readonly #onJump: FetcherOptions['onJump'];
  readonly #done: (error?: unknown) => void;
  #isUnderWay = false;

  /** @param done called after each lookup, with the error if it has failed */
  constructor(
    client: KafkaClient,
    config: FetcherConfig,
    onJump: FetcherOptions['onJump'],
    done: (error?: unknown) => void,
  ) {
    this.#client = client;
    this.#config = config;
    this.#onJump = onJump;
    this.#done = done;
  }

  /** Starts a lookup for the partitions that need one. Does nothing while a lookup is running. */
  lookUp(partitions: Iterable<FetchPartition>): void {
    if (this.#isUnderWay) return;
    const missing = [...partitions].filter((partition) => partition.position === undefined && !partition.isPaused);
    if (missing.length === 0) return;
    this.#isUnderWay = true;
    this.#find(missing)
      .then(
        () => undefined,
        (error: unknown) => error,
      )
      .then((error) => {
        this.#isUnderWay = false;
        this.#done(error);
      });
  }

  async #find(missing: readonly FetchPartition[]): Promise<void> {
    const queries = missing.map((partition) => ({
      partition,
      generation: partition.generation,
      timestamp: this.#timestampOf(partition),
    }));
    const undecided = queries.filter((query) => query.timestamp === undefined);
    if (undecided.length > 0) {
      const names = undecided.map((query) => query.partition.name).join(', ');
      const exception = 'org.apache.kafka.clients.consumer.NoOffsetForPartitionException';
      const text = `Undefined offset with no reset policy for partitions: [${names}]`;
      // A permanent error would return immediately; the pause lets other work run.
      await this.#client.sleep(this.#client.config.retryBackoffMs);
      throw new ClientError(exception, 'OFFSET_OUT_OF_RANGE', text);
    }
    const requests = queries.map(({ partition, timestamp = OffsetSpec.LATEST }) => ({
      topic: partition.topic,
      partition: partition.partition,
      timestamp,
    }));
    const results = await listOffsets(this.#client, requests, { readCommitted: this.#config.isReadCommitted });
    let failure: KafkaError | undefined;
    for (const { partition, generation } of queries) {
      const result = results.get(partition.name);
      if (result === undefined || partition.generation !== generation) continue;
      if (result instanceof KafkaError) failure ??= withDeniedTopic(result, partition.topic);
      else this.#move(partition, result.offset);
    }
    if (failure !== undefined) throw failure;
  }

  #move(fetched: FetchPartition, found: number): void {
    const { topic, partition, lostOffset, resetTo } = fetched;
    if (lostOffset === undefined) fetched.seek(found < 0 ? 'latest' : found);
    // The start of the log is not behind the lost offset, so that was past its end.
    else if (found < 0 || (resetTo === 'nearest' && found <= lostOffset)) fetched.resetAfterLoss('latest');
    else {
      fetched.seek(found);
      fetched.wasCutBack = found < lostOffset;
      this.#onJump?.({ topic, partition, from: lostOffset, to: found });
    }
  }

  #timestampOf(partition: FetchPartition): number | undefined {
    const to = partition.resetTo === 'policy' ? this.#config.offsetReset : partition.resetTo;
    if (to === 'earliest' || to === 'nearest') return OffsetSpec.EARLIEST;
    if (to === 'latest') return OffsetSpec.LATEST;
    if (typeof to === 'object') return Math.max(0, this.#client.environment.clock.nowMs() - to.durationMs);
    return undefined;
  }
}
