/** Goal: `ottla serve` starts, logs, stops and fails as documented, with clear messages and exit codes. */

import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { connect as connectTls } from 'node:tls';
import { afterEach, describe, expect, test } from 'vitest';
import { identifyProcess } from '../../../../../src/common/base/system/processes/process-identity.ts';
import { ottla } from '../../../../support/built-ottla.ts';
import {
  BackgroundProcess,
  createTempDir,
  freePort,
  removeTempDir,
  repository,
  run,
  serve,
} from '../../../../support/processes.ts';
import { IS_WINDOWS, isolatedInstancesEnv, tempDirEnv, withSlashes } from '../../../../support/system.ts';
import { until } from '../../../../support/wait.ts';

const directories: string[] = [];
const processes: BackgroundProcess[] = [];
afterEach(async () => {
  await Promise.all(processes.splice(0).map((process) => process.stop('SIGKILL')));
  for (const directory of directories.splice(0)) removeTempDir(directory);
});

function directory(): string {
  const made = createTempDir();
  directories.push(made);
  return made;
}

function start(args: string[], env: NodeJS.ProcessEnv = {}): BackgroundProcess {
  const process = new BackgroundProcess(
    globalThis.process.execPath,
    [join(repository, 'bin/ottla'), 'serve', ...args],
    { env },
  );
  processes.push(process);
  return process;
}

describe('the ready message', () => {
  test('is on stdout, printed when the broker serves requests', async () => {
    const data = directory();
    const broker = start(['--port', '0', '--data-dir', data, '--topic', 'there:2']);
    const [, address] = await broker.untilPrinted(/^ottla: broker 1 ready on (127\.0\.0\.1:\d+) \(data in .*\)$/m);
    const { stdout } = await ottla('kafka-topics', ['--bootstrap-server', address ?? '', '--list']);
    expect(stdout).toBe('there\n');
    expect(broker.stdout.trimEnd().split('\n')).toHaveLength(2);
  });

  test('is one JSON object with --output json', async () => {
    const { ready, stop } = await serve();
    expect(ready).toMatchObject({ event: 'ready', nodeId: 1 });
    expect(ready.bootstrapServers).toMatch(/^127\.0\.0\.1:\d+$/);
    expect(ready.clusterId).toHaveLength(22);
    expect((await stop()).code).toBe(0);
  });
});

describe('a stop', () => {
  test.each(['SIGINT', 'SIGTERM', 'SIGHUP'] as const)(
    'by %s is clean: exit code 0, the file of a clean shutdown, no lock file',
    async (signal) => {
      const data = directory();
      const broker = await serve(['--topic', 'kept:1'], { dataDir: data });
      expect((await broker.stop(signal)).code).toBe(0);
      expect(existsSync(join(data, '.kafka_cleanshutdown'))).toBe(true);
      expect(existsSync(join(data, '.lock'))).toBe(false);
    },
  );

  test.each(['with', 'without'])('that is requested before a node %s a quorum is open ends its start', async (kind) => {
    const hook = join(directory(), 'hook.cjs');
    // A node binds its ports before it opens its data directory.
    const signalAtListen = `const { prototype } = require('net').Server, { listen } = prototype;
      prototype.listen = function (...args) {
        prototype.listen = listen;
        process.emit('SIGTERM', 'SIGTERM');
        return listen.apply(this, args);
      };`;
    writeFileSync(hook, signalAtListen);
    const [port, controllerPort, absentPort] = [await freePort(), await freePort(), await freePort()];
    const configs = [
      `listeners=PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${controllerPort}`,
      'listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT',
      `controller.quorum.voters=1@127.0.0.1:${controllerPort}${kind === 'with' ? '' : `,2@127.0.0.1:${absentPort}`}`,
    ];
    const data = directory();
    const node = start(['--data-dir', data, ...configs.flatMap((config) => ['--override', config])], {
      ...isolatedInstancesEnv(directory()),
      NODE_OPTIONS: `--require ${JSON.stringify(hook)}`,
    });
    await until('the node exits', () => node.exit !== undefined);
    expect([node.exit?.code, node.stdout], node.stderr).toEqual([0, '']);
    expect(['meta.properties', '.lock'].filter((name) => existsSync(join(data, name)))).toEqual(['meta.properties']);
  });

  test('of an ephemeral broker removes all its files', async () => {
    const parent = mkdtempSync(join(tmpdir(), 'ottla-parent-'));
    directories.push(parent);
    const broker = await serve(['--topic', 'gone:1'], { env: tempDirEnv(parent) });
    // Newer versions of Node keep compiled code there, too, and on Windows each process has a mark.
    const ours = () => readdirSync(parent).filter((name) => /^ottla-(?!process-)/.test(name));
    // The data directory, and the file with which tools find the broker.
    expect(ours()).toHaveLength(2);
    await broker.stop();
    expect(ours()).toEqual([]);
  });

  test('and a new start keep topics and their records', async () => {
    const data = directory();
    const first = await serve(['--topic', 'kept:1'], { dataDir: data });
    await ottla('kafka-console-producer', ['--bootstrap-server', first.bootstrap, '--topic', 'kept'], {
      input: 'a\nb\n',
    });
    await first.stop();
    const second = await serve([], { dataDir: data });
    const read = ['--bootstrap-server', second.bootstrap, '--topic', 'kept', '--from-beginning', '--max-messages', '2'];
    expect((await ottla('kafka-console-consumer', read)).stdout).toBe('a\nb\n');
    await second.stop();
  });
});

describe('messages for people', () => {
  test.skipIf(IS_WINDOWS)('the printed commands work without changes, and without an address', async () => {
    // With an ottla on the PATH, the commands would begin with its bare name.
    const path = (process.env['PATH'] ?? '').split(delimiter).filter((entry) => !existsSync(join(entry, 'ottla')));
    const env = isolatedInstancesEnv(directory());
    const broker = start(['--port', '0', '--ephemeral'], { ...env, PATH: path.join(delimiter) });
    await until('the commands are there', () => broker.stderr.includes('Ctrl-C stops'));
    const [create = '', produce = ''] = broker.stderr.split('\n').filter((line) => line.startsWith('  '));
    expect(create).toMatch(/^ {2}bin\/ottla /);
    expect((await run('sh', ['-c', create], { env })).stdout).toBe('Created topic first-topic with 3 partitions.\n');
    expect((await run('sh', ['-c', produce], { env, input: 'a\n' })).code).toBe(0);
    const { stdout } = await ottla('ottla', ['topics', '--output', 'json'], { env });
    expect(JSON.parse(stdout)).toMatchObject([{ topic: 'first-topic', partitions: 3, records: 1 }]);
    await broker.stop('SIGINT');
    expect(broker.stderr).toMatch(/\nottla: the broker has stopped\n$/);
  });

  test('--verbose logs connections, new topics, rebalances and rejected requests', async () => {
    const broker = start(['--port', '0', '--ephemeral', '--verbose']);
    const [, address = ''] = await broker.untilPrinted(/ready on (\S+)/);
    const server = ['--bootstrap-server', address];
    await ottla('kafka-topics', [...server, '--create', '--topic', 'orders', '--partitions', '2']);
    await ottla('kafka-topics', [...server, '--create', '--topic', 'orders']);
    await ottla('kafka-console-producer', [...server, '--topic', 'orders'], { input: 'one\n' });
    const reading = ['--topic', 'orders', '--group', 'workers', '--from-beginning', '--max-messages', '1'];
    await ottla('kafka-console-consumer', [...server, ...reading]);
    expect(broker.stderr).toMatch(/^ottla: \d\d:\d\d:\d\d client ".*" \(.*\) connects from 127\.0\.0\.1:\d+$/m);
    expect(broker.stderr).toContain('topic orders is created, partitions: 2');
    expect(broker.stderr).toMatch(/CreateTopics of client ".*" failed: TOPIC_ALREADY_EXISTS \(orders\)/);
    expect(broker.stderr).toContain('group workers rebalances');
  });

  test('the ready lines name the web UI, and a browser finds it there', async () => {
    const broker = start(['--port', '0', '--ephemeral', '--schema-registry', '0']);
    const [, url = ''] = await broker.untilPrinted(/web UI on (http:\/\/localhost:\d+)\n/);
    const page = await fetch(url);
    expect(page.headers.get('content-type')).toContain('text/html');
    expect(await page.text()).toContain('<title>ottla</title>');
    const [, registryUrl = ''] = await broker.untilPrinted(/schema registry on (http:\/\/localhost:\d+)\n/);
    expect(await (await fetch(`${registryUrl}/subjects`)).json()).toEqual([]);
  });

  test('the built web UI says why it rejects something', async () => {
    const broker = start(['--port', '0', '--ephemeral']);
    const [, url = ''] = await broker.untilPrinted(/web UI on (http:\/\/localhost:\d+)\n/);
    const invalid = await fetch(`${url}/_/topics`, { method: 'POST', body: JSON.stringify({ name: 'my orders' }) });
    expect([invalid.status, await invalid.text()]).toEqual([422, expect.stringContaining('Topic name is invalid')]);
    const missing = await fetch(`${url}/_/records/orders/0/7`);
    expect([missing.status, await missing.text()]).toEqual([404, expect.stringContaining('there is no partition 0')]);
  });

  test('other machines get the web UI only with --page', async () => {
    const closed = start(['--port', '0', '--host', '0.0.0.0', '--ephemeral']);
    const [, port = ''] = await closed.untilPrinted(/ready on \S+:(\d+)/);
    const rejection = await fetch(`http://127.0.0.1:${port}/`);
    expect(rejection.status).toBe(403);
    expect(await rejection.text()).toContain('--page');
    // A container's health check comes from the same machine.
    expect((await fetch(`http://127.0.0.1:${port}/healthz`)).status).toBe(200);
    expect((await fetch(`http://127.0.0.1:${port}/subjects`)).status).toBe(200);
    expect((await fetch(`http://127.0.0.1:${port}/_/doctor`)).status).toBe(200);
    expect((await fetch(`http://127.0.0.1:${port}/_/hello`)).status).toBe(403);
    await closed.untilPrinted(/schema registry on http:\/\/localhost:\d+, only for this machine/);
    const open = start(['--port', '0', '--host', '0.0.0.0', '--ephemeral', '--page']);
    const [, url = ''] = await open.untilPrinted(/web UI on (http:\/\/\S+)/);
    expect((await fetch(url)).status).toBe(200);
    expect(await (await fetch(`${url}/_/hello`)).json()).toMatchObject({ name: expect.stringMatching(/^ephemeral-/) });
  });

  test('a registry port that other machines can reach does not open the web UI', async () => {
    const broker = start(['--port', '0', '--host', '0.0.0.0', '--ephemeral', '--schema-registry', '0']);
    const [, port = ''] = await broker.untilPrinted(/schema registry on http:\/\/localhost:(\d+)/);
    const statusOf = async (path: string) => (await fetch(`http://127.0.0.1:${port}${path}`)).status;
    expect([await statusOf('/subjects'), await statusOf('/_/hello')]).toEqual([200, 403]);
  });

  test('a registry port that is in use ends the start with one sentence', async () => {
    const broker = start(['--port', '0', '--ephemeral', '--schema-registry', '0']);
    const [, registryPort = ''] = await broker.untilPrinted(/schema registry on http:\/\/localhost:(\d+)/);
    const other = start(['--port', '0', '--ephemeral', '--schema-registry', registryPort]);
    expect((await until('it ends', () => other.exit)).code).toBe(1);
    expect(other.stderr).toMatch(
      new RegExp(
        `^ottla serve: port ${registryPort} is in use by broker .* with --schema-registry, or free this port with: ottla stop \\S+\n$`,
      ),
    );
  });

  test('with --no-page, a browser or a TLS client that connects to the port is logged', async () => {
    const broker = start(['--port', '0', '--ephemeral', '--no-page']);
    const [, port = ''] = await broker.untilPrinted(/ready on \S+:(\d+)/);
    await expect(fetch(`http://127.0.0.1:${port}/`)).rejects.toThrow();
    await until('HTTP is named', () => broker.stderr.includes('the client uses HTTP'));
    connectTls({ host: '127.0.0.1', port: Number(port) }).on('error', () => {});
    await until('TLS is named', () => broker.stderr.includes('uses TLS'));
  });

  test.skipIf(IS_WINDOWS)('--exit-with-parent ends the broker when its parent was killed', async () => {
    const data = directory();
    const broker = `"${process.execPath}" bin/ottla serve --port 0 --data-dir "${data}" --exit-with-parent --output json`;
    const parent = new BackgroundProcess('sh', ['-c', `${broker} & wait`]);
    const [line] = await parent.untilPrinted(/\{.*\}/);
    const { pid } = JSON.parse(line) as { pid: number };
    parent.child.kill('SIGKILL');
    await until('the broker has ended', () => identifyProcess(pid) === undefined);
    expect(existsSync(join(data, '.kafka_cleanshutdown'))).toBe(true);
  });
});

test('kafka-server-stop stops all brokers on this machine and waits; without a broker it fails', async () => {
  const env = isolatedInstancesEnv(directory());
  const data = directory();
  const broker = start(['--port', '0', '--data-dir', data], env);
  await broker.untilPrinted(/ready on/);
  expect((await ottla('kafka-server-stop.sh', ['--node-id=7'], { env })).code).toBe(1);
  expect(await ottla('kafka-server-stop.sh', [], { env })).toEqual({ stdout: '', stderr: '', code: 0 });
  expect(existsSync(join(data, '.kafka_cleanshutdown'))).toBe(true);
  expect(await ottla('kafka-server-stop.sh', [], { env })).toEqual({
    stdout: 'No kafka server to stop\n',
    stderr: '',
    code: 1,
  });
});

describe('a broker that cannot start prints the reason in one line, and ends with exit code 1', () => {
  async function failure(args: string[], env: NodeJS.ProcessEnv = {}): Promise<string> {
    const { stdout, stderr, code } = await ottla('ottla', ['serve', ...args], { env });
    expect(stdout).toBe('');
    expect(code).toBe(1);
    expect(stderr).not.toMatch(/\n\s+at /);
    return stderr;
  }

  test('a port that is in use', async () => {
    const server = createServer();
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const address = server.address();
    const port = typeof address === 'object' && address !== null ? address.port : 0;
    expect(await failure(['--ephemeral', '--port', String(port)])).toMatch(
      new RegExp(`^ottla serve: .*${port}.*in use.*--port`),
    );
    await new Promise((resolve) => server.close(resolve));
  });

  test('a directory that is locked by another broker', async () => {
    const data = directory();
    const broker = await serve([], { dataDir: data });
    const said = await failure(['--port', '0', '--data-dir', data]);
    expect(said).toContain(data);
    expect(said).toMatch(/in use|lock/i);
    expect(said).toContain(String(broker.ready.pid));
    await broker.stop();
  });

  test('a data directory that is a file, has a corrupt meta.properties, or belongs to another node', async () => {
    const parent = directory();
    const file = join(parent, 'file');
    writeFileSync(file, '');
    expect(await failure(['--port', '0', '--data-dir', file])).toContain('is not a directory');
    const data = join(parent, 'data');
    await (await serve([], { dataDir: data })).stop();
    expect(await failure(['--port', '0', '--data-dir', data, '--override', 'node.id=7'])).toMatch(
      /belongs to node 1.*node\.id is 7/,
    );
    writeFileSync(join(data, 'meta.properties'), 'version=1\nnode.id=1\n');
    expect(await failure(['--port', '0', '--data-dir', data])).toMatch(
      /meta\.properties is corrupt: it has no cluster\.id/,
    );
  });

  test('a data directory without meta.properties, or with a directory of that name', async () => {
    const data = directory();
    await (await serve([], { dataDir: data })).stop();
    rmSync(join(data, 'meta.properties'));
    expect(await failure(['--port', '0', '--data-dir', data])).toMatch(
      /^ottla serve: .* holds a broker's data but no meta\.properties\. Restore it/,
    );
    expect(existsSync(join(data, 'meta.properties'))).toBe(false);
    mkdirSync(join(data, 'meta.properties'));
    expect(await failure(['--port', '0', '--data-dir', data])).toContain(
      'meta.properties is corrupt: it is a directory',
    );
  });

  test.skipIf(process.platform !== 'linux')('a path where the kernel allows no directory', async () => {
    expect(await failure(['--port', '0', '--data-dir', '/proc/none/broker'])).toContain(
      'the data directory /proc/none',
    );
  });

  test('a missing properties file, a directory in its place, no temporary directory, an empty option', async () => {
    const parent = directory();
    const absent = join(parent, 'absent');
    expect(await failure(['--config', absent])).toBe(`ottla serve: ${absent} does not exist\n`);
    expect(await failure(['--config', parent])).toBe(`ottla serve: ${parent} is a directory, not a file\n`);
    // Node 22 and newer would create the directory for their own cache.
    const env = { ...tempDirEnv(absent), NODE_DISABLE_COMPILE_CACHE: '1' };
    expect(await failure(['--ephemeral', '--port', '0'], env)).toBe(
      `ottla serve: cannot write to the temporary directory: ${absent} does not exist. Set ${IS_WINDOWS ? 'TEMP' : 'TMPDIR'} to a writable directory.\n`,
    );
    expect(await failure(['--data-dir', ''])).toContain('It must not be empty.');
  });

  test('an invalid value, an unknown option, --ephemeral together with --data-dir', async () => {
    expect(await failure(['--ephemeral', '--override', 'num.partitions=many'])).toContain(
      'Invalid value many for configuration num.partitions: Not a number of type INT',
    );
    expect(await failure(['--ephemerl'])).toContain('Did you mean: ottla serve --ephemeral\n');
    expect(await failure(['--ephemeral', '--data-dir', '/x'])).toContain('--ephemeral keeps no data');
  });
});

test("Kafka's own properties file works; an unknown key gets one warning; variables and options override the file", async () => {
  const parent = directory();
  const file = join(parent, 'server.properties');
  writeFileSync(
    file,
    `node.id=5\nlisteners=PLAINTEXT://localhost:0\nlog.dirs=${withSlashes(join(parent, 'data'))}\nnum.partitions=2\nno.such.key=1\n`,
  );
  const broker = start(['--config', file, '--override', 'default.replication.factor=1', '--output', 'json'], {
    KAFKA_NUM_PARTITIONS: '4',
  });
  const [line] = await broker.untilPrinted(/\{.*\}/);
  const ready = JSON.parse(line) as { nodeId: number; bootstrapServers: string };
  expect(ready.nodeId).toBe(5);
  const server = ['--bootstrap-server', ready.bootstrapServers];
  await ottla('kafka-topics', [...server, '--create', '--topic', 'by-default']);
  expect((await ottla('kafka-topics', [...server, '--describe', '--topic', 'by-default'])).stdout).toContain(
    'PartitionCount: 4',
  );
  await until('the warning is there', () => broker.stderr.includes('no.such.key'));
  expect(broker.stderr.match(/no\.such\.key/g)).toHaveLength(1);
});
