/** Goal: the client pauses when a broker asks for it, and repeats changes of topics that a quota has rejected. */
import { Duplex } from 'node:stream';
import { afterEach, expect, test } from 'vitest';
import { createTopics, deleteTopics } from '../../src/client/admin/topics/topic-changes.ts';
import { KafkaClient } from '../../src/client/index.ts';
import { Connection } from '../../src/common/network/connection.ts';
import { ErrorCode } from '../../src/common/protocol/error-codes.ts';
import { encodeResponse } from '../../src/common/protocol/header.ts';
import { metadataRequest, metadataResponse } from '../../src/common/protocol/messages/03-metadata.ts';
import { createTopicsRequest, createTopicsResponse } from '../../src/common/protocol/messages/19-create-topics.ts';
import { deleteTopicsRequest, deleteTopicsResponse } from '../../src/common/protocol/messages/20-delete-topics.ts';
import { ManualClock } from '../support/clock.ts';
import { FakeBroker } from './fake-broker.ts';

const { THROTTLING_QUOTA_EXCEEDED } = ErrorCode;
const opened: { close(): unknown }[] = [];

afterEach(async () => {
  for (const thing of opened.splice(0).reverse()) await thing.close();
});

test('a connection sends nothing during a pause, and the pause does not count for the timeout of a request', () => {
  const clock = new ManualClock();
  let writeCount = 0;
  let receive = (_chunk: Buffer): void => {};
  const write = (_chunk: unknown, _encoding: unknown, done: () => void): void => {
    writeCount++;
    done();
  };
  const connection = new Connection({
    node: { id: 1, host: 'broker', port: 9092, rack: null },
    clientId: 'app',
    environment: { clock, logger: { info: () => {} } },
    open: (receiver) => {
      receive = receiver;
      return new Duplex({ read: () => {}, write });
    },
  });
  const ask = (): void => connection.request(metadataRequest, metadataResponse, 12, {}, 1000, () => {});
  ask();
  receive(Buffer.concat(encodeResponse(metadataResponse, 12, 0, { throttleTimeMs: 5000 })));
  ask();
  clock.advance(4999);
  expect(writeCount).toBe(1);
  clock.advance(1000);
  expect([writeCount, connection.isOpen]).toEqual([2, true]);
  clock.advance(1);
  expect([connection.isOpen, clock.timerCount]).toEqual([false, 0]);
});

/** A broker that creates one topic with each request, and rejects the others and all deletions. */
async function stingyBroker() {
  const broker = await FakeBroker.start();
  const brokers = [{ nodeId: 1, host: '127.0.0.1', port: broker.port }];
  broker.on(metadataRequest, metadataResponse, () => ({ brokers, controllerId: 1 }));
  broker.on(createTopicsRequest, createTopicsResponse, ({ topics }) => ({
    throttleTimeMs: 10,
    topics: topics.map(({ name }, i) => ({ name, errorCode: i === 0 ? 0 : THROTTLING_QUOTA_EXCEEDED })),
  }));
  broker.on(deleteTopicsRequest, deleteTopicsResponse, () => ({
    throttleTimeMs: 3_600_000,
    responses: [{ name: 'a', errorCode: THROTTLING_QUOTA_EXCEEDED }],
  }));
  const properties = new Map(Object.entries({ 'bootstrap.servers': broker.address, 'retry.backoff.ms': '1' }));
  const client = await KafkaClient.create('admin', properties);
  opened.push(broker, client);
  return { broker, client };
}

test('only the rejected topics are requested again, unless retries are turned off', async () => {
  const { broker, client } = await stingyBroker();
  const topics = ['a', 'b', 'c'].map((name) => ({ name }));
  const results = await createTopics(client, topics);
  expect([...results.values()].filter((result) => result instanceof Error)).toEqual([]);
  const requested = broker.bodies(createTopicsRequest).map((body) => body.topics.map(({ name }) => name).join(''));
  expect(requested).toEqual(['abc', 'bc', 'c']);
  const once = await createTopics(client, topics, { retryOnQuotaViolation: false });
  expect(once.get('b')).toMatchObject({ errorName: 'THROTTLING_QUOTA_EXCEEDED' });
});

test('the error response is the result when the pause is longer than the call may take', async () => {
  const { broker, client } = await stingyBroker();
  // The calls of this client have all the time they need, until the broker has rejected one.
  const { clock } = client.environment;
  let skippedMs = 0;
  const hurried = new KafkaClient(client.config, [{ id: -1, host: '127.0.0.1', port: broker.port, rack: null }], {
    ...client.environment,
    clock: {
      ...clock,
      nowMs: () => clock.nowMs() + skippedMs,
      schedule: (delayMs, run) => {
        if (broker.bodies(deleteTopicsRequest).length === 0 || delayMs > 100_000) return clock.schedule(delayMs, run);
        skippedMs += delayMs;
        return clock.schedule(0, run);
      },
    },
  });
  opened.push(hurried);
  expect((await deleteTopics(hurried, ['a'])).get('a')).toMatchObject({ errorName: 'THROTTLING_QUOTA_EXCEEDED' });
  expect(broker.bodies(deleteTopicsRequest)).toHaveLength(1);
});
