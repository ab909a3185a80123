import { ClassicGroup } from '../../../../../src/server/group-coordinator/classic/classic-group.ts';
import { ConsumerGroup } from '../../../../../src/server/group-coordinator/consumer/consumer-group.ts';
import type { GroupShard } from '../../../../../src/server/group-coordinator/shard.ts';
import type { ActorContext } from '../actors.ts';
import type { Membership } from './membership.ts';
import { describePartitions, type GroupTopics, type TopicPartition } from './topics.ts';

/** A timestamp that is further in the future comes from a clock that jumped. */
const MAX_CLOCK_WAIT_MS = 15_000;

interface CurrentCoordinator {
  readonly nodeId: number;
  readonly shard: GroupShard;
}

/**
 * Compares what the running members believe with the state of the current coordinator. A member is live while the group has
 * it in the epoch that it knows. Any other may still consume its old partitions, and must be fenced. The methods throw an
 * Error at a violation.
 */
export class Ownership {
  readonly #context: ActorContext;
  readonly #groupId: string;
  /** The epoch that a member had when it was removed. It may join a new group of the same name with its old id. */
  readonly #removedIn = new WeakMap<Membership, number>();
  readonly members = new Set<Membership>();

  constructor(context: ActorContext, groupId: string) {
    this.#context = context;
    this.#groupId = groupId;
  }

  /** The newest leader of the only partition of `__consumer_offsets`, once it has loaded. Earlier ones serve old state. */
  get coordinator(): CurrentCoordinator | undefined {
    const { cluster, oracle } = this.#context;
    for (const { id, server } of cluster.nodes) {
      const leader = cluster.leaderOn(id, '__consumer_offsets', 0);
      if (leader === undefined || leader.leaderEpoch < oracle.committed(leader.topicId, 0).maxLeaderEpoch) continue;
      for (const shard of server?.internals.groups.runtime.activeStates ?? []) return { nodeId: id, shard };
    }
    return undefined;
  }

  #epochOf(shard: GroupShard | undefined, { memberId }: Membership): number | undefined {
    const group = shard?.groups.get(this.#groupId);
    if (group instanceof ConsumerGroup) return group.members.get(memberId)?.memberEpoch;
    return group instanceof ClassicGroup && group.members.has(memberId) ? group.generationId : undefined;
  }

  get liveMembers(): Membership[] {
    const shard = this.coordinator?.shard;
    return [...this.members].filter((member) => member.epoch > 0 && this.#epochOf(shard, member) === member.epoch);
  }

  /** Checks that no epoch has gone back, and that no partition has two live owners. */
  check(): void {
    const shard = this.coordinator?.shard;
    for (const member of this.members) {
      const epoch = this.#epochOf(shard, member);
      if (shard !== undefined && epoch === undefined) this.#removedIn.set(member, member.epoch);
      if (epoch !== undefined && epoch >= 0 && epoch < member.epoch && this.#removedIn.get(member) !== member.epoch)
        throw new Error(`the coordinator has gone back to epoch ${epoch} for ${member}`);
    }
    const owners = new Map<TopicPartition, Membership>();
    for (const member of this.liveMembers) {
      for (const partition of member.owned) {
        const other = owners.get(partition);
        if (other !== undefined)
          throw new Error(`${describePartitions([partition])} is owned by ${other} and by ${member}`);
        owners.set(partition, member);
      }
    }
  }

  /** Is called before a member sends a commit. Returns the check for its acknowledgement. */
  beforeCommit(member: Membership, partitions: readonly TopicPartition[]): () => void {
    const shard = this.coordinator?.shard;
    const sender = String(member);
    const isRemoved = shard !== undefined && this.#epochOf(shard, member) === undefined;
    const successor = this.liveMembers.find(
      (other) => other !== member && other.epoch >= member.epoch && partitions.some((each) => other.owned.has(each)),
    );
    return () => {
      if (successor !== undefined)
        throw new Error(`${sender} committed ${describePartitions(partitions)}, after ${successor} had taken over`);
      // Another coordinator may not know of the removal.
      if (isRemoved && this.coordinator?.shard === shard) throw new Error(`${sender} committed after its removal`);
    };
  }

  /** Describes why the group has not converged; undefined when each subscribed partition has a live subscriber as its owner. */
  unassigned(topics: GroupTopics): string | undefined {
    const live = this.liveMembers;
    const outsider = [...this.members].find((member) => !live.includes(member));
    if (outsider !== undefined || live.length === 0) return `${outsider ?? 'everyone'} is not in the group`;
    const wrong = topics.partitions.filter((partition) => {
      const subscribers = live.filter(({ application }) => application.subscription.topics.includes(partition.name));
      const owner = live.find(({ owned }) => owned.has(partition));
      return owner === undefined ? subscribers.length > 0 : !subscribers.includes(owner);
    });
    return wrong.length === 0 ? undefined : `${describePartitions(wrong)} is not assigned to a subscriber`;
  }

  /**
   * True when a stored timestamp is far ahead of the coordinator's clock. Kafka's GroupMetadataManager measures the intervals
   * between assignments and between regex resolutions with the wall clock, so it promises no progress then.
   */
  get waitsForClock(): boolean {
    const shard = this.coordinator?.shard;
    const group = shard?.groups.get(this.#groupId);
    if (shard === undefined || !(group instanceof ConsumerGroup)) return false;
    const timestamps = [...group.regularExpressions.values()].map(({ timestampMs }) => timestampMs);
    if (shard.config.consumer.assignmentIntervalMs.value > 0) timestamps.push(group.assignmentTimestampMs);
    return Math.max(...timestamps) > shard.clock.nowMs() + MAX_CLOCK_WAIT_MS;
  }
}
