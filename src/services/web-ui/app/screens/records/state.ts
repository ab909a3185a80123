import { batch, signal } from '@preact/signals';
import { messageOf } from '../../../../../common/base/errors.ts';
import type {
  Direction,
  FieldColumn,
  LiveRecordsEvent,
  LiveStatus,
  PageRequest,
  QueryProblem,
  ReadProblems,
  RecordLocation,
  RecordPage,
  RecordSummary,
  RecordsHistory,
  RowsRequest,
  TransactionalRecord,
  TransactionState,
} from '../../../api.ts';
import { readProblems } from '../../../records/read-problems.ts';
import type { ListAnchor } from '../../components/list.tsx';
import { request } from '../../server.ts';
import { inLocalZone } from '../../times.ts';
import type { ListPosition } from './positions.ts';
import { MAX_WINDOW_RECORDS, RecordWindow } from './record-window.ts';
import { ALL_RECORDS, type RecordView, rowsKeyOf } from './view.ts';

/** Pages are loaded until they have this many records. */
const MIN_LOADED_RECORDS = 50;
const HIGHLIGHT_MS = 1200;
/** Larger batches are not highlighted: the whole list would flicker. */
const MAX_HIGHLIGHTED = 10;
/** A saved position has this many records on either side of the first visible one. */
const SAVED_RECORDS = 300;
const RETRY_MS = 2000;
const SAMPLING_NOTICE_MS = 5000;

export interface Hold {
  readonly isPaused: boolean;
  /** True while the list is scrolled, has the focus, or has an open record. */
  readonly isReading: boolean;
}

const isTimeNote = (note: string): boolean => /^(?:start|after|before) /.test(note);

export function keyOf({ topic, partition, offset }: RecordLocation): string {
  return `${topic}/${partition}/${offset}`;
}

/** The records that match a query: new ones as they arrive, and pages in either direction on request. */
export class RecordList {
  /** In display order. */
  readonly records = signal<readonly RecordSummary[]>([]);
  /** The field columns that `records` have cells for. */
  readonly columns = signal<readonly FieldColumn[]>([]);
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
  /** The damage of all loaded pages, and the other problems of the last one. */
  readonly readProblems = signal<ReadProblems>({});
  /** The query's time bounds as the server parsed them, and its warnings. */
  readonly notes = signal<readonly string[]>([]);
  readonly loading = signal<Direction | undefined>(undefined);
  /** Set while a filter needs several pages to find records. */
  readonly progress = signal<Pick<RecordPage, 'scanned' | 'total'> | undefined>(undefined);
  /** True when the user has paged away from the newest records. Scrolling up then loads pages, and skips nothing. */
  readonly isPaging = signal(false);
  /** False when the last change of `records` should push the visible rows down. */
  keepsPosition = false;
  /** Where the list is scrolled to, and where it has to scroll to. */
  anchor: ListAnchor | undefined;
  target: ListAnchor | undefined;
  #view = ALL_RECORDS;
  #history: RecordsHistory | undefined;
  /** The position whose records are awaited. Until then, the rows on the screen stay. */
  #restoring: ListPosition | undefined;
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
    status: (event: LiveStatus): void => batch(() => this.#onStatus(event)),
    remarks: (notes: readonly string[]): void => {
      this.notes.value = notes.map((note) => (isTimeNote(note) ? inLocalZone(note) : note));
    },
    problem: ({ text, at }: QueryProblem): void => {
      this.records.value = [];
      this.hasMore.value = undefined;
      this.problem.value = at < 0 ? text : `Character ${at + 1}: ${text}`;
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

  /** Undefined while the list follows the newest records. */
  get position(): ListPosition | undefined {
    const { anchor } = this;
    if (this.#restoring !== undefined || this.#window === undefined || anchor === undefined || this.isLive)
      return this.#restoring;
    const index = this.#window.records.findIndex((record) => keyOf(record) === anchor.key);
    if (index < 0) return undefined;
    return {
      rowsKey: rowsKeyOf(this.#view),
      window: this.#window.save(index - SAVED_RECORDS, index + SAVED_RECORDS),
      anchor,
      nowMs: this.#nowMs,
      timeNotes: this.notes.value.filter(isTimeNote),
      pendingCount: this.pendingCount.value,
      isPaging: this.isPaging.value || index + SAVED_RECORDS < this.#window.records.length,
      damaged: this.readProblems.value.damaged,
    };
  }

  returnTo(position: ListPosition | undefined): void {
    if (position?.rowsKey !== rowsKeyOf(this.#view)) return;
    const isHeld = this.#window?.records.some((record) => keyOf(record) === position.anchor.key);
    if (isHeld && this.#restoring === undefined) {
      this.target = this.anchor = { ...position.anchor };
      this.#show();
    } else void this.#restore(position);
  }

  /** The old records stay on the screen until those of the new view arrive. Other columns keep the position. */
  setView(view: RecordView): void {
    this.#cancelLoad();
    this.#restoring = rowsKeyOf(view) === rowsKeyOf(this.#view) ? this.position : undefined;
    this.#view = view;
    this.#window = undefined;
    this.notes.value = [];
    this.warning.value = undefined;
    this.readProblems.value = {};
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
    this.#scrollToTop();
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
    this.#history = event;
    if (this.#window?.records.length && !this.isLive && this.#restoring === undefined) {
      this.#addProblems(event);
      this.#countMissed(this.#window.reconnect(event.endOffsets), event);
      this.#show();
      return;
    }
    this.#window = new RecordWindow(event);
    this.#nowMs = event.nowMs;
    this.#isStopped = false;
    this.readProblems.value = readProblems(event);
    this.isNewestFirst.value = event.direction === 'older';
    this.isPaging.value = this.#window.hasMore.newer;
    if (this.#restoring === undefined) this.#showStart(event);
    else void this.#restore(this.#restoring);
  }

  #showStart({ records, direction }: RecordsHistory): void {
    this.#scrollToTop();
    if (records.length < MIN_LOADED_RECORDS) void this.#load(direction);
  }

  #scrollToTop(): void {
    this.#restoring = this.target = this.anchor = undefined;
    this.generation.value++;
    this.#show();
  }

  /** Counts the matches among the offsets that were appended while the list had no stream. */
  #countMissed(appended: number, { records, scanned }: RecordsHistory): void {
    const isFiltered = records.length < scanned;
    this.pendingCount.value += isFiltered ? Math.min(appended, this.#window?.beyond(records).length ?? 0) : appended;
  }

  /** Reads the rows of a position again, once the stream is open. If they are gone, the list opens at its start. */
  async #restore(position: ListPosition): Promise<void> {
    this.#cancelLoad();
    this.#restoring = position;
    const [recordWindow, history] = [this.#window, this.#history];
    if (recordWindow === undefined || history === undefined) return;
    const body: RowsRequest = { ...this.#view, nowMs: position.nowMs, records: position.window.records };
    const records = await request<RecordSummary[]>('POST', '/_/records/rows', body).catch(() => []);
    if (recordWindow !== this.#window || position !== this.#restoring) return;
    // Another timestamp at an offset means that the topic was created again.
    const timestamps = new Map(position.window.records.map((record) => [keyOf(record), record.timestampMs]));
    if (records.length === 0 || records.some((it) => it.timestampMs !== timestamps.get(keyOf(it))))
      return this.#showStart(history);
    this.#restoring = undefined;
    this.#nowMs = position.nowMs;
    this.notes.value = [...position.timeNotes, ...this.notes.value.filter((note) => !isTimeNote(note))];
    this.pendingCount.value = position.pendingCount;
    this.#countMissed(recordWindow.restore(position.window, records), history);
    this.isPaging.value = position.isPaging;
    this.readProblems.value = readProblems(this.readProblems.value, position);
    // If the first visible record is gone, the next newer one takes its place.
    const [saved, left] = [[...timestamps.keys()], new Set(records.map(keyOf))];
    const key = saved.slice(saved.indexOf(position.anchor.key)).find((it) => left.has(it)) ?? position.anchor.key;
    this.target = this.anchor = { ...position.anchor, key };
    this.#show();
    // Only the drawn list knows whether it is scrolled.
    requestAnimationFrame(() => this.setHold(this.#hold));
  }

  /** Only a status event ends `offlineError`, because the list must then load what it has missed. */
  #addProblems(latest: ReadProblems): void {
    const earlier = this.readProblems.value;
    this.readProblems.value = readProblems(
      { ...latest, offlineError: earlier.offlineError ?? latest.offlineError },
      earlier,
    );
  }

  #onStatus(status: LiveStatus): void {
    const earlier = this.readProblems.value;
    this.status.value = status;
    if (this.#window === undefined || status.offlineError === earlier.offlineError) return;
    this.readProblems.value = readProblems({ ...earlier, offlineError: status.offlineError });
    if (earlier.offlineError === undefined) return;
    this.#window.hasMore[this.isNewestFirst.value ? 'older' : 'newer'] = true;
    this.#show();
  }

  #onRecords(event: LiveRecordsEvent): void {
    const recordWindow = this.#window;
    if (recordWindow === undefined) return;
    const { records, skipped, sampleOffsets } = event;
    this.#eventCount++;
    if (event.error !== undefined) this.#addProblems(event);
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
    if (!recordWindow?.hasMore[direction] || this.loading.value === direction || this.#restoring) return;
    this.#cancelLoad();
    const loadId = this.#loadId;
    this.loading.value = direction;
    let isStuck = false;
    for (let found = 0, scanned = 0; found < MIN_LOADED_RECORDS && recordWindow.hasMore[direction] && !isStuck;) {
      const eventCount = this.#eventCount;
      const page = await fetchPage({
        ...this.#view,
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
      found += page.records.length;
      scanned += page.scanned;
      isStuck = page.scanned === 0 && page.total > 0;
      this.#addProblems(page);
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
    if (this.#window === undefined || this.#restoring !== undefined) return;
    const { records, hasMore } = this.#window;
    this.columns.value = this.#history?.columns ?? [];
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
    readError: messageOf(error),
  }));
}
