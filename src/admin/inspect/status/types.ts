/** The input from which a group's status is derived. It is serialized as JSON; all times are wall-clock times. */

import type { TopicPartition } from '../../../common/base/topic-partition.ts';
import type {
  CoordinatedGroup,
  FetchHistoryView,
  OffsetSample,
  RejectionSummary,
} from '../../../server/broker/operations.ts';
import type { PartitionConsumption } from '../consumption-types.ts';
import type { OptionalSuggestion } from '../suggestion.ts';
import type { OpenTransaction } from '../transactions.ts';
import type { StatusFields } from './kinds.ts';

export type { GroupStatus, RecordPosition } from './kinds.ts';

/** The result of one status check: the fields of a status that depend on the diagnosis. `sentence` is the message. */
export type Assessment = Pick<StatusFields, 'kind' | 'severity' | 'rule' | 'sentence'> &
  Partial<Omit<StatusFields, 'group' | 'lag' | 'lagMs' | 'records' | 'missed' | 'summary' | 'hasHistory'>> &
  (OptionalSuggestion | { readonly command?: never; readonly commandPurpose?: never });

export interface MemberEvidence {
  readonly memberId: string;
  readonly clientId: string;
  readonly host: string;
  readonly isStatic: boolean;
  readonly topics: readonly string[];
}

/** A partition of a topic that the group reads, or has read. */
export interface PartitionEvidence extends TopicPartition {
  readonly memberId: string | null;
  readonly committed: number | null;
  /** Null when its leader has not responded. */
  readonly log: { readonly startOffset: number; readonly endOffset: number } | null;
  /**
   * The group's position: its committed offset, or else the offset at which its consumer began; null when neither is
   * known.
   */
  readonly next: number | null;
  /** The records from `next` on; null without `next` or `log`. */
  readonly lag: number | null;
  readonly isLagEstimate?: true;
  /** The group's consumption of the partition; undefined without `log`. */
  readonly consumption?: PartitionConsumption;
  /** The timestamp of the record at `next`. It is only read when `endOffsetHistory` does not show its arrival. */
  readonly nextRecordMs: number | null;
  /** The offset of the first record from `next` on. It is only read when a consumer may have failed at that record. */
  readonly nextRecordOffset?: number | undefined;
  /** The recent changes of the committed offset, oldest first. */
  readonly commitHistory: readonly OffsetSample[];
  readonly isHistoryTruncated: boolean;
  /** Samples of the end offset, oldest first. */
  readonly endOffsetHistory: readonly OffsetSample[];
  /** The fetch histories of all clients that may consume for the group. */
  readonly fetchHistories: readonly FetchHistoryView[];
  /** The oldest open transaction. */
  readonly transaction: OpenTransaction | null;
}

export interface GroupEvidence {
  readonly nowMs: number;
  readonly groupId: string;
  readonly groupType: string;
  readonly state: string;
  readonly assignor: string;
  /** False when its coordinator has not reported its members and offsets. */
  readonly isDescribed: boolean;
  readonly members: readonly MemberEvidence[];
  readonly partitions: readonly PartitionEvidence[];
  /** The open transactions that may hold offsets of the group, the oldest first. */
  readonly pendingOffsets: readonly OpenTransaction[];
  /** The coordinator's history of the group; null on an external cluster. */
  readonly history: Omit<CoordinatedGroup, 'groupId' | 'commits' | 'topics' | 'topicsSinceMs'> | null;
  /** Without coordinator history: the time of the first observation. Nothing is known about earlier commits. */
  readonly watchedSinceMs: number | null;
  /** True when a share group has acknowledged records in the last seconds. */
  readonly hasShareMoved: boolean;
  /** The rejections that may concern the group; missing when there are none. */
  readonly rejections?: readonly RejectionSummary[];
}
