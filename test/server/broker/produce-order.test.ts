/** Goal: a batch does not overtake its producer's rejected first batch, which could never be written afterwards (KAFKA-15591). */

import { join } from 'node:path';
import { afterAll, describe, expect, test, vi } from 'vitest';
import { ErrorCode, errorNameOf } from '../../../src/common/protocol/error-codes.ts';
import { produceRequest, produceResponse } from '../../../src/common/protocol/messages/00-produce.ts';
import { metadataRequest, metadataResponse } from '../../../src/common/protocol/messages/03-metadata.ts';
import { RejectionCounter } from '../../../src/server/broker/diagnostics/rejections/rejection-counter.ts';
import { RejectedSequences } from '../../../src/server/broker/listeners/rejected-sequences.ts';
import { type BatchSources, rejectedBatches } from '../../../src/server/broker/requests/rejected-batches.ts';
import { batchOf, withByte } from '../../support/batches.ts';
import { failingDisk } from '../../support/failing-disk.ts';
import { createTempDir, removeTempDir } from '../../support/processes.ts';
import { type KafkaConnection, readAll } from '../../support/raw-client.ts';
import { sendRawRequest } from '../../support/side-by-side.ts';
import { clusters } from './cluster-harness.ts';
import { brokers } from './harness.ts';

const { withTopic, connect } = brokers();
const cluster = clusters();
const directory = createTempDir();
afterAll(() => removeTempDir(directory));

const batch = (values: string, baseSequence: number, producer = {}) =>
  batchOf([...values], { producerId: 7, producerEpoch: 0, baseSequence, ...producer });

async function send(connection: KafkaConnection, records: Buffer, { name = 't', topicId = '', index = 0 } = {}) {
  const partitionData = [{ index, records }];
  const topicData = [topicId === '' ? { name, partitionData } : { topicId, partitionData }];
  const body = { acks: -1, timeoutMs: 60_000, topicData };
  const { responses } = await connection.send(produceRequest, produceResponse, topicId === '' ? 12 : 13, body);
  return errorNameOf(responses[0]?.partitionResponses[0]?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR);
}

async function topicIdOf(connection: KafkaConnection): Promise<string> {
  const { topics } = await connection.send(metadataRequest, metadataResponse, 12, { topics: [{ name: 't' }] });
  return topics[0]?.topicId ?? '';
}

/** Expects that the batches after a rejected `ab` are rejected too, and that all are written in order when retried. */
async function expectOrderedRetry(connection: KafkaConnection, topic = { name: 't', topicId: '' }) {
  expect(await send(connection, batch('cd', 2), topic)).toBe('NOT_LEADER_OR_FOLLOWER');
  expect(await send(connection, batch('e', 4), topic)).toBe('NOT_LEADER_OR_FOLLOWER');
  for (const records of [batch('ab', 0), batch('cd', 2), batch('e', 4)])
    expect(await send(connection, records, topic)).toBe('NONE');
  expect(await readAll(connection, topic.name, 0)).toEqual([...'abcde']);
}

/** A broker that has rejected the batch `ab` with sequence 0. */
async function afterRejection(error = 'NOT_ENOUGH_REPLICAS') {
  const { broker, connection } = await withTopic({ topics: [{ name: 't', partitions: 2 }, 'other'] });
  await broker.fault({ api: 'Produce', error, times: 1 });
  expect(await send(connection, batch('ab', 0))).toBe(error);
  return { broker, connection };
}

describe("the batches that follow a producer's rejected first batch are retried in order", () => {
  test('when the topic is created between them', async () => {
    const { broker, connection } = await withTopic();
    const topic = { name: 'new', topicId: '' };
    expect(await send(connection, batch('ab', 0), topic)).toBe('UNKNOWN_TOPIC_OR_PARTITION');
    await broker.createTopic('new');
    await expectOrderedRetry(connection, topic);
  });

  test('when the disk has space again between them', async () => {
    const disk = failingDisk(join(directory, 't-0'));
    const node = { properties: { 'log.dirs': directory }, environment: { fileSystem: disk.fileSystem } };
    const nodes = await cluster.startAll([{ id: 1, roles: 'broker,controller', ...node }]);
    const broker = nodes.get(1) ?? expect.unreachable();
    const topics = [{ name: 't', numPartitions: 1, replicationFactor: 1 }];
    await sendRawRequest(broker.bootstrapServers, [19, 7, { topics, timeoutMs: 60_000 }]);
    const connection = await cluster.connect(broker);
    disk.fail('ENOSPC', 'write');
    expect(await send(connection, batch('ab', 0))).toBe('KAFKA_STORAGE_ERROR');
    disk.repair();
    await expectOrderedRetry(connection);
  });

  test.each(['NOT_LEADER_OR_FOLLOWER', 'NOT_ENOUGH_REPLICAS', 'MESSAGE_TOO_LARGE', 'RECORD_LIST_TOO_LARGE'])(
    'after %s',
    async (error) => {
      await expectOrderedRetry((await afterRejection(error)).connection);
    },
  );

  test('after a corrupt batch', async () => {
    const { connection } = await withTopic();
    expect(await send(connection, withByte(batch('ab', 0), 67, 0xee))).toBe('CORRUPT_MESSAGE');
    await expectOrderedRetry(connection);
  });

  test('when requests have the topic id', async () => {
    const { broker, connection } = await withTopic();
    const topic = { name: 't', topicId: await topicIdOf(connection) };
    await broker.fault({ api: 'Produce', topic: 't', error: 'UNKNOWN_TOPIC_ID', times: 1 });
    expect(await send(connection, batch('ab', 0), topic)).toBe('UNKNOWN_TOPIC_ID');
    await expectOrderedRetry(connection, topic);
  });

  test('when the topic is recreated between them, and the first batch has its former id', async () => {
    const { broker, connection } = await withTopic();
    const topicId = await topicIdOf(connection);
    await sendRawRequest(broker.bootstrapServers, [20, 5, { topicNames: ['t'], timeoutMs: 60_000 }]);
    expect(await send(connection, batch('ab', 0), { topicId })).toBe('UNKNOWN_TOPIC_ID');
    await broker.createTopic('t');
    await expectOrderedRetry(connection, { name: 't', topicId: await topicIdOf(connection) });
  });

  test('when the rejection cannot be counted', async () => {
    vi.spyOn(RejectionCounter.prototype, 'add').mockImplementation(() => {
      throw new Error('the counter is broken');
    });
    await expectOrderedRetry((await afterRejection()).connection);
  });

  test('when the first retry is rejected too', async () => {
    const { broker, connection } = await afterRejection();
    expect(await send(connection, batch('cd', 2))).toBe('NOT_LEADER_OR_FOLLOWER');
    await broker.fault({ api: 'Produce', error: 'NOT_ENOUGH_REPLICAS', times: 1 });
    expect(await send(connection, batch('ab', 0))).toBe('NOT_ENOUGH_REPLICAS');
    await expectOrderedRetry(connection);
  });
});

describe('a new producer may still start at any sequence', () => {
  test('with its retry, when it has given up the first batch', async () => {
    const { connection } = await afterRejection();
    expect(await send(connection, batch('cd', 2))).toBe('NOT_LEADER_OR_FOLLOWER');
    expect(await send(connection, batch('cd', 2))).toBe('NONE');
  });

  test('after an error that is not retriable', async () => {
    const { connection } = await afterRejection('INVALID_RECORD');
    expect(await send(connection, batch('cd', 2))).toBe('NONE');
  });

  test('after a single record that is too large, which cannot be split', async () => {
    const { broker, connection } = await withTopic();
    await broker.fault({ api: 'Produce', error: 'MESSAGE_TOO_LARGE', times: 1 });
    expect(await send(connection, batch('a', 0))).toBe('MESSAGE_TOO_LARGE');
    expect(await send(connection, batch('b', 1))).toBe('NONE');
  });

  test.each([
    ['producer', batch('cd', 2, { producerId: 8 }), {}],
    ['epoch', batch('cd', 2, { producerEpoch: 1 }), {}],
    ['sequence', batch('cd', 3), {}],
    ['partition', batch('cd', 2), { index: 1 }],
    ['topic', batch('cd', 2), { name: 'other' }],
  ])('with another %s', async (_, records, target) => {
    const { connection } = await afterRejection();
    expect(await send(connection, records, target)).toBe('NONE');
  });

  test('on another connection', async () => {
    const { broker } = await afterRejection();
    expect(await send(await connect(broker), batch('cd', 2))).toBe('NONE');
  });
});

test('a known producer gets OUT_OF_ORDER_SEQUENCE_NUMBER after a rejected batch, as from Kafka', async () => {
  const { broker, connection } = await withTopic();
  expect(await send(connection, batch('a', 0))).toBe('NONE');
  await broker.fault({ api: 'Produce', error: 'NOT_ENOUGH_REPLICAS', times: 1 });
  expect(await send(connection, batch('b', 1))).toBe('NOT_ENOUGH_REPLICAS');
  expect(await send(connection, batch('c', 2))).toBe('OUT_OF_ORDER_SEQUENCE_NUMBER');
});

// librdkafka bumps its epoch after OUT_OF_ORDER_SEQUENCE_NUMBER, and sends all unacknowledged batches again.
test('a written batch is written again in a new epoch, as by Kafka', async () => {
  const { broker, connection } = await withTopic();
  for (const records of [batch('a', 0), batch('b', 1)]) await send(connection, records);
  await broker.fault({ api: 'Produce', error: 'NOT_ENOUGH_REPLICAS', times: 2 });
  for (const records of [batch('b', 1), batch('c', 2)]) await send(connection, records);
  expect(await send(connection, batch('d', 3))).toBe('OUT_OF_ORDER_SEQUENCE_NUMBER');
  expect(await send(connection, batch('bcd', 0, { producerEpoch: 1 }))).toBe('NONE');
  expect(await readAll(connection, 't', 0)).toEqual([...'abbcd']);
});

test('an appended batch that has failed in replication is left out when its log cannot be read', () => {
  const rejectedWith = (read: () => object) => {
    const log = { isClosed: false, logStartOffset: 0, logEndOffset: 1, read };
    const sources = { replicaManager: { get: () => ({ log }) } } as unknown as BatchSources;
    const topicData = [{ name: 't', topicId: '', partitionData: [{ index: 0, records: null }] }];
    const request = { transactionalId: null, acks: -1, timeoutMs: 0, topicData };
    const partitionResponses = [{ index: 0, errorCode: ErrorCode.REQUEST_TIMED_OUT, baseOffset: 0 }];
    return [...rejectedBatches(request, { responses: [{ name: 't', partitionResponses }] }, sources, () => true)];
  };
  expect(rejectedWith(() => ({ chunks: [batch('a', 0)] }))).toMatchObject([{ batch: batch('a', 0) }]);
  expect(
    rejectedWith(() => {
      throw new Error('EIO');
    }),
  ).toEqual([]);
});

describe('RejectedSequences', () => {
  const NOT_LEADER = ErrorCode.NOT_LEADER_OR_FOLLOWER;
  const partition = (index: number) => ({
    topic: 't',
    topicId: 'id',
    partition: index,
    log: { hasProducer: () => false },
  });

  test('matches a batch that was rejected before the name of its topic was known', () => {
    const sequences = new RejectedSequences();
    sequences.add('id', 0, batch('a', 0), NOT_LEADER);
    expect(() => sequences.checkOrder(partition(0), batch('b', 1))).toThrowError(/sequence 1/);
  });

  test('follows a sequence that wraps around', () => {
    const sequences = new RejectedSequences();
    sequences.add('t', 0, batch('a', 0x7fffffff), NOT_LEADER);
    expect(() => sequences.checkOrder(partition(0), batch('b', 0))).toThrowError(/sequence 0/);
  });

  test('takes a producer id beyond the safe integers', () => {
    const sequences = new RejectedSequences();
    const withHugeId = (bytes: Buffer) => withByte(bytes, 43, 0x7f);
    sequences.add('t', 0, withHugeId(batch('a', 0)), NOT_LEADER);
    expect(() => sequences.checkOrder(partition(0), withHugeId(batch('b', 1)))).toThrowError(/sequence 1/);
  });

  test.each([
    ['a truncated batch', 't', batch('a', 0).subarray(0, 40), batch('b', 1)],
    ['a message set whose bytes look like sequences', 't', withByte(batch('a', 0), 16, 1), batch('b', 1)],
    ['a batch without a producer id', 't', batchOf(['a'], { baseSequence: 0 }), batchOf(['b'], { baseSequence: 1 })],
    ['a batch that would follow itself', 't', batch('a', 1).fill(0xff, 23, 27), batch('a', 1)],
    ['a name that no topic can have', 't'.repeat(250), batch('a', 0), batch('b', 1)],
  ])('ignores %s', (_, topic, rejected, next) => {
    const sequences = new RejectedSequences();
    sequences.add(topic, 0, rejected, NOT_LEADER);
    expect(() => sequences.checkOrder({ ...partition(0), topic }, next)).not.toThrow();
  });

  test('keeps the last 10,000 batches', () => {
    const sequences = new RejectedSequences();
    const [first, second] = [batch('a', 0), batch('b', 1)];
    for (let index = 0; index <= 10_000; index++) sequences.add('t', index, first, NOT_LEADER);
    expect(() => sequences.checkOrder(partition(0), second)).not.toThrow();
    expect(() => sequences.checkOrder(partition(1), second)).toThrowError(/sequence 1/);
  });
});
