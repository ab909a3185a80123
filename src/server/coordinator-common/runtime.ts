import { coordinatorPartition } from '../../common/base/java/hash.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { errorCodeOf } from '../../common/protocol/error-codes.ts';
import { ReplyQueue } from './reply-queue.ts';
import { CoordinatorShard, type ShardOptions, type SkipListener } from './shard.ts';
import type { CommitCallback, CoordinatorReply, CoordinatorState } from './types.ts';

/** Loads the state of one partition from its log, before the partition serves requests. */
export interface PartitionLoader {
  /** False when the partition moved away or was elected again. The caller must stop reading then. */
  readonly isActive: boolean;
  /** Replays whole record batches from the log, control batches included, in offset order. */
  replayBatches(batches: Buffer, onSkipped?: SkipListener): void;
  /** Must be called where batches of the log cannot be read. */
  skipCorruptRange(): void;
  /**
   * Completes the loading after everything below the log end offset was replayed. The partition now serves requests.
   * @param awaitCommit reports when those records are committed, if they may not be. Responses wait for them as for a write.
   */
  finish(awaitCommit?: (done: CommitCallback) => void): void;
  /** Reports that the log cannot be read. Requests get NOT_COORDINATOR until the next election. */
  fail(error: unknown): void;
}

export interface CoordinatorRuntimeOptions<S extends CoordinatorState> extends ShardOptions<S> {
  /** The number of partitions of the coordinator's topic, or the number it will get when it is created. */
  readonly partitionCount: () => number;
}

/**
 * Runs a coordinator on those partitions of its topic that this broker leads. It loads and drops the partitions, and
 * passes each request to the state of the partition that its key belongs to.
 *
 * Other requests get an error: NOT_COORDINATOR when this broker does not lead the partition, COORDINATOR_LOAD_IN_PROGRESS
 * while the partition loads, COORDINATOR_NOT_AVAILABLE after the shutdown.
 */
export class CoordinatorRuntime<S extends CoordinatorState> {
  readonly #options: CoordinatorRuntimeOptions<S>;
  readonly #shards = new Map<number, CoordinatorShard<S>>();
  readonly #replies: ReplyQueue;
  #isShutDown = false;

  constructor(options: CoordinatorRuntimeOptions<S>) {
    this.#options = options;
    this.#replies = new ReplyQueue(options.logger);
  }

  /** The partition that stores the data of a key. The key is a group id or a transactional id. */
  partitionFor(key: string): number {
    return coordinatorPartition(key, this.#options.partitionCount());
  }

  get isShutDown(): boolean {
    return this.#isShutDown;
  }

  get isLoading(): boolean {
    return [...this.#shards.values()].some((shard) => shard.isLoading);
  }

  /** The states of all partitions that serve requests now. */
  get activeStates(): S[] {
    return [...this.#shards.values()].filter((shard) => shard.isActive).map(({ state }) => state);
  }

  /** Starts to load a partition after this broker became its leader. The caller reads the log into the loader. */
  onElection(partition: number): PartitionLoader {
    this.#shards.get(partition)?.close();
    const shard = new CoordinatorShard(partition, this.#options, this.#replies);
    this.#shards.set(partition, shard);
    const isActive = (): boolean => shard.isLoading && this.#shards.get(partition) === shard;
    return {
      get isActive() {
        return isActive();
      },
      replayBatches: (batches, onSkipped) => {
        if (isActive()) shard.replayBatches(batches, onSkipped);
      },
      skipCorruptRange: () => shard.skipCorruptRange(),
      finish: (awaitCommit) => {
        if (isActive()) shard.activate(awaitCommit);
      },
      fail: (error) => {
        if (!isActive()) return;
        this.#options.logger.error(`${shard}: loading failed`, error);
        this.onResignation(partition);
      },
    };
  }

  /** Drops a partition that this broker no longer leads. Waiting requests get NOT_COORDINATOR. */
  onResignation(partition: number): void {
    const shard = this.#shards.get(partition);
    this.#shards.delete(partition);
    shard?.close();
  }

  /** Ends the producer's transaction after its marker was appended. A partition that loads finds the marker in the log. */
  onTransactionMarker(partition: number, producerId: number, isCommit: boolean): void {
    const shard = this.#shards.get(partition);
    if (shard?.isActive === true) shard.state.endTransaction(producerId, isCommit);
  }

  /** Fails all pending requests. Later requests get COORDINATOR_NOT_AVAILABLE. */
  shutdown(): void {
    this.#isShutDown = true;
    for (const partition of [...this.#shards.keys()]) this.onResignation(partition);
  }

  /** The state that stores the key's data. Throws KafkaError when the partition does not serve requests. */
  stateFor(key: string): S {
    return this.#stateOf(this.partitionFor(key));
  }

  #stateOf(partition: number): S {
    if (this.#isShutDown) throw new KafkaError('COORDINATOR_NOT_AVAILABLE');
    const shard = this.#shards.get(partition);
    if (shard === undefined) throw new KafkaError('NOT_COORDINATOR');
    if (shard.isLoading) throw new KafkaError('COORDINATOR_LOAD_IN_PROGRESS');
    return shard.state;
  }

  /**
   * Runs an operation on the state of a partition. Responses are sent after it ends, because a response can start the
   * connection's next request. If the operation throws, `fail` builds the response.
   */
  runOnPartition<R>(
    partition: number,
    reply: CoordinatorReply<R>,
    fail: (errorCode: number, message: string | null) => NoInfer<R>,
    operation: (state: S, respond: CoordinatorReply<R>) => void,
  ): void {
    const respond = this.#replies.wrap(reply);
    this.#replies.run(() => {
      try {
        operation(this.#stateOf(partition), respond);
      } catch (error) {
        if (!(error instanceof KafkaError)) {
          this.#options.logger.error(`a request to the coordinator on ${this.#options.topic} failed`, error);
        }
        respond(fail(errorCodeOf(error), error instanceof KafkaError ? error.detail : null));
      }
    });
  }

  /** Runs an operation on the partition of the key; see {@link runOnPartition}. */
  runForKey<R>(
    key: string,
    reply: CoordinatorReply<R>,
    fail: (errorCode: number, message: string | null) => NoInfer<R>,
    operation: (state: S, respond: CoordinatorReply<R>) => void,
  ): void {
    this.runOnPartition(this.partitionFor(key), reply, fail, operation);
  }
}
