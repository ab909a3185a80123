import { EMPTY_BUFFER } from '../../../../common/base/bytes.ts';
import type { Timer } from '../../../../common/base/clock.ts';
import { tunable } from '../../../../common/base/simulation-hooks.ts';
import type { NodeChannel } from '../../../../common/network/node-network.ts';
import { ErrorCode, errorNameOf } from '../../../../common/protocol/error-codes.ts';
import * as recordBatch from '../../../../common/records/record-batch.ts';
import type { LogCorruption } from '../../../log/recovery/log-corruption.ts';
import type { PickNodeContext } from '../../config/node-context.ts';
import type { Partition } from '../partition.ts';
import { type ReplicaHealth, ReplicaReader, repairClientId } from './replica-reader.ts';

export interface CorruptionRepairOptions extends PickNodeContext<'nodeId' | 'clock' | 'logger'> {
  readonly requestTimeoutMs: number;
  /** Makes a replica copy its whole log again. Returns false when that is not possible. */
  rebuild(partition: Partition): boolean;
  openChannel(clientId: string, brokerId: number): Pick<NodeChannel, 'send' | 'close'>;
}

/** The fetched batches are written when they reach this size. */
const MAX_BUFFERED_BYTES = 32 * 1024 * 1024;
const RETRY_BACKOFF_MS = 30_000;

/** The batches from another replica that replace the corrupt ones. */
class ReplacementBatches {
  readonly batches: Buffer[] = [];
  readonly #firstOffset: number;
  readonly #endOffset: number;
  sizeBytes = 0;
  /** All batches of the other replica below this offset are in `batches`. */
  nextOffset: number;

  /** @param logStartOffset no replica needs records below this offset; it may lie inside a batch */
  constructor(corruption: LogCorruption, logStartOffset: number) {
    this.#firstOffset = corruption.firstOffset;
    this.nextOffset = Math.max(corruption.firstOffset, logStartOffset);
    this.#endOffset = corruption.nextOffset;
  }

  get isComplete(): boolean {
    return this.nextOffset >= this.#endOffset;
  }

  add(records: Buffer): void {
    for (const at of recordBatch.batchesIn(records)) {
      if (this.isComplete) return;
      const batch = records.subarray(at, at + recordBatch.batchSizeBytes(records, at));
      const endOffset = recordBatch.lastOffset(batch, 0) + 1;
      // A batch that extends beyond the corrupt range already exists in this log.
      if (recordBatch.baseOffset(batch, 0) >= this.#firstOffset && endOffset <= this.#endOffset) {
        this.batches.push(batch);
        this.sizeBytes += batch.length;
      }
      this.nextOffset = Math.min(this.#endOffset, Math.max(this.nextOffset, endOffset));
    }
  }
}

/** True when one replica may have compacted the range further than the other. A record of one could then miss its tombstone or marker. */
function mayMixCompactions(
  partition: Partition,
  corruption: LogCorruption,
  { sizeBytes }: ReplacementBatches,
): boolean {
  const { kind, firstOffset, nextOffset } = corruption;
  return (
    partition.isOrWasCompacted && firstOffset < nextOffset && (kind === 'missing' || sizeBytes !== corruption.sizeBytes)
  );
}

/**
 * Repairs corrupt logs: reads the lost batches from another replica in the ISR, like a consumer, and writes them in
 * place of the corrupt range. Repairs one range at a time. Records above the high watermark are left to ordinary
 * replication.
 */
export class CorruptionRepair {
  readonly #options: CorruptionRepairOptions;
  readonly #corruptPartitions = new Set<Partition>();
  #isBusy = false;
  #isClosed = false;
  #timer: Timer | undefined;

  constructor(options: CorruptionRepairOptions) {
    this.#options = options;
  }

  /**
   * Repairs the partition's log if it is corrupt. Called when the partition's role is known, and when corruption is
   * found.
   */
  maybeRepair(partition: Partition): void {
    if (partition.log.corruptions.length === 0) return;
    this.#corruptPartitions.add(partition);
    this.#schedule(0);
  }

  /** Called when the partition is no longer on this broker. */
  remove(partition: Partition): void {
    this.#corruptPartitions.delete(partition);
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#corruptPartitions.clear();
  }

  #schedule(delayMs: number): void {
    if (this.#isClosed || this.#isBusy) return;
    this.#timer?.cancel();
    this.#timer = this.#options.clock.schedule(delayMs, () => this.#repairNext(), true);
  }

  #repairNext(): void {
    for (const partition of this.#corruptPartitions) {
      const { highWatermark, logStartOffset } = partition.log;
      const corruption = partition.log.corruptions.find(({ nextOffset }) => {
        return nextOffset > logStartOffset && nextOffset <= highWatermark;
      });
      if (partition.log.corruptions.length === 0) this.#corruptPartitions.delete(partition);
      if (corruption === undefined) continue;
      this.#isBusy = true;
      this.#repair(partition, corruption, this.#sourceReplicas(partition), (isRepaired) => {
        this.#isBusy = false;
        // Moves the partition to the end, so that it does not block the others if it cannot be repaired.
        if (this.#corruptPartitions.delete(partition)) this.#corruptPartitions.add(partition);
        this.#schedule(isRepaired ? 0 : RETRY_BACKOFF_MS / Math.max(1, this.#corruptPartitions.size));
      });
      return;
    }
    if (this.#corruptPartitions.size > 0) this.#schedule(RETRY_BACKOFF_MS);
  }

  // The replicas in the ISR have all records below the high watermark.
  #sourceReplicas(partition: Partition): number[] {
    const { leader } = partition.registration;
    const others = partition.isr.filter((id) => id !== this.#options.nodeId && id !== leader);
    return leader === this.#options.nodeId || leader < 0 ? others : [leader, ...others];
  }

  #repair(
    partition: Partition,
    corruption: LogCorruption,
    sources: number[],
    done: (isRepaired: boolean) => void,
  ): void {
    const source = sources.shift();
    if (source === undefined) {
      done(false);
      return;
    }
    const reader = this.#openReader(partition, source);
    const replacement = new ReplacementBatches(corruption, partition.log.logStartOffset);
    const finish = (isRepaired: () => boolean): void => {
      reader.close();
      if (this.#isClosed) return;
      if (isRepaired()) done(true);
      else this.#repair(partition, corruption, sources, done);
    };
    const replace = (): boolean => this.#replaceCorruptRange(partition, corruption, replacement, source);
    this.#fetch(reader, replacement, (failure) => {
      if (failure === 'OFFSET_OUT_OF_RANGE') {
        this.#syncLogStartOffset(partition, corruption, reader, (isDeleted) => finish(() => isDeleted));
      } else if (failure !== undefined) {
        this.#options.logger.warn(`${partition}: broker ${source} cannot replace the damaged records: ${failure}`);
        finish(() => false);
      } else if (!mayMixCompactions(partition, corruption, replacement)) finish(replace);
      else {
        // Replicas that are all damaged can only repair each other in place.
        this.#findUndamaged(partition, [source, ...sources], (health) =>
          finish(() => health !== 'unknown' && !(health === 'whole' && this.#options.rebuild(partition)) && replace()),
        );
      }
    });
  }

  #openReader(partition: Partition, brokerId: number): ReplicaReader {
    const { nodeId, requestTimeoutMs, openChannel } = this.#options;
    return new ReplicaReader(partition, openChannel(repairClientId(nodeId), brokerId), requestTimeoutMs);
  }

  /** Finds out whether the leader can replace all records of the local log. */
  checkLeader(partition: Partition, done: (health: ReplicaHealth) => void): void {
    const { leader } = partition.registration;
    // Another replica will repair a damaged leader, so the local log is not the last copy.
    this.#findUndamaged(partition, this.#sourceReplicas(partition), (health, source) =>
      done(health === 'whole' && source !== leader ? 'unknown' : health),
    );
  }

  /** Calls `done` with the first of the replicas that shows no damage, or with `damaged` when all do. */
  #findUndamaged(
    partition: Partition,
    [source, ...others]: readonly number[],
    done: (health: ReplicaHealth, source?: number) => void,
  ): void {
    if (source === undefined) {
      done('damaged');
      return;
    }
    const reader = this.#openReader(partition, source);
    reader.checkHealth((health) => {
      reader.close();
      if (health === 'damaged' && !this.#isClosed) this.#findUndamaged(partition, others, done);
      else done(health, source);
    });
  }

  /**
   * Fetches until the corrupt range is covered or enough bytes are in memory. Calls `done` with the reason of a
   * failure.
   */
  #fetch(reader: ReplicaReader, replacement: ReplacementBatches, done: (failure: string | undefined) => void): void {
    reader.fetch(replacement.nextOffset, (data, error) => {
      const before = replacement.nextOffset;
      if (data?.errorCode === ErrorCode.NONE) replacement.add(data.records ?? EMPTY_BUFFER);
      if (data === undefined) done(error?.message ?? 'the answer is empty');
      else if (data.errorCode !== ErrorCode.NONE) done(errorNameOf(data.errorCode));
      else if (replacement.isComplete || replacement.sizeBytes >= tunable('repairBytesPerStep', MAX_BUFFERED_BYTES))
        done(undefined);
      else if (replacement.nextOffset === before) done(`it has nothing at offset ${before}`);
      else this.#fetch(reader, replacement, done);
    });
  }

  /**
   * Handles lost records that the other replica has deleted while this one was offline: this log gets the same start
   * offset. Calls `done` with true when that removes some of the corrupt range.
   */
  #syncLogStartOffset(
    partition: Partition,
    corruption: LogCorruption,
    reader: ReplicaReader,
    done: (isDeleted: boolean) => void,
  ): void {
    reader.fetch(partition.log.highWatermark, (data) => {
      const { logStartOffset = -1, errorCode } = data ?? {};
      const isDeleted = errorCode === ErrorCode.NONE && logStartOffset > corruption.firstOffset;
      try {
        if (isDeleted) partition.log.advanceLogStartOffset(Math.min(logStartOffset, partition.log.highWatermark));
      } catch (error) {
        this.#options.logger.error(`${partition}: the new log start cannot be written`, error);
      }
      done(isDeleted);
    });
  }

  #replaceCorruptRange(
    partition: Partition,
    corruption: LogCorruption,
    replacement: ReplacementBatches,
    source: number,
  ): boolean {
    const { logger } = this.#options;
    try {
      if (!partition.log.replaceCorruptRange(corruption, replacement.batches, replacement.nextOffset)) return true;
    } catch (error) {
      logger.error(`${partition}: the records from broker ${source} cannot be written`, error);
      return false;
    }
    const last = replacement.nextOffset - 1;
    logger.info(`${partition}: offsets ${corruption.firstOffset} to ${last} were repaired from broker ${source}`);
    partition.onOffsetsChanged();
    return true;
  }
}
