import type { Clock } from '../../common/base/clock.ts';
import type { Logger } from '../../common/base/logger.ts';
import type { Random } from '../../common/base/random.ts';
import type { FileSystem } from '../../common/base/system/files/file-system.ts';
import type { Uuid } from '../../common/base/uuid.ts';
import type { LogConfig } from '../../common/configs/topic-configs.ts';
import type { CorruptionRegistry } from './recovery/corruption-registry.ts';
import type { FilePool } from './segments/file-pool.ts';

/**
 * The sender of an append. `client`: a Produce request, which is checked completely. `coordinator`: this broker's group or
 * transaction coordinator; control batches are allowed and sequences are not checked. `raftLeader`: the leader of the
 * metadata log; its batches already have offsets and an epoch.
 */
export type AppendOrigin = 'client' | 'coordinator' | 'raftLeader';

/** The result of an append. */
export interface AppendResult {
  /** The offset of the first record. For a duplicate it is the offset of the first append. */
  readonly baseOffset: number;
  readonly lastOffset: number;
  /** The broker's time in ms if the topic uses LogAppendTime, else -1. For a duplicate it is its batch's timestamp. */
  readonly logAppendTimeMs: number;
  readonly logStartOffset: number;
  /** True when the producer had already sent this batch. Then nothing was written. */
  readonly isDuplicate: boolean;
  /** The number of bytes that were written. */
  readonly sizeBytes: number;
}

/** Proof that a producer's transaction was verified with the transaction coordinator (KIP-890). */
export interface VerificationGuard {
  readonly producerId: number;
}

export interface AppendOptions {
  /** The records of a single batch that the broker has compressed itself, so that validation need not decompress it. */
  readonly decompressed?: Buffer;
  /** Default `client`. */
  readonly origin?: AppendOrigin;
  /** The guard for a transaction's first batch, from {@link PartitionLog.startTransactionVerification}. */
  readonly verificationGuard?: VerificationGuard | undefined;
  /** The `transaction.version` of a coordinator's markers. With 2 an equal epoch is already too old. Default 0. */
  readonly transactionVersion?: number;
}

/**
 * Batches as stored in the log. The first one contains the requested offset. The last one is partial only on request.
 */
export interface ReadResult {
  /** Views to send unchanged, one after another. They must never be modified. */
  readonly chunks: readonly Buffer[];
  readonly sizeBytes: number;
  /** The base offset of the first batch, maybe below the requested offset. Without a batch it is the requested offset. */
  readonly baseOffset: number;
  /** The offset after the last whole batch. Without a batch it is the requested offset. */
  readonly nextOffset: number;
}

/** A position in a log's files. */
export interface LogPosition {
  readonly segmentBaseOffset: number;
  /** The distance from the segment's start in bytes. */
  readonly position: number;
}

/** An aborted transaction that overlaps a range of offsets, as FetchResponse lists it. */
export interface AbortedTransaction {
  readonly producerId: number;
  readonly firstOffset: number;
}

/** A ListOffsets result. -1 means "none" in each field. */
export interface TimestampAndOffset {
  readonly timestamp: number;
  readonly offset: number;
  readonly leaderEpoch: number;
}

/** The special timestamps of ListOffsets. */
export const LATEST_TIMESTAMP = -1;
export const EARLIEST_TIMESTAMP = -2;
export const MAX_TIMESTAMP = -3;
export const EARLIEST_LOCAL_TIMESTAMP = -4;
export const LATEST_TIERED_TIMESTAMP = -5;
export const EARLIEST_PENDING_UPLOAD_TIMESTAMP = -6;

/** A producer in a DescribeProducers response. */
export interface ActiveProducer {
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly lastSequence: number;
  readonly lastTimestamp: number;
  readonly coordinatorEpoch: number;
  /** -1 when no transaction is open. */
  readonly currentTransactionStartOffset: number;
}

/** A transaction that has no marker in a log. */
export interface OngoingTransaction extends Omit<ActiveProducer, 'lastSequence' | 'currentTransactionStartOffset'> {
  readonly firstOffset: number;
  /** The offset after its last record. */
  readonly nextOffset: number;
}

/** A leader epoch and the offset where it ends. */
export interface EpochAndOffset {
  readonly leaderEpoch: number;
  readonly endOffset: number;
}

/** The objects that all logs share. */
export interface LogEnvironment {
  /** Called with a log's directory when one of its invariants is broken. */
  readonly onBrokenInvariant?: (directory: string, error: Error) => void;
  readonly fileSystem: FileSystem;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Limits the open files of all logs. */
  readonly filePool: FilePool;
  /** Schedules the removal of deleted files. Default: a background timer. */
  readonly scheduleRemoval?: (delayMs: number, remove: () => void) => void;
}

/** The options for opening one log. */
export interface OpenLogOptions {
  /** The path of `<topic>-<partition>`; created when missing. */
  readonly directory: string;
  readonly topic: string;
  readonly partition: number;
  /** The id for a partition.metadata without one; undefined = the id in the file is used. */
  readonly topicId?: Uuid | undefined;
  readonly config: LogConfig;
  /** True creates a missing directory only when the log first writes. The checkpoints must have no offset above 0 for it. */
  readonly defersDirectory?: boolean;
  /** The value in recovery-point-offset-checkpoint; default 0. */
  readonly recoveryPoint?: number;
  /** The value in log-start-offset-checkpoint; default 0 (the first segment decides). */
  readonly logStartOffset?: number;
  /** The value in cleaner-offset-checkpoint; undefined when the log was never compacted. */
  readonly cleanedOffset?: number | undefined;
  /** The value in replication-offset-checkpoint; default 0. */
  readonly highWatermark?: number;
  /** True when the data directory had a .kafka_cleanshutdown file. Then nothing is scanned. */
  readonly hadCleanShutdown: boolean;
  /**
   * Decides whether corrupt bytes after the last complete batch may be truncated; default true. After false the files
   * stay as they are, and the log must not be appended to.
   */
  readonly mayTruncateAt?: (endOffset: number) => boolean;
  /** The current `producer.id.expiration.ms`; default 24 h. */
  readonly producerIdExpirationMs?: (() => number) | undefined;
  /** The current `transaction.partition.verification.enable`; default true. */
  readonly verifyTransactions?: (() => boolean) | undefined;
  /** Called when a truncation has lowered the recovery point. The checkpoint file is wrong until it is written again. */
  readonly onRecoveryPointLowered?: () => void;
  /** Called when records were deleted on request. A kill may bring them back until the checkpoints are written. */
  readonly onRecordsDeleted?: () => void;
  /** Writes the recovery point to the disk before it returns. */
  readonly syncRecoveryPoint?: () => void;
  /** Called before records are written below the cleaner's checkpoint, which has moved back. */
  readonly onCleanerCheckpointLowered?: () => void;
  /** Records detected corruption and data loss. Default: an in-memory registry for this log alone. */
  readonly corruptionRegistry?: CorruptionRegistry;
  readonly environment: LogEnvironment;
}
