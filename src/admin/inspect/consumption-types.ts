/** The types that describe a group's consumption. The web UI shares them, so this file imports nothing. */

/** Each record is in exactly one of these counts. */
export interface ConsumptionCounts {
  /** The broker has sent them to a consumer of the group, and that consumer has committed past them. */
  readonly read: number;
  /** The group has yet to commit them. This is its lag. */
  readonly waiting: number;
  /** The group has gone past them without getting them. */
  readonly skipped: number;
  /** They were deleted before the group got them. */
  readonly deleted: number;
  readonly unknown: number;
}

/** `latest`: the consumer began at the end of the partition. `seed`: a seed or a test call has set the offset. */
export const SKIP_CAUSES = ['latest', 'reset', 'seek', 'seed'] as const;
export type SkipCause = (typeof SKIP_CAUSES)[number];

/** A topic was deleted and created again while the group had offsets in it, or a connected consumer. */
export interface TopicRecreation {
  readonly oldTopicId: string;
  readonly newTopicId: string;
}

/** Records of one partition that a group has not received for one cause. */
export interface MissedRecords<Cause = SkipCause | 'deleted'> {
  readonly topic: string;
  readonly partition: number;
  /** The first offset that was passed. */
  readonly offset: number;
  readonly count: number;
  readonly cause: Cause;
}

/** The records of one partition that a share group archived at its delivery count limit. They count as read. */
export interface DroppedRecords {
  /** The lowest of their offsets. */
  readonly offset: number;
  readonly count: number;
  /** The limit at the last drop, and the time of that drop. */
  readonly deliveryLimit: number;
  readonly timeMs: number;
}

/**
 * Why records are `unknown`. `no-history`: a broker did not report its fetch history. `history-lost`: it was lost
 * in a restart or evicted. `uncommitted`: a consumer received them and did not commit them. `ambiguous`: the fetches
 * match several consumers. `deleted`: a share group may have acknowledged records before they were deleted.
 */
export type UnknownCause = 'no-history' | 'history-lost' | 'uncommitted' | 'ambiguous' | 'deleted';

export interface PartitionConsumption {
  readonly counts: ConsumptionCounts;
  readonly missed: readonly MissedRecords[];
  /** The time at which the group has last gone past deleted records; null when it has not, or has yet to. */
  readonly lastDataLossAtMs: number | null;
  /** The deleted records after the committed offset that the group did not receive, or may not have. */
  readonly deletedUnreadCount: number;
  /** The part of `counts.unknown` that was deleted before the group committed it, with its first offset. */
  readonly deletedUncommitted?: { readonly offset: number; readonly count: number };
  /** The part of `counts.unknown` that still exists, and that a consumer passed after another had fetched and not committed it. */
  readonly passedUncommitted?: { readonly offset: number; readonly count: number };
  /** The part of `counts.unknown` that may be lag, because nothing is committed in the partition. */
  readonly possibleLag: number;
  /** Null when no record is unknown. */
  readonly unknownCause: UnknownCause | null;
  /** The unknown records that either this group or another consumer with the same client id has skipped. */
  readonly ambiguousSkip?: { readonly clientId: string; readonly count: number };
  /** Set when the group has skipped the first records of a recreated topic. */
  readonly recreated?: TopicRecreation;
  /** The next offset that the group will consume; null when unknown. */
  readonly next: number | null;
  /** Set when the number of skipped records includes offsets that may have no record. */
  readonly isSkipEstimate?: true;
  readonly dropped?: DroppedRecords;
}
