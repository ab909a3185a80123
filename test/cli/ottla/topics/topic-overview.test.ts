/** Goal: `ottla topics` gives an overview of the topics, and empties a topic without disturbing its readers. */
import { stripVTControlCharacters } from 'node:util';
import { describe, expect, test } from 'vitest';
import { retentionText } from '../../../../src/admin/inspect/overview/topics.ts';
import { tool as consumer } from '../../../../src/cli/kafka/console-consumer/command.ts';
import { tool as producer } from '../../../../src/cli/kafka/console-producer/command.ts';
import { command as topics } from '../../../../src/cli/ottla/topics/command.ts';
import { overviewTable } from '../../../../src/cli/ottla/topics/table.ts';
import { durationText } from '../../../../src/common/base/text/durations.ts';
import { sizeText } from '../../../../src/common/base/text/sizes.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';
import { ToolFixture } from '../../../support/tool-fixture.ts';

let bench: ToolFixture;
sharedSetup(async () => {
  bench = await ToolFixture.start([
    { name: 'orders', partitions: 2 },
    { name: 'state', configs: { 'cleanup.policy': 'compact' } },
  ]);
  await bench.produce('orders', 0, 3);
  await bench.produce('orders', 1, 2);
  const keyed = ['--topic', 'state', '--reader-property', 'parse.key=true'];
  await bench.run(producer, keyed, { stdin: 'k\tv\n' });
  await bench.run(consumer, ['--topic', 'orders', '--group', 'workers', '--from-beginning', '--max-messages', '4']);
  return () => bench.close();
});

test('an action of kafka-topics may have one dash, as in that tool', async () => {
  expect((await bench.run(topics, ['-list', '-exclude-internal'])).stdout).toBe('orders\nstate\n');
});

describe('the overview', () => {
  test('shows partitions, records, size, retention and consumers of every topic', async () => {
    const { stdout, stderr, code } = await bench.run(topics, []);
    expect(stderr).toBe('');
    for (const [columns, groups] of [
      [72, 'workers (lag 1)'],
      [80, 'workers (lag 1)'],
      [120, 'workers (stopped, lag 1)'],
    ] as const)
      expect((await bench.run(topics, [], { terminal: true, columns })).stdout).toContain(`7 days     ${groups}\n`);
    const onTerminal = stripVTControlCharacters((await bench.run(topics, [], { terminal: true })).stdout);
    expect(onTerminal).toMatch(/^TOPIC +PARTITIONS +REPLICAS +RECORDS .*\norders +2 +1 +5 /m);
    expect(code).toBe(0);
    expect(stdout).toMatch(/^Topic +Partitions +Records +Size +Retention +Groups$/m);
    expect(stdout).toMatch(/^orders +2 +5 +\d+ B +7 days +workers \(1 behind\)$/m);
    expect(stdout).toMatch(/^state +1 +1 +\d+ B +compacted$/m);
    expect(stdout).not.toContain('__consumer_offsets');
    expect((await bench.run(topics, ['--internal'])).stdout).toContain('__consumer_offsets');
  });

  test.each([
    [120, 'order-fulfilment (lag 12), audit, billing +1'],
    [94, 'order-fulfilment (lag 12), audit +2'],
    [88, 'order-fulfilment (lag 12) +3'],
    [80, 'order-…lment (lag 12) +3'],
  ])('at %i columns it shortens the groups, and keeps their lag and all columns', async (columns, expected) => {
    const [topic] = JSON.parse((await bench.run(topics, ['orders', '--json'])).stdout);
    const lags = { audit: 0, billing: 0, mail: 0, 'order-fulfilment': 12 };
    const readBy = Object.entries(lags).map(([group, lag]) => ({ group, lag }));
    const table = stripVTControlCharacters(await overviewTable([{ ...topic, sizeBytes: 0, readBy }], columns));
    expect(table.split('\n')[1]?.split(/ {2,}/)).toEqual(['orders', '2', '1', '5', '0 B', '7 days', expected]);
  });

  test.each([
    [{ readBy: [{ group: 'order-fulfilment', lag: 0, isLagPartial: true }] }, 'orde…ent (lag 0 or more)'],
    [{ readBy: [], unavailable: { groups: 'timeout' } }, 'unknown'],
  ])('a narrow groups column does not hide what is unknown: %j', async (fields, expected) => {
    const [topic] = JSON.parse((await bench.run(topics, ['orders', '--json'])).stdout);
    const lagging = { ...topic, readBy: [{ group: 'audit', lag: 1 }] };
    expect(await overviewTable([{ ...topic, ...fields }, lagging], 72)).toContain(`  ${expected}\n`);
  });

  test('shows one topic, and reports a missing one', async () => {
    const { stdout } = await bench.run(topics, ['orders', '--output', 'json']);
    expect(JSON.parse(stdout)).toMatchObject([
      { topic: 'orders', replicationFactor: 1, records: 5, readBy: [{ group: 'workers', lag: 1 }] },
    ]);
    const missing = await bench.run(topics, ['ordres']);
    expect(missing).toEqual({
      stdout: '',
      stderr: 'ottla topics: there is no topic ordres. Did you mean orders?\n',
      code: 1,
    });
  });

  test('passes all other arguments to kafka-topics and prints its output', async () => {
    expect((await bench.run(topics, ['--list', '--exclude-internal'])).stdout).toBe('orders\nstate\n');
  });
});

test('empty deletes the existing records; offsets continue', async () => {
  const emptied = await bench.run(topics, ['empty', 'orders']);
  expect(emptied).toEqual({ stdout: 'orders: 5 records deleted\n', stderr: '', code: 0 });
  expect((await bench.run(topics, ['empty', 'orders'])).stdout).toBe('orders: 0 records deleted\n');
  await bench.produce('orders', 0, 1);
  const { stdout } = await bench.run(topics, ['orders', '--output', 'json']);
  expect(JSON.parse(stdout)).toMatchObject([{ records: 1 }]);
  expect((await bench.run(topics, ['empty', 'state'])).stderr).toMatch(
    /^ottla topics: topic state was not emptied. It is compacted/,
  );
  const missing = await bench.run(topics, ['empty', 'nope']);
  expect(missing).toEqual({ stdout: '', stderr: 'ottla topics: there is no topic nope\n', code: 1 });
});

test('sizes, durations and retention are written for people', () => {
  expect([0, 999, 1234, 12_345_678, 5e12].map((size) => sizeText(size, 'down'))).toEqual([
    '0 B',
    '999 B',
    '1.2 KB',
    '12 MB',
    '5 TB',
  ]);
  expect([1, 1000, 5_400_000, 604_800_000].map((ms) => durationText(ms, 'exact'))).toEqual([
    '1 ms',
    '1 second',
    '90 minutes',
    '7 days',
  ]);
  const kept = (cleanupPolicy: string, retentionMs: number, retentionBytes: number) =>
    retentionText({
      ...{ topic: '', partitions: 1, replicationFactor: 1, records: 0, sizeBytes: 0, readBy: [] },
      cleanupPolicy,
      retentionMs,
      retentionBytes,
    });
  expect(kept('delete', -1, -1)).toBe('forever');
  expect(kept('delete', 86_400_000, 1e9)).toBe('1 day or 1 GB per partition');
  expect(kept('compact,delete', 86_400_000, -1)).toBe('compacted, 1 day');
});
