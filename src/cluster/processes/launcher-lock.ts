import { createHash } from 'node:crypto';
import { linkSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Clock, sleep } from '../../base/clock.ts';
import { parseObject } from '../../base/json-object.ts';
import { identifySelf, isSameProcess } from '../../base/system/processes/process-identity.ts';
import { ClusterError } from '../layout.ts';

const POLL_MS = 20;

/**
 * Runs `act` while no other launcher starts a cluster in the same folder; waits until the lock is free. The lock file lies
 * outside the folder, because the folder may be removed meanwhile. The lock of a killed launcher is ignored. Throws
 * ClusterError when `isCancelled` returns true while it waits.
 */
export async function withLauncherLock<T>(
  directory: string,
  clock: Clock,
  isCancelled: () => boolean,
  act: () => Promise<T>,
): Promise<T> {
  const name = createHash('sha256').update(directory).digest('hex').slice(0, 16);
  const path = join(tmpdir(), `ottla-cluster-${name}.lock`);
  while (!tryLock(path)) {
    if (isCancelled()) throw new ClusterError('interrupted');
    await sleep(clock, POLL_MS);
  }
  try {
    return await act();
  } finally {
    rmSync(path, { force: true });
  }
}

// The lock file is written under another name and then linked, so that nobody reads a lock without its owner.
function tryLock(path: string): boolean {
  const own = `${path}.${process.pid}`;
  writeFileSync(own, JSON.stringify(identifySelf()));
  try {
    linkSync(own, path);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    if (!isHeld(path)) rmSync(path, { force: true });
    return false;
  } finally {
    rmSync(own, { force: true });
  }
}

function isHeld(path: string): boolean {
  try {
    const { pid, startedAt } = parseObject(readFileSync(path, 'utf8')) ?? {};
    return typeof pid === 'number' && typeof startedAt === 'string' && isSameProcess({ pid, startedAt });
  } catch {
    // The lock was released just now. The next attempt finds out.
    return false;
  }
}
