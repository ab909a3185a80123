/** Goal: a verb looks at the truth after a lost response, never applies a relative change twice, and checks all items before the first. */
import { describe, expect, test } from 'vitest';
import { command as groups } from '../../../src/cli/ottla/groups/command.ts';
import { command as topics } from '../../../src/cli/ottla/topics/command.ts';
import { isSameTopicConfig } from '../../../src/common/configs/topic-configs.ts';
import { parseErrorResponse } from '../../../src/services/test-api/remote.ts';
import { ottla } from '../../support/ottla.ts';
import { SecuredBroker } from '../../support/secured-broker.ts';
import { sharedSetup } from '../../support/shared-setup.ts';
import { ToolFixture } from '../../support/tool-fixture.ts';
import { TestIo } from '../../support/tool-io.ts';

let bench: ToolFixture;
sharedSetup(async () => {
  bench = await ToolFixture.start([], true);
  return () => bench.close();
});

async function runJson(line: string, io = new TestIo()) {
  const target = ['-b', bench.broker.bootstrapServers, '-X', 'client.id=operator'];
  const { code, stdout, stderr } = await ottla(line, { io, args: [...target, '--output', 'json'] });
  return { code, answer: [JSON.parse(stdout)].flat()[0], stderr };
}

let count = 0;

/** Makes a topic and a group of one new name, and puts that into a line. */
async function withItem(line: string): Promise<[line: string, name: string]> {
  const name = `item${count++}`;
  const records = [...'abcdefgh'];
  await bench.broker.seed({ topics: [{ name, records }], groups: [{ id: name, offsets: { [name]: 2 } }] });
  return [line.replace('NAME', name), name];
}

const CHANGES = [
  ['topics create NAME-new -p 2 -c retention.ms=1h', 'CreateTopics', { created: true, partitions: 2 }],
  ['topics add-partitions NAME --num 2', 'CreatePartitions', { partitions: 3 }],
  ['topics alter NAME -c retention.ms=1h', 'IncrementalAlterConfigs', { configs: { 'retention.ms': '3600000' } }],
  ['topics empty NAME', 'DeleteRecords', { deleted: 8 }],
  ['topics delete NAME', 'DeleteTopics', { deleted: true }],
  [
    'groups reset NAME --shift-by 3 -y',
    'OffsetCommit',
    { isSet: true, partitions: [{ newOffset: 5, outcome: 'done' }] },
  ],
  ['groups delete NAME', 'DeleteGroups', { deleted: true }],
] as const;

test.each(CHANGES)('%s is done although its response is lost', async (template, api, fields) => {
  const [line, name] = await withItem(template);
  await bench.broker.fault({ api, when: 'after', disconnect: true, times: 1 });
  expect(await runJson(line)).toMatchObject({ code: 0, answer: { ...fields, outcome: 'done' } });
  if (api === 'OffsetCommit')
    expect((await runJson(`groups ${name}`)).answer.partitions).toMatchObject([{ committed: 5 }]);
  if (api === 'CreatePartitions') expect((await runJson(`topics describe ${name}`)).answer.partitions).toHaveLength(3);
});

test.each(CHANGES)('%s is unknown after Ctrl-C, and claims nothing', async (template, api) => {
  const [line, name] = await withItem(template);
  const fault = await bench.broker.fault({ api, when: 'after', silence: true, times: 1 });
  const io = new TestIo();
  const running = runJson(line, io);
  await fault.waitForHits(1, { timeoutMs: 60_000 });
  io.interrupt('SIGINT');
  const { code, answer, stderr } = await running;
  expect([code, answer.outcome, Object.values(answer).includes(false)]).toEqual([130, 'unknown', false]);
  const command = `ottla ${line.split(' ')[0]} describe -b ${bench.broker.bootstrapServers} ${name}`;
  expect(stderr).toMatch(/it is unknown whether .* was interrupted\. It can still happen/);
  expect(stderr).toContain(command);
});

test('a missing group is not called deleted after a lost response', async () => {
  const [line] = await withItem('groups delete nobody NAME --if-exists');
  await bench.broker.fault({ api: 'DeleteGroups', when: 'after', disconnect: true, times: 1 });
  expect(await runJson(line)).toMatchObject({ code: 0, answer: { group: 'nobody', deleted: false, outcome: 'done' } });
});

test('a topic can be created again with configs that the broker writes in another way', async () => {
  const topic = { name: 'again', configs: { 'min.cleanable.dirty.ratio': 1, 'cleanup.policy': 'compact, delete' } };
  await bench.broker.createTopic(topic);
  await expect(bench.broker.createTopic(topic)).resolves.toBeUndefined();
  expect(isSameTopicConfig('cleanup.policy', 'delete,delete', 'delete')).toBe(true);
});

test('the error of a test call has its outcome, in the library and over HTTP', async () => {
  const [, name] = await withItem('');
  const refused = { errorName: 'TOPIC_ALREADY_EXISTS', outcome: 'refused' };
  await expect(bench.broker.createTopic({ name, partitions: 7 })).rejects.toMatchObject(refused);
  const body = JSON.stringify({ name, partitions: 7 });
  const answer = await (await fetch(`${bench.broker.url}/ottla/v1/topics`, { method: 'POST', body })).text();
  expect([JSON.parse(answer), parseErrorResponse(answer)]).toMatchObject([refused, refused]);
});

test('a config value that cannot be parsed has the same outcome as one that the broker rejects', async () => {
  for (const configs of [{ 'retention.ms': 'soon' }, { 'min.insync.replicas': 0 }])
    await expect(bench.broker.createTopic({ name: 'invalid', configs })).rejects.toMatchObject({
      errorName: 'INVALID_CONFIG',
      outcome: 'refused',
    });
});

describe('a missing permission for the second item', () => {
  let broker: SecuredBroker;
  const everything = async () => {
    const shown = await Promise.all([
      broker.run(topics, 'admin', 'describe * --output json'),
      broker.run(groups, 'admin', 'describe mine theirs --output json'),
    ]);
    return shown.map(({ stdout }) =>
      JSON.parse(stdout).map(({ topic, group, partitions, configs }: never) => [topic, group, partitions, configs]),
    );
  };
  sharedSetup(async () => {
    broker = await SecuredBroker.start();
    await broker.run(topics, 'admin', 'create mine theirs');
    for (const name of ['mine', 'theirs']) {
      await ottla(['produce', name], { address: broker.address('PLAINTEXT'), stdin: 'a\nb\n' });
      await broker.run(groups, 'admin', `reset ${name} --create -t mine,theirs --to start -y`);
    }
    await broker.allow('alice', '--operation All --topic mine --group mine --resource-pattern-type prefixed');
    await broker.allow('alice', '--operation Describe --topic theirs --group theirs');
    return () => broker.close();
  });

  test.each([
    [topics, 'create mine2 theirs2'],
    [topics, 'alter mine theirs -p 2'],
    [topics, 'alter mine theirs -c retention.ms=1d'],
    [topics, 'empty mine theirs'],
    [topics, 'delete mine theirs'],
    [groups, 'reset mine --to end -y'],
    [groups, 'delete mine theirs'],
    [topics, 'delete mine theirs-hidden --if-exists'],
    [groups, 'delete mine theirs-hidden --if-exists'],
  ])('leaves the first one alone: %#', async (tool, line) => {
    const before = await everything();
    const { code, stdout, stderr } = await broker.run(tool, 'alice', `${line} --output json`);
    const outcomes = [JSON.parse(stdout)].flat().map(({ outcome }) => outcome);
    expect([code, new Set(outcomes), stderr]).toEqual([1, new Set(['refused']), expect.stringContaining('theirs')]);
    expect(await everything()).toEqual(before);
  });

  test('does not matter when that topic exists, and may', async () => {
    expect((await broker.run(topics, 'alice', 'create mine3 mine4 theirs --if-not-exists')).code).toBe(0);
  });
});
