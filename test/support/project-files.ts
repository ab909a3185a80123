import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import ignore from 'ignore';
import { repository } from './processes.ts';

/**
 * The files of the project, with `/` in their paths and without those that builds and tests write. It needs no git, so it also
 * works in a download.
 */
export function projectFiles(): string[] {
  const ignored = ignore().add(['.git', readFileSync(join(repository, '.gitignore'), 'utf8')].join('\n'));
  const below = (folder: string): string[] =>
    readdirSync(join(repository, folder), { withFileTypes: true }).flatMap((entry) => {
      const path = folder + entry.name + (entry.isDirectory() ? '/' : '');
      if (ignored.ignores(path)) return [];
      if (entry.isDirectory()) return below(path);
      return entry.isFile() ? path : [];
    });
  return below('').sort();
}
