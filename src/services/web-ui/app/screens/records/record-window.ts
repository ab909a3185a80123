import { nameOfPartition } from '../../../../../common/base/topic-partition.ts';
import type {
  Direction,
  LiveRecordsEvent,
  PartitionOffsets,
  RecordLocation,
  RecordPage,
  RecordSummary,
  RecordsHistory,
} from '../../../api.ts';

export const MAX_WINDOW_RECORDS = 2000;

/** A window without the contents of its records. */
export interface SavedWindow extends Bounds {
  readonly records: readonly (RecordLocation & { readonly timestampMs: number })[];
  readonly endOffsets: PartitionOffsets;
}

type Bounds = Pick<RecordWindow, 'positions' | 'hasMore'>;

/**
 * The part of a query's result that the browser holds: exactly the matching records between two positions. When it
 * grows at one end beyond its capacity, the position at the other end moves over the dropped records.
 */
export class RecordWindow {
  /** Oldest first. Each partition is in offset order. */
  records: readonly RecordSummary[] = [];
  readonly positions: Record<Direction, Record<string, number>>;
  /** False when no record lies beyond a position. */
  readonly hasMore: Record<Direction, boolean>;
  readonly #capacity: number;
  /** The log end offsets, as the live stream has reported them. */
  #endOffsets: Record<string, number>;

  constructor(history: RecordsHistory, capacity = MAX_WINDOW_RECORDS) {
    this.#capacity = capacity;
    this.positions = { older: { ...history.startOffsets }, newer: { ...history.startOffsets } };
    this.hasMore = { older: history.totalBehind > 0, newer: false };
    this.#endOffsets = { ...history.endOffsets };
    this.addPage(history.direction, history);
  }

  /** Adds the page that was read from the current position. */
  addPage(direction: Direction, { records, offsets, scanned, total }: RecordPage): void {
    Object.assign(this.positions[direction], offsets);
    this.hasMore[direction] = scanned < total;
    if (direction === 'newer') this.#append(records);
    else this.#prepend([...records].reverse());
  }

  /** The records that are newer than the window. */
  beyond(records: readonly RecordSummary[]): RecordSummary[] {
    return records.filter((record) => record.offset >= (this.positions.newer[nameOfPartition(record)] ?? 0));
  }

  /** Adds new records, if they are wanted and leave no gap. Otherwise it returns false, and they are left to pages. */
  addLive(event: LiveRecordsEvent, isWanted: boolean): boolean {
    const { newer } = this.positions;
    const ends = Object.entries(event.endOffsets);
    const hasGap = event.skipped > 0 || ends.some(([name]) => (newer[name] ?? 0) < (this.#endOffsets[name] ?? 0));
    Object.assign(this.#endOffsets, event.endOffsets);
    this.hasMore.newer ||= hasGap || !isWanted;
    if (this.hasMore.newer) return false;
    this.#append(this.beyond(event.records).reverse());
    for (const [name, end] of ends) newer[name] = Math.max(newer[name] ?? 0, end);
    return true;
  }

  /** Moves to the log end offsets, with the records (newest first) from `offsets` to there. */
  moveToEnd(records: readonly RecordSummary[] = [], offsets: PartitionOffsets = {}): void {
    this.positions.older = { ...this.#endOffsets, ...offsets };
    this.positions.newer = { ...this.#endOffsets };
    Object.assign(this.hasMore, { older: true, newer: false });
    this.records = [];
    this.#append([...records].reverse());
  }

  /** Forgets the records from these offsets on. False when no partition was longer. */
  truncate(offsets: PartitionOffsets): boolean {
    const ends = new Map(Object.entries(offsets).filter(([name, offset]) => offset < (this.#endOffsets[name] ?? 0)));
    if (ends.size === 0) return false;
    for (const position of [this.positions.older, this.positions.newer, this.#endOffsets])
      for (const [name, end] of ends) position[name] = Math.min(position[name] ?? 0, end);
    this.records = this.records.filter(
      (record) => record.offset < (ends.get(nameOfPartition(record)) ?? Number.POSITIVE_INFINITY),
    );
    return true;
  }

  /** Continues with a new live stream. Returns the number of offsets that were appended in between. */
  reconnect(endOffsets: PartitionOffsets): number {
    this.truncate(endOffsets);
    const count = Object.entries(endOffsets).reduce((sum, [name, end]) => sum + end - (this.#endOffsets[name] ?? 0), 0);
    this.#endOffsets = { ...this.#endOffsets, ...endOffsets };
    this.hasMore.newer ||= count > 0;
    return count;
  }

  /** Saves the part between two indexes of `records`. */
  save(from: number, end: number): SavedWindow {
    const bounds = structuredClone({ positions: this.positions, hasMore: this.hasMore });
    const records = crop(bounds, this.records, from, end).map(({ topic, partition, offset, timestampMs }) => ({
      timestampMs,
      topic,
      partition,
      offset,
    }));
    return { ...bounds, records, endOffsets: { ...this.#endOffsets } };
  }

  /** Returns to a saved window, with those of its records that are left. Returns the number of offsets appended since. */
  restore(saved: SavedWindow, records: readonly RecordSummary[]): number {
    const endOffsets = this.#endOffsets;
    Object.assign(this.positions, structuredClone(saved.positions));
    Object.assign(this.hasMore, saved.hasMore);
    this.#endOffsets = { ...saved.endOffsets };
    this.records = records;
    return this.reconnect(endOffsets);
  }

  #append(records: readonly RecordSummary[]): void {
    const all = [...this.records, ...records];
    this.records = crop(this, all, all.length - this.#capacity, all.length);
  }

  #prepend(records: readonly RecordSummary[]): void {
    this.records = crop(this, [...records, ...this.records], 0, this.#capacity);
  }
}

/** Returns the records between two indexes, and moves the bounds over the others. */
function crop(
  { positions, hasMore }: Bounds,
  records: readonly RecordSummary[],
  from: number,
  end: number,
): RecordSummary[] {
  const kept = records.slice(0, end);
  for (const dropped of kept.splice(0, from)) {
    positions.older[nameOfPartition(dropped)] = dropped.offset + 1;
    hasMore.older = true;
  }
  for (const dropped of records.slice(end).reverse()) {
    positions.newer[nameOfPartition(dropped)] = dropped.offset;
    hasMore.newer = true;
  }
  return kept;
}
