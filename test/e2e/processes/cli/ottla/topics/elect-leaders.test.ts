/** Goal: `ottla topics elect-leaders` returns partitions to their preferred replicas, and reports each of them. */

import { expect, test } from 'vitest';
import { command as topics } from '../../../../../../src/cli/ottla/topics/command.ts';
import { startCluster } from '../../../../../../src/index.ts';
import { freePort } from '../../../../../support/processes.ts';
import { runCaptured } from '../../../../../support/tool-io.ts';
import { until } from '../../../../../support/wait.ts';

interface Row {
  readonly leader: number;
  readonly previousLeader: number;
  readonly elected: boolean;
  readonly outcome: string;
}

test('a partition is rejected while its preferred replica is offline, and returns to it afterwards', async () => {
  const config = { 'auto.leader.rebalance.enable': 'false' };
  await using cluster = await startCluster({
    port: await freePort(),
    brokers: 3,
    config,
    topics: [{ name: 'orders', partitions: 3, replicationFactor: 3 }],
  });
  const run = (...words: string[]) => runCaptured(topics, ['-b', cluster.bootstrapServers, ...words]);
  const elect = async (): Promise<Row[]> => JSON.parse((await run('elect-leaders', 'orders', '--json')).stdout);
  const leaders = (await elect()).map(({ leader }) => leader);
  const [preferred = 0] = leaders;
  await cluster.stop(preferred);
  const rejected = await run('elect-leaders');
  expect(rejected).toMatchObject({ code: 1, stdout: expect.stringContaining('No election needed') });
  expect(rejected.stderr).toContain(
    `no leader was elected for orders-0. Its preferred leader, broker ${preferred}, is offline`,
  );
  await cluster.start(preferred);
  let rows: Row[] = [];
  await until('the replica is in sync', async () => {
    rows = await elect();
    return rows[0]?.outcome === 'done';
  });
  expect(rows[0]).toMatchObject({ leader: preferred, elected: true });
  expect(await elect()).toMatchObject(leaders.map((leader) => ({ leader, previousLeader: leader, elected: false })));

  expect((await run('elect-leaders', '--type', 'unclean')).stderr).toContain('needs the names');
  expect((await run('elect-leaders', 'orders', '--election-type', 'unclean')).stdout).toContain(
    '3 partitions with a leader',
  );
  expect((await run('elect-leaders', 'ordres')).stderr).toContain('Did you mean orders?');
  await run('create', 'elect-leaders');
  expect(JSON.parse((await run('elect-leaders', '--json')).stdout)).toMatchObject([
    { topic: 'elect-leaders', partitions: 1 },
  ]);
});
