import type { CoordinatorRecord } from '../coordinator-common/types.ts';
import type { OffsetsToCommit } from './offsets/commit.ts';
import type { StoredOffset } from './offsets/offset-store.ts';
import type { ShardContext } from './shard-context.ts';

/** The types of groups whose coordinator computes the assignment. Kafka calls them modern. */
export type ModernGroupType = 'consumer' | 'share' | 'streams';
/** The group types, as ListGroups names them. */
type GroupType = 'classic' | ModernGroupType;

/** The interface that all types of groups share. Offsets, lists and the coordinator use it. */
export interface Group {
  readonly groupId: string;
  readonly type: GroupType;
  /** `consumer`, `connect`, …; null for a group that has only offsets. */
  readonly protocolType: string | null;
  /** The state, with the name that Kafka uses for this group type. */
  readonly state: string;
  /** True when the group has no members. */
  readonly isEmpty: boolean;
  /** True when the group knows which topics its members read. */
  readonly knowsSubscriptions: boolean;
  /** True when a member reads the topic, so that the topic's offsets must not be deleted or expire. */
  isSubscribedTo(topic: string): boolean;
  /** Throws KafkaError when the sender may not commit. A valid commit also keeps the member's session alive. */
  validateCommit(ctx: ShardContext, commit: OffsetsToCommit, apiVersion: number): void;
  /** Throws KafkaError when the member id or its epoch is not valid. */
  validateFetch(memberId: string | null, memberEpoch: number): void;
  /** True when the group is deleted as soon as it has no members and no offsets. */
  readonly canExpire: boolean;
  /** Returns the function that gives the start of an offset's retention time (KIP-211); null while no offset may expire. */
  retentionStart(): ((offset: StoredOffset) => number) | null;
  /** Tombstones for all records of the group, except its offsets. */
  tombstones(): CoordinatorRecord[];
  /** Starts the sessions of the members, after the group was loaded. */
  start(ctx: ShardContext): void;
  /** Cancels the timers and fails pending requests, because the partition moved away. */
  stop(ctx: ShardContext): void;
  cancelTimers(): void;
}
