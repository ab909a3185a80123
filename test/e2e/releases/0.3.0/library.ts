/** A program for the library of 0.3.0. */
import assert from 'node:assert/strict';
import { Kafka, logLevel } from 'kafkajs';
import {
  type Cleanup,
  type ExpiredTransaction,
  type Fault,
  type FaultRule,
  type FaultState,
  type Finding,
  type ForceCalls,
  type GroupMember,
  KafkaError,
  type LeaderMove,
  type MemberChoice,
  type PassedTime,
  type Rebalance,
  type RecordedRequest,
  type RequestFilter,
  type Seed,
  type SeedGroup,
  type SeedRecord,
  type SeedResult,
  type SeedSchema,
  type SeedTopic,
  startBroker,
  startCluster,
} from 'ottla';

const patience = { timeoutMs: 60_000 };

// Seeds.
const schema: SeedSchema = {
  subject: 'items-value',
  schema: { type: 'record', name: 'Item', fields: [{ name: 'n', type: 'int' }] },
};
const record: SeedRecord = { key: 'anna', value: { n: 1 }, timestamp: '-2h' };
const items: SeedTopic = { name: 'items', schema: true, records: [record] };
const audit: SeedGroup = { id: 'audit', offsets: { items: 'latest' } };
const seed: Seed = { schemas: [schema], topics: [items, 'orders'], groups: [audit] };
const broker = await startBroker({ seed, schemaRegistry: true, likeKafka: true, allowControl: true });
await broker.waitForGroup('audit', { lag: 0, ...patience });
const seeded: SeedResult = await broker.seed({ topics: [{ name: 'more', records: ['first'] }] });
assert.deepEqual([seeded.topics, seeded.records], [1, 1]);
await broker.createTopic({ name: 'prices', configs: { 'cleanup.policy': 'compact' } });
await broker.deleteTopic('more');
assert.deepEqual((await broker.topics()).toSorted(), ['items', 'orders', 'prices']);

// Faults.
const kafka = new Kafka({
  clientId: 'worker',
  brokers: [broker.bootstrapServers],
  logLevel: logLevel.NOTHING,
  connectionTimeout: 60_000,
  retry: { initialRetryTime: 20, retries: 12 },
});
const rule: FaultRule = { api: 'Produce', topic: 'orders', disconnect: true, when: 'after', times: 1 };
const lost: Fault = await broker.fault(rule);
const producer = kafka.producer();
await producer.connect();
await producer.send({ topic: 'orders', messages: [{ value: 'tea' }] });
await producer.disconnect();
await lost.waitForHits(1, patience);
assert.equal((await broker.records('orders')).length, 2);
const [state]: readonly FaultState[] = await broker.faults();
assert.deepEqual([state.id, state.isActive, await lost.hits()], [lost.id, false, 1]);
const filter: RequestFilter = { api: 'Produce', clientId: 'worker' };
const [hit]: readonly RecordedRequest[] = await broker.requests(filter);
assert.deepEqual([hit.topics, hit.faults], [['orders'], [lost.id]]);
await lost.remove();

// Forced actions.
const force: ForceCalls = broker;
const consumer = kafka.consumer({ groupId: 'billing', heartbeatInterval: 100 });
await consumer.subscribe({ topic: 'orders' });
await consumer.run({ eachMessage: async () => {} });
await broker.waitForGroup('billing', patience);
const { members }: Rebalance = await force.rebalance('billing');
await broker.waitForGroup('billing', patience);
const choice: MemberChoice = { clientId: 'worker' };
const expired: GroupMember = await force.expireMember('billing', choice);
assert.equal(expired.memberId, members[0].memberId);
await consumer.disconnect();
await assert.rejects(
  force.expireLocks('none'),
  (error) => error instanceof KafkaError && error.errorName === 'GROUP_ID_NOT_FOUND',
);
const payer = kafka.producer({ transactionalId: 'pay', transactionTimeout: 600_000 });
await payer.connect();
await (await payer.transaction()).send({ topic: 'orders', messages: [{ value: 'open' }] });
const aborted: ExpiredTransaction = await force.expireTransaction('pay');
assert.deepEqual(aborted.partitions, [{ topic: 'orders', partition: 0 }]);
await payer.disconnect();
await broker.produce('prices', [
  { key: 'tea', value: '1' },
  { key: 'tea', value: '2' },
]);
const compacted: Cleanup = await force.compact('prices');
assert.equal(compacted.removedRecords, 1);
const week: PassedTime = { after: '8d' };
await force.applyRetention('items', week);
assert.deepEqual(await broker.records('items'), []);
await broker.clear({ reseed: true });
assert.deepEqual((await broker.records('items'))[0].json(), { n: 1 });
const findings: readonly Finding[] = await broker.doctor();
assert.ok(findings.every(({ sentence }) => sentence !== ''));

// The same calls on another Kafka.
process.env.OTTLA_USE = broker.bootstrapServers;
{
  await using guest = await startBroker({ topics: [{ name: 'own', records: ['first'] }] });
  assert.equal((await guest.records('own')).length, 1);
  await assert.rejects(guest.createTopic('orders'), { errorName: 'TOPIC_ALREADY_EXISTS' });
}
delete process.env.OTTLA_USE;
await broker.close();

{
  await using cluster = await startCluster({ brokers: 2, seed: { topics: ['orders'] }, likeKafka: true });
  const move: LeaderMove = await cluster.moveLeader('orders', 0);
  assert.deepEqual(move.replicas, [move.leader, move.previousLeader]);
}
console.log('done');
