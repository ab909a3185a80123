import { checkBatch, completeBatches } from '../../../client/consumer/assigned-partition.ts';
import { BatchFilter } from '../../../client/consumer/batch-filter.ts';
import { type FetchOnceResult, fetchOnce, type PartitionData } from '../../../client/consumer/fetch-once.ts';
import { topicAuthorizationError } from '../../../client/diagnostics/authorization-errors.ts';
import { KafkaClient } from '../../../client/index.ts';
import { pollUntil } from '../../../common/base/async/deadline.ts';
import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { partitionName } from '../../../common/base/topic-partition.ts';
import { ZERO_UUID } from '../../../common/base/uuid.ts';
import { errorOf, isRetriable, throwIfError, timeoutError, withReason } from '../../../common/network/errors.ts';
import * as batch from '../../../common/records/record-batch.ts';
import type { TopicDecoder } from '../../../schema-registry/index.ts';
import type { TestApiSession } from '../session.ts';
import type { ConsumedTestRecord } from './records.ts';
import { openDecoder } from './schemas.ts';
import { ignoreUnknownTopic, readTopicOffsets, TopicChangedError, type TopicOffsets } from './topic-offsets.ts';

/** The size of a response, unless its first batch is larger. */
export const FETCH_MAX_BYTES = 512 * 1024;
/** The number of partitions in one fetch of a read. */
export const MAX_FETCH_PARTITIONS = 100;
/** The leader of a new topic may not serve it yet. */
const RETRY_MS = 5;
const MAX_RETRY_MS = 100;
/** After this time the metadata is refreshed, in case the partition has a new leader. */
const CONNECT_TIMEOUT_MS = 500;

/** The committed batches that a fetch has found in one partition. */
export interface FetchedBatches {
  /** Reused by the next response. */
  readonly bytes: Buffer;
  /** The positions of the batches in `bytes`. The first one may begin before the offset that was asked for. */
  readonly batchPositions: readonly number[];
  readonly nextOffset: number;
}

/** A fetch position in a partition. */
export interface ReaderPosition {
  readonly partition: number;
  readonly fetchOffset: number;
  /** Receives the batches, and advances `fetchOffset` past them. */
  onFetched(fetched: FetchedBatches): void;
}

/** Fetches the committed batches of one topic on demand, without buffering. */
export class TopicReader {
  readonly topic: string;
  readonly client: KafkaClient;
  /** The partitions whose last stable offset was below the high watermark in the last response. */
  readonly unstablePartitions = new Set<number>();
  /** Names the partitions that had no leader at the last refresh. */
  leaderlessMessage: string | undefined;
  readonly #session: TestApiSession;
  /** The result of the last refresh. */
  #offsets: TopicOffsets = { topicId: ZERO_UUID, partitions: [] };
  #decoder: Promise<TopicDecoder> | undefined;

  private constructor(session: TestApiSession, topic: string, client: KafkaClient) {
    this.#session = session;
    this.topic = topic;
    this.client = client;
  }

  /** The caller closes the reader. */
  static async open(session: TestApiSession, topic: string): Promise<TopicReader> {
    const settings = new Map([...session.clientProperties, ['retry.backoff.ms', String(RETRY_MS)]]);
    const environment = { ...session.clientEnvironment, reusesMemory: true };
    return new TopicReader(session, topic, await KafkaClient.create('consumer', settings, environment));
  }

  /** Ends the reader; a running call fails. */
  close(): void {
    this.client.close();
    void this.#decoder?.then(
      (decoder) => decoder.close(),
      () => {},
    );
  }

  /** Throws KafkaError UNKNOWN_TOPIC_OR_PARTITION when there is no such topic. */
  async refreshOffsets(): Promise<TopicOffsets> {
    const current = await readTopicOffsets(this.client, this.topic, (text) => {
      this.leaderlessMessage = text;
    }).catch((error: unknown) => {
      const isTimeout = error instanceof KafkaError && error.errorName === 'REQUEST_TIMED_OUT';
      throw isTimeout && this.leaderlessMessage !== undefined
        ? withReason(timeoutError(this.leaderlessMessage, error), 'no-leader')
        : error;
    });
    if (current.topicId !== this.#offsets.topicId) this.unstablePartitions.clear();
    this.#offsets = current;
    return current;
  }

  /**
   * Fetches until the first position has received batches. The others are requested once, and may get none. Throws
   * {@link TopicChangedError}.
   */
  async fetch([first, ...others]: readonly ReaderPosition[], partitionMaxBytes: number): Promise<void> {
    if (first === undefined) return;
    const { partition, fetchOffset } = first;
    // `fetchOffset` does not show this, because the receiver may drop its batches at once.
    let isServed = false;
    const onFetched = (fetched: FetchedBatches): void => {
      isServed = true;
      first.onFetched(fetched);
    };
    let failure: unknown;
    const pauseMs = (retries: number): number => Math.min(RETRY_MS * 2 ** retries, MAX_RETRY_MS);
    await pollUntil(this.client.pollOptions(this.client.config.defaultApiTimeoutMs, pauseMs), async (_, retries) => {
      if (retries > 0) await this.#checkUnchanged(partition, fetchOffset);
      failure = await this.tryFetch([{ partition, fetchOffset, onFetched }, ...others.splice(0)], partitionMaxBytes, 0);
      return isServed;
    });
    if (!isServed)
      throw timeoutError(`no broker serves the records of ${partitionName(this.topic, partition)}`, failure);
  }

  async #checkUnchanged(partition: number, fetchOffset: number): Promise<void> {
    const before = this.#offsets;
    const current = await this.refreshOffsets().catch(ignoreUnknownTopic);
    if (current?.topicId !== before.topicId || (current.partitions[partition]?.endOffset ?? 0) <= fetchOffset)
      throw new TopicChangedError(this.topic);
  }

  /**
   * Sends one fetch to each leader. Returns a retriable error, and throws any other once all leaders have responded.
   */
  async tryFetch(positions: readonly ReaderPosition[], partitionMaxBytes: number, maxWaitMs: number): Promise<unknown> {
    const byLeader = new Map<number, ReaderPosition[]>();
    for (const position of positions)
      getOrInsert(byLeader, this.#offsets.partitions[position.partition]?.leaderId ?? -1, () => []).push(position);
    const results = await Promise.allSettled(
      Array.from(byLeader, ([leaderId, leaderPositions]) =>
        this.#fetchFrom(leaderId, leaderPositions, partitionMaxBytes, maxWaitMs),
      ),
    );
    const failures = results.flatMap((result) => (result.status === 'rejected' ? [result.reason] : []));
    for (const failure of failures) if (!shouldRetry(failure)) throw failure;
    return failures[0];
  }

  async #fetchFrom(
    leaderId: number,
    leaderPositions: ReaderPosition[],
    partitionMaxBytes: number,
    maxWaitMs: number,
  ): Promise<void> {
    const { topic, client } = this;
    if (leaderId < 0) throw new KafkaError('LEADER_NOT_AVAILABLE', `a partition of ${topic} has no leader`);
    const { topicId } = this.#offsets;
    const connection = await client.assignNode(leaderId, this.#session.clock.nowMs() + CONNECT_TIMEOUT_MS, 'fetch');
    const fetches = leaderPositions.map(({ partition, fetchOffset }) => ({ topic, topicId, partition, fetchOffset }));
    const limits = {
      maxBytes: FETCH_MAX_BYTES,
      partitionMaxBytes,
      maxWaitMs,
      timeoutMs: client.config.requestTimeoutMs,
    };
    await fetchOnce(connection, fetches, { ...limits, mode: 'committed' }, (result) =>
      this.#deliver(result, leaderPositions),
    );
  }

  #deliver({ errorCode, partitions }: FetchOnceResult, leaderPositions: readonly ReaderPosition[]): void {
    throwIfError(errorCode);
    const positions = new Map(leaderPositions.map((position) => [position.partition, position]));
    let failure: KafkaError | undefined;
    for (const data of partitions.values()) {
      const position = positions.get(data.partitionIndex);
      const error = errorOf(data.errorCode);
      if (error?.errorName === 'OFFSET_OUT_OF_RANGE') throw new TopicChangedError(this.topic);
      if (error?.errorName === 'TOPIC_AUTHORIZATION_FAILED') throw topicAuthorizationError([this.topic]);
      if (error !== undefined) failure ??= error;
      else if (position !== undefined) this.#deliverPartition(data, position);
    }
    if (failure !== undefined) throw failure;
  }

  #deliverPartition(data: PartitionData, position: ReaderPosition): void {
    const { partition, fetchOffset } = position;
    if (data.lastStableOffset >= 0 && data.highWatermark > data.lastStableOffset)
      this.unstablePartitions.add(partition);
    else this.unstablePartitions.delete(partition);
    // A response may end with a partial batch.
    if (data.records === null || !hasCompleteBatch(data.records)) return;
    const name = partitionName(this.topic, partition);
    const complete = completeBatches({ name, fetchOffset }, data.records, true);
    if (complete instanceof KafkaError) throw complete;
    const { records: bytes, nextOffset } = complete;
    const filter = new BatchFilter(data.abortedTransactions ?? []);
    const batchPositions: number[] = [];
    for (const at of batch.batchesIn(bytes)) {
      checkBatch(name, bytes, at, true);
      const isWanted = batch.recordCount(bytes, at) > 0 && batch.lastOffset(bytes, at) >= fetchOffset;
      if (filter.hasVisibleRecords(bytes, at) && isWanted) batchPositions.push(at);
    }
    if (nextOffset > fetchOffset) position.onFetched({ bytes, batchPositions, nextOffset });
  }

  /** Decodes schema-encoded records in place. */
  async decode(records: readonly ConsumedTestRecord[]): Promise<void> {
    for (const record of records) {
      if (!record.mayHaveSchema) continue;
      this.#decoder ??= openDecoder(this.#session);
      await record.decode(this.topic, await this.#decoder);
    }
  }
}

/** All message formats begin with an offset and a length. */
function hasCompleteBatch(records: Buffer): boolean {
  return records.length >= batch.LOG_OVERHEAD && batch.batchSizeBytes(records, 0) <= records.length;
}

/** Kafka marks CORRUPT_MESSAGE as retriable, but a retry would fetch the same bytes. */
function shouldRetry(error: unknown): boolean {
  return isRetriable(error) && !(error instanceof KafkaError && error.errorName === 'CORRUPT_MESSAGE');
}
