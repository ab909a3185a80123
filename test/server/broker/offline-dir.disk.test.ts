/**
 * Goal: a data dir whose disk fails takes only its own partitions offline. Other brokers lead them, partitions in other dirs
 * stay available, and no acknowledged record is lost. Without the dir of the metadata log the broker stops.
 */

import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, test } from 'vitest';
import { produceRequest, produceResponse } from '../../../src/common/protocol/messages/00-produce.ts';
import { metadataRequest, metadataResponse } from '../../../src/common/protocol/messages/03-metadata.ts';
import { createTopicsRequest, createTopicsResponse } from '../../../src/common/protocol/messages/19-create-topics.ts';
import {
  describeLogDirsRequest,
  describeLogDirsResponse,
} from '../../../src/common/protocol/messages/35-describe-log-dirs.ts';
import type { BrokerServer } from '../../../src/server/broker/broker-server.ts';
import { batchOf } from '../../support/batches.ts';
import { type FailingDisk, failingDisk } from '../../support/failing-disk.ts';
import { hasDiagnostics } from '../../support/listener-modes.ts';
import { createTempDir, removeTempDir } from '../../support/processes.ts';
import { type KafkaConnection, produceBatch, readAll } from '../../support/raw-client.ts';
import { until } from '../../support/wait.ts';
import { clusters, settle, type TestNode, THREE_COMBINED } from './cluster-harness.ts';

const { plan, connect } = clusters();
const directories: string[] = [];
afterEach(() => {
  for (const directory of directories.splice(0)) removeTempDir(directory);
});

const STORAGE_ERROR = 'produce failed with 56';
const HEARTBEATS = { 'broker.heartbeat.interval.ms': '100' };

/** A node with two data dirs, of which the second one can fail. */
function withTwoDirs(node: TestNode): { node: TestNode; first: string; second: string; disk: FailingDisk } {
  const directory = createTempDir();
  directories.push(directory);
  const [first, second] = [join(directory, 'first'), join(directory, 'second')];
  const disk = failingDisk(second);
  const properties = { ...HEARTBEATS, 'log.dirs': `${first},${second}` };
  return { node: { ...node, properties, environment: { fileSystem: disk.fileSystem } }, first, second, disk };
}

async function createTopic(connection: KafkaConnection, name: string, partitions: readonly (readonly number[])[]) {
  const assignments = partitions.map((brokerIds, partitionIndex) => ({ partitionIndex, brokerIds: [...brokerIds] }));
  const topic = { name, numPartitions: -1, replicationFactor: -1, assignments };
  await connection.send(createTopicsRequest, createTopicsResponse, 7, { topics: [topic], timeoutMs: 30_000 });
}

async function partitionsOf(connection: KafkaConnection, topic: string) {
  const { topics } = await connection.send(metadataRequest, metadataResponse, 12, { topics: [{ name: topic }] });
  return (topics[0]?.partitions ?? []).sort((a, b) => a.partitionIndex - b.partitionIndex);
}

/** Numbers of the partitions of `t` that lie in a dir. */
const inDir = (dir: string, count: number) =>
  Array.from({ length: count }, (_, i) => i).filter((i) => existsSync(join(dir, `t-${i}`)));

const LONE: TestNode = { id: 1, roles: 'broker,controller' };

describe('a broker with two data dirs', () => {
  test('continues with one when the other fails, and has all records again when the disk is repaired', async () => {
    const { node, first, second, disk } = withTwoDirs(LONE);
    const { start } = await plan([node]);
    const broker = await start(1);
    const connection = await connect(broker);
    await createTopic(connection, 't', [[1], [1], [1], [1]]);
    for (const partition of [0, 1, 2, 3]) await produceBatch(connection, 't', partition, [`before ${partition}`]);
    const [working, failing] = [inDir(first, 4), inDir(second, 4)];
    expect([working.length, failing.length]).toEqual([2, 2]);

    disk.fail('EIO');
    for (const partition of failing) {
      await expect(produceBatch(connection, 't', partition, ['lost'])).rejects.toThrow(STORAGE_ERROR);
    }
    for (const partition of working) await produceBatch(connection, 't', partition, ['after']);
    await until('the controller knows', async () => {
      const partitions = await partitionsOf(connection, 't');
      return failing.every((i) => partitions[i]?.leaderId === -1 && partitions[i]?.offlineReplicas.includes(1));
    });
    expect(working.map((i) => broker.internals.replicaManager.get('t', i)?.isLeader)).toEqual([true, true]);
    const { results } = await connection.send(describeLogDirsRequest, describeLogDirsResponse, 4, { topics: null });
    expect(results.map(({ logDir, errorCode }) => ({ logDir, errorCode }))).toEqual([
      { logDir: first, errorCode: 0 },
      { logDir: second, errorCode: 56 },
    ]);
    await createTopic(connection, 'new', [[1], [1], [1]]);
    for (const partition of [0, 1, 2]) await produceBatch(connection, 'new', partition, ['x']);
    await broker.close();

    disk.repair();
    const again = await connect(await start(1));
    for (const partition of working) {
      expect(await readAll(again, 't', partition)).toEqual([`before ${partition}`, 'after']);
    }
    for (const partition of failing) expect(await readAll(again, 't', partition)).toEqual([`before ${partition}`]);
  });

  test.each([
    ['that has a damaged meta.properties', (dir: string) => writeFileSync(join(dir, 'meta.properties'), 'x')],
    ['that cannot be read', (_: string, disk: FailingDisk) => disk.fail('EIO')],
  ])('starts without one %s, and creates no empty logs for its partitions', async (_, damage) => {
    const { node, first, second, disk } = withTwoDirs(LONE);
    const { start } = await plan([node]);
    const broker = await start(1);
    const connection = await connect(broker);
    await createTopic(connection, 't', [[1], [1]]);
    for (const partition of [0, 1]) await produceBatch(connection, 't', partition, ['a']);
    const [failing = -1] = inDir(second, 2);
    await until('the controller knows where all lie', async () =>
      broker.internals.loader.image
        .topic('t')
        ?.partitions.every(({ directories }) => !/^A+Q?$/.test(directories[0] ?? '')),
    );
    await broker.close();
    const whole = readFileSync(join(second, 'meta.properties'));
    damage(second, disk);

    const next = await start(1);
    const other = await connect(next);
    await expect(produceBatch(other, 't', failing, ['lost'])).rejects.toThrow(STORAGE_ERROR);
    await produceBatch(other, 't', 1 - failing, ['b']);
    expect(inDir(first, 2)).toEqual([1 - failing]);
    await next.close();

    disk.repair();
    writeFileSync(join(second, 'meta.properties'), whole);
    expect(await readAll(await connect(await start(1)), 't', failing)).toEqual(['a']);
  });

  test('stops when the one with the metadata log fails, and says why', async () => {
    const directory = createTempDir();
    directories.push(directory);
    const first = join(directory, 'first');
    const disk = failingDisk(first);
    const errors: unknown[] = [];
    const { start } = await plan([
      {
        ...LONE,
        properties: { 'log.dirs': `${first},${join(directory, 'second')}` },
        environment: { fileSystem: disk.fileSystem },
        onFatal: (error) => errors.push(error),
      },
    ]);
    const broker = await start(1);
    const connection = await connect(broker);
    await createTopic(connection, 't', [[1], [1]]);
    const [partition = -1] = inDir(first, 2);
    disk.fail('EROFS');
    produceBatch(connection, 't', partition, ['x']).catch(() => {});
    await until('the owner hears of it', () => errors.length > 0);
    expect(errors.map(String)).toEqual([`KafkaError: the data directory ${first} is not writable`]);
    await broker.close();
  });
});

test('other brokers lead the partitions of a failed data dir, and producers with acks=all continue', async () => {
  const [one, ...others] = THREE_COMBINED as [TestNode, ...TestNode[]];
  const { node, first, second, disk } = withTwoDirs(one);
  const { start } = await plan([node, ...others]);
  const brokers = await Promise.all([1, 2, 3].map((id) => start(id)));
  await settle(brokers);
  const connections = await Promise.all(brokers.map((broker: BrokerServer) => connect(broker)));
  const [connection] = connections as [KafkaConnection];
  await createTopic(connection, 't', [
    [1, 2, 3],
    [1, 2, 3],
  ]);
  await settle(brokers);
  await until('all replicas are there', () => inDir(first, 2).length === 1 && inDir(second, 2).length === 1);
  const [failing = -1] = inDir(second, 2);
  for (const partition of [0, 1]) await produceBatch(connection, 't', partition, ['a']);

  disk.fail('EIO');
  await expect(produceBatch(connection, 't', failing, ['rejected'])).rejects.toThrow(STORAGE_ERROR);
  const leader = await until('another leads', async () => {
    const { leaderId = -1, isrNodes = [] } = (await partitionsOf(connection, 't'))[failing] ?? {};
    return leaderId > 1 && !isrNodes.includes(1) ? leaderId : undefined;
  });
  await settle(brokers);
  const toLeader = connections[leader - 1] as KafkaConnection;
  await produceBatch(toLeader, 't', failing, ['b']);
  expect(await readAll(toLeader, 't', failing)).toEqual(['a', 'b']);
  await produceBatch(connection, 't', 1 - failing, ['b']);
  expect((await partitionsOf(connection, 't'))[1 - failing]).toMatchObject({ leaderId: 1 });
});

test('an I/O error on data-loss-checkpoint alone is a failure of its data dir', async () => {
  const directory = createTempDir();
  directories.push(directory);
  const disk = failingDisk(join(directory, 'data-loss-checkpoint.tmp'));
  const errors: unknown[] = [];
  // Both brokers must stay unfenced, also on a busy machine.
  const { start } = await plan([
    { ...LONE, properties: { 'broker.session.timeout.ms': '600000' } },
    {
      id: 2,
      roles: 'broker',
      properties: { 'log.dirs': directory },
      environment: { fileSystem: disk.fileSystem },
      onFatal: (error) => errors.push(error),
    },
  ]);
  const brokers = await Promise.all([start(1), start(2)]);
  const connection = await connect(brokers[1]);
  await createTopic(connection, 't', [[2, 1]]);
  await settle(brokers);
  await produceBatch(connection, 't', 0, ['a']);

  disk.fail('EIO');
  // The diagnostics note in the file that a leader acknowledges records before they are replicated.
  const topicData = [{ name: 't', partitionData: [{ index: 0, records: batchOf(['b']) }] }];
  const request = { acks: 1, timeoutMs: 30_000, topicData };
  const errorCode = connection.send(produceRequest, produceResponse, 9, request).then(
    ({ responses }) => responses[0]?.partitionResponses[0]?.errorCode,
    () => undefined,
  );
  if (hasDiagnostics()) {
    await until('the owner hears of it', () => errors.length > 0);
    expect(errors.map(String)).toEqual([expect.stringContaining(directory)]);
  } else expect([await errorCode, errors]).toEqual([0, []]);
});
