/** Changes a consumer group into a classic group when all its members use the classic protocol (KIP-848). */
import { EMPTY_BUFFER } from '../../../common/base/bytes.ts';
import type { CoordinatorRecord, CoordinatorWrite } from '../../coordinator-common/types.ts';
import { ClassicGroup } from '../classic/classic-group.ts';
import { ClassicGroupMember } from '../classic/classic-group-member.ts';
import { prepareRebalance, rescheduleHeartbeat } from '../classic/rebalance.ts';
import { newClassicGroupRecord } from '../classic/stored-group.ts';
import { CONSUMER_PROTOCOL_TYPE } from '../classic/subscription.ts';
import type { ConsumerGroup } from '../consumer/consumer-group.ts';
import type { ConsumerGroupMember } from '../consumer/consumer-member.ts';
import type { ShardContext } from '../shard-context.ts';
import { encodeAssignment } from './classic-assignment.ts';

/** True when only classic-protocol members remain after the others leave, and the group may be downgraded. */
export function canDowngradeWithout(
  ctx: ShardContext,
  group: ConsumerGroup,
  leaving: readonly ConsumerGroupMember[],
): boolean {
  const remainingCount = group.members.size - leaving.length;
  const leavingClassic = leaving.filter((member) => member.classicMemberMetadata !== null).length;
  return (
    remainingCount > 0 &&
    group.classicMemberCount - leavingClassic === remainingCount &&
    mayDowngrade(ctx, remainingCount)
  );
}

/** Does the same check when a classic-protocol member replaces a static member of the consumer protocol. */
export function canDowngradeReplacing(
  ctx: ShardContext,
  group: ConsumerGroup,
  replaced: ConsumerGroupMember | undefined,
): boolean {
  const { size } = group.members;
  const isLast = replaced?.classicMemberMetadata === null && group.classicMemberCount === size - 1;
  return isLast && mayDowngrade(ctx, size);
}

function mayDowngrade({ config }: ShardContext, memberCount: number): boolean {
  return config.consumerMigrationPolicy.canDowngrade && memberCount <= config.groupMaxSize;
}

export interface DowngradeOptions {
  readonly leaving: readonly ConsumerGroupMember[];
  /** The new member, and the id of the static member that it replaces. */
  readonly joining: { readonly member: ConsumerGroupMember; readonly replacedId: string } | null;
  /** The reason for a rebalance; null when the current assignment can stay. */
  readonly rebalanceReason: string | null;
  /** Records to write first. */
  readonly records: readonly CoordinatorRecord[];
}

/** Generates the records of the downgrade. The classic group gets the last target assignment. */
export function downgrade(ctx: ShardContext, group: ConsumerGroup, options: DowngradeOptions): CoordinatorWrite {
  const { joining, rebalanceReason } = options;
  const { groupId } = group;
  const classic = classicGroupOf(ctx, group, options);
  const memberIds = [...group.members.keys()].map((id) => (id === joining?.replacedId ? joining.member.memberId : id));
  return {
    records: [...options.records, ...group.tombstones(memberIds), storedGroup(classic, rebalanceReason !== null)],
    // The record contains less than `classic`: for each member only the metadata of the selected protocol.
    applyRecords: false,
    onApplied: () => {
      group.cancelTimers();
      ctx.groups.set(groupId, classic);
      for (const member of classic.members.values()) rescheduleHeartbeat(ctx, classic, member);
      ctx.events.add(groupId, 'other', 'is a classic group now');
      if (rebalanceReason !== null) ctx.write(prepareRebalance(ctx, classic, rebalanceReason));
    },
  };
}

// A stored group is loaded as Stable. So that a new coordinator also rebalances, the record gets a member that expires at once.
function storedGroup(classic: ClassicGroup, mustRebalance: boolean): CoordinatorRecord {
  const [first] = classic.members.values();
  if (!mustRebalance || first === undefined) return newClassicGroupRecord(classic);
  const memberId = 'pending-rebalance';
  classic.add(new ClassicGroupMember({ ...first, memberId, groupInstanceId: null, assignment: EMPTY_BUFFER }), null);
  const record = newClassicGroupRecord(classic, undefined, new Set([memberId]));
  classic.remove(memberId);
  return record;
}

function classicGroupOf(ctx: ShardContext, group: ConsumerGroup, { leaving, joining }: DowngradeOptions): ClassicGroup {
  const classic = new ClassicGroup(group.groupId, {
    state: 'Stable',
    generationId: group.groupEpoch,
    protocolType: CONSUMER_PROTOCOL_TYPE,
    currentStateTimestampMs: ctx.clock.nowMs(),
  });
  const members = [...group.members.values()].filter(
    (member) => !leaving.includes(member) && member.memberId !== joining?.replacedId,
  );
  if (joining !== null) members.push(joining.member);
  for (const member of members) classic.add(classicMemberOf(member), null);
  classic.protocolName = classic.selectProtocol();
  classic.refreshSubscribedTopics();
  for (const member of classic.members.values()) {
    const id = member.memberId === joining?.member.memberId ? joining.replacedId : member.memberId;
    const metadata = member.metadata(classic.protocolName ?? '');
    member.assignment = encodeAssignment(group.targetAssignment(id), metadata, ctx.metadata);
  }
  return classic;
}

function classicMemberOf(member: ConsumerGroupMember): ClassicGroupMember {
  const { memberId, instanceId, clientId, clientHost, rebalanceTimeoutMs, classicMemberMetadata } = member;
  return new ClassicGroupMember({
    memberId,
    groupInstanceId: instanceId,
    clientId,
    clientHost,
    rebalanceTimeoutMs,
    sessionTimeoutMs: classicMemberMetadata?.sessionTimeoutMs ?? 0,
    protocolType: CONSUMER_PROTOCOL_TYPE,
    supportedProtocols: classicMemberMetadata?.supportedProtocols ?? [],
  });
}
