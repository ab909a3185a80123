/**
 * A pid may have been reused, so a signal goes only to a process that is verified to be the node: by its start time
 * with its log or command line, by its marker file on Windows, or by the lock of its data directory. An inconclusive
 * check never allows a signal or frees a lock. Nodes of 0.1.0 and 0.2.0 on Windows have only the lock, and cannot be
 * stopped gracefully.
 */
import { type ChildProcess, execFileSync } from 'node:child_process';
import { systemClock } from '../../clock.ts';
import { commandLineOf, isSuspended, startTicksOf } from './proc-files.ts';
import { formatMarker, isMarkerHeld, ownMarker, parseMarker } from './process-marker.ts';

/**
 * A process. `startedAt` distinguishes it from a later process with the same id. It has one of these forms:
 * - a number: the start in ticks, where /proc can be read;
 * - `mark PID PATH`: the file that the process keeps open, on Windows;
 * - `seen MS`: a time at which the process ran, on other systems. A later process has started after that time.
 *
 * Any other text proves nothing. Releases before 0.3.0 wrote an empty one on macOS and Windows.
 */
export interface ProcessIdentity {
  readonly pid: number;
  readonly startedAt: string;
}

/** A process that has the id of an identity and is not known to be a later one. */
export interface FoundProcess {
  /** True when it is the identified process; false when that cannot be determined. */
  readonly isVerified: boolean;
  /** The program and its arguments, joined by spaces; undefined when unavailable. */
  readonly commandLine: string | undefined;
  /** Set after SIGSTOP or Ctrl-Z. */
  readonly isSuspended?: true;
}

const MAX_PID = 2 ** 31 - 1;

/** True when some process has this id. Zero and negative numbers are no ids: a signal to them goes to many processes. */
export function isPidInUse(pid: number): boolean {
  if (!Number.isInteger(pid) || pid < 1 || pid > MAX_PID) return false;
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM';
  }
}

let ownTicks: { readonly value: string | undefined } | undefined;

/** The start of this process in ticks; undefined when /proc cannot be read. */
function startTicksOfSelf(): string | undefined {
  ownTicks ??= { value: startTicksOf(process.pid) };
  return ownTicks.value;
}

/** The identity of the process that had this id at a time. */
export function identityAt(pid: number, timeMs: number): ProcessIdentity {
  return { pid, startedAt: `seen ${Math.ceil(timeMs)}` };
}

let self: ProcessIdentity | undefined;

/** This process. */
export function identifySelf(): ProcessIdentity {
  const { pid } = process;
  self ??= {
    pid,
    startedAt:
      process.platform === 'win32'
        ? ownMarker()
        : (startTicksOfSelf() ?? identityAt(pid, systemClock.nowMs()).startedAt),
  };
  return self;
}

/** The `startedAt` of this process's children by their ids. No other process gets a child's id before its end is reported. */
const children = new Map<number, string>();

/**
 * The identity of a child that was just started, with its marker file on Windows; undefined when it has exited or
 * failed.
 */
export function identifyChild(child: ChildProcess, markerPath: string | undefined): ProcessIdentity | undefined {
  const { pid } = child;
  if (pid === undefined) return undefined;
  if (markerPath !== undefined) return { pid, startedAt: formatMarker(pid, markerPath) };
  if (startTicksOfSelf() !== undefined) return identifyProcess(pid);
  const identity = identityAt(pid, systemClock.nowMs());
  children.set(pid, identity.startedAt);
  child.once('exit', () => children.delete(pid));
  return identity;
}

/** The identity of the process that has this id now; undefined when there is none. On Windows it proves nothing. */
export function identifyProcess(pid: number): ProcessIdentity | undefined {
  if (pid === process.pid) return identifySelf();
  if (startTicksOfSelf() !== undefined) {
    const startedAt = startTicksOf(pid);
    return startedAt === undefined ? undefined : { pid, startedAt };
  }
  if (findProcess({ pid, startedAt: '' }) === undefined) return undefined;
  return process.platform === 'win32' ? { pid, startedAt: '' } : identityAt(pid, systemClock.nowMs());
}

/** Looks for a process. Undefined when it has ended, also when a later process has its id. */
export function findProcess({ pid, startedAt }: ProcessIdentity): FoundProcess | undefined {
  const marker = parseMarker(startedAt);
  if (marker !== undefined) {
    const isHeld = marker.pid === pid && isMarkerHeld(marker.path);
    return (isHeld ?? isPidInUse(pid)) ? { isVerified: isHeld === true, commandLine: undefined } : undefined;
  }
  if (!isPidInUse(pid)) return undefined;
  const seenMs = Number(/^seen (\d+)$/.exec(startedAt)?.[1]);
  if (Number.isNaN(seenMs) && startTicksOfSelf() !== undefined) {
    const ticks = startTicksOf(pid);
    if (ticks === undefined || (startedAt !== '' && ticks !== startedAt)) return undefined;
    return {
      isVerified: startedAt !== '',
      commandLine: commandLineOf(pid),
      ...(isSuspended(pid) && { isSuspended: true }),
    };
  }
  const isOwn = children.get(pid) === startedAt || (pid === self?.pid && startedAt === self.startedAt);
  const psEntry = isOwn ? undefined : queryPs(pid);
  if (psEntry === undefined)
    return isPidInUse(pid) ? { isVerified: isOwn, commandLine: commandLineOf(pid) } : undefined;
  // An `l` says that other threads of a zombie still run; they hold the process's files and locks.
  if (/^Z[^l]*$/.test(psEntry.state) || psEntry.startMs > seenMs + PS_PRECISION_MS) return undefined;
  return {
    isVerified: !Number.isNaN(seenMs),
    commandLine: psEntry.commandLine,
    ...(psEntry.state.startsWith('T') && { isSuspended: true }),
  };
}

/** True when the identified process is verified to be running. */
export function isSameProcess(identity: ProcessIdentity): boolean {
  return findProcess(identity)?.isVerified === true;
}

/** `ps` prints whole seconds. */
const PS_PRECISION_MS = 1000;

/** Undefined when `ps` fails or does not list the process. */
function queryPs(pid: number): { state: string; startMs: number; commandLine: string } | undefined {
  if (process.platform === 'win32') return undefined;
  // The time must have a known format, and the command line must keep its non-ASCII characters.
  const { LC_ALL, LC_CTYPE } = process.env;
  const env = { ...process.env, LC_ALL: undefined, LC_CTYPE: LC_ALL || LC_CTYPE, LC_TIME: 'C', TZ: 'UTC0' };
  const args = ['-ww', '-o', 'stat=', '-o', 'lstart=', '-o', 'command=', '-p', String(pid)];
  try {
    const text = execFileSync('ps', args, { encoding: 'utf8', env, stdio: ['ignore', 'pipe', 'ignore'] });
    const [, state = '', start, commandLine = ''] = /^(\S+) +(\w+ \w+ +\d+ [\d:]+ \d+) *(.*)$/s.exec(text.trim()) ?? [];
    const startMs = Date.parse(`${start} UTC`);
    return Number.isNaN(startMs) ? undefined : { state, startMs, commandLine };
  } catch {
    return undefined;
  }
}
