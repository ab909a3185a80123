import { basename, dirname } from 'node:path';
import type { Clock } from '../../../src/common/base/clock.ts';
import type { Random } from '../../../src/common/base/random.ts';
import { FileInUseError, type FileLock } from '../../../src/common/base/system/files/file-lock.ts';
import type { FileHandle, FileSystem } from '../../../src/common/base/system/files/file-system.ts';
import { LOG_SUFFIX, SWAP_SUFFIX } from '../../../src/server/log/segments/log-files.ts';
import { type Entry, namesOf, SimulatedDirectory } from './simulated-directory.ts';
import { SimulatedFile } from './simulated-file.ts';

const BLOCK_BYTES = 4096;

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
 * last part of them, as if the page cache had begun to write back. For file names see {@link SimulatedDirectory}.
 */
export class SimulatedFileSystem implements FileSystem {
  #root = new SimulatedDirectory();
  maxSyncMs: number;
  readonly #clock: Clock;
  readonly #random: Random;
  /** Increases with each crash or kill. Handles, locks and syncs from an earlier life do not work any more. */
  #life = 0;
  /** The life in which each lock file was locked. */
  readonly #locks = new Map<string, number>();
  /** True after a power failure. It can leave the index of a sealed segment outdated, which a broker notices at its first use. */
  hasLostPower = false;
  /** While set, writes and syncs fail with this error code, for example EIO. */
  failure: string | undefined;
  /** Called when a write or a sync has failed with that code. */
  onFailure: (() => void) | undefined;
  /** While true, files cannot grow, and new files stay empty (ENOSPC). */
  isFull = false;
  /** The space that the removal of a broker's reserve has left on a full disk. Other processes take all other space. */
  #spareBytes = 0;
  /** {@link failure} and {@link isFull} apply to the paths that begin with this text. */
  faultyPath = '';
  /** Called before each change of a name or a length, and before each sync of a directory. */
  onStep: ((path: string) => void) | undefined;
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
    this.maxSyncMs = options.maxSyncMs ?? 5;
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
    this.hasLostPower = true;
    this.#root = this.#root.copy(this.#random);
  }

  /** Removes everything. */
  wipe(): void {
    this.#root = new SimulatedDirectory();
  }

  /** Takes over the content of another disk. */
  restore(from: SimulatedFileSystem): void {
    this.#root = from.#root;
  }

  /** Another disk with what a kill would leave of this one now, or a power failure. */
  copy(clock: Clock, random: Random, isPowerFailure: boolean): SimulatedFileSystem {
    const copy = new SimulatedFileSystem({ clock, random });
    copy.#root = this.#root.copy(isPowerFailure ? random : undefined);
    return copy;
  }

  /** The synced content of the files that a directory has in any case after a power failure, by name. */
  durableFiles(path: string): Map<string, Buffer> {
    const directory = this.#find(namesOf(path), 'durable');
    const entries = directory instanceof SimulatedDirectory ? [...directory.durable] : [];
    return new Map(entries.flatMap(([name, entry]) => (entry instanceof SimulatedFile ? [[name, entry.durable]] : [])));
  }

  /** The process stops and the machine runs on: no data is lost, and open files are closed. */
  kill(): void {
    this.#life++;
    for (const file of this.#root.files()) file.keepUnsynced();
    this.#writesLeft = Number.POSITIVE_INFINITY;
  }

  /** Flips a bit on the disk. */
  flipBit(path: string, position: number, bit: number): void {
    this.#get(path).flipBit(position, bit);
  }

  #find(names: readonly string[], state: 'entries' | 'durable' = 'entries'): Entry | undefined {
    let entry: Entry | undefined = this.#root;
    for (const name of names) entry = entry instanceof SimulatedDirectory ? entry[state].get(name) : undefined;
    return entry;
  }

  #get(path: string): SimulatedFile {
    const file = this.#find(namesOf(path));
    if (file instanceof SimulatedFile) return file;
    throw systemError('ENOENT', path);
  }

  #directory(path: string): SimulatedDirectory {
    const directory = this.#find(namesOf(path));
    if (directory instanceof SimulatedDirectory) return directory;
    throw systemError('ENOENT', path);
  }

  #put(path: string, entry: Entry | undefined): void {
    this.onStep?.(path);
    this.#directory(dirname(path)).change([basename(path), entry]);
  }

  isFullAt(path: string): boolean {
    return this.isFull && path.startsWith(this.faultyPath);
  }

  #checkFailure(path: string): void {
    const error = this.#failureOf(path);
    if (error !== undefined) throw error;
  }

  #failureOf(path: string): Error | undefined {
    if (this.failure === undefined || !path.startsWith(this.faultyPath)) return undefined;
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
    const newBytes = Math.max(0, position + bytes.length - file.writtenLength);
    if (newBytes <= this.#spareBytes) {
      this.#spareBytes -= newBytes;
      return;
    }
    if (newBytes < BLOCK_BYTES && this.#random.int(4) === 0) return;
    file.write(bytes.subarray(0, Math.max(file.writtenLength - position, this.#random.int(bytes.length))), position);
    throw systemError('ENOSPC', path);
  }

  open(path: string, mode: 'read' | 'write'): FileHandle {
    if (mode === 'write' && !this.exists(path)) {
      this.#checkFailure(path);
      this.#put(path, new SimulatedFile(0o644, this.#clock));
    }
    return this.#handle(path, this.#get(path));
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
        if (this.isFullAt(path) && !isLast) this.#checkSpace(path, file, chunks, position);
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
        this.onStep?.(path);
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
        this.#clock.schedule(this.#random.float() * this.maxSyncMs, () => {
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
    return this.#find(namesOf(path)) !== undefined;
  }

  list(directory: string): string[] {
    return [...this.#directory(directory).entries.keys()].sort();
  }

  isDirectory(path: string): boolean {
    return this.#find(namesOf(path)) instanceof SimulatedDirectory;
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
    if (this.isFullAt(path) && data.length > this.#spareBytes) throw systemError('ENOSPC', path);
    this.syncCount++;
    const file = new SimulatedFile(fileMode, this.#clock);
    file.write(typeof data === 'string' ? Buffer.from(data) : data, 0);
    file.sync();
    this.#put(path, file);
    this.syncDirectory(dirname(path));
  }

  /** Missing parents, and directories at the top, stand for mounted volumes: they need no sync. */
  makeDirectory(path: string, isVolume = namesOf(path).length === 1): void {
    if (this.isDirectory(path)) return;
    this.makeDirectory(dirname(path), true);
    this.#put(path, new SimulatedDirectory());
    if (isVolume) this.#directory(dirname(path)).beginSync()();
  }

  rename(from: string, to: string): void {
    if (this.#isLastWrite(from)) this.#die(from);
    const entry = this.#find(namesOf(from));
    if (entry === undefined) throw systemError('ENOENT', from);
    if (this.isDirectory(to) && this.list(to).length > 0) throw systemError('ENOTEMPTY', to);
    const [source, target] = [this.#directory(dirname(from)), this.#directory(dirname(to))];
    this.onStep?.(to);
    if (source !== target) source.change([basename(from), undefined]);
    target.change(...(source === target ? [[basename(from), undefined] as const] : []), [basename(to), entry]);
    if (!to.endsWith(LOG_SUFFIX + SWAP_SUFFIX)) return;
    const directory = dirname(to);
    this.swapCounts.set(directory, (this.swapCounts.get(directory) ?? 0) + 1);
    this.onSwap?.(directory);
  }

  remove(path: string): void {
    const file = this.#find(namesOf(path));
    if (!(file instanceof SimulatedFile)) return;
    if (basename(path) === '.reserve') this.#spareBytes = file.length;
    this.#put(path, undefined);
  }

  isLink(): boolean {
    return false;
  }

  removeDirectory(path: string): void {
    if (this.isDirectory(path) && this.list(path).length === 0) this.#put(path, undefined);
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
    const key = namesOf(path).join('/');
    if (this.#locks.get(key) === life) throw new FileInUseError(path, 'this process');
    this.open(path, 'write').close();
    this.#locks.set(key, life);
    return {
      unenforcedReason: undefined,
      release: () => {
        if (life === this.#life) this.#locks.delete(key);
      },
    };
  }

  syncDirectory(path: string): void {
    this.#checkFailure(path);
    if (this.#isLastWrite(path)) this.#die(path);
    this.onStep?.(path);
    this.#directory(path).beginSync()();
  }

  syncDirectoryInBackground(path: string, done: (error: Error | undefined) => void): void {
    const life = this.#life;
    const endSync = this.#directory(path).beginSync();
    this.#clock.schedule(this.#random.float() * this.maxSyncMs, () => {
      if (life !== this.#life) return;
      const error = this.#failureOf(path);
      if (error === undefined) endSync();
      done(error);
    });
  }
}
