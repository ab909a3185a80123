import { listGroups } from '../../client/admin/groups/list-groups.ts';
import { topicsReadBy } from '../../client/admin/groups/streams-groups.ts';
import { type KafkaClient, partitionName } from '../../client/index.ts';
import { type GroupFacts, type GroupPartitionFacts, readListedGroups } from '../../inspect/groups.ts';
import { isLagPartial, type Logs, totalLag } from '../../inspect/lag.ts';
import type { RecordCounter } from '../../inspect/record-counter.ts';
import type { GroupSummary } from '../api.ts';
import type { Rates } from '../rates.ts';

/** A coordinator that does not answer must not stop the screen. */
const OPTIONS = { timeoutMs: 5000 };

/** Asks the coordinators about all groups, or about one of them. */
export async function readGroups(client: KafkaClient, groupId?: string): Promise<GroupFacts[]> {
  const { groups } = await listGroups(client, OPTIONS);
  const listings = groups.filter((group) => groupId === undefined || group.groupId === groupId);
  return readListedGroups(client, listings, OPTIONS);
}

/** A share group also lists partitions that it has never read. */
function isRead({ committed, member }: GroupPartitionFacts): boolean {
  return committed !== null || member !== undefined;
}

/** The names of the topics that a group reads. A streams group names them also while it has no tasks. */
export function topicsOf({ partitions, subtopologies = [] }: GroupFacts): Set<string> {
  return new Set([...partitions.filter(isRead).map(({ topic }) => topic), ...subtopologies.flatMap(topicsReadBy)]);
}

/**
 * The partitions that a group reads: those with a commit or a member, and the others of the same topics. A member reads its
 * partition for a while before it commits there, and it may be lost before that.
 */
export function partitionsOf(group: GroupFacts, logs: Logs): GroupPartitionFacts[] {
  const partitions = group.partitions.filter(isRead);
  // A consumer that chooses its partitions itself reads no others.
  if (group.protocolType !== 'consumer' && group.subtopologies === undefined) return partitions;
  const names = new Set(partitions.map(({ topic, partition }) => partitionName(topic, partition)));
  for (const topic of topicsOf(group)) {
    for (let partition = 0; logs.has(partitionName(topic, partition)); partition++) {
      const name = partitionName(topic, partition);
      if (!names.has(name)) partitions.push({ topic, partition, committed: null, log: logs.get(name) });
    }
  }
  return partitions;
}

/** @param group has its lags */
export function summaryOf(
  group: GroupFacts,
  logs: Logs,
  rates: Rates,
  counter: RecordCounter,
  nowMs: number,
): Omit<GroupSummary, 'verdict'> {
  const { groupId, groupType, protocolType, state } = group;
  const partitions = partitionsOf(group, logs);
  const commits = partitions.flatMap(({ topic, partition, committed: offset }) =>
    offset === null ? [] : { topic, partition, offset },
  );
  const hasLag = partitions.some(({ lag }) => lag !== undefined);
  const memberCount = group.coordinator === undefined ? null : group.members.length;
  return {
    groupId,
    type: groupType.charAt(0).toUpperCase() + groupType.slice(1),
    protocolType,
    state,
    memberCount,
    topics: [...topicsOf(group)].sort(),
    lag: hasLag ? totalLag(group) : null,
    isLagPartial: isLagPartial(partitions) || (hasLag && partitions.some(({ log }) => log === undefined)),
    isLagEstimate: counter.isLagEstimate(partitions) || undefined,
    // Offsets of a group without members change only when somebody sets them.
    recordsPerSecond: memberCount === 0 ? 0 : rates.ofOffsets(groupId, commits, counter, nowMs),
  };
}
