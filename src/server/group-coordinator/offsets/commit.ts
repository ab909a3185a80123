/** OffsetCommit: validates the group and each partition, and generates the records. */

import type { ExactInt64 } from '../../../common/base/java/exact-int64.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { Uuid } from '../../../common/base/uuid.ts';
import { ErrorCode } from '../../../common/protocol/error-codes.ts';
import type { CoordinatorRecord } from '../../coordinator-common/types.ts';
import type { MemberConnection } from '../group-history.ts';
import { newOffsetCommitRecord } from '../group-records.ts';
import type { ShardContext } from '../shard-context.ts';

/** A commit request. All its topics and partitions exist. */
export interface OffsetsToCommit {
  readonly groupId: string;
  /** The member id; empty for a consumer outside group management. */
  readonly memberId: string;
  readonly groupInstanceId: string | null;
  /** The generation id or member epoch; negative for a consumer outside group management. */
  readonly generationIdOrMemberEpoch: number;
  /** The retention time; -1 for the broker's configuration. */
  readonly retentionTimeMs: number;
  readonly topics: readonly TopicToCommit[];
  /** True for TxnOffsetCommit. Its versions are not those of OffsetCommit, and it does not keep a session alive. */
  readonly isTransactional?: boolean;
  /** The connection on which the commit arrived, for the group history. */
  readonly connection?: MemberConnection | undefined;
}

/** True for a transaction that names no member, as before KIP-447. It may commit for a group that has members. */
export function isAnonymousTransaction(commit: OffsetsToCommit): boolean {
  const { isTransactional = false, generationIdOrMemberEpoch, memberId, groupInstanceId } = commit;
  return isTransactional && generationIdOrMemberEpoch < 0 && memberId === '' && groupInstanceId === null;
}

/** The error of OffsetCommit v0 and OffsetFetch v0, as in Kafka 3.9 in KRaft mode. */
export function zooKeeperOffsetsError(): KafkaError {
  const advice = 'let the client store them in Kafka, in kafka-node with ConsumerGroup';
  return new KafkaError('UNSUPPORTED_VERSION', `version 0 keeps offsets in ZooKeeper; ${advice}`);
}

export interface TopicToCommit {
  readonly name: string;
  readonly topicId: Uuid;
  readonly partitions: readonly {
    readonly partitionIndex: number;
    readonly committedOffset: number;
    readonly committedLeaderEpoch: number;
    /** Only in OffsetCommit v1; -1 for the broker's time. */
    readonly commitTimestamp?: ExactInt64 | undefined;
    readonly committedMetadata: string | null;
  }[];
}

/** The results for one topic. */
interface CommittedTopic {
  readonly name: string;
  readonly topicId: Uuid;
  readonly partitions: { readonly partitionIndex: number; readonly errorCode: number }[];
}

export interface CommitResult {
  readonly records: CoordinatorRecord[];
  readonly topics: CommittedTopic[];
}

/** Older versions get ILLEGAL_GENERATION for an unknown group. */
const FIRST_VERSION_WITH_GROUP_ID_NOT_FOUND = 9;
const FIRST_TRANSACTIONAL_VERSION_WITH_GROUP_ID_NOT_FOUND = 6;

/**
 * Generates the records of a commit. Throws KafkaError when the group rejects the whole commit (ILLEGAL_GENERATION,
 * UNKNOWN_MEMBER_ID, FENCED_INSTANCE_ID, REBALANCE_IN_PROGRESS, GROUP_ID_NOT_FOUND). A valid commit also keeps the
 * member's session alive.
 */
export function commitOffsets(ctx: ShardContext, commit: OffsetsToCommit, apiVersion: number): CommitResult {
  const group = ctx.groups.get(commit.groupId);
  if (group !== undefined) group.validateCommit(ctx, commit, apiVersion);
  else if (commit.generationIdOrMemberEpoch >= 0) {
    const firstVersion = commit.isTransactional
      ? FIRST_TRANSACTIONAL_VERSION_WITH_GROUP_ID_NOT_FOUND
      : FIRST_VERSION_WITH_GROUP_ID_NOT_FOUND;
    throw new KafkaError(apiVersion >= firstVersion ? 'GROUP_ID_NOT_FOUND' : 'ILLEGAL_GENERATION');
  }
  const expireTimestampMs = Math.max(0, ctx.clock.nowMs() + commit.retentionTimeMs);
  // If the sum is not a safe integer, the offset never expires.
  const safeTimestampMs = Number.isSafeInteger(expireTimestampMs) ? expireTimestampMs : Number.POSITIVE_INFINITY;
  return buildCommitRecords(ctx, commit, commit.retentionTimeMs === -1 ? null : safeTimestampMs);
}

function buildCommitRecords(
  ctx: ShardContext,
  commit: OffsetsToCommit,
  expireTimestampMs: number | null,
): CommitResult {
  const nowMs = ctx.clock.nowMs();
  const records: CoordinatorRecord[] = [];
  const { groupId } = commit;
  const topics = commit.topics.map(({ name, topicId, partitions }) => ({
    name,
    topicId,
    partitions: partitions.map((partition) => {
      const { partitionIndex, committedOffset: offset, committedLeaderEpoch: leaderEpoch } = partition;
      const metadata = partition.committedMetadata ?? '';
      // Kafka counts characters here, although the configuration's name says bytes.
      if (metadata.length > ctx.config.offsetMetadataMaxBytes) {
        return { partitionIndex, errorCode: ErrorCode.OFFSET_METADATA_TOO_LARGE };
      }
      const givenMs = Number(partition.commitTimestamp ?? -1);
      const commitTimestampMs = givenMs !== -1 && Number.isSafeInteger(givenMs) ? givenMs : nowMs;
      const fields = { offset, leaderEpoch, metadata, commitTimestampMs, expireTimestampMs, topicId };
      const before = ctx.offsets.get(groupId, name, partitionIndex);
      ctx.events.listener.onCommit(commit, name, partitionIndex, before, offset, nowMs);
      records.push(newOffsetCommitRecord(groupId, name, partitionIndex, fields));
      return { partitionIndex, errorCode: ErrorCode.NONE };
    }),
  }));
  return { records, topics };
}
