/** A program for the library of 0.5.0. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { type GroupWaitResult, type SkippedRecords, startBroker } from 'ottla';

const broker = await startBroker({
  page: false,
  seed: {
    topics: [{ name: 'orders', records: ['tea', 'milk'] }],
    groups: [{ id: 'audit', offsets: { orders: 'latest' } }],
  },
});

// A wait reports the records that the group has skipped.
const result: GroupWaitResult | undefined = await broker.waitForGroup('audit', { lag: 0, timeoutMs: 60_000 });
const skipped: SkippedRecords = { topic: 'orders', partition: 0, offset: 0, count: 2, cause: 'seed' };
assert.deepEqual(result?.skipped, [skipped]);

// Configs have units.
await broker.createTopic({ name: 'short', configs: { 'retention.ms': '1h30m', 'retention.bytes': '1MiB' } });

// A failed change has an outcome.
await assert.rejects(broker.createTopic({ name: 'bad', configs: { 'cleanup.policy': 'never' } }), {
  outcome: 'refused',
});
await broker.close();

// Each vitest project gets its own options.
execFileSync(process.execPath, ['node_modules/vitest/vitest.mjs', 'run', '--config', 'library-config.ts'], {
  stdio: ['ignore', 2, 2],
});
console.log('done');
