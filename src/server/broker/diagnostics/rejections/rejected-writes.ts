import { withTimeout } from '../../../../common/base/async/deadline.ts';
import type { Timer } from '../../../../common/base/clock.ts';
import { getOrInsert, groupBy } from '../../../../common/base/get-or-insert.ts';
import { pluralize } from '../../../../common/base/text/counts.ts';
import type { Uuid } from '../../../../common/base/uuid.ts';
import type { ErrorName } from '../../../../common/protocol/error-codes.ts';
import { crc32c } from '../../../../common/records/crc32c.ts';
import { BATCH_HEADER_SIZE, hasProducerId } from '../../../../common/records/record-batch.ts';
import { forEachRecord, type RecordCursor } from '../../../../common/records/record-cursor.ts';
import type { MetadataDelta } from '../../../metadata/metadata-delta.ts';
import type { PickNodeContext } from '../../config/node-context.ts';
import { quoteName } from '../../listeners/client-problems.ts';
import type { ReplicaManager } from '../../partitions/replica-manager.ts';
import { LOSS_RETENTION_MS } from '../../partitions/replication/data-loss.ts';
import type { BrokerChannel } from '../../peers/broker-channel.ts';
import { TopicScan } from '../../peers/topic-scan.ts';
import { RejectedWritesFile, type RejectedWritesFileOptions } from './rejected-writes-file.ts';

/** The producer of a rejected batch, and the error that it got. */
export interface RejectedProducer {
  readonly clientId: string;
  readonly host: string;
  /** The name and version of its library. */
  readonly software: string | null;
  readonly error: ErrorName;
  readonly isInjected: boolean;
}

/** The records of one producer that this broker has rejected with one error, and that are not in their topic. */
export interface UnwrittenRecords extends RejectedProducer {
  readonly topic: string;
  readonly partitions: readonly number[];
  readonly count: number;
  /** True when more records were rejected than the broker tracks. */
  readonly isLowerBound: boolean;
  /** False while the producer may still retry all of them. */
  readonly isLost: boolean;
  readonly lastMs: number;
}

interface RejectedRecord {
  readonly fingerprint: number;
  /** A retry has at least this timestamp. */
  readonly minTimestamp: number;
  readonly partition: number;
  /** The log end offset of this broker's replica at the first rejection. */
  readonly endOffset: number | undefined;
  readonly firstMs: number;
  lastMs: number;
  producer: RejectedProducer;
  /** The number of identical records in its batch. */
  count: number;
  state: 'unchecked' | 'missing' | 'lost';
  /** True when the topic keeps getting this key and value, so that only the timestamp identifies a retry. */
  isRepeatedPayload: boolean;
}

interface TopicRejections {
  /** By fingerprint, followed by the timestamp if the producer's retries keep it. */
  readonly records: Map<string, RejectedRecord>;
  readonly scan: TopicScan;
  /** No record counts as lost before this time. */
  retriesUntilMs: number;
  isLowerBound: boolean;
  activeSearch: Promise<void> | undefined;
}

interface SavedTopic {
  readonly topicId: Uuid;
  readonly isLowerBound: boolean;
  readonly records: readonly [string, RejectedRecord][];
}

export interface RejectedWritesOptions extends PickNodeContext<'image'>, RejectedWritesFileOptions {
  readonly replicaManager: Pick<ReplicaManager, 'get'>;
  /** For the search for rejected records in the replicas of other brokers. */
  readonly channel: BrokerChannel;
}

/** The first retry comes within this time. */
const FIRST_RETRY_TIMEOUT_MS = 3000;
/** kafkajs backs off for up to 30 s. */
const MAX_BACKOFF_MS = 35_000;
/** The time that a producer needs to find a new leader. librdkafka waits up to 10 s before it reconnects. */
const LEADER_DISCOVERY_TIMEOUT_MS = 15_000;
const CHECK_INTERVAL_MS = 1000;
const MAX_RECORDS_PER_TOPIC = 10_000;
const MAX_RECORDS = 50_000;
const MAX_DECOMPRESSED_BYTES = 16 * 1024 * 1024;
const MAX_SCAN_BYTES = 1024 * 1024 * 1024;
/** These libraries retry with the original timestamp. kafkajs and Sarama take a new one. */
const KEEPS_TIMESTAMPS = /^(?:apache-kafka-java|librdkafka|confluent-kafka|ottla)/;

/**
 * Finds the records that were rejected with a retriable error and never written. A retry can use another connection, broker,
 * batch and, with kafkajs, partition. So this class keeps a fingerprint of each rejected record, and searches the topic for it in
 * the background. Accepted writes cost nothing.
 */
export class RejectedWrites {
  readonly #options: RejectedWritesOptions;
  readonly #topics = new Map<string, TopicRejections>();
  readonly #file: RejectedWritesFile<SavedTopic>;
  #timer: Timer | undefined;

  constructor(options: RejectedWritesOptions) {
    this.#options = options;
    this.#file = new RejectedWritesFile(options, () =>
      [...this.#topics].flatMap(([name, { isLowerBound, records }]) => {
        const topicId = options.image.topic(name)?.id;
        return topicId === undefined || records.size === 0 ? [] : { topicId, isLowerBound, records: [...records] };
      }),
    );
  }

  add(topic: string, partition: number, batch: Buffer, producer: RejectedProducer): void {
    const { clock, image, replicaManager } = this.#options;
    if (image.topic(topic)?.partitions[partition] === undefined) return;
    const nowMs = clock.nowMs();
    const rejections = this.#rejectionsOf(topic);
    const replica = replicaManager.get(topic, partition);
    if (!replica?.isLeader) expectRetries(rejections, nowMs + LEADER_DISCOVERY_TIMEOUT_MS);
    const limit = Math.min(MAX_RECORDS_PER_TOPIC, rejections.records.size + MAX_RECORDS - this.#recordCount);
    const rejected = { partition, endOffset: replica?.log.logEndOffset, firstMs: nowMs, lastMs: nowMs, producer };
    const keepsTimestamps = KEEPS_TIMESTAMPS.test(producer.software ?? '');
    // An idempotent retry is dropped as a duplicate if an earlier attempt, with an older timestamp, was written.
    const isIdempotent = batch.length >= BATCH_HEADER_SIZE && hasProducerId(batch, 0);
    const lookBackMs = isIdempotent && !keepsTimestamps ? 2 * MAX_BACKOFF_MS : 0;
    for (const [key, { fingerprint, timestamp, count }] of recordsIn(batch, keepsTimestamps)) {
      const known = rejections.records.get(key);
      if (known !== undefined) {
        // This is a retry. The producer backs off exponentially, and its later batches wait behind this one.
        expectRetries(
          rejections,
          nowMs + Math.min(MAX_BACKOFF_MS, FIRST_RETRY_TIMEOUT_MS + 2 * (nowMs - known.firstMs)),
        );
        Object.assign(known, { lastMs: nowMs, producer, count: Math.max(count, known.count) });
        if (known.state === 'lost') known.state = 'missing';
      } else if (rejections.records.size < limit) {
        // With LogAppendTime, a retry gets the broker's time.
        const minTimestamp = Math.min(timestamp, nowMs) - lookBackMs;
        rejections.records.set(key, {
          ...rejected,
          fingerprint,
          minTimestamp,
          count,
          state: 'unchecked',
          isRepeatedPayload: false,
        });
        rejections.scan.rewindTo(minTimestamp);
      } else rejections.isLowerBound = true;
    }
    this.#markDirty();
    this.#checkLater();
  }

  metadataChanged({ deletedTopics, partitionChanges }: MetadataDelta): void {
    const { clock, image } = this.#options;
    for (const { name } of deletedTopics.values()) if (this.#topics.delete(name)) this.#markDirty();
    for (const { topicId, before, after } of partitionChanges) {
      const rejections = this.#topics.get(image.topicById(topicId)?.name ?? '');
      if (rejections !== undefined && after.leader !== before.leader)
        expectRetries(rejections, clock.nowMs() + LEADER_DISCOVERY_TIMEOUT_MS);
    }
  }

  /** Searches the topics again and returns the records that are not there. A topic that cannot be read keeps its last result. */
  async findUnwritten(): Promise<UnwrittenRecords[]> {
    const checks = Array.from(this.#topics, async ([topic, rejections]) => {
      // A search that is under way may have passed the latest retries.
      await rejections.activeSearch;
      await this.#check(topic, rejections);
    });
    if (checks.length > 0) await withTimeout(this.#options.clock, CHECK_INTERVAL_MS, Promise.all(checks));
    return [...this.#topics].flatMap(([topic, rejections]) => summarize(topic, rejections));
  }

  clear(): void {
    if (this.#topics.size > 0) this.#markDirty();
    this.#topics.clear();
    this.#file.flush();
  }

  /** Continues with the records of the previous run. Called when the metadata is current. */
  start(): void {
    const { image, clock } = this.#options;
    this.#file.load(({ topicId, isLowerBound, records }) => {
      const topic = image.topicById(topicId);
      if (topic === undefined) return;
      const rejections = Object.assign(this.#rejectionsOf(topic.name), { isLowerBound });
      expectRetries(rejections, clock.nowMs() + LEADER_DISCOVERY_TIMEOUT_MS);
      for (const [key, record] of records) {
        if (clock.nowMs() - record.lastMs > LOSS_RETENTION_MS) continue;
        rejections.scan.rewindTo(record.minTimestamp);
        rejections.records.set(key, record.state === 'lost' ? record : { ...record, state: 'unchecked' });
      }
      this.#checkLater();
    });
  }

  close(): void {
    this.#file.close();
    this.#topics.clear();
    this.#timer?.cancel();
  }

  get #recordCount(): number {
    return [...this.#topics.values()].reduce((sum, { records }) => sum + records.size, 0);
  }

  #markDirty(): void {
    this.#file.markDirty(this.#recordCount);
  }

  #rejectionsOf(topic: string): TopicRejections {
    return getOrInsert(this.#topics, topic, (): TopicRejections => {
      const scan = new TopicScan(this.#options.channel);
      return { records: new Map(), scan, retriesUntilMs: 0, isLowerBound: false, activeSearch: undefined };
    });
  }

  #checkLater(): void {
    const checkAll = (): void => {
      this.#timer = undefined;
      for (const [topic, rejections] of this.#topics) {
        if (rejections.records.size > 0 && [...rejections.records.values()].every(({ state }) => state === 'lost'))
          continue;
        void this.#check(topic, rejections);
        this.#checkLater();
      }
    };
    this.#timer ??= this.#options.clock.schedule(CHECK_INTERVAL_MS, checkAll, true);
  }

  #check(topic: string, rejections: TopicRejections): Promise<void> {
    if (rejections.activeSearch !== undefined) return rejections.activeSearch;
    const progress = () =>
      `${rejections.records.size} ${[...rejections.records.values()].filter(({ state }) => state === 'lost').length}`;
    const before = progress();
    rejections.activeSearch = this.#search(topic, rejections)
      // A leader is unavailable. The next check tries again.
      .catch(() => {})
      .finally(() => {
        rejections.activeSearch = undefined;
        if (progress() !== before) this.#markDirty();
        if (rejections.records.size === 0 && this.#topics.get(topic) === rejections) this.#topics.delete(topic);
      });
    return rejections.activeSearch;
  }

  async #search(name: string, rejections: TopicRejections): Promise<void> {
    const { clock, image, replicaManager, logger } = this.#options;
    const { records, scan } = rejections;
    const startMs = clock.nowMs();
    for (const [key, { lastMs }] of records) if (startMs - lastMs > LOSS_RETENTION_MS) records.delete(key);
    const topic = image.topic(name);
    if (topic === undefined || records.size === 0) return;
    const candidates = [...records];
    // By fingerprint: the number of records in the topic with a rejected record's key and value, but another timestamp.
    const copies = new Map(candidates.map(([, { fingerprint }]) => [fingerprint, 0]));
    const visit = (record: RecordCursor): void => {
      const fingerprint = fingerprintOf(record);
      const count = copies.get(fingerprint);
      if (count === undefined) return;
      records.delete(`${fingerprint}`);
      if (record.timestampType === 'LogAppendTime') copies.set(fingerprint, 1);
      else if (!records.delete(`${fingerprint} ${record.timestamp}`)) copies.set(fingerprint, count + 1);
    };
    const hadLoss = candidates.some(([, { state }]) => state === 'lost');
    await scan.run(topic, visit, () => records.size > 0 && scan.readBytes < MAX_SCAN_BYTES);
    for (const [key, record] of candidates) {
      const copyCount = copies.get(record.fingerprint) ?? 0;
      record.isRepeatedPayload ||= copyCount > 1;
      const startOffset = replicaManager.get(name, record.partition)?.log.logStartOffset ?? 0;
      // The retry may be among the records that were deleted or not read.
      const isUnknown = scan.readBytes >= MAX_SCAN_BYTES || startOffset > (record.endOffset ?? startOffset);
      // A single copy means that the application has sent the record again.
      if ((copyCount === 1 && !record.isRepeatedPayload) || (isUnknown && record.state !== 'lost')) records.delete(key);
      else if (startMs >= Math.max(record.lastMs + FIRST_RETRY_TIMEOUT_MS, rejections.retriesUntilMs))
        record.state = 'lost';
      else if (record.state === 'unchecked') record.state = 'missing';
    }
    for (const { isLost, count, clientId, error } of hadLoss ? [] : summarize(name, rejections)) {
      const description = `${pluralize(count, 'record')} of client ${quoteName(clientId)} for topic ${name}`;
      if (isLost) logger.warn(`${description}: rejected with ${error} and not written since`);
    }
  }
}

function expectRetries(rejections: TopicRejections, untilMs: number): void {
  rejections.retriesUntilMs = Math.max(rejections.retriesUntilMs, untilMs);
}

/** The checksum and the length of a record's key and value. */
function fingerprintOf({ buffer, keyStart, valueStart, valueLength }: RecordCursor): number {
  const bytes = buffer.subarray(keyStart, valueStart + Math.max(0, valueLength));
  return crc32c(bytes) + (bytes.length % 2 ** 20) * 2 ** 32;
}

/** The distinct records of a batch, by their keys in {@link TopicRejections.records}. Empty for an invalid batch. */
function recordsIn(batch: Buffer, keepsTimestamps: boolean) {
  const found = new Map<string, { fingerprint: number; timestamp: number; count: number }>();
  const visit = (record: RecordCursor): void => {
    if (found.size > MAX_RECORDS_PER_TOPIC) return;
    const { timestamp } = record;
    const fingerprint = fingerprintOf(record);
    const key = keepsTimestamps ? `${fingerprint} ${timestamp}` : `${fingerprint}`;
    getOrInsert(found, key, () => ({ fingerprint, timestamp, count: 0 })).count++;
  };
  try {
    forEachRecord(batch, visit, MAX_DECOMPRESSED_BYTES);
  } catch {
    found.clear();
  }
  return found;
}

function summarize(topic: string, { records, isLowerBound }: TopicRejections): UnwrittenRecords[] {
  const checked = [...records.values()].filter(({ state }) => state !== 'unchecked');
  const byProducer = groupBy(checked, ({ producer: { error, host, clientId } }) => `${error} ${host} ${clientId}`);
  return [...byProducer.values()].flatMap((rejections) =>
    rejections.slice(0, 1).map(({ producer }) => ({
      ...{ ...producer, topic, isLowerBound },
      partitions: [...new Set(rejections.map(({ partition }) => partition))].sort((a, b) => a - b),
      count: rejections.reduce((sum, { count }) => sum + count, 0),
      isLost: rejections.some(({ state }) => state === 'lost'),
      lastMs: rejections.reduce((latest, { lastMs }) => Math.max(latest, lastMs), 0),
    })),
  );
}
