import { signal } from '@preact/signals';
import { useEffect, useMemo } from 'preact/hooks';
import type {
  LiveStatus,
  QueryProblem,
  RecordPlace,
  RecordSummary,
  RecordsEvent,
  RecordsHistory,
  SearchProgress,
  TransactionalRecord,
  TransactionState,
} from '../../../api.ts';
import { type Connection, openEarly, request, useAnswer, useLive } from '../../server.ts';

/** The number of records in a live list. Older ones are still found by a search. */
const MAX_LIVE = 2000;
/** The maximum length of a list that grows by scrolling. */
const MAX_LISTED = 50_000;
/** A search continues automatically until it has found this many records. */
const ENOUGH = 50;
const MARKED_MS = 1200;
/** Larger batches are not highlighted: the whole list would flicker. */
const MAX_MARKED = 10;
const TRANSACTIONS_MS = 1000;

interface LiveEvents {
  readonly history: RecordsHistory;
  readonly records: RecordsEvent;
  readonly status: LiveStatus;
  readonly problem: QueryProblem;
  readonly remarks: readonly string[];
}

export function keyOf({ topic, partition, offset }: RecordPlace): string {
  return `${topic}/${partition}/${offset}`;
}

/** The records that match a query: new ones as they arrive, and older ones on request. */
export class RecordList {
  /** Newest first. */
  readonly records = signal<readonly RecordSummary[]>([]);
  /** The number of records that arrived while the list was paused. */
  readonly waiting = signal(0);
  /** The number of records that arrived too fast to be listed. */
  readonly skipped = signal(0);
  readonly status = signal<LiveStatus | undefined>(undefined);
  readonly problem = signal<string | undefined>(undefined);
  /** The query's time bounds as the server parsed them, and its warnings. */
  readonly remarks = signal<readonly string[]>([]);
  /** The state of the search for older records; undefined before the first one. */
  readonly progress = signal<SearchProgress | undefined>(undefined);
  readonly isSearching = signal(false);
  query = '';
  /** True while new records must not move the list. */
  isReading = false;
  /** The query of the listed records. */
  #listedQuery: string | undefined;
  #held: readonly RecordSummary[] = [];
  /** The initial records of a stream that reconnected while the list was paused. */
  #heldHistory: RecordsHistory | undefined;
  #search: EventSource | undefined;
  /** True after {@link listAll}. */
  #isComplete = false;
  /** The keys of the records that have just arrived. */
  readonly #arrived = signal<ReadonlySet<string>>(new Set());
  #markTimer = 0;

  readonly handlers = {
    history: (event: RecordsHistory): void => {
      if (this.isReading && this.#listedQuery === this.query && this.records.value.length > 0) this.#holdHistory(event);
      else this.#showHistory(event);
    },
    records: ({ records, skipped }: RecordsEvent): void => {
      if (this.isReading || this.#isComplete) {
        this.#held = [...records, ...this.#held].slice(0, MAX_LIVE);
        this.waiting.value += records.length + skipped;
        return;
      }
      this.skipped.value += skipped;
      this.#add(records);
    },
    status: (event: LiveStatus): void => {
      this.status.value = event;
    },
    remarks: (remarks: readonly string[]): void => {
      this.remarks.value = remarks;
    },
    problem: ({ text, at }: QueryProblem): void => {
      this.#reset();
      this.records.value = [];
      this.problem.value = `Character ${at + 1}: ${text}`;
    },
  };

  /** True for a short time after a record has arrived. */
  isNew(record: RecordSummary): boolean {
    return this.#arrived.value.has(keyOf(record));
  }

  showWaiting(): void {
    const newer = this.#held;
    if (this.#heldHistory !== undefined) {
      this.#showHistory(this.#heldHistory);
      this.#add(newer);
      return;
    }
    this.skipped.value += this.waiting.value - newer.length;
    this.waiting.value = 0;
    this.#held = [];
    this.#isComplete = false;
    this.#add(newer);
  }

  goOn(): void {
    if (!this.#isComplete && this.waiting.value > 0) this.showWaiting();
  }

  searchOlder(): void {
    const cursor = this.progress.value?.nextCursor ?? null;
    if (cursor !== null && !this.isSearching.value && this.records.value.length < MAX_LISTED) this.#startSearch(cursor);
  }

  /** Lists all records from the newest on, without gaps. New ones wait. */
  listAll(): void {
    this.#reset();
    this.#isComplete = true;
    this.records.value = [];
    this.#startSearch(null);
  }

  /** Checks whether the open transactions of listed records have ended. */
  async refreshTransactions(): Promise<void> {
    const open = this.records.value
      .flatMap(({ topic, partition, offset, transaction }): TransactionalRecord[] =>
        transaction?.state === 'open' ? [{ topic, partition, offset, producerId: transaction.producerId }] : [],
      )
      .slice(0, MAX_LIVE);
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
    if (event.records.length < ENOUGH) this.searchOlder();
  }

  #holdHistory(event: RecordsHistory): void {
    const known = new Set(this.records.value.map(keyOf));
    this.waiting.value = event.records.filter((record) => !known.has(keyOf(record))).length;
    this.#held = [];
    this.#heldHistory = this.waiting.value > 0 ? event : undefined;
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
    this.#mark(newer.length <= MAX_MARKED ? newer.map(keyOf) : []);
    const all = [...newer, ...this.records.value];
    this.records.value = all.slice(0, MAX_LIVE);
    // Older records would not follow the last one of the list any more.
    const { progress } = this;
    if (all.length > MAX_LIVE && progress.value !== undefined) progress.value = { ...progress.value, nextCursor: null };
  }

  #mark(keys: readonly string[]): void {
    clearTimeout(this.#markTimer);
    if (keys.length === 0 && this.#arrived.value.size === 0) return;
    this.#arrived.value = new Set(keys);
    this.#markTimer = window.setTimeout(() => this.#mark([]), MARKED_MS);
  }

  #reset(): void {
    this.stopSearch();
    this.#held = [];
    this.#heldHistory = undefined;
    this.#isComplete = false;
    this.waiting.value = 0;
    this.skipped.value = 0;
    this.progress.value = undefined;
    this.problem.value = undefined;
  }
}

const livePath = (query: string): string => `/_/records/live?q=${encodeURIComponent(query)}`;

/** Opens the record stream before the first render. */
export function askEarlyForRecords(query: string): void {
  openEarly(livePath(query), Object.keys(new RecordList().handlers));
}

/** Keeps a list up to date with the records that match a query. While paused, new records are buffered. */
export function useRecords(
  query: string,
  isReading: boolean,
): { readonly list: RecordList; readonly connection: Connection } {
  const list = useMemo(() => new RecordList(), []);
  list.query = query;
  list.isReading = isReading;
  const connection = useLive<LiveEvents>(livePath(query), list.handlers);
  useAnswer('/_/records/transactions', { load: () => list.refreshTransactions(), everyMs: TRANSACTIONS_MS });
  useEffect(() => () => list.stopSearch(), [query]);
  useEffect(() => () => list.handlers.remarks([]), [query]);
  useEffect(() => {
    if (!isReading) list.goOn();
  }, [isReading]);
  return { list, connection: connection.value };
}
