import { tunable } from '../../../common/base/simulation-hooks.ts';
import type { LogConfig } from '../../../common/configs/topic-configs.ts';
import * as batch from '../../../common/records/record-batch.ts';
import { RecordCursor } from '../../../common/records/record-cursor.ts';
import type { LogCore } from '../log-core.ts';
import type { LogEnvironment } from '../partition-log-types.ts';
import type { LastRecord } from '../producers/producer-state.ts';
import type { InDoubtRange } from '../recovery/log-corruption.ts';
import type { LogRepairer } from '../recovery/log-repairer.ts';
import { markTailMissing } from '../recovery/segment-tail.ts';
import type { LogSegment } from '../segments/log-segment.ts';
import type { AbortedTransactionEntry } from '../segments/transaction-index.ts';
import { type ExpiryRules, type FilterRules, filterBatch, isExpired } from './batch-filter.ts';
import { CleanedSegmentWriter, createCleanedSegment, discardUnusedSegment } from './cleaned-segment.ts';
import { CleanedTransactions } from './cleaned-transactions.ts';
import { OffsetMap } from './offset-map.ts';

/** The parts of a log that the cleaner needs. */
export interface CleanableLog {
  readonly topicPartition: string;
  readonly environment: LogEnvironment;
  readonly directory: string;
  readonly config: LogConfig;
  /** Sorted by base offset; the last one is the active segment. */
  readonly segments: readonly LogSegment[];
  readonly logStartOffset: number;
  /** 0 before the first pass. */
  readonly cleanerCheckpoint: number;
  /** The end of the part that can be compacted. The rest may still change: the active segment and open transactions. */
  readonly firstUncleanableOffset: number;
  readonly lastRecords: ReadonlyMap<number, LastRecord>;
  /** The offset ranges whose transaction outcome is unknown because of corrupt or missing records. */
  readonly inDoubtRanges: readonly InDoubtRange[];
  /** True while the segments still belong to the log, and no new corruption has hidden the outcome of a transaction. */
  isValid(): boolean;
  /** Checks the outcomes of some transactions from `offset` on. Returns the offset at which to continue. */
  verifyTransactionOutcomes(offset: number): number;
  /** Must be called before a pass. Completes a replacement that a disk error has interrupted. */
  beginPass(): void;
  replace(oldSegments: readonly LogSegment[], cleaned: LogSegment): void;
}

export function cleanableLog(core: LogCore, repairer: LogRepairer): CleanableLog {
  const { generation } = core;
  const { inDoubtRanges } = repairer;
  return {
    topicPartition: core.topicPartition,
    environment: core.environment,
    directory: core.directory,
    config: core.config,
    segments: [...core.segments.all],
    logStartOffset: core.logStartOffset,
    cleanerCheckpoint: core.cleanerCheckpoint ?? 0,
    firstUncleanableOffset: Math.min(safeLastStableOffset(core), core.segments.active.baseOffset),
    lastRecords: core.producers.lastRecords(core.highWatermark),
    inDoubtRanges,
    isValid: () =>
      !core.isClosed && generation === core.generation && repairer.inDoubtRanges.length <= inDoubtRanges.length,
    verifyTransactionOutcomes: (offset) =>
      repairer.outcomeChecker.check(Math.max(offset, core.logStartOffset), bytesPerStep()),
    beginPass: () => {
      core.markCompacted();
      // Startup deletes `.swap` files that it finds beside `.cleaned` ones.
      core.withStorageErrors('replacing compacted segments', () => core.segments.finishRenames());
    },
    replace: (oldSegments, cleaned) => {
      core.assert(!oldSegments.includes(core.segments.active), 'compaction replaces only sealed segments');
      core.markCompacted();
      core.withStorageErrors('replacing compacted segments', () => {
        // The first snapshot does not fit the remaining records. It may have an open transaction whose marker is gone now.
        core.deleteProducerSnapshots(oldSegments.slice(0, 1));
        core.segments.replace(oldSegments, cleaned, core.config.fileDeleteDelayMs);
        core.deleteProducerSnapshots(oldSegments.slice(1));
      });
      core.flusher.markDirectoryDirty();
      core.reader.reset();
      core.notifyChanged();
    },
  };
}

/** All transactions with records before this offset have ended, and their markers cannot be truncated. */
function safeLastStableOffset(core: LogCore): number {
  const isUnknown = core.producers.mayMissUnreplicated(core.highWatermark) && core.hasTransactions;
  return isUnknown ? core.logStartOffset : core.lastStableOffset;
}

/** The part of a log to compact, and how much of it is dirty. */
export interface DirtyRange {
  readonly firstDirtyOffset: number;
  /** Exclusive. */
  readonly endOffset: number;
  /** The dirty bytes divided by all bytes before `endOffset`. */
  readonly dirtyRatio: number;
  /** True when the oldest dirty record has waited for max.compaction.lag.ms. */
  readonly isOverdue: boolean;
}

/** A compaction reads about this many bytes between two pauses. */
export const bytesPerStep = (): number => tunable('cleanerBytesPerStep', 256 * 1024);
const MAX_RELATIVE_OFFSET = 0x7fffffff;
const cursor = new RecordCursor();

/** True when a segment has offsets from `offset` on. */
function reaches({ nextSegment }: LogSegment, offset: number): boolean {
  return (nextSegment?.baseOffset ?? Infinity) > offset;
}

/** Finds the part of a log to compact. Everything before `checkpoint` counts as compacted. */
export function dirtyRange(log: CleanableLog, checkpoint: number | undefined, nowMs: number): DirtyRange {
  const { segments, config, logStartOffset } = log;
  const firstUncleanableOffset = log.firstUncleanableOffset;
  const isUsable = checkpoint !== undefined && checkpoint >= logStartOffset && checkpoint <= firstUncleanableOffset;
  const firstDirtyOffset = isUsable ? checkpoint : logStartOffset;
  const tooYoung =
    config.minCompactionLagMs > 0
      ? segments.find((s) => reaches(s, firstDirtyOffset) && s.largestTimestamp > nowMs - config.minCompactionLagMs)
      : undefined;
  const endOffset = Math.max(
    firstDirtyOffset,
    Math.min(firstUncleanableOffset, tooYoung?.baseOffset ?? firstUncleanableOffset),
  );
  let cleanBytes = 0;
  let dirtyBytes = 0;
  let isOverdue = false;
  for (const segment of segments) {
    if (segment.baseOffset >= endOffset) break;
    if (!reaches(segment, firstDirtyOffset) || endOffset === firstDirtyOffset) cleanBytes += segment.sizeBytes;
    else {
      dirtyBytes += segment.sizeBytes;
      isOverdue ||= nowMs - segment.largestTimestamp > config.maxCompactionLagMs;
    }
  }
  const total = cleanBytes + dirtyBytes;
  return { firstDirtyOffset, endOffset, dirtyRatio: total === 0 ? 0 : dirtyBytes / total, isOverdue };
}

/** The next time at which {@link dirtyRange} gives another result for an unchanged log; Infinity for never. */
export function nextLagDeadlineMs({ segments, config }: CleanableLog, firstDirtyOffset: number, nowMs: number): number {
  let nextMs = Number.POSITIVE_INFINITY;
  for (const segment of segments.slice(0, -1)) {
    if (!reaches(segment, firstDirtyOffset)) continue;
    const oldEnoughMs = config.minCompactionLagMs > 0 ? segment.largestTimestamp + config.minCompactionLagMs : nowMs;
    const overdueMs = segment.largestTimestamp + config.maxCompactionLagMs + 1;
    for (const timeMs of [oldEnoughMs, overdueMs]) if (timeMs > nowMs) nextMs = Math.min(nextMs, timeMs);
  }
  return nextMs;
}

/** The reason for a pause: other work may run ('event-loop'), or the compaction waits for the disk. */
export type CompactionPause = 'event-loop' | 'disk';

/**
 * Compacts a log in steps. It yields often, so that the caller can return to the event loop. Returns the first offset that
 * is still dirty; undefined when the log changed meanwhile and the compaction stopped.
 *
 * @param maxMapBytes the memory limit for the keys of one pass
 * @param waitsForDisk a compacted segment must be on the disk before the old ones are removed: true yields until it is,
 *   false blocks the event loop
 * @param elapsedMs tombstones and markers expire as if this time had passed
 * @param replicatedOffset only those before this offset expire
 */
export function* compact(
  log: CleanableLog,
  range: DirtyRange,
  maxMapBytes: number,
  waitsForDisk = false,
  elapsedMs = 0,
  replicatedOffset = Number.POSITIVE_INFINITY,
): Generator<CompactionPause, number | undefined, undefined> {
  log.beginPass();
  for (
    let offset = log.verifyTransactionOutcomes(0);
    offset < range.endOffset;
    offset = log.verifyTransactionOutcomes(offset)
  ) {
    yield 'event-loop';
    if (!log.isValid()) return undefined;
  }
  const offsets = new OffsetMap(maxMapBytes);
  const nowMs = log.environment.clock.nowMs() + elapsedMs;
  yield* buildOffsetMap(log, range, { offsets, nowMs, replicatedOffset });
  if (!log.isValid()) return undefined;
  const endOffset = offsets.latestOffset + 1;
  // An earlier pass left no records here. The range counts as clean; otherwise it would be compacted again and again.
  if (endOffset <= range.firstDirtyOffset) return range.endOffset;
  const segments = log.segments.filter((segment) => segment.baseOffset < endOffset && segment !== log.segments.at(-1));
  const rules: FilterRules = {
    offsets,
    // A transaction can begin in one group and end in another.
    transactions: transactionsOf(log),
    lastRecords: log.lastRecords,
    nowMs,
    // New delete horizons are persisted, so they are based on the real time.
    deleteRetentionMs: log.config.deleteRetentionMs - elapsedMs,
    endOffset,
    keptEndOffset: endOffset,
    replicatedOffset,
    hasCorruption: log.inDoubtRanges.length > 0,
  };
  for (const group of groupSegments(segments, log)) {
    const groupEnd = group.at(-1)?.nextSegment?.baseOffset ?? endOffset;
    rules.keptEndOffset = groupEnd > log.cleanerCheckpoint ? Math.min(groupEnd, endOffset) : endOffset;
    const isDone = yield* cleanGroup(log, group, rules, waitsForDisk);
    if (!isDone) return undefined;
  }
  return endOffset;
}

/**
 * Maps the keys of the dirty range, and those of the expired tombstones before it. Only a tombstone in the map is removed, and the same
 * pass removes the older records of its key. So a wrong checkpoint cannot bring a key back.
 */
function* buildOffsetMap(
  log: CleanableLog,
  range: DirtyRange,
  rules: ExpiryRules & Pick<FilterRules, 'offsets'>,
): Generator<CompactionPause, void, undefined> {
  const { offsets } = rules;
  const transactions = transactionsOf(log);
  let bytes = 0;
  for (const segment of log.segments) {
    if (segment.baseOffset >= range.endOffset) return;
    for (
      const scanner = segment.scan(0, reaches(segment, range.firstDirtyOffset) ? 'full' : 'headers');
      scanner.next();
    ) {
      const lastOffset = batch.lastOffset(scanner.buffer, scanner.at);
      if (lastOffset >= range.endOffset || (offsets.isFull && offsets.latestOffset >= 0)) return;
      const isDirty = lastOffset >= range.firstDirtyOffset;
      // The other half of the map is for the dirty range, so that each pass makes progress.
      if (isDirty || (!offsets.isHalfFull && isExpired(scanner.buffer, scanner.at, rules))) {
        scanner.loadFullBatch();
        if (transactions.isCommittedData(scanner.buffer, scanner.at))
          putKeys(scanner.buffer, scanner.at, offsets, isDirty);
      }
      if (isDirty) offsets.latestOffset = lastOffset;
      bytes += scanner.sizeBytes;
      if (bytes < bytesPerStep()) continue;
      bytes = 0;
      yield 'event-loop';
      if (!log.isValid()) return;
    }
  }
}

// A batch keeps its delete horizon when its tombstones are gone. Its values would fill the map in every pass.
function putKeys(buffer: Buffer, at: number, offsets: OffsetMap, includesValues: boolean): void {
  cursor.open(buffer, at);
  while (cursor.next()) {
    if (cursor.keyLength >= 0 && (includesValues || cursor.valueLength < 0))
      offsets.put(cursor.buffer, cursor.keyStart, cursor.keyLength, cursor.offset);
  }
  cursor.release();
}

export function transactionsOf({ segments, inDoubtRanges }: CleanableLog): CleanedTransactions {
  return new CleanedTransactions(abortedIn(segments), inDoubtRanges);
}

function abortedIn(segments: readonly LogSegment[]): AbortedTransactionEntry[] {
  return segments.flatMap((segment) => segment.transactionIndex.entries);
}

/** Groups neighbouring segments that fit into one segment. */
function groupSegments(segments: readonly LogSegment[], log: CleanableLog): LogSegment[][] {
  const { segmentBytes, segmentIndexBytes } = log.config;
  const groups: LogSegment[][] = [];
  let bytes = 0;
  let indexBytes = 0;
  for (const segment of segments) {
    const group = groups.at(-1);
    const first = group?.[0];
    const nextIndexBytes = segment.offsetIndex.entries.count * 8 + segment.timeIndex.entries.count * 12;
    const endsAt = nextBaseOffset(segment, log) - 1;
    const fits =
      first !== undefined &&
      firstMissingOffsetAfter(group?.at(-1)) === undefined &&
      bytes + segment.sizeBytes <= segmentBytes &&
      indexBytes + nextIndexBytes <= segmentIndexBytes &&
      endsAt - first.baseOffset <= MAX_RELATIVE_OFFSET;
    if (group !== undefined && fits) {
      group.push(segment);
      bytes += segment.sizeBytes;
      indexBytes += nextIndexBytes;
    } else {
      groups.push([segment]);
      bytes = segment.sizeBytes;
      indexBytes = nextIndexBytes;
    }
  }
  return groups;
}

/** The first offset of the records that are missing after a segment. Such a gap must stay at the end of a segment. */
function firstMissingOffsetAfter(segment: LogSegment | undefined): number | undefined {
  const last = segment?.health.corruptRanges.at(-1);
  return last?.position === last?.endPosition && last?.mayBeCompacted !== true ? last?.firstOffset : undefined;
}

function nextBaseOffset(segment: LogSegment, log: CleanableLog): number {
  return log.segments[log.segments.indexOf(segment) + 1]?.baseOffset ?? segment.readNextOffset();
}

function* cleanGroup(
  log: CleanableLog,
  group: readonly LogSegment[],
  rules: FilterRules,
  waitsForDisk: boolean,
): Generator<CompactionPause, boolean, undefined> {
  const cleaned = createCleanedSegment(log.environment, log.directory, group[0]?.baseOffset ?? 0);
  try {
    const writer = new CleanedSegmentWriter(cleaned, log.config.indexIntervalBytes);
    let bytes = 0;
    for (const segment of group) {
      const scanner = segment.scan(0, 'full');
      for (;;) {
        const hasBatch = scanner.next();
        // Corrupt bytes are kept: they may be repaired later, and nobody can tell which keys they hold.
        for (const corruptRange of scanner.skipped)
          writer.copyCorruptRange(segment, corruptRange, nextBaseOffset(segment, log));
        rules.hasCorruption ||= scanner.skipped.length > 0;
        if (!hasBatch) break;
        const kept = filterBatch(scanner.buffer, scanner.at, rules);
        if (kept !== undefined) writer.add(kept);
        bytes += scanner.sizeBytes;
        if (bytes < bytesPerStep()) continue;
        bytes = 0;
        yield 'event-loop';
        if (!log.isValid()) return false;
      }
    }
    writer.flush();
    const lostOffset = firstMissingOffsetAfter(group.at(-1));
    if (lostOffset !== undefined) markTailMissing(cleaned, lostOffset);
    cleaned.transactionIndex.replace(abortedIn(group).filter((entry) => rules.transactions.isNeeded(entry)));
    cleaned.seal();
    if (waitsForDisk) yield* awaitCallback((done) => cleaned.syncInBackground(true, done));
    else cleaned.sync(true);
    if (!log.isValid()) return false;
    log.replace(group, cleaned);
    return true;
  } finally {
    discardUnusedSegment(log.environment, cleaned);
  }
}

/** Calls `start` and yields until it has called its callback. Throws the error that the callback got. */
export function* awaitCallback(
  start: (done: (error: Error | undefined) => void) => void,
): Generator<CompactionPause, void, undefined> {
  let outcome: { readonly error: Error | undefined } | undefined;
  start((error) => {
    outcome = { error };
  });
  while (outcome === undefined) yield 'disk';
  if (outcome.error !== undefined) throw outcome.error;
}
