import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { rareBranch } from '../../../common/base/simulation-hooks.ts';
import * as batch from '../../../common/records/record-batch.ts';
import { CleanedSegmentWriter, createCleanedSegment, discardUnusedSegment } from '../cleaning/cleaned-segment.ts';
import type { LogCore } from '../log-core.ts';
import { rebuildTransactionIndex, replayBatch, replayUpTo } from '../producers/producer-replay.ts';
import type { ProducerStateManager } from '../producers/producer-state.ts';
import { parseBatchHeader } from '../segments/batch-search.ts';
import type { LogSegment } from '../segments/log-segment.ts';
import type { CorruptRange } from '../segments/segment-health.ts';
import type { InDoubtRange, LogCorruption } from './log-corruption.ts';
import { markTailMissing } from './segment-tail.ts';
import { TransactionOutcomeChecker } from './transaction-outcome-checker.ts';

/**
 * Tracks the corrupt or missing ranges of a log, and replaces them with batches from other replicas.
 *
 * A follower outside the ISR truncates at the corruption; other replicas are repaired in place. A repair stops a
 * running compaction, which may have copied the corrupt bytes. The other replica may be less compacted, so later
 * tombstones are kept and the cleaner's checkpoint moves back. If a repair restores transactional batches, the log is replayed from there.
 */
export class LogRepairer {
  readonly outcomeChecker: TransactionOutcomeChecker;
  readonly #core: LogCore;
  /** The first offset of each in-doubt range by the offset of its corruption, for one generation of the log. */
  #inDoubtCache: { readonly generation: number; readonly starts: Map<number, number> } | undefined;

  constructor(core: LogCore) {
    this.#core = core;
    this.outcomeChecker = new TransactionOutcomeChecker(core, (baseOffset) => this.#rebuildAbortedFrom(baseOffset));
  }

  /** The corrupt or missing ranges of the log in ascending order. */
  get corruptions(): readonly LogCorruption[] {
    const { segments, logEndOffset } = this.#core;
    return segments.corruptions.map((corruption) => ({
      ...corruption,
      nextOffset: Math.min(corruption.nextOffset, logEndOffset),
    }));
  }

  /** The ranges in which the outcome of transactions is not certain. */
  get inDoubtRanges(): readonly InDoubtRange[] {
    const ranges = this.#rangesBeforeCorruption();
    for (const { kind, firstOffset, nextOffset = firstOffset } of this.#core.corruptionRegistry.entriesOf(this.#core))
      if (kind === 'undecided') ranges.push({ firstOffset, endOffset: nextOffset });
    return ranges;
  }

  #rangesBeforeCorruption(): InDoubtRange[] {
    const { segments, generation } = this.#core;
    if (segments.all.every(({ health }) => health.corruptRanges.length === 0) || !this.#core.hasTransactions) return [];
    if (this.#inDoubtCache?.generation !== generation) this.#inDoubtCache = { generation, starts: new Map() };
    const { starts } = this.#inDoubtCache;
    const isCompacted = this.#core.config.cleanupPolicy.includes('compact');
    return this.corruptions
      .filter(({ mayBeCompacted }) => !(mayBeCompacted && isCompacted))
      .map((corruption) => {
        const findStart = (): number =>
          this.#producersAt(corruption.firstOffset).firstUnstableOffset ?? corruption.firstOffset;
        return {
          firstOffset: getOrInsert(starts, corruption.firstOffset, () =>
            this.#core.withStorageErrors('reading', findStart),
          ),
          endOffset: corruption.firstOffset,
        };
      });
  }

  /** See {@link PartitionLog.readCommittedEndOffset}. */
  readCommittedEndOffset(fetchOffset: number, maxBytes: number): number {
    const { lastStableOffset, logStartOffset, directory } = this.#core;
    let stableEnd = lastStableOffset;
    if (fetchOffset < stableEnd) stableEnd = Math.min(stableEnd, this.outcomeChecker.check(fetchOffset, maxBytes));
    for (const { firstOffset, endOffset } of this.inDoubtRanges) {
      if (fetchOffset >= endOffset || fetchOffset < logStartOffset) continue;
      if (fetchOffset >= firstOffset)
        throw new KafkaError(
          'CORRUPT_MESSAGE',
          `The end of the transaction at offset ${firstOffset} may be damaged: ${directory}`,
        );
      if (firstOffset < endOffset) stableEnd = Math.min(stableEnd, firstOffset);
    }
    return stableEnd;
  }

  /**
   * The offset at which readable records continue after corruption at `offset`; undefined when `offset` is readable.
   */
  nextReadableOffset(offset: number): number | undefined {
    return this.corruptions.find(({ firstOffset, nextOffset }) => firstOffset <= offset && offset < nextOffset)
      ?.nextOffset;
  }

  /** Replaces a corrupt range with batches of another replica, see {@link PartitionLog.replaceCorruptRange}. */
  replace(reported: LogCorruption, batches: readonly Buffer[], endOffset: number): boolean {
    // A compaction may have moved the corrupt range since it was found, or joined it with the next one.
    const sameOffset = this.corruptions.filter(({ firstOffset }) => firstOffset === reported.firstOffset);
    const corruption =
      sameOffset.find(({ path, position }) => path === reported.path && position === reported.position) ??
      sameOffset[0];
    const segment = this.#core.segments.all.find(({ path }) => path === corruption?.path);
    const range = segment?.health.corruptRanges.find(({ position, firstOffset }) => {
      return position === corruption?.position && firstOffset === corruption.firstOffset;
    });
    if (corruption === undefined || segment === undefined || range === undefined) return false;
    checkBatches(batches, corruption.firstOffset, Math.min(endOffset, corruption.nextOffset));
    const isAtEnd = range.endPosition === segment.sizeBytes;
    this.#core.withStorageErrors('repairing the log', () => {
      // A running compaction must stop: it may have copied the corruption already, and would bring it back.
      this.#core.generation++;
      this.#core.onRewrite?.(segment.baseOffset);
      // The batches may contain the markers of transactions that began before them. Once compaction is turned off, the
      // cleaner's checkpoint must stay, because it explains the gaps.
      if (this.#core.config.cleanupPolicy.includes('compact'))
        this.#core.markDirtyFrom(this.#core.hasTransactions ? this.#core.logStartOffset : corruption.firstOffset);
      // Compaction and repair never change the active segment.
      if (segment === this.#core.segments.active) this.#core.rollAt(this.#core.logEndOffset);
      const remainingCorruptOffset = endOffset < corruption.nextOffset ? endOffset : undefined;
      const sizeBytes = batches.reduce((sum, bytes) => sum + bytes.length, 0);
      if (isAtEnd || (remainingCorruptOffset === undefined && sizeBytes === corruption.sizeBytes)) {
        segment.repair(range, batches);
        rareBranch('a repair writes in place');
        if (isAtEnd && remainingCorruptOffset !== undefined) markTailMissing(segment, remainingCorruptOffset);
      } else this.#rewrite(segment, range, batches, remainingCorruptOffset);
      // A power failure must not bring the corruption back, not even with a segment that a compaction has just replaced.
      this.#core.environment.fileSystem.syncDirectory(this.#core.directory);
      this.#restoreState(segment, batches);
    });
    this.#core.reader.reset();
    this.#core.clearObsoleteCorruption();
    this.#core.isDirty = true;
    this.#core.notifyChanged();
    const last = batches.at(-1);
    const filledEnd = last === undefined ? corruption.firstOffset : batch.lastOffset(last, 0) + 1;
    if (isAtEnd && filledEnd < Math.min(endOffset, corruption.nextOffset)) this.#persistCompactionGap();
    return true;
  }

  // The other replica has compacted the end of the segment. Recovery treats a gap above the recovery point as lost
  // records.
  #persistCompactionGap(): void {
    this.#core.withStorageErrors('repairing the log', () => {
      this.#core.flusher.flush(this.#core.logEndOffset);
      this.#core.syncRecoveryPoint?.();
    });
  }

  // Writes a new file that replaces the old one, like a compaction.
  #rewrite(
    segment: LogSegment,
    corruption: CorruptRange,
    batches: readonly Buffer[],
    remainingCorruptOffset: number | undefined,
  ): void {
    const { environment, directory, config, segments } = this.#core;
    rareBranch('a repair rewrites a segment');
    const repaired = createCleanedSegment(environment, directory, segment.baseOffset);
    try {
      const writer = new CleanedSegmentWriter(repaired, config.indexIntervalBytes);
      const next = segments.all[segments.all.indexOf(segment) + 1]?.baseOffset ?? this.#core.logEndOffset;
      const scanner = segment.scan(0, 'full');
      for (;;) {
        const hasBatch = scanner.next();
        for (const skipped of scanner.skipped) {
          if (skipped === corruption) for (const bytes of batches) writer.add(bytes);
          if (skipped !== corruption) writer.copyCorruptRange(segment, skipped, next);
          else if (remainingCorruptOffset !== undefined)
            writer.copyCorruptRange(segment, { ...corruption, firstOffset: remainingCorruptOffset }, next);
        }
        if (!hasBatch) break;
        writer.add(Buffer.from(scanner.buffer.subarray(scanner.at, scanner.at + scanner.sizeBytes)));
      }
      writer.flush();
      repaired.transactionIndex.replace(segment.transactionIndex.entries);
      repaired.seal();
      repaired.sync(true);
      segments.replace([segment], repaired, config.fileDeleteDelayMs);
      this.#core.flusher.markDirectoryDirty();
    } finally {
      discardUnusedSegment(environment, repaired);
    }
  }

  // If a recovery found the corruption, epochs and producers were built without these batches.
  #restoreState(segment: LogSegment, batches: readonly Buffer[]): void {
    const { producers, epochs } = this.#core;
    for (const bytes of batches) epochs.restore(batch.partitionLeaderEpoch(bytes, 0), batch.baseOffset(bytes, 0));
    if (batches.some((bytes) => batch.isTransactional(bytes, 0))) this.#replayFrom(segment.baseOffset);
    else if (batches.some((bytes) => batch.hasProducerId(bytes, 0))) {
      for (const bytes of batches) this.#restoreSequence(bytes);
      producers.renewSnapshotsAfter(segment.baseOffset);
    }
    producers.onHighWatermark(this.#core.highWatermark);
    this.#core.firstUnstableOffset = producers.firstUnstableOffset;
  }

  #restoreSequence(bytes: Buffer): void {
    const { producers, replication } = this.#core;
    const entry = producers.get(batch.producerId(bytes, 0));
    const isOlder = entry !== undefined && batch.producerEpoch(bytes, 0) < entry.producerEpoch;
    if (isOlder || (entry?.batches.at(-1)?.lastOffset ?? -1) >= batch.lastOffset(bytes, 0)) return;
    replayBatch(producers, replication, bytes, 0);
  }

  // A transactional batch changes the meaning of later markers, so everything after it is replayed. The producer state
  // is replaced only afterwards, so that a disk error cannot leave it outdated.
  #replayFrom(baseOffset: number): void {
    rareBranch('a repair restores transactional batches');
    this.#core.producers.replaceFrom(baseOffset, this.#rebuildAbortedFrom(baseOffset));
    this.#core.environment.fileSystem.syncDirectory(this.#core.directory);
  }

  /** Rebuilds the transaction indexes from a segment on. Returns the producers at the end of the log. */
  #rebuildAbortedFrom(baseOffset: number): ProducerStateManager {
    const { replication, segments, logEndOffset } = this.#core;
    const replayed = this.#producersAt(baseOffset);
    const aborts = segments.all.slice(segments.floorIndex(baseOffset)).map((segment) => {
      const endOffset = segment.nextSegment?.baseOffset ?? logEndOffset;
      return { segment, entries: replayUpTo([segment], replayed, replication, endOffset) };
    });
    for (const { segment, entries } of aborts) {
      rebuildTransactionIndex(segments.all, segment, segment.transactionIndex.entries, entries);
      if (!segment.transactionIndex.isEmpty) segment.transactionIndex.file.handle().sync();
    }
    return replayed;
  }

  #producersAt(offset: number): ProducerStateManager {
    const { producers, replication, segments, logStartOffset, environment } = this.#core;
    const earlier = producers.snapshotBefore(offset, logStartOffset, environment.clock.nowMs());
    replayUpTo(segments.all, earlier, replication, offset);
    earlier.onHighWatermark(offset);
    return earlier;
  }
}

function checkBatches(batches: readonly Buffer[], firstOffset: number, endOffset: number): void {
  let next = firstOffset;
  for (const bytes of batches) {
    const header = parseBatchHeader(bytes, 0, bytes.length, 0);
    const isValid = header !== undefined && header.sizeBytes === bytes.length && batch.hasValidCrc(bytes, 0);
    if (!isValid || header.firstOffset < next || header.lastOffset >= endOffset) {
      throw new KafkaError(
        'CORRUPT_MESSAGE',
        `a batch does not fit into the damage between offsets ${firstOffset} and ${endOffset}`,
      );
    }
    next = header.lastOffset + 1;
  }
}
