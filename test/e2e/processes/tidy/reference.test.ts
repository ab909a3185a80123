/** Goal: the command reference is what the declarations generate today. `npm run reference` updates it. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { REFERENCE_DIRECTORY } from '../../../../scripts/reference/pages.ts';
import { repository, run } from '../../../support/processes.ts';

const directory = join(repository, REFERENCE_DIRECTORY);
let pages: Map<string, string>;
beforeAll(async () => {
  const args = ['scripts/run-ts.mjs', 'test/e2e/processes/tidy/print-reference.ts'];
  const { code, stdout, stderr } = await run(process.execPath, args, { timeoutMs: 590_000 });
  expect(code, stderr).toBe(0);
  pages = new Map(JSON.parse(stdout));
}, 600_000);

test('no page is stale, missing or left over', () => {
  const stored = readdirSync(directory).map((file) => [file, readFileSync(join(directory, file), 'utf8')]);
  expect(Object.fromEntries(stored)).toEqual(Object.fromEntries(pages));
});

test('each command with a JSON result lists its fields', () => {
  const withoutFields = [...pages].filter(([, text]) => text.includes('It prints text in every format'));
  // Releases have printed text for `--output json` here.
  expect(withoutFields.map(([file]) => file).sort()).toEqual([
    'ottla-cluster-logs.md',
    'ottla-compose-exec.md',
    'ottla-compose-logs.md',
    'ottla-compose-port.md',
  ]);
  expect(pages.get('ottla-ps.md')).toContain('| `.[].pid` | number, null |');
});
