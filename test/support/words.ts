import { realpathSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { repository } from './processes.ts';

/** The directories whose paths the developer has chosen. */
const ROOTS = [realpathSync.native(tmpdir()), tmpdir(), repository];
const WORD_END = new RegExp(`${ROOTS.map((path) => path.replace(/[^\w ]/g, '\\$&')).join('|')}| `, 'g');

/** Splits a command line at spaces, without quoting. Those in the path of the temporary directory or the clone do not count. */
export function wordsOf(line: string): string[] {
  const ends = [...line.matchAll(WORD_END)].filter(([text]) => text === ' ').map(({ index }) => index);
  return [-1, ...ends].map((previous, i) => line.slice(previous + 1, ends[i]));
}
