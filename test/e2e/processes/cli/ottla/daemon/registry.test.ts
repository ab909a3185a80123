/** Goal: all commands see the same local instances, whatever TMPDIR is, and only `purge` makes the registry forget one. */
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { runtimeDirectories } from '../../../../../../src/common/base/system/files/runtime-directory.ts';
import { userTemporaryDirectory } from '../../../../../../src/common/base/system/files/user-directories.ts';
import { ottla as builtOttla } from '../../../../../support/built-ottla.ts';
import { freePort, repository } from '../../../../../support/processes.ts';
import { IS_WINDOWS, tempDirEnv } from '../../../../../support/system.ts';
import { User } from './harness.ts';

const user = new User(builtOttla);

const states = async (): Promise<string[]> => (await user.rows()).map(({ name, state }) => `${name} ${state}`);
const topics = async (): Promise<string> => (await user.run('topics', '--list')).stdout;
const filesIn = (directory: string): string[] => readdirSync(directory).map((name) => join(directory, name));

function change(path: string, fields: object): void {
  writeFileSync(path, JSON.stringify({ ...JSON.parse(readFileSync(path, 'utf8')), ...fields }));
}

/** Continues in a shell with an empty temporary directory. */
function changeTemporaryDirectory(name: string): void {
  mkdirSync(user.path(name));
  user.env = { ...user.env, ...tempDirEnv(user.path(name)) };
}

async function startCluster(): Promise<string> {
  const line = `cluster start -d --brokers 1 --port ${await freePort()} --data-dir disk/kafka`;
  expect(await user.spawn(line.split(' '))).toMatchObject({ code: 0 });
  expect(await user.run('topics', 'create', 'orders')).toMatchObject({ code: 0 });
  return (await user.rows())[0]?.name ?? '';
}

test('a broker is found with any TMPDIR, and only in its own data home', async () => {
  const { pid } = await user.detach('--name', 'shop', '--port', '0', '--topic', 'orders');
  const own = user.env;
  user.env = { ...own, XDG_DATA_HOME: user.path('other'), LOCALAPPDATA: user.path('other') };
  expect(await states()).toEqual([]);
  expect((await user.spawn([], '', 'kafka-server-stop')).stdout).toBe('No kafka server to stop\n');
  user.env = own;
  changeTemporaryDirectory('second');
  expect([await user.rows(), await topics()]).toMatchObject([[{ pid }], 'orders\n']);
  expect((await user.spawn([], '', 'kafka-server-stop')).code).toBe(0);
  expect(await states()).toEqual(['shop stopped']);
});

test.skipIf(IS_WINDOWS)('a broker whose data home cannot be written is found with any TMPDIR', async () => {
  writeFileSync(user.path('ottla'), '');
  const broker = user.start(['serve', '--port', '0', '--data-dir', 'data', '--topic', 'orders']);
  await broker.untilPrinted(/ready/);
  changeTemporaryDirectory('second');
  expect([await user.rows(), await topics()]).toMatchObject([[{ state: 'running' }], 'orders\n']);
  await broker.stop();
  expect(runtimeDirectories(user.env)).toEqual([]);
});

test('the entry of another machine or boot is not taken for a local process', async () => {
  await user.detach('--name', 'shop', '--port', '0');
  const [directory = ''] = runtimeDirectories(user.env);
  const foreign = join(directory, '..', '0123456789ab');
  cpSync(directory, foreign, { recursive: true });
  for (const path of filesIn(foreign))
    change(path, { scope: '0123456789ab', name: 'remote', clusterId: 'other', dataDir: user.path('remote') });
  expect([await states(), filesIn(foreign).length]).toEqual([['shop running'], 1]);
});

test('a broker whose directory is away is missing, and whole when the directory returns', async () => {
  const first = await user.detach('--name', 'shop', '--port', '0', '--data-dir', 'disk/kafka', '--user', 'alice:a');
  await user.run('stop', 'shop');
  renameSync(user.path('disk'), user.path('away'));
  expect((await user.run('ps')).stderr).toContain(`The data of shop is missing from ${user.path('disk', 'kafka')}`);
  expect(await states()).toEqual(['shop missing']);
  renameSync(user.path('away'), user.path('disk'));
  expect(await user.detach('--name', 'shop')).toMatchObject({ clusterId: first.clusterId, security: first.security });
  await user.run('stop', 'shop');
  renameSync(user.path('disk'), user.path('away'));
  expect((await user.run('purge', 'shop', '--yes')).stdout).toContain('no data was deleted');
  expect([await states(), existsSync(user.path('away', 'kafka', 'meta.properties'))]).toEqual([[], true]);
});

test.skipIf(IS_WINDOWS)('a running broker whose directory is deleted stays in the list with its log', async () => {
  const { bootstrapServers } = await user.detach('--name', 'shop', '--port', '0', '--data-dir', 'data');
  rmSync(user.path('data'), { recursive: true });
  changeTemporaryDirectory('second');
  expect(await user.rows()).toMatchObject([{ name: 'shop', state: 'running', isMissing: true }]);
  expect((await user.run('logs', 'shop')).stdout).toContain(bootstrapServers);
});

test.skipIf(IS_WINDOWS)('a cluster whose directory is away keeps its name, and can be stopped and purged', async () => {
  const name = await startCluster();
  renameSync(user.path('disk'), user.path('away'));
  expect(await user.rows()).toMatchObject([{ name, kind: 'cluster', running: 1, isMissing: true }]);
  expect((await user.run('stop', name)).code).toBe(0);
  expect(await states()).toEqual([`${name} missing`]);
  renameSync(user.path('away'), user.path('disk'));
  expect(await states()).toEqual([`${name} stopped`]);
  const directory = user.path('disk', 'kafka');
  cpSync(join(directory, 'node-1'), join(directory, 'node-2026'), { recursive: true });
  expect((await user.run('cluster', 'purge', '--yes', '--data-dir', directory)).code).toBe(0);
  expect([await states(), readdirSync(directory)]).toEqual([[], ['node-2026']]);
  expect(existsSync(join(directory, 'node-2026', 'data', 'orders-0', 'partition.metadata'))).toBe(true);
});

test.skipIf(IS_WINDOWS)('a cluster of an earlier release is found with any TMPDIR, and named as older', async () => {
  const name = await startCluster();
  expect(await user.rows()).toMatchObject([{ isOlderVersion: false }]);
  for (const directory of [user.path('ottla', 'run'), userTemporaryDirectory('running', user.env)])
    rmSync(directory, { recursive: true });
  change(user.path('disk', 'kafka', 'node-1', 'data', '.lock'), { version: undefined });
  expect(await topics()).toBe('orders\n');
  expect((await user.run('ps')).stderr).toContain(`${name} runs an older version of ottla (before 0.6.0).`);
});

test.skipIf(IS_WINDOWS)('the default broker of a release without records is found by its lock file', async () => {
  const { pid } = await user.detach('--port', '0');
  for (const directory of [
    user.path('ottla', 'run'),
    user.path('ottla', 'instances'),
    userTemporaryDirectory('running', user.env),
  ])
    rmSync(directory, { recursive: true });
  change(user.path('ottla', 'broker', '.lock'), { version: undefined });
  expect(await user.rows()).toMatchObject([{ name: 'default', state: 'running', pid }]);
  expect((await user.run('stop', 'default')).code).toBe(0);
  expect(await states()).toEqual(['default stopped']);
});

test.skipIf(process.platform !== 'linux')('one directory in two spellings is one instance', async () => {
  const disk = user.path('strict', 'disk');
  mkdirSync(disk, { recursive: true });
  const layer = join(repository, 'test/e2e/strict-disk/strict-disk.cjs');
  const plain = user.env;
  user.env = { ...plain, OTTLA_STRICT_DISK: user.path('strict'), NODE_OPTIONS: `--require "${layer}"` };
  const names: string[] = [];
  for (const spelling of ['Projects', 'projects']) {
    const { name } = await user.detach('--port', '0', '--data-dir', join(disk, spelling, 'k'));
    names.push(name);
    expect((await user.spawn(['stop', name])).code).toBe(0);
  }
  user.env = plain;
  expect([names[1], await states()]).toEqual([names[0], [`${names[0]} stopped`]]);
});

test('ps is one table at 80 columns, with the disk usage and a mark on the selected instance', async () => {
  await user.detach('--name', 'shop', '--port', '0', '--topic', 'orders:20');
  expect((await user.spawn(['produce', 'orders'], 'one')).code).toBe(0);
  user.env = { ...user.env, OTTLA_PROFILE: 'shop' };
  const lines = (await user.runAtTerminal('ps')).stdout.trimEnd().split('\n');
  expect(lines).toEqual([
    expect.stringMatching(/NAME.*STATE.*ADDRESS.*SIZE/),
    expect.stringMatching(/^shop \* .*running/),
    expect.stringMatching(/^\* Selected/),
  ]);
  expect(Math.max(...lines.map(({ length }) => length))).toBeLessThanOrEqual(80);
  expect((await user.run('ps')).stdout).toMatch(/^NAME +KIND +STATE +ADDRESS +UI +SIZE +DATA\nshop +broker/);
  // The index of one partition has a length of 10 MiB.
  if (process.platform === 'linux') expect((await user.rows())[0]?.sizeBytes).toBeLessThan(10 * 2 ** 20);
});
