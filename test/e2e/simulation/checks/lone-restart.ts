/**
 * Starts a whole broker on copies of the disk of a single broker. No replica brings back what a power failure takes from it, so the
 * cluster of the seed cannot have that fault. The copies start after the seed, when the outcomes of all transactions are known.
 */
import { TRANSACTIONS_TOPIC } from '../../../../src/common/base/internal-topics.ts';
import type { Random } from '../../../../src/common/base/random.ts';
import type { PartitionLog } from '../../../../src/server/log/partition-log.ts';
import { type ClusterOptions, SimulatedCluster, type SimulatedNode } from '../simulated-cluster.ts';
import type { SimulatedFileSystem } from '../simulated-file-system.ts';
import { Timeline, turn } from '../timeline.ts';
import type { Outcome } from '../transactions/ledger.ts';
import { TRANSACTION_TIMEOUT_MS } from '../transactions/requests.ts';
import type { CommittedPartition, CommittedRecord } from './committed-partition.ts';
import { afterPowerFailure, type KeptLog, keptLogProblem } from './durability.ts';
import type { PartitionOracle } from './oracle.ts';

const EVENTS_PER_COPY = 250;
const MAX_COPIES = 12;
const LIMIT_MS = 4 * TRANSACTION_TIMEOUT_MS;

interface Copy {
  readonly disk: SimulatedFileSystem;
  readonly atMs: number;
  readonly skewMs: number;
  readonly keptLogs: readonly KeptLog[];
  /** False after compaction, deletion or a jump of the clock. Without KIP-890, a lost marker may then be missed (docs/reference/storage-damage.md). */
  readonly hasHistory: boolean;
}

export class LoneRestarts {
  readonly #cluster: SimulatedCluster;
  readonly #oracle: PartitionOracle;
  readonly #random: Random;
  readonly #copies: Copy[] = [];
  #hasClockJumped = false;
  /** A transaction from the future would not time out. */
  #maxSkewMs = 0;
  /** For each end offset of `__transaction_state`, the ends of all partitions before its next record. Their markers were decided. */
  readonly #decided = new Map<number, ReadonlyMap<CommittedPartition, number>>();

  constructor(cluster: SimulatedCluster, oracle: PartitionOracle) {
    this.#cluster = cluster;
    this.#oracle = oracle;
    this.#random = cluster.forkRandom();
  }

  get count(): number {
    return this.#copies.length;
  }

  /** Must be called after each event. */
  observe(): void {
    const { nodes, clock } = this.#cluster;
    const [node] = nodes;
    this.#hasClockJumped ||= node?.clock.skewMs !== 0;
    this.#maxSkewMs = Math.max(this.#maxSkewMs, node?.clock.skewMs ?? 0);
    if (nodes.length > 1 || !node?.isReady || node.clock.isDead || !node.hasWrittenAll || this.count >= MAX_COPIES)
      return;
    const ends = [...this.#oracle.partitions].map((committed) => [committed, committed.endOffset] as const);
    this.#decided.set(stateLogOf(node)?.logEndOffset ?? 0, new Map(ends));
    if (this.#random.int(EVENTS_PER_COPY) > 0) return;
    const disk = node.disk.copy(clock, this.#random, true);
    const atMs = clock.monotonicMs();
    const skewMs = this.#maxSkewMs + Math.ceil(atMs);
    const keptLogs = this.#oracle.keptLogsOf(node);
    const hasHistory =
      node.disk.swapCounts.size === 0 && keptLogs.every(({ start }) => start === 0) && !this.#hasClockJumped;
    this.#copies.push({ disk, atMs, skewMs, keptLogs, hasHistory });
  }

  /** Throws an Error at a violation. The cluster of the seed must have ended. */
  async run(options: ClusterOptions): Promise<void> {
    for (const copy of this.#copies) {
      const cause = `a power failure at ${copy.atMs.toFixed(2)} ms`;
      options.trace?.(`a copy starts after ${cause}`);
      const cluster = new SimulatedCluster(options);
      for (const node of cluster.nodes) {
        await this.#restart(cluster, node, copy)
          .catch((error: Error) => Promise.reject(new Error(`after ${cause}: ${error.message}`)))
          .finally(() => cluster.kill(node));
      }
    }
  }

  async #restart(
    cluster: SimulatedCluster,
    node: SimulatedNode,
    { disk, skewMs, keptLogs, hasHistory }: Copy,
  ): Promise<void> {
    const logOf = ({ topic, partition }: KeptLog): PartitionLog | undefined =>
      node.server?.internals.logManager.get(topic, partition);
    const report = (kept: KeptLog, problem: string | undefined): void => {
      if (problem !== undefined) throw new Error(`${kept.topic}-${kept.partition} ${problem}`);
    };
    let decided: ReadonlyMap<CommittedPartition, number> | undefined;
    const opened = (): void => {
      const state = stateLogOf(node);
      decided = state?.corruptions.length === 0 ? this.#decided.get(state.logEndOffset) : undefined;
      for (const kept of keptLogs) report(kept, keptLogProblem(afterPowerFailure(kept), logOf(kept), new Map()));
    };
    cluster.observer = { opened, stopping: () => {} };
    node.disk.restore(disk);
    node.clock.skewMs = skewMs;
    cluster.start(node);
    await turn();
    // After damage in its log or in that of its coordinator, a transaction may stay open until an operator ends it.
    const isOpen = (log: PartitionLog | undefined): boolean =>
      log?.corruptions.length === 0 && !stateLogOf(node)?.corruptions.length && log.lastStableOffset < log.logEndOffset;
    const describe = (): string => keptLogs.flatMap((kept) => (isOpen(logOf(kept)) ? kept.topic : [])).join();
    const time = new Timeline(cluster, () => {}, describe);
    await time.until(() => node.isReady && describe() === '', LIMIT_MS, 'transactions stay open');
    for (const kept of keptLogs) {
      const log = logOf(kept);
      if (log === undefined || kept.committed.isDoomed) continue;
      const decidedEnd = decided?.get(kept.committed) ?? 0;
      const mayShow = (outcome: Outcome, { text, markerOffset = 0 }: CommittedRecord): boolean =>
        (outcome === 'aborted' && markerOffset >= decidedEnd) ||
        (!hasHistory && !this.#oracle.transactions.hasOwnEpoch(text));
      report(kept, kept.committed.wrongOutcome(log, true, mayShow));
    }
  }
}

function stateLogOf({ server }: SimulatedNode): PartitionLog | undefined {
  return server?.internals.logManager.get(TRANSACTIONS_TOPIC, 0);
}
