import { nameOfPartition, partitionName, type TopicPartition } from '../../../common/base/topic-partition.ts';

/** A group member, with the data that assignors need. */
export interface AssignorMember {
  readonly memberId: string;
  readonly groupInstanceId: string | null;
  readonly topics: readonly string[];
  /** Partitions that the member owned before; sticky assignors keep them if possible. */
  readonly ownedPartitions: readonly TopicPartition[];
  /** The generation in which it owned them; -1 when not known. */
  readonly generationId: number;
}

/** Distributes partitions to members. The leader of a classic group runs it. */
export interface ConsumerPartitionAssignor {
  /** Kafka's name of the assignor. The members of a group must agree on one. */
  readonly name: string;
  /** Returns member id -> partitions. @param partitionCounts the number of partitions of every existing topic */
  assign(
    members: readonly AssignorMember[],
    partitionCounts: ReadonlyMap<string, number>,
  ): Map<string, TopicPartition[]>;
}

/** Sorts static members by instance id, then the other members by member id. */
function compareMembers(a: AssignorMember, b: AssignorMember): number {
  if (a.groupInstanceId !== null && b.groupInstanceId !== null) return a.groupInstanceId < b.groupInstanceId ? -1 : 1;
  if (a.groupInstanceId !== null) return -1;
  if (b.groupInstanceId !== null) return 1;
  return a.memberId < b.memberId ? -1 : 1;
}

function emptyAssignment(members: readonly AssignorMember[]): Map<string, TopicPartition[]> {
  return new Map(members.map(({ memberId }) => [memberId, []]));
}

function topicsOf(members: readonly AssignorMember[]): string[] {
  return [...new Set(members.flatMap(({ topics }) => topics))].sort();
}

/** Kafka's RangeAssignor: every member gets one range of partitions of each topic; the first members may get one more. */
const rangeAssignor: ConsumerPartitionAssignor = {
  name: 'range',
  assign(members, partitionCounts) {
    const assignment = emptyAssignment(members);
    const sorted = members.toSorted(compareMembers);
    for (const topic of topicsOf(members)) {
      const subscribers = sorted.filter(({ topics }) => topics.includes(topic));
      const count = partitionCounts.get(topic) ?? 0;
      const partitionsPerMember = Math.floor(count / subscribers.length);
      const extra = count % subscribers.length;
      let partition = 0;
      subscribers.forEach(({ memberId }, i) => {
        const end = partition + partitionsPerMember + (i < extra ? 1 : 0);
        for (; partition < end; partition++) assignment.get(memberId)?.push({ topic, partition });
      });
    }
    return assignment;
  },
};

/** Kafka's RoundRobinAssignor: distributes all partitions in turn and skips members that do not subscribe to the topic. */
const roundRobinAssignor: ConsumerPartitionAssignor = {
  name: 'roundrobin',
  assign(members, partitionCounts) {
    const assignment = emptyAssignment(members);
    const sorted = members.toSorted(compareMembers);
    let next = 0;
    for (const topic of topicsOf(members)) {
      for (let partition = 0; partition < (partitionCounts.get(topic) ?? 0); partition++) {
        while (sorted[next % sorted.length]?.topics.includes(topic) === false) next++;
        const member = sorted[next++ % sorted.length];
        if (member !== undefined) assignment.get(member.memberId)?.push({ topic, partition });
      }
    }
    return assignment;
  },
};

/**
 * Balances the partitions; members keep their partitions if the balance allows it. With the cooperative protocol
 * (KIP-429) a partition that moves is not assigned until its owner has revoked it.
 */
function stickyAssignor(name: string, isCooperative: boolean): ConsumerPartitionAssignor {
  return {
    name,
    assign(members, partitionCounts) {
      const sorted = members.toSorted(compareMembers);
      const owners = currentOwners(sorted, partitionCounts);
      const assignment = emptyAssignment(members);
      const load = (member: AssignorMember) => assignment.get(member.memberId)?.length ?? 0;
      const all = topicsOf(members).flatMap((topic) =>
        Array.from({ length: partitionCounts.get(topic) ?? 0 }, (_, partition) => ({ topic, partition })),
      );
      const maxQuota = Math.ceil(all.length / Math.max(sorted.length, 1));
      const unassigned: TopicPartition[] = [];
      for (const topicPartition of all) {
        const owner = owners.get(nameOfPartition(topicPartition));
        if (owner !== undefined && load(owner) < maxQuota) assignment.get(owner.memberId)?.push(topicPartition);
        else unassigned.push(topicPartition);
      }
      for (const topicPartition of unassigned) {
        const candidates = sorted.filter(({ topics }) => topics.includes(topicPartition.topic));
        const leastLoaded = candidates.reduce((best, member) => (load(member) < load(best) ? member : best));
        assignment.get(leastLoaded.memberId)?.push(topicPartition);
      }
      balance(sorted, assignment);
      if (isCooperative) removeTransferringPartitions(assignment, owners);
      return assignment;
    },
  };
}

function currentOwners(
  members: readonly AssignorMember[],
  partitionCounts: ReadonlyMap<string, number>,
): Map<string, AssignorMember> {
  const owners = new Map<string, AssignorMember>();
  // If two members claim a partition, the one with the later generation is right.
  for (const member of members.toSorted((a, b) => a.generationId - b.generationId)) {
    for (const { topic, partition } of member.ownedPartitions) {
      const exists = partition < (partitionCounts.get(topic) ?? 0) && member.topics.includes(topic);
      if (exists) owners.set(partitionName(topic, partition), member);
    }
  }
  return owners;
}

function balance(members: readonly AssignorMember[], assignment: Map<string, TopicPartition[]>): void {
  const listOf = (member: AssignorMember) => assignment.get(member.memberId) ?? [];
  for (let moved = true; moved;) {
    moved = false;
    const byLoad = members.toSorted((a, b) => listOf(a).length - listOf(b).length);
    for (const underloaded of byLoad) {
      const overloaded = byLoad.findLast(
        (member) =>
          listOf(member).length > listOf(underloaded).length + 1 &&
          listOf(member).some(({ topic }) => underloaded.topics.includes(topic)),
      );
      if (overloaded === undefined) continue;
      const index = listOf(overloaded).findLastIndex(({ topic }) => underloaded.topics.includes(topic));
      listOf(underloaded).push(...listOf(overloaded).splice(index, 1));
      moved = true;
      break;
    }
  }
}

function removeTransferringPartitions(
  assignment: Map<string, TopicPartition[]>,
  owners: ReadonlyMap<string, AssignorMember>,
): void {
  for (const [memberId, partitions] of assignment) {
    const settled = partitions.filter(({ topic, partition }) => {
      const owner = owners.get(partitionName(topic, partition));
      return owner === undefined || owner.memberId === memberId;
    });
    assignment.set(memberId, settled);
  }
}

const ASSIGNORS: Readonly<Record<string, ConsumerPartitionAssignor>> = {
  RangeAssignor: rangeAssignor,
  RoundRobinAssignor: roundRobinAssignor,
  StickyAssignor: stickyAssignor('sticky', false),
  CooperativeStickyAssignor: stickyAssignor('cooperative-sticky', true),
};
const PACKAGE = 'org.apache.kafka.clients.consumer.';

/** The assignor for a Java class name in partition.assignment.strategy; undefined when there is none. */
export function findAssignor(className: string): ConsumerPartitionAssignor | undefined {
  const name = className.startsWith(PACKAGE) ? className.slice(PACKAGE.length) : className;
  return Object.hasOwn(ASSIGNORS, name) ? ASSIGNORS[name] : undefined;
}
