import { rareBranch } from '../../../common/base/simulation-hooks.ts';
import * as batch from '../../../common/records/record-batch.ts';
import type { LogEnvironment } from '../partition-log-types.ts';
import { CLEANED_SUFFIX } from '../segments/log-files.ts';
import { LogSegment } from '../segments/log-segment.ts';
import type { CorruptRange } from '../segments/segment-health.ts';

const WRITE_CHUNK_BYTES = 1024 * 1024;

/** Creates an empty segment that will replace others. Until it does, its files end with `.cleaned`. */
export function createCleanedSegment(environment: LogEnvironment, directory: string, baseOffset: number): LogSegment {
  const { filePool, clock } = environment;
  const files = { logBytes: 0, offsetIndexBytes: undefined, timeIndexBytes: undefined, hasTransactionIndex: false };
  const cleaned = new LogSegment(filePool, directory, baseOffset, files, clock.nowMs(), 0, CLEANED_SUFFIX);
  // The file may have content from an attempt that a crash interrupted.
  cleaned.file.handle().truncate(0);
  return cleaned;
}

/** Removes a segment that has not replaced others. With the suffix `.swap` it is the log's data and must stay. */
export function discardUnusedSegment(environment: LogEnvironment, cleaned: LogSegment): void {
  if (!cleaned.path.endsWith(CLEANED_SUFFIX)) return;
  rareBranch('a compaction is interrupted');
  try {
    for (const path of cleaned.renameForDeletion()) environment.fileSystem.remove(path);
  } catch (error) {
    environment.logger.warn(`${cleaned.path} could not be removed; the next start removes it: ${String(error)}`);
  }
}

/** Writes batches to a cleaned segment in large chunks. */
export class CleanedSegmentWriter {
  readonly #segment: LogSegment;
  readonly #indexIntervalBytes: number;
  #chunks: Buffer[] = [];
  #bytes = 0;

  constructor(segment: LogSegment, indexIntervalBytes: number) {
    this.#segment = segment;
    this.#indexIntervalBytes = indexIntervalBytes;
  }

  /** Adds one whole batch. Its bytes belong to the writer from then on. */
  add(bytes: Buffer): void {
    this.#chunks.push(bytes);
    this.#bytes += bytes.length;
    if (this.#bytes >= WRITE_CHUNK_BYTES) this.flush();
  }

  /** Copies corrupt bytes, which cannot be read as batches. */
  copyCorruptRange(from: LogSegment, range: CorruptRange, nextBaseOffset: number): void {
    this.flush();
    rareBranch('compaction meets damage');
    const position = this.#segment.sizeBytes;
    for (let at = range.position; at < range.endPosition;) {
      const chunk = Buffer.allocUnsafe(Math.min(WRITE_CHUNK_BYTES, range.endPosition - at));
      const count = from.file.handle().read(chunk, 0, chunk.length, at);
      if (count === 0) break;
      this.#segment.append([chunk.subarray(0, count)], count);
      at += count;
    }
    const { firstOffset, nextOffset = nextBaseOffset } = range;
    const endPosition = this.#segment.sizeBytes;
    if (endPosition > position) this.#segment.health.add({ position, endPosition, firstOffset, nextOffset });
  }

  flush(): void {
    const last = this.#chunks.at(-1);
    if (last === undefined) return;
    const segment = this.#segment;
    let position = segment.sizeBytes;
    segment.append(this.#chunks, this.#bytes);
    for (const chunk of this.#chunks) {
      segment.offsetIndex.entries.flushIfFull();
      segment.timeIndex.entries.flushIfFull();
      const maxTimestamp = batch.maxTimestamp(chunk, 0);
      segment.index(batch.lastOffset(chunk, 0), maxTimestamp, position, chunk.length, this.#indexIntervalBytes);
      position += chunk.length;
    }
    // Any flush may be the last. The CRC does not cover a batch's offset, so a start needs this entry to tell a merged segment from a
    // damaged one (leftover-segments.ts).
    const lastOffset = batch.lastOffset(last, 0);
    if (lastOffset > segment.offsetIndex.lastOffset) segment.offsetIndex.append(lastOffset, position - last.length);
    this.#chunks = [];
    this.#bytes = 0;
  }
}
