import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repository } from './processes.ts';

export interface CodeBlock {
  /** Empty for an indented block, or a fence without a language. */
  readonly language: string;
  readonly code: string;
}

const BLOCK =
  /^ *(?<fence>`{3,}|~{3,}) *(?<language>\S*).*\n(?<code>[\s\S]*?)^ *\k<fence>$|(?<=\n\n)(?:(?: {4}|\t)(?! *```).*\n)+/gm;

/** @param page a path in `docs` */
export function readPage(page: string): string {
  return readFileSync(join(repository, 'docs', page), 'utf8');
}

/** The fenced and the indented blocks of Markdown. A blank line ends an indented one. */
export function blocksIn(markdown: string): CodeBlock[] {
  return Array.from(markdown.matchAll(BLOCK), ({ 0: whole, groups }) => ({
    language: groups?.['language'] ?? '',
    code: groups?.['code'] ?? whole.replaceAll(/^ {4}/gm, ''),
  }));
}

/** The fenced code blocks of one language on a page in `docs`, from a heading on. */
export function codeBlocks(page: string, language: string, heading = ''): string[] {
  const text = readPage(page);
  if (!text.includes(heading)) throw new Error(`${page} has no heading "${heading}"`);
  return blocksIn(text.slice(text.indexOf(heading))).flatMap((block) =>
    block.language === language ? block.code : [],
  );
}

/** A block that is a whole file begins with its path in a comment. */
export function fileNameOf(code: string): string | undefined {
  return /^(?:#|\/\/) (\S+)\n/.exec(code)?.[1];
}
