import { encodeKey, encodeValue } from '../../coordinator-common/record-codec.ts';
import type { CoordinatorRecord } from '../../coordinator-common/types.ts';
import type { SharePartitionKey, ShareStateWrite, StateBatch } from '../persister.ts';
import {
  type ShareSnapshotValue,
  type ShareSnapshotValueInput,
  type ShareUpdateValue,
  shareSnapshotKey,
  shareSnapshotValue,
  shareUpdateKey,
  shareUpdateValue,
} from './record-schemas.ts';
import { combineBatches, maxProgress } from './state-batches.ts';

/** More batches force a snapshot. The log rejects a snapshot that is too large, so a peer cannot grow the state for ever. */
const MAX_UNCOMBINED_BATCHES = 20_000;

/** The record of a snapshot; a null value deletes the share partition. */
export function newSnapshotRecord(key: SharePartitionKey, value: ShareSnapshotValueInput | null): CoordinatorRecord {
  return { key: encodeKey(shareSnapshotKey, key), value: value && encodeValue(shareSnapshotValue, value) };
}

/** The state of a share partition at its coordinator: the last snapshot and the updates after it. */
export class StoredSharePartition {
  readonly key: SharePartitionKey;
  snapshotEpoch = 0;
  stateEpoch = 0;
  leaderEpoch = 0;
  /** The epoch that fences older leaders. Unlike `leaderEpoch`, it stays when the state is initialised again. */
  highestLeaderEpoch = -1;
  startOffset = -1;
  deliveryCompleteCount = -1;
  /** The offset in the log from which on the records are needed to build this state. */
  firstNeededOffset: number;
  snapshotTimestampMs = 0;
  #createTimestampMs = 0;
  #updateCount = 0;
  /** Updates only add to this list. It is combined when it is read, which is rare. */
  #batches: StateBatch[] = [];
  #updateKey: Buffer | undefined;

  constructor(key: SharePartitionKey, recordOffset: number) {
    this.key = key;
    this.firstNeededOffset = recordOffset;
  }

  /** True when the last record is a cold snapshot: the unchanged state, written again so that the log can be pruned. */
  get isCold(): boolean {
    return this.#updateCount === 0 && this.#createTimestampMs !== this.snapshotTimestampMs;
  }

  stateBatches(): StateBatch[] {
    return combineBatches(this.#batches, this.startOffset);
  }

  applySnapshot(snapshot: ShareSnapshotValue, recordOffset: number): void {
    this.#batches = [];
    this.applyUpdate(snapshot);
    this.#updateCount = 0;
    this.snapshotEpoch = snapshot.snapshotEpoch;
    this.stateEpoch = snapshot.stateEpoch;
    this.startOffset = snapshot.startOffset;
    this.#createTimestampMs = snapshot.createTimestamp;
    this.snapshotTimestampMs = snapshot.writeTimestamp;
    this.firstNeededOffset = recordOffset;
  }

  applyUpdate({ leaderEpoch, startOffset, deliveryCompleteCount, stateBatches }: ShareUpdateValue): void {
    if (leaderEpoch !== -1) this.leaderEpoch = leaderEpoch;
    if (startOffset !== -1) this.startOffset = startOffset;
    this.highestLeaderEpoch = Math.max(this.highestLeaderEpoch, leaderEpoch);
    this.deliveryCompleteCount = deliveryCompleteCount;
    for (const batch of stateBatches) this.#batches.push(batch);
    this.#updateCount++;
  }

  /** The record of a change: an update, or a snapshot after `updatesPerSnapshot` updates. */
  changeRecord(
    change: Omit<ShareStateWrite, 'stateEpoch'>,
    updatesPerSnapshot: number,
    nowMs: number,
  ): CoordinatorRecord {
    const { snapshotEpoch } = this;
    const { startOffset, deliveryCompleteCount } = maxProgress(this, change);
    const isSnapshot = this.#updateCount >= updatesPerSnapshot || this.#batches.length > MAX_UNCOMBINED_BATCHES;
    const stateBatches = combineBatches(
      isSnapshot ? this.#batches.concat(change.stateBatches) : change.stateBatches,
      startOffset,
    );
    const value = { snapshotEpoch, leaderEpoch: change.leaderEpoch, startOffset, deliveryCompleteCount, stateBatches };
    if (isSnapshot) return this.#nextSnapshot({ ...value, createTimestamp: nowMs }, nowMs);
    this.#updateKey ??= encodeKey(shareUpdateKey, this.key);
    return { key: this.#updateKey, value: encodeValue(shareUpdateValue, value) };
  }

  /** A snapshot of the unchanged state. It makes the older records unnecessary. */
  coldSnapshotRecord(nowMs: number): CoordinatorRecord {
    const { leaderEpoch, startOffset, deliveryCompleteCount } = this;
    const value = { leaderEpoch, startOffset, deliveryCompleteCount, stateBatches: this.stateBatches() };
    return this.#nextSnapshot({ ...value, createTimestamp: this.#createTimestampMs }, nowMs);
  }

  #nextSnapshot(value: ShareSnapshotValueInput, writeTimestamp: number): CoordinatorRecord {
    const { key, stateEpoch, snapshotEpoch } = this;
    return newSnapshotRecord(key, { ...value, stateEpoch, snapshotEpoch: snapshotEpoch + 1, writeTimestamp });
  }
}
