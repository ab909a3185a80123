/** A program for the library of 0.4.0. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { Kafka, logLevel } from 'kafkajs';
import {
  type ContainerAddresses,
  type CoordinatorMove,
  type ReadOptions,
  type RememberOptions,
  type RequestChoice,
  type Restored,
  type RestoreOptions,
  type SeedResult,
  type StoredRecord,
  startBroker,
  startCluster,
} from 'ottla';

const patience = { timeoutMs: 60_000 };
const valuesOf = (records: readonly StoredRecord[]) => records.map(({ value }) => value);

/** Gives the transactional id `pay` a coordinator. */
async function initTransactions(bootstrapServers: string): Promise<void> {
  const kafka = new Kafka({
    brokers: bootstrapServers.split(','),
    logLevel: logLevel.NOTHING,
    connectionTimeout: 60_000,
    retry: { initialRetryTime: 20, retries: 12 },
  });
  const producer = kafka.producer({ transactionalId: 'pay' });
  await producer.connect();
  await (await producer.transaction()).abort();
  await producer.disconnect();
}

// Topics as texts, and the address for containers.
const broker = await startBroker({ topics: ['orders:3'], schemaRegistry: true, containers: true });
await broker.createTopic('invoices:2');
await broker.produce('orders', [{ value: 'tea', partition: 2 }]);
await broker.produce('invoices', [{ value: 'paid', partition: 1 }]);
const { bootstrapServers, registryUrl, extraHosts, bridges }: ContainerAddresses = broker.containers;
assert.match(bootstrapServers, /^host\.docker\.internal:\d+$/);
assert.equal(registryUrl, `http://${bootstrapServers}`);
assert.ok(Array.isArray(extraHosts) && bridges.every(({ name, address }) => name !== '' && address !== ''));

// Seeds and reads.
writeFileSync('prices.json', '[\n  { "value": "1" }, // tea\n  { "value": "2", "remark": "coffee" },\n]\n');
const { records, warnings }: SeedResult = await broker.seed({
  topics: [{ name: 'prices', recordsFile: 'prices.json' }],
});
assert.equal(records, 2);
assert.match(warnings?.join() ?? '', /remark/);
const first: ReadOptions = { limit: 1 };
assert.deepEqual(valuesOf(await broker.records('prices', first)), ['1']);
assert.deepEqual(valuesOf(await broker.waitForRecords('prices', 2, { ...first, ...patience })), ['1']);
const streamed: StoredRecord[] = [];
for await (const record of broker.eachRecord('prices')) streamed.push(record);
assert.deepEqual(valuesOf(streamed), ['1', '2']);

// States.
const topics = async () => (await broker.topics()).toSorted();
const base: string = await broker.remember();
await broker.createTopic('of-class');
const since = await broker.remember();
await broker.createTopic('of-session');
const withoutClass: RememberOptions = { base, since, until: await broker.remember() };
const gently: RestoreOptions = { keepMembers: true, keepRecords: true, ...patience };
const { notes }: Restored = await broker.restore(await broker.remember(withoutClass), gently);
assert.deepEqual(notes, []);
assert.deepEqual(await topics(), ['invoices', 'of-session', 'orders', 'prices']);
assert.deepEqual(valuesOf(await broker.records('orders')), ['tea']);
await broker.restore(base, patience);
assert.deepEqual(await topics(), ['invoices', 'orders', 'prices']);
assert.deepEqual(await broker.records('orders'), []);
assert.deepEqual(valuesOf(await broker.records('prices')), ['1', '2']);

// Faults. The code 14 is COORDINATOR_LOAD_IN_PROGRESS.
const choice: RequestChoice = { api: 'InitProducerId', transactionalId: 'pay' };
const loading = await broker.fault({ ...choice, error: 14, times: 1 });
await initTransactions(broker.bootstrapServers);
const [hit] = await broker.requests(choice);
assert.deepEqual([hit.transactionalId, hit.faults], ['pay', [loading.id]]);
await broker.close();

// Coordinators.
{
  await using cluster = await startCluster({
    brokers: 2,
    controllers: 0,
    config: {
      'broker.session.timeout.ms': '60000',
      'offsets.topic.num.partitions': '1',
      'transaction.state.log.num.partitions': '1',
    },
    seed: { topics: ['orders'], groups: [{ id: 'audit', offsets: { orders: 'latest' } }] },
  });
  const moved: CoordinatorMove = await cluster.moveCoordinator('audit');
  assert.deepEqual([moved.coordinator, moved.previousCoordinator].toSorted(), [1, 2]);
  await initTransactions(cluster.bootstrapServers);
  assert.equal((await cluster.moveTransactionCoordinator('pay', 2)).coordinator, 2);
}

// The setup for vitest restores the state after each test.
execFileSync(process.execPath, ['node_modules/vitest/vitest.mjs', 'run', '--config', 'library-config.ts'], {
  stdio: ['ignore', 2, 2],
});
console.log('done');
