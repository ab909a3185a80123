/** Checks which members may commit and fetch the offsets of a consumer group or a streams group. */
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { Group } from '../group.ts';
import { isAnonymousTransaction, type OffsetsToCommit, type TopicToCommit } from '../offsets/commit.ts';

/** From this version on, an OffsetCommit contains a member epoch. The versions of TxnOffsetCommit count differently. */
const FIRST_VERSION_WITH_MEMBER_EPOCH = 9;

/** A member that commits or fetches offsets. */
export interface OffsetOwner {
  readonly memberEpoch: number;
  /** True for a member that uses the classic protocol. */
  readonly isClassic: boolean;
  /** The epoch in which the member got the partition; undefined when it does not have it. */
  assignmentEpoch(topic: TopicToCommit, partition: number): number | undefined;
}

interface GroupWithOffsets extends Group {
  /** Throws UNKNOWN_MEMBER_ID. */
  offsetOwner(memberId: string): OffsetOwner;
}

/**
 * Checks a commit. Throws UNKNOWN_MEMBER_ID, UNSUPPORTED_VERSION, STALE_MEMBER_EPOCH or, for a member of the classic
 * protocol, ILLEGAL_GENERATION. A member may commit with an older epoch for partitions that it has owned since that epoch
 * (KIP-1251).
 */
export function validateMemberCommit(group: GroupWithOffsets, commit: OffsetsToCommit, apiVersion: number): void {
  const { memberId, generationIdOrMemberEpoch: received } = commit;
  if ((received < 0 && group.isEmpty) || isAnonymousTransaction(commit)) return;
  const member = group.offsetOwner(memberId);
  if (apiVersion < FIRST_VERSION_WITH_MEMBER_EPOCH && !member.isClassic && commit.isTransactional !== true) {
    const message = `OffsetCommit version 9 or above must be used by members using the ${group.type} group protocol`;
    throw new KafkaError('UNSUPPORTED_VERSION', message);
  }
  if (received === member.memberEpoch) return;
  if (received > member.memberEpoch) {
    const message = `Received member epoch ${received} is newer than current member epoch ${member.memberEpoch}.`;
    throw new KafkaError(staleError(member), message);
  }
  for (const topic of commit.topics) {
    for (const { partitionIndex } of topic.partitions) {
      const epoch = member.assignmentEpoch(topic, partitionIndex);
      if (epoch !== undefined && received >= epoch) continue;
      const subject = `Partition ${topic.name}-${partitionIndex}`;
      throw new KafkaError(staleError(member), `${subject} is not assigned to the member since epoch ${received}.`);
    }
  }
}

// Members of the classic protocol know the member epoch as the generation id.
function staleError(member: OffsetOwner) {
  return member.isClassic ? 'ILLEGAL_GENERATION' : 'STALE_MEMBER_EPOCH';
}

/** Checks a fetch. Throws UNKNOWN_MEMBER_ID or STALE_MEMBER_EPOCH when the member id or its epoch is wrong. */
export function validateMemberFetch(group: GroupWithOffsets, memberId: string | null, memberEpoch: number): void {
  if (memberId === null && memberEpoch < 0) return;
  const member = group.offsetOwner(memberId ?? '');
  if (member.memberEpoch === memberEpoch) return;
  const expected = `the expected member epoch ${member.memberEpoch}`;
  throw new KafkaError(staleError(member), `The received member epoch ${memberEpoch} does not match ${expected}.`);
}
