/** Goal: the error responses of a running broker reach the doctor, the statuses and failed waits, and `restore` leaves none behind. */
import { expect, test } from 'vitest';
import { produceRequest, produceResponse } from '../../../src/common/protocol/messages/00-produce.ts';
import { metadataRequest, metadataResponse } from '../../../src/common/protocol/messages/03-metadata.ts';
import { offsetCommitRequest, offsetCommitResponse } from '../../../src/common/protocol/messages/08-offset-commit.ts';
import { joinGroupRequest, joinGroupResponse } from '../../../src/common/protocol/messages/11-join-group.ts';
import { apiVersionsRequest, apiVersionsResponse } from '../../../src/common/protocol/messages/18-api-versions.ts';
import { createTopicsRequest, createTopicsResponse } from '../../../src/common/protocol/messages/19-create-topics.ts';
import {
  shareGroupHeartbeatRequest,
  shareGroupHeartbeatResponse,
} from '../../../src/common/protocol/messages/76-share-group-heartbeat.ts';
import type { Broker } from '../../../src/index.ts';
import { brokers } from '../../server/broker/harness.ts';
import { batchOf } from '../../support/batches.ts';
import { ottla } from '../../support/ottla.ts';
import type { KafkaConnection } from '../../support/raw-client.ts';
import { coordinatorOf, RawProducer } from '../../support/raw-transactions.ts';
import { until } from '../../support/wait.ts';
import { practice } from './harness.ts';

const { start, connect, withTopic } = brokers();
const { consume } = practice();

const problems = async (broker: Broker) =>
  (await broker.doctor()).filter(({ severity, rule }) => severity !== 'note' && rule !== 'fault');

function produce(connection: KafkaConnection, value: string | string[], acks = 1) {
  const topicData = [{ name: 't', partitionData: [{ index: 0, records: batchOf([value].flat(), {}, Date.now()) }] }];
  return connection.send(produceRequest, produceResponse, 7, { acks, timeoutMs: 1000, topicData });
}

async function search(connection: KafkaConnection, name: string): Promise<void> {
  for (let n = 0; n < 3; n++)
    await connection.send(metadataRequest, metadataResponse, 9, { topics: [{ name }], allowAutoTopicCreation: false });
}

test.each([1, 0])(
  'one record that is too large with acks=%i is a finding, also in a failed wait, until clear',
  async (acks) => {
    const { broker, connection } = await withTopic({ config: { 'message.max.bytes': 1000 } });
    await produce(connection, 'x'.repeat(2000), acks).catch(() => {});
    await produce(await connect(broker), 'small');
    const [finding, ...others] = await problems(broker);
    expect([finding, others]).toMatchObject([
      { rule: 'client-refused', severity: 'problem', about: { client: 'raw', topic: 't' } },
      [],
    ]);
    expect(finding?.sentence).toMatch(
      /Produce for topic t is rejected with MESSAGE_TOO_LARGE\..*1000.*The records were not written/,
    );
    await expect(broker.waitForRecords('t', 2, { timeoutMs: 50 })).rejects.toThrow('MESSAGE_TOO_LARGE');
    await broker.clear();
    expect(await problems(broker)).toEqual([]);
  },
);

test.each([
  ['apache-kafka-java', 2, []],
  ['apache-kafka-java', 1, ['client-refused']],
  ['librdkafka', 2, ['client-refused']],
])(
  '%s with a batch of %i records that is too large gives %j, because only Java splits it',
  async (name, count, rules) => {
    const { broker, connection } = await withTopic({ config: { 'message.max.bytes': 1000 } });
    await connection.send(apiVersionsRequest, apiVersionsResponse, 3, {
      clientSoftwareName: name,
      clientSoftwareVersion: '1',
    });
    await produce(
      connection,
      Array.from({ length: count }, () => 'x'.repeat(1200 / count)),
    );
    expect((await problems(broker)).map(({ rule }) => rule)).toEqual(rules);
  },
);

test('a member that cannot join a group of another type is a finding after one rejection', async () => {
  const { broker, connection } = await withTopic();
  await consume(broker, 'g', 't');
  const join = { groupId: 'g', memberId: 'm', memberEpoch: 0, subscribedTopicNames: ['t'] };
  await connection.send(shareGroupHeartbeatRequest, shareGroupHeartbeatResponse, 1, join);
  expect(await problems(broker)).toMatchObject([{ sentence: expect.stringContaining('Group g is not a share group') }]);
});

test('the error of a fault is no finding, and a real one behind a fault is', async () => {
  const { broker, connection } = await withTopic({ config: { 'message.max.bytes': 1000 } });
  await broker.fault({ api: 'Produce', error: 'INVALID_RECORD', times: 1 });
  await broker.fault({ api: 'Produce', topic: 't', error: 'CORRUPT_MESSAGE', times: 1 });
  await broker.fault({ api: 'Produce', delayMs: 1 });
  for (const value of ['a', 'b', 'x'.repeat(2000)]) await produce(connection, value);
  expect(await problems(broker)).toMatchObject([{ sentence: expect.stringContaining('MESSAGE_TOO_LARGE') }]);
});

test("the controller's rejection of a topic explains the search for it", async () => {
  const { broker, connection } = await withTopic();
  const topics = [{ name: 'invoices', numPartitions: 1, replicationFactor: 0 }];
  await connection.send(createTopicsRequest, createTopicsResponse, 5, { topics, timeoutMs: 1000 });
  await search(connection, 'invoices');
  const found = (await problems(broker)).find(({ rule }) => rule === 'unknown-topic');
  expect(found?.sentence).toContain('Its creation was rejected with INVALID_REPLICATION_FACTOR');
});

test('a request that closes its connection is a finding', async () => {
  const { broker, connection } = await withTopic();
  // Produce version 99, correlation id 1, client id `new`.
  connection.socket.write(Buffer.from('\0\0\0\x0d\0\0\0\x63\0\0\0\x01\0\x03new', 'latin1'));
  await connection.closed;
  expect(await problems(broker)).toMatchObject([
    { sentence: expect.stringMatching(/"new".*UNSUPPORTED_VERSION.*no version 99/) },
  ]);
});

test('a rejected join and a rejected commit are the statuses of their groups, and each is found once', async () => {
  const { broker, connection } = await withTopic();
  await coordinatorOf(broker.bootstrapServers, 'mixed', 0);
  await consume(broker, 'mixed', 't');
  const protocols = [{ name: 'other', metadata: Buffer.alloc(0) }];
  const member = {
    groupId: 'mixed',
    sessionTimeoutMs: 10_000,
    rebalanceTimeoutMs: 10_000,
    protocolType: 'consumer',
    protocols,
  };
  await connection.send(joinGroupRequest, joinGroupResponse, 3, member);
  const commit = (committedMetadata: string) => {
    const topics = [{ name: 't', partitions: [{ partitionIndex: 0, committedOffset: 0, committedMetadata }] }];
    return connection.send(offsetCommitRequest, offsetCommitResponse, 8, { groupId: 'wordy', topics });
  };
  await commit('');
  await commit('x'.repeat(5000));
  expect((await problems(broker)).map(({ rule, sentence }) => `${rule}: ${sentence}`).sort()).toEqual([
    expect.stringMatching(/^group-refused: Group mixed rejects a member\. Client "raw".*INCONSISTENT_GROUP_PROTOCOL/),
    expect.stringMatching(/^group-refused: Group wordy cannot commit\. Client "raw".*OFFSET_METADATA_TOO_LARGE/),
  ]);
  await expect(broker.waitForGroup('mixed', { members: 2, timeoutMs: 50 })).rejects.toThrow(
    'INCONSISTENT_GROUP_PROTOCOL',
  );
  await commit('');
  expect(await problems(broker)).toMatchObject([{ about: { group: 'mixed' } }]);
});

test('a transaction that has timed out is a finding, although one fencing is normal', async () => {
  const broker = await start({
    topics: ['t'],
    config: { 'transaction.abort.timed.out.transaction.cleanup.interval.ms': 20 },
  });
  const slow = await RawProducer.start(broker.bootstrapServers, 'slow', 1);
  // The producer's connection is older than the timeout.
  const connection = await connect(broker);
  await connection.send(metadataRequest, metadataResponse, 9, { topics: [] });
  await slow.add('t', [0]);
  await until('the transaction is aborted', async () => (await slow.describe())?.transactionState === 'CompleteAbort');
  const records = batchOf(['b'], { ...slow.identity, baseSequence: 0, isTransactional: true }, Date.now());
  const topicData = [{ name: 't', partitionData: [{ index: 0, records }] }];
  await connection.send(produceRequest, produceResponse, 12, {
    transactionalId: 'slow',
    acks: -1,
    timeoutMs: 1000,
    topicData,
  });
  expect(await problems(broker)).toMatchObject([
    { sentence: expect.stringMatching(/transactional id slow.*transaction\.timeout\.ms of 1\./) },
  ]);
});

test('restore forgets rejections, and excuses an old client for the topic that it has deleted', async () => {
  const { broker, connection } = await withTopic();
  const state = await broker.remember();
  await broker.produce('temporary', ['a']);
  await search(connection, 'missing');
  expect(await problems(broker)).toHaveLength(1);
  await broker.restore(state);
  await search(connection, 'temporary');
  expect(await broker.doctor()).toEqual([]);
  await search(connection, 'missing');
  const next = Object.assign(await connect(broker), { clientId: 'next' });
  await search(next, 'temporary');
  expect((await problems(broker)).map(({ about }) => about)).toEqual([
    { client: 'raw', topic: 'missing' },
    { client: 'next', topic: 'temporary' },
  ]);
});

test('a client that asks quickly while its topic is being created is not warned of', async () => {
  const warnings: string[] = [];
  const logger = { info: () => {}, warn: (line: string) => void warnings.push(line), error: () => {} };
  const { broker, connection } = await withTopic({ likeKafka: true, logger });
  const ask = () => connection.send(metadataRequest, metadataResponse, 9, { topics: [{ name: 'new' }] });
  await Promise.all(Array.from({ length: 10 }, ask));
  expect([await problems(broker), warnings.filter((line) => line.includes('does not exist'))]).toEqual([[], []]);
});

test('one write to a partition that a topic lacks is a finding, until the partition exists', async () => {
  const { broker, connection } = await withTopic({});
  const topicData = [{ name: 't', partitionData: [{ index: 2, records: batchOf(['lost'], {}, Date.now()) }] }];
  await connection.send(produceRequest, produceResponse, 7, { acks: 1, timeoutMs: 1000, topicData });
  await produce(connection, 'written');
  const sentence = expect.stringMatching(
    /Produce for topic t is rejected with UNKNOWN_TOPIC_OR_PARTITION.*has 1 partition.*not written/,
  );
  expect(await problems(broker)).toMatchObject([
    { rule: 'client-refused', sentence, evidence: [expect.any(String), 'in t-2'] },
  ]);
  const alter = ['topics', 'alter', 't', '-p', '3', '-b', broker.bootstrapServers];
  expect((await ottla(alter)).code).toBe(0);
  await expect.poll(() => problems(broker)).toEqual([]);
});
