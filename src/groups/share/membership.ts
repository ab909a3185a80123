/** Members that leave a share group, because they ask for it or because they are too late. */

import { getOrInsert } from '../../base/get-or-insert.ts';
import { TimerSlot } from '../../coordinator/timer-slot.ts';
import type { CoordinatorWrite } from '../../coordinator/types.ts';
import { expireMember } from '../modern/members.ts';
import { settingsOf } from '../modern/settings.ts';
import type { ShardContext } from '../shard-context.ts';
import type { ShareGroup, ShareGroupMember } from './share-group.ts';
import { memberTombstones, newGroupEpochRecord, newTargetAssignmentEpochRecord } from './share-records.ts';

/** Decides the records that remove a member and start the next group epoch. */
export function removeMember(ctx: ShardContext, group: ShareGroup, leaving: ShareGroupMember): CoordinatorWrite {
  const { groupId } = group;
  const others = [...group.members.values()].filter((member) => member !== leaving);
  const hash = ctx.topicHashes.groupHash(subscribedTopics(others));
  const groupEpoch = group.groupEpoch + 1;
  const records = [...memberTombstones(groupId, leaving.memberId), newGroupEpochRecord(groupId, groupEpoch, hash)];
  const isEmpty = others.length === 0;
  const text = `is ${isEmpty ? 'empty ' : ''}in epoch ${groupEpoch}`;
  ctx.events.add(groupId, isEmpty ? 'empty' : 'rebalance', text, { generation: groupEpoch });
  // An empty group gets an assignment without a timestamp, so that the next member does not wait for the interval.
  if (isEmpty) records.push(newTargetAssignmentEpochRecord(groupId, groupEpoch, 0));
  return { records };
}

export function subscribedTopics(members: readonly ShareGroupMember[]): Set<string> {
  const topics = new Set<string>();
  for (const member of members) for (const topic of member.subscribedTopicNames) topics.add(topic);
  return topics;
}

/** Restarts a member's session timer. */
export function scheduleSession(ctx: ShardContext, group: ShareGroup, memberId: string): void {
  const session = getOrInsert(group.sessions, memberId, () => new TimerSlot());
  session.set(ctx.timers, settingsOf(ctx, group).sessionTimeoutMs, () =>
    expireMember(ctx, group, memberId, 'it sent no heartbeat in time', {
      remove: (member) => removeMember(ctx, group, member),
      restartSession: () => scheduleSession(ctx, group, memberId),
    }),
  );
}
