/** Goal: the doctor says in one sentence why a group does not advance. Each test makes the problem with real consumers. */
import { describe, expect, onTestFinished, test } from 'vitest';
import { topicOverviews } from '../../../src/admin/inspect/overview/topics.ts';
import { overviewTable } from '../../../src/cli/ottla/topics/table.ts';
import { alterConsumerGroupOffsets } from '../../../src/client/admin/groups/group-offsets.ts';
import { deleteRecords } from '../../../src/client/admin/topics/offsets.ts';
import {
  consumerGroupHeartbeatRequest,
  consumerGroupHeartbeatResponse,
} from '../../../src/common/protocol/messages/68-consumer-group-heartbeat.ts';
import type { TopicDefinition } from '../../../src/index.ts';
import { brokers } from '../../server/broker/harness.ts';
import { ScriptedMember } from '../../services/test-api/snapshots/scripted-member.ts';
import { createTempDir, removeTempDir } from '../../support/processes.ts';
import { until } from '../../support/wait.ts';
import { barrier, findingOf, practice } from './harness.ts';

const { start, connect } = brokers();
const { consume, call } = practice();
const config = { 'group.initial.rebalance.delay.ms': 0 };
const ORDERS: TopicDefinition = { name: 'orders', partitions: 1, records: ['a', 'b', 'c'] };
const EMPTY: TopicDefinition = { name: 'empty', partitions: 1 };

async function setUp(...topics: TopicDefinition[]) {
  const broker = await start({ topics, config });
  return { broker, ...(await call(broker)) };
}

test('a healthy group has only notes, and the note tells when the last commit came', async () => {
  const { broker, doctor } = await setUp(ORDERS);
  await consume(broker, 'invoices', 'orders');
  const note = await findingOf('group-at-the-end', () => doctor.examineGroup('invoices'));
  expect(note.sentence).toMatch(/^Group invoices is caught up\. Last commit: (?:a moment|\d+ seconds?) ago\.$/);
  const { findings, checked } = await doctor.examine();
  expect(findings.map(({ severity }) => severity)).toEqual(['note']);
  expect(checked).toContain('every partition has a leader');
  expect(await doctor.examineGroup('unknown')).toEqual([]);
});

test('a group without members gets a warning', async () => {
  const { broker, client, doctor } = await setUp(ORDERS);
  await alterConsumerGroupOffsets(client, 'invoices', [{ topic: 'orders', partition: 0, offset: 1 }]);
  const [finding] = await doctor.examineGroup('invoices');
  expect(finding).toMatchObject({ rule: 'group-without-members', severity: 'warning', about: { group: 'invoices' } });
  expect(finding?.sentence).toMatch(/^Group invoices has no active members\. Lag: 2/);
  const [fromOutside] = await (await call(broker.bootstrapServers)).doctor.examineGroup('invoices');
  expect(fromOutside?.sentence).toMatch(/Its application is stopped, or it uses assign\(\) and commits later\.$/);
});

test('more members than partitions are reported', async () => {
  const { broker, doctor } = await setUp(ORDERS);
  await consume(broker, 'invoices', 'orders');
  await consume(broker, 'invoices', 'orders');
  const finding = await findingOf('more-members-than-partitions', () => doctor.examineGroup('invoices'));
  expect(finding.sentence).toBe('Group invoices has 2 members for 1 partition: 1 member will get no records.');
  expect(finding.command).toBe(`ottla topics alter orders -p 2 -b ${broker.bootstrapServers}`);
});

test('two applications with one group id are reported', async () => {
  const { broker, doctor } = await setUp(ORDERS, EMPTY);
  await consume(broker, 'service', 'orders');
  await consume(broker, 'service', 'empty');
  const { sentence, evidence } = await findingOf('different-subscriptions', () => doctor.examineGroup('service'));
  expect(sentence).toContain('Two applications probably share the group id');
  expect(evidence[0]?.split(' and ').toSorted()).toEqual([
    'billing at 127.0.0.1 (empty)',
    'billing at 127.0.0.1 (orders)',
  ]);
});

describe('a topic with a misspelled name', () => {
  test('that does not exist is reported with the similar name', async () => {
    const { broker, client, doctor } = await setUp(ORDERS);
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
    expect(finding?.sentence).toBe('Group g subscribes to topic ordres, which does not exist. Did you mean orders?');
  });

  test('that was created by the mistake is reported with the similar name', async () => {
    const { broker, doctor } = await setUp(ORDERS);
    await consume(broker, 'invoices', 'ordres');
    const { sentence } = await findingOf('topic-misspelled', () => doctor.examineGroup('invoices'));
    expect(sentence).toBe(
      'Group invoices consumes ordres, which has never had a record. Did you mean orders, which has records?',
    );
  });
});

describe('a committed offset without a record', () => {
  test('is reported when the records were deleted', async () => {
    const { client, doctor, broker } = await setUp(ORDERS);
    await alterConsumerGroupOffsets(client, 'invoices', [{ topic: 'orders', partition: 0, offset: 0 }]);
    await deleteRecords(client, [{ topic: 'orders', partition: 0, beforeOffset: 2 }]);
    const finding = await findingOf('offset-out-of-range', () => doctor.examineGroup('invoices'));
    expect(finding.sentence).toMatch(
      /^Group invoices has a committed offset before the log start.*auto\.offset\.reset/,
    );
    expect(finding.evidence).toEqual(['orders-0: committed offset 0, log start offset 2']);
    expect(finding.command).toBe(
      `ottla groups reset invoices --topic orders --to start -y -b ${broker.bootstrapServers}`,
    );
  });

  test('is reported when the topic was recreated', async () => {
    const { client, doctor } = await setUp(ORDERS);
    await alterConsumerGroupOffsets(client, 'invoices', [{ topic: 'orders', partition: 0, offset: 90 }]);
    const { sentence } = await findingOf('offset-out-of-range', () => doctor.examineGroup('invoices'));
    expect(sentence).toMatch(/^Group invoices has a committed offset beyond the log end: .* was recreated/);
  });
});

test('a stalled group is reported until it continues', async () => {
  const { broker, doctor, skip } = await setUp(ORDERS);
  const { eachMessage, reached, open } = barrier(1);
  await consume(broker, 'invoices', 'orders', eachMessage);
  try {
    await reached;
    expect((await doctor.examineGroup('invoices')).map(({ rule }) => rule)).not.toContain('group-stands-still');
    skip(20_000);
    const { sentence, evidence, command } = await findingOf('group-stands-still', () =>
      doctor.examineGroup('invoices'),
    );
    expect(sentence).toMatch(
      /^Group invoices is stalled at orders-0 offset 1 for \d+ seconds\. Consumer billing .* hangs/,
    );
    expect(evidence).toContain('first uncommitted record: orders-0 offset 1');
    expect(command).toBe(
      `ottla consume --bootstrap-server ${broker.bootstrapServers} orders --partition 0 --offset 1 --max 1`,
    );
  } finally {
    open();
  }
  await findingOf('group-at-the-end', () => doctor.examineGroup('invoices'));
});

test('a rebalance that waits for a member which ended while the broker was down gets a warning', async () => {
  const dataDir = createTempDir();
  onTestFinished(() => removeTempDir(dataDir));
  const join = async ({ bootstrapServers }: { bootstrapServers: string }) => {
    const member = await ScriptedMember.connect(bootstrapServers, 'classic', 'invoices', 'orders');
    member.start();
    return member;
  };
  const seed = { groups: [{ id: 'invoices', offsets: { orders: 1 } }] };
  const first = await start({ topics: [ORDERS], config, dataDir, seed });
  const old = await join(first);
  await until('the first member has its partition', () => old.hasPartitions);
  await old.freeze();
  await first.close();
  await old.close();

  const broker = await start({ config, dataDir });
  const { doctor, skip } = await call(broker);
  const successor = await join(broker);
  try {
    await findingOf('group-rebalancing', () => doctor.examineGroup('invoices'));
    skip(31_000);
    const { sentence, severity } = await findingOf('group-stands-still', () => doctor.examineGroup('invoices'));
    expect(severity).toBe('warning');
    expect(sentence).toMatch(/^Group invoices is stalled at orders-0 offset 1 for .* until its session expires\.$/);
  } finally {
    await successor.close();
  }
});

test('a group that has never committed is reported', async () => {
  const { broker, doctor, skip } = await setUp(ORDERS);
  const { eachMessage, reached, open } = barrier(0);
  await consume(broker, 'invoices', 'orders', eachMessage);
  try {
    await reached;
    expect(await doctor.examineGroup('invoices')).toMatchObject([{ severity: 'note' }]);
    skip(20_000);
    const { sentence } = await findingOf('nothing-committed', () => doctor.examineGroup('invoices'));
    expect(sentence).toMatch(/^Group invoices is stalled at orders-0 offset 0 .*, and has never committed an offset\./);
  } finally {
    open();
  }
});

test('a group has not read everything while records wait in a partition without a commit', async () => {
  const records = [0, 1].map((partition) => ({ value: 'a', partition }));
  const { broker, client, doctor } = await setUp({ name: 'orders', partitions: 2, records });
  await alterConsumerGroupOffsets(client, 'invoices', [{ topic: 'orders', partition: 0, offset: 1 }]);
  const readers = async () => (await topicOverviews(client, ['orders'], false))[0]?.readBy;
  const { eachMessage, reached, open } = barrier(0);
  await consume(broker, 'invoices', 'orders', eachMessage);
  try {
    await reached;
    expect((await doctor.examineGroup('invoices')).map(({ rule }) => rule)).not.toContain('group-at-the-end');
    expect(await readers()).toMatchObject([{ group: 'invoices', lag: 0, isLagPartial: true }]);
    expect(await overviewTable(await topicOverviews(client, [], false))).toContain('invoices (0 or more behind)');
  } finally {
    open();
  }
  await findingOf('group-at-the-end', () => doctor.examineGroup('invoices'));
  expect((await readers())?.map(({ lag, isLagPartial }) => [lag, isLagPartial])).toEqual([[0, undefined]]);
});

test('a group that falls behind on another Kafka is reported', async () => {
  const { broker } = await setUp({
    ...ORDERS,
    records: ['a', 'b', 'c'].map((value) => ({ value, timestamp: Date.now() - 20_000 })),
  });
  const { doctor, skip } = await call(broker.bootstrapServers);
  const [first, second] = [barrier(1), barrier(4)];
  await consume(broker, 'invoices', 'orders', async (payload) => {
    await first.eachMessage(payload);
    await second.eachMessage(payload);
  });
  try {
    await first.reached;
    await broker.produce(
      'orders',
      ['x', 'y', 'z'].map((value) => ({ value, timestamp: Date.now() - 20_000 })),
    );
    await doctor.examineGroup('invoices');
    await broker.produce('orders', ['d', 'e', 'f', 'g', 'h', 'i', 'j', 'k', 'l']);
    first.open();
    await second.reached;
    skip(6000);
    const { sentence } = await findingOf('lag-grows', () => doctor.examineGroup('invoices'));
    expect(sentence).toMatch(
      /^Group invoices is falling behind: records arrive at [\d.]+\/s and billing consumes 0\.\d\/s/,
    );
  } finally {
    first.open();
    second.open();
  }
});
