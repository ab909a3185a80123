/**
 * Detects a failed disk. After a failed sync the operating system drops the data, and the next sync succeeds. So one EIO takes a
 * directory offline until the next start (KIP-112, KIP-858). An unreadable file does not count while the directory accepts writes.
 */
import { type SystemError, systemErrorOf } from '../../../common/base/system/files/disk-error.ts';
import type { FileHandle, FileSystem } from '../../../common/base/system/files/file-system.ts';

/** Temporary errors: the disk works, but it is full, or the process has too many open files. */
const TRANSIENT_CODES: ReadonlySet<string> = new Set([
  'ENOSPC',
  'EDQUOT',
  'EMFILE',
  'ENFILE',
  'ENOMEM',
  'EAGAIN',
  'EINTR',
]);
/** Errors that may concern a single file or directory: somebody removed it, or it has another owner. */
const SINGLE_FILE_CODES: ReadonlySet<string> = new Set([
  'ENOENT',
  'EEXIST',
  'ENOTDIR',
  'EISDIR',
  'ENOTEMPTY',
  'EACCES',
  'EPERM',
  'EBUSY',
  'EBADF',
  'EINVAL',
]);

/**
 * Tells whether an error means that a disk does not work, and not only that it is full for now. The data directories
 * handle and log such errors, so other code does not need to.
 */
export function isDiskFailure(error: unknown): boolean {
  const systemError = systemErrorOf(error);
  return systemError !== undefined && !TRANSIENT_CODES.has(systemError.code);
}

/**
 * Receives every disk error. `isFatal` means that a write was lost. Then nothing on the disk can be trusted, because a
 * later sync does not report what an earlier one lost. Other errors may affect only one file.
 */
export type DiskErrorListener = (path: string, error: SystemError, isFatal: boolean) => void;

class DiskErrorReporter {
  readonly #listener: DiskErrorListener;

  constructor(listener: DiskErrorListener) {
    this.#listener = listener;
  }

  report(path: string, error: unknown, isWrite: boolean): void {
    const systemError = systemErrorOf(error);
    if (systemError === undefined || !isDiskFailure(systemError)) return;
    this.#listener(path, systemError, isWrite && !SINGLE_FILE_CODES.has(systemError.code));
  }

  read<T>(path: string, run: () => T): T {
    return this.#run(path, run, false);
  }

  write<T>(path: string, run: () => T): T {
    return this.#run(path, run, true);
  }

  #run<T>(path: string, run: () => T, isWrite: boolean): T {
    try {
      return run();
    } catch (error) {
      this.report(path, error, isWrite);
      throw error;
    }
  }
}

class WatchedFile implements FileHandle {
  readonly path: string;
  readonly #handle: FileHandle;
  readonly #reporter: DiskErrorReporter;

  constructor(handle: FileHandle, reporter: DiskErrorReporter) {
    this.path = handle.path;
    this.#handle = handle;
    this.#reporter = reporter;
  }

  read(into: Uint8Array, offset: number, length: number, position: number): number {
    try {
      return this.#handle.read(into, offset, length, position);
    } catch (error) {
      this.#reporter.report(this.path, error, false);
      throw error;
    }
  }

  write(chunks: readonly Uint8Array[], position: number): number {
    try {
      return this.#handle.write(chunks, position);
    } catch (error) {
      this.#reporter.report(this.path, error, true);
      throw error;
    }
  }

  truncate(sizeBytes: number): void {
    this.#reporter.write(this.path, () => this.#handle.truncate(sizeBytes));
  }

  sizeBytes(): number {
    return this.#handle.sizeBytes();
  }

  sync(): void {
    this.#reporter.write(this.path, () => this.#handle.sync());
  }

  syncInBackground(done: (error: Error | undefined) => void): void {
    this.#handle.syncInBackground((error) => {
      if (error !== undefined) this.#reporter.report(this.path, error, true);
      done(error);
    });
  }

  close(): void {
    this.#handle.close();
  }
}

/** Wraps a file system: `listener` gets all its errors, and the callers still get them too. */
export function watchedFileSystem(disk: FileSystem, listener: DiskErrorListener): FileSystem {
  const reporter = new DiskErrorReporter(listener);
  return {
    isEphemeral: disk.isEphemeral,
    open: (path, mode) => {
      const open = () => new WatchedFile(disk.open(path, mode), reporter);
      return mode === 'write' ? reporter.write(path, open) : reporter.read(path, open);
    },
    exists: (path) => disk.exists(path),
    list: (directory) => reporter.read(directory, () => disk.list(directory)),
    isDirectory: (path) => disk.isDirectory(path),
    isLink: (path) => disk.isLink(path),
    fileSizeBytes: (path) => reporter.read(path, () => disk.fileSizeBytes(path)),
    modifiedMs: (path) => reporter.read(path, () => disk.modifiedMs(path)),
    readFile: (path) => reporter.read(path, () => disk.readFile(path)),
    writeFileAtomically: (path, data, fileMode) =>
      reporter.write(path, () => disk.writeFileAtomically(path, data, fileMode)),
    makeDirectory: (path) => reporter.write(path, () => disk.makeDirectory(path)),
    rename: (from, to) => reporter.write(to, () => disk.rename(from, to)),
    remove: (path) => reporter.write(path, () => disk.remove(path)),
    removeDirectory: (path) => reporter.write(path, () => disk.removeDirectory(path)),
    lock: (path) => disk.lock(path),
    lockExisting: (path) => disk.lockExisting(path),
    syncDirectory: (path) => reporter.write(path, () => disk.syncDirectory(path)),
    syncDirectoryInBackground: (path, done) =>
      disk.syncDirectoryInBackground(path, (error) => {
        if (error !== undefined) reporter.report(path, error, true);
        done(error);
      }),
  };
}
