/** Goal: the doctor says why a Kafka Streams application does not run, and never advises creating its internal topics. */
import { expect, test } from 'vitest';
import { alterConsumerGroupOffsets } from '../../../src/client/admin/groups/group-offsets.ts';
import type { StreamsGroupHeartbeatResponse } from '../../../src/common/protocol/messages/88-streams-group-heartbeat.ts';
import type { TopicDefinition } from '../../../src/index.ts';
import { brokers } from '../../server/broker/harness.ts';
import { stableOffset } from '../../support/raw-transactions.ts';
import { sendRawRequest, sendUntilSuccess } from '../../support/side-by-side.ts';
import { type Heartbeat, StreamThread, taskNames, wordCount } from '../../support/streams.ts';
import { until } from '../../support/wait.ts';
import { practice } from './harness.ts';

const { start } = brokers();
const { call } = practice();
const LINES: TopicDefinition = { name: 'lines', partitions: 2, records: ['a', 'b', 'c', 'd'] };

async function setUp(...topics: TopicDefinition[]) {
  const { bootstrapServers } = await start({ topics, config: { 'group.streams.initial.rebalance.delay.ms': 0 } });
  await stableOffset(bootstrapServers, 'wc', 'lines');
  const thread = new StreamThread('wc', 'thread', wordCount('wc', 'lines'));
  const heartbeat = async (fields: Heartbeat = {}) =>
    thread.accept(
      (await sendRawRequest(bootstrapServers, [88, 0, thread.request(fields)])) as StreamsGroupHeartbeatResponse,
    );
  const run = () =>
    until('the thread has its tasks', async () => {
      await heartbeat();
      return taskNames(thread.owned.activeTasks).length === 4;
    });
  const { doctor, ...rest } = await call(bootstrapServers);
  const problems = async () => (await doctor.examine()).findings.filter(({ severity }) => severity !== 'note');
  return { bootstrapServers, heartbeat, run, problems, doctor, ...rest };
}

test('a healthy first start has no problem, also before the first commit after 30 seconds', async () => {
  const { heartbeat, run, problems, skip, doctor } = await setUp(LINES);
  await heartbeat();
  expect(await problems()).toEqual([]);
  await run();
  await problems();
  skip(12_000);
  expect(await problems()).toEqual([]);
  skip(30_000);
  expect(await doctor.examineGroup('wc')).toMatchObject([{ rule: 'nothing-committed', severity: 'note' }]);
});

test('a missing source topic is reported', async () => {
  const { heartbeat, problems, bootstrapServers } = await setUp();
  await heartbeat();
  const command = `ottla topics create lines -b ${bootstrapServers}`;
  expect(await problems()).toMatchObject([{ rule: 'topic-missing', about: { group: 'wc', topic: 'lines' }, command }]);
});

test.each([
  ['wc-counts-repartition', 'topics delete wc-counts-repartition'],
  ['wc-counts-changelog', '--delete-all-internal-topics'],
])('%s with the wrong number of partitions is a problem', async (name, command) => {
  const { heartbeat, problems } = await setUp(LINES, { name, partitions: 1 });
  await heartbeat();
  const findings = await problems();
  expect(findings).toMatchObject([{ rule: 'streams-topic-mismatch', severity: 'problem', about: { topic: name } }]);
  expect(findings[0]?.sentence).toContain(`${name} has 1 partition and needs 2`);
  expect(findings[0]?.command).toContain(command);
});

test('a group that stays not ready without a visible reason gets a warning', async () => {
  const { heartbeat, problems, skip } = await setUp(LINES);
  await heartbeat();
  await problems();
  skip(6000);
  expect(await problems()).toMatchObject([{ rule: 'streams-not-ready', severity: 'warning', command: null }]);
});

test('a stopped application with waiting records is reported', async () => {
  const { client, heartbeat, run, problems } = await setUp(LINES);
  await run();
  await heartbeat({ memberEpoch: -1 });
  const offsets = [0, 1].map((partition) => ({ topic: 'lines', partition, offset: 0 }));
  await alterConsumerGroupOffsets(client, 'wc', offsets);
  const sentence = expect.stringMatching(/^Group wc has no active members\. Lag: 4/);
  expect(await problems()).toMatchObject([{ rule: 'group-without-members', sentence }]);
});

test('nobody is told to create the internal topic that a consumer subscribes to', async () => {
  const { bootstrapServers, problems } = await setUp(LINES);
  const member = { groupId: 'wc', memberId: 'm', memberEpoch: 0, rebalanceTimeoutMs: 5000, topicPartitions: [] };
  await sendUntilSuccess(bootstrapServers, [68, 1, { ...member, subscribedTopicNames: ['wc-counts-repartition'] }]);
  const findings = await problems();
  expect(findings).toMatchObject([{ rule: 'topic-missing', command: null }]);
  expect(findings[0]?.sentence).toContain('do not create it by hand');
});
