/**
 * Fills the generated regions of the hand-written pages. A page marks a region with the line `<!-- generated: NAME -->` and ends it with
 * the line `<!-- end -->`.
 */

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { BROKER_REGIONS } from './broker.ts';
import { DOCTOR_REGIONS } from './doctor.ts';
import { HTTP_REGIONS } from './http.ts';
import { LIBRARY_REGIONS } from './library.ts';
import { OLD_SPELLING_REGIONS } from './old-spellings.ts';
import { SCRIPT_REGIONS } from './scripts.ts';
import { VARIABLE_REGIONS } from './variables.ts';

/** The Markdown of each region, by its name. */
const REGIONS: Readonly<Record<string, (root: string) => string>> = {
  ...BROKER_REGIONS,
  ...DOCTOR_REGIONS,
  ...HTTP_REGIONS,
  ...LIBRARY_REGIONS,
  ...OLD_SPELLING_REGIONS,
  ...SCRIPT_REGIONS,
  ...VARIABLE_REGIONS,
};

const DIRECTORY = 'docs/reference';
const REGION = /^(<!-- generated: ([\w-]+) -->)\n.*?^(<!-- end -->)$/gms;

/** The current text of each page, by its path from the root. Throws for an unknown region, and for one that no page shows. */
export function pagesWithRegions(root: string): Map<string, string> {
  const unused = new Set(Object.keys(REGIONS));
  const pages = new Map<string, string>();
  for (const file of readdirSync(join(root, DIRECTORY)).filter((name) => name.endsWith('.md'))) {
    const path = `${DIRECTORY}/${file}`;
    const text = readFileSync(join(root, path), 'utf8').replace(REGION, (_, start, name, end) => {
      const generate = REGIONS[name];
      if (generate === undefined) throw new Error(`${path} has the unknown region "${name}"`);
      unused.delete(name);
      return `${start}\n\n${generate(root)}\n\n${end}`;
    });
    pages.set(path, text);
  }
  if (unused.size > 0) throw new Error(`no page in ${DIRECTORY} has these regions: ${[...unused].join(', ')}`);
  return pages;
}
