/** Goal: a bundle gives the same result with and without cached compiled code, even if the cache is broken. */

import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { buildSync } from 'esbuild';
import { afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { cacheFolder } from '../../src/base/system/files/cache-folder.ts';
import {
  BackgroundProcess,
  type Finished,
  removeFolder,
  repository,
  run,
  serve,
  temporaryFolder,
} from '../support/processes.ts';
import { until } from '../support/wait.ts';

let shareLines: (bundles: Map<string, string>) => Buffer;
let loaderText: string;
beforeAll(async () => {
  ({ shareLines } = await import(pathToFileURL(join(repository, 'scripts/build/shared-lines.mjs')).href));
  const entryPoints = [join(repository, 'src/tools/load-bundle.ts')];
  loaderText = buildSync({ entryPoints, bundle: true, platform: 'node', write: false }).outputFiles[0]?.text ?? '';
});

let folder: string;
let env: Record<string, string | undefined>;
beforeEach(() => {
  folder = temporaryFolder();
  env = { HOME: folder, LOCALAPPDATA: folder, XDG_CACHE_HOME: undefined, NODE_DISABLE_COMPILE_CACHE: undefined };
  writeFileSync(join(folder, 'loader.cjs'), loaderText);
});
afterEach(() => removeFolder(folder));

const bundles = () => join(folder, 'bundles.dat');

/** Writes a bundle that exports the given JavaScript expression, beside a longer one with which it shares lines. */
function writeBundle(exported: string): void {
  const text = `module.exports = async () => (\n${exported}\n);`;
  const other = `const a = 1;\nmodule.exports = async () => (\n'${'other '.repeat(30)}'\n);`;
  writeFileSync(bundles(), shareLines(new Map(Object.entries({ small: text, smaller: other }))));
}

/** A program that prints the result of the bundle's function; a number among its arguments is the exit code. */
function commandLine(args: readonly string[]): string[] {
  const program = `
    const { loadBundleFrom } = require(${JSON.stringify(join(folder, 'loader.cjs'))});
    if (process.argv.includes('--read-only')) {
      for (const name of ['openSync', 'unlinkSync', 'rmSync']) {
        const real = fs[name];
        fs[name] = (path, flags) => { if (flags === 'r') return real(path, flags); throw new Error('EROFS'); };
      }
    }
    loadBundleFrom(${JSON.stringify(bundles())}, 'small', require)().then((value) => console.log(value));
    process.exitCode = Number(process.argv.find((argument) => /^\\d+$/.test(argument)) ?? 0);
    if (process.argv.includes('--linger')) setInterval(() => {}, 1000);`;
  return ['-e', program, '--', ...args];
}

const runBundle = (...args: string[]): Promise<Finished> => run(process.execPath, commandLine(args), { env });

const caches = () => (existsSync(cacheFolder(env)) ? readdirSync(cacheFolder(env)) : []);

function onlyCache(): string {
  const [name, ...others] = caches();
  if (name === undefined || others.length > 0) throw new Error(`expected one file of compiled code: ${caches()}`);
  return join(cacheFolder(env), name);
}

test('a bundle is put together from many blocks, and a damaged block is named', async () => {
  const lines = Array.from({ length: 40_000 }, (_, i) => `sum += ${i};\n`);
  const sumOf = (parts: string[]) => `let sum = 0;\n${parts.join('')}module.exports = async () => sum;`;
  const small = sumOf([...lines.slice(20_000), ...lines.slice(0, 20_000).filter((_, i) => i % 2 === 0)]);
  const file = shareLines(new Map(Object.entries({ small, large: sumOf(lines) })));
  env['NODE_DISABLE_COMPILE_CACHE'] = '1';
  writeFileSync(bundles(), file);
  expect((await runBundle()).stdout).toBe('699980000\n');
  writeFileSync(bundles(), file.fill(0, 5000, 5100));
  expect((await runBundle()).stderr).toContain('is damaged; install ottla again');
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

  test.each(['', 'no compiled code', '\x01\0\0\0(no source', 'cut off'])(
    'that is broken (%j) is written again',
    async (content) => {
      writeBundle('6 * 7');
      await runBundle();
      const good = readFileSync(onlyCache());
      writeFileSync(onlyCache(), content === 'cut off' ? good.subarray(0, good.length >> 1) : content);
      expect(await runBundle()).toEqual({ stdout: '42\n', stderr: '', code: 0 });
      const { ino, size } = statSync(onlyCache());
      expect(size).toBeGreaterThan(good.length >> 1);
      await runBundle();
      expect(statSync(onlyCache()).ino).toBe(ino);
    },
  );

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

  test('is used by the next start of a broker, although a broker changes the flags of V8', async () => {
    const inodeAfterStart = async (): Promise<number> => {
      expect((await (await serve([], { env })).stop()).code).toBe(0);
      return statSync(join(cacheFolder(env), caches().find((name) => name.startsWith('serve-')) ?? 'missing')).ino;
    };
    expect(await inodeAfterStart()).toBe(await inodeAfterStart());
  });

  test('is written by the broker of a short ottla exec, which is killed', async () => {
    const args = [join(repository, 'bin/ottla'), 'exec', '--', process.execPath, '--version'];
    expect((await run(process.execPath, args, { env })).code).toBe(0);
    expect(caches().filter((name) => name.startsWith('serve-'))).toEqual([expect.stringMatching(/\.cache$/)]);
  });

  test.runIf(process.getuid !== undefined)(
    'is neither run nor written in a folder that others can write to',
    async () => {
      writeBundle("'right'");
      await runBundle();
      const forged = readFileSync(onlyCache(), 'latin1').replaceAll('right', 'wrong');
      writeFileSync(onlyCache(), forged, 'latin1');
      chmodSync(cacheFolder(env), 0o777);
      expect((await runBundle()).stdout).toBe('right\n');
      expect(readFileSync(onlyCache(), 'latin1')).toBe(forged);
    },
  );

  test('makes room by removing its oldest files, and no others', async () => {
    writeBundle('6 * 7');
    mkdirSync(cacheFolder(env), { recursive: true, mode: 0o700 });
    const names = ['notes.txt', ...Array.from({ length: 100 }, (_, i) => `tool${i}-0123456789abcdef-v20.0.0.cache`)];
    for (const [i, name] of names.entries()) {
      writeFileSync(join(cacheFolder(env), name), '');
      utimesSync(join(cacheFolder(env), name), i, i);
    }
    await runBundle();
    expect(names.filter((name) => !caches().includes(name))).toEqual(names.slice(1, 21));
  });

  test('does not create a home folder that is missing', async () => {
    writeBundle('6 * 7');
    env = { ...env, HOME: join(folder, 'gone'), LOCALAPPDATA: undefined };
    expect(await runBundle()).toEqual({ stdout: '42\n', stderr: '', code: 0 });
    expect(existsSync(join(folder, 'gone'))).toBe(false);
  });

  test('is not needed on a disk that refuses every change', async () => {
    writeBundle('6 * 7');
    expect(await runBundle('--read-only')).toEqual({ stdout: '42\n', stderr: '', code: 0 });
    expect(caches()).toEqual([]);
  });

  test('is not needed when its file cannot be replaced', async () => {
    writeBundle('6 * 7');
    await runBundle();
    const cache = onlyCache();
    removeFolder(cache);
    mkdirSync(cache);
    expect(await runBundle()).toEqual({ stdout: '42\n', stderr: '', code: 0 });
    expect(onlyCache()).toBe(cache);
  });
});

test('a bundle can import modules', async () => {
  writeBundle("typeof (await module.importModule('node:path')).join");
  for (let i = 0; i < 2; i++) expect(await runBundle()).toEqual({ stdout: 'function\n', stderr: '', code: 0 });
});

test('bundles that share lines are stored once, and come back byte for byte', async () => {
  const shared = Array.from({ length: 200 }, (_, i) => `line ${i % 150} ${'-'.repeat(200)}`);
  const body = (lines: string[]): string => `\n\n${lines.join('\n')}`;
  const own = body([...shared.slice(100), 'only here', ...shared.slice(0, 50)]);
  const texts = { large: body([...shared, 'x'.repeat(1000)]), small: `module.exports = async () => \`${own}\`` };
  const file = shareLines(new Map(Object.entries(texts)));
  expect(file.length).toBeLessThan(texts.large.length);
  writeFileSync(bundles(), file);
  expect((await runBundle()).stdout).toBe(`${own}\n`);
});
