/** Restores topics from a snapshot: which ones exist, and their partitions, replicas, leaders and log directories. */

import { isTopicExistsError, planTopicCreation } from '../../../admin/operations/create-topics.ts';
import { throwUnlessDone } from '../../../admin/operations/outcome.ts';
import { alterReplicaLogDirs } from '../../../client/admin/cluster/log-dirs.ts';
import { ConfigResourceType } from '../../../client/admin/configs.ts';
import { alterPartitionReassignments, ElectionType, electLeaders } from '../../../client/admin/topics/partitions.ts';
import { unwrapResults } from '../../../client/results.ts';
import { INTERNAL_TOPICS, isNamedLikeStreamsTopic, SCHEMAS_TOPIC } from '../../../common/base/internal-topics.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import type { TopicPartition } from '../../../common/base/topic-partition.ts';
import type { GroupView, TopicStateView } from '../../../server/broker/operations.ts';
import { addPartitionsAndWait, deleteTopicsById } from '../changes.ts';
import { advanceLogStartOffsets } from '../records/removal.ts';
import type { ClusterStateView, SnapshotContext } from './context.ts';
import { describeOutOfSync } from './nodes.ts';
import { settingsOf } from './settings.ts';
import { type ClusterSnapshot, diffMaps, isJsonEqual, type ReplicaPlacement } from './snapshot.ts';

/**
 * A connected client can auto-create a topic between its deletion and its creation. The next round then corrects it.
 */
const MAX_ROUNDS = 5;

const isUserTopic = (name: string): boolean => !INTERNAL_TOPICS.has(name) && name !== SCHEMAS_TOPIC;

/**
 * True when a topic created during a test must stay, because deleting it would break a group with members. Kafka
 * Streams creates its internal topics only after joining.
 */
export function isTopicInUse(
  name: string,
  groups: readonly Pick<GroupView, 'groupId' | 'topics'>[],
  warnings: string[],
): boolean {
  if (groups.some(({ groupId }) => name.startsWith(`${groupId}-`)) && isNamedLikeStreamsTopic(name)) return true;
  const consumingGroup = groups.find(({ topics }) => topics.includes(name));
  const hint = 'create it where that consumer is started, or close the consumer';
  if (consumingGroup !== undefined)
    warnings.push(
      `the new topic ${name} is emptied but stays, because the group ${safeLine(consumingGroup.groupId)} reads it; ${hint}`,
    );
  return consumingGroup !== undefined;
}

/** @param deletable the topics that may be deleted if they are not in the snapshot */
export async function restoreTopics(
  context: SnapshotContext,
  snapshot: ClusterSnapshot,
  deletable: readonly string[],
): Promise<void> {
  const deletableNames = new Set(deletable);
  const groups = context.view.groups.filter(({ members }) => members.length > 0);
  let added = context.view.topics.filter(
    ({ name }) =>
      isUserTopic(name) &&
      deletableNames.has(name) &&
      !snapshot.topics.has(name) &&
      !isTopicInUse(name, groups, context.warnings),
  );
  for (let round = 1; await restorePartitionCounts(context, snapshot, added); round++) {
    if (round > MAX_ROUNDS) throw new KafkaError('TOPIC_ALREADY_EXISTS', 'a client keeps changing the topics');
    added = [];
  }
  await restorePlacements(context, snapshot);
  await restoreDirectories(context, snapshot);
}

/** Deletes the added topics, too. Returns false when there was nothing to do. */
async function restorePartitionCounts(
  context: SnapshotContext,
  snapshot: ClusterSnapshot,
  added: readonly TopicStateView[],
): Promise<boolean> {
  const currentTopics = new Map(context.view.topics.map((topic) => [topic.name, topic]));
  const desired = [...snapshot.topics].filter(([name]) => isUserTopic(name));
  const countOf = (name: string): number => currentTopics.get(name)?.partitions.length ?? 0;
  // Kafka cannot remove partitions, so a topic with too many is recreated.
  const toCreate = desired.filter(([name, { length }]) => countOf(name) === 0 || countOf(name) > length);
  const toExpand = desired.filter(([name, { length }]) => countOf(name) > 0 && countOf(name) < length);
  const toDelete = [...added, ...toCreate.flatMap(([name]) => currentTopics.get(name) ?? [])];
  if (toDelete.length + toCreate.length + toExpand.length === 0) return false;
  for (const { groupId, topics } of context.view.groups) {
    for (const [name] of toCreate.filter(([name]) => topics.includes(name)))
      context.warnings.push(
        `the topic ${name} had grown and is created again; the group ${safeLine(groupId)} may miss its next records`,
      );
  }
  // The files of a deleted topic stay for file.delete.delay.ms, so those of many restores would pile up.
  const names = new Set(toDelete.map(({ name }) => name));
  await emptyTopics(context, (name) => names.has(name));
  const client = await context.client();
  await deleteTopicsById(client, new Map(toDelete.map(({ name, id }) => [name, id])));
  const configs = [...snapshot.configs.values()].filter(({ type }) => type === ConfigResourceType.TOPIC);
  const topics = toCreate.map(([name, partitions]) => ({
    name,
    replicaAssignments: new Map(partitions.map(({ replicas }, partition) => [partition, replicas])),
    configs: new Map(configs.flatMap((config) => (config.resource === name ? [[config.name, config.value]] : []))),
  }));
  // All partitions of a new topic need the same number of replicas. The others get theirs by a reassignment.
  for (const { replicaAssignments } of topics)
    for (const [partition, replicas] of replicaAssignments)
      replicaAssignments.set(partition, withUniformSize(replicas, replicaAssignments.get(0) ?? []));
  throwUnlessDone(
    await (await planTopicCreation({ client }, topics, { skipValidation: true })).apply(),
    isTopicExistsError,
  );
  await addPartitionsAndWait(client, new Map(toExpand.map(([name, { length }]) => [name, length])));
  await context.refresh();
  return true;
}

function withUniformSize(replicas: readonly number[], first: readonly number[]): readonly number[] {
  return replicas.length === first.length ? replicas : first;
}

type Move = TopicPartition & ReplicaPlacement;

/**
 * The partitions whose replicas or leader differ from the snapshot. One that is not in the snapshot gets its preferred
 * leader.
 */
function movesOf(
  { topics, activeIds }: ClusterStateView,
  snapshot: ClusterSnapshot,
): (Move & { readonly current: ReplicaPlacement })[] {
  return topics.flatMap(({ name: topic, partitions }) =>
    partitions.flatMap((current, partition) => {
      const {
        replicas,
        leader: savedLeader = replicas[0] ?? -1,
      }: Partial<ReplicaPlacement> & Pick<ReplicaPlacement, 'replicas'> = snapshot.topics.get(topic)?.[partition] ?? {
        replicas: current.replicas,
      };
      const leader = activeIds.includes(savedLeader) ? savedLeader : current.leader;
      const isInPlace = leader === current.leader && isJsonEqual(replicas, current.replicas) && !current.isReassigning;
      return isInPlace ? [] : { topic, partition, replicas, leader, current };
    }),
  );
}

/** A preferred leader election picks the first replica, so any other leader is temporarily reassigned to the front. */
async function restorePlacements(context: SnapshotContext, snapshot: ClusterSnapshot): Promise<void> {
  const reassign = async (moves: readonly Move[]): Promise<void> => {
    if (moves.length === 0) return;
    unwrapResults(await alterPartitionReassignments(await context.client(), moves));
    await context.refresh((view) => describeOutOfSync(view, true));
  };
  const leaderFirst = ({ replicas, leader }: ReplicaPlacement): number[] =>
    [...replicas].sort((one, other) => Number(other === leader) - Number(one === leader));
  await reassign(movesOf(context.view, snapshot).map((move) => ({ ...move, replicas: leaderFirst(move) })));
  const elections = movesOf(context.view, snapshot).filter(({ leader, current }) => leader !== current.leader);
  if (elections.length > 0) {
    for (const [name, error] of await electLeaders(await context.client(), ElectionType.PREFERRED, elections))
      if (error?.errorName !== 'ELECTION_NOT_NEEDED') context.warnIfRejected(`the leader of ${name}`, error);
    await context.refresh();
  }
  await reassign(
    movesOf(context.view, snapshot).filter(({ replicas, current }) => !isJsonEqual(replicas, current.replicas)),
  );
}

async function restoreDirectories(context: SnapshotContext, snapshot: ClusterSnapshot): Promise<void> {
  const movesIn = (view: ClusterStateView) => {
    const { folders: logDirs } = settingsOf(view);
    return [...diffMaps(logDirs, snapshot.folders).set].flatMap(([key, move]) => (logDirs.has(key) ? move : []));
  };
  if (snapshot.folders.size === 0 || movesIn(context.view).length === 0) return;
  const results = await alterReplicaLogDirs(await context.client(), movesIn(context.view));
  for (const [name, error] of results) context.warnIfRejected(`the log directory of ${name}`, error);
  await context.refresh((view) => {
    const pendingMove = movesIn(view).find(
      (it) => results.get(`${it.topic}-${it.partition}-${it.brokerId}`) === undefined,
    );
    return pendingMove && `${pendingMove.topic}-${pendingMove.partition} has not arrived in ${pendingMove.logDir}`;
  });
}

/** The non-empty partitions, except that of the schemas topic. */
export function nonEmptyPartitions({ logs, topics }: ClusterStateView) {
  const ids = new Map(topics.map(({ name, id }) => [name, id]));
  return logs.flatMap(({ topic, partition, start, end }) =>
    end > start && topic !== SCHEMAS_TOPIC
      ? { topic, topicId: ids.get(topic) ?? '', partition, start, offset: end }
      : [],
  );
}

export async function emptyTopics(
  { session, view }: SnapshotContext,
  isSelected: (topic: string) => boolean,
): Promise<void> {
  const nonEmpty = nonEmptyPartitions(view).filter(({ topic }) => isSelected(topic));
  if (nonEmpty.length > 0) await advanceLogStartOffsets(session, nonEmpty);
}
