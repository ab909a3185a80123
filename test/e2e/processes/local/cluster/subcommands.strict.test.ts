/** Goal: `ottla cluster` shows what runs, loses no data through a mistake, and never leaves half a cluster behind. */
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { identifyProcess } from '../../../../../src/common/base/system/processes/process-identity.ts';
import { ottla } from '../../../../support/built-ottla.ts';
import type { StartedCluster } from '../../../../support/clusters.ts';
import {
  BackgroundProcess,
  createTempDir,
  freePort,
  HAS_PTY,
  removeTempDir,
  repository,
} from '../../../../support/processes.ts';
import { IS_WINDOWS } from '../../../../support/system.ts';
import { until } from '../../../../support/wait.ts';

let directory: string;
let firstPort: string;
beforeEach(async () => {
  firstPort = String(await freePort());
  directory = join(createTempDir(), 'cluster');
});
afterEach(async () => {
  await verb('purge', '--yes');
  removeTempDir(join(directory, '..'));
});

const verb = (name: string, ...args: string[]) =>
  ottla('ottla', ['cluster', name, ...args, '--data-dir', directory], { timeoutMs: 90_000 });

/** Runs `start --detach`, which must succeed, and returns its description of the cluster. */
async function start(...args: string[]): Promise<StartedCluster> {
  const { stdout, stderr, code } = await verb('start', '--detach', '--port', firstPort, '--output', 'json', ...args);
  expect([code, stderr]).toEqual([0, '']);
  return JSON.parse(stdout) as StartedCluster;
}

function pidOf(id: number): number {
  return (JSON.parse(readFileSync(join(directory, `node-${id}`, 'process.json'), 'utf8')) as { pid: number }).pid;
}

/** Sets properties for all nodes that start from now on. */
function setOverrides(overrides: Record<string, string>): void {
  const path = join(directory, 'cluster.json');
  const spec = JSON.parse(readFileSync(path, 'utf8')) as object;
  writeFileSync(path, JSON.stringify({ ...spec, overrides }));
}

const isAlive = (pid: number): boolean => identifyProcess(pid) !== undefined;

test('a first start that fails says why and leaves nothing, so the next start may use other options', async () => {
  const failed = await verb('start', '--detach', '--port', '0', '--brokers', '1', '--override', 'num.partitions=many');
  expect(failed.code).toBe(1);
  expect(failed.stderr).toContain('num.partitions');
  expect(existsSync(directory)).toBe(false);
  expect((await start('--brokers', '1')).nodes).toHaveLength(1);
});

test('a directory that cannot be created gives a plain error message', async () => {
  const file = join(directory, '..', 'file');
  writeFileSync(file, '');
  const { code, stderr } = await ottla('ottla', ['cluster', 'start', '--data-dir', join(file, 'cluster')]);
  // Windows has the same error for a parent that is missing and one that is a file.
  const why = IS_WINDOWS ? 'does not exist' : 'is not a directory';
  expect([code, stderr]).toEqual([1, `ottla cluster: ${join(file, 'cluster')} ${why}\n`]);
});

test('starting twice is harmless, another number of brokers is rejected, and a broken cluster.json can be purged', async () => {
  const first = await start('--brokers', '1');
  expect((await start()).nodes.map(({ pid }) => pid)).toEqual(first.nodes.map(({ pid }) => pid));
  const other = await verb('start', '--detach', '--brokers', '2');
  expect([other.code, other.stderr]).toEqual([1, expect.stringContaining('has --brokers 1;')]);
  writeFileSync(join(directory, 'cluster.json'), '{');
  expect((await verb('status')).code).toBe(0);
  // This is no truncated file, so the registry's copy does not replace it.
  writeFileSync(join(directory, 'cluster.json'), '{}');
  expect((await verb('status')).stderr).toContain(
    'to delete the cluster and its data: ottla cluster purge --data-dir ',
  );
  const pid = pidOf(1);
  expect(isAlive(pid)).toBe(true);
  expect((await verb('purge', '--yes')).code).toBe(0);
  expect([isAlive(pid), existsSync(directory)]).toEqual([false, false]);
});

test('two starts at the same time make one cluster; if they ask for different sizes, one is rejected', async () => {
  const args = ['--detach', '--port', '0', '--output', 'json', '--brokers', '1'];
  const [first, second] = await Promise.all([verb('start', ...args), verb('start', ...args)]);
  expect([first.code, first.stderr, second.code, second.stderr]).toEqual([0, '', 0, '']);
  expect(first.stdout).toBe(second.stdout);
  expect((await verb('purge', '--yes')).code).toBe(0);
  const other = [...args.slice(0, -1), '2'];
  const [third, fourth] = await Promise.all([verb('start', ...args), verb('start', ...other)]);
  expect([third.code, fourth.code].sort()).toEqual([0, 1]);
  expect(third.stderr + fourth.stderr).toContain('has --brokers');
});

test('a property that must differ between nodes cannot be set for all', async () => {
  const { code, stderr } = await verb('start', '--detach', '--port', '0', '--override', `log.dirs=${directory}-logs`);
  expect([code, stderr]).toEqual([1, expect.stringContaining('log.dirs differs from node to node')]);
  expect([existsSync(directory), existsSync(`${directory}-logs`)]).toEqual([false, false]);
});

test('a broker cannot be added to a cluster that does not run', async () => {
  await start('--brokers', '1');
  expect((await verb('stop')).code).toBe(0);
  const { code, stderr } = await verb('add-broker');
  expect([code, stderr]).toEqual([1, expect.stringContaining('the cluster is not running')]);
  expect(existsSync(join(directory, 'node-2'))).toBe(false);
});

test('stop says when the cluster was not running, because the user may mean another one', async () => {
  await start('--brokers', '1');
  expect(await verb('stop')).toEqual({ code: 0, stdout: 'stopped\n', stderr: '' });
  const stderr = expect.stringContaining(`the cluster in ${directory} was not running`);
  expect(await verb('stop')).toEqual({ code: 0, stdout: 'stopped\n', stderr });
});

test('a start that fails does not stop the nodes that ran before', async () => {
  await start('--brokers', '1', '--controllers', '1');
  const controller = pidOf(2);
  await verb('kill', '1');
  setOverrides({ 'num.partitions': 'many' });
  const failed = await verb('start', '--detach');
  expect([failed.code, failed.stderr]).toEqual([1, expect.stringContaining('num.partitions')]);
  expect(isAlive(controller)).toBe(true);
  setOverrides({});
  expect((await start()).nodes.map(({ pid }) => pid)).toEqual([pidOf(1), controller]);
});

test('start with a node id starts that node', async () => {
  await start('--brokers', '1');
  await verb('kill', '1');
  expect((await verb('start', '1')).stdout).toBe('node 1 started\n');
  expect((await verb('start', '1')).stdout).toBe('node 1 runs already\n');
});

test('a broker that cannot be started is not added', async () => {
  await start('--brokers', '1');
  setOverrides({ 'num.partitions': 'many' });
  const before = JSON.parse(readFileSync(join(directory, 'cluster.json'), 'utf8'));
  const failed = await verb('add-broker');
  expect([failed.code, failed.stderr]).toEqual([1, expect.stringContaining('num.partitions')]);
  expect(JSON.parse(readFileSync(join(directory, 'cluster.json'), 'utf8'))).toEqual(before);
  expect(existsSync(join(directory, 'node-2'))).toBe(false);
  setOverrides({});
  expect((await verb('add-broker')).stdout).toMatch(/^node 2 added on localhost:\d+\n$/);
});

test('a foreign process that reuses the pid of a dead node is not taken for the node and gets no signal', async () => {
  await start('--brokers', '1');
  await verb('kill', '1');
  const file = { pid: process.pid, startedAt: '1', isPaused: false };
  writeFileSync(join(directory, 'node-1', 'process.json'), JSON.stringify(file));
  const status = JSON.parse((await verb('status', '--output', 'json')).stdout) as { nodes: { state: string }[] };
  expect(status.nodes.map(({ state }) => state)).toEqual(['stopped']);
  expect((await verb('kill', '1')).stderr).toBe('ottla cluster: node 1 is not running\n');
  expect((await start()).nodes[0]?.pid).toBe(pidOf(1));
});

// Windows tells no command line, so there the holder of the lock cannot be told from another broker on that directory.
test.skipIf(IS_WINDOWS)(
  'a node whose launcher was killed before it wrote process.json is found by the lock it holds',
  async () => {
    await start('--brokers', '1');
    const pid = pidOf(1);
    rmSync(join(directory, 'node-1', 'process.json'));
    expect((await start()).nodes.map((node) => node.pid)).toEqual([pid]);
    expect((await verb('stop')).code).toBe(0);
    expect(isAlive(pid)).toBe(false);
  },
);

describe('in the foreground', () => {
  const command = [join(repository, 'bin/ottla'), 'cluster', 'start', '--brokers', '1'];
  const launch = (...args: string[]) =>
    new BackgroundProcess(process.execPath, [...command, '--port', firstPort, ...args, '--data-dir', directory]);

  test.skipIf(IS_WINDOWS)(
    'the last log lines of a node that ends are shown, and SIGTERM stops the other nodes',
    async () => {
      const launcher = launch('--controllers', '1');
      await launcher.untilPrinted(/cluster of 1 broker ready on/);
      const pids = [pidOf(1), pidOf(2)];
      await verb('kill', '1');
      await until('its death is told', () =>
        /node 1 ended; its last output .*node\.log\):\n {2}/.test(launcher.stderr),
      );
      expect((await launcher.stop()).code).toBe(0);
      expect(launcher.stderr).toContain('ottla cluster: stopping ...');
      expect(pids.map(isAlive)).toEqual([false, false]);
    },
  );

  test('nodes survive a launcher that is killed; the next start finds them, and stop ends them', async () => {
    const launcher = launch();
    await launcher.untilPrinted(/ready on/);
    await launcher.stop('SIGKILL');
    const pid = pidOf(1);
    expect(isAlive(pid)).toBe(true);
    const again = await verb('start', '--detach');
    expect([again.code, again.stdout]).toEqual([0, expect.stringContaining('is running already on')]);
    expect(pidOf(1)).toBe(pid);
    expect((await verb('stop')).code).toBe(0);
    expect(isAlive(pid)).toBe(false);
  });

  test.skipIf(IS_WINDOWS)(
    'a second start brings back a missing node and ends; the nodes stay with the first',
    async () => {
      const launcher = launch('--controllers', '1');
      await launcher.untilPrinted(/ready on/);
      await verb('kill', '1');
      const second = await verb('start');
      expect([second.code, second.stdout]).toEqual([0, expect.stringContaining('ready on')]);
      const pids = [pidOf(1), pidOf(2)];
      expect(pids.map(isAlive)).toEqual([true, true]);
      expect((await launcher.stop()).code).toBe(0);
      expect(pids.map(isAlive)).toEqual([false, false]);
    },
  );

  test.skipIf(IS_WINDOWS)('Ctrl-C while nodes are starting leaves nothing behind', async () => {
    const launcher = launch('--controllers', '3');
    await until('a node runs', () => existsSync(join(directory, 'node-1', 'process.json')));
    const pid = pidOf(1);
    launcher.child.kill('SIGINT');
    await until('it ends', () => launcher.exit !== undefined);
    await until('its nodes end', () => !isAlive(pid));
    // The cluster may have been ready just before the signal.
    expect(launcher.stderr).toMatch(/^(ottla cluster: interrupted\n|)(ottla cluster: stopping \.\.\.\n|)$/);
  });

  // `exec` replaces the shell that `script` starts: dash would handle Ctrl-C itself and exit with 130.
  test.skipIf(!HAS_PTY)('a terminal shows the nodes live; Ctrl-C stops them', async () => {
    const line = ['exec', process.execPath, ...command, '--data-dir', directory].join(' ');
    const terminal = new BackgroundProcess('script', ['-qfec', line, '/dev/null'], { env: { TERM: 'xterm' } });
    await terminal.untilPrinted(/LEADS +PID[\s\S]*active controller[\s\S]*Ctrl-C stops the cluster/);
    const pid = pidOf(1);
    expect(isAlive(pid)).toBe(true);
    terminal.child.stdin.write('\u0003');
    await until('it ends', () => terminal.exit !== undefined);
    expect([terminal.exit?.code, isAlive(pid)]).toEqual([0, false]);
  });

  test.skipIf(!HAS_PTY)('closing the terminal stops the nodes', async () => {
    const line = ['exec', process.execPath, ...command, '--data-dir', directory].join(' ');
    const terminal = new BackgroundProcess('script', ['-qfec', line, '/dev/null'], { env: { TERM: 'xterm' } });
    await terminal.untilPrinted(/Ctrl-C stops the cluster/);
    const pid = pidOf(1);
    expect(isAlive(pid)).toBe(true);
    terminal.child.kill('SIGKILL');
    await until('the node ends', () => !isAlive(pid));
    const { stdout } = await verb('status');
    expect(stdout).toMatch(/stopped/);
  });
});
