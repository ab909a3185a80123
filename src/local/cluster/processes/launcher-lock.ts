import { createHash } from 'node:crypto';
import { linkSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Clock, sleep } from '../../../common/base/clock.ts';
import { parseObject } from '../../../common/base/json-object.ts';
import { removeRuntimeFile, writeRuntimeState } from '../../../common/base/system/files/runtime-directory.ts';
import { identifySelf, isSameProcess } from '../../../common/base/system/processes/process-identity.ts';
import { ClusterError } from '../layout.ts';

const POLL_MS = 20;

/**
 * Waits until no other launcher is starting a cluster or a broker in the same directory, and returns the function that
 * releases the lock. The lock file is outside the directory, which may be removed meanwhile. The lock of a killed
 * launcher is ignored. Throws ClusterError when `isCancelled` returns true while it waits.
 */
export async function acquireLauncherLock(
  directory: string,
  clock: Clock,
  isCancelled: () => boolean,
): Promise<() => void> {
  const name = createHash('sha256').update(directory).digest('hex').slice(0, 16);
  let path = '';
  const lockIn = (runtimeDirectory: string): boolean => {
    path = join(runtimeDirectory, `${name}.lock`);
    return tryLock(path);
  };
  while (!writeRuntimeState(process.env, lockIn)) {
    if (isCancelled()) throw new ClusterError('interrupted');
    await sleep(clock, POLL_MS);
  }
  let isHeld = true;
  return () => {
    if (isHeld) removeRuntimeFile(path);
    isHeld = false;
  };
}

/** Runs `action` with the lock of {@link acquireLauncherLock}. */
export async function withLauncherLock<T>(
  directory: string,
  clock: Clock,
  isCancelled: () => boolean,
  action: () => Promise<T>,
): Promise<T> {
  const release = await acquireLauncherLock(directory, clock, isCancelled);
  return action().finally(release);
}

// The lock file is written under another name and then linked, so that nobody reads a lock without its owner.
function tryLock(path: string): boolean {
  const tempPath = `${path}.${process.pid}`;
  writeFileSync(tempPath, JSON.stringify(identifySelf()));
  try {
    linkSync(tempPath, path);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    if (isStale(path)) rmSync(path, { force: true });
    return false;
  } finally {
    rmSync(tempPath, { force: true });
  }
}

function isStale(path: string): boolean {
  try {
    const text = readFileSync(path, 'utf8');
    const { pid, startedAt } = parseObject(text) ?? {};
    if (typeof pid === 'number' && typeof startedAt === 'string' && isSameProcess({ pid, startedAt })) return false;
    // The owner may have exited normally meanwhile, and the file is then the lock of the next launcher.
    return readFileSync(path, 'utf8') === text;
  } catch (error) {
    // The lock was released just now, or it is another user's. The next attempt finds out.
    return (error as NodeJS.ErrnoException).code !== 'ENOENT';
  }
}
