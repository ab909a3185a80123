/** Detects lost segments, and distinguishes them from the offset gaps that compaction and retention leave. */
import { attempt } from '../../../common/base/errors.ts';
import * as batch from '../../../common/records/record-batch.ts';
import type { LogCore } from '../log-core.ts';
import type { LogSegment } from '../segments/log-segment.ts';
import type { CorruptionReport } from './corruption-registry.ts';
import { markTailMissing, readLastHeader } from './segment-tail.ts';

/** How much of each segment is scanned for signs of compaction. */
const MAX_SEARCHED_BYTES = 1024 * 1024;

/**
 * Marks each gap after a segment as missing, unless compaction or retention can explain it. The log must have its topic's
 * config. Returns the end of the last gap that counts as compacted; 0 without one.
 * @param cleanedOffset the value in cleaner-offset-checkpoint, which stays when cleanup.policy changes
 */
export function detectMissingRanges(core: LogCore, cleanedOffset: number): number {
  const { segments, config } = core;
  let mayBeCompacted = config.cleanupPolicy.includes('compact') ? true : undefined;
  if (mayBeCompacted !== true) {
    segments.confirmGaps();
    clearCompactedRanges(core, cleanedOffset);
  }
  const retainedOffset = Math.max(core.logStartOffset, core.deletedGapEnd);
  let compactedGapEnd = 0;
  for (const segment of segments.all) {
    const { nextSegment } = segment;
    if (nextSegment === undefined || nextSegment.baseOffset <= retainedOffset) continue;
    if (!mayEndBefore(segment, nextSegment.baseOffset, config.segmentBytes)) continue;
    const endOffset = segment.readNextOffset();
    if (endOffset >= nextSegment.baseOffset) continue;
    // A follower copies the gaps of its leader, and has no checkpoint for them.
    mayBeCompacted ??= appearsCompacted(segments.all.slice(segments.floorIndex(cleanedOffset)));
    if (isIndexed(segment, endOffset) || (!mayBeCompacted && nextSegment.baseOffset > cleanedOffset))
      markTailMissing(segment, endOffset);
    else compactedGapEnd = nextSegment.baseOffset;
  }
  return compactedGapEnd;
}

/** True when the time index names an offset in the gap from `endOffset` to the next segment. */
function isIndexed({ timeIndex, nextSegment }: LogSegment, endOffset: number): boolean {
  const indexedOffset = timeIndex.entries.count > 0 ? timeIndex.lastOffset : -1;
  return indexedOffset >= endOffset && indexedOffset < (nextSegment?.baseOffset ?? 0);
}

/** Clears the recorded gaps that the cleaner's offset explains, and that were recorded while it was unknown. */
function clearCompactedRanges(core: LogCore, cleanedOffset: number): void {
  const { segments, corruptionRegistry, environment, topicPartition } = core;
  for (const { kind, firstOffset, nextOffset = Infinity, isAboveCleanerOffset } of corruptionRegistry.entriesOf(core)) {
    if (kind !== 'missing' || isAboveCleanerOffset === false || nextOffset > cleanedOffset) continue;
    const segment = segments.all[segments.floorIndex(firstOffset)];
    const range = segment?.health.corruptRangeAtOffset(firstOffset);
    if (segment === undefined || range?.position !== segment.sizeBytes || isIndexed(segment, firstOffset)) continue;
    segment.health.remove(range);
    core.clearObsoleteCorruption();
    core.notifyChanged();
    environment.logger.info(`${topicPartition} has lost nothing at offset ${firstOffset}: compaction left that gap`);
  }
}

/** Compares the segments of an open log with their files. An open file stays readable and writable after its deletion. */
export function findRemovedFiles({ segments, environment, logEndOffset }: LogCore): CorruptionReport | undefined {
  const { fileSystem } = environment;
  const removed = segments.all.filter(
    ({ path, sizeBytes }) =>
      sizeBytes > 0 && (!fileSystem.exists(path) || attempt(() => fileSystem.fileSizeBytes(path) < sizeBytes)),
  );
  const [first] = removed;
  if (first === undefined) return undefined;
  const files = removed.length === 1 ? `${first.path} was` : `${removed.length} segments from ${first.path} on were`;
  return {
    kind: 'removed',
    firstOffset: first.baseOffset,
    nextOffset: removed.at(-1)?.nextSegment?.baseOffset ?? logEndOffset,
    message: `${files} deleted or shortened while the broker was running`,
  };
}

/** Corrupt batches are left to the first read. */
function mayEndBefore(segment: LogSegment, offset: number, maxBatchBytes: number): boolean {
  const last = readLastHeader(segment, maxBatchBytes);
  return last === 'incomplete' || (last !== 'corrupt' && last.lastOffset + 1 < offset);
}

/** True when offsets are absent where no lost or shortened file explains it, or the cleaner has marked a batch. */
export function appearsCompacted(segments: readonly LogSegment[]): boolean {
  return segments.some((segment) => {
    if (segment.sizeBytes === 0) return segment.nextSegment !== undefined && segment.health.corruptRanges.length === 0;
    let nextOffset = segment.baseOffset;
    for (const scanner = segment.scan(0, 'headers'); scanner.position < MAX_SEARCHED_BYTES && scanner.next();) {
      const { buffer, at, skipped } = scanner;
      if (skipped.length === 0 && batch.baseOffset(buffer, at) > nextOffset) return true;
      if (batch.recordCount(buffer, at) <= batch.lastOffsetDelta(buffer, at)) return true;
      if (batch.deleteHorizonMs(buffer, at) !== undefined) return true;
      nextOffset = batch.lastOffset(buffer, at) + 1;
    }
    return false;
  });
}
