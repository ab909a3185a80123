/** Goal: the time in which an operation looked for its broker does not count as time in which that broker has not answered. */
import { expect, onTestFinished, test } from 'vitest';
import { Coordinator } from '../../src/client/consumer/group/coordinator.ts';
import { keyedCall } from '../../src/client/keyed-call.ts';
import { Producer } from '../../src/client/producer/producer.ts';
import { systemClock } from '../../src/common/base/clock.ts';
import { namedError } from '../../src/common/network/errors.ts';
import { ApiKey } from '../../src/common/protocol/api-keys.ts';
import { ErrorCode } from '../../src/common/protocol/error-codes.ts';
import { untilTrue } from '../support/wait.ts';
import { FakeCluster, quickSettings } from './fake-cluster.ts';

const STEP_MS = 3000;
const TIMEOUT_MS = 60_000;
const LIST_OFFSETS = {
  name: 'listOffsets',
  api: 'LIST_OFFSETS',
  lookupApi: 'METADATA',
  timeoutMs: TIMEOUT_MS,
  keys: new Map([['orders-0', { topic: 'orders', partition: 0 }]]),
};

/** A client whose wall clock moves only in `slowly`. */
async function connect() {
  const cluster = await FakeCluster.start(1);
  cluster.topics.push({ name: 'orders', topicId: 'AAAAAAAAAAAAAAAAAAAAAg', leaders: [1] });
  let nowMs = Date.now();
  const environment = { clock: { ...systemClock, nowMs: () => nowMs } };
  const producer = await Producer.create(quickSettings(cluster.bootstrap, { 'linger.ms': '0' }), { environment });
  const { client } = producer;
  onTestFinished(() => {
    client.close();
    return cluster.close();
  });
  const slowly = <T>(result: T): T => {
    nowMs += STEP_MS;
    return result;
  };
  const waitedMs = (): number => nowMs - (client.waits.longest?.sinceMs ?? Number.NaN);
  return { broker: cluster.broker(1), producer, client, slowly, waitedMs };
}

test.each([
  ['slow', ErrorCode.NONE],
  ['retried', ErrorCode.COORDINATOR_NOT_AVAILABLE],
])('the wait for a coordinator begins after a %s lookup', async (_, firstCode) => {
  const { broker, client, slowly, waitedMs } = await connect();
  const codes = [firstCode];
  const found = { key: 'billing', nodeId: 1, host: '127.0.0.1', port: broker.port };
  broker.script(ApiKey.FindCoordinator, () => slowly({ coordinators: [{ ...found, errorCode: codes.pop() ?? 0 }] }));
  const coordinator = new Coordinator(client, 'billing');
  await coordinator.retry(TIMEOUT_MS, async () => {
    await coordinator.find();
    expect(waitedMs()).toBe(0);
  });
});

test('the wait for a leader begins after the first lookup, and goes on through retries', async () => {
  const { client, slowly, waitedMs } = await connect();
  const waits: number[] = [];
  await keyedCall(client, {
    ...LIST_OFFSETS,
    subjectOf: (key) => key,
    lookup: async () => slowly(new Map([['orders-0', 1]])),
    attempt: async () => new Map([['orders-0', waits.push(waitedMs()) < 3 ? namedError('NOT_LEADER_OR_FOLLOWER') : 0]]),
  });
  expect(waits).toEqual([0, STEP_MS, 2 * STEP_MS]);
});

test('the wait for the response to a call begins when it has a connection', async () => {
  const { client, slowly, waitedMs } = await connect();
  const call = client.call({
    name: 'describeLogDirs',
    node: 1,
    timeoutMs: TIMEOUT_MS,
    attempt: async () => waitedMs(),
  });
  expect(await slowly(call)).toBe(0);
});

test('the wait for a Produce response begins after a slow InitProducerId', async () => {
  const { broker, producer, slowly, waitedMs } = await connect();
  broker.script(ApiKey.InitProducerId, () => slowly({ producerId: 1, producerEpoch: 0 }));
  broker.script(ApiKey.Produce, () => 'silence');
  await producer.connectTopic('orders');
  producer.send('orders', { key: null, value: Buffer.from('a') });
  await untilTrue(() => broker.seen.some(({ apiKey }) => apiKey === ApiKey.Produce));
  expect([slowly(waitedMs()), waitedMs()]).toEqual([0, STEP_MS]);
});

test('the wait for a key goes on while responses omit it', async () => {
  const { client, slowly, waitedMs } = await connect();
  const waits: number[] = [];
  await keyedCall(client, {
    ...LIST_OFFSETS,
    subjectOf: (key) => key,
    lookup: async () => new Map([['orders-0', 1]]),
    attempt: async () => slowly(new Map<string, number>(waits.push(waitedMs()) < 2 ? [] : [['orders-0', 0]])),
  });
  expect(waits).toEqual([0, STEP_MS]);
});

test('the wait for a Produce response includes an InitProducerId that has failed', async () => {
  const { broker, producer, slowly, waitedMs } = await connect();
  const codes = [ErrorCode.COORDINATOR_LOAD_IN_PROGRESS];
  broker.script(ApiKey.InitProducerId, () => slowly({ errorCode: codes.pop() ?? 0, producerId: 1, producerEpoch: 0 }));
  broker.script(ApiKey.Produce, () => 'silence');
  await producer.connectTopic('orders');
  producer.send('orders', { key: null, value: Buffer.from('a') });
  void producer.flush().catch(() => {});
  await untilTrue(() => broker.seen.some(({ apiKey }) => apiKey === ApiKey.Produce));
  expect(waitedMs()).toBe(2 * STEP_MS);
});
