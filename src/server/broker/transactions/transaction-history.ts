/** Reconstructs past transactions from the logs on this broker. */
import { attempt } from '../../../common/base/errors.ts';
import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import * as batch from '../../../common/records/record-batch.ts';
import { forEachRecord } from '../../../common/records/record-cursor.ts';
import type { PartitionLog } from '../../log/partition-log.ts';
import type { OngoingTransaction } from '../../log/partition-log-types.ts';
import { decodeTransaction, isPrepared, type Transaction } from '../../transaction-coordinator/transaction.ts';

const READ_BYTES = 1024 * 1024;
/** The search for a marker gives up after this many bytes. */
const MAX_SEARCHED_BYTES = 256 * READ_BYTES;

export interface RecordPosition {
  readonly log: PartitionLog;
  readonly offset: number;
}

/** One transaction in `__transaction_state`. */
export interface PastTransaction {
  /** The epoch of its records; undefined when its Ongoing record is gone. */
  readonly producerEpoch: number | undefined;
  /** Its last Ongoing or Prepare record. */
  record: Transaction;
  /** True when all its markers were written. */
  isComplete: boolean;
  /** The time of its Complete record, or of the next record that is left. */
  completeTimeMs?: number;
  /** The partition of `__transaction_state` and the offset of that record. */
  completedAt?: RecordPosition;
}

export interface TransactionHistory {
  readonly transactions: PastTransaction[];
  latest: Transaction;
  /** The first record after the last gap in the log. Compaction or corruption may have removed earlier ones. */
  contiguousFrom: Transaction | undefined;
}

/** Reads the histories of some producers from replicas of `__transaction_state`. */
export function readHistories(
  logs: readonly PartitionLog[],
  producerIds: ReadonlySet<number>,
): Map<number, TransactionHistory> {
  return new Map(logs.flatMap((log) => [...historiesIn(log, producerIds)]));
}

function historiesIn(log: PartitionLog, producerIds: ReadonlySet<number>): Map<number, TransactionHistory> {
  const histories = new Map<number, TransactionHistory>();
  let nextOffset = log.logStartOffset;
  for (const bytes of batchesOf(log, nextOffset, log.logEndOffset)) {
    forEachRecord(bytes, (cursor) => {
      if (cursor.offset > nextOffset) for (const history of histories.values()) history.contiguousFrom = undefined;
      nextOffset = cursor.offset + 1;
      const key = cursor.key();
      const record = key && attempt(() => decodeTransaction({ key, value: cursor.value() }).transaction);
      if (!record || !producerIds.has(record.producerId)) return;
      const start = (): TransactionHistory => ({ transactions: [], latest: record, contiguousFrom: undefined });
      add(getOrInsert(histories, record.producerId, start), record, { log, offset: cursor.offset });
    });
  }
  return histories;
}

function add(history: TransactionHistory, record: Transaction, position: RecordPosition): void {
  history.latest = record;
  history.contiguousFrom ??= record;
  const last = history.transactions.at(-1);
  const isOngoing = record.state === 'Ongoing';
  const isUnfinished = isOngoing || isPrepared(record);
  if (last?.isComplete === false) {
    if (isUnfinished && last.record.state === 'Ongoing' && last.record.startTimeMs === record.startTimeMs) {
      last.record = record;
      return;
    }
    last.isComplete = true;
    last.completeTimeMs = record.updateTimeMs;
    last.completedAt = position;
  }
  if (isUnfinished)
    history.transactions.push({
      producerEpoch: isOngoing ? record.producerEpoch : undefined,
      record,
      isComplete: false,
    });
}

/**
 * The timestamp of a producer's last marker before its open transaction. -Infinity when the log has none of that epoch; undefined
 * when the marker may be gone.
 */
export function previousMarkerMs(
  log: PartitionLog,
  { producerId, producerEpoch, firstOffset }: OngoingTransaction,
): number | undefined {
  let searchedBytes = 0;
  for (let span = 16; searchedBytes < MAX_SEARCHED_BYTES; span *= 4) {
    const fromOffset = Math.max(log.logStartOffset, firstOffset - span);
    let markerMs = fromOffset === 0 ? Number.NEGATIVE_INFINITY : undefined;
    let nextOffset = fromOffset;
    let [hasGap, hasEpoch] = [false, false];
    for (const bytes of batchesOf(log, fromOffset, firstOffset + 1)) {
      if (batch.baseOffset(bytes, 0) > nextOffset) [hasGap, markerMs] = [true, undefined];
      nextOffset = batch.lastOffset(bytes, 0) + 1;
      searchedBytes += bytes.length;
      if (batch.producerId(bytes, 0) !== producerId) continue;
      if (batch.producerEpoch(bytes, 0) < producerEpoch) markerMs = Number.NEGATIVE_INFINITY;
      else if (batch.isControl(bytes, 0)) markerMs = batch.maxTimestamp(bytes, 0);
      // The producer has written to a deleted topic of the same name.
      else if (!hasEpoch && markerMs === Number.NEGATIVE_INFINITY && batch.baseSequence(bytes, 0) > 0) return undefined;
      hasEpoch = batch.producerEpoch(bytes, 0) === producerEpoch;
    }
    if (markerMs !== undefined || hasGap || fromOffset === log.logStartOffset) return markerMs;
  }
  return undefined;
}

function* batchesOf(log: PartitionLog, fromOffset: number, endOffset: number): Generator<Buffer> {
  for (let offset = fromOffset; offset < endOffset;) {
    const { chunks, nextOffset, sizeBytes } = log.readSkippingCorruption(offset, READ_BYTES);
    if (sizeBytes === 0) return;
    for (const chunk of chunks)
      for (
        let at = 0;
        at < chunk.length && batch.baseOffset(chunk, at) < endOffset;
        at += batch.batchSizeBytes(chunk, at)
      )
        yield chunk.subarray(at, at + batch.batchSizeBytes(chunk, at));
    offset = nextOffset;
  }
}
