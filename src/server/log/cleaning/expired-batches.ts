import * as batch from '../../../common/records/record-batch.ts';
import { forEachRecord } from '../../../common/records/record-cursor.ts';
import type { SegmentScanner } from '../segments/segment-scanner.ts';
import { bytesPerStep, type CleanableLog, type CompactionPause, transactionsOf } from './compaction.ts';

export interface ExpiredBatch {
  readonly baseOffset: number;
  readonly nextOffset: number;
}

/**
 * Finds the last batch with a tombstone or marker that has outlived its delete horizon, in the segments that begin before
 * `endOffset`. A follower can have such batches beyond its `checkpoint`, because it fetches the leader's horizons.
 */
export function* findLastExpiredBatch(
  log: CleanableLog,
  checkpoint: number,
  endOffset: number,
): Generator<CompactionPause, ExpiredBatch | undefined, undefined> {
  const nowMs = log.environment.clock.nowMs();
  const transactions = transactionsOf(log);
  let last: ExpiredBatch | undefined;
  let bytes = 0;
  for (const segment of log.segments) {
    if (segment.baseOffset >= endOffset) break;
    for (const scanner = segment.scan(0, 'full'); scanner.next();) {
      const { buffer, at } = scanner;
      const baseOffset = batch.baseOffset(buffer, at);
      const nextOffset = batch.lastOffset(buffer, at) + 1;
      const mayDiscard = transactions.onBatch(buffer, at) || baseOffset >= checkpoint;
      const isExpired = (batch.deleteHorizonMs(buffer, at) ?? Number.POSITIVE_INFINITY) <= nowMs;
      if (isExpired && (batch.isControl(buffer, at) ? mayDiscard : hasTombstone(scanner)))
        last = { baseOffset, nextOffset };
      bytes += scanner.sizeBytes;
      if (bytes < bytesPerStep()) continue;
      bytes = 0;
      yield 'event-loop';
      if (!log.isValid()) return undefined;
    }
  }
  return last;
}

function hasTombstone(scanner: SegmentScanner): boolean {
  let isFound = false;
  forEachRecord(scanner.buffer.subarray(scanner.at, scanner.at + scanner.sizeBytes), ({ valueLength }) => {
    isFound ||= valueLength < 0;
  });
  return isFound;
}
