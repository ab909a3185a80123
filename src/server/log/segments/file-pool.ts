import { scheduleMicrotask } from '../../../common/base/clock.ts';
import { asError } from '../../../common/base/errors.ts';
import { tunable } from '../../../common/base/simulation-hooks.ts';
import type { Descriptors } from '../../../common/base/system/files/descriptors.ts';
import type { FileHandle, FileSystem } from '../../../common/base/system/files/file-system.ts';
import { immediateStep, type SyncCallback } from '../directories/sync-steps.ts';

/** Keeping more files open does not improve performance. */
const MAX_OPEN_FILES = 4000;
/** Up to this many open files, the process's file descriptor limit is not looked up. */
const LIMIT_LOOKUP_THRESHOLD = 32;
const MIN_OPEN_FILES = 8;
/** After running out of file descriptors, the capacity grows by one for this many opens. */
const OPENS_PER_CAPACITY_INCREMENT = 100;

/** A file that is opened when it is used, and may be closed between two uses. */
export class PooledFile {
  path: string;
  readonly #pool: FilePool;
  readonly #files: OpenFiles;
  #handle: FileHandle | undefined;
  /** The pool's tick at the last use. */
  lastUsed = 0;
  #pins = 0;
  #closesWhenUnpinned = false;

  constructor(pool: FilePool, path: string) {
    this.#pool = pool;
    this.#files = pool.files;
    this.path = path;
  }

  /** Returns the open file, and creates a missing one. It is valid until the next use of another file. */
  handle(): FileHandle {
    this.lastUsed = this.#files.nextTick();
    if (this.#handle === undefined) {
      this.#handle = this.#pool.fileSystem.open(this.path, 'write');
      this.#files.onOpen(this);
    }
    return this.#handle;
  }

  get isOpen(): boolean {
    return this.#handle !== undefined;
  }

  get isPinned(): boolean {
    return this.#pins > 0;
  }

  /** Syncs the file to the disk without blocking the event loop. The file stays open meanwhile. */
  syncInBackground(done: (error: Error | undefined) => void): void {
    let handle: FileHandle;
    try {
      handle = this.handle();
      // Thousands of logs may be synced at the same moment, and not all of their files can stay open.
      if (!this.#files.mayPinMore) {
        handle.sync();
        scheduleMicrotask(() => done(undefined));
        return;
      }
    } catch (error) {
      done(asError(error));
      return;
    }
    this.#pins++;
    this.#files.pinned.add(this);
    handle.syncInBackground((error) => {
      if (--this.#pins === 0) this.#files.pinned.delete(this);
      if (this.#pins === 0 && this.#closesWhenUnpinned) this.close();
      this.#pool.onSynced?.();
      done(error);
    });
  }

  /** Closes the file, but not before a running sync has ended. The next use opens it again. */
  close(): void {
    this.#closesWhenUnpinned = this.#pins > 0;
    if (this.#handle === undefined || this.#pins > 0) return;
    const handle = this.#handle;
    this.#handle = undefined;
    this.#files.onClose(this);
    handle.close();
  }
}

/** An LRU set that limits the number of open files. */
class OpenFiles {
  readonly all = new Set<PooledFile>();
  /** The files that are being synced. */
  readonly pinned = new Set<PooledFile>();
  readonly #limit: () => number;
  /** The reduced limit after the process last ran out of file descriptors. */
  #capacity = Number.POSITIVE_INFINITY;
  #tick = 0;

  constructor(limit: () => number) {
    this.#limit = limit;
  }

  get #max(): number {
    return Math.min(this.#limit(), this.#capacity);
  }

  get mayPinMore(): boolean {
    return this.pinned.size < MIN_OPEN_FILES || this.pinned.size < this.#max / 2;
  }

  nextTick(): number {
    return ++this.#tick;
  }

  onOpen(file: PooledFile): void {
    this.all.add(file);
    this.#capacity += 1 / OPENS_PER_CAPACITY_INCREMENT;
    // A quarter of the files is closed at once, so that the list is not sorted for every new file.
    if (this.all.size > this.#max) this.#closeOldest(Math.max(1, this.all.size >> 2), file);
  }

  onClose(file: PooledFile): void {
    this.all.delete(file);
  }

  /** Closes half of the files, and keeps fewer open from now on. Returns false when none could be closed. */
  shrink(): boolean {
    const before = this.all.size;
    this.#capacity = Math.max(MIN_OPEN_FILES, before >> 1);
    this.#closeOldest(Math.ceil(before / 2));
    return this.all.size < before;
  }

  #closeOldest(count: number, except?: PooledFile): void {
    const candidates = [...this.all].filter((file) => file !== except && !file.isPinned);
    candidates.sort((a, b) => a.lastUsed - b.lastUsed);
    for (const file of candidates.slice(0, count)) file.close();
  }
}

const filesByProcess = new WeakMap<Descriptors, OpenFiles>();

/** The files of all brokers in a process. They get half of its descriptors; the other half is for sockets. */
function filesOf(descriptors: Descriptors): OpenFiles {
  const existing = filesByProcess.get(descriptors);
  if (existing !== undefined) return existing;
  const files: OpenFiles = new OpenFiles(() =>
    files.all.size <= LIMIT_LOOKUP_THRESHOLD ? MAX_OPEN_FILES : Math.min(MAX_OPEN_FILES, descriptors.limit / 2),
  );
  descriptors.onShortage = () => files.shrink();
  filesByProcess.set(descriptors, files);
  return files;
}

/** True when a file is `path` or lies below it. */
function isAtOrUnder({ path: file }: PooledFile, path: string): boolean {
  return file.startsWith(path) && ['', '/', '\\'].includes(file.charAt(path.length));
}

/** The files of logs on one disk. */
export class FilePool {
  readonly fileSystem: FileSystem;
  readonly files: OpenFiles;
  /** Called when a background sync has ended. */
  onSynced: (() => void) | undefined;

  /** @param limit a number of files for this pool alone, or another pool to share with; default: the limit of the process */
  constructor(fileSystem: FileSystem, limit?: number | FilePool) {
    const { descriptors } = fileSystem;
    this.fileSystem = fileSystem;
    if (limit instanceof FilePool) this.files = limit.files;
    else if (limit === undefined && descriptors !== undefined) this.files = filesOf(descriptors);
    else this.files = new OpenFiles(() => limit ?? tunable('maxOpenFiles', MAX_OPEN_FILES));
  }

  get openFiles(): number {
    return this.files.all.size;
  }

  /** True while a sync keeps a file open, or any file below a directory. */
  isSyncing(path: string): boolean {
    for (const file of this.files.pinned) if (isAtOrUnder(file, path)) return true;
    return false;
  }

  /** Closes the files below a directory. */
  closeAllUnder(directory: string): void {
    for (const file of this.files.all) if (isAtOrUnder(file, directory)) file.close();
  }

  /** Syncs a file that is not kept open, without blocking the event loop. */
  syncInBackground(path: string, done: (error: Error | undefined) => void): void {
    const file = new PooledFile(this, path);
    file.syncInBackground(done);
    file.close();
  }

  /** Syncs the names in a directory without blocking the event loop. It counts as a pinned file meanwhile. */
  syncDirectoryInBackground(path: string, done: SyncCallback): void {
    if (!this.files.mayPinMore) {
      immediateStep(() => this.fileSystem.syncDirectory(path))(done);
      return;
    }
    const directory = new PooledFile(this, path);
    this.files.pinned.add(directory);
    this.fileSystem.syncDirectoryInBackground(path, (error) => {
      this.files.pinned.delete(directory);
      this.onSynced?.();
      done(error);
    });
  }
}
