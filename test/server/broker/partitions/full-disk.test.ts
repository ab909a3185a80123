/** Goal: a broker hands over its leaderships also when only a coordinator's writes meet the full disk. */
import { expect, onTestFinished, test } from 'vitest';
import { alterConsumerGroupOffsets } from '../../../../src/client/admin/groups/group-offsets.ts';
import { KafkaClient } from '../../../../src/client/index.ts';
import { unwrapResults } from '../../../../src/client/results.ts';
import { CONSUMED_TOPIC } from '../../../admin/operations/cases.ts';
import { testClusters } from '../../../admin/operations/harness.ts';
import { LONG_TIMEOUT } from '../../../support/wait.ts';

const startCluster = testClusters();
/** A group for each partition of the offsets topic, in their order. */
const GROUPS = ['c', 'a', 'b'];

test("a group commits on another broker when its coordinator's disk is full", async () => {
  const cluster = await startCluster();
  await cluster.setUp([]);
  const client = await KafkaClient.create('admin', new Map([['bootstrap.servers', cluster.address]]));
  onTestFinished(() => client.close());
  const commit = async (group: string, offset: number): Promise<void> => {
    const offsets = [{ topic: CONSUMED_TOPIC, partition: 0, offset }];
    unwrapResults(await alterConsumerGroupOffsets(client, group, offsets, LONG_TIMEOUT));
  };
  const groupOfNode3 = (): string | undefined => {
    const partitions = cluster.nodes.get(1)?.view.metadata.topic('__consumer_offsets')?.partitions ?? [];
    return GROUPS[partitions.findIndex(({ leader }) => leader === 3)];
  };
  for (const group of GROUPS) await commit(group, 1);
  await cluster.heal();
  const group = groupOfNode3() ?? expect.unreachable();

  cluster.disk.fail('ENOSPC', 'write');
  await commit(group, 2);
  await expect.poll(groupOfNode3).toBeUndefined();
});
