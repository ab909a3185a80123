/** Goal: `restore` gives back the nodes, the network and the leaders of a cluster, and `clear` lasts through the death of all nodes. */

import { afterAll, beforeAll, expect, test } from 'vitest';
import { describeTopics } from '../../../../../../src/client/admin/topics/describe-topics.ts';
import { unwrapResults } from '../../../../../../src/client/results.ts';
import { type RunningCluster, startCluster } from '../../../../../../src/index.ts';
import { call } from '../../../../../services/test-api/harness.ts';
import { valuesOf, withAdmin } from '../../../../../services/test-api/seeds/harness.ts';
import { freePort } from '../../../../../support/processes.ts';
import { IS_WINDOWS } from '../../../../../support/system.ts';
import { LONG_TIMEOUT } from '../../../../../support/wait.ts';

let cluster: RunningCluster;
let whole: string;
const seed = {
  topics: [{ name: 'prices', configs: { 'cleanup.policy': 'compact' }, records: [{ key: 'k', value: 'cheap' }] }],
};

beforeAll(async () => {
  cluster = await startCluster({
    port: await freePort(),
    topics: ['orders:3'],
    seed,
    config: { 'broker.session.timeout.ms': 6000 },
  });
  whole = await cluster.remember();
});
afterAll(() => cluster.close());

const states = () => cluster.nodes.map(({ state }) => state);
const placements = () =>
  withAdmin(cluster, async (client) => {
    const { partitions = [] } = unwrapResults(await describeTopics(client, ['orders'])).get('orders') ?? {};
    return partitions.map(({ leader, replicas, isr }) => JSON.stringify([leader, replicas, isr.length]));
  });

test('nodes, network and leaders come back, also without a majority', async () => {
  const before = await placements();
  await cluster.moveLeader('orders', 0);
  await cluster.produce('prices', [{ key: 'k', value: 'dear' }]);
  await cluster.stop(1);
  await cluster.partition([[2], [3]]);
  await (IS_WINDOWS ? cluster.kill(2) : cluster.pause(2));
  expect(await cluster.restore(whole)).toEqual({ notes: [] });
  expect(states()).toEqual(['running', 'running', 'running']);
  expect(await placements()).toEqual(before);
  expect(await valuesOf(cluster, 'prices')).toEqual(['cheap']);
});

test('a state may have a stopped node and a fault, and any broker returns to it', async () => {
  await cluster.stop(3);
  const fault = await cluster.fault({ api: 'Produce', topic: 'other' });
  const inner = await cluster.remember();
  await cluster.start(3);
  await fault.remove();
  expect(await call(cluster.url, `POST /states/${inner}/restore`, {})).toEqual({ status: 200, json: { notes: [] } });
  expect(states()).toEqual(['running', 'running', 'stopped']);
  await cluster.restore(inner);
  expect(await cluster.faults()).toMatchObject([{ id: fault.id }]);
  await cluster.restore(whole);
  expect(await cluster.faults()).toEqual([]);
  expect(await cluster.remember()).toBe(whole);
});

test('a wait names the partition whose only broker is stopped', async () => {
  await cluster.createTopic({ name: 'single', partitions: 3, replicationFactor: 1 });
  await cluster.stop(3);
  await expect
    .poll(() => cluster.waitForRecords('single', 1, { timeoutMs: 300 }).catch(String))
    .toMatch(/single-\d has no leader after 300 ms/);
  await cluster.restore(whole);
});

test('cleared records do not come back after a kill of all nodes', async () => {
  await cluster.produce('orders', ['of the last test']);
  await cluster.clear({ reseed: true });
  await Promise.all(cluster.nodes.map(({ id }) => cluster.kill(id)));
  await Promise.all(cluster.nodes.map(({ id }) => cluster.start(id)));
  expect((await cluster.waitForRecords('prices', 1, LONG_TIMEOUT)).map(({ value }) => value)).toEqual(['cheap']);
  expect(await cluster.waitForRecords('orders', 0, LONG_TIMEOUT)).toEqual([]);
});
