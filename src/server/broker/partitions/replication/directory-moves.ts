import type { Timer } from '../../../../common/base/clock.ts';
import { KafkaError } from '../../../../common/base/kafka-error.ts';
import type { Uuid } from '../../../../common/base/uuid.ts';
import { isDiskFailure } from '../../../log/directories/disk-watch.ts';
import type { LogManager } from '../../../log/log-manager.ts';
import type { FutureLog } from '../../../log/moves/future-logs.ts';
import { supportsDirectoryAssignment } from '../../../metadata/record-versions.ts';
import type { PickNodeContext } from '../../config/node-context.ts';
import type { Partition } from '../partition.ts';
import type { DirectoryAssignments } from './directory-assignments.ts';
import { ReplicationQuota } from './replication-quota.ts';

export interface DirectoryMovesOptions extends PickNodeContext<'nodeId' | 'clock' | 'logger' | 'config' | 'image'> {
  readonly logManager: LogManager;
  readonly assignments: Pick<DirectoryAssignments, 'assign' | 'cancel'>;
  /** True while a replica lacks records that it had. The controller must not learn its data dir then. */
  isLost(partition: Partition): boolean;
}

interface Move {
  readonly partition: Partition;
  readonly path: string;
  /** The future log; undefined until the move's first step. */
  future: FutureLog | undefined;
  /** A move copies, syncs the copy in the background, and then notifies the controller. */
  phase: 'copying' | 'syncing' | 'announced';
  /** The monotonic time of the next step; infinite during a background sync. */
  nextStepAtMs: number;
}

const RATE_CONFIG = 'replica.alter.log.dirs.io.max.bytes.per.second';
/** Copying this many bytes takes a few milliseconds. */
const MAX_STEP_BYTES = 4 * 1024 * 1024;
/** A copy is synced in the background after this many bytes, so that the last sync, which blocks, is short. */
const MAX_UNSYNCED_BYTES = 16 * MAX_STEP_BYTES;
const POLL_INTERVAL_MS = 20;
const STORAGE_BACKOFF_MS = 5000;
const MAX_PREFERRED_LOG_DIRS = 10_000;
/** Creating a future log directory blocks on the disk. Moves beyond this number create theirs in their first step. */
const MAX_IMMEDIATE_STARTS = 16;

/**
 * Moves replicas between the data dirs of this broker (KIP-113), one step per event loop iteration, and reports their
 * directories to the controller (KIP-858). The controller learns the new directory before the log uses it. Otherwise a
 * broker that restarts without the new data dir would create an empty log in the old one.
 */
export class DirectoryMoves {
  readonly #options: DirectoryMovesOptions;
  readonly #moves = new Map<Partition, Move>();
  /** The data dirs for replicas that this broker does not have yet, by `topic-partition`. */
  readonly #preferredLogDirs = new Map<string, string>();
  readonly #quota: ReplicationQuota;
  #timer: Timer | undefined;
  #isClosed = false;

  constructor(options: DirectoryMovesOptions) {
    const { clock, config } = options;
    this.#options = options;
    this.#quota = new ReplicationQuota({
      clock,
      rateBytesPerSecond: () => config.number(RATE_CONFIG),
      throttledPartitions: () => '*',
      windowSizeMs: config.number('alter.log.dirs.replication.quota.window.size.seconds') * 1000,
      windowCount: config.number('alter.log.dirs.replication.quota.window.num'),
    });
  }

  /** Stores the preferred data dir for a replica that a reassignment will add. */
  setPreferredLogDir(topicPartition: string, path: string): void {
    this.#preferredLogDirs.set(topicPartition, path);
    if (this.#preferredLogDirs.size <= MAX_PREFERRED_LOG_DIRS) return;
    const [oldest = ''] = this.#preferredLogDirs.keys();
    this.#preferredLogDirs.delete(oldest);
  }

  /** The data dir for a new log: the preferred one, or else the assigned one; undefined when any will do. */
  pathForNewLog(topicPartition: string, assigned: Uuid | undefined): string | undefined {
    const { directoryIds } = this.#options.logManager;
    const preferred = this.#preferredLogDirs.get(topicPartition);
    this.#preferredLogDirs.delete(topicPartition);
    if (preferred !== undefined && directoryIds.has(preferred)) return preferred;
    return [...directoryIds].find(([, id]) => id === assigned)?.[0];
  }

  /** Starts a move. A move to the present data dir ends a running one. Throws KAFKA_STORAGE_ERROR. */
  start(partition: Partition, path: string): void {
    const { logManager } = this.#options;
    if (this.#moves.get(partition)?.path === path) return;
    this.#moves.delete(partition);
    this.reportDirectory(partition);
    logManager.futureLogs.cancel(partition.log);
    if (path === this.#pathOf(partition)) return;
    if (logManager.hasOfflineDirectories) {
      throw new KafkaError('KAFKA_STORAGE_ERROR', `an offline log directory may hold another replica of ${partition}`);
    }
    const isImmediate = this.#moves.size < MAX_IMMEDIATE_STARTS && !this.#hasPendingRename(partition);
    this.#add(partition, path, isImmediate ? logManager.futureLogs.start(partition.log, path) : undefined);
  }

  /** Starts a move again that the last process did not finish. Its copy is not used: the log may have changed since. */
  resume(partition: Partition): void {
    const path = this.#options.logManager.futureLogs.interruptedTarget(partition.log.topicPartition);
    if (path !== undefined && path !== this.#pathOf(partition)) this.#add(partition, path, undefined);
  }

  // An earlier copy of the log must be renamed first: after a crash, the two would be indistinguishable.
  #hasPendingRename({ log }: Partition): boolean {
    return this.#options.logManager.dataDirectories.renames.isPending(log.topicPartition);
  }

  #add(partition: Partition, path: string, future: FutureLog | undefined): void {
    this.#moves.set(partition, { partition, path, future, phase: 'copying', nextStepAtMs: 0 });
    this.#scheduleStep(0);
  }

  /** The data dir to which a partition moves; undefined when it does not move. */
  targetOf(partition: Partition): string | undefined {
    return this.#moves.get(partition)?.path;
  }

  remove(partition: Partition): void {
    this.#moves.delete(partition);
    this.#options.assignments.cancel(partition.topicId, partition.partition);
  }

  /** Ends the moves to a data dir that has failed. */
  directoryFailed(path: string): void {
    for (const { partition } of [...this.#moves.values()].filter((move) => move.path === path)) {
      this.#moves.delete(partition);
      this.#options.logManager.futureLogs.unregister(partition.log);
      this.reportDirectory(partition);
    }
  }

  /**
   * Reports a replica's data dir to the controller, unless the metadata has it. Returns true when no report is needed.
   */
  reportDirectory(partition: Partition): boolean {
    const { nodeId, logManager, image, assignments } = this.#options;
    if (!supportsDirectoryAssignment(image.metadataVersion)) return true;
    if (this.#options.isLost(partition)) return false;
    const move = this.#moves.get(partition);
    const directoryId = logManager.directoryIds.get(move?.phase === 'announced' ? move.path : this.#pathOf(partition));
    if (directoryId === undefined) return false;
    const { topicId, partition: index, registration } = partition;
    const isKnown = registration.directories[registration.replicas.indexOf(nodeId)] === directoryId;
    if (isKnown) assignments.cancel(topicId, index);
    else assignments.assign(topicId, index, directoryId);
    return isKnown;
  }

  #pathOf({ topic, partition }: Partition): string {
    return this.#options.logManager.directoryOf(topic, partition) ?? '';
  }

  #scheduleStep(delayMs: number): void {
    this.#timer?.cancel();
    if (this.#moves.size > 0 && !this.#isClosed) this.#timer = this.#options.clock.schedule(delayMs, () => this.#run());
  }

  #run(): void {
    const nowMs = this.#options.clock.monotonicMs();
    const move = this.#quota.isExceeded
      ? undefined
      : [...this.#moves.values()].find(({ nextStepAtMs }) => nextStepAtMs <= nowMs);
    if (move !== undefined) {
      // Round-robin, because one move may never catch up with its producers.
      this.#moves.delete(move.partition);
      this.#moves.set(move.partition, move);
      try {
        this.#step(move, nowMs);
      } catch (error) {
        this.#onMoveFailed(move, error);
      }
    }
    this.#scheduleStep(move === undefined ? POLL_INTERVAL_MS : 0);
  }

  #step(move: Move, nowMs: number): void {
    const { config, logManager, logger } = this.#options;
    const { partition, path } = move;
    if (this.#hasPendingRename(partition)) {
      move.nextStepAtMs = nowMs + POLL_INTERVAL_MS;
      return;
    }
    move.future ??= logManager.futureLogs.start(partition.log, path);
    const { copy } = move.future;
    if (copy.unsyncedBytes > (move.phase === 'syncing' ? 0 : MAX_UNSYNCED_BYTES)) {
      move.nextStepAtMs = Number.POSITIVE_INFINITY;
      copy.syncNext((error) => {
        move.nextStepAtMs = 0;
        if (error !== undefined) this.#onMoveFailed(move, error);
        this.#scheduleStep(0);
      });
      return;
    }
    if (move.phase === 'syncing') move.phase = 'announced';
    // A step takes a tenth of a second's quota at most.
    this.#quota.record(copy.step(Math.min(MAX_STEP_BYTES, Math.floor(config.number(RATE_CONFIG) / 10) + 1)));
    if (!copy.isComplete) return;
    if (move.phase === 'copying') move.phase = 'syncing';
    else if (this.reportDirectory(partition) && logManager.futureLogs.complete(partition.log)) {
      this.#moves.delete(partition);
      logger.info(`${partition} has moved to ${path}`);
    } else move.nextStepAtMs = nowMs + POLL_INTERVAL_MS;
  }

  // A full disk may get space again. A disk that has failed ends its moves.
  #onMoveFailed(move: Move, error: unknown): void {
    const { clock, logger } = this.#options;
    const { partition, path } = move;
    if (this.#isClosed || this.#moves.get(partition) !== move) return;
    move.nextStepAtMs = clock.monotonicMs() + STORAGE_BACKOFF_MS;
    if (this.#pathOf(partition) === path) this.#moves.delete(partition);
    else if (!isDiskFailure(error)) logger.error(`${partition} cannot be moved to ${path} now`, error);
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }
}
