/** Reads and writes the subscriptions and assignments of members that use the classic protocol. */
import type { Uuid } from '../../../common/base/uuid.ts';
import {
  type ConsumerProtocolSubscription,
  consumerProtocolAssignment,
  consumerProtocolSubscription,
} from '../../../common/protocol/consumer-protocol.ts';
import { Reader } from '../../../common/protocol/reader.ts';
import { Writer } from '../../../common/protocol/writer.ts';
import { toTopicPartitions } from '../modern/partitions.ts';
import type { GroupMetadataView } from '../types.ts';

type Partitions = Parameters<typeof toTopicPartitions>[0];

/** Decodes a subscription. Throws when the bytes are not valid. Fields of newer versions are ignored. */
export function readSubscription(bytes: Buffer): ConsumerProtocolSubscription {
  const reader = new Reader(bytes);
  const version = Math.min(reader.int16(), consumerProtocolSubscription.versions.max);
  return consumerProtocolSubscription.decode(reader, version);
}

/** Encodes an assignment for SyncGroup, in the version of the member's subscription. Deleted topics are left out. */
export function encodeAssignment(partitions: Partitions, subscription: Buffer, metadata: GroupMetadataView): Buffer {
  const version = Math.min(new Reader(subscription).int16(), consumerProtocolAssignment.versions.max);
  const assignedPartitions = toTopicPartitions(partitions).flatMap((topicPartitions) => {
    const topic = metadata.topicName(topicPartitions.topicId);
    return topic === undefined ? [] : [{ topic, partitions: topicPartitions.partitions }];
  });
  const writer = new Writer();
  writer.int16(version);
  consumerProtocolAssignment.encode(writer, version, { assignedPartitions });
  return writer.toBuffer();
}

/** Decodes an assignment. `hasUserData` is true when a custom assignor added its own data. */
export function readAssignment(
  bytes: Buffer,
  metadata: GroupMetadataView,
): { partitions: Map<Uuid, Set<number>>; hasUserData: boolean } {
  const partitionsByTopic = new Map<Uuid, Set<number>>();
  // A member has no assignment before its first SyncGroup.
  if (bytes.length === 0) return { partitions: partitionsByTopic, hasUserData: false };
  const reader = new Reader(bytes);
  const version = Math.min(reader.int16(), consumerProtocolAssignment.versions.max);
  const { assignedPartitions, userData } = consumerProtocolAssignment.decode(reader, version);
  for (const { topic, partitions } of assignedPartitions) {
    const id = metadata.topicId(topic);
    if (id !== undefined) partitionsByTopic.set(id, new Set(partitions));
  }
  return { partitions: partitionsByTopic, hasUserData: userData !== null && userData.length > 0 };
}
