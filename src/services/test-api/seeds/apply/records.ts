/**
 * The two passes over a topic's records in a seed (a test fixture). The first validates them as the broker will, and
 * the second produces them.
 */

import { withCause } from '../../../../admin/inspect/problems/cause.ts';
import { partitionOfKey } from '../../../../client/producer/partitioner.ts';
import type { BatchResult, Producer } from '../../../../client/producer/producer.ts';
import { StepBudget } from '../../../../common/base/async/steps.ts';
import { sleep, systemClock } from '../../../../common/base/clock.ts';
import { KafkaError } from '../../../../common/base/kafka-error.ts';
import {
  guessTimestampUnit,
  timestampUnitHint,
  timestampUnitWarning,
} from '../../../../common/base/text/time-units.ts';
import { partitionName } from '../../../../common/base/topic-partition.ts';
import { timestampLimitName } from '../../../../common/configs/removed-topic-configs.ts';
import { BatchBuilder } from '../../../../common/records/batch-builder.ts';
import { withProducer } from '../../records/produce.ts';
import type { TestApiSession } from '../../session.ts';
import { checkPartition, type ParsedTopic } from '../parse/parse.ts';
import type { ParsedSeedRecord } from '../parse/records.ts';
import { RECORDS_PER_CHUNK } from '../parse/records-file.ts';
import { messageAt, type SeedWarnings, type SourceLocation, seedError } from '../parse/source-location.ts';
import type { SeedRecordSource } from './schemas.ts';
import type { ResolvedTopic } from './topics.ts';

/** Upper bounds for the encoding overhead. */
const BATCH_OVERHEAD_BYTES = 100;
const HEADER_OVERHEAD_BYTES = 10;
const RECORD_OVERHEAD_BYTES = 20;
/** The producer is flushed when about this many bytes are unacknowledged. */
const MAX_IN_FLIGHT_BYTES = 1024 * 1024;
const CODECS = ['gzip', 'snappy', 'lz4', 'zstd'] as const;

/** The records of a topic that are to be written. */
export interface TopicWrite {
  readonly parsed: ParsedTopic;
  readonly topic: ResolvedTopic;
  /** For each partition: the number of the seed's records. */
  readonly counts: readonly number[];
  /** For each partition: how many of them an earlier attempt has written. */
  readonly skipCounts: readonly number[];
  readonly hasExistingRecords: boolean;
}

/** The value of a numeric limit config; Infinity when it is not set. */
function limitOf({ effectiveConfigs }: ResolvedTopic, name: string): number {
  return Number(effectiveConfigs.get(name) ?? Number.POSITIVE_INFINITY);
}

/** The smaller of the two limits of a batch. */
function batchLimitOf(topic: ResolvedTopic): { readonly name: string; readonly bytes: number } {
  const name =
    limitOf(topic, 'segment.bytes') < limitOf(topic, 'max.message.bytes') ? 'segment.bytes' : 'max.message.bytes';
  return { name, bytes: limitOf(topic, name) };
}

function contentBytes({ key, value, headers }: ParsedSeedRecord): number {
  let bytes = (key?.length ?? 0) + (value?.length ?? 0);
  for (const header of headers) bytes += 3 * header.key.length + (header.value?.length ?? 0) + HEADER_OVERHEAD_BYTES;
  return bytes;
}

/**
 * A record above half the limit is sent in its own batch. Broker-side compression slightly enlarges incompressible
 * data.
 */
function sizeProblem({ key, value, headers }: ParsedSeedRecord, topic: ResolvedTopic): string | undefined {
  const limit = batchLimitOf(topic);
  const batch = new BatchBuilder();
  batch.append(0, key, value, headers);
  const { sizeBytes } = batch;
  const codec = CODECS.find((name) => name === topic.effectiveConfigs.get('compression.type'));
  const maxBytes = limitOf(topic, 'max.message.bytes');
  if (sizeBytes > maxBytes)
    return `the record needs ${sizeBytes} bytes, and max.message.bytes of its topic is ${maxBytes}`;
  const level = topic.effectiveConfigs.get(`compression.${codec}.level`);
  const storedBytes = codec ? batch.finish({ codec, level: level ? Number(level) : undefined }).length : sizeBytes;
  if (storedBytes <= limit.bytes) return undefined;
  return `the record needs ${storedBytes} bytes${codec ? ` with ${codec}` : ''}, and ${limit.name} of its topic is ${limit.bytes}`;
}

/** Returns a function that finds the problem of a record. */
function createRecordValidator(topic: ResolvedTopic, nowMs: number): (record: ParsedSeedRecord) => string | undefined {
  const needsKeys = topic.effectiveConfigs.get('cleanup.policy')?.includes('compact') === true;
  const usesLogAppendTime = topic.effectiveConfigs.get('message.timestamp.type') === 'LogAppendTime';
  const limitsMs = {
    before: limitOf(topic, timestampLimitName('before', topic.effectiveConfigs)),
    after: limitOf(topic, timestampLimitName('after', topic.effectiveConfigs)),
  };
  const safeBytes = batchLimitOf(topic).bytes / 2 - BATCH_OVERHEAD_BYTES;
  const timestampProblem = (record: ParsedSeedRecord): string | undefined => {
    const timestampMs = record.relativeMs === undefined ? record.timestampMs : nowMs + record.relativeMs;
    // An exported records file has a timestamp on every line, so with LogAppendTime these are ignored.
    if (timestampMs === undefined || (usesLogAppendTime && record.isFromFile)) return undefined;
    if (timestampMs < 0) return 'the time is before 1970';
    if (usesLogAppendTime) return 'the topic has message.timestamp.type LogAppendTime, so the timestamp would be lost';
    const side = timestampMs > nowMs ? 'after' : 'before';
    if (Math.abs(timestampMs - nowMs) <= limitsMs[side]) return undefined;
    const limit = `${timestampLimitName(side, topic.effectiveConfigs)} of its topic is ${limitsMs[side]}`;
    const hint = record.hasSuspectUnit ? timestampUnitHint(String(timestampMs)) : '';
    return `the time is too far in the ${side === 'after' ? 'future' : 'past'}: ${limit}${hint}`;
  };
  return (record) => {
    if (needsKeys && record.key === null) return `${topic.name} is compacted, so each record needs a key`;
    return timestampProblem(record) ?? (contentBytes(record) <= safeBytes ? undefined : sizeProblem(record, topic));
  };
}

/** Deterministic, so that group offsets can refer to the records and an interrupted seeding can resume. */
function partitionerOf({ partitions }: ResolvedTopic): (record: ParsedSeedRecord) => number {
  let keyless = 0;
  return ({ partition, key }) =>
    partition ?? (key ? partitionOfKey(key, 0, key.length, partitions) : keyless++ % partitions);
}

/**
 * Describes a `min.insync.replicas` above the replication factor. Older brokers reject such writes; Apache Kafka 4 and
 * ottla cap the minimum.
 */
function replicaProblem(topic: ResolvedTopic): string | undefined {
  const { name, replicationFactor: replicas } = topic;
  const minimum = Number(topic.effectiveConfigs.get('min.insync.replicas') ?? 1);
  return replicas > 0 && minimum > replicas
    ? `${name} has min.insync.replicas ${minimum}, but its replicationFactor is ${replicas}`
    : undefined;
}

/** The first pass. Returns the record count per partition. Throws KafkaError with the location of an invalid record. */
export async function checkRecords(
  source: SeedRecordSource,
  parsed: ParsedTopic,
  topic: ResolvedTopic,
  nowMs: number,
  warnings: SeedWarnings,
): Promise<number[]> {
  const counts = new Array<number>(topic.partitions).fill(0);
  const [problemOf, partitionOf] = [createRecordValidator(topic, nowMs), partitionerOf(topic)];
  for await (const records of source(parsed, { warnings })) {
    for (const record of records) {
      checkPartition(topic.name, record, topic.partitions);
      const problem = problemOf(record);
      if (problem !== undefined) throw seedError(record.location, `: ${problem}`);
      if (record.hasSuspectUnit) warnOfTimestampUnit(record, warnings);
      if (record.timeWarning !== undefined && warnings.accepts(`time ${topic.name}`))
        warnings.add(messageAt(record.location, `: ${record.timeWarning}`), `time ${topic.name}`);
      const partition = partitionOf(record);
      counts[partition] = (counts[partition] ?? 0) + 1;
    }
  }
  const problem = counts.some((count) => count > 0) ? replicaProblem(topic) : undefined;
  if (problem !== undefined)
    warnings.add(
      messageAt(parsed.location, `: ${problem}, so a write waits only for these; an older Kafka rejects it`),
      'replicas',
    );
  return counts;
}

function warnOfTimestampUnit({ timestampMs = 0, location }: ParsedSeedRecord, warnings: SeedWarnings): void {
  const unit = guessTimestampUnit(String(timestampMs));
  const kind = `${unit} ${location.topic}`;
  if (unit === undefined || !warnings.accepts(kind)) return;
  warnings.add(
    messageAt(location, `: ${timestampUnitWarning(timestampMs)}; write a date such as 2026-12-17T06:00Z`),
    kind,
  );
}

/** Sends records, and tracks each one's source location until it is acknowledged. */
class Sender {
  readonly #writes: ReadonlyMap<string, TopicWrite>;
  readonly #acknowledged: Map<string, number>;
  /** By topic and partition: the source locations of the unacknowledged records, in order. */
  readonly #inFlight = new Map<string, SourceLocation[][]>();
  #inFlightBytes = 0;
  /** Throws the error of the first failed batch. */
  #failure: (() => Promise<never>) | undefined;

  constructor(writes: readonly TopicWrite[], acknowledged: Map<string, number>) {
    this.#writes = new Map(writes.map((write) => [write.topic.name, write]));
    this.#acknowledged = acknowledged;
  }

  readonly onBatch = ({ topic, partition, recordCount, error }: BatchResult): void => {
    const [first] = this.#inFlight.get(topic)?.[partition]?.splice(0, recordCount) ?? [];
    const name = partitionName(topic, partition);
    if (error === undefined) this.#acknowledged.set(name, (this.#acknowledged.get(name) ?? 0) + recordCount);
    else this.#failure ??= () => this.#failAt(topic, first, error);
  };

  async #failAt(name: string, location: SourceLocation | undefined, thrown: unknown): Promise<never> {
    const error = await withCause(thrown);
    const write = this.#writes.get(name);
    if (write === undefined || !(error instanceof KafkaError)) throw error;
    const cause = (error.errorName === 'NOT_ENOUGH_REPLICAS' && replicaProblem(write.topic)) || error.message;
    const problem = `: the broker rejects the records from here on: ${cause}`;
    throw seedError({ ...(location ?? write.parsed.location), topic: name }, problem, error.errorName);
  }

  async sendAll(producer: Producer, source: SeedRecordSource, nowMs: number): Promise<void> {
    const connect = (name: string) =>
      producer.connectTopic(name).catch((error: unknown) => this.#failAt(name, undefined, error));
    await Promise.all(Array.from(this.#writes.keys(), connect));
    const budget = new StepBudget(RECORDS_PER_CHUNK);
    for (const write of this.#writes.values()) {
      if (budget.shouldYield(write.parsed.records.length)) await sleep(systemClock, 0);
      await this.#send(producer, source, write, nowMs);
    }
    await this.#flush(producer);
  }

  async #flush(producer: Producer): Promise<void> {
    this.#inFlightBytes = 0;
    await producer.flush();
    if (this.#failure !== undefined) await this.#failure();
  }

  /** Records without a timestamp get consecutive milliseconds up to now, which keeps their order across partitions. */
  async #send(producer: Producer, source: SeedRecordSource, write: TopicWrite, nowMs: number): Promise<void> {
    const { parsed, topic, counts } = write;
    const skips = [...write.skipCounts];
    const inFlight = counts.map((): SourceLocation[] => []);
    this.#inFlight.set(topic.name, inFlight);
    // Appends to a non-empty topic cannot be rolled back, so they wait until all earlier writes have succeeded.
    if (write.hasExistingRecords) await this.#flush(producer);
    const partitionOf = partitionerOf(topic);
    const earliestMs = nowMs - Math.floor(limitOf(topic, timestampLimitName('before', topic.effectiveConfigs)) / 2);
    let nextMs = nowMs - counts.reduce((sum, count) => sum + count, 0);
    for await (const records of source(parsed, { isValidated: true })) {
      for (const record of records) {
        const { key, value, headers, relativeMs, location } = record;
        const partition = partitionOf(record);
        const defaultTimestampMs = Math.max(earliestMs, nextMs++);
        const skip = skips[partition] ?? 0;
        if (skip > 0) {
          skips[partition] = skip - 1;
          continue;
        }
        if (this.#failure !== undefined) await this.#failure();
        const timestampMs = relativeMs === undefined ? (record.timestampMs ?? defaultTimestampMs) : nowMs + relativeMs;
        try {
          producer.send(topic.name, { key, value, headers, partition, timestampMs });
        } catch (error) {
          await this.#failAt(topic.name, location, error);
        }
        inFlight[partition]?.push(location);
        this.#inFlightBytes += contentBytes(record) + RECORD_OVERHEAD_BYTES;
        if (this.#inFlightBytes > MAX_IN_FLIGHT_BYTES) await this.#flush(producer);
      }
    }
  }
}

/**
 * The second pass. Throws KafkaError with the location of the first rejected record.
 * @param acknowledged receives the written record counts by `topic-partition`, even when a later write fails
 */
export async function writeRecords(
  session: TestApiSession,
  source: SeedRecordSource,
  writes: readonly TopicWrite[],
  nowMs: number,
  acknowledged: Map<string, number>,
): Promise<void> {
  if (writes.length === 0) return;
  const sender = new Sender(
    writes.toSorted((a, b) => Number(a.hasExistingRecords) - Number(b.hasExistingRecords)),
    acknowledged,
  );
  const minBatchLimit = writes.reduce(
    (least, { topic }) => Math.min(least, batchLimitOf(topic).bytes),
    Number.POSITIVE_INFINITY,
  );
  const producerOptions = {
    topics: writes.map(({ topic }) => topic.name),
    maxBatchBytes: Math.floor(minBatchLimit / 2),
    // An older Kafka rejects such a topic with a retriable error, which would be retried until the timeout.
    disablesRetries:
      session.target.external !== undefined && writes.some(({ topic }) => replicaProblem(topic) !== undefined),
    onBatch: sender.onBatch,
  };
  await withProducer(session, producerOptions, (producer) => sender.sendAll(producer, source, nowMs));
}
