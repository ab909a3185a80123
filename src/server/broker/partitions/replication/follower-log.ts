import { KafkaError } from '../../../../common/base/kafka-error.ts';
import { rareBranch } from '../../../../common/base/simulation-hooks.ts';
import * as recordBatch from '../../../../common/records/record-batch.ts';
import type { PartitionLog } from '../../../log/partition-log.ts';

/** The leader's response to a fetch at the end of a follower's log. */
export interface FetchedRecords {
  readonly records: Buffer | null;
  readonly highWatermark: number;
  readonly logStartOffset: number;
}

export interface FollowerAppend {
  readonly sizeBytes: number;
  /** True when the high watermark has changed in either direction. */
  readonly isHighWatermarkMoved: boolean;
}

/**
 * Appends the leader's records unchanged, then adopts its high watermark and log start offset, limited to the end of
 * this log. Throws CORRUPT_MESSAGE, INVALID_RECORD, KAFKA_STORAGE_ERROR, or UNKNOWN_SERVER_ERROR when the records do
 * not continue this log.
 */
export function appendFetched(log: PartitionLog, leaderEpoch: number, fetched: FetchedRecords): FollowerAppend {
  const { records } = fetched;
  const before = log.highWatermark;
  let sizeBytes = 0;
  if (records !== null && records.length > 0) {
    // Delete old records before appending: on a full disk the new ones need their space, and must not share their
    // segment.
    if (fetched.logStartOffset > log.logStartOffset) adoptOffsets(log, fetched);
    alignEmptyLogToBatch(log, records);
    sizeBytes = log.appendAsFollower(records, leaderEpoch).sizeBytes;
  }
  adoptOffsets(log, fetched);
  return { sizeBytes, isHighWatermarkMoved: log.highWatermark !== before };
}

function adoptOffsets(log: PartitionLog, fetched: FetchedRecords): void {
  const highWatermark = log.updateHighWatermark(Math.min(fetched.highWatermark, log.logEndOffset));
  const logStartOffset = Math.min(fetched.logStartOffset, highWatermark);
  if (logStartOffset > log.logStartOffset) log.deleteRecordsBefore(logStartOffset);
}

// The leader's log may start in the middle of a batch (DeleteRecords). A new replica gets the whole batch, and can
// append it only if its empty log starts at the first offset of the batch.
function alignEmptyLogToBatch(log: PartitionLog, records: Buffer): void {
  if (log.logStartOffset !== log.logEndOffset || records.length < recordBatch.BATCH_HEADER_SIZE) return;
  const first = recordBatch.baseOffset(records, 0);
  if (first < log.logEndOffset && recordBatch.lastOffset(records, 0) >= log.logEndOffset) {
    log.truncateFullyAndStartAt(first);
  }
}

/** The end offset on the leader of the epoch of a follower's last record, or of an earlier epoch. */
export interface DivergingEpoch {
  readonly epoch: number;
  readonly endOffset: number;
}

/**
 * The first offset of the records that the leader does not have (KIP-101, KIP-279): the end of the shared epoch. If this log
 * does not know the leader's epoch, it is the end of the previous one, and the next fetch goes on from there.
 */
export function truncationOffset(log: PartitionLog, { epoch, endOffset }: DivergingEpoch): number {
  const { logEndOffset } = log;
  // The leader does not know that epoch. Only the records below the high watermark are certain to be the same.
  if (endOffset < 0) return Math.min(log.highWatermark, logEndOffset);
  if (epoch < 0) return Math.min(endOffset, logEndOffset);
  const local = log.endOffsetForEpoch(epoch);
  if (local === undefined) return Math.min(endOffset, logEndOffset);
  if (local.leaderEpoch !== epoch) return Math.min(local.endOffset, logEndOffset);
  return Math.min(local.endOffset, endOffset, logEndOffset);
}

/**
 * Prepares a log to follow a leader. A log without leader epochs is truncated to its high watermark: only those records
 * are certain.
 */
export function beginFollowing(log: PartitionLog): void {
  if (log.latestEpoch === undefined && log.logEndOffset > log.highWatermark) log.truncateTo(log.highWatermark);
}

/**
 * Resets a log whose end offset does not exist on the leader, because of an unclean election or deleted records.
 * `latest` and `earliest` are the end and start offsets of the leader's log.
 */
export function resetToLeader(
  log: PartitionLog,
  latest: number,
  earliest: number,
  truncate: (offset: number) => void,
): void {
  if (latest < 0 || earliest < 0) throw new KafkaError('UNKNOWN_SERVER_ERROR', 'the leader returned no offset');
  if (latest < log.logEndOffset) truncate(latest);
  else if (earliest > log.logEndOffset) {
    // The leader has deleted all records of this log. A truncation alone would keep their files for a while, and needs free space.
    log.deleteRecordsBefore(log.updateHighWatermark(log.logEndOffset));
    log.truncateFullyAndStartAt(earliest);
    rareBranch('a follower is behind the log start of its leader');
  }
}
