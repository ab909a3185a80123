/** Goal: each guide starts with an example that CI runs, and its `console` blocks print what the page shows. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { blocksIn, fileNameOf, readPage } from '../../../support/doc-pages.ts';
import { HAS_PTY, repository } from '../../../support/processes.ts';
import { playPage, stepsOf } from './console-session.ts';

/** The guides whose examples need another language; see support/guide-examples.ts. */
const TESTED_ELSEWHERE = new Set(['guides/java.md', 'guides/python.md']);
const GUIDES = readdirSync(join(repository, 'docs/guides')).map((name) => `guides/${name}`);

test.each(GUIDES)('%s has a tested example before its first section', (guide) => {
  const [introduction = ''] = readPage(guide).split(/^## /m);
  if (TESTED_ELSEWHERE.has(guide)) {
    expect(blocksIn(introduction).flatMap(({ code }) => fileNameOf(code) ?? [])).not.toEqual([]);
  } else {
    expect(introduction).toContain('```console\n$ ');
    expect(stepsOf(guide).flatMap(({ shown }) => shown)).not.toEqual([]);
  }
});

test.skipIf(!HAS_PTY).each(GUIDES.filter((guide) => !TESTED_ELSEWHERE.has(guide)))(
  '%s prints what it shows',
  { timeout: 120_000 },
  (guide) => playPage(guide),
);
