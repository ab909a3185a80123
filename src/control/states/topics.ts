/** Restores topics from a snapshot: which ones exist, and their partitions, replicas, leaders and log directories. */

import { INTERNAL_TOPICS, isNamedLikeStreamsTopic, SCHEMAS_TOPIC } from '../../base/internal-topics.ts';
import { KafkaError } from '../../base/kafka-error.ts';
import { safeLine } from '../../base/text/escape.ts';
import type { GroupView, TopicLayout } from '../../broker/operations.ts';
import { alterReplicaLogDirs } from '../../client/admin/cluster/log-dirs.ts';
import { ConfigResourceType } from '../../client/admin/configs.ts';
import { alterPartitionReassignments, ElectionType, electLeaders } from '../../client/admin/topics/partitions.ts';
import { allSucceeded } from '../../client/results.ts';
import type { TopicPartition } from '../../client/types.ts';
import { isExisting, planCreation } from '../../operations/create-topics.ts';
import { throwUnlessDone } from '../../operations/outcome.ts';
import { deleteByIds, growEverywhere } from '../changes.ts';
import { startLogsAt } from '../records/removal.ts';
import { outOfSync } from './nodes.ts';
import { settingsOf } from './settings.ts';
import { changes, isSame, type Placement, type State } from './state.ts';
import type { ClusterView, Visit } from './visit.ts';

/**
 * A connected client can auto-create a topic between its deletion and its creation. The next round then corrects it.
 */
const MAX_ROUNDS = 5;

const isOfTests = (name: string): boolean => !INTERNAL_TOPICS.has(name) && name !== SCHEMAS_TOPIC;

/**
 * True when a topic created during a test must stay, because deleting it would break a group with members. Kafka
 * Streams creates its internal topics only after joining.
 */
export function isNeeded(
  name: string,
  groups: readonly Pick<GroupView, 'groupId' | 'topics'>[],
  notes: string[],
): boolean {
  if (groups.some(({ groupId }) => name.startsWith(`${groupId}-`)) && isNamedLikeStreamsTopic(name)) return true;
  const reader = groups.find(({ topics }) => topics.includes(name));
  const advice = 'create it where that consumer is started, or close the consumer';
  if (reader !== undefined)
    notes.push(
      `the new topic ${name} is emptied but stays, because the group ${safeLine(reader.groupId)} reads it; ${advice}`,
    );
  return reader !== undefined;
}

/** @param deletable the topics that may be deleted if they are not in the snapshot */
export async function restoreTopics(visit: Visit, state: State, deletable: readonly string[]): Promise<void> {
  const mayGo = new Set(deletable);
  const groups = visit.view.groups.filter(({ members }) => members.length > 0);
  let added = visit.view.topics.filter(
    ({ name }) => isOfTests(name) && mayGo.has(name) && !state.topics.has(name) && !isNeeded(name, groups, visit.notes),
  );
  for (let round = 1; await restorePartitionCounts(visit, state, added); round++) {
    if (round > MAX_ROUNDS) throw new KafkaError('TOPIC_ALREADY_EXISTS', 'a client keeps changing the topics');
    added = [];
  }
  await restorePlacements(visit, state);
  await restoreDirectories(visit, state);
}

/** Deletes the added topics, too. Returns false when there was nothing to do. */
async function restorePartitionCounts(visit: Visit, state: State, added: readonly TopicLayout[]): Promise<boolean> {
  const present = new Map(visit.view.topics.map((topic) => [topic.name, topic]));
  const wanted = [...state.topics].filter(([name]) => isOfTests(name));
  const countOf = (name: string): number => present.get(name)?.partitions.length ?? 0;
  // Kafka cannot take partitions away, so a topic that has grown is created again.
  const created = wanted.filter(([name, { length }]) => countOf(name) === 0 || countOf(name) > length);
  const grown = wanted.filter(([name, { length }]) => countOf(name) > 0 && countOf(name) < length);
  const deleted = [...added, ...created.flatMap(([name]) => present.get(name) ?? [])];
  if (deleted.length + created.length + grown.length === 0) return false;
  for (const { groupId, topics } of visit.view.groups) {
    for (const [name] of created.filter(([name]) => topics.includes(name)))
      visit.notes.push(
        `the topic ${name} had grown and is created again; the group ${safeLine(groupId)} may miss its next records`,
      );
  }
  // The files of a deleted topic stay for file.delete.delay.ms, so those of many restores would pile up.
  const names = new Set(deleted.map(({ name }) => name));
  await empty(visit, (name) => names.has(name));
  const client = await visit.client();
  await deleteByIds(client, new Map(deleted.map(({ name, id }) => [name, id])));
  const configs = [...state.configs.values()].filter(({ type }) => type === ConfigResourceType.TOPIC);
  const topics = created.map(([name, partitions]) => ({
    name,
    replicaAssignments: new Map(partitions.map(({ replicas }, partition) => [partition, replicas])),
    configs: new Map(configs.flatMap((config) => (config.resource === name ? [[config.name, config.value]] : []))),
  }));
  // All partitions of a new topic need the same number of replicas. The others get theirs by a reassignment.
  for (const { replicaAssignments } of topics)
    for (const [partition, replicas] of replicaAssignments)
      replicaAssignments.set(partition, sized(replicas, replicaAssignments.get(0) ?? []));
  throwUnlessDone(await (await planCreation({ client }, topics, { isEachAlone: true })).apply(), isExisting);
  await growEverywhere(client, new Map(grown.map(([name, { length }]) => [name, length])));
  await visit.look();
  return true;
}

function sized(replicas: readonly number[], first: readonly number[]): readonly number[] {
  return replicas.length === first.length ? replicas : first;
}

type Move = TopicPartition & Placement;

/**
 * The partitions whose replicas or leader differ from the snapshot. One that is not in the snapshot gets its preferred
 * leader.
 */
function movesOf({ topics, activeIds }: ClusterView, state: State): (Move & { readonly now: Placement })[] {
  return topics.flatMap(({ name: topic, partitions }) =>
    partitions.flatMap((now, partition) => {
      const { replicas, leader: then = replicas[0] ?? -1 }: Partial<Placement> & Pick<Placement, 'replicas'> =
        state.topics.get(topic)?.[partition] ?? { replicas: now.replicas };
      const leader = activeIds.includes(then) ? then : now.leader;
      const isInPlace = leader === now.leader && isSame(replicas, now.replicas) && !now.isReassigning;
      return isInPlace ? [] : { topic, partition, replicas, leader, now };
    }),
  );
}

/** Kafka elects only the first replica. So a leader that is not the first one is put there for a moment. */
async function restorePlacements(visit: Visit, state: State): Promise<void> {
  const reassign = async (moves: readonly Move[]): Promise<void> => {
    if (moves.length === 0) return;
    allSucceeded(await alterPartitionReassignments(await visit.client(), moves));
    await visit.look((view) => outOfSync(view, true));
  };
  const leaderFirst = ({ replicas, leader }: Placement): number[] =>
    [...replicas].sort((one, other) => Number(other === leader) - Number(one === leader));
  await reassign(movesOf(visit.view, state).map((move) => ({ ...move, replicas: leaderFirst(move) })));
  const elections = movesOf(visit.view, state).filter(({ leader, now }) => leader !== now.leader);
  if (elections.length > 0) {
    for (const [name, error] of await electLeaders(await visit.client(), ElectionType.PREFERRED, elections))
      if (error?.errorName !== 'ELECTION_NOT_NEEDED') visit.noteRefusal(`the leader of ${name}`, error);
    await visit.look();
  }
  await reassign(movesOf(visit.view, state).filter(({ replicas, now }) => !isSame(replicas, now.replicas)));
}

async function restoreDirectories(visit: Visit, state: State): Promise<void> {
  const movesIn = (view: ClusterView) => {
    const { folders } = settingsOf(view);
    return [...changes(folders, state.folders).set].flatMap(([key, move]) => (folders.has(key) ? move : []));
  };
  if (state.folders.size === 0 || movesIn(visit.view).length === 0) return;
  const results = await alterReplicaLogDirs(await visit.client(), movesIn(visit.view));
  for (const [name, error] of results) visit.noteRefusal(`the log directory of ${name}`, error);
  await visit.look((view) => {
    const late = movesIn(view).find((it) => results.get(`${it.topic}-${it.partition}-${it.brokerId}`) === undefined);
    return late && `${late.topic}-${late.partition} has not arrived in ${late.logDir}`;
  });
}

/** The non-empty partitions, except that of the schemas topic. */
export function filledIn({ logs, topics }: ClusterView) {
  const ids = new Map(topics.map(({ name, id }) => [name, id]));
  return logs.flatMap(({ topic, partition, start, end }) =>
    end > start && topic !== SCHEMAS_TOPIC
      ? { topic, topicId: ids.get(topic) ?? '', partition, start, offset: end }
      : [],
  );
}

export async function empty({ session, view }: Visit, isChosen: (topic: string) => boolean): Promise<void> {
  const filled = filledIn(view).filter(({ topic }) => isChosen(topic));
  if (filled.length > 0) await startLogsAt(session, filled);
}
