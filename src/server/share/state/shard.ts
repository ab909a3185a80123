import type { Clock } from '../../../common/base/clock.ts';
import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { Reader } from '../../../common/protocol/reader.ts';
import { decodeValue } from '../../coordinator-common/record-codec.ts';
import type { ShardServices } from '../../coordinator-common/shard.ts';
import { TimerSlot } from '../../coordinator-common/timer-slot.ts';
import type { CoordinatorRecord, CoordinatorState } from '../../coordinator-common/types.ts';
import { type SharePartitionKey, sharePartitionName } from '../persister.ts';
import { shareSnapshotKey, shareSnapshotValue, shareUpdateKey, shareUpdateValue } from './record-schemas.ts';
import { newSnapshotRecord, StoredSharePartition } from './stored-partition.ts';

export interface ShareShardOptions {
  readonly clock: Clock;
  /** share.coordinator.state.topic.prune.interval.ms */
  readonly pruneIntervalMs: number;
  /** share.coordinator.cold.partition.snapshot.interval.ms */
  readonly coldSnapshotIntervalMs: number;
  /** True when the topic exists and has the partition. */
  exists(key: SharePartitionKey): boolean;
  /** Deletes the records below `offset` from a partition of `__share_group_state`. */
  deleteRecords(partition: number, offset: number): void;
}

/**
 * The share partitions of one partition of `__share_group_state`. Updates share their key, so the topic cannot be
 * compacted. The shard deletes the records before its oldest snapshot instead, and renews snapshots that are old.
 */
export class ShareShard implements CoordinatorState {
  /** The share partitions by {@link sharePartitionName}. */
  readonly partitions = new Map<string, StoredSharePartition>();
  readonly services: ShardServices;
  readonly #options: ShareShardOptions;
  readonly #pruneTimer = new TimerSlot();
  readonly #snapshotTimer = new TimerSlot();
  #lastRecordOffset = 0;

  constructor(services: ShardServices, options: ShareShardOptions) {
    this.services = services;
    this.#options = options;
  }

  apply(record: CoordinatorRecord, recordOffset: number): undefined {
    const reader = new Reader(record.key);
    const recordType = reader.int16();
    const isSnapshot = recordType === shareSnapshotKey.apiKey;
    const version = record.value === null ? 0 : new Reader(record.value).int16();
    if ((!isSnapshot && recordType !== shareUpdateKey.apiKey) || version !== 0) {
      throw new KafkaError('UNSUPPORTED_VERSION', `record type ${recordType} in version ${version} is unknown`);
    }
    // Both record types have the same key fields.
    const key = shareSnapshotKey.decode(reader, 0);
    const name = sharePartitionName(key);
    const stored = () => getOrInsert(this.partitions, name, () => new StoredSharePartition(key, recordOffset));
    this.#lastRecordOffset = recordOffset;
    if (isSnapshot) {
      const snapshot = decodeValue(shareSnapshotValue, record.value);
      if (snapshot === null) this.partitions.delete(name);
      else stored().applySnapshot(snapshot, recordOffset);
    } else {
      const update = decodeValue(shareUpdateValue, record.value);
      if (update !== null) stored().applyUpdate(update);
    }
  }

  /** Share state is never part of a transaction. */
  endTransaction(): void {}

  onLoaded(): void {
    this.#schedulePeriodic(this.#pruneTimer, this.#options.pruneIntervalMs, () => this.#prune());
    this.#schedulePeriodic(this.#snapshotTimer, this.#options.coldSnapshotIntervalMs, () => {
      // A topic may have been deleted while this partition had no leader.
      this.dropDeletedTopics();
      this.#snapshotColdPartitions();
    });
  }

  onUnloaded(): void {
    this.#pruneTimer.cancel();
    this.#snapshotTimer.cancel();
  }

  dropDeletedTopics(): void {
    const deleted = [...this.partitions.values()].filter(({ key }) => !this.#options.exists(key));
    this.services.writeNonAtomic(deleted.map(({ key }) => newSnapshotRecord(key, null)));
  }

  #schedulePeriodic(timer: TimerSlot, intervalMs: number, task: () => void): void {
    timer.set(this.services.timers, intervalMs, () => {
      this.#schedulePeriodic(timer, intervalMs, task);
      task();
    });
  }

  #prune(): void {
    let offset = this.#lastRecordOffset;
    for (const { firstNeededOffset } of this.partitions.values()) offset = Math.min(offset, firstNeededOffset);
    if (offset === 0) return;
    // A snapshot replaces older records only when it is committed.
    this.services.afterPendingWrites((error) => {
      if (error === undefined) this.#options.deleteRecords(this.services.partition, offset);
    });
  }

  #snapshotColdPartitions(): void {
    const partitions = [...this.partitions.values()];
    if (partitions.every(({ isCold }) => isCold)) return;
    const { clock, coldSnapshotIntervalMs } = this.#options;
    const nowMs = clock.nowMs();
    const old = partitions.filter(({ snapshotTimestampMs }) => nowMs - snapshotTimestampMs >= coldSnapshotIntervalMs);
    this.services.writeNonAtomic(old.map((stored) => stored.coldSnapshotRecord(nowMs)));
  }
}
