import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repository } from '../support/processes.ts';

/** Returns the rows of the first table with this head after `heading`, as lists of cells. */
export function tableOf(document: string, head: string, heading = ''): string[][] {
  const text = readFileSync(join(repository, 'docs', document), 'utf8');
  if (!text.includes(heading)) throw new Error(`${document} has no heading "${heading}"`);
  const lines = text.slice(text.indexOf(heading)).split(/\r?\n/);
  const at = lines.indexOf(head);
  if (at < 0) throw new Error(`${document} has no table with the head "${head}"`);
  const end = lines.findIndex((line, i) => i > at && !line.startsWith('|'));
  return lines.slice(at + 2, end).map((line) =>
    line
      .split('|')
      .slice(1, -1)
      .map((cell) => cell.trim()),
  );
}
