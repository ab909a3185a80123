/** The lag in all of ottla's own views: the records that a group has yet to get. Kafka's tools and the metrics count offsets. */
import { type KafkaClient, partitionName } from '../client/index.ts';
import { type Backlog, type CountLimits, countRecords, offsetCount } from './backlog.ts';
import type { GroupFacts, GroupPartitionFacts } from './groups.ts';
import type { LogOffsets } from './topics.ts';

/** The offsets of partitions by `topic-partition`. */
export type Logs = ReadonlyMap<string, LogOffsets>;

/** The offsets after the position of a group. Those before the start of the log are deleted, so no consumer gets them. */
function backlogOf({ topic, partition, committed }: GroupPartitionFacts, logs: Logs): Backlog | undefined {
  const log = logs.get(partitionName(topic, partition));
  if (committed === null || log === undefined) return undefined;
  return { topic, partition, offset: Math.max(committed, log.startOffset), endOffset: log.endOffset };
}

/**
 * Sets `log` and `lag` of a group's partitions, without a request.
 * @param countOf by default every offset counts as a record, which gives the highest possible lag
 */
export function withLag<G extends GroupFacts>(group: G, logs: Logs, countOf = offsetCount): G {
  const partitions = group.partitions.map((entry) => {
    const backlog = backlogOf(entry, logs);
    const lag = backlog && Math.min(countOf(backlog), entry.unfinishedCount ?? Number.POSITIVE_INFINITY);
    return { ...entry, log: logs.get(partitionName(entry.topic, entry.partition)), lag };
  });
  return { ...group, partitions };
}

/** Sets `log` and `lag` of the groups' partitions. Markers and aborted records do not count, as far as `limits` allow reading. */
export async function withLags<G extends GroupFacts>(
  client: KafkaClient,
  groups: readonly G[],
  logs: Logs,
  limits?: CountLimits,
): Promise<G[]> {
  // The broker counts for a share group.
  const committing = groups.flatMap(({ groupType, partitions }) => (groupType === 'share' ? [] : partitions));
  const backlogs = committing.flatMap((entry) => backlogOf(entry, logs) ?? []);
  const countOf = await countRecords(client, backlogs, limits);
  const recordCount = (backlog: Backlog): number => countOf(backlog).count;
  return groups.map((group) => withLag(group, logs, group.groupType === 'share' ? offsetCount : recordCount));
}

/** The sum of the known lags. A partition without a commit does not count, because the group may begin anywhere in it. */
export function totalLag({ partitions }: Pick<GroupFacts, 'partitions'>): number {
  return partitions.reduce((sum, { lag = 0 }) => sum + lag, 0);
}

/** True when a partition without a commit has records, so that the lag may be higher than {@link totalLag}. */
export function isLagPartial(partitions: readonly GroupPartitionFacts[]): boolean {
  return partitions.some(({ committed, log }) => committed === null && log && log.endOffset > log.startOffset);
}
