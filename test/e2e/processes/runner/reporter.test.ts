/** Goal: a run of tests prints its progress, and for each failed file the command that repeats it with the same seeds. */
import { symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { createTempDir, removeTempDir, repository, run } from '../../../support/processes.ts';

const FAILING = {
  twice: "for (const name of ['first', 'second']) test(name, () => { throw new Error('cause\\ndetails'); });",
  unloadable: "throw new Error('cause');",
  hook: "describe('suite', () => { afterAll(() => { throw new Error('cause'); }); test('passes', () => {}); });",
};

test('20 files give 10 lines of progress, and each failed one is named once', async () => {
  const cwd = createTempDir();
  onTestFinished(() => removeTempDir(cwd));
  symlinkSync(join(repository, 'node_modules'), join(cwd, 'node_modules'), 'junction');
  const reporters = [join(repository, 'test/runner/reporter.ts')];
  const config = {
    reporters,
    globals: true,
    isolate: false,
    fileParallelism: false,
    cache: false,
    testTimeout: 0,
    hookTimeout: 0,
  };
  writeFileSync(join(cwd, 'vitest.config.mjs'), `export default ${JSON.stringify({ test: config })}`);
  for (const [name, code] of Object.entries(FAILING)) writeFileSync(join(cwd, `${name}.test.js`), code);
  for (let i = Object.keys(FAILING).length; i < 20; i++)
    writeFileSync(join(cwd, `passing-${i}.test.js`), "test('passes', () => {});");

  const inherited = Object.keys(process.env).filter((name) => name.startsWith('OTTLA_'));
  const env = {
    ...Object.fromEntries(inherited.map((name) => [name, undefined])),
    OTTLA_ACCOUNT_SEEDS: '46,1',
    OTTLA_FRESH_SEED: '7',
    OTTLA_FULL: '1',
    OTTLA_PASSWORD: 'secret',
    NO_COLOR: '1',
  };
  const args = [join(repository, 'node_modules/vitest/vitest.mjs'), 'run'];
  const { code, stdout, stderr } = await run(process.execPath, args, { cwd, env, timeoutMs: 170_000 });

  const failures = Array.from(
    stdout.matchAll(/^FAILED: (.*)\nTo repeat it: (.*) npx vitest run (.*)$/gm),
    ([, cause, variables, file]) => [cause, variables?.split(' ').sort(), file],
  );
  const variables = ['OTTLA_ACCOUNT_SEEDS=46,1', 'OTTLA_FRESH_SEED=7', 'OTTLA_FULL=1'];
  expect.soft(failures.sort(), stdout + stderr).toEqual([
    ['hook.test.js > outside its tests', variables, 'hook.test.js'],
    ['twice.test.js > first: cause', variables, 'twice.test.js'],
    ['unloadable.test.js > outside its tests', variables, 'unloadable.test.js'],
  ]);
  expect(stdout.match(/^\d+(?= of 20 files)/gm)?.map(Number)).toEqual([2, 4, 6, 8, 10, 12, 14, 16, 18, 20]);
  expect(stdout).toContain('Running 20 test files\n');
  expect(stdout).toContain(`20 of 20 files, ${failures.length} failed\n`);
  expect(stdout).not.toContain('passing-');
  expect(code).toBe(1);
});
