/**
 * Recognizes records that were recorded as lost, and that are back because their file was restored. The offsets alone do
 * not show that: new records reuse those of a lost tail.
 */
import * as batch from '../../../common/records/record-batch.ts';
import type { LogSegment } from '../segments/log-segment.ts';
import type { SegmentScanner } from '../segments/segment-scanner.ts';
import type { CorruptionEntry } from './corruption-registry.ts';

/** A recorded loss of which some or all records are back. */
export interface Restoration {
  readonly entry: CorruptionEntry;
  /** The offsets that are still lost; undefined when there are none. */
  readonly remaining?: { readonly firstOffset: number; readonly nextOffset: number } | undefined;
}

/** Iterates over the batches from the one that contains `offset`. */
type BatchesFrom = (offset: number) => Iterable<SegmentScanner>;

/** @param hasValidIndexes false for a segment that must be read from its start */
export function findRestorations(
  entries: readonly CorruptionEntry[],
  segments: readonly LogSegment[],
  hasValidIndexes: (segment: LogSegment) => boolean,
): Restoration[] {
  function* batchesFrom(offset: number): Iterable<SegmentScanner> {
    for (const segment of segments) {
      if ((segment.nextSegment?.baseOffset ?? Infinity) <= offset) continue;
      const scanner = hasValidIndexes(segment) ? segment.seek(offset, 'headers') : segment.scan(0, 'headers');
      while (scanner.next()) if (batch.lastOffset(scanner.buffer, scanner.at) >= offset) yield scanner;
    }
  }
  const startOffset = segments[0]?.baseOffset ?? Infinity;
  return entries.flatMap((entry) => {
    if (entry.kind === 'deleted') return restoredHead(entry, startOffset);
    if (entry.firstOffset < startOffset) return [];
    if (entry.kind === 'truncated') return restoredTail(entry, batchesFrom);
    return entry.kind === 'undecided' && hasOriginalMarker(entry, batchesFrom) ? [{ entry }] : [];
  });
}

function restoredHead(entry: CorruptionEntry, startOffset: number): Restoration[] {
  const { firstOffset, nextOffset = firstOffset } = entry;
  if (startOffset >= nextOffset) return [];
  return [{ entry, remaining: startOffset > firstOffset ? { firstOffset, nextOffset: startOffset } : undefined }];
}

function restoredTail(entry: CorruptionEntry, batchesFrom: BatchesFrom): Restoration[] {
  const { nextOffset = entry.firstOffset + 1, reusedFromEpoch, foundMs } = entry;
  let firstOffset = entry.firstOffset;
  for (const { buffer, at } of batchesFrom(firstOffset)) {
    // Producers may choose any timestamp, so the epoch decides where it is known.
    const isOriginal =
      reusedFromEpoch === undefined
        ? batch.maxTimestamp(buffer, at) < foundMs
        : batch.partitionLeaderEpoch(buffer, at) < reusedFromEpoch;
    if (!isOriginal) break;
    firstOffset = batch.lastOffset(buffer, at) + 1;
    if (firstOffset >= nextOffset) return [{ entry }];
  }
  return firstOffset > entry.firstOffset ? [{ entry, remaining: { firstOffset, nextOffset } }] : [];
}

/** True when the transaction ends with a marker from before the loss. A later one only frees the last stable offset. */
function hasOriginalMarker({ nextOffset = 0, foundMs }: CorruptionEntry, batchesFrom: BatchesFrom): boolean {
  let producer: { readonly id: number; readonly epoch: number } | undefined;
  for (const { buffer, at } of batchesFrom(nextOffset - 1)) {
    if (producer === undefined && batch.baseOffset(buffer, at) >= nextOffset) return false;
    producer ??= { id: batch.producerId(buffer, at), epoch: batch.producerEpoch(buffer, at) };
    if (batch.producerId(buffer, at) !== producer.id) continue;
    if (batch.isControl(buffer, at)) return batch.maxTimestamp(buffer, at) < foundMs;
    if (batch.producerEpoch(buffer, at) !== producer.epoch) return false;
  }
  return false;
}
