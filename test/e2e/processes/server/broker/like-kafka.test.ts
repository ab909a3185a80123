/**
 * Goal: `likeKafka` turns each leniency off, the default keeps it, and the doctor names only clients that would fail on Kafka.
 * test/e2e/interop/kafka/responses/leniencies.ts compares the first answers with Apache Kafka's.
 */

import { type Kafka, Partitioners } from 'kafkajs';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { Diagnosis } from '../../../../../src/admin/doctor/types.ts';
import { errorNameOf } from '../../../../../src/common/protocol/error-codes.ts';
import {
  type FetchResponse,
  fetchRequest,
  fetchResponse,
} from '../../../../../src/common/protocol/messages/01-fetch.ts';
import {
  addOffsetsToTxnRequest,
  addOffsetsToTxnResponse,
} from '../../../../../src/common/protocol/messages/25-add-offsets-to-txn.ts';
import { endTxnRequest, endTxnResponse } from '../../../../../src/common/protocol/messages/26-end-txn.ts';
import type { DescribeConfigsResponse } from '../../../../../src/common/protocol/messages/32-describe-configs.ts';
import type { ShareGroupHeartbeatResponse } from '../../../../../src/common/protocol/messages/76-share-group-heartbeat.ts';
import { type Broker, type StartBrokerOptions, startBroker } from '../../../../../src/index.ts';
import { ottla } from '../../../../support/built-ottla.ts';
import { createKafka } from '../../../../support/kafkajs.ts';
import { freePort } from '../../../../support/processes.ts';
import { connectTo } from '../../../../support/raw-client.ts';
import { coordinatorOf, RawProducer, readCommitted, stableOffset } from '../../../../support/raw-transactions.ts';
import { type RawRequest, sendRawRequest, sendUntilSuccess } from '../../../../support/side-by-side.ts';
import { until } from '../../../../support/wait.ts';

const [BROKER, LOGGER] = [4, 8];
const AUTHORIZER = 'org.apache.kafka.metadata.authorizer.StandardAuthorizer';
const timeoutMs = 30_000;

/** The errors in a response, or NONE. */
async function errorOf({ bootstrapServers }: Pick<Broker, 'bootstrapServers'>, request: RawRequest): Promise<string> {
  const text = JSON.stringify(await sendRawRequest(bootstrapServers, request));
  const codes = new Set(Array.from(text.matchAll(/"errorCode":(-?\d+)/g), ([, code]) => Number(code)));
  if (codes.size > 1) codes.delete(0);
  return [...codes].map(errorNameOf).join();
}

async function configsOf({ bootstrapServers }: Broker, resourceType: number, configurationKeys: string[]) {
  const request: RawRequest = [32, 4, { resources: [{ resourceType, resourceName: '1', configurationKeys }] }];
  const { results } = (await sendRawRequest(bootstrapServers, request)) as DescribeConfigsResponse;
  return Object.fromEntries(results[0]?.configs.map(({ name, value }) => [name, value]) ?? []);
}

const metadata = (name: string, version = 12): RawRequest => [3, version, { topics: [{ name }] }];

function kafkajs({ bootstrapServers }: Broker, clientId: string): Kafka {
  return createKafka(bootstrapServers, { clientId });
}

async function subscribe(broker: Broker, clientId: string, topic: string): Promise<void> {
  const consumer = kafkajs(broker, clientId).consumer({ groupId: clientId });
  await consumer.connect();
  await consumer.subscribe({ topic }).finally(() => consumer.disconnect());
}

async function send(broker: Broker, clientId: string, topic: string): Promise<void> {
  const producer = kafkajs(broker, clientId).producer({ createPartitioner: Partitioners.DefaultPartitioner });
  await producer.connect();
  await producer.send({ topic, messages: [{ value: 'a' }] }).finally(() => producer.disconnect());
}

async function largeCommit(broker: Broker, groupId: string): Promise<string> {
  await stableOffset(broker.bootstrapServers, groupId, 'wide');
  const committedMetadata = 'x'.repeat(30_000);
  const partitions = [0, 1].map((partitionIndex) => ({ partitionIndex, committedOffset: 1, committedMetadata }));
  return errorOf(broker, [8, 8, { groupId, generationIdOrMemberEpoch: -1, topics: [{ name: 'wide', partitions }] }]);
}

let kind: Broker;
let strict: Broker;
const options = {
  page: true,
  topics: [{ name: 'wide', partitions: 2 }],
  config: { 'offset.metadata.max.bytes': 30_000, 'message.max.bytes': 50_000 },
};

beforeAll(async () => {
  [kind, strict] = await Promise.all([startBroker(options), startBroker({ ...options, likeKafka: true })]);
});
afterAll(() => Promise.all([kind.close(), strict.close()]));

describe('likeKafka', () => {
  test('the first requests fail, and their repetitions succeed', async () => {
    await using usual = await startBroker();
    await using fresh = await startBroker({ likeKafka: true });
    const cases: readonly (readonly [RawRequest, string])[] = [
      [metadata('new'), 'UNKNOWN_TOPIC_OR_PARTITION'],
      [metadata('old-client', 0), 'UNKNOWN_TOPIC_OR_PARTITION'],
      [[10, 3, { key: 'g', keyType: 0 }], 'COORDINATOR_NOT_AVAILABLE'],
      [[10, 4, { coordinatorKeys: ['t'], keyType: 1 }], 'COORDINATOR_NOT_AVAILABLE'],
      [[22, 4, { transactionalId: null }], 'COORDINATOR_LOAD_IN_PROGRESS'],
    ];
    for (const [request, error] of cases) {
      expect(await errorOf(fresh, request)).toBe(error);
      await sendUntilSuccess(fresh.bootstrapServers, request);
      expect(await errorOf(usual, request)).toBe('NONE');
    }
  });

  test("kafkajs's subscribe to a new topic throws; without the option it passes", async () => {
    await expect(subscribe(strict, 'early', 'fresh')).rejects.toMatchObject({ type: 'UNKNOWN_TOPIC_OR_PARTITION' });
    await sendUntilSuccess(strict.bootstrapServers, metadata('fresh'));
    await subscribe(strict, 'late', 'fresh');
    await subscribe(kind, 'early', 'fresh');
  });

  test("kafkajs's producer asks again, so the doctor is right to be silent about it", async () => {
    await send(strict, 'writer', 'written');
    expect(await strict.records('written')).toHaveLength(1);
  });

  test('a transaction ends some time after its commit', async () => {
    const address = strict.bootstrapServers;
    const producer = await RawProducer.start(address, 'late');
    const connection = await connectTo(address);
    const topics = [{ topic: 'wide', partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1 << 20 }] }];
    let commits = 0;
    await until('requests overtake the markers', async () => {
      await producer.untilMarkersWritten();
      await producer.add('wide', [0]);
      await producer.write('wide', 'value', { version: 9 });
      commits++;
      // The three requests are sent together, so only a long pause of the broker lets the markers come first.
      const [, fetched, next] = await Promise.all([
        connection.send(endTxnRequest, endTxnResponse, 3, { ...producer.identity, committed: true }),
        connection.send(fetchRequest, fetchResponse, 12, { isolationLevel: 1, topics }),
        connection.send(addOffsetsToTxnRequest, addOffsetsToTxnResponse, 3, { ...producer.identity, groupId: 'g' }),
      ]);
      const { lastStableOffset = 0, highWatermark = 0 } = fetched.responses[0]?.partitions[0] ?? {};
      return lastStableOffset < highWatermark && errorNameOf(next.errorCode) === 'CONCURRENT_TRANSACTIONS';
    });
    connection.close();
    await producer.untilMarkersWritten();
    expect((await readCommitted(address, 'wide')).values).toHaveLength(commits);
  });

  test('a commit that does not fit into a batch is rejected whole', async () => {
    expect(await largeCommit(strict, 'large')).toBe('UNKNOWN_SERVER_ERROR');
    expect(await stableOffset(strict.bootstrapServers, 'large', 'wide')).toBe(-1);
  });

  test("the defaults are Kafka's, and the user's config wins", async () => {
    const names = [
      'group.initial.rebalance.delay.ms',
      'offsets.topic.num.partitions',
      'group.streams.topology.description.plugin.class',
    ];
    const valuesOf = async (broker: Broker) => {
      const configs = await configsOf(broker, BROKER, names);
      return names.map((name) => configs[name]);
    };
    expect(await valuesOf(strict)).toEqual(['3000', '50', null]);
    expect(await valuesOf(kind)).toEqual(['0', '1', expect.stringContaining('InMemory')]);
    const config = { 'group.initial.rebalance.delay.ms': 0, 'offsets.topic.num.partitions': 1 };
    await using own = await startBroker({ likeKafka: true, config });
    expect(await valuesOf(own)).toEqual(['0', '1', null]);
  });

  test('a member of a share group waits for the whole interval', async () => {
    const intervalOf = async ({ bootstrapServers }: Broker) => {
      const join = { groupId: 'queue', memberId: 'm', memberEpoch: 0, subscribedTopicNames: ['wide'] };
      await stableOffset(bootstrapServers, 'queue', 'wide');
      const coordinator = await coordinatorOf(bootstrapServers, 'queue', 0);
      return ((await sendRawRequest(coordinator, [76, 1, join])) as ShareGroupHeartbeatResponse).heartbeatIntervalMs;
    };
    expect(await intervalOf(strict)).toBe(5000);
    expect(await intervalOf(kind)).toBeLessThan(5000);
  });

  test('a fetch waits as long as the client asks', async () => {
    const partitions = [{ partition: 1, fetchOffset: 0, partitionMaxBytes: 1 << 20 }];
    const startMs = performance.now();
    const fetch: RawRequest = [1, 12, { maxWaitMs: 500, minBytes: 1 << 20, topics: [{ topic: 'wide', partitions }] }];
    expect(await errorOf(strict, fetch)).toBe('NONE');
    expect(performance.now() - startMs).toBeGreaterThan(450);
  });

  test.each([
    [{ likeKafka: true }, 'UNKNOWN_SERVER_ERROR'],
    [{}, 'NONE'],
    [{ config: { 'authorizer.class.name': AUTHORIZER } }, 'CLUSTER_AUTHORIZATION_FAILED'],
  ] as [StartBrokerOptions, string][])(
    'with %j, a controller that is asked for users answers %s',
    async (own, error) => {
      const bootstrapServers = `localhost:${await freePort()}`;
      const listeners = `PLAINTEXT://localhost:0,CONTROLLER://${bootstrapServers}`;
      const config = { ...own.config, listeners, 'controller.listener.names': 'CONTROLLER' };
      await using _ = await startBroker({ ...own, config });
      expect(await errorOf({ bootstrapServers }, [50, 0, { users: [] }])).toBe(error);
    },
  );

  test("the last batch of a fetch is cut, and ottla's own consumers pass over it", async () => {
    const values = ['a', 'b', 'c'].map((letter) => letter.repeat(30));
    const sizes: (number | undefined)[] = [];
    for (const broker of [kind, strict]) {
      await broker.createTopic('cut');
      for (const value of values) await broker.produce('cut', [value]);
      const topics = [{ topic: 'cut', partitions: [{ partition: 0, partitionMaxBytes: 190 }] }];
      const { responses } = (await sendRawRequest(broker.bootstrapServers, [1, 12, { topics }])) as FetchResponse;
      sizes.push(responses[0]?.partitions[0]?.records?.length);
    }
    expect(sizes).toEqual([98, 190]);
    const from = ['--bootstrap-server', strict.bootstrapServers, '--topic', 'cut', '--partition', '0', '--offset', '0'];
    const limits = ['--max-messages', '3', '--command-property', 'max.partition.fetch.bytes=190'];
    expect((await ottla('kafka-console-consumer', [...from, ...limits])).stdout.split(/\s+/, 3)).toEqual(values);
  });

  test("a package is no logger, and the name of Kafka's class sets the level of its part", async () => {
    const setLevel = (name: string): RawRequest => [
      44,
      1,
      { resources: [{ resourceType: LOGGER, resourceName: '1', configs: [{ name, value: 'ERROR' }] }] },
    ];
    expect(await errorOf(strict, setLevel('org.apache.kafka.raft'))).toBe('INVALID_CONFIG');
    expect(await errorOf(kind, setLevel('org.apache.kafka.raft'))).toBe('NONE');
    expect(await errorOf(strict, setLevel('kafka.server.KafkaApis'))).toBe('NONE');
    expect(await configsOf(strict, LOGGER, ['kafka.server.KafkaApis', 'kafka.request.logger', 'kafka'])).toEqual({
      'kafka.server.KafkaApis': 'ERROR',
      'kafka.request.logger': 'ERROR',
      kafka: 'INFO',
    });
  });

  test('the first records, the test calls and the registry work', async () => {
    const topics = [{ name: 'seeded', records: [{ value: 'a' }] }];
    await using broker = await startBroker({ likeKafka: true, schemaRegistry: true, topics });
    await broker.produce('unknown', [{ value: 'b' }]);
    expect(await broker.waitForRecords('seeded', 1, { timeoutMs })).toMatchObject([{ value: 'a' }]);
    expect(await broker.records('unknown')).toMatchObject([{ value: 'b' }]);
    const headers = { 'content-type': 'application/json' };
    const body = JSON.stringify({ schema: '"string"' });
    const registered = await fetch(`${broker.url}/subjects/s/versions`, { method: 'POST', headers, body });
    expect(await registered.json()).toMatchObject({ id: 1 });
    await broker.clear();
    expect(await broker.records('seeded')).toEqual([]);
  });

  test('a value that is no boolean is rejected', async () => {
    const wrong = startBroker({ likeKafka: 'yes' as unknown as boolean });
    await expect(wrong).rejects.toThrow('likeKafka must be true or false, received "yes"');
  });
});

describe('the doctor', () => {
  async function notesOf(broker: Broker) {
    const { findings } = (await (await fetch(`${broker.url}/_/doctor?now`)).json()) as Diagnosis;
    return findings.filter(({ rule }) => rule === 'relies-on-kindness');
  }

  test('names the clients that would fail on Kafka, and no others', async () => {
    await using broker = await startBroker(options);
    await send(broker, 'retries', 'produced');
    await subscribe(broker, 'retries', 'produced');
    await broker.produce('from-a-test', [{ value: 'a' }]);
    await ottla('kafka-console-producer', ['--bootstrap-server', broker.bootstrapServers, '--topic', 'tool'], {
      input: 'a\n',
    });
    expect(await broker.records('tool')).toHaveLength(1);
    await sendRawRequest(broker.bootstrapServers, metadata('like-aiokafka', 5));
    expect(await notesOf(broker)).toEqual([]);

    await subscribe(broker, 'billing', 'orders');
    await send(broker, 'billing', 'orders');
    await subscribe(broker, 'audit', 'unwritten');
    await sendRawRequest(broker.bootstrapServers, metadata('like-kafka-go', 8));
    expect(await largeCommit(broker, 'large')).toBe('NONE');
    const notes = await notesOf(broker);
    expect(notes.map(({ severity, about }) => [severity, about.client, about.topic ?? about.group]).sort()).toEqual([
      ['note', 'audit', 'unwritten'],
      ['note', 'billing', 'orders'],
      ['note', 'raw', 'large'],
      ['note', 'raw', 'like-kafka-go'],
    ]);
    expect(notes[0]?.sentence).toMatch(/^Client "billing" .*topic orders.*UNKNOWN_TOPIC_OR_PARTITION.*--like-kafka/);
  });

  test('has nothing to say with the option', async () => {
    await subscribe(strict, 'billing', 'orders').catch(() => {});
    expect(await notesOf(strict)).toEqual([]);
  });
});
