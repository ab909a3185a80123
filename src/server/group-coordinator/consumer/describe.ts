/** ConsumerGroupDescribe for one group. */

import { inHashMapOrder } from '../../../common/base/java/hash.ts';
import { ErrorCode } from '../../../common/protocol/error-codes.ts';
import type { ConsumerGroupDescribeResponseInput } from '../../../common/protocol/messages/69-consumer-group-describe.ts';
import { groupNotFoundMessage } from '../modern/errors.ts';
import { namedPartitions } from '../modern/partitions.ts';
import type { ShardContext } from '../shard-context.ts';
import type { GroupMetadataView } from '../types.ts';
import { ConsumerGroup } from './consumer-group.ts';
import type { ConsumerGroupMember } from './consumer-member.ts';
import { assignorOf } from './target-assignment.ts';

export type ConsumerGroupDescription = NonNullable<ConsumerGroupDescribeResponseInput['groups']>[number];

const CLASSIC_MEMBER = 0;
const CONSUMER_MEMBER = 1;

export function describeConsumerGroup(ctx: ShardContext, groupId: string): ConsumerGroupDescription {
  const group = ctx.groups.get(groupId);
  if (!(group instanceof ConsumerGroup)) {
    const errorMessage = groupNotFoundMessage(groupId, group, 'consumer');
    return { groupId, errorCode: ErrorCode.GROUP_ID_NOT_FOUND, errorMessage };
  }
  return {
    groupId,
    groupState: group.state,
    groupEpoch: group.groupEpoch,
    assignmentEpoch: group.assignmentEpoch,
    assignorName: assignorOf(ctx, group.assignorCounts.counts),
    members: [...group.members.values()].map((member) => describeMember(group, member, ctx.metadata)),
  };
}

function describeMember(group: ConsumerGroup, member: ConsumerGroupMember, metadata: GroupMetadataView) {
  const { memberId, instanceId, rackId, memberEpoch, clientId, clientHost } = member;
  const owned = new Map(member.assignedPartitions);
  for (const [topicId, epochs] of member.partitionsPendingRevocation) {
    owned.set(topicId, new Map([...(owned.get(topicId) ?? []), ...epochs]));
  }
  return {
    memberId,
    instanceId,
    rackId,
    memberEpoch,
    clientId,
    clientHost,
    subscribedTopicNames: inHashMapOrder([...member.subscribedTopicNames], (name) => name),
    subscribedTopicRegex: member.subscribedTopicRegex,
    assignment: { topicPartitions: namedPartitions(owned, metadata) },
    targetAssignment: { topicPartitions: namedPartitions(group.targetAssignment(memberId), metadata) },
    memberType: member.classicMemberMetadata === null ? CONSUMER_MEMBER : CLASSIC_MEMBER,
  };
}
