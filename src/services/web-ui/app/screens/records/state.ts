import { batch, signal } from '@preact/signals';
import { useEffect, useLayoutEffect, useMemo } from 'preact/hooks';
import { messageOf } from '../../../../../common/base/errors.ts';
import type {
  Direction,
  LiveRecordsEvent,
  LiveStatus,
  PageRequest,
  QueryProblem,
  RecordLocation,
  RecordPage,
  RecordSummary,
  RecordsHistory,
  TransactionalRecord,
  TransactionState,
} from '../../../api.ts';
import { type ConnectionState, prefetchStream, request, useEventStream, useFetch } from '../../server.ts';
import { MAX_WINDOW_RECORDS, RecordWindow } from './record-window.ts';

/** Pages are loaded until they have this many records. */
const MIN_LOADED_RECORDS = 50;
const HIGHLIGHT_MS = 1200;
/** Larger batches are not highlighted: the whole list would flicker. */
const MAX_HIGHLIGHTED = 10;
const TRANSACTION_POLL_MS = 1000;
const RETRY_MS = 2000;
const SAMPLING_NOTICE_MS = 5000;

interface LiveEvents {
  readonly history: RecordsHistory;
  readonly records: LiveRecordsEvent;
  readonly status: LiveStatus;
  readonly problem: QueryProblem;
  readonly remarks: readonly string[];
}

interface Hold {
  readonly isPaused: boolean;
  /** True while the list is scrolled, has the focus, or has an open record. */
  readonly isReading: boolean;
}

export function keyOf({ topic, partition, offset }: RecordLocation): string {
  return `${topic}/${partition}/${offset}`;
}

/** The records that match a query: new ones as they arrive, and pages in either direction on request. */
export class RecordList {
  /** In display order. */
  readonly records = signal<readonly RecordSummary[]>([]);
  readonly isNewestFirst = signal(true);
  /** Undefined until the first records have arrived. */
  readonly hasMore = signal<Readonly<Record<Direction, boolean>> | undefined>(undefined);
  /** Changes when the list must scroll to its top. */
  readonly generation = signal(0);
  /** The number of records that arrived and are not listed yet. */
  readonly pendingCount = signal(0);
  /** True while records arrive too fast to list them all. */
  readonly isSampling = signal(false);
  readonly status = signal<LiveStatus | undefined>(undefined);
  readonly problem = signal<string | undefined>(undefined);
  /** Names a topic, partition or offset that does not exist. */
  readonly warning = signal<string | undefined>(undefined);
  readonly readError = signal<string | undefined>(undefined);
  /** The query's time bounds as the server parsed them, and its warnings. */
  readonly notes = signal<readonly string[]>([]);
  readonly loading = signal<Direction | undefined>(undefined);
  /** Set while a filter needs several pages to find records. */
  readonly progress = signal<Pick<RecordPage, 'scanned' | 'total'> | undefined>(undefined);
  /** True when the user has paged away from the newest records. Scrolling up then loads pages, and skips nothing. */
  readonly isPaging = signal(false);
  /** False when the last change of `records` should push the visible rows down. */
  keepsPosition = false;
  #query = '';
  #hold: Hold = { isPaused: false, isReading: false };
  #nowMs = 0;
  #window: RecordWindow | undefined;
  /** Changes when the page that is being loaded is no longer wanted. */
  #loadId = 0;
  #eventCount = 0;
  #isStopped = false;
  #retryTimer = 0;
  #samplingTimer = 0;
  /** The keys of the records that have just arrived. */
  readonly #highlightedKeys = signal<ReadonlySet<string>>(new Set());
  #highlightTimer = 0;

  readonly handlers = {
    history: (event: RecordsHistory): void => batch(() => this.#onHistory(event)),
    records: (event: LiveRecordsEvent): void => batch(() => this.#onRecords(event)),
    status: (event: LiveStatus): void => {
      this.status.value = event;
    },
    remarks: (notes: readonly string[]): void => {
      this.notes.value = notes;
    },
    problem: ({ text, at }: QueryProblem): void => {
      this.records.value = [];
      this.hasMore.value = undefined;
      this.problem.value = `Character ${at + 1}: ${text}`;
    },
  };

  /** True while new records move the list. */
  get isLive(): boolean {
    return this.isNewestFirst.value && !this.isPaging.value && !this.#hold.isPaused && !this.#hold.isReading;
  }

  /** True for a short time after a record has arrived. */
  isNew(record: RecordSummary): boolean {
    return this.#highlightedKeys.value.has(keyOf(record));
  }

  /** The old records stay on the screen until those of the new query arrive. */
  setQuery(query: string): void {
    this.#cancelLoad();
    this.#query = query;
    this.#window = undefined;
    this.notes.value = [];
    this.warning.value = this.readError.value = undefined;
    this.pendingCount.value = 0;
    this.isSampling.value = false;
  }

  setHold(hold: Hold): void {
    const wasPaused = this.#hold.isPaused;
    this.#hold = hold;
    if (hold.isPaused && !wasPaused && this.loading.value === 'newer') this.#cancelLoad();
    const isResumed = wasPaused && !hold.isPaused;
    // A new array makes the list check whether its end is in view.
    if (!this.isNewestFirst.value) this.#show();
    else if (isResumed || (this.isLive && this.pendingCount.value > MAX_WINDOW_RECORDS)) this.showNewest();
    else this.#catchUp();
  }

  /** Lists the records that have arrived. If they do not fit, it jumps, and they are among the older pages. */
  showNewest(): void {
    const isFar = this.isPaging.value || this.pendingCount.value > MAX_WINDOW_RECORDS;
    this.isPaging.value = this.#isStopped = false;
    this.generation.value++;
    if (!this.#window?.hasMore.newer) return;
    if (isFar) this.#jumpToEnd();
    else void this.#load('newer');
  }

  /** Loads the next records in a direction. */
  loadMore(direction: Direction): void {
    this.#isStopped = false;
    if (direction === 'newer' && this.#window?.hasMore.newer) this.isPaging.value = true;
    void this.#load(direction);
  }

  /** Called when the list is scrolled close to one of its ends. */
  onApproach(direction: Direction): void {
    if (this.#isStopped || this.loading.value !== undefined || this.#retryTimer !== 0) return;
    const isFarBehind = !this.#hold.isPaused && this.pendingCount.value > MIN_LOADED_RECORDS;
    const wantsNewer = this.isNewestFirst.value ? isFarBehind : !this.#hold.isPaused;
    if (direction === 'older' || this.isPaging.value || wantsNewer) this.loadMore(direction);
  }

  stopLoading(): void {
    this.#isStopped = true;
    this.#cancelLoad();
  }

  /** Checks whether the open transactions of listed records have ended. */
  async refreshTransactions(): Promise<void> {
    const open = this.records.value.flatMap(({ topic, partition, offset, transaction }): TransactionalRecord[] =>
      transaction?.state === 'open' ? [{ topic, partition, offset, producerId: transaction.producerId }] : [],
    );
    if (open.length === 0) return;
    const states = await request<TransactionState[]>('POST', '/_/records/transactions', { records: open });
    if (this.#window === undefined || states.every((state) => state === 'open')) return;
    const byKey = new Map(open.map((record, i) => [keyOf(record), states[i]]));
    this.#window.records = this.#window.records.map((record) => {
      const { transaction } = record;
      const state = byKey.get(keyOf(record));
      return transaction === null || state === undefined
        ? record
        : { ...record, transaction: { ...transaction, state } };
    });
    this.#show();
  }

  #onHistory(event: RecordsHistory): void {
    this.#cancelLoad();
    this.problem.value = undefined;
    this.warning.value = event.warning;
    this.readError.value = event.error;
    if (this.#window !== undefined && this.#window.records.length > 0 && !this.isLive) {
      const appended = this.#window.reconnect(event.endOffsets);
      const isFiltered = event.records.length < event.scanned;
      this.pendingCount.value += isFiltered ? Math.min(appended, this.#window.beyond(event.records).length) : appended;
      this.#show();
      return;
    }
    this.#window = new RecordWindow(event);
    this.#nowMs = event.nowMs;
    this.#isStopped = false;
    this.isNewestFirst.value = event.direction === 'older';
    this.isPaging.value = this.#window.hasMore.newer;
    this.generation.value++;
    this.#show();
    if (event.records.length < MIN_LOADED_RECORDS) void this.#load(event.direction);
  }

  #onRecords(event: LiveRecordsEvent): void {
    const recordWindow = this.#window;
    if (recordWindow === undefined) return;
    const { records, skipped, sampleOffsets } = event;
    this.#eventCount++;
    if (recordWindow.records.length === 0 && !recordWindow.hasMore.older) this.warning.value = undefined;
    if (recordWindow.truncate(event.truncatedOffsets)) this.#cancelLoad();
    const hasRoom = recordWindow.records.length + records.length <= MAX_WINDOW_RECORDS;
    const movesNoRow = hasRoom && (!this.isNewestFirst.value || recordWindow.records.length === 0);
    const isWanted = this.isLive || (movesNoRow && !this.#hold.isPaused);
    if (recordWindow.addLive(event, isWanted)) {
      // The position of an older page that is being loaded has moved.
      if (!hasRoom) this.#cancelLoad();
      this.#highlight(records.length <= MAX_HIGHLIGHTED ? records.map(keyOf) : []);
    } else if (this.isLive && sampleOffsets !== undefined) {
      this.#cancelLoad();
      recordWindow.moveToEnd(records, sampleOffsets);
      this.#noteSampling();
    } else {
      // Other skipped records may not match the filter.
      this.pendingCount.value += recordWindow.beyond(records).length + (sampleOffsets === undefined ? 0 : skipped);
    }
    this.#show();
    this.#catchUp();
  }

  /** Loads the new records that the live stream has not added. */
  #catchUp(): void {
    if (this.isLive && !this.#isStopped && this.loading.value === undefined) void this.#load('newer');
  }

  #jumpToEnd(): void {
    this.#cancelLoad();
    this.#window?.moveToEnd();
    void this.#load('older');
    this.#show();
  }

  async #load(direction: Direction): Promise<void> {
    const recordWindow = this.#window;
    if (!recordWindow?.hasMore[direction] || this.loading.value === direction) return;
    this.#cancelLoad();
    const loadId = this.#loadId;
    this.loading.value = direction;
    let isStuck = false;
    for (let found = 0, scanned = 0; found < MIN_LOADED_RECORDS && recordWindow.hasMore[direction] && !isStuck; ) {
      const eventCount = this.#eventCount;
      const page = await fetchPage({
        query: this.#query,
        nowMs: this.#nowMs,
        offsets: recordWindow.positions[direction],
        direction,
      });
      if (loadId !== this.#loadId) return;
      const isFull = recordWindow.records.length + page.records.length > MAX_WINDOW_RECORDS;
      recordWindow.addPage(direction, page);
      if (direction === 'newer') {
        // The page may have been read before the records of an event arrived.
        recordWindow.hasMore.newer ||= eventCount !== this.#eventCount;
        this.pendingCount.value = Math.min(this.pendingCount.value, page.total - page.scanned);
      } else if (isFull) this.isPaging.value = true;
      this.progress.value =
        page.scanned < page.total ? { scanned: scanned + page.scanned, total: scanned + page.total } : undefined;
      this.readError.value = page.error;
      found += page.records.length;
      scanned += page.scanned;
      isStuck = page.scanned === 0 && page.total > 0;
      this.#show();
    }
    this.#cancelLoad();
    if (isStuck) this.#retryTimer = window.setTimeout(() => void this.#load(direction), RETRY_MS);
    else this.#catchUp();
  }

  #cancelLoad(): void {
    this.#loadId++;
    clearTimeout(this.#retryTimer);
    this.#retryTimer = 0;
    this.loading.value = this.progress.value = undefined;
  }

  #show(): void {
    if (this.#window === undefined) return;
    const { records, hasMore } = this.#window;
    this.keepsPosition = !this.isLive;
    this.records.value = this.isNewestFirst.value ? [...records].reverse() : [...records];
    this.hasMore.value = { ...hasMore };
    if (hasMore.newer) return;
    this.pendingCount.value = 0;
    this.isPaging.value = false;
  }

  #noteSampling(): void {
    clearTimeout(this.#samplingTimer);
    this.isSampling.value = true;
    this.#samplingTimer = window.setTimeout(() => {
      this.isSampling.value = false;
    }, SAMPLING_NOTICE_MS);
  }

  #highlight(keys: readonly string[]): void {
    clearTimeout(this.#highlightTimer);
    if (keys.length === 0 && this.#highlightedKeys.value.size === 0) return;
    this.#highlightedKeys.value = new Set(keys);
    this.#highlightTimer = window.setTimeout(() => this.#highlight([]), HIGHLIGHT_MS);
  }
}

/** A failed request is a page without progress. */
function fetchPage(body: PageRequest): Promise<RecordPage> {
  return request<RecordPage>('POST', '/_/records/page', body).catch((error: unknown) => ({
    records: [],
    offsets: {},
    scanned: 0,
    total: 1,
    error: messageOf(error),
  }));
}

const livePath = (query: string): string => `/_/records/live?list=${encodeURIComponent(query)}`;

/** Opens the record stream before the first render. */
export function prefetchRecords(query: string): void {
  prefetchStream(livePath(query), Object.keys(new RecordList().handlers));
}

/** Keeps a list up to date with the records that match a query. */
export function useRecords(
  query: string,
  hold: Hold,
): { readonly list: RecordList; readonly connection: ConnectionState } {
  const list = useMemo(() => new RecordList(), []);
  useLayoutEffect(() => list.setQuery(query), [query]);
  useLayoutEffect(() => list.setHold(hold), [hold.isPaused, hold.isReading]);
  useEffect(() => () => list.stopLoading(), []);
  const connection = useEventStream<LiveEvents>(livePath(query), list.handlers);
  useFetch('/_/records/transactions', { load: () => list.refreshTransactions(), refreshMs: TRANSACTION_POLL_MS });
  return { list, connection: connection.value };
}
