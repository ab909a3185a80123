/**
 * Goal: a broker with a full disk hands its leaderships to other replicas, and rejoins the ISR when there is space again.
 * A broker without other replicas stays the leader, so that its records can be read.
 */

import { join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import {
  createTopicsRequest,
  createTopicsResponse,
} from '../../../../../../src/common/protocol/messages/19-create-topics.ts';
import type { BrokerServer } from '../../../../../../src/server/broker/broker-server.ts';
import { clusters, settle, type TestNode, THREE_COMBINED } from '../../../../../server/broker/cluster-harness.ts';
import { failingDisk } from '../../../../../support/failing-disk.ts';
import { createTempDir, removeTempDir } from '../../../../../support/processes.ts';
import { type KafkaConnection, produceBatch, readAll } from '../../../../../support/raw-client.ts';
import { until } from '../../../../../support/wait.ts';

const { plan, connect } = clusters();
const directories: string[] = [];
afterEach(() => {
  for (const directory of directories.splice(0)) removeTempDir(directory);
});

/** A node whose disk can be made full for records, while there is still space for metadata. */
function nearlyFull(node: TestNode) {
  const directory = createTempDir();
  directories.push(directory);
  const records = failingDisk(join(directory, 't-0'));
  const others = failingDisk(join(directory, '.room'), records.fileSystem);
  const properties = { 'log.dirs': directory };
  const disks = [records, others];
  return {
    node: { ...node, properties, environment: { fileSystem: others.fileSystem } },
    fill: () => disks.forEach((disk) => void disk.fail('ENOSPC', 'write')),
    empty: () => disks.forEach((disk) => void disk.repair()),
  };
}

async function createTopic(connection: KafkaConnection, brokerIds: number[]): Promise<void> {
  const assignments = [{ partitionIndex: 0, brokerIds }];
  const topic = { name: 't', numPartitions: -1, replicationFactor: -1, assignments };
  await connection.send(createTopicsRequest, createTopicsResponse, 7, { topics: [topic], timeoutMs: 30_000 });
}

function registrationIn(broker: BrokerServer | undefined): { leader: number; isr: readonly number[] } {
  return broker?.internals.loader.image.topic('t')?.partitions[0] ?? { leader: -1, isr: [] };
}

test('other brokers lead while the disk of one is full; it is in sync again when there is space', async () => {
  const [one, ...others] = THREE_COMBINED as [TestNode, ...TestNode[]];
  const { node, fill, empty } = nearlyFull(one);
  const { start } = await plan([node, ...others]);
  const brokers = await Promise.all([1, 2, 3].map((id) => start(id)));
  const connections = await Promise.all(brokers.map((broker) => connect(broker)));
  const [connection] = connections as [KafkaConnection];
  await createTopic(connection, [1, 2, 3]);
  await settle(brokers);
  await until('node 1 leads', () => brokers[0]?.internals.replicaManager.get('t', 0)?.isLeader);
  await produceBatch(connection, 't', 0, ['a']);

  fill();
  await expect(produceBatch(connection, 't', 0, ['rejected'])).rejects.toThrow('produce failed with 56');
  const leader = await until('another leads', () => {
    const found = registrationIn(brokers[1]);
    return found.leader > 1 && !found.isr.includes(1) ? found.leader : undefined;
  });
  const toLeader = connections[leader - 1] as KafkaConnection;
  await until('it knows', () => brokers[leader - 1]?.internals.replicaManager.get('t', 0)?.isLeader);
  await produceBatch(toLeader, 't', 0, ['b']);

  empty();
  await until('node 1 is in sync again', () => registrationIn(brokers[1]).isr.includes(1));
  expect(await readAll(toLeader, 't', 0)).toEqual(['a', 'b']);
});

test('a single broker with a full disk still serves its records', async () => {
  const { node, fill, empty } = nearlyFull({ id: 1, roles: 'broker,controller' });
  const { start } = await plan([node]);
  const connection = await connect(await start(1));
  await createTopic(connection, [1]);
  await produceBatch(connection, 't', 0, ['a']);
  fill();
  await expect(produceBatch(connection, 't', 0, ['rejected'])).rejects.toThrow('produce failed with 56');
  expect(await readAll(connection, 't', 0)).toEqual(['a']);
  empty();
  await produceBatch(connection, 't', 0, ['b']);
  expect(await readAll(connection, 't', 0)).toEqual(['a', 'b']);
});
