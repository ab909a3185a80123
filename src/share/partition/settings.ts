/** The configs of a share group that decide how its records are delivered. */
export interface DeliverySettings {
  readonly lockDurationMs: number;
  readonly deliveryCountLimit: number;
  /** The largest distance between the first record that is not done and the next new one. */
  readonly maxRecordLocks: number;
  readonly mayRenew: boolean;
  readonly readsCommitted: boolean;
  /** The place where a new share partition starts. A number is the age of its first record in ms. */
  readonly autoOffsetReset: 'earliest' | 'latest' | number;
  /** Undefined when the group has none, or share.version is below 2. */
  readonly deadLetterTopic: string | undefined;
  /** True when a dead letter has the key and the value of its record. */
  readonly copiesRecords: boolean;
}
