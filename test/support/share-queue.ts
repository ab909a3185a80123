/** A topic with a share group and its members, over the raw protocol. It works with ottla and with Apache Kafka. */

import type { FetchResponse } from '../../src/common/protocol/messages/01-fetch.ts';
import type { MetadataResponse } from '../../src/common/protocol/messages/03-metadata.ts';
import type { FindCoordinatorResponse } from '../../src/common/protocol/messages/10-find-coordinator.ts';
import type { ShareFetchRequestInput, ShareFetchResponse } from '../../src/common/protocol/messages/78-share-fetch.ts';
import { shareFetchRequest, shareFetchResponse } from '../../src/common/protocol/messages/78-share-fetch.ts';
import {
  shareAcknowledgeRequest,
  shareAcknowledgeResponse,
} from '../../src/common/protocol/messages/79-share-acknowledge.ts';
import { forEachRecord } from '../../src/common/records/record-cursor.ts';
import { AcknowledgeType } from '../../src/server/share/partition/acknowledgement.ts';
import { keyedBatchOf } from './batches.ts';
import { connectTo, type KafkaConnection } from './raw-client.ts';
import { type Body, type RawRequest, sendRawRequest, sendUntilSuccess } from './side-by-side.ts';
import { until } from './wait.ts';

type Configs = Readonly<Record<string, string>>;
export type AcknowledgementRange = readonly [firstOffset: number, lastOffset: number, ...types: number[]];

const RESOURCE_GROUP = 32;
const entriesOf = (configs: Configs) => Object.entries(configs).map(([name, value]) => ({ name, value }));

/** The acquired ranges of a response as `first-last#deliveryCount`. */
export function acquiredText({ responses }: ShareFetchResponse): string {
  return responses
    .flatMap(({ partitions }) => partitions.flatMap(({ acquiredRecords }) => acquiredRecords))
    .map(({ firstOffset, lastOffset, deliveryCount }) => `${firstOffset}-${lastOffset}#${deliveryCount}`)
    .join(' ');
}

/** The topic and the group have the same name. The group starts at the earliest offset, unless its configs say otherwise. */
export class ShareQueue {
  readonly name: string;
  /** The address of the topic's leader. */
  bootstrap: string;
  topicId = '';
  partitions: number[] = [];
  readonly #connections: KafkaConnection[] = [];

  constructor(bootstrap: string, name: string) {
    this.bootstrap = bootstrap;
    this.name = name;
  }

  async create(configs: Configs = {}, topic: Body = {}): Promise<this> {
    // A broker that knows the topic also knows the configs, because they come first.
    const all = entriesOf({ 'share.auto.offset.reset': 'earliest', ...configs });
    await sendUntilSuccess(this.bootstrap, [
      44,
      1,
      { resources: [{ resourceType: RESOURCE_GROUP, resourceName: this.name, configs: all }] },
    ]);
    const created = await this.createTopic(this.name, topic);
    this.topicId = created.topicId;
    this.partitions = created.partitions.map((_, i) => i);
    await this.initialize(0, -1);
    return this;
  }

  async createTopic(name: string, topic: Body) {
    await sendRawRequest(this.bootstrap, [
      19,
      7,
      { timeoutMs: 30_000, topics: [{ name, numPartitions: -1, replicationFactor: -1, ...topic }] },
    ]);
    return until(`topic ${name} exists`, async () => {
      const request: RawRequest = [3, 12, { topics: [{ name }], allowAutoTopicCreation: false }];
      return ((await sendRawRequest(this.bootstrap, request)) as MetadataResponse).topics.find(
        ({ errorCode }) => errorCode === 0,
      );
    });
  }

  /** Replaces the stored state, as the group coordinator does for a new group and for new offsets. */
  async initialize(stateEpoch: number, startOffset: number): Promise<void> {
    for (const partition of this.partitions) {
      await sendUntilSuccess(
        await this.#coordinator(partition),
        this.#stateRequest(83, { partition, stateEpoch, startOffset }),
      );
    }
  }

  /** Sends ReadShareGroupState (84) or DeleteShareGroupState (86) for partition 0. */
  async sendStateRequest(apiKey: 84 | 86): Promise<unknown> {
    return sendRawRequest(await this.#coordinator(0), this.#stateRequest(apiKey, { partition: 0, leaderEpoch: 0 }));
  }

  #stateRequest(apiKey: number, partition: Body): RawRequest {
    return [apiKey, 0, { groupId: this.name, topics: [{ topicId: this.topicId, partitions: [partition] }] }];
  }

  #coordinator(partition: number): Promise<string> {
    const request: RawRequest = [10, 6, { keyType: 2, coordinatorKeys: [`${this.name}:${this.topicId}:${partition}`] }];
    return until('there is a share coordinator', async () => {
      const [found] = ((await sendRawRequest(this.bootstrap, request)) as FindCoordinatorResponse).coordinators;
      return found?.errorCode === 0 && `${found.host}:${found.port}`;
    });
  }

  /** Appends batches with these numbers of records. */
  async produce(sizes: readonly number[], { index = 0, value = 'v', timestamp = Date.now() } = {}): Promise<void> {
    for (const size of sizes) {
      const records = keyedBatchOf(Array(size).fill(value), {}, timestamp);
      const topicData = [{ name: this.name, partitionData: [{ index, records }] }];
      await sendUntilSuccess(this.bootstrap, [0, 9, { acks: -1, timeoutMs: 30_000, topicData }]);
    }
  }

  /** Waits for `count` records in partition 0 of `dlq.NAME`. */
  deadLetters(count: number, leader = this.bootstrap) {
    const topics = [{ topic: `dlq.${this.name}`, partitions: [{ partition: 0, partitionMaxBytes: 1 << 20 }] }];
    return until(`there are ${count} dead letters`, async () => {
      const { responses } = (await sendRawRequest(leader, [1, 11, { topics }])) as FetchResponse;
      const letters: { key: string | undefined; value: string | undefined; headers: string[] }[] = [];
      forEachRecord(responses[0]?.partitions[0]?.records ?? Buffer.alloc(0), (cursor) => {
        const headers = cursor.headers().map(({ key, value }) => `${key}=${value}`);
        letters.push({ key: cursor.key()?.toString(), value: cursor.value()?.toString(), headers });
      });
      return letters.length >= count && letters;
    });
  }

  async member(memberId: string, version = 2): Promise<QueueMember> {
    const connection = await connectTo(this.bootstrap);
    this.#connections.push(connection);
    return new QueueMember(this, connection, memberId, version);
  }

  close(): void {
    for (const connection of this.#connections) connection.close();
  }
}

/** A member with its own connection. It counts its session epoch, and acknowledges records of partition 0. */
export class QueueMember {
  readonly connection: KafkaConnection;
  readonly #queue: ShareQueue;
  readonly #memberId: string;
  readonly #version: number;
  #epoch = 0;

  constructor(queue: ShareQueue, connection: KafkaConnection, memberId: string, version: number) {
    this.connection = connection;
    this.#queue = queue;
    this.#memberId = memberId;
    this.#version = version;
  }

  async fetch(fields: ShareFetchRequestInput = {}, ...acknowledged: AcknowledgementRange[]) {
    const limits = { maxWaitMs: 20_000, minBytes: 1, maxBytes: 1 << 20, maxRecords: 500, batchSize: 500 };
    const body = { ...this.#body(acknowledged), ...limits, ...fields };
    return this.#advanceEpoch(
      body,
      await this.connection.send(shareFetchRequest, shareFetchResponse, this.#version, body),
    );
  }

  /** Fetches until it gets records, and returns their ranges as text. */
  acquire(fields: ShareFetchRequestInput = {}): Promise<string> {
    return until(
      'records are acquired',
      async () => acquiredText(await this.fetch({ maxWaitMs: 50, ...fields })) || undefined,
    );
  }

  async acknowledge(fields: ShareFetchRequestInput, ...acknowledged: AcknowledgementRange[]) {
    const body = { ...this.#body(acknowledged), ...fields };
    return this.#advanceEpoch(
      body,
      await this.connection.send(shareAcknowledgeRequest, shareAcknowledgeResponse, this.#version, body),
    );
  }

  #advanceEpoch<T extends { errorCode: number }>({ shareSessionEpoch = 0 }: ShareFetchRequestInput, response: T): T {
    if (response.errorCode === 0) this.#epoch = shareSessionEpoch + 1;
    return response;
  }

  #body(acknowledged: readonly AcknowledgementRange[]) {
    const { name: groupId, topicId } = this.#queue;
    const batches = acknowledged.map(([firstOffset, lastOffset, ...acknowledgeTypes]) => ({
      firstOffset,
      lastOffset,
      acknowledgeTypes,
    }));
    const partitions = this.#queue.partitions.map((i) => ({
      partitionIndex: i,
      acknowledgementBatches: i === 0 ? batches : [],
    }));
    return { groupId, memberId: this.#memberId, shareSessionEpoch: this.#epoch, topics: [{ topicId, partitions }] };
  }
}

/** The group `jobs` on a single broker. Its member has accepted offset 0, released 1, and holds 2-99; 5 records are new. */
export async function busyQueue(bootstrap: string): Promise<ShareQueue> {
  const queue = await new ShareQueue(bootstrap, 'jobs').create({ 'share.record.lock.duration.ms': '60000' });
  await queue.produce([100, 5]);
  await sendUntilSuccess(bootstrap, [10, 3, { key: 'jobs' }]);
  const join: RawRequest = [76, 1, { groupId: 'jobs', memberId: 'a', memberEpoch: 0, subscribedTopicNames: ['jobs'] }];
  await until('the member has the topic', async () =>
    JSON.stringify(await sendRawRequest(bootstrap, join)).includes(queue.topicId),
  );
  const member = await queue.member('a');
  await member.acquire({ maxRecords: 100 });
  await member.acknowledge({}, [0, 1, AcknowledgeType.accept, AcknowledgeType.release]);
  return queue;
}
