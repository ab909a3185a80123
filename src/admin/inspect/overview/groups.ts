/** The groups as `ottla groups` shows them: with their members, their lag and their status. */
import { type GroupListing, listGroups } from '../../../client/admin/groups/list-groups.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { successfulResults } from '../../../client/results.ts';
import { comparePartitions, nameOfPartition, type TopicPartition } from '../../../common/base/topic-partition.ts';
import { topicsOfGroup } from '../consumption/consumption.ts';
import { type ConsumptionTotals, consumptionTotalsOf } from '../consumption/totals.ts';
import type { ConsumptionCounts } from '../consumption-types.ts';
import { type GroupInfo, readListedGroups } from '../groups.ts';
import { readLogMetadata } from '../log-metadata.ts';
import type { GroupObserver } from '../status/observer.ts';
import type { GroupStatus } from '../status/types.ts';
import { missingOffsetsReason, reasonOf, type Unavailable, unavailableField } from '../unavailable.ts';
import { availablePartitions, type InitialMetadata, unresponsiveText } from '../unresponsive-brokers.ts';

interface MemberOverview {
  readonly memberId: string;
  readonly clientId: string;
  readonly host: string;
  readonly partitions: readonly TopicPartition[];
}

/** A field is null when it is not known. */
interface PositionOverview extends TopicPartition {
  readonly committed: number | null;
  readonly endOffset: number | null;
  readonly lag: number | null;
  readonly memberId: string | null;
  readonly records: ConsumptionCounts | null;
}

export interface GroupOverview extends ConsumptionTotals {
  readonly group: string;
  /** `classic`, `consumer`, `share` or `streams`. */
  readonly type: string;
  readonly state: string;
  readonly topics: readonly string[];
  /** Null for a group that consumes no topics, such as Kafka Connect workers. */
  readonly status: GroupStatus | null;
  /** Null when the coordinator has not reported them. */
  readonly members: readonly MemberOverview[] | null;
  readonly partitions: readonly PositionOverview[];
  /** Set when something could not be read. With `offsets`, the topics and the lag are unknown; with `lag`, only end offsets are. */
  readonly unavailable?: Unavailable<'members' | 'offsets' | 'lag'>;
}

/** A group in JSON output, where its status is named `verdict`. */
export function groupOverviewJson({ status, members, partitions, unavailable, ...summary }: GroupOverview) {
  return { ...summary, verdict: status, members, partitions, ...(unavailable && { unavailable }) };
}

export interface VisibleGroups {
  /** Sorted by name. */
  readonly listings: readonly GroupListing[];
  /** Why the list may be incomplete, as the start of a message. */
  readonly incompleteReason: string | undefined;
}

/** Lists the groups of the brokers that respond. */
export async function visibleGroups(admin: KafkaClient, metadata: InitialMetadata): Promise<VisibleGroups> {
  const [{ groups, errors }, unresponsive] = await Promise.all([
    listGroups(admin, { timeoutMs: metadata.timeoutMs }),
    metadata.unresponsive,
  ]);
  const isLeaderless = metadata.topics.get('__consumer_offsets')?.partitions.some(({ leader }) => leader < 0);
  const incompleteReason =
    unresponsiveText(unresponsive) ??
    (errors[0] && `A broker has not listed its groups: ${reasonOf(errors[0])}`) ??
    (isLeaderless ? 'A part of __consumer_offsets has no leader' : undefined);
  return { listings: groups.toSorted((a, b) => (a.groupId < b.groupId ? -1 : 1)), incompleteReason };
}

/** Reads listed groups. A share group's offsets come from several brokers, one of which may be unresponsive. */
export async function readVisibleGroups(
  admin: KafkaClient,
  listings: readonly GroupListing[],
  { timeoutMs }: InitialMetadata,
): Promise<GroupInfo[]> {
  const ofType = (type: RegExp) => listings.filter(({ groupType }) => type.test(groupType));
  const groups = await Promise.all([
    readListedGroups(admin, ofType(/^share$/i), { timeoutMs }),
    readListedGroups(admin, ofType(/^(?!share$)/i)),
  ]);
  return groups.flat();
}

/** Describes listed groups, sorted by name. */
export async function groupOverviews(
  admin: KafkaClient,
  listings: readonly GroupListing[],
  metadata: InitialMetadata,
  observer: GroupObserver,
): Promise<GroupOverview[]> {
  const [found, unresponsive] = await Promise.all([
    readVisibleGroups(admin, listings, metadata),
    metadata.unresponsive,
  ]);
  const names = new Set(found.flatMap((group) => [...topicsOfGroup(group)]));
  const topics = [...names].flatMap((name) => metadata.topics.get(name) ?? []);
  const logMetadata = await readLogMetadata(admin, topics, availablePartitions(topics, unresponsive), metadata.topics);
  const logs = successfulResults(logMetadata.offsets);
  await observer.counter.refresh(
    admin,
    logMetadata.logs.map((log) => ({ ...log, sizeBytes: null })),
    logMetadata,
  );
  const sorted = found.toSorted((a, b) => (a.groupId < b.groupId ? -1 : 1));
  const { groups, statuses } = await observer.observe(admin, sorted, {
    unresponsive,
    topics: metadata.topics,
    logs,
    isCounted: true,
  });
  const reasonFor = (topicPartition: TopicPartition): string | undefined =>
    missingOffsetsReason(
      topicPartition,
      logMetadata.offsets.get(nameOfPartition(topicPartition)),
      metadata,
      unresponsive,
    );
  return groups.map((group) => ({
    ...overviewOf(group, statuses.get(group.groupId)),
    ...unavailableField({
      members: group.describeError && reasonOf(group.describeError),
      offsets: group.offsetsError && reasonOf(group.offsetsError),
      lag: group.partitions.map(reasonFor).find(Boolean),
    }),
  }));
}

function overviewOf(group: GroupInfo, status: GroupStatus | undefined): GroupOverview {
  const members = group.members.map(({ memberId, clientId, host, assignment }) => {
    return { memberId, clientId, host: host.replace(/^\//, ''), partitions: assignment.toSorted(comparePartitions) };
  });
  return {
    group: group.groupId,
    type: group.groupType,
    state: group.state,
    topics: [...new Set([...group.partitions.map(({ topic }) => topic), ...topicsOfGroup(group)])].sort(),
    ...consumptionTotalsOf(group.partitions),
    status: status ?? null,
    members: group.coordinator === undefined ? null : members,
    partitions: group.partitions.map(({ topic, partition, committed, log, lag, member, consumption }) => ({
      topic,
      partition,
      committed,
      endOffset: log?.endOffset ?? null,
      lag: lag ?? null,
      memberId: member?.memberId ?? null,
      records: consumption?.counts ?? null,
    })),
  };
}
