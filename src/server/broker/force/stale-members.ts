/**
 * Tracks stale members: those that joined during a test and were never closed. Such a member is either a leaked
 * consumer or belongs to an application that spans many tests. The broker cannot tell which, because both send
 * heartbeats and fetch. So it may stay in its group, but is evicted when another member joins. Test API calls that wait
 * for the group treat it as suspect until its application is known to call poll().
 */
import type { Clock } from '../../../common/base/clock.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { partitionName } from '../../../common/base/topic-partition.ts';
import { findGroup, membersOf } from '../../group-coordinator/forced.ts';
import type { GroupCoordinator, JoinInfo } from '../../group-coordinator/group-coordinator.ts';
import type { Groups } from '../groups/groups.ts';
import type { CoordinatorOperations } from './coordinator-operations.ts';
import { PollProbes, type PollStatus } from './poll-probes.ts';

export interface GroupMemberIds {
  readonly groupId: string;
  readonly memberIds: readonly string[];
}

/** The requested members that may be leaked consumers. */
export interface SuspectMembers {
  readonly memberIds: readonly string[];
  /** Whether an application polls them. */
  readonly pollStatus: PollStatus;
  /** True when their clients were starting before the test in which they joined. */
  readonly wereStarting: boolean;
}

export interface StaleMembersInput extends GroupMemberIds {
  /** The members whose clients were starting when the test API took its snapshot of the broker. */
  readonly startingIds: readonly string[];
  /**
   * True when the members are about to be evicted. Their clients then stay stale permanently, even those that are still
   * polled.
   */
  readonly areEvicted: boolean;
  /** The topics that the group reads. */
  readonly topics: readonly string[];
  /**
   * The partitions that the group consumes. A commit beyond their end offsets shows that the members are still polled.
   */
  readonly logs: readonly { readonly topic: string; readonly partition: number; readonly end: number }[];
}

interface TrackedGroup {
  memberIds: readonly string[];
  evictedIds: readonly string[];
  readonly startingIds: readonly string[];
  /** The members that an application polls. They stay stale unless they have committed newer records. */
  polledIds: readonly string[];
  readonly topics: readonly string[];
  /** By `topic-partition`. */
  readonly endOffsets: Map<string, number>;
}

const MAX_TRACKED_MEMBERS = 1000;

export class StaleMembers {
  /** The time of the last snapshot restore. A client that has connected since then may be starting. */
  restoredAtMs = 0;
  readonly #probes: PollProbes;
  readonly #coordinator: GroupCoordinator;
  readonly #expireMember: CoordinatorOperations['expireMember'];
  readonly #groups = new Map<string, TrackedGroup>();
  /** The connections of evicted classic-protocol members, which get a new id when they rejoin. */
  readonly #evictedClients = new WeakSet<object>();

  constructor(clock: Clock, groups: Groups, operations: CoordinatorOperations) {
    this.#probes = new PollProbes(clock, groups, operations);
    this.#coordinator = groups.coordinator;
    this.#expireMember = operations.expireMember;
  }

  /** Throws KafkaError when this broker does not coordinate the group. */
  track({ groupId, memberIds, startingIds, areEvicted, topics, logs }: StaleMembersInput): void {
    const staleIds = this.staleIdsOf(groupId);
    const { evictedIds = [], polledIds = [], startingIds: earlierIds = [] } = this.#groups.get(groupId) ?? {};
    this.#probes.remove(groupId);
    this.#groups.set(groupId, {
      memberIds: [...staleIds, ...memberIds].slice(-MAX_TRACKED_MEMBERS),
      startingIds: [...earlierIds, ...startingIds].slice(-MAX_TRACKED_MEMBERS),
      polledIds: polledIds.filter((id) => !areEvicted || !memberIds.includes(id)),
      evictedIds: [...evictedIds, ...(areEvicted ? memberIds : [])].slice(-MAX_TRACKED_MEMBERS),
      topics,
      endOffsets: new Map(logs.map(({ topic, partition, end }) => [partitionName(topic, partition), end])),
    });
    this.#coordinator.beforeJoin = (join) => this.#beforeJoin(join);
  }

  /** The ids of the stale members, including expired ones. */
  staleIdsOf(groupId: string): readonly string[] {
    const tracked = this.#groups.get(groupId);
    if (tracked === undefined) return [];
    const currentIds = this.#memberIds(groupId);
    const hasProgressed = this.#commits(groupId).some(([name, offset]) => offset > (tracked.endOffsets.get(name) ?? 0));
    // The commit is certainly theirs only if the group has no other members.
    if (hasProgressed && currentIds.every((id) => tracked.memberIds.includes(id))) {
      this.markPolled({ groupId, memberIds: currentIds });
      tracked.memberIds = tracked.memberIds.filter((id) => !currentIds.includes(id) || tracked.evictedIds.includes(id));
    }
    return tracked.memberIds;
  }

  /** The ids of the members that were marked stale and are known to be polled. */
  polledIdsOf(groupId: string): readonly string[] {
    return this.#groups.get(groupId)?.polledIds ?? [];
  }

  markPolled({ groupId, memberIds }: GroupMemberIds): void {
    const tracked = this.#groups.get(groupId);
    if (tracked !== undefined)
      tracked.polledIds = [...new Set([...tracked.polledIds, ...memberIds])].slice(-MAX_TRACKED_MEMBERS);
  }

  /**
   * `probeWindowMs` is the window in which a heartbeat starts a poll probe. Throws KafkaError when this broker no longer
   * coordinates the group.
   */
  findSuspects({
    groupId,
    memberIds: requestedIds,
    probeWindowMs,
  }: GroupMemberIds & { readonly probeWindowMs: number }): SuspectMembers | undefined {
    const staleIds = this.staleIdsOf(groupId);
    const { polledIds = [], startingIds = [] } = this.#groups.get(groupId) ?? {};
    const memberIds = requestedIds.filter((id) => staleIds.includes(id) && !polledIds.includes(id));
    if (memberIds.length === 0) return undefined;
    const currentIds = this.#memberIds(groupId);
    // The caller may have seen the group just before another member has replaced them.
    const pollStatus = memberIds.every((id) => currentIds.includes(id))
      ? this.#probes.status(groupId, memberIds, probeWindowMs)
      : 'unpolled';
    return { memberIds, pollStatus, wereStarting: memberIds.every((id) => startingIds.includes(id)) };
  }

  #memberIds(groupId: string): string[] {
    const shard = this.#coordinator.runtime.stateFor(groupId);
    return shard.groups.has(groupId) ? membersOf(findGroup(shard, groupId)).map(({ memberId }) => memberId) : [];
  }

  #commits(groupId: string): [name: string, offset: number][] {
    return this.#coordinator.runtime
      .stateFor(groupId)
      .offsets.slotsOf(groupId)
      .map(({ topic, partition, slot }) => [partitionName(topic, partition), slot.latest?.offset ?? 0]);
  }

  #beforeJoin({ groupId, memberId, topics, classicClient }: JoinInfo): void {
    const tracked = this.#groups.get(groupId);
    if (tracked === undefined) return;
    const [staleIds, currentIds] = [this.staleIdsOf(groupId), this.#memberIds(groupId)];
    if (currentIds.includes(memberId)) return;
    if (classicClient !== undefined && tracked.evictedIds.includes(classicClient.memberId ?? ''))
      this.#evictedClients.add(classicClient);
    if (!(classicClient === undefined ? staleIds.includes(memberId) : this.#evictedClients.has(classicClient))) {
      this.#probes.remove(groupId);
      // Evict stale members before the join is processed, because their protocols could get it rejected.
      const displaced = currentIds.filter((id) => staleIds.includes(id));
      const suspectIds = displaced.filter((id) => !tracked.polledIds.includes(id) && !tracked.startingIds.includes(id));
      tracked.evictedIds = [...tracked.evictedIds, ...suspectIds].slice(-MAX_TRACKED_MEMBERS);
      for (const other of displaced) this.#expireMember({ groupId, selector: { memberId: other } }).catch(() => {});
      return;
    }
    // An evicted client has rejoined, which clients of the newer protocols do even when not polled. Keep it out while
    // other members cover its topics.
    const group = this.#coordinator.runtime.stateFor(groupId).groups.get(groupId);
    if (
      currentIds.some((id) => !staleIds.includes(id)) &&
      (topics ?? tracked.topics).every((topic) => group?.isSubscribedTo(topic))
    )
      throw new KafkaError(
        'COORDINATOR_LOAD_IN_PROGRESS',
        'this member is left over from an earlier test, so it waits for the other members',
      );
    for (const [name, offset] of this.#commits(groupId))
      tracked.endOffsets.set(name, Math.max(offset, tracked.endOffsets.get(name) ?? 0));
    if (memberId === '' || staleIds.includes(memberId)) return;
    tracked.memberIds = [...staleIds, memberId].slice(-MAX_TRACKED_MEMBERS);
    tracked.evictedIds = [...tracked.evictedIds, memberId].slice(-MAX_TRACKED_MEMBERS);
  }
}
