import type { Clock } from '../../../common/base/clock.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { Logger } from '../../../common/base/logger.ts';
import { codecName } from '../../../common/records/compression.ts';
import { buildCoordinatorBatch } from '../../coordinator-common/batch.ts';
import type { CoordinatorRuntime, PartitionLoader } from '../../coordinator-common/runtime.ts';
import type {
  AppendRecords,
  CoordinatorRecord,
  CoordinatorState,
  VerifiedProducer,
} from '../../coordinator-common/types.ts';
import { immediateStep, runSyncSteps } from '../../log/directories/sync-steps.ts';
import type { CorruptionRegistry } from '../../log/recovery/corruption-registry.ts';
import type { CoordinatorPartitions } from './coordinator-partitions.ts';
import type { Partition } from './partition.ts';
import type { ReplicaManager } from './replica-manager.ts';

/** The bytes per read when a partition is loaded. Loading yields to the event loop after BYTES_PER_TICK. */
const READ_BYTES = 1024 * 1024;
const BYTES_PER_TICK = 4 * READ_BYTES;
const LOAD_RETRY_MS = 1000;
/**
 * A coordinator waits this long for the repair of corrupt records. Then it skips them, so that the others are
 * available.
 */
const REPAIR_WAIT_MS = 120_000;

/** An append that is not yet committed. */
interface PendingAppend {
  readonly requiredOffset: number;
  readonly onCommitted: (error?: KafkaError) => void;
}

export interface CoordinatorHostOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly replicaManager: ReplicaManager;
  readonly corruptionRegistry: CorruptionRegistry;
  readonly coordinatorPartitions: Pick<CoordinatorPartitions, 'countOf'>;
}

type HostedRuntime = Pick<
  CoordinatorRuntime<CoordinatorState>,
  'onElection' | 'onResignation' | 'onTransactionMarker' | 'shutdown'
>;

export interface LoadOptions {
  /** The bytes per read. */
  readonly readBytes?: number;
  /** The compression of new batches; default: none. */
  readonly codecId?: number;
  /** True when loading ends only after the high watermark has reached the end of the log. */
  readonly waitsForReplicas?: boolean;
}

/**
 * Runs the coordinators of the partitions that this broker leads: loads the partitions, appends records, and reports
 * when these are committed.
 *
 * Pending appends are completed in a loop, because a response starts the connection's next request, which may append
 * again. A corrupt partition with other replicas stays loading for up to two minutes, because a missing record could
 * abort half of a committed transaction. After that, or with one replica, the corrupt records are skipped.
 */
export class CoordinatorHost {
  readonly #options: CoordinatorHostOptions;
  readonly #runtimes = new Map<string, HostedRuntime>();
  readonly #loadOptions = new Map<string, LoadOptions>();
  readonly #pendingAppends = new Map<Partition, PendingAppend[]>();
  readonly #completing = new Set<Partition>();
  readonly #stopWatching = new Map<Partition, () => void>();
  #isShutDown = false;

  constructor(options: CoordinatorHostOptions) {
    this.#options = options;
  }

  /** Registers the coordinator of a topic. Must be called before this broker leads a partition of it. */
  add(topic: string, runtime: HostedRuntime, loadOptions: LoadOptions = {}): void {
    this.#loadOptions.set(topic, loadOptions);
    this.#runtimes.set(topic, runtime);
    if (this.#isShutDown) runtime.shutdown();
  }

  /** The number of partitions over which a coordinator spreads its keys; undefined while its topic does not exist. */
  partitionCountOf(topic: string): number | undefined {
    return this.#options.coordinatorPartitions.countOf(topic);
  }

  /** Returns the function that appends a coordinator's records to its topic. */
  appenderTo(topic: string): AppendRecords {
    return (index, records, onCommitted, transaction) =>
      this.#append(this.#options.replicaManager.getOrThrow(topic, index), records, onCommitted, transaction);
  }

  /** Deletes committed records that newer ones have replaced. The newer ones are synced first, to survive a power loss. */
  deleteRecords(topic: string, index: number, offset: number): void {
    const partition = this.#options.replicaManager.get(topic, index);
    if (partition === undefined || offset <= partition.log.logStartOffset) return;
    const { leaderEpoch } = partition;
    runSyncSteps(
      [(done) => partition.log.flushInBackground(done), immediateStep(() => partition.deleteRecords(offset))],
      () => !partition.isLeader || partition.leaderEpoch !== leaderEpoch,
      (error) => {
        if (error !== undefined)
          this.#options.logger.warn(`${partition} keeps its records below offset ${offset} for now: ${error}`);
      },
    );
  }

  #append(
    partition: Partition,
    records: readonly CoordinatorRecord[],
    onCommitted: (error?: KafkaError) => void,
    transaction: VerifiedProducer | undefined,
  ): number {
    const { replicaManager } = this.#options;
    const codec = codecName(this.#loadOptions.get(partition.topic)?.codecId ?? 0);
    const batch = buildCoordinatorBatch(records, this.#options.clock.nowMs(), transaction, codec);
    const verificationGuard = transaction?.verificationGuard;
    const { baseOffset, lastOffset } = replicaManager.appendInternal(partition, [batch], { verificationGuard });
    this.#awaitReplicas(partition, lastOffset + 1, onCommitted);
    return baseOffset;
  }

  #awaitReplicas(partition: Partition, requiredOffset: number, onCommitted: (error?: KafkaError) => void): void {
    const waiting = this.#pendingAppends.get(partition);
    if (waiting === undefined && partition.log.highWatermark >= requiredOffset) {
      onCommitted();
      return;
    }
    if (waiting !== undefined) {
      waiting.push({ requiredOffset, onCommitted });
      return;
    }
    this.#pendingAppends.set(partition, [{ requiredOffset, onCommitted }]);
    this.#stopWatching.set(
      partition,
      this.#options.replicaManager.watch(partition, () => this.#completePending(partition)),
    );
  }

  /** Called when a transaction marker was appended to a partition of any topic. */
  markerAppended({ topic, partition }: Partition, producerId: number, isCommit: boolean): void {
    this.#runtimes.get(topic)?.onTransactionMarker(partition, producerId, isCommit);
  }

  #completePending(partition: Partition): void {
    const waiting = this.#pendingAppends.get(partition);
    // A response may start the next request of its connection. If that request appends records, the outer call
    // completes them.
    if (waiting === undefined || this.#completing.has(partition)) return;
    this.#completing.add(partition);
    try {
      this.#completeCommitted(partition, waiting);
    } finally {
      this.#completing.delete(partition);
    }
    if (waiting.length > 0) return;
    this.#pendingAppends.delete(partition);
    this.#stopWatching.get(partition)?.();
    this.#stopWatching.delete(partition);
  }

  #completeCommitted(partition: Partition, waiting: PendingAppend[]): void {
    let next = waiting[0];
    while (next !== undefined) {
      if (partition.isLeader && partition.log.highWatermark < next.requiredOffset) return;
      waiting.shift();
      next.onCommitted(
        partition.isLeader ? undefined : new KafkaError('NOT_LEADER_OR_FOLLOWER', `${partition} has a new leader`),
      );
      next = waiting[0];
    }
  }

  /** Called when this broker becomes or is no longer the leader of a partition of any topic. */
  leadershipChanged(partition: Partition, isLeader: boolean): void {
    const runtime = this.#runtimes.get(partition.topic);
    if (runtime === undefined) return;
    if (this.#pendingAppends.has(partition)) this.#completePending(partition);
    if (isLeader) this.#load(partition, runtime.onElection(partition.partition));
    else runtime.onResignation(partition.partition);
  }

  #load(partition: Partition, loader: PartitionLoader): void {
    const { readBytes = READ_BYTES, waitsForReplicas = false } = this.#loadOptions.get(partition.topic) ?? {};
    const finish = (error?: KafkaError): void => {
      if (error === undefined) loader.finish();
    };
    const { clock } = this.#options;
    const skipCorruptionAtMs = clock.monotonicMs() + REPAIR_WAIT_MS;
    let offset = partition.log.logStartOffset;
    let firstOffset: number | undefined;
    const onSkipped = (skippedOffset: number, message: string): void => {
      firstOffset ??= skippedOffset;
      this.#options.corruptionRegistry.record(partition, {
        kind: 'skipped',
        firstOffset,
        nextOffset: skippedOffset + 1,
        message,
      });
    };
    const loadChunk = (): void => {
      try {
        for (let bytes = 0; bytes < BYTES_PER_TICK && loader.isActive;) {
          const { log } = partition;
          offset = Math.max(offset, log.logStartOffset);
          const read = log.readSkippingCorruption(offset, readBytes);
          // Without one of its records, a coordinator could abort a committed transaction or deliver accepted records again.
          if (partition.mayBeRepaired(offset) && clock.monotonicMs() < skipCorruptionAtMs) {
            clock.schedule(LOAD_RETRY_MS, loadChunk, true);
            return;
          }
          if (read.sizeBytes === 0) {
            if (waitsForReplicas) this.#awaitReplicas(partition, log.logEndOffset, finish);
            else loader.finish((done) => this.#awaitReplicas(partition, log.logEndOffset, done));
            return;
          }
          if (
            log.corruptions.some(
              (it) => !it.mayBeCompacted && it.nextOffset > offset && it.firstOffset < read.baseOffset,
            )
          )
            loader.skipCorruptRange();
          for (const chunk of read.chunks) loader.replayBatches(chunk, onSkipped);
          bytes += read.sizeBytes;
          offset = read.nextOffset;
        }
        if (loader.isActive) clock.schedule(0, loadChunk);
      } catch (error) {
        this.#options.logger.error(`${partition} cannot be loaded by its coordinator`, error);
        const isDiskError = error instanceof KafkaError && error.errorName === 'KAFKA_STORAGE_ERROR';
        const isCorruption = error instanceof KafkaError && error.errorName === 'CORRUPT_MESSAGE';
        if (isDiskError || (isCorruption && partition.mayBeRepaired(offset))) this.#loadLater(partition, loader);
        else loader.fail(error);
      }
    };
    loadChunk();
  }

  // Retries after a read error, or corruption that another replica may repair. If the whole disk has failed, this
  // broker loses the partition anyway.
  #loadLater(partition: Partition, loader: PartitionLoader): void {
    this.#options.clock.schedule(LOAD_RETRY_MS, () => {
      if (loader.isActive) this.leadershipChanged(partition, partition.isLeader);
    });
  }

  shutdown(): void {
    this.#isShutDown = true;
    for (const runtime of this.#runtimes.values()) runtime.shutdown();
  }
}
