import { isRetriable } from '../../../client/index.ts';
import { TimeSlicer } from '../../../common/base/async/time-slicer.ts';
import type { Clock, Timer } from '../../../common/base/clock.ts';
import { nameOfPartition } from '../../../common/base/topic-partition.ts';
import type { EventStream } from '../../../http/route.ts';
import type { LiveRecordsEvent, LiveStatus, RecordsHistory } from '../api.ts';
import { type ListQuery, rangeWarning, startOffsetsOf } from './list-query.ts';
import type { ClusterLogs, ReadableLog } from './logs.ts';
import {
  countOffsets,
  endOffsetsOf,
  isInQueryScope,
  offlineError,
  rangesFrom,
  rangesToScan,
  type ScanRange,
} from './ranges.ts';
import { readProblems } from './read-problems.ts';
import { readPage } from './scan.ts';
import type { LazyDecoder } from './schema-decoding.ts';
import type { SearchCursors } from './search.ts';

/** The number of existing records that a browser tab gets when it subscribes. */
const HISTORY_RECORDS = 50;
/** The time budget for finding them. Further pages have the rest. */
const HISTORY_BUDGET_MS = 150;
/** The limit of records in one event, which is all that a browser holds. */
const MAX_RECORDS = 2000;
/** When more have arrived, only a screenful of the newest is read. */
const SAMPLE_RECORDS = 60;
/** The time to compare new records with one filter. The browser requests the rest as pages. */
const FILTER_BUDGET_MS = 100;
const MIN_DELAY_MS = 40;
/** The delay while more records arrive than are shown. A list that changes faster cannot be read, and costs the browser much. */
const BUSY_DELAY_MS = 1000;
/** The poll interval when the log end offsets must be requested from other brokers. */
const REMOTE_DELAY_MS = 250;
const MAX_DELAY_MS = 2000;
/** The pause between polls, as a multiple of a poll's duration, so that the broker is not slowed down. */
const IDLE_FACTOR = 40;
const STATUS_INTERVAL_MS = 1000;

interface BrowserTab {
  readonly stream: EventStream;
  /** False until the existing records were sent. */
  isReady: boolean;
  /** The changes that the browser has not got yet. */
  unsent: LiveRecordsEvent | undefined;
}

interface AppendedRange extends ScanRange {
  /** Set for a log that is new, or shorter than before. */
  readonly truncatedOffset: number | undefined;
}

/** The tabs that show the same query with the same columns. */
interface Subscription {
  readonly query: ListQuery;
  readonly tabs: Set<BrowserTab>;
}

export interface LiveOptions {
  readonly clock: Clock;
  readonly logs: Pick<ClusterLogs, 'refresh' | 'isRemote' | 'unreadableTopics' | 'partitionCounts' | 'offlineLogs'>;
  readonly decoder: LazyDecoder;
  /** Counts the records of all topics, and measures their produce rate. */
  totals(): Promise<Omit<LiveStatus, 'unreadableTopics'> & { readonly topics?: readonly LiveStatus['topic'][] }>;
  readonly cursors: SearchCursors;
}

/** Sends new records to all open tabs. It reads each partition once for all of them, and only while a tab is open. */
export class LiveRecords {
  readonly #options: LiveOptions;
  readonly #subscriptions = new Map<string, Subscription>();
  /** The end offset of each log at the last poll. */
  #endOffsets = new WeakMap<ReadableLog, number>();
  #timer: Timer | undefined;
  #started: Promise<void> | undefined;
  #isCounting = false;
  #lastStatusMs = 0;

  constructor(options: LiveOptions) {
    this.#options = options;
  }

  /** Sends the existing records at the query's start, and then the new ones until the stream is closed. */
  async open(query: ListQuery, stream: EventStream): Promise<void> {
    const { clock } = this.#options;
    const key = JSON.stringify([query.text, query.columns]);
    const tab: BrowserTab = { stream, isReady: false, unsent: undefined };
    const subscription = this.#subscriptions.get(key) ?? { query, tabs: new Set() };
    this.#subscriptions.set(key, subscription);
    subscription.tabs.add(tab);
    const timeSlicer = new TimeSlicer(clock);
    stream.onClose(() => {
      timeSlicer.isStopped = true;
      subscription.tabs.delete(tab);
      if (subscription.tabs.size === 0) this.#subscriptions.delete(key);
      if (this.#subscriptions.size === 0) this.#stop();
    });
    this.#started ??= this.#start();
    await this.#started;
    stream.send('history', await this.#history(query, timeSlicer));
    tab.isReady = true;
    flush(tab);
  }

  async #history(query: ListQuery, timeSlicer: TimeSlicer): Promise<RecordsHistory> {
    const { clock, logs, decoder, cursors } = this.#options;
    const { text, start, nowMs } = query;
    const direction = start.kind === 'newest' ? 'older' : 'newer';
    const inScope = await logs.refresh((log) => isInQueryScope(query, log), direction === 'older');
    // Later records come with the next poll, or with the first one after a partition has a leader again.
    const offline = logs.offlineLogs.filter((log) => isInQueryScope(query, log) && this.#endOffsets.has(log));
    const endOffsets = Object.fromEntries(
      [...inScope, ...offline].map((log) => [nameOfPartition(log), this.#endOffsets.get(log) ?? 0]),
    );
    const ranges = rangesFrom(await rangesToScan(query, inScope), endOffsets, 'older');
    const startOffsets = await startOffsetsOf(start, inScope, endOffsets);
    const options = { clock, decoder, timeSlicer, limit: HISTORY_RECORDS, budgetMs: HISTORY_BUDGET_MS };
    const page = await readPage(rangesFrom(ranges, startOffsets, direction), { ...options, query, direction });
    const hasCursor = direction === 'older' && page.scanned < page.total;
    return {
      ...page,
      ...readProblems({ ...page, offlineError: offlineError(query, logs.offlineLogs) }),
      direction,
      columns: query.columns,
      startOffsets,
      totalBehind: countOffsets(ranges) - page.total,
      endOffsets,
      nowMs,
      warning: rangeWarning(query, inScope, logs.partitionCounts),
      nextCursor: hasCursor ? cursors.save({ text, nowMs, offsets: { ...startOffsets, ...page.offsets } }) : null,
    };
  }

  async #start(): Promise<void> {
    const endOffsets = new WeakMap<ReadableLog, number>();
    this.#endOffsets = endOffsets;
    this.#lastStatusMs = 0;
    for (const log of await this.#options.logs.refresh()) endOffsets.set(log, log.endOffset);
    if (endOffsets === this.#endOffsets) this.#schedule(0);
  }

  #stop(): void {
    this.#started = undefined;
    this.#timer?.cancel();
  }

  #schedule(delayMs: number): void {
    this.#timer?.cancel();
    if (this.#started !== undefined) this.#timer = this.#options.clock.schedule(delayMs, () => void this.#poll(), true);
  }

  async #poll(): Promise<void> {
    const { clock, logs } = this.#options;
    const startMs = clock.monotonicMs();
    // A change of the query stops and starts the polling, which may happen while this poll waits.
    const started = this.#started;
    let minDelayMs = logs.isRemote ? REMOTE_DELAY_MS : MIN_DELAY_MS;
    try {
      const current = await logs.refresh();
      if (started !== this.#started) return;
      const appended = this.#appendedRanges(current);
      for (const subscription of [...this.#subscriptions.values()]) {
        if (appended.length > 0 && (await this.#publish(subscription, appended)))
          minDelayMs = Math.max(minDelayMs, BUSY_DELAY_MS);
        subscription.tabs.forEach(flush);
      }
      if (startMs - this.#lastStatusMs >= STATUS_INTERVAL_MS) void this.#sendStatus(startMs);
    } catch (error) {
      // The cluster is unreachable. The next poll retries, and its status event signals the recovery.
      if (isRetriable(error)) this.#broadcast('lost', {});
      minDelayMs = MAX_DELAY_MS;
    }
    if (started !== this.#started) return;
    const elapsedMs = clock.monotonicMs() - startMs;
    this.#schedule(Math.min(MAX_DELAY_MS, Math.max(minDelayMs, elapsedMs * (logs.isRemote ? 1 : IDLE_FACTOR))));
  }

  #appendedRanges(logs: readonly ReadableLog[]): AppendedRange[] {
    const appended: AppendedRange[] = [];
    for (const log of logs) {
      const end = log.endOffset;
      const previous = this.#endOffsets.get(log);
      if (end === previous) continue;
      this.#endOffsets.set(log, end);
      const truncatedOffset = previous === undefined ? 0 : end < previous ? end : undefined;
      appended.push({ log, from: Math.max(previous ?? 0, log.startOffset), end, truncatedOffset });
    }
    return appended;
  }

  /** Reads new records for the tabs of one query. True when there were too many. */
  async #publish({ query, tabs }: Subscription, appended: readonly AppendedRange[]): Promise<boolean> {
    const { clock, decoder } = this.#options;
    const ranges = appended.filter(({ log }) => isInQueryScope(query, log));
    if (ranges.length === 0) return false;
    const hasFilter = ranges.some(({ log }) => query.matchesPartition(log) === undefined);
    const limit = hasFilter || countOffsets(ranges) <= MAX_RECORDS ? MAX_RECORDS : SAMPLE_RECORDS;
    const budgetMs = hasFilter ? FILTER_BUDGET_MS : Number.POSITIVE_INFINITY;
    const options = { clock, decoder, query, limit, budgetMs, timeSlicer: new TimeSlicer(clock) };
    const { records, offsets, scanned, total, ...problems } = await readPage(ranges, {
      ...options,
      direction: 'older',
    });
    const event: LiveRecordsEvent = {
      records,
      ...problems,
      skipped: total - scanned,
      endOffsets: endOffsetsOf(ranges),
      truncatedOffsets: Object.fromEntries(
        ranges.flatMap(({ log, truncatedOffset: offset }) =>
          offset === undefined ? [] : [[nameOfPartition(log), offset]],
        ),
      ),
      sampleOffsets: records.length === limit && scanned < total ? offsets : undefined,
    };
    for (const tab of tabs) tab.unsent = tab.unsent === undefined ? event : merge(tab.unsent, event);
    return scanned < total;
  }

  /** Runs in the background, so that counting does not delay new records. */
  async #sendStatus(nowMs: number): Promise<void> {
    if (this.#isCounting) return;
    this.#isCounting = true;
    this.#lastStatusMs = nowMs;
    const { totals, logs } = this.#options;
    // The next poll reports an unreachable cluster.
    const counts = await totals().catch(() => undefined);
    this.#isCounting = false;
    if (counts === undefined) return;
    const { topics, ...sums } = counts;
    for (const { query, tabs } of this.#subscriptions.values()) {
      const status: LiveStatus = {
        ...sums,
        topic: topics?.find((topic) => topic?.name === query.topic),
        unreadableTopics: logs.unreadableTopics,
        offlineError: offlineError(query, logs.offlineLogs),
      };
      for (const { stream } of tabs) stream.send('status', status);
    }
  }

  #broadcast(event: string, data: unknown): void {
    for (const { tabs } of this.#subscriptions.values()) for (const { stream } of tabs) stream.send(event, data);
  }
}

/** Only counts the earlier records, so that a slow browser needs no queue. */
function merge(earlier: LiveRecordsEvent, later: LiveRecordsEvent): LiveRecordsEvent {
  const truncatedOffsets = { ...earlier.truncatedOffsets };
  for (const [name, offset] of Object.entries(later.truncatedOffsets))
    truncatedOffsets[name] = Math.min(offset, truncatedOffsets[name] ?? offset);
  return {
    ...later,
    ...readProblems({ ...later, readError: later.readError ?? earlier.readError }, earlier),
    skipped: earlier.skipped + earlier.records.length + later.skipped,
    endOffsets: { ...earlier.endOffsets, ...later.endOffsets },
    truncatedOffsets,
  };
}

function flush(tab: BrowserTab): void {
  const { isReady, unsent, stream } = tab;
  if (!isReady || unsent === undefined || (unsent.records.length + unsent.skipped === 0 && !unsent.error)) return;
  if (stream.send('records', unsent)) tab.unsent = undefined;
}
