/**
 * Keeps a full disk usable. Deleting a topic writes to the metadata log, and startup writes checkpoints, so space could
 * never be reclaimed on a completely full disk. While a disk is nearly full, a ballast file (the reserve) holds space
 * for these writes.
 */

import { sep } from 'node:path';
import type { Clock, Timer } from '../../../common/base/clock.ts';
import { INTERNAL_TOPICS, METADATA_TOPIC } from '../../../common/base/internal-topics.ts';
import type { Logger } from '../../../common/base/logger.ts';
import type { Random } from '../../../common/base/random.ts';
import { rareBranch } from '../../../common/base/simulation-hooks.ts';
import { isDiskFull } from '../../../common/base/system/files/disk-error.ts';
import type { FileHandle, FileSystem } from '../../../common/base/system/files/file-system.ts';
import { TimeSlicedQueue } from '../maintenance/time-sliced-queue.ts';

export interface DiskReserveOptions {
  readonly fileSystem: FileSystem;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  diskSpace(directory: string): { readonly totalBytes: number; readonly usableBytes: number };
}

const MIB = 1024 * 1024;
const RESERVE_BYTES = 4 * MIB;
/** A disk with more free space than this needs no reserve yet. */
const NEARLY_FULL_BYTES = 1024 * MIB;
const CHECK_INTERVAL_MS = 2000;
/** Other processes need some time to fill this much free space, so such a disk is checked less often. */
const AMPLE_SPACE_BYTES = 16 * 1024 * MIB;
const SLOW_CHECK_INTERVAL_MS = 30_000;
/** The disk is also checked after so many written bytes, because fast clients can fill it between two checks. */
const CHECK_INTERVAL_BYTES = 128 * MIB;
/** Matches a segment (capturing its topic), a fenced broker's free-space probe file, and the rejected-writes file. */
const RECORDS_FILE =
  /[\\/](?:([^\\/]+)-\d+(?:\.\w+-future)?[\\/]\d+\.log(?:\.cleaned)?|\.room|ottla-rejected-writes\.json\.tmp)$/;

/**
 * `records` writes never use the reserve. `coordinator` writes may use a part of it, so that groups can still consume.
 */
type WriteKind = 'records' | 'coordinator' | 'essential';

function kindOf(path: string): WriteKind {
  const match = RECORDS_FILE.exec(path);
  if (match === null || match[1] === METADATA_TOPIC) return 'essential';
  return INTERNAL_TOPICS.has(match[1] ?? '') ? 'coordinator' : 'records';
}

/** The reserve of one data dir. */
class Reserve {
  readonly directory: string;
  readonly #path: string;
  readonly #options: DiskReserveOptions;
  readonly #onLowSpace: () => void;
  /** True from the release of the reserve until there is space for a new one. Records are rejected meanwhile. */
  isReleased = false;
  /** True when the last check found less free space than the reserve's size, or a write has hit a full disk since. */
  #isAlmostFull = false;
  /** True when files were removed since the last check. */
  hasRemovedFiles = false;
  hasAmpleSpace = false;
  #coordinatorBytesLeft = 0;
  #uncheckedBytes = 0;

  constructor(directory: string, options: DiskReserveOptions, onLowSpace: () => void) {
    this.#onLowSpace = onLowSpace;
    this.directory = directory;
    this.#path = `${directory}/.reserve`;
    this.#options = options;
  }

  /** True while the disk may reject records. It can do so long before a write needs the reserve. */
  get isLowOnSpace(): boolean {
    return this.isReleased || this.#isAlmostFull;
  }

  /** Creates or removes the reserve file, depending on the free space. */
  check(): void {
    const { fileSystem, logger, diskSpace } = this.#options;
    this.#uncheckedBytes = 0;
    this.hasRemovedFiles = false;
    try {
      const { totalBytes, usableBytes } = diskSpace(this.directory);
      this.hasAmpleSpace = usableBytes > AMPLE_SPACE_BYTES;
      const sizeBytes = Math.min(RESERVE_BYTES, Math.floor(totalBytes / 8));
      this.#isAlmostFull = usableBytes < sizeBytes;
      const isNeeded = sizeBytes > 0 && usableBytes < NEARLY_FULL_BYTES;
      const exists = fileSystem.exists(this.#path);
      if (exists && usableBytes > 2 * NEARLY_FULL_BYTES) fileSystem.remove(this.#path);
      if (isNeeded && !exists) {
        // Without headroom beyond the reserve, the disk would be full again immediately.
        if (usableBytes < sizeBytes * 1.25) {
          this.#markReleased(Math.min(usableBytes, sizeBytes));
          return;
        }
        this.#create(sizeBytes);
      }
      if (this.isReleased) logger.warn(`the disk of ${this.directory} has free space again`);
      this.isReleased = false;
    } catch {
      // The next check tries again. The writes of the logs report a disk that does not work.
    }
  }

  #create(sizeBytes: number): void {
    const { fileSystem, random } = this.#options;
    const file = fileSystem.open(this.#path, 'write');
    try {
      // Zeros take no space on a disk that compresses.
      file.write([random.bytes(sizeBytes)], 0);
      file.close();
    } catch (error) {
      file.close();
      fileSystem.remove(this.#path);
      throw error;
    }
  }

  #markReleased(freeBytes: number): void {
    if (this.isReleased) return;
    this.isReleased = true;
    this.#onLowSpace();
    this.#coordinatorBytesLeft = freeBytes / 4;
    const hint = 'Empty or delete a topic, or free up disk space';
    this.#options.logger.warn(`the disk of ${this.directory} is full: new records are rejected. ${hint}`);
  }

  /** Deletes the reserve file if `error` is a disk-full error. Returns true when the failed write can be retried. */
  release(error: unknown): boolean {
    const { fileSystem } = this.#options;
    if (!isDiskFull(error) || !fileSystem.exists(this.#path)) return false;
    rareBranch('a full disk releases its reserve');
    const sizeBytes = fileSystem.fileSizeBytes(this.#path);
    fileSystem.remove(this.#path);
    this.#markReleased(sizeBytes);
    return true;
  }

  write(file: FileHandle, kind: WriteKind, chunks: readonly Uint8Array[], position: number): number {
    const isRejected = kind === 'records' || (kind === 'coordinator' && this.#coordinatorBytesLeft <= 0);
    if (this.isReleased && isRejected && this.hasRemovedFiles) this.check();
    if (this.isReleased && isRejected) {
      throw Object.assign(new Error('ENOSPC: no space left on device, write'), { code: 'ENOSPC', path: file.path });
    }
    let sizeBytes: number;
    try {
      sizeBytes = file.write(chunks, position);
    } catch (error) {
      if (isDiskFull(error)) {
        this.#isAlmostFull = true;
        this.#onLowSpace();
      }
      if (kind === 'records' || !this.release(error)) throw error;
      sizeBytes = file.write(chunks, position);
    }
    if (kind === 'coordinator') this.#coordinatorBytesLeft -= sizeBytes;
    this.#uncheckedBytes += sizeBytes;
    if (this.#uncheckedBytes >= CHECK_INTERVAL_BYTES) this.check();
    return sizeBytes;
  }
}

/** The reserves of a node's data dirs. */
export class DiskReserves {
  /** The node's file system, wrapped so that an essential write releases the reserve when the disk is full. */
  readonly fileSystem: FileSystem;
  readonly #clock: Clock;
  readonly #reserves: readonly Reserve[];
  readonly #removals = new Set<() => void>();
  readonly #dueRemovals: TimeSlicedQueue;
  #timer: Timer | undefined;
  #reclaimSpace: (() => void) | undefined;
  #usesSlowInterval = false;

  constructor(directories: readonly string[], options: DiskReserveOptions) {
    const disk = options.fileSystem;
    this.#clock = options.clock;
    this.#dueRemovals = new TimeSlicedQueue(options.clock);
    this.#reserves = directories.map((directory) => new Reserve(directory, options, () => this.#onLowSpace()));
    // A simulated disk is an object of a class, so its methods cannot be spread.
    const overrides: Partial<FileSystem> = {
      open: (path, mode) => (mode === 'read' ? disk.open(path, mode) : this.#openForWriting(disk, path)),
      writeFileAtomically: (path, ...rest) =>
        this.#retryWithReserve(path, () => disk.writeFileAtomically(path, ...rest)),
      makeDirectory: (path) => this.#retryWithReserve(path, () => disk.makeDirectory(path)),
      rename: (from, to) => this.#retryWithReserve(to, () => disk.rename(from, to)),
      lock: (path) => this.#retryWithReserve(path, () => disk.lock(path)),
      remove: (path) => {
        disk.remove(path);
        const reserve = this.#reserveOf(path);
        if (reserve !== undefined) reserve.hasRemovedFiles = true;
      },
    };
    this.fileSystem = new Proxy(disk, {
      get(target, name: keyof FileSystem) {
        const member = overrides[name] ?? target[name];
        return typeof member === 'function' ? member.bind(target) : member;
      },
    });
  }

  /** True while one of the disks has used its reserve. */
  get isFull(): boolean {
    return this.#reserves.some(({ isReleased }) => isReleased);
  }

  /** A data dir whose disk may reject records. */
  get lowSpaceDirectory(): string | undefined {
    return this.#reserves.find(({ isLowOnSpace }) => isLowOnSpace)?.directory;
  }

  get #isLowOnSpace(): boolean {
    return this.#reserves.some(({ isLowOnSpace }) => isLowOnSpace);
  }

  /** Sets the callback that each check invokes while a disk is low on space. */
  setLowSpaceHandler(reclaimSpace: () => void): void {
    this.#reclaimSpace = reclaimSpace;
  }

  /** Starts the checks. The data dirs must be locked. */
  start(): void {
    const wasLowOnSpace = this.#isLowOnSpace;
    for (const reserve of this.#reserves) reserve.check();
    if (wasLowOnSpace || this.#isLowOnSpace) {
      this.#reclaimSpace?.();
      for (const remove of [...this.#removals]) remove();
    }
    this.#usesSlowInterval = this.#reserves.every(({ hasAmpleSpace }) => hasAmpleSpace);
    this.#timer = this.#clock.schedule(
      this.#usesSlowInterval ? SLOW_CHECK_INTERVAL_MS : CHECK_INTERVAL_MS,
      () => this.start(),
      true,
    );
  }

  // A disk that has become full must be watched closely from now on.
  #onLowSpace(): void {
    if (!this.#usesSlowInterval) return;
    this.#usesSlowInterval = false;
    this.#timer?.cancel();
    this.#timer = this.#clock.schedule(CHECK_INTERVAL_MS, () => this.start(), true);
  }

  close(): void {
    this.#usesSlowInterval = false;
    this.#timer?.cancel();
  }

  /** Removes deleted files after a delay, or sooner when a disk is full. */
  readonly scheduleRemoval = (delayMs: number, remove: () => void): void => {
    const run = (): void => {
      timer.cancel();
      // The removals of a large topic become due in the same event loop iteration.
      if (this.#removals.delete(run)) this.#dueRemovals.add(remove);
    };
    const timer = this.#clock.schedule(this.#isLowOnSpace ? 0 : delayMs, run, true);
    this.#removals.add(run);
  };

  #reserveOf(path: string): Reserve | undefined {
    return this.#reserves.find(
      ({ directory }) => path.startsWith(directory) && ['/', sep].includes(path[directory.length] ?? '/'),
    );
  }

  #retryWithReserve<T>(path: string, write: () => T): T {
    try {
      return write();
    } catch (error) {
      if (this.#reserveOf(path)?.release(error) !== true) throw error;
      return write();
    }
  }

  #openForWriting(disk: FileSystem, path: string): FileHandle {
    const file = this.#retryWithReserve(path, () => disk.open(path, 'write'));
    const reserve = this.#reserveOf(path);
    return reserve === undefined ? file : new ReservedFile(file, reserve);
  }
}

class ReservedFile implements FileHandle {
  readonly path: string;
  readonly #file: FileHandle;
  readonly #reserve: Reserve;
  readonly #kind: WriteKind;

  constructor(file: FileHandle, reserve: Reserve) {
    this.path = file.path;
    this.#file = file;
    this.#reserve = reserve;
    this.#kind = kindOf(file.path);
  }

  write(chunks: readonly Uint8Array[], position: number): number {
    return this.#reserve.write(this.#file, this.#kind, chunks, position);
  }

  read(into: Uint8Array, offset: number, length: number, position: number): number {
    return this.#file.read(into, offset, length, position);
  }

  truncate(sizeBytes: number): void {
    this.#file.truncate(sizeBytes);
  }

  sizeBytes(): number {
    return this.#file.sizeBytes();
  }

  sync(): void {
    this.#file.sync();
  }

  syncInBackground(done: (error: Error | undefined) => void): void {
    this.#file.syncInBackground(done);
  }

  close(): void {
    this.#file.close();
  }
}
