/** Goal: a start is fast, because schemas and packages that it does not need are neither built nor loaded. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterEach, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { api, jest, vitest } from '../../../../src/library.ts';
import { ottlaCommandParsers } from '../../../support/commands.ts';
import { linesOf } from '../../../support/java.ts';
import { createTempDir, ottla, removeTempDir, repository, run, serve } from '../../../support/processes.ts';

const BUNDLES = ['admin-bundle.js', 'commands-bundle.js', 'library-bundle.js', 'records-bundle.js'];

let directory: string;
beforeEach(() => {
  directory = createTempDir();
});
afterEach(() => removeTempDir(directory));

describe('schemas', () => {
  let built: Promise<{ all: number; afterLoading: string[]; afterMetadata: string[] }> | undefined;
  const builtSchemas = () => {
    built ??= linesOf(process.execPath, ['scripts/run-ts.mjs', 'test/e2e/processes/cli/built-schemas.ts']).then(
      (lines) => JSON.parse(lines.join('')),
    );
    return built;
  };

  test('loading the broker and the tools builds no schema', async () => {
    const { all, afterLoading } = await builtSchemas();
    expect(all).toBeGreaterThan(250);
    expect(afterLoading).toEqual([]);
  });

  test('a broker that starts and answers Metadata builds only a few schemas', async () => {
    const { afterMetadata } = await builtSchemas();
    expect(afterMetadata).toContain('MetadataResponse');
    expect(afterMetadata.length).toBeLessThan(30);
  });
});

test('a plain broker loads neither TLS, HTTP nor worker threads', async () => {
  const [hook, report] = [join(directory, 'hook.cjs'), join(directory, 'modules.txt')];
  const write = `require('node:fs').writeFileSync(${JSON.stringify(report)}, process.moduleLoadList.join('\\n'))`;
  writeFileSync(hook, `process.on('exit', () => ${write});`);
  const env = { NODE_OPTIONS: `--require=${hook}`, KAFKA_OPTS: undefined };
  await (await serve([], { env, dataDir: join(directory, 'data') })).stop();
  expect(readFileSync(report, 'utf8')).toMatch(/^NativeModule net$/m);
  expect(readFileSync(report, 'utf8')).not.toMatch(/^NativeModule (?:tls|http|worker_threads)$/m);
});

// esbuild escapes other characters in strings, but not in regular expressions. A single one doubles the memory of the whole source.
test.each(BUNDLES)('%s is ASCII', (name) => {
  expect(readFileSync(join(repository, 'dist', name), 'utf8').match(/\P{ASCII}.{0,40}/gu)).toBeNull();
});

test('a command in a partial bundle finds each Kafka tool to which it passes a line', async () => {
  const passing = (await ottlaCommandParsers()).flatMap(({ path, declaration }) =>
    Object.entries(declaration?.kafkaTools ?? {}).map(([tool, [action]]) => ({ path, tool, action })),
  );
  expect(passing.length).toBeGreaterThan(2);
  for (const { path, tool, action } of passing) {
    const { stdout, stderr } = await ottla('ottla', [...path.split(' ').slice(1), `--${action}`, '--help']);
    expect(stdout + stderr, `${path} passes --${action} to ${tool}`).toContain('--bootstrap-server');
  }
});

test.each([
  ['consume orders --limit 1', 'ottla consume orders --max 1'],
  ['groups --members billing', 'ottla groups describe billing'],
])('a partial bundle finds the nearest command for %s', async (line, command) => {
  expect(await ottla('ottla', line.split(' '))).toMatchObject({
    code: 1,
    stderr: expect.stringContaining(`${command}\n`),
  });
});

test.each([
  ['index.js', api],
  ['jest.js', jest],
  ['vitest.js', vitest],
])('an import finds all exports of %s in its few lines', async (name, source) => {
  const path = join(repository, 'dist', name);
  const script = `
    const all = await import(${JSON.stringify(pathToFileURL(path))});
    console.log(JSON.stringify([all, all.default].map((each) => Object.keys(each).sort())));`;
  const { stdout } = await run(process.execPath, ['--input-type=module', '-e', script]);
  const [imported, required]: string[][] = JSON.parse(stdout);
  expect(required).toEqual(Object.keys(source).sort());
  expect(imported).toEqual(expect.arrayContaining(required ?? []));
  expect(readFileSync(path, 'utf8').length).toBeLessThan(1000);
});

describe('a process has one KafkaError', () => {
  test('only the bundles define it, each once', () => {
    const dist = join(repository, 'dist');
    const scripts = readdirSync(dist, { recursive: true, encoding: 'utf8' }).filter((path) => /\.[cm]?js$/.test(path));
    const definitions = scripts.flatMap((path) =>
      Array.from(readFileSync(join(dist, path), 'utf8').matchAll(/\.name\s*=\s*"KafkaError"/g), () => path),
    );
    expect(definitions.sort()).toEqual(BUNDLES);
  });

  test('the library, its late parts and the setups of vitest and jest throw the exported class', async () => {
    const script = `
      import { createRequire } from 'node:module';
      import { KafkaError, startBroker } from 'ottla';
      import * as vitest from 'ottla/vitest';
      const require = createRequire(import.meta.url);
      const jest = require('ottla/jest');
      const { globalSetup, setupFiles } = jest.ottla();
      const endRun = await require(globalSetup)({ testTimeout: 5000 });
      await require(setupFiles[0])();
      const own = await startBroker();
      for (const broker of [own, vitest.broker, jest.broker]) {
        const calls = [broker.records('missing'), broker.seed({ topics: 1 }), broker.restore('missing'), broker.rebalance('missing')];
        console.log((await Promise.allSettled(calls)).map(({ reason }) => reason instanceof KafkaError).join());
      }
      console.log(require('ottla').KafkaError === KafkaError, KafkaError.name);
      await Promise.all([own.close(), endRun()]);`;
    const { stdout, stderr } = await run(process.execPath, ['--input-type=module', '-e', script], { cwd: repository });
    expect({ stdout, stderr }).toEqual({ stdout: `${'true,true,true,true\n'.repeat(3)}true KafkaError\n`, stderr: '' });
  });
});

test('the library keeps its compiled code, and runs a broker from it', async () => {
  const script = `require(${JSON.stringify(repository)}).startBroker().then((broker) => broker.close())`;
  const env = { XDG_CACHE_HOME: directory, LOCALAPPDATA: directory, NODE_DISABLE_COMPILE_CACHE: undefined };
  for (let i = 0; i < 2; i++) {
    expect(await run(process.execPath, ['-e', script], { env })).toMatchObject({ code: 0, stderr: '' });
    expect(readdirSync(directory, { recursive: true })).toContainEqual(expect.stringMatching(/library-.*\.cache$/));
  }
});

describe('packages', () => {
  /** Lets a process write a list of its loaded packages when it ends; `loaded` reads the list. */
  function watchPackages(): { env: NodeJS.ProcessEnv; loaded: () => string[] } {
    const hook = join(directory, 'hook.cjs');
    const report = join(directory, 'loaded.json');
    const text = `process.on('exit', () => {
      const files = Object.keys(require.cache);
      require('node:fs').writeFileSync(${JSON.stringify(report)}, JSON.stringify(files));
    });`;
    writeFileSync(hook, text);
    const loaded = (): string[] => {
      const files: string[] = JSON.parse(readFileSync(report, 'utf8'));
      const names = files.flatMap((file) => /.*node_modules[\\/]((?:@[^\\/]+[\\/])?[^\\/]+)/.exec(file)?.[1] ?? []);
      return [...new Set(names)].sort();
    };
    return { env: { NODE_OPTIONS: `--require=${hook}` }, loaded };
  }

  test('a broker loads only the packages for checksums and file locks', async () => {
    const { env, loaded } = watchPackages();
    const broker = await serve([], { env, dataDir: join(directory, 'data') });
    expect((await broker.stop()).code).toBe(0);
    expect(loaded()[0]).toMatch(/^@node-rs[\\/]crc32/);
    expect(loaded().filter((name) => !/^@node-rs[\\/]crc32/.test(name))).toEqual(['fs-native-extensions']);
  });

  test('a producer loads the package for checksums, unless it sends only a short line', async () => {
    const { env, loaded } = watchPackages();
    const broker = await serve(['--topic', 'lines']);
    onTestFinished(async () => void (await broker.stop()));
    const produce = (input: string) => ottla('ottla', ['produce', 'lines', '-b', broker.bootstrap], { env, input });
    expect(await produce('one line\n')).toMatchObject({ code: 0 });
    expect(loaded()).toEqual([]);
    expect(await produce('one line\n'.repeat(100))).toMatchObject({ code: 0 });
    expect(loaded()[0]).toMatch(/^@node-rs[\\/]crc32/);
  });

  test('kafka-topics --list loads no package when its output is piped', async () => {
    const { env, loaded } = watchPackages();
    const broker = await serve();
    const { code } = await ottla('kafka-topics', ['--bootstrap-server', broker.bootstrap, '--list'], { env });
    await broker.stop();
    expect(code).toBe(0);
    expect(loaded()).toEqual([]);
  });
});
