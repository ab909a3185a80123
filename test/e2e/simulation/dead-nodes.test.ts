/** Goal: a killed node on loopback is fenced without a timeout, and every other outage keeps its timeout. Time is simulated. */
import { expect, test } from 'vitest';
import { lenienciesOf } from '../../../src/common/configs/leniencies.ts';
import type { BrokerEnvironment } from '../../../src/server/broker/config/environment.ts';
import { seedOf, seedsOf } from '../../support/seeds.ts';
import { ON_LOOPBACK, SimulatedCluster, type SimulatedNode } from './simulated-cluster.ts';
import { Timeline } from './timeline.ts';

const properties = {
  'broker.session.timeout.ms': '10000',
  'controller.quorum.fetch.timeout.ms': '10000',
  'controller.quorum.retry.backoff.ms': '20',
};
type Role = 'controller' | 'follower';
type Outage = (cluster: SimulatedCluster, node: SimulatedNode) => void;
const kill: Outage = (cluster, node) => cluster.kill(node);
const setByUser = (name: string) => ({ origins: () => new Map([[name, '--override']]) });

/** What the other nodes have done long before any timeout: elect a controller, and fence brokers. */
async function reactionTo(role: Role, outage: Outage, environment: Partial<BrokerEnvironment> = {}, seed = seedOf(1)) {
  const cluster = new SimulatedCluster({
    seed,
    nodeCount: 3,
    properties,
    environment: { ...ON_LOOPBACK, ...environment },
  });
  const { nodes } = cluster;
  const timeline = new Timeline(cluster, () => {}, String);
  for (const node of nodes) cluster.start(node);
  await timeline.until(() => nodes.every(({ isReady }) => isReady), 60_000, 'the nodes are not ready');
  await timeline.runFor(1000);
  const victim = nodes.find(({ server }) => server?.internals.raft.isLeader === (role === 'controller'));
  const witness = nodes.find((node) => node !== victim)?.server;
  if (victim === undefined || witness === undefined) throw new Error(`no ${role}`);
  const { epoch } = witness.internals.raft.leaderAndEpoch;
  outage(cluster, victim);
  await timeline.runFor(3000);
  const fenced = [...witness.view.metadata.brokers.values()].filter((broker) => broker.fenced);
  const hasElected = witness.internals.raft.leaderAndEpoch.epoch > epoch;
  for (const node of nodes) cluster.kill(node);
  return [
    ...(hasElected ? ['elected'] : []),
    ...fenced.map(({ id }) => (id === victim.id ? 'fenced' : `fenced ${id}`)),
  ];
}

test.each(seedsOf(1, 4))('a killed node is replaced at once, seed %d', async (seed) => {
  expect(await reactionTo('follower', kill, {}, seed)).toEqual(['fenced']);
  expect(await reactionTo('controller', kill, {}, seed)).toEqual(['elected', 'fenced']);
});

test('a broker is fenced when its listener closes a moment after its connections', async () => {
  const slowExit: Outage = (cluster, node) => {
    cluster.internet.resetConnectionsOf(node.host);
    cluster.clock.schedule(10, () => cluster.kill(node));
  };
  expect(await reactionTo('follower', slowExit)).toEqual(['fenced']);
});

const isolate: Outage = ({ nodes }, victim) => {
  for (const { id, server } of nodes) server?.isolateFrom(id === victim.id ? [1, 2, 3] : [victim.id]);
};

test.each<[string, Outage, Partial<BrokerEnvironment>?]>([
  ['a silent node', (cluster, node) => cluster.crash(node)],
  ['a network partition', isolate],
  ['reset connections', ({ internet }, { host }) => internet.resetConnectionsOf(host)],
  ['a kill on another machine', kill, { isLoopback: () => false }],
  ['a kill with --like-kafka', kill, { leniencies: lenienciesOf(true) }],
  ['a kill with timeouts in the properties of a library user', kill, { origins: undefined }],
])('the timeouts apply to %s', async (_, outage, environment) => {
  expect(await reactionTo('follower', outage, environment)).toEqual([]);
  expect(await reactionTo('controller', outage, environment)).toEqual([]);
});

test('each timeout that the user sets applies', async () => {
  expect(await reactionTo('controller', kill, setByUser('broker.session.timeout.ms'))).toEqual(['elected']);
  expect(await reactionTo('controller', kill, setByUser('controller.quorum.fetch.timeout.ms'))).toEqual([]);
});
