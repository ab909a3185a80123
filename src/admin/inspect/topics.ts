/** Reads the partitions of topics: their replicas, their offsets and their sizes. */

import { describeLogDirs, type LogDirDescription } from '../../client/admin/cluster/log-dirs.ts';
import { describeTopics } from '../../client/admin/topics/describe-topics.ts';
import { type ListOffsetsOptions, listOffsetsAt, OffsetSpec } from '../../client/admin/topics/offsets.ts';
import type { CallOptions, KafkaClient, Results } from '../../client/index.ts';
import { FIRST_VERSION_WITH_NULL_TOPICS } from '../../client/metadata.ts';
import { successfulResults } from '../../client/results.ts';
import { getOrInsert } from '../../common/base/get-or-insert.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { partitionName, type TopicPartition } from '../../common/base/topic-partition.ts';
import { errorOf } from '../../common/network/errors.ts';
import { metadataRequest, metadataResponse } from '../../common/protocol/messages/03-metadata.ts';
import type { Decoded } from '../../common/protocol/schema.ts';

export interface PartitionInfo {
  /** -1 = none. */
  readonly leader: number;
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
}

/** A topic of a broker's metadata image has this form, too. */
export interface TopicInfo {
  readonly name: string;
  readonly id: string;
  readonly isInternal?: boolean;
  /** By partition number. */
  readonly partitions: readonly PartitionInfo[];
}

export interface LogOffsets {
  readonly startOffset: number;
  /** The high watermark. */
  readonly endOffset: number;
}

/** The offsets of partitions by `topic-partition`. */
export type LogOffsetsByPartition = ReadonlyMap<string, LogOffsets>;

/** The topics that exist and that the user may describe, by name. */
export async function readAllTopics(
  client: KafkaClient,
  { timeoutMs }: CallOptions = {},
): Promise<Map<string, TopicInfo>> {
  const response = await client.request({
    name: 'listTopics',
    node: 'any',
    timeoutMs,
    request: metadataRequest,
    response: metadataResponse,
    minVersion: FIRST_VERSION_WITH_NULL_TOPICS,
    body: () => ({ topics: null }),
  });
  const error = errorOf(response.errorCode);
  if (error !== undefined) throw error;
  client.updateMetadata(response);
  return topicInfosOf(response);
}

/** The topics of a response that exist, by name. */
export function topicInfosOf(response: Decoded<typeof metadataResponse>): Map<string, TopicInfo> {
  const topics = new Map<string, TopicInfo>();
  for (const { name, topicId: id, isInternal, ...topic } of response.topics) {
    if (name === null || topic.partitions.length === 0) continue;
    const partitions = topic.partitions
      .toSorted((a, b) => a.partitionIndex - b.partitionIndex)
      .map(({ leaderId, replicaNodes, isrNodes }) => ({ leader: leaderId, replicas: replicaNodes, isr: isrNodes }));
    topics.set(name, { name, id, isInternal, partitions });
  }
  return topics;
}

/**
 * The named topics that exist. Avoids Metadata, because ottla brokers report clients that request missing topics with
 * it.
 */
export async function readTopics(
  client: KafkaClient,
  names: readonly string[],
  options: CallOptions = {},
): Promise<Map<string, TopicInfo>> {
  const topics = new Map<string, TopicInfo>();
  for (const [name, { topicId: id, isInternal, ...topic }] of successfulResults(
    await describeTopics(client, names, options),
  )) {
    const partitions = topic.partitions.map(({ leader, replicas, isr }) => {
      return { leader: leader?.id ?? -1, replicas: replicas.map((node) => node.id), isr: isr.map((node) => node.id) };
    });
    topics.set(name, { name, id, isInternal, partitions });
  }
  return topics;
}

/**
 * The start and end offsets of partitions, by `topic-partition`. A partition without a leader takes the whole timeout.
 */
export async function readLogOffsets(
  client: KafkaClient,
  partitions: readonly TopicPartition[],
  options?: ListOffsetsOptions,
): Promise<Results<string, LogOffsets>> {
  const [starts, ends] = await Promise.all([
    listOffsetsAt(client, partitions, OffsetSpec.EARLIEST, options),
    listOffsetsAt(client, partitions, OffsetSpec.LATEST, options),
  ]);
  const logs: Results<string, LogOffsets> = new Map();
  for (const [name, end] of ends) {
    const start = starts.get(name) ?? end;
    if (start instanceof KafkaError) logs.set(name, start);
    else logs.set(name, end instanceof KafkaError ? end : { startOffset: start.offset, endOffset: end.offset });
  }
  return logs;
}

/**
 * The sizes of the replicas on these brokers, by `topic-partition` and broker id. Unresponsive brokers are left out.
 */
export async function readReplicaSizes(
  client: KafkaClient,
  brokerIds: readonly number[],
  options: CallOptions = {},
): Promise<Map<string, Map<number, number>>> {
  return replicaSizesOf(await describeLogDirs(client, brokerIds, options));
}

/** The bytes of the replicas in the results of DescribeLogDirs, by `topic-partition` and broker id. */
export function replicaSizesOf(results: Results<number, LogDirDescription[]>): Map<string, Map<number, number>> {
  const sizes = new Map<string, Map<number, number>>();
  for (const [brokerId, directories] of successfulResults(results)) {
    for (const { topic, partition, sizeBytes, isFuture } of directories.flatMap(({ replicas }) => replicas)) {
      if (!isFuture) getOrInsert(sizes, partitionName(topic, partition), () => new Map()).set(brokerId, sizeBytes);
    }
  }
  return sizes;
}
