/** Goal: a broker names the cause when all of several controllers were formatted again. Time is simulated. */
import { expect, test } from 'vitest';
import { seedOf } from '../../support/seeds.ts';
import { checkLostControllers } from './checks/lost-controllers.ts';
import { SimulatedCluster } from './simulated-cluster.ts';
import { Timeline } from './timeline.ts';

test.each(['static', 'dynamic'] as const)(
  'a broker asks a majority of a %s quorum for their epochs',
  async (quorum) => {
    const options = { seed: seedOf(1), nodeCount: 1, controllerCount: 3, quorum };
    const cluster = new SimulatedCluster(options);
    const timeline = new Timeline(cluster, () => {}, String);
    for (let life = 0; life < 4; life++) {
      for (const node of cluster.nodes) cluster.start(node);
      await timeline.until(() => cluster.nodes.every(({ isReady }) => isReady), 60_000, 'the nodes are not ready');
      for (const node of cluster.nodes) cluster.kill(node);
    }
    await expect(checkLostControllers(cluster, options)).resolves.toBeUndefined();
  },
);
