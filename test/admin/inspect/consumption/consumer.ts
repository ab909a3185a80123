/** A consumer on the raw protocol that makes the requests of Java's consumer, one step at a time. It notes in the ledger what it gets. */
import { encodeSubscription } from '../../../../src/client/consumer/group/classic-protocol.ts';
import { consumerProtocolAssignment } from '../../../../src/common/protocol/consumer-protocol.ts';
import { ErrorCode } from '../../../../src/common/protocol/error-codes.ts';
import type { FetchResponse } from '../../../../src/common/protocol/messages/01-fetch.ts';
import type { ListOffsetsResponse } from '../../../../src/common/protocol/messages/02-list-offsets.ts';
import type { MetadataResponse } from '../../../../src/common/protocol/messages/03-metadata.ts';
import type { offsetCommitResponse } from '../../../../src/common/protocol/messages/08-offset-commit.ts';
import type { OffsetFetchResponse } from '../../../../src/common/protocol/messages/09-offset-fetch.ts';
import type { JoinGroupResponse } from '../../../../src/common/protocol/messages/11-join-group.ts';
import type { ConsumerGroupHeartbeatResponse } from '../../../../src/common/protocol/messages/68-consumer-group-heartbeat.ts';
import { apis } from '../../../../src/common/protocol/messages/all.ts';
import type { Decoded } from '../../../../src/common/protocol/schema.ts';
import { Writer } from '../../../../src/common/protocol/writer.ts';
import * as batch from '../../../../src/common/records/record-batch.ts';
import { connectTo, type KafkaConnection } from '../../../support/raw-client.ts';
import { committedValues, coordinatorOf } from '../../../support/raw-transactions.ts';
import { type Body, sendRawRequest } from '../../../support/side-by-side.ts';
import { until } from '../../../support/wait.ts';
import type { PartitionLedger } from './ledger.ts';

export interface ConsumerSettings {
  readonly bootstrap: () => string;
  readonly groupId: string;
  readonly clientId: string;
  readonly protocol: 'classic' | 'consumer' | 'assign';
  readonly reset: 'earliest' | 'latest';
  readonly topics: readonly string[];
  /** False for a consumer that is not of the checked group. */
  readonly isChecked: boolean;
  /** True for such a consumer that has the group's client id. */
  readonly isTwin?: boolean;
  /** True to fetch with `read_uncommitted`, as Java's consumer does by default. */
  readonly readsUncommitted?: boolean;
}

interface Place {
  position: number;
  /** The offset of the next fetch, and the fetched records that the application has yet to get. */
  next: number;
  buffer: number[];
}

const LONG_MS = 1_800_000;

const isSuccess = ({ errorCode }: { errorCode: number }): boolean => errorCode === 0;

function assignmentBytes(owned: readonly PartitionLedger[]): Buffer {
  const assignedPartitions = [...new Set(owned.map(({ topic }) => topic))].map((topic) => ({
    topic,
    partitions: owned.filter((it) => it.topic === topic).map(({ partition }) => partition),
  }));
  const writer = new Writer();
  writer.int16(0);
  consumerProtocolAssignment.encode(writer, 0, { assignedPartitions });
  return writer.toBuffer();
}

export async function metadataOf(bootstrap: string): Promise<MetadataResponse> {
  return (await sendRawRequest(bootstrap, [3, 12, { topics: null }])) as MetadataResponse;
}

export function leaderOf(bootstrap: string, { topic, partition }: PartitionLedger): Promise<string> {
  return until(`${topic} has a leader`, async () => {
    const { topics, brokers } = await metadataOf(bootstrap);
    const led = topics.find(({ name }) => name === topic)?.partitions.find((each) => each.partitionIndex === partition);
    const leader = brokers.find(({ nodeId }) => nodeId === led?.leaderId);
    return leader && `${leader.host}:${leader.port}`;
  });
}

export class Consumer {
  readonly settings: ConsumerSettings;
  readonly places = new Map<PartitionLedger, Place>();
  memberId = '';
  generation = -1;
  /** True once it has committed to the present coordinator. */
  hasCommitted = false;
  readonly #connections = new Map<string, KafkaConnection>();
  readonly #addresses = new Map<PartitionLedger | 'coordinator', string>();
  #joinCount = 0;

  constructor(settings: ConsumerSettings) {
    this.settings = settings;
  }

  /** Like Java's consumer, it has one connection for the coordinator and one for each leader. */
  async #send<R>(to: PartitionLedger | 'coordinator', apiKey: number, version: number, body: Body): Promise<R> {
    const { bootstrap, groupId, clientId } = this.settings;
    const address =
      this.#addresses.get(to) ??
      (await (to === 'coordinator' ? coordinatorOf(bootstrap(), groupId, 0) : leaderOf(bootstrap(), to)));
    this.#addresses.set(to, address);
    const key = to === 'coordinator' ? `coordinator ${address}` : address;
    const connection = this.#connections.get(key) ?? Object.assign(await connectTo(address), { clientId });
    this.#connections.set(key, connection);
    const api = apis.get(apiKey);
    if (api === undefined) throw new Error(`there is no API ${apiKey}`);
    return (await connection.send(api.request, api.response, version, body)) as R;
  }

  /** Repeats a request until `resultOf` finds no error in its response. */
  #retry<R, T>(
    to: PartitionLedger | 'coordinator',
    request: [number, number, Body],
    resultOf: (response: R) => T | undefined | false,
  ) {
    return until(`API ${request[0]} succeeds`, async () => {
      const result = resultOf(await this.#send<R>(to, ...request));
      if (result === undefined || result === false) this.#addresses.delete(to);
      return result;
    });
  }

  /** A running member has a connection to its coordinator. One without counts as dead when the broker stops. */
  async showAlive(): Promise<void> {
    const member = { groupId: this.settings.groupId, memberId: this.memberId, generationId: this.generation };
    if (this.memberId !== '') await this.#send('coordinator', 12, 3, member);
  }

  disconnect(): void {
    if (this.settings.isChecked) for (const ledger of this.places.keys()) ledger.hasReconnected = true;
    for (const connection of this.#connections.values()) connection.close();
    this.#connections.clear();
    this.#addresses.clear();
  }

  #join(): [number, number, Body] {
    const { groupId, topics } = this.settings;
    // A changed subscription makes the coordinator start a rebalance.
    const protocols = [{ name: 'range', metadata: encodeSubscription(topics, [], ++this.#joinCount, null) }];
    const timeouts = { sessionTimeoutMs: LONG_MS, rebalanceTimeoutMs: LONG_MS };
    return [11, 5, { groupId, memberId: this.memberId, protocolType: 'consumer', protocols, ...timeouts }];
  }

  async askForMemberId(): Promise<void> {
    const idOf = ({ errorCode, memberId }: JoinGroupResponse) => errorCode === ErrorCode.MEMBER_ID_REQUIRED && memberId;
    this.memberId ||= await this.#retry('coordinator', this.#join(), idOf);
  }

  /** Joins with the classic protocol. Each member knows the assignment, because any of them may be the leader. */
  async joinAndSync(plan: ReadonlyMap<Consumer, readonly PartitionLedger[]>): Promise<void> {
    const joined = await this.#retry('coordinator', this.#join(), (it: JoinGroupResponse) => it.errorCode === 0 && it);
    this.generation = joined.generationId;
    const assignments = [...plan].map(([{ memberId }, owned]) => ({ memberId, assignment: assignmentBytes(owned) }));
    const sync = {
      groupId: this.settings.groupId,
      generationId: this.generation,
      memberId: this.memberId,
      assignments,
    };
    await this.#retry('coordinator', [14, 3, sync], isSuccess);
  }

  /** Sends a heartbeat of the consumer protocol, and takes the assignment in its response. */
  async heartbeat(all: readonly PartitionLedger[], topicIds: ReadonlyMap<string, string>): Promise<boolean> {
    const { groupId, topics } = this.settings;
    const topicPartitions = topics
      .map((topic) => ({
        topicId: topicIds.get(topic),
        partitions: [...this.places.keys()].filter((it) => it.topic === topic).map((it) => it.partition),
      }))
      .filter(({ partitions }) => partitions.length > 0);
    const member = { groupId, memberId: this.memberId, memberEpoch: Math.max(this.generation, 0) };
    const body = { ...member, rebalanceTimeoutMs: LONG_MS, subscribedTopicNames: topics, topicPartitions };
    const succeeded = (response: ConsumerGroupHeartbeatResponse) => response.errorCode === 0 && response;
    const { memberEpoch, assignment } = await this.#retry('coordinator', [68, 1, body], succeeded);
    const before = `${this.generation} ${[...this.places.keys()].map(({ name }) => name).sort()}`;
    this.generation = memberEpoch;
    const isOwned = ({ topic, partition }: PartitionLedger) =>
      assignment?.topicPartitions.some((it) => it.topicId === topicIds.get(topic) && it.partitions.includes(partition));
    if (assignment !== null) await this.own(all.filter(isOwned));
    return before !== `${this.generation} ${[...this.places.keys()].map(({ name }) => name).sort()}`;
  }

  /** Sends a heartbeat that changes nothing. Without one on its new connection, a member soon counts as dead. */
  async keepAlive(): Promise<void> {
    const { groupId, protocol } = this.settings;
    const member = { groupId, memberId: this.memberId };
    if (protocol === 'classic')
      await this.#retry('coordinator', [12, 3, { ...member, generationId: this.generation }], isSuccess);
    if (protocol === 'consumer')
      await this.#retry('coordinator', [68, 1, { ...member, memberEpoch: this.generation }], isSuccess);
  }

  async leave(): Promise<void> {
    const { groupId, protocol } = this.settings;
    const member = { groupId, memberId: this.memberId };
    if (protocol === 'classic') await this.#retry('coordinator', [13, 1, member], isSuccess);
    if (protocol === 'consumer') await this.#retry('coordinator', [68, 1, { ...member, memberEpoch: -1 }], isSuccess);
    await this.own([]);
    this.disconnect();
  }

  /** Gives up the other partitions, and starts in each new one. */
  async own(partitions: readonly PartitionLedger[]): Promise<void> {
    for (const ledger of [...this.places.keys()].filter((it) => !partitions.includes(it))) {
      this.places.delete(ledger);
      if (this.settings.isChecked) ledger.consumer = undefined;
    }
    for (const ledger of partitions.filter((it) => !this.places.has(it))) {
      const committed = await this.#committed(ledger);
      const start = committed >= 0 ? committed : await this.#resetOffset(ledger);
      if (this.settings.isChecked) ledger.consumer = { start, position: start };
      if (this.settings.isChecked)
        ledger.isConsumerAnonymous = this.settings.protocol === 'assign' && !this.hasCommitted;
      if (this.settings.protocol !== 'assign') Object.assign(ledger, { hasHadMember: true, wasAssigned: true });
      this.seek(ledger, start);
      await this.fetch(ledger, 1);
    }
  }

  async #committed({ topic, partition }: PartitionLedger): Promise<number> {
    const { groupId } = this.settings;
    if (groupId === '') return -1;
    const body = { groupId, requireStable: true, topics: [{ name: topic, partitionIndexes: [partition] }] };
    return this.#retry('coordinator', [9, 7, body], ({ topics }: OffsetFetchResponse) => {
      return topics[0]?.partitions.find(({ errorCode }) => errorCode === 0)?.committedOffset;
    });
  }

  #resetOffset(ledger: PartitionLedger): Promise<number> {
    const partitions = [{ partitionIndex: ledger.partition, timestamp: this.settings.reset === 'latest' ? -1 : -2 }];
    const body = { replicaId: -1, isolationLevel: 1, topics: [{ name: ledger.topic, partitions }] };
    return this.#retry(ledger, [2, 7, body], ({ topics }: ListOffsetsResponse) => {
      return topics[0]?.partitions.find(({ errorCode }) => errorCode === 0)?.offset;
    });
  }

  seek(ledger: PartitionLedger, offset: number): void {
    if (this.settings.isTwin) {
      ledger.isReadByTwin = true;
      ledger.doubt('a seek of a twin', this.places.get(ledger)?.next ?? 0, offset);
    }
    this.places.set(ledger, { position: offset, next: offset, buffer: [] });
    this.#moveTo(ledger, offset);
  }

  #moveTo(ledger: PartitionLedger, position: number): void {
    Object.assign(this.places.get(ledger) ?? {}, { position });
    if (!this.settings.isChecked || ledger.consumer === undefined) return;
    ledger.consumer = { start: Math.min(ledger.consumer.start, position), position };
    ledger.reach(position);
  }

  /** Fetches once, and follows `auto.offset.reset` when the offset is out of range. */
  async fetch(ledger: PartitionLedger, partitionMaxBytes: number): Promise<void> {
    const place = this.places.get(ledger);
    if (place === undefined) return;
    const partitions = [{ partition: ledger.partition, fetchOffset: place.next, partitionMaxBytes }];
    const isolationLevel = this.settings.readsUncommitted ? 0 : 1;
    const body = { isolationLevel, topics: [{ topic: ledger.topic, partitions }] };
    const fetched = await this.#retry(ledger, [1, 12, body], ({ responses }: FetchResponse) =>
      responses[0]?.partitions.find(({ errorCode }) => errorCode === 0 || errorCode === ErrorCode.OFFSET_OUT_OF_RANGE),
    );
    if (fetched.errorCode !== 0) {
      this.process(ledger, Number.POSITIVE_INFINITY);
      this.seek(ledger, await this.#resetOffset(ledger));
      return this.fetch(ledger, partitionMaxBytes);
    }
    const records = fetched.records ?? Buffer.alloc(0);
    const offsets = committedValues(records, fetched.abortedTransactions ?? []).map(Number);
    const wanted = offsets.filter((offset) => offset >= place.next);
    place.buffer.push(...wanted);
    const from = place.next;
    for (let at = 0; at < records.length; at += batch.batchSizeBytes(records, at))
      place.next = batch.lastOffset(records, at) + 1;
    if (this.settings.isTwin) for (let offset = from; offset < place.next; offset++) ledger.fetchedByTwins.add(offset);
    if (!this.settings.isChecked) return;
    for (const offset of wanted) ledger.fetched.add(offset);
    for (let offset = from; offset < place.next; offset++)
      if (ledger.slots[offset] !== 'record') ledger.fetchedFillers.add(offset);
  }

  /** Hands up to `count` fetched records to the application. */
  process(ledger: PartitionLedger, count: number): void {
    const place = this.places.get(ledger);
    if (place === undefined) return;
    const offsets = place.buffer.splice(0, count);
    if (this.settings.isChecked) for (const offset of offsets) ledger.processed.add(offset);
    this.#moveTo(ledger, place.buffer.length === 0 ? place.next : (offsets.at(-1) ?? place.position - 1) + 1);
  }

  /** Commits the positions. With `mayFail` it tries only once. */
  async commit(mayFail = false): Promise<void> {
    if (this.places.size === 0) return;
    const member = {
      groupId: this.settings.groupId,
      memberId: this.memberId,
      generationIdOrMemberEpoch: this.generation,
    };
    const topics = [...new Set([...this.places.keys()].map(({ topic }) => topic))].map((name) => ({
      name,
      partitions: [...this.places]
        .filter(([{ topic }]) => topic === name)
        .map(([{ partition }, { position }]) => ({ partitionIndex: partition, committedOffset: position })),
    }));
    const { isStored } = await this.#retry(
      'coordinator',
      [8, 9, { ...member, topics }],
      (response: Decoded<typeof offsetCommitResponse>) => {
        const isStored = response.topics.every(({ partitions }) =>
          partitions.every(({ errorCode }) => errorCode === 0),
        );
        return (isStored || mayFail) && { isStored };
      },
    );
    this.hasCommitted ||= isStored;
    if (isStored && this.settings.isChecked) for (const [ledger, { position }] of this.places) ledger.commit(position);
  }
}
