/** The client's side of the embedded consumer protocol: subscriptions, assignments, and the leader's assignor. */
import {
  consumerProtocolAssignment,
  consumerProtocolSubscription,
} from '../../../../../src/common/protocol/consumer-protocol.ts';
import { Reader } from '../../../../../src/common/protocol/reader.ts';
import type { Fields, InputFields, MessageSchema } from '../../../../../src/common/protocol/schema.ts';
import { Writer } from '../../../../../src/common/protocol/writer.ts';
import { byTopic, type TopicPartition } from './topics.ts';

const VERSION = 3;

function encode<F extends Fields>(schema: MessageSchema<F>, value: InputFields<F>): Buffer {
  const writer = new Writer();
  writer.int16(VERSION);
  schema.encode(writer, VERSION, value);
  return writer.toBuffer();
}

function decode<F extends Fields>(schema: MessageSchema<F>, bytes: Buffer) {
  const reader = new Reader(bytes);
  return schema.decode(reader, reader.int16());
}

export function encodeSubscription(
  topics: readonly string[],
  owned: Iterable<TopicPartition>,
  generationId: number,
): Buffer {
  return encode(consumerProtocolSubscription, { topics, ownedPartitions: byTopic(owned), generationId });
}

export function decodeAssignment(bytes: Buffer): { topic: string; partitions: number[] }[] {
  return bytes.length === 0 ? [] : decode(consumerProtocolAssignment, bytes).assignedPartitions;
}

/**
 * Deals the partitions out to their subscribers. One that another member still owns stays unassigned until that member has
 * revoked it and rejoined (KIP-429).
 */
export function assign(
  joined: readonly { readonly memberId: string; readonly metadata: Buffer }[],
  partitions: readonly TopicPartition[],
): { memberId: string; assignment: Buffer }[] {
  const members = joined
    .map(({ memberId, metadata }) => {
      const assigned: TopicPartition[] = [];
      return { memberId, assigned, ...decode(consumerProtocolSubscription, metadata) };
    })
    .sort((a, b) => (a.memberId < b.memberId ? -1 : 1));
  for (const [i, partition] of partitions.entries()) {
    const subscribers = members.filter(({ topics }) => topics.includes(partition.name));
    const chosen = subscribers[i % subscribers.length];
    const owners = members.filter(({ ownedPartitions }) =>
      ownedPartitions.some((owned) => owned.topic === partition.name && owned.partitions.includes(partition.index)),
    );
    if (owners.every((owner) => owner === chosen)) chosen?.assigned.push(partition);
  }
  return members.map(({ memberId, assigned }) => ({
    memberId,
    assignment: encode(consumerProtocolAssignment, { assignedPartitions: byTopic(assigned) }),
  }));
}
