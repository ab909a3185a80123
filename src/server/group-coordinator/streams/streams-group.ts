import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { TimerSlot } from '../../coordinator-common/timer-slot.ts';
import type { CoordinatorRecord, CoordinatorWrite } from '../../coordinator-common/types.ts';
import type { Group } from '../group.ts';
import { groupNotFoundMessage } from '../modern/errors.ts';
import { NO_METADATA_HASH } from '../modern/metadata-hash.ts';
import { ModernGroup } from '../modern/modern-group.ts';
import { type OffsetOwner, validateMemberCommit, validateMemberFetch } from '../modern/offset-validation.ts';
import type { OffsetsToCommit } from '../offsets/commit.ts';
import type { StoredOffset } from '../offsets/offset-store.ts';
import type { ShardContext } from '../shard-context.ts';
import type { TaskOwner } from './reconcile.ts';
import { StickyAssignor } from './sticky-assignor.ts';
import { MemberState, NO_ASSIGNMENT, newStreamsGroupMember, type StreamsGroupMember } from './streams-member.ts';
import {
  commonRecords,
  type GroupMetadata,
  groupTombstones,
  memberTombstones,
  newGroupMetadataRecord,
  type StreamsRecord,
  StreamsRecordType,
} from './streams-records.ts';
import { readTasks, type TaskOffsets, type Tasks, taskId } from './tasks.ts';
import { type ConfiguredTopology, configureTopology, inputTopics, requiredTopics, type Topology } from './topology.ts';
import { TopologyDescriptionStore } from './topology-description.ts';

/** The task offsets that a member has reported. Not persisted. */
interface ReportedOffsets {
  readonly taskOffsets: TaskOffsets | undefined;
  readonly taskEndOffsets: TaskOffsets | undefined;
}

/** A topology configured against the topic metadata with the given hash. */
export interface ResolvedTopology extends ConfiguredTopology {
  readonly topology: Topology;
  readonly metadataHash: string;
  /** It has no tasks while the topology is not ready. */
  readonly assignor: StickyAssignor;
}

/** The threads of a Kafka Streams application (KIP-1071). */
export class StreamsGroup extends ModernGroup<StreamsGroupMember> implements Group {
  readonly type = 'streams';
  readonly protocolType = 'streams';
  readonly canExpire = true;
  protected readonly records = commonRecords;

  // Only records change these fields.
  metadata: GroupMetadata = {
    epoch: 1,
    metadataHash: NO_METADATA_HASH,
    validatedTopologyEpoch: -1,
    lastAssignmentConfigs: [],
    storedDescriptionTopologyEpoch: -1,
    failedDescriptionTopologyEpoch: -1,
  };
  topology: Topology | undefined;
  readonly targets = new Map<string, Tasks>();
  readonly #staticMembers = new Map<string, StreamsGroupMember>();
  readonly #taskOwners = new Map<string, TaskOwner[]>();
  readonly #subtopologyIdsByTopic = new Map<string, string>();

  // These fields are lost when the coordinator moves, as in Kafka.
  /** The member that asked all members to stop. */
  shutdownMemberId: string | undefined;
  /** Bumped when an endpoint or its tasks change. A member that sends a different epoch gets all endpoints. */
  endpointInformationEpoch = 0;
  /** The result of the last {@link resolveTopology}. */
  resolvedTopology: ResolvedTopology | undefined;
  readonly initialDelayTimer = new TimerSlot();
  readonly description = new TopologyDescriptionStore();
  readonly reportedOffsets = new Map<string, ReportedOffsets>();
  #resolvedAtTopicChanges = -1;

  get state(): string {
    if (this.isEmpty) return 'Empty';
    if (this.topology?.epoch !== this.metadata.validatedTopologyEpoch) return 'NotReady';
    if (this.metadata.epoch > this.assignmentEpoch) return 'Assigning';
    for (const { state, memberEpoch } of this.members.values()) {
      if (state !== MemberState.Stable || memberEpoch !== this.assignmentEpoch) return 'Reconciling';
    }
    return 'Stable';
  }

  staticMember(instanceId: string): StreamsGroupMember | undefined {
    return this.#staticMembers.get(instanceId);
  }

  ownersOf(id: string): readonly TaskOwner[] {
    return this.#taskOwners.get(id) ?? [];
  }

  /**
   * Configures the topology against the current topic metadata. Cached until that changes. Throws
   * STREAMS_INVALID_TOPOLOGY.
   */
  resolveTopology({ metadata, topicHashes }: ShardContext, topology: Topology): ResolvedTopology {
    if (this.resolvedTopology?.topology === topology && this.#resolvedAtTopicChanges === metadata.topicChangeCount)
      return this.resolvedTopology;
    const metadataHash = topicHashes.groupHash(requiredTopics(topology));
    if (this.resolvedTopology?.topology !== topology || this.resolvedTopology.metadataHash !== metadataHash) {
      const configured = configureTopology(topology, (topic) => metadata.partitionCount(topic));
      const ready = configured.notReadyStatus === undefined ? [...configured.subtopologies.values()] : [];
      const assignor = new StickyAssignor(
        ready.map((sub) => ({ ...sub, isStateful: sub.stateChangelogTopics.length > 0 })),
      );
      this.resolvedTopology = { topology, metadataHash, assignor, ...configured };
    }
    this.#resolvedAtTopicChanges = metadata.topicChangeCount;
    return this.resolvedTopology;
  }

  isSubscribedTo(topic: string): boolean {
    return !this.isEmpty && this.#subtopologyIdsByTopic.has(topic);
  }

  validateCommit(_ctx: ShardContext, commit: OffsetsToCommit, apiVersion: number): void {
    validateMemberCommit(this, commit, apiVersion);
  }

  validateFetch(memberId: string | null, memberEpoch: number): void {
    validateMemberFetch(this, memberId, memberEpoch);
  }

  offsetOwner(memberId: string): OffsetOwner {
    const { memberEpoch, tasks, tasksPendingRevocation } = this.member(memberId);
    return {
      memberEpoch,
      isClassic: false,
      assignmentEpoch: ({ name }, partition) => {
        const subtopologyId = this.#subtopologyIdsByTopic.get(name);
        if (subtopologyId === undefined) return undefined;
        const id = taskId(subtopologyId, partition);
        return [tasks.get(id), tasksPendingRevocation.get(id)].find((task) => task?.role === 'activeTasks')?.epoch;
      },
    };
  }

  retentionStart(): (offset: StoredOffset) => number {
    return (offset) => offset.commitTimestampMs;
  }

  tombstones(): CoordinatorRecord[] {
    const { groupId, members } = this;
    return [...[...members.keys()].flatMap((id) => memberTombstones(groupId, id)), ...groupTombstones(groupId)];
  }

  protected removeMember(ctx: ShardContext, member: StreamsGroupMember): CoordinatorWrite {
    const { groupId, metadata } = this;
    const epoch = metadata.epoch + 1;
    return this.removalRecords(ctx, [member], epoch, [newGroupMetadataRecord(groupId, { ...metadata, epoch })]);
  }

  protected revocationTimeoutMs({ state, rebalanceTimeoutMs }: StreamsGroupMember) {
    return state === MemberState.UnrevokedTasks ? rebalanceTimeoutMs : undefined;
  }

  override cancelTimers(): void {
    this.initialDelayTimer.cancel();
    super.cancelTimers();
  }

  /** Applies a record. After compaction, the records of a group can have any order. */
  replay(record: StreamsRecord): void {
    switch (record.type) {
      case StreamsRecordType.GroupMetadata:
        this.metadata = record.value ?? this.metadata;
        break;
      case StreamsRecordType.Topology:
        this.topology = record.value ?? undefined;
        this.#subtopologyIdsByTopic.clear();
        for (const subtopology of record.value?.subtopologies ?? []) {
          for (const topic of inputTopics(subtopology))
            this.#subtopologyIdsByTopic.set(topic, subtopology.subtopologyId);
        }
        break;
      case StreamsRecordType.TargetAssignmentMetadata:
        this.replayAssignmentEpoch(record.value);
        break;
      case StreamsRecordType.TargetAssignment:
        if (record.value === null) this.targets.delete(record.memberId);
        else this.targets.set(record.memberId, readTasks(record.value));
        break;
      case StreamsRecordType.MemberMetadata:
        if (record.value === null) this.#remove(record.memberId);
        else this.#update(record.memberId, record.value);
        break;
      case StreamsRecordType.CurrentAssignment:
        if (record.value === null && !this.members.has(record.memberId)) break;
        this.#update(record.memberId, record.value ?? NO_ASSIGNMENT);
    }
  }

  #update(memberId: string, fields: Partial<StreamsGroupMember>): void {
    const member = { ...(this.members.get(memberId) ?? newStreamsGroupMember(memberId)), ...fields };
    this.#removeFromIndexes(memberId);
    this.members.set(memberId, member);
    const { instanceId, processId } = member;
    if (instanceId !== null) this.#staticMembers.set(instanceId, member);
    for (const { id, role } of [...member.tasks.values(), ...member.tasksPendingRevocation.values()]) {
      getOrInsert(this.#taskOwners, id, () => []).push({ memberId, processId, role });
    }
  }

  #remove(memberId: string): void {
    this.#removeFromIndexes(memberId);
    this.deleteMember(memberId);
    this.reportedOffsets.delete(memberId);
    if (this.isEmpty) this.shutdownMemberId = undefined;
  }

  #removeFromIndexes(memberId: string): void {
    const member = this.members.get(memberId);
    if (member === undefined) return;
    const { instanceId } = member;
    if (instanceId !== null && this.staticMember(instanceId) === member) this.#staticMembers.delete(instanceId);
    for (const id of [...member.tasks.keys(), ...member.tasksPendingRevocation.keys()]) {
      const others = this.ownersOf(id).filter((owner) => owner.memberId !== memberId);
      if (others.length > 0) this.#taskOwners.set(id, others);
      else this.#taskOwners.delete(id);
    }
  }
}

/** Throws GROUP_ID_NOT_FOUND, also for a group of another type. */
export function requireStreamsGroup(ctx: ShardContext, groupId: string): StreamsGroup {
  const group = ctx.groups.get(groupId);
  if (group instanceof StreamsGroup) return group;
  throw new KafkaError('GROUP_ID_NOT_FOUND', groupNotFoundMessage(groupId, group, 'streams'));
}
