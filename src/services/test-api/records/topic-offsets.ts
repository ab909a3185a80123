/** Reads a topic's id, and the leader and the start and end offsets of each partition. */

import { formatList } from '../../../admin/inspect/format.ts';
import { describeTopics, type TopicDescription } from '../../../client/admin/topics/describe-topics.ts';
import { listOffsetsAt, OffsetSpec } from '../../../client/admin/topics/offsets.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { unwrapResults } from '../../../client/results.ts';
import { withTimeout } from '../../../common/base/async/deadline.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { plural } from '../../../common/base/text/counts.ts';
import { partitionName } from '../../../common/base/topic-partition.ts';
import type { Uuid } from '../../../common/base/uuid.ts';

export const POLL_MS = 50;

export interface TopicOffsets {
  readonly topicId: Uuid;
  /** Indexed by partition. */
  readonly partitions: readonly PartitionOffsets[];
}

interface PartitionOffsets {
  readonly partition: number;
  /** -1 for none. */
  readonly leaderId: number;
  readonly startOffset: number;
  /** The last stable offset. */
  readonly endOffset: number;
  /** A log is only truncated when its leader epoch changes. */
  readonly leaderEpoch: number;
}

/** Records were removed after the offsets were listed. A read that has not yielded any record yet can restart. */
export class TopicChangedError extends KafkaError {
  constructor(topic: string) {
    super('OFFSET_OUT_OF_RANGE', `records of ${topic} were removed while it was read; read it again`);
  }
}

/** True when the only changes are appends. Compaction is not visible in the offsets. */
export function hasOnlyGrown(before: TopicOffsets | undefined, after: TopicOffsets): boolean {
  if (before?.topicId !== after.topicId || before.partitions.length !== after.partitions.length) return false;
  return before.partitions.every(({ startOffset, leaderEpoch }, i) => {
    return startOffset === after.partitions[i]?.startOffset && leaderEpoch === after.partitions[i].leaderEpoch;
  });
}

async function describe(client: KafkaClient, topic: string): Promise<TopicDescription> {
  const description = (await describeTopics(client, [topic])).get(topic);
  if (description !== undefined && !(description instanceof KafkaError)) return description;
  if (description?.errorName === 'REQUEST_TIMED_OUT') throw description;
  throw new KafkaError(description?.errorName ?? 'UNKNOWN_TOPIC_OR_PARTITION', `there is no topic ${topic}`);
}

/** Says which partitions have no leader; undefined when all have one. */
function leaderlessText(topic: string, { partitions }: TopicDescription): string | undefined {
  const names = partitions.flatMap(({ partition, leader }) => (leader ? [] : partitionName(topic, partition)));
  return names.length === 0 ? undefined : `${formatList(names)} ${plural(names.length, 'has', 'have')} no leader`;
}

/**
 * Throws KafkaError UNKNOWN_TOPIC_OR_PARTITION when there is no such topic.
 * @param onLeaderless receives a message that names the leaderless partitions, or undefined when there are none
 */
export async function readTopicOffsets(
  client: KafkaClient,
  topic: string,
  onLeaderless: (text: string | undefined) => void,
): Promise<TopicOffsets> {
  const refreshMetadata = async (): Promise<TopicDescription> => {
    const description = await describe(client, topic);
    onLeaderless(leaderlessText(topic, description));
    return description;
  };
  const { topicId, partitions } = await refreshMetadata();
  const topicPartitions = partitions.map(({ partition }) => ({ topic, partition }));
  const offsetsAt = async (timestamp: number) =>
    unwrapResults(await listOffsetsAt(client, topicPartitions, timestamp, { readCommitted: true }));
  const pendingOffsets = Promise.all([offsetsAt(OffsetSpec.EARLIEST), offsetsAt(OffsetSpec.LATEST)]);
  // For a deleted topic the client would retry ListOffsets until its timeout.
  while ((await withTimeout(client.environment.clock, POLL_MS, pendingOffsets)) === undefined)
    if ((await refreshMetadata()).topicId !== topicId) return readTopicOffsets(client, topic, onLeaderless);
  const [starts, ends] = await pendingOffsets;
  const partitionOffsets = partitions.map(({ partition, leader }) => {
    const name = partitionName(topic, partition);
    const { offset: endOffset = 0, leaderEpoch = -1 } = ends.get(name) ?? {};
    const startOffset = starts.get(name)?.offset ?? 0;
    return { partition, leaderId: leader?.id ?? -1, startOffset, endOffset, leaderEpoch };
  });
  return { topicId, partitions: partitionOffsets };
}

export function isUnknownTopic(error: unknown): boolean {
  return error instanceof KafkaError && error.errorName === 'UNKNOWN_TOPIC_OR_PARTITION';
}

export function ignoreUnknownTopic(error: unknown): undefined {
  if (isUnknownTopic(error)) return undefined;
  throw error;
}
