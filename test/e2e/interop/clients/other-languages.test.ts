/** Goal: the Go recipe of docs/guides/other-languages.md passes under `ottla exec` as it stands there, and fails when the record is another. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { codeBlocks } from '../../../support/doc-pages.ts';
import { createTempDir, isMissing, ottla, removeTempDir } from '../../../support/processes.ts';

const TIMEOUT_MS = 600_000;

test.skipIf(isMissing('go'))(
  'the Go recipe works, also a second time on the same broker',
  { timeout: TIMEOUT_MS },
  async () => {
    const folder = createTempDir();
    onTestFinished(() => removeTempDir(folder));
    const [recipe = ''] = codeBlocks('guides/other-languages.md', 'go');
    const wrong = recipe
      .slice(recipe.indexOf('func Test'))
      .replace('TestOrderArrives', 'TestCoffee')
      .replace('["tea"]', '["coffee"]');
    writeFileSync(join(folder, 'go.mod'), 'module orders\n\ngo 1.19\n');
    writeFileSync(join(folder, 'orders_test.go'), recipe + wrong);
    const command = ['exec', '--', 'go', 'test', '-v', '-vet=off', '-count=2', './...'];
    const { stdout, stderr } = await ottla('ottla', command, { cwd: folder, timeoutMs: TIMEOUT_MS });
    const round = ['--- PASS: TestOrderArrives', '--- FAIL: TestCoffee'];
    expect(stdout.match(/^--- \w+: \w+/gm), stdout + stderr).toEqual([...round, ...round]);
    expect(stdout).toContain('unexpected records');
  },
);
