/** OffsetFetch for one group. */
import { type Uuid, ZERO_UUID } from '../../../common/base/uuid.ts';
import { ErrorCode } from '../../../common/protocol/error-codes.ts';
import type { ShardContext } from '../shard-context.ts';
import type { StoredOffset } from './offset-store.ts';

/** The requested partitions of one topic. */
export interface TopicToFetch {
  readonly name: string;
  /** The topic id; the zero UUID when the client sent the name. */
  readonly topicId: Uuid;
  readonly partitionIndexes: readonly number[];
}

export interface FetchedTopic {
  readonly name: string;
  readonly topicId: Uuid;
  readonly partitions: FetchedPartition[];
}

interface FetchedPartition {
  readonly partitionIndex: number;
  readonly committedOffset: number;
  readonly committedLeaderEpoch: number;
  readonly metadata: string;
  readonly errorCode: number;
}

/**
 * Returns the offsets of the given partitions; -1 for a partition without an offset. By default it returns replicated
 * offsets. With `requireStable` it returns the newest ones, and UNSTABLE_OFFSET_COMMIT when an open transaction may change
 * the offset (KIP-447).
 */
export function fetchOffsets(
  ctx: ShardContext,
  groupId: string,
  topics: readonly TopicToFetch[],
  requireStable: boolean,
): FetchedTopic[] {
  const stored = ctx.groups.has(groupId) ? ctx.offsets.offsetsOf(groupId) : undefined;
  return topics.map(({ name, topicId, partitionIndexes }) => {
    const slots = stored?.get(name);
    const partitions = partitionIndexes.map((partitionIndex) => {
      if (requireStable && ctx.offsets.hasPending(groupId, name, partitionIndex)) return unstableResult(partitionIndex);
      const slot = slots?.get(partitionIndex);
      const offset = (requireStable ? slot?.latest : slot?.committed) ?? null;
      return offset === null || isOfAnotherTopic(offset, topicId)
        ? noOffsetResult(partitionIndex)
        : offsetResult(partitionIndex, offset);
    });
    return { name, topicId, partitions };
  });
}

/** Does the same as {@link fetchOffsets} for all partitions with an offset. The topic ids are the zero UUID. */
export function fetchAllOffsets(ctx: ShardContext, groupId: string, requireStable: boolean): FetchedTopic[] {
  if (!ctx.groups.has(groupId)) return [];
  const topics: FetchedTopic[] = [];
  for (const [name, slots] of ctx.offsets.offsetsOf(groupId) ?? []) {
    const partitions: FetchedPartition[] = [];
    for (const [partitionIndex, slot] of slots) {
      const offset = requireStable ? slot.latest : slot.committed;
      if (offset === null) continue;
      const isUnstable = requireStable && ctx.offsets.hasPending(groupId, name, partitionIndex);
      partitions.push(isUnstable ? unstableResult(partitionIndex) : offsetResult(partitionIndex, offset));
    }
    if (partitions.length > 0) topics.push({ name, topicId: ZERO_UUID, partitions });
  }
  return topics;
}

// A topic that was deleted and created again must not get the offsets of the old topic.
function isOfAnotherTopic(offset: StoredOffset, topicId: Uuid): boolean {
  return offset.topicId !== ZERO_UUID && topicId !== ZERO_UUID && offset.topicId !== topicId;
}

function offsetResult(partitionIndex: number, { offset, leaderEpoch, metadata }: StoredOffset): FetchedPartition {
  return { partitionIndex, committedOffset: offset, committedLeaderEpoch: leaderEpoch, metadata, errorCode: 0 };
}

function noOffsetResult(partitionIndex: number, errorCode: number = ErrorCode.NONE): FetchedPartition {
  return { partitionIndex, committedOffset: -1, committedLeaderEpoch: -1, metadata: '', errorCode };
}

function unstableResult(partitionIndex: number): FetchedPartition {
  return noOffsetResult(partitionIndex, ErrorCode.UNSTABLE_OFFSET_COMMIT);
}
