/**
 * Stops, kills and suspends processes. The caller must have verified the process identity.
 * On Windows every signal kills a process at once. A graceful stop is requested there with a file beside the process's
 * marker file.
 */
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { type Clock, systemClock, type Timer } from '../../clock.ts';
import { findProcess, identifySelf, isPidInUse, type ProcessIdentity } from './process-identity.ts';
import { parseMarker } from './process-marker.ts';

const POLL_MS = 250;
const KILL_WAIT_MS = 2000;

/** False on Windows, which has no way for Node to freeze a process. */
export const CAN_PAUSE = process.platform !== 'win32';

/** Sends a signal. A process that has ended is no error. */
function send({ pid }: ProcessIdentity, signal: NodeJS.Signals): void {
  try {
    if (isPidInUse(pid)) process.kill(pid, signal);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}

function stopFileOf({ startedAt }: ProcessIdentity): string | undefined {
  const marker = parseMarker(startedAt);
  return marker === undefined ? undefined : `${marker.path}.stop`;
}

/** Requests a clean shutdown. On Windows a broker without a marker file is killed instead. */
export function requestStop(identity: ProcessIdentity): void {
  const path = stopFileOf(identity);
  if (path === undefined) send(identity, 'SIGTERM');
  else writeFileSync(path, '');
}

/** Ends a process at once, like a crash. */
export function killProcess(identity: ProcessIdentity): void {
  send(identity, 'SIGKILL');
  const path = stopFileOf(identity);
  if (path !== undefined) rmSync(path, { force: true });
}

/** Blocks until the directories of a killed process can be removed. Only Windows keeps them while the process ends. */
export function blockUntilReleased(identity: ProcessIdentity): void {
  if (process.platform !== 'win32') return;
  const deadlineMs = systemClock.monotonicMs() + KILL_WAIT_MS;
  const waitBuffer = new Int32Array(new SharedArrayBuffer(4));
  do Atomics.wait(waitBuffer, 0, 0, 20);
  while (findProcess(identity) !== undefined && systemClock.monotonicMs() < deadlineMs);
}

/** Freezes a process; see {@link CAN_PAUSE}. */
export function pauseProcess(identity: ProcessIdentity): void {
  send(identity, 'SIGSTOP');
}

/** Lets a frozen process continue. */
export function resumeProcess(identity: ProcessIdentity): void {
  send(identity, 'SIGCONT');
}

/** Gives this process a signal. Its handlers run on Windows, too; without a handler the process ends. */
export function signalSelf(signal: 'SIGINT' | 'SIGTERM'): void {
  if (process.platform !== 'win32' || !process.emit(signal, signal)) process.kill(process.pid, signal);
}

/**
 * On Windows, turns the stop file of {@link requestStop} into SIGTERM for this process. Returns the function that stops
 * polling.
 */
export function acceptStopRequests(clock: Clock): () => void {
  const path = stopFileOf(identifySelf());
  if (path === undefined) return () => {};
  let timer: Timer;
  const poll = (): void => {
    if (existsSync(path)) signalSelf('SIGTERM');
    else timer = clock.schedule(POLL_MS, poll, true);
  };
  timer = clock.schedule(POLL_MS, poll, true);
  return () => {
    timer.cancel();
    rmSync(path, { force: true });
  };
}

/**
 * Gives this process SIGTERM when its parent process has ended. The parent is polled, because no system reports its end, and
 * a parent that gets `kill -9` cannot report it either.
 */
export function stopWithParent(clock: Clock): void {
  const parent = process.ppid;
  const poll = (): void => {
    // An orphaned process gets another parent, except on Windows, where the old parent's id stays.
    const hasEnded = process.ppid !== parent || (parent > 0 && !isPidInUse(parent));
    if (hasEnded) signalSelf('SIGTERM');
    else clock.schedule(POLL_MS, poll, true);
  };
  clock.schedule(0, poll, true);
}
