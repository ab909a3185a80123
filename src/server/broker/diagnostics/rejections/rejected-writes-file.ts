import type { Timer } from '../../../../common/base/clock.ts';
import { messageOf } from '../../../../common/base/errors.ts';
import { replaceFile } from '../../../log/directories/text-file.ts';
import type { PickNodeContext } from '../../config/node-context.ts';

export interface RejectedWritesFileOptions extends PickNodeContext<'clock' | 'logger' | 'fileSystem'> {
  /** The data directory for the file. */
  readonly directory: string;
}

const SAVE_DELAY_MS = 1000;
/** A long file is saved less often, so that saving takes a small share of the broker's time. */
const DELAY_PER_RECORD_MS = 0.2;

/** Keeps the rejected records across restarts and crashes. The file exists only while it has an entry. */
export class RejectedWritesFile<Entry> {
  readonly #options: RejectedWritesFileOptions;
  readonly #path: string;
  readonly #entries: () => readonly Entry[];
  /** Set while the file is out of date. */
  #timer: Timer | undefined;
  #delayMs = SAVE_DELAY_MS;
  #isClosed = false;

  /** @param entries returns the current content */
  constructor(options: RejectedWritesFileOptions, entries: () => readonly Entry[]) {
    this.#options = options;
    this.#path = `${options.directory}/ottla-rejected-writes.json`;
    this.#entries = entries;
  }

  /**
   * Passes each saved entry to `restore`. An invalid file is dropped: it is not synced, so a power failure may truncate
   * it.
   */
  load(restore: (entry: Entry) => void): void {
    const { fileSystem, logger } = this.#options;
    try {
      if (!fileSystem.exists(this.#path)) return;
      this.#saveLater();
      for (const entry of JSON.parse(fileSystem.readFile(this.#path).toString()) as Entry[]) restore(entry);
    } catch (error) {
      if (!(error instanceof SyntaxError)) logger.warn(`${this.#path} cannot be read: ${messageOf(error)}`);
    }
  }

  /** Saves the content in the background. */
  markDirty(recordCount: number): void {
    this.#delayMs = SAVE_DELAY_MS + recordCount * DELAY_PER_RECORD_MS;
    this.#saveLater();
  }

  /**
   * Saves the pending changes now. A failure is retried silently, because the partition logs already report a full or
   * broken disk.
   */
  flush(): void {
    if (this.#timer === undefined) return;
    this.#timer.cancel();
    this.#timer = undefined;
    try {
      this.#save();
    } catch {
      this.#saveLater();
    }
  }

  close(): void {
    this.#isClosed = true;
    this.flush();
  }

  #saveLater(): void {
    if (!this.#isClosed) this.#timer ??= this.#options.clock.schedule(this.#delayMs, () => this.flush(), true);
  }

  #save(): void {
    const { fileSystem } = this.#options;
    const entries = this.#entries();
    try {
      if (entries.length > 0) replaceFile(fileSystem, this.#path, JSON.stringify(entries));
      else fileSystem.remove(this.#path);
    } finally {
      fileSystem.remove(`${this.#path}.tmp`);
    }
  }
}
