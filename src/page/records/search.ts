import type { Clock } from '../../base/clock.ts';
import { type Random, randomUuid } from '../../base/random.ts';
import { Slices } from '../../base/waiting/slices.ts';
import { type EventStream, HttpError } from '../../http/answer.ts';
import type { SearchProgress } from '../api.ts';
import type { NewestFirst } from './newest-first.ts';

/** A search pauses when it has found this many records. */
const RECORDS_A_SEARCH = 100;
const PROGRESS_MS = 200;
const MAX_KEPT = 16;

/** Searches that can be resumed, by cursor. The oldest ones are evicted. */
export class KeptSearches {
  readonly #random: Random;
  readonly #scans = new Map<string, NewestFirst>();

  constructor(random: Random) {
    this.#random = random;
  }

  /** Returns the cursor of the saved search; null when there is nothing more to search. */
  keep(scan: NewestFirst): string | null {
    if (scan.isFinished) return null;
    const cursor = randomUuid(this.#random);
    this.#scans.set(cursor, scan);
    const [oldest] = this.#scans.keys();
    if (this.#scans.size > MAX_KEPT && oldest !== undefined) this.#scans.delete(oldest);
    return cursor;
  }

  /** Each cursor can be used once, because resuming advances the search. */
  take(cursor: string): NewestFirst {
    const scan = this.#scans.get(cursor);
    if (scan === undefined) throw new HttpError(410, 'this search is too old to go on; search again');
    this.#scans.delete(cursor);
    return scan;
  }
}

/** Sends the next matching records of a search, with its progress, until it has found enough or the stream is closed. */
export async function search(
  scan: NewestFirst,
  stream: EventStream,
  clock: Clock,
  keep: (scan: NewestFirst) => string | null,
): Promise<void> {
  const slices = new Slices(clock);
  stream.onClose(() => {
    slices.isStopped = true;
  });
  let found = 0;
  while (!slices.isStopped) {
    const startMs = clock.monotonicMs();
    const records = await scan.next(
      RECORDS_A_SEARCH - found,
      slices,
      () => clock.monotonicMs() - startMs > PROGRESS_MS,
    );
    found += records.length;
    if (slices.isStopped) return;
    if (records.length > 0) stream.send('records', { records, skipped: 0 });
    const isPaused = found >= RECORDS_A_SEARCH || scan.isFinished;
    const progress: SearchProgress = {
      scanned: scan.scanned,
      total: scan.total,
      isFinished: scan.isFinished,
      nextCursor: isPaused ? keep(scan) : null,
    };
    stream.send('progress', progress);
    if (isPaused) break;
  }
  stream.end();
}
