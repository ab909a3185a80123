import type { FileSystem } from '../../common/base/system/files/file-system.ts';
import { DurableFile } from './directories/durable-file.ts';
import type { SyncCallback } from './directories/sync-steps.ts';
import { overwriteFile, parseCheckpointRows, replaceFile } from './directories/text-file.ts';
import type { EpochAndOffset } from './partition-log-types.ts';
import type { FilePool } from './segments/file-pool.ts';

/** A leader epoch, and the offset of its first record. */
export interface EpochEntry {
  readonly epoch: number;
  readonly startOffset: number;
}

function textOf(entries: readonly EpochEntry[]): string {
  return `0\n${entries.length}\n${entries.map((entry) => `${entry.epoch} ${entry.startOffset}\n`).join('')}`;
}

/**
 * The `leader-epoch-checkpoint` file: the leader epochs and the offsets at which they start (KIP-101).
 *
 * From a log's first compaction on, the epochs are synced, and each starts right after the last record of the previous one. Its own
 * first records may be compacted away, and a replica with other records at those offsets must still be truncated.
 * A new epoch of such a log is written with the next flush; until then, recovery finds it in the unflushed records.
 */
export class LeaderEpochCache {
  readonly #fileSystem: FileSystem;
  #path: string;
  #entries: EpochEntry[];
  #isWritten = true;
  #lastWriteFailed = false;
  /** Set when the file is synced. */
  #durableFile: DurableFile | undefined;
  /** The entries that the next flush must write; undefined when the file needs none. */
  #unsynced: readonly EpochEntry[] | undefined;
  /** The newest entry that is in the file, or on its way there. */
  #lastStored: EpochEntry | undefined;
  #validator: ((entries: readonly EpochEntry[]) => readonly EpochEntry[] | undefined) | undefined;

  private constructor(fileSystem: FileSystem, path: string, entries: EpochEntry[]) {
    this.#fileSystem = fileSystem;
    this.#path = path;
    this.#entries = entries;
    this.#lastStored = entries.at(-1);
  }

  static empty(fileSystem: FileSystem, path: string): LeaderEpochCache {
    return new LeaderEpochCache(fileSystem, path, []);
  }

  /** Reads the file; undefined when its content is invalid. */
  static read(fileSystem: FileSystem, path: string): LeaderEpochCache | undefined {
    const rows = parseCheckpointRows(fileSystem.readFile(path).toString(), 2);
    if (rows === undefined) return undefined;
    const entries = rows.map((row) => ({ epoch: Number(row[0]), startOffset: Number(row[1]) }));
    if (entries.some((entry) => !Number.isSafeInteger(entry.epoch) || !Number.isSafeInteger(entry.startOffset))) {
      return undefined;
    }
    entries.sort((a, b) => a.epoch - b.epoch);
    if (entries.some((entry, i) => entry.startOffset <= (entries[i - 1]?.startOffset ?? -1))) return undefined;
    return new LeaderEpochCache(fileSystem, path, entries);
  }

  /**
   * Sets a check for entries that were already on the disk. `validator` compares them with the records and returns new
   * entries if they are wrong. It runs before the first result that depends on more than the newest entry.
   */
  validateLazily(validator: (entries: readonly EpochEntry[]) => readonly EpochEntry[] | undefined): void {
    this.#validator = validator;
  }

  #validate(): void {
    const validator = this.#validator;
    this.#validator = undefined;
    const entries = validator?.(this.#entries);
    if (entries !== undefined) this.replace(entries);
  }

  moveTo(path: string): void {
    this.#path = path;
    if (this.#durableFile !== undefined) this.#durableFile.path = path;
  }

  get latestEpoch(): number | undefined {
    return this.#entries.at(-1)?.epoch;
  }

  get earliest(): EpochEntry | undefined {
    this.#validate();
    return this.#entries[0];
  }

  /** Records that `epoch` starts at `startOffset`, and removes entries that contradict this. */
  assign(epoch: number, startOffset: number): void {
    this.assignInMemory(epoch, startOffset);
    this.write();
  }

  /**
   * Does the same as assign without writing the file, for an epoch that has no records yet. Until it has some ({@link write})
   * the file does not need the entry: the next epoch would start at the same offset and replace it. This saves time,
   * because a restart with thousands of logs starts thousands of epochs.
   */
  assignInMemory(epoch: number, startOffset: number): void {
    const latest = this.#entries.at(-1);
    if (latest !== undefined && latest.epoch === epoch && startOffset >= latest.startOffset) return;
    const earlier = this.#entries.filter((entry) => entry.epoch < epoch && entry.startOffset < startOffset);
    this.#entries = earlier.concat({ epoch, startOffset });
    this.#isWritten = false;
  }

  /** Adds an epoch whose records were recovered. Does nothing if the epoch is known or does not fit between the others. */
  restore(epoch: number, startOffset: number): void {
    const isBefore = (entry: EpochEntry): boolean => entry.epoch < epoch && entry.startOffset < startOffset;
    const isAfter = (entry: EpochEntry): boolean => entry.epoch > epoch && entry.startOffset > startOffset;
    if (epoch < 0 || !this.#entries.every((entry) => isBefore(entry) || isAfter(entry))) return;
    this.replace([...this.#entries.filter(isBefore), { epoch, startOffset }, ...this.#entries.filter(isAfter)]);
  }

  /**
   * Keeps the file synced, beginning with the next {@link sync}. Compacted logs need this, because their records no longer
   * show where an epoch began.
   * @param isAlreadySynced true when an earlier process has already synced the file
   */
  enableFsync(pool: FilePool, isAlreadySynced = false): void {
    if (this.#durableFile !== undefined || this.#fileSystem.isEphemeral) return;
    if (!isAlreadySynced) {
      this.write();
      this.#unsynced = this.#entries;
    }
    this.#durableFile = new DurableFile(pool, this.#path);
  }

  /** Must be called before records are appended. A synced file waits for the next flush, unless it would contradict them. */
  writeBeforeAppend(): void {
    if (this.#isWritten) return;
    const isOnlyExtended = this.#lastStored !== undefined && this.#entries.includes(this.#lastStored);
    if (this.#durableFile === undefined || !isOnlyExtended || this.#lastWriteFailed) this.write();
    else {
      this.#unsynced = this.#entries;
      this.#lastStored = this.#entries.at(-1);
      this.#isWritten = true;
    }
  }

  /** Writes the entries that wait for a flush. */
  sync(): void {
    if (this.#unsynced !== undefined) this.replace(this.#entries);
  }

  /** Like sync, without blocking the event loop. */
  syncInBackground(done: SyncCallback): void {
    const entries = this.#unsynced;
    if (entries === undefined || this.#durableFile === undefined) done(undefined);
    else
      this.#durableFile.writeInBackground(textOf(entries), (error) => {
        if (error === undefined && this.#unsynced === entries) this.#unsynced = undefined;
        done(error);
      });
  }

  close(): void {
    this.#durableFile?.cancel();
  }

  /** Writes the file if it is out of date. */
  write(): void {
    if (!this.#isWritten) this.replace(this.#entries);
  }

  /** Returns the end of the largest epoch at or below `epoch`, like Kafka's endOffsetFor. */
  endOffsetFor(epoch: number, logEndOffset: number): EpochAndOffset | undefined {
    if (epoch < 0) return undefined;
    if (this.latestEpoch === epoch) return { leaderEpoch: epoch, endOffset: logEndOffset };
    this.#validate();
    const higherIndex = this.#entries.findIndex((entry) => entry.epoch > epoch);
    const higher = this.#entries[higherIndex];
    if (higher === undefined) return undefined;
    return { leaderEpoch: this.#entries[higherIndex - 1]?.epoch ?? epoch, endOffset: higher.startOffset };
  }

  epochForOffset(offset: number): number | undefined {
    this.#validate();
    return this.#entries.findLast((entry) => entry.startOffset <= offset)?.epoch;
  }

  truncateFromEnd(endOffset: number): void {
    const retained = this.#entries.filter((entry) => entry.startOffset < endOffset);
    if (retained.length < this.#entries.length) this.replace(retained);
  }

  truncateFromStart(startOffset: number): void {
    const at = this.#entries.findLastIndex((entry) => entry.startOffset <= startOffset);
    const first = this.#entries[at];
    if (first === undefined || (at === 0 && first.startOffset === startOffset)) return;
    this.replace([{ epoch: first.epoch, startOffset }, ...this.#entries.slice(at + 1)]);
  }

  clear(): void {
    if (this.#entries.length > 0) this.replace([]);
  }

  /** Replaces all entries, in memory and in the file. */
  replace(entries: readonly EpochEntry[]): void {
    this.#entries = [...entries];
    this.#lastWriteFailed = true;
    const text = textOf(entries);
    if (this.#fileSystem.isEphemeral) overwriteFile(this.#fileSystem, this.#path, text);
    else if (this.#durableFile !== undefined) this.#durableFile.write(text);
    else replaceFile(this.#fileSystem, this.#path, text);
    this.#isWritten = true;
    this.#lastWriteFailed = false;
    this.#unsynced = undefined;
    this.#lastStored = entries.at(-1);
  }

  /** Writes the file if the last attempt has failed. */
  writeIfFailed(): void {
    if (this.#lastWriteFailed) this.replace(this.#entries);
  }
}
