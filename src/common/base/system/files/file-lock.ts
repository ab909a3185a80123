/**
 * Locks a file. The operating system holds the lock, because a process id means nothing in another container. fs-native-extensions
 * must stay at 1.5.1: later versions crash Node 20. Only its native file is loaded, because its JavaScript rejects Alpine, where that
 * file works.
 */
import {
  closeSync,
  constants,
  existsSync,
  fstatSync,
  ftruncateSync,
  openSync,
  readFileSync,
  statSync,
  unlinkSync,
  writeSync,
} from 'node:fs';
import { hostname } from 'node:os';
import { dirname, join } from 'node:path';
import { attempt, messageOf } from '../../errors.ts';
import { packageVersion } from '../../package-version.ts';
import { packageRequire } from '../dependencies.ts';
import { bootId, pidNamespace } from '../processes/proc-files.ts';
import { findProcess, identifySelf, type ProcessIdentity } from '../processes/process-identity.ts';

/** A lock on a file. It ends with {@link FileLock.release} or when the process ends. */
export interface FileLock {
  /** The reason why the system cannot enforce this lock and only other ottla processes respect it; else undefined. */
  readonly unenforcedReason: string | undefined;
  /** Unlocks the file, and removes it if it exists only for the lock. May be called more than once. */
  release(): void;
}

/** Thrown when another process holds the lock of a file. `holder` describes that process, if it is known. */
export class FileInUseError extends Error {
  readonly holder: string | undefined;

  constructor(path: string, holder: string | undefined) {
    super(`${path} is in use${holder === undefined ? '' : ` by ${holder}`}`);
    this.name = 'FileInUseError';
    this.holder = holder;
  }
}

/** The content of a lock file. A process id is only valid within one container and one boot of the machine. */
interface LockInfo extends ProcessIdentity {
  readonly host: string;
  readonly boot: string;
  readonly pidNamespace: string;
  /** Releases before 0.6.0 wrote none. */
  readonly version?: string;
  /** True when the system enforces the lock, and so ends it with the process. */
  readonly isEnforced: boolean;
}

/**
 * Takes the system's lock on an open file. When another process has it, returns false or throws EAGAIN (EBUSY on Windows).
 * Any other error means that there are no such locks.
 */
export type TryLock = (descriptor: number) => boolean;

interface LockBinding {
  tryLock(descriptor: number, offset: number, length: number, isExclusive: boolean): void;
}

let binding: LockBinding | undefined;

/**
 * Loads only the native part of fs-native-extensions, which takes 1 ms instead of 14. This also works on Alpine Linux;
 * the package itself looks for another file there, although this one runs.
 */
function loadBinding(): LockBinding {
  // Node crashes with a segmentation fault when a module needs a newer Node-API than Node has.
  if (Number(process.versions.napi) < 9) throw new Error(`Node ${process.versions.node} is too old for file locks`);
  // Deno lacks a function of libuv that the module calls. The process ends at that call, and nothing can catch it.
  if (process.versions.deno !== undefined) throw new Error('Deno cannot load the module for file locks');
  const load = packageRequire();
  const directory = dirname(load.resolve('fs-native-extensions/package'));
  return load(
    join(directory, `prebuilds/${process.platform}-${process.arch}/fs-native-extensions.node`),
  ) as LockBinding;
}

/** Loads the code for locks ahead, in a process that has to wait anyway. */
export function preloadLockBinding(): void {
  try {
    binding ??= loadBinding();
  } catch {
    // The first lock reports the reason.
  }
}

/** Takes the lock that a JVM's FileChannel.tryLock respects: fcntl on Linux, flock on macOS, LockFileEx on Windows. */
function tryNativeLock(descriptor: number): boolean {
  binding ??= loadBinding();
  // Windows does not let other processes read locked bytes. So only one byte far past the end of the file is locked.
  const [offset, length] = process.platform === 'win32' ? [2 ** 40, 1] : [0, 0];
  binding.tryLock(descriptor, offset, length, true);
  return true;
}

/** Locks a file and writes the lock's holder into it. Creates the file when it is missing. Throws FileInUseError. */
export function lockFile(path: string, tryLock: TryLock = tryNativeLock): FileLock {
  const descriptor = openSync(path, constants.O_RDWR | constants.O_CREAT, 0o644);
  try {
    const unenforcedReason = takeLock(path, descriptor, tryLock);
    if (isSameFile(path, descriptor)) {
      const text = Buffer.from(`${JSON.stringify({ ...ownIdentity(), isEnforced: unenforcedReason === undefined })}\n`);
      writeSync(descriptor, text, 0, text.length, 0);
      // ext4 would flush the file on close if it had been truncated to zero.
      ftruncateSync(descriptor, text.length);
      let isHeld = true;
      return {
        unenforcedReason,
        release: () => {
          if (isHeld) release(path, descriptor);
          isHeld = false;
        },
      };
    }
  } catch (error) {
    closeSync(descriptor);
    throw error;
  }
  // The previous holder removed this file after it was opened here. The path now leads to another file, or to none.
  closeSync(descriptor);
  return lockFile(path, tryLock);
}

/**
 * Locks a file that has its own content, and does not change it. The file is not checked for removal, because nobody
 * removes such a file to get past a lock. Throws FileInUseError.
 */
export function lockExistingFile(path: string, tryLock: TryLock = tryNativeLock): FileLock {
  const descriptor = openSync(path, constants.O_RDWR);
  const { isFree, unenforcedReason } = tryToLock(descriptor, tryLock);
  let isOpen = true;
  const release = (): void => {
    if (isOpen) closeSync(descriptor);
    isOpen = false;
  };
  if (isFree) return { unenforcedReason, release };
  release();
  throw new FileInUseError(path, undefined);
}

/** Tries to lock a file. The file counts as free when the system has no such locks. */
function tryToLock(descriptor: number, tryLock: TryLock): { isFree: boolean; unenforcedReason: string | undefined } {
  try {
    return { isFree: tryLock(descriptor), unenforcedReason: undefined };
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'EAGAIN' || code === 'EBUSY') return { isFree: false, unenforcedReason: undefined };
    return { isFree: true, unenforcedReason: messageOf(error) };
  }
}

/** Takes the lock and returns its {@link FileLock.unenforcedReason}. Throws FileInUseError. */
function takeLock(path: string, descriptor: number, tryLock: TryLock): string | undefined {
  const { isFree, unenforcedReason } = tryToLock(descriptor, tryLock);
  const holder = readLockInfo(descriptor);
  const mayHolderBeRunning = holder !== undefined && mayBeRunning(holder);
  if (!isFree) throw new FileInUseError(path, mayHolderBeRunning ? nameOf(holder) : undefined);
  if (!mayHolderBeRunning || (unenforcedReason === undefined && holder.isEnforced)) return unenforcedReason;
  const hint = isLocalHolder(holder) ? '' : `; if it has ended, remove ${path}`;
  throw new FileInUseError(path, nameOf(holder) + hint);
}

function isSameFile(path: string, descriptor: number): boolean {
  const found = statSync(path, { throwIfNoEntry: false });
  const opened = fstatSync(descriptor);
  return found?.ino === opened.ino && found.dev === opened.dev;
}

// The file is removed while it is still locked; afterwards it may belong to another process.
function release(path: string, descriptor: number): void {
  try {
    if (isSameFile(path, descriptor)) unlinkSync(path);
  } finally {
    closeSync(descriptor);
  }
}

function readLockInfo(descriptor: number): LockInfo | undefined {
  try {
    return parseLockInfo(readFileSync(descriptor, 'utf8'));
  } catch {
    // On Windows a file that a JVM has locked cannot be read.
    return undefined;
  }
}

function parseLockInfo(text: string): LockInfo | undefined {
  try {
    const value = JSON.parse(text) as Partial<LockInfo>;
    if (typeof value.pid !== 'number' || typeof value.startedAt !== 'string') return undefined;
    const { pid, startedAt, host = '', boot = '', pidNamespace = '', isEnforced = true } = value;
    return { pid, startedAt, host, boot, pidNamespace, isEnforced };
  } catch {
    return undefined;
  }
}

/** True while the lock file of an ottla process exists, which may have died. Apache Kafka's is empty. */
export function hasOttlaLock(path: string): boolean {
  return existsSync(path) && attempt(() => parseLockInfo(readFileSync(path, 'utf8'))) !== undefined;
}

/** Removes the lock file that an ottla process has left behind, unless another one holds it by now. Never throws. */
export function removeStaleLock(path: string): void {
  if (hasOttlaLock(path)) attempt(() => lockFile(path).release());
}

/** The process that a lock file names, if it belongs to this machine and container; it may have ended. */
export function lockHolder(text: string): ProcessIdentity | undefined {
  const holder = parseLockInfo(text);
  return holder !== undefined && holder.startedAt !== '' && isLocalHolder(holder) ? holder : undefined;
}

function ownIdentity(): Omit<LockInfo, 'isEnforced'> {
  return {
    ...identifySelf(),
    host: hostname(),
    boot: bootId(),
    pidNamespace: pidNamespace(),
    version: packageVersion(),
  };
}

/** True when the holder's process id is valid on this machine and in this container. */
function isLocalHolder(holder: LockInfo): boolean {
  const { host, boot, pidNamespace } = ownIdentity();
  return holder.boot === boot && holder.pidNamespace === pidNamespace && (boot !== '' || holder.host === host);
}

/** True when a holder may still run. A holder in another container or machine counts as running, until a reboot. */
function mayBeRunning(holder: LockInfo): boolean {
  if (isLocalHolder(holder)) return findProcess(holder) !== undefined;
  const { host, boot, pidNamespace } = ownIdentity();
  const hasRestarted = holder.host === host && holder.pidNamespace === pidNamespace && holder.boot !== boot;
  return !hasRestarted;
}

function nameOf(holder: LockInfo): string {
  return `process ${holder.pid}${isLocalHolder(holder) ? '' : ` of another container or machine, ${holder.host}`}`;
}
