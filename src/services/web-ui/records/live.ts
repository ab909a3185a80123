import type { Query } from '../../../admin/inspect/search/query.ts';
import { isRetriable } from '../../../client/index.ts';
import { TimeSlicer } from '../../../common/base/async/time-slicer.ts';
import type { Clock, Timer } from '../../../common/base/clock.ts';
import type { EventStream } from '../../../http/route.ts';
import type { LiveStatus, RecordSummary, RecordsEvent, RecordsHistory } from '../api.ts';
import type { ClusterLogs, ReadableLog } from './logs.ts';
import { NewestFirstScan, type ScanRange } from './newest-first.ts';
import { isInQueryScope, rangesToScan } from './ranges.ts';
import type { LazyDecoder } from './schema-decoding.ts';

/** The number of existing records that a browser tab gets when it subscribes. */
const HISTORY_RECORDS = 50;
/** The time budget for finding them. A follow-up search finds the rest. */
const HISTORY_BUDGET_MS = 150;
/** The limit of records in one event; more would scroll by too fast to read. */
const MAX_RECORDS = 60;
/** The time to read new records for one query. Reading from other brokers is mostly waiting, which costs nothing. */
const READ_BUDGET_MS = 4;
const REMOTE_READ_BUDGET_MS = 500;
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
  /** New records that arrive before the existing ones were sent; undefined afterwards. */
  buffered: RecordsEvent[] | undefined;
  /** Records that the browser did not get, because it was slow. */
  skipped: number;
}

/** The tabs that show the same query. */
interface Subscription {
  readonly query: Query;
  readonly tabs: Set<BrowserTab>;
}

export interface LiveOptions {
  readonly clock: Clock;
  readonly logs: Pick<ClusterLogs, 'refresh' | 'isRemote' | 'unreadableTopics'>;
  readonly decoder: LazyDecoder;
  /** Counts the records of all topics, and measures their produce rate. */
  totals(): Promise<Omit<LiveStatus, 'unreadableTopics'>>;
  /** Saves an unfinished scan, so that a search can resume it. Returns its cursor; null when it is finished. */
  saveScan(scan: NewestFirstScan): string | null;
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

  /** Sends the newest existing records, and then the new ones until the stream is closed. */
  async open(text: string, query: Query, stream: EventStream): Promise<void> {
    const { clock, logs, decoder, saveScan } = this.#options;
    const tab: BrowserTab = { stream, buffered: [], skipped: 0 };
    const subscription = this.#subscriptions.get(text) ?? { query, tabs: new Set() };
    this.#subscriptions.set(text, subscription);
    subscription.tabs.add(tab);
    const timeSlicer = new TimeSlicer(clock);
    stream.onClose(() => {
      timeSlicer.isStopped = true;
      subscription.tabs.delete(tab);
      if (subscription.tabs.size === 0) this.#subscriptions.delete(text);
      if (this.#subscriptions.size === 0) this.#stop();
    });
    this.#started ??= this.#start();
    await this.#started;
    const startMs = clock.monotonicMs();
    // Later records come with the next poll.
    const ranges = await rangesToScan(
      query,
      await logs.refresh(true),
      (log) => this.#endOffsets.get(log) ?? log.startOffset,
    );
    const scan = new NewestFirstScan(ranges, { query, decoder });
    const records = await scan.next(
      HISTORY_RECORDS,
      timeSlicer,
      () => clock.monotonicMs() - startMs > HISTORY_BUDGET_MS,
    );
    const history: RecordsHistory = { records, nextCursor: saveScan(scan), scanned: scan.scanned, total: scan.total };
    stream.send('history', history);
    for (const event of tab.buffered ?? []) stream.send('records', event);
    tab.buffered = undefined;
  }

  async #start(): Promise<void> {
    this.#endOffsets = new WeakMap();
    this.#lastStatusMs = 0;
    for (const log of await this.#options.logs.refresh()) this.#endOffsets.set(log, log.endOffset);
    this.#schedule(0);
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
    let minDelayMs = logs.isRemote ? REMOTE_DELAY_MS : MIN_DELAY_MS;
    try {
      const appended = this.#appendedRanges(await logs.refresh());
      for (const subscription of this.#subscriptions.values()) {
        if (appended.length > 0 && (await this.#publish(subscription, appended)))
          minDelayMs = Math.max(minDelayMs, BUSY_DELAY_MS);
      }
      if (startMs - this.#lastStatusMs >= STATUS_INTERVAL_MS) void this.#sendStatus(startMs);
    } catch (error) {
      // The cluster is unreachable. The next poll retries, and its status event signals the recovery.
      if (isRetriable(error)) this.#broadcast('lost', {});
      minDelayMs = MAX_DELAY_MS;
    }
    const elapsedMs = clock.monotonicMs() - startMs;
    this.#schedule(Math.min(MAX_DELAY_MS, Math.max(minDelayMs, elapsedMs * (logs.isRemote ? 1 : IDLE_FACTOR))));
  }

  #appendedRanges(logs: readonly ReadableLog[]): ScanRange[] {
    const appended: ScanRange[] = [];
    for (const log of logs) {
      const end = log.endOffset;
      // A new log had no records at the last poll.
      const from = this.#endOffsets.get(log) ?? log.startOffset;
      if (end === from) continue;
      this.#endOffsets.set(log, end);
      if (end < from) continue;
      appended.push({ log, from: Math.max(from, log.startOffset), end, maxTimestampMs: Number.POSITIVE_INFINITY });
    }
    return appended;
  }

  /** Sends new records to the tabs of one query. True when there were too many to show. */
  async #publish({ query, tabs }: Subscription, appended: readonly ScanRange[]): Promise<boolean> {
    const { clock, decoder, logs } = this.#options;
    const ranges = appended.filter(({ log }) => isInQueryScope(query, log));
    if (ranges.length === 0) return false;
    const scan = new NewestFirstScan(ranges, { query, decoder });
    const startMs = clock.monotonicMs();
    const limitMs = logs.isRemote ? REMOTE_READ_BUDGET_MS : READ_BUDGET_MS;
    const isOverBudget = (): boolean => clock.monotonicMs() - startMs > limitMs;
    const records = await scan.next(MAX_RECORDS, new TimeSlicer(clock), isOverBudget);
    const others = scan.drainMatches();
    const newest = [...records, ...others.slice(0, MAX_RECORDS - records.length)];
    const skipped = scan.total - scan.scanned + others.length + records.length - newest.length;
    // A partition with several producers is not always in the order of time.
    newest.sort((a, b) => b.timestampMs - a.timestampMs);
    if (newest.length > 0 || skipped > 0) for (const tab of tabs) send(tab, newest, skipped);
    return skipped > 0;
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
    if (counts) this.#broadcast('status', { ...counts, unreadableTopics: logs.unreadableTopics } satisfies LiveStatus);
  }

  #broadcast(event: string, data: unknown): void {
    for (const { tabs } of this.#subscriptions.values()) for (const { stream } of tabs) stream.send(event, data);
  }
}

function send(tab: BrowserTab, records: readonly RecordSummary[], skipped: number): void {
  const event: RecordsEvent = { records, skipped: skipped + tab.skipped };
  if (tab.buffered !== undefined) tab.buffered.push(event);
  else tab.skipped = tab.stream.send('records', event) ? 0 : event.skipped + records.length;
}
