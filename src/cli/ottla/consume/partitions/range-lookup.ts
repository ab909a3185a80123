import { listOffsetsAt, OffsetSpec } from '../../../../client/admin/topics/offsets.ts';
import type { Fetcher } from '../../../../client/consumer/fetcher.ts';
import type { KafkaClient } from '../../../../client/index.ts';
import { InterruptibleSleep } from '../../../../client/timers.ts';
import { KafkaError } from '../../../../common/base/kafka-error.ts';
import { nameOfPartition } from '../../../../common/base/topic-partition.ts';
import { isRetriable } from '../../../../common/network/errors.ts';
import type { TopicRange } from './range-source.ts';

type Partition = Omit<TopicRange, 'from' | 'to'>;

/**
 * Looks up the start and end offsets of partitions. Each range is available as soon as its leader responds,
 * independently of the others.
 */
export class RangeLookup {
  /** The partitions without a range, by name. */
  readonly pending: Map<string, Partition>;
  /** The ranges that were found, by name. */
  readonly ranges = new Map<string, TopicRange>();
  /** The last timeout, after which the lookup has started again. */
  lastTimeoutError: KafkaError | undefined;
  /** The partitions whose offsets were still unknown when {@link awaitInitialRanges} returned. */
  latePartitions: ReadonlySet<string> = new Set();
  readonly startMs: number;
  readonly #client: KafkaClient;
  readonly #wakeup: InterruptibleSleep;
  readonly #newRanges: TopicRange[] = [];
  #failure: { readonly error: unknown } | undefined;

  constructor({ client, config }: Fetcher, partitions: readonly Partition[]) {
    this.#client = client;
    this.startMs = client.environment.clock.nowMs();
    this.#wakeup = new InterruptibleSleep(client.environment.clock);
    this.pending = new Map(partitions.map((entry) => [nameOfPartition(entry), entry]));
    this.#run(config.isReadCommitted).catch((error: unknown) => this.#fail(error));
  }

  #fail(error: unknown): void {
    this.#failure ??= { error };
    this.#wakeup.wake();
  }

  async #run(readCommitted: boolean): Promise<void> {
    while (this.pending.size > 0 && this.#failure === undefined) {
      const offsets = new Map<string, { from?: number; to?: number }>();
      const lookUp = (bound: 'from' | 'to', timestamp: number) =>
        listOffsetsAt(this.#client, [...this.pending.values()], timestamp, {
          readCommitted,
          onResult: (name, result) => {
            if (!(result instanceof KafkaError)) {
              offsets.set(name, { ...offsets.get(name), [bound]: result.offset });
              this.#add(name, offsets.get(name) ?? {});
            } else if (isRetriable(result)) this.lastTimeoutError = result;
            else this.#fail(result);
            this.#wakeup.wake();
          },
        });
      await Promise.all([lookUp('from', OffsetSpec.EARLIEST), lookUp('to', OffsetSpec.LATEST)]);
      if (this.pending.size > 0) await this.#client.sleep(this.#client.config.retryBackoffMs);
    }
  }

  #add(name: string, { from, to }: { from?: number; to?: number }): void {
    const partition = this.pending.get(name);
    if (partition === undefined || from === undefined || to === undefined) return;
    const range = { ...partition, from, to: Math.max(from, to) };
    this.pending.delete(name);
    this.ranges.set(name, range);
    this.#newRanges.push(range);
  }

  /**
   * Waits for all ranges, but at most `graceMs` after the first one arrives, or until a request times out. Returns them
   * in the order of the constructor's partitions.
   */
  async awaitInitialRanges(graceMs: number): Promise<TopicRange[]> {
    const { clock } = this.#client.environment;
    const names = [...this.pending.keys()];
    let deadlineMs: number | undefined;
    while (this.pending.size > 0 && this.#failure === undefined && this.lastTimeoutError === undefined) {
      if (this.ranges.size > 0) deadlineMs ??= clock.monotonicMs() + graceMs;
      const remainingMs = deadlineMs === undefined ? graceMs : deadlineMs - clock.monotonicMs();
      if (remainingMs <= 0) break;
      await this.#wakeup.wait(remainingMs);
    }
    this.drainNewRanges();
    this.latePartitions = new Set(this.pending.keys());
    return names.flatMap((name) => this.ranges.get(name) ?? []);
  }

  /** True when {@link drainNewRanges} would return a range or throw. */
  get hasNewRanges(): boolean {
    return this.#newRanges.length > 0 || this.#failure !== undefined;
  }

  /** The ranges that have arrived since the last call. Throws if the lookup hit a non-retriable error. */
  drainNewRanges(): TopicRange[] {
    if (this.#failure !== undefined) throw this.#failure.error;
    return this.#newRanges.splice(0);
  }
}
