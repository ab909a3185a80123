/**
 * Members that have joined during a test and were not expired after it. Such a member is a forgotten consumer, or belongs to an
 * application that lives through many tests. A broker cannot tell which, because both send heartbeats and fetch. So the member stays
 * until it is in the way of another one.
 */
import { KafkaError } from '../../base/kafka-error.ts';
import { findGroup, membersOf } from '../../groups/forced.ts';
import type { GroupCoordinator } from '../../groups/group-coordinator.ts';
import type { CoordinatorOrders } from './coordinator-orders.ts';

export interface Yielding {
  readonly groupId: string;
  readonly memberIds: readonly string[];
  /** The partitions that the group reads. A commit beyond their ends shows that a program still polls the members. */
  readonly logs: readonly { readonly topic: string; readonly partition: number; readonly end: number }[];
}

/** Returns the order that notes such members. */
export function yieldingMembers(
  coordinator: GroupCoordinator,
  expireMember: CoordinatorOrders['expireMember'],
): (order: Yielding) => void {
  const noted = new Map<string, Yielding>();
  const idleMembers = (groupId: string): readonly string[] => {
    const { memberIds = [], logs = [] } = noted.get(groupId) ?? {};
    const ends = new Map(logs.map(({ topic, partition, end }) => [`${topic}-${partition}`, end]));
    const hasWorked = [...(coordinator.runtime.stateFor(groupId).offsets.ofGroup(groupId) ?? [])].some(
      ([topic, slots]) =>
        [...slots].some(([partition, { latest }]) => (latest?.offset ?? 0) > (ends.get(`${topic}-${partition}`) ?? 0)),
    );
    return hasWorked ? [] : memberIds.filter((memberId) => isMember(groupId, memberId));
  };
  const isMember = (groupId: string, memberId: string): boolean =>
    membersOf(findGroup(coordinator.runtime.stateFor(groupId), groupId)).some((member) => member.memberId === memberId);
  // The members go before the join is decided, because it may be refused for their protocols.
  const beforeJoin = (groupId: string, newcomer: string): void => {
    if (!noted.has(groupId)) return;
    try {
      if (isMember(groupId, newcomer)) return;
      for (const memberId of idleMembers(groupId)) expireMember({ groupId, choice: { memberId } }).catch(() => {});
    } catch (error) {
      // The group is gone, or has another coordinator.
      if (!(error instanceof KafkaError)) throw error;
    }
    noted.delete(groupId);
  };
  return (order) => {
    noted.set(order.groupId, { ...order, memberIds: [...idleMembers(order.groupId), ...order.memberIds] });
    coordinator.beforeJoin = beforeJoin;
  };
}
