import { KafkaError } from '../../../common/base/kafka-error.ts';
import * as batch from '../../../common/records/record-batch.ts';
import type { LogSegment } from '../segments/log-segment.ts';
import type { AbortedTransactionEntry } from '../segments/transaction-index.ts';
import type { ProducerAppendContext } from './producer-append.ts';
import type { ProducerStateManager } from './producer-state.ts';

/**
 * Applies one batch to the producers without checks, as a follower does. Returns the transaction that the batch aborts, if
 * there is one.
 */
export function replayBatch(
  producers: ProducerStateManager,
  context: ProducerAppendContext,
  bytes: Buffer,
  at: number,
): AbortedTransactionEntry | undefined {
  if (!batch.hasProducerId(bytes, at)) return undefined;
  try {
    const append = producers.prepare(batch.producerId(bytes, at), context);
    const completed = append.append(bytes, at);
    producers.apply(append);
    if (completed === undefined) return undefined;
    const lastStableOffset = producers.lastStableOffsetAfter(completed);
    producers.complete(completed);
    return completed.isAborted ? { ...completed, lastStableOffset } : undefined;
  } catch (error) {
    // The batch itself is valid, but an earlier one may be corrupt.
    if (error instanceof KafkaError) return undefined;
    throw error;
  }
}

/** Restores `producers` as they were at the end offset: the newest snapshot, then the batches after it. */
export function rebuildProducers(
  segments: readonly LogSegment[],
  producers: ProducerStateManager,
  context: ProducerAppendContext,
  range: {
    readonly logStartOffset: number;
    readonly logEndOffset: number;
    readonly nowMs: number;
    /** True when there were no producers before a truncation. Then there are none after it. */
    readonly hadNoProducers?: boolean;
  },
): void {
  const { logStartOffset, logEndOffset, nowMs } = range;
  producers.truncateAndReload(logStartOffset, logEndOffset, nowMs);
  if (range.hadNoProducers !== true) replayUpTo(segments, producers, context, logEndOffset);
  producers.mapEndOffset = logEndOffset;
  producers.takeSnapshot();
}

/** Applies the batches from the offset of `producers` up to `endOffset`. Returns the transactions that they abort. */
export function replayUpTo(
  segments: readonly LogSegment[],
  producers: ProducerStateManager,
  context: ProducerAppendContext,
  endOffset: number,
): AbortedTransactionEntry[] {
  const entries: AbortedTransactionEntry[] = [];
  for (const [i, segment] of segments.entries()) {
    const from = Math.max(producers.mapEndOffset, segment.baseOffset);
    if (from >= Math.min(endOffset, segments[i + 1]?.baseOffset ?? endOffset)) continue;
    const scanner = segment.findBatch(from, 'full');
    if (scanner === undefined) continue;
    do {
      if (batch.baseOffset(scanner.buffer, scanner.at) >= endOffset) break;
      const aborted = replayBatch(producers, context, scanner.buffer, scanner.at);
      if (aborted !== undefined) entries.push(aborted);
    } while (scanner.next());
  }
  producers.mapEndOffset = endOffset;
  return entries;
}

/**
 * Rewrites a segment's transaction index with the aborted transactions from a replay. A replay cannot read corrupt
 * ranges, so the old entries of transactions that overlap one are retained.
 */
export function rebuildTransactionIndex(
  segments: readonly LogSegment[],
  segment: LogSegment,
  oldEntries: readonly AbortedTransactionEntry[],
  replayed: readonly AbortedTransactionEntry[],
): void {
  // Corruption at the end of the log is ignored, because it gets truncated.
  const corruptRanges = segments.flatMap(({ health }, i) =>
    health.corruptRanges.map(({ firstOffset, nextOffset = segments[i + 1]?.baseOffset ?? -1 }) => ({
      firstOffset,
      nextOffset,
    })),
  );
  const byMarker = new Map(replayed.map((entry) => [entry.lastOffset, entry]));
  for (const entry of oldEntries) {
    const found = byMarker.get(entry.lastOffset);
    // Without a replayed entry, the marker itself must be corrupt: otherwise it may have been truncated.
    const from = found?.producerId === entry.producerId ? found.firstOffset : entry.lastOffset;
    const overlapsCorruption = corruptRanges.some(
      ({ firstOffset, nextOffset }) => firstOffset <= entry.lastOffset && from < nextOffset,
    );
    if (overlapsCorruption) byMarker.set(entry.lastOffset, entry);
  }
  segment.transactionIndex.replace([...byMarker.values()].sort((a, b) => a.lastOffset - b.lastOffset));
}
