/** The form of the account of a group's records. The browser shares it, so this file imports nothing. */

/** Each record is in exactly one of these counts. */
export interface RecordCounts {
  /** The broker has sent them to a reader of the group, and that reader has committed past them. */
  readonly read: number;
  /** The group has yet to commit them. This is its lag. */
  readonly waiting: number;
  /** The group has gone past them without getting them. */
  readonly skipped: number;
  /** They were deleted before the group got them. */
  readonly deleted: number;
  readonly unknown: number;
}

/** `latest`: the reader began at the end of the partition. `seed`: a seed or a test call has set the offset. */
export const SKIP_CAUSES = ['latest', 'reset', 'seek', 'seed'] as const;
export type SkipCause = (typeof SKIP_CAUSES)[number];

/** Records of one partition that a group has not got for one cause. */
export interface MissedRecords<Cause = SkipCause | 'deleted'> {
  readonly topic: string;
  readonly partition: number;
  /** The first offset that was passed. */
  readonly offset: number;
  readonly count: number;
  readonly cause: Cause;
}

/** The records of one partition that a share group has given up at its delivery limit. They count as read. */
export interface DroppedRecords {
  /** The lowest of their offsets. */
  readonly offset: number;
  readonly count: number;
  /** The limit at the last drop, and the time of that drop. */
  readonly deliveryLimit: number;
  readonly timeMs: number;
}

/**
 * The reason why records are not accounted for. `no-account`: a broker has not told what it has sent. `forgotten`: it has restarted
 * since, or the history has outgrown its limit. `reset`: a reset has passed records that a reader may have handled.
 * `unclear`: the fetches fit more than one story. `deleted`: a share group may have finished records before they were deleted.
 */
export type Doubt = 'no-account' | 'forgotten' | 'reset' | 'unclear' | 'deleted';

export interface PartitionAccount {
  readonly counts: RecordCounts;
  readonly missed: readonly MissedRecords[];
  /** The time at which the group has last gone past deleted records; null when it has not, or has yet to. */
  readonly lossMs: number | null;
  /** The deleted records after the commit that the group has not got, or may not have got. */
  readonly pendingLoss: number;
  /** The part of `counts.unknown` that may still wait, because nothing is committed in the partition. */
  readonly mayWait: number;
  /** Null when no record is unknown. */
  readonly doubt: Doubt | null;
  /** The offset at which the group goes on; null when that is not known. */
  readonly next: number | null;
  /** Set when the number of skipped records includes offsets that may have no record. */
  readonly isSkipEstimate?: true;
  /** Set when the group has passed records that are deleted by now, and no broker remembers whether it got them. */
  readonly hasForgottenPast?: true;
  readonly dropped?: DroppedRecords;
}
