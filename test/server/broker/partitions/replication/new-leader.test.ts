/**
 * Goal: replication in a new leader epoch waits neither for a follower's idle fetch nor for its backoff, whichever broker gets
 * the metadata first. Both take an hour here.
 */
import { describe, expect, onTestFinished, test } from 'vitest';
import { batchOf } from '../../../../support/batches.ts';
import { ReplicaCluster } from './replica-cluster.ts';

const HOUR_MS = 3_600_000;
const CONTROLLER = 100;

/** Each broker has an idle fetch at both others. Broker 1 leads the partitions 0 and 3. */
async function idleCluster(): Promise<ReplicaCluster> {
  const properties = {
    'replica.fetch.wait.max.ms': `${HOUR_MS}`,
    'replica.fetch.backoff.ms': `${HOUR_MS}`,
    'replica.socket.timeout.ms': `${2 * HOUR_MS}`,
    'replica.lag.time.max.ms': `${2 * HOUR_MS}`,
  };
  const cluster = new ReplicaCluster({ properties });
  onTestFinished(() => cluster.close());
  await cluster.withTopic([
    [1, 2, 3],
    [2, 3, 1],
    [3, 1, 2],
    [1, 2, 3],
    [2, 1, 3],
  ]);
  reassign(cluster, 3, [1, 2]);
  reassign(cluster, 4, [2, 1]);
  await cluster.run(500);
  return cluster;
}

function reassign({ controller }: ReplicaCluster, partitionIndex: number, replicas: number[]): void {
  const topics = [{ name: 't', partitions: [{ partitionIndex, replicas }] }];
  controller.response('alterPartitionReassignments', { topics, timeoutMs: 1000, allowReplicationFactorChange: true });
}

function electBroker2(cluster: ReplicaCluster): void {
  reassign(cluster, 0, [2, 1, 3]);
  const topicPartitions = [{ topic: 't', partitions: [0] }];
  cluster.controller.response('electLeaders', { electionType: 0, topicPartitions, timeoutMs: 1000 });
}

const fetchCount = ({ alive }: ReplicaCluster): number => alive.reduce((sum, { received }) => sum + received.length, 0);

/** After each change, broker 2 leads the partition, and broker 3 follows it. */
const CHANGES: [name: string, topic: string, partition: number, change: (cluster: ReplicaCluster) => void][] = [
  ['a new topic', 'new', 0, ({ controller }) => controller.createTopic('new', [[2, 3]])],
  [
    'an added partition',
    't',
    5,
    ({ controller }) => {
      const topics = [{ name: 't', count: 6, assignments: [{ brokerIds: [2, 3, 1] }] }];
      controller.response('createPartitions', { topics, timeoutMs: 1000, validateOnly: false });
    },
  ],
  ['a preferred election', 't', 0, electBroker2],
  [
    'a failover',
    't',
    0,
    (cluster) => {
      cluster.network.setDown(1);
      cluster.get(1).die();
      cluster.controller.heartbeat(1, { wantFence: true });
    },
  ],
  ['an added replica', 't', 4, (cluster) => reassign(cluster, 4, [2, 1, 3])],
  ['a removed replica', 't', 1, (cluster) => reassign(cluster, 1, [2, 3])],
];

describe.each([
  ['leader', 2],
  ['follower', 3],
])('when the %s gets the metadata late', (_role, lateId) => {
  test.each(CHANGES)(
    'a write after %s is replicated, and the fetches rest again',
    async (_name, topic, index, change) => {
      const cluster = await idleCluster();
      cluster.network.cut(CONTROLLER, lateId);
      change(cluster);
      await cluster.run(100);
      cluster.heal();
      await cluster.run(100);
      const leader = cluster.get(2).replicaManager.getOrThrow(topic, index);
      leader.append([batchOf(['a'], {}, cluster.clock.nowMs())], -1, {});
      await cluster.until('the commit', () => leader.log.highWatermark === 1 && leader.isr.includes(3));
      await cluster.run(500);
      const before = fetchCount(cluster);
      await cluster.run(2000);
      expect(fetchCount(cluster)).toBe(before);
    },
  );
});

test('a follower soon tries again when its new leader was unreachable, and warns once', async () => {
  const cluster = await idleCluster();
  cluster.network.cut(3, 2);
  electBroker2(cluster);
  await cluster.run(200);
  cluster.heal();
  const produced = cluster.produce(cluster.get(2), ['a']);
  await cluster.until('the acknowledgment', () => produced.outcome === 'NONE');
  expect(cluster.story.filter((line) => line.includes('fetching from broker 2 failed'))).toHaveLength(1);
});

test.each([
  ['leader', 2],
  ['follower', 3],
])('a %s without metadata causes ever fewer fetches', async (_role, id) => {
  const cluster = await idleCluster();
  cluster.network.cut(CONTROLLER, id);
  const before = fetchCount(cluster);
  cluster.controller.createTopic('new', [[2, 3]]);
  await cluster.run(10_000);
  expect(fetchCount(cluster) - before).toBeLessThan(50);
});

test('a leader does not expect a follower for a partition that has moved on', async () => {
  const cluster = await idleCluster();
  cluster.network.cut(CONTROLLER, 3);
  reassign(cluster, 3, [1, 2, 3]);
  await cluster.run(100);
  reassign(cluster, 3, [2]);
  await cluster.run(500);
  const before = fetchCount(cluster);
  await cluster.run(2000);
  expect(fetchCount(cluster)).toBe(before);
});
