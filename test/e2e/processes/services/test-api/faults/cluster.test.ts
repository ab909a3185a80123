/** Goal: in a cluster a rule is one rule, it spares the nodes, and it outlives each of them; the commands work as documented. */

import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { type RunningCluster, startCluster } from '../../../../../../src/index.ts';
import { beat } from '../../../../../services/test-api/faults/harness.ts';
import { ottla } from '../../../../../support/built-ottla.ts';
import { freePort } from '../../../../../support/processes.ts';
import { connectTo } from '../../../../../support/raw-client.ts';

const error = 'FENCED_INSTANCE_ID';

describe('three brokers', () => {
  let cluster: RunningCluster;
  beforeAll(async () => {
    cluster = await startCluster({
      port: await freePort(),
      brokers: 3,
      topics: [{ name: 'orders', replicationFactor: 3 }],
    });
  }, 180_000);
  afterAll(() => cluster?.close(), 180_000);

  /** The number of `count` requests to a node that get the error. */
  async function hitsAt(id: number, count = 1): Promise<number> {
    const node = cluster.nodes.find((candidate) => candidate.id === id);
    const connection = await connectTo(`${node?.host}:${node?.port}`);
    const errors = await Promise.all(Array.from({ length: count }, () => beat(connection)));
    connection.close();
    return errors.filter((name) => name === error).length;
  }

  test('a rule for everything spares the nodes and the launcher, and the doctor names it once', async () => {
    const all = await cluster.fault({ disconnect: true });
    await cluster.createTopic({ name: 'copied', replicationFactor: 3, records: ['tea'] });
    expect([await all.hits(), await cluster.requests()]).toEqual([0, []]);
    expect((await cluster.doctor()).filter(({ rule }) => rule === 'fault')).toHaveLength(1);
    await cluster.clear();
  }, 180_000);

  test('times counts for all brokers together, also when they are asked at once', async () => {
    const fault = await cluster.fault({ api: 'Heartbeat', error, skip: 50, times: 100 });
    const hits = await Promise.all([1, 2, 3].map((id) => hitsAt(id, 100)));
    expect([hits.reduce((a, b) => a + b), await fault.hits()]).toEqual([100, 100]);
    expect(await cluster.requests({ api: 'Heartbeat' })).toHaveLength(300);
    await cluster.clear();
    await cluster.fault({ node: 2, error });
    expect([await hitsAt(1), await hitsAt(2)]).toEqual([0, 1]);
    await cluster.clear();
  }, 180_000);

  test('a resumed and a restarted node have the rules of the cluster, and the hits of a dead one stay', async () => {
    const old = await cluster.fault({ error: 'NOT_COORDINATOR' });
    await cluster.pause(1);
    await old.remove();
    const fault = await cluster.fault({ api: 'Heartbeat', error, times: 3 });
    await cluster.resume(1);
    expect(await hitsAt(1)).toBe(1);
    await cluster.kill(1);
    expect(await fault.hits()).toBe(1);
    await expect(cluster.requests()).rejects.toThrow('broker 1 is unreachable');
    expect(await cluster.requests({ node: 2 })).toEqual([]);
    await cluster.start(1);
    expect([await hitsAt(1, 5), await fault.hits()]).toEqual([2, 3]);
    await expect(cluster.requests()).rejects.toThrow('broker 1 was restarted');
    await cluster.clear();
    expect([await cluster.requests(), await cluster.faults()]).toEqual([[], []]);
  }, 180_000);
});

const OTTLA = join(import.meta.dirname, '../../../../../../bin/ottla');

test('--fault is in force for the first client, and the commands add, await, list and remove rules', async () => {
  const script = `set -e; ottla() { "${process.execPath}" "$OTTLA" "$@"; }
    ottla fault add --api Produce --disconnect --when after --times 1
    echo tea | ottla produce orders
    ottla wait --fault 2 --hits 1
    ottla requests --api Produce
    ottla fault remove 1
    ottla fault list`;
  const rule = '{"topic":"orders","api":"Produce","error":"NOT_ENOUGH_REPLICAS","times":1}';
  const args = ['exec', '--topic', 'orders', '--fault', rule, '--', 'sh', '-c', script];
  const { stdout, stderr, code } = await ottla('ottla', args, { env: { OTTLA }, timeoutMs: 170_000 });
  expect(code, stderr).toBe(0);
  expect(stdout.replaceAll(/^\S+Z (.*) v\d+/gm, '$1').split('\n')).toEqual([
    'fault 2 closes the connection of Produce requests, after processing them, 1 time',
    'fault 2 has 1 hit',
    'node=1 Produce client=ottla-produce fault=1 orders-0',
    'node=1 Produce client=ottla-produce fault=2 orders-0',
    'node=1 Produce client=ottla-produce orders-0',
    'removed fault 1 answers Produce requests for the topic "orders" with NOT_ENOUGH_REPLICAS, 1 time: 1 hit, used up',
    'fault 2 closes the connection of Produce requests, after processing them, 1 time: 1 hit, used up',
    '',
  ]);
}, 180_000);

test.each([
  [['serve', '--ephemeral', '--port', '0', '--fault', '{api:1}'], 'it must be JSON'],
  [['serve', '--ephemeral', '--port', '0', '--fault', '{"node":2}'], 'a fault names the node 2, and this is node 1'],
  [['exec', '--fault', '{"node":2}', '--', 'true'], 'there is no broker 2; the brokers are 1'],
])('%j is rejected', async (args, message) => {
  expect(await ottla('ottla', args)).toMatchObject({ code: 1, stderr: expect.stringContaining(message) });
});
