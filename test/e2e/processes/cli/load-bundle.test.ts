/** Goal: a bundle gives the same result with and without cached compiled code, even if the cache is broken. */

import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { buildSync } from 'esbuild';
import { afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { cacheDirectory } from '../../../../src/common/base/system/files/code-cache.ts';
import {
  BackgroundProcess,
  createTempDir,
  type ProcessResult,
  removeTempDir,
  repository,
  run,
  serve,
} from '../../../support/processes.ts';
import { until } from '../../../support/wait.ts';

let loaderText: string;
beforeAll(() => {
  const entryPoints = [join(repository, 'src/cli/load-bundle.ts')];
  loaderText = buildSync({ entryPoints, bundle: true, platform: 'node', write: false }).outputFiles[0]?.text ?? '';
});

let directory: string;
let env: Record<string, string | undefined>;
beforeEach(() => {
  directory = createTempDir();
  env = { HOME: directory, LOCALAPPDATA: directory, XDG_CACHE_HOME: undefined, NODE_DISABLE_COMPILE_CACHE: undefined };
  writeFileSync(join(directory, 'loader.cjs'), loaderText);
});
afterEach(() => removeTempDir(directory));

const bundle = () => join(directory, 'bundle.js');

/** Writes a bundle that exports the given JavaScript expression. */
function writeBundle(exported: string): void {
  writeFileSync(bundle(), `module.exports = async () => (${exported});`);
}

/** A program that prints the result of the bundle's function; a number among its arguments is the exit code. */
function commandLine(args: readonly string[]): string[] {
  const program = `
    const { loadBundle } = require(${JSON.stringify(join(directory, 'loader.cjs'))});
    if (process.argv.includes('--read-only')) {
      for (const name of ['openSync', 'writeFileSync', 'unlinkSync', 'rmSync']) {
        const real = fs[name];
        fs[name] = (path, flags) => { if (flags === 'r') return real(path, flags); throw new Error('EROFS'); };
      }
    }
    if (process.argv.includes('--other-node')) process.execPath = ${JSON.stringify(join(directory, 'loader.cjs'))};
    const path = ${JSON.stringify(bundle())};
    const digest = process.argv.includes('--same-digest') ? 'same' : fs.readFileSync(path, 'utf8');
    const { exports, codeCache } = loadBundle(path, digest, 'small', require);
    if (process.argv.includes('flush')) codeCache.flush();
    for (const argument of process.argv) if (argument.startsWith('use-')) codeCache.cover(argument);
    exports().then((value) => console.log(value));
    process.exitCode = Number(process.argv.find((argument) => /^\\d+$/.test(argument)) ?? 0);
    if (process.argv.includes('--linger')) setInterval(() => {}, 1000);`;
  return ['-e', program, '--', ...args];
}

const runBundle = (...args: string[]): Promise<ProcessResult> => run(process.execPath, commandLine(args), { env });

const caches = () => (existsSync(cacheDirectory(env)) ? readdirSync(cacheDirectory(env)) : []);

function onlyCache(): string {
  const [name, ...others] = caches();
  if (name === undefined || others.length > 0) throw new Error(`expected one file of compiled code: ${caches()}`);
  return join(cacheDirectory(env), name);
}

test('a bundle may have letters outside ASCII', async () => {
  writeBundle("'grün €'");
  expect((await runBundle()).stdout).toBe('grün €\n');
});

describe('cached compiled code', () => {
  test('is written by the first run and used by the next', async () => {
    writeBundle('6 * 7');
    expect((await runBundle()).stdout).toBe('42\n');
    const { ino } = statSync(onlyCache());
    expect(await runBundle()).toEqual({ stdout: '42\n', stderr: '', code: 0 });
    // A run that cannot use the cache replaces the file.
    expect(statSync(onlyCache()).ino).toBe(ino);
  });

  test('gains the functions of each new use, and keeps the others', async () => {
    const [first, second] = ['first', 'second'].map((name) => `function () { return '${name} ' + 'result'; }()`);
    writeBundle(`process.argv.includes('use-second') ? [() => ${second}][0]() : [() => ${first}][0]()`);
    const results = () => ['first', 'second'].filter((name) => readFileSync(onlyCache()).includes(`${name} `));
    await runBundle('use-first');
    expect(results()).toEqual(['first']);
    expect((await runBundle('use-second')).stdout).toBe('second result\n');
    expect(results()).toEqual(['first', 'second']);
    expect(readFileSync(onlyCache()).includes('use-first')).toBe(false);
    const { ino } = statSync(onlyCache());
    expect((await runBundle('use-first')).stdout).toBe('first result\n');
    expect(statSync(onlyCache()).ino).toBe(ino);
  });

  test('that V8 rejects under other flags is written again', async () => {
    writeBundle('6 * 7');
    await runBundle();
    const rejected = readFileSync(onlyCache());
    const runWithFlag = () => run(process.execPath, ['--no-opt', ...commandLine([])], { env });
    expect((await runWithFlag()).stdout).toBe('42\n');
    expect(readFileSync(onlyCache()).equals(rejected)).toBe(false);
    const { ino } = statSync(onlyCache());
    await runWithFlag();
    expect(statSync(onlyCache()).ino).toBe(ino);
  });

  test('gains a use that comes after a write', async () => {
    writeBundle('6 * 7');
    await runBundle('flush', 'use-late');
    const { ino } = statSync(onlyCache());
    await runBundle('use-late');
    expect(statSync(onlyCache()).ino).toBe(ino);
  });

  test('stops growing after many uses', async () => {
    writeBundle('6 * 7');
    await runBundle(...Array.from({ length: 100 }, (_, i) => `use-${i}`));
    const { ino } = statSync(onlyCache());
    await runBundle('use-another');
    expect(statSync(onlyCache()).ino).toBe(ino);
  });

  test('is extended by a restart on stored data, a subcommand and an option, but not by a value', async () => {
    const contents = new Map<string, Buffer>();
    const hasChanged = (command: string): boolean => {
      const name = caches().find((one) => one.startsWith(`ottla-${command}-`)) ?? 'missing';
      const [before, now] = [contents.get(command), readFileSync(join(cacheDirectory(env), name))];
      contents.set(command, now);
      return before?.equals(now) !== true;
    };
    const changes: boolean[] = [];
    for (const lines of [
      [],
      [],
      ['create a', 'create b', 'list', 'create c --partitions=2', 'create d --partitions=3'],
    ]) {
      const broker = await serve([], { env, dataDir: join(directory, 'data') });
      for (const line of lines) {
        const args = [join(repository, 'bin/ottla'), 'topics', ...line.split(' '), '-b', broker.bootstrap];
        expect((await run(process.execPath, args, { env })).code).toBe(0);
        changes.push(hasChanged('topics'));
      }
      await broker.stop();
      changes.push(hasChanged('serve'));
    }
    expect(changes).toEqual([true, true, ...[true, false, true, true, false], false]);
  });

  test.each(['', 'no compiled code', 'cut off'])('that is broken (%j) is written again', async (content) => {
    writeBundle('6 * 7');
    await runBundle();
    const good = readFileSync(onlyCache());
    writeFileSync(onlyCache(), content === 'cut off' ? good.subarray(0, good.length >> 1) : content);
    expect(await runBundle()).toEqual({ stdout: '42\n', stderr: '', code: 0 });
    const { ino, size } = statSync(onlyCache());
    expect(size).toBeGreaterThan(good.length >> 1);
    await runBundle();
    expect(statSync(onlyCache()).ino).toBe(ino);
  });

  test('is ignored when some of its bytes have changed, which V8 does not notice', async () => {
    writeBundle("'right'");
    await runBundle();
    const good = readFileSync(onlyCache(), 'latin1');
    expect(good).toContain('right');
    writeFileSync(onlyCache(), good.replaceAll('right', 'wrong'), 'latin1');
    expect(await runBundle()).toEqual({ stdout: 'right\n', stderr: '', code: 0 });
  });

  test('of another build of the same version of Node is ignored, even under the right name', async () => {
    writeBundle('6 * 7');
    await runBundle();
    const own = onlyCache();
    rmSync(own);
    await runBundle('--other-node');
    expect(onlyCache()).not.toBe(own);
    renameSync(onlyCache(), own);
    const foreign = readFileSync(own);
    expect(await runBundle()).toEqual({ stdout: '42\n', stderr: '', code: 0 });
    expect(readFileSync(own).equals(foreign)).toBe(false);
  });

  test('is not used for a different bundle of the same length', async () => {
    writeBundle('6 * 7');
    await runBundle();
    writeBundle('6 * 8');
    expect((await runBundle()).stdout).toBe('48\n');
  });

  test('is not written by a run that failed or only printed its help', async () => {
    writeBundle('6 * 7');
    expect((await runBundle('1')).code).toBe(1);
    expect((await runBundle('--help')).stdout).toBe('42\n');
    expect(caches()).toEqual([]);
  });

  test('is written even by a run that does not end and is killed', async () => {
    writeBundle('6 * 7');
    const lingering = new BackgroundProcess(process.execPath, commandLine(['--linger']), { env });
    try {
      await until('the compiled code is kept', () => caches().length === 1 && onlyCache().endsWith('.cache'));
    } finally {
      await lingering.stop('SIGKILL');
    }
  });

  test('is used by the next start of a broker', async () => {
    const inodeAfterStart = async (): Promise<number> => {
      expect((await (await serve([], { env })).stop()).code).toBe(0);
      return statSync(join(cacheDirectory(env), caches().find((name) => name.startsWith('ottla-serve-')) ?? 'missing'))
        .ino;
    };
    expect(await inodeAfterStart()).toBe(await inodeAfterStart());
  });

  test('is written by the broker of a short ottla exec, which is killed', async () => {
    const args = [join(repository, 'bin/ottla'), 'exec', '--', process.execPath, '--version'];
    expect((await run(process.execPath, args, { env })).code).toBe(0);
    expect(caches().filter((name) => name.startsWith('ottla-serve-'))).toEqual([expect.stringMatching(/\.cache$/)]);
  });

  test.runIf(process.getuid !== undefined).each(['directory', 'file'])(
    'is not run when others can write to its %s',
    async (open) => {
      writeBundle("'wrong'");
      await runBundle('--same-digest');
      // The file of the first bundle passes for that of the second, so only its rights keep it from running.
      writeBundle("'right'");
      expect((await runBundle('--same-digest')).stdout).toBe('wrong\n');
      const planted = readFileSync(onlyCache());
      chmodSync(open === 'directory' ? cacheDirectory(env) : onlyCache(), 0o777);
      expect((await runBundle('--same-digest')).stdout).toBe('right\n');
      expect(readFileSync(onlyCache()).equals(planted)).toBe(open === 'directory');
    },
  );

  test("is not kept by Node's own cache, whose directory all users share", async () => {
    const hook = join(directory, 'hook.cjs');
    writeFileSync(hook, "require('node:module').enableCompileCache = () => console.error('the shared cache is on');");
    const pretend = "data:text/javascript,Object.defineProperty(process.versions,'node',{value:'24.0.0'})";
    const args = ['--require', hook, '--import', pretend, join(repository, 'bin/kafka-topics'), '--version'];
    expect(await run(process.execPath, args, { env })).toMatchObject({ code: 0, stderr: '' });
  });

  test('stays within 64 MiB by removing its least recently used files at a write, and no others', async () => {
    writeBundle('6 * 7');
    await runBundle();
    const own = Array.from({ length: 5 }, (_, i) => `tool${i}-0123456789abcdef-v20.0.0.cache`);
    const names = ['notes.txt', 'other.cache', `${own[0]}.backup`, `${own[0]}.4711`, ...own];
    for (const [i, name] of names.entries()) {
      const path = join(cacheDirectory(env), name);
      writeFileSync(path, '');
      truncateSync(path, 16 * 2 ** 20);
      utimesSync(path, name === own[0] ? names.length : i, i);
    }
    const removed = () => names.filter((name) => !caches().includes(name));
    await runBundle();
    expect(removed()).toEqual([]);
    await runBundle('use-new');
    expect(removed()).toEqual([`${own[0]}.4711`, own[1], own[2]]);
  });

  test('does not create a home directory that is missing', async () => {
    writeBundle('6 * 7');
    env = { ...env, HOME: join(directory, 'gone'), LOCALAPPDATA: undefined };
    expect(await runBundle()).toEqual({ stdout: '42\n', stderr: '', code: 0 });
    expect(existsSync(join(directory, 'gone'))).toBe(false);
  });

  test('is not needed on a disk that rejects every change', async () => {
    writeBundle('6 * 7');
    expect(await runBundle('--read-only')).toEqual({ stdout: '42\n', stderr: '', code: 0 });
    expect(caches()).toEqual([]);
  });

  test('is not needed when its file cannot be replaced', async () => {
    writeBundle('6 * 7');
    await runBundle();
    const cache = onlyCache();
    removeTempDir(cache);
    mkdirSync(cache);
    expect(await runBundle()).toEqual({ stdout: '42\n', stderr: '', code: 0 });
    expect(onlyCache()).toBe(cache);
  });
});
