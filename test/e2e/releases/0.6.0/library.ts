/** A program for the library of 0.6.0. */
import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { startBroker } from 'ottla';

// A comma does not split the data directory.
const dataDir = resolve('Doe, Jo');
const first = await startBroker({ dataDir, ephemeral: false, topics: [{ name: 'orders', records: ['tea'] }] });
assert.equal(first.dataDir, dataDir);
await first.close();

const second = await startBroker({ dataDir, ephemeral: false });
assert.equal((await second.records('orders'))[0]?.value, 'tea');
await second.close();
console.log('done');
