import type { TopicPartition } from '../../../common/base/topic-partition.ts';
import {
  consumerProtocolAssignment,
  consumerProtocolSubscription,
} from '../../../common/protocol/consumer-protocol.ts';
import { Reader } from '../../../common/protocol/reader.ts';
import { Writer } from '../../../common/protocol/writer.ts';
import { partitionsByTopic } from '../../admin/by-topic.ts';
import type { KafkaClient } from '../../client.ts';
import type { AssignorMember, ConsumerPartitionAssignor } from './assignors.ts';

// Both structures start with their version. Older readers ignore the fields that later versions append.
const SUBSCRIPTION_VERSION = 3;
const ASSIGNMENT_VERSION = 3;

function groupByTopic(partitions: readonly TopicPartition[]): { topic: string; partitions: number[] }[] {
  return partitionsByTopic(partitions).map(([topic, numbers]) => ({ topic, partitions: numbers }));
}

function flattenTopics(topics: readonly { topic: string; partitions: readonly number[] }[]): TopicPartition[] {
  return topics.flatMap(({ topic, partitions }) => partitions.map((partition) => ({ topic, partition })));
}

/** The subscription of a member, for JoinGroup. */
export function encodeSubscription(
  topics: readonly string[],
  owned: readonly TopicPartition[],
  generationId: number,
  rackId: string | null,
): Buffer {
  const writer = new Writer();
  writer.int16(SUBSCRIPTION_VERSION);
  const body = { topics: topics.toSorted(), ownedPartitions: groupByTopic(owned), generationId, rackId };
  consumerProtocolSubscription.encode(writer, SUBSCRIPTION_VERSION, body);
  return writer.toBuffer();
}

function decodeSubscription(metadata: Buffer) {
  const reader = new Reader(metadata);
  const version = Math.min(reader.int16(), SUBSCRIPTION_VERSION);
  return consumerProtocolSubscription.decode(reader, version);
}

/** The partitions in a SyncGroup response; none when the leader did not assign any to this member. */
export function decodeAssignment(assignment: Buffer): TopicPartition[] {
  if (assignment.length === 0) return [];
  const reader = new Reader(assignment);
  const version = Math.min(reader.int16(), ASSIGNMENT_VERSION);
  return flattenTopics(consumerProtocolAssignment.decode(reader, version).assignedPartitions);
}

function encodeAssignment(partitions: readonly TopicPartition[]): Buffer {
  const writer = new Writer();
  writer.int16(ASSIGNMENT_VERSION);
  consumerProtocolAssignment.encode(writer, ASSIGNMENT_VERSION, { assignedPartitions: groupByTopic(partitions) });
  return writer.toBuffer();
}

interface JoinedMember {
  readonly memberId: string;
  readonly groupInstanceId: string | null;
  readonly metadata: Buffer;
}

/** Computes the assignment of every member for SyncGroup. Only the leader of a group does this. */
export async function assignPartitions(
  client: KafkaClient,
  assignor: ConsumerPartitionAssignor,
  joined: readonly JoinedMember[],
) {
  const members = joined.map(({ memberId, groupInstanceId, metadata }): AssignorMember => {
    const { topics, ownedPartitions, generationId } = decodeSubscription(metadata);
    return { memberId, groupInstanceId, topics, ownedPartitions: flattenTopics(ownedPartitions), generationId };
  });
  const topics = [...new Set(members.flatMap((member) => member.topics))];
  const { clock } = client.environment;
  const metadata = await client.fetchMetadata(topics, clock.nowMs() + client.config.requestTimeoutMs);
  const counts = new Map(metadata.topics.map((topic) => [topic.name ?? '', topic.partitions.length]));
  const assignment = assignor.assign(members, counts);
  return [...assignment].map(([memberId, partitions]) => ({ memberId, assignment: encodeAssignment(partitions) }));
}
