import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { FileInUseError, type FileLock, lockFile } from '../../src/common/base/system/files/file-lock.ts';
import { removeTempDir, repository } from './processes.ts';
import { NEVER_MS, until } from './wait.ts';

const cache = join(repository, 'node_modules', '.cache');

function tryToLock(path: string): FileLock | undefined {
  try {
    return lockFile(path);
  } catch (error) {
    if (error instanceof FileInUseError) return undefined;
    throw error;
  }
}

/**
 * Returns a directory in node_modules/.cache, keyed by the contents of `paths` and populated by `fill`. One test file
 * fills it while the others wait.
 */
export async function cached(
  name: string,
  paths: readonly string[],
  fill: (directory: string) => Promise<void>,
): Promise<string> {
  const digest = createHash('sha256');
  for (const path of paths) digest.update(path).update(readFileSync(join(repository, path)));
  const directory = join(cache, name, digest.digest('hex').slice(0, 16));
  if (existsSync(directory)) return directory;
  mkdirSync(dirname(directory), { recursive: true });
  const lock = await until(`nobody else fills ${directory}`, () => tryToLock(`${directory}.lock`), NEVER_MS);
  const stagingDir = mkdtempSync(`${directory}-`);
  try {
    if (existsSync(directory)) return directory;
    await fill(stagingDir);
    renameSync(stagingDir, directory);
  } finally {
    removeTempDir(stagingDir);
    lock.release();
  }
  return directory;
}
