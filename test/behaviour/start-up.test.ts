/** Goal: a start is fast, because schemas and packages that it does not need are neither built nor loaded. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { startBroker } from '../../src/index.ts';
import { metadataRequest, metadataResponse } from '../../src/protocol/messages/03-metadata.ts';
import { loadTool, toolNames } from '../../src/tools/tools.ts';
import { allSchemas, kafkaName } from '../protocol/all-schemas.ts';
import { ottla, removeFolder, repository, run, serve, temporaryFolder } from '../support/processes.ts';
import { connectTo } from '../support/raw-client.ts';

const builtSchemas = () => allSchemas.filter((schema) => schema.isBuilt).map(kafkaName);

let folder: string;
beforeEach(() => {
  folder = temporaryFolder();
});
afterEach(() => removeFolder(folder));

describe('schemas', () => {
  test('loading the broker and the tools builds no schema', async () => {
    for (const name of toolNames()) await loadTool(name);
    expect(allSchemas.length).toBeGreaterThan(250);
    expect(builtSchemas()).toEqual([]);
  });

  test('a broker that starts and answers Metadata builds only a few schemas', async () => {
    const broker = await startBroker({ dataDir: join(folder, 'data') });
    const connection = await connectTo(broker.bootstrapServers);
    await connection.send(metadataRequest, metadataResponse, 9, { topics: [] });
    connection.close();
    const built = builtSchemas();
    await broker.close();
    expect(built).toContain('MetadataResponse');
    expect(built.length).toBeLessThan(30);
  });
});

describe('modules', () => {
  /** Lets a broker note the modules of its bundle that it runs, and at its end those of Node that it has loaded. */
  const HOOK = `
    const note = (text) => require('node:fs').appendFileSync(__dirname + '/modules.txt', text);
    const vm = require('node:vm');
    const { Script } = vm;
    globalThis.noteModule = (name) => note('runs ' + name + '\\n');
    vm.Script = function (source, options) {
      return new Script(source.replace(/[*](src[^*]+)[*].load[(][)][{]/g, '$&noteModule("$1");'), options);
    };
    process.on('exit', () => note(process.moduleLoadList.join('\\n')));`;

  test('a plain broker runs no module of security, transactions, share or streams groups, but for their configs', async () => {
    const hook = join(folder, 'hook.cjs');
    writeFileSync(hook, HOOK);
    const env = { NODE_OPTIONS: `--require=${hook}`, NODE_DISABLE_COMPILE_CACHE: '1', KAFKA_OPTS: undefined };
    await (await serve([], { env, dataDir: join(folder, 'data') })).stop();
    const notes = readFileSync(join(folder, 'modules.txt'), 'utf8');
    const modules = [...notes.matchAll(/^runs src\/(.*)$/gm)].map(([, name = '']) => name);
    const ofFeatures = /(?:^|\/)(?:transactions|share|streams|sasl|login|tls|key-stores|certificates|documentation)\//;
    expect(modules).toContain('broker/broker-server.ts');
    expect(modules.filter((name) => ofFeatures.test(name)).sort()).toEqual([
      'groups/share/simple-assignor.ts',
      'groups/streams/task-settings.ts',
    ]);
    expect(notes).toMatch(/^NativeModule net$/m);
    expect(notes).not.toMatch(/^NativeModule (?:crypto|tls|worker_threads)$/m);
  });
});

test.each(['index.js', 'suite.js'])('an import finds all exports of %s in its few lines', async (name) => {
  const path = join(repository, 'dist', name);
  const script = `
    const all = await import(${JSON.stringify(pathToFileURL(path))});
    console.log(JSON.stringify([all, all.default].map((each) => Object.keys(each).sort())));`;
  const { stdout } = await run(process.execPath, ['--input-type=module', '-e', script]);
  const [imported, required]: string[][] = JSON.parse(stdout);
  expect(required).toContain(name === 'index.js' ? 'startBroker' : 'prepareFile');
  expect(imported).toEqual(expect.arrayContaining(required ?? []));
  expect(readFileSync(path, 'utf8').length).toBeLessThan(1000);
});

test('the library keeps its compiled code, and runs a broker from it', async () => {
  const script = `require(${JSON.stringify(repository)}).startBroker().then((broker) => broker.close())`;
  const env = { XDG_CACHE_HOME: folder, LOCALAPPDATA: folder, NODE_DISABLE_COMPILE_CACHE: undefined };
  for (let i = 0; i < 2; i++) {
    expect(await run(process.execPath, ['-e', script], { env })).toMatchObject({ code: 0, stderr: '' });
    expect(readdirSync(folder, { recursive: true })).toContainEqual(expect.stringMatching(/index-code-.*\.cache$/));
  }
});

describe('packages', () => {
  /** Lets a process write a list of its loaded packages when it ends; `loaded` reads the list. */
  function watchPackages(): { env: NodeJS.ProcessEnv; loaded: () => string[] } {
    const hook = join(folder, 'hook.cjs');
    const report = join(folder, 'loaded.json');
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
    const broker = await serve([], { env, dataDir: join(folder, 'data') });
    expect((await broker.stop()).code).toBe(0);
    expect(loaded()[0]).toMatch(/^@node-rs[\\/]crc32/);
    expect(loaded().filter((name) => !/^@node-rs[\\/]crc32/.test(name))).toEqual(['fs-native-extensions']);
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
