/**
 * Corruption affects only the records that it covers. A read inside it gets CORRUPT_MESSAGE, never an empty response,
 * and the cleaner copies it unchanged. Only bad bytes at the very end of the log after a crash are truncated, as a torn
 * write. Corruption may hide transaction markers, and a replay would then merge a transaction with its producer's next
 * one. So read_committed stops before such a range, and the cleaner treats its records as neither committed nor
 * aborted.
 */

/** A part of a log whose records cannot be read: its bytes are corrupt, or the file ends before them. */
export interface LogCorruption {
  /** The file, and the position in it where the corruption starts. */
  readonly path: string;
  readonly position: number;
  /** The number of corrupt bytes in the file; 0 when the bytes are missing. */
  readonly sizeBytes: number;
  /** The affected offsets are [firstOffset, nextOffset); valid records continue at `nextOffset`. */
  readonly firstOffset: number;
  readonly nextOffset: number;
  readonly kind: 'damaged' | 'missing';
  /** See {@link CorruptRange.mayBeCompacted}. */
  readonly mayBeCompacted?: true;
}

/** Offsets with transactions whose markers may be lost. */
export interface InDoubtRange {
  /** The start of the first of these transactions; `endOffset` when there is none. */
  readonly firstOffset: number;
  /** Exclusive: the start of the corruption, or the end of a transaction whose outcome is unknown. */
  readonly endOffset: number;
}
