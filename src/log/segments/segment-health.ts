/** A part of a segment's file in which there is no valid batch. */
export interface DamagedStretch {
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
  damaged(stretch: DamagedStretch): void;
  /** Called when an index contradicted the records and was rebuilt. */
  indexRebuilt(path: string): void;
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
  #foundBytes: number;
  #checked: Range[] = [];
  #stretches: DamagedStretch[] = [];

  /** @param foundBytes the size of the file when it was opened */
  constructor(foundBytes: number) {
    this.#foundBytes = foundBytes;
  }

  /** The damage that was found so far, in ascending order. */
  get stretches(): readonly DamagedStretch[] {
    return this.#stretches;
  }

  /** True when all bytes from `from` up to `to` are known to be valid batches. */
  isChecked(from: number, to: number): boolean {
    if (from >= this.#foundBytes) return true;
    const end = Math.min(to, this.#foundBytes);
    return this.#checked.some((range) => range.from <= from && range.to >= end);
  }

  /** Marks the bytes from `from` up to `to` as valid batches. */
  markChecked(from: number, to: number): void {
    const last = this.#checked.at(-1);
    if (last?.to === from) {
      this.#checked[this.#checked.length - 1] = { from: last.from, to };
      return;
    }
    const touching = this.#checked.filter((range) => range.to >= from && range.from <= to);
    const joined = {
      from: Math.min(from, ...touching.map((range) => range.from)),
      to: Math.max(to, ...touching.map((range) => range.to)),
    };
    this.#checked = this.#checked.filter((range) => !touching.includes(range)).slice(1 - MAX_RANGES);
    this.#checked.push(joined);
  }

  /** The damage that covers the byte at `position`. */
  stretchAt(position: number): DamagedStretch | undefined {
    return this.#stretches.find((stretch) => stretch.position <= position && position < stretch.endPosition);
  }

  /** The damage that may have contained the record at `offset`. */
  stretchOf(offset: number): DamagedStretch | undefined {
    return this.#stretches.find(({ firstOffset, nextOffset = Number.POSITIVE_INFINITY }) => {
      return firstOffset <= offset && offset < nextOffset;
    });
  }

  /** The first damage up to the byte at `position` that may have contained records at or after `offset`. */
  stretchBetween(offset: number, position: number): DamagedStretch | undefined {
    return this.#stretches.find((stretch) => {
      return (stretch.nextOffset ?? Number.POSITIVE_INFINITY) > offset && stretch.position <= position;
    });
  }

  /** The position of the first damage at or after `position`; undefined when there is none. */
  nextDamage(position: number): number | undefined {
    return this.#stretches.find((stretch) => stretch.position >= position)?.position;
  }

  add(stretch: DamagedStretch): void {
    const before = this.#stretches.find(({ endPosition }) => endPosition === stretch.position);
    const { position, firstOffset } = before ?? stretch;
    const joined = { ...stretch, position, firstOffset };
    this.#stretches = this.#stretches.filter((other) => other !== before);
    this.#stretches.push(joined);
    this.#stretches.sort((a, b) => a.position - b.position);
    this.listener?.damaged(joined);
  }

  /** Sets the offset at which valid records continue after damage. */
  endAt(stretch: DamagedStretch, nextOffset: number): void {
    this.#stretches = this.#stretches.map((other) => (other === stretch ? { ...stretch, nextOffset } : other));
  }

  /** Removes damage that was repaired or has moved. */
  remove(stretch: DamagedStretch): void {
    this.#stretches = this.#stretches.filter((other) => other !== stretch);
  }

  /** Must be called when the file was truncated to `sizeBytes`. */
  truncateTo(sizeBytes: number): void {
    this.#foundBytes = Math.min(this.#foundBytes, sizeBytes);
    this.#stretches = this.#stretches.filter((stretch) => stretch.position < sizeBytes);
  }

  /** Clears all state. The first `sizeBytes` must be verified again. */
  reset(sizeBytes: number): void {
    this.#foundBytes = sizeBytes;
    this.#checked = [];
    this.#stretches = [];
  }
}
