import { KafkaError } from '../../base/kafka-error.ts';
import type { Uuid } from '../../base/uuid.ts';
import type { TimerSlot } from '../../coordinator/timer-slot.ts';
import type { CoordinatorRecord } from '../../coordinator/types.ts';
import type { Group } from '../group.ts';
import { NO_METADATA_HASH } from '../modern/metadata-hash.ts';
import { NO_PARTITIONS, partitionsOfList, sortedNames, type TopicPartitions } from '../modern/partitions.ts';
import type { ShardContext } from '../shard-context.ts';
import { scheduleSession } from './membership.ts';
import { groupTombstones, memberTombstones, type ShareRecord, ShareRecordType } from './share-records.ts';

/** A member of a share group. The object is never modified; a change creates a new one. */
export interface ShareGroupMember {
  readonly memberId: string;
  readonly rackId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  /** The topic names, sorted and without duplicates. */
  readonly subscribedTopicNames: readonly string[];
  readonly memberEpoch: number;
  readonly previousMemberEpoch: number;
  readonly assignedPartitions: TopicPartitions;
}

/** The partitions for which the group has, or may have, state at the share coordinator. */
export interface StatePartitions {
  readonly initializing: TopicPartitions;
  /** Only these partitions are assigned to members. */
  readonly initialized: TopicPartitions;
  readonly deleting: readonly Uuid[];
}

export const NO_STATE_PARTITIONS: StatePartitions = {
  initializing: NO_PARTITIONS,
  initialized: NO_PARTITIONS,
  deleting: [],
};

const NEW_MEMBER: Omit<ShareGroupMember, 'memberId'> = {
  rackId: null,
  clientId: '',
  clientHost: '',
  subscribedTopicNames: [],
  memberEpoch: 0,
  previousMemberEpoch: -1,
  assignedPartitions: NO_PARTITIONS,
};

/** A share group (KIP-932). Only {@link replay} changes its stored state. */
export class ShareGroup implements Group {
  readonly type = 'share';
  readonly protocolType = 'share';
  readonly knowsSubscriptions = true;
  readonly canExpire = false;
  readonly groupId: string;
  groupEpoch = 1;
  metadataHash = NO_METADATA_HASH;
  assignmentEpoch = 1;
  assignmentTimestampMs = 0;
  statePartitions = NO_STATE_PARTITIONS;
  readonly members = new Map<string, ShareGroupMember>();
  readonly targetAssignments = new Map<string, TopicPartitions>();

  // The following fields are not stored.
  readonly sessions = new Map<string, TimerSlot>();
  /** The initialisations that are under way, by topic id and partition. */
  readonly initializations = new Map<Uuid, Map<number, { readonly startedMs: number }>>();
  /** The time since which a subscribed partition has no state. */
  uninitializedSinceMs: number | undefined;
  /** True when partitions were initialised after the last target assignment. */
  hasNewPartitions = false;
  /** The value of GroupMetadataView.topicChanges when a heartbeat found nothing to do for the group as a whole. */
  settledTopicChanges = -1;

  constructor(groupId: string) {
    this.groupId = groupId;
  }

  get isEmpty(): boolean {
    return this.members.size === 0;
  }

  get state(): 'Empty' | 'Stable' {
    return this.isEmpty ? 'Empty' : 'Stable';
  }

  /** Returns the member. Throws UNKNOWN_MEMBER_ID when the group does not have it. */
  member(memberId: string): ShareGroupMember {
    const member = this.members.get(memberId);
    if (member !== undefined) return member;
    throw new KafkaError('UNKNOWN_MEMBER_ID', `Member ${memberId} is not a member of group ${this.groupId}.`);
  }

  memberOrNew(memberId: string): ShareGroupMember {
    return this.members.get(memberId) ?? { memberId, ...NEW_MEMBER };
  }

  isSubscribedTo(topic: string): boolean {
    return [...this.members.values()].some((member) => member.subscribedTopicNames.includes(topic));
  }

  /** A share group has no committed offsets. */
  validateCommit(): never {
    throw new KafkaError('GROUP_ID_NOT_FOUND', `Group ${this.groupId} is not a consumer group.`);
  }

  /** OffsetFetch finds no offsets, as for a group that does not exist. */
  validateFetch(): void {}

  retentionStart(): null {
    return null;
  }

  tombstones(): CoordinatorRecord[] {
    const { groupId } = this;
    return [...[...this.members.keys()].flatMap((id) => memberTombstones(groupId, id)), ...groupTombstones(groupId)];
  }

  start(ctx: ShardContext): void {
    for (const memberId of this.members.keys()) scheduleSession(ctx, this, memberId);
  }

  stop(): void {
    this.cancelTimers();
  }

  cancelTimers(): void {
    for (const session of this.sessions.values()) session.cancel();
    this.sessions.clear();
  }

  /** Applies a record of this group. */
  replay(record: ShareRecord): void {
    if (record.type !== ShareRecordType.CurrentMemberAssignment) this.settledTopicChanges = -1;
    switch (record.type) {
      case ShareRecordType.GroupMetadata:
        this.groupEpoch = record.value?.epoch ?? this.groupEpoch;
        this.metadataHash = record.value?.metadataHash ?? NO_METADATA_HASH;
        break;
      case ShareRecordType.MemberMetadata: {
        const { memberId, value } = record;
        if (value === null) this.#remove(memberId);
        else this.#update(memberId, { ...value, subscribedTopicNames: sortedNames(value.subscribedTopicNames) });
        break;
      }
      case ShareRecordType.TargetAssignmentMetadata:
        this.assignmentEpoch = record.value?.assignmentEpoch ?? -1;
        this.assignmentTimestampMs = record.value?.assignmentTimestamp ?? 0;
        this.hasNewPartitions = false;
        break;
      case ShareRecordType.TargetAssignmentMember:
        if (record.value === null) this.targetAssignments.delete(record.memberId);
        else this.targetAssignments.set(record.memberId, partitionsOfList(record.value.topicPartitions));
        break;
      case ShareRecordType.CurrentMemberAssignment: {
        if (record.value === null && !this.members.has(record.memberId)) break;
        const { memberEpoch = -1, previousMemberEpoch = -1, assignedPartitions: list = [] } = record.value ?? {};
        this.#update(record.memberId, { memberEpoch, previousMemberEpoch, assignedPartitions: partitionsOfList(list) });
        break;
      }
      case ShareRecordType.StatePartitionMetadata:
        this.statePartitions = {
          initializing: partitionsOfList(record.value?.initializingTopics ?? []),
          initialized: partitionsOfList(record.value?.initializedTopics ?? []),
          deleting: record.value?.deletingTopics.map(({ topicId }) => topicId) ?? [],
        };
        break;
    }
  }

  #update(memberId: string, fields: Partial<ShareGroupMember>): void {
    this.members.set(memberId, { ...this.memberOrNew(memberId), ...fields });
  }

  #remove(memberId: string): void {
    this.members.delete(memberId);
    this.sessions.get(memberId)?.cancel();
    this.sessions.delete(memberId);
  }
}

/** Returns the group; undefined when the id is free. Throws GROUP_ID_NOT_FOUND for a group of another type. */
export function findShareGroup(ctx: ShardContext, groupId: string): ShareGroup | undefined {
  const group = ctx.groups.get(groupId);
  if (group === undefined || group instanceof ShareGroup) return group;
  throw new KafkaError('GROUP_ID_NOT_FOUND', `Group ${groupId} is not a share group.`);
}

/** Returns the group. Throws GROUP_ID_NOT_FOUND. */
export function shareGroup(ctx: ShardContext, groupId: string): ShareGroup {
  const group = findShareGroup(ctx, groupId);
  if (group === undefined) throw new KafkaError('GROUP_ID_NOT_FOUND', `Group ${groupId} not found.`);
  return group;
}
