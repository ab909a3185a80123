/** Goal: a follower with a full disk does not hold up acks=all for `replica.lag.time.max.ms`. */
import { expect, test } from 'vitest';
import { PartitionOracle } from './checks/oracle.ts';
import { Producer } from './clients/actors.ts';
import { newestPartitions } from './faults.ts';
import { SimulatedCluster } from './simulated-cluster.ts';
import { Timeline } from './timeline.ts';

test('it leaves the ISR at once, and joins it again when there is space', async () => {
  const properties = { 'replica.lag.time.max.ms': '30000' };
  const cluster = new SimulatedCluster({ seed: 1, nodeCount: 3, diskLayout: 'metadata apart', properties });
  const { nodes } = cluster;
  const timeline = new Timeline(cluster, () => {}, String);
  for (const node of nodes) cluster.start(node);
  await timeline.until(() => nodes.every(({ isReady }) => isReady), 60_000, 'the nodes are not ready');
  const topic = { name: 't', numPartitions: 1, replicationFactor: 3, assignments: [], configs: [] };
  const controller = nodes.find(({ server }) => server?.internals.raft.isLeader)?.server?.internals.controller;
  controller?.createTopics({ topics: [topic], timeoutMs: 1000, validateOnly: false }, { isForwarded: false }, () => {});
  new Producer({ cluster, oracle: new PartitionOracle(cluster) }, 'producer', 't', 0).start();
  await timeline.runFor(2000);
  const isrOf = (): readonly number[] => newestPartitions(cluster)[0]?.isr ?? [];
  const follower = nodes.find(({ id }) => id !== newestPartitions(cluster)[0]?.leader);
  if (follower === undefined) throw new Error('there is no follower');
  cluster.fillDisk(follower);
  follower.disk.faultyPath = follower.server?.node.logDirs[0] ?? '';
  await timeline.until(() => isrOf().length === 2, 3000, 'the follower stays in the ISR');
  expect(isrOf()).not.toContain(follower.id);
  cluster.emptyDisk(follower);
  await timeline.until(() => isrOf().length === 3, 10_000, 'the follower does not come back');
});
