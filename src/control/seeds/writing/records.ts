/** Gives the records of a seed their partitions and times, and checks them as the broker will. */
import { partitionOfKey } from '../../../client/producer/partitioner.ts';
import type { ProducerRecord } from '../../../client/producer/producer.ts';
import { BatchBuilder } from '../../../records/batch-builder.ts';
import { checkPartitions, type ParsedTopic } from '../reading/parse.ts';
import { seedError } from '../reading/place.ts';
import type { ParsedRecord } from '../reading/records.ts';
import type { KnownTopic } from './topics.ts';

/** More than a batch adds to one record, and than a record adds to a header. */
const BATCH_OVERHEAD_BYTES = 100;
const HEADER_OVERHEAD_BYTES = 10;

export interface PlacedRecord extends ProducerRecord {
  readonly partition: number;
}

/** A config that is a limit. */
export function limitOf({ effective }: KnownTopic, name: string): number {
  return Number(effective.get(name) ?? Number.POSITIVE_INFINITY);
}

function sizeProblem({ key, value, headers }: ParsedRecord, maxBytes: number): string | undefined {
  const mostBytes = headers.reduce(
    (sum, header) => sum + 3 * header.key.length + (header.value?.length ?? 0) + HEADER_OVERHEAD_BYTES,
    BATCH_OVERHEAD_BYTES + (key?.length ?? 0) + (value?.length ?? 0),
  );
  if (mostBytes <= maxBytes) return undefined;
  const batch = new BatchBuilder();
  batch.append(0, key, value, headers);
  if (batch.sizeBytes <= maxBytes) return undefined;
  return `the record needs ${batch.sizeBytes} bytes, and max.message.bytes of its topic is ${maxBytes}`;
}

function timeProblem(timestampMs: number, topic: KnownTopic, nowMs: number): string | undefined {
  if (timestampMs < 0) return 'the time is before 1970';
  if (topic.effective.get('message.timestamp.type') === 'LogAppendTime')
    return 'the topic has message.timestamp.type LogAppendTime, so the timestamp would be lost';
  const [name, when] = timestampMs > nowMs ? ['after', 'future'] : ['before', 'past'];
  const limitMs = limitOf(topic, `message.timestamp.${name}.max.ms`);
  if (Math.abs(timestampMs - nowMs) <= limitMs) return undefined;
  return `the time is too far in the ${when}: message.timestamp.${name}.max.ms of its topic is ${limitMs}`;
}

/**
 * The same records always get the same partitions, so group offsets can count them and a broken seeding can go on. Records without
 * a time get one millisecond after another up to now, which keeps their order across partitions.
 */
export function placeRecords({ name, records }: ParsedTopic, topic: KnownTopic, nowMs: number): PlacedRecord[] {
  checkPartitions(name, records, topic.partitions);
  const needsKeys = topic.effective.get('cleanup.policy')?.includes('compact') === true;
  const maxBytes = limitOf(topic, 'max.message.bytes');
  let keyless = 0;
  return records.map((record, i) => {
    const { key, value, headers, relativeMs, place } = record;
    const givenMs = relativeMs === undefined ? record.timestampMs : nowMs + relativeMs;
    // Every exported line has a timestamp, also when nobody cares about it.
    const isStamped = record.isFromLine && topic.effective.get('message.timestamp.type') === 'LogAppendTime';
    const problem =
      (needsKeys && key === null ? `${name} is compacted, so each record needs a key` : undefined) ??
      (givenMs === undefined || isStamped ? undefined : timeProblem(givenMs, topic, nowMs)) ??
      sizeProblem(record, maxBytes);
    if (problem !== undefined) throw seedError(place, `: ${problem}`);
    const partition =
      record.partition ?? (key ? partitionOfKey(key, 0, key.length, topic.partitions) : keyless++ % topic.partitions);
    return { key, value, headers, partition, timestampMs: givenMs ?? nowMs - records.length + i };
  });
}
