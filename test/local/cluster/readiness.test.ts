/** Goal: a broker of a local cluster is ready only when it has the cluster's id, and sees every expected broker unfenced. */
import { expect, test } from 'vitest';
import { systemClock } from '../../../src/common/base/clock.ts';
import { seededRandom } from '../../../src/common/base/random.ts';
import { unsyncedFileSystem } from '../../../src/common/base/system/files/file-system.ts';
import { ZERO_UUID } from '../../../src/common/base/uuid.ts';
import { Cluster } from '../../../src/local/cluster/cluster.ts';
import type { NodeSpec } from '../../../src/local/cluster/layout.ts';
import { unreadyNodes } from '../../../src/local/cluster/readiness.ts';
import { sharedSetup } from '../../support/shared-setup.ts';
import { ToolFixture } from '../../support/tool-fixture.ts';

let bench: ToolFixture;
sharedSetup(async () => {
  bench = await ToolFixture.start([]);
  return () => bench.close();
});

/** Broker 1 answers for both nodes. So each responds at once, and lists only broker 1, as it does while broker 2 is fenced. */
function twoNodes(clusterId: string): Cluster {
  const nodes = [1, 2].map(
    (id): NodeSpec => ({
      id,
      roles: ['broker'],
      host: 'localhost',
      port: bench.broker.port,
      directoryId: ZERO_UUID,
      isInitialVoter: false,
    }),
  );
  return Cluster.fromSpec(
    bench.directory,
    { version: 1, clusterId, nodes, replicationFactor: 1, overrides: {} },
    { fileSystem: unsyncedFileSystem, clock: systemClock, random: seededRandom(1), command: { program: '', args: [] } },
  );
}

test('no broker is ready while one of the expected brokers is fenced', async () => {
  const cluster = twoNodes(bench.broker.clusterId);
  await expect.poll(() => unreadyNodes(cluster, [1])).toEqual([]);
  expect(await unreadyNodes(cluster, [1, 2])).toEqual([1, 2]);
});

test("a broker of another cluster on a node's port does not make it ready", async () => {
  expect(await unreadyNodes(twoNodes('AAAAAAAAAAAAAAAAAAAAAg'), [1])).toEqual([1]);
});
