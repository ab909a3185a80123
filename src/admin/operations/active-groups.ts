/** Members block a change of their group, because they would overwrite its offsets. Dead members of an ottla broker do not. */

import { ignoreKafkaError } from '../../client/results.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { plural, pluralize } from '../../common/base/text/counts.ts';
import type { MembersObstacle } from '../../server/broker/operations.ts';
import { formatList, nameText } from '../inspect/format.ts';
import type { DescribedGroup } from '../inspect/groups.ts';
import type { AdminContext } from './outcome.ts';

/** Why members block a change of their group; null when they do not. */
export async function obstacleOf(
  context: AdminContext,
  { groupId, members, coordinator }: DescribedGroup,
  isDryRun = true,
): Promise<MembersObstacle | null> {
  if (members.length === 0) return null;
  // A broker of an earlier release, or one that denies the operation, keeps its members as Kafka does.
  const asked = coordinator && context.removeDeadMembers?.(coordinator.id, { groupId, isDryRun });
  const obstacle = asked && (await ignoreKafkaError(asked));
  return obstacle === undefined ? 'unknown' : obstacle;
}

function errorOf({ groupId, members }: DescribedGroup, obstacle: MembersObstacle | null): KafkaError | undefined {
  if (obstacle === null) return undefined;
  const { length } = members;
  const clients = formatList([...new Set(members.map(({ clientId }) => clientId))], nameText);
  const problem = `group ${nameText(groupId)} has ${pluralize(length, 'member')} (${clients})`;
  const session = 'until its session expires, usually after 30 or 45 s.';
  const hints = {
    connected: `Stop ${plural(length, 'it', 'the running ones')} first.`,
    'in-session': `${plural(length, 'It is', 'They are')} not connected, but ${plural(length, 'it', 'one')} stays ${session}`,
    unknown: `Stop ${plural(length, 'it', 'them')} first. A killed member stays ${session}`,
  };
  return new KafkaError('NON_EMPTY_GROUP', `${problem}, so nothing was changed. ${hints[obstacle]}`);
}

/** The error for a change of a group that has members, unless all of them are dead. It removes nobody. */
export async function activeGroupError(context: AdminContext, group: DescribedGroup): Promise<KafkaError | undefined> {
  return errorOf(group, await obstacleOf(context, group));
}

/** Removes the members of a group if all of them are dead. Otherwise it resolves with {@link activeGroupError}. */
export async function removeDeadMembers(context: AdminContext, group: DescribedGroup): Promise<KafkaError | undefined> {
  return errorOf(group, await obstacleOf(context, group, false));
}
