/** Goal: a coordinator's old records are deleted only when the records that replace them are on the disk. */
import { expect, onTestFinished, test } from 'vitest';
import { CoordinatorHost } from '../../../../src/server/broker/partitions/coordinator-host.ts';
import { ReplicaCluster } from './replication/replica-cluster.ts';

test.each([
  ['are deleted after the flush', 0, 1],
  ['stay when the leader epoch changes during the flush', 1, 0],
])('replaced records %s', async (_name, leaderEpoch, logStartOffset) => {
  const cluster = new ReplicaCluster();
  onTestFinished(() => cluster.close());
  await cluster.withTopic([[1]]);
  const broker = cluster.get(1);
  const partition = broker.partition();
  const { corruptionRegistry } = broker.logManager;
  const host = new CoordinatorHost({
    ...broker.services,
    corruptionRegistry,
    coordinatorPartitions: { countOf: () => 1 },
  });
  cluster.produce(broker, ['old', 'new']);
  host.deleteRecords('t', 0, 1);
  expect(partition.log.logStartOffset).toBe(0);
  partition.becomeLeader({ ...partition.registration, leaderEpoch });
  await cluster.run(100);
  expect([partition.log.recoveryPoint, partition.log.logStartOffset]).toEqual([2, logStartOffset]);
});
