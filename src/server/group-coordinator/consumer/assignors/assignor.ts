import type { Uuid } from '../../../../common/base/uuid.ts';
import type { PartitionsByTopicId } from '../../modern/partitions.ts';
import { assignRange } from './range-assignor.ts';
import { assignUniform } from './uniform-assignor.ts';

/** The data of a member that an assignor uses. */
export interface MemberSpec {
  readonly memberId: string;
  readonly instanceId: string | null;
  /** The ids of the subscribed topics that exist. */
  readonly subscribedTopicIds: ReadonlySet<Uuid>;
  /** The member's current target assignment. */
  readonly current: PartitionsByTopicId;
}

/** The data of a group that an assignor uses. */
export interface GroupSpec {
  /** The members in the order in which Kafka's assignors process them. */
  readonly members: readonly MemberSpec[];
  /** True when all members subscribe to the same topics. */
  readonly isHomogeneous: boolean;
  partitionCount(topicId: Uuid): number;
  /** True when the current target assignment gives the partition to a member. */
  isAssigned(topicId: Uuid, partition: number): boolean;
}

/** Assignments by member id. Members without an entry get no partitions. */
export type GroupAssignment = ReadonlyMap<string, PartitionsByTopicId>;

/** Computes the partitions of each member. */
export type ConsumerGroupPartitionAssignor = (group: GroupSpec) => GroupAssignment;

/** Kafka's assignors by name. */
export const ASSIGNORS: ReadonlyMap<string, ConsumerGroupPartitionAssignor> = new Map([
  ['uniform', assignUniform],
  ['range', assignRange],
]);

const CLASS_NAMES: ReadonlyMap<string, string> = new Map([
  ['org.apache.kafka.coordinator.group.assignor.UniformAssignor', 'uniform'],
  ['org.apache.kafka.coordinator.group.assignor.RangeAssignor', 'range'],
]);

/**
 * Converts the value of group.consumer.assignors to names. An entry is a name or the class name of a Kafka assignor; the
 * first one is the default. Throws RangeError for any other class.
 */
export function assignorNames(configured: readonly string[]): string[] {
  return configured.map((entry) => {
    const name = CLASS_NAMES.get(entry) ?? entry;
    if (ASSIGNORS.has(name)) return name;
    throw new RangeError(`group.consumer.assignors can name uniform and range, received ${JSON.stringify(entry)}`);
  });
}
