/** Goal: the times of fetches stay comparable with those of commits. */
import { expect, test, vi } from 'vitest';
import { systemClock } from '../../../../src/common/base/clock.ts';
import { BROKER_HANDLE } from '../../../../src/services/test-api/remote.ts';
import { produceBatch, readAll } from '../../../support/raw-client.ts';
import { brokers } from '../harness.ts';

const { withTopic } = brokers();

test('a fetch keeps its time when the machine has slept since', async () => {
  const { broker, connection } = await withTopic();
  await produceBatch(connection, 't', 0, ['a']);
  const fetchMs = Date.now();
  const wallClock = vi.spyOn(systemClock, 'nowMs').mockReturnValue(fetchMs);
  await readAll(connection, 't', 0);
  wallClock.mockReturnValue(fetchMs + 3_600_000);
  const { operations } = Reflect.get(broker, BROKER_HANDLE);
  const { fetchHistories } = await operations.diagnostics({ groupIds: [], topics: ['t'], endOffsetTopics: [] });
  expect(fetchHistories).toMatchObject([{ firstMs: fetchMs, lastMs: fetchMs }]);
});

test('a wait for records ends at the wall-clock time of their response', async () => {
  const { broker, connection } = await withTopic();
  const fetchMs = Date.now();
  const wallClock = vi.spyOn(systemClock, 'nowMs').mockReturnValue(fetchMs);
  await readAll(connection, 't', 0);
  await produceBatch(connection, 't', 0, ['a']);
  wallClock.mockReturnValue(fetchMs + 5000);
  await readAll(connection, 't', 0);
  const { operations } = Reflect.get(broker, BROKER_HANDLE);
  const { fetchHistories } = await operations.diagnostics({ groupIds: [], topics: ['t'], endOffsetTopics: [] });
  expect(fetchHistories).toMatchObject([{ awaitedOffset: 0, awaitedUntilMs: fetchMs + 5000 }]);
});
