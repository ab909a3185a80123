import { signal } from '@preact/signals';
import { useEffect, useMemo } from 'preact/hooks';
import type {
  LiveStatus,
  QueryProblem,
  RecordLocation,
  RecordSummary,
  RecordsEvent,
  RecordsHistory,
  SearchProgress,
  TransactionalRecord,
  TransactionState,
} from '../../../api.ts';
import { type ConnectionState, prefetchStream, request, useEventStream, useFetch } from '../../server.ts';

/** The live tail holds at most this many records. A search still finds older ones. */
const MAX_TAIL_RECORDS = 2000;
/** The maximum length of a list that grows by scrolling. */
const MAX_LISTED_RECORDS = 50_000;
/** A search continues automatically until it has found this many records. */
const MIN_SEARCH_RESULTS = 50;
const HIGHLIGHT_MS = 1200;
/** Larger batches are not highlighted: the whole list would flicker. */
const MAX_HIGHLIGHTED = 10;
const TRANSACTION_POLL_MS = 1000;

interface LiveEvents {
  readonly history: RecordsHistory;
  readonly records: RecordsEvent;
  readonly status: LiveStatus;
  readonly problem: QueryProblem;
  readonly remarks: readonly string[];
}

export function keyOf({ topic, partition, offset }: RecordLocation): string {
  return `${topic}/${partition}/${offset}`;
}

/** The records that match a query: new ones as they arrive, and older ones on request. */
export class RecordList {
  /** Newest first. */
  readonly records = signal<readonly RecordSummary[]>([]);
  /** The number of records that arrived while the list was paused. */
  readonly pendingCount = signal(0);
  /** The number of records that arrived too fast to be listed. */
  readonly skipped = signal(0);
  readonly status = signal<LiveStatus | undefined>(undefined);
  readonly problem = signal<string | undefined>(undefined);
  /** The query's time bounds as the server parsed them, and its warnings. */
  readonly notes = signal<readonly string[]>([]);
  /** The state of the search for older records; undefined before the first one. */
  readonly progress = signal<SearchProgress | undefined>(undefined);
  readonly isSearching = signal(false);
  query = '';
  /** True while new records must not move the list. */
  isPaused = false;
  /** The query of the listed records. */
  #listedQuery: string | undefined;
  #pending: readonly RecordSummary[] = [];
  /** The initial records of a stream that reconnected while the list was paused. */
  #pendingHistory: RecordsHistory | undefined;
  #search: EventSource | undefined;
  /** True after {@link listAll}. */
  #isListingAll = false;
  /** The keys of the records that have just arrived. */
  readonly #highlightedKeys = signal<ReadonlySet<string>>(new Set());
  #highlightTimer = 0;

  readonly handlers = {
    history: (event: RecordsHistory): void => {
      if (this.isPaused && this.#listedQuery === this.query && this.records.value.length > 0) this.#deferHistory(event);
      else this.#showHistory(event);
    },
    records: ({ records, skipped }: RecordsEvent): void => {
      if (this.isPaused || this.#isListingAll) {
        this.#pending = [...records, ...this.#pending].slice(0, MAX_TAIL_RECORDS);
        this.pendingCount.value += records.length + skipped;
        return;
      }
      this.skipped.value += skipped;
      this.#add(records);
    },
    status: (event: LiveStatus): void => {
      this.status.value = event;
    },
    remarks: (notes: readonly string[]): void => {
      this.notes.value = notes;
    },
    problem: ({ text, at }: QueryProblem): void => {
      this.#reset();
      this.records.value = [];
      this.problem.value = `Character ${at + 1}: ${text}`;
    },
  };

  /** True for a short time after a record has arrived. */
  isNew(record: RecordSummary): boolean {
    return this.#highlightedKeys.value.has(keyOf(record));
  }

  showPending(): void {
    const newer = this.#pending;
    if (this.#pendingHistory !== undefined) {
      this.#showHistory(this.#pendingHistory);
      this.#add(newer);
      return;
    }
    this.skipped.value += this.pendingCount.value - newer.length;
    this.pendingCount.value = 0;
    this.#pending = [];
    this.#isListingAll = false;
    this.#add(newer);
  }

  resume(): void {
    if (!this.#isListingAll && this.pendingCount.value > 0) this.showPending();
  }

  searchOlder(): void {
    const cursor = this.progress.value?.nextCursor ?? null;
    if (cursor !== null && !this.isSearching.value && this.records.value.length < MAX_LISTED_RECORDS)
      this.#startSearch(cursor);
  }

  /** Lists all records, newest first and without gaps. New records are buffered meanwhile. */
  listAll(): void {
    this.#reset();
    this.#isListingAll = true;
    this.records.value = [];
    this.#startSearch(null);
  }

  /** Checks whether the open transactions of listed records have ended. */
  async refreshTransactions(): Promise<void> {
    const open = this.records.value
      .flatMap(({ topic, partition, offset, transaction }): TransactionalRecord[] =>
        transaction?.state === 'open' ? [{ topic, partition, offset, producerId: transaction.producerId }] : [],
      )
      .slice(0, MAX_TAIL_RECORDS);
    if (open.length === 0) return;
    const states = await request<TransactionState[]>('POST', '/_/records/transactions', { records: open });
    if (states.every((state) => state === 'open')) return;
    const byKey = new Map(open.map((record, i) => [keyOf(record), states[i]]));
    this.records.value = this.records.value.map((record) => {
      const { transaction } = record;
      const state = byKey.get(keyOf(record));
      return transaction === null || state === undefined
        ? record
        : { ...record, transaction: { ...transaction, state } };
    });
  }

  stopSearch(): void {
    this.#search?.close();
    this.#search = undefined;
    this.isSearching.value = false;
  }

  #showHistory(event: RecordsHistory): void {
    this.#reset();
    this.#listedQuery = this.query;
    this.records.value = event.records;
    this.progress.value = { ...event, isFinished: event.nextCursor === null };
    if (event.records.length < MIN_SEARCH_RESULTS) this.searchOlder();
  }

  #deferHistory(event: RecordsHistory): void {
    const known = new Set(this.records.value.map(keyOf));
    this.pendingCount.value = event.records.filter((record) => !known.has(keyOf(record))).length;
    this.#pending = [];
    this.#pendingHistory = this.pendingCount.value > 0 ? event : undefined;
  }

  #startSearch(cursor: string | null): void {
    this.stopSearch();
    this.isSearching.value = true;
    const before = cursor === null ? '' : `&before=${cursor}`;
    const source = new EventSource(`/_/records/search?q=${encodeURIComponent(this.query)}${before}`);
    this.#search = source;
    source.onerror = () => this.stopSearch();
    source.addEventListener('records', ({ data }: MessageEvent<string>) => {
      const event = JSON.parse(data) as RecordsEvent;
      this.records.value = [...this.records.value, ...event.records];
    });
    source.addEventListener('progress', ({ data }: MessageEvent<string>) => {
      const event = JSON.parse(data) as SearchProgress;
      this.progress.value = event;
      if (event.isFinished || event.nextCursor !== null) this.stopSearch();
    });
  }

  #add(newer: readonly RecordSummary[]): void {
    this.#highlight(newer.length <= MAX_HIGHLIGHTED ? newer.map(keyOf) : []);
    const all = [...newer, ...this.records.value];
    this.records.value = all.slice(0, MAX_TAIL_RECORDS);
    // The list was trimmed, so continuing from the cursor would leave a gap.
    const { progress } = this;
    if (all.length > MAX_TAIL_RECORDS && progress.value !== undefined)
      progress.value = { ...progress.value, nextCursor: null };
  }

  #highlight(keys: readonly string[]): void {
    clearTimeout(this.#highlightTimer);
    if (keys.length === 0 && this.#highlightedKeys.value.size === 0) return;
    this.#highlightedKeys.value = new Set(keys);
    this.#highlightTimer = window.setTimeout(() => this.#highlight([]), HIGHLIGHT_MS);
  }

  #reset(): void {
    this.stopSearch();
    this.#pending = [];
    this.#pendingHistory = undefined;
    this.#isListingAll = false;
    this.pendingCount.value = 0;
    this.skipped.value = 0;
    this.progress.value = undefined;
    this.problem.value = undefined;
  }
}

const livePath = (query: string): string => `/_/records/live?q=${encodeURIComponent(query)}`;

/** Opens the record stream before the first render. */
export function prefetchRecords(query: string): void {
  prefetchStream(livePath(query), Object.keys(new RecordList().handlers));
}

/** Keeps a list up to date with the records that match a query. While paused, new records are buffered. */
export function useRecords(
  query: string,
  isPaused: boolean,
): { readonly list: RecordList; readonly connection: ConnectionState } {
  const list = useMemo(() => new RecordList(), []);
  list.query = query;
  list.isPaused = isPaused;
  const connection = useEventStream<LiveEvents>(livePath(query), list.handlers);
  useFetch('/_/records/transactions', { load: () => list.refreshTransactions(), refreshMs: TRANSACTION_POLL_MS });
  useEffect(() => () => list.stopSearch(), [query]);
  useEffect(() => () => list.handlers.remarks([]), [query]);
  useEffect(() => {
    if (!isPaused) list.resume();
  }, [isPaused]);
  return { list, connection: connection.value };
}
