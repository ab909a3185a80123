import type { Timer } from '../../../common/base/clock.ts';
import type { RaftNode } from '../../raft/raft-node.ts';
import type { CommittedBatch, LeaderAndEpoch, RaftListener, SnapshotContent } from '../../raft/raft-types.ts';
import type { PickNodeContext } from '../config/node-context.ts';

export interface MetadataListenerOptions extends PickNodeContext<'clock' | 'logger' | 'config' | 'loader'> {
  readonly raft: RaftNode;
  /** Called with the records that the directory was formatted with. The first active controller writes them into the log. */
  readonly onBootstrap: (values: readonly Buffer[]) => void;
  readonly onLeaderChange: (leader: LeaderAndEpoch) => void;
  /** Called after committed records or a snapshot were applied. */
  readonly onMetadataApplied: () => void;
  /** Called when the committed log cannot be applied: the node must stop. */
  readonly onFatal: (error: unknown) => void;
}

/** Writes by another process are detected on append, so an idle log needs a periodic check. */
const CHECK_INTERVAL_MS = 2000;

/** Applies the committed metadata log to the loader, and takes regular snapshots. */
export class MetadataListener implements RaftListener {
  readonly #options: MetadataListenerOptions;
  #bytesSinceLastSnapshot = 0;
  #lastContainedLogTimestamp = 0;
  #firstCommitSinceSnapshotMs: number | undefined;
  #snapshotTimer: Timer | undefined;
  #checkTimer: Timer | undefined;
  #isClosed = false;

  constructor(options: MetadataListenerOptions) {
    this.#options = options;
  }

  handleCommit(batches: readonly CommittedBatch[]): void {
    const { loader, clock } = this.#options;
    this.#runOrFail(() => loader.handleCommit(batches));
    for (const batch of batches) {
      this.#lastContainedLogTimestamp = batch.appendTimestamp;
      for (const value of batch.values) this.#bytesSinceLastSnapshot += value.length;
    }
    this.#firstCommitSinceSnapshotMs ??= clock.monotonicMs();
    this.#maybeSnapshot();
    this.#options.onMetadataApplied();
  }

  handleLoadBootstrap(values: readonly Buffer[]): void {
    this.#options.onBootstrap(values);
  }

  handleLoadSnapshot(snapshot: SnapshotContent): void {
    const { loader } = this.#options;
    const { offset, epoch } = snapshot.snapshotId;
    this.#runOrFail(() => loader.handleLoadSnapshot(snapshot.values, offset, epoch));
    this.#lastContainedLogTimestamp = snapshot.lastContainedLogTimestamp;
    this.#bytesSinceLastSnapshot = 0;
    this.#firstCommitSinceSnapshotMs = undefined;
    this.#options.onMetadataApplied();
  }

  handleLeaderChange(leader: LeaderAndEpoch): void {
    if (this.#checkTimer === undefined) this.#scheduleCheck();
    this.#options.onLeaderChange(leader);
  }

  #scheduleCheck(): void {
    const { clock, raft, loader } = this.#options;
    const check = (): void => {
      raft.checkForExternalWrite();
      if (!this.#isClosed && raft.needsSnapshot(loader.lastAppliedOffset + 1)) this.#snapshot();
      this.#scheduleCheck();
    };
    if (!this.#isClosed) this.#checkTimer = clock.schedule(CHECK_INTERVAL_MS, check, true);
  }

  #runOrFail(run: () => void): void {
    try {
      run();
    } catch (error) {
      this.#options.onFatal(error);
      throw error;
    }
  }

  #maybeSnapshot(): void {
    const { clock, config, raft, loader } = this.#options;
    const maxBytesBetweenSnapshots = config.number('metadata.log.max.record.bytes.between.snapshots');
    if (this.#bytesSinceLastSnapshot >= maxBytesBetweenSnapshots || raft.needsSnapshot(loader.lastAppliedOffset + 1)) {
      this.#snapshot();
      return;
    }
    const maxIntervalMs = config.number('metadata.log.max.snapshot.interval.ms');
    if (maxIntervalMs <= 0 || this.#snapshotTimer !== undefined || this.#firstCommitSinceSnapshotMs === undefined)
      return;
    const dueMs = this.#firstCommitSinceSnapshotMs + maxIntervalMs - clock.monotonicMs();
    this.#snapshotTimer = clock.schedule(Math.max(0, dueMs), () => {
      this.#snapshotTimer = undefined;
      if (!this.#isClosed) this.#snapshot();
    });
  }

  #snapshot(): void {
    const { raft, loader, logger } = this.#options;
    if (loader.isInTransaction) return;
    const snapshotId = { offset: loader.lastAppliedOffset + 1, epoch: loader.lastAppliedEpoch };
    try {
      raft.createSnapshot(snapshotId, this.#lastContainedLogTimestamp, loader.snapshotValues());
      this.#bytesSinceLastSnapshot = 0;
      this.#firstCommitSinceSnapshotMs = undefined;
    } catch (error) {
      logger.error(`a metadata snapshot at offset ${snapshotId.offset} cannot be written`, error);
    }
  }

  /**
   * @param isClean true to take a last snapshot, from which the node recovers if the log's tail is corrupted while it
   *   is stopped
   */
  close(isClean: boolean): void {
    this.#isClosed = true;
    this.#snapshotTimer?.cancel();
    this.#checkTimer?.cancel();
    if (isClean && this.#firstCommitSinceSnapshotMs !== undefined) this.#snapshot();
  }
}
