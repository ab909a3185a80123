/** Forces a rebalance or a session expiry in a group of any type. Both use the regular code paths. */
import { KafkaError } from '../../common/base/kafka-error.ts';
import { safeLine } from '../../common/base/text/escape.ts';
import type { CommitCallback, CoordinatorRecord, CoordinatorWrite } from '../coordinator-common/types.ts';
import { ClassicGroup } from './classic/classic-group.ts';
import { expireMember, prepareRebalanceOrCompleteJoin } from './classic/rebalance.ts';
import { ConsumerGroup } from './consumer/consumer-group.ts';
import { newGroupEpochRecord } from './consumer/consumer-records.ts';
import { updateTargetAssignment } from './consumer/target-assignment.ts';
import type { ShardContext } from './shard-context.ts';
import { ShareGroup } from './share/share-group.ts';
import { newGroupEpochRecord as newShareEpochRecord } from './share/share-records.ts';
import { StreamsGroup } from './streams/streams-group.ts';
import { newGroupMetadataRecord } from './streams/streams-records.ts';

const REASON = 'requested by a test';

export type AnyGroup = ClassicGroup | ConsumerGroup | ShareGroup | StreamsGroup;

/** A member of a group of any type. */
export interface GroupMemberIdentity {
  readonly memberId: string;
  readonly clientId: string;
  readonly groupInstanceId: string | null;
}

/** Throws GROUP_ID_NOT_FOUND. */
export function findGroup({ groups }: ShardContext, groupId: string): AnyGroup {
  const group = groups.get(groupId);
  const isModern = group instanceof ConsumerGroup || group instanceof ShareGroup || group instanceof StreamsGroup;
  if (isModern || group instanceof ClassicGroup) return group;
  throw new KafkaError('GROUP_ID_NOT_FOUND', `there is no group ${safeLine(groupId)}`);
}

export function membersOf(group: AnyGroup): GroupMemberIdentity[] {
  return [...group.members.values()].map(identityOf);
}

export function identityOf(member: NonNullable<ReturnType<AnyGroup['members']['get']>>): GroupMemberIdentity {
  const { memberId, clientId } = member;
  if ('groupInstanceId' in member) return { memberId, clientId, groupInstanceId: member.groupInstanceId };
  return { memberId, clientId, groupInstanceId: 'instanceId' in member ? member.instanceId : null };
}

/** Starts a rebalance of a group that has members. A classic group in PreparingRebalance continues that rebalance. */
export function forceRebalance(ctx: ShardContext, group: AnyGroup, done: CommitCallback): void {
  const isClassic = group instanceof ClassicGroup;
  ctx.write(isClassic ? prepareRebalanceOrCompleteJoin(ctx, group, REASON) : bumpGroupEpoch(ctx, group), done);
}

function bumpGroupEpoch(ctx: ShardContext, group: Exclude<AnyGroup, ClassicGroup>): CoordinatorWrite {
  const { groupId } = group;
  const epoch = (group instanceof StreamsGroup ? group.metadata.epoch : group.groupEpoch) + 1;
  const records: CoordinatorRecord[] = [];
  ctx.events.add(groupId, 'rebalance', `is in epoch ${epoch}: ${REASON}`, { generation: epoch });
  if (group instanceof StreamsGroup) records.push(newGroupMetadataRecord(groupId, { ...group.metadata, epoch }));
  else if (group instanceof ShareGroup) records.push(newShareEpochRecord(groupId, epoch, group.metadataHash));
  else {
    records.push(newGroupEpochRecord(groupId, epoch, group.metadataHash));
    // Heartbeats of the classic protocol compute no target, and the group may have no other members.
    updateTargetAssignment(
      ctx,
      { group, groupEpoch: epoch, sender: undefined, replaced: [], replacement: null },
      '',
      records,
    );
  }
  return {
    records,
    onApplied() {
      group.forcedRebalanceEpoch = epoch;
    },
  };
}

export function forceExpiry(ctx: ShardContext, group: AnyGroup, memberId: string, done: CommitCallback): void {
  expireSession(ctx, group, memberId, REASON, done);
}

export function expireSession(
  ctx: ShardContext,
  group: AnyGroup,
  memberId: string,
  reason: string,
  done?: CommitCallback,
): void {
  if (!(group instanceof ClassicGroup)) {
    group.expire(ctx, memberId, reason, done);
    return;
  }
  const member = group.members.get(memberId);
  ctx.write(member === undefined ? null : expireMember(ctx, group, member, reason), done);
}
