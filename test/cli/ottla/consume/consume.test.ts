/** Goal: `ottla consume` shows exactly the requested records and leaves no group or topic behind. */

import { describe, expect, test } from 'vitest';
import { tool as consoleConsumer } from '../../../../src/cli/kafka/console-consumer/command.ts';
import { command as tool } from '../../../../src/cli/ottla/consume/command.ts';
import { listConsumerGroupOffsets } from '../../../../src/client/admin/groups/group-offsets.ts';
import { listGroups } from '../../../../src/client/admin/groups/list-groups.ts';
import { listTopics } from '../../../../src/client/admin/topics/list-topics.ts';
import { deleteTopics } from '../../../../src/client/admin/topics/topic-changes.ts';
import { KafkaClient } from '../../../../src/client/index.ts';
import { Producer } from '../../../../src/client/producer/producer.ts';
import { startBroker } from '../../../../src/index.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';
import { ToolFixture } from '../../../support/tool-fixture.ts';
import { InteractiveIo, runCaptured, runTool, TestIo } from '../../../support/tool-io.ts';
import { until } from '../../../support/wait.ts';

const DAY_MS = 86_400_000;
const HOUR_MS = 3_600_000;
let bench: ToolFixture;

sharedSetup(async () => {
  bench = await ToolFixture.start([{ name: 'orders', partitions: 3 }, { name: 'empty' }]);
  const producer = await Producer.create(new Map([['bootstrap.servers', bench.broker.bootstrapServers]]));
  await producer.connectTopic('orders');
  const nowMs = Date.now();
  // r0 is the oldest record, in partition 0, r1 is in partition 1, ... r29 is the newest; they are an hour apart.
  for (let i = 0; i < 30; i++) {
    const key = Buffer.from(i % 10 === 0 ? 'tenth' : `k${i}`);
    const timestampMs = nowMs - DAY_MS - (30 - i) * HOUR_MS;
    producer.send('orders', { partition: i % 3, key, value: Buffer.from(`r${i}`), timestampMs });
  }
  await producer.close();
  return () => bench.close();
});

async function lines(...argv: string[]): Promise<string[]> {
  const { stdout, stderr, code } = await bench.run(tool, argv);
  const hasTime = argv.includes('--since') || argv.includes('--until');
  const repeated = expect.stringMatching(/^ottla consume: shows the records (?:since|before) .*\n$/);
  expect([code, stderr]).toEqual([0, hasTime ? repeated : '']);
  return stdout.split('\n').slice(0, -1);
}

const numbered = (from: number, to: number) => Array.from({ length: to - from + 1 }, (_, i) => `r${from + i}`);

describe('prints records', () => {
  test('all of them by default, from the beginning', async () => {
    expect((await lines('orders', '--exit')).toSorted()).toEqual(numbered(0, 29).toSorted());
    expect(await lines('orders', '--exit', '--from-beginning')).toHaveLength(30);
    expect(await lines('empty', '--exit')).toEqual([]);
    expect(await lines('empty', 'orders', '--exit')).toHaveLength(30);
  });

  test('the newest of all partitions, ordered by time', async () => {
    expect(await lines('orders', '--tail', '7', '--exit')).toEqual(numbered(23, 29));
    expect(await lines('orders', '--tail', '100', '--exit')).toEqual(numbered(0, 29));
    expect(await lines('orders', '--tail', '0', '--exit')).toEqual([]);
  });

  test('with the short options and the words of kcat and rpk', async () => {
    expect(await lines('-t', 'orders', '-p', '1', '-o', '-2', '-e')).toEqual(['r25', 'r28']);
    expect(await lines('orders', '-p1', '-o', 'start', '-n', '2')).toEqual(['r1', 'r4']);
    expect(await lines('orders', '-p', '1', '-k', 'tenth', '--num', '1')).toEqual(['r10']);
    expect(await lines('orders', '-e', '-f', 'json')).toEqual(
      expect.arrayContaining(await lines('orders', '-e', '--output', 'json')),
    );
    const args = ['orders', '-p', '2', '-n', '1', '-X', 'client.id=mine'];
    for (const option of ['-b', '--brokers'])
      expect((await runTool(tool, [...args, option, bench.broker.bootstrapServers])).stdout).toBe('r2\n');
  });

  test('through a format', async () => {
    const format = String.raw`%t[%p]@%o %k(%K)=%v(%S) 100%%\x21\t\0\n`;
    expect(await lines('orders', '-p', '1', '-n', '1', '-f', format)).toEqual(['orders[1]@0 k1(2)=r1(2) 100%!\t\0']);
  });

  test('through a format whose doubtful parts get a warning', async () => {
    const run = (format: string) => bench.run(tool, ['orders', '-p', '1', '-n', '1', '-f', format]);
    expect(await run(String.raw`%k\x1f%s\011\%o%k\{hex}%t{p=%p}`)).toMatchObject({
      stdout: 'k1\x1fr1\t\\0k1{hex}orders{p=1}',
      stderr: '',
    });
    expect(await run(String.raw`\xff`)).toMatchObject({
      stdout: 'ff',
      stderr: expect.stringContaining('write \\x0ff'),
    });
    expect(await run('%k{id}')).toMatchObject({ stdout: 'k1{id}', stderr: expect.stringContaining('printed as text') });
  });

  test.each([
    [['-f', '%v %d'], /%d is no token\. There are .*%T time in ms/],
    [['-f', '%v{hex}'], /%v\{hex\} is no token/],
    [['-f', '%k{hex}'], /%k\{hex\} is no token: ottla has none of rpk's modifiers/],
    [['-f', '%o{hex32}'], /%o\{hex32\} is no token/],
    [['-f', '%s{base64}'], /%s\{base64\} is no token/],
    [['-f', '%k{unpack[>I]}'], /%k\{…\} is no token/],
    [['-f', '%h{%k=%v }'], /%h\{…\} is no token/],
    [['-f', '%{'], /%\{ is no token/],
    [['-f', '100%'], /% is no token.* %% for %/],
    [['-f', '%s', '--output', 'json'], /--format cannot be used with --output json/],
    [['-o', 'json'], /For JSON, use --output json/],
    [['-o', ':end'], /To stop, use -e/],
  ])('but not with %j', async (argv, expected) => {
    const { stdout, stderr, code } = await bench.run(tool, ['orders', '-e', ...argv]);
    expect([code, stdout]).toEqual([1, '']);
    expect(stderr).toMatch(expected);
  });

  test('the newest that match, however old they are', async () => {
    expect(await lines('orders', '--tail', '2', '--key', 'tenth', '--exit')).toEqual(['r10', 'r20']);
  });

  test('since a time, and until a time', async () => {
    expect((await lines('orders', '--since', '1d6h30m', '--exit')).toSorted()).toEqual(numbered(24, 29).toSorted());
    const some = await lines('orders', '--since', '1d6h30m', '--until', '1d3h30m');
    expect(some.toSorted()).toEqual(['r24', 'r25', 'r26']);
    expect(await lines('orders', '--since', '1d6h30m', '--until', '1d3h30m', '--tail', '2')).toEqual(['r25', 'r26']);
  });

  test('of given partitions, from an offset, up to a maximum number', async () => {
    expect(await lines('orders', '--partition', '1', '--offset', '8', '--exit')).toEqual(['r25', 'r28']);
    expect(await lines('orders', '--partition', '1', '--offset', '-1', '--exit')).toEqual(['r28']);
    expect(await lines('orders', '--partition', '0,2', '--exit')).toHaveLength(20);
    expect(await lines('orders', '--max', '4')).toHaveLength(4);
  });

  test('selected by key or text', async () => {
    expect((await lines('orders', '--key', 'tenth', '--exit')).toSorted()).toEqual(['r0', 'r10', 'r20']);
    expect(await lines('orders', '--grep', 'k17', '--exit')).toEqual(['r17']);
    expect((await lines('orders', '--grep', 'r2', '--max', '11', '--exit')).length).toBe(11);
  });

  test('of a group: each record only once', async () => {
    expect(await lines('orders', '--group', 'workers', '--exit')).toHaveLength(30);
    expect(await lines('orders', '--group', 'workers', '--exit')).toEqual([]);
  });
});

test('at a terminal, time, position, key and value are shown, and the progress on stderr', async () => {
  const { stdout, stderr } = await bench.run(tool, ['orders', '--tail', '1', '--exit'], { terminal: true });
  expect(stdout).toMatch(/^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d\.\d{3} {2}2:9 {2}k29 {2}r29\n$/);
  expect(stderr).toContain('orders: 3 partitions, 30 records; the newest 1\n');
  expect(stderr).toMatch(/\n1 record\n$/);
});

test.each([
  [['--tail', '30'], '30 records; from the beginning\n'],
  [['--tail', '2', '--since', '2020-01-01'], '30 records; only the newest 2, since '],
])('the heading for %j says whether records are left out', async (args, text) => {
  expect((await bench.run(tool, ['orders', ...args, '--exit'], { terminal: true })).stderr).toContain(text);
});

test('leaves no group behind except the one given with --group, and no topic', async () => {
  for (const options of [[], ['--group', 'workers']]) await lines('orders', '--exit', ...options);
  const missing = await bench.run(tool, ['ordres', '--exit']);
  expect(missing).toEqual({
    code: 1,
    stdout: '',
    stderr: 'ottla consume: unknown topic "ordres". Did you mean orders?\n',
  });
  const client = await KafkaClient.create('admin', new Map([['bootstrap.servers', bench.broker.bootstrapServers]]));
  expect((await listTopics(client)).map(({ name }) => name)).toEqual(['empty', 'orders']);
  expect((await listGroups(client)).groups.map(({ groupId }) => groupId)).toEqual(['workers']);
  client.close();
});

test.each([
  [
    ['orders', '--offset', '3', '--since', '1d'],
    "option '-o, --offset <offset>' cannot be used with option '--since <time>'",
  ],
  [['orders', '--from-beginning', '--tail', '3'], "option '--from-beginning' cannot be used with option '--tail <n>'"],
  [['orders', '--group', 'g', '--tail', '3'], '--tail cannot be used with --group'],
  [['orders', '--partition', '3'], 'orders has no partition 3; it has partitions 0 to 2'],
  [['orders', '--since', 'yesterday'], 'It must be like 10m'],
  [['orders', '--until', '2999-01-01'], 'It must be in the past'],
])('%j is rejected', async (argv, message) => {
  const { code, stderr } = await bench.run(tool, argv);
  expect(code).toBe(1);
  expect(stderr).toContain(message);
});

test('ends when its topic is deleted', async () => {
  const client = await KafkaClient.create('admin', new Map([['bootstrap.servers', bench.broker.bootstrapServers]]));
  await bench.produce('passing', 0, 1);
  const io = new TestIo();
  const running = runTool(tool, ['passing', '--bootstrap-server', bench.broker.bootstrapServers], io);
  await until('it reads', () => io.stdout.text === 'v0\n');
  await deleteTopics(client, ['passing']);
  expect(await running).toEqual({ code: 1, stdout: 'v0\n', stderr: 'ottla consume: the topic passing was deleted\n' });
  client.close();
});

describe('a consumer in a group', () => {
  test('reports at its end when its last offsets were not committed', async () => {
    const own = await ToolFixture.start([{ name: 'brief' }]);
    await own.produce('brief', 0, 1);
    const io = new InteractiveIo();
    const argv = ['brief', '--group', 'g', '--command-property', 'auto.commit.interval.ms=60000'];
    const running = runTool(tool, [...argv, '--bootstrap-server', own.broker.bootstrapServers], io);
    await until('it reads', () => io.stdout.text.endsWith('v0\n'));
    await own.close();
    io.interrupt('SIGINT');
    const { code, stderr } = await running;
    expect(code).toBe(130);
    expect(stderr).toContain(
      '\nottla consume: the last offsets were not committed; up to 1 record may be consumed again\n1 record\n',
    );
  });

  test('commits within four seconds what it has read', async () => {
    const { bootstrapServers } = bench.broker;
    const client = await KafkaClient.create('admin', new Map([['bootstrap.servers', bootstrapServers]]));
    const io = new TestIo();
    const running = runTool(tool, ['orders', '--group', 'steady', '--bootstrap-server', bootstrapServers], io);
    await until('it has read all', () => io.stdout.text.split('\n').length === 31);
    const committed = async () => {
      const offsets = (await listConsumerGroupOffsets(client, new Map([['steady', undefined]]))).get('steady');
      return offsets instanceof Map && offsets.size === 3;
    };
    await until('all is committed', committed);
    client.close();
    io.interrupt('SIGINT');
    expect((await running).stderr).toBe('');
  });
});

// Found by a user: after `| head -3` the group had committed all 100,000 records, and the next reader got none.
test.each([
  ['ottla consume', tool, ['long', '--group', 'own']],
  ['kafka-console-consumer', consoleConsumer, ['--topic', 'long', '--group', 'kafka', '--from-beginning']],
])('%s commits only what its reader has taken', async (_, reader, argv) => {
  const { bootstrapServers } = bench.broker;
  const count = 100_000;
  await bench.produce('long', 0, count);
  const io = new TestIo();
  let takenCount = 0;
  // The reader takes the first chunks, and then no more.
  io.stdout.drained = () => {
    if (takenCount > 0) return new Promise(() => {});
    takenCount = io.stdout.chunks.length;
    return Promise.resolve();
  };
  const running = runTool(reader, [...argv, '--bootstrap-server', bootstrapServers], io);
  await until('it waits for its reader', () => takenCount > 0 && io.stdout.chunks.length > takenCount);
  io.interrupt('SIGINT');
  await running;
  const client = await KafkaClient.create('admin', new Map([['bootstrap.servers', bootstrapServers]]));
  const group = argv[argv.indexOf('--group') + 1] ?? '';
  const offsets = (await listConsumerGroupOffsets(client, new Map([[group, undefined]]))).get(group);
  client.close();
  if (!(offsets instanceof Map)) throw new Error(`${offsets}`);
  const taken = Buffer.concat(io.stdout.chunks.slice(0, takenCount)).toString().split('\n').length - 1;
  expect(offsets.get('long-0')?.committed?.offset).toBe(taken);
  expect(taken).toBeLessThan(count / 5);
});

describe('a group member that has disappeared', () => {
  test('is named at a terminal as the reason for waiting', async () => {
    // A static member stays in its group after it ends.
    const argv = ['orders', '--group', 'waiting', '--bootstrap-server', bench.broker.bootstrapServers];
    const settings = ['-X', 'group.instance.id=i', '-X', 'session.timeout.ms=300000'];
    expect((await runTool(tool, [...argv, '--exit', ...settings])).code).toBe(0);
    const io = new InteractiveIo();
    const running = runTool(tool, argv, io);
    await until('it says so', () => io.stderr.text.includes('waiting: waiting for another member to answer; '));
    io.interrupt('SIGINT');
    expect((await running).code).toBe(130);
  });

  test.each([
    ['is removed after ten seconds', 'group.max.session.timeout.ms', '10000'],
    ['is removed later if the broker requires a longer session timeout', 'group.min.session.timeout.ms', '20000'],
  ])('%s', async (_, name, value) => {
    const broker = await startBroker({ topics: ['brief'], config: { [name]: value } });
    const argv = ['brief', '--group', 'g', '--exit', '--bootstrap-server', broker.bootstrapServers];
    expect(await runTool(tool, argv)).toEqual({ code: 0, stdout: '', stderr: '' });
    await broker.close();
  });
});

test('a missing broker is reported at once', async () => {
  const { code, stderr } = await runCaptured(tool, ['orders', '--bootstrap-server', '127.0.0.1:1']);
  expect([code, stderr]).toEqual([
    1,
    'ottla consume: no broker at 127.0.0.1:1. Start one with: ottla start --port 1\n',
  ]);
  const misspelled = await runCaptured(tool, ['orders', '--bootstrap-server', 'nohost.invalid:9092']);
  expect(misspelled.stderr).toBe('ottla consume: unknown host nohost.invalid\n');
});
