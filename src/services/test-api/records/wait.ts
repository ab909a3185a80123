/** Waits until a topic has a given number of records, counting them without decoding. */

import { plural, pluralize } from '../../../common/base/text/counts.ts';
import { formatWaitTime } from '../../../common/base/text/durations.ts';
import { formatInput } from '../options.ts';
import type { TestApiSession } from '../session.ts';
import { rethrowWithTopicHint, waitUntil } from '../waiting.ts';
import { type CountedBatch, LAST_RECORD_COUNT, TopicRecordCounter } from './counter.ts';
import { PartitionMerger } from './merge.ts';
import type { PartitionRange } from './partition-buffer.ts';
import { ConsumedTestRecord } from './records.ts';
import { ignoreUnknownTopic, POLL_MS, TopicChangedError, type TopicOffsets } from './topic-offsets.ts';
import type { TopicReader } from './topic-reader.ts';

export interface RecordWait {
  readonly count: number;
  readonly timeoutMs: number;
}

/**
 * Waits until the topic has at least `count` committed records, and counts no further. The topic may be created later. Throws
 * KafkaError REQUEST_TIMED_OUT.
 */
export function waitForCount(
  session: TestApiSession,
  reader: TopicReader,
  { count, timeoutMs }: RecordWait,
  counter = new TopicRecordCounter(reader),
): Promise<TopicOffsets> {
  const { topic } = reader;
  let statusText: string | undefined;
  const progressText = (): string =>
    counter.count === 0
      ? `no broker responded about ${topic}`
      : `the count of ${topic} had only reached ${pluralize(counter.count, 'record', String)}`;
  let describedBatches: readonly CountedBatch[] | undefined;
  let isEmpty = false;
  const finalPollsFromMs = session.clock.monotonicMs() + timeoutMs - 2 * POLL_MS;
  let hasStaleCount = false;
  const waiting = waitUntil(session, {
    client: reader,
    timeoutMs,
    about: { topic },
    timeoutMessage() {
      const hint = reader.unstablePartitions.size > 0 ? '; an open transaction holds back further records' : '';
      return `${reader.leaderlessMessage ?? statusText ?? progressText()} after ${formatWaitTime(timeoutMs)}, expected ${count}${hint}`;
    },
    async attempt() {
      let offsets = await counter.catchUp(count).catch(ignoreUnknownTopic);
      const mayBeLastPoll = counter.count >= count || session.clock.monotonicMs() > finalPollsFromMs;
      if (mayBeLastPoll && hasStaleCount) {
        // Only a recount shows whether compaction has removed records that an earlier poll counted.
        counter.reset();
        offsets = await counter.catchUp(count).catch(ignoreUnknownTopic);
      }
      if (offsets !== undefined && counter.count >= count) return offsets;
      isEmpty = counter.count === 0;
      hasStaleCount = !isEmpty;
      if (offsets === undefined) statusText = `there is no topic ${topic}`;
      else if (describedBatches !== counter.lastBatches) statusText = await describe(reader, counter);
      describedBatches = offsets && counter.lastBatches;
      await counter.waitForMore();
      return undefined;
    },
  });
  return waiting.catch((error) => (isEmpty ? rethrowWithTopicHint(session, topic, error) : Promise.reject(error)));
}

async function describe(reader: TopicReader, { count, lastBatches }: TopicRecordCounter): Promise<string> {
  const records = await lastRecords(reader, lastBatches).catch((error) =>
    error instanceof TopicChangedError ? undefined : ignoreUnknownTopic(error),
  );
  const values = (records ?? []).map(({ value }) => formatInput(value));
  const last = values.length === 0 ? '' : `, the last ${plural(values.length, 'one')} ${values.join(', ')},`;
  return `${reader.topic} has ${pluralize(count, 'record', String)}${last}`;
}

async function lastRecords(reader: TopicReader, lastBatches: readonly CountedBatch[]): Promise<ConsumedTestRecord[]> {
  const ranges = new Map<number, PartitionRange>();
  let count = 0;
  for (const earlier of lastBatches) {
    const { endOffset } = ranges.get(earlier.partition) ?? earlier;
    ranges.set(earlier.partition, { ...earlier, endOffset });
    count += earlier.count;
  }
  const merge = new PartitionMerger(reader, [...ranges.values()]);
  const records: ConsumedTestRecord[] = [];
  while (!merge.isFinished) {
    await merge.step((cursor, partition) => {
      if (merge.count > count - LAST_RECORD_COUNT) records.push(new ConsumedTestRecord(cursor, partition));
    });
  }
  await reader.decode(records);
  return records;
}
