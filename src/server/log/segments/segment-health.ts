/** A part of a segment's file in which there is no valid batch. */
export interface CorruptRange {
  readonly position: number;
  /** Exclusive; equal to `position` when the bytes are missing. */
  readonly endPosition: number;
  /** The first offset that may have been there. */
  readonly firstOffset: number;
  /** The offset at which valid records continue; undefined when none follow in this segment. */
  readonly nextOffset: number | undefined;
  /** True for missing bytes that compaction may have removed, in a log without a recovery point. */
  readonly mayBeCompacted?: boolean;
}

/** Receives the problems of a segment's files. */
export interface HealthListener {
  onCorruption(range: CorruptRange): void;
  /** Called when an index contradicted the records and was rebuilt. */
  onIndexRebuilt(path: string): void;
}

interface Range {
  readonly from: number;
  readonly to: number;
}

const MAX_RANGES = 16;

/**
 * Tracks which bytes of a segment file are valid: those that this process has written, and preexisting ones that it has
 * verified. These are verified lazily on first read, so startup does not read everything.
 */
export class SegmentHealth {
  listener: HealthListener | undefined;
  #preexistingBytes: number;
  #checked: Range[] = [];
  #corruptRanges: CorruptRange[] = [];

  /** @param preexistingBytes the size of the file when it was opened */
  constructor(preexistingBytes: number) {
    this.#preexistingBytes = preexistingBytes;
  }

  /** The corruption that was found so far, in ascending order. */
  get corruptRanges(): readonly CorruptRange[] {
    return this.#corruptRanges;
  }

  /** True when all bytes from `from` up to `to` are known to be valid batches. */
  isChecked(from: number, to: number): boolean {
    if (from >= this.#preexistingBytes) return true;
    const end = Math.min(to, this.#preexistingBytes);
    return this.#checked.some((range) => range.from <= from && range.to >= end);
  }

  /** Marks the bytes from `from` up to `to` as valid batches. */
  markChecked(from: number, to: number): void {
    const last = this.#checked.at(-1);
    if (last?.to === from) {
      this.#checked[this.#checked.length - 1] = { from: last.from, to };
      return;
    }
    const overlapping = this.#checked.filter((range) => range.to >= from && range.from <= to);
    const merged = {
      from: Math.min(from, ...overlapping.map((range) => range.from)),
      to: Math.max(to, ...overlapping.map((range) => range.to)),
    };
    this.#checked = this.#checked.filter((range) => !overlapping.includes(range)).slice(1 - MAX_RANGES);
    this.#checked.push(merged);
  }

  /** The corrupt range that covers the byte at `position`. */
  corruptRangeAtPosition(position: number): CorruptRange | undefined {
    return this.#corruptRanges.find((range) => range.position <= position && position < range.endPosition);
  }

  /** The corrupt range that may have contained the record at `offset`. */
  corruptRangeAtOffset(offset: number): CorruptRange | undefined {
    return this.#corruptRanges.find(({ firstOffset, nextOffset = Number.POSITIVE_INFINITY }) => {
      return firstOffset <= offset && offset < nextOffset;
    });
  }

  /** The first corrupt range up to the byte at `position` that may have contained records at or after `offset`. */
  firstCorruptRangeBetween(offset: number, position: number): CorruptRange | undefined {
    return this.#corruptRanges.find((range) => {
      return (range.nextOffset ?? Number.POSITIVE_INFINITY) > offset && range.position <= position;
    });
  }

  /** The position of the first corrupt range at or after `position`; undefined when there is none. */
  nextCorruptPosition(position: number): number | undefined {
    return this.#corruptRanges.find((range) => range.position >= position)?.position;
  }

  add(range: CorruptRange): void {
    const before = this.#corruptRanges.find(({ endPosition }) => endPosition === range.position);
    const { position, firstOffset } = before ?? range;
    const merged = { ...range, position, firstOffset };
    this.#corruptRanges = this.#corruptRanges.filter((other) => other !== before);
    this.#corruptRanges.push(merged);
    this.#corruptRanges.sort((a, b) => a.position - b.position);
    this.listener?.onCorruption(merged);
  }

  /** Sets the offset at which valid records continue after corruption. */
  setNextOffset(range: CorruptRange, nextOffset: number): void {
    this.#corruptRanges = this.#corruptRanges.map((other) => (other === range ? { ...range, nextOffset } : other));
  }

  /** Removes a corrupt range that was repaired or has moved. */
  remove(range: CorruptRange): void {
    this.#corruptRanges = this.#corruptRanges.filter((other) => other !== range);
  }

  /** Must be called when the file was truncated to `sizeBytes`. */
  truncateTo(sizeBytes: number): void {
    this.#preexistingBytes = Math.min(this.#preexistingBytes, sizeBytes);
    this.#corruptRanges = this.#corruptRanges.filter((range) => range.position < sizeBytes);
  }

  /** Clears all state. The first `sizeBytes` must be verified again. */
  reset(sizeBytes: number): void {
    this.#preexistingBytes = sizeBytes;
    this.#checked = [];
    this.#corruptRanges = [];
  }
}
