/** Goal: the check before a restart rejects what the start would reject, so that no node is stopped in vain. */
import { expect, test } from 'vitest';
import { clusterEnvironment } from '../../../src/instances/context.ts';
import { checkNodes } from '../../../src/instances/lifecycle/cluster-nodes.ts';
import { Cluster } from '../../../src/local/cluster/cluster.ts';
import { DataHome } from '../data-home.ts';

test('the port of a stopped node of another running cluster is rejected', async () => {
  const home = new DataHome();
  home.addCluster('shop').run(1);
  const cluster = Cluster.open(home.addCluster('lab').directory, clusterEnvironment(home.context()));
  await expect(checkNodes(cluster, cluster.spec, [2], home.context())).rejects.toMatchObject({
    code: 'PORT_IN_USE',
    message: expect.stringMatching(/^port 7002 belongs to the stopped node 2 of .*shop/),
  });
});
