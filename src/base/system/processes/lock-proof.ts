import { readFileSync } from 'node:fs';
import { FileInUseError, lockFileAsItIs } from '../files/file-lock.ts';

/**
 * True when a lock file is locked now and names this process as its holder. Each holder writes its own id into the file, and
 * the system ends a lock with its holder. So this proves a process where neither its start nor its command line is known.
 */
export function holdsLock(pid: number, path: string): boolean {
  try {
    if ((JSON.parse(readFileSync(path, 'utf8')) as { pid?: unknown }).pid !== pid) return false;
    lockFileAsItIs(path).release();
    return false;
  } catch (error) {
    return error instanceof FileInUseError;
  }
}
