import type { RecordCursor } from '../../records/record-cursor.ts';
import { Lane, type Range } from './lane.ts';
import { sizeOf } from './list-limit.ts';
import { FETCH_BYTES, FETCH_PARTITIONS, type TopicReader } from './topic-reader.ts';

/** The memory budget, split equally among the partition buffers. */
const SHARED_BYTES = 6 * 1024 * 1024;
/** Extra memory for the most recent oversized batches, whose records are often consecutive in the merge. */
const SPARE_BYTES = 2 * 1024 * 1024;
/** The record bytes per step. Beyond this, their JSON goes to V8's large object space, which is freed later. */
const STEP_BYTES = 16 * 1024;

/** Gets a record, which is only valid during the call. */
export type Visitor = (cursor: RecordCursor, partition: number) => void;

const order = (a: Lane, b: Lane): number => (a.atMs === b.atMs ? a.partition - b.partition : a.atMs - b.atMs);

/**
 * A k-way merge of partitions by timestamp that keeps offset order within each partition. Memory is bounded: a batch
 * that does not fit is fetched again for its later records.
 */
export class Merge {
  /** The number of records so far. */
  count = 0;
  readonly #reader: TopicReader;
  readonly #limit: number;
  /** A binary min-heap. */
  readonly #lanes: Lane[];
  readonly #shareBytes: number;
  /** The buffers that exceed their budget, with their sizes, oldest first. */
  readonly #large = new Map<Lane, number>();
  #largeBytes = 0;
  #hasBegun = false;

  constructor(reader: TopicReader, ranges: readonly Range[], limit = Number.POSITIVE_INFINITY) {
    this.#reader = reader;
    this.#limit = limit;
    const filled = ranges.filter(({ startOffset, endOffset }) => startOffset < endOffset);
    this.#shareBytes = Math.min(FETCH_BYTES, Math.ceil(SHARED_BYTES / filled.length));
    this.#lanes = filled.map((range) => new Lane(range, this.#shareBytes, this.#makeRoom));
  }

  get isFinished(): boolean {
    return this.#lanes.length === 0 || this.count >= this.#limit;
  }

  /** Yields to the event loop, then visits the next records. Visits none only at the end. Throws TopicChangedError. */
  async step(visit: Visitor): Promise<void> {
    const lanes = this.#lanes;
    if (this.#hasBegun) await this.#reader.client.sleep(0);
    else await this.#begin();
    for (let sizeBytes = 0; this.count < this.#limit; this.#sinkFirst()) {
      const [lane] = lanes;
      if (lane === undefined) return;
      if (lane.hasRecord) {
        if (sizeBytes >= STEP_BYTES) return;
        sizeBytes += sizeOf(lane.cursor);
        this.count++;
        visit(lane.cursor, lane.partition);
        lane.advance();
      } else if (!lane.isFinished) await this.#fetch([lane]);
      if (!lane.isFinished) continue;
      const last = lanes.pop();
      if (last !== undefined && last !== lane) lanes[0] = last;
    }
  }

  async #begin(): Promise<void> {
    this.#hasBegun = true;
    for (let i = 0; i < this.#lanes.length; i += FETCH_PARTITIONS)
      await this.#fetch(this.#lanes.slice(i, i + FETCH_PARTITIONS));
    this.#lanes.sort(order);
  }

  /** Half of the budget is left for decompressed records. */
  #fetch(lanes: readonly Lane[]): Promise<void> {
    return this.#reader.fetch(lanes, Math.ceil(this.#shareBytes / 2));
  }

  readonly #makeRoom = (lane: Lane): void => {
    this.#forget(lane);
    const { heldBytes } = lane;
    if (heldBytes <= this.#shareBytes) return;
    for (const other of this.#large.keys()) {
      if (this.#largeBytes + heldBytes <= SPARE_BYTES) break;
      other.shrink();
      this.#forget(other);
    }
    this.#large.set(lane, heldBytes);
    this.#largeBytes += heldBytes;
  };

  #forget(lane: Lane): void {
    this.#largeBytes -= this.#large.get(lane) ?? 0;
    this.#large.delete(lane);
  }

  #sinkFirst(): void {
    const lanes = this.#lanes;
    const [lane] = lanes;
    if (lane === undefined) return;
    let at = 0;
    for (;;) {
      const left = lanes[2 * at + 1];
      const right = lanes[2 * at + 2];
      const isRight = left !== undefined && right !== undefined && order(right, left) < 0;
      const earlier = isRight ? right : left;
      if (earlier === undefined || order(lane, earlier) < 0) break;
      lanes[at] = earlier;
      at = 2 * at + (isRight ? 2 : 1);
    }
    lanes[at] = lane;
  }
}
