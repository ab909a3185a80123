/** The rules for members with an instance id (KIP-345) in consumer groups and streams groups. */
import { KafkaError } from '../../../common/base/kafka-error.ts';

/** The epoch in the last heartbeat of a static member that leaves temporarily. */
export const LEAVE_GROUP_STATIC_MEMBER_EPOCH = -2;

interface StaticMember {
  readonly memberId: string;
  readonly instanceId: string | null;
  readonly memberEpoch: number;
}

/** Throws UNRELEASED_INSTANCE_ID when a new member uses the instance id of a member that has not left. */
export function throwIfInstanceIdIsUnreleased(member: StaticMember, newMemberId: string): void {
  if (member.memberEpoch === LEAVE_GROUP_STATIC_MEMBER_EPOCH) return;
  const subject = `Static member ${newMemberId} with instance id ${member.instanceId}`;
  const reason = `the instance id is owned by ${member.memberId} member`;
  throw new KafkaError('UNRELEASED_INSTANCE_ID', `${subject} cannot join the group because ${reason}.`);
}

/** Returns the static member. Throws UNKNOWN_MEMBER_ID, or FENCED_INSTANCE_ID when another member has the instance id now. */
export function validateStaticMember<M extends StaticMember>(
  group: { staticMember(instanceId: string): M | undefined },
  instanceId: string,
  memberId: string,
): M {
  const member = group.staticMember(instanceId);
  if (member === undefined) throw new KafkaError('UNKNOWN_MEMBER_ID', `Instance id ${instanceId} is unknown.`);
  if (member.memberId !== memberId) {
    const subject = `Static member ${memberId} with instance id ${instanceId}`;
    throw new KafkaError('FENCED_INSTANCE_ID', `${subject} was fenced by member ${member.memberId}.`);
  }
  return member;
}
