/** Goal: nodes that stop together end cleanly without waiting for timeouts, and a node that stops alone hands over first. */
import { expect, test } from 'vitest';
import { SimulatedCluster, type SimulatedNode } from './simulated-cluster.ts';
import { Timeline } from './timeline.ts';

/** The timeouts are far longer than the limits below, so a node that waits for one fails. */
const properties = {
  'broker.heartbeat.interval.ms': '10000',
  'broker.session.timeout.ms': '30000',
  'controller.quorum.fetch.timeout.ms': '10000',
  'controller.quorum.request.timeout.ms': '2000',
  'controller.quorum.retry.backoff.ms': '20',
};

async function running(nodeCount: number, seed: number) {
  const cluster = new SimulatedCluster({ seed, nodeCount, properties });
  const { nodes, clock } = cluster;
  const states = (): string => nodes.map(({ host, server }) => `${host} ${server?.view.quorum().state}`).join(', ');
  const timeline = new Timeline(cluster, () => {}, states);
  for (const node of nodes) cluster.start(node);
  await timeline.until(() => nodes.every(({ isReady }) => isReady), 60_000, 'the nodes are not ready');
  const controller = nodes.find(({ server }) => server?.internals.raft.isLeader);
  if (controller === undefined) throw new Error('no node leads');
  const topic = { name: 't', numPartitions: nodeCount, replicationFactor: 3, assignments: [], configs: [] };
  controller.server?.internals.controller.createTopics(
    { topics: [topic], timeoutMs: 1000, validateOnly: false },
    { isForwarded: false },
    () => {},
  );
  await timeline.runFor(1500);
  /** Resolves when the nodes have ended cleanly. The limit counts from the last signal, in simulated time. */
  const stop = async (leaving: readonly SimulatedNode[], apartMs: number, limitMs: number): Promise<void> => {
    for (const [index, node] of leaving.entries()) clock.schedule(index * apartMs, () => cluster.close(node));
    await timeline.runFor((leaving.length - 1) * apartMs);
    await timeline.until(() => leaving.every(({ isRunning }) => !isRunning), limitMs, 'the nodes have not ended');
    for (const node of leaving) {
      expect(node.disk.exists(`${cluster.dataDirectoriesOf(node)[0]}/.kafka_cleanshutdown`)).toBe(true);
    }
  };
  return { cluster, timeline, controller, followers: nodes.filter((node) => node !== controller), stop };
}

const TOGETHER = [3, 5].flatMap((nodeCount) =>
  [0, 150, 1000].flatMap((apartMs) => ['first', 'last'].map((place) => ({ nodeCount, apartMs, place }))),
);

test.each(TOGETHER)(
  '$nodeCount nodes that stop $apartMs ms apart, the controller $place, wait for no timeout',
  async (order) => {
    const { controller, followers, stop } = await running(order.nodeCount, TOGETHER.indexOf(order));
    await stop(order.place === 'first' ? [controller, ...followers] : [...followers, controller], order.apartMs, 2000);
  },
);

test.each(['controller', 'follower'])(
  'a %s that stops alone is fenced and leads nothing when it ends',
  async (role) => {
    const { cluster, controller, followers, stop } = await running(3, 1);
    const leaving = role === 'controller' ? [controller] : followers.slice(0, 1);
    await stop(leaving, 0, 2000);
    const [id] = leaving.map((node) => node.id);
    const image = cluster.nodes.find(({ server }) => server?.internals.raft.isLeader)?.server?.view.metadata;
    expect(image?.brokers.get(id ?? -1)?.fenced).toBe(true);
    expect(image?.topic('t')?.partitions.map(({ leader }) => leader > 0 && leader !== id)).toEqual([true, true, true]);
  },
);

test('the last node stops although the machines of the others are silent', async () => {
  const { cluster, controller, followers, stop } = await running(3, 2);
  for (const node of followers) cluster.crash(node);
  await stop([controller], 0, 3000);
});

test('a node does not wait for the session of a killed broker to end', async () => {
  const { cluster, followers, stop } = await running(5, 3);
  for (const node of followers.slice(0, 1)) cluster.kill(node);
  await stop(followers.slice(1, 2), 0, 4000);
});
