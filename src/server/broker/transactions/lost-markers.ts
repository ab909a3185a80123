import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { TRANSACTIONS_TOPIC } from '../../../common/base/internal-topics.ts';
import { buildEndTransactionMarker } from '../../../common/records/control-record.ts';
import type { LogManager } from '../../log/log-manager.ts';
import type { PartitionLog } from '../../log/partition-log.ts';
import type { OngoingTransaction } from '../../log/partition-log-types.ts';
import {
  FIRST_LEVEL_WITH_EPOCH_BUMP,
  isPrepared,
  type Transaction,
} from '../../transaction-coordinator/transaction.ts';
import type { PickNodeContext } from '../config/node-context.ts';
import type { Partition } from '../partitions/partition.ts';
import {
  type PastTransaction,
  previousMarkerMs,
  type RecordPosition,
  readHistories,
  type TransactionHistory,
} from './transaction-history.ts';

type Context = PickNodeContext<'nodeId' | 'clock' | 'logger' | 'image'>;

/** The Prepare record of a transaction whose marker is lost, if it is known. */
type Outcome = Transaction | 'unknown';

/**
 * Ends the transactions that are open in a log at startup, although no coordinator will send their marker: the log or
 * `__transaction_state` has lost its unsynced tail. The producer's next marker would otherwise decide them.
 *
 * Only this broker's replicas of `__transaction_state` are read, so the result is known before a partition accepts a
 * write. They may lag, but a Complete record always proves that the markers were written.
 */
export class LostMarkers {
  readonly #context: Context;
  readonly #logManager: LogManager;
  readonly #lost = new Map<PartitionLog, { readonly open: OngoingTransaction; readonly outcome: Outcome }[]>();

  constructor(context: Context, logManager: LogManager) {
    this.#context = context;
    this.#logManager = logManager;
  }

  /** Must be called when the metadata is known, and before the partitions start. */
  find(): void {
    const logManager = this.#logManager;
    const logs = [...logManager.logs()];
    const ongoing = logs.flatMap((log) => log.ongoingTransactions().map((open) => ({ log, open })));
    const stateLogs = logs.filter(({ topic }) => topic === TRANSACTIONS_TOPIC);
    try {
      const histories = readHistories(stateLogs, new Set(ongoing.map(({ open }) => open.producerId)));
      const isIntact = logManager.corruptionRegistry.all.length === 0 && logManager.lostLogs.names.length === 0;
      if (isIntact && !logManager.needsVerification) return;
      for (const { log, open } of ongoing) {
        const outcome = this.#outcomeOf(log, open, histories.get(open.producerId));
        if (outcome !== undefined) getOrInsert(this.#lost, log, () => []).push({ open, outcome });
      }
    } catch (error) {
      this.#context.logger.error(`open transactions cannot be compared with ${TRANSACTIONS_TOPIC}`, error);
    }
  }

  /** Returns undefined when the coordinator may still end the transaction. */
  #outcomeOf(
    log: PartitionLog,
    open: OngoingTransaction,
    history: TransactionHistory | undefined,
  ): Outcome | undefined {
    if (history === undefined) return this.#hasAllState ? 'unknown' : undefined;
    let candidates = history.transactions.filter((past) => isCandidate(past, log, open));
    // If the log is corrupt after its start, the open range may consist of several transactions.
    const isUncorrupted = !log.corruptions.some(({ nextOffset }) => nextOffset > open.firstOffset);
    // Before KIP-890, many transactions share an epoch. The open one is the first after the producer's previous marker.
    const needsMarker = isUncorrupted && this.#hasSharedClock && candidates.some(({ record }) => isPrepared(record));
    let markerMs = needsMarker ? previousMarkerMs(log, open) : undefined;
    if (wasClockSetBack(history, log, open)) {
      candidates = candidates.slice(indexOfMarkerWriter(candidates, open, history, markerMs) + 1);
      markerMs = undefined;
    } else candidates = candidates.filter((past) => !hasEndedBefore(past, open, markerMs));
    const [first] = candidates;
    if (isUncorrupted && first?.isComplete === true && isPrepared(first.record)) {
      if (isCertainMatch(first, open, history, markerMs)) return first.record;
    }
    // An unfinished candidate is the open transaction, unless the log has lost a tail that may have had the marker of
    // another.
    const mayBeEarlier = candidates.some((past) => this.#mayHaveLostMarker(log, open, past));
    if (!mayBeEarlier && candidates.some(({ isComplete }) => !isComplete)) return undefined;
    return this.#hasAllState || history.latest.producerEpoch > open.producerEpoch ? 'unknown' : undefined;
  }

  #mayHaveLostMarker(log: PartitionLog, open: OngoingTransaction, { completedAt }: PastTransaction): boolean {
    if (completedAt === undefined) return false;
    // The cleaner stops at an open transaction, so a later gap is a loss. No in-doubt range covers it.
    if (log.corruptions.some(({ firstOffset, mayBeCompacted }) => mayBeCompacted && firstOffset > open.firstOffset))
      return true;
    const { lostLogs, corruptionRegistry } = this.#logManager;
    if (lostLogs.endOffsetOf(log.topicPartition) !== undefined) return true;
    if (this.#isMarkerCheckpointed(log, completedAt)) return false;
    return corruptionRegistry
      .entriesOf(log)
      .some(({ kind, firstOffset }) => kind === 'truncated' && firstOffset === log.logEndOffset);
  }

  /** A checkpoint that covers a Complete record also covers the marker, except on a follower. The log must still reach it. */
  #isMarkerCheckpointed(log: PartitionLog, complete: RecordPosition): boolean {
    if (this.#context.image.topic(log.topic)?.partitions[log.partition]?.replicas.length !== 1) return false;
    const coversMarker = (offsets: ReadonlyMap<string, number>): boolean =>
      complete.offset < (offsets.get(complete.log.topicPartition) ?? 0) &&
      (offsets.get(log.topicPartition) ?? Infinity) <= log.logEndOffset;
    return this.#logManager.acknowledgedOffsetsAtStartup(log).some(coversMarker);
  }

  /** True when no other broker has a part of `__transaction_state`. */
  get #hasAllState(): boolean {
    const { image, nodeId } = this.#context;
    const partitions = image.topic(TRANSACTIONS_TOPIC)?.partitions;
    if (partitions === undefined || this.#logManager.hasOfflineDirectories) return false;
    return partitions.every(({ replicas }) => replicas.every((id) => id === nodeId));
  }

  /** True when all brokers are on one host, so that the timestamps of markers and coordinators can be compared. */
  get #hasSharedClock(): boolean {
    const hosts = [...this.#context.image.brokers.values()].map(({ listeners }) =>
      listeners.map(({ host }) => host).join(),
    );
    return new Set(hosts).size <= 1;
  }

  /** Must be called when this broker becomes a partition's leader. As a follower, it may have fetched the markers meanwhile. */
  restore(partition: Partition): void {
    const { log } = partition;
    const { logEndOffset } = log;
    for (const { open, outcome } of this.#lost.get(log) ?? []) {
      const current = log.ongoingTransactions().find(({ producerId }) => producerId === open.producerId);
      if (current?.firstOffset !== open.firstOffset || current.nextOffset !== open.nextOffset) continue;
      try {
        if (outcome === 'unknown') this.#endInDoubt(partition, open);
        else this.#rewriteMarker(partition, open, outcome, logEndOffset);
      } catch (error) {
        this.#context.logger.error(`a lost transaction marker cannot be written to ${partition}`, error);
        log.markUnknownOutcome(open);
      }
    }
    this.#lost.delete(log);
  }

  #rewriteMarker(
    partition: Partition,
    open: OngoingTransaction,
    { state, producerEpoch }: Transaction,
    lostOffset: number,
  ): void {
    const { log } = partition;
    const isCommit = state === 'PrepareCommit';
    this.#append(partition, { ...open, producerEpoch }, isCommit);
    const marker = `the ${isCommit ? 'commit' : 'abort'} marker of the transaction at offset ${open.firstOffset}`;
    const message = `${log.directory} has lost its end with ${marker}; the marker was written again`;
    const loss = { firstOffset: lostOffset, reusedFromEpoch: partition.leaderEpoch, message };
    this.#logManager.corruptionRegistry.report(log, { kind: 'truncated', ...loss }, 'warn');
  }

  // The abort marker only frees the last stable offset: consumers get an error instead of the records. Other replicas would take it
  // for the outcome, so a replicated partition gets none.
  #endInDoubt(partition: Partition, open: OngoingTransaction): void {
    const { log, registration } = partition;
    const isReplicated = registration.replicas.length > 1;
    // A corrupt range has its own in-doubt range, which a repair removes.
    const coveredOffset = isReplicated ? open.firstOffset : open.nextOffset;
    if (!log.corruptions.some(({ firstOffset, mayBeCompacted }) => firstOffset >= coveredOffset && !mayBeCompacted))
      log.markUnknownOutcome(open);
    if (this.#logManager.corruptionRegistry.save() && !isReplicated) this.#append(partition, open, false);
  }

  #append(
    partition: Partition,
    { producerId, producerEpoch, coordinatorEpoch }: OngoingTransaction,
    isCommit: boolean,
  ): void {
    const marker = { producerId, producerEpoch, coordinatorEpoch: Math.max(0, coordinatorEpoch), isCommit };
    // The marker cannot wait for min.insync.replicas, because it must precede all new records.
    partition.append([buildEndTransactionMarker(this.#context.clock.nowMs(), marker)], 1, { origin: 'coordinator' });
  }
}

function isCandidate({ producerEpoch, record }: PastTransaction, log: PartitionLog, open: OngoingTransaction): boolean {
  // A Prepare record may have the next epoch.
  const epochs = producerEpoch === undefined ? [record.producerEpoch, record.producerEpoch - 1] : [producerEpoch];
  return epochs.includes(open.producerEpoch) && hasPartition(record, log);
}

function hasPartition({ topics }: Transaction, log: PartitionLog): boolean {
  return topics.some(({ name, partitions }) => name === log.topic && partitions.includes(log.partition));
}

/** Checks the transactions whose records or marker in this log have the epoch of the open one. */
function wasClockSetBack({ transactions }: TransactionHistory, log: PartitionLog, open: OngoingTransaction): boolean {
  const times = transactions
    .filter(
      ({ producerEpoch, record }) =>
        [producerEpoch, record.producerEpoch].includes(open.producerEpoch) && hasPartition(record, log),
    )
    .flatMap(({ record, completeTimeMs }) => [
      record.startTimeMs,
      record.updateTimeMs,
      completeTimeMs ?? record.updateTimeMs,
    ]);
  return times.some((timeMs, i) => timeMs < (times[i - 1] ?? 0));
}

/** @param markerMs the time of the producer's last marker before the open transaction */
function hasEndedBefore({ record }: PastTransaction, open: OngoingTransaction, markerMs = -Infinity): boolean {
  // Its marker would have fenced the open transaction, whatever the clock says.
  if (record.producerEpoch > open.producerEpoch) return false;
  return isPrepared(record) && record.startTimeMs < markerMs && record.updateTimeMs <= markerMs;
}

/**
 * The first transaction that was writing its markers at the time of the producer's last one; -1 when that proves nothing. After the clock
 * was set back, a later one may match too, but that one may have lost its own marker.
 */
function indexOfMarkerWriter(
  candidates: readonly PastTransaction[],
  open: OngoingTransaction,
  history: TransactionHistory,
  markerMs = -Infinity,
): number {
  if (!reachesBackTo(history, open.producerEpoch, markerMs)) return -1;
  const index = candidates.findIndex(
    ({ record, completeTimeMs = -Infinity }) =>
      isPrepared(record) && record.updateTimeMs <= markerMs && markerMs <= completeTimeMs,
  );
  const record = candidates[index]?.record;
  // A marker of a later epoch would have fenced the open transaction. A marker with the time at which this transaction started may
  // belong to the previous one.
  return record?.producerEpoch === open.producerEpoch && record.startTimeMs !== markerMs ? index : -1;
}

/** True when the history has no gap since the start of an epoch, or since before a marker. */
function reachesBackTo({ contiguousFrom }: TransactionHistory, producerEpoch: number, markerMs = -Infinity): boolean {
  if (contiguousFrom === undefined) return false;
  return (
    contiguousFrom.producerEpoch < producerEpoch ||
    (contiguousFrom.producerEpoch === producerEpoch && contiguousFrom.state === 'Empty') ||
    contiguousFrom.updateTimeMs < markerMs
  );
}

/** True when the first candidate must be the open transaction. */
function isCertainMatch(
  { record, producerEpoch }: PastTransaction,
  open: OngoingTransaction,
  history: TransactionHistory,
  markerMs: number | undefined,
): boolean {
  if (producerEpoch === undefined) return false;
  if (reachesBackTo(history, producerEpoch) && record.transactionVersion >= FIRST_LEVEL_WITH_EPOCH_BUMP) return true;
  if (markerMs === undefined || record.updateTimeMs <= markerMs || record.updateTimeMs < open.lastTimestamp)
    return false;
  return reachesBackTo(history, producerEpoch, markerMs);
}
