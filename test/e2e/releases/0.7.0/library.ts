/** A program for the library of 0.7.0. */
import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { startCluster } from 'ottla';

// A cluster keeps its configs for a start without them.
const dataDir = resolve('cluster');
const first = await startCluster({
  brokers: 1,
  dataDir,
  config: { 'num.partitions': 2 },
  topics: [{ name: 'orders', records: ['tea'] }],
});
await first.close();

const second = await startCluster({ dataDir });
assert.equal((await second.records('orders'))[0]?.value, 'tea');
await second.produce('payments', [{ value: 'paid', partition: 1 }]);
assert.equal((await second.records('payments'))[0]?.partition, 1);
await second.close();
console.log('done');
