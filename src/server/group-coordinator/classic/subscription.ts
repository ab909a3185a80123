import {
  consumerProtocolAssignment,
  consumerProtocolSubscription,
} from '../../../common/protocol/consumer-protocol.ts';
import { Reader } from '../../../common/protocol/reader.ts';
import type { ClassicGroup } from './classic-group.ts';

/** The protocol type of consumer groups. */
export const CONSUMER_PROTOCOL_TYPE = 'consumer';

/**
 * The topics that the members of a consumer group subscribe to. Returns null when they are unknown: another protocol type, no
 * protocol, or metadata that is not a subscription. All versions begin with the fields of version 0, so only that is read.
 */
export function subscribedTopicsOf(group: ClassicGroup): ReadonlySet<string> | null {
  if (group.protocolType !== CONSUMER_PROTOCOL_TYPE) return null;
  if (group.members.size === 0) return new Set();
  if (group.protocolName === null) return null;
  const topics = new Set<string>();
  for (const member of group.members.values()) {
    const subscribed = readTopics(member.metadata(group.protocolName));
    if (subscribed === null) return null;
    for (const topic of subscribed) topics.add(topic);
  }
  return topics;
}

function readTopics(subscription: Buffer): string[] | null {
  try {
    const reader = new Reader(subscription);
    reader.int16();
    return consumerProtocolSubscription.decode(reader, 0).topics;
  } catch {
    // A member may send any bytes. While the subscriptions are unknown, the group's offsets do not expire.
    return null;
  }
}

/** The partitions in a member's assignment; none when the bytes are not an assignment of the consumer protocol. */
export function readAssignedPartitions(assignment: Buffer): { topic: string; partitions: number[] }[] {
  try {
    const reader = new Reader(assignment);
    reader.int16();
    return consumerProtocolAssignment.decode(reader, 0).assignedPartitions;
  } catch {
    return [];
  }
}
