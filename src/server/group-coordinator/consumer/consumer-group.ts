import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import type { Uuid } from '../../../common/base/uuid.ts';
import { TimerSlot } from '../../coordinator-common/timer-slot.ts';
import type { CoordinatorRecord, CoordinatorWrite } from '../../coordinator-common/types.ts';
import { CONSUMER_PROTOCOL_TYPE } from '../classic/subscription.ts';
import type { Group } from '../group.ts';
import { partitionsInHashOrder } from '../modern/hash-order.ts';
import { MemberCounts } from '../modern/member-counts.ts';
import { NO_METADATA_HASH } from '../modern/metadata-hash.ts';
import { ModernGroup } from '../modern/modern-group.ts';
import { type OffsetOwner, validateMemberCommit, validateMemberFetch } from '../modern/offset-validation.ts';
import { NO_PARTITIONS, type PartitionsByTopicId, partitionsOfList, sortedNames } from '../modern/partitions.ts';
import type { OffsetsToCommit } from '../offsets/commit.ts';
import type { StoredOffset } from '../offsets/offset-store.ts';
import type {
  ConsumerGroupCurrentMemberAssignmentValue,
  ConsumerGroupMemberMetadataValue,
} from '../records/consumer.ts';
import type { ShardContext } from '../shard-context.ts';
import {
  type ConsumerGroupMember,
  isReconciledTo,
  LEAVE_GROUP_MEMBER_EPOCH,
  newConsumerGroupMember,
  type PartitionEpochs,
} from './consumer-member.ts';
import {
  type ConsumerGroupRecord,
  ConsumerGroupRecordType,
  commonRecords,
  groupTombstones,
  memberStateOf,
  type ResolvedRegularExpression,
} from './consumer-records.ts';
import { removeMembers } from './membership.ts';

export type ConsumerGroupState = 'Empty' | 'Assigning' | 'Reconciling' | 'Stable';

const countsBy = (keysOf: (member: ConsumerGroupMember) => readonly string[]) => new MemberCounts(keysOf);

/** A consumer group (KIP-848). Only {@link replay} changes its stored state. Timers are not stored. */
export class ConsumerGroup extends ModernGroup<ConsumerGroupMember> implements Group {
  readonly type = 'consumer';
  readonly protocolType = CONSUMER_PROTOCOL_TYPE;
  readonly canExpire = true;
  protected readonly records = commonRecords;
  groupEpoch = 1;
  metadataHash = NO_METADATA_HASH;
  /** Member ids by instance id. */
  readonly staticMembers = new Map<string, string>();
  readonly targetAssignments = new Map<string, PartitionsByTopicId>();
  readonly regularExpressions = new Map<string, ResolvedRegularExpression>();
  /** The timer for resolving the group's regular expressions; set while a resolution is scheduled or running. */
  readonly regexTimer = new TimerSlot();
  /** The value of GroupMetadataView.topicChanges at the last comparison of `metadataHash`; not stored. */
  comparedTopicChanges = -1;
  /** True when the log contains a partition metadata record, which brokers before 4.1 wrote. */
  hasPartitionMetadataRecord = false;
  readonly assignorCounts = countsBy(({ serverAssignor }) => (serverAssignor === null ? [] : [serverAssignor]));
  readonly regexCounts = countsBy(({ subscribedTopicRegex }) =>
    subscribedTopicRegex === '' ? [] : [subscribedTopicRegex],
  );
  readonly #topicNameCounts = countsBy((member) => member.subscribedTopicNames);
  readonly #classicProtocolCounts = countsBy(({ classicMemberMetadata: classic }) =>
    classic === null ? [] : sortedNames(classic.supportedProtocols.map(({ name }) => name)),
  );
  #classicMemberCount = 0;
  #subscribedTopics: ReadonlySet<string> | undefined;
  /** The epoch of the member that owns a partition, by topic id and partition. */
  readonly #partitionEpochs = new Map<Uuid, Map<number, number>>();

  get state(): ConsumerGroupState {
    if (this.isEmpty) return 'Empty';
    if (this.groupEpoch > this.assignmentEpoch) return 'Assigning';
    for (const member of this.members.values()) if (!isReconciledTo(member, this.assignmentEpoch)) return 'Reconciling';
    return 'Stable';
  }

  staticMember(instanceId: string): ConsumerGroupMember | undefined {
    return this.members.get(this.staticMembers.get(instanceId) ?? '');
  }

  targetAssignment(memberId: string): PartitionsByTopicId {
    return this.targetAssignments.get(memberId) ?? NO_PARTITIONS;
  }

  /** The epoch of the member that owns the partition; -1 when it is free. */
  partitionEpoch(topicId: Uuid, partition: number): number {
    return this.#partitionEpochs.get(topicId)?.get(partition) ?? -1;
  }

  /** All topics of a member: the named ones and those that match its pattern. */
  topicsOf(member: ConsumerGroupMember): ReadonlySet<string> {
    const matching = this.regularExpressions.get(member.subscribedTopicRegex)?.topics ?? [];
    return new Set([...member.subscribedTopicNames, ...matching]);
  }

  /** All topics that the members would subscribe to after a change. */
  subscribedTopicsAfter(leaving: readonly ConsumerGroupMember[], joining?: ConsumerGroupMember): ReadonlySet<string> {
    const topics = new Set(this.#topicNameCounts.countsAfter(leaving, joining).keys());
    for (const regex of this.regexCounts.countsAfter(leaving, joining).keys()) {
      for (const topic of this.regularExpressions.get(regex)?.topics ?? []) topics.add(topic);
    }
    return topics;
  }

  /** All topics that at least one member subscribes to. */
  get subscribedTopics(): ReadonlySet<string> {
    this.#subscribedTopics ??= this.subscribedTopicsAfter([]);
    return this.#subscribedTopics;
  }

  isSubscribedTo(topic: string): boolean {
    return this.subscribedTopics.has(topic);
  }

  validateCommit(_ctx: ShardContext, commit: OffsetsToCommit, apiVersion: number): void {
    validateMemberCommit(this, commit, apiVersion);
  }

  validateFetch(memberId: string | null, memberEpoch: number): void {
    validateMemberFetch(this, memberId, memberEpoch);
  }

  offsetOwner(memberId: string): OffsetOwner {
    const { memberEpoch, classicMemberMetadata, assignedPartitions, partitionsPendingRevocation } =
      this.member(memberId);
    return {
      memberEpoch,
      isClassic: classicMemberMetadata !== null,
      assignmentEpoch: ({ topicId }, partition) =>
        assignedPartitions.get(topicId)?.get(partition) ?? partitionsPendingRevocation.get(topicId)?.get(partition),
    };
  }

  retentionStart(): (offset: StoredOffset) => number {
    return (offset) => offset.commitTimestampMs;
  }

  countMembersWithRegex(regex: string): number {
    return this.regexCounts.counts.get(regex) ?? 0;
  }

  get classicMemberCount(): number {
    return this.#classicMemberCount;
  }

  /** True when all members that use the classic protocol support one of these assignors. */
  supportsClassicProtocols(protocolType: string, names: readonly string[]): boolean {
    if (protocolType !== CONSUMER_PROTOCOL_TYPE) return false;
    return names.some((name) => (this.#classicProtocolCounts.counts.get(name) ?? 0) === this.#classicMemberCount);
  }

  /** True when the member waits for partitions that other members have not revoked yet. */
  waitingOnUnreleasedPartition({ memberId, state, assignedPartitions }: ConsumerGroupMember): boolean {
    if (state !== 'unreleasedPartitions') return false;
    for (const [topicId, partitions] of this.targetAssignment(memberId)) {
      const assigned = assignedPartitions.get(topicId);
      for (const partition of partitions) {
        if (assigned?.has(partition) !== true && this.partitionEpoch(topicId, partition) !== -1) return true;
      }
    }
    return false;
  }

  protected removeMember(ctx: ShardContext, member: ConsumerGroupMember): CoordinatorWrite {
    return removeMembers(ctx, this, [member]);
  }

  // Members of the classic protocol have join and sync timeouts instead.
  protected revocationTimeoutMs({ state, classicMemberMetadata, rebalanceTimeoutMs }: ConsumerGroupMember) {
    return state === 'unrevokedPartitions' && classicMemberMetadata === null ? rebalanceTimeoutMs : undefined;
  }

  override cancelTimers(): void {
    this.regexTimer.cancel();
    super.cancelTimers();
  }

  /** Tombstones for all records of the group. */
  tombstones(memberIds: readonly string[] = [...this.members.keys()]): CoordinatorRecord[] {
    return groupTombstones(this.groupId, memberIds, [...this.regularExpressions.keys()]);
  }

  /** Applies a record of this group. */
  replay(record: ConsumerGroupRecord): void {
    this.#subscribedTopics = undefined;
    switch (record.type) {
      case ConsumerGroupRecordType.GroupMetadata:
        this.groupEpoch = record.value?.epoch ?? this.groupEpoch;
        this.metadataHash = record.value?.metadataHash ?? NO_METADATA_HASH;
        break;
      case ConsumerGroupRecordType.PartitionMetadata:
        this.hasPartitionMetadataRecord = !record.isTombstone;
        break;
      case ConsumerGroupRecordType.MemberMetadata:
        this.#replayMetadata(record.memberId, record.value);
        break;
      case ConsumerGroupRecordType.TargetAssignmentMetadata:
        this.replayAssignmentEpoch(record.value);
        break;
      case ConsumerGroupRecordType.TargetAssignmentMember:
        if (record.value === null) this.targetAssignments.delete(record.memberId);
        else this.targetAssignments.set(record.memberId, partitionsOfList(record.value.topicPartitions));
        break;
      case ConsumerGroupRecordType.CurrentMemberAssignment:
        this.#replayCurrentAssignment(record.memberId, record.value);
        break;
      case ConsumerGroupRecordType.RegularExpression:
        if (record.value === null) this.regularExpressions.delete(record.regularExpression);
        else this.regularExpressions.set(record.regularExpression, record.value);
        break;
    }
  }

  #replayMetadata(memberId: string, value: ConsumerGroupMemberMetadataValue | null): void {
    const before = this.members.get(memberId);
    if (value === null) this.#remove(memberId);
    else this.#update({ ...this.#memberOrNew(memberId), ...metadataOf(value) });
    const after = this.members.get(memberId);
    for (const counts of [this.assignorCounts, this.regexCounts, this.#topicNameCounts, this.#classicProtocolCounts]) {
      counts.replace(before, after);
    }
    if (before?.classicMemberMetadata) this.#classicMemberCount--;
    if (after?.classicMemberMetadata) this.#classicMemberCount++;
  }

  #replayCurrentAssignment(memberId: string, value: ConsumerGroupCurrentMemberAssignmentValue | null): void {
    if (value === null) {
      const member = this.members.get(memberId);
      if (member === undefined) return;
      const epoch = LEAVE_GROUP_MEMBER_EPOCH;
      const noPartitions = { assignedPartitions: new Map(), partitionsPendingRevocation: new Map() };
      this.#update({ ...member, memberEpoch: epoch, previousMemberEpoch: epoch, ...noPartitions });
      return;
    }
    const { memberEpoch, previousMemberEpoch } = value;
    this.#update({
      ...this.#memberOrNew(memberId),
      memberEpoch,
      previousMemberEpoch,
      state: memberStateOf(value.state),
      assignedPartitions: epochsOf(value.assignedPartitions, memberEpoch),
      partitionsPendingRevocation: epochsOf(value.partitionsPendingRevocation, memberEpoch),
    });
  }

  #memberOrNew(memberId: string): ConsumerGroupMember {
    return this.members.get(memberId) ?? newConsumerGroupMember(memberId);
  }

  #update(member: ConsumerGroupMember): void {
    const old = this.members.get(member.memberId);
    if (old !== undefined) this.#releasePartitions(old);
    this.members.set(member.memberId, member);
    for (const partitions of [member.assignedPartitions, member.partitionsPendingRevocation]) {
      this.#addPartitions(partitions, member.memberEpoch);
    }
    if (member.instanceId !== null) this.staticMembers.set(member.instanceId, member.memberId);
  }

  #remove(memberId: string): void {
    const member = this.members.get(memberId);
    if (member === undefined) return;
    this.#releasePartitions(member);
    this.deleteMember(memberId);
    const { instanceId } = member;
    if (instanceId !== null && this.staticMembers.get(instanceId) === memberId) this.staticMembers.delete(instanceId);
  }

  #addPartitions(partitions: PartitionEpochs, epoch: number): void {
    for (const [topicId, epochsByPartition] of partitions) {
      const epochs = getOrInsert(this.#partitionEpochs, topicId, () => new Map());
      for (const partition of epochsByPartition.keys()) epochs.set(partition, epoch);
    }
  }

  // Another member may own the partition now, with another epoch.
  #releasePartitions({ assignedPartitions, partitionsPendingRevocation, memberEpoch }: ConsumerGroupMember): void {
    for (const partitions of [assignedPartitions, partitionsPendingRevocation]) {
      for (const [topicId, epochsByPartition] of partitions) {
        const epochs = this.#partitionEpochs.get(topicId);
        if (epochs === undefined) continue;
        for (const partition of epochsByPartition.keys())
          if (epochs.get(partition) === memberEpoch) epochs.delete(partition);
        if (epochs.size === 0) this.#partitionEpochs.delete(topicId);
      }
    }
  }
}

function metadataOf(value: ConsumerGroupMemberMetadataValue): Partial<ConsumerGroupMember> {
  const classic = value.classicMemberMetadata;
  return {
    instanceId: value.instanceId,
    rackId: value.rackId,
    clientId: value.clientId,
    clientHost: value.clientHost,
    rebalanceTimeoutMs: value.rebalanceTimeoutMs,
    subscribedTopicNames: sortedNames(value.subscribedTopicNames),
    subscribedTopicRegex: value.subscribedTopicRegex ?? '',
    serverAssignor: value.serverAssignor,
    classicMemberMetadata: classic && {
      sessionTimeoutMs: classic.sessionTimeoutMs,
      supportedProtocols: classic.supportedProtocols.map(({ name, metadata }) => ({
        name,
        metadata: Buffer.from(metadata),
      })),
    },
  };
}

interface StoredPartitions {
  readonly topicId: Uuid;
  readonly partitions: readonly number[];
  readonly assignmentEpochs: readonly number[] | null;
}

// Versions before 4.3 did not store an epoch for each partition. The member's epoch is a safe value then; it is 0 for a
// static member that has left temporarily.
function epochsOf(stored: readonly StoredPartitions[], memberEpoch: number): PartitionEpochs {
  return new Map(
    stored.map(({ topicId, partitions, assignmentEpochs }) => {
      const epochs = new Map(partitions.map((partition, i) => [partition, assignmentEpochs?.[i] ?? memberEpoch]));
      const inOrder = partitionsInHashOrder(partitions);
      return [topicId, new Map(inOrder.map((partition) => [partition, Math.max(epochs.get(partition) ?? 0, 0)]))];
    }),
  );
}
