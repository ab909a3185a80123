/** Moves a member from its current partitions towards its target assignment (KIP-848). */

import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { Uuid } from '../../../common/base/uuid.ts';
import { hashMapCopyCapacity, partitionsInHashOrder } from '../modern/hash-order.ts';
import type { PartitionsByTopicId } from '../modern/partitions.ts';
import type { ConsumerGroupMember, PartitionEpochs } from './consumer-member.ts';

/** The partitions that a heartbeat reports. */
export type OwnedPartitions = readonly { readonly topicId: Uuid; readonly partitions: readonly number[] }[];

export interface ReconcileOptions {
  readonly member: ConsumerGroupMember;
  readonly targetEpoch: number;
  readonly target: PartitionsByTopicId;
  /**
   * The ids of the topics that the member subscribes to now. Partitions of all other topics are revoked immediately.
   */
  readonly subscribedTopicIds: ReadonlySet<Uuid>;
  readonly hasSubscriptionChanged: boolean;
  /** The partitions that the member owns; null when the heartbeat does not report them. */
  readonly ownedPartitions: OwnedPartitions | null;
  /** The epoch of the member that owns the partition; -1 when it is free. */
  partitionEpoch(topicId: Uuid, partition: number): number;
}

/**
 * Returns the member after its next reconciliation step, or the same object when there is nothing to do. Revocation
 * comes first. The member gets new partitions only after their previous owners have revoked them, so that two members
 * never consume the same partition. Throws FENCED_MEMBER_EPOCH for a member in an unknown state that still owns
 * partitions.
 */
export function reconcile(options: ReconcileOptions): ConsumerGroupMember {
  const { member, targetEpoch, hasSubscriptionChanged, ownedPartitions } = options;
  switch (member.state) {
    case 'stable':
      if (member.memberEpoch !== targetEpoch) return computeNext(options, member.memberEpoch);
      return hasSubscriptionChanged ? dropUnsubscribed(options) : member;
    case 'unrevokedPartitions':
      if (!ownsAny(ownedPartitions, member.partitionsPendingRevocation))
        return computeNext(options, member.memberEpoch);
      return hasSubscriptionChanged ? dropUnsubscribed(options) : member;
    case 'unreleasedPartitions':
      return computeNext(options, member.memberEpoch);
    case 'unknown':
      if (ownedPartitions === null || ownedPartitions.length > 0) {
        throw new KafkaError(
          'FENCED_MEMBER_EPOCH',
          'The consumer group member is in a unknown state. The member must abandon all its partitions and rejoin.',
        );
      }
      return computeNext(options, targetEpoch);
  }
}

// If the member does not report its partitions, it may still own all of them.
function ownsAny(owned: OwnedPartitions | null, partitions: PartitionEpochs): boolean {
  if (owned === null) return true;
  return owned.some(({ topicId, partitions: ownedPartitions }) => {
    const matchingPartitions = partitions.get(topicId);
    return matchingPartitions !== undefined && ownedPartitions.some((partition) => matchingPartitions.has(partition));
  });
}

function withEpoch(member: ConsumerGroupMember, memberEpoch: number): ConsumerGroupMember {
  return { ...member, memberEpoch, previousMemberEpoch: member.memberEpoch };
}

function dropUnsubscribed({ member, subscribedTopicIds, ownedPartitions }: ReconcileOptions): ConsumerGroupMember {
  const assignedPartitions = new Map(member.assignedPartitions);
  const pending = new Map(member.partitionsPendingRevocation);
  for (const [topicId, epochs] of member.assignedPartitions) {
    if (subscribedTopicIds.has(topicId)) continue;
    assignedPartitions.delete(topicId);
    pending.set(topicId, new Map([...(pending.get(topicId) ?? []), ...epochs]));
  }
  if (assignedPartitions.size === member.assignedPartitions.size) return member;
  const next = { ...withEpoch(member, member.memberEpoch), assignedPartitions };
  if (!ownsAny(ownedPartitions, pending)) return next;
  return { ...next, state: 'unrevokedPartitions', partitionsPendingRevocation: pending };
}

function computeNext(options: ReconcileOptions, memberEpoch: number): ConsumerGroupMember {
  const { member, target, targetEpoch, subscribedTopicIds, ownedPartitions } = options;
  const newAssigned = new Map<Uuid, Map<number, number>>();
  const toRevoke = new Map<Uuid, Map<number, number>>();
  const toAssign: { topicId: Uuid; partition: number }[] = [];
  let hasUnreleased = false;
  for (const topicId of new Set([...target.keys(), ...member.assignedPartitions.keys()])) {
    const targets = subscribedTopicIds.has(topicId) ? (target.get(topicId) ?? new Set<number>()) : new Set<number>();
    const current = member.assignedPartitions.get(topicId) ?? new Map<number, number>();
    for (const partition of partitionsInHashOrder(current.keys(), hashMapCopyCapacity(current.size))) {
      addPartition(targets.has(partition) ? newAssigned : toRevoke, topicId, partition, current.get(partition) ?? 0);
    }
    for (const partition of targets) {
      if (current.has(partition)) continue;
      const isOwnedByMember = member.partitionsPendingRevocation.get(topicId)?.has(partition) ?? false;
      if (options.partitionEpoch(topicId, partition) !== -1 && !isOwnedByMember) hasUnreleased = true;
      else toAssign.push({ topicId, partition });
    }
  }
  if (toRevoke.size > 0 && ownsAny(ownedPartitions, toRevoke)) {
    return {
      ...withEpoch(member, memberEpoch),
      state: 'unrevokedPartitions',
      assignedPartitions: newAssigned,
      partitionsPendingRevocation: toRevoke,
    };
  }
  for (const { topicId, partition } of toAssign) addPartition(newAssigned, topicId, partition, targetEpoch);
  for (const topicId of new Set(toAssign.map(({ topicId }) => topicId))) sort(newAssigned, topicId, member);
  return {
    ...withEpoch(member, targetEpoch),
    state: hasUnreleased ? 'unreleasedPartitions' : 'stable',
    assignedPartitions: newAssigned,
    partitionsPendingRevocation: new Map(),
  };
}

// Sorts partitions in the order of a Java HashMap that copied the old assignment and then got the new partitions.
function sort(
  newAssigned: Map<Uuid, Map<number, number>>,
  topicId: Uuid,
  { assignedPartitions }: ConsumerGroupMember,
): void {
  const epochs = newAssigned.get(topicId) ?? new Map<number, number>();
  const capacity = hashMapCopyCapacity(assignedPartitions.get(topicId)?.size ?? 0);
  const ordered = partitionsInHashOrder(epochs.keys(), capacity);
  newAssigned.set(topicId, new Map(ordered.map((partition) => [partition, epochs.get(partition) ?? 0])));
}

function addPartition(into: Map<Uuid, Map<number, number>>, topicId: Uuid, partition: number, epoch: number): void {
  const epochs = getOrInsert(into, topicId, () => new Map());
  epochs.set(partition, epoch);
}
