/** Goal: the versions that KIP-896 removed work like any other, and `likeKafka` rejects them. `removed-versions.test.ts` compares with Kafka 3.9. */

import { describe, expect, test } from 'vitest';
import { seededRandom } from '../../../src/common/base/random.ts';
import { ErrorCode } from '../../../src/common/protocol/error-codes.ts';
import { produceRequest, produceResponse } from '../../../src/common/protocol/messages/00-produce.ts';
import { type FetchRequestInput, fetchRequest, fetchResponse } from '../../../src/common/protocol/messages/01-fetch.ts';
import { listOffsetsRequest, listOffsetsResponse } from '../../../src/common/protocol/messages/02-list-offsets.ts';
import { offsetCommitRequest, offsetCommitResponse } from '../../../src/common/protocol/messages/08-offset-commit.ts';
import { apiVersionsRequest, apiVersionsResponse } from '../../../src/common/protocol/messages/18-api-versions.ts';
import { createTopicsRequest, createTopicsResponse } from '../../../src/common/protocol/messages/19-create-topics.ts';
import { deleteTopicsRequest, deleteTopicsResponse } from '../../../src/common/protocol/messages/20-delete-topics.ts';
import { apis } from '../../../src/common/protocol/messages/all.ts';
import { APIS_WITH_REMOVED_VERSIONS } from '../../../src/common/protocol/removed-versions.ts';
import { BatchBuilder } from '../../../src/common/records/batch-builder.ts';
import { forEachRecord } from '../../../src/common/records/record-cursor.ts';
import { decodeRecord } from '../../../src/server/group-coordinator/group-records.ts';
import { batchOf, NO_RETENTION_CHECK, T0 } from '../../support/batches.ts';
import { createKafka } from '../../support/kafkajs.ts';
import { hasDiagnostics } from '../../support/listener-modes.ts';
import { consumedMessages, messageOf, messageSetOf, OLD_CODECS } from '../../support/message-sets.ts';
import { ottla } from '../../support/ottla.ts';
import { QuotaClient } from '../../support/quota-client.ts';
import { type KafkaConnection, produceBatch, readAll } from '../../support/raw-client.ts';
import { seedsOf } from '../../support/seeds.ts';
import { sendRawRequest, sendUntilSuccess } from '../../support/side-by-side.ts';
import { skipTime } from '../../support/skip-time.ts';
import { NEVER_MS, until } from '../../support/wait.ts';
import { temporaryDirectory } from '../log/harness.ts';
import { clusters } from './cluster-harness.ts';
import { brokers } from './harness.ts';

const { start, connect, withTopic } = brokers();
const cluster = clusters();
const config = NO_RETENTION_CHECK;

async function produce(connection: KafkaConnection, version: number, records: Buffer, index = 0) {
  const body = { acks: -1, timeoutMs: NEVER_MS, topicData: [{ name: 't', partitionData: [{ index, records }] }] };
  const { responses, throttleTimeMs } = await connection.send(produceRequest, produceResponse, version, body);
  return { throttleTimeMs, ...responses[0]?.partitionResponses[0] };
}

async function fetch(connection: KafkaConnection, version: number, fetchOffset: number, body: FetchRequestInput = {}) {
  const topics = [{ topic: 't', partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 30_000 }] }];
  const { responses, throttleTimeMs } = await connection.send(fetchRequest, fetchResponse, version, {
    topics,
    ...body,
  });
  const partitions = responses[0]?.partitions ?? [];
  return {
    throttleTimeMs,
    partitions,
    errorCode: partitions[0]?.errorCode,
    records: partitions[0]?.records ?? Buffer.alloc(0),
  };
}

async function produceInTransaction(address: string): Promise<void> {
  const producer = createKafka(address).producer({ transactionalId: 'id' });
  await producer.connect();
  const transaction = await producer.transaction();
  await transaction.send({ topic: 't', messages: [{ value: 'first' }] });
  await transaction.commit();
  await producer.disconnect();
}

/** Commits offset 1 for the group `g`. */
async function commit(connection: KafkaConnection, address: string, commitTimestamp = -1): Promise<void> {
  await sendUntilSuccess(address, [10, 0, { key: 'g' }]);
  await sendUntilSuccess(address, [9, 2, { groupId: 'g' }]);
  const body = { groupId: 'g', topics: [{ name: 't', partitions: [{ committedOffset: 1, commitTimestamp }] }] };
  const { topics } = await connection.send(offsetCommitRequest, offsetCommitResponse, 1, body);
  expect(topics).toMatchObject([{ partitions: [{ errorCode: 0 }] }]);
}

async function describeGroup(address: string): Promise<unknown> {
  return JSON.parse((await ottla('groups describe g --json', { address })).stdout)[0];
}

test.each(seedsOf(8400, 3))(
  'what is written in any format and codec is read in each format (seed %i)',
  async (seed) => {
    const random = seededRandom(seed);
    const { connection } = await withTopic({ config });
    const bytes = () => (random.int(5) === 0 ? null : random.bytes(random.int([3, 40, 1200][random.int(3)] ?? 0)));
    const text = (value: Buffer | null) => value?.toString('latin1') ?? null;
    const written: { offset: number; timestamp: number; key: string | null; value: string | null }[] = [];
    for (const codec of [...OLD_CODECS, ...OLD_CODECS]) {
      for (const magic of [0, 1, 2]) {
        const messages = Array.from({ length: 1 + random.int(10) }, () => ({
          ...{ key: bytes(), value: bytes(), timestamp: magic === 0 ? -1 : T0 + random.int(1e6) },
        }));
        const builder = new BatchBuilder();
        for (const { timestamp, key, value } of messages) builder.append(timestamp, key, value, [{ key: 'h', value }]);
        const records = magic === 2 ? builder.finish({ codec }) : messageSetOf(magic, codec, messages);
        expect(await produce(connection, magic + 1, records)).toMatchObject({
          errorCode: 0,
          baseOffset: written.length,
        });
        for (const { timestamp, key, value } of messages)
          written.push({ offset: written.length, timestamp, key: text(key), value: text(value) });
      }
    }
    for (const version of [0, 1, 2, 3, 4]) {
      for (const from of [0, random.int(written.length)]) {
        const read: typeof written = [];
        for (let next = from; next < written.length; next = from + read.length) {
          const { records } = await fetch(connection, version, next);
          const fetched: typeof written = version < 4 ? consumedMessages(records) : [];
          if (version === 4)
            forEachRecord(records, (it) =>
              fetched.push({
                offset: it.offset,
                timestamp: it.timestamp,
                key: text(it.key()),
                value: text(it.value()),
              }),
            );
          expect(fetched.at(-1)?.offset).toBeGreaterThanOrEqual(next);
          read.push(...fetched.filter(({ offset }) => offset >= next));
        }
        expect(read).toMatchObject(written.slice(from).map((it) => (version < 2 ? { ...it, timestamp: -1 } : it)));
      }
    }
  },
);

test('likeKafka neither advertises nor serves a removed version', async () => {
  const { broker, connection } = await withTopic({ likeKafka: true });
  const { apiKeys } = await connection.send(apiVersionsRequest, apiVersionsResponse, 0, {});
  for (const apiKey of APIS_WITH_REMOVED_VERSIONS) {
    const min = apis.get(apiKey)?.request.versions.min ?? 0;
    expect(apiKeys).toContainEqual(expect.objectContaining({ apiKey, minVersion: apiKey === 0 ? 0 : min }));
    expect(await sendRawRequest(broker.bootstrapServers, [apiKey, min - 1, {}])).toContain('connection was closed');
  }
});

test('a controller rejects removed versions, so a broker forwards them in a current one', async () => {
  const nodes = await cluster.startAll([
    { id: 1, roles: 'controller' },
    { id: 2, roles: 'broker' },
  ]);
  const [controller, broker] = await Promise.all([...nodes.values()].map((node) => cluster.connect(node)));
  const body = { topics: [{ name: 't', numPartitions: 1, replicationFactor: 1 }], timeoutMs: NEVER_MS };
  const create = (version: number, validateOnly = false, connection = broker) =>
    connection?.send(createTopicsRequest, createTopicsResponse, version, { ...body, validateOnly });
  await expect(create(0, false, controller)).rejects.toThrow('closed');
  expect(await create(1, true)).toMatchObject({ topics: [{ errorCode: 0 }] });
  expect(await create(0)).toMatchObject({ topics: [{ name: 't', errorCode: 0 }] });
  expect(await create(1)).toMatchObject({ topics: [{ errorMessage: "Topic 't' already exists." }] });
  const deletion = await broker?.send(deleteTopicsRequest, deleteTopicsResponse, 0, {
    topicNames: ['t'],
    timeoutMs: NEVER_MS,
  });
  expect(deletion).toMatchObject({ responses: [{ name: 't', errorCode: 0 }] });
});

describe('Fetch', () => {
  test('a long poll at a transaction marker waits for the next record', async () => {
    const { broker, connection } = await withTopic();
    await produceInTransaction(broker.bootstrapServers);
    expect((await fetch(connection, 2, 1)).records).toHaveLength(0);
    const waiting = fetch(connection, 2, 1, { minBytes: 1, maxWaitMs: NEVER_MS });
    const other = await connect(broker);
    await readAll(other, 't', 0);
    await produceBatch(other, 't', 0, ['second']);
    expect(consumedMessages((await waiting).records)).toMatchObject([{ offset: 2, value: 'second' }]);
  });

  if (hasDiagnostics())
    test('a group that stays before the last transaction marker has no lag', async () => {
      const { broker, connection } = await withTopic();
      await produceInTransaction(broker.bootstrapServers);
      for (const offset of [0, 1, 1]) await fetch(connection, 2, offset);
      await commit(connection, broker.bootstrapServers);
      const records = { read: 1, waiting: 0, skipped: 0, unknown: 0 };
      expect(await describeGroup(broker.bootstrapServers)).toMatchObject({ lag: 0, records });
    });

  if (hasDiagnostics())
    test('the doctor names a batch that is too large for a consumer before v3', async () => {
      const { broker, connection } = await withTopic();
      await produceBatch(connection, 't', 0, ['x'.repeat(40_000)]);
      expect((await fetch(connection, 2, 0)).records).toHaveLength(0);
      const sentence = expect.stringMatching(/stuck in t-0 at a batch of 40072 bytes.* fetch size of 30000/);
      expect(await broker.doctor()).toContainEqual(expect.objectContaining({ rule: 'old-client', sentence }));
      skipTime(301_000);
      expect(await broker.doctor()).not.toContainEqual(expect.objectContaining({ sentence }));
    });

  test('a long poll at such a batch waits, here for another partition', async () => {
    const { broker, connection } = await withTopic({ topics: [{ name: 't', partitions: 2 }] });
    await produceBatch(connection, 't', 0, ['x'.repeat(2000)]);
    const topics = [{ topic: 't', partitions: [0, 1].map((partition) => ({ partition, partitionMaxBytes: 1000 })) }];
    const waiting = fetch(connection, 2, 0, { topics, minBytes: 1, maxWaitMs: NEVER_MS });
    const other = await connect(broker);
    await readAll(other, 't', 0);
    await produceBatch(other, 't', 1, ['small']);
    expect((await waiting).partitions[1]?.records?.toString()).toContain('small');
  });

  test('the partitions of a response do not share a pooled buffer', async () => {
    const { connection } = await withTopic({ topics: [{ name: 't', partitions: 3 }] });
    const values = ['a', 'b', 'c'].map((letter) => letter.repeat(20_000));
    for (const [index, value] of values.entries()) await produceBatch(connection, 't', index, [value]);
    const all = values.map((_, partition) => ({ partition, partitionMaxBytes: 1e6 }));
    const { partitions } = await fetch(connection, 2, 0, { topics: [{ topic: 't', partitions: all }] });
    expect(partitions.map(({ records }) => records && consumedMessages(records)[0]?.value)).toEqual(values);
  });

  test('one response converts a limited amount, however well the batches are compressed', async () => {
    const { connection } = await withTopic({ config, topics: [{ name: 't', partitions: 2 }] });
    const records = batchOf(['x'.repeat(5_000_000)], { codec: 'gzip' });
    for (const index of [0, 0, 0, 1]) await produce(connection, 7, records, index);
    const both = [0, 1].map((partition) => ({ partition, partitionMaxBytes: 1e6 }));
    const { partitions } = await fetch(connection, 2, 0, { topics: [{ topic: 't', partitions: both }] });
    expect(partitions.map((it) => consumedMessages(it.records ?? Buffer.alloc(0)).length)).toEqual([2, 0]);
  });
});

test('quotas throttle old producers and consumers', async () => {
  const { broker, connection } = await withTopic({ config });
  await new QuotaClient(await connect(broker), 'admin').setQuotas(
    { 'client-id': 'raw' },
    { producer_byte_rate: 100, consumer_byte_rate: 100 },
  );
  const produced = await produce(connection, 1, messageOf(0, { value: 'x'.repeat(20_000) }));
  expect(produced.throttleTimeMs).toBeGreaterThan(0);
  const fetched = await fetch(await connect(broker), 1, 0);
  expect(fetched.throttleTimeMs).toBeGreaterThan(0);
});

if (hasDiagnostics())
  test.each([0, 1])(
    'fault rules apply, and the doctor misses a rejected message of format %i until its retry',
    async (magic) => {
      const { broker, connection } = await withTopic({ config });
      const losses = async () => (await broker.doctor()).filter(({ rule }) => rule === 'writes-lost');
      for (const api of ['Produce', 'Fetch'] as const)
        await broker.fault({ api, topic: 't', error: 'NOT_LEADER_OR_FOLLOWER', times: 1 });
      const rejected = { errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER };
      const records = messageSetOf(magic, 'gzip', [{ value: 'a' }, { value: 'b' }]);
      expect(await fetch(connection, 2 * magic, 0)).toMatchObject(rejected);
      expect(await produce(connection, 2 * magic, records)).toMatchObject(rejected);
      expect((await until('the loss is seen', async () => (await losses())[0])).sentence).toContain(' 2 records ');
      await produce(connection, 2 * magic, records);
      await until('the retry is seen', async () => (await losses()).length === 0);
      // This time the retry comes before the first search.
      await broker.fault({ api: 'Produce', error: 'NOT_LEADER_OR_FOLLOWER', times: 1 });
      for (const _ of [0, 1]) await produce(connection, 2 * magic, messageOf(magic, { value: 'c' }));
      expect(await losses()).toEqual([]);
    },
  );

test('a consumer makes progress under a quota that its converted messages exceed', async () => {
  const { broker, connection } = await withTopic({ config });
  for (let i = 0; i < 3; i++) await produce(connection, 7, batchOf(Array(80).fill('v')));
  await new QuotaClient(await connect(broker), 'admin').setQuotas({ 'client-id': 'raw' }, { consumer_byte_rate: 100 });
  for (const offset of [0, 80, 160]) {
    expect(consumedMessages((await fetch(connection, 2, offset)).records)).toHaveLength(80);
    skipTime(30_000);
  }
});

test.each([0, 1, 2, 3])('a request of version %i keeps its records while a fault delays it', async (version) => {
  const { broker, connection } = await withTopic({ config, topics: [{ name: 't', partitions: 2 }] });
  const other = Object.assign(await connect(broker), { clientId: 'other' });
  const value = 'a'.repeat(20_000);
  const delayed = async <T>(api: 'Produce' | 'Fetch', send: () => Promise<T>): Promise<T> => {
    const fault = await broker.fault({ api, clientId: 'raw', delayMs: 600_000 });
    const response = send();
    await until('the fault is hit', async () => (await broker.faults())[0]?.hits === 1);
    await produce(other, 0, messageOf(0, { value: 'b'.repeat(20_000) }), 1);
    await fault.remove();
    return response;
  };
  await delayed('Produce', () => produce(connection, Math.min(version, 2), messageOf(0, { value })));
  const { records } = await delayed('Fetch', () => fetch(connection, version, 0));
  expect(consumedMessages(records)).toMatchObject([{ offset: 0, value }]);
});

test('the test API reads, compacts and restores records without timestamps', async () => {
  const topics = [{ name: 't', configs: { 'cleanup.policy': 'compact', 'message.format.version': '0.9.0' } }];
  const { broker, connection } = await withTopic({ topics });
  const state = await broker.remember();
  await produce(connection, 0, messageSetOf(0, 'gzip', [{}, { key: 'other' }, { value: null }]));
  await broker.waitForRecords('t', 3);
  await broker.compact('t');
  expect(await broker.records('t')).toMatchObject([1, 2].map((offset) => ({ offset, timestamp: -1 })));
  await broker.restore(state);
  expect(await broker.records('t')).toEqual([]);
});

test("a group's status ignores the commit time that its client sets, also after a restart", async () => {
  const dataDir = temporaryDirectory();
  const { broker, connection } = await withTopic({ dataDir });
  await produceBatch(connection, 't', 0, ['a', 'b']);
  await commit(connection, broker.bootstrapServers, Date.now() * 1000);
  skipTime(600_000);
  const stopped = { verdict: { kind: 'stopped' } };
  expect(await describeGroup(broker.bootstrapServers)).toMatchObject(stopped);
  await broker.close();
  const { bootstrapServers } = await start({ dataDir });
  expect(await describeGroup(bootstrapServers)).toMatchObject(stopped);
});

test("a commit without a time stores the broker's, from which it expires", async () => {
  const { broker, connection } = await withTopic({ config: { 'offsets.topic.num.partitions': '1' } });
  const startMs = Date.now();
  for (const timestamp of [T0, -1]) await commit(connection, broker.bootstrapServers, timestamp);
  const topics = [{ topic: '__consumer_offsets', partitions: [{ partitionMaxBytes: 1e6 }] }];
  const times: unknown[] = [];
  forEachRecord((await fetch(connection, 4, 0, { topics })).records, (it) => {
    const record = decodeRecord(it.key() ?? Buffer.alloc(0), it.value());
    if (record.kind === 'offsetCommit') times.push(record.value?.commitTimestampMs);
  });
  expect(times[0]).toBe(T0);
  expect(times[1]).toBeGreaterThanOrEqual(startMs);
});

if (hasDiagnostics())
  test('the diagnostics see that an old consumer starts at the end, and count its records', async () => {
    const node = await (await cluster.plan([{ id: 1, roles: 'broker,controller' }])).start(1);
    const connection = await cluster.connect(node);
    await new QuotaClient(connection, 'app').create(0, { t: 1 });
    await until('the topic has a leader', () => node.internals.replicaManager.get('t', 0)?.isLeader);
    const topics = [{ name: 't', partitions: [{ timestamp: -1 }] }];
    await connection.send(listOffsetsRequest, listOffsetsResponse, 0, { replicaId: -1, topics });
    await produceBatch(connection, 't', 0, ['a', 'b', 'c']);
    await fetch(connection, 0, 0);
    const partition = node.internals.diagnostics.replicas.of(node.internals.replicaManager.getOrThrow('t', 0));
    expect(partition.deliveries.all).toMatchObject([{ isFromEnd: true, endOffset: 3 }]);
    expect(partition.recentOffsets.totals.recordsOut).toBe(3);
  });
