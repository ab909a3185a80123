/** Goal: `ottla serve --detach` and `--name` give one ready broker for each name, which comes back as it was. */
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { command as serve } from '../../../../../../src/cli/ottla/serve/command.ts';
import { commandLineOf } from '../../../../../../src/common/base/system/processes/proc-files.ts';
import { readInstanceRecords, writeInstanceRecord } from '../../../../../../src/instances/instance-records.ts';
import { BackgroundProcess, freePort, repository } from '../../../../../support/processes.ts';
import { runCaptured } from '../../../../../support/tool-io.ts';
import { User } from './harness.ts';

const user = new User();

test('starts at once give one broker for each name, and a name brings back its address, data and options', async () => {
  const line = ['--name', 'shop', '--override', 'num.partitions=7', '--topic', 'orders'];
  const [first, second, blog] = await Promise.all([
    user.detach(...line),
    user.detach(...line),
    user.detach('--name', 'blog'),
  ]);
  expect(second).toMatchObject({ pid: first.pid, name: 'shop', dataDir: user.path('ottla', 'brokers', 'shop') });
  expect([first.wasRunning, second.wasRunning].sort()).toEqual([true, undefined]);
  expect(first.stderr + second.stderr).toBe('');
  expect(blog.bootstrapServers).not.toBe(first.bootstrapServers);

  const other = await user.run('serve', '--name', 'shop', '--like-kafka', '--port', '1');
  expect(other).toEqual({
    code: 0,
    stdout: expect.stringContaining(`broker "shop" is already running on ${first.bootstrapServers}`),
    stderr: expect.stringContaining('other options (--port, --override, --like-kafka)'),
  });

  expect((await user.run('stop', 'shop')).stdout).toContain('ottla start shop');
  const again = await user.detach('--name', 'shop', '--topic', 'later');
  expect(again).toMatchObject({ bootstrapServers: first.bootstrapServers, clusterId: first.clusterId });
  expect(again.stderr).toBe('ottla: shop starts with the options of its last start: --override\n');
  const described = await user.run('kafka-topics', '--bootstrap-server', again.bootstrapServers, '--describe');
  expect(described.stdout).toMatch(/Topic: orders\t/);
  expect(described.stdout).toMatch(/Topic: later\t.*PartitionCount: 7/);
});

test('starts at once that claim one name for two directories give one broker', async () => {
  const starts = ['shop', 'Shop'].map((name, i) => user.spawn(['serve', '-d', '--name', name, '--data-dir', `in${i}`]));
  expect((await Promise.all(starts)).map(({ code }) => code).sort()).toEqual([0, 1]);
  expect(await user.rows()).toHaveLength(1);
});

test('a name brings back a path with a comma, and a warning names the remembered option', async () => {
  const dataDir = user.path('a,b');
  const { clusterId } = await user.detach('--name', 'shop', '--data-dir', dataDir, '--override', 'typo=1');
  await user.run('stop', 'shop');
  const stderr = expect.stringContaining('(from --override, remembered from the last start)');
  expect(await user.detach('--name', 'shop')).toMatchObject({ clusterId, dataDir, stderr });
  expect(existsSync(user.path('a'))).toBe(false);
});

test('a start says that it cannot write its log or its lock', async () => {
  const file = user.path('file');
  writeFileSync(file, '');
  const line = ['-d', '--ephemeral', '--port', '0'];
  const env = { ...user.env, XDG_DATA_HOME: file, LOCALAPPDATA: file };
  expect((await runCaptured(serve, line, { env })).stderr).toContain('needs a log');
  Object.assign(user.env, { TMPDIR: file, TEMP: file });
  expect((await user.spawn(['serve', ...line])).stderr).toContain(`cannot write to the temporary directory: ${file}`);
});

test('a broker of an earlier release is not offered a start by name, which would lack its options', async () => {
  await user.detach('--name', 'shop');
  for (const record of readInstanceRecords(user.env)) writeInstanceRecord({ ...record, start: undefined }, user.env);
  expect((await user.run('stop')).stdout).toContain('repeat its command line');
});

test('a password is in no process list and no log, and a start by name keeps the protection', async () => {
  const secrets = ['--user', 'alice:sesame', '--override', 'ssl.key.password=sesame'];
  const { pid, name, stderr } = await user.detach('--data-dir', join('blog', '.kafka'), '--port', '0', ...secrets);
  expect(name).toMatch(/^blog-[0-9a-f]{4}$/);
  expect(`${commandLineOf(pid)} ${stderr} ${(await user.run('logs')).stdout}`).not.toContain('sesame');
  const records = user.path('ottla', 'instances');
  if (process.getuid !== undefined)
    expect(readdirSync(records).map((file) => statSync(join(records, file)).mode & 0o77)).toEqual([0]);
  expect((await user.run('serve', '--name', name, ...secrets, '--user', 'bob:b')).stderr).toContain('(--user)');
  await user.run('stop');
  expect((await user.detach('--name', name)).security).toMatchObject({ users: ['alice'] });
});

test("a failed start prints the broker's own error, and leaves nothing behind", async () => {
  const line = ['serve', '--name', 'shop', '--override', 'no.such=1', '--override', 'num.partitions=many'];
  const detached = await user.run(...line, '--detach');
  expect(detached).toEqual({ code: 1, stdout: '', stderr: expect.stringMatching(/no\.such.*\n.*num\.partitions/) });
  expect(detached).toEqual(await user.run(...line));
  expect([await user.rows(), readdirSync(user.path('ottla', 'logs'))]).toEqual([[], []]);
});

test('a failed start in the background has the same JSON error as one in the foreground', async () => {
  const { bootstrapServers } = await user.detach('--name', 'first', '--port', '0');
  const line = ['serve', '--name', 'second', '--port', bootstrapServers.split(':')[1], '--json'];
  const detached = await user.run(...line, '--detach');
  expect(JSON.parse(detached.stdout)).toMatchObject({ code: 'PORT_IN_USE', hint: expect.stringContaining('--port 0') });
  expect(detached).toEqual(await user.run(...line));
});

test('a broker that crashes during a detached start shows its output', async () => {
  writeFileSync(user.path('crash.cjs'), "if (process.argv.includes('--launched')) throw new Error('no luck');");
  user.env['NODE_OPTIONS'] = `--require=${JSON.stringify(user.path('crash.cjs'))}`;
  const { code, stderr } = await user.run('serve', '-d', '--port', '0');
  expect([code, stderr]).toEqual([1, expect.stringMatching(/exited before it was ready.*no luck/s)]);
});

test('files from a pipe reach the broker in the background', async () => {
  const properties = `node.id=43\nlisteners=PLAINTEXT://127.0.0.1:0\nlog.dirs=piped`;
  const [daemon, seeded] = await Promise.all([
    user.spawn(['-daemon', '/dev/stdin'], properties, 'kafka-server-start'),
    user.spawn(['serve', '-d', '--name', 'seeded', '--seed', '/dev/stdin'], 'topics: [{name: orders}]'),
  ]);
  expect([daemon.stderr, seeded.stdout]).toEqual([
    expect.stringContaining('node 43 is ready'),
    expect.stringMatching(/^ottla: broker 1 ready on .*\nottla: web UI on /),
  ]);
  expect((await user.run('kafka-topics', '--profile', 'seeded', '--list')).stdout).toBe('orders\n');
  const [{ name = '', dataDir = '' } = {}] = await user.rows();
  expect(dataDir).toBe(user.path('piped'));
  await user.run('stop', name);
  expect(await user.detach('--name', name)).toMatchObject({ nodeId: 43 });
});

test('an ephemeral broker is known by its port, and leaves nothing behind', async () => {
  const line = ['--ephemeral', '--port', String(await freePort())];
  const { pid, dataDir } = await user.detach(...line);
  expect(await user.detach(...line)).toMatchObject({ pid, wasRunning: true, otherOptions: [] });
  expect((await user.run('stop')).stdout).toContain('its data is gone');
  const left = ['logs', 'instances'].flatMap((kind) => readdirSync(user.path('ottla', kind)));
  expect([await user.rows(), existsSync(dataDir), left]).toEqual([[], false, []]);
});

test('a broker in the foreground has a log and can be stopped, and its secrets are not kept', async () => {
  const line = ['serve', '--data-dir', 'own', '--port', '0', '--override', 'ssl.key.password=sesame'];
  const place = { env: user.env, cwd: user.directory };
  const broker = new BackgroundProcess(process.execPath, [join(repository, 'bin', 'ottla'), ...line], place);
  await broker.untilPrinted(/ready on/);
  expect((await user.run('logs')).stdout).toMatch(/---- the broker starts ----\nottla: broker 1 ready on/);
  const [{ name = '' } = {}] = await user.rows();
  expect(await user.run('serve', '--name', name)).toMatchObject({ code: 0, stderr: '' });
  expect((await user.run('stop', name)).code).toBe(0);
  expect(await broker.stop()).toMatchObject({ code: 0 });
  const [record = ''] = readdirSync(user.path('ottla', 'instances'));
  expect(readFileSync(user.path('ottla', 'instances', record), 'utf8')).not.toContain('sesame');
  expect((await user.run('serve', '--name', name)).stderr).toContain('ssl.key.password of the last start was not kept');
  expect((await user.run('serve', '--name', name, '--data-dir', 'other')).stderr).toContain('keeps its data in');
});

test('a name without its option gets a hint', async () => {
  expect(await user.run('serve', 'shop', '-d')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('--name NAME'),
  });
});

test.each(['../x', 'a/b', 'a\\b', '.', '..', '-x', 'a b', 'x.', 'x\n', 'x'.repeat(65), 'cluster', 'Default', 'nul'])(
  'the name %j is rejected',
  async (name) => {
    const { code, stderr } = await user.run('serve', '-d', `--name=${name}`);
    expect([code, stderr]).toEqual([
      1,
      expect.stringMatching(/^ottla serve: .*(invalid broker name|is reserved).*\n$/),
    ]);
    expect(readdirSync(user.directory)).toEqual([]);
  },
);

test('the first commands name the broker when a variable would lead them elsewhere', async () => {
  const env = { ...user.env, OTTLA_BOOTSTRAP_SERVERS: '127.0.0.1:1' };
  const { stderr } = await runCaptured(serve, ['-d', '--port', '0'], { env, terminal: true });
  const [broker] = await user.rows();
  expect(stderr).toContain(`topics create --bootstrap-server ${broker?.bootstrapServers} first-topic`);
  const named = await runCaptured(serve, ['-d', '--name', 'shop'], { env: user.env, terminal: true });
  expect(named.stderr).toContain('topics create --profile shop first-topic');
});
