/**
 * Goal: everyday work with a cluster gives true answers: "ready" is true, old network cuts and old log lines have no
 * effect, a copied directory is independent, and earlier choices can be changed.
 */

import { cpSync, existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { systemClock } from '../../../../../src/common/base/clock.ts';
import { systemRandom } from '../../../../../src/common/base/random.ts';
import { nodeFileSystem } from '../../../../../src/common/base/system/files/file-system.ts';
import { identifyProcess } from '../../../../../src/common/base/system/processes/process-identity.ts';
import { Cluster } from '../../../../../src/local/cluster/cluster.ts';
import { unreadyNodes } from '../../../../../src/local/cluster/readiness.ts';
import { ottla } from '../../../../support/built-ottla.ts';
import type { StartedCluster } from '../../../../support/clusters.ts';
import {
  BackgroundProcess,
  createTempDir,
  freePort,
  isInstalled,
  removeTempDir,
  repository,
} from '../../../../support/processes.ts';
import { until } from '../../../../support/wait.ts';

let parent: string;
let clusterDir: string;
beforeEach(() => {
  parent = createTempDir();
  clusterDir = join(parent, 'cluster');
});
afterEach(async () => {
  for (const name of ['cluster', 'other', 'copy', 'moved']) {
    await ottla('ottla', ['cluster', 'purge', '--yes', '--data-dir', join(parent, name)]);
  }
  removeTempDir(parent);
});

const verbIn = (directory: string, name: string, ...args: string[]) =>
  ottla('ottla', ['cluster', name, ...args, '--data-dir', directory], { timeoutMs: 90_000 });
const verb = (name: string, ...args: string[]) => verbIn(clusterDir, name, ...args);

async function start(...args: string[]): Promise<StartedCluster> {
  const { stdout, stderr, code } = await verb('start', '--detach', '--output', 'json', ...args);
  expect([code, stderr]).toEqual([0, '']);
  return JSON.parse(stdout) as StartedCluster;
}

async function states(directory = clusterDir): Promise<string[]> {
  const { stdout } = await verbIn(directory, 'status', '--output', 'json');
  return (JSON.parse(stdout) as { nodes: { state: string }[] }).nodes.map(({ state }) => state);
}

test('a cluster does not start when another broker has its port, and says so at once', async () => {
  const port = await freePort();
  await start('--brokers', '1', '--port', String(port));
  await verb('stop');
  const hint = 'other ports with --port, or free ones with --port 0.\n';
  const stranger = createServer((socket) => socket.destroy());
  await new Promise<void>((resolve) => stranger.listen(port, '127.0.0.1', resolve));
  const rejected = await verb('start', '--detach').finally(() => new Promise((resolve) => stranger.close(resolve)));
  expect(rejected.stderr).toBe(`ottla cluster: port ${port} is in use by another process. Choose ${hint}`);
  const other = join(parent, 'other');
  const taken = ['--detach', '--brokers', '1', '--port', String(port)];
  expect((await verbIn(other, 'start', ...taken)).code).toBe(0);
  const { stdout, stderr, code } = await verb('start', '--detach');
  expect([stdout, stderr, code]).toEqual([
    '',
    expect.stringMatching(
      new RegExp(
        `^ottla cluster: port ${port} is in use by cluster "(other-\\w+)" .*Use --port 0 for free ports, or free this port with: ottla stop \\1`,
      ),
    ),
    1,
  ]);
  expect(await states()).toEqual(['stopped']);
  const foreign = Cluster.open(clusterDir, {
    fileSystem: nodeFileSystem,
    clock: systemClock,
    random: systemRandom,
    command: { program: '', args: [] },
  });
  expect(await unreadyNodes(foreign, [1]), 'the other broker has the same node id').toEqual([1]);
});

test('all clusters of a user are listed, and a port conflict names the cluster that has the port', async () => {
  const env = { XDG_DATA_HOME: parent };
  const run = (...args: string[]) => ottla('ottla', ['cluster', ...args], { env, timeoutMs: 90_000 });
  const listed = join(parent, 'ottla', 'cluster');
  expect((await run('list')).stdout).toBe('there is no cluster; start one with: ottla cluster start\n');
  const port = await freePort();
  await run('start', '--detach', '--brokers', '1', '--port', String(port));
  expect((await run('list')).stdout).toBe(`${listed}\n  running, localhost:${port}\n`);
  const second = await run('start', '--detach', '--port', String(port), '--data-dir', clusterDir);
  expect([second.code, second.stderr]).toEqual([
    1,
    expect.stringContaining(`in use by cluster "cluster" (data in ${listed}). `),
  ]);
  await run('purge', '--yes');
});

test('the error for a node that ends quotes the decisive log line, not older ones', async () => {
  await start('--brokers', '1', '--port', `${await freePort()}`);
  await verb('stop');
  const path = join(clusterDir, 'node-1', 'node.log');
  expect(readFileSync(path, 'utf8')).toMatch(/^\[\d{4}-\d\d-\d\d \d\d:\d\d:\d\d,\d{3}\] ---- node 1 starts ----\n/);
  writeFileSync(path, `${readFileSync(path, 'utf8')}[2020-01-01 00:00:00,000] an old error\n`);
  writeFileSync(join(clusterDir, 'node-1', 'data', 'meta.properties'), 'version=1\nnode.id=7\ncluster.id=x\n');
  const { stderr, code } = await verb('start', '--detach');
  expect([code, stderr]).toEqual([1, expect.stringMatching(/^ottla cluster: node 1 ended: .+\n\(its log: .*\)\n$/)]);
  expect(stderr).not.toContain('an old error');
});

test('a network cut ends with stop, and when all nodes are dead', async () => {
  await start('--brokers', '2', '--controllers', '1', '--port', `${await freePort()}`);
  await verb('partition', '1,2', '/', '3');
  expect((await verb('stop')).code).toBe(0);
  await start();
  await verb('partition', '1,2', '/', '3');
  for (const id of ['1', '2', '3']) await verb('kill', id);
  await start();
});

test('start does not wait for nodes that are cut off or paused, and says how to bring them back', async () => {
  await start('--brokers', '3', '--port', `${await freePort()}`);
  await verb('partition', '1', '/', '2,3');
  await verb('kill', '1');
  const cut = await verb('start', '--detach');
  expect([cut.code, cut.stderr]).toEqual([
    0,
    expect.stringMatching(
      /^ottla cluster: node 1 cannot reach a majority of the controllers; fix it with: ottla cluster heal --data-dir \S+\n$/,
    ),
  ]);
  await verb('heal');
  await verb('pause', '2');
  expect((await verb('start', '--detach')).stderr).toContain(
    'node 2 is paused; fix it with: ottla cluster resume 2 --data-dir ',
  );
  await verb('pause', '3');
  const frozen = await verb('start', '--detach');
  expect([frozen.code, frozen.stderr]).toEqual([
    1,
    expect.stringMatching(/ottla cluster resume 2 --data-dir \S+ && ottla cluster/),
  ]);
});

test('purge without a terminal needs --yes', async () => {
  await start('--brokers', '1', '--port', `${await freePort()}`);
  const { code, stderr } = await verb('purge');
  expect([code, stderr]).toEqual([1, expect.stringContaining('--yes')]);
  expect(await states()).toEqual(['running']);
});

test.skipIf(!isInstalled('script'))('Ctrl-C at the question of purge removes nothing', async () => {
  await start('--brokers', '1', '--port', `${await freePort()}`);
  const line = ['exec', process.execPath, join(repository, 'bin/ottla'), 'cluster', 'purge', '--data-dir', clusterDir];
  const terminal = new BackgroundProcess('script', ['-qfec', line.join(' '), '/dev/null'], { env: { TERM: 'xterm' } });
  await terminal.untilPrinted(/\(y\/N\)/);
  // The length of the path decides where the line breaks.
  expect(stripVTControlCharacters(terminal.stdout).replaceAll(/\s/g, '')).toContain('withallitsdata?');
  terminal.child.stdin.write('\u0003');
  await until('it ends', () => terminal.exit !== undefined);
  expect([terminal.exit?.code, await states()]).toEqual([130, ['running']]);
  expect(terminal.stdout).not.toContain('Exception');
});

test.skipIf(!isInstalled('script'))('kill asks for its node on a terminal, and needs it in a script', async () => {
  await start('--brokers', '1', '--port', '0');
  expect(await verb('kill')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("missing required argument 'node'"),
  });
  const line = ['exec', process.execPath, join(repository, 'bin/ottla'), 'cluster', 'kill', '--data-dir', clusterDir];
  const terminal = new BackgroundProcess('script', ['-qfec', line.join(' '), '/dev/null'], { env: { TERM: 'xterm' } });
  await terminal.untilPrinted(/Node to kill:[\s\S]*running/);
  terminal.child.stdin.write('\r');
  await until('it ends', () => terminal.exit !== undefined);
  expect([terminal.exit?.code, await states()]).toEqual([0, ['stopped']]);
});

test('ports and properties can be changed while the cluster is stopped, and the changes are printed', async () => {
  await start('--brokers', '3', '--port', `${await freePort()}`, '--override', 'num.partitions=3');
  const port = await freePort();
  const change = ['--detach', '--port', String(port), '--override', 'num.partitions=6'];
  const rejected = await verb('start', ...change);
  expect([rejected.code, rejected.stderr]).toEqual([
    1,
    expect.stringMatching(/stop it first: ottla stop ottla-test-\S+\. /),
  ]);
  await verb('stop');
  const { code, stderr } = await verb('start', ...change, '--override', 'num.partitons=6');
  expect([code, stderr.split('\n').map((line) => line.replace('ottla cluster: ', ''))]).toEqual([
    0,
    [
      'num.partitions is 6 (before: 3)',
      'num.partitons is 6 (before: not set)',
      expect.stringMatching(`^the brokers are on ${port}, ${port + 1}, ${port + 2} \\(before: `),
      'WARNING: the property num.partitons is not known to Kafka 4.4 and has no effect (from --override, which the cluster remembers)',
      '',
    ],
  ]);
  const at = ['--bootstrap-server', `localhost:${port}`, '--topic', 'orders'];
  await ottla('kafka-topics', [...at, '--create']);
  expect((await ottla('kafka-topics', [...at, '--describe'])).stdout).toContain('PartitionCount: 6');
});

test('the web UI can be turned off for a whole cluster, until it is turned on again', async () => {
  const started = await start('--brokers', '1', '--port', `${await freePort()}`, '--no-page');
  const page = `http://${started.bootstrapServers}/`;
  await expect(fetch(page)).rejects.toThrow();
  const restart = async (...args: string[]) => {
    await verb('stop');
    return verb('start', '--detach', ...args);
  };
  expect((await restart()).stdout).not.toContain('web UI on');
  await expect(fetch(page)).rejects.toThrow();
  const again = await restart('--page');
  expect([again.stderr, again.stdout]).toEqual([
    'ottla cluster: the brokers serve the web UI again\n',
    expect.stringContaining('web UI on'),
  ]);
  expect((await fetch(page)).status).toBe(200);
});

test('a copy of a running cluster’s directory is a separate, stopped cluster; a moved directory still finds its nodes', async () => {
  await start('--brokers', '1', '--port', `${await freePort()}`);
  const { pid } = JSON.parse(readFileSync(join(clusterDir, 'node-1', 'process.json'), 'utf8')) as { pid: number };
  const copy = join(parent, 'copy');
  cpSync(clusterDir, copy, { recursive: true });
  expect(await states(copy)).toEqual(['stopped']);
  expect((await verbIn(copy, 'kill', '1')).stderr).toBe('ottla cluster: node 1 is not running\n');
  expect((await verbIn(copy, 'purge', '--yes')).code).toBe(0);
  expect([identifyProcess(pid) !== undefined, existsSync(copy)]).toEqual([true, false]);

  const moved = join(parent, 'moved');
  renameSync(clusterDir, moved);
  expect(await states(moved)).toEqual(['running']);
  await verbIn(moved, 'kill', '1');
  expect((await verbIn(moved, 'start', '--detach')).code).toBe(0);
  rmSync(clusterDir, { recursive: true, force: true });
});

test('a new broker gets the port after the last one, or the next free port', async () => {
  const port = await freePort();
  await start('--brokers', '1', '--port', String(port));
  const taken = createServer();
  await new Promise<void>((resolve) => taken.listen(port + 1, 'localhost', resolve));
  expect((await verb('add-broker')).stdout).toBe(`node 2 added on localhost:${port + 2}\n`);
  taken.close();
});

test('the records of a removed broker move to the other brokers', async () => {
  const { bootstrapServers } = await start('--brokers', '1', '--port', '0');
  await verb('add-broker');
  const at = ['--bootstrap-server', bootstrapServers, '--topic', 'orders'];
  await ottla('kafka-topics', [...at, '--create', '--replica-assignment', '2,2']);
  await ottla('kafka-console-producer', at, { input: 'one\ntwo\n' });
  expect((await verb('remove-broker', '1')).stderr).toContain('node 1 is a controller');
  expect((await verb('remove-broker', '2')).stdout).toBe('node 2 removed\n');
  expect([await states(), existsSync(join(clusterDir, 'node-2'))]).toEqual([['running'], false]);
  const read = await ottla('kafka-console-consumer', [...at, '--from-beginning', '--max-messages', '2']);
  expect(read.stdout.split('\n').sort()).toEqual(['', 'one', 'two']);
});

test('status --watch shows at once that a node was killed, before the cluster has fenced it', async () => {
  await start('--brokers', '2', '--controllers', '1', '--port', `${await freePort()}`);
  const watch = ['cluster', 'status', '--watch', '--output', 'json', '--data-dir', clusterDir];
  const watcher = new BackgroundProcess(process.execPath, [join(repository, 'bin/ottla'), ...watch]);
  await watcher.untilPrinted(/"state":"running"/);
  await verb('kill', '1');
  await watcher.untilPrinted(/"state":"stopped"/);
  const line = watcher.stdout.split('\n').find((text) => text.includes('"state":"stopped"')) ?? '';
  const [dead] = (JSON.parse(line) as { nodes: { state: string; isFenced: boolean }[] }).nodes;
  expect(dead).toMatchObject({ state: 'stopped', isFenced: false });
  expect((await watcher.stop('SIGINT')).code).toBe(0);
});
