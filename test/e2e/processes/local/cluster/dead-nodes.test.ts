/** Goal: real nodes tell the launcher's session timeout from the same one of the user, and only the user's delays a failover. */
import { expect, onTestFinished, test } from 'vitest';
import { TestCluster } from '../../../../support/clusters.ts';
import { until } from '../../../../support/wait.ts';

test.each([
  [[], 'its port refuses connections'],
  [['--override', 'broker.session.timeout.ms=5000'], 'its session has timed out'],
])('with %j, a killed active controller is fenced because %s', async (options, reason) => {
  const cluster = await TestCluster.start(options);
  onTestFinished(() => cluster.purge());
  const id = (await cluster.status()).activeController;
  const logs = () => Promise.all(['1', '2', '3'].map((node) => cluster.runSubcommand('logs', node)));
  const fencings = async () => (await logs()).join().match(new RegExp(`broker ${id} is fenced: [a-z ]+`, 'g')) ?? [];
  await cluster.runSubcommand('kill', String(id));
  await until('the broker is fenced', async () => (await fencings()).length > 0);
  expect(await fencings()).toEqual([`broker ${id} is fenced: ${reason}`]);
});
