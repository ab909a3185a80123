/** Goal: `restore` waits for an application that works on a record, and not for a consumer that will never finish. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import type { PollOptions } from '../../../../src/common/base/async/deadline.ts';
import { awaitIdle, type ClientActivity } from '../../../../src/services/test-api/snapshots/client-activity.ts';
import type { SnapshotContext } from '../../../../src/services/test-api/snapshots/context.ts';
import { ManualClock } from '../../../support/clock.ts';
import { createTempDir, removeTempDir } from '../../../support/processes.ts';
import { LONG_TIMEOUT, NEVER_MS, until } from '../../../support/wait.ts';
import { valuesOf } from '../seeds/harness.ts';
import { brokerWith, consumerOf, kafkaOf, producerOf } from './harness.ts';

const BUSY = [expect.stringContaining('was still busy')];
/** Longer than the second after which a group that holds no record counts as stuck. */
const SLOW_MS = 1500;

test('the result of a slow handler does not reach the next test', async () => {
  const broker = await brokerWith({ topics: ['photos', 'thumbnails'] });
  const producer = await producerOf(kafkaOf(broker));
  let doneCount = 0;
  await consumerOf(kafkaOf(broker), 'resizer', 'photos', async () => {
    await sleep(SLOW_MS);
    await producer.send({ topic: 'thumbnails', messages: [{ value: 'small' }] });
    doneCount++;
  });
  await broker.waitForGroup('resizer', LONG_TIMEOUT);
  const state = await broker.remember();
  await broker.produce('photos', ['large']);
  expect(await broker.restore(state, LONG_TIMEOUT)).toEqual({ notes: [] });
  expect([doneCount, await valuesOf(broker, 'thumbnails')]).toEqual([1, []]);
});

test('a paused consumer, and one that a test has left, do not use up the timeout', async () => {
  const broker = await brokerWith({ topics: ['orders', 'parcels'] });
  const paused = await consumerOf(kafkaOf(broker, 'paused'), 'paused', 'orders');
  paused.pause([{ topic: 'orders' }]);
  const heartbeatCount = async () => (await broker.requests({ api: 'Heartbeat', clientId: 'paused' })).length;
  const before = await heartbeatCount();
  await until('its last fetch has ended', async () => (await heartbeatCount()) > before + 1);
  const withoutCommits = async (groupId: string, topic: string): Promise<void> => {
    const consumer = kafkaOf(broker, groupId).consumer({ groupId, maxWaitTimeInMs: 50 });
    onTestFinished(() => consumer.disconnect());
    await consumer.subscribe({ topic, fromBeginning: true });
    await consumer.run({ autoCommit: false, eachMessage: async () => {} });
  };
  const state = await broker.remember();
  await withoutCommits('left', 'parcels');
  for (const topic of ['orders', 'parcels']) await broker.produce(topic, ['a']);
  expect((await broker.restore(state, { keepMembers: true, timeoutMs: NEVER_MS })).notes).toEqual([...BUSY, ...BUSY]);
});

test('a long-lived group for which a return has waited in vain is not waited for again, and a commit by a timer is named', async () => {
  const clock = new ManualClock();
  const directory = createTempDir();
  onTestFinished(() => removeTempDir(directory));
  const polling = (timeoutMs: number, pauseMs: PollOptions['pauseMs']): PollOptions => ({
    ...{ clock, timeoutMs, pauseMs },
    sleep: async (delayMs) => void clock.advance(delayMs),
  });
  const notes: string[] = [];
  const visit = {
    warnings: notes,
    session: { clock, target: { directory: () => directory } },
    client: async () => ({ pollOptions: polling }),
  };
  const secondsFor = async (
    members: string,
    commits: string,
    timeoutMs: number | undefined,
    commitMs = NEVER_MS,
  ): Promise<number> => {
    const startMs = clock.monotonicMs();
    const work: ClientActivity = {
      ...{
        lags: new Map([['cache', 1]]),
        isRebalancing: false,
        hasTransactions: false,
        isSettling: false,
        progress: '',
      },
      findProcessingGroups: async () => [{ groupId: 'cache', members, commits }],
    };
    const done: ClientActivity = { ...work, lags: new Map(), progress: 'committed' };
    const read = async (): Promise<ClientActivity> => (clock.monotonicMs() - startMs < commitMs ? work : done);
    await awaitIdle(visit as unknown as SnapshotContext, read, timeoutMs);
    return Math.floor((clock.monotonicMs() - startMs) / 1000);
  };
  // Without a timeout, a return ends before jest ends its hook.
  expect(await secondsFor('a', 'none', undefined)).toBe(3);
  expect(await secondsFor('a', 'none', undefined)).toBe(1);
  expect(await secondsFor('a', 'none', 10_000)).toBe(10);
  expect(await secondsFor('a', 'none', 10_000)).toBe(1);
  // A group that has committed since gets one more chance.
  expect(await secondsFor('b', 'first', 10_000)).toBe(10);
  expect(await secondsFor('b', 'second', 10_000)).toBe(10);
  expect(await secondsFor('b', 'third', 10_000)).toBe(1);
  expect(notes).toEqual([]);
  expect(await secondsFor('c', 'none', 10_000, 4900)).toBe(4);
  expect(notes).toEqual([expect.stringContaining('auto.commit.interval.ms=100 makes the tests faster')]);
});

test('a transaction that a test has left open is named, and the application behind it is not blamed', async () => {
  const broker = await brokerWith({ topics: ['orders'] });
  const seen: string[] = [];
  await consumerOf(kafkaOf(broker), 'billing', 'orders', async ({ message }) => void seen.push(String(message.value)));
  const state = await broker.remember();
  const producer = kafkaOf(broker, 'test').producer({ transactionalId: 'open' });
  onTestFinished(() => producer.disconnect());
  await producer.connect();
  await (await producer.transaction()).send({ topic: 'orders', messages: [{ value: 'never' }] });
  await broker.produce('orders', ['behind']);
  const { notes } = await broker.restore(state, LONG_TIMEOUT);
  expect(notes).toEqual([expect.stringContaining('the transaction open was still open')]);
  expect(seen).toEqual(['behind']);
});
