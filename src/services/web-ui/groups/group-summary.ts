import { topicsOfGroup } from '../../../admin/inspect/consumption/consumption.ts';
import { consumptionTotalsOf } from '../../../admin/inspect/consumption/totals.ts';
import { type GroupInfo, readListedGroups } from '../../../admin/inspect/groups.ts';
import type { RecordCounter } from '../../../admin/inspect/record-counter.ts';
import { listGroups } from '../../../client/admin/groups/list-groups.ts';
import type { KafkaClient } from '../../../client/index.ts';
import type { GroupSummary } from '../api.ts';
import type { RateTracker } from '../rates.ts';

/** An unresponsive coordinator must not block the screen. */
const OPTIONS = { timeoutMs: 5000 };

/** Describes all groups, or one group together with the user's authorized operations on it. */
export async function readGroups(client: KafkaClient, groupId?: string): Promise<GroupInfo[]> {
  const { groups } = await listGroups(client, OPTIONS);
  const listings = groups.filter((group) => groupId === undefined || group.groupId === groupId);
  return readListedGroups(client, listings, { ...OPTIONS, includeAuthorizedOperations: groupId !== undefined });
}

/**
 * The summary without the group's status (`verdict`).
 * @param group with its lag already computed
 */
export function summarizeGroup(
  group: GroupInfo,
  rates: RateTracker,
  counter: RecordCounter,
  nowMs: number,
): Omit<GroupSummary, 'verdict'> {
  const { groupId, groupType, protocolType, state, partitions } = group;
  const commits = partitions.flatMap(({ topic, partition, committed: offset }) =>
    offset === null ? [] : { topic, partition, offset },
  );
  const memberCount = group.coordinator === undefined ? null : group.members.length;
  return {
    groupId,
    type: groupType.charAt(0).toUpperCase() + groupType.slice(1),
    protocolType,
    state,
    memberCount,
    topics: [...new Set([...partitions.map(({ topic }) => topic), ...topicsOfGroup(group)])].sort(),
    isLagPartial: false,
    ...consumptionTotalsOf(partitions),
    // Offsets of a group without members change only when somebody sets them.
    recordsPerSecond: memberCount === 0 ? 0 : rates.sampleOffsets(groupId, commits, counter, nowMs),
  };
}
