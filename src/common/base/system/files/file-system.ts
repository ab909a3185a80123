import {
  chmodSync,
  closeSync,
  constants,
  existsSync,
  fdatasync,
  fdatasyncSync,
  fstatSync,
  fsync,
  fsyncSync,
  ftruncateSync,
  lstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  renameSync,
  rmdirSync,
  statSync,
  unlinkSync,
  watch,
  writeSync,
  writevSync,
} from 'node:fs';
import { basename, dirname } from 'node:path';
import { systemClock } from '../../clock.ts';
import { asError } from '../../errors.ts';
import { readAtMost } from './bounded-read.ts';
import { BusyFileRetrier } from './busy-file-retrier.ts';
import { type Descriptors, processDescriptors as descriptors } from './descriptors.ts';
import { type FileLock, lockExistingFile, lockFile } from './file-lock.ts';

/** An open file. Positions and sizes are bytes. All methods throw Node's system errors (`ENOSPC`, `EIO`, …). */
export interface FileHandle {
  readonly path: string;
  /** Reads up to `length` bytes at `position` into `into` from `offset`. Returns the count, smaller only at the file's end. */
  read(into: Uint8Array, offset: number, length: number, position: number): number;
  /** Writes all `chunks`, one after another, at `position`. Returns the number of bytes, always all of them. */
  write(chunks: readonly Uint8Array[], position: number): number;
  truncate(sizeBytes: number): void;
  sizeBytes(): number;
  /** Syncs the file's data to the disk before it returns. */
  sync(): void;
  /** Syncs the file's data to the disk without blocking the event loop. */
  syncInBackground(done: (error: Error | undefined) => void): void;
  close(): void;
}

/**
 * The disk. Calls are synchronous: a write reaches the page cache in microseconds, and nothing else can run between
 * reading state and changing it. Components get it in their constructor; a simulated disk can lose unsynced writes.
 */
export interface FileSystem {
  /** True when the files are removed with their broker, so they need not outlast a power failure. */
  readonly isEphemeral?: boolean | undefined;
  /** The descriptors that open files take. A simulated disk needs none. */
  readonly descriptors?: Descriptors;
  /** Opens a file. `read` needs an existing file; `write` reads and writes, and creates a missing file. */
  open(path: string, mode: 'read' | 'write'): FileHandle;
  exists(path: string): boolean;
  /** The sorted names (not paths) in a directory. Throws when the directory does not exist. */
  list(directory: string): string[];
  isDirectory(path: string): boolean;
  /** True when a path is a symbolic link, whatever its target is. */
  isLink(path: string): boolean;
  fileSizeBytes(path: string): number;
  /** The time when a file's content last changed; undefined when there is no such file. */
  modifiedMs(path: string): number | undefined;
  /** Reads a whole file. With `maxBytes` it may stop there, so that a pipe or a device without an end can be read. */
  readFile(path: string, maxBytes?: number): Buffer;
  /** Writes `path.tmp`, syncs it, renames it to `path` and syncs the directory. Readers see the old file or the new one. */
  writeFileAtomically(path: string, data: string | Uint8Array, fileMode?: number): void;
  makeDirectory(path: string): void;
  /** Removes the group and other permissions of a file or directory. A simulated disk has no owners. */
  restrictToOwner?(path: string): void;
  /** Windows rejects this for a directory with an open file, and when `to` is open. */
  rename(from: string, to: string): void;
  /** Removes a file. A missing file is no error. */
  remove(path: string): void;
  /**
   * Removes a directory if it is empty. There is no method that removes a whole tree, on purpose:
   * {@link removeOwnFiles} removes only ottla's files.
   */
  removeDirectory(path: string): void;
  /** Locks a file for this process, and creates it when missing. Throws FileInUseError when another process has the lock. */
  lock(path: string): FileLock;
  /** Does the same as {@link lock} for a file with its own content, which is neither changed nor removed. */
  lockExisting(path: string): FileLock;
  /** Syncs the names in a directory to the disk. */
  syncDirectory(path: string): void;
  /** Like syncDirectory, without blocking the event loop. */
  syncDirectoryInBackground(path: string, done: (error: Error | undefined) => void): void;
}

const busyFiles = new BusyFileRetrier();

function openDescriptor(path: string, flags: string | number, fileMode?: number): number {
  const descriptor = descriptors.use(() => openSync(path, flags, fileMode));
  descriptors.onOpened(descriptor);
  return descriptor;
}

class NodeFileHandle implements FileHandle {
  readonly path: string;
  readonly #descriptor: number;
  #closed = false;

  constructor(path: string, descriptor: number) {
    this.path = path;
    this.#descriptor = descriptor;
  }

  read(into: Uint8Array, offset: number, length: number, position: number): number {
    let done = 0;
    while (done < length) {
      const count = readSync(this.#descriptor, into, offset + done, length - done, position + done);
      if (count === 0) break;
      done += count;
    }
    return done;
  }

  write(chunks: readonly Uint8Array[], position: number): number {
    const only = chunks.length === 1 ? chunks[0] : undefined;
    if (only !== undefined) return this.#writeFully(only, 0, position);
    let sizeBytes = 0;
    for (const chunk of chunks) sizeBytes += chunk.length;
    const written = writevSync(this.#descriptor, chunks, position);
    if (written < sizeBytes) this.#writeRest(chunks, written, position);
    return sizeBytes;
  }

  #writeFully(chunk: Uint8Array, from: number, position: number): number {
    let at = from;
    while (at < chunk.length) at += writeSync(this.#descriptor, chunk, at, chunk.length - at, position + at - from);
    return chunk.length - from;
  }

  // A write ends early when the disk fills up or a signal arrives. The next write then throws the reason.
  #writeRest(chunks: readonly Uint8Array[], written: number, position: number): void {
    let skip = written;
    let at = position + written;
    for (const chunk of chunks) {
      if (skip >= chunk.length) {
        skip -= chunk.length;
        continue;
      }
      at += this.#writeFully(chunk, skip, at);
      skip = 0;
    }
  }

  truncate(sizeBytes: number): void {
    ftruncateSync(this.#descriptor, sizeBytes);
  }

  sizeBytes(): number {
    return fstatSync(this.#descriptor).size;
  }

  sync(): void {
    fdatasyncSync(this.#descriptor);
  }

  syncInBackground(done: (error: Error | undefined) => void): void {
    fdatasync(this.#descriptor, (error) => done(error ?? undefined));
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    closeSync(this.#descriptor);
  }
}

class UnsyncedFileHandle extends NodeFileHandle {
  override sync(): void {}

  override syncInBackground(done: (error: Error | undefined) => void): void {
    systemClock.schedule(0, () => done(undefined));
  }
}

function syncDirectory(path: string): void {
  // Windows cannot open a directory; its file system makes renames durable by itself.
  if (process.platform === 'win32') return;
  const descriptor = openDescriptor(path, 'r');
  try {
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}

function skipDirectorySync(_path: string, done: (error: Error | undefined) => void): void {
  done(undefined);
}

function syncDirectoryInBackground(path: string, done: (error: Error | undefined) => void): void {
  try {
    const descriptor = openDescriptor(path, 'r');
    fsync(descriptor, (error) => {
      closeSync(descriptor);
      done(error ?? undefined);
    });
  } catch (error) {
    done(asError(error));
  }
}

// One system call, and no exception for a missing file: new clusters create thousands of partitions.
function openFile(path: string, mode: 'read' | 'write'): number {
  return openDescriptor(path, mode === 'read' ? 'r' : constants.O_RDWR | constants.O_CREAT, 0o644);
}

function removeFile(path: string): void {
  try {
    busyFiles.retry(() => unlinkSync(path));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
  }
}

function replaceFile(path: string, data: string | Uint8Array, fileMode: number, isSynced: boolean): void {
  const temporary = `${path}.tmp`;
  if (lstatSync(temporary, { throwIfNoEntry: false }) !== undefined) removeFile(temporary);
  const descriptor = openDescriptor(temporary, 'w', fileMode);
  try {
    const bytes = typeof data === 'string' ? Buffer.from(data) : data;
    for (let at = 0; at < bytes.length;) at += writeSync(descriptor, bytes, at);
    if (isSynced) fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
  busyFiles.retry(() => renameSync(temporary, path));
  if (isSynced) syncDirectory(dirname(path));
}

/** Creates missing parents one by one: Node 20's recursive mkdirSync never returns under /proc, which allows no directories. */
function makeDirectoryAndParents(path: string): void {
  try {
    mkdirSync(path);
  } catch (error) {
    if (existsSync(path) && statSync(path).isDirectory()) return;
    const parent = dirname(path);
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT' || parent === path || existsSync(parent)) throw error;
    makeDirectoryAndParents(parent);
    mkdirSync(path);
  }
}

/** The machine's own disk. */
export const nodeFileSystem: FileSystem = {
  descriptors,
  open: (path, mode) => new NodeFileHandle(path, openFile(path, mode)),
  exists: (path) => existsSync(path),
  list: (directory) => descriptors.use(() => readdirSync(directory)).sort(),
  isDirectory: (path) => statSync(path, { throwIfNoEntry: false })?.isDirectory() ?? false,
  isLink: (path) => lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() ?? false,
  fileSizeBytes: (path) => statSync(path).size,
  modifiedMs: (path) => statSync(path, { throwIfNoEntry: false })?.mtimeMs,
  readFile: (path, maxBytes) =>
    descriptors.use(() => (maxBytes === undefined ? readFileSync(path) : readAtMost(path, maxBytes))),
  writeFileAtomically: (path, data, fileMode = 0o644) => replaceFile(path, data, fileMode, true),
  makeDirectory: makeDirectoryAndParents,
  restrictToOwner: (path) => {
    const { mode } = statSync(path);
    if ((mode & 0o077) !== 0) chmodSync(path, mode & 0o700);
  },
  rename: (from, to) => busyFiles.retry(() => renameSync(from, to)),
  remove: removeFile,
  removeDirectory: (path) => {
    try {
      busyFiles.retry(() => rmdirSync(path));
    } catch (error) {
      // The directory is not empty, is a link, or does not exist.
      if (!['ENOTEMPTY', 'EEXIST', 'ENOTDIR', 'ENOENT'].includes((error as NodeJS.ErrnoException).code ?? ''))
        throw error;
    }
  },
  lock: (path) => descriptors.use(() => lockFile(path)),
  lockExisting: (path) => descriptors.use(() => lockExistingFile(path)),
  syncDirectory,
  syncDirectoryInBackground: process.platform === 'win32' ? skipDirectorySync : syncDirectoryInBackground,
};

/**
 * The real disk, for data that must survive a killed process but not a power failure. It never syncs: that is not
 * needed, and on macOS each sync waits until the whole drive has flushed its cache.
 */
export const unsyncedFileSystem: FileSystem = {
  ...nodeFileSystem,
  open: (path, mode) => new UnsyncedFileHandle(path, openFile(path, mode)),
  writeFileAtomically: (path, data, fileMode = 0o644) => replaceFile(path, data, fileMode, false),
  syncDirectory: () => {},
  syncDirectoryInBackground: skipDirectorySync,
};

/** The machine's own disk for data that is removed when its broker ends. */
export const ephemeralFileSystem: FileSystem = { ...unsyncedFileSystem, isEphemeral: true };

/**
 * Calls `onChange` when a file is created, replaced or changed. A shared directory may miss changes. Returns undefined
 * when watching is unavailable. It is only used on Linux, because on Windows a watch keeps the directory in use.
 */
export function watchFile(path: string, onChange: () => void): { close(): void } | undefined {
  if (process.platform !== 'linux') return undefined;
  try {
    const watcher = watch(dirname(path), { persistent: false }, (_, name) => {
      if (name === basename(path)) onChange();
    });
    return watcher.on('error', () => watcher.close());
  } catch {
    // The inotify watch limit may be reached.
    return undefined;
  }
}
