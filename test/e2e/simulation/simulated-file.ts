import type { Clock } from '../../../src/common/base/clock.ts';
import type { Random } from '../../../src/common/base/random.ts';

/** As small as the simulated segments, but a checkpoint of one line fits into it. */
const PAGE_BYTES = 64;
/** A disk loses whole sectors. A shorter hole could fall within the leader epoch of a batch, which no CRC covers. */
const MIN_HOLE_BYTES = 8;

/**
 * A file with its current content and the content that is on the disk. The file is sparse: after `content` there are zeros
 * up to `length`.
 */
export class SimulatedFile {
  content: Buffer = Buffer.alloc(0);
  length = 0;
  durable: Buffer = Buffer.alloc(0);
  durableLength = 0;
  readonly mode: number;
  /** Increases with each change, also while the clock stands still. */
  modifiedMs: number;
  readonly #clock: Pick<Clock, 'nowMs'>;

  constructor(mode: number, clock: Pick<Clock, 'nowMs'>) {
    this.mode = mode;
    this.#clock = clock;
    this.modifiedMs = clock.nowMs();
  }

  #touch(): void {
    this.modifiedMs = Math.max(this.#clock.nowMs(), this.modifiedMs + 0.001);
  }

  /** The end of the bytes that were written; they already have space on the disk. */
  writtenLength = 0;

  /** The written bytes, without the zeros after them. */
  bytes(): Buffer {
    return this.content.subarray(0, this.length);
  }

  /** The length of the content that a sync or a copy refers to. */
  #sharedLength = 0;

  #share(): Buffer {
    const bytes = this.content.subarray(0, Math.min(this.length, this.writtenLength));
    this.#sharedLength = Math.max(this.#sharedLength, bytes.length);
    return bytes;
  }

  #prepareChangeAt(position: number): void {
    this.#touch();
    if (position >= this.#sharedLength) return;
    this.content = Buffer.from(this.content);
    this.#sharedLength = 0;
  }

  flipBit(position: number, bit: number): void {
    [this.content, this.durable] = [Buffer.from(this.content), Buffer.from(this.durable)];
    for (const bytes of [this.content, this.durable]) {
      const before = bytes[position];
      if (before !== undefined) bytes[position] = before ^ (1 << bit);
    }
  }

  write(chunk: Uint8Array, position: number): void {
    this.#prepareChangeAt(position);
    const end = position + chunk.length;
    if (end > this.content.length) {
      const larger = Buffer.alloc(Math.max(end, this.content.length * 2));
      // Node 26.15 can abort in Buffer.copy: "Lazy deopt after a fast API call with return value is unsupported".
      larger.set(this.bytes());
      this.content = larger;
    }
    this.content.set(chunk, position);
    this.length = Math.max(this.length, end);
    this.writtenLength = Math.max(this.writtenLength, end);
    if (position <= this.#lostFrom) this.#lostFrom = Math.max(this.#lostFrom, end);
  }

  read(into: Uint8Array, offset: number, length: number, position: number): number {
    const count = Math.max(0, Math.min(length, this.length - position));
    const written = this.bytes().subarray(position, position + count);
    into.set(written, offset);
    into.fill(0, offset + written.length, offset + count);
    return count;
  }

  resize(length: number): void {
    this.#prepareChangeAt(length);
    if (length < this.content.length) this.content.fill(0, length);
    if (length < this.length) {
      this.#cutTo = Math.min(this.#cutTo, length);
      this.#cutCount++;
    }
    this.length = length;
    this.writtenLength = Math.min(this.writtenLength, length);
    this.#lostTo = Math.min(this.#lostTo, length);
  }

  /** The smallest length of the file since its last sync. Later bytes are gone or were written again. */
  #cutTo = Number.POSITIVE_INFINITY;
  #cutCount = 0;

  /**
   * The range that a failed sync did not write to the disk. Later syncs do not write it either, because the system treats
   * it as written.
   */
  #lostFrom = 0;
  #lostTo = 0;

  failSync(): void {
    if (this.#lostFrom >= this.#lostTo) this.#lostFrom = this.durable.length;
    this.#lostTo = this.length;
  }

  /** The number of syncs that have begun, and the number of the last sync that has ended. */
  #syncsBegun = 0;
  #lastEnded = 0;

  /** Begins a sync of the current content. The returned function ends it: then the content is on the disk. */
  beginSync(): () => void {
    const isLost = this.#lostFrom < this.#lostTo;
    const bytes = isLost
      ? Buffer.from(this.bytes()).fill(0, this.#lostFrom, Math.min(this.#lostTo, this.bytes().length))
      : this.#share();
    const { length } = this;
    const cutCount = this.#cutCount;
    const number = ++this.#syncsBegun;
    return () => {
      if (number < this.#lastEnded) return;
      this.#lastEnded = number;
      if (cutCount === this.#cutCount) this.#cutTo = Number.POSITIVE_INFINITY;
      this.durable = bytes;
      this.durableLength = length;
    };
  }

  sync(): void {
    this.beginSync()();
  }

  /** The process has ended, but the machine runs on: everything reaches the disk in the end. */
  keepUnsynced(): void {
    this.#lostTo = 0;
  }

  /** A synced copy. With `powerFailure`, it has the synced content, and perhaps a part of the later writes. */
  copy(powerFailure?: Random): SimulatedFile {
    const copy = new SimulatedFile(this.mode, this.#clock);
    const kept = powerFailure && (powerFailure.int(3) === 0 ? this.#partlyWritten(powerFailure) : this.durable);
    copy.content = kept ?? this.#share();
    copy.length = kept === undefined ? this.length : Math.max(kept.length, this.durableLength);
    copy.writtenLength = kept?.length ?? this.writtenLength;
    copy.durable = copy.#share();
    copy.durableLength = copy.length;
    copy.modifiedMs = this.modifiedMs;
    return copy;
  }

  // Returns the file as it is when the page cache wrote back the first part of the new bytes. Bytes that were truncated do
  // not come back.
  #partlyWritten(random: Random): Buffer {
    const now = this.#share();
    const { durable } = this;
    const from = Math.min(durable.length, this.#cutTo);
    if (now.length <= from) return durable;
    const extra = random.int(now.length - from + 1);
    const kept = Buffer.concat([durable.subarray(0, from), now.subarray(from, from + extra)]);
    // The disk may have the new length of the file, but zeros instead of its new bytes.
    const zerosFrom = from + random.int(extra + 1);
    // Pages are written in any order, so other new bytes may follow the zeros.
    const holeEnd = Math.min(kept.length, zerosFrom + MIN_HOLE_BYTES + random.int(kept.length - zerosFrom + 1));
    const zerosTo = [zerosFrom, kept.length, holeEnd][random.int(3)];
    kept.fill(0, zerosFrom, zerosTo === zerosFrom || kept.length > PAGE_BYTES ? zerosTo : kept.length);
    return kept;
  }
}
