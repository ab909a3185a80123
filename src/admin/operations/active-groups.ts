/** Members block a change of their group, because they would overwrite its offsets. Dead members of an ottla broker do not. */

import { ignoreKafkaError } from '../../client/results.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { plural, pluralize } from '../../common/base/text/counts.ts';
import { formatList, nameText } from '../inspect/format.ts';
import type { DescribedGroup } from '../inspect/groups.ts';
import type { AdminContext } from './outcome.ts';

async function membersError(
  context: AdminContext,
  { groupId, members, coordinator }: DescribedGroup,
  isDryRun: boolean,
): Promise<KafkaError | undefined> {
  const { length } = members;
  if (length === 0) return undefined;
  // A broker of an earlier release, or one that denies the operation, keeps its members as Kafka does.
  const asked = coordinator && context.removeDeadMembers?.(coordinator.id, { groupId, isDryRun });
  const obstacle = asked && (await ignoreKafkaError(asked));
  if (obstacle === null) return undefined;
  const clients = formatList([...new Set(members.map(({ clientId }) => clientId))], nameText);
  const problem = `group ${nameText(groupId)} has ${pluralize(length, 'member')} (${clients})`;
  const hint =
    obstacle === 'in-session'
      ? `${plural(length, 'It is', 'They are')} not connected. Try again when ${plural(length, 'its session has', 'their sessions have')} expired.`
      : `Stop ${plural(length, 'it', 'them')} first.`;
  return new KafkaError('NON_EMPTY_GROUP', `${problem}, so nothing was changed. ${hint}`);
}

/** The error for a change of a group that has members, unless all of them are dead. It removes nobody. */
export function activeGroupError(context: AdminContext, group: DescribedGroup): Promise<KafkaError | undefined> {
  return membersError(context, group, true);
}

/** Removes the members of a group if all of them are dead. Otherwise it resolves with {@link activeGroupError}. */
export function removeDeadMembers(context: AdminContext, group: DescribedGroup): Promise<KafkaError | undefined> {
  return membersError(context, group, false);
}
