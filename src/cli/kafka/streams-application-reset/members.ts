/** Makes sure that no instance of an application runs while it is reset. */

import { describeConsumerGroups, type MemberDescription } from '../../../client/admin/groups/describe-groups.ts';
import { removeGroupMembers } from '../../../client/admin/groups/group-changes.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { nameOfPartition, type TopicPartition } from '../../../common/base/topic-partition.ts';
import { printLine } from '../../framework/render.ts';
import { JavaException } from '../../java/errors.ts';
import { inPartitionHashOrder } from '../../records/partitions.ts';
import { withExecutionException } from '../admin/admin-session.ts';
import { futureException, type GroupsContext } from '../group-tools/context.ts';
import { describeGroup } from '../streams-groups/describe.ts';

const DESCRIBE_TIMEOUT_MS = 10_000;
const STOP_INSTANCES_HINT = 'Make sure to stop all running application instances before running the reset tool.';

function groupActiveError(message: string, reason = message): JavaException {
  return new JavaException('java.lang.IllegalStateException', message, { cause: new Error(reason) });
}

/** Throws when the group has members, unless `force` removes them. A dry run removes nobody, although Kafka's tool does. */
export async function requireStopped(
  context: GroupsContext,
  groupId: string,
  { force, isDryRun }: { readonly force: boolean; readonly isDryRun: boolean },
): Promise<void> {
  const { client, io } = context;
  const timeoutMs = Math.min(context.timeoutMs, DESCRIBE_TIMEOUT_MS);
  const group = (await withExecutionException(describeConsumerGroups(client, [groupId], { timeoutMs }))).get(groupId);
  if (group instanceof KafkaError) {
    if (group.errorName !== 'GROUP_ID_NOT_FOUND') throw futureException(group);
    return isDryRun ? undefined : requireNoStreamsMembers(context, groupId);
  }
  if (group === undefined || group.members.length === 0) return;
  if (!force) {
    throw groupActiveError(
      `Consumer group '${groupId}' is still active and has following members: [${group.members.map(memberText).join(', ')}]. ` +
        `${STOP_INSTANCES_HINT} You can use option '--force' to remove active members from the group.`,
      `the application ${safeLine(groupId)} still has members. Stop its instances; if they have stopped, --force removes them`,
    );
  }
  printLine(io, `Force deleting all active members in the group: ${groupId}`);
  if (isDryRun) return;
  for (const error of (await withExecutionException(removeGroupMembers(client, groupId, group.members))).values()) {
    // A member may have left in the meantime.
    if (error !== undefined && error.errorName !== 'UNKNOWN_MEMBER_ID') throw futureException(error);
  }
}

// Kafka's tool does not see the members of a streams group, and deletes the internal topics while they use them.
async function requireNoStreamsMembers(context: GroupsContext, groupId: string): Promise<void> {
  const group = await describeGroup(context, groupId);
  if (!(group instanceof KafkaError)) {
    if (group.members.length > 0)
      throw groupActiveError(`Streams group '${groupId}' is still active. ${STOP_INSTANCES_HINT}`);
  } else if (group.errorName !== 'GROUP_ID_NOT_FOUND' && group.errorName !== 'UNSUPPORTED_VERSION') {
    throw futureException(group);
  }
}

/** Formats a member like Java's MemberDescription.toString. */
function memberText(member: MemberDescription): string {
  const { memberId, groupInstanceId, rackId, clientId, host, targetAssignment, memberEpoch, upgraded = null } = member;
  const partitionsText = (partitions: readonly TopicPartition[]) =>
    `(topicPartitions=${inPartitionHashOrder(partitions).map(nameOfPartition)})`;
  const fields = {
    memberId,
    groupInstanceId,
    rackId,
    clientId,
    host,
    assignment: partitionsText(member.assignment),
    targetAssignment:
      targetAssignment === undefined ? 'Optional.empty' : `Optional[${partitionsText(targetAssignment)}]`,
    memberEpoch: memberEpoch === -1 ? null : memberEpoch,
    upgraded,
  };
  const texts = Object.entries(fields).map(([name, value]) => `${name}=${value}`);
  return `(${texts.join(', ')})`;
}
