/** Indexes the fetch and commit histories of all brokers by group and partition. */

import type { Steps } from '../../../common/base/async/steps.ts';
import { isOffsetTool } from '../../../common/base/client-ids.ts';
import { getOrInsert, groupBy } from '../../../common/base/get-or-insert.ts';
import { nameOfPartition, type TopicPartition } from '../../../common/base/topic-partition.ts';
import type {
  BrokerDiagnostics,
  CommitSeries,
  CoordinatedGroup,
  DeliveryView,
  MemberSession,
  PartitionOwner,
  ReplicaDeliveriesView,
} from '../../../server/broker/operations.ts';
import type { GroupInfo, GroupPartitionInfo } from '../groups.ts';
import type { TopicInfo } from '../topics.ts';
import type { PartitionHistory } from './classification.ts';
import { type AssignedMember, type FetchChain, fetchChainsOf } from './fetch-chains.ts';

/** A coordinator truncates a member's recorded assignment at these sizes. */
const ASSIGNMENT_LIMITS = { topics: 20, partitions: 50 };

/** True when a member was assigned a partition, or its recorded assignment is truncated. */
export function mayHaveOwned(
  { partitions }: Pick<MemberSession, 'partitions'>,
  { topic, partition }: TopicPartition,
): boolean {
  const partitionLists = partitions
    .filter((assigned) => assigned.topic === topic)
    .map((assigned) => assigned.partitions);
  if (partitionLists.length === 0) return partitions.length >= ASSIGNMENT_LIMITS.topics;
  return partitionLists.some(
    (numbers) => numbers.length >= ASSIGNMENT_LIMITS.partitions || numbers.includes(partition),
  );
}

/** Undefined for a member that has not had the partition, or that joined under an earlier coordinator. */
function memberOf(owner: PartitionOwner, topicPartition: TopicPartition): AssignedMember | undefined {
  if (owner.connectedMs === 0 || !mayHaveOwned(owner, topicPartition)) return undefined;
  const first = owner.partitions.findLast((assigned) => mayHaveOwned({ partitions: [assigned] }, topicPartition));
  const assignedMs = Math.max(owner.connectedMs, first?.sinceMs ?? 0);
  return assignedMs === owner.assignedMs ? owner : { ...owner, assignedMs };
}

const isStandalone = ({ memberId, clientId }: CommitSeries): boolean => memberId === '' && !isOffsetTool(clientId);

/**
 * The client that has last committed for a group without joining it, unless it is a tool. One that has never fetched, such as a
 * transactional producer, does not replace a consumer that is still connected.
 */
function standaloneConsumer(
  { commits }: CoordinatedGroup,
  deliveriesByClientId: ReadonlyMap<string, readonly DeliveryView[]>,
): PartitionHistory['consumer'] {
  const committers = commits.flatMap(({ series = [] }) => series.toReversed()).sort((a, b) => b.lastMs - a.lastMs);
  const [newest] = committers;
  if (newest === undefined || !isStandalone(newest)) return undefined;
  const isConnected = (series: CommitSeries): boolean =>
    isStandalone(series) &&
    deliveriesByClientId.get(series.clientId)?.some(({ closedMs }) => closedMs === null) === true;
  const last = deliveriesByClientId.has(newest.clientId) ? newest : (committers.find(isConnected) ?? newest);
  const connected = (deliveriesByClientId.get(last.clientId) ?? []).filter(
    (it) => it.connectedMs <= last.lastMs && (it.closedMs ?? Infinity) > last.lastMs,
  );
  const open = connected.filter(({ firstMs }) => firstMs <= last.lastMs);
  // With two connections to one broker, or with none as after a restart, its commit does not show which is its own.
  const isShared =
    new Set(open.map((it) => `${it.nodeId} ${it.connectedMs}`)).size > new Set(open.map((it) => it.nodeId)).size;
  return isShared || connected.length === 0 ? { ...newest, lastMs: 0 } : last;
}

export class PartitionHistories {
  readonly #topics: ReadonlyMap<string, TopicInfo>;
  readonly #groups: ReadonlyMap<string, CoordinatedGroup>;
  readonly #replicas: ReadonlyMap<string, readonly ReplicaDeliveriesView[]>;
  readonly #deliveriesByClientId: ReadonlyMap<string, readonly DeliveryView[]>;
  readonly #ownersByTopic = new Map<string, PartitionOwner[]>();
  /** The members with a truncated assignment, which may have had any topic. */
  readonly #ownersOfAnyTopic: PartitionOwner[] = [];
  readonly #chains = new Map<string, FetchChain[]>();

  private constructor(diagnostics: BrokerDiagnostics, topics: ReadonlyMap<string, TopicInfo>) {
    this.#topics = topics;
    this.#groups = new Map(diagnostics.groups.map((group) => [group.groupId, group]));
    this.#replicas = groupBy(diagnostics.deliveries, nameOfPartition);
    this.#deliveriesByClientId = groupBy(
      diagnostics.deliveries.flatMap(({ all }) => all),
      ({ clientId }) => clientId,
    );
    for (const owner of diagnostics.owners) {
      if (owner.partitions.length >= ASSIGNMENT_LIMITS.topics) this.#ownersOfAnyTopic.push(owner);
      else
        for (const topic of new Set(owner.partitions.map(({ topic }) => topic)))
          getOrInsert(this.#ownersByTopic, topic, () => []).push(owner);
    }
  }

  /** Builds the fetch chains of each partition, which all its groups share. */
  static *index(diagnostics: BrokerDiagnostics, topics: ReadonlyMap<string, TopicInfo>): Steps<PartitionHistories> {
    const histories = new PartitionHistories(diagnostics, topics);
    for (const [name, replicas] of histories.#replicas) {
      const [replica] = replicas;
      const deliveries = replicas.flatMap(({ all }) => all);
      if (replica === undefined || deliveries.length === 0) continue;
      const owners = histories.#ownersOfAnyTopic.concat(histories.#ownersByTopic.get(replica.topic) ?? []);
      const members = owners.map((owner) => memberOf(owner, replica)).filter((member) => member !== undefined);
      histories.#chains.set(name, yield* fetchChainsOf(deliveries, members));
    }
    return histories;
  }

  /** The first offset after the last test cleanup. Earlier records do not count. */
  testStartOffsetOf(topicPartition: TopicPartition): number {
    return Math.max(
      0,
      ...(this.#replicas.get(nameOfPartition(topicPartition)) ?? []).map(({ testStartOffset }) => testStartOffset),
    );
  }

  /** Gives the history of each partition of a group; undefined where its coordinator or the leader has not reported it. */
  of({ groupId, members }: GroupInfo): (entry: GroupPartitionInfo) => PartitionHistory | undefined {
    const group = this.#groups.get(groupId);
    if (group === undefined) return () => undefined;
    const clientIds = new Map([...group.sessions, ...members].map(({ memberId, clientId }) => [memberId, clientId]));
    const normalized = (series: CommitSeries): CommitSeries => ({
      ...series,
      // Until a restored member's first heartbeat, its commit in a transaction is recorded with the producer's client id.
      clientId: (series.connectedMs === 0 && clientIds.get(series.memberId)) || series.clientId,
      // A negative commit, as from kafkajs's `resetOffsets`, means that there is no offset.
      beforeOffset: (series.beforeOffset ?? -1) < 0 ? null : series.beforeOffset,
    });
    const commits = new Map(group.commits.map((commit) => [nameOfPartition(commit), commit.series?.map(normalized)]));
    const sessions = new Map(group.sessions.map((session) => [session.memberId, session]));
    const standalone = members.length === 0 ? standaloneConsumer(group, this.#deliveriesByClientId) : undefined;
    const restoredMembers = group.sessions.filter(({ joinedMs }) => joinedMs === null);
    return (entry) => {
      const replicas = this.#replicas.get(nameOfPartition(entry)) ?? [];
      const topic = this.#topics.get(entry.topic);
      const partitionInfo = topic?.partitions[entry.partition];
      const leader = replicas.find(({ nodeId }) => nodeId === partitionInfo?.leader);
      if (topic === undefined || partitionInfo === undefined || leader === undefined) return undefined;
      const highest = (field: 'completeSinceMs' | 'completeFromOffset'): number =>
        Math.max(
          ...partitionInfo.replicas.map((id) => replicas.find(({ nodeId }) => nodeId === id)?.[field] ?? Infinity),
        );
      const series = commits.get(nameOfPartition(entry)) ?? [];
      // A member from before a negative commit does not show where the group will begin.
      const isLast = (it: MemberSession): boolean =>
        it.end !== null && it.assignedMs > (series.at(-1)?.lastMs ?? -1) && mayHaveOwned(it, entry);
      const last = entry.committed === null ? group.sessions.findLast(isLast) : undefined;
      const member = entry.member ? { connectedMs: 0, ...entry.member, ...sessions.get(entry.member.memberId) } : last;
      const consumer = standalone ?? (member && { ...member, lastMs: Number.POSITIVE_INFINITY });
      const deleted = group.deletedTopics?.find(({ name }) => name === entry.topic);
      const isAffected =
        deleted && (deleted.hadOffsets || [...series, consumer].some((it) => it && it.connectedMs <= deleted.timeMs));
      return {
        groupId,
        series,
        consumer,
        restoredMembers,
        chains: this.#chains.get(nameOfPartition(entry)) ?? [],
        firstAssignedMs: group.topicsSinceMs[group.topics.indexOf(entry.topic)],
        completeSinceMs: highest('completeSinceMs'),
        completeFromOffset: highest('completeFromOffset'),
        deletions: leader.deletions,
        recreated: isAffected ? { oldTopicId: deleted.id, newTopicId: topic.id } : undefined,
      };
    };
  }
}
