/** The response to GET /_/curves/topics/TOPIC and /_/curves/groups/GROUP. */
export interface ChartData {
  /** Empty when nothing is known. */
  readonly timesMs: readonly number[];
  /** A value for each time; null = unknown. Records and bytes are per second. */
  readonly values: Readonly<Partial<Record<SeriesName, readonly (number | null)[]>>>;
  readonly marks: readonly ChartMarker[];
  /** Messages about missing data. */
  readonly notes: readonly string[];
}

export type SeriesName = 'recordsIn' | 'bytesIn' | 'recordsOut' | 'bytesOut' | 'lag';

export interface ChartMarker {
  readonly timeMs: number;
  readonly kind: 'rebalance' | 'failover';
  readonly text: string;
}
