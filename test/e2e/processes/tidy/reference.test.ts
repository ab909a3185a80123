/** Goal: the command reference is what the declarations generate today. `npm run reference` updates it. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { REFERENCE_DIRECTORY, referencePages } from '../../../../scripts/reference/pages.ts';
import { repository } from '../../../support/processes.ts';
import { TestIo } from '../../../support/tool-io.ts';

const directory = join(repository, REFERENCE_DIRECTORY);
let pages: Map<string, string>;
beforeAll(async () => {
  pages = await referencePages(repository, new TestIo());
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
