/**
 * Recovers copies of a running broker's disk. A cluster survives only a few power failures in a seed, and none on two brokers at
 * once. A copy may fail at any step, also in the middle of an operation, and may get damage that no replica could repair.
 */
import type { Random } from '../../../../src/common/base/random.ts';
import { allDataDirs } from '../../../../src/server/broker/config/node-config.ts';
import type { PartitionLog } from '../../../../src/server/log/partition-log.ts';
import { pick } from '../plan.ts';
import { SimulatedClock } from '../simulated-clock.ts';
import type { SimulatedCluster, SimulatedNode } from '../simulated-cluster.ts';
import type { SimulatedFileSystem } from '../simulated-file-system.ts';
import { DiskCopy, type Expected } from './disk-copy.ts';
import { afterPowerFailure, type KeptLog } from './durability.ts';
import type { PartitionOracle } from './oracle.ts';

/** The logs of a long seed are large, and teach no more than those of another seed. */
const MAX_COPIES = 40;
/** Later than the clock of any node, so that all records are old enough for the cleaner. */
const CLOCK_AHEAD_MS = 3_700_000;

interface PendingCopy {
  readonly disk: SimulatedFileSystem;
  readonly clock: SimulatedClock;
  readonly isPowerFailure: boolean;
  readonly step: string | undefined;
  readonly keptLogs: readonly KeptLog[];
}

interface Backup {
  readonly disk: SimulatedFileSystem;
  /** The last epoch and the end offset of each log. */
  readonly ends: ReadonlyMap<string, readonly [epoch: number, offset: number]>;
}

/** A start recognizes a truncated segment only by the records that have replaced it (docs/reference/storage-damage.md). */
function hasLostTrackOf({ ends }: Backup, log: PartitionLog): boolean {
  const [epoch = -1, offset = 0] = ends.get(log.topicPartition) ?? [];
  const lacksReplacement = log.cleanerCheckpoint !== undefined || log.logEndOffset < offset;
  return lacksReplacement && (log.endOffsetForEpoch(epoch)?.endOffset ?? offset) < offset;
}

export class RecoveryCheck {
  /** The number of copies that were recovered. */
  count = 0;
  readonly #cluster: SimulatedCluster;
  readonly #oracle: PartitionOracle;
  readonly #random: Random;
  readonly #pending = new Map<SimulatedNode, PendingCopy>();
  readonly #backups = new Map<SimulatedNode, Backup>();
  readonly #eventsPerCopy: number;

  constructor(cluster: SimulatedCluster, oracle: PartitionOracle) {
    this.#cluster = cluster;
    this.#oracle = oracle;
    const random = cluster.forkRandom();
    this.#random = random;
    this.#eventsPerCopy = pick(random, [400, 2000]);
    const stepsPerCopy = pick(random, [300, 1500]);
    for (const node of cluster.brokers) {
      node.disk.onStep = (path) => {
        if (!path.includes('__cluster_metadata') && random.int(stepsPerCopy) === 0) this.#copy(node, path);
      };
    }
  }

  #wholeLogsOf(node: SimulatedNode): Expected[] {
    return this.#oracle.keptLogsOf(node).flatMap((kept) => {
      const log = node.server?.internals.logManager.get(kept.topic, kept.partition);
      return log !== undefined && kept.committed.isWhole(log)
        ? { ...kept, config: log.config, directory: log.directory }
        : [];
    });
  }

  #copy(node: SimulatedNode, step?: string): void {
    if (!node.isReady || this.#pending.has(node) || this.count >= MAX_COPIES) return;
    const clock = new SimulatedClock(this.#cluster.clock.nowMs() + CLOCK_AHEAD_MS);
    const isPowerFailure = this.#random.int(3) < (step === undefined ? 1 : 2);
    const disk = node.disk.copy(clock, this.#random, isPowerFailure);
    this.#pending.set(node, { disk, clock, isPowerFailure, step, keptLogs: this.#wholeLogsOf(node) });
  }

  /** Must be called after each event, with the nodes on which something happened. Throws an Error at a violation. */
  check(touched: readonly SimulatedNode[]): void {
    for (const node of touched) {
      if (node.isBroker && this.#random.int(this.#eventsPerCopy) === 0) this.#copy(node);
      // A log that is copied anew gets other segments. Mixed with the former ones, they are rightly reported as damage.
      for (const log of this.#backups.has(node) ? (node.server?.internals.logManager.logs() ?? []) : [])
        if (log.isIncomplete || (log.logEndOffset === 0 && this.#backups.get(node)?.disk.exists(log.directory)))
          this.#backups.delete(node);
    }
    for (const [node, pending] of this.#pending) this.#recover(node, pending);
    this.#pending.clear();
  }

  #recover(node: SimulatedNode, { disk, clock, isPowerFailure, step, keptLogs }: PendingCopy): void {
    const { server, host } = node;
    if (server === undefined || node.clock.isDead || node.lastFailedLife === node.life) return;
    // The rest of the event may have deleted or truncated records, and the copy may have a part of that.
    const expected = this.#wholeLogsOf(node).flatMap((later): Expected | [] => {
      const earlier = keptLogs.find(({ committed }) => committed === later.committed);
      if (earlier === undefined) return [];
      const kept = {
        ...later,
        start: Math.max(earlier.start, later.start),
        end: Math.min(earlier.end, later.end),
        syncedEnd: Math.min(earlier.syncedEnd, later.syncedEnd),
      };
      const promised = isPowerFailure ? afterPowerFailure(kept) : kept;
      return promised.end > promised.start ? { ...later, ...promised } : [];
    });
    const isBetweenOperations = step === undefined && !isPowerFailure;
    const logs = [...server.internals.logManager.logs()];
    const last = this.#backups.get(node);
    const backup = last === undefined || logs.some((log) => hasLostTrackOf(last, log)) ? disk : last.disk;
    if (isBetweenOperations) {
      const ends = new Map(logs.map((log) => [log.topicPartition, [log.latestEpoch ?? -1, log.logEndOffset] as const]));
      this.#backups.set(node, { disk: disk.copy(clock, this.#random, false), ends });
    }
    const cause = `a ${isPowerFailure ? 'power failure' : 'kill'} of a copy of ${host}${step === undefined ? '' : ` before a change of ${step}`}`;
    const broker = { disk, backup, dataDirectories: allDataDirs(server.node) };
    const trace = (line: string): void => this.#cluster.trace(`copy of ${host}: ${line}`);
    this.count++;
    const options = { broker, clock, random: this.#random, expected, cause, trace };
    new DiskCopy({ ...options, isBetweenOperations, isPowerFailure, hasWrittenAll: node.hasWrittenAll }).run();
  }
}
