/** Detects lost segments, and distinguishes them from the offset gaps that compaction leaves. */
import { attempt } from '../../../common/base/errors.ts';
import * as batch from '../../../common/records/record-batch.ts';
import type { LogCore } from '../log-core.ts';
import { parseBatchHeader } from '../segments/batch-search.ts';
import type { LogSegment } from '../segments/log-segment.ts';
import type { CorruptionReport } from './corruption-registry.ts';
import { markTailMissing } from './segment-tail.ts';

/** How much of each segment is scanned for signs of compaction. */
const MAX_SEARCHED_BYTES = 1024 * 1024;
const header = Buffer.alloc(batch.BATCH_HEADER_SIZE);

/**
 * Marks each gap after a segment as missing, unless compaction can explain it. The log must have its topic's config.
 * @param cleanedOffset the value in cleaner-offset-checkpoint, which stays when cleanup.policy changes
 */
export function detectMissingRanges({ segments, config, logStartOffset }: LogCore, cleanedOffset: number): void {
  let mayBeCompacted = config.cleanupPolicy.includes('compact') ? true : undefined;
  if (mayBeCompacted !== true) segments.confirmGaps();
  for (const segment of segments.all) {
    const { nextSegment, timeIndex } = segment;
    if (nextSegment === undefined || nextSegment.baseOffset <= logStartOffset) continue;
    if (!mayEndBefore(segment, nextSegment.baseOffset, config.segmentBytes)) continue;
    const endOffset = segment.readNextOffset();
    if (endOffset >= nextSegment.baseOffset) continue;
    // A follower copies the gaps of its leader, and has no checkpoint for them.
    mayBeCompacted ??= appearsCompacted(segments.all.slice(segments.floorIndex(cleanedOffset)));
    const indexedOffset = timeIndex.entries.count > 0 ? timeIndex.lastOffset : -1;
    const isIndexed = indexedOffset >= endOffset && indexedOffset < nextSegment.baseOffset;
    if (isIndexed || (!mayBeCompacted && nextSegment.baseOffset > cleanedOffset)) markTailMissing(segment, endOffset);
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

/** Reads only the headers of a segment's last batches. Corrupt ones are left to the first read. */
function mayEndBefore({ file, offsetIndex, sizeBytes }: LogSegment, offset: number, maxBatchBytes: number): boolean {
  for (let position = Math.max(0, offsetIndex.lastPosition); position + header.length <= sizeBytes; ) {
    file.handle().read(header, 0, header.length, position);
    const head = parseBatchHeader(header, 0, Math.max(sizeBytes, maxBatchBytes), 0);
    if (head === undefined) return false;
    position += head.sizeBytes;
    if (position === sizeBytes) return head.lastOffset + 1 < offset;
  }
  return true;
}

/** True when offsets are absent where no lost or shortened file explains it. */
export function appearsCompacted(segments: readonly LogSegment[]): boolean {
  return segments.some((segment) => {
    if (segment.sizeBytes === 0) return segment.nextSegment !== undefined && segment.health.corruptRanges.length === 0;
    let nextOffset = segment.baseOffset;
    for (const scanner = segment.scan(0, 'headers'); scanner.position < MAX_SEARCHED_BYTES && scanner.next(); ) {
      const { buffer, at, skipped } = scanner;
      if (skipped.length === 0 && batch.baseOffset(buffer, at) > nextOffset) return true;
      if (batch.recordCount(buffer, at) <= batch.lastOffsetDelta(buffer, at)) return true;
      nextOffset = batch.lastOffset(buffer, at) + 1;
    }
    return false;
  });
}
