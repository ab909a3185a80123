import { BatchBuilder } from '../../../common/records/batch-builder.ts';
import { codecName } from '../../../common/records/compression.ts';
import * as batch from '../../../common/records/record-batch.ts';
import { RecordCursor } from '../../../common/records/record-cursor.ts';
import type { LastRecord } from '../producers/producer-state.ts';
import type { CleanedTransactions } from './cleaned-transactions.ts';
import type { OffsetMap } from './offset-map.ts';

export interface ExpiryRules {
  readonly nowMs: number;
  /** Tombstones and markers from this offset on do not expire: another replica may have only the records before them. */
  readonly replicatedOffset: number;
}

/** The rules that decide what compaction keeps. */
export interface FilterRules extends ExpiryRules {
  readonly offsets: OffsetMap;
  readonly transactions: CleanedTransactions;
  readonly lastRecords: ReadonlyMap<number, LastRecord>;
  readonly deleteRetentionMs: number;
  /**
   * The end of the compacted part. Later batches stay unchanged: `lastRecords` may not know them yet, and their markers
   * may still be truncated.
   */
  readonly endOffset: number;
  /**
   * A batch that ends here is kept even when it is empty. At `endOffset`, that lets followers fetch past it. At the end of a
   * dirty segment, it prevents a gap above the cleaner's checkpoint, which looks like a loss once compaction is turned off.
   */
  keptEndOffset: number;
  /**
   * True when the pass has found corrupt or missing records. Tombstones are then retained, because a repair from
   * another replica may restore the records that they delete.
   */
  hasCorruption: boolean;
}

const cursor = new RecordCursor();

/** True when the tombstones or the marker of a batch may be removed. */
export function isExpired(bytes: Buffer, at: number, { nowMs, replicatedOffset }: ExpiryRules): boolean {
  const isReplicated = batch.lastOffset(bytes, at) < replicatedOffset;
  return isReplicated && (batch.deleteHorizonMs(bytes, at) ?? Infinity) <= nowMs;
}

/**
 * Returns what compaction leaves of a batch: a copy of the same bytes, a smaller batch, an empty batch (61 bytes) with the
 * producer's last sequence, or nothing. Offsets do not change (Kafka's Cleaner and MemoryRecords.filterTo).
 */
export function filterBatch(bytes: Buffer, at: number, rules: FilterRules): Buffer | undefined {
  if (batch.baseOffset(bytes, at) >= rules.endOffset) return copyOf(bytes, at);
  const canDiscard = rules.transactions.onBatch(bytes, at);
  const isControl = batch.isControl(bytes, at);
  const deleteHorizonMs = batch.deleteHorizonMs(bytes, at);
  // A marker is kept for delete.retention.ms after the last record of its transaction is gone, like a tombstone.
  const discards = isControl ? canDiscard && isExpired(bytes, at, rules) : canDiscard;
  const keepsEmpty = isLastOfProducer(bytes, at, rules) || batch.lastOffset(bytes, at) + 1 >= rules.keptEndOffset;
  if (discards) return keepsEmpty ? emptyBatch(bytes, at) : undefined;
  const selection = selectRecords(bytes, at, rules, isControl);
  if (selection.offsetDeltas.size === 0) return keepsEmpty ? emptyBatch(bytes, at) : undefined;
  const needsHorizon = deleteHorizonMs === undefined && (selection.hasTombstones || (canDiscard && isControl));
  if (selection.keepsAll && !needsHorizon) return copyOf(bytes, at);
  return rebuild(
    bytes,
    at,
    selection.offsetDeltas,
    needsHorizon ? rules.nowMs + rules.deleteRetentionMs : deleteHorizonMs,
  );
}

function copyOf(bytes: Buffer, at: number): Buffer {
  return Buffer.from(bytes.subarray(at, at + batch.batchSizeBytes(bytes, at)));
}

function isLastOfProducer(bytes: Buffer, at: number, rules: FilterRules): boolean {
  if (!batch.hasProducerId(bytes, at)) return false;
  const last = rules.lastRecords.get(batch.producerId(bytes, at));
  if (last === undefined) return false;
  if (last.lastDataOffset !== undefined) return batch.lastOffset(bytes, at) === last.lastDataOffset;
  return batch.isControl(bytes, at) && batch.producerEpoch(bytes, at) === last.producerEpoch;
}

interface Selection {
  readonly offsetDeltas: ReadonlySet<number>;
  readonly keepsAll: boolean;
  readonly hasTombstones: boolean;
}

function selectRecords(bytes: Buffer, at: number, rules: FilterRules, isControl: boolean): Selection {
  const keepsTombstones = !isExpired(bytes, at, rules) || rules.hasCorruption;
  const offsetDeltas = new Set<number>();
  let keepsAll = true;
  let hasTombstones = false;
  cursor.open(bytes, at);
  while (cursor.next()) {
    if (isControl || isNewest(rules.offsets, keepsTombstones)) {
      offsetDeltas.add(cursor.offsetDelta);
      if (cursor.valueLength < 0) hasTombstones = true;
    } else keepsAll = false;
  }
  cursor.release();
  return { offsetDeltas, keepsAll, hasTombstones };
}

// True when the cursor's record is the newest of its key, and not an expired tombstone whose older records this pass removes.
function isNewest(offsets: OffsetMap, keepsTombstones: boolean): boolean {
  if (cursor.offset > offsets.latestOffset) return true;
  if (cursor.keyLength < 0) return false;
  const newest = offsets.get(cursor.buffer, cursor.keyStart, cursor.keyLength);
  return cursor.offset >= newest && (cursor.valueLength >= 0 || keepsTombstones || cursor.offset !== newest);
}

function commonFields(bytes: Buffer, at: number) {
  return {
    baseOffset: batch.baseOffset(bytes, at),
    partitionLeaderEpoch: batch.partitionLeaderEpoch(bytes, at),
    lastOffsetDelta: batch.lastOffsetDelta(bytes, at),
    producerId: batch.producerId(bytes, at),
    producerEpoch: batch.producerEpoch(bytes, at),
    baseSequence: batch.baseSequence(bytes, at),
  };
}

function rebuild(
  bytes: Buffer,
  at: number,
  offsetDeltas: ReadonlySet<number>,
  deleteHorizonMs: number | undefined,
): Buffer {
  const builder = new BatchBuilder(batch.batchSizeBytes(bytes, at));
  if (deleteHorizonMs !== undefined) builder.setBaseTimestamp(deleteHorizonMs);
  cursor.open(bytes, at);
  while (cursor.next()) if (offsetDeltas.has(cursor.offsetDelta)) builder.appendRecord(cursor, cursor.offsetDelta);
  cursor.release();
  return builder.finish({
    ...commonFields(bytes, at),
    codec: codecName(batch.codecId(bytes, at)),
    timestampType: batch.timestampType(bytes, at),
    isTransactional: batch.isTransactional(bytes, at),
    isControl: batch.isControl(bytes, at),
    hasDeleteHorizon: deleteHorizonMs !== undefined,
  });
}

function emptyBatch(bytes: Buffer, at: number): Buffer {
  const empty = Buffer.alloc(batch.BATCH_HEADER_SIZE);
  const keptFlags = batch.LOG_APPEND_TIME_FLAG | batch.TRANSACTIONAL_FLAG | batch.CONTROL_FLAG;
  batch.writeBatchHeader(empty, 0, empty.length, {
    ...commonFields(bytes, at),
    attributes: batch.attributes(bytes, at) & keptFlags,
    baseTimestamp: batch.NO_TIMESTAMP,
    maxTimestamp: batch.maxTimestamp(bytes, at),
    recordCount: 0,
  });
  return empty;
}
