/** Goal: with the defaults of a local cluster, as with Kafka's, a stall of 3 s fences no broker. Time is simulated. */
import { expect, test } from 'vitest';
import { QUICK_FAILOVER } from '../../../src/local/cluster/spec/server-properties.ts';
import { seedOf } from '../../support/seeds.ts';
import { ON_LOOPBACK, SimulatedCluster } from './simulated-cluster.ts';
import { Timeline } from './timeline.ts';

const STALL_MS = 3000;
/** On a busy machine, a heartbeat is this late even without a stall. */
const BUSY_MS = 1000;
const properties = { 'controller.quorum.fetch.timeout.ms': '2000', ...QUICK_FAILOVER };

test.each(['a follower', 'the active controller', 'every node'])('%s stalls', async (stalled) => {
  const cluster = new SimulatedCluster({ seed: seedOf(1), nodeCount: 3, properties, environment: ON_LOOPBACK });
  const { nodes, internet } = cluster;
  const timeline = new Timeline(cluster, () => {}, String);
  for (const node of nodes) cluster.start(node);
  await timeline.until(() => nodes.every(({ isReady }) => isReady), 60_000, 'the nodes are not ready');
  const fencings: string[] = [];
  cluster.onLog = (message) => {
    if (message.includes('is fenced')) fencings.push(message);
  };
  // The stalls begin at different times after a heartbeat.
  for (const delayMs of [100, 200, 300, 400, 500]) {
    await timeline.runFor(delayMs);
    if (stalled === 'every node') cluster.clock.freeze(STALL_MS + BUSY_MS);
    else {
      const victim = nodes.find(({ server }) => server?.internals.raft.isLeader === (stalled !== 'a follower'));
      if (victim === undefined) throw new Error('there is no active controller');
      internet.isolate(victim.host, cluster.hosts);
      await timeline.runFor(STALL_MS + BUSY_MS);
      internet.heal();
    }
    await timeline.runFor(6000);
  }
  for (const node of nodes) cluster.kill(node);
  expect(fencings).toEqual([]);
});
