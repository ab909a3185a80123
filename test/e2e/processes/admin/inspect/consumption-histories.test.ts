/**
 * Goal: the account of a group's records also agrees with the oracle's model in a cluster whose leaders and coordinator move.
 * OTTLA_ACCOUNT_SEEDS=FIRST,COUNT chooses other seeds.
 */
import { afterAll, beforeAll, test } from 'vitest';
import { type RunningCluster, startCluster } from '../../../../../src/index.ts';
import { CONFIG, checkHistory } from '../../../../admin/inspect/consumption/oracle.ts';
import { seedsOf } from '../../../../support/seeds.ts';

/**
 * A twin connects to a new leader before the member does; a reset passes the fetches of a forgotten committer; members hand over a
 * partition before their coordinator moves.
 */
const REGRESSION_SEEDS = [874302614, 875000075, 540000011];

let kafka: RunningCluster;
beforeAll(async () => {
  kafka = await startCluster({ brokers: 2, config: { ...CONFIG, 'default.replication.factor': 2 } });
});
afterAll(() => kafka.close());

test.each([...seedsOf(0, 3, 'OTTLA_ACCOUNT_SEEDS'), ...REGRESSION_SEEDS])(
  'the oracle accepts each answer in history %i',
  async (seed) => {
    await checkHistory(
      { kafka, isCluster: true, forget: async (groupId) => void (await kafka.moveCoordinator(groupId)) },
      seed,
    );
  },
);
