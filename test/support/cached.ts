import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { removeFolder, repository } from './processes.ts';

const cache = join(repository, 'node_modules', '.cache');

/** Returns a folder in node_modules/.cache that `fill` has filled for these files. Test files that run at the same time share it. */
export async function cached(
  name: string,
  paths: readonly string[],
  fill: (folder: string) => Promise<void>,
): Promise<string> {
  const digest = createHash('sha256');
  for (const path of paths) digest.update(path).update(readFileSync(join(repository, path)));
  const folder = join(cache, name, digest.digest('hex').slice(0, 16));
  if (existsSync(folder)) return folder;
  mkdirSync(dirname(folder), { recursive: true });
  const unfinished = mkdtempSync(`${folder}-`);
  try {
    await fill(unfinished);
    renameSync(unfinished, folder);
  } catch (error) {
    removeFolder(unfinished);
    // Another test file may have been faster.
    if (!existsSync(folder)) throw error;
  }
  return folder;
}
