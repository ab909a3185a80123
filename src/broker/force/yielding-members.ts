/**
 * Tracks stale members: those that joined during a test and were never closed. Such a member is either a leaked
 * consumer or belongs to an application that spans many tests. The broker cannot tell which, because both send
 * heartbeats and fetch. So it may stay in its group, but is evicted when another member joins. Waits on the group treat
 * it as suspect until it is known to be polled.
 */
import type { Clock } from '../../base/clock.ts';
import { KafkaError } from '../../base/kafka-error.ts';
import { findGroup, membersOf } from '../../groups/forced.ts';
import type { GroupCoordinator, Join } from '../../groups/group-coordinator.ts';
import type { CoordinatorOperations } from './coordinator-operations.ts';
import { PollProbes, type PollSign } from './poll-probes.ts';

export interface SomeMembers {
  readonly groupId: string;
  readonly memberIds: readonly string[];
}

/** The requested members that may be leaked consumers. */
export interface Doubt {
  readonly memberIds: readonly string[];
  /** Whether an application polls them. */
  readonly sign: PollSign;
  /** True when their clients were starting before the test in which they joined. */
  readonly wereStarting: boolean;
}

export interface Yielding extends SomeMembers {
  /** The members whose clients were starting when the snapshot was taken. */
  readonly startingIds: readonly string[];
  /**
   * True when the members are about to be evicted. Their clients then stay stale permanently, even those that are still
   * polled.
   */
  readonly areExpelled: boolean;
  /** The topics that the group reads. */
  readonly topics: readonly string[];
  /**
   * The partitions that the group consumes. A commit beyond their end offsets shows that the members are still polled.
   */
  readonly logs: readonly { readonly topic: string; readonly partition: number; readonly end: number }[];
}

interface Noted {
  memberIds: readonly string[];
  expelledIds: readonly string[];
  readonly startingIds: readonly string[];
  /** The members that an application polls. They stay stale unless they have committed newer records. */
  trustedIds: readonly string[];
  readonly topics: readonly string[];
  /** By `topic-partition`. */
  readonly ends: Map<string, number>;
}

const MAX_NOTED_MEMBERS = 1000;

export class YieldingMembers {
  /** The time of the last snapshot restore. A client that has connected since then may be starting. */
  returnedMs = 0;
  readonly #probes: PollProbes;
  readonly #coordinator: GroupCoordinator;
  readonly #expireMember: CoordinatorOperations['expireMember'];
  readonly #groups = new Map<string, Noted>();
  /** The connections of evicted classic-protocol members, which get a new id when they rejoin. */
  readonly #expelledClients = new WeakSet<object>();

  constructor(clock: Clock, coordinator: GroupCoordinator, operations: CoordinatorOperations) {
    this.#probes = new PollProbes(clock, coordinator, operations);
    this.#coordinator = coordinator;
    this.#expireMember = operations.expireMember;
  }

  /** Throws KafkaError when this broker does not coordinate the group. */
  note({ groupId, memberIds, startingIds, areExpelled, topics, logs }: Yielding): void {
    const yielding = this.of(groupId);
    const { expelledIds = [], trustedIds = [], startingIds: earlierIds = [] } = this.#groups.get(groupId) ?? {};
    this.#probes.forget(groupId);
    this.#groups.set(groupId, {
      memberIds: [...yielding, ...memberIds].slice(-MAX_NOTED_MEMBERS),
      startingIds: [...earlierIds, ...startingIds].slice(-MAX_NOTED_MEMBERS),
      trustedIds: trustedIds.filter((id) => !areExpelled || !memberIds.includes(id)),
      expelledIds: [...expelledIds, ...(areExpelled ? memberIds : [])].slice(-MAX_NOTED_MEMBERS),
      topics,
      ends: new Map(logs.map(({ topic, partition, end }) => [`${topic}-${partition}`, end])),
    });
    this.#coordinator.beforeJoin = (join) => this.#beforeJoin(join);
  }

  /** The ids of the stale members, including expired ones. */
  of(groupId: string): readonly string[] {
    const noted = this.#groups.get(groupId);
    if (noted === undefined) return [];
    const present = this.#memberIds(groupId);
    const hasWorked = this.#commits(groupId).some(([name, offset]) => offset > (noted.ends.get(name) ?? 0));
    // The commit is certainly theirs only if the group has no other members.
    if (hasWorked && present.every((id) => noted.memberIds.includes(id))) {
      this.trust({ groupId, memberIds: present });
      noted.memberIds = noted.memberIds.filter((id) => !present.includes(id) || noted.expelledIds.includes(id));
    }
    return noted.memberIds;
  }

  /** The ids of the members that were marked stale and are known to be polled. */
  trustedIn(groupId: string): readonly string[] {
    return this.#groups.get(groupId)?.trustedIds ?? [];
  }

  trust({ groupId, memberIds }: SomeMembers): void {
    const noted = this.#groups.get(groupId);
    if (noted !== undefined)
      noted.trustedIds = [...new Set([...noted.trustedIds, ...memberIds])].slice(-MAX_NOTED_MEMBERS);
  }

  /** Throws KafkaError when this broker no longer coordinates the group. */
  doubt({ groupId, memberIds: askedIds, armMs }: SomeMembers & { readonly armMs: number }): Doubt | undefined {
    const yielding = this.of(groupId);
    const { trustedIds = [], startingIds = [] } = this.#groups.get(groupId) ?? {};
    const memberIds = askedIds.filter((id) => yielding.includes(id) && !trustedIds.includes(id));
    if (memberIds.length === 0) return undefined;
    const present = this.#memberIds(groupId);
    // The caller may have seen the group just before another member has replaced them.
    const sign = memberIds.every((id) => present.includes(id))
      ? this.#probes.sign(groupId, memberIds, armMs)
      : 'unpolled';
    return { memberIds, sign, wereStarting: memberIds.every((id) => startingIds.includes(id)) };
  }

  #memberIds(groupId: string): string[] {
    const shard = this.#coordinator.runtime.stateFor(groupId);
    return shard.groups.has(groupId) ? membersOf(findGroup(shard, groupId)).map(({ memberId }) => memberId) : [];
  }

  #commits(groupId: string): [name: string, offset: number][] {
    return [...(this.#coordinator.runtime.stateFor(groupId).offsets.ofGroup(groupId) ?? [])].flatMap(([topic, slots]) =>
      Array.from(slots, ([partition, { latest }]): [string, number] => [`${topic}-${partition}`, latest?.offset ?? 0]),
    );
  }

  #beforeJoin({ groupId, memberId, topics, classicClient }: Join): void {
    const noted = this.#groups.get(groupId);
    if (noted === undefined) return;
    const [yielding, present] = [this.of(groupId), this.#memberIds(groupId)];
    if (present.includes(memberId)) return;
    if (classicClient !== undefined && noted.expelledIds.includes(classicClient.memberId ?? ''))
      this.#expelledClients.add(classicClient);
    if (!(classicClient === undefined ? yielding.includes(memberId) : this.#expelledClients.has(classicClient))) {
      this.#probes.forget(groupId);
      // Evict stale members before the join is processed, because their protocols could get it rejected.
      const displaced = present.filter((id) => yielding.includes(id));
      const doubted = displaced.filter((id) => !noted.trustedIds.includes(id) && !noted.startingIds.includes(id));
      noted.expelledIds = [...noted.expelledIds, ...doubted].slice(-MAX_NOTED_MEMBERS);
      for (const other of displaced) this.#expireMember({ groupId, choice: { memberId: other } }).catch(() => {});
      return;
    }
    // An evicted client has rejoined, which clients of the newer protocols do even when not polled. Keep it out while
    // other members cover its topics.
    const group = this.#coordinator.runtime.stateFor(groupId).groups.get(groupId);
    if (
      present.some((id) => !yielding.includes(id)) &&
      (topics ?? noted.topics).every((topic) => group?.isSubscribedTo(topic))
    )
      throw new KafkaError(
        'COORDINATOR_LOAD_IN_PROGRESS',
        'this member is left over from an earlier test, so it waits for the other members',
      );
    for (const [name, offset] of this.#commits(groupId))
      noted.ends.set(name, Math.max(offset, noted.ends.get(name) ?? 0));
    if (memberId === '' || yielding.includes(memberId)) return;
    noted.memberIds = [...yielding, memberId].slice(-MAX_NOTED_MEMBERS);
    noted.expelledIds = [...noted.expelledIds, memberId].slice(-MAX_NOTED_MEMBERS);
  }
}
