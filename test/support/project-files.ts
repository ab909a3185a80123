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
  const filesIn = (directory: string): string[] =>
    readdirSync(join(repository, directory), { withFileTypes: true }).flatMap((entry) => {
      const path = directory + entry.name + (entry.isDirectory() ? '/' : '');
      if (ignored.ignores(path)) return [];
      if (entry.isDirectory()) return filesIn(path);
      return entry.isFile() ? path : [];
    });
  return filesIn('').sort();
}
