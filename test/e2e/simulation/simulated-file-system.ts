import { dirname } from 'node:path';
import type { Clock } from '../../../src/common/base/clock.ts';
import type { Random } from '../../../src/common/base/random.ts';
import { FileInUseError, type FileLock } from '../../../src/common/base/system/files/file-lock.ts';
import type { FileHandle, FileSystem } from '../../../src/common/base/system/files/file-system.ts';
import { LOG_SUFFIX, SWAP_SUFFIX } from '../../../src/server/log/segments/log-files.ts';
import { SimulatedFile } from './simulated-file.ts';
import { nameOf, SimulatedNames } from './simulated-names.ts';

function systemError(code: string, path: string): Error {
  return Object.assign(new Error(`${code}: ${path}`), { code, path });
}

/** The options of a simulated disk. */
export interface SimulatedDiskOptions {
  readonly clock: Clock;
  readonly random: Random;
  /** The longest time of a background sync; each sync takes a random part of it. Default 5 ms. */
  readonly maxSyncMs?: number;
}

/**
 * A disk in memory. On {@link crash} it loses its unsynced data. Each file loses all changes since its last sync, or the
 * last part of them, as if the page cache had begun to write back. For file names see {@link SimulatedNames}.
 */
export class SimulatedFileSystem implements FileSystem {
  readonly #names = new SimulatedNames<SimulatedFile>();
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #maxSyncMs: number;
  /** Increases with each crash or kill. Handles, locks and syncs from an earlier life do not work any more. */
  #life = 0;
  /** The life in which each lock file was locked. */
  readonly #locks = new Map<string, number>();
  /** While set, writes and syncs fail with this error code, for example EIO. */
  failure: string | undefined;
  /** Called when a write or a sync has failed with that code. */
  onFailure: (() => void) | undefined;
  /** While true, files cannot grow, and new files stay empty (ENOSPC). */
  isFull = false;
  #writesLeft = Number.POSITIVE_INFINITY;
  #onDeath: () => void = () => {};
  /** The number of compacted segments in each directory that have replaced others. */
  readonly swapCounts = new Map<string, number>();
  /** Called when a compacted segment in the directory begins to replace others. More renames follow. */
  onSwap: ((directory: string) => void) | undefined;
  /** The number of file syncs, including those in the background. */
  syncCount = 0;

  constructor(options: SimulatedDiskOptions) {
    this.#clock = options.clock;
    this.#random = options.random;
    this.#maxSyncMs = options.maxSyncMs ?? 5;
  }

  /**
   * Lets the process die in its `count`th write from now. Only a part of that write is done, `onDeath` is called, and all
   * later writes fail. The caller then calls {@link crash} or {@link kill}.
   */
  dieWithin(count: number, onDeath: () => void): void {
    this.#writesLeft = count;
    this.#onDeath = onDeath;
  }

  /** True when the process will end soon because of this disk. */
  get isFailing(): boolean {
    return this.failure !== undefined || this.#writesLeft !== Number.POSITIVE_INFINITY;
  }

  // Counts a write. Tells whether it is the last one of the process.
  #isLastWrite(path: string): boolean {
    if (this.#writesLeft <= 0) throw systemError('EBADF', path);
    this.#writesLeft--;
    return this.#writesLeft === 0;
  }

  #die(path: string): never {
    this.#onDeath();
    throw systemError('EBADF', path);
  }

  /** The machine stops: unsynced data and names are lost, and open files are closed. */
  crash(): void {
    this.kill();
    this.#names.loseUnsynced(this.#random);
    for (const file of this.#names.files.values()) file.loseUnsynced(this.#random);
  }

  /** The process stops and the machine runs on: no data is lost, and open files are closed. */
  kill(): void {
    this.#life++;
    for (const file of this.#names.files.values()) file.keepUnsynced();
    this.#writesLeft = Number.POSITIVE_INFINITY;
  }

  /** Flips a bit on the disk. */
  flipBit(path: string, position: number, bit: number): void {
    const file = this.#get(path);
    for (const bytes of [file.content, file.durable]) {
      const before = bytes[position];
      if (before !== undefined) bytes[position] = before ^ (1 << bit);
    }
  }

  #get(path: string): SimulatedFile {
    const file = this.#names.files.get(nameOf(path));
    if (file === undefined) throw systemError('ENOENT', path);
    return file;
  }

  #checkFailure(path: string): void {
    const error = this.#failureOf(path);
    if (error !== undefined) throw error;
  }

  #failureOf(path: string): Error | undefined {
    if (this.failure === undefined) return undefined;
    const error = systemError(this.failure, path);
    this.onFailure?.();
    return error;
  }

  // After a failed sync, the system treats the data as written.
  #failureOfSync(path: string, file: SimulatedFile): Error | undefined {
    const error = this.#failureOf(path);
    if (error !== undefined) file.failSync();
    return error;
  }

  // Bytes that exist can be overwritten. New bytes may still fit, at least some of them, because the last block may have
  // space left.
  #checkSpace(path: string, file: SimulatedFile, chunks: readonly Uint8Array[], position: number): void {
    const bytes = Buffer.concat(chunks);
    if (position + bytes.length <= file.writtenLength || this.#random.int(4) === 0) return;
    file.write(bytes.subarray(0, Math.max(file.writtenLength - position, this.#random.int(bytes.length))), position);
    throw systemError('ENOSPC', path);
  }

  open(path: string, mode: 'read' | 'write'): FileHandle {
    let file = this.#names.files.get(nameOf(path));
    if (file === undefined) {
      if (mode === 'read') throw systemError('ENOENT', path);
      this.#checkFailure(path);
      file = new SimulatedFile(0o644, this.#clock);
      this.#names.put(nameOf(path), file);
    }
    return this.#handle(path, file);
  }

  #handle(path: string, file: SimulatedFile): FileHandle {
    const life = this.#life;
    let isClosed = false;
    const check = (): void => {
      if (isClosed || life !== this.#life) throw systemError('EBADF', path);
    };
    return {
      path,
      read: (into, offset, length, position) => {
        check();
        return file.read(into, offset, length, position);
      },
      write: (chunks, position) => {
        check();
        this.#checkFailure(path);
        const isLast = this.#isLastWrite(path);
        if (this.isFull && !isLast) this.#checkSpace(path, file, chunks, position);
        let at = position;
        for (const chunk of chunks) {
          file.write(isLast ? chunk.subarray(0, this.#random.int(chunk.length + 1)) : chunk, at);
          at += chunk.length;
          if (isLast) this.#die(path);
        }
        return at - position;
      },
      truncate: (sizeBytes) => {
        check();
        if (this.#isLastWrite(path)) this.#die(path);
        file.resize(sizeBytes);
      },
      sizeBytes: () => {
        check();
        return file.length;
      },
      sync: () => {
        check();
        const error = this.#failureOfSync(path, file);
        if (error !== undefined) throw error;
        if (this.#isLastWrite(path)) this.#die(path);
        this.syncCount++;
        file.sync();
      },
      syncInBackground: (done) => {
        check();
        this.syncCount++;
        const endSync = file.beginSync();
        this.#clock.schedule(this.#random.float() * this.#maxSyncMs, () => {
          if (life !== this.#life) return;
          const error = this.#failureOfSync(path, file);
          if (error === undefined) endSync();
          done(error);
        });
      },
      close: () => {
        isClosed = true;
      },
    };
  }

  exists(path: string): boolean {
    return this.#names.files.has(nameOf(path)) || this.isDirectory(path);
  }

  list(directory: string): string[] {
    if (!this.isDirectory(directory)) throw systemError('ENOENT', directory);
    const prefix = directory.endsWith('/') ? nameOf(directory) : `${nameOf(directory)}/`;
    const names = new Set<string>();
    for (const path of [...this.#names.files.keys(), ...this.#names.directories]) {
      if (path.startsWith(prefix) && path.length > prefix.length)
        names.add(path.slice(prefix.length).split('/', 1)[0] ?? '');
    }
    return [...names].sort();
  }

  isDirectory(path: string): boolean {
    return this.#names.directories.has(nameOf(path));
  }

  fileSizeBytes(path: string): number {
    return this.#get(path).length;
  }

  modifiedMs(path: string): number {
    return this.#get(path).modifiedMs;
  }

  /** The mode with which the file was created. */
  fileMode(path: string): number {
    return this.#get(path).mode;
  }

  readFile(path: string): Buffer {
    const file = this.#get(path);
    const bytes = Buffer.alloc(file.length);
    file.read(bytes, 0, file.length, 0);
    return bytes;
  }

  writeFileAtomically(path: string, data: string | Uint8Array, fileMode = 0o644): void {
    this.#checkFailure(path);
    if (this.#isLastWrite(path)) this.#die(path);
    if (this.isFull && data.length > 0) throw systemError('ENOSPC', path);
    this.syncCount++;
    const file = new SimulatedFile(fileMode, this.#clock);
    file.write(typeof data === 'string' ? Buffer.from(data) : data, 0);
    file.sync();
    this.#names.put(nameOf(path), file);
    this.syncDirectory(dirname(path));
  }

  makeDirectory(path: string): void {
    this.#names.makeDirectory(nameOf(path));
  }

  rename(from: string, to: string): void {
    if (this.#isLastWrite(from)) this.#die(from);
    if (!this.#names.rename(nameOf(from), nameOf(to))) throw systemError('ENOENT', from);
    if (!to.endsWith(LOG_SUFFIX + SWAP_SUFFIX)) return;
    const directory = dirname(to);
    this.swapCounts.set(directory, (this.swapCounts.get(directory) ?? 0) + 1);
    this.onSwap?.(directory);
  }

  remove(path: string): void {
    this.#names.remove(nameOf(path));
  }

  isLink(): boolean {
    return false;
  }

  removeDirectory(path: string): void {
    if (this.isDirectory(path) && this.list(path).length === 0) this.#names.removeDirectory(nameOf(path));
  }

  lock(path: string): FileLock {
    const lock = this.lockExisting(path);
    const life = this.#life;
    return {
      unenforcedReason: undefined,
      release: () => {
        lock.release();
        if (life === this.#life) this.remove(path);
      },
    };
  }

  lockExisting(path: string): FileLock {
    const life = this.#life;
    if (this.#locks.get(nameOf(path)) === life) throw new FileInUseError(path, 'this process');
    this.open(path, 'write').close();
    this.#locks.set(nameOf(path), life);
    return {
      unenforcedReason: undefined,
      release: () => {
        if (life === this.#life) this.#locks.delete(nameOf(path));
      },
    };
  }

  syncDirectory(path: string): void {
    this.#checkFailure(path);
    if (this.#isLastWrite(path)) this.#die(path);
    this.#names.sync(nameOf(path));
  }

  syncDirectoryInBackground(path: string, done: (error: Error | undefined) => void): void {
    const life = this.#life;
    const endSync = this.#names.beginSync(nameOf(path));
    this.#clock.schedule(this.#random.float() * this.#maxSyncMs, () => {
      if (life !== this.#life) return;
      const error = this.#failureOf(path);
      if (error === undefined) endSync();
      done(error);
    });
  }
}
