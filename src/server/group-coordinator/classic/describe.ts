/** DescribeGroups for classic groups. */
import { ErrorCode } from '../../../common/protocol/error-codes.ts';
import type { DescribeGroupsResponseInput } from '../../../common/protocol/messages/15-describe-groups.ts';
import type { ShardContext } from '../shard-context.ts';
import { ClassicGroup } from './classic-group.ts';

type DescribedGroup = NonNullable<DescribeGroupsResponseInput['groups']>[number];

/** Older versions report an unknown group as Dead, without an error (KIP-1043). */
const FIRST_VERSION_WITH_GROUP_ID_NOT_FOUND = 6;

/** Describes a classic group. The members' metadata is included only while the group is Stable. */
export function describeClassicGroup(ctx: ShardContext, groupId: string, apiVersion: number): DescribedGroup {
  const group = ctx.groups.get(groupId);
  if (group instanceof ClassicGroup) return describe(group);
  if (apiVersion < FIRST_VERSION_WITH_GROUP_ID_NOT_FOUND) return { groupId, groupState: 'Dead' };
  return {
    groupId,
    groupState: 'Dead',
    errorCode: ErrorCode.GROUP_ID_NOT_FOUND,
    errorMessage: group === undefined ? `Group ${groupId} not found.` : `Group ${groupId} is not a classic group.`,
  };
}

function describe(group: ClassicGroup): DescribedGroup {
  const protocolName = group.state === 'Stable' ? group.protocolName : null;
  return {
    groupId: group.groupId,
    groupState: group.state,
    protocolType: group.protocolType ?? '',
    protocolData: protocolName ?? '',
    members: [...group.members.values()].map((member) => ({
      memberId: member.memberId,
      groupInstanceId: member.groupInstanceId,
      clientId: member.clientId,
      clientHost: member.clientHost,
      memberAssignment: member.assignment,
      ...(protocolName === null ? {} : { memberMetadata: member.metadata(protocolName) }),
    })),
  };
}
