/** Goal: the doctor says in one sentence why a group does not advance. Each test makes the problem with real consumers. */
import { describe, expect, test } from 'vitest';
import { alterConsumerGroupOffsets } from '../../src/client/admin/groups/group-offsets.ts';
import { deleteRecords } from '../../src/client/admin/topics/offsets.ts';
import type { Facts } from '../../src/doctor/facts.ts';
import { crashingMembers, membersThatDoNotFetch, slowGroups } from '../../src/doctor/rules/progress.ts';
import type { TopicDefinition } from '../../src/index.ts';
import type { GroupFacts } from '../../src/inspect/groups.ts';
import { topicOverviews } from '../../src/inspect/topic-overview.ts';
import {
  consumerGroupHeartbeatRequest,
  consumerGroupHeartbeatResponse,
} from '../../src/protocol/messages/68-consumer-group-heartbeat.ts';
import { overviewTable } from '../../src/tools/ottla/topics/print.ts';
import { brokers } from '../broker/harness.ts';
import { barrier, findingOf, practice } from './harness.ts';

const { start, connect } = brokers();
const { consume, call } = practice();
const config = { 'group.initial.rebalance.delay.ms': 0 };
const ORDERS: TopicDefinition = { name: 'orders', partitions: 1, records: ['a', 'b', 'c'] };
const EMPTY: TopicDefinition = { name: 'empty', partitions: 1 };

async function scene(...topics: TopicDefinition[]) {
  const broker = await start({ topics, config });
  return { broker, ...(await call(broker.bootstrapServers)) };
}

test('a healthy group has only notes, and the note tells when the last record came', async () => {
  const { broker, doctor } = await scene(ORDERS);
  await consume(broker, 'invoices', 'orders');
  const note = await findingOf('group-at-the-end', () => doctor.examineGroup('invoices'));
  expect(note.sentence).toMatch(/^Group invoices has read everything\. The last record came \d+ seconds? ago\.$/);
  const { findings, checked } = await doctor.examine();
  expect(findings.map(({ severity }) => severity)).toEqual(['note']);
  expect(checked).toContain('every partition has a leader');
  expect(await doctor.examineGroup('unknown')).toEqual([]);
});

test('a group without members', async () => {
  const { client, doctor } = await scene(ORDERS);
  await alterConsumerGroupOffsets(client, 'invoices', [{ topic: 'orders', partition: 0, offset: 1 }]);
  const [finding] = await doctor.examineGroup('invoices');
  expect(finding).toMatchObject({ rule: 'group-without-members', severity: 'warning', about: { group: 'invoices' } });
  expect(finding?.sentence).toBe(
    'Group invoices has no members, and 2 records wait for it. Its application is stopped, or it reads with assign() and commits later.',
  );
});

test('more members than partitions', async () => {
  const { broker, doctor } = await scene(ORDERS);
  await consume(broker, 'invoices', 'orders');
  await consume(broker, 'invoices', 'orders');
  const finding = await findingOf('more-members-than-partitions', () => doctor.examineGroup('invoices'));
  expect(finding.sentence).toBe(
    '1 of the 2 members of group invoices will never get records: a partition is read by one member, and there is only 1 partition.',
  );
  expect(finding.command).toBe(
    `ottla topics --bootstrap-server ${broker.bootstrapServers} --alter --topic orders --partitions 2`,
  );
});

test('two applications with one group id', async () => {
  const { broker, doctor } = await scene(ORDERS, EMPTY);
  await consume(broker, 'service', 'orders');
  await consume(broker, 'service', 'empty');
  const { sentence, evidence } = await findingOf('different-subscriptions', () => doctor.examineGroup('service'));
  expect(sentence).toContain('Two applications probably use the same group id');
  expect(evidence.toSorted()).toEqual(['billing at 127.0.0.1 reads empty', 'billing at 127.0.0.1 reads orders']);
});

describe('a topic with a misspelled name', () => {
  test('that does not exist', async () => {
    const { broker, client, doctor } = await scene(ORDERS);
    const connection = await connect(broker);
    // The first group makes the topic of the coordinator.
    await alterConsumerGroupOffsets(client, 'first', [{ topic: 'orders', partition: 0, offset: 3 }]);
    await expect
      .poll(async () => {
        const body = { groupId: 'g', memberId: 'm', memberEpoch: 0, rebalanceTimeoutMs: 5000, topicPartitions: [] };
        const named = { ...body, subscribedTopicNames: ['ordres'] };
        return (await connection.send(consumerGroupHeartbeatRequest, consumerGroupHeartbeatResponse, 1, named))
          .errorCode;
      })
      .toBe(0);
    const [finding] = await doctor.examineGroup('g');
    expect(finding).toMatchObject({ rule: 'topic-missing', severity: 'problem', about: { topic: 'ordres' } });
    expect(finding?.sentence).toBe(
      'Group g waits for topic ordres, which does not exist. Topic orders exists: is it a typing mistake?',
    );
  });

  test('that was created by the mistake', async () => {
    const { broker, doctor } = await scene(ORDERS);
    await consume(broker, 'invoices', 'ordres');
    const { sentence } = await findingOf('topic-misspelled', () => doctor.examineGroup('invoices'));
    expect(sentence).toBe(
      'Group invoices reads ordres, where no record was ever written. There is also a topic orders: is it a typing mistake?',
    );
  });
});

describe('a committed offset without a record', () => {
  test('because the records were deleted', async () => {
    const { client, doctor, broker } = await scene(ORDERS);
    await alterConsumerGroupOffsets(client, 'invoices', [{ topic: 'orders', partition: 0, offset: 0 }]);
    await deleteRecords(client, [{ topic: 'orders', partition: 0, beforeOffset: 2 }]);
    const finding = await findingOf('offset-out-of-range', () => doctor.examineGroup('invoices'));
    expect(finding.sentence).toMatch(/^Group invoices continues at records that were deleted.*auto\.offset\.reset/);
    expect(finding.evidence).toEqual(['orders-0: committed 0, records from 2 to 3']);
    expect(finding.command).toBe(
      `ottla consumer-groups --bootstrap-server ${broker.bootstrapServers} --reset-offsets --group invoices --topic orders --to-earliest --execute`,
    );
  });

  test('because the topic was created anew', async () => {
    const { client, doctor } = await scene(ORDERS);
    await alterConsumerGroupOffsets(client, 'invoices', [{ topic: 'orders', partition: 0, offset: 90 }]);
    const { sentence } = await findingOf('offset-out-of-range', () => doctor.examineGroup('invoices'));
    expect(sentence).toMatch(/^Group invoices continues after the end of the topic, which was probably deleted/);
  });
});

test('a group that stands still', async () => {
  const { broker, doctor, skip } = await scene(ORDERS);
  const { eachMessage, reached, open } = barrier(1);
  await consume(broker, 'invoices', 'orders', eachMessage);
  try {
    await reached;
    expect((await doctor.examineGroup('invoices')).map(({ rule }) => rule)).not.toContain('group-stands-still');
    skip(12_000);
    const { sentence, evidence, command } = await findingOf('group-stands-still', () =>
      doctor.examineGroup('invoices'),
    );
    expect(sentence).toMatch(
      /^Group invoices has committed nothing for 12 seconds, although 2 records wait for it\. Its application is busy/,
    );
    expect(evidence).toContain('next: orders-0 at offset 1');
    expect(command).toBe(
      `ottla consume --bootstrap-server ${broker.bootstrapServers} orders --partition 0 --offset 1 --max 1`,
    );
  } finally {
    open();
  }
  await findingOf('group-at-the-end', () => doctor.examineGroup('invoices'));
});

test('a group that has never committed', async () => {
  const { broker, doctor, skip } = await scene(ORDERS);
  const { eachMessage, reached, open } = barrier(0);
  await consume(broker, 'invoices', 'orders', eachMessage);
  try {
    await reached;
    expect(await doctor.examineGroup('invoices')).toEqual([]);
    skip(12_000);
    const { sentence } = await findingOf('nothing-committed', () => doctor.examineGroup('invoices'));
    expect(sentence).toMatch(/^Group invoices has never committed an offset, although its topics hold 3 records\./);
  } finally {
    open();
  }
});

test('a group has not read everything while records wait in a partition without a commit', async () => {
  const records = [0, 1].map((partition) => ({ value: 'a', partition }));
  const { broker, client, doctor } = await scene({ name: 'orders', partitions: 2, records });
  await alterConsumerGroupOffsets(client, 'invoices', [{ topic: 'orders', partition: 0, offset: 1 }]);
  const readers = async () => (await topicOverviews(client, ['orders'], false))[0]?.readBy;
  const { eachMessage, reached, open } = barrier(0);
  await consume(broker, 'invoices', 'orders', eachMessage);
  try {
    await reached;
    expect((await doctor.examineGroup('invoices')).map(({ rule }) => rule)).not.toContain('group-at-the-end');
    expect(await readers()).toEqual([{ group: 'invoices', lag: 0, isLagPartial: true }]);
    expect(await overviewTable(await topicOverviews(client, [], false))).toContain('invoices (0 or more behind)');
  } finally {
    open();
  }
  await findingOf('group-at-the-end', () => doctor.examineGroup('invoices'));
  expect(await readers()).toEqual([{ group: 'invoices', lag: 0 }]);
});

test('an application that crashed until it was mended', async () => {
  const { broker, doctor } = await scene(ORDERS);
  await consume(broker, 'invoices', 'orders');
  await findingOf('group-at-the-end', () => doctor.examineGroup('invoices'));
  const { facts } = await doctor.examine('invoices');
  const [group] = facts.groups;
  if (group === undefined) throw new Error('there is no group');
  const inside = {
    nodeId: 1,
    topics: () => facts.cluster.topics,
    nodes: () => facts.cluster.nodes,
    controllers: () => [1],
    processes: () => undefined,
    sinceFetchMs: () => 0,
    committersOutside: () => [],
    lostMembers: () => new Map([['billing', { count: 4, lastMs: facts.nowMs }]]),
    clientProblems: () => [],
    lostReplicas: () => [],
    deliveries: () => [],
    faults: () => [],
  };
  const findings = (laterMs: number) => [...crashingMembers(group, { ...facts, inside, nowMs: facts.nowMs + laterMs })];
  expect(findings(1000).map(({ rule }) => rule)).toEqual(['member-crashes']);
  expect(findings(100_000)).toEqual([]);
});

test.each([
  [24, []],
  [40, ['lag-grows']],
])('the lag between two commits is no falling behind: %i at 5 records a second', (lag, rules) => {
  const group = { groupId: 'g', members: [{}], partitions: [{ lag }] } as unknown as GroupFacts;
  const progressOf: Facts['progressOf'] = () => ({
    stalledMs: 4000,
    elapsedMs: 6000,
    committedRecords: 25,
    newRecords: 30,
  });
  expect([...slowGroups(group, { progressOf } as Facts)].map(({ rule }) => rule)).toEqual(rules);
});

test('a group that falls behind', async () => {
  const { broker, doctor, skip } = await scene(ORDERS);
  const [first, second] = [barrier(1), barrier(4)];
  await consume(broker, 'invoices', 'orders', async (payload) => {
    await first.eachMessage(payload);
    await second.eachMessage(payload);
  });
  try {
    await first.reached;
    await broker.produce('orders', ['x', 'y', 'z']);
    await doctor.examineGroup('invoices');
    await broker.produce('orders', ['d', 'e', 'f', 'g', 'h', 'i', 'j', 'k', 'l']);
    first.open();
    await second.reached;
    skip(6000);
    const { sentence } = await findingOf('lag-grows', () => doctor.examineGroup('invoices'));
    expect(sentence).toMatch(/^Group invoices falls behind: 1\.[345] a second arrive, and it reads 0\.5 a second\./);
  } finally {
    first.open();
    second.open();
  }
});

test('the records that wait for a paused member are those of all brokers', () => {
  const member = { clientId: 'app', host: '/127.0.0.1', memberId: 'm' };
  const partitions = [10, 25].map((lag, partition) => ({ topic: 't', partition, lag, member }));
  const topics = new Map([['t', { partitions: [{ leader: 1 }, { leader: 2 }] }]]);
  const facts = { inside: { nodeId: 1, sinceFetchMs: () => 20_000 }, cluster: { topics } };
  const [finding] = membersThatDoNotFetch({ groupId: 'g', partitions } as never, facts as never);
  expect(finding?.evidence).toContain('35 records wait');
});
