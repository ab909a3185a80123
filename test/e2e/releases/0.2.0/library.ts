/** A program for the library of 0.2.0. Its argument is a free port. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createRequire } from 'node:module';
import { Kafka, logLevel } from 'kafkajs';
import {
  type AclRule,
  type ClearOptions,
  type ClientOptions,
  type Content,
  type FaultOptions,
  type GroupExpectation,
  type RecordToWrite,
  type SecurityOptions,
  type StoredRecord,
  type SuiteHelpers,
  startBroker,
  startCluster,
  type WaitOptions,
} from 'ottla';
import { type JestSettings, ottla, type RunOptions } from 'ottla/jest';

const port = Number(process.argv[2]);
const patience: WaitOptions = { timeoutMs: 60_000 };

async function writeAndRead(helpers: SuiteHelpers): Promise<void> {
  const value: Content = { apples: 2 };
  const record: RecordToWrite = { key: 'k', value, headers: { h: 'x' }, partition: 0, timestamp: Date.now() + 1000 };
  await helpers.produce('orders', [record]);
  const [first, second]: StoredRecord[] = await helpers.waitForRecords('orders', 2, patience);
  assert.deepEqual([first.value, second.json(), second.headers, second.offset], ['first', value, { h: 'x' }, 1]);
  assert.equal(second.keyBytes?.toString('hex'), '6b');
}

// Users, TLS and ACLs.
const topics = [{ name: 'orders', configs: { 'retention.ms': 3_600_000 }, records: ['first'] }];
const rule: AclRule = { principal: 'User:shop', operation: ['Write'], topic: 'ord', prefixed: true };
const security: SecurityOptions = { users: { admin: 'secret', shop: 'secret2' }, tls: true, acls: [rule] };
{
  await using broker = await startBroker({ ...security, topics: [...topics, 'closed'], keepAlive: true });
  await writeAndRead(broker);
  const client: ClientOptions = broker.clientOptions('shop');
  assert.deepEqual([client.properties['security.protocol'], client.librdkafka['sasl.username']], ['SASL_SSL', 'shop']);
  const producer = new Kafka({ ...client.kafkajs, logLevel: logLevel.NOTHING, connectionTimeout: 60_000 }).producer();
  await producer.connect();
  await producer.send({ topic: 'orders', messages: [{ value: 'third' }] });
  await assert.rejects(producer.send({ topic: 'closed', messages: [{ value: 'no' }] }), /Not authorized/);
  await producer.disconnect();
  assert.match((await broker.refusals()).join(), /closed/);
}

// Schemas, faults and groups.
const broker = await startBroker({ topics, schemaRegistry: true, page: true });
const schema = { type: 'record', name: 'Order', fields: [{ name: 'n', type: 'int' }] };
await fetch(`${broker.url}/subjects/orders-value/versions`, {
  method: 'POST',
  headers: { 'content-type': 'application/json' },
  body: JSON.stringify({ schema: JSON.stringify(schema) }),
});
await broker.produce('orders', [{ value: { n: 1 }, schema: true }]);
assert.deepEqual((await broker.records('orders'))[1].json(), { n: 1 });
const kafka = new Kafka({ brokers: [broker.bootstrapServers], logLevel: logLevel.NOTHING });
const admin = kafka.admin();
await admin.connect();
const once: FaultOptions = { times: 1 };
broker.fail('CreateTopics', 'POLICY_VIOLATION', once);
await assert.rejects(admin.createTopics({ topics: [{ topic: 'more' }] }));
await admin.disconnect();
const consumer = kafka.consumer({ groupId: 'billing' });
await consumer.connect();
await consumer.subscribe({ topic: 'orders', fromBeginning: true });
await consumer.run({ eachMessage: async () => {} });
const caughtUp: GroupExpectation = { members: 1, lag: 0 };
await broker.waitForGroup('billing', { ...caughtUp, ...patience });
await consumer.disconnect();
const everything: ClearOptions = { schemas: true };
await broker.clear(everything);
assert.deepEqual(await broker.records('orders'), []);
await broker.close();

// These brokers are never closed, and the process must still end.
await startBroker();
await writeAndRead(await startBroker({ port, topics }));

{
  await using cluster = await startCluster({ brokers: 1, topics });
  await writeAndRead(cluster);
  assert.equal((await fetch(`${cluster.url}/subjects`)).status, 200);
}

// CommonJS, and the setups for test runners.
const require = createRequire(import.meta.url);
assert.equal(typeof require('ottla').startBroker, 'function');
const perRun: RunOptions = { per: 'run', topics };
const settings: JestSettings = ottla(perRun, { setupFiles: ['own.js'] });
assert.equal(settings.setupFiles.at(-1), 'own.js');
for (const path of [settings.globalSetup, settings.globalTeardown, settings.setupFiles[0]]) require.resolve(path);
execFileSync(process.execPath, ['node_modules/vitest/vitest.mjs', 'run', '--config', 'library-config.ts'], {
  stdio: ['ignore', 2, 2],
});
console.log('done');
