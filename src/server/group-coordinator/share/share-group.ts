import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { Uuid } from '../../../common/base/uuid.ts';
import type { CoordinatorRecord, CoordinatorWrite } from '../../coordinator-common/types.ts';
import type { Group } from '../group.ts';
import { MemberCounts } from '../modern/member-counts.ts';
import { NO_METADATA_HASH } from '../modern/metadata-hash.ts';
import { ModernGroup } from '../modern/modern-group.ts';
import { NO_PARTITIONS, type PartitionsByTopicId, partitionsOfList, sortedNames } from '../modern/partitions.ts';
import type { ShardContext } from '../shard-context.ts';
import { newShareGroupMember, type ShareGroupMember } from './share-member.ts';
import {
  commonRecords,
  groupTombstones,
  memberTombstones,
  newGroupEpochRecord,
  type ShareRecord,
  ShareRecordType,
  type StatePartitions,
} from './share-records.ts';

export const NO_STATE_PARTITIONS: StatePartitions = {
  initializing: NO_PARTITIONS,
  initialized: NO_PARTITIONS,
  deleting: [],
};

/** A share group (KIP-932). Only {@link replay} changes its stored state. */
export class ShareGroup extends ModernGroup<ShareGroupMember> implements Group {
  readonly type = 'share';
  readonly protocolType = 'share';
  readonly canExpire = false;
  protected readonly records = commonRecords;
  groupEpoch = 1;
  metadataHash = NO_METADATA_HASH;
  statePartitions = NO_STATE_PARTITIONS;
  readonly targetAssignments = new Map<string, PartitionsByTopicId>();
  readonly topicNameCounts = new MemberCounts((member: ShareGroupMember) => member.subscribedTopicNames);

  // The following fields are not stored.
  /** The in-flight state initialisations, by topic id and partition. */
  readonly initializations = new Map<Uuid, Map<number, { readonly startedMs: number }>>();
  /** The time since which a subscribed partition has no state. */
  uninitializedSinceMs: number | undefined;
  /** True when partitions were initialised after the last target assignment. */
  hasNewPartitions = false;
  /** The value of GroupMetadataView.topicChanges when a heartbeat found nothing to do for the group as a whole. */
  lastSeenTopicChanges = -1;

  get state(): 'Empty' | 'Stable' {
    return this.isEmpty ? 'Empty' : 'Stable';
  }

  memberOrNew(memberId: string): ShareGroupMember {
    return this.members.get(memberId) ?? newShareGroupMember(memberId);
  }

  isSubscribedTo(topic: string): boolean {
    return this.topicNameCounts.counts.has(topic);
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

  protected removeMember(ctx: ShardContext, leaving: ShareGroupMember): CoordinatorWrite {
    const hash = ctx.topicHashes.groupHash(this.topicNameCounts.countsAfter([leaving]).keys());
    const epoch = this.groupEpoch + 1;
    return this.removalRecords(ctx, [leaving], epoch, [newGroupEpochRecord(this.groupId, epoch, hash)]);
  }

  /** Members share partitions, so nothing is revoked. */
  protected revocationTimeoutMs(): undefined {
    return undefined;
  }

  /** Applies a record of this group. */
  replay(record: ShareRecord): void {
    if (record.type !== ShareRecordType.CurrentMemberAssignment) this.lastSeenTopicChanges = -1;
    switch (record.type) {
      case ShareRecordType.GroupMetadata:
        this.groupEpoch = record.value?.epoch ?? this.groupEpoch;
        this.metadataHash = record.value?.metadataHash ?? NO_METADATA_HASH;
        break;
      case ShareRecordType.MemberMetadata: {
        const { memberId, value } = record;
        const before = this.members.get(memberId);
        if (value === null) this.deleteMember(memberId);
        else this.#update(memberId, { ...value, subscribedTopicNames: sortedNames(value.subscribedTopicNames) });
        this.topicNameCounts.replace(before, this.members.get(memberId));
        break;
      }
      case ShareRecordType.TargetAssignmentMetadata:
        this.replayAssignmentEpoch(record.value);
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
}

/** Returns the group; undefined when the id is free. Throws GROUP_ID_NOT_FOUND for a group of another type. */
export function findShareGroup(ctx: ShardContext, groupId: string): ShareGroup | undefined {
  const group = ctx.groups.get(groupId);
  if (group === undefined || group instanceof ShareGroup) return group;
  throw new KafkaError('GROUP_ID_NOT_FOUND', `Group ${groupId} is not a share group.`);
}

/** Returns the group. Throws GROUP_ID_NOT_FOUND. */
export function requireShareGroup(ctx: ShardContext, groupId: string): ShareGroup {
  const group = findShareGroup(ctx, groupId);
  if (group === undefined) throw new KafkaError('GROUP_ID_NOT_FOUND', `Group ${groupId} not found.`);
  return group;
}
