/** Goal: the installed package does its main job with Windows' own Node, and treats processes and paths as Windows needs it. */
import { copyFileSync, existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { IS_FULL_RUN } from '../../../support/full-run.ts';
import { freePort, isMissing, repository, run } from '../../../support/processes.ts';
import { until } from '../../../support/wait.ts';
import { tarball } from './installs.ts';
import { WINE_PROGRAMS, type WindowsOptions, type WindowsProcess, Wine } from './wine-harness.ts';

const SLOW_MS = 600_000;
const NO_PAUSE = /pause and resume do not work on Windows/;

let wine: Wine;

/** Writes a file into the project, and returns its path. */
function write(name: string, text: string): string {
  const path = join(wine.project, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
  return path;
}

/** Waits for a process that must succeed, and returns its stdout. */
async function outputOf({ ended }: WindowsProcess): Promise<string> {
  const { code, stdout, stderr } = await ended;
  expect(code, stdout + stderr).toBe(0);
  return stdout;
}

const ottla = (args: readonly string[], options?: WindowsOptions) => outputOf(wine.ottla(args, options));
const script = (name: string, text: string) => wine.node([wine.windowsPath(write(name, text))]);
const readJson = (path: string) => JSON.parse(readFileSync(path, 'utf8')) as Record<string, unknown>;
const change = (path: string, values: object) => writeFileSync(path, JSON.stringify({ ...readJson(path), ...values }));

/** Waits until a process has printed a line of JSON, and returns it. */
function printedBy(started: WindowsProcess): Promise<Record<string, unknown>> {
  const printed = until('the process prints a line', () => /^\{.*\}$/m.exec(started.stdout())?.[0], 60_000);
  return printed.then((line) => JSON.parse(line) as Record<string, unknown>);
}

function hasStoppedCleanly(dataDir: string): boolean {
  const names = readdirSync(join(wine.project, dataDir));
  return names.includes('.kafka_cleanshutdown') && !names.includes('.lock');
}

/** The files and directories of ottla in the temporary directory. */
const leftovers = () => readdirSync(wine.temporary).filter((name) => name.startsWith('ottla-'));

describe.skipIf(isMissing(...WINE_PROGRAMS))('under Wine', () => {
  beforeAll(async () => {
    wine = new Wine();
    await wine.prepare(tarball());
  }, SLOW_MS);
  afterAll(() => wine.close());

  test('a clone builds and runs', { timeout: SLOW_MS }, async () => {
    const cwd = await wine.clone();
    // TypeScript needs half a minute under Wine.
    await outputOf(wine.node(['scripts/build.mjs', ...(IS_FULL_RUN ? ['--types'] : [])], { cwd }));
    if (IS_FULL_RUN) expect(readFileSync(join(cwd, 'dist/index.d.ts'), 'utf8')).toContain('startBroker');
    const create = ['node', 'bin/ottla', 'topics', '--create', '--topic', 'built'];
    expect(await outputOf(wine.node(['bin/ottla', 'exec', '--', ...create], { cwd }))).toContain(
      'Created topic built.',
    );
  });

  test('the main job succeeds, and leaves no files', { timeout: SLOW_MS }, async () => {
    copyFileSync(join(repository, 'test/e2e/interop/packages/main-job.mjs'), join(wine.project, 'main-job.mjs'));
    // Wine fails a connection that gets its keep-alive before it is established, and the job's fetch() does that.
    write('no-keep-alive.cjs', "require('node:net').Socket.prototype.setKeepAlive = function () { return this; };");
    const lines = (await outputOf(wine.node(['--require', './no-keep-alive.cjs', 'main-job.mjs']))).trim().split('\n');
    const steps = lines.map((line) => JSON.parse(line) as { stderr: string });
    expect(steps).toMatchObject(['broker', 'cluster', 'library', 'tls'].map((step) => ({ step, outcome: 'done' })));
    expect(steps[0]?.stderr).toBe('');
    expect(leftovers()).toEqual([]);
  });

  test('a broker rejects Orders beside orders, and kafka-server-stop stops it cleanly', async () => {
    const broker = wine.ottla(['serve', '--port', '0', '--data-dir', 'one', '--topic', 'orders', '--output', 'json']);
    await printedBy(broker);
    expect(await ottla(['ready', '--wait', '60s', '--topic', 'orders'])).toMatch(/is ready/);
    const rejected = await wine.ottla(['topics', '--create', '--topic', 'Orders']).ended;
    expect([rejected.code, rejected.stdout + rejected.stderr]).toEqual([1, expect.stringMatching(/Orders.*orders/)]);
    expect(await ottla(['kafka-server-stop'])).toBe('');
    await outputOf(broker);
    expect([hasStoppedCleanly('one'), leftovers()]).toEqual([true, []]);
  });

  test('the port of a program on all addresses is in use, and free again after it', async () => {
    const program = `
      import { once } from 'node:events';
      import { createServer } from 'node:net';
      import { startBroker } from 'ottla';
      const port = ${await freePort()};
      const other = createServer((socket) => socket.destroy()).listen(port, '0.0.0.0');
      await once(other, 'listening');
      const rejection = await startBroker({ port }).then((broker) => broker.close(), (error) => error.message);
      await once(other.close(), 'close');
      await (await startBroker({ port })).close();
      console.log(rejection);`;
    expect(await outputOf(script('port.mjs', program))).toMatch(/the port is in use/);
  });

  test('the name of a device is rejected, and the longest name works although its path has over 260 characters', async () => {
    const program = `
      import { startBroker } from 'ottla';
      const device = await startBroker({ topics: ['nul.events'] }).catch((error) => error.message);
      const topics = ['nul', 'x'.repeat(249)];
      const broker = await startBroker({ topics });
      for (const topic of topics) await broker.produce(topic, ['a']);
      const counts = await Promise.all(topics.map(async (topic) => (await broker.records(topic)).length));
      await broker.close();
      console.log(JSON.stringify({ device, counts }));`;
    const printed: unknown = JSON.parse(await outputOf(script('names.mjs', program)));
    expect(printed).toEqual({ device: expect.stringContaining('reserves for the device NUL'), counts: [1, 1] });
    expect(leftovers()).toEqual([]);
  });

  describe('a cluster', () => {
    const inDirectory = ['--data-dir', 'cluster'];
    const start = () => ottla(['cluster', 'start', '--detach', '--brokers', '1', '--port', '0', ...inDirectory]);
    const pathOf = (name: string) => join(wine.project, 'cluster', 'node-1', name);

    test('says that it cannot pause, is not stopped through a copy of its notes, and stops cleanly', async () => {
      await start();
      for (const verb of ['pause', 'resume']) {
        const rejected = await wine.ottla(['cluster', verb, '1', ...inDirectory]).ended;
        expect(rejected).toMatchObject({ code: 1, stderr: expect.stringMatching(NO_PAUSE) });
      }
      expect(readFileSync(pathOf('node.log'), 'utf8')).not.toMatch(/paused|resumed/);
      for (const name of ['../cluster.json', 'process.json', 'server.properties', 'data/.lock']) {
        write(join('copy', 'node-1', name), readFileSync(pathOf(name), 'utf8'));
      }
      const copy = await wine.ottla(['cluster', 'kill', '1', '--data-dir', 'copy']).ended;
      expect(copy.stderr).toBe('ottla cluster: node 1 is not running\n');
      await ottla(['cluster', 'stop', ...inDirectory]);
      expect([hasStoppedCleanly('cluster/node-1/data'), leftovers()]).toEqual([true, []]);
    });

    test('of a release before 0.3.0 is stopped, and a process that gets its id afterwards is left alone', async () => {
      await start();
      const noted = readJson(pathOf('process.json'));
      const notes = join(wine.temporary, 'ottla-running-brokers');
      const noteFile = join(notes, `${noted['pid']}.json`);
      await until('the node has written its note', () => existsSync(noteFile) && readFileSync(noteFile).length > 0);
      const note = readJson(noteFile);
      const lock = readJson(pathOf('data/.lock'));
      change(pathOf('process.json'), { startedAt: '', config: undefined });
      await ottla(['cluster', 'stop', ...inDirectory]);
      expect(readFileSync(pathOf('node.log'), 'utf8')).toMatch(/---- stopped ----\n$/);

      const bystander = script(
        'bystander.cjs',
        `console.log(JSON.stringify({ pid: process.pid }));
        setInterval(() => require('node:fs').existsSync('dismissed') && process.exit(0), 50);`,
      );
      const { pid } = await printedBy(bystander);
      for (const startedAt of ['', noted['startedAt']]) {
        // Each stop removes the lock file.
        writeFileSync(pathOf('data/.lock'), JSON.stringify({ ...lock, pid }));
        writeFileSync(pathOf('process.json'), JSON.stringify({ ...noted, pid, startedAt }));
        writeFileSync(noteFile, JSON.stringify({ ...note, pid, startedAt }));
        await ottla(['cluster', 'stop', ...inDirectory]);
        expect((await wine.ottla(['kafka-server-stop']).ended).stdout).toBe('No kafka server to stop\n');
      }
      expect([existsSync(pathOf('process.json')), readdirSync(notes)]).toEqual([false, []]);
      write('dismissed', '');
      await outputOf(bystander);
    });
  });

  test('startCluster() hands partitions over at a stop, and neither it nor the web UI can pause', async () => {
    const program = `
      import { request } from 'node:http';
      import { text } from 'node:stream/consumers';
      import { startCluster } from 'ottla';
      // With this session, only a hand-over gives a partition a new leader in time.
      const config = { 'broker.session.timeout.ms': 600000 };
      const cluster = await startCluster({ brokers: 2, dataDir: 'library', config, topics: [{ name: 't', partitions: 2 }] });
      const library = await cluster.pause(2).catch((error) => error.message);
      const page = await new Promise((resolve) => {
        const options = { method: 'POST', agent: false, headers: { 'content-type': 'application/json' } };
        request(cluster.url + '/_/cluster/nodes/1', options, (answer) => resolve(text(answer))).end('{"action":"pause"}');
      });
      await cluster.stop(2);
      await cluster.produce('t', [0, 1].map((partition) => ({ partition, value: 'v' })));
      const count = (await cluster.records('t')).length;
      await cluster.close();
      // The end of this process must remove a temporary cluster that nobody closes.
      await startCluster({ brokers: 1 });
      console.log(JSON.stringify({ library, page, count }));
      process.exit(0);`;
    const before = leftovers();
    const noPause = expect.stringMatching(NO_PAUSE);
    expect(JSON.parse(await outputOf(script('library.mjs', program)))).toEqual({
      library: noPause,
      page: noPause,
      count: 2,
    });
    expect([1, 2].map((id) => hasStoppedCleanly(`library/node-${id}/data`))).toEqual([true, true]);
    expect(leftovers()).toEqual(before);
  });

  test('--exit-with-parent stops cleanly', async () => {
    // Node itself kills a child that is not detached when it ends.
    const program = `
      const args = ['serve', '--port', '0', '--ephemeral', '--exit-with-parent', '--output', 'json'];
      const options = { detached: true, stdio: ['ignore', 'pipe', 'ignore'] };
      const { stdout } = require('node:child_process').spawn(process.execPath, ['node_modules/ottla/bin/ottla', ...args], options);
      stdout.once('data', (line) => process.stdout.write(line, () => process.exit(0)));`;
    expect(await outputOf(script('parent.cjs', program))).toMatch(/"dataDir":".*ottla-broker-/);
    await until('the broker has removed its files', () => leftovers().length === 0);
  });

  test('compose finds scripts that are mounted in every form, and down stops cleanly', async () => {
    const mounted = (name: string): string =>
      wine.windowsPath(
        write(`shop/${name}.sh`, `kafka-topics --bootstrap-server kafka:9092 --create --topic ${name}\n`),
      );
    for (const name of ['relative', 'backslash', 'long', 'home']) mounted(name);
    const volumes = [
      './relative.sh:/init.sh',
      '.\\backslash.sh:/init.sh',
      `${mounted('drive')}:/init.sh`,
      `${mounted('slashes').replaceAll('\\', '/')}:/init.sh:ro`,
      { type: 'bind', source: './long.sh', target: '/init.sh' },
      '~/home.sh:/init.sh',
    ];
    const image = 'apache/kafka:4.0.0';
    const kafka = { image, ports: [`${await freePort()}:9092`], volumes: ['./data:/var/lib/kafka/data'] };
    const others = volumes.map((volume, i) => [`init-${i}`, { image, volumes: [volume], command: 'bash /init.sh' }]);
    const cwd = dirname(
      write('shop/compose.yaml', JSON.stringify({ services: { kafka, ...Object.fromEntries(others) } })),
    );
    // Wine sets USERPROFILE itself, so the home directory's file is put there.
    copyFileSync(join(cwd, 'home.sh'), join(wine.temporary, '..', 'home.sh'));
    const compose = (...args: string[]) => ottla(['compose', '--data-dir', 'projects', ...args], { cwd });
    await compose('up', '-d');
    const topics = await compose('exec', 'kafka', 'kafka-topics', '--bootstrap-server', 'localhost:9092', '--list');
    expect(topics.trim().split('\n')).toEqual(['backslash', 'drive', 'home', 'long', 'relative', 'slashes']);
    await compose('down');
    const [project = ''] = readdirSync(join(cwd, 'projects'));
    expect(hasStoppedCleanly(`shop/projects/${project}/node-1/data`)).toBe(true);
  });

  test("npm's shims run Kafka's scripts, from the start of a daemon to its stop", { timeout: SLOW_MS }, async () => {
    // npm writes shims only on Windows, so its own module writes them here.
    const npm = (await run('npm', ['exec', '-c', 'echo "$npm_execpath"'])).stdout.trim();
    const writeShim: (from: string, to: string) => Promise<void> = createRequire(npm)('cmd-shim');
    const call = async (name: string, ...args: string[]) => {
      await writeShim(join(wine.project, 'node_modules/ottla/bin', name), join(wine.project, name));
      // Wine's cmd ends a batch file at this jump to a missing label, where Windows goes on with the line.
      write(
        `${name}.cmd`,
        readFileSync(join(wine.project, `${name}.cmd`), 'utf8').replace(/^endLocal .*COMSPEC% & /m, ''),
      );
      const line = JSON.stringify([`${name}.cmd`, ...args].join(' '));
      return outputOf(script('shim.cjs', `require('child_process').execSync(${line}, { stdio: 'inherit' })`));
    };
    const address = `127.0.0.1:${await freePort()}`;
    write('shim.properties', `listeners=PLAINTEXT://${address}\nlog.dirs=shim-data`);
    await call('kafka-server-start.sh', '-daemon', 'shim.properties');
    expect(await call('kafka-topics.sh', '--bootstrap-server', address, '--create', '--topic', 't')).toContain(
      'Created topic t.',
    );
    await call('kafka-server-stop.sh', 'shim.properties');
    expect(hasStoppedCleanly('shim-data')).toBe(true);
  });

  describe('ottla exec', () => {
    const words = ['two words', 'a&echo', 'a|b>c', '', 'größe', 'C:\\my app\\', '(x)^!', 'say "hi"'];
    beforeAll(() => {
      write('arguments.cjs', 'console.log(JSON.stringify(process.argv.slice(2))); process.exitCode = 3;');
      write('my tool.cmd', '@node "%~dp0arguments.cjs" %*\r\n');
    });

    // Wine's cmd reads the percent signs in `%*` of a batch file a second time. So only node.exe gets some.
    test.each([
      [
        ['node', 'arguments.cjs'],
        [...words, '%PATH%', '5%', 'two\nlines'],
      ],
      [['my tool'], words],
    ])('passes arguments to %j unchanged', async (command, args) => {
      const { code, stdout, stderr } = await wine.ottla(['exec', '--', ...command, ...args]).ended;
      expect({ code, stdout, stderr }).toEqual({ code: 3, stdout: `${JSON.stringify(args)}\n`, stderr: '' });
      expect(leftovers()).toEqual([]);
    });

    test('rejects a line break for a batch file, where it would start another command', async () => {
      const { code, stdout, stderr } = await wine.ottla(['exec', '--', 'my tool', 'a\necho b']).ended;
      expect([code, stdout, stderr]).toEqual([126, '', expect.stringMatching(/my tool cannot be run: .*line breaks/)]);
    });
  });

  test('a broker starts without the native packages, stores a record, and says so once', async () => {
    const program = `
      import { startBroker } from 'ottla';
      const broker = await startBroker({ topics: ['t'], logger: { info() {}, warn: console.error, error: console.error } });
      await broker.produce('t', [{ value: 'v' }]);
      console.log((await broker.waitForRecords('t', 1, { timeoutMs: 60000 }))[0].value);
      await broker.close();`;
    const { code, stdout, stderr } = await wine.node([wine.windowsPath(write('plain.mjs', program))], {
      env: wine.withoutNativePackages,
    }).ended;
    expect({ code, stdout, stderr }).toEqual({
      code: 0,
      stdout: 'v\n',
      stderr: expect.stringMatching(/^.*Visual C\+\+ runtime.*more slowly\n$/),
    });
  });
});
