/** A program for the library of 0.8.0. */
import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { startBroker, startCluster } from 'ottla';

// A topic may have a config that Kafka 4 has removed, unless the broker is like Kafka.
const legacy = { name: 'legacy', configs: { 'message.timestamp.difference.max.ms': '60000' } };
const broker = await startBroker({ topics: [legacy] });
await broker.produce('legacy', [{ value: 'tea' }]);
await assert.rejects(broker.produce('legacy', [{ value: 'stale', timestamp: 1000 }]), /timestamp/i);
await broker.close();

const strict = await startBroker({ likeKafka: true });
await assert.rejects(strict.createTopic(legacy), { outcome: 'refused' });
await strict.close();

// A cluster's options beat the variables of the shell.
process.env['KAFKA_NUM_PARTITIONS'] = '1';
const cluster = await startCluster({ brokers: 1, dataDir: resolve('cluster'), config: { 'num.partitions': 2 } });
await cluster.produce('payments', [{ value: 'paid', partition: 1 }]);
assert.equal((await cluster.records('payments'))[0]?.partition, 1);
await cluster.close();
console.log('done');
