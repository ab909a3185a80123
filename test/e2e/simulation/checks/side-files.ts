/** Compares what a log derives from its side files with its records. Each function describes the first difference that it finds. */
import type { Random } from '../../../../src/common/base/random.ts';
import * as batch from '../../../../src/common/records/record-batch.ts';
import { forEachRecord } from '../../../../src/common/records/record-cursor.ts';
import type { PartitionLog } from '../../../../src/server/log/partition-log.ts';
import { MAX_TIMESTAMP } from '../../../../src/server/log/partition-log-types.ts';
import { keyAt } from '../clients/simulated-record.ts';
import { pick } from '../plan.ts';
import { batchesOf, type CommittedPartition, describeBatch } from './committed-partition.ts';

/** The number of lookups in each index. */
const LOOKUP_COUNT = 3;

function offsetIndexProblem(log: PartitionLog, sample: Buffer): string | undefined {
  const offset = batch.lastOffset(sample, 0);
  const found = log.read(offset, 1, log.logEndOffset, true).baseOffset;
  return found === batch.baseOffset(sample, 0) ? undefined : `finds the batch at ${found} for the offset ${offset}`;
}

function timeIndexProblem(log: PartitionLog, batches: readonly Buffer[], sample: Buffer): string | undefined {
  const timestamp = batch.maxTimestamp(sample, 0);
  if (timestamp < 0) return undefined;
  let expected: number | undefined;
  for (const bytes of batches) {
    if (expected !== undefined || batch.maxTimestamp(bytes, 0) < timestamp) continue;
    forEachRecord(bytes, (cursor) => {
      if (cursor.offset >= log.logStartOffset && cursor.timestamp >= timestamp) expected ??= cursor.offset;
    });
  }
  const found = log.offsetForTimestamp(timestamp)?.offset;
  if (found !== expected)
    return `finds ${found} for the timestamp ${timestamp}, but its first record is at ${expected}`;
  // An empty batch has the timestamp of a removed record.
  if (expected === undefined && batch.recordCount(sample, 0) === 0) return undefined;
  const largest = log.offsetForTimestamp(MAX_TIMESTAMP)?.timestamp ?? batch.NO_TIMESTAMP;
  return largest >= timestamp ? undefined : `has ${timestamp}, but takes ${largest} for its largest timestamp`;
}

function epochProblem(log: PartitionLog, batches: readonly Buffer[], deletedEnd: number): string | undefined {
  if (batches.length > 0 && deletedEnd <= log.logStartOffset && log.epochForOffset(log.logStartOffset) === undefined)
    return `has no leader epoch for its start ${log.logStartOffset}`;
  for (const bytes of batches) {
    const epoch = log.epochForOffset(batch.lastOffset(bytes, 0));
    if (epoch !== batch.partitionLeaderEpoch(bytes, 0))
      return `has the leader epoch ${epoch} for ${describeBatch(bytes)}`;
  }
  return undefined;
}

function producerProblem(
  log: PartitionLog,
  committed: CommittedPartition,
  batches: readonly Buffer[],
): string | undefined {
  const lastBatches = new Map(batches.map((bytes) => [batch.producerId(bytes, 0), bytes]));
  const states = new Map(log.activeProducers().map((state) => [state.producerId, state]));
  for (const [producerId, last] of lastBatches) {
    // A producer without timestamps has expired.
    if (producerId < 0 || batch.maxTimestamp(last, 0) < 0) continue;
    const state = states.get(producerId);
    const isStateAfter = (bytes: Buffer): boolean => {
      const isData = !batch.isControl(bytes, 0);
      const hasSequence = isData && batch.baseSequence(bytes, 0) >= 0;
      return (
        state?.producerEpoch === batch.producerEpoch(bytes, 0) &&
        (!hasSequence || state.lastSequence === batch.baseSequence(bytes, 0) + batch.lastOffsetDelta(bytes, 0)) &&
        state.currentTransactionStartOffset >= 0 === (isData && batch.isTransactional(bytes, 0))
      );
    };
    if (isStateAfter(last)) continue;
    // A batch that compaction has removed is the last one again when a crash takes its successors.
    const removed = committed.isCompacted
      ? committed.batchesBy(producerId, batch.baseOffset(last, 0), log.logEndOffset)
      : [];
    if (!removed.slice(-1).some(isStateAfter))
      return `has the producer state ${JSON.stringify(state)} after ${describeBatch(last)}`;
  }
  return undefined;
}

/** Apache Kafka takes the records before the cleaner's checkpoint for compacted, and would bring a deleted key back. */
export function cleanerCheckpointProblem(log: PartitionLog, committed: CommittedPartition): string | undefined {
  const checkpoint = log.cleanerCheckpoint ?? 0;
  // Both cleaners ignore such a checkpoint.
  if (checkpoint > log.logEndOffset) return undefined;
  const offsets = new Map<string, number>();
  let problem: string | undefined;
  for (const [, bytes] of batchesOf(log, log.logStartOffset, checkpoint)) {
    forEachRecord(bytes, (cursor) => {
      const { offset } = cursor;
      if (offset < log.logStartOffset || offset >= checkpoint || committed.kindAt(offset) !== 'committed') return;
      const earlier = offsets.get(keyAt(cursor));
      if (earlier !== undefined)
        problem ??= `has one key at ${earlier} and ${offset}, but counts as compacted before ${checkpoint}`;
      offsets.set(keyAt(cursor), offset);
    });
  }
  return problem;
}

/** Checks the indexes, the leader epochs and the producer state of a log without damage. */
export function sideFileProblem(log: PartitionLog, committed: CommittedPartition, random: Random): string | undefined {
  const batches = [...batchesOf(log, log.logStartOffset, log.logEndOffset)].map(([, bytes]) => bytes);
  // Deleted records come back without their epochs and producers when a start does not find the last log start offset.
  const deletedEnd = committed.isShortLived ? committed.endOffset : committed.deletableTo;
  const kept = batches.filter((bytes) => batch.lastOffset(bytes, 0) >= deletedEnd);
  let problem =
    epochProblem(log, kept, deletedEnd) ?? producerProblem(log, committed, kept) ?? committed.wrongOutcome(log);
  for (let i = 0; i < LOOKUP_COUNT; i++) {
    const sample = pick(random, batches);
    if (sample !== undefined) problem ??= offsetIndexProblem(log, sample) ?? timeIndexProblem(log, batches, sample);
  }
  return problem;
}
