/** Goal: a broker holds clients to their quotas of bytes, time and topic changes, and tells them how long to pause. */
import { describe, expect, test } from 'vitest';
import { ErrorCode } from '../../../../src/common/protocol/error-codes.ts';
import { shareFetchRequest, shareFetchResponse } from '../../../../src/common/protocol/messages/78-share-fetch.ts';
import { acquiredText, ShareQueue } from '../../../support/share-queue.ts';
import { until } from '../../../support/wait.ts';
import { throttlingBrokers } from './harness.ts';

const start = throttlingBrokers();
const APP = { 'client-id': 'app' };
const { THROTTLING_QUOTA_EXCEEDED } = ErrorCode;

describe('producer_byte_rate', () => {
  test('accepts the records, names the pause, and mutes the connection for that time', async () => {
    const { client, admin, setQuotas, isWaiting, advance } = await start();
    await setQuotas(APP, { producer_byte_rate: 1000 });
    const app = await client('app');
    expect((await app.produce('t', 9000)).throttleTimeMs).toBe(0);
    const { throttleTimeMs, responses } = await app.produce('t', 4000);
    expect(responses[0]?.partitionResponses[0]).toMatchObject({ errorCode: 0, baseOffset: 1 });
    // The requests have about 100 bytes beside their values.
    expect(throttleTimeMs).toBeGreaterThan(3100);
    expect(throttleTimeMs).toBeLessThan(3300);
    const next = app.metadata();
    advance(throttleTimeMs - 1);
    expect(await isWaiting(next)).toBe(true);
    expect((await admin.produce('t', 50_000)).throttleTimeMs).toBe(0);
    advance(1);
    expect((await next).throttleTimeMs).toBe(0);
  });

  test('is shared by the connections of a user, and follows changes at once', async () => {
    const { client, setQuotas } = await start();
    const pauseAfter = async (clientId: string, sizeBytes: number) =>
      (await (await client(clientId)).produce('t', sizeBytes)).throttleTimeMs;
    await setQuotas({ user: 'ANONYMOUS' }, { producer_byte_rate: 1000 });
    expect(await pauseAfter('one', 9000)).toBe(0);
    expect(await pauseAfter('two', 9000)).toBeGreaterThan(8000);
    await setQuotas({ user: 'ANONYMOUS' }, { producer_byte_rate: 2000 });
    expect(await pauseAfter('three', 10)).toBe(0);
    expect(await pauseAfter('four', 9000)).toBeGreaterThan(3000);
    await setQuotas({ user: 'ANONYMOUS' }, { producer_byte_rate: null });
    expect(await pauseAfter('five', 90_000)).toBe(0);
  });

  test('is measured over quota.window.num windows of quota.window.size.seconds', async () => {
    const { client, setQuotas } = await start({ 'quota.window.num': '3', 'quota.window.size.seconds': '2' });
    await setQuotas(APP, { producer_byte_rate: 1000 });
    expect((await (await client('app')).produce('t', 9000)).throttleTimeMs).toBeCloseTo(5100, -2);
  });

  test('mutes after acks=0, and loses nothing that a client sent before it left', async () => {
    const { broker, client, setQuotas, isWaiting, advance } = await start();
    await setQuotas(APP, { producer_byte_rate: 1000 });
    const app = await client('app');
    const endOffset = () => broker.internals.replicaManager.get('t', 0)?.log.logEndOffset;
    for (const sizeBytes of [30_000, 10]) app.produce('t', sizeBytes, 0).catch(() => {});
    app.connection.socket.end();
    await until('the first batch is stored', () => endOffset() !== 0);
    expect(await isWaiting(app.connection.closed)).toBe(true);
    expect(endOffset()).toBe(1);
    advance(21_000);
    await until('the second batch is stored', () => endOffset() === 2);
  });

  test('a muted connection is not idle, and does not delay a shutdown', async () => {
    const { broker, client, setQuotas, advance } = await start({ 'connections.max.idle.ms': '400' });
    await setQuotas(APP, { producer_byte_rate: 1000 });
    const [app, idle] = [await client('app'), await client('idle')];
    await idle.metadata();
    expect((await app.produce('t', 900_000)).throttleTimeMs).toBeGreaterThan(800_000);
    const next = app.metadata().catch(String);
    await until('the idle connection is closed', () => {
      advance(100);
      return idle.connection.isClosed;
    });
    expect([...broker.internals.listeners.connections()].map(({ info }) => info.clientId)).toContain('app');
    await broker.close();
    expect(await next).toContain('closed');
  });
});

describe('consumer_byte_rate', () => {
  const withRecords = async () => {
    const started = await start();
    for (let i = 0; i < 10; i++) await started.admin.produce('t', 3000);
    await started.setQuotas(APP, { consumer_byte_rate: 1000 });
    return { ...started, app: await started.client('app') };
  };

  test('limits a response, and answers above the quota without records and without harm to the session', async () => {
    const { app, client, advance } = await withRecords();
    const first = await app.fetch('t', 0, { sessionEpoch: 0 });
    expect(first.throttleTimeMs).toBe(0);
    expect(first.sizeBytes).toBeGreaterThan(9000);
    expect(first.sizeBytes).toBeLessThanOrEqual(10_000);
    const { sessionId } = first;
    const throttled = await app.fetch('t', 3, { sessionId, sessionEpoch: 1 });
    expect(throttled).toMatchObject({ errorCode: 0, sessionId, responses: [] });
    expect(throttled.throttleTimeMs).toBeGreaterThan(8000);
    // The records that were held back are not charged, and a throttled fetch opens no session.
    const other = await (await client('app')).fetch('t', 3, { sessionEpoch: 0 });
    expect(other).toMatchObject({ throttleTimeMs: throttled.throttleTimeMs, sessionId: 0, responses: [] });
    advance(11_000);
    const next = await app.fetch('t', 3, { sessionId, sessionEpoch: 2, topics: [] });
    expect(next).toMatchObject({ errorCode: 0, sessionId, throttleTimeMs: 0, sizeBytes: first.sizeBytes });
  });

  test('locks no records of a share group while the member has to pause', async () => {
    const { broker, admin, client, setQuotas, advance } = await start({
      'share.coordinator.state.topic.num.partitions': '1',
    });
    const { topicId } = await new ShareQueue(`localhost:${broker.port()}`, 'jobs').create();
    for (let i = 0; i < 4; i++) await admin.produce('jobs', 6000);
    await setQuotas(APP, { consumer_byte_rate: 1000 });
    const { connection } = await client('app');
    let shareSessionEpoch = 0;
    const fetch = async () => {
      const response = await connection.send(shareFetchRequest, shareFetchResponse, 1, {
        ...{ groupId: 'jobs', memberId: topicId, shareSessionEpoch: shareSessionEpoch++ },
        ...{ maxWaitMs: 500, minBytes: 1, maxBytes: 1 << 20, maxRecords: 500, batchSize: 500 },
        topics: [{ topicId, partitions: [{ partitionIndex: 0 }] }],
      });
      return [acquiredText(response), response.throttleTimeMs > 0];
    };
    expect([await fetch(), await fetch(), await fetch()]).toEqual([
      ['0-0#1', false],
      ['1-1#1', false],
      ['', true],
    ]);
    advance(11_000);
    expect(await fetch()).toEqual(['2-2#1', false]);
  });
});

test('request_percentage throttles all requests of a client, but not those of a follower', async () => {
  const { clock, client, setQuotas } = await start();
  await setQuotas(APP, { request_percentage: 0.001, consumer_byte_rate: 1 });
  clock.tickMs = 0.25;
  const app = () => client('app');
  expect((await (await app()).metadata()).throttleTimeMs).toBe(1000);
  expect((await (await app()).create(7, { u: 1 })).throttleTimeMs).toBe(1000);
  expect((await (await app()).produce('t', 1)).throttleTimeMs).toBe(1000);
  expect(await (await app()).fetch('t', 1)).toMatchObject({ throttleTimeMs: 1000, responses: [] });
  const follower = await (await app()).fetch('t', 0, { replicaId: 7 });
  expect(follower).toMatchObject({ throttleTimeMs: 0, responses: [{ topic: 't' }] });
  expect((await (await client('other')).metadata()).throttleTimeMs).toBe(0);
});

describe('controller_mutation_rate', () => {
  const WINDOWS = { 'controller.quota.window.num': '2', 'controller.quota.window.size.seconds': '2' };
  const USER = { user: 'ANONYMOUS', ...APP };

  test.each([
    ['in the same process', false],
    ['on another node', true],
  ])('rejects new versions and slows old ones down, with the controller %s', async (_, isApart) => {
    const { client, admin, setQuotas, isWaiting, advance } = await start(WINDOWS, isApart);
    await setQuotas(USER, { controller_mutation_rate: 1 });
    const app = () => client('app');
    const first = await app();
    expect(await first.create(6, { t: 50, a: 6, b: 1 })).toMatchObject({
      throttleTimeMs: 2000,
      topics: [ErrorCode.TOPIC_ALREADY_EXISTS, 0, THROTTLING_QUOTA_EXCEEDED].map((errorCode) => ({ errorCode })),
    });
    const rejected = [{ errorCode: THROTTLING_QUOTA_EXCEEDED }];
    expect(await (await app()).createPartitions(3, 'a', 7)).toMatchObject({ throttleTimeMs: 2000, results: rejected });
    expect(await (await app()).delete(5, 'a')).toMatchObject({ throttleTimeMs: 2000, responses: rejected });
    const done = [{ errorCode: 0 }];
    expect(await (await app()).create(5, { b: 1 })).toMatchObject({ throttleTimeMs: 3000, topics: done });
    expect(await (await app()).createPartitions(2, 'a', 8)).toMatchObject({ throttleTimeMs: 5000, results: done });
    expect(await (await app()).delete(4, 'a')).toMatchObject({ throttleTimeMs: 13_000, responses: done });
    // Only the client is muted, not the broker's connection to the controller.
    expect(await admin.create(7, { c: 1 })).toMatchObject({ throttleTimeMs: 0, topics: done });
    const next = first.metadata();
    expect(await isWaiting(next)).toBe(true);
    advance(2000);
    await next;
    // Version 0 has no field for the throttle time.
    expect(await first.create(0, { d: 1 })).toMatchObject({ topics: done });
    expect(await isWaiting(first.metadata().catch(() => {}))).toBe(true);
  });

  test('counts topics that are created automatically', async () => {
    const { broker, client, setQuotas, advance } = await start({ ...WINDOWS, 'num.partitions': '5' });
    await setQuotas(USER, { controller_mutation_rate: 1 });
    const app = await client('app');
    const exists = (name: string) => broker.internals.loader.image.topic(name) !== undefined;
    expect((await app.metadata('a', 'b')).throttleTimeMs).toBe(0);
    expect([exists('a'), exists('b')]).toEqual([true, false]);
    advance(1000);
    await app.metadata('b');
    expect(exists('b')).toBe(true);
  });
});
