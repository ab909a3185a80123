import { pollUntil, WITHOUT_PAUSE } from '../../../common/base/async/deadline.ts';
import * as batch from '../../../common/records/record-batch.ts';
import { RecordCursor } from '../../../common/records/record-cursor.ts';
import type { PartitionRange } from './partition-buffer.ts';
import { hasOnlyGrown, isUnknownTopic, POLL_MS, TopicChangedError, type TopicOffsets } from './topic-offsets.ts';
import {
  FETCH_MAX_BYTES,
  type FetchedBatches,
  MAX_FETCH_PARTITIONS,
  type ReaderPosition,
  type TopicReader,
} from './topic-reader.ts';

/** The number of records that {@link TopicRecordCounter.lastBatches} is sure to contain. */
export const LAST_RECORD_COUNT = 5;
/** A fetch cannot wait for a topic that does not exist. */
const TOPIC_POLL_MS = 2;
/** Kept short, because a long poll on one leader delays the records from the others. */
const FETCH_WAIT_MS = 5;

interface CountedPartition extends ReaderPosition {
  fetchOffset: number;
  /** The highest record timestamp so far. */
  maxTimestampMs: number;
}

/** A batch, with the timestamp by which its last record sorts in the merged topic. */
export interface CountedBatch extends PartitionRange {
  readonly count: number;
  readonly sortTimestampMs: number;
}

/**
 * Counts the committed records of a topic incrementally, from batch headers. It restarts after any change other than an
 * append.
 */
export class TopicRecordCounter {
  /** Includes records that compaction has removed since they were counted, until {@link reset}. */
  count = 0;
  /** The batches with the topic's newest records, newest first. */
  lastBatches: CountedBatch[] = [];
  readonly #reader: TopicReader;
  /** The topic offsets that the count is based on. */
  #offsets: TopicOffsets | undefined;
  #partitions: CountedPartition[] = [];

  constructor(reader: TopicReader) {
    this.#reader = reader;
  }

  /** Makes the next {@link catchUp} count from the start. */
  reset(): void {
    this.count = 0;
    this.lastBatches = [];
    this.#offsets = undefined;
    this.#partitions = [];
  }

  /** Counts up to the end offsets, or until `targetCount` is reached. Throws KafkaError UNKNOWN_TOPIC_OR_PARTITION. */
  async catchUp(targetCount: number): Promise<TopicOffsets> {
    for (;;) {
      try {
        const offsets = await this.#refreshOffsets();
        const isBehind = ({ partition, fetchOffset }: ReaderPosition): boolean =>
          fetchOffset < (offsets.partitions[partition]?.endOffset ?? 0);
        for (let behind = this.#partitions.filter(isBehind); behind.length > 0; behind = behind.filter(isBehind)) {
          if (this.count >= targetCount) break;
          await this.#reader.fetch(behind.slice(0, MAX_FETCH_PARTITIONS), FETCH_MAX_BYTES);
        }
        return offsets;
      } catch (error) {
        if (error instanceof TopicChangedError || isUnknownTopic(error)) this.reset();
        if (!(error instanceof TopicChangedError)) throw error;
      }
    }
  }

  /** Waits a short time for more records. */
  async waitForMore(): Promise<void> {
    const reader = this.#reader;
    if (this.#offsets === undefined) return reader.client.sleep(TOPIC_POLL_MS);
    const { clock } = reader.client.environment;
    const { count } = this;
    const hasOneLeader = new Set(this.#offsets.partitions.map(({ leaderId }) => leaderId)).size === 1;
    try {
      await pollUntil({ clock, timeoutMs: POLL_MS, ...WITHOUT_PAUSE }, async () => {
        const failure = await reader.tryFetch(
          this.#partitions,
          FETCH_MAX_BYTES,
          hasOneLeader ? POLL_MS : FETCH_WAIT_MS,
        );
        if (failure !== undefined) await reader.client.sleep(FETCH_WAIT_MS);
        return failure !== undefined || this.count !== count;
      });
    } catch (error) {
      this.reset();
      if (!(error instanceof TopicChangedError)) throw error;
    }
  }

  async #refreshOffsets(): Promise<TopicOffsets> {
    const current = await this.#reader.refreshOffsets();
    if (!hasOnlyGrown(this.#offsets, current)) {
      this.reset();
      this.#partitions = current.partitions.map(({ partition, startOffset }) => {
        const onFetched = (fetched: FetchedBatches): void => this.#add(state, fetched);
        const state = { partition, fetchOffset: startOffset, maxTimestampMs: Number.NEGATIVE_INFINITY, onFetched };
        return state;
      });
    }
    this.#offsets = current;
    return current;
  }

  #add(state: CountedPartition, { bytes, batchPositions, nextOffset }: FetchedBatches): void {
    const { partition, fetchOffset } = state;
    const last = [...this.lastBatches];
    for (const [i, at] of batchPositions.entries()) {
      const { maxTimestampMs } = state;
      const count = countFrom(fetchOffset, bytes, at);
      this.count += count;
      state.maxTimestampMs = Math.max(maxTimestampMs, batch.maxTimestamp(bytes, at));
      if (i < batchPositions.length - LAST_RECORD_COUNT || count === 0) continue;
      const startOffset = Math.max(fetchOffset, batch.baseOffset(bytes, at));
      const endOffset = batch.lastOffset(bytes, at) + 1;
      last.push({ partition, startOffset, endOffset, maxTimestampMs, count, sortTimestampMs: state.maxTimestampMs });
    }
    last.sort(
      (a, b) => b.sortTimestampMs - a.sortTimestampMs || b.partition - a.partition || b.endOffset - a.endOffset,
    );
    this.lastBatches = last.slice(0, LAST_RECORD_COUNT);
    state.fetchOffset = nextOffset;
  }
}

/** A batch is decoded only when the log start offset falls inside it. */
function countFrom(offset: number, bytes: Buffer, at: number): number {
  if (batch.baseOffset(bytes, at) >= offset) return batch.recordCount(bytes, at);
  const cursor = new RecordCursor();
  let count = 0;
  for (cursor.open(bytes, at); cursor.next();) if (cursor.offset >= offset) count++;
  return count;
}
