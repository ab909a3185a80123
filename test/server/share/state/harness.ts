import type { Callback } from '../../../../src/common/base/callback.ts';
import { KafkaError } from '../../../../src/common/base/kafka-error.ts';
import { silentLogger } from '../../../../src/common/base/logger.ts';
import { buildCoordinatorBatch } from '../../../../src/server/coordinator-common/batch.ts';
import type { CoordinatorRecord } from '../../../../src/server/coordinator-common/types.ts';
import type {
  SharePartitionKey,
  ShareStateWrite,
  StateBatch,
  StoredShareState,
} from '../../../../src/server/share/persister.ts';
import { ShareCoordinator } from '../../../../src/server/share/state/share-coordinator.ts';
import { ManualClock } from '../../../support/clock.ts';

export const KEY: SharePartitionKey = { groupId: 'group', topicId: `${'o'.repeat(21)}A`, partition: 0 };
export const NO_CHANGE: ShareStateWrite = {
  stateEpoch: 1,
  leaderEpoch: 0,
  startOffset: -1,
  deliveryCompleteCount: -1,
  stateBatches: [],
};

export function batch(firstOffset: number, lastOffset: number, deliveryState = 2, deliveryCount = 1): StateBatch {
  return { firstOffset, lastOffset, deliveryState, deliveryCount };
}

/** A share coordinator with one partition, a manual clock and a log in memory. */
export class ShareStateHarness {
  readonly clock = new ManualClock();
  /** The records by offset, deleted ones included. */
  readonly log: CoordinatorRecord[] = [];
  logStartOffset = 0;
  readonly deletedTopics = new Set<string>();
  /** False: appended records stay uncommitted until {@link commit}. */
  commitsAtOnce = true;
  readonly #uncommitted: (() => void)[] = [];
  readonly coordinator = new ShareCoordinator({
    clock: this.clock,
    logger: silentLogger,
    commitTimeoutMs: 5000,
    updatesPerSnapshot: 3,
    pruneIntervalMs: 1000,
    coldSnapshotIntervalMs: 60_000,
    messageMaxBytes: () => 1_000_000,
    partitionCount: () => 1,
    exists: ({ topicId }) => !this.deletedTopics.has(topicId),
    deleteRecords: (_partition, offset) => {
      this.logStartOffset = offset;
    },
    append: (_partition, records, onCommitted) => {
      if (this.commitsAtOnce) onCommitted();
      else this.#uncommitted.push(onCommitted);
      return this.log.push(...records) - records.length;
    },
  });

  constructor() {
    this.load();
  }

  /** Drops the state and loads it from the log. */
  load(): void {
    const loader = this.coordinator.runtime.onElection(0);
    if (this.log.length > 0) {
      const bytes = buildCoordinatorBatch(this.log.slice(this.logStartOffset), 0);
      bytes.writeBigInt64BE(BigInt(this.logStartOffset));
      loader.replayBatches(bytes);
    }
    loader.finish();
  }

  commit(): void {
    for (const onCommitted of this.#uncommitted.splice(0)) onCommitted();
  }

  initialize(stateEpoch: number, startOffset: number, key = KEY) {
    return resultOf<undefined>((done) => this.coordinator.initialize(key, stateEpoch, startOffset, done));
  }

  read(leaderEpoch = 0, key = KEY) {
    return resultOf<StoredShareState>((done) => this.coordinator.read(key, leaderEpoch, done));
  }

  write(change: Partial<ShareStateWrite>, key = KEY) {
    return resultOf<undefined>((done) => this.coordinator.write(key, { ...NO_CHANGE, ...change }, done));
  }
}

/** The result of a call, the name of its error, or `waits`. */
export function resultOf<R>(call: (done: Callback<R>) => void): R | string {
  let outcome: R | string = 'waits';
  call((result) => {
    outcome = result instanceof KafkaError ? result.errorName : result;
  });
  return outcome;
}
