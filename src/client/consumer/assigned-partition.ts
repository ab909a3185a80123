import { KafkaError } from '../../common/base/kafka-error.ts';
import { partitionName, type TopicPartition } from '../../common/base/topic-partition.ts';
import { type Uuid, ZERO_UUID } from '../../common/base/uuid.ts';
import type { Node } from '../../common/network/connection.ts';
import type { FetchTarget } from '../../common/network/fetch-session.ts';
import { hasLegacyMessages, upConvertLegacyMessages } from '../../common/records/message-sets/fetched-messages.ts';
import * as batch from '../../common/records/record-batch.ts';
import { RecordCursor } from '../../common/records/record-cursor.ts';
import type { ClusterMetadata } from '../metadata.ts';
import { BatchFilter, type FetchedAbortedTransaction } from './batch-filter.ts';

/** Called for each record; the result false stops the delivery. */
export type RecordVisitor = (cursor: RecordCursor, topic: string, partition: number) => unknown;

/** The position at which reading starts. */
export type StartOffset = number | 'earliest' | 'latest';

/** One completed fetch that is being delivered, and one that was prefetched. */
const MAX_COMPLETED_FETCHES = 2;

/** An assigned partition: its position, its fetched records, and the reasons not to fetch it. */
export class AssignedPartition implements TopicPartition {
  readonly topic: string;
  readonly partition: number;
  readonly name: string;
  /** Offset of the next record to deliver; undefined until it is known. */
  position: number | undefined;
  /** Leader epoch of the last batch before the position; -1 when not known. */
  positionEpoch = -1;
  /** Offset of the next fetch, after all fetched records. */
  fetchOffset = 0;
  /** Nothing is fetched from this offset on. */
  endOffset = Number.POSITIVE_INFINITY;
  /** Leader epoch of the last batch before `fetchOffset`; -1 when not known. */
  fetchEpoch = -1;
  /** True when the last request had that epoch. */
  hasSentEpoch = false;
  /**
   * The start position to look up while `position` is not known. `nearest` is the nearer end of the log; `policy`
   * follows `auto.offset.reset`.
   */
  resetTo: 'earliest' | 'latest' | 'nearest' | 'policy' | undefined;
  /** The position that was out of range, while a new one is looked up. */
  outOfRangeOffset: number | undefined;
  /** The log end offset from before a lookup by time. It becomes the position if no record is that new. */
  fallbackOffset: number | undefined;
  /** True when the log ended before the position, which was then moved back. */
  wasTruncated = false;
  /** The only topic to fetch from; zero means whichever topic has the name. */
  topicId = ZERO_UUID;
  isPaused = false;
  isFetching = false;
  /** The number of completed fetches that are not fully delivered. */
  completedFetchCount = 0;
  /** Increases when running requests for this partition become obsolete. */
  seekGeneration = 0;
  /** Monotonic time before which the partition is not fetched again. */
  retryAtMs = 0;
  /** The preferred read replica, and the time at which it expires (KIP-392). */
  preferredReplica = -1;
  preferredUntilMs = 0;
  /** True when a follower has rejected the offset, so that the next fetch asks the leader whether it is valid. */
  needsLeader = false;
  highWatermark = -1;
  lastStableOffset = -1;
  logStartOffset = -1;
  #target: FetchTarget | undefined;
  #servingBroker = { brokerId: -1, isLeader: false };

  constructor(topic: string, partition: number) {
    this.topic = topic;
    this.partition = partition;
    this.name = partitionName(topic, partition);
  }

  isFetchable(nowMs: number): boolean {
    const isReady =
      this.position !== undefined && !this.isPaused && !this.isFetching && this.fetchOffset < this.endOffset;
    return isReady && this.completedFetchCount < MAX_COMPLETED_FETCHES && this.retryAtMs <= nowMs;
  }

  /** The broker to fetch from: the chosen replica, the one that the leader prefers, or else the leader. */
  selectReadReplica(metadata: ClusterMetadata, nowMs: number, replicaId?: number): Node | undefined {
    if (replicaId !== undefined && !this.needsLeader) return metadata.brokers.get(replicaId);
    if (this.preferredReplica >= 0 && this.preferredUntilMs > nowMs) {
      const replica = metadata.brokers.get(this.preferredReplica);
      if (replica !== undefined) return replica;
    }
    this.preferredReplica = -1;
    return metadata.leader(this.topic, this.partition);
  }

  /** Records the broker that has served a fetch. Returns true when it, or its role, is new. */
  recordServingBroker(brokerId: number, isLeader: boolean): boolean {
    const isNew = brokerId !== this.#servingBroker.brokerId || isLeader !== this.#servingBroker.isLeader;
    if (isNew) this.#servingBroker = { brokerId, isLeader };
    return isNew;
  }

  /** Stores the log offsets of a response; -1 means that the response does not have them. */
  updateOffsets(data: Pick<AssignedPartition, 'highWatermark' | 'lastStableOffset' | 'logStartOffset'>): void {
    if (data.highWatermark >= 0) this.highWatermark = data.highWatermark;
    if (data.lastStableOffset >= 0) this.lastStableOffset = data.lastStableOffset;
    if (data.logStartOffset >= 0) this.logStartOffset = data.logStartOffset;
  }

  /** The key of the partition in fetch sessions. It changes when the topic was created again. */
  sessionKeyFor(currentTopicId: Uuid): FetchTarget {
    const topicId = this.topicId === ZERO_UUID ? currentTopicId : this.topicId;
    if (this.#target?.topicId !== topicId) this.#target = { topic: this.topic, topicId, partition: this.partition };
    return this.#target;
  }

  /** The epoch for which the broker is to check that its log has the fetched records; -1 while the leader is the same. */
  epochToCheck(leaderEpoch: number): number {
    this.hasSentEpoch = this.fetchEpoch >= 0 && this.fetchEpoch < leaderEpoch;
    return this.hasSentEpoch ? this.fetchEpoch : -1;
  }

  /** Goes to the beginning, and returns true, when the last fetch was from another topic of the same name. */
  resetIfRecreated(currentTopicId: Uuid): boolean {
    const fetchedId = this.#target?.topicId ?? ZERO_UUID;
    if (fetchedId === ZERO_UUID || currentTopicId === ZERO_UUID || fetchedId === currentTopicId) return false;
    this.#target = undefined;
    this.seek('earliest');
    return true;
  }

  /** Discards the fetched records and continues at `start`. */
  seek(start: StartOffset | 'nearest' | 'policy', leaderEpoch = -1): void {
    this.outOfRangeOffset = undefined;
    this.fallbackOffset = undefined;
    this.wasTruncated = false;
    this.positionEpoch = leaderEpoch;
    this.fetchEpoch = leaderEpoch;
    this.seekGeneration++;
    this.completedFetchCount = 0;
    this.retryAtMs = 0;
    this.needsLeader = false;
    this.preferredReplica = -1;
    if (typeof start === 'number') {
      this.position = start;
      this.fetchOffset = start;
      this.resetTo = undefined;
    } else {
      this.position = undefined;
      this.resetTo = start;
    }
  }

  resetOutOfRange(start: 'latest' | 'nearest' | 'policy'): void {
    const outOfRangeOffset = this.outOfRangeOffset ?? this.fetchOffset;
    this.seek(start);
    this.outOfRangeOffset = outOfRangeOffset;
  }
}

/** A partition to read and its start position; auto.offset.reset decides when `offset` is missing. */
export interface Assignment extends TopicPartition {
  readonly offset?: StartOffset | undefined;
  readonly leaderEpoch?: number;
  /** The offset at which to stop. A fetch from there could wait for new records, and delay the next assignment. */
  readonly endOffset?: number;
  /** With an id, a later topic of the same name is not read. */
  readonly topicId?: Uuid | undefined;
}

/** The record batches of one partition from one response. They are delivered record by record. */
export class CompletedFetch {
  readonly partition: AssignedPartition;
  /** True when all records were delivered. */
  isDone = false;
  /** True when the last `deliver` ended because `visit` returned false. */
  wasStopped = false;
  /** Why the next record cannot be decoded. This fetch is then stale, and the position stays before that record. */
  error: unknown;
  readonly records: Buffer;
  readonly #seekGeneration: number;
  readonly #checkCrcs: boolean;
  readonly #filter: BatchFilter;
  readonly #cursor = new RecordCursor();
  #at = 0;
  #isInBatch = false;
  #nextBatchOffset = 0;

  constructor(
    partition: AssignedPartition,
    records: Buffer,
    checkCrcs: boolean,
    aborted: readonly FetchedAbortedTransaction[] | undefined,
  ) {
    this.partition = partition;
    this.records = records;
    this.#seekGeneration = partition.seekGeneration;
    this.#checkCrcs = checkCrcs;
    this.#filter = new BatchFilter(aborted);
  }

  /** True when the partition has moved to another position since the fetch. */
  get isStale(): boolean {
    return this.#seekGeneration !== this.partition.seekGeneration;
  }

  /** True when more than control batches is left. */
  get hasRecordsLeft(): boolean {
    if (this.#isInBatch && (this.partition.position ?? 0) < this.#nextBatchOffset) return true;
    const records = this.records.subarray(this.#at);
    for (const at of batch.batchesIn(records)) if (!batch.isControl(records, at)) return true;
    return false;
  }

  /**
   * Delivers at most `limit` records from the partition's position on, until `visit` returns false. Returns their
   * number. `isDone` is set when no records remain.
   */
  deliver(visit: RecordVisitor, limit: number): number {
    const { partition } = this;
    const cursor = this.#cursor;
    const { topic, partition: number } = partition;
    let count = 0;
    this.wasStopped = false;
    while (count < limit && !this.wasStopped && !this.isStale && this.#next()) {
      partition.position = cursor.offset + 1;
      count++;
      this.wasStopped = visit(cursor, topic, number) === false;
    }
    return count;
  }

  /** Moves the cursor to the next record to deliver. Returns false at the end, and after an {@link error}. */
  #next(): boolean {
    const { partition } = this;
    const cursor = this.#cursor;
    try {
      while (this.#isInBatch || this.#openBatch()) {
        while (cursor.next()) if (cursor.offset >= (partition.position ?? 0)) return true;
        this.#leaveBatch();
      }
    } catch (error) {
      this.error = error;
      partition.seek(partition.position ?? 0, partition.positionEpoch);
    }
    return false;
  }

  /** Opens the next batch with records to deliver. Returns false when there is none. */
  #openBatch(): boolean {
    const records = this.records;
    while (this.#at + batch.BATCH_HEADER_SIZE <= records.length) {
      const at = this.#at;
      const size = batch.batchSizeBytes(records, at);
      if (at + size > records.length) break;
      checkBatch(this.partition.name, records, at, this.#checkCrcs);
      this.#at = at + size;
      const lastOffset = batch.lastOffset(records, at);
      this.#nextBatchOffset = lastOffset + 1;
      if (lastOffset < (this.partition.position ?? 0)) continue;
      this.partition.positionEpoch = batch.partitionLeaderEpoch(records, at);
      if (this.#filter.hasVisibleRecords(records, at)) {
        this.#cursor.open(records, at);
        this.#isInBatch = true;
        return true;
      }
      this.partition.position = this.#nextBatchOffset;
    }
    this.isDone = true;
    return false;
  }

  #leaveBatch(): void {
    this.#isInBatch = false;
    const { partition } = this;
    // Compaction may have removed the last records of a batch.
    if (!this.isStale && (partition.position ?? 0) < this.#nextBatchOffset) partition.position = this.#nextBatchOffset;
  }
}

/** Returns fetched records as v2 batches with the offset after them, or the error CORRUPT_MESSAGE. */
export function completeBatches(
  { name, fetchOffset }: Pick<AssignedPartition, 'name' | 'fetchOffset'>,
  fetched: Buffer,
  checkCrcs: boolean,
): { readonly records: Buffer; readonly nextOffset: number; readonly leaderEpoch: number } | KafkaError {
  try {
    const records = hasLegacyMessages(fetched) ? upConvertLegacyMessages(name, fetched, checkCrcs) : fetched;
    const last = lastCompleteBatch(records);
    if (last !== undefined)
      return {
        records,
        nextOffset: batch.lastOffset(records, last) + 1,
        leaderEpoch: batch.partitionLeaderEpoch(records, last),
      };
  } catch (error) {
    if (error instanceof KafkaError) return error;
    throw error;
  }
  const text = `Failed to make progress reading messages at ${name}=${fetchOffset}. Received a non-empty fetch response from the server, but no complete records were found.`;
  return new KafkaError('CORRUPT_MESSAGE', text);
}

/** The position of the last complete batch of `records`; undefined when there is none. */
function lastCompleteBatch(records: Buffer): number | undefined {
  let last: number | undefined;
  for (let at = 0; at + batch.BATCH_HEADER_SIZE <= records.length;) {
    const size = batch.batchSizeBytes(records, at);
    if (size < batch.BATCH_HEADER_SIZE || at + size > records.length) break;
    last = at;
    at += size;
  }
  return last;
}

/** Throws when a fetched batch of the partition `name` has an old format or is corrupt. */
export function checkBatch(name: string, records: Buffer, at: number, checkCrcs: boolean): void {
  const size = batch.batchSizeBytes(records, at);
  const magic = batch.magic(records, at);
  if (magic !== batch.CURRENT_MAGIC) {
    throw new KafkaError(
      'UNSUPPORTED_FOR_MESSAGE_FORMAT',
      `${name} has records in message format ${magic}; ottla knows only the formats up to 2`,
    );
  }
  if (!checkCrcs || (size >= batch.BATCH_HEADER_SIZE && batch.hasValidCrc(records, at))) return;
  const stored = batch.storedCrc(records, at);
  const offset = batch.baseOffset(records, at);
  throw new KafkaError(
    'CORRUPT_MESSAGE',
    `Record batch for partition ${name} at offset ${offset} is invalid, cause: Record is corrupt (stored crc = ${stored}, computed crc = ${batch.computeCrc(records, at)})`,
  );
}
