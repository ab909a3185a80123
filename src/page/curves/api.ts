/** The answer to GET /_/curves/topics/TOPIC and /_/curves/groups/GROUP. */
export interface Curves {
  /** Empty when nothing is known. */
  readonly timesMs: readonly number[];
  /** A value for each time; null = unknown. Records and bytes are per second. */
  readonly values: Readonly<Partial<Record<CurveName, readonly (number | null)[]>>>;
  readonly marks: readonly Mark[];
  /** Sentences that say what is missing. */
  readonly notes: readonly string[];
}

export type CurveName = 'recordsIn' | 'bytesIn' | 'recordsOut' | 'bytesOut' | 'lag';

export interface Mark {
  readonly timeMs: number;
  readonly kind: 'rebalance' | 'failover';
  readonly text: string;
}
