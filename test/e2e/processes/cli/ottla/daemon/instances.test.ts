/** Goal: `ottla ps` names every broker, cluster and compose project, and `stop`, `logs` and `purge` act on exactly the named one. */
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { MAX_LOG_BYTES } from '../../../../../../src/common/base/system/files/log-file.ts';
import { BackgroundProcess, freePort, repository } from '../../../../../support/processes.ts';
import { until } from '../../../../../support/wait.ts';
import { User } from './harness.ts';

const user = new User();

const states = async (): Promise<string[]> => (await user.rows()).map(({ name, state }) => `${name} ${state}`);
const completed = async (...words: string[]): Promise<string[]> =>
  (await user.run('completion', 'candidates', 'ottla', ...words, '')).stdout.match(/^\S+/gm) ?? [];

async function composeFile(directory: string): Promise<string> {
  mkdirSync(user.path(directory), { recursive: true });
  const path = user.path(directory, 'compose.yaml');
  writeFileSync(path, `services: {kafka: {image: apache/kafka, ports: ["${await freePort()}:9092"]}}`);
  return path;
}

test('each kind is listed, and is stopped, read and removed by its name', async () => {
  const started = await Promise.all([
    user.spawn(['serve', '-d', '--port', '0']),
    user.spawn(['cluster', 'start', '-d', '--brokers', '1', '--port', `${await freePort()}`, '--data-dir', 'mine']),
    user.spawn(['compose', '-f', await composeFile('shop'), 'up', '-d']),
  ]);
  expect(started.map(({ code }) => code)).toEqual([0, 0, 0]);
  const rows = await user.rows();
  const running = { state: 'running', url: expect.stringMatching(/^http:\/\/localhost:\d+$/) };
  expect(rows).toMatchObject([
    { name: 'default', kind: 'broker', dataDir: user.path('ottla', 'broker'), ...running },
    { name: expect.stringMatching(/^mine-\w{4}$/), kind: 'cluster', dataDir: user.path('mine'), ...running },
    { name: 'shop', kind: 'compose', ...running },
  ]);
  expect(rows.every(({ sizeBytes }) => sizeBytes > 0)).toBe(true);
  const names = rows.map(({ name }) => name);
  const mine = names[1] ?? '';

  for (const command of ['stop', 'logs', 'purge']) {
    const stderr = expect.stringContaining(command === 'logs' ? 'Using "' : names.join(', '));
    expect(await user.run(command)).toMatchObject({ code: command === 'logs' ? 0 : 1, stderr });
    expect((await user.run(command, 'shpo')).stderr).toContain('Did you mean shop?');
    expect(await completed(command)).toEqual(names);
  }
  expect(await user.run('purge', 'shop')).toMatchObject({ code: 1, stderr: expect.stringContaining('--yes') });
  expect((await user.run('purge', '', '--yes')).code).toBe(1);
  expect((await user.run('serve', '--name', 'shop')).stderr).toContain('compose project "shop" already exists');

  expect((await user.run('stop', 'shop', mine)).code).toBe(0);
  expect(await states()).toEqual(['default running', `${mine} stopped`, 'shop stopped']);
  expect(await completed('stop')).toEqual(['default']);
  expect(JSON.parse((await user.run('stop', 'shop', '--output', 'json')).stdout)).toMatchObject({ wasRunning: false });
  expect((await user.run('logs', mine)).stdout).toMatch(/^node 1 {2}\| .*node 1 starts/);
  const last = JSON.parse((await user.run('logs', 'shop', '-n', '1', '--output', 'json')).stdout);
  expect(last).toMatchObject({ name: 'shop', service: 'kafka', line: expect.any(String) });
  const intruder = await user.run('serve', '-d', '--port', '0', '--data-dir', rows[2]?.dataDir ?? '');
  expect([intruder.code, intruder.stderr]).toEqual([1, expect.stringContaining('belongs to compose project')]);
  const [, ...startWords] = rows[2]?.startCommand?.split(' ') ?? [];
  expect((await user.spawn(startWords)).code).toBe(0);

  // Releases without `ottla ps` left no records.
  await user.run('stop', 'default');
  rmSync(user.path('ottla', 'instances'), { recursive: true });
  expect(await states()).toEqual(['default stopped', 'shop running']);
  expect((await user.run('purge', 'default', 'shop', '--yes')).code).toBe(0);
  expect(await user.rows()).toEqual([]);
  expect(['compose', 'logs', 'instances'].flatMap((kind) => readdirSync(user.path('ottla', kind)))).toEqual([]);
});

test.each(['stop', 'logs', 'purge'])('%s answers a wrong name in JSON, too', async (command) => {
  const { code, stdout, stderr } = await user.run(command, 'nobody', '--output', 'json');
  expect([code, JSON.parse(stdout)]).toMatchObject([1, { error: stderr.trim(), code: 'NOT_FOUND' }]);
});

test('two projects with one name keep their names', async () => {
  for (const directory of ['b', 'a'])
    await user.run('compose', '-f', await composeFile(join(directory, 'app')), 'up', '--no-start');
  const [first, second] = await user.rows();
  expect([first?.name, second?.name]).toEqual(['app', expect.stringMatching(/^app-\w{4}$/)]);
  await user.run('purge', 'app', '--yes');
  expect(await user.rows()).toEqual([second]);
});

test('purge leaves the files of the user, links with their targets, and a directory that another Kafka has taken over', async () => {
  for (const directory of ['real', 'precious']) mkdirSync(user.path(directory));
  symlinkSync(user.path('real'), user.path('link'), 'junction');
  writeFileSync(user.path('precious', 'partition.metadata'), 'mine');
  await user.detach('--name', 'shop', '--override', 'log.dirs=link,second,third');
  user.env = { ...user.env, TMPDIR: user.path('precious') };
  expect(await states()).toEqual(['shop running']);
  expect((await user.run('cluster', 'list')).stderr).toMatch(
    /^Single brokers, .*: shop\. For all instances, run: ottla ps\n$/,
  );
  await user.run('stop');
  symlinkSync(user.path('precious'), user.path('real', 'orders-0'), 'junction');
  writeFileSync(user.path('second', 'notes.txt'), 'mine');
  writeFileSync(user.path('third', 'meta.properties'), 'cluster.id=MkU3OEVBNTcwNTJENDM2Qg');
  const { keptFiles } = JSON.parse((await user.run('purge', 'shop', '--yes', '--output', 'json')).stdout);
  expect(keptFiles).toEqual([user.path('second', 'notes.txt'), user.path('link', 'orders-0')]);
  const left = ['real', 'precious', 'second'].map((directory) => readdirSync(user.path(directory)));
  expect(left).toEqual([['orders-0'], ['partition.metadata'], ['notes.txt']]);
  expect(existsSync(user.path('third', 'meta.properties'))).toBe(true);
});

test('a running broker keeps its log within the limit, and logs -f goes on', async () => {
  await user.detach('--name', 'shop', '--port', '0', '--verbose');
  const path = user.path('ottla', 'logs', 'shop.log');
  appendFileSync(path, `${'x'.repeat(1023)}\n`.repeat(MAX_LOG_BYTES / 1024));
  const words = [join(repository, 'bin', 'ottla'), 'logs', '-f', '-n', '1'];
  const follower = new BackgroundProcess(process.execPath, words, { env: user.env });
  await follower.untilPrinted(/x\n/);
  let count = 0;
  await until('the log is emptied', async () => {
    await user.run('topics', 'create', `topic-${count++}`, '--profile', 'shop');
    return statSync(path).size < MAX_LOG_BYTES;
  });
  await user.run('topics', 'create', 'last', '--profile', 'shop');
  await follower.untilPrinted(/topic-0.*last/s);
  await follower.stop();
  expect(await user.run('purge', '--yes')).toMatchObject({ code: 1, stderr: expect.stringContaining('needs a name') });
  await user.run('purge', 'shop', '--yes');
  expect(readdirSync(user.path('ottla', 'logs'))).toEqual([]);
});
