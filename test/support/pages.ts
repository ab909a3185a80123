import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repository } from './processes.ts';

/** The fenced code blocks of one language on a page in `docs`. */
export function codeBlocks(page: string, language: string): string[] {
  const blocks = readFileSync(join(repository, 'docs', page), 'utf8').matchAll(/^```(\w+)\n(.*?)^```$/gms);
  return [...blocks].flatMap(([, name, code = '']) => (name === language ? code : []));
}
