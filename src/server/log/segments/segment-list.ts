import { isDiskFull } from '../../../common/base/system/files/disk-error.ts';
import type { LogConfig } from '../../../common/configs/topic-configs.ts';
import { scheduleRemoval } from '../directories/directory-removal.ts';
import type { LogEnvironment } from '../partition-log-types.ts';
import type { CorruptionReport } from '../recovery/corruption-registry.ts';
import { isTruncated } from '../recovery/index-check.ts';
import type { LogCorruption } from '../recovery/log-corruption.ts';
import {
  CLEANED_SUFFIX,
  LOG_SUFFIX,
  OFFSET_INDEX_SUFFIX,
  offsetFileName,
  SWAP_SUFFIX,
  TIME_INDEX_SUFFIX,
  TRANSACTION_INDEX_SUFFIX,
} from './log-files.ts';
import type { LogSegment } from './log-segment.ts';
import { createSegment } from './new-segment.ts';
import type { CorruptRange } from './segment-health.ts';

/** The segments of a log, sorted by base offset; the last one is active. Manages files, not the meaning of offsets. */
export class SegmentList {
  readonly #environment: LogEnvironment;
  readonly #report: (corruption: CorruptionReport) => void;
  #directory: string;
  #segments: LogSegment[];
  #active: LogSegment;
  #sealedBytes = 0;
  /** A replacement that is not complete on the disk. */
  #swap:
    | { readonly replaced: readonly LogSegment[]; readonly cleaned: LogSegment; readonly delayMs: number }
    | undefined;
  /** Segments removed from the head of the log whose files are not renamed yet. */
  #expired: { readonly segments: readonly LogSegment[]; readonly delayMs: number } | undefined;
  onCorruption: ((segment: LogSegment, range: CorruptRange) => void) | undefined;

  constructor(
    environment: LogEnvironment,
    directory: string,
    segments: readonly LogSegment[],
    active: LogSegment,
    report: (corruption: CorruptionReport) => void,
  ) {
    this.#report = report;
    this.#environment = environment;
    this.#directory = directory;
    this.#segments = [...segments];
    this.#active = active;
    this.#updateSizeAndLinks();
    for (const segment of segments) {
      for (const range of segment.health.corruptRanges)
        if (range.mayBeCompacted !== true) this.#reportCorruption(segment, range);
      this.#watch(segment);
    }
  }

  /** Reports the gaps that compaction may have left, because the topic turns out not to be compacted. */
  confirmGaps(): void {
    for (const { health } of this.#segments) {
      for (const range of health.corruptRanges.filter(({ mayBeCompacted }) => mayBeCompacted)) {
        health.remove(range);
        health.add({ ...range, mayBeCompacted: false });
      }
    }
  }

  #watch(segment: LogSegment): void {
    segment.health.listener = {
      onCorruption: (range) => {
        this.#reportCorruption(segment, range);
        this.onCorruption?.(segment, range);
      },
      onIndexRebuilt: (path) => {
        const message = `${path} contradicts the records and was rebuilt`;
        this.#report({ kind: 'rebuilt', firstOffset: segment.baseOffset, message });
      },
    };
  }

  #reportCorruption(segment: LogSegment, range: CorruptRange): void {
    const { path, position, sizeBytes, firstOffset, nextOffset, kind } = this.#describe(segment, range);
    const until = nextOffset === Number.POSITIVE_INFINITY ? 'on' : `to ${nextOffset - 1}`;
    const impact =
      nextOffset > firstOffset ? `offsets from ${firstOffset} ${until} cannot be read` : 'no record is lost';
    // Without evidence from an index, a truncated file cannot be distinguished from a missing next segment.
    const cause =
      kind === 'missing' && position > 0 && !isTruncated(segment)
        ? `${this.#directory}/${offsetFileName(firstOffset, LOG_SUFFIX)} is missing, or the segment before it was shortened`
        : `${path} is damaged at byte ${position} (${sizeBytes === 0 ? 'the rest is missing' : `${sizeBytes} bytes`})`;
    const message = `${cause}: ${impact}`;
    this.#report({ kind, firstOffset, nextOffset: Number.isFinite(nextOffset) ? nextOffset : undefined, message });
  }

  #describe(segment: LogSegment, range: CorruptRange): LogCorruption {
    const { position, endPosition, firstOffset } = range;
    const next = this.#segments[this.#segments.indexOf(segment) + 1];
    const nextOffset = range.nextOffset ?? next?.baseOffset ?? Number.POSITIVE_INFINITY;
    const kind = endPosition > position ? 'damaged' : 'missing';
    return {
      path: segment.path,
      position,
      sizeBytes: endPosition - position,
      firstOffset,
      nextOffset,
      kind,
      ...(range.mayBeCompacted === true && { mayBeCompacted: true }),
    };
  }

  /** The corrupt or missing ranges in ascending order. At the end of the log `nextOffset` is infinite. */
  get corruptions(): LogCorruption[] {
    if (this.#segments.every(({ health }) => health.corruptRanges.length === 0)) return [];
    return this.#segments.flatMap((segment) => {
      return segment.health.corruptRanges.map((range) => this.#describe(segment, range));
    });
  }

  #updateSizeAndLinks(): void {
    this.#sealedBytes = 0;
    for (const [i, segment] of this.#segments.entries()) {
      segment.nextSegment = this.#segments[i + 1];
      if (segment !== this.#active) this.#sealedBytes += segment.sizeBytes;
    }
  }

  get directory(): string {
    return this.#directory;
  }

  get all(): readonly LogSegment[] {
    return this.#segments;
  }

  get active(): LogSegment {
    return this.#active;
  }

  get first(): LogSegment {
    return this.#segments[0] ?? this.#active;
  }

  get sizeBytes(): number {
    return this.#sealedBytes + this.#active.sizeBytes;
  }

  /** The index of the segment that may contain `offset`; 0 when all segments start later. */
  floorIndex(offset: number): number {
    let low = 0;
    let high = this.#segments.length - 1;
    while (low < high) {
      const middle = (low + high + 1) >>> 1;
      if ((this.#segments[middle]?.baseOffset ?? 0) <= offset) low = middle;
      else high = middle - 1;
    }
    return low;
  }

  /**
   * Starts a new active segment at `baseOffset`. Completes the files of the old one and returns it. Returns undefined and
   * keeps the active segment when it is empty and already starts there.
   */
  roll(baseOffset: number, config: LogConfig): LogSegment | undefined {
    const previous = this.#active;
    if (previous.baseOffset === baseOffset && previous.sizeBytes === 0) return undefined;
    previous.seal();
    previous.release();
    this.#startAt(baseOffset, config);
    return previous;
  }

  /** Starts a new active segment after one that has only deleted records. Works on a full disk. */
  startAfterDeleted(baseOffset: number, config: LogConfig): void {
    try {
      this.#startAt(baseOffset, config);
    } catch (error) {
      if (!isDiskFull(error)) throw error;
      // No space for another directory entry. Delete the indexes to free some; the segment also works with empty ones.
      for (const index of [this.#active.offsetIndex, this.#active.timeIndex]) {
        const { file } = index.entries;
        index.reset();
        file.close();
        this.#environment.fileSystem.remove(file.path);
      }
      this.#startAt(baseOffset, config);
    }
  }

  #startAt(baseOffset: number, config: LogConfig): void {
    const { fileSystem } = this.#environment;
    for (const suffix of [OFFSET_INDEX_SUFFIX, TIME_INDEX_SUFFIX, TRANSACTION_INDEX_SUFFIX]) {
      fileSystem.remove(`${this.#directory}/${offsetFileName(baseOffset, suffix)}`);
    }
    this.#push(createSegment(this.#environment, this.#directory, baseOffset, config));
  }

  #push(segment: LogSegment): void {
    this.#watch(segment);
    this.#segments.push(segment);
    this.#active = segment;
    this.#updateSizeAndLinks();
  }

  /** Removes the first `count` segments, but never the active one. Their files are removed after `delayMs`. */
  removeFirst(count: number, delayMs: number): LogSegment[] {
    this.finishRenames();
    const removed = this.#segments.splice(0, Math.min(count, this.#segments.length - 1));
    this.#updateSizeAndLinks();
    this.#expired = { segments: removed, delayMs };
    this.finishRenames();
    return removed;
  }

  /** Removes the first `count` segments, but not the active one, and their files now. Also ends an interrupted removal. */
  discardFirst(count: number): void {
    this.#discardExpired();
    if (count === 0) return;
    this.finishRenames();
    this.#expired = { segments: this.#segments.splice(0, count), delayMs: 0 };
    this.#updateSizeAndLinks();
    this.#discardExpired();
  }

  #discardExpired(): void {
    for (const segment of this.#expired?.segments ?? []) {
      for (const path of pathsToDelete(segment)) this.#environment.fileSystem.remove(path);
    }
    this.#expired = undefined;
  }

  #asyncDelete(segments: readonly LogSegment[], delayMs: number): void {
    for (const segment of segments) this.removeLater(segment.renameForDeletion(), delayMs);
  }

  /** Removes files after `delayMs`. */
  removeLater(paths: readonly string[], delayMs: number): void {
    const { fileSystem, logger } = this.#environment;
    if (paths.length === 0) return;
    scheduleRemoval(this.#environment, delayMs, () => {
      try {
        for (const path of paths) fileSystem.remove(path);
      } catch (error) {
        logger.warn(`${paths.join(', ')} could not be removed: ${String(error)}`);
      }
    });
  }

  /** Replaces segments with a compacted one, whose files end with `.cleaned`. */
  replace(replaced: readonly LogSegment[], cleaned: LogSegment, delayMs: number): void {
    this.finishRenames();
    const [first] = replaced;
    const at = first === undefined ? -1 : this.#segments.indexOf(first);
    if (at < 0) throw new RangeError('the segments that were compacted no longer exist');
    cleaned.lastModifiedMs = replaced.reduce((latest, { lastModifiedMs }) => Math.max(latest, lastModifiedMs), 0);
    // After a crash in between, the next start completes or undoes the change (log-loader.ts).
    cleaned.changeSuffix(CLEANED_SUFFIX, SWAP_SUFFIX);
    this.#segments.splice(at, replaced.length, cleaned);
    this.#watch(cleaned);
    this.#updateSizeAndLinks();
    this.#swap = { replaced, cleaned, delayMs };
    this.finishRenames();
  }

  // Completes a replacement or a removal that a full disk has interrupted. Until then the files differ from the segments here, and
  // another change would confuse old and new files, or leave a hole behind a segment that the next start finds again.
  finishRenames(): void {
    if (this.#expired !== undefined) this.#asyncDelete(this.#expired.segments, this.#expired.delayMs);
    this.#expired = undefined;
    if (this.#swap === undefined) return;
    const { replaced, cleaned, delayMs } = this.#swap;
    this.#asyncDelete(replaced, delayMs);
    cleaned.changeSuffix(SWAP_SUFFIX, '');
    this.#swap = undefined;
  }

  /**
   * Removes the batch that contains `offset` and everything after it; `offset` must not be below the first segment. Returns
   * the new end of the log and the removed segments.
   */
  truncateTo(offset: number, delayMs: number): { readonly endOffset: number; readonly removed: LogSegment[] } {
    this.finishRenames();
    const keep = this.floorIndex(offset) + 1;
    // A segment that starts exactly at `offset` is kept, but becomes empty.
    const removed = this.#segments.splice(keep);
    this.#active = this.#segments.at(-1) ?? this.#active;
    this.#updateSizeAndLinks();
    // The log gets shorter from its end, so that a kill leaves no gap.
    this.#asyncDelete(removed.toReversed(), delayMs);
    const endOffset = this.#active.truncateTo(offset, this.#environment.clock.nowMs());
    this.#updateSizeAndLinks();
    return { endOffset, removed };
  }

  /** Replaces all segments with an empty one at `offset`. */
  replaceAll(offset: number, config: LogConfig, delayMs: number): void {
    this.finishRenames();
    const removed = this.#segments;
    this.#segments = [];
    // The newest go first. After a crash, a log without its oldest segments would look as if retention had deleted them.
    this.#asyncDelete(removed.toReversed(), delayMs);
    this.#push(createSegment(this.#environment, this.#directory, offset, config));
  }

  /** Changes the paths of all files, after their directory was renamed. */
  moveTo(directory: string): void {
    this.#directory = directory;
    for (const segment of this.#segments) segment.moveTo(directory);
  }
}

/** Renames the files of a segment, so that one that is still open does not hold its name on Windows. A full disk may reject that. */
function pathsToDelete(segment: LogSegment): string[] {
  try {
    return segment.renameForDeletion();
  } catch (error) {
    if (!isDiskFull(error)) throw error;
    const { file, offsetIndex, timeIndex, transactionIndex } = segment;
    return [file, offsetIndex.entries.file, timeIndex.entries.file, transactionIndex.file].map(({ path }) => path);
  }
}
