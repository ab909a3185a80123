import { readFileSync } from 'node:fs';
import { FileInUseError, lockExistingFile } from '../files/file-lock.ts';

/**
 * True when a lock file is currently locked and names this process as its holder. Each holder writes its pid into the
 * file, and the OS releases a lock when its holder exits. So this identifies a process when neither its start time nor
 * its command line is known.
 */
export function holdsLock(pid: number, path: string): boolean {
  try {
    if ((JSON.parse(readFileSync(path, 'utf8')) as { pid?: unknown }).pid !== pid) return false;
    lockExistingFile(path).release();
    return false;
  } catch (error) {
    return error instanceof FileInUseError;
  }
}
