/**
 * Recovers copies of a running broker's disk. A cluster survives only a few power failures in a seed, and none on two brokers at
 * once. A copy may fail at any step, also in the middle of an operation, and may get damage that no replica could repair.
 */
import type { Random } from '../../../../src/common/base/random.ts';
import type { LogManager } from '../../../../src/server/log/log-manager.ts';
import type { PartitionLog } from '../../../../src/server/log/partition-log.ts';
import { pick } from '../plan.ts';
import { SimulatedClock } from '../simulated-clock.ts';
import type { SimulatedCluster, SimulatedNode } from '../simulated-cluster.ts';
import type { SimulatedFileSystem } from '../simulated-file-system.ts';
import { StepWeights } from '../step-weights.ts';
import { DiskCopy, type Expected } from './disk-copy.ts';
import { afterPowerFailure, type KeptLog } from './durability.ts';
import type { PartitionOracle } from './oracle.ts';

/** The logs of a long seed are large, and teach no more than those of another seed. */
const MAX_COPIES = 20;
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

function wasTruncated({ ends }: Backup, log: PartitionLog): boolean {
  const [epoch = -1, offset = 0] = ends.get(log.topicPartition) ?? [];
  return (log.endOffsetForEpoch(epoch)?.endOffset ?? log.logEndOffset) < offset;
}

/** A start recognizes a truncated segment only by the records that have replaced it (docs/reference/storage-damage.md). */
function lacksReplacement({ ends }: Backup, log: PartitionLog): boolean {
  return log.cleanerCheckpoint !== undefined || log.logEndOffset < (ends.get(log.topicPartition)?.[1] ?? 0);
}

/** A broker whose disk is copied. */
export interface CopiedBroker {
  readonly name: string;
  readonly disk: SimulatedFileSystem;
  readonly dataDirectories: readonly string[];
  nowMs(): number;
  /** Undefined while the broker is not ready, or its disk has failed. */
  logManager(): LogManager | undefined;
  keptLogs(): KeptLog[];
  hasWrittenAll(): boolean;
  trace(line: string): void;
}

/** One in this many events, and one in this many steps of the disk, gets a copy. */
export interface CopyRates {
  readonly eventsPerCopy: number;
  readonly stepsPerCopy: number;
  readonly stepWeights: StepWeights;
}

export class RecoveryCheck {
  /** The number of copies that were recovered. */
  count = 0;
  readonly #broker: CopiedBroker;
  readonly #random: Random;
  readonly #eventsPerCopy: number;
  readonly #pending: PendingCopy[] = [];
  #backup: Backup | undefined;

  constructor(broker: CopiedBroker, random: Random, { eventsPerCopy, stepsPerCopy, stepWeights }: CopyRates) {
    this.#broker = broker;
    this.#random = random;
    this.#eventsPerCopy = eventsPerCopy;
    broker.disk.onStep = (path) => {
      if (!path.includes('__cluster_metadata') && random.float() * stepsPerCopy < stepWeights.weigh(path))
        this.#copy(path);
    };
  }

  #wholeLogs(logManager: LogManager): Expected[] {
    return this.#broker.keptLogs().flatMap((kept) => {
      const log = logManager.get(kept.topic, kept.partition);
      return log !== undefined && kept.committed.isWhole(log)
        ? { ...kept, config: log.config, directory: log.directory }
        : [];
    });
  }

  #copy(step?: string): void {
    const logManager = this.#broker.logManager();
    if (logManager === undefined || this.count + this.#pending.length >= MAX_COPIES) return;
    const clock = new SimulatedClock(this.#broker.nowMs() + CLOCK_AHEAD_MS);
    const isPowerFailure = this.#random.int(3) < (step === undefined ? 1 : 2);
    const disk = this.#broker.disk.copy(clock, this.#random, isPowerFailure);
    this.#pending.push({ disk, clock, isPowerFailure, step, keptLogs: this.#wholeLogs(logManager) });
  }

  /** Must be called after each event. Throws an Error at a violation. */
  check(isTouched: boolean): void {
    if (!isTouched && this.#pending.length === 0) return;
    const logManager = this.#broker.logManager();
    if (this.#random.int(this.#eventsPerCopy) === 0) this.#copy();
    // A log that is copied anew gets other segments. Mixed with the former ones, they are rightly reported as damage.
    for (const log of this.#backup === undefined ? [] : (logManager?.logs() ?? []))
      if (log.isIncomplete || (log.logEndOffset === 0 && this.#backup?.disk.exists(log.directory)))
        this.#backup = undefined;
    for (const pending of this.#pending.splice(0)) if (logManager !== undefined) this.#recover(logManager, pending);
  }

  #recover(logManager: LogManager, { disk, clock, isPowerFailure, step, keptLogs }: PendingCopy): void {
    const { name, dataDirectories } = this.#broker;
    // The rest of the event may have deleted or truncated records, and the copy may have a part of that.
    const expected = this.#wholeLogs(logManager).flatMap((later): Expected | [] => {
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
    const logs = [...logManager.logs()];
    const last = this.#backup;
    const truncated = logs.filter((log) => last !== undefined && wasTruncated(last, log));
    const backup = last === undefined || truncated.some((log) => lacksReplacement(last, log)) ? disk : last.disk;
    if (isBetweenOperations) {
      const ends = new Map(logs.map((log) => [log.topicPartition, [log.latestEpoch ?? -1, log.logEndOffset] as const]));
      this.#backup = { disk: disk.copy(clock, this.#random, false), ends };
    }
    const cause = `a ${isPowerFailure ? 'power failure' : 'kill'} of a copy of ${name}${step === undefined ? '' : ` before a change of ${step}`}`;
    const trace = (line: string): void => this.#broker.trace(`copy of ${name}: ${line}`);
    this.count++;
    const options = {
      broker: { disk, backup, dataDirectories, hasDiverged: truncated.length > 0 },
      clock,
      random: this.#random,
      expected,
      cause,
      trace,
    };
    new DiskCopy({
      ...options,
      isBetweenOperations,
      isPowerFailure,
      hadPowerFailure: this.#broker.disk.hasLostPower,
      hasWrittenAll: this.#broker.hasWrittenAll(),
    }).run();
  }
}

export function recoveryCheckOf(
  cluster: SimulatedCluster,
  oracle: PartitionOracle,
  node: SimulatedNode,
): RecoveryCheck {
  const random = cluster.forkRandom();
  const broker: CopiedBroker = {
    name: node.host,
    disk: node.disk,
    dataDirectories: cluster.dataDirectoriesOf(node),
    nowMs: () => cluster.clock.nowMs(),
    logManager: () =>
      node.isReady && !node.clock.isDead && node.lastFailedLife !== node.life
        ? node.server?.internals.logManager
        : undefined,
    keptLogs: () => oracle.keptLogsOf(node),
    hasWrittenAll: () => node.hasWrittenAll,
    trace: (line) => cluster.trace(line),
  };
  return new RecoveryCheck(broker, random, {
    eventsPerCopy: pick(random, [1000, 5000]),
    stepsPerCopy: pick(random, [600, 3000]),
    stepWeights: new StepWeights(),
  });
}
