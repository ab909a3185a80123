import * as batch from '../../../common/records/record-batch.ts';
import type { EpochEntry } from '../leader-epoch-cache.ts';
import type { LogSegment } from '../segments/log-segment.ts';

/** The records of a log, for checks of their leader epochs. */
export interface EpochSource {
  /** Sorted by base offset. */
  readonly segments: readonly LogSegment[];
  readonly logStartOffset: number;
  readonly logEndOffset: number;
}

interface EpochOfBatch {
  readonly epoch: number;
  readonly firstOffset: number;
  readonly lastOffset: number;
}

// Finds the batch that contains `offset`, or the next batch when there is none.
function batchFrom({ segments, logEndOffset }: EpochSource, offset: number): EpochOfBatch | undefined {
  if (offset >= logEndOffset) return undefined;
  const first = segments.findLastIndex((segment) => segment.baseOffset <= offset);
  for (const segment of segments.slice(Math.max(0, first))) {
    const found = segment.findBatch(offset);
    if (found === undefined) continue;
    const { buffer, at } = found;
    const firstOffset = batch.baseOffset(buffer, at);
    return { epoch: batch.partitionLeaderEpoch(buffer, at), firstOffset, lastOffset: batch.lastOffset(buffer, at) };
  }
  return undefined;
}

/** True when the entries match the records where each epoch begins. Compaction may have removed a whole epoch. */
export function areEpochsConsistent(entries: readonly EpochEntry[], source: EpochSource): boolean {
  return entries.every(({ epoch, startOffset }, i) => {
    const first = batchFrom(source, startOffset);
    if (first !== undefined && (first.firstOffset <= startOffset ? first.epoch !== epoch : first.epoch < epoch)) {
      return false;
    }
    if (startOffset <= source.logStartOffset) return true;
    const before = batchFrom(source, startOffset - 1);
    if (before === undefined || before.firstOffset >= startOffset) return true;
    return before.epoch <= (entries[i - 1]?.epoch ?? -1);
  });
}

/**
 * Finds the epochs of the records. An epoch starts after the last record of the previous one. This is a binary search, so
 * most records are not read.
 */
export function epochsInRecords(source: EpochSource): EpochEntry[] {
  const entries: EpochEntry[] = [];
  let startOffset = source.logStartOffset;
  let first = batchFrom(source, startOffset);
  while (first !== undefined) {
    const { epoch } = first;
    if (epoch >= 0) entries.push({ epoch, startOffset });
    let low = first.lastOffset + 1;
    for (let high = source.logEndOffset; low < high;) {
      const middle = Math.floor((low + high) / 2);
      const found = batchFrom(source, middle);
      if (found !== undefined && found.epoch <= epoch) low = found.lastOffset + 1;
      else high = middle;
    }
    startOffset = low;
    first = batchFrom(source, startOffset);
  }
  return entries;
}
