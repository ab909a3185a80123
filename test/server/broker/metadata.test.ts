/** Goal: Metadata, DescribeCluster and DescribeTopicPartitions answer as in Kafka, in every version. */
import { describe, expect, test } from 'vitest';
import { ErrorCode } from '../../../src/common/protocol/error-codes.ts';
import { metadataRequest, metadataResponse } from '../../../src/common/protocol/messages/03-metadata.ts';
import { createTopicsRequest, createTopicsResponse } from '../../../src/common/protocol/messages/19-create-topics.ts';
import {
  describeConfigsRequest,
  describeConfigsResponse,
} from '../../../src/common/protocol/messages/32-describe-configs.ts';
import {
  describeClusterRequest,
  describeClusterResponse,
} from '../../../src/common/protocol/messages/60-describe-cluster.ts';
import {
  describeTopicPartitionsRequest,
  describeTopicPartitionsResponse,
} from '../../../src/common/protocol/messages/75-describe-topic-partitions.ts';
import type { KafkaConnection } from '../../support/raw-client.ts';
import { brokers } from './harness.ts';

const { start, connect, withTopic } = brokers();

async function metadata(
  connection: KafkaConnection,
  version: number,
  topics: { name?: string | null; topicId?: string }[] | null,
  allowAutoTopicCreation = false,
) {
  return connection.send(metadataRequest, metadataResponse, version, {
    topics,
    ...(version >= 4 ? { allowAutoTopicCreation } : {}),
  });
}

describe('Metadata', () => {
  test.each([0, 1, 2, 4, 5, 7, 8, 9, 10, 11, 12, 13])('v%i shows the broker and the topic', async (version) => {
    const { broker, connection } = await withTopic({ clusterId: 'my-cluster' });
    const response = await metadata(connection, version, [{ name: 't' }]);
    expect(response.brokers).toMatchObject([{ nodeId: 1, host: 'localhost', port: broker.port }]);
    if (version >= 1) expect(response.controllerId).toBe(1);
    if (version >= 2) expect(response.clusterId).toBe('my-cluster');
    expect(response.topics).toMatchObject([
      { errorCode: 0, name: 't', partitions: [{ errorCode: 0, leaderId: 1, replicaNodes: [1], isrNodes: [1] }] },
    ]);
    if (version >= 10) expect(response.topics[0]?.topicId).not.toBe('AAAAAAAAAAAAAAAAAAAAAA');
  });

  test('null asks for all topics from v1 on, an empty list in v0', async () => {
    const { connection } = await withTopic({ topics: ['a', 'b'] });
    const names = async (version: number, topics: [] | null) =>
      (await metadata(connection, version, topics)).topics.map(({ name }) => name).sort();
    expect(await names(0, [])).toEqual(['a', 'b']);
    expect(await names(1, null)).toEqual(['a', 'b']);
    expect(await names(1, [])).toEqual([]);
  });

  test('topics are found by id from v12 on; an unknown id is UNKNOWN_TOPIC_ID', async () => {
    const { connection } = await withTopic();
    const topicId = (await metadata(connection, 12, [{ name: 't' }])).topics[0]?.topicId ?? '';
    const found = await metadata(connection, 12, [{ name: null, topicId }]);
    expect(found.topics).toMatchObject([{ errorCode: 0, name: 't', topicId }]);
    const unknown = await metadata(connection, 12, [{ name: null, topicId: 'kEkOrYngTSyEGigPJ1IRkg' }]);
    expect(unknown.topics).toMatchObject([{ errorCode: ErrorCode.UNKNOWN_TOPIC_ID, name: null }]);
    const early = await metadata(connection, 10, [{ name: 't', topicId }]);
    expect(early.topics).toMatchObject([{ errorCode: ErrorCode.INVALID_REQUEST }]);
  });

  test('a missing topic is created with the defaults of the broker, if the request allows it', async () => {
    const { connection } = await withTopic({ config: { 'num.partitions': 3 } });
    expect((await metadata(connection, 9, [{ name: 'not-wanted' }])).topics).toMatchObject([
      { errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, name: 'not-wanted', partitions: [] },
    ]);
    const [wanted] = (await metadata(connection, 9, [{ name: 'wanted' }], true)).topics;
    expect(wanted).toMatchObject({ errorCode: 0, partitions: [{ errorCode: 0, leaderId: 1 }, {}, {}] });
    expect((await metadata(connection, 9, null)).topics.map(({ name }) => name).sort()).toEqual(['t', 'wanted']);
  });

  test('an internal topic that a client asks for gets the configs that Apache Kafka gives it', async () => {
    const { connection } = await withTopic({ config: { 'share.coordinator.state.topic.min.isr': 2 } });
    const names = ['__consumer_offsets', '__transaction_state', '__share_group_state'];
    const asked = names.map((name) => ({ name }));
    await metadata(connection, 12, asked, true);
    expect((await metadata(connection, 12, asked)).topics.map(({ partitions }) => partitions.length)).toEqual([
      1, 1, 1,
    ]);
    const { results } = await connection.send(describeConfigsRequest, describeConfigsResponse, 4, {
      resources: names.map((resourceName) => ({ resourceType: 2, resourceName, configurationKeys: null })),
    });
    const ofTopic = results.map(({ configs }) => {
      const own = configs.filter(({ configSource }) => configSource === 1);
      return Object.fromEntries(own.map(({ name, value }) => [name, value]));
    });
    const segment = { 'segment.bytes': '104857600' };
    expect(ofTopic).toMatchObject([
      { ...segment, 'cleanup.policy': 'compact', 'compression.type': 'producer' },
      { ...segment, 'cleanup.policy': 'compact', 'compression.type': 'uncompressed' },
      {
        ...segment,
        'cleanup.policy': 'delete',
        'retention.ms': '-1',
        'compression.type': 'producer',
        'min.insync.replicas': '2',
      },
    ]);
  });

  test('two clients can ask for the same new topic; a topic that cannot be created is rejected at once', async () => {
    const { broker, connection } = await withTopic();
    const other = await connect(broker);
    const answers = await Promise.all(
      [connection, other].map((one) => metadata(one, 9, [{ name: 'both' }, { name: 'both' }], true)),
    );
    expect(answers.map(({ topics }) => topics.map(({ errorCode }) => errorCode))).toEqual([[0], [0]]);
    const { connection: alone } = await withTopic({ config: { 'default.replication.factor': 3 }, topics: [] });
    expect((await metadata(alone, 9, [{ name: 'x' }], true)).topics).toMatchObject([
      { errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION },
    ]);
  });

  test('an invalid name is rejected, and auto.create.topics.enable=false creates no topics', async () => {
    const { connection } = await withTopic({ config: { 'auto.create.topics.enable': false } });
    expect((await metadata(connection, 9, [{ name: 'a b' }], true)).topics).toMatchObject([
      { errorCode: ErrorCode.INVALID_TOPIC_EXCEPTION },
    ]);
    await metadata(connection, 9, [{ name: 'x' }], true);
    expect((await metadata(connection, 9, null)).topics.map(({ name }) => name)).toEqual(['t']);
  });

  test('the response has the advertised address, or without one the address that the client used', async () => {
    const broker = await start({ config: { listeners: 'PLAINTEXT://0.0.0.0:0' } });
    const own = await metadata(await connect({ ...broker, bootstrapServers: `127.0.0.1:${broker.port}` }), 9, []);
    expect(own.brokers).toMatchObject([{ host: '127.0.0.1', port: broker.port }]);
    const config = {
      listeners: 'PLAINTEXT://127.0.0.1:0',
      'advertised.listeners': 'PLAINTEXT://kafka.example.org:1234',
    };
    const hidden = await start({ config });
    const told = await metadata(await connect({ ...hidden, bootstrapServers: `127.0.0.1:${hidden.port}` }), 9, []);
    expect(told.brokers).toMatchObject([{ host: 'kafka.example.org', port: 1234 }]);
  });
});

describe('DescribeCluster', () => {
  test('lists the brokers, and rejects a request for controllers', async () => {
    const broker = await start({ clusterId: 'c1' });
    const connection = await connect(broker);
    const response = await connection.send(describeClusterRequest, describeClusterResponse, 2, { endpointType: 1 });
    expect(response).toMatchObject({ errorCode: 0, clusterId: 'c1', controllerId: 1, endpointType: 1 });
    expect(response.brokers).toMatchObject([{ brokerId: 1, port: broker.port, isFenced: false }]);
    const wrong = await connection.send(describeClusterRequest, describeClusterResponse, 1, { endpointType: 2 });
    expect(wrong.errorCode).toBe(ErrorCode.MISMATCHED_ENDPOINT_TYPE);
    const unknown = await connection.send(describeClusterRequest, describeClusterResponse, 1, { endpointType: 9 });
    expect(unknown.errorCode).toBe(ErrorCode.UNSUPPORTED_ENDPOINT_TYPE);
  });
});

describe('DescribeTopicPartitions', () => {
  test('pages through topics and partitions by name', async () => {
    const topics = [
      { name: 'b', partitions: 3 },
      { name: 'a', partitions: 2 },
    ];
    const { connection } = await withTopic({ topics });
    const seen: string[] = [];
    let cursor: { topicName: string; partitionIndex: number } | null = null;
    for (let page = 0; page < 10; page++) {
      const response: Awaited<ReturnType<typeof ask>> = await ask(connection, cursor);
      for (const { name, partitions } of response.topics) {
        for (const { partitionIndex } of partitions) seen.push(`${name}-${partitionIndex}`);
      }
      cursor = response.nextCursor;
      if (cursor === null) break;
    }
    expect(seen).toEqual(['a-0', 'a-1', 'b-0', 'b-1', 'b-2']);
  });

  const ask = (connection: KafkaConnection, cursor: { topicName: string; partitionIndex: number } | null) =>
    connection.send(describeTopicPartitionsRequest, describeTopicPartitionsResponse, 0, {
      topics: [],
      responsePartitionLimit: 2,
      cursor,
    });

  test('has an error for a missing topic', async () => {
    const { connection } = await withTopic();
    const response = await connection.send(describeTopicPartitionsRequest, describeTopicPartitionsResponse, 0, {
      topics: [{ name: 'none' }, { name: 't' }],
    });
    expect(response.topics.map(({ name, errorCode }) => [name, errorCode])).toEqual([
      ['none', ErrorCode.UNKNOWN_TOPIC_OR_PARTITION],
      ['t', 0],
    ]);
  });
});

test('a new topic is in the metadata as soon as the CreateTopics response arrives', async () => {
  const { connection } = await withTopic();
  await connection.send(createTopicsRequest, createTopicsResponse, 7, {
    topics: [{ name: 'new', numPartitions: 2, replicationFactor: 1 }],
    timeoutMs: 5000,
  });
  const response = await metadata(connection, 9, [{ name: 'new' }]);
  expect(response.topics).toMatchObject([{ errorCode: 0, partitions: [{ leaderId: 1 }, { leaderId: 1 }] }]);
});
