/** Goal: a run of tests leaves the developer's own ottla alone, and names the test file of a worker that dies. */
import { mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { OF_FILES, OF_RUN } from '../../../runner/settings.ts';
import { createTempDir, removeTempDir, repository, run } from '../../../support/processes.ts';
import { tempDirEnv } from '../../../support/system.ts';

let project: string;
let own: string;
beforeEach(() => {
  project = createTempDir();
  own = join(project, 'developer');
  mkdirSync(own);
  symlinkSync(join(repository, 'node_modules'), join(project, 'node_modules'), 'junction');
});
afterEach(() => removeTempDir(project));

const inRepository = (path: string): string => join(repository, path);

/** Runs vitest with the repository's setup, but without its build. Each body becomes a file with one test. */
function runTests(pool: string, bodies: Record<string, string>, env: NodeJS.ProcessEnv = {}) {
  const globalSetup = OF_RUN.globalSetup.filter((path) => !path.endsWith('refresh.ts')).map(inRepository);
  const setupFiles = OF_FILES.setupFiles.map(inRepository);
  const config = {
    ...OF_FILES,
    globalSetup,
    setupFiles,
    pool,
    globals: true,
    isolate: false,
    fileParallelism: false,
    cache: false,
  };
  writeFileSync(join(project, 'vitest.config.mjs'), `export default ${JSON.stringify({ test: config })}`);
  for (const [name, body] of Object.entries(bodies))
    writeFileSync(join(project, `${name}.test.js`), `test('sample', async () => { ${body} });`);
  return run(process.execPath, [inRepository('node_modules/vitest/vitest.mjs'), 'run'], {
    cwd: project,
    env: { ...tempDirEnv(own), NO_COLOR: '1', ...env },
    timeoutMs: 170_000,
  });
}

const dying = (signal: string): string => `console.log('last words'); process.kill(process.pid, '${signal}');`;

test('a dead worker process names its file, and the other files still run', async () => {
  const crashes = dying(process.platform === 'linux' ? 'SIGSEGV' : 'SIGKILL');
  const { code, stdout, stderr } = await runTests('forks', { crashes, killed: dying('SIGKILL'), passes: '' });
  const named = Array.from(stderr.matchAll(/^FAILED: the worker of (\S+) died with/gm), ([, file]) => file);
  expect(new Set(named), stderr).toEqual(new Set(['crashes.test.js', 'killed.test.js']));
  expect(stdout).toContain('✓ passes.test.js');
  expect(code).toBe(1);
});

test('a worker thread that takes vitest with it names its file', async () => {
  const { code, stderr } = await runTests('threads', { killed: dying('SIGKILL') });
  expect(stderr).toMatch(/^FAILED: vitest died; .* killed\.test\.js$/m);
  expect(code).not.toBe(0);
});

test('a shared setup is renewed after a failed test, and only then', async () => {
  const sample = `
    import { sharedSetup } from ${JSON.stringify(inRepository('test/support/shared-setup.ts'))};
    const events = [];
    sharedSetup(async () => events.push('up') && (() => events.push('down')));
    test('passes', () => {});
    test('fails', () => expect.unreachable());
    test.each([1, 2])('neighbor', () => expect(events).toEqual(['up', 'down', 'up']));`;
  writeFileSync(join(project, 'shared.test.js'), sample);
  expect((await runTests('forks', {})).stdout).toContain('1 failed | 3 passed');
});

test("tests get neither the developer's directories nor their variables, on any system", async () => {
  const load = (name: string): string =>
    `await import(${JSON.stringify(inRepository(`src/common/base/system/files/${name}`))})`;
  const sample = `
    const { configDirectory, defaultDirectory, userTemporaryDirectory } = ${load('user-directories.ts')};
    const { cacheDirectory } = ${load('code-cache.ts')};
    const { env } = process;
    const windows = { ...env, XDG_DATA_HOME: undefined, XDG_CONFIG_HOME: undefined };
    const directories = [[env], [windows, 'win32'], [{}]].flatMap(([given, system]) =>
      [defaultDirectory('broker', given, system), configDirectory(given, system) ?? [], userTemporaryDirectory('running', given)].flat());
    const seen = { directories, cache: cacheDirectory(env), names: Object.keys(env).filter((name) => env[name] === 'mine') };
    (await import('node:fs')).writeFileSync('seen.json', JSON.stringify(seen));`;
  const places = ['HOME', 'XDG_DATA_HOME', 'XDG_CONFIG_HOME', 'XDG_CACHE_HOME', 'LOCALAPPDATA', 'APPDATA'];
  const variables = [
    'OTTLA_USE',
    'OTTLA_USERS',
    'KAFKA_OPTS',
    'LOG_DIR',
    'COMPOSE_FILE',
    'FORCE_COLOR',
    'ANY_OTHER',
    'OTTLA_FUZZ_SEED',
  ];
  const env = Object.fromEntries([...places.map((name) => [name, own]), ...variables.map((name) => [name, 'mine'])]);
  expect(await runTests('forks', { sample }, env)).toMatchObject({
    code: 0,
    stderr: expect.not.stringContaining('FAILED'),
  });
  const { directories, cache, names } = JSON.parse(readFileSync(join(project, 'seen.json'), 'utf8'));
  expect(directories).toEqual(Array(8).fill(expect.stringContaining(join(own, 'tests-'))));
  expect(cache).not.toContain(join(own, 'ottla'));
  expect(names).toEqual(['OTTLA_FUZZ_SEED']);
  expect(readdirSync(own).filter((name) => /^(?:tests-|ottla)/.test(name))).toEqual([]);
});
