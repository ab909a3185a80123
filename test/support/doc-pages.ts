import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repository } from './processes.ts';

/** The fenced code blocks of one language on a page in `docs`, from a heading on. */
export function codeBlocks(page: string, language: string, heading = ''): string[] {
  const text = readFileSync(join(repository, 'docs', page), 'utf8');
  if (!text.includes(heading)) throw new Error(`${page} has no heading "${heading}"`);
  const blocks = text.slice(text.indexOf(heading)).matchAll(/^```(\w+)\n(.*?)^```$/gms);
  return [...blocks].flatMap(([, name, code = '']) => (name === language ? code : []));
}
