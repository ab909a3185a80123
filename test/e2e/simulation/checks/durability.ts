import { dirname } from 'node:path';
import { silentLogger } from '../../../../src/common/base/logger.ts';
import {
  RECOVERY_POINT_CHECKPOINT,
  readOffsetCheckpoint,
} from '../../../../src/server/log/directories/checkpoint-files.ts';
import type { PartitionLog } from '../../../../src/server/log/partition-log.ts';
import { LOG_SUFFIX, offsetFileName } from '../../../../src/server/log/segments/log-files.ts';
import { CLEAN_SHUTDOWN } from '../file-damage.ts';
import type { SimulatedFileSystem } from '../simulated-file-system.ts';
import type { CommittedPartition, HeldRecords } from './committed-partition.ts';

/** The committed records that a replica has on its disk. End offsets are exclusive. */
export interface KeptLog {
  readonly topic: string;
  readonly topicId: string;
  readonly partition: number;
  readonly committed: CommittedPartition;
  /** The log start offset: earlier records were deleted. */
  readonly start: number;
  /** The end of the committed records in the log. */
  readonly end: number;
  /** The end of the records that were certainly synced. */
  readonly syncedEnd: number;
}

export function afterPowerFailure(kept: KeptLog): KeptLog {
  return { ...kept, end: Math.min(kept.end, kept.syncedEnd) };
}

/** Describes what is missing or wrong in a log that was just opened. Adds the records that it finds to `held`. */
export function keptLogProblem(kept: KeptLog, log: PartitionLog | undefined, held: HeldRecords): string | undefined {
  const { topicId, committed, start, end } = kept;
  if (committed.isDoomed || end <= start) return undefined;
  const had = `, but had the committed records from ${start} to ${end - 1}`;
  if (log?.topicId !== topicId) return `is not there${had}`;
  if (log.logStartOffset > start) return `starts at ${log.logStartOffset}${had}`;
  if (log.logEndOffset < end && !committed.mayEndBefore(log, end)) return `ends at ${log.logEndOffset}${had}`;
  const problem = committed.difference(log, start, Math.min(end, log.logEndOffset), held);
  return problem && problem + had;
}

/** Describes a claim of an open log that the worst power failure would make false. */
export function durabilityProblem(log: PartitionLog, disk: SimulatedFileSystem): string | undefined {
  if (disk.durableFiles(dirname(log.directory)).has(CLEAN_SHUTDOWN)) return `is open beside a ${CLEAN_SHUTDOWN}`;
  // A deletion of records raises the recovery point without a sync.
  if (log.recoveryPoint <= log.logStartOffset) return undefined;
  // The name may have the suffix of an unfinished compaction.
  const names = [...disk.durableFiles(log.directory).keys()];
  const unsynced = log.segmentBaseOffsets.find(
    (offset) =>
      offset < log.recoveryPoint && !names.some((name) => name.startsWith(offsetFileName(offset, LOG_SUFFIX))),
  );
  return unsynced === undefined
    ? undefined
    : `has the recovery point ${log.recoveryPoint}, but the name of its segment ${unsynced} is not synced`;
}

/** A recovery would trust the next records at offsets below the stored recovery point, although they are not synced. */
export function recoveryPointProblem(log: PartitionLog, disk: SimulatedFileSystem): string | undefined {
  const path = `${dirname(log.directory)}/${RECOVERY_POINT_CHECKPOINT}`;
  const stored = readOffsetCheckpoint(disk, path, silentLogger).get(log.topicPartition) ?? 0;
  return stored > log.logEndOffset
    ? `ends at ${log.logEndOffset}, but its stored recovery point is ${stored}`
    : undefined;
}
