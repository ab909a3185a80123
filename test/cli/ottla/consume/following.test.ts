/** Goal: a running `ottla consume` prints nothing from before its place, and follows the changes of its topics. */
import { afterEach, describe, expect, test } from 'vitest';
import { command as tool } from '../../../../src/cli/ottla/consume/command.ts';
import { command as produce } from '../../../../src/cli/ottla/produce/command.ts';
import { deleteRecords } from '../../../../src/client/admin/topics/offsets.ts';
import { createPartitions } from '../../../../src/client/admin/topics/topic-changes.ts';
import { KafkaClient } from '../../../../src/client/index.ts';
import { Producer } from '../../../../src/client/producer/producer.ts';
import { seededRandom } from '../../../../src/common/base/random.ts';
import { seedOf } from '../../../support/seeds.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';
import { ToolFixture } from '../../../support/tool-fixture.ts';
import { runTool, TestIo, type ToolResult } from '../../../support/tool-io.ts';
import { NEVER_MS, until } from '../../../support/wait.ts';

let bench: ToolFixture;
let client: KafkaClient;
const running: { io: TestIo; result: Promise<ToolResult> }[] = [];

sharedSetup(async () => {
  bench = await ToolFixture.start([]);
  client = await KafkaClient.create('admin', new Map([['bootstrap.servers', bench.broker.bootstrapServers]]));
  return async () => {
    client.close();
    await bench.close();
  };
});
afterEach(async () => {
  for (const { io } of running) io.interrupt('SIGINT');
  await Promise.all(running.splice(0).map(({ result }) => result));
});

/** With this, a commit for a deleted topic would be retried for longer than any test. */
const PATIENT_COMMITS = ['-X', `request.timeout.ms=${NEVER_MS}`, '-X', `auto.commit.interval.ms=${NEVER_MS}`];
const PLACES = ['-f', '%t:%p:%o '];

function start(...argv: string[]) {
  const io = new TestIo();
  const result = runTool(tool, [...argv, ...PLACES, '-b', bench.broker.bootstrapServers], io);
  running.push({ io, result });
  const printed = (): string[] => io.stdout.text.split(' ').slice(0, -1);
  return {
    result,
    printed,
    prints: (place: string) => until(`it prints ${place}`, () => printed().includes(place)),
    says: (text: string) => until(`it says ${text}`, () => io.stderr.text.includes(text)),
  };
}

async function topicWith(name: string, ...counts: number[]): Promise<void> {
  await bench.broker.createTopic({ name, partitions: counts.length, configs: { 'retention.ms': -1 } });
  for (const [partition, count] of counts.entries()) await bench.produce(name, partition, count);
}

describe('an offset outside the log', () => {
  test('past the end, the consumer waits for that very offset', async () => {
    await topicWith('short', 5);
    const reader = start('short', '-p', '0', '-o', '8', '-n', '1');
    await reader.says('past the end');
    await bench.produce('short', 0, 5);
    expect(await reader.result).toEqual({
      code: 0,
      stdout: 'short:0:8 ',
      stderr:
        'ottla consume: offset 8 is past the end of short-0; the next record there gets offset 5, so this waits for offset 8\n',
    });
  });

  test.each([[[]], [['--tail', '5']]])(
    'a short partition gives nothing old beside a long one, with %j',
    async (more) => {
      const topic = `uneven${more.length}`;
      await topicWith(topic, 10, 3, 0);
      const reader = start(topic, '-o', '8', ...more);
      await reader.says(`past the end of ${topic}-1 (and of 1 other partition)`);
      await reader.prints(`${topic}:0:9`);
      await bench.produce(topic, 1, 6);
      await reader.prints(`${topic}:1:8`);
      expect(reader.printed()).toEqual([`${topic}:0:8`, `${topic}:0:9`, `${topic}:1:8`]);
    },
  );

  test('an offset inside an open transaction is in the log', async () => {
    await topicWith('open', 1);
    const settings = { 'bootstrap.servers': bench.broker.bootstrapServers, 'transactional.id': 'open' };
    const producer = await Producer.create(new Map(Object.entries(settings)));
    await producer.connectTopic('open');
    await producer.transactions?.init();
    producer.transactions?.begin();
    for (let i = 0; i < 4; i++) producer.send('open', { key: null, value: Buffer.from('v') });
    await producer.flush();
    const reader = start('open', '-o', '3', '-n', '2');
    expect((await bench.run(tool, ['open', '-o', '3', '-e'])).stderr).not.toContain('past the end');
    await producer.transactions?.commit();
    expect(await reader.result).toEqual({ code: 0, stdout: 'open:0:3 open:0:4 ', stderr: '' });
    await producer.close();
  });

  test('a deleted start is named, also for a group', async () => {
    await topicWith('trimmed', 6);
    await bench.run(tool, ['trimmed', '-g', 'slow', '-n', '1']);
    await deleteRecords(client, [{ topic: 'trimmed', partition: 0, beforeOffset: 4 }]);
    expect(await start('trimmed', '-o', '2', '-n', '1').result).toMatchObject({
      stdout: 'trimmed:0:4 ',
      stderr: 'ottla consume: offset 2 was deleted from the start of trimmed-0; reading begins at offset 4\n',
    });
    expect(await start('trimmed', '-g', 'slow', '-n', '1').result).toMatchObject({
      stdout: 'trimmed:0:4 ',
      stderr: 'ottla consume: offsets 1 to 3 of trimmed-0 were deleted unread; reading continues at offset 4\n',
    });
    expect((await start('trimmed', '-o', '-5', '-e').result).stderr).toBe('');
  });
});

test('new partitions are read from their beginning, unless the options leave them out', async () => {
  await topicWith('grows', 3);
  const [all, tail, group] = [start('grows'), start('grows', '--tail', '1'), start('grows', '-g', 'growing')];
  const [from, one] = [start('grows', '-o', '1'), start('grows', '-p', '0')];
  const readers = [all, tail, group, from, one];
  await Promise.all(readers.map((reader) => reader.prints('grows:0:2')));
  await createPartitions(client, new Map([['grows', { totalCount: 2 }]]));
  await bench.produce('grows', 1, 2);
  await Promise.all([all, tail, group, from].map((reader) => reader.prints('grows:1:1')));
  await all.says('ottla consume: also reads the new partition 1 of grows\n');
  await bench.produce('grows', 0, 1);
  await Promise.all(readers.map((reader) => reader.prints('grows:0:3')));
  const places = readers.map((reader) => reader.printed().join(' ').replaceAll('grows:', ''));
  expect(places).toEqual([
    '0:0 0:1 0:2 1:0 1:1 0:3',
    '0:2 1:0 1:1 0:3',
    '0:0 0:1 0:2 1:0 1:1 0:3',
    '0:1 0:2 1:1 0:3',
    '0:0 0:1 0:2 0:3',
  ]);
});

test('a group with --exit leaves the records that come after its start unread', async () => {
  await topicWith('ending', 3);
  const io = new TestIo();
  // The introduction at a terminal comes when the ends are known, and before the group is joined.
  const delay = await bench.broker.fault({ api: 'JoinGroup', delayMs: 600_000 });
  Object.assign(io.terminal, { stderr: true });
  const argv = ['ending', '-g', 'ending', '-e', ...PLACES];
  const result = runTool(tool, [...argv, '-b', bench.broker.bootstrapServers], io);
  await until('it knows the ends', () => io.stderr.text.includes('3 records'));
  await bench.produce('ending', 0, 2);
  await delay.remove();
  expect((await result).stdout).toBe('ending:0:0 ending:0:1 ending:0:2 ');
  expect((await bench.run(tool, argv)).stdout).toBe('ending:0:3 ending:0:4 ');
});

test('--tail gives the newest records of generated partitions', async () => {
  const random = seededRandom(seedOf(1));
  for (let round = 0; round < 4; round++) {
    const [name, partitions] = [`tails${round}`, 1 + random.int(20)];
    // Some partitions have most of the records, and some have only old ones.
    const records = Array.from({ length: 600 }, (_, i) => ({
      partition: Math.floor(random.float() ** 3 * (i < 300 ? partitions : partitions / 2)),
      timestamp: 1000 + i,
      value: `${i}${random.int(9) === 0 ? 'rare' : ''}`,
    }));
    await bench.broker.createTopic({ name, partitions, configs: { 'retention.ms': -1 }, records });
    for (const count of [1, 2 + random.int(30), 250 + random.int(100), 1000]) {
      for (const text of ['', 'rare']) {
        const { stdout } = await bench.run(tool, [name, '-e', '--tail', `${count}`, ...(text ? ['--grep', text] : [])]);
        const matching = records.map(({ value }) => value).filter((value) => value.includes(text));
        expect(stdout.split('\n').slice(0, -1)).toEqual(matching.slice(-count));
      }
    }
  }
});

describe('a pattern', () => {
  const sorted = async (...argv: string[]) => (await start(...argv, '-e').result).stdout.split(' ').slice(0, -1).sort();

  sharedSetup(async () => {
    await Promise.all([topicWith('shop.eu', 1, 1), topicWith('shop.us', 1), topicWith('shopping', 1)]);
  });

  test('reads each matching topic once', async () => {
    const expected = ['shop.eu:0:0', 'shop.eu:1:0', 'shop.us:0:0'];
    expect(await sorted('shop.*')).toEqual(expected);
    expect(await sorted('shop.*', '*.us', 'shop.eu')).toEqual(expected);
    expect(await sorted('shop.*', '-g', 'patterned')).toEqual(expected);
    expect(await sorted('shop.*', '-p', '1')).toEqual(['shop.eu:1:0']);
  });

  test("matches Kafka's own topics only when it begins with _", async () => {
    await sorted('shopping', '-g', 'makes-offsets');
    expect((await sorted('*')).filter((place) => place.startsWith('_'))).toEqual([]);
    expect((await sorted('__cons*'))[0]).toMatch(/^__consumer_offsets:/);
  });

  test.each([
    [['shop-*'], 'no topic matches "shop-*". For a list, run: ottla topics'],
    [['shoppin.*'], 'no topic matches "shoppin.*". Only * is special'],
    [['^shop.+'], 'invalid topic name "^shop.+". Only * is special'],
    [['shop.*', '-p', '2'], 'shop.eu has no partition 2'],
    [['-r', 'shop'], "A pattern stands in place of the topic: 'orders-*'."],
    [['shop.eu,shop.us'], 'invalid topic name "shop.eu,shop.us". Separate topics with spaces.'],
  ])('%j is rejected', async (argv, text) => {
    expect(await start(...argv).result).toMatchObject({ code: 1, stderr: expect.stringContaining(text) });
  });

  test('is for reading only', async () => {
    const { code, stderr } = await bench.run(produce, ['shop.*', '--create'], { stdin: 'x\n' });
    expect([code, stderr]).toEqual([1, expect.stringContaining('is a pattern. Name one topic')]);
  });

  test('follows topics that come and go', async () => {
    await topicWith('live-a', 2);
    const [reader, group] = [start('live-*'), start('live-*', '-g', 'live', ...PATIENT_COMMITS)];
    await Promise.all([reader.prints('live-a:0:1'), group.prints('live-a:0:1')]);
    await topicWith('live-b', 1);
    await bench.broker.deleteTopic('live-a');
    await Promise.all([reader.prints('live-b:0:0'), group.prints('live-b:0:0')]);
    await reader.says('also reads the new topic live-b');
    await reader.says('the topic live-a was deleted');
    await bench.produce('live-b', 0, 1);
    await Promise.all([reader.prints('live-b:0:1'), group.prints('live-b:0:1')]);
  });

  test('reads a topic that was created again from its beginning, and each record once', async () => {
    await topicWith('again', 2);
    const reader = start('agai*');
    await reader.prints('again:0:1');
    await bench.broker.deleteTopic('again');
    await topicWith('again', 4);
    await reader.prints('again:0:3');
    expect(reader.printed().join(' ').replaceAll('again:0:', '')).toBe('0 1 0 1 2 3');
  });
});
