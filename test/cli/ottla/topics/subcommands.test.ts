/** Goal: the subcommands of `ottla topics` do what they say, change nothing after a mistake, and leave older command lines their meaning. */
import { describe, expect, test } from 'vitest';
import { assignReplicas } from '../../../../src/admin/operations/replicas.ts';
import { ottlaWith } from '../../../support/ottla.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';
import { ToolFixture } from '../../../support/tool-fixture.ts';
import { InteractiveIo } from '../../../support/tool-io.ts';

let bench: ToolFixture;
sharedSetup(async () => {
  bench = await ToolFixture.start([{ name: 'orders', partitions: 2 }]);
  await bench.produce('orders', 1, 3);
  return () => bench.close();
});

const ottla = ottlaWith(() => ({ defaultAddress: bench.broker.bootstrapServers }));

const json = async (line: string): Promise<unknown> => JSON.parse((await ottla(`${line} --output json`)).stdout);
const everything = async () => (await ottla('topics --describe')).stdout;

test('a topic is created, described, altered and deleted, with JSON for each step', async () => {
  expect(await json('topic create a b -p 2 -r 1 -c retention.ms=1h -c retention.bytes=1MB')).toMatchObject([
    { topic: 'a', created: true, partitions: 2, replicationFactor: 1 },
    { topic: 'b', created: true },
  ]);
  const configs = { 'retention.ms': '3600000', 'retention.bytes': '1000000' };
  expect(await json('topics describe a')).toMatchObject([{ topic: 'a', configs, partitions: [{ leader: 1 }, {}] }]);
  expect(await json('topics alter a b -p 3 --delete-config retention.ms')).toEqual(
    ['a', 'b'].map((topic) => ({ topic, partitions: 3, configs: { 'retention.ms': null }, outcome: 'done' })),
  );
  expect(await json('topics delete a b')).toEqual(
    ['a', 'b'].map((topic) => ({ topic, deleted: true, outcome: 'done' })),
  );
  expect(await json('topics list')).toMatchObject([{ topic: 'orders', records: 3 }]);
});

test('a duration or a size is repeated as it was understood, and a doubtful one gets a warning', async () => {
  expect(await ottla('topics create kept -c retention.ms=6M -c segment.bytes=1GiB -c retention.bytes=5')).toMatchObject(
    {
      stdout:
        'Created topic kept with 1 partition. It has retention.ms=360000 (6 minutes), segment.bytes=1073741824 (1 GiB), retention.bytes=5 (5 bytes).\n',
      stderr: expect.stringMatching(/^WARNING: retention.ms=6M .*month/),
    },
  );
  expect(await ottla('topics alter kept -c retention.ms=6m')).toEqual({
    code: 0,
    stdout: 'Topic kept now has retention.ms=360000 (6 minutes).\n',
    stderr: '',
  });
  await ottla('topics delete kept');
});

test.each(['alter __consumer_offsets -p 60', 'add-partitions __consumer_offsets orders --num 1'])(
  '%s is rejected',
  async (line) => {
    await ottla('groups reset any --create -t orders --to start -y');
    await ottla('groups delete any');
    const before = await everything();
    expect(await json(`topics ${line}`)).toMatchObject({
      error: expect.stringMatching(/the internal topic __consumer_offsets gets no more partitions\. Kafka finds/),
      code: 'INVALID_PARTITIONS',
      outcome: 'refused',
    });
    expect(await everything()).toBe(before);
  },
);

test('a replication factor above the number of brokers is a certain rejection', async () => {
  expect(await json('topics create x -r 3')).toMatchObject({ outcome: 'refused', code: 'INVALID_REPLICATION_FACTOR' });
});

test('a suggested command has the address only when it is not the default', async () => {
  const { bootstrapServers } = bench.broker;
  const line = ['topics', 'truncate', 'orders', '-b', bootstrapServers];
  expect((await ottla(line)).stderr).toMatch(/: ottla topics empty orders\n$/);
  const withoutVariable = await ottla(line, { defaultAddress: undefined });
  expect(withoutVariable.stderr).toContain(`: ottla topics empty -b ${bootstrapServers} orders\n`);
});

test('a compacted topic among the names keeps all topics from being emptied', async () => {
  await ottla('topics create prices -c cleanup.policy=compact');
  await bench.broker.produce('prices', [{ key: 'tea', value: '3' }]);
  expect(await json('topics empty orders prices')).toEqual([
    {
      topic: 'orders',
      deleted: 0,
      outcome: 'refused',
      code: 'POLICY_VIOLATION',
      error: expect.stringContaining('because of prices'),
    },
    {
      topic: 'prices',
      deleted: 0,
      outcome: 'refused',
      code: 'POLICY_VIOLATION',
      error: expect.stringContaining('It is compacted'),
    },
  ]);
  expect(await bench.broker.records('orders')).toHaveLength(3);
  await ottla('topics delete prices');
});

test('describe shows the offsets of each partition', async () => {
  expect((await ottla('topics describe orders')).stdout).toMatch(
    /^Topic orders: 2 partitions, 3 records, \d+ B, retention 7 days\n\n.*\n +0 +1 +1 +1 +0 +0\n +1 +1 +1 +1 +0 +3\n$/,
  );
});

test('the words of rpk and kaf work', async () => {
  for (const line of [
    'topic create w --replicas 1 --topic-config flush.ms=5 --topic-config segment.ms=1d',
    'topic add-partitions w --num 2',
    'topic alter-config w --set retention.ms=7 --delete flush.ms',
    'topic set-config w cleanup.policy=compact,delete',
    'topics --create v --partitions 1',
    'topics --alter v --partitions 2',
    'topics --describe v',
    'topic new u',
    'topics --delete u',
    'topic list -i',
  ])
    expect(await ottla(line), line).toMatchObject({ code: 0, stderr: '' });
  const [w, v] = (await json('topic info w v')) as { partitions: unknown[]; configs: unknown }[];
  const configs = { 'cleanup.policy': 'compact,delete', 'retention.ms': '7', 'segment.ms': '86400000' };
  expect([w?.partitions.length, w?.configs, v?.partitions.length]).toEqual([3, configs, 2]);
  expect((await ottla('topic rm w v')).stdout).toBe('Deleted topic w.\nDeleted topic v.\n');
  expect((await ottla('topic ls --format json')).stdout).toBe((await ottla('topics --output json')).stdout);
});

test.each([
  ['create', 'the topic is missing'],
  ['delete', 'the topic is missing'],
  ['create orders', 'already exists'],
  ['create x a/b', 'invalid topic name a/b'],
  ['create x -r 2', '2 replicas need 2 brokers'],
  ['create x -c retension.ms=1', 'Did you mean retention.ms?'],
  ['create x localhost:1', 'the address of a broker follows --bootstrap-server'],
  ['alter orders', 'nothing to alter'],
  ['alter orders -p 1 -c retention.ms=1', 'Kafka cannot remove any'],
  ['alter orders -p 5 -r 2', '2 replicas need 2 brokers'],
  ['alter orders -p 5 -c retention.ms=soon', 'topic orders was not changed. Invalid value soon'],
  ['alter orders --delete-config retension.ms', 'Did you mean retention.ms?'],
  ['alter orders nope -p 5', 'there is no topic nope'],
  ['delete orders ordres', 'there is no topic ordres. Nothing was changed. Did you mean orders?'],
  ['delete ord.*', 'a change takes no pattern'],
  ['lsit', 'Did you mean: ottla topics list'],
  ['craete x', 'Did you mean: ottla topics create x'],
  ['consume orders -n 1 -f %v', 'To read records: ottla consume orders'],
  ['truncate orders', 'To delete all records: ottla topics empty orders'],
  ['create x --compact', '-c cleanup.policy=compact'],
  ['delete -r orders', 'Names are exact'],
  ['trim-prefix orders --offset 1', 'ottla delete-records'],
])('%s is rejected, and changes nothing: %s', async (line, reason) => {
  const before = await everything();
  const { code, stdout, stderr } = await ottla(`topics ${line}`);
  expect([code, stdout, stderr]).toEqual([1, '', expect.stringMatching(/^ottla topics: /)]);
  expect(stderr).toContain(reason);
  expect(await everything()).toBe(before);
});

test.each(['delete orders nope', 'create x a/b', 'alter orders nope -p 5'])(
  '%s says that no topic was changed',
  async (line) => {
    expect((await ottla(`topics ${line}`)).stderr).toMatch(/^ottla topics: .*\. Nothing was changed\./);
  },
);

test('a word that is like no subcommand gets no subcommand as a hint', async () => {
  expect((await ottla('topics jobs')).stderr).toBe('ottla topics: there is no topic jobs\n');
});

test('a failure of one topic is reported beside the success of another', async () => {
  const { code, stdout } = await ottla('topics create orders other --output json');
  expect([code, JSON.parse(stdout)]).toMatchObject([
    1,
    [{ error: expect.any(String), code: 'TOPIC_ALREADY_EXISTS' }, { created: true }],
  ]);
  expect(await ottla('topics create orders --if-not-exists')).toMatchObject({ code: 0, stderr: '' });
  expect(await json('topics delete other nope --if-exists')).toMatchObject([{ deleted: true }, { deleted: false }]);
});

test('--watch repeats no change', async () => {
  const before = await everything();
  const { code, stderr } = await ottla('topics add-partitions orders --num 1 -w', { io: new InteractiveIo() });
  expect([code, stderr, await everything()]).toEqual([1, expect.stringContaining('would repeat'), before]);
});

describe('a topic that is named like a subcommand', () => {
  const VERBS = ['create', 'delete', 'list', 'rm', 'consume', 'add-partitions'];
  sharedSetup(() => ottla(`topics create ${VERBS.join(' ')}`));

  test.each(VERBS)('%s is shown, alone and with others', async (verb) => {
    expect(await json(`topics ${verb}`)).toMatchObject([{ topic: verb, records: 0 }]);
    expect(await json(`topics ${verb} orders --internal`)).toMatchObject([{ topic: verb }, { topic: 'orders' }]);
  });

  test('is named in a script, which may have meant the subcommand', async () => {
    expect((await ottla('topics delete orders')).stderr).toContain('ottla topics delete -t TOPIC');
  });

  test("does not take rpk's line for reading", async () => {
    expect(await ottla('topic consume orders -p 1 -n 2 -f %o,')).toMatchObject({ code: 0, stdout: '0,1,' });
  });

  test('leaves the subcommand to every line that was an error', async () => {
    expect((await ottla('topics create new')).stdout).toBe('Created topic new with 1 partition.\n');
    expect((await ottla('topics delete -t new')).stdout).toBe('Deleted topic new.\n');
  });
});

test('a new replication factor keeps leaders and in-sync replicas, and spreads new replicas', () => {
  const single = [1, 1, 1, 1].map((id) => ({ leader: id, replicas: [id], isr: [id] }));
  expect(assignReplicas(single, 2, [1, 2, 3]).map(String)).toEqual(['1,2', '1,3', '1,2', '1,3']);
  const added = Array(6).fill({ leader: -1, replicas: [], isr: [] });
  expect(
    assignReplicas(added, 3, [1, 2, 3])
      .map(([first]) => first)
      .sort(),
  ).toEqual([1, 1, 2, 2, 3, 3]);
  expect(assignReplicas([{ leader: 1, replicas: [1, 3, 2], isr: [1, 2, 3] }], 2, [1, 2])).toEqual([[1, 2]]);
  const triple = { leader: 3, replicas: [1, 2, 3], isr: [2, 3] };
  expect([1, 2, 3].flatMap((factor) => assignReplicas([triple], factor, [1, 2, 3]).map(String))).toEqual([
    '3',
    '2,3',
    '1,2,3',
  ]);
});
