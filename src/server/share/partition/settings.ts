/** The configs of a share group that decide how its records are delivered. */
export interface DeliverySettings {
  readonly lockDurationMs: number;
  readonly deliveryCountLimit: number;
  /** The maximum number of in-flight offsets: the distance between the share partition's start and end offset. */
  readonly maxRecordLocks: number;
  readonly mayRenew: boolean;
  readonly readsCommitted: boolean;
  /** Where a new share partition starts. A number is the `by_duration` value in ms. */
  readonly autoOffsetReset: 'earliest' | 'latest' | number;
  /** Undefined when the group has none, or share.version is below 2. */
  readonly deadLetterTopic: string | undefined;
  /** True when a dead letter has the key and the value of its record. */
  readonly copiesRecords: boolean;
}
