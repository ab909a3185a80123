/** Goal: tests never run earlier code, the source is compiled only when it has changed, and stack traces point to it. */
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { compileSources } from '../../../runner/compiled-sources.ts';
import { buildPackage } from '../../../runner/refresh.ts';
import { BackgroundProcess, createTempDir, removeTempDir, repository, run } from '../../../support/processes.ts';
import { until } from '../../../support/wait.ts';

/** A project with two files of source, and a build that copies one of them. */
function smallProject() {
  const root = createTempDir();
  onTestFinished(() => removeTempDir(root));
  const write = (path: string, text: string): void => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  };
  write('package.json', '{ "type": "module" }');
  write('tsconfig.json', '{}');
  write('scripts/build.mjs', "import { cpSync } from 'node:fs'; cpSync('src/a/word.ts', 'dist/word.ts');");
  write('src/index.ts', "export { word } from './a/word.ts';");
  write('src/a/word.ts', "export const word = (): string => 'old';");
  return { root, write, compiled: join(root, 'node_modules/.cache/ottla-src/a/word.mjs') };
}

test('only a changed file is compiled again, even when its size and its time stay the same', async () => {
  const { root, write, compiled } = smallProject();
  utimesSync(join(root, 'src/a/word.ts'), 1, 1);
  expect([await compileSources(root), await compileSources(root)]).toEqual([2, 0]);
  write('src/a/word.ts', "export const word = (): string => 'new';");
  utimesSync(join(root, 'src/a/word.ts'), 1, 1);
  expect(await compileSources(root)).toBe(1);
  expect(readFileSync(compiled, 'utf8')).toContain('"new"');
  write('tsconfig.json', '{ "compilerOptions": {} }');
  expect(await compileSources(root)).toBe(2);
});

test('a file that is gone or does not compile leaves no code behind', async () => {
  const { root, write, compiled } = smallProject();
  await compileSources(root);
  write('src/a/word.ts', 'export const = ;');
  await expect(compileSources(root)).rejects.toThrow('src/a/word.ts:1');
  expect(existsSync(compiled)).toBe(false);
  write('src/a/word.ts', 'export {};');
  await compileSources(root);
  rmSync(join(root, 'src/a/word.ts'));
  await compileSources(root);
  expect(existsSync(compiled)).toBe(false);
});

test('the package is built again only when a source or a result has changed', () => {
  const { root, write } = smallProject();
  expect([buildPackage(root), buildPackage(root)]).toEqual([true, false]);
  for (const path of ['src/a/word.ts', 'src/page.css', 'package.json', 'dist/word.ts']) {
    write(path, JSON.stringify({ path }));
    expect([buildPackage(root), buildPackage(root)], path).toEqual([true, false]);
  }
});

const VITEST = join(repository, 'node_modules/vitest/vitest.mjs');

/** The small project with this project's settings of vitest. */
function projectWithRunner() {
  const { root, write } = smallProject();
  for (const path of [
    'vitest.config.ts',
    'test/tiers',
    'test/support/full-run.ts',
    'test/support/repeat.ts',
    'test/runner',
    'test/support/load-tolerant-clock.ts',
    'test/support/system.ts',
    'test/support/processes.ts',
    'test/support/wait.ts',
    'src/common/base/clock.ts',
  ])
    cpSync(join(repository, path), join(root, path), { recursive: true });
  mkdirSync(join(root, 'node_modules'));
  for (const name of ['vitest', 'esbuild', 'kafkajs'])
    symlinkSync(join(repository, 'node_modules', name), join(root, 'node_modules', name), 'junction');
  return { root, write };
}

test('a file fails with the reason when its path does not fit it, and so does a run whose source has a mistake', async () => {
  const { root, write } = projectWithRunner();
  const head = "import * as processes from 'node:child_process'; import { test, vi } from 'vitest';";
  write('test/waits.test.ts', `${head} test('a', () => void processes.spawnSync(process.execPath, ['--version']));`);
  write('test/spawns.test.ts', `${head} test('a', () => void processes.spawn(process.execPath, ['--version']));`);
  write('test/mocks.test.ts', `${head}\nvi.mock('../src/a/word.ts'); test('a', () => {});`);
  const runVitest = () =>
    run(process.execPath, [VITEST, 'run', 'waits', 'spawns', 'mocks'], {
      cwd: root,
      env: { NO_COLOR: '1' },
      timeoutMs: 170_000,
    });
  const { code, stderr } = await runVitest();
  expect(code).toBe(1);
  expect(stderr).toMatch(/mocks\.test\.ts.*\n.*name this file \*\.isolated\.test\.ts/);
  if (process.platform === 'linux')
    for (const name of ['waits', 'spawns'])
      expect(stderr).toMatch(new RegExp(`${name}.test.ts.*\\n.*belongs in test/e2e/processes`));
  write('src/a/word.ts', 'export const = ;');
  expect(await runVitest()).toMatchObject({
    code: 1,
    stderr: expect.stringMatching(/^.*\nsrc\/a\/word\.ts:1:\d+: ERROR.*\n$/),
  });
});

test('watch mode runs each edit, survives a mistake, and shows the line of the source', async () => {
  const { root, write } = projectWithRunner();
  write(
    'test/word.test.ts',
    "import { test } from 'vitest'; import { word } from '../src/index.ts'; test('word', () => console.log('it is', word()));",
  );
  // Links slow down the watcher's scan of the root, so it gets the rerun trigger before it finds `src`.
  mkdirSync(join(root, 'empty'));
  for (let i = 0; i < 50; i++) symlinkSync(join(root, 'empty'), join(root, `link${i}`), 'junction');
  const words = [VITEST, 'watch', 'test/word'];
  const watcher = new BackgroundProcess(process.execPath, words, { cwd: root });
  onTestFinished(async () => void (await watcher.stop()));
  const expectRun = async (pattern: RegExp, edit?: string): Promise<void> => {
    [watcher.stdout, watcher.stderr] = ['', ''];
    if (edit !== undefined) write('src/a/word.ts', edit);
    const output = (): string => stripVTControlCharacters(watcher.stdout + watcher.stderr);
    await until(`vitest prints ${pattern}`, () => pattern.test(output()) && /file changes/.test(output())).catch(
      () => {},
    );
    expect(output()).toMatch(pattern);
    if (edit !== undefined) expect(output()).not.toContain('it is old');
  };
  await expectRun(/it is old/);
  await expectRun(/1 failed[\s\S]*src\/a\/word\.ts:1:\d+: ERROR/, 'export const = ;');
  await expectRun(/it is new/, "export const word = (): string => 'new';");
  await expectRun(
    /❯ .*src\/a\/word\.ts:4:/,
    "type A = 1;\n\nexport function word(): A {\n  throw new Error('broken');\n}",
  );
});
