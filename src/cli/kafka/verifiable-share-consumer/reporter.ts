import type {
  AcknowledgeCommitResult,
  AcknowledgeType,
  ShareConsumer,
} from '../../../client/consumer/share/share-consumer.ts';
import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { inHashMapOrder } from '../../../common/base/java/hash.ts';
import type { CommandContext } from '../../framework/context.ts';
import { printEvent } from '../output/json-output.ts';

/** The poll timeout, and so the longest interval between checks of `maxMessages`. */
const POLL_MS = 100;

export interface ReportSettings {
  /** AUTO sends acknowledgements with the next fetch. The others send them at once, and SYNC waits for the response. */
  readonly mode: 'AUTO' | 'ASYNC' | 'SYNC';
  /** The acknowledge types, selected by offset modulo the length. When empty, all records are accepted. */
  readonly pattern: readonly AcknowledgeType[];
  /** The number of acknowledgements after which the tool ends; negative means no limit. */
  readonly maxMessages: number;
  readonly verbose: boolean;
}

/** Consumes the records of one topic, and reports them and their acknowledgements as JSON. */
export class Reporter {
  readonly #settings: ReportSettings;
  readonly #io: CommandContext;
  /** The number of renewals of each unfinished record, by `partition:offset`. */
  readonly #renewals = new Map<string, number>();
  #acknowledgedCount = 0;
  #isStopped = false;

  constructor(settings: ReportSettings, io: CommandContext) {
    this.#settings = settings;
    this.#io = io;
  }

  stop(): void {
    this.#isStopped = true;
  }

  async run(consumer: ShareConsumer): Promise<void> {
    const { mode, maxMessages } = this.#settings;
    const { stdout } = this.#io;
    while (!this.#isStopped && !stdout.closed && (maxMessages < 0 || this.#acknowledgedCount < maxMessages)) {
      await this.#poll(consumer);
      if (mode === 'SYNC') await consumer.commit();
      if (mode === 'ASYNC') void consumer.commit();
      if (stdout.needsDrain) await stdout.drained();
    }
  }

  onAcknowledged({ topic, partition, acknowledgements, error }: AcknowledgeCommitResult): void {
    const offsets: number[] = [];
    const typeCounts = new Map<AcknowledgeType, number>();
    for (const { firstOffset, lastOffset, type } of acknowledgements) {
      if (type === 'GAP') continue;
      for (let offset = firstOffset; offset <= lastOffset; offset++) offsets.push(offset);
      typeCounts.set(type, (typeCounts.get(type) ?? 0) + lastOffset - firstOffset + 1);
    }
    const count = offsets.length;
    if (count === 0) return;
    const success = error === undefined;
    if (success) this.#acknowledgedCount += count;
    const hasCounts = success && this.#settings.pattern.length > 0;
    printEvent(this.#io, 'offsets_acknowledged', {
      count,
      partitions: [{ topic, partition, count, offsets }],
      success,
      error: error?.message,
      ackTypeCounts: hasCounts
        ? Object.fromEntries(inHashMapOrder([...typeCounts].reverse(), ([type]) => type))
        : undefined,
    });
  }

  async #poll(consumer: ShareConsumer): Promise<void> {
    const summaries = new Map<number, { topic: string; partition: number; count: number; offsets: number[] }>();
    const count = await consumer.poll(POLL_MS, (cursor, topic, partition) => {
      const { offset } = cursor;
      const summary = getOrInsert(summaries, partition, () => ({ topic, partition, count: 0, offsets: [] }));
      summary.count = summary.offsets.push(offset);
      consumer.acknowledge(this.#acknowledgeTypeOf(partition, offset));
      if (!this.#settings.verbose) return;
      const [key, value] = [cursor.key(), cursor.value()].map((bytes) => bytes?.toString() ?? null);
      printEvent(this.#io, 'record_data', { key, value, topic, partition, offset });
    });
    if (count > 0) printEvent(this.#io, 'records_consumed', { count, partitions: [...summaries.values()] });
  }

  // A renewed record is returned again, and then gets the next type of the pattern.
  #acknowledgeTypeOf(partition: number, offset: number): AcknowledgeType {
    const { pattern } = this.#settings;
    if (pattern.length === 0) return 'ACCEPT';
    const key = `${partition}:${offset}`;
    const renewals = this.#renewals.get(key) ?? 0;
    const type = pattern[(offset + renewals) % pattern.length] ?? 'ACCEPT';
    if (type === 'RENEW') this.#renewals.set(key, renewals + 1);
    else this.#renewals.delete(key);
    return type;
  }
}
