/**
 * A transactional producer and a read_committed consumer on the raw protocol. The producer retries nothing by itself.
 */
import type { ExactInt64 } from '../../src/common/base/java/exact-int64.ts';
import { ErrorCode, errorInfo } from '../../src/common/protocol/error-codes.ts';
import type { ProduceResponse } from '../../src/common/protocol/messages/00-produce.ts';
import type { FetchResponse } from '../../src/common/protocol/messages/01-fetch.ts';
import type { OffsetFetchResponse } from '../../src/common/protocol/messages/09-offset-fetch.ts';
import type { FindCoordinatorResponse } from '../../src/common/protocol/messages/10-find-coordinator.ts';
import type { InitProducerIdResponse } from '../../src/common/protocol/messages/22-init-producer-id.ts';
import type { EndTxnResponse } from '../../src/common/protocol/messages/26-end-txn.ts';
import type { DescribeTransactionsResponse } from '../../src/common/protocol/messages/65-describe-transactions.ts';
import * as batch from '../../src/common/records/record-batch.ts';
import { forEachRecord } from '../../src/common/records/record-cursor.ts';
import { batchOf } from './batches.ts';
import { type Body, type RawRequest, sendRawRequest, sendUntilSuccess } from './side-by-side.ts';
import { until } from './wait.ts';

async function send<R>(address: string, request: RawRequest): Promise<R> {
  const response = await sendRawRequest(address, request);
  if (typeof response === 'string') throw new Error(response);
  return response as R;
}

/** The address of the coordinator of a group (key type 0) or a transactional id (1). */
export function coordinatorOf(bootstrap: string, key: string, keyType: number): Promise<string> {
  return until(`${key} has a coordinator`, async () => {
    const { errorCode, host, port } = await send<FindCoordinatorResponse>(bootstrap, [10, 3, { key, keyType }]);
    return errorCode === 0 && `${host}:${port}`;
  });
}

export class RawProducer {
  readonly transactionalId: string;
  /** The address of the coordinator, and the default for all other requests. */
  address: string;
  producerId = -1;
  producerEpoch = -1;
  #sequences = new Map<string, number>();

  constructor(address: string, transactionalId: string) {
    this.address = address;
    this.transactionalId = transactionalId;
  }

  /** Finds the coordinator and gets an epoch. */
  static async start(bootstrap: string, transactionalId: string, transactionTimeoutMs = 900_000): Promise<RawProducer> {
    const producer = new RawProducer(bootstrap, transactionalId);
    await until(`${transactionalId} has an epoch`, async () => {
      producer.address = await coordinatorOf(bootstrap, transactionalId, 1);
      return (await producer.init(5, { transactionTimeoutMs })).errorCode === 0;
    });
    return producer;
  }

  /** A producer in the same state, apart from `changes`. */
  copy(changes: Partial<RawProducer> = {}): RawProducer {
    const copy = Object.assign(new RawProducer(this.address, this.transactionalId), this.identity, changes);
    copy.#sequences = new Map(this.#sequences);
    return copy;
  }

  get identity() {
    return { transactionalId: this.transactionalId, producerId: this.producerId, producerEpoch: this.producerEpoch };
  }

  #updateIdAndEpoch<R extends { producerId: ExactInt64; producerEpoch: number }>(response: R): R {
    if (Number(response.producerId) < 0) return response;
    this.producerId = Number(response.producerId);
    this.producerEpoch = response.producerEpoch;
    this.#sequences.clear();
    return response;
  }

  async init(version = 5, body: Body = {}): Promise<InitProducerIdResponse> {
    const request = { ...this.identity, transactionTimeoutMs: 900_000, ...body };
    return this.#updateIdAndEpoch(await send<InitProducerIdResponse>(this.address, [22, version, request]));
  }

  add(name: string, partitions: readonly number[], version = 3, verifyOnly = false): Promise<unknown> {
    const topics = [{ name, partitions }];
    const clientBody = {
      v3AndBelowTransactionalId: this.transactionalId,
      v3AndBelowProducerId: this.producerId,
      v3AndBelowProducerEpoch: this.producerEpoch,
      v3AndBelowTopics: topics,
    };
    const brokerBody = { transactions: [{ ...this.identity, verifyOnly, topics }] };
    return send(this.address, [24, version, version < 4 ? clientBody : brokerBody]);
  }

  addOffsets(groupId: string, version = 4): Promise<unknown> {
    return send(this.address, [25, version, { ...this.identity, groupId }]);
  }

  /** Writes one record. From version 12 on, that adds the partition. */
  async write(name: string, value: string, { index = 0, version = 12, leader = this.address } = {}) {
    const baseSequence = this.#sequences.get(`${name}-${index}`) ?? 0;
    const records = batchOf([value], { ...this.identity, baseSequence, isTransactional: true }, Date.now());
    const topicData = [{ name, partitionData: [{ index, records }] }];
    const request = { transactionalId: this.transactionalId, acks: -1, timeoutMs: 30_000, topicData };
    const result = (await send<ProduceResponse>(leader, [0, version, request])).responses[0]?.partitionResponses[0];
    if (result === undefined) throw new Error('the response has no partition');
    if (result.errorCode === 0) this.#sequences.set(`${name}-${index}`, baseSequence + 1);
    return result;
  }

  /** Repeats a write while its error is retriable; throws any other error. */
  async untilWritten(...write: Parameters<RawProducer['write']>): Promise<void> {
    await until('the record is written', async () => {
      const { errorCode } = await this.write(...write);
      if (errorCode !== 0 && !errorInfo(errorCode).retriable) throw new Error(`produce failed with ${errorCode}`);
      return errorCode === 0;
    });
  }

  /** Commits an offset for partition 0. From version 5 on, that adds the group. */
  async commitOffset(groupId: string, name: string, committedOffset: number, version = 5, body: Body = {}) {
    const topics = [{ name, partitions: [{ partitionIndex: 0, committedOffset }] }];
    const coordinator = await coordinatorOf(this.address, groupId, 0);
    return send<unknown>(coordinator, [28, version, { ...this.identity, groupId, topics, ...body }]);
  }

  /** Commits or aborts, and waits for the markers. */
  async end(committed: boolean, version = 5): Promise<EndTxnResponse> {
    const response = await this.sendEndTxn(committed, version);
    await this.untilMarkersWritten();
    return response;
  }

  async sendEndTxn(committed: boolean, version = 5): Promise<EndTxnResponse> {
    return this.#updateIdAndEpoch(
      await send<EndTxnResponse>(this.address, [26, version, { ...this.identity, committed }]),
    );
  }

  /** Writes a marker to partition 0, as a coordinator or an administrator does. */
  writeMarker(name: string, body: Body = {}, version = 2): Promise<unknown> {
    const marker = { ...this.identity, topics: [{ name, partitionIndexes: [0] }], ...body };
    return send(this.address, [27, version, { markers: [marker] }]);
  }

  async describe() {
    const request = { transactionalIds: [this.transactionalId] };
    return (await send<DescribeTransactionsResponse>(this.address, [65, 0, request])).transactionStates[0];
  }

  /** The description, when the coordinator is loaded and no marker is missing. */
  untilMarkersWritten() {
    return until(`${this.transactionalId} is not ending`, async () => {
      const state = await this.describe();
      return state && !errorInfo(state.errorCode).retriable && !state.transactionState.startsWith('Prepare') && state;
    });
  }
}

/** Fetches a partition from its start as a read_committed consumer, when the broker serves it. */
export async function readCommitted(leader: string, topic: string, partition = 0) {
  const topics = [{ topic, partitions: [{ partition, fetchOffset: 0, partitionMaxBytes: 1 << 20 }] }];
  const { records, abortedTransactions, lastStableOffset, highWatermark } = await until(
    `${topic} is served`,
    async () => {
      const { responses } = await send<FetchResponse>(leader, [1, 12, { isolationLevel: 1, topics }]);
      return responses[0]?.partitions.find(({ errorCode }) => errorCode === 0);
    },
  );
  const values = committedValues(records ?? Buffer.alloc(0), abortedTransactions ?? []);
  return { values, abortedTransactions, lastStableOffset, highWatermark };
}

/** The values that a read_committed consumer takes from the batches of a fetch. */
export function committedValues(
  records: Buffer,
  aborted: readonly { producerId: ExactInt64; firstOffset: number }[],
): string[] {
  const values: string[] = [];
  const lastMarkers = new Map<number, number>();
  for (let at = 0; at < records.length; at += batch.batchSizeBytes(records, at)) {
    const id = batch.producerId(records, at);
    const offset = batch.baseOffset(records, at);
    const isAborted = aborted.some(
      ({ producerId, firstOffset }) =>
        producerId === id && firstOffset <= offset && firstOffset > (lastMarkers.get(id) ?? -1),
    );
    if (batch.isControl(records, at)) lastMarkers.set(id, offset);
    else if (!isAborted) {
      const bytes = records.subarray(at, at + batch.batchSizeBytes(records, at));
      forEachRecord(bytes, (cursor) => void values.push(String(cursor.value())));
    }
  }
  return values;
}

/** A group's offset for partition 0, when its coordinator is loaded; `unstable` while a transaction may change it. */
export function stableOffset(bootstrap: string, groupId: string, name: string): Promise<number | 'unstable'> {
  return until(`${groupId} is loaded`, async () => {
    const request = { groupId, requireStable: true, topics: [{ name, partitionIndexes: [0] }] };
    const { topics } = await send<OffsetFetchResponse>(await coordinatorOf(bootstrap, groupId, 0), [9, 7, request]);
    const partition = topics[0]?.partitions[0];
    if (partition?.errorCode === ErrorCode.UNSTABLE_OFFSET_COMMIT) return 'unstable';
    return partition?.errorCode === 0 && partition.committedOffset;
  });
}

/** Creates a topic with two partitions on a single broker, and waits until it and the group of its name are served. */
export async function createTopicAndGroup(bootstrap: string, name: string): Promise<void> {
  await sendUntilSuccess(bootstrap, [
    19,
    7,
    { topics: [{ name, numPartitions: 2, replicationFactor: 1 }], timeoutMs: 30_000 },
  ]);
  for (const partition of [0, 1]) await readCommitted(bootstrap, name, partition);
  await stableOffset(bootstrap, name, name);
}
