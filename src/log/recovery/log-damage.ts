/** A part of a log whose records cannot be read: its bytes are damaged, or the file ends before them. */
export interface LogDamage {
  /** The file, and the position in it where the damage starts. */
  readonly path: string;
  readonly position: number;
  /** The number of damaged bytes in the file; 0 when the bytes are missing. */
  readonly sizeBytes: number;
  /** The offsets that may have been there: `firstOffset` up to, but without, `nextOffset`, where valid records continue. */
  readonly firstOffset: number;
  readonly nextOffset: number;
  readonly kind: 'damaged' | 'missing';
}

/** Damage in a log with transactions. It may hide the markers of the transactions that were open before it. */
export interface DoubtfulRange {
  /** The start of the first of these transactions, or of the damage when there is none. */
  readonly firstOffset: number;
  readonly damage: LogDamage;
}
