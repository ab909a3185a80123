/** Goal: every command of the package starts under Kafka's name, with and without `.sh`, and as `ottla <name>`. */

import { readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { IS_FULL_RUN } from '../../../support/full-run.ts';
import { createTempDir, ottla, removeTempDir, repository, run } from '../../../support/processes.ts';
import { IS_WINDOWS } from '../../../support/system.ts';

const manifest = JSON.parse(readFileSync(join(repository, 'package.json'), 'utf8')) as { bin: Record<string, string> };

// Windows cannot run a script by its first line.
test
  .skipIf(IS_WINDOWS)
  .each(['kafka-topics', 'kafka-topics.sh', 'kafka-topic.sh', 'kafka-console-consumer.sh', 'kafka-configs'])(
  'bin/%s is executable',
  async (name) => {
    const { stdout, code } = await run(join(repository, 'bin', name), ['--version']);
    expect(stdout).toBe('4.4.0\n');
    expect(code).toBe(0);
  },
);

test('ottla accepts the short name of a tool, and names an unknown command', async () => {
  expect((await ottla('ottla', ['topics', '--version'])).stdout).toBe('4.4.0\n');
  expect((await ottla('ottla', ['kafka-topics.sh', '--version'])).stdout).toBe('4.4.0\n');
  const { stderr, code } = await ottla('ottla', ['topcis']);
  expect(stderr).toContain('"topcis"');
  expect(code).toBe(1);
});

test('every bin of the package is built', () => {
  for (const path of Object.values(manifest.bin))
    expect(readFileSync(join(repository, path), 'utf8')).toMatch(/^#!.*node/);
});

test.skipIf(IS_WINDOWS)(
  'sh and bash run the scripts through a link, as an install has it',
  async () => {
    const cwd = createTempDir();
    onTestFinished(() => removeTempDir(cwd));
    const all = Object.keys(manifest.bin).filter((name) => /\.sh$|^ottla$|^kafka-topics$/.test(name));
    // A shell reads only the first two lines, so a few scripts can stand for all.
    const heads = all.map((name) =>
      readFileSync(join(repository, 'bin', name), 'utf8')
        .split('\n', 2)
        .join(),
    );
    expect(new Set(heads).size).toBe(1);
    const names = all.filter((name) => IS_FULL_RUN || /^ottla$|-topics?\b|-server-start/.test(name));
    for (const [i, name] of names.entries()) {
      symlinkSync(join(repository, 'bin', name), join(cwd, name));
      const byShell = await run(i % 2 === 0 ? 'sh' : 'bash', [name, '--help'], { cwd });
      expect(byShell.stdout + byShell.stderr, name).toMatch(
        /^(?:usage|option|examples|invalid number of arguments)\b/im,
      );
    }
    expect((await run('sh', ['ottla', 'a  $b *'], { cwd })).stderr).toContain('"a  $b *"');
  },
  120_000,
);
