/** Restores empty groups from a snapshot: which ones exist, and their offsets. */

import { throwUnlessDone } from '../../../admin/operations/outcome.ts';
import { setOffsets } from '../../../admin/operations/reset-group.ts';
import { deleteConsumerGroupOffsets } from '../../../client/admin/groups/group-offsets.ts';
import { deleteShareGroupOffsets, listShareGroupOffsets } from '../../../client/admin/groups/share-groups.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { unwrapResults } from '../../../client/results.ts';
import { INTERNAL_TOPICS, OFFSETS_TOPIC } from '../../../common/base/internal-topics.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { nameOfPartition, partitionName, type TopicPartition } from '../../../common/base/topic-partition.ts';
import type { GroupOffset, GroupView } from '../../../server/broker/operations.ts';
import { deleteEmptyGroups } from '../changes.ts';
import { callBroker } from '../force/brokers.ts';
import type { ClusterStateView, SnapshotContext } from './context.ts';
import { type ClusterSnapshot, diffMaps, type GroupSnapshot, keyBy } from './snapshot.ts';

export async function offsetsOf(
  context: SnapshotContext,
  { groupId, type, offsets }: GroupView,
): Promise<readonly GroupOffset[]> {
  if (type !== 'share') return offsets;
  return (await listShareGroupOffsets(await context.client(), groupId)).flatMap(({ topic, partition, startOffset }) =>
    startOffset === undefined ? [] : { topic, partition, offset: startOffset, leaderEpoch: -1, metadata: '' },
  );
}

/** Returns a lookup of a partition's offset range, which is undefined when it has no active leader. */
export function logRangeLookup({
  topics,
  logs,
  activeIds,
}: ClusterStateView): (topicPartition: TopicPartition) => { start: number; end: number } | undefined {
  const layouts = new Map(topics.map(({ name, partitions }) => [name, partitions]));
  const ranges = new Map(logs.map((log) => [nameOfPartition(log), log]));
  return ({ topic, partition }) =>
    activeIds.includes(layouts.get(topic)?.[partition]?.leader ?? -1) && !INTERNAL_TOPICS.has(topic)
      ? (ranges.get(partitionName(topic, partition)) ?? { start: 0, end: 0 })
      : undefined;
}

/**
 * A group that has members, or had some in the snapshot, keeps its offsets: they belong to its application.
 * @param skipped the groups that are unchanged since seeding
 * @param isEmptied true for topics that were emptied since the last refresh
 */
export async function restoreGroups(
  context: SnapshotContext,
  snapshot: ClusterSnapshot,
  skipped: ReadonlySet<string>,
  isEmptied: (topic: string) => boolean,
): Promise<void> {
  const currentGroups = new Map(context.view.groups.map((group) => [group.groupId, group]));
  // A group that had only stale members (`yields`: left unclosed by an earlier test) belongs to that test.
  const savedGroups = new Map(
    [...snapshot.groups].filter(([, { members }]) => members.length === 0 || members.some(({ yields }) => !yields)),
  );
  const isRestorable = (groupId: string): boolean =>
    !skipped.has(groupId) && !currentGroups.get(groupId)?.members.length && !savedGroups.get(groupId)?.members.length;
  const isShare = (group: GroupSnapshot | undefined): boolean => group?.type === 'share';
  const deleted = [...currentGroups].flatMap(([groupId, group]) =>
    isRestorable(groupId) && (!savedGroups.has(groupId) || isShare(group) !== isShare(savedGroups.get(groupId)))
      ? groupId
      : [],
  );
  await deleteAtCoordinators(context, deleted);
  const counts = new Map(context.view.topics.map(({ name, partitions }) => [name, partitions.length]));
  const logOf = logRangeLookup(context.view);
  // A topic that was created again may be shorter than the old offset, and the group would miss its next records.
  const clampToLog = (saved: GroupOffset): GroupOffset => {
    const log = logOf(saved);
    if (log === undefined || saved.offset <= log.end) return saved;
    return { ...saved, offset: isEmptied(saved.topic) ? log.end : log.start, leaderEpoch: -1 };
  };
  const restoreOne = async ([groupId, saved]: [string, GroupSnapshot]): Promise<void> => {
    const group = deleted.includes(groupId) ? undefined : currentGroups.get(groupId);
    const byPartition = (offsets: readonly GroupOffset[]) =>
      keyBy(offsets, ({ topic, partition }) => [topic, partition]);
    const existing = saved.offsets.filter(({ topic, partition }) => partition < (counts.get(topic) ?? 0));
    // `isAfterEnd`: an offset was already past the log end offset when the snapshot was taken.
    const desired = saved.isAfterEnd ? existing : existing.map(clampToLog);
    const { set, removed } = diffMaps(byPartition(group ? await offsetsOf(context, group) : []), byPartition(desired));
    if (group !== undefined && set.size + removed.size === 0) return;
    const client = await context.client();
    try {
      if (isShare(saved)) await writeShareOffsets(client, groupId, desired, [...removed.values()]);
      else await writeOffsets(client, groupId, [...set.values()], [...removed.values()]);
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      context.warnIfRejected(`the group ${safeLine(groupId)}`, error);
    }
  };
  await Promise.all([...savedGroups].filter(([groupId]) => isRestorable(groupId)).map(restoreOne));
}

/**
 * Uses broker operations, because most tests leave a group and a new client would cost more than the rest of the
 * restore. Falls back to a client when a coordinator has moved.
 */
async function deleteAtCoordinators(context: SnapshotContext, groupIds: readonly string[]): Promise<void> {
  for (const { operations, view } of context.view.brokers) {
    const coordinatedIds = view.groups.flatMap(({ groupId }) => (groupIds.includes(groupId) ? groupId : []));
    if (coordinatedIds.length === 0) continue;
    const remaining = await callBroker(context.session, () => operations.deleteGroups(coordinatedIds)).catch(
      () => coordinatedIds,
    );
    if (remaining.length > 0) await deleteEmptyGroups(await context.client(), remaining);
  }
}

/** Only a commit creates a group, so one without offsets gets this temporarily. Its topic exists wherever groups do. */
const PLACEHOLDER_OFFSET = { topic: OFFSETS_TOPIC, partition: 0, offset: 0 };

type Offsets = readonly Pick<GroupOffset, 'topic' | 'partition' | 'offset'>[];

async function writeOffsets(client: KafkaClient, groupId: string, set: Offsets, removed: Offsets): Promise<void> {
  const placeholder = set.length + removed.length === 0 ? [PLACEHOLDER_OFFSET] : [];
  throwUnlessDone([await setOffsets({ client }, groupId, 'classic', [...set, ...placeholder])]);
  const deleted = [...removed, ...placeholder];
  if (deleted.length > 0) unwrapResults(await deleteConsumerGroupOffsets(client, groupId, deleted));
}

/** A share group's offsets can be deleted only per topic. */
async function writeShareOffsets(
  client: KafkaClient,
  groupId: string,
  desired: Offsets,
  removed: Offsets,
): Promise<void> {
  const isMissing = desired.length + removed.length === 0;
  if (isMissing) throwUnlessDone([await setOffsets({ client }, groupId, 'share', [PLACEHOLDER_OFFSET])]);
  const topics = [...new Set((isMissing ? [PLACEHOLDER_OFFSET] : removed).map(({ topic }) => topic))];
  if (topics.length > 0) unwrapResults(await deleteShareGroupOffsets(client, groupId, topics));
  throwUnlessDone([await setOffsets({ client }, groupId, 'share', desired)]);
}
