/** Restores empty groups from a snapshot: which ones exist, and their offsets. */

import { INTERNAL_TOPICS, OFFSETS_TOPIC } from '../../base/internal-topics.ts';
import { KafkaError } from '../../base/kafka-error.ts';
import { safeLine } from '../../base/text/escape.ts';
import type { GroupOffset, GroupView } from '../../broker/operations.ts';
import { deleteConsumerGroupOffsets } from '../../client/admin/groups/group-offsets.ts';
import { deleteShareGroupOffsets, listShareGroupOffsets } from '../../client/admin/groups/share-groups.ts';
import type { KafkaClient } from '../../client/index.ts';
import { allSucceeded } from '../../client/results.ts';
import { partitionName, type TopicPartition } from '../../client/types.ts';
import { throwUnlessDone } from '../../operations/outcome.ts';
import { setOffsets } from '../../operations/reset-group.ts';
import { deleteEmptyGroups } from '../changes.ts';
import { answerOf } from '../force/brokers.ts';
import { changes, keyed, type RememberedGroup, type State } from './state.ts';
import type { ClusterView, Visit } from './visit.ts';

export async function offsetsOf(visit: Visit, { groupId, type, offsets }: GroupView): Promise<readonly GroupOffset[]> {
  if (type !== 'share') return offsets;
  return (await listShareGroupOffsets(await visit.client(), groupId)).flatMap(({ topic, partition, startOffset }) =>
    startOffset === undefined ? [] : { topic, partition, offset: startOffset, leaderEpoch: -1, metadata: '' },
  );
}

/** Returns a lookup of a partition's offset range, which is undefined when it has no active leader. */
export function logsIn({
  topics,
  logs,
  activeIds,
}: ClusterView): (place: TopicPartition) => { start: number; end: number } | undefined {
  const layouts = new Map(topics.map(({ name, partitions }) => [name, partitions]));
  const ranges = new Map(logs.map((log) => [partitionName(log.topic, log.partition), log]));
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
  visit: Visit,
  state: State,
  skipped: ReadonlySet<string>,
  isEmptied: (topic: string) => boolean,
): Promise<void> {
  const present = new Map(visit.view.groups.map((group) => [group.groupId, group]));
  // A group that had only stale members belongs to the test that left them.
  const remembered = new Map(
    [...state.groups].filter(([, { members }]) => members.length === 0 || members.some(({ yields }) => !yields)),
  );
  const isFree = (groupId: string): boolean =>
    !skipped.has(groupId) && !present.get(groupId)?.members.length && !remembered.get(groupId)?.members.length;
  const isShare = (group: RememberedGroup | undefined): boolean => group?.type === 'share';
  const deleted = [...present].flatMap(([groupId, group]) =>
    isFree(groupId) && (!remembered.has(groupId) || isShare(group) !== isShare(remembered.get(groupId))) ? groupId : [],
  );
  await deleteAtCoordinators(visit, deleted);
  const counts = new Map(visit.view.topics.map(({ name, partitions }) => [name, partitions.length]));
  const logOf = logsIn(visit.view);
  // A topic that was created again may be shorter than the old offset, and the group would miss its next records.
  const withinLog = (then: GroupOffset): GroupOffset => {
    const log = logOf(then);
    if (log === undefined || then.offset <= log.end) return then;
    return { ...then, offset: isEmptied(then.topic) ? log.end : log.start, leaderEpoch: -1 };
  };
  const restoreOne = async ([groupId, then]: [string, RememberedGroup]): Promise<void> => {
    const group = deleted.includes(groupId) ? undefined : present.get(groupId);
    const byPartition = (offsets: readonly GroupOffset[]) =>
      keyed(offsets, ({ topic, partition }) => [topic, partition]);
    const existing = then.offsets.filter(({ topic, partition }) => partition < (counts.get(topic) ?? 0));
    const wanted = then.isAfterEnd ? existing : existing.map(withinLog);
    const { set, removed } = changes(byPartition(group ? await offsetsOf(visit, group) : []), byPartition(wanted));
    if (group !== undefined && set.size + removed.size === 0) return;
    const client = await visit.client();
    try {
      if (isShare(then)) await writeShareOffsets(client, groupId, wanted, [...removed.values()]);
      else await writeOffsets(client, groupId, [...set.values()], [...removed.values()]);
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      visit.noteRefusal(`the group ${safeLine(groupId)}`, error);
    }
  };
  await Promise.all([...remembered].filter(([groupId]) => isFree(groupId)).map(restoreOne));
}

/**
 * Uses broker operations, because most tests leave a group and a new client would cost more than the rest of the
 * restore. Falls back to a client when a coordinator has moved.
 */
async function deleteAtCoordinators(visit: Visit, groupIds: readonly string[]): Promise<void> {
  for (const { operations, view } of visit.view.brokers) {
    const own = view.groups.flatMap(({ groupId }) => (groupIds.includes(groupId) ? groupId : []));
    if (own.length === 0) continue;
    const left = await answerOf(visit.session, () => operations.deleteGroups(own)).catch(() => own);
    if (left.length > 0) await deleteEmptyGroups(await visit.client(), left);
  }
}

/** Only a commit creates a group, so one without offsets gets this temporarily. Its topic exists wherever groups do. */
const PASSING = { topic: OFFSETS_TOPIC, partition: 0, offset: 0 };

type Offsets = readonly Pick<GroupOffset, 'topic' | 'partition' | 'offset'>[];

async function writeOffsets(client: KafkaClient, groupId: string, set: Offsets, removed: Offsets): Promise<void> {
  const passing = set.length + removed.length === 0 ? [PASSING] : [];
  throwUnlessDone([await setOffsets({ client }, groupId, 'classic', [...set, ...passing])]);
  const deleted = [...removed, ...passing];
  if (deleted.length > 0) allSucceeded(await deleteConsumerGroupOffsets(client, groupId, deleted));
}

/** A share group's offsets can be deleted only per topic. */
async function writeShareOffsets(
  client: KafkaClient,
  groupId: string,
  wanted: Offsets,
  removed: Offsets,
): Promise<void> {
  const isMissing = wanted.length + removed.length === 0;
  if (isMissing) throwUnlessDone([await setOffsets({ client }, groupId, 'share', [PASSING])]);
  const topics = [...new Set((isMissing ? [PASSING] : removed).map(({ topic }) => topic))];
  if (topics.length > 0) allSucceeded(await deleteShareGroupOffsets(client, groupId, topics));
  throwUnlessDone([await setOffsets({ client }, groupId, 'share', wanted)]);
}
