/** Goal: in a cluster with logins and without leniencies, a forced action finds its broker, and has its effect on all of them. */
import { join } from 'node:path';
import { type Kafka, Partitioners } from 'kafkajs';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { type RunningCluster, startCluster } from '../../../../../../src/index.ts';
import { ottla } from '../../../../../support/built-ottla.ts';
import { createKafka } from '../../../../../support/kafkajs.ts';
import { repository, serve } from '../../../../../support/processes.ts';
import { LONG_TIMEOUT, until } from '../../../../../support/wait.ts';

let cluster: RunningCluster;
let kafka: Kafka;

beforeAll(async () => {
  cluster = await startCluster({
    likeKafka: true,
    users: { admin: 'secret' },
    acls: true,
    config: {
      'group.initial.rebalance.delay.ms': 0,
      'offsets.topic.num.partitions': 3,
      'transaction.state.log.num.partitions': 3,
    },
    topics: [{ name: 'both', partitions: 3, configs: { 'cleanup.policy': 'compact,delete' } }, 'pay'],
  });
  kafka = createKafka(cluster.clientOptions().kafkajs, { retry: { retries: 20 } });
});
afterAll(() => cluster?.close());

/** Gives the call to a broker, which must reach the others by itself. */
async function post(path: string, fields: object = {}): Promise<unknown> {
  const headers = { authorization: `Basic ${btoa('admin:secret')}` };
  const response = await fetch(`${cluster.url}/ottla/v1${path}`, {
    method: 'POST',
    headers,
    body: JSON.stringify(fields),
  });
  return response.json();
}

/** The values of the topic `both`, as each node serves them when it leads all partitions. */
async function valuesAtEachNode(): Promise<string[]> {
  const found: string[] = [];
  for (const node of [1, 2, 3]) {
    for (const partition of [0, 1, 2]) await cluster.moveLeader('both', partition, node);
    found.push(
      (await cluster.records('both'))
        .map(({ value }) => value)
        .sort()
        .join(''),
    );
  }
  return found;
}

test('compaction and retention reach every replica, also right after a write', async () => {
  const write = (value: string, key: string, timestamp: number) =>
    cluster.produce(
      'both',
      [0, 1, 2].map((partition) => ({ partition, key, value, timestamp })),
    );
  const [earlier, now] = [Date.now() - 3 * 86_400_000, Date.now()];
  await write('a', 'x', earlier);
  await write('b', 'y', earlier);
  await write('c', 'x', now);
  expect(await post('/topics/both/compact')).toMatchObject({ removedRecords: 3 });
  expect(await valuesAtEachNode()).toEqual(['bbbccc', 'bbbccc', 'bbbccc']);
  expect(await cluster.applyRetention('both', { after: '5d' })).toEqual({
    removedRecords: 3,
    partitions: [0, 1, 2].map((partition) => ({ partition, removedRecords: 1, logStartOffset: 2 })),
  });
  expect(await valuesAtEachNode()).toEqual(['ccc', 'ccc', 'ccc']);
});

test('a consumer joins again after a rebalance, and as a new member after its expiry', async () => {
  const consumer = kafka.consumer({
    groupId: 'billing',
    heartbeatInterval: 100,
    sessionTimeout: 120_000,
  });
  onTestFinished(() => consumer.disconnect());
  const joins: string[] = [];
  consumer.on(consumer.events.GROUP_JOIN, ({ payload }) => joins.push(payload.memberId));
  await consumer.subscribe({ topic: 'pay' });
  await consumer.run({ eachMessage: async () => {} });
  await cluster.waitForGroup('billing', LONG_TIMEOUT);
  const [memberId] = await until('the consumer has joined', () => joins.length > 0 && joins.splice(0));
  expect(await post('/groups/billing/rebalance')).toMatchObject({ members: [{ memberId }] });
  expect(await until('it has joined again', () => joins.shift())).toBe(memberId);
  expect(await cluster.expireMember('billing', { clientId: 'kafkajs' })).toMatchObject({ memberId });
  expect(await until('it has joined anew', () => joins.shift())).not.toBe(memberId);
  const { coordinator, previousCoordinator } = await cluster.moveCoordinator('billing');
  expect(coordinator).not.toBe(previousCoordinator);
  await until('it sends heartbeats to the new coordinator', async () => {
    return (await cluster.requests({ api: 'Heartbeat', group: 'billing', node: coordinator })).length > 0;
  });
  await expect(cluster.moveCoordinator('biling')).rejects.toMatchObject({ errorName: 'GROUP_ID_NOT_FOUND' });
});

test('an expired transaction hides no later record, and cannot commit', async () => {
  const producer = kafka.producer({
    transactionalId: 'pay',
    transactionTimeout: 600_000,
    createPartitioner: Partitioners.DefaultPartitioner,
  });
  onTestFinished(() => producer.disconnect());
  await producer.connect();
  const transaction = await producer.transaction();
  await transaction.send({ topic: 'pay', messages: [{ value: 'lost' }] });
  await cluster.produce('pay', ['behind']);
  const { coordinator, previousCoordinator } = await cluster.moveTransactionCoordinator('pay');
  expect(coordinator).not.toBe(previousCoordinator);
  await expect(cluster.moveTransactionCoordinator('play')).rejects.toThrow('there is no transactional id play');
  expect(await post('/transactions/pay/expire')).toEqual({ partitions: [{ topic: 'pay', partition: 0 }] });
  expect(await cluster.records('pay')).toMatchObject([{ value: 'behind' }]);
  await expect(transaction.commit()).rejects.toThrow(/epoch/);
});

test('moves visit all replicas, and leave out one that is down', async () => {
  const leaders: number[] = [];
  for (const _ of [1, 2, 3]) {
    const { leader, replicas } = await cluster.moveLeader('pay', 0);
    expect(replicas[0], 'the leader is the preferred one').toBe(leader);
    leaders.push(leader);
  }
  expect(leaders.sort()).toEqual([1, 2, 3]);
  await cluster.moveLeader('pay', 0, 1);
  await cluster.stop(3);
  await expect(cluster.moveLeader('pay', 0, 3)).rejects.toMatchObject({ errorName: 'ELIGIBLE_LEADERS_NOT_AVAILABLE' });
  expect(await post('/topics/pay/partitions/0/move-leader')).toMatchObject({ leader: 2, previousLeader: 1 });
  await cluster.produce('pay', ['last']);
  await cluster.applyRetention('pay', { after: '8d' });
  expect(await cluster.records('pay')).toEqual([]);
});

test('a plain test cluster, `ottla exec` and `ottla serve --ephemeral` have the short heartbeat', async () => {
  await cluster.close();
  const describing = ['--describe', '--broker', '1', '--all', '--bootstrap-server'];
  const configsAt = async (address: string) => (await ottla('kafka-configs', [...describing, address])).stdout;
  await using plain = await startCluster({ brokers: 1 });
  const served = await serve();
  onTestFinished(async () => void (await served.stop()));
  const script = `require('node:child_process').execFileSync(process.execPath, [...process.argv.slice(1), process.env.KAFKA_BOOTSTRAP_SERVERS], { stdio: 'inherit' })`;
  const inside = [process.execPath, '-e', script, join(repository, 'bin/ottla'), 'kafka-configs', ...describing];
  const { stdout } = await ottla('ottla', ['exec', '--', ...inside]);
  for (const text of [await configsAt(plain.bootstrapServers), await configsAt(served.bootstrap), stdout])
    expect(text.match(/^ +group\.\w+\.heartbeat\.interval\.ms=100 /gm)).toHaveLength(3);
});
