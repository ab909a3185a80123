/** Goal: markers, aborted records and open transactions do not confuse the helpers of startBroker. */

import { expect, test } from 'vitest';
import { brokers } from '../server/broker/harness.ts';
import { coordinatorOf, RawProducer, stableOffset } from '../support/raw-transactions.ts';
import { LONG_TIMEOUT } from '../support/wait.ts';

const { start } = brokers();

async function afterCommitAndAbort() {
  const broker = await start({ topics: ['t'] });
  const producer = await RawProducer.start(broker.bootstrapServers, 'id');
  await producer.untilWritten('t', 'committed');
  await producer.commitOffset('g', 't', 1);
  await producer.end(true);
  await producer.untilWritten('t', 'aborted');
  await producer.end(false);
  return { broker, producer, values: async () => (await broker.records('t')).map(({ value }) => value) };
}

test('the first transaction needs no retry', async () => {
  const broker = await start({ topics: ['t'] });
  const producer = new RawProducer(await coordinatorOf(broker.bootstrapServers, 'id', 1), 'id');
  const responses = [await producer.init(), await producer.write('t', 'x'), await producer.sendEndTxn(true)];
  expect(responses.map(({ errorCode }) => errorCode)).toEqual([0, 0, 0]);
});

test('records returns only what is committed', async () => {
  const { producer, values } = await afterCommitAndAbort();
  await producer.untilWritten('t', 'open');
  expect(await values()).toEqual(['committed']);
});

test('a wait for the records of an open transaction says why it fails', async () => {
  const { broker, producer } = await afterCommitAndAbort();
  const before = String(await broker.waitForRecords('t', 2, { timeoutMs: 100 }).catch(String));
  expect([before.split('\n')[0], before.includes('transaction')]).toEqual([
    expect.stringMatching(/expected 2$/),
    false,
  ]);
  await producer.untilWritten('t', 'open');
  const failure = () => broker.waitForRecords('t', 2, { timeoutMs: 200 }).catch(String);
  await expect.poll(failure).toContain('an open transaction holds back');
});

test('records rejects an unknown option, because it would ignore it', async () => {
  const { records } = await start({ topics: ['t'] });
  await expect(Reflect.apply(records, undefined, ['t', { isolation: 'read_uncommitted' }])).rejects.toThrow(
    'takes no option "isolation"',
  );
});

test('the lag counts open and committed records, but neither markers nor aborted records', async () => {
  const { broker, producer } = await afterCommitAndAbort();
  await broker.waitForGroup('g', { lag: 0, ...LONG_TIMEOUT });
  await producer.untilWritten('t', 'next');
  await expect(broker.waitForGroup('g', { lag: 0, timeoutMs: 100 })).rejects.toThrow();
  await producer.end(true);
  await expect(broker.waitForGroup('g', { lag: 0, timeoutMs: 100 })).rejects.toThrow();
  await broker.waitForGroup('g', { lag: 1, ...LONG_TIMEOUT });
});

test('clear aborts open transactions, and leaves other producers alone', async () => {
  const { broker, producer, values } = await afterCommitAndAbort();
  const forgotten = await RawProducer.start(broker.bootstrapServers, 'forgotten');
  await forgotten.untilWritten('t', 'open');
  await forgotten.commitOffset('g', 't', 5);
  await broker.clear();
  await producer.untilWritten('t', 'of the next test');
  await producer.end(true);
  expect(await values()).toEqual(['of the next test']);
  expect(await stableOffset(broker.bootstrapServers, 'g', 't')).toBe(-1);
});
