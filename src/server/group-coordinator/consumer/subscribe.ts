/** Adds a new or returning member to a consumer group. The member can be static or dynamic. */

import type { CoordinatorRecord } from '../../coordinator-common/types.ts';
import { toTopicPartitions } from '../modern/partitions.ts';
import { throwIfInstanceIdIsUnreleased } from '../modern/static-members.ts';
import type { ConsumerGroup } from './consumer-group.ts';
import { type ConsumerGroupMember, newConsumerGroupMember } from './consumer-member.ts';
import {
  memberTombstones,
  newCurrentAssignmentRecord,
  newMemberMetadataRecord,
  newTargetAssignmentRecord,
} from './consumer-records.ts';

export interface SubscribedMember {
  readonly member: ConsumerGroupMember;
  /** The id of the static member that this member replaces. */
  readonly replacedId: string | null;
}

/** Finds or creates a member without an instance id. Throws UNKNOWN_MEMBER_ID when it is unknown and may not join. */
export function subscribeDynamic(group: ConsumerGroup, memberId: string, mayJoin: boolean): SubscribedMember {
  const knownMember = mayJoin ? group.members.get(memberId) : group.member(memberId);
  return { member: knownMember ?? newConsumerGroupMember(memberId), replacedId: null };
}

/**
 * Adds a static member, or replaces the old member with the same instance id. Throws UNRELEASED_INSTANCE_ID when the old
 * member has not left and both use the consumer protocol.
 */
export function subscribeStatic(
  group: ConsumerGroup,
  memberId: string,
  instanceId: string,
  isClassic: boolean,
  records: CoordinatorRecord[],
): SubscribedMember {
  const currentMember = group.staticMember(instanceId);
  if (currentMember === undefined) return subscribeDynamic(group, memberId, true);
  if (!isClassic && currentMember.classicMemberMetadata === null)
    throwIfInstanceIdIsUnreleased(currentMember, memberId);
  const member = { ...currentMember, memberId, memberEpoch: 0, previousMemberEpoch: 0 };
  const { groupId } = group;
  records.push(
    ...memberTombstones(groupId, currentMember.memberId),
    newMemberMetadataRecord(groupId, member),
    newTargetAssignmentRecord(groupId, memberId, toTopicPartitions(group.targetAssignment(currentMember.memberId))),
    newCurrentAssignmentRecord(groupId, member),
  );
  return { member, replacedId: currentMember.memberId };
}
