/** Goal: a start finishes a broken-off reseed or restore only when that undoes nothing that came after the break. */
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { setOffsets } from '../../../../src/admin/operations/reset-group.ts';
import { type Broker, KafkaError, startBroker } from '../../../../src/index.ts';
import { SeedUndoLog } from '../../../../src/services/test-api/seeds/apply/undo-log.ts';
import { committed, directoryWith, valuesOf, withAdmin } from './harness.ts';

const config = { 'offsets.topic.num.partitions': 1 };
const seed = { topics: [{ name: 'orders', records: ['a', 'b'] }] };
const WORKS = {
  reseed: (broker: Broker) => broker.clear({ reseed: true }),
  restore: async (broker: Broker) => broker.restore(await broker.remember()),
};

/** Breaks the work off after its clearing, runs `later`, and starts again. */
async function restarted(
  kind: keyof typeof WORKS,
  { atBreak, later }: Partial<Record<'atBreak' | 'later', (broker: Broker) => unknown>>,
) {
  const dataDir = join(directoryWith(), 'data');
  const first = await startBroker({ config, dataDir, seed });
  onTestFinished(() => first.close());
  onTestFinished(() => void vi.restoreAllMocks());
  vi.spyOn(SeedUndoLog.prototype, 'saveOffsets').mockImplementationOnce(async () => {
    void atBreak?.(first);
    throw new KafkaError('KAFKA_STORAGE_ERROR', 'the disk is full');
  });
  await expect(WORKS[kind](first)).rejects.toThrow();
  await later?.(first);
  await first.close();
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  const broker = await startBroker({ config, dataDir });
  onTestFinished(() => broker.close());
  return { broker, said: warn.mock.calls.join() };
}

test.each(['reseed', 'restore'] as const)('a group that came after a failed %s stays', async (kind) => {
  const offsets = [{ topic: 'orders', partition: 0, offset: 2 }];
  const later = (first: Broker) => withAdmin(first, (client) => setOffsets({ client }, 'mine', 'classic', offsets));
  const { broker, said } = await restarted(kind, { later });
  expect(await committed(broker, 'mine')).toEqual({ 'orders-0': 2 });
  expect(said).toContain('seeded data may be missing');
});

test('a later record with an old timestamp stays', async () => {
  const later = (first: Broker) => first.produce('orders', [{ value: 'imported', timestamp: Date.now() - 3_600_000 }]);
  const { broker } = await restarted('reseed', { later });
  expect(await valuesOf(broker, 'orders')).toEqual(['imported']);
});

test.each([
  ['a failure after which nothing has changed', {}],
  ['a stop', { atBreak: (first: Broker) => first.close() }],
])('the start finishes a reseed after %s', async (_, steps) => {
  const { broker, said } = await restarted('reseed', steps);
  expect(await valuesOf(broker, 'orders')).toEqual(['a', 'b']);
  expect(said).toContain('is finished now');
});
