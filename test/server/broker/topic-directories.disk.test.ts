/**
 * Goal: a topic is created exactly when the disk can give it directories of its own; a rejection names the reason. The tests ask the
 * disk of the temporary directory what it can do, so they hold on every system and on the strict disk.
 */
import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { ErrorCode } from '../../../src/common/protocol/error-codes.ts';
import { metadataRequest, metadataResponse } from '../../../src/common/protocol/messages/03-metadata.ts';
import { createTopicsRequest, createTopicsResponse } from '../../../src/common/protocol/messages/19-create-topics.ts';
import { deleteTopicsRequest, deleteTopicsResponse } from '../../../src/common/protocol/messages/20-delete-topics.ts';
import {
  createPartitionsRequest,
  createPartitionsResponse,
} from '../../../src/common/protocol/messages/37-create-partitions.ts';
import { createTempDir, removeTempDir } from '../../support/processes.ts';
import { type KafkaConnection, produceBatch, readAll } from '../../support/raw-client.ts';
import { IS_WINDOWS } from '../../support/system.ts';
import { until } from '../../support/wait.ts';
import { clusters } from './cluster-harness.ts';
import { brokers } from './harness.ts';

const { start, connect, withTopic } = brokers();
const cluster = clusters();
const root = createTempDir();
afterAll(() => removeTempDir(root));

function canWrite(path: string): boolean {
  try {
    writeFileSync(path, '');
    return true;
  } catch {
    return false;
  }
}

const ignoresCase = canWrite(join(root, 'case')) && existsSync(join(root, 'CASE'));
const hasDevices = IS_WINDOWS || !canWrite(join(root, 'aux.txt'));

const CREATED = { errorCode: ErrorCode.NONE, errorMessage: null };
const rejected = (reason: string) => ({
  errorCode: ErrorCode.INVALID_TOPIC_EXCEPTION,
  errorMessage: expect.stringContaining(reason),
});
const besides = (other: string) =>
  ignoresCase ? rejected(`is case-insensitive, so it would share its directories with the topic '${other}'`) : CREATED;

async function create(connection: KafkaConnection, names: string[], validateOnly = false, numPartitions = 1) {
  const { topics } = await connection.send(createTopicsRequest, createTopicsResponse, 7, {
    topics: names.map((name) => ({ name, numPartitions, replicationFactor: 1 })),
    timeoutMs: 30_000,
    validateOnly,
  });
  return topics.map(({ errorCode, errorMessage }) => ({ errorCode, errorMessage }));
}

const remove = (connection: KafkaConnection, name: string) =>
  connection.send(deleteTopicsRequest, deleteTopicsResponse, 5, { topicNames: [name], timeoutMs: 30_000 });

async function write(connection: KafkaConnection, topic: string): Promise<void> {
  await until(`${topic} has its log`, () => readAll(connection, topic, 0).catch(() => undefined));
  await produceBatch(connection, topic, 0, [topic]);
}

test('names that differ only in letter case are two topics, or the second is rejected', async () => {
  const dataDir = join(root, 'case-data');
  const broker = await start({ dataDir });
  const connection = await connect(broker);
  expect(await create(connection, ['orders', 'Orders'], true)).toEqual([CREATED, besides('orders')]);
  expect(await create(connection, ['orders', 'Orders'])).toEqual([CREATED, besides('orders')]);
  expect(await create(connection, ['ORDERS'], true)).toEqual([besides('orders')]);
  expect(await create(connection, ['ORDERS'])).toEqual([besides('orders')]);
  const names = ignoresCase ? ['orders'] : ['orders', 'Orders', 'ORDERS'];
  for (const name of names) await write(connection, name);
  await broker.close();
  const again = await connect(await start({ dataDir }));
  for (const name of names) expect(await readAll(again, name, 0)).toEqual([name]);
});

test('a topic that is rejected for another reason does not take its name', async () => {
  const { connection } = await withTopic();
  const { topics } = await connection.send(createTopicsRequest, createTopicsResponse, 7, {
    topics: ['new', 'NEW'].map((name, numPartitions) => ({ name, numPartitions, replicationFactor: 1 })),
    timeoutMs: 30_000,
  });
  expect(topics.map(({ errorCode }) => errorCode)).toEqual([ErrorCode.INVALID_PARTITIONS, ErrorCode.NONE]);
});

test('the directories of internal topics are theirs before they exist', async () => {
  const { connection } = await withTopic();
  const names = ['__CLUSTER_METADATA', '__Consumer_Offsets', '__Transaction_State', '__Share_Group_State'];
  expect(await create(connection, names)).toEqual(names.map((name) => besides(name.toLowerCase())));
});

test('a client whose topic cannot be created automatically is told so, until the name is free', async () => {
  const { connection } = await withTopic();
  const errorOf = (name: string) =>
    until(`${name} is created or rejected`, async () => {
      const request = { topics: [{ name }], allowAutoTopicCreation: true };
      const { topics } = await connection.send(metadataRequest, metadataResponse, 9, request);
      return topics.find(({ errorCode }) => errorCode !== ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)?.errorCode;
    });
  expect(await errorOf('T')).toBe(besides('t').errorCode);
  await remove(connection, 't');
  expect(await errorOf('T')).toBe(ErrorCode.NONE);
});

test('a name that collides with a topic stays unknown to a client that would create it, as in Kafka', async () => {
  const connection = await connect(await start({ topics: ['a.b'] }));
  expect(await create(connection, ['a_b'])).toEqual([rejected('collides with existing topic: a.b')]);
  // The response waits for the controller's rejection.
  const request = { topics: [{ name: 'a_b' }], allowAutoTopicCreation: true };
  const { topics } = await connection.send(metadataRequest, metadataResponse, 9, request);
  expect(topics.map(({ errorCode }) => errorCode)).toEqual([ErrorCode.UNKNOWN_TOPIC_OR_PARTITION]);
});

test('a deleted topic can be followed at once by one with other letter case', async () => {
  const connection = await connect(await start({ dataDir: join(root, 'followed'), topics: ['t'] }));
  await write(connection, 't');
  const [, created] = await Promise.all([remove(connection, 't'), create(connection, ['T'])]);
  expect(created).toEqual([CREATED]);
  await write(connection, 'T');
  expect(await readAll(connection, 'T', 0)).toEqual(['T']);
});

test('the names of devices are rejected where they cannot be directories, and the test of the disk leaves nothing', async () => {
  const { broker, connection } = await withTopic();
  const devices = ['con.x', 'nul.events', 'COM1.a', 'Lpt9.b.c', 'aux.', 'prn.1'];
  const reasonOf = (name: string) => `which Windows reserves for the device ${name.split('.')[0]?.toUpperCase()}`;
  expect(await create(connection, devices)).toEqual(
    devices.map((name) => (hasDevices ? rejected(reasonOf(name)) : CREATED)),
  );
  const ordinary = ['con', 'NUL', 'com1', 'console.x', 'com10.a', 'x.con', 'con-x.y', 'ends.'];
  expect(await create(connection, ordinary)).toEqual(ordinary.map(() => CREATED));
  for (const name of hasDevices ? ordinary : [...ordinary, ...devices]) await write(connection, name);
  expect(readdirSync(broker.dataDir).filter((name) => name.includes('probe'))).toEqual([]);
});

// Windows allows paths of 32767 characters, but then cannot work in such a directory.
test.skipIf(IS_WINDOWS)('in a deep data directory only names that leave room are taken', async () => {
  const maxPathLength = process.platform === 'darwin' ? 1023 : 4095;
  let dataDir = root;
  while (dataDir.length < maxPathLength - 200) dataDir = join(dataDir, 'd'.repeat(20));
  mkdirSync(dataDir, { recursive: true });
  const broker = await start({ dataDir });
  const connection = await connect(broker);
  const names = Array.from({ length: 200 }, (_, i) => 'x'.repeat(i + 1));
  const answers = await create(connection, names, true, 10);
  expect(answers.at(-1)).toEqual(rejected('would be too long for this system'));
  const longest = names.findLast((_, i) => answers[i]?.errorCode === ErrorCode.NONE) ?? '';
  expect(await create(connection, [longest], false, 10)).toEqual([CREATED]);
  await write(connection, longest);
  const { results } = await connection.send(createPartitionsRequest, createPartitionsResponse, 3, {
    topics: [{ name: longest, count: 11, assignments: null }],
    timeoutMs: 30_000,
  });
  expect(results).toMatchObject([
    { errorCode: ErrorCode.INVALID_PARTITIONS, errorMessage: expect.stringMatching(/partition 10 in .* too long/) },
  ]);
  await remove(connection, longest);
  const isDeleted = (name: string): boolean => name.startsWith(`${longest}-0.`);
  const deleted = await until('the directory is renamed', () => readdirSync(dataDir).find(isDeleted));
  // The limit is exact: the longest file of a log just fits.
  const file = join(dataDir, deleted, '00000000000000000000.timeindex.cleaned.deleted');
  expect([canWrite(file), canWrite(`${file}x`)]).toEqual([true, false]);
  await broker.close();
});

test('a controller decides for a broker with several data dirs', async () => {
  const logDirs = ['one', 'two'].map((name) => join(root, name)).join(',');
  const nodes = await cluster.startAll([
    { id: 1, roles: 'controller', properties: { 'broker.session.timeout.ms': '60000' } },
    { id: 2, roles: 'broker', properties: { 'log.dirs': logDirs } },
  ]);
  const connection = await cluster.connect(await until('the broker runs', () => nodes.get(2)));
  expect(await create(connection, ['orders'])).toEqual([CREATED]);
  expect(await create(connection, ['Orders'])).toEqual([besides('orders')]);
});
