import type { Callback } from '../../../common/base/callback.ts';
import { SHARE_STATE_TOPIC } from '../../../common/base/internal-topics.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { errorNameOf } from '../../../common/protocol/error-codes.ts';
import { coordinatorError } from '../../coordinator-common/errors.ts';
import { CoordinatorRuntime, type CoordinatorRuntimeOptions } from '../../coordinator-common/runtime.ts';
import type { CoordinatorRecord } from '../../coordinator-common/types.ts';
import {
  type Persister,
  type SharePartitionKey,
  type ShareStateSummary,
  type ShareStateWrite,
  type StoredShareState,
  sharePartitionName,
} from '../persister.ts';
import { ShareShard, type ShareShardOptions } from './shard.ts';
import { newSnapshotRecord, type StoredSharePartition } from './stored-partition.ts';

export interface ShareCoordinatorOptions
  extends ShareShardOptions,
    Omit<CoordinatorRuntimeOptions<ShareShard>, 'topic' | 'createState'> {
  /** share.coordinator.snapshot.update.records.per.snapshot */
  readonly updatesPerSnapshot: number;
}

/** The records to write, and the result to report once they are committed. */
interface OperationResult<R> {
  readonly records: readonly CoordinatorRecord[];
  readonly result: R;
}

const NO_STATE: ShareStateSummary = { stateEpoch: 0, leaderEpoch: 0, startOffset: -1, deliveryCompleteCount: -1 };
/** No snapshot with this many batches fits into a log with the default message.max.bytes, and no leader has so many. */
const MAX_BATCHES_PER_WRITE = 100_000;

/**
 * The share coordinator of one broker (KIP-932). It implements Persister, but only for the partitions of
 * `__share_group_state` that this broker leads, and may invoke callbacks synchronously.
 *
 * The topic is pruned, not compacted, because all updates of a share partition have one key. Idle share partitions get
 * new snapshots, or their old ones would keep the log from shrinking.
 */
export class ShareCoordinator implements Persister {
  readonly runtime: CoordinatorRuntime<ShareShard>;
  readonly #options: ShareCoordinatorOptions;

  constructor(options: ShareCoordinatorOptions) {
    this.#options = options;
    this.runtime = new CoordinatorRuntime({
      ...options,
      topic: SHARE_STATE_TOPIC,
      createState: (services) => new ShareShard(services, options),
    });
  }

  onTopicsDeleted(): void {
    for (const shard of this.runtime.activeStates) shard.dropDeletedTopics();
  }

  initialize(key: SharePartitionKey, stateEpoch: number, startOffset: number, done: Callback<undefined>): void {
    this.#runOperation(key, done, (stored) => {
      requireNotNegative(stateEpoch, 'state epoch');
      if (stored !== undefined && stored.stateEpoch > stateEpoch) throw new KafkaError('FENCED_STATE_EPOCH');
      const nowMs = this.#options.clock.nowMs();
      const record = newSnapshotRecord(key, {
        snapshotEpoch: (stored?.snapshotEpoch ?? -1) + 1,
        stateEpoch,
        startOffset,
        deliveryCompleteCount: startOffset === -1 ? -1 : 0,
        createTimestamp: nowMs,
        writeTimestamp: nowMs,
      });
      return { records: [record], result: undefined };
    });
  }

  read(key: SharePartitionKey, leaderEpoch: number, done: Callback<StoredShareState>): void {
    const { updatesPerSnapshot, clock } = this.#options;
    this.#runOperation(key, done, (stored) => {
      requireNotNegative(leaderEpoch, 'leader epoch');
      requireCurrentLeader(stored, leaderEpoch, 'Read');
      const { stateEpoch, startOffset, deliveryCompleteCount } = stored;
      const result = { stateEpoch, startOffset, stateBatches: stored.stateBatches() };
      if (leaderEpoch === stored.leaderEpoch) return { records: [], result };
      const change = { leaderEpoch, startOffset, deliveryCompleteCount, stateBatches: [] };
      return { records: [stored.changeRecord(change, updatesPerSnapshot, clock.nowMs())], result };
    });
  }

  write(key: SharePartitionKey, state: ShareStateWrite, done: Callback<undefined>): void {
    const { updatesPerSnapshot, clock } = this.#options;
    this.#runOperation(key, done, (stored) => {
      requireNotNegative(state.leaderEpoch, 'leader epoch');
      requireNotNegative(state.stateEpoch, 'state epoch');
      requireCurrentLeader(stored, state.leaderEpoch, 'Write');
      if (stored.stateEpoch > state.stateEpoch) throw new KafkaError('FENCED_STATE_EPOCH');
      if (state.stateBatches.length > MAX_BATCHES_PER_WRITE) {
        throw new KafkaError(
          'INVALID_REQUEST',
          `A write cannot have more than ${MAX_BATCHES_PER_WRITE} state batches.`,
        );
      }
      // Only a read changes the leader epoch.
      const change = { ...state, leaderEpoch: stored.leaderEpoch };
      return { records: [stored.changeRecord(change, updatesPerSnapshot, clock.nowMs())], result: undefined };
    });
  }

  delete(key: SharePartitionKey, done: Callback<undefined>): void {
    this.#runOperation(key, done, (stored) => ({
      records: stored === undefined ? [] : [newSnapshotRecord(key, null)],
      result: undefined,
    }));
  }

  readSummary(key: SharePartitionKey, done: Callback<ShareStateSummary>): void {
    this.#runOperation(key, done, (stored) => {
      const { stateEpoch, leaderEpoch, startOffset, deliveryCompleteCount } = stored ?? NO_STATE;
      return { records: [], result: { stateEpoch, leaderEpoch, startOffset, deliveryCompleteCount } };
    });
  }

  // The order of the checks is that of Kafka's ShareCoordinatorShard.
  #runOperation<R>(
    key: SharePartitionKey,
    done: Callback<R>,
    operation: (stored: StoredSharePartition | undefined) => OperationResult<R>,
  ): void {
    const name = sharePartitionName(key);
    this.runtime.runForKey<R | KafkaError>(name, done, toError, (shard, respond) => {
      requireNotNegative(key.partition, 'partition id');
      const operationResult = operation(shard.partitions.get(name));
      if (!this.#options.exists(key)) throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION');
      shard.services.write(operationResult, (error) =>
        respond(error === undefined ? operationResult.result : coordinatorError(error)),
      );
    });
  }
}

function toError(errorCode: number, message: string | null): KafkaError {
  return new KafkaError(errorNameOf(errorCode), message ?? undefined);
}

function requireNotNegative(value: number, name: string): void {
  if (value < 0) throw new KafkaError('INVALID_REQUEST', `The ${name} cannot be a negative number.`);
}

function requireCurrentLeader(
  stored: StoredSharePartition | undefined,
  leaderEpoch: number,
  operation: 'Read' | 'Write',
): asserts stored {
  if (stored === undefined) {
    throw new KafkaError('INVALID_REQUEST', `${operation} operation on uninitialized share partition not allowed.`);
  }
  if (stored.highestLeaderEpoch > leaderEpoch) throw new KafkaError('FENCED_LEADER_EPOCH');
}
