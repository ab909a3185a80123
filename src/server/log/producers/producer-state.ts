import type { Logger } from '../../../common/base/logger.ts';
import type { FileSystem } from '../../../common/base/system/files/file-system.ts';
import type { ActiveProducer, OngoingTransaction, VerificationGuard } from '../partition-log-types.ts';
import { DELETED_SUFFIX, offsetFileName, SNAPSHOT_SUFFIX } from '../segments/log-files.ts';
import {
  type CompletedTransaction,
  ProducerAppend,
  type ProducerAppendContext,
  type VerificationState,
} from './producer-append.ts';
import { decodeProducerSnapshot, encodeProducerSnapshot } from './producer-snapshot.ts';
import { ProducerStateEntry } from './producer-state-entry.ts';

interface OpenTransaction {
  readonly producerId: number;
  readonly firstOffset: number;
  /** The offset of its marker, once that is written. */
  lastOffset: number | undefined;
}

/** The last record of a producer in a log. */
export interface LastRecord {
  readonly lastDataOffset: number | undefined;
  readonly producerEpoch: number;
}

/** The producer state of one log: sequences, epochs, open transactions and snapshot files. */
export class ProducerStateManager {
  readonly #fileSystem: FileSystem;
  readonly #logger: Logger;
  readonly #expirationMs: () => number;
  #directory: string;
  #producers = new Map<number, ProducerStateEntry>();
  // Open transactions by first offset. Most logs never need this map and the next ones, and an empty map takes 200 bytes.
  #ongoing: Map<number, OpenTransaction> | undefined;
  #isSorted = true;
  #previousFirstOffset = -1;
  // Ended transactions whose markers are not below the high watermark yet.
  #unreplicated: Map<number, OpenTransaction> | undefined;
  // A snapshot has no ended transactions, so #unreplicated lacks those whose markers are before this offset.
  #markersKnownFrom = 0;
  #verifications: Map<number, VerificationState> | undefined;
  /** The offsets of the snapshot files in ascending order. */
  #snapshots: number[];
  /** The state covers the records before this offset. */
  mapEndOffset = 0;
  #lastSnapshotOffset = 0;

  constructor(
    fileSystem: FileSystem,
    logger: Logger,
    directory: string,
    snapshotOffsets: readonly number[],
    expirationMs: () => number,
  ) {
    this.#fileSystem = fileSystem;
    this.#logger = logger;
    this.#directory = directory;
    this.#snapshots = [...snapshotOffsets].sort((a, b) => a - b);
    this.#expirationMs = expirationMs;
  }

  moveTo(directory: string): void {
    this.#directory = directory;
  }

  get isEmpty(): boolean {
    return this.#producers.size === 0 && (this.#unreplicated?.size ?? 0) === 0;
  }

  /** True when one of the producers has used transactions. */
  get hasTransactions(): boolean {
    return (
      (this.#ongoing?.size ?? 0) > 0 ||
      [...this.#producers.values()].some(({ coordinatorEpoch }) => coordinatorEpoch >= 0)
    );
  }

  get snapshotOffsets(): readonly number[] {
    return this.#snapshots;
  }

  get(producerId: number): ProducerStateEntry | undefined {
    return this.#producers.get(producerId);
  }

  // ---- appending ----

  prepare(producerId: number, context: ProducerAppendContext): ProducerAppend {
    const current = this.#producers.get(producerId) ?? new ProducerStateEntry(producerId);
    return new ProducerAppend(context, current, this.#verifications?.get(producerId));
  }

  apply(append: ProducerAppend): void {
    const { updated } = append;
    const current = this.#producers.get(updated.producerId);
    if (current === undefined) this.#producers.set(updated.producerId, updated);
    else current.apply(updated);
    for (const firstOffset of append.startedTransactions) {
      this.#ongoing ??= new Map();
      this.#ongoing.set(firstOffset, { producerId: updated.producerId, firstOffset, lastOffset: undefined });
      // One append of a follower can have many transactions, and they are applied producer by producer.
      this.#isSorted &&= firstOffset > this.#previousFirstOffset;
      this.#previousFirstOffset = firstOffset;
    }
  }

  #sortedOngoing(): Iterable<OpenTransaction> {
    if (this.#ongoing === undefined) return [].values();
    if (!this.#isSorted) this.#ongoing = new Map([...this.#ongoing].sort(([a], [b]) => a - b));
    this.#isSorted = true;
    return this.#ongoing.values();
  }

  /** The last stable offset after the end of the transaction `completed`. */
  lastStableOffsetAfter(completed: CompletedTransaction): number {
    for (const open of this.#sortedOngoing()) {
      if (open.producerId !== completed.producerId) return Math.min(open.firstOffset, completed.lastOffset + 1);
    }
    return completed.lastOffset + 1;
  }

  complete(completed: CompletedTransaction): void {
    const open = this.#ongoing?.get(completed.firstOffset);
    if (open === undefined) return;
    this.#ongoing?.delete(completed.firstOffset);
    open.lastOffset = completed.lastOffset;
    this.#unreplicated ??= new Map();
    this.#unreplicated.set(open.firstOffset, open);
  }

  /** The first offset of all transactions that are open, or whose markers are not replicated yet. */
  get firstUnstableOffset(): number | undefined {
    let first: number | undefined;
    for (const { firstOffset } of this.#sortedOngoing()) {
      first = firstOffset;
      break;
    }
    for (const firstOffset of this.#unreplicated?.keys() ?? []) {
      if (first === undefined || firstOffset < first) first = firstOffset;
    }
    return first;
  }

  /** True when `firstUnstableOffset` may miss a transaction, because its marker is not replicated and not known either. */
  mayMissUnreplicated(highWatermark: number): boolean {
    return highWatermark < this.#markersKnownFrom;
  }

  /** Removes the transactions whose markers are replicated now; true when there were any. */
  onHighWatermark(highWatermark: number): boolean {
    if (this.#unreplicated === undefined || this.#unreplicated.size === 0) return false;
    const before = this.#unreplicated.size;
    for (const [firstOffset, open] of this.#unreplicated) {
      if (open.lastOffset !== undefined && open.lastOffset < highWatermark) this.#unreplicated.delete(firstOffset);
    }
    return this.#unreplicated.size !== before;
  }

  onLogStartOffset(logStartOffset: number): void {
    this.onHighWatermark(logStartOffset);
    this.mapEndOffset = Math.max(this.mapEndOffset, logStartOffset);
    this.#lastSnapshotOffset = this.#snapshots.at(-1) ?? logStartOffset;
  }

  // ---- verification (KIP-890) ----

  startVerification(
    producerId: number,
    sequence: number,
    producerEpoch: number,
    supportsEpochBump: boolean,
    nowMs: number,
  ): VerificationGuard {
    this.#verifications ??= new Map();
    let state = this.#verifications.get(producerId);
    if (state === undefined) {
      state = {
        guard: { producerId },
        timestamp: nowMs,
        lowestSequence: sequence,
        producerEpoch,
        supportsEpochBump,
      };
      this.#verifications.set(producerId, state);
    }
    if (producerEpoch > state.producerEpoch) {
      state.producerEpoch = producerEpoch;
      state.lowestSequence = sequence;
    } else if (producerEpoch === state.producerEpoch) {
      state.lowestSequence = Math.min(state.lowestSequence, sequence);
    }
    return state.guard;
  }

  verification(producerId: number): VerificationState | undefined {
    return this.#verifications?.get(producerId);
  }

  clearVerification(producerId: number): void {
    this.#verifications?.delete(producerId);
  }

  // ---- views and expiry ----

  activeProducers(): ActiveProducer[] {
    return [...this.#producers.values()].map((entry) => ({
      producerId: entry.producerId,
      producerEpoch: entry.producerEpoch,
      lastSequence: entry.lastSequence,
      lastTimestamp: entry.lastTimestamp,
      coordinatorEpoch: entry.coordinatorEpoch,
      currentTransactionStartOffset: entry.transactionFirstOffset ?? -1,
    }));
  }

  ongoingTransactions(): OngoingTransaction[] {
    return [...this.#sortedOngoing()].flatMap(({ producerId, firstOffset }) => {
      const entry = this.#producers.get(producerId);
      if (entry === undefined) return [];
      const { producerEpoch, coordinatorEpoch, lastTimestamp, batches } = entry;
      const nextOffset = (batches.at(-1)?.lastOffset ?? firstOffset) + 1;
      return { producerId, producerEpoch, coordinatorEpoch, lastTimestamp, firstOffset, nextOffset };
    });
  }

  /**
   * The records that compaction must keep for each producer: its last batch before `highWatermark`, because later ones may be
   * truncated, or the marker of its epoch when it has no batch.
   */
  lastRecords(highWatermark: number): ReadonlyMap<number, LastRecord> {
    const lastRecords = new Map<number, LastRecord>();
    for (const entry of this.#producers.values()) {
      const { batches } = entry;
      const last = batches.findLast(({ lastOffset }) => lastOffset < highWatermark) ?? batches.at(-1);
      const lastDataOffset = last?.lastOffset;
      lastRecords.set(entry.producerId, { lastDataOffset, producerEpoch: entry.producerEpoch });
    }
    return lastRecords;
  }

  #isExpired(entry: ProducerStateEntry, nowMs: number): boolean {
    return entry.transactionFirstOffset === undefined && nowMs - entry.lastTimestamp >= this.#expirationMs();
  }

  /** Returns the last timestamp of the producer that will expire next; Infinity when none will. */
  removeExpired(nowMs: number): number {
    let oldestMs = Number.POSITIVE_INFINITY;
    for (const [producerId, entry] of this.#producers) {
      if (this.#isExpired(entry, nowMs)) this.#producers.delete(producerId);
      else if (entry.transactionFirstOffset === undefined) oldestMs = Math.min(oldestMs, entry.lastTimestamp);
    }
    for (const [producerId, state] of this.#verifications ?? []) {
      if (nowMs - state.timestamp >= this.#expirationMs()) this.#verifications?.delete(producerId);
      else oldestMs = Math.min(oldestMs, state.timestamp);
    }
    return oldestMs;
  }

  // ---- snapshots ----

  #path(offset: number): string {
    return `${this.#directory}/${offsetFileName(offset, SNAPSHOT_SUFFIX)}`;
  }

  /** Writes a snapshot for mapEndOffset, unless the newest one already has that offset. */
  takeSnapshot(): void {
    if (this.mapEndOffset <= this.#lastSnapshotOffset) return;
    const handle = this.#fileSystem.open(this.#path(this.mapEndOffset), 'write');
    try {
      handle.truncate(0);
      handle.write([encodeProducerSnapshot(this.#producers)], 0);
    } finally {
      handle.close();
    }
    this.#lastSnapshotOffset = this.mapEndOffset;
    if (!this.#snapshots.includes(this.mapEndOffset)) this.#snapshots.push(this.mapEndOffset);
    this.#snapshots.sort((a, b) => a - b);
  }

  #removeSnapshots(shouldRemove: (offset: number) => boolean): void {
    for (const offset of this.#snapshots) {
      if (shouldRemove(offset)) this.#fileSystem.remove(this.#path(offset));
    }
    this.#snapshots = this.#snapshots.filter((offset) => !shouldRemove(offset));
  }

  removeSnapshotsBefore(baseOffset: number): void {
    this.#removeSnapshots((offset) => offset < baseOffset);
  }

  /** Keeps the snapshots at segment starts, and the newest other one if it is above all of them. Removes the rest. */
  removeStraySnapshots(segmentBaseOffsets: readonly number[]): void {
    const bases = new Set(segmentBaseOffsets);
    const newestStray = this.#snapshots.findLast((offset) => !bases.has(offset));
    const lastBase = segmentBaseOffsets.at(-1) ?? -1;
    this.#removeSnapshots((offset) => !bases.has(offset) && (offset !== newestStray || offset < lastBase));
  }

  /** Renames the snapshot of a deleted segment. Returns the new path. */
  markSnapshotForDeletion(offset: number): string | undefined {
    if (!this.#snapshots.includes(offset)) return undefined;
    this.#snapshots = this.#snapshots.filter((other) => other !== offset);
    const deletedPath = this.#path(offset) + DELETED_SUFFIX;
    this.#fileSystem.rename(this.#path(offset), deletedPath);
    return deletedPath;
  }

  /** Clears the state and loads the newest snapshot at or below `logEndOffset`. Later batches must be replayed. */
  truncateAndReload(logStartOffset: number, logEndOffset: number, nowMs: number): void {
    this.#removeSnapshots((offset) => offset > logEndOffset || offset <= logStartOffset);
    if (logEndOffset === this.mapEndOffset) {
      this.onLogStartOffset(logStartOffset);
      return;
    }
    this.#clear();
    this.#load(logStartOffset, nowMs);
  }

  /** Makes a separate state from the newest snapshot at or below `offset`. Later batches must be replayed. */
  snapshotBefore(offset: number, logStartOffset: number, nowMs: number): ProducerStateManager {
    const snapshots = this.#snapshots.filter((other) => other > logStartOffset && other <= offset);
    const earlier = new ProducerStateManager(
      this.#fileSystem,
      this.#logger,
      this.#directory,
      snapshots,
      this.#expirationMs,
    );
    earlier.#load(logStartOffset, nowMs);
    // Loading removes corrupt files.
    this.#snapshots = this.#snapshots.filter(
      (other) => !snapshots.includes(other) || earlier.#snapshots.includes(other),
    );
    return earlier;
  }

  /** Takes over a state that was replayed from `offset` to the end of the log. Later snapshots were wrong. */
  replaceFrom(offset: number, replayed: ProducerStateManager): void {
    this.#clear();
    this.#loadEntries([...replayed.#producers.values()]);
    this.#unreplicated = replayed.#unreplicated;
    this.#markersKnownFrom = offset;
    this.renewSnapshotsAfter(offset);
  }

  renewSnapshotsAfter(offset: number): void {
    this.#lastSnapshotOffset = offset;
    this.#removeSnapshots((other) => other > offset);
    this.takeSnapshot();
  }

  #clear(): void {
    this.#producers = new Map();
    this.#ongoing = undefined;
    this.#unreplicated = undefined;
    this.#markersKnownFrom = 0;
  }

  #load(logStartOffset: number, nowMs: number): void {
    for (;;) {
      const offset = this.#snapshots.at(-1);
      if (offset === undefined) break;
      const entries = decodeProducerSnapshot(this.#fileSystem.readFile(this.#path(offset)));
      if (entries === undefined) {
        this.#logger.warn(`the producer snapshot ${this.#path(offset)} is corrupt and is ignored`);
        this.#removeSnapshots((other) => other === offset);
        continue;
      }
      this.#loadEntries(entries.filter((entry) => !this.#isExpired(entry, nowMs)));
      this.#markersKnownFrom = offset;
      this.#lastSnapshotOffset = offset;
      this.mapEndOffset = offset;
      return;
    }
    this.#lastSnapshotOffset = logStartOffset;
    this.mapEndOffset = logStartOffset;
  }

  #loadEntries(entries: readonly ProducerStateEntry[]): void {
    for (const entry of entries) this.#producers.set(entry.producerId, entry);
    const open = entries.flatMap((entry) => {
      const firstOffset = entry.transactionFirstOffset;
      return firstOffset === undefined ? [] : [{ producerId: entry.producerId, firstOffset, lastOffset: undefined }];
    });
    open.sort((a, b) => a.firstOffset - b.firstOffset);
    for (const transaction of open) {
      this.#ongoing ??= new Map();
      this.#ongoing.set(transaction.firstOffset, transaction);
    }
  }

  truncateFullyAndStartAt(offset: number): void {
    this.#clear();
    this.#removeSnapshots(() => true);
    this.#lastSnapshotOffset = 0;
    this.mapEndOffset = offset;
  }
}
