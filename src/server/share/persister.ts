/** The stored state of share partitions, as partition leaders and the group coordinator see it (KIP-932). */

import type { Callback } from '../../common/base/callback.ts';
import type { Uuid } from '../../common/base/uuid.ts';

/** A share partition: one partition of a topic, as one share group consumes it. */
export interface SharePartitionKey {
  readonly groupId: string;
  readonly topicId: Uuid;
  readonly partition: number;
}

/** The key as a string. Its hash selects the partition of `__share_group_state`, and it is the FindCoordinator key. */
export function sharePartitionName({ groupId, topicId, partition }: SharePartitionKey): string {
  return `${groupId}:${topicId}:${partition}`;
}

/** A range of offsets with the same delivery state and delivery count. */
export interface StateBatch {
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly deliveryState: number;
  readonly deliveryCount: number;
}

export interface StoredShareState {
  readonly stateEpoch: number;
  /** The share-partition start offset (SPSO); -1 until the partition leader has chosen one. */
  readonly startOffset: number;
  readonly stateBatches: readonly StateBatch[];
}

/** A change of the state. The batches are combined with the stored ones; a start offset of -1 keeps the stored one. */
export interface ShareStateWrite extends StoredShareState {
  readonly leaderEpoch: number;
  /** The number of records from the start offset on that are acknowledged or archived; -1 when it is unknown. */
  readonly deliveryCompleteCount: number;
}

export type ShareStateSummary = Omit<ShareStateWrite, 'stateBatches'>;

/**
 * Reads and writes share state at its coordinator, on any broker. Calls in the same event loop iteration are batched.
 * Calls for one share partition reach the coordinator in order.
 *
 * `done` is called once, asynchronously, and not at all after the broker has stopped. While the coordinator moves or
 * loads, a call is retried; eventually it fails with the last error, such as COORDINATOR_NOT_AVAILABLE. A write that
 * failed in this way may still be stored.
 */
export interface Persister {
  /** Replaces the state by an empty one. Error: FENCED_STATE_EPOCH. */
  initialize(key: SharePartitionKey, stateEpoch: number, startOffset: number, done: Callback<undefined>): void;
  /** Reads the state and fences older leaders. Errors: FENCED_LEADER_EPOCH; INVALID_REQUEST when there is no state. */
  read(key: SharePartitionKey, leaderEpoch: number, done: Callback<StoredShareState>): void;
  /** Errors: FENCED_LEADER_EPOCH, FENCED_STATE_EPOCH; INVALID_REQUEST when there is no state. */
  write(key: SharePartitionKey, state: ShareStateWrite, done: Callback<undefined>): void;
  delete(key: SharePartitionKey, done: Callback<undefined>): void;
  /** Reads without fencing anybody. The start offset is -1 when there is no state. */
  readSummary(key: SharePartitionKey, done: Callback<ShareStateSummary>): void;
}
