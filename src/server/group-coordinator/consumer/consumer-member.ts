import type { Uuid } from '../../../common/base/uuid.ts';
import { hasSamePartitions, hasSameTopics } from '../modern/partitions.ts';

/** Partitions by topic id, each with the member epoch that assigned it. */
export type PartitionEpochs = ReadonlyMap<Uuid, ReadonlyMap<number, number>>;

/** The progress of a member towards its target assignment. */
export type MemberState = 'stable' | 'unrevokedPartitions' | 'unreleasedPartitions' | 'unknown';

/** The epoch in the last heartbeat of a member that leaves. */
export const LEAVE_GROUP_MEMBER_EPOCH = -1;

/** The data of a member that uses the classic protocol in a consumer group; stored without changes. */
export interface ClassicMemberMetadata {
  readonly sessionTimeoutMs: number;
  readonly supportedProtocols: readonly { readonly name: string; readonly metadata: Buffer }[];
}

/** A member of a consumer group (KIP-848). The object is never modified; a change creates a new one. */
export interface ConsumerGroupMember {
  readonly memberId: string;
  readonly instanceId: string | null;
  readonly rackId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  readonly rebalanceTimeoutMs: number;
  /** The topic names, sorted and without duplicates. */
  readonly subscribedTopicNames: readonly string[];
  readonly subscribedTopicRegex: string;
  /** The assignor that the member requests; null for the group's default. */
  readonly serverAssignor: string | null;
  readonly classicMemberMetadata: ClassicMemberMetadata | null;
  readonly memberEpoch: number;
  readonly previousMemberEpoch: number;
  readonly state: MemberState;
  readonly assignedPartitions: PartitionEpochs;
  readonly partitionsPendingRevocation: PartitionEpochs;
}

const NO_PARTITIONS: PartitionEpochs = new Map();

/** A new member without any data. */
export function newConsumerGroupMember(memberId: string): ConsumerGroupMember {
  return {
    memberId,
    instanceId: null,
    rackId: null,
    clientId: '',
    clientHost: '',
    rebalanceTimeoutMs: -1,
    subscribedTopicNames: [],
    subscribedTopicRegex: '',
    serverAssignor: null,
    classicMemberMetadata: null,
    memberEpoch: 0,
    previousMemberEpoch: -1,
    state: 'stable',
    assignedPartitions: NO_PARTITIONS,
    partitionsPendingRevocation: NO_PARTITIONS,
  };
}

export function isReconciledTo(member: ConsumerGroupMember, assignmentEpoch: number): boolean {
  return member.state === 'stable' && member.memberEpoch === assignmentEpoch;
}

/** True when two versions of a member have the same metadata. Epochs and partitions are not compared. */
export function hasSameMetadata(a: ConsumerGroupMember, b: ConsumerGroupMember): boolean {
  return (
    a.instanceId === b.instanceId &&
    a.rackId === b.rackId &&
    a.clientId === b.clientId &&
    a.clientHost === b.clientHost &&
    a.rebalanceTimeoutMs === b.rebalanceTimeoutMs &&
    a.subscribedTopicRegex === b.subscribedTopicRegex &&
    a.serverAssignor === b.serverAssignor &&
    hasSameClassicMetadata(a.classicMemberMetadata, b.classicMemberMetadata) &&
    hasSameTopics(a, b)
  );
}

function hasSameClassicMetadata(a: ClassicMemberMetadata | null, b: ClassicMemberMetadata | null): boolean {
  if (a === null || b === null) return a === b;
  const others = b.supportedProtocols;
  return (
    a.sessionTimeoutMs === b.sessionTimeoutMs &&
    a.supportedProtocols.length === others.length &&
    a.supportedProtocols.every(({ name, metadata }, i) => {
      const other = others[i];
      return other !== undefined && name === other.name && metadata.equals(other.metadata);
    })
  );
}

export function hasSameSubscription(a: ConsumerGroupMember, b: ConsumerGroupMember): boolean {
  return a.subscribedTopicRegex === b.subscribedTopicRegex && hasSameTopics(a, b);
}

/** True when two versions of a member have the same epochs, state and partitions. */
export function hasSameAssignment(a: ConsumerGroupMember, b: ConsumerGroupMember): boolean {
  return (
    a.memberEpoch === b.memberEpoch &&
    a.previousMemberEpoch === b.previousMemberEpoch &&
    a.state === b.state &&
    hasSameEpochs(a.assignedPartitions, b.assignedPartitions) &&
    hasSameEpochs(a.partitionsPendingRevocation, b.partitionsPendingRevocation)
  );
}

function hasSameEpochs(a: PartitionEpochs, b: PartitionEpochs): boolean {
  if (a === b) return true;
  if (!hasSamePartitions(a, b)) return false;
  for (const [topicId, epochs] of a) {
    for (const [partition, epoch] of epochs) if (b.get(topicId)?.get(partition) !== epoch) return false;
  }
  return true;
}
