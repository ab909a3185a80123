/** Goal: a start resolves only when every broker knows what it has created, even when brokers learn of changes late. */
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { systemClock } from '../../../../../src/common/base/clock.ts';
import { systemRandom } from '../../../../../src/common/base/random.ts';
import { nodeFileSystem } from '../../../../../src/common/base/system/files/file-system.ts';
import type { MetadataResponse } from '../../../../../src/common/protocol/messages/03-metadata.ts';
import { type RunningCluster, startCluster } from '../../../../../src/index.ts';
import { Cluster } from '../../../../../src/local/cluster/cluster.ts';
import { waitForMetadata } from '../../../../../src/local/cluster/readiness.ts';
import { sendRawRequest, sendUntilSuccess } from '../../../../support/side-by-side.ts';

let cluster: RunningCluster;
let topicsAtStart: string[];

/** The topics that each broker knows. */
function topicsOfBrokers(): Promise<string[]> {
  const answers = cluster.bootstrapServers.split(',').map(async (address) => {
    const { topics } = (await sendRawRequest(address, [3, 9, { topics: null }])) as MetadataResponse;
    return topics
      .map(({ name }) => name)
      .sort()
      .join();
  });
  return Promise.all(answers);
}

beforeAll(async () => {
  const preload = JSON.stringify(join(import.meta.dirname, 'late-metadata.cjs'));
  vi.stubEnv('NODE_OPTIONS', `${process.env['NODE_OPTIONS'] ?? ''} --require ${preload}`);
  cluster = await startCluster({ brokers: 2, controllers: 1, topics: ['orders'] });
  topicsAtStart = await topicsOfBrokers();
});
afterAll(() => cluster.close());

test('every broker knows the topics of startCluster', () => {
  expect(topicsAtStart).toEqual(['orders', 'orders']);
});

test('the wait that follows the commands of a compose file ends when every broker has their changes', async () => {
  const [first = ''] = cluster.bootstrapServers.split(',');
  const topics = [{ name: 'payments', numPartitions: 1, replicationFactor: 1 }];
  await sendUntilSuccess(first, [19, 7, { topics, timeoutMs: 60_000 }]);
  const command = { program: '', args: [] };
  const environment = { fileSystem: nodeFileSystem, clock: systemClock, random: systemRandom, command };
  await waitForMetadata(Cluster.open(cluster.dataDir, environment));
  expect(await topicsOfBrokers()).toEqual(['orders,payments', 'orders,payments']);
});
