import { dirname } from 'node:path';
import { attempt } from '../../../common/base/errors.ts';
import type { FilePool } from '../segments/file-pool.ts';
import { immediateStep, runSyncSteps, type SyncCallback } from './sync-steps.ts';
import { overwriteFile } from './text-file.ts';

interface PendingWrite {
  readonly text: string;
  readonly done: SyncCallback;
  isCancelled: boolean;
}

/** A small file that is replaced as a whole, so that a power failure leaves the old content or the new one. The latest write wins. */
export class DurableFile {
  path: string;
  readonly #pool: FilePool;
  /** The background writes; the first one is running. */
  readonly #pending: PendingWrite[] = [];

  constructor(pool: FilePool, path: string) {
    this.#pool = pool;
    this.path = path;
  }

  /** Writes and syncs the file before it returns. */
  write(text: string): void {
    this.#pool.fileSystem.writeFileAtomically(this.path, text);
    this.cancel();
  }

  /** Like write, without blocking the event loop. */
  writeInBackground(text: string, done: SyncCallback): void {
    if (this.#pending.push({ text, done, isCancelled: false }) === 1) this.#writeNext();
  }

  /** Completes the background writes before it returns. */
  flush(): void {
    const latest = this.#pending.at(-1);
    if (latest?.isCancelled === false) this.write(latest.text);
  }

  /** Keeps the background writes from changing any more files. */
  cancel(): void {
    const [running] = this.#pending;
    if (running?.isCancelled === false) attempt(() => this.#pool.fileSystem.remove(this.#temporaryPath));
    for (const write of this.#pending) write.isCancelled = true;
  }

  // A blocking write may use `.tmp` meanwhile.
  get #temporaryPath(): string {
    return `${this.path}.next.tmp`;
  }

  #writeNext(): void {
    const [write] = this.#pending;
    if (write === undefined) return;
    const { fileSystem } = this.#pool;
    runSyncSteps(
      [
        immediateStep(() => overwriteFile(fileSystem, this.#temporaryPath, write.text)),
        (done) => this.#pool.syncInBackground(this.#temporaryPath, done),
        immediateStep(() => fileSystem.rename(this.#temporaryPath, this.path)),
        (done) => this.#pool.syncDirectoryInBackground(dirname(this.path), done),
      ],
      () => write.isCancelled,
      (error) => {
        this.#pending.shift();
        this.#writeNext();
        write.done(error);
      },
    );
  }
}
