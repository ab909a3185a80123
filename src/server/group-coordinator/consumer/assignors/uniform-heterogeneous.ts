/** The uniform assignor for members that subscribe to different topics. */
import { getOrInsert } from '../../../../common/base/get-or-insert.ts';
import type { Uuid } from '../../../../common/base/uuid.ts';
import { compareTopicIds, partitionsInHashOrder } from '../../modern/hash-order.ts';
import type { GroupAssignment, GroupSpec } from './assignor.ts';
import { MemberAssignmentBalancer } from './member-assignment-balancer.ts';

/** The largest number of rounds over all topics, a constant in Kafka. After it, an imbalance may remain. */
const MAX_ROUNDS = 16;
const UNASSIGNED = -1;

/**
 * Assigns partitions in three steps. Members keep their partitions. Free partitions go to the subscriber with the fewest
 * partitions. Then, topic by topic, partitions move from the members with the most to those with the fewest.
 */
export function assignHeterogeneous(group: GroupSpec): GroupAssignment {
  const state = new AssignmentBuilder(group);
  if (state.topicIds.length === 0) return new Map();
  state.assignRemainingPartitions();
  balance(state);
  return state.assignment;
}

interface Topic {
  /** The subscribers, as indices of members. */
  readonly subscribers: number[];
  /** The owner of each partition, as the index of a member. */
  readonly owners: number[];
}

class AssignmentBuilder {
  /** The number of partitions of each member, by member index. */
  readonly sizes: number[];
  readonly topics = new Map<Uuid, Topic>();
  /** The topic ids. The topics with the most partitions per subscriber come first. */
  readonly topicIds: readonly Uuid[];
  readonly #group: GroupSpec;
  readonly #partitions: Map<Uuid, Set<number>>[];

  constructor(group: GroupSpec) {
    this.#group = group;
    this.sizes = group.members.map(() => 0);
    group.members.forEach(({ subscribedTopicIds }, i) => {
      for (const topicId of subscribedTopicIds) this.#topic(topicId).subscribers.push(i);
    });
    this.topicIds = [...this.topics.keys()].sort((a, b) => this.#compareTopics(a, b));
    this.#partitions = group.members.map((member, i) =>
      this.#keepCurrent(member.current, member.subscribedTopicIds, i),
    );
  }

  get assignment(): GroupAssignment {
    return new Map(this.#group.members.map(({ memberId }, i) => [memberId, this.#partitions[i] ?? new Map()]));
  }

  topic(topicId: Uuid): Topic {
    return this.#topic(topicId);
  }

  #topic(topicId: Uuid): Topic {
    let topic = this.topics.get(topicId);
    if (topic === undefined) {
      const owners = new Array<number>(this.#group.partitionCount(topicId)).fill(UNASSIGNED);
      topic = { subscribers: [], owners };
      this.topics.set(topicId, topic);
    }
    return topic;
  }

  #compareTopics(a: Uuid, b: Uuid): number {
    const [left, right] = [this.#topic(a), this.#topic(b)];
    const byLoad = right.owners.length / right.subscribers.length - left.owners.length / left.subscribers.length;
    return byLoad || left.subscribers.length - right.subscribers.length || compareTopicIds(a, b);
  }

  #keepCurrent(
    current: ReadonlyMap<Uuid, ReadonlySet<number>>,
    subscribed: ReadonlySet<Uuid>,
    member: number,
  ): Map<Uuid, Set<number>> {
    const retained = new Map<Uuid, Set<number>>();
    for (const [topicId, partitions] of current) {
      if (!subscribed.has(topicId)) continue;
      retained.set(topicId, new Set(partitionsInHashOrder(partitions)));
      this.sizes[member] = (this.sizes[member] ?? 0) + partitions.size;
      const { owners } = this.#topic(topicId);
      for (const partition of partitions) owners[partition] = member;
    }
    return retained;
  }

  assignRemainingPartitions(): void {
    for (const topicId of this.topicIds) {
      const { owners, subscribers } = this.#topic(topicId);
      const unassigned = owners.flatMap((owner, partition) => (owner === UNASSIGNED ? [partition] : []));
      if (unassigned.length === 0) continue;
      const balancer = new MemberAssignmentBalancer(subscribers, this.sizes);
      for (const partition of unassigned) this.assign(topicId, partition, balancer.nextLeastLoaded());
    }
  }

  assign(topicId: Uuid, partition: number, member: number): void {
    const { owners } = this.#topic(topicId);
    const owner = owners[partition] ?? UNASSIGNED;
    if (owner !== UNASSIGNED) {
      const topicPartitions = this.#partitions[owner]?.get(topicId);
      topicPartitions?.delete(partition);
      if (topicPartitions?.size === 0) this.#partitions[owner]?.delete(topicId);
      this.sizes[owner] = (this.sizes[owner] ?? 0) - 1;
    }
    const partitions = this.#partitions[member];
    const topicPartitions = partitions?.get(topicId);
    if (topicPartitions === undefined) partitions?.set(topicId, new Set([partition]));
    else topicPartitions.add(partition);
    owners[partition] = member;
    this.sizes[member] = (this.sizes[member] ?? 0) + 1;
  }
}

// Ends after a full round over the topics without a move.
function balance(state: AssignmentBuilder): void {
  const topicIds = state.topicIds.filter((topicId) => state.topic(topicId).subscribers.length >= 2);
  let lastMoved = -1;
  for (let round = 0; round < MAX_ROUNDS; round++) {
    for (const [i, topicId] of topicIds.entries()) {
      if (i === lastMoved) return;
      if (balanceTopic(state, topicId) || lastMoved === -1) lastMoved = i;
    }
  }
}

function balanceTopic(state: AssignmentBuilder, topicId: Uuid): boolean {
  const { owners, subscribers } = state.topic(topicId);
  const balancer = new MemberAssignmentBalancer(subscribers, state.sizes);
  if (balancer.imbalance <= 1) return false;
  // The partitions of each member; the highest one is given away first.
  const partitionsByOwner = new Map<number, number[]>();
  owners.forEach((owner, partition) => {
    getOrInsert(partitionsByOwner, owner, () => []).push(partition);
  });
  let hasMoved = false;
  while (!balancer.isBalanced) {
    const partition = takeFromMostLoaded(balancer, partitionsByOwner);
    if (partition === undefined) break;
    const destination = balancer.nextLeastLoaded();
    if (balancer.isBalanced) break;
    state.assign(topicId, partition, destination);
    hasMoved = true;
  }
  return hasMoved;
}

function takeFromMostLoaded(
  balancer: MemberAssignmentBalancer,
  partitionsByOwner: ReadonlyMap<number, number[]>,
): number | undefined {
  for (let source = balancer.nextMostLoaded(); source !== undefined; source = balancer.nextMostLoaded()) {
    const partition = partitionsByOwner.get(source)?.pop();
    if (partition !== undefined) return partition;
    balancer.excludeMostLoaded();
  }
  return undefined;
}
