/**
 * Recognizes segments that the broker had deleted, and that are back. A backup has them when it is refreshed without
 * deleting files, as with `cp -a`. They must not make the live records look corrupt or incomplete.
 */
import { dirname } from 'node:path';
import { attempt } from '../../../common/base/errors.ts';
import * as batch from '../../../common/records/record-batch.ts';
import { forEachRecord } from '../../../common/records/record-cursor.ts';
import { suffixedLogDirPath } from '../directories/directory-removal.ts';
import type { LeaderEpochCache } from '../leader-epoch-cache.ts';
import type { OpenLogOptions } from '../partition-log-types.ts';
import { hasValidCrc } from '../segments/batch-search.ts';
import type { LogSegment } from '../segments/log-segment.ts';
import type { SegmentScanner } from '../segments/segment-scanner.ts';
import { type LastHeader, readLastHeader } from './segment-tail.ts';

/**
 * The segments that an earlier one reaches into, because the cleaner has merged them into it, or it has grown again after a truncation.
 * @param onOverlap gets a segment that reaches into one with newer records
 */
export function findMergedSegments(
  segments: readonly LogSegment[],
  cleanedOffset: number,
  epochs: LeaderEpochCache,
  onOverlap: (segment: LogSegment) => void,
): LogSegment[] {
  const merged = new Set<LogSegment>();
  for (const segment of segments) {
    const nextOffset = segment.nextSegment?.baseOffset;
    if (nextOffset === undefined || merged.has(segment)) continue;
    const last = readLastHeader(segment, segment.sizeBytes);
    if (typeof last === 'string' || last.lastOffset < nextOffset || !hasValidCrc(segment, last.position, last))
      continue;
    const covered = segments.filter(({ baseOffset }) => baseOffset >= nextOffset && baseOffset <= last.lastOffset);
    // The CRC does not cover the base offset, so an index, a copy, the leader epochs or the batch before it must confirm it.
    const { offsetIndex, timeIndex } = segment;
    const indexedOffset = Math.max(offsetIndex.lastOffset, timeIndex.lastOffset);
    const hasOwnEntry = offsetIndex.entries.count > 0 && offsetIndex.lastPosition === last.position;
    const isContradicted = hasOwnEntry && offsetIndex.lastOffset !== last.lastOffset;
    const isIndexed = !isContradicted && indexedOffset >= nextOffset && indexedOffset <= last.lastOffset;
    const [copy] = covered.slice(-1).map((other) => other.findBatch(last.lastOffset, 'full'));
    const isCopied = copy !== undefined && attempt(() => isSameBatch(segment, last, copy)) === true;
    const hidesNoRecords = covered.every((other) => other.sizeBytes === 0 && other.nextSegment !== undefined);
    const isInEpoch = epochs.epochForOffset(last.lastOffset) === last.leaderEpoch;
    // A truncation that was undone leaves the same gap. But it removes the batch's epoch, or leaves no segment after the batch.
    const mayBeMerged = (isInEpoch || epochs.earliest === undefined) && covered.at(-1)?.nextSegment !== undefined;
    const fitsNoEarlier =
      last.leaderEpoch > (epochs.epochForOffset(nextOffset - 1) ?? Infinity) ||
      (last.expectedOffset ?? 0) >= nextOffset;
    const isConfirmed = isIndexed || isCopied || (mayBeMerged && fitsNoEarlier);
    if (!isConfirmed && !hidesNoRecords && last.expectedOffset !== last.firstOffset) continue;
    // The cleaner writes its checkpoint only after a pass. Until then, a gap shows its work, unless another leader
    // has written that offset: a follower copies gaps, and its truncation may have been undone.
    const isSameWrite = copy !== undefined && batch.partitionLeaderEpoch(copy.buffer, copy.at) === last.leaderEpoch;
    const whole = readLastHeader(segment, segment.sizeBytes, 0);
    const followsGap = isSameWrite && typeof whole !== 'string' && whole.expectedOffset !== whole.firstOffset;
    // A segment below the checkpoint may itself be from a backup, and end with records that were truncated.
    const isInLog = isSameWrite || isInEpoch;
    const isCleaned = (last.lastOffset < cleanedOffset && isInLog) || followsGap;
    for (const other of covered) {
      const own = readLastHeader(other, other.sizeBytes);
      const isOlder =
        typeof own === 'string'
          ? other.sizeBytes === 0
          : (own.leaderEpoch - last.leaderEpoch || own.lastOffset - last.lastOffset) <= 0;
      if (isOlder || (isCleaned && other.nextSegment !== undefined)) merged.add(other);
      else onOverlap(segment);
    }
  }
  return [...merged];
}

/** True when a segment's last batch is `copy`, or what compaction has made of it. */
function isSameBatch(segment: LogSegment, last: LastHeader, { buffer, at, sizeBytes }: SegmentScanner): boolean {
  if (batch.storedCrc(buffer, at) === last.crc) return true;
  const recordsOf = (bytes: Buffer): string[] => {
    const records: string[] = [];
    forEachRecord(bytes, (cursor) =>
      records.push(`${cursor.offset} ${cursor.timestamp} ${cursor.key()?.toString('hex')}`),
    );
    return records;
  };
  const all = new Set(recordsOf(buffer.subarray(at, at + sizeBytes)));
  const bytes = Buffer.alloc(last.sizeBytes);
  segment.file.handle().read(bytes, 0, bytes.length, last.position);
  const left = recordsOf(bytes);
  const keptFields = [batch.baseOffset, batch.producerId, batch.baseSequence, batch.maxTimestamp];
  if (left.length === 0) return keptFields.every((field) => field(bytes, 0) === field(buffer, at));
  const isRewritten = left.length < all.size || batch.deleteHorizonMs(bytes, 0) !== undefined;
  return isRewritten && left.every((record) => all.has(record));
}

/**
 * The segments before the last gap that ends at or below `formerStartOffset`. Retention or DeleteRecords left that gap. One in the
 * compacted part proves nothing: earlier releases rebuilt lost leader epochs only from the recovery point on.
 */
export function findSegmentsBeforeDeletedGap(
  segments: readonly LogSegment[],
  formerStartOffset: number,
  cleanedOffset: number,
): LogSegment[] {
  const last = segments.findLastIndex((segment, i) => {
    const gapEnd = segment.nextSegment?.baseOffset ?? Infinity;
    if (gapEnd <= cleanedOffset || gapEnd > formerStartOffset || !endsInGap(segment)) return false;
    // An interrupted pass may have left this gap, so it must not cost any records.
    return segment.baseOffset >= cleanedOffset || !hasOpenTransactionAtGap(segments.slice(0, i + 1));
  });
  return segments.slice(0, last + 1);
}

/** True when a transaction is open at a gap after one of the segments, so that its marker may be gone. */
export function hasOpenTransactionAtGap(segments: readonly LogSegment[]): boolean {
  const open = new Set<number>();
  return segments.some((segment) => {
    for (const scanner = segment.scan(0, 'headers'); scanner.next();) {
      const { buffer, at } = scanner;
      if (batch.isControl(buffer, at)) open.delete(batch.producerId(buffer, at));
      else if (batch.isTransactional(buffer, at)) open.add(batch.producerId(buffer, at));
    }
    return open.size > 0 && endsInGap(segment);
  });
}

function endsInGap(segment: LogSegment): boolean {
  return segment.readNextOffset() < (segment.nextSegment?.baseOffset ?? 0);
}

/** Moves the files of segments to a new directory that neither this broker nor Apache Kafka reads. Returns its path. */
export function moveToStrayDirectory(log: OpenLogOptions, segments: readonly LogSegment[]): string {
  const { environment, directory } = log;
  const { fileSystem } = environment;
  const stray = suffixedLogDirPath(environment, dirname(directory), log, 'stray');
  fileSystem.makeDirectory(stray);
  for (const segment of segments) {
    segment.close();
    const { offsetIndex, timeIndex, transactionIndex, file } = segment;
    // The records go last: after a crash, an index without its segment would count as a loss.
    for (const { path } of [offsetIndex.entries.file, timeIndex.entries.file, transactionIndex.file, file])
      if (fileSystem.exists(path)) fileSystem.rename(path, stray + path.slice(directory.length));
  }
  return stray;
}
