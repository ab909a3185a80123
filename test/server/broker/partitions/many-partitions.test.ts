/** Goal: work on very many partitions is spread over turns of the event loop, and has the same result as in one turn. */
import { readdirSync } from 'node:fs';
import { afterAll, expect, test } from 'vitest';
import { produceRequest, produceResponse } from '../../../../src/common/protocol/messages/00-produce.ts';
import { listOffsetsRequest, listOffsetsResponse } from '../../../../src/common/protocol/messages/02-list-offsets.ts';
import {
  createTopicsRequest,
  createTopicsResponse,
} from '../../../../src/common/protocol/messages/19-create-topics.ts';
import {
  deleteTopicsRequest,
  deleteTopicsResponse,
} from '../../../../src/common/protocol/messages/20-delete-topics.ts';
import { batchOf } from '../../../support/batches.ts';
import { createTempDir, removeTempDir } from '../../../support/processes.ts';
import { type KafkaConnection, readAll } from '../../../support/raw-client.ts';
import { until } from '../../../support/wait.ts';
import { brokers } from '../harness.ts';

const { start, connect } = brokers();
const dataDir = createTempDir();
afterAll(() => removeTempDir(dataDir));

const range = (count: number): number[] => Array.from({ length: count }, (_, i) => i);

async function create(connection: KafkaConnection, numPartitions: number): Promise<void> {
  const topics = [{ name: 't', numPartitions, replicationFactor: 1 }];
  await connection.send(createTopicsRequest, createTopicsResponse, 7, { topics, timeoutMs: 60_000 });
  const partitions = range(numPartitions).map((partitionIndex) => ({ partitionIndex, timestamp: -1 }));
  const request = { replicaId: -1, topics: [{ name: 't', partitions }] };
  const isLed = async (): Promise<boolean> => {
    const response = await connection.send(listOffsetsRequest, listOffsetsResponse, 7, request);
    return response.topics.every((topic) => topic.partitions.every(({ errorCode }) => errorCode === 0));
  };
  await until('all partitions have logs', isLed, 60_000);
}

async function produce(connection: KafkaConnection, indexes: number[], prefix: string): Promise<number[][]> {
  const partitionData = indexes.map((index) => ({ index, records: batchOf([`${prefix}${index}`]) }));
  const request = { acks: -1, timeoutMs: 60_000, topicData: [{ name: 't', partitionData }] };
  const { responses } = await connection.send(produceRequest, produceResponse, 9, request);
  return responses.flatMap((topic) => topic.partitionResponses.map((it) => [it.errorCode, it.baseOffset]));
}

test('the first records of many partitions are written before those of the next request', async () => {
  const connection = await connect(await start());
  const all = range(150);
  await create(connection, all.length);
  const [first, second] = await Promise.all([produce(connection, all, 'a'), produce(connection, all, 'b')]);
  expect(first).toEqual(all.map(() => [0, 0]));
  expect(second).toEqual(all.map(() => [0, 1]));
  for (const index of [0, 64, 149]) expect(await readAll(connection, 't', index)).toEqual([`a${index}`, `b${index}`]);
}, 120_000);

test('a large topic is deleted completely, and a new one with its name starts empty', async () => {
  const connection = await connect(await start({ dataDir }));
  await create(connection, 1050);
  await produce(connection, [0, 1049], 'old');
  await connection.send(deleteTopicsRequest, deleteTopicsResponse, 5, { topicNames: ['t'], timeoutMs: 60_000 });
  await create(connection, 1);
  const directories = (): string[] => readdirSync(dataDir).filter((name) => /^t-\d+$/.test(name));
  await until('only the new directory is left', () => directories().join() === 't-0', 60_000);
  expect(await produce(connection, [0], 'new')).toEqual([[0, 0]]);
}, 120_000);

test('a request may have 100,000 elements beside one for each topic and partition', async () => {
  const connection = await connect(await start());
  await create(connection, 20);
  const listOffsets = (count: number) => {
    const partitions = range(count).map((partitionIndex) => ({ partitionIndex, timestamp: -1 }));
    const request = { replicaId: -1, topics: [{ name: 't', partitions }] };
    return Promise.race([connection.closed, connection.send(listOffsetsRequest, listOffsetsResponse, 7, request)]);
  };
  expect((await listOffsets(100_020))?.topics[0]?.partitions.length).toBe(100_020);
  expect(await listOffsets(100_021).catch(() => undefined)).toBeUndefined();
}, 120_000);
