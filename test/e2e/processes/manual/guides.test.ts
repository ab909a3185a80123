/** Goal: each guide starts with an example that CI runs, and its `console` blocks print what the page shows. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { HAS_PTY, repository } from '../../../support/processes.ts';
import { playPage, stepsOf } from './console-session.ts';

const read = (path: string): string => readFileSync(join(repository, path), 'utf8');

/** The guides whose examples need another language, with the tests that run them. */
const TESTED_ELSEWHERE = new Map([
  ['guides/java.md', 'test/e2e/interop/packages/java.test.ts'],
  ['guides/python.md', 'test/e2e/interop/packages/pytest.test.ts'],
]);
const GUIDES = readdirSync(join(repository, 'docs/guides')).map((name) => `guides/${name}`);

test.each(GUIDES)('%s has a tested example before its first section', (guide) => {
  const [introduction] = read(`docs/${guide}`).split(/^## /m);
  const otherTest = TESTED_ELSEWHERE.get(guide);
  if (otherTest === undefined) {
    expect(introduction).toContain('```console\n$ ');
    expect(stepsOf(guide).flatMap(({ shown }) => shown)).not.toEqual([]);
  } else {
    expect(introduction).toMatch(/^```(?:java|python)$/m);
    expect(read(otherTest)).toContain(`'docs/${guide}'`);
  }
});

test.skipIf(!HAS_PTY).each(GUIDES.filter((guide) => !TESTED_ELSEWHERE.has(guide)))(
  '%s prints what it shows',
  { timeout: 120_000 },
  (guide) => playPage(guide),
);
