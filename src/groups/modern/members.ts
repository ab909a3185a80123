/** The rules for members that consumer, share and streams groups have in common. */

import { KafkaError } from '../../base/kafka-error.ts';
import type { CoordinatorWrite } from '../../coordinator/types.ts';
import type { Group, ModernGroupType } from '../group.ts';
import type { ShardContext } from '../shard-context.ts';

interface Member {
  readonly memberId: string;
  readonly clientId: string;
}

interface GroupWithMembers<M extends Member> extends Group {
  readonly type: ModernGroupType;
  readonly members: ReadonlyMap<string, M>;
}

/** Throws INVALID_REQUEST for a field of a heartbeat that is blank. Null is allowed. */
export function requireNotEmpty(value: string | null, name: string): void {
  if (value?.trim() === '') throw new KafkaError('INVALID_REQUEST', `${name} can't be empty.`);
}

/** Throws GROUP_MAX_SIZE_REACHED when the group is full and does not have this member yet. */
export function refuseIfFull({ config }: ShardContext, group: GroupWithMembers<Member>, memberId: string): void {
  const { maxSize } = config[group.type];
  if (group.members.size < maxSize || group.members.has(memberId)) return;
  const message = `The ${group.type} group has reached its maximum capacity of ${maxSize} members.`;
  throw new KafkaError('GROUP_MAX_SIZE_REACHED', message);
}

/** The error for a heartbeat with an epoch that the member does not have. */
export function fencedEpochError(type: ModernGroupType, receivedEpoch: number, memberEpoch: number): KafkaError {
  const comparison = receivedEpoch > memberEpoch ? 'greater' : 'smaller';
  return new KafkaError(
    'FENCED_MEMBER_EPOCH',
    `The ${type} group member has a ${comparison} member epoch (${receivedEpoch}) than the one known by the group ` +
      `coordinator (${memberEpoch}). The member must abandon all its partitions and rejoin.`,
  );
}

/** Removes a member that is too late. If the log refuses the records, the member gets another session. */
export function expireMember<M extends Member>(
  ctx: ShardContext,
  group: GroupWithMembers<M>,
  memberId: string,
  reason: string,
  steps: { remove(member: M): CoordinatorWrite; restartSession(): void },
): void {
  const findMember = () => (ctx.groups.get(group.groupId) === group ? group.members.get(memberId) : undefined);
  const member = findMember();
  if (member === undefined) return;
  ctx.events.add(group.groupId, 'expired', `is removed: ${reason}`, member);
  ctx.perform(steps.remove(member), (error) => {
    if (error !== undefined && error.errorName !== 'NOT_COORDINATOR' && findMember() !== undefined)
      steps.restartSession();
  });
}
