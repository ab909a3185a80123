/**
 * Goal: ottla's commands work on a secured cluster of Apache Kafka 4.4, and of 2.8 with ZooKeeper. Apache's tools of the same release
 * confirm each change. Only the full run has 2.8.
 */
import { afterAll, beforeAll, describe } from 'vitest';
import { testModels } from '../../../admin/operations/named/models.ts';
import { IS_FULL_RUN } from '../../../support/full-run.ts';
import { apacheKafka, isMissing } from '../../../support/processes.ts';
import { seedsOf } from '../../../support/seeds.ts';
import { testAdminCommands } from './shared-cluster/admin-commands.ts';
import { testDailyCommands } from './shared-cluster/daily-commands.ts';
import { SharedCluster } from './shared-cluster/harness.ts';
import { RELEASES } from './shared-cluster/releases.ts';
import { testRequestCounts, testTunnels } from './shared-cluster/remote-access.ts';
import { testRestrictedUser } from './shared-cluster/restricted-user.ts';

const releases = IS_FULL_RUN ? RELEASES : RELEASES.slice(0, 1);

describe.skipIf(isMissing(apacheKafka)).each(releases)('Apache Kafka $version', { timeout: 240_000 }, (release) => {
  const cleanUp: (() => unknown)[] = [];
  let cluster: SharedCluster;
  beforeAll(async () => {
    cluster = await SharedCluster.start(release, (step) => cleanUp.unshift(step));
  }, 600_000);
  afterAll(async () => {
    for (const step of cleanUp) await step();
  });

  const shared = (): SharedCluster => cluster;
  testDailyCommands(shared);
  testAdminCommands(shared, release.version);
  testRestrictedUser(shared);
  testTunnels(shared);
  testRequestCounts(shared, release.version);
  testModels(() => cluster.modelTarget, seedsOf(1, IS_FULL_RUN ? 10 : 1, 'OTTLA_OPERATIONS_SEED'));
});
