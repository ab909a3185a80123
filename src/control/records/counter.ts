import { pollUntil, WITHOUT_PAUSE } from '../../base/waiting/deadline.ts';
import * as batch from '../../records/record-batch.ts';
import { RecordCursor } from '../../records/record-cursor.ts';
import type { Range } from './lane.ts';
import { hasOnlyGrown, isUnknownTopic, type Outline, POLL_MS, TopicChanged } from './outline.ts';
import { FETCH_BYTES, FETCH_PARTITIONS, type Fetched, type Position, type TopicReader } from './topic-reader.ts';

/** The number of records that {@link RecordCounter.lastBatches} is sure to contain. */
export const LAST_RECORDS = 5;
/** A fetch cannot wait for a topic that does not exist. */
const TOPIC_POLL_MS = 2;
/** Kept short, because a long poll on one leader delays the records from the others. */
const FETCH_WAIT_MS = 5;

interface CountedPartition extends Position {
  fetchOffset: number;
  /** The highest record timestamp so far. */
  latestMs: number;
}

/** A batch, with the timestamp by which its last record sorts in the merged topic. */
export interface CountedBatch extends Range {
  readonly count: number;
  readonly atMs: number;
}

/**
 * Counts the committed records of a topic incrementally, from batch headers. It restarts after any change other than an
 * append.
 */
export class RecordCounter {
  /** Includes records that compaction has removed since they were counted, until {@link reset}. */
  count = 0;
  /** The batches with the topic's newest records, newest first. */
  lastBatches: CountedBatch[] = [];
  readonly #reader: TopicReader;
  /** The topic offsets that the count is based on. */
  #outline: Outline | undefined;
  #partitions: CountedPartition[] = [];

  constructor(reader: TopicReader) {
    this.#reader = reader;
  }

  /** Makes the next {@link catchUp} count from the start. */
  forget(): void {
    this.count = 0;
    this.lastBatches = [];
    this.#outline = undefined;
    this.#partitions = [];
  }

  /** Counts up to the end offsets, or until `targetCount` is reached. Throws KafkaError UNKNOWN_TOPIC_OR_PARTITION. */
  async catchUp(enough: number): Promise<Outline> {
    for (;;) {
      try {
        const outline = await this.#look();
        const isBehind = ({ partition, fetchOffset }: Position): boolean =>
          fetchOffset < (outline.partitions[partition]?.endOffset ?? 0);
        for (let behind = this.#partitions.filter(isBehind); behind.length > 0; behind = behind.filter(isBehind)) {
          if (this.count >= enough) break;
          await this.#reader.fetch(behind.slice(0, FETCH_PARTITIONS), FETCH_BYTES);
        }
        return outline;
      } catch (error) {
        if (error instanceof TopicChanged || isUnknownTopic(error)) this.forget();
        if (!(error instanceof TopicChanged)) throw error;
      }
    }
  }

  /** Waits a short time for more records. */
  async waitForMore(): Promise<void> {
    const reader = this.#reader;
    if (this.#outline === undefined) return reader.client.sleep(TOPIC_POLL_MS);
    const { clock } = reader.client.environment;
    const { count } = this;
    const hasOneLeader = new Set(this.#outline.partitions.map(({ leaderId }) => leaderId)).size === 1;
    try {
      await pollUntil({ clock, timeoutMs: POLL_MS, ...WITHOUT_PAUSE }, async () => {
        const failure = await reader.tryFetch(this.#partitions, FETCH_BYTES, hasOneLeader ? POLL_MS : FETCH_WAIT_MS);
        if (failure !== undefined) await reader.client.sleep(FETCH_WAIT_MS);
        return failure !== undefined || this.count !== count;
      });
    } catch (error) {
      this.forget();
      if (!(error instanceof TopicChanged)) throw error;
    }
  }

  async #look(): Promise<Outline> {
    const present = await this.#reader.look();
    if (!hasOnlyGrown(this.#outline, present)) {
      this.forget();
      this.#partitions = present.partitions.map(({ partition, startOffset }) => {
        const take = (fetched: Fetched): void => this.#add(counted, fetched);
        const counted = { partition, fetchOffset: startOffset, latestMs: Number.NEGATIVE_INFINITY, take };
        return counted;
      });
    }
    this.#outline = present;
    return present;
  }

  #add(counted: CountedPartition, { bytes, starts, nextOffset }: Fetched): void {
    const { partition, fetchOffset } = counted;
    const last = [...this.lastBatches];
    for (const [i, at] of starts.entries()) {
      const { latestMs } = counted;
      const count = countFrom(fetchOffset, bytes, at);
      this.count += count;
      counted.latestMs = Math.max(latestMs, batch.maxTimestamp(bytes, at));
      if (i < starts.length - LAST_RECORDS || count === 0) continue;
      const startOffset = Math.max(fetchOffset, batch.baseOffset(bytes, at));
      const endOffset = batch.lastOffset(bytes, at) + 1;
      last.push({ partition, startOffset, endOffset, latestMs, count, atMs: counted.latestMs });
    }
    last.sort((a, b) => b.atMs - a.atMs || b.partition - a.partition || b.endOffset - a.endOffset);
    this.lastBatches = last.slice(0, LAST_RECORDS);
    counted.fetchOffset = nextOffset;
  }
}

/** A batch is decoded only when the log start offset falls inside it. */
function countFrom(offset: number, bytes: Buffer, at: number): number {
  if (batch.baseOffset(bytes, at) >= offset) return batch.recordCount(bytes, at);
  const cursor = new RecordCursor();
  let count = 0;
  for (cursor.open(bytes, at); cursor.next(); ) if (cursor.offset >= offset) count++;
  return count;
}
