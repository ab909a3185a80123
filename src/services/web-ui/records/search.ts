/** GET /_/records/search: pages of older records as an event stream, for programs that keep no offsets themselves. */
import { type Random, randomUuid } from '../../../common/base/random.ts';
import { type EventStream, HttpError } from '../../../http/route.ts';
import type { PartitionOffsets, ReadProblems, SearchProgress } from '../api.ts';
import { countOffsets, rangesFrom, type ScanRange } from './ranges.ts';
import { readProblems } from './read-problems.ts';
import { type PageOptions, readPage } from './scan.ts';

/** A search pauses when it has found this many records. */
const RECORDS_PER_SEARCH = 100;
const MAX_CURSORS = 16;

export interface SearchPosition {
  readonly text: string;
  /** The time that relative times refer to. */
  readonly nowMs: number;
  readonly offsets: PartitionOffsets;
}

/** The positions of paused searches. The oldest ones are evicted. */
export class SearchCursors {
  readonly #random: Random;
  readonly #positions = new Map<string, SearchPosition>();

  constructor(random: Random) {
    this.#random = random;
  }

  save(position: SearchPosition): string {
    const cursor = randomUuid(this.#random);
    this.#positions.set(cursor, position);
    const [oldest] = this.#positions.keys();
    if (this.#positions.size > MAX_CURSORS && oldest !== undefined) this.#positions.delete(oldest);
    return cursor;
  }

  take(cursor: string): SearchPosition {
    const position = this.#positions.get(cursor);
    if (position === undefined) throw new HttpError(410, 'this search is too old to go on; search again');
    this.#positions.delete(cursor);
    return position;
  }
}

/** Sends the next matching records of a search, with its progress, until it has found enough or the stream is closed. */
export async function search(
  ranges: readonly ScanRange[],
  position: SearchPosition,
  options: PageOptions,
  stream: EventStream,
  cursors: SearchCursors,
  offlineError: string | undefined,
): Promise<void> {
  const total = countOffsets(ranges);
  const offsets = { ...position.offsets };
  let problems: ReadProblems = {};
  for (let limit = RECORDS_PER_SEARCH, isFinished = false; limit > 0 && !isFinished && !stream.isClosed;) {
    const page = await readPage(rangesFrom(ranges, offsets, 'older'), { ...options, limit });
    Object.assign(offsets, page.offsets);
    limit -= page.records.length;
    // Without progress, only unreadable partitions are left.
    isFinished = page.scanned === page.total || page.scanned === 0;
    if (page.records.length > 0) stream.send('records', { records: page.records, skipped: 0 });
    const nextCursor = limit === 0 && !isFinished ? cursors.save({ ...position, offsets }) : null;
    const progress: SearchProgress = { scanned: total - page.total + page.scanned, total, isFinished, nextCursor };
    problems = readProblems({ ...page, offlineError }, problems);
    stream.send('progress', { ...progress, ...problems });
  }
  stream.end();
}
