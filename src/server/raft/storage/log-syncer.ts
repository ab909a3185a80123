import type { MetadataLog } from './metadata-log.ts';

/**
 * Syncs the log in the background and knows the synced offset. Appends during a sync share the next one.
 *
 * A sync that began before a truncation proves nothing about later records, so truncations are counted. A truncation is synced before
 * new records follow, or a crash could mix old and new records with valid CRCs.
 */
export class LogSyncer {
  readonly #log: MetadataLog;
  readonly #onSynced: () => void;
  readonly #onError: (error: Error) => void;
  #syncedOffset: number;
  #isSyncing = false;
  /** Increases with each truncation. The result of a sync that started before it is not valid for newer records. */
  #generation = 0;
  #isClosed = false;

  /** Creates a syncer for a log that is completely on disk. */
  constructor(log: MetadataLog, onSynced: () => void, onError: (error: Error) => void) {
    this.#log = log;
    this.#onSynced = onSynced;
    this.#onError = onError;
    this.#syncedOffset = log.endOffset;
  }

  /** Records below this offset are on disk. */
  get syncedOffset(): number {
    return this.#syncedOffset;
  }

  get isBehind(): boolean {
    return this.#syncedOffset < this.#log.endOffset;
  }

  /** Syncs until everything is on disk. Calls `onSynced` after each sync. */
  sync(): void {
    if (this.#isSyncing || this.#isClosed || !this.isBehind) return;
    this.#isSyncing = true;
    const generation = this.#generation;
    const endOffset = this.#log.endOffset;
    this.#log.syncInBackground((error) => {
      this.#isSyncing = false;
      if (this.#isClosed) return;
      if (error !== undefined) {
        this.#onError(error);
        return;
      }
      if (generation === this.#generation) this.#syncedOffset = Math.max(this.#syncedOffset, endOffset);
      this.sync();
      this.#onSynced();
    });
  }

  /** Lowers the synced offset after the log was truncated to `offset`. */
  onTruncate(offset: number): void {
    this.#generation++;
    this.#syncedOffset = Math.min(this.#syncedOffset, offset);
  }

  /** Sets the synced offset after a snapshot replaced the log, or after the log was closed. */
  resetTo(offset: number): void {
    this.#generation++;
    this.#syncedOffset = offset;
  }

  close(): void {
    this.#isClosed = true;
  }
}
