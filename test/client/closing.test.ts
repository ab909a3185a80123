/** Goal: a closed client ends all its calls at once, and leaves no timer that keeps the process alive. */

import { createServer } from 'node:net';
import { afterEach, describe, expect, test } from 'vitest';
import { listTopics } from '../../src/client/admin/topics/list-topics.ts';
import { KafkaClient } from '../../src/client/index.ts';
import { type BatchResult, Producer } from '../../src/client/producer/producer.ts';
import { type Clock, systemClock, type Timer } from '../../src/common/base/clock.ts';
import { produceRequest, produceResponse } from '../../src/common/protocol/messages/00-produce.ts';
import { metadataRequest, metadataResponse } from '../../src/common/protocol/messages/03-metadata.ts';
import {
  initProducerIdRequest,
  initProducerIdResponse,
} from '../../src/common/protocol/messages/22-init-producer-id.ts';
import { untilTrue } from '../support/wait.ts';
import { FakeCluster, quickSettings } from './fake-cluster.ts';

const opened: { close(): unknown }[] = [];
afterEach(async () => {
  for (const thing of opened.splice(0).reverse()) await thing.close();
});

/** The system clock with a count of the timers that are still pending. */
class CountingClock implements Clock {
  readonly #pending = new Set<Timer>();

  get pending(): number {
    return this.#pending.size;
  }

  nowMs(): number {
    return systemClock.nowMs();
  }

  monotonicMs(): number {
    return systemClock.monotonicMs();
  }

  schedule(delayMs: number, run: () => void, isBackground = false): Timer {
    const counted: Timer = {
      cancel: () => {
        this.#pending.delete(counted);
        timer.cancel();
      },
    };
    const timer = systemClock.schedule(
      delayMs,
      () => {
        this.#pending.delete(counted);
        run();
      },
      isBackground,
    );
    this.#pending.add(counted);
    return counted;
  }
}

async function silentPort(): Promise<number> {
  const server = createServer((socket) => socket.on('error', () => {}));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  opened.push(server);
  const address = server.address();
  return typeof address === 'object' && address !== null ? address.port : 0;
}

describe('a call fails at once and leaves no timer when the client is closed', () => {
  const closed = { message: 'The client is closed.' };

  async function closeDuringCall(bootstrap: string, isUnderWay: (clock: CountingClock) => boolean): Promise<void> {
    const clock = new CountingClock();
    // Long timeouts, so that only closing the client can end the call.
    const settings = quickSettings(bootstrap, {
      'request.timeout.ms': '60000',
      'default.api.timeout.ms': '60000',
      'reconnect.backoff.ms': '60000',
      'reconnect.backoff.max.ms': '60000',
    });
    const client = await KafkaClient.create('admin', settings, { clock });
    const call = expect(listTopics(client)).rejects.toMatchObject(closed);
    await untilTrue(() => isUnderWay(clock));
    client.close();
    await call;
    // A destroyed socket emits its close event in a later turn.
    await untilTrue(() => clock.pending === 0);
    await expect(listTopics(client)).rejects.toMatchObject(closed);
  }

  test('while nothing listens', async () => {
    await closeDuringCall('127.0.0.1:1', (clock) => clock.pending > 0);
  });

  test('while the broker has accepted the connection but does not answer', async () => {
    await closeDuringCall(`127.0.0.1:${await silentPort()}`, (clock) => clock.pending > 1);
  });

  test('while it waits for an answer', async () => {
    const cluster = await FakeCluster.start(1);
    opened.push(cluster);
    const broker = cluster.broker(1).on(metadataRequest, metadataResponse, () => 'silence');
    await closeDuringCall(cluster.bootstrap, () => broker.bodies(metadataRequest).length > 0);
  });
});

describe('a producer whose broker does not answer', () => {
  async function silenced() {
    const cluster = await FakeCluster.start(1);
    opened.push(cluster);
    cluster.topics.push({ name: 't', topicId: 'AAAAAAAAAAAAAAAAAAAAAg', leaders: [1] });
    const broker = cluster.broker(1);
    broker.on(initProducerIdRequest, initProducerIdResponse, () => ({ producerId: 1, producerEpoch: 0 }));
    broker.on(produceRequest, produceResponse, () => 'silence');
    const results: BatchResult[] = [];
    const clock = new CountingClock();
    const settings = quickSettings(cluster.bootstrap, {
      'request.timeout.ms': '60000',
      'default.api.timeout.ms': '60000',
      'linger.ms': '0',
      'max.in.flight.requests.per.connection': '1',
    });
    const onBatch = (result: BatchResult) => results.push(result);
    const producer = await Producer.create(settings, { onBatch, environment: { clock } });
    await producer.connectTopic('t');
    const send = (value: string) => producer.send('t', { key: null, value: Buffer.from(value) });
    send('under way');
    await untilTrue(() => broker.bodies(produceRequest).length > 0);
    send('waiting');
    return { producer, results, clock };
  }

  test('closes after the given timeout, and all undelivered batches fail', async () => {
    const { producer, results, clock } = await silenced();
    await producer.close(20);
    expect(results.map(({ error }) => error?.message)).toEqual([
      'Producer is closed forcefully.',
      'Producer is closed forcefully.',
    ]);
    expect(clock.pending).toBe(0);
  });

  test('can get a shorter timeout while it closes', async () => {
    const { producer, results } = await silenced();
    const closed = producer.close();
    await producer.close(0);
    await closed;
    expect(results).toHaveLength(2);
  });
});
