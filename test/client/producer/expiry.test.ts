/** Goal: a throttled batch that expires in flight has one result, and harms neither later batches nor transactions. */

import { expect, onTestFinished, test } from 'vitest';
import { withDeliveryOutcome } from '../../../src/admin/inspect/problems/cause.ts';
import { Producer } from '../../../src/client/producer/producer.ts';
import { timeoutError } from '../../../src/common/network/errors.ts';
import { startBroker } from '../../../src/index.ts';
import { ManualClock } from '../../support/clock.ts';
import { DelayingProxy } from '../../support/delaying-proxy.ts';
import { ottla } from '../../support/ottla.ts';
import { until } from '../../support/wait.ts';

const DELIVERY_TIMEOUT_MS = 40_000;
const THROTTLE_MS = 50_000;

/** Delivers `a`, whose response throttles the connection, and lets `b` expire in flight. `doomed` is sent just before, and must fail with it. */
async function withExpiredBatch(settings: Record<string, string> = {}, doomed?: string) {
  const broker = await startBroker({ topics: [{ name: 't', partitions: 1 }] });
  onTestFinished(() => broker.close());
  let throttleTimeMs = 0;
  const proxy = await DelayingProxy.start(broker.bootstrapServers, { override: () => ({ throttleTimeMs }) });
  onTestFinished(() => proxy.close());
  const clock = new ManualClock(Date.now());
  const results: string[] = [];
  const properties = {
    'bootstrap.servers': proxy.bootstrap,
    'delivery.timeout.ms': `${DELIVERY_TIMEOUT_MS}`,
    ...settings,
  };
  const producer = await Producer.create(new Map(Object.entries(properties)), {
    environment: { clock },
    onBatch: ({ error, isPossiblyPersisted }) =>
      results.push(isPossiblyPersisted ? 'unknown' : (error?.errorName ?? 'ok')),
  });
  onTestFinished(() => producer.close(0));
  /** Moves the clock through the backoffs of `work`. */
  const finish = async (work: Promise<unknown> | undefined): Promise<void> => {
    const ticker = setInterval(() => clock.advance(1), 1);
    await Promise.resolve(work).finally(() => clearInterval(ticker));
  };
  const send = (value: string): Promise<void> => {
    producer.send('t', { key: null, value: Buffer.from(value) });
    return producer.flush();
  };
  await finish(producer.connectTopic('t'));
  await finish(producer.transactions?.init());
  producer.transactions?.begin();
  await finish(send('0'));
  throttleTimeMs = THROTTLE_MS;
  await finish(send('a'));
  throttleTimeMs = 0;
  results.length = 0;
  const flushed = send('b');
  clock.advance(DELIVERY_TIMEOUT_MS - 1);
  expect(results).toEqual([]);
  if (doomed !== undefined) void send(doomed);
  clock.advance(1);
  expect(results).toEqual(doomed === undefined ? ['unknown'] : ['unknown', 'REQUEST_TIMED_OUT']);
  await flushed;
  const endThrottle = () => clock.advance(THROTTLE_MS - DELIVERY_TIMEOUT_MS);
  const values = async () =>
    (await ottla('consume t -e', { address: broker.bootstrapServers })).stdout.replaceAll('\n', '');
  return { broker, producer, results, send, finish, endThrottle, values };
}

test.each([
  ['true', undefined, '0abcd'],
  ['false', undefined, '0abcd'],
  ['true', 'NOT_ENOUGH_REPLICAS', '0acd'],
])('with enable.idempotence=%s and the late error %s, the log is %s', async (isIdempotent, error, log) => {
  const { broker, results, send, finish, endThrottle, values } = await withExpiredBatch({
    'enable.idempotence': isIdempotent,
  });
  if (error !== undefined) broker.fail('Produce', error);
  const later = Promise.all([send('c'), send('d')]);
  endThrottle();
  await finish(later);
  expect([results, await values()]).toEqual([['unknown', 'ok', 'ok'], log]);
});

test('close does not wait for the expired batch, and does not report it again', async () => {
  const { producer, results } = await withExpiredBatch();
  await producer.close();
  expect(results).toEqual(['unknown']);
});

test('the queued batches of its transaction fail at once', async () => {
  await withExpiredBatch({ 'transactional.id': 'x', 'max.in.flight.requests.per.connection': '1' }, 'c');
});

test('its transaction must abort, and the next one commits without it', async () => {
  const { producer, send, finish, endThrottle, values } = await withExpiredBatch({ 'transactional.id': 'x' });
  const { transactions } = producer;
  await expect(transactions?.commit()).rejects.toMatchObject({ errorName: 'REQUEST_TIMED_OUT' });
  await finish(transactions?.abort());
  transactions?.begin();
  void send('c');
  endThrottle();
  await finish(transactions?.commit());
  expect(await until('the commit marker', async () => (await values()) || false)).toBe('c');
});

test.each([
  [true, 'Timed out; the outcome of the write is unknown'],
  [false, 'Timed out.'],
])('a timeout that is possibly persisted (%s) has the message "%s"', async (isPossiblyPersisted, message) => {
  const error = await withDeliveryOutcome(timeoutError('Timed out.'), isPossiblyPersisted);
  expect(error).toMatchObject({ errorName: 'REQUEST_TIMED_OUT', message });
});
