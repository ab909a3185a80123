import { getOrInsert } from '../../base/get-or-insert.ts';
import { KafkaError } from '../../base/kafka-error.ts';
import * as batch from '../../records/record-batch.ts';
import { CleanedWriter, createCleanedSegment, discardUnused } from '../cleaning/cleaned-segment.ts';
import type { LogCore } from '../log-core.ts';
import { rebuildAborted, replayBatch, replayUpTo } from '../producers/producer-replay.ts';
import type { ProducerStates } from '../producers/producer-state.ts';
import { headAt } from '../segments/batch-search.ts';
import type { LogSegment } from '../segments/log-segment.ts';
import type { DamagedStretch } from '../segments/segment-health.ts';
import type { DoubtfulRange, LogDamage } from './log-damage.ts';
import { noteLostEnd } from './lost-end.ts';
import { OutcomeCheck } from './outcome-check.ts';

/**
 * Knows the damaged parts of a log, and replaces them with batches from other replicas.
 *
 * A follower outside the ISR truncates at the corruption; other replicas are repaired in place. A repair stops a running compaction,
 * which may have copied the corrupt bytes. The other replica may be less compacted, so later tombstones are kept and the cleaner's
 * checkpoint moves back. A deleted key can still return if its tombstone had expired before. If a repair restores transactional
 * batches, the log is replayed from there.
 */
export class LogRepairer {
  readonly outcomes: OutcomeCheck;
  readonly #core: LogCore;
  /** The first offset of each in-doubt range by the offset of its damage, for one generation of the log. */
  #doubts: { readonly generation: number; readonly starts: Map<number, number> } | undefined;

  constructor(core: LogCore) {
    this.#core = core;
    this.outcomes = new OutcomeCheck(core, (baseOffset) => this.#rebuildAbortedFrom(baseOffset));
  }

  /** The damaged parts of the log in ascending order. */
  get damage(): readonly LogDamage[] {
    const { segments, logEndOffset } = this.#core;
    return segments.damage.map((damage) => ({ ...damage, nextOffset: Math.min(damage.nextOffset, logEndOffset) }));
  }

  /** The ranges in which the outcome of transactions is not certain. */
  get doubtfulRanges(): readonly DoubtfulRange[] {
    const ranges = this.#rangesBeforeDamage();
    for (const { kind, firstOffset, nextOffset = firstOffset } of this.#core.damageRegistry.of(this.#core))
      if (kind === 'undecided') ranges.push({ firstOffset, endOffset: nextOffset });
    return ranges;
  }

  #rangesBeforeDamage(): DoubtfulRange[] {
    const { segments, generation } = this.#core;
    if (segments.all.every(({ health }) => health.stretches.length === 0) || !this.#core.hasTransactions) return [];
    if (this.#doubts?.generation !== generation) this.#doubts = { generation, starts: new Map() };
    const { starts } = this.#doubts;
    const isCompacted = this.#core.config.cleanupPolicy.includes('compact');
    return this.damage
      .filter(({ mayBeCompacted }) => !(mayBeCompacted && isCompacted))
      .map((damage) => {
        const findStart = (): number => this.#producersAt(damage.firstOffset).firstUnstableOffset ?? damage.firstOffset;
        return {
          firstOffset: getOrInsert(starts, damage.firstOffset, () => this.#core.guarded('reading', findStart)),
          endOffset: damage.firstOffset,
        };
      });
  }

  /** See {@link PartitionLog.stableEndFrom}. */
  stableEndFrom(fetchOffset: number, maxBytes: number): number {
    const { lastStableOffset, logStartOffset, directory } = this.#core;
    let stableEnd = lastStableOffset;
    if (fetchOffset < stableEnd) stableEnd = Math.min(stableEnd, this.outcomes.check(fetchOffset, maxBytes));
    for (const { firstOffset, endOffset } of this.doubtfulRanges) {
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

  /** The offset at which readable records continue after damage at `offset`; undefined when `offset` is readable. */
  nextReadableOffset(offset: number): number | undefined {
    return this.damage.find(({ firstOffset, nextOffset }) => firstOffset <= offset && offset < nextOffset)?.nextOffset;
  }

  /** Replaces damage with batches of another replica, see {@link PartitionLog.replaceDamaged}. */
  replace(found: LogDamage, batches: readonly Buffer[], endOffset: number): boolean {
    // A compaction may have moved the damage since it was found, or joined it with the next one.
    const sameOffset = this.damage.filter(({ firstOffset }) => firstOffset === found.firstOffset);
    const damage =
      sameOffset.find(({ path, position }) => path === found.path && position === found.position) ?? sameOffset[0];
    const segment = this.#core.segments.all.find(({ path }) => path === damage?.path);
    const stretch = segment?.health.stretches.find(({ position, firstOffset }) => {
      return position === damage?.position && firstOffset === damage.firstOffset;
    });
    if (damage === undefined || segment === undefined || stretch === undefined) return false;
    checkBatches(batches, damage.firstOffset, Math.min(endOffset, damage.nextOffset));
    const isAtEnd = stretch.endPosition === segment.sizeBytes;
    this.#core.guarded('repairing the log', () => {
      // A running compaction must stop: it may have copied the damage already, and would bring it back.
      this.#core.generation++;
      this.#core.onRewrite?.(segment.baseOffset);
      // The batches may also decide transactions that began before them.
      this.#core.onRecordsReplaced?.(this.#core.hasTransactions ? this.#core.logStartOffset : damage.firstOffset);
      // Compaction and repair never change the active segment.
      if (segment === this.#core.segments.active) this.#core.rollAt(this.#core.logEndOffset);
      const rest = endOffset < damage.nextOffset ? endOffset : undefined;
      const sizeBytes = batches.reduce((sum, bytes) => sum + bytes.length, 0);
      if (isAtEnd || (rest === undefined && sizeBytes === damage.sizeBytes)) {
        segment.repair(stretch, batches);
        if (isAtEnd && rest !== undefined) noteLostEnd(segment, rest);
      } else this.#rewrite(segment, stretch, batches, rest);
      this.#restoreState(segment, batches);
    });
    this.#core.reader.reset();
    this.#core.forgetObsoleteDamage();
    this.#core.isChanged = true;
    this.#core.reportChange();
    const last = batches.at(-1);
    const filledEnd = last === undefined ? damage.firstOffset : batch.lastOffset(last, 0) + 1;
    if (isAtEnd && filledEnd < Math.min(endOffset, damage.nextOffset)) this.#keepGap();
    return true;
  }

  // The other replica has compacted the end of the segment. Recovery treats a gap above the recovery point as lost
  // records.
  #keepGap(): void {
    this.#core.guarded('repairing the log', () => {
      this.#core.flusher.flush(this.#core.logEndOffset);
      this.#core.syncRecoveryPoint?.();
    });
  }

  // Writes a new file that replaces the old one, like a compaction.
  #rewrite(segment: LogSegment, damage: DamagedStretch, batches: readonly Buffer[], rest: number | undefined): void {
    const { environment, directory, config, segments } = this.#core;
    const repaired = createCleanedSegment(environment, directory, segment.baseOffset);
    try {
      const writer = new CleanedWriter(repaired, config.indexIntervalBytes);
      const next = segments.all[segments.all.indexOf(segment) + 1]?.baseOffset ?? this.#core.logEndOffset;
      const scanner = segment.scan(0, 'whole');
      for (;;) {
        const hasBatch = scanner.next();
        for (const skipped of scanner.skipped) {
          if (skipped === damage) for (const bytes of batches) writer.add(bytes);
          if (skipped !== damage) writer.addDamage(segment, skipped, next);
          else if (rest !== undefined) writer.addDamage(segment, { ...damage, firstOffset: rest }, next);
        }
        if (!hasBatch) break;
        writer.add(Buffer.from(scanner.buffer.subarray(scanner.at, scanner.at + scanner.sizeBytes)));
      }
      writer.flush();
      repaired.transactionIndex.replace(segment.transactionIndex.entries);
      repaired.seal();
      repaired.sync(true);
      segments.replace([segment], repaired, config.fileDeleteDelayMs);
      this.#core.flusher.filesChanged();
      // A power failure must not bring the damage back: the other replicas count on this one again.
      environment.fileSystem.syncDirectory(directory);
    } finally {
      discardUnused(environment, repaired);
    }
  }

  // If a recovery found the damage, epochs and producers were built without these batches.
  #restoreState(damaged: LogSegment, batches: readonly Buffer[]): void {
    const { producers, epochs } = this.#core;
    for (const bytes of batches) epochs.restore(batch.partitionLeaderEpoch(bytes, 0), batch.baseOffset(bytes, 0));
    if (batches.some((bytes) => batch.isTransactional(bytes, 0))) this.#replayFrom(damaged.baseOffset);
    else for (const bytes of batches) this.#restoreSequence(bytes);
    producers.onHighWatermark(this.#core.highWatermark);
    this.#core.firstUnstableOffset = producers.firstUnstableOffset;
  }

  #restoreSequence(bytes: Buffer): void {
    const { producers, replication } = this.#core;
    const known = producers.get(batch.producerId(bytes, 0));
    const isOlder = known !== undefined && batch.producerEpoch(bytes, 0) < known.producerEpoch;
    if (isOlder || (known?.batches.at(-1)?.lastOffset ?? -1) >= batch.lastOffset(bytes, 0)) return;
    replayBatch(producers, replication, bytes, 0);
  }

  // A transactional batch changes the meaning of later markers, so everything after it is replayed. The producer state
  // is replaced only afterwards, so that a disk error cannot leave it outdated.
  #replayFrom(baseOffset: number): void {
    this.#core.producers.replaceFrom(baseOffset, this.#rebuildAbortedFrom(baseOffset));
    this.#core.environment.fileSystem.syncDirectory(this.#core.directory);
  }

  /** Rebuilds the transaction indexes from a segment on. Returns the producers at the end of the log. */
  #rebuildAbortedFrom(baseOffset: number): ProducerStates {
    const { replication, segments, logEndOffset } = this.#core;
    const replayed = this.#producersAt(baseOffset);
    const aborts = segments.all.slice(segments.floorIndex(baseOffset)).map((segment) => {
      const endOffset = segment.following?.baseOffset ?? logEndOffset;
      return { segment, entries: replayUpTo([segment], replayed, replication, endOffset) };
    });
    for (const { segment, entries } of aborts) {
      rebuildAborted(segments.all, segment, segment.transactionIndex.entries, entries);
      if (!segment.transactionIndex.isEmpty) segment.transactionIndex.file.handle().sync();
    }
    return replayed;
  }

  #producersAt(offset: number): ProducerStates {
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
    const head = headAt(bytes, 0, bytes.length, 0);
    const isGood = head !== undefined && head.sizeBytes === bytes.length && batch.hasValidCrc(bytes, 0);
    if (!isGood || head.firstOffset < next || head.lastOffset >= endOffset) {
      throw new KafkaError(
        'CORRUPT_MESSAGE',
        `a batch does not fit into the damage between offsets ${firstOffset} and ${endOffset}`,
      );
    }
    next = head.lastOffset + 1;
  }
}
