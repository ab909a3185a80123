import { afterEach, describe, expect, test } from 'vitest';
import { listTopics } from '../../src/client/admin/topics/list-topics.ts';
import { KafkaClient } from '../../src/client/client.ts';
import { KafkaError } from '../../src/common/base/kafka-error.ts';
import { systemRandom } from '../../src/common/base/random.ts';
import { exceptionName, isRetriable } from '../../src/common/network/errors.ts';
import { ApiKey } from '../../src/common/protocol/api-keys.ts';
import type { RequestHeader } from '../../src/common/protocol/header.ts';
import { metadataRequest, metadataResponse } from '../../src/common/protocol/messages/03-metadata.ts';
import { listGroupsRequest, listGroupsResponse } from '../../src/common/protocol/messages/16-list-groups.ts';
import { ManualClock } from '../support/clock.ts';
import { LONG_TIMEOUT, untilTrue } from '../support/wait.ts';
import { FakeBroker } from './fake-broker.ts';
import { FakeCluster, LogLines, quickSettings } from './fake-cluster.ts';

const opened: { close(): unknown }[] = [];

function keep<T extends { close(): unknown }>(thing: T): T {
  opened.push(thing);
  return thing;
}

afterEach(async () => {
  for (const thing of opened.splice(0).reverse()) await thing.close();
});

async function clientOf(bootstrap: string, more: Record<string, string> = {}, logger = new LogLines()) {
  return keep(await KafkaClient.create('admin', quickSettings(bootstrap, more), { logger, usesKafkaMessages: true }));
}

/** A client whose time limits do not depend on the speed of the machine. */
async function clientWithClock(bootstrap: string, more: Record<string, string> = {}) {
  const [clock, logger] = [new ManualClock(), new LogLines()];
  const client = keep(
    await KafkaClient.create('admin', quickSettings(bootstrap, more), { logger, clock, usesKafkaMessages: true }),
  );
  return { client, clock, logger };
}

/** Moves the clock in steps until the call has ended. The fake brokers share the event loop, so they work between any two steps. */
async function whileTimePasses<T>(clock: ManualClock, stepMs: number, call: Promise<T>): Promise<T> {
  let hasEnded = false;
  const end = (): void => {
    hasEnded = true;
  };
  call.then(end, end);
  await untilTrue(() => {
    clock.advance(stepMs);
    return hasEnded;
  });
  return call;
}

/** A port at which nothing listens. */
async function deadPort(): Promise<number> {
  const broker = await FakeBroker.start();
  const { port } = broker;
  await broker.close();
  return port;
}

describe('versions', () => {
  // Goal: the client first tries the newest ApiVersions, and needs no second connection when the broker is older.
  test.each([
    [0, 0],
    [2, 2],
    [4, 4],
  ])('a broker that supports ApiVersions up to %d is asked in version %d', async (maxVersion, expected) => {
    const cluster = keep(await FakeCluster.start(1));
    const broker = cluster.broker(1);
    broker.maxVersions.set(ApiKey.ApiVersions, maxVersion);
    await listTopics(await clientOf(cluster.bootstrap));
    expect(broker.seen.filter((one) => one.apiKey === ApiKey.ApiVersions).map((one) => one.version)).toEqual([
      expected,
    ]);
    expect(broker.connections).toBe(1);
  });

  test.each([0, 1, 4, 9, 12])('Metadata is sent in version %d when the broker is older', async (maxVersion) => {
    const cluster = keep(await FakeCluster.start(1));
    cluster.topics.push({ name: 'a', topicId: 'AAAAAAAAAAAAAAAAAAAAAg', leaders: [1] });
    cluster.broker(1).maxVersions.set(ApiKey.Metadata, maxVersion);
    // Version 0 has no null; there an empty list asks for all topics.
    cluster
      .broker(1)
      .on(metadataRequest, metadataResponse, (body, header) =>
        cluster.metadata(
          header.apiVersion === 0 || body.topics === null ? undefined : body.topics.map((t) => t.name ?? ''),
        ),
      );
    const topics = await listTopics(await clientOf(cluster.bootstrap));
    expect(topics.map((topic) => topic.name)).toEqual(['a']);
    expect(cluster.broker(1).seen.find((one) => one.apiKey === ApiKey.Metadata)?.version).toBe(maxVersion);
  });

  test('an API that the broker does not support is UNSUPPORTED_VERSION with the text of Kafka', async () => {
    const cluster = keep(await FakeCluster.start(1));
    const client = await clientOf(cluster.bootstrap);
    const call = client.request({
      name: 'listGroups',
      node: 'any',
      request: listGroupsRequest,
      response: listGroupsResponse,
      body: () => ({}),
    });
    await expect(call).rejects.toMatchObject({
      errorName: 'UNSUPPORTED_VERSION',
      message: 'The node does not support LIST_GROUPS',
    });
  });
});

describe('a cluster that cannot be reached', () => {
  // Goal: users see the same messages as with Kafka's tools.
  test('warns about each attempt and gives up with the name of the call', async () => {
    const port = await deadPort();
    const settings = { 'default.api.timeout.ms': '300', 'request.timeout.ms': '300' };
    const { client, clock, logger } = await clientWithClock(`localhost:${port}`, settings);
    const failed = listTopics(client).catch((reason: unknown) => reason);
    // Time passes only after an attempt has failed, by more than the longest backoff.
    for (let attempts = 1; attempts <= 6; attempts++) {
      await untilTrue(() => logger.warnings.length === attempts);
      clock.advance(50);
    }
    const error = await whileTimePasses(clock, 0, failed);
    expect(error).toMatchObject({ message: 'Timed out waiting for a node assignment. Call: listTopics' });
    expect(exceptionName(error)).toBe('org.apache.kafka.common.errors.TimeoutException');
    expect(logger.warnings.length).toBeGreaterThan(2);
    expect(new Set(logger.warnings)).toEqual(
      new Set([
        `[AdminClient clientId=test] Connection to node -1 (localhost/127.0.0.1:${port}) could not be established. Node may not be available.`,
      ]),
    );
  });

  test('the next bootstrap address is tried', async () => {
    const cluster = keep(await FakeCluster.start(1));
    const logger = new LogLines();
    for (let i = 0; i < 4; i++) {
      const client = await clientOf(`127.0.0.1:${await deadPort()},${cluster.bootstrap}`, {}, logger);
      await listTopics(client);
    }
    expect(cluster.broker(1).bodies(metadataRequest).length).toBe(4);
  });

  test('a broker that starts late is found', async () => {
    const port = await deadPort();
    const client = await clientOf(`127.0.0.1:${port}`);
    const listed = listTopics(client);
    const cluster = new FakeCluster();
    const broker = keep(await FakeBroker.start(port));
    cluster.brokers.push(broker);
    broker.on(metadataRequest, metadataResponse, () => cluster.metadata(undefined));
    await expect(listed).resolves.toEqual([]);
  });
});

describe('a server that is not a working Kafka broker', () => {
  const PATIENCE_MS = 100;
  const settings = {
    'request.timeout.ms': String(PATIENCE_MS),
    'socket.connection.setup.timeout.ms': String(PATIENCE_MS),
  };
  /** Writes bytes instead of every response; `isAnswer` puts a valid size and correlation id before them. */
  const answering =
    (hex: string, isAnswer = false) =>
    (broker: FakeBroker) =>
    (header: RequestHeader): 'silence' => {
      const body = Buffer.from(hex, 'hex');
      const head = Buffer.alloc(isAnswer ? 8 : 0);
      if (isAnswer) head.writeInt32BE(4 + body.length);
      if (isAnswer) head.writeInt32BE(header.correlationId, 4);
      for (const socket of broker.sockets) socket.write(Buffer.concat([head, body]));
      return 'silence';
    };

  // Goal: a wrong address fails after a short time, with an error that names the address.
  test.each([
    ['says nothing', () => () => 'silence' as const, 'accepts connections but does not answer in time'],
    ['announces 250 MB', answering('0ee6b280'), 'accepts connections but does not answer in time'],
    ['closes', () => () => 'close' as const, 'accepts connections and closes them without an answer'],
    [
      'answers another request',
      answering('0000000800007fff00000000'),
      'does not answer as a Kafka broker does: Correlation id for response (32767) does not match request (0)',
    ],
    [
      'answers another API',
      answering('000000010000000100096c6f63616c686f7374', true),
      'does not answer as a Kafka broker does: ',
    ],
    ['answers rubbish', answering('ff'.repeat(40), true), 'does not answer as a Kafka broker does: '],
    [
      'speaks HTTP',
      answering(Buffer.from('HTTP/1.1 400 Bad Request\r\n').toString('hex')),
      'does not answer as a Kafka broker does: it speaks HTTP',
    ],
    [
      'speaks TLS',
      answering('15030300020246'),
      'does not answer as a Kafka broker does: it speaks TLS (security.protocol is SSL or SASL_SSL then)',
    ],
  ])('%s: the client gives up within its timeouts and names the problem', async (_, behave, what) => {
    const broker = keep(await FakeBroker.start());
    const answer = behave(broker);
    broker.script(ApiKey.ApiVersions, (_body, header) => answer(header));
    // On a busy machine, a short timeout would pass before the answer is read.
    const client = await clientOf(
      broker.address,
      what.endsWith('in time') ? settings : { 'request.timeout.ms': '3000', 'default.api.timeout.ms': '3000' },
    );
    const error = await listTopics(client).catch((reason: unknown) => reason);
    expect(error).toBeInstanceOf(KafkaError);
    expect((error as KafkaError).message).toContain(`${broker.address} ${what}`);
    expect(isRetriable(error)).toBe(false);
  });

  test('closes: an attempt that has only begun when the time is over does not hide that', async () => {
    const broker = keep(await FakeBroker.start());
    let attempts = 0;
    broker.script(ApiKey.ApiVersions, () => (++attempts <= 3 ? 'close' : 'silence'));
    const clock = new ManualClock();
    const properties = quickSettings(broker.address, { 'default.api.timeout.ms': '900', 'request.timeout.ms': '900' });
    const client = keep(await KafkaClient.create('admin', properties, { logger: new LogLines(), clock }));
    let error: unknown;
    listTopics(client).catch((reason: unknown) => {
      error = reason;
    });
    await untilTrue(() => {
      // The first attempt tries three versions.
      clock.advance(attempts > 3 ? 50 : Math.floor(attempts / 3));
      return error !== undefined;
    });
    expect([attempts, String(error)]).toEqual([4, expect.stringContaining('closes them without an answer')]);
  });

  test('is reported when it answers only the handshake', async () => {
    const broker = keep(await FakeBroker.start());
    broker.on(metadataRequest, metadataResponse, () => 'silence');
    await expect(listTopics(await clientOf(broker.address, settings))).rejects.toThrow(
      `${broker.address} accepts connections but does not answer in time`,
    );
  });

  test('is reported at the end of a call that is shorter than the request timeout', async () => {
    const broker = keep(await FakeBroker.start());
    broker.script(ApiKey.ApiVersions, () => 'silence');
    const { client, clock } = await clientWithClock(broker.address);
    const assigned = client.assignNode('any', clock.nowMs() + PATIENCE_MS, 'test');
    await untilTrue(() => broker.seen.length > 0);
    await expect(whileTimePasses(clock, PATIENCE_MS, assigned)).rejects.toThrow(
      `${broker.address} accepts connections but does not answer in time`,
    );
  });

  test('is skipped when another address leads to a broker', async () => {
    const broker = keep(await FakeBroker.start());
    broker.script(ApiKey.ApiVersions, () => 'close');
    const cluster = keep(await FakeCluster.start(1));
    for (let i = 0; i < 4; i++) {
      const { client, clock } = await clientWithClock(`${broker.address},${cluster.bootstrap}`, settings);
      await expect(whileTimePasses(clock, 1, listTopics(client))).resolves.toEqual([]);
    }
  });

  test('is skipped when it is frozen, long before its request timeout', async () => {
    const frozen = keep(await FakeBroker.start());
    frozen.script(ApiKey.ApiVersions, () => 'silence');
    const cluster = keep(await FakeCluster.start(1));
    const patient = { 'request.timeout.ms': '3600000', 'default.api.timeout.ms': '3600000' };
    // This client always chooses the first address that it may try.
    const random = { ...systemRandom, int: () => 0 };
    const settings = quickSettings(`${frozen.address},${cluster.broker(1).address}`, patient);
    expect(await listTopics(keep(await KafkaClient.create('admin', settings, { random })))).toEqual([]);
  });

  test('is tried again: a proxy closes connections until its broker has started', async () => {
    const cluster = keep(await FakeCluster.start(1));
    // Three versions of ApiVersions, and the probe for TLS.
    cluster.broker(1).closesFirst = 4;
    await expect(listTopics(await clientOf(cluster.bootstrap))).resolves.toEqual([]);
    expect(cluster.broker(1).connections).toBe(5);
  });
});

describe('a call', () => {
  test('is repeated after a retriable error', async () => {
    const cluster = keep(await FakeCluster.start(1));
    let attempts = 0;
    cluster.broker(1).on(listGroupsRequest, listGroupsResponse, () => ({ errorCode: ++attempts < 3 ? 14 : 0 }));
    const client = await clientOf(cluster.bootstrap);
    const { listGroups } = await import('../../src/client/admin/groups/list-groups.ts');
    expect(await listGroups(client)).toEqual({ groups: [], errors: [] });
    expect(attempts).toBe(3);
  });

  test('is repeated when the connection closes before the response', async () => {
    const cluster = keep(await FakeCluster.start(1));
    let attempts = 0;
    cluster.broker(1).on(listGroupsRequest, listGroupsResponse, () => (++attempts === 1 ? 'close' : {}));
    const { listGroups } = await import('../../src/client/admin/groups/list-groups.ts');
    expect((await listGroups(await clientOf(cluster.bootstrap))).errors).toEqual([]);
    expect(attempts).toBe(2);
  });

  test('without a response fails with the number of attempts', async () => {
    const cluster = keep(await FakeCluster.start(1));
    cluster.broker(1).on(listGroupsRequest, listGroupsResponse, () => 'silence');
    const { client, clock } = await clientWithClock(cluster.bootstrap, {
      'request.timeout.ms': '500',
      'default.api.timeout.ms': '1200',
      'retry.backoff.ms': '0',
      'retry.backoff.max.ms': '0',
      'reconnect.backoff.ms': '0',
      'reconnect.backoff.max.ms': '0',
    });
    const endMs = clock.nowMs() + 1200;
    const { listGroups } = await import('../../src/client/admin/groups/list-groups.ts');
    const listed = listGroups(client);
    // Time passes only while the broker has a request. A limit that is reached between two attempts has another text.
    for (const [i, attemptMs] of [500, 500, 200].entries()) {
      await untilTrue(() => {
        clock.turn();
        return cluster.broker(1).bodies(listGroupsRequest).length > i;
      });
      clock.advance(attemptMs);
    }
    expect((await listed).errors.map(({ message }) => message)).toEqual([
      `Call(callName=listGroups, deadlineMs=${endMs}, tries=3, nextAllowedTryMs=${endMs}) timed out at ${endMs} after 3 attempt(s)`,
    ]);
  });

  test('to an unknown broker waits for it until the timeout', async () => {
    const cluster = keep(await FakeCluster.start(1));
    const { client, clock } = await clientWithClock(cluster.bootstrap);
    // A client that has not reached any broker in time would blame the address.
    await client.refreshNodes();
    const { describeLogDirs } = await import('../../src/client/admin/cluster/log-dirs.ts');
    const results = await whileTimePasses(clock, 5, describeLogDirs(client, [9], { timeoutMs: 120 }));
    expect(results.get(9)).toMatchObject({ message: 'Timed out waiting for a node assignment. Call: describeLogDirs' });
  });

  test('uses the bootstrap addresses again when all known brokers are gone', async () => {
    const cluster = keep(await FakeCluster.start(2));
    const bootstrap = cluster.broker(1).address;
    const client = await clientOf(bootstrap);
    await client.refreshNodes();
    expect([...client.metadata.brokers.keys()]).toEqual([1, 2]);
    // All known brokers stop, and a new one starts at the bootstrap address.
    const { port } = cluster.broker(1);
    await cluster.close();
    const revived = new FakeCluster();
    const broker = keep(await FakeBroker.start(port));
    broker.nodeId = 7;
    revived.brokers.push(broker);
    broker.on(metadataRequest, metadataResponse, () => revived.metadata(undefined));
    await listTopics(client);
    expect([...client.metadata.brokers.keys()]).toEqual([7]);
  });
});

describe('connections', () => {
  // Goal: a tool needs only one connection to a cluster of one broker, not a second one after the bootstrap.
  test('a bootstrap connection is also used for the broker behind it', async () => {
    const cluster = keep(await FakeCluster.start(1));
    const client = await clientOf(cluster.bootstrap);
    await client.refreshNodes();
    await client.assignNode(1, Date.now() + LONG_TIMEOUT.timeoutMs, 'test');
    expect(cluster.broker(1).connections).toBe(1);
  });

  test('each response goes to its request when many requests are sent at once', async () => {
    const cluster = keep(await FakeCluster.start(1));
    cluster.broker(1).on(metadataRequest, metadataResponse, (body) => ({
      brokers: [{ nodeId: 1, host: '127.0.0.1', port: cluster.broker(1).port }],
      topics: (body.topics ?? []).map((topic) => ({ name: topic.name ?? '' })),
    }));
    const client = await clientOf(cluster.bootstrap);
    const connection = await client.assignNode('any', Date.now() + LONG_TIMEOUT.timeoutMs, 'test');
    const names = Array.from({ length: 200 }, (_, i) => `topic-${i}`);
    const answers = await Promise.all(
      names.map((name) => connection.send(metadataRequest, metadataResponse, { topics: [{ name }] }, LONG_TIMEOUT)),
    );
    expect(answers.map((answer) => answer.topics[0]?.name)).toEqual(names);
    expect(connection.inFlightCount).toBe(0);
  });

  test('a request that is not answered in time closes the connection and fails all other requests on it', async () => {
    const cluster = keep(await FakeCluster.start(1));
    const client = await clientOf(cluster.bootstrap);
    const connection = await client.assignNode('any', Date.now() + LONG_TIMEOUT.timeoutMs, 'test');
    cluster.broker(1).on(metadataRequest, metadataResponse, () => 'silence');
    const send = (timeoutMs: number): Promise<unknown> =>
      connection.send(metadataRequest, metadataResponse, { topics: [] }, { timeoutMs });
    const results = await Promise.allSettled([send(50), send(LONG_TIMEOUT.timeoutMs)]);
    expect(results.map((result) => result.status)).toEqual(['rejected', 'rejected']);
    expect(connection.isOpen).toBe(false);
    await expect(send(50)).rejects.toMatchObject({ errorName: 'NETWORK_EXCEPTION' });
  });

  test('a response with a wrong correlation id closes the connection', async () => {
    const cluster = keep(await FakeCluster.start(1));
    const client = await clientOf(cluster.bootstrap);
    const connection = await client.assignNode('any', Date.now() + LONG_TIMEOUT.timeoutMs, 'test');
    cluster.broker(1).on(metadataRequest, metadataResponse, () => {
      const wrong = Buffer.from('0000000a00007fff000000000000', 'hex');
      for (const socket of cluster.broker(1).sockets) socket.write(wrong);
      return 'silence';
    });
    const answer = connection.send(metadataRequest, metadataResponse, { topics: [] }, LONG_TIMEOUT);
    await expect(answer).rejects.toThrow(/Correlation id for response \(32767\) does not match request/);
  });
});
