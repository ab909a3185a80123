/** Goal: a broker names the cause when all of several controllers were formatted again. Time is simulated. */
import { expect, test } from 'vitest';
import { seedOf } from '../../support/seeds.ts';
import { checkLostControllers } from './checks/lost-controllers.ts';
import { type ClusterOptions, SimulatedCluster } from './simulated-cluster.ts';
import { Timeline } from './timeline.ts';

async function clusterAfter(lifeCount: number, options: ClusterOptions, absent = -1): Promise<SimulatedCluster> {
  const cluster = new SimulatedCluster(options);
  const timeline = new Timeline(cluster, () => {}, String);
  const nodes = cluster.nodes.filter((node) => node !== cluster.controllers[absent]);
  for (let life = 0; life < lifeCount; life++) {
    for (const node of nodes) cluster.start(node);
    await timeline.until(() => nodes.every(({ isReady }) => isReady), 60_000, 'the nodes are not ready');
    for (const node of nodes) cluster.kill(node);
  }
  return cluster;
}

test.each(['static', 'dynamic'] as const)(
  'a broker asks a majority of a %s quorum for their epochs',
  async (quorum) => {
    const options = { seed: seedOf(1), nodeCount: 1, controllerCount: 3, quorum };
    await expect(checkLostControllers(await clusterAfter(4, options), options)).resolves.toBeUndefined();
  },
);

test('a broker notices that its controller repeats its only epoch', async () => {
  const options = { seed: seedOf(1), nodeCount: 1, controllerCount: 1, quorum: 'static' } as const;
  await expect(checkLostControllers(await clusterAfter(1, options), options)).resolves.toBeUndefined();
});

// In one of these cases, the controller that was absent leads the repeated epoch.
test.each([0, 1, 2])('a broker notices a repeated epoch that controller %d has missed', async (absent) => {
  const options = { seed: seedOf(1), nodeCount: 1, controllerCount: 3, quorum: 'static' } as const;
  await expect(checkLostControllers(await clusterAfter(1, options, absent), options)).resolves.toBeUndefined();
});
