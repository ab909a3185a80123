import type { Timer } from '../../../common/base/clock.ts';
import { isFileBusy } from '../../../common/base/system/files/busy-file-retrier.ts';
import type { LogEnvironment } from '../partition-log-types.ts';

/** The poll interval while a sync is in progress in the directory. */
const SYNC_POLL_MS = 5;
/** Retries last about a minute while another process has a file of the directory open. */
const FILE_BUSY_BACKOFF_MS = 250;
const MAX_FILE_BUSY_ATTEMPTS = 240;

interface Rename {
  readonly from: string;
  readonly to: string;
  readonly done: () => void;
  attempts: number;
}

/**
 * Renames directories that are no longer used. Windows rejects that while a file in the directory is open, and a file cannot be closed
 * during its sync. So a rename may have to wait. The renames of one partition keep their order.
 */
export class DirectoryRenames {
  readonly #environment: LogEnvironment;
  /** The key is `topic-partition` in lower case, because the disk may ignore letter case. */
  readonly #pending = new Map<string, { readonly renames: Rename[]; readonly timer: Timer }>();

  constructor(environment: LogEnvironment) {
    this.#environment = environment;
  }

  /**
   * Renames a directory whose files were closed, immediately if possible, then calls `done`. Throws if that attempt
   * fails for good.
   */
  rename(topicPartition: string, from: string, to: string, done: () => void): void {
    const key = topicPartition.toLowerCase();
    const rename = { from, to, done, attempts: 0 };
    const pending = this.#pending.get(key);
    if (pending === undefined) this.#run(key, [rename]);
    else pending.renames.push(rename);
  }

  /** True while a rename is pending for the partition. */
  isPending(topicPartition: string): boolean {
    return this.#pending.size > 0 && this.#pending.has(topicPartition.toLowerCase());
  }

  hasPendingIn(dataDirectory: string): boolean {
    const isInside = ({ from }: Rename): boolean => from.startsWith(`${dataDirectory}/`);
    return [...this.#pending.values()].some(({ renames }) => renames.some(isInside));
  }

  /** Cancels the retries. The next startup treats the remaining directories as stray. */
  stop(): void {
    for (const { timer } of this.#pending.values()) timer.cancel();
  }

  #run(key: string, renames: Rename[]): void {
    for (let next = renames[0]; next !== undefined; next = renames[0]) {
      const delayMs = this.#try(next);
      if (delayMs !== undefined) {
        const timer = this.#environment.clock.schedule(delayMs, () => this.#resume(key, renames), true);
        this.#pending.set(key, { renames, timer });
        return;
      }
      next.done();
      renames.shift();
    }
  }

  #resume(key: string, renames: Rename[]): void {
    this.#pending.delete(key);
    while (renames.length > 0 && !this.#pending.has(key)) {
      try {
        this.#run(key, renames);
      } catch (error) {
        this.#environment.logger.warn(`${renames.shift()?.from} could not be renamed: ${String(error)}`);
      }
    }
  }

  // Returns the time until the next attempt; undefined when the directory was renamed.
  #try(rename: Rename): number | undefined {
    const { filePool, fileSystem } = this.#environment;
    if (filePool.isSyncing(rename.from)) return SYNC_POLL_MS;
    try {
      fileSystem.rename(rename.from, rename.to);
      return undefined;
    } catch (error) {
      if (!isFileBusy(error) || ++rename.attempts >= MAX_FILE_BUSY_ATTEMPTS) throw error;
      return FILE_BUSY_BACKOFF_MS;
    }
  }
}
