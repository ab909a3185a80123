import { TimeSlicer } from '../../../common/base/async/time-slicer.ts';
import type { Clock } from '../../../common/base/clock.ts';
import { type Random, randomUuid } from '../../../common/base/random.ts';
import { type EventStream, HttpError } from '../../../http/route.ts';
import type { SearchProgress } from '../api.ts';
import type { NewestFirstScan } from './newest-first.ts';

/** A search pauses when it has found this many records. */
const RECORDS_PER_PAGE = 100;
const PROGRESS_INTERVAL_MS = 200;
const MAX_PAUSED_SEARCHES = 16;

/** Searches that can be resumed, by cursor. The oldest ones are evicted. */
export class PausedSearches {
  readonly #random: Random;
  readonly #scans = new Map<string, NewestFirstScan>();

  constructor(random: Random) {
    this.#random = random;
  }

  /** Returns the cursor of the saved search; null when there is nothing more to search. */
  save(scan: NewestFirstScan): string | null {
    if (scan.isFinished) return null;
    const cursor = randomUuid(this.#random);
    this.#scans.set(cursor, scan);
    const [oldest] = this.#scans.keys();
    if (this.#scans.size > MAX_PAUSED_SEARCHES && oldest !== undefined) this.#scans.delete(oldest);
    return cursor;
  }

  /** Each cursor can be used once, because resuming advances the search. */
  take(cursor: string): NewestFirstScan {
    const scan = this.#scans.get(cursor);
    if (scan === undefined) throw new HttpError(410, 'this search is too old to go on; search again');
    this.#scans.delete(cursor);
    return scan;
  }
}

/** Sends the next matching records of a search, with its progress, until it has found enough or the stream is closed. */
export async function search(
  scan: NewestFirstScan,
  stream: EventStream,
  clock: Clock,
  saveScan: (scan: NewestFirstScan) => string | null,
): Promise<void> {
  const timeSlicer = new TimeSlicer(clock);
  stream.onClose(() => {
    timeSlicer.isStopped = true;
  });
  let found = 0;
  while (!timeSlicer.isStopped) {
    const startMs = clock.monotonicMs();
    const records = await scan.next(
      RECORDS_PER_PAGE - found,
      timeSlicer,
      () => clock.monotonicMs() - startMs > PROGRESS_INTERVAL_MS,
    );
    found += records.length;
    if (timeSlicer.isStopped) return;
    if (records.length > 0) stream.send('records', { records, skipped: 0 });
    const isPaused = found >= RECORDS_PER_PAGE || scan.isFinished;
    const progress: SearchProgress = {
      scanned: scan.scanned,
      total: scan.total,
      isFinished: scan.isFinished,
      nextCursor: isPaused ? saveScan(scan) : null,
    };
    stream.send('progress', progress);
    if (isPaused) break;
  }
  stream.end();
}
