/**
 * Recovers copies of a running broker's disk. A cluster survives only a few power failures in a seed, and none on two brokers at
 * once. A copy may fail at any step, also in the middle of an operation, and may get damage that no replica could repair.
 */
import { silentLogger } from '../../../../src/common/base/logger.ts';
import type { Random } from '../../../../src/common/base/random.ts';
import { DEFAULT_LOG_CONFIG, type LogConfig } from '../../../../src/common/configs/topic-configs.ts';
import { allDataDirs } from '../../../../src/server/broker/config/node-config.ts';
import { LogManager } from '../../../../src/server/log/log-manager.ts';
import type { PartitionLog } from '../../../../src/server/log/partition-log.ts';
import { FilePool } from '../../../../src/server/log/segments/file-pool.ts';
import { offsetFileName } from '../../../../src/server/log/segments/log-files.ts';
import { refreshBackup, type StoppedBroker, spoilSideFiles } from '../file-damage.ts';
import { pick } from '../plan.ts';
import { SimulatedClock } from '../simulated-clock.ts';
import { describe, type SimulatedCluster, type SimulatedNode } from '../simulated-cluster.ts';
import type { SimulatedFileSystem } from '../simulated-file-system.ts';
import type { HeldRecords } from './committed-partition.ts';
import { afterPowerFailure, type KeptLog, keptLogProblem } from './durability.ts';
import type { PartitionOracle } from './oracle.ts';
import { cleanerCheckpointProblem, sideFileProblem } from './side-files.ts';

/** The logs of a long seed are large, and teach no more than those of another seed. */
const MAX_COPIES = 25;
const CLEANER_BACKOFF_MS = 1000;
/** Later than the clock of any node, so that all records are old enough for the cleaner. */
const CLOCK_AHEAD_MS = 3_700_000;

/** A log of the copy, and what it must have. */
interface Expected extends KeptLog {
  readonly config: LogConfig;
  /** An offset whose segment was removed. The log must report that. */
  lostOffset?: number;
}

/** One copy of a disk, which is started a few times. */
class Copy {
  readonly #broker: StoppedBroker;
  readonly #clock: SimulatedClock;
  readonly #random: Random;
  readonly #expected: readonly Expected[];
  readonly #history: string[];
  readonly #trace: (line: string) => void;
  /** False after any damage: the cleaner's checkpoint may then be wrong, which must cost no record. */
  #isIntact: boolean;

  constructor(
    broker: StoppedBroker,
    clock: SimulatedClock,
    random: Random,
    expected: readonly Expected[],
    start: { readonly cause: string; readonly isIntact: boolean; trace(line: string): void },
  ) {
    this.#broker = broker;
    this.#clock = clock;
    this.#random = random;
    this.#expected = expected;
    this.#history = [start.cause];
    this.#isIntact = start.isIntact;
    this.#trace = start.trace;
  }

  /** @param mayDamage true when the files are those of a broker between two operations */
  run(mayDamage: boolean): void {
    const random = this.#random;
    const startCount = 1 + random.int(3);
    const damagedStart = random.int(startCount + 1);
    for (let i = 0; i < startCount; i++) {
      if (i === damagedStart && (mayDamage || i > 0)) this.#damage(i === 0);
      const manager = this.#open();
      this.#checkLogs(manager, (log, expected) => this.#problemAfterStart(manager, log, expected));
      if (random.int(2) === 0) this.#compact(manager);
      const isClean = random.int(2) === 0;
      this.#history.push(isClean ? 'a start and a stop' : 'a start and a kill');
      if (isClean) manager.close(1);
      else manager.abandon();
      this.#broker.disk.kill();
    }
  }

  #damage(hasBackup: boolean): void {
    const random = this.#random;
    const broker = hasBackup ? this.#broker : { ...this.#broker, backup: this.#broker.disk };
    const kind = random.int(4);
    this.#isIntact = false;
    if (kind === 0) this.#history.push(this.#loseSegment());
    else this.#history.push((kind === 1 && hasBackup ? refreshBackup : spoilSideFiles)(broker, random));
  }

  // The oldest segments look like retention when they are gone, and those of a compacted log like compaction.
  #loseSegment(): string {
    const { disk, dataDirectories } = this.#broker;
    const expected = pick(this.#random, this.#expected);
    const directory = dataDirectories
      .map((path) => `${path}/${expected?.topic}-${expected?.partition}`)
      .find((path) => disk.exists(path));
    if (expected === undefined || directory === undefined) return 'nothing';
    const segments = disk
      .list(directory)
      .filter((name) => name.endsWith('.log'))
      .map((name) => Number.parseInt(name, 10));
    const offset = pick(
      this.#random,
      segments.slice(1).filter((base) => base > expected.start && base < expected.end),
    );
    if (offset === undefined) return 'nothing';
    const pathOf = (suffix: string): string => `${directory}/${offsetFileName(offset, suffix)}`;
    if (disk.fileSizeBytes(pathOf('.log')) === 0 || !disk.exists(pathOf('.index'))) return 'nothing';
    const keepsIndexes = expected.committed.isCompacted || offset === segments.at(-1) || this.#random.int(2) === 0;
    for (const suffix of keepsIndexes ? ['.log'] : ['.log', '.index', '.timeindex', '.txnindex'])
      disk.remove(pathOf(suffix));
    expected.lostOffset = offset;
    return `the loss of ${pathOf('.log')}${keepsIndexes ? '' : ' and its indexes'}`;
  }

  // A broker opens its logs before it has the metadata with their configs.
  #open(): LogManager {
    const { disk, dataDirectories } = this.#broker;
    const logger = { ...silentLogger, info: this.#trace, warn: this.#trace, error: this.#trace };
    this.#trace(`starts after ${this.#history.join(', ')}`);
    const manager = LogManager.open({
      directories: dataDirectories,
      configOf: () => DEFAULT_LOG_CONFIG,
      cleanerBackoffMs: CLEANER_BACKOFF_MS,
      environment: { fileSystem: disk, clock: this.#clock, random: this.#random, logger, filePool: new FilePool(disk) },
    });
    for (const { topic, partition, config, committed, end } of this.#expected) {
      const log = manager.get(topic, partition);
      if (log === undefined) continue;
      log.updateConfig(config);
      manager.detectMissingRanges(log, () => committed.isCompacted);
      log.updateHighWatermark(end);
    }
    return manager;
  }

  #checkLogs(
    manager: LogManager,
    problemOf: (log: PartitionLog | undefined, expected: Expected) => string | undefined,
  ): void {
    for (const expected of this.#expected) {
      let problem: string | undefined;
      try {
        problem = problemOf(manager.get(expected.topic, expected.partition), expected);
      } catch (error) {
        problem = `fails with ${describe(error)}`;
      }
      if (problem !== undefined)
        throw new Error(`after ${this.#history.join(', ')}: ${expected.topic}-${expected.partition} ${problem}`);
    }
  }

  #problemAfterStart(manager: LogManager, log: PartitionLog | undefined, expected: Expected): string | undefined {
    const { lostOffset, committed } = expected;
    if (lostOffset !== undefined) {
      const isReported = manager.corruptionRegistry
        .entriesOf(expected)
        .some(
          ({ kind, firstOffset, nextOffset = Infinity }) =>
            kind !== 'rebuilt' && firstOffset <= lostOffset && lostOffset < nextOffset,
        );
      return isReported ? undefined : 'does not report that loss';
    }
    const problem = keptLogProblem(expected, log, new Map());
    // A power failure may tear the records that were not synced.
    if (problem !== undefined || log === undefined || log.corruptions.length > 0) return problem;
    return (
      sideFileProblem(log, committed, this.#random) ??
      (this.#isIntact ? cleanerCheckpointProblem(log, committed) : undefined)
    );
  }

  /** Runs the cleaner until all tombstones have expired. */
  #compact(manager: LogManager): void {
    const before = new Map<Expected, HeldRecords>();
    const isCheckable = (log: PartitionLog | undefined, { lostOffset }: Expected): log is PartitionLog =>
      log !== undefined && lostOffset === undefined;
    this.#checkLogs(manager, (log, expected) => {
      before.set(expected, new Map());
      if (log?.config.cleanupPolicy.includes('compact')) log.roll();
      return isCheckable(log, expected) ? keptLogProblem(expected, log, before.get(expected) ?? new Map()) : undefined;
    });
    this.#history.push('a compaction');
    manager.cleaner.start();
    for (let pass = 0; pass < 2; pass++) {
      for (const log of manager.logs()) manager.cleaner.scanForExpired(log);
      this.#clock.runFor(3 * CLEANER_BACKOFF_MS);
    }
    this.#checkLogs(manager, (log, expected) => {
      if (!isCheckable(log, expected)) return undefined;
      const after: HeldRecords = new Map();
      return (
        keptLogProblem(expected, log, after) ?? expected.committed.deletionProblem(before.get(expected) ?? after, after)
      );
    });
  }
}

interface PendingCopy {
  readonly disk: SimulatedFileSystem;
  readonly clock: SimulatedClock;
  readonly isPowerFailure: boolean;
  readonly step: string | undefined;
  readonly keptLogs: readonly KeptLog[];
}

export class RecoveryCheck {
  /** The number of copies that were recovered. */
  count = 0;
  readonly #cluster: SimulatedCluster;
  readonly #oracle: PartitionOracle;
  readonly #random: Random;
  readonly #pending = new Map<SimulatedNode, PendingCopy>();
  readonly #backups = new Map<SimulatedNode, SimulatedFileSystem>();
  readonly #eventsPerCopy: number;

  constructor(cluster: SimulatedCluster, oracle: PartitionOracle) {
    this.#cluster = cluster;
    this.#oracle = oracle;
    const random = cluster.forkRandom();
    this.#random = random;
    this.#eventsPerCopy = pick(random, [700, 3000]);
    const stepsPerCopy = pick(random, [400, 2000]);
    for (const node of cluster.brokers) {
      node.disk.onStep = (path) => {
        if (!path.includes('__cluster_metadata') && random.int(stepsPerCopy) === 0) this.#copy(node, path);
      };
    }
  }

  #copy(node: SimulatedNode, step?: string): void {
    if (!node.isReady || this.#pending.has(node) || this.count >= MAX_COPIES) return;
    const clock = new SimulatedClock(this.#cluster.clock.nowMs() + CLOCK_AHEAD_MS);
    const isPowerFailure = this.#random.int(3) < (step === undefined ? 1 : 2);
    const disk = node.disk.copy(clock, this.#random, isPowerFailure);
    this.#pending.set(node, { disk, clock, isPowerFailure, step, keptLogs: this.#oracle.keptLogsOf(node) });
  }

  /** Must be called after each event, with the nodes on which something happened. Throws an Error at a violation. */
  check(touched: readonly SimulatedNode[]): void {
    for (const node of touched) if (node.isBroker && this.#random.int(this.#eventsPerCopy) === 0) this.#copy(node);
    for (const [node, pending] of this.#pending) this.#recover(node, pending);
    this.#pending.clear();
  }

  #recover(node: SimulatedNode, { disk, clock, isPowerFailure, step, keptLogs }: PendingCopy): void {
    const { server, host } = node;
    if (server === undefined || node.clock.isDead || node.lastFailedLife === node.life) return;
    // The rest of the event may have deleted or truncated records, and the copy may have a part of that.
    const expected = this.#oracle.keptLogsOf(node).flatMap((later): Expected | [] => {
      const earlier = keptLogs.find(({ committed }) => committed === later.committed);
      const log = server.internals.logManager.get(later.topic, later.partition);
      if (earlier === undefined || log === undefined || !later.committed.isWhole(log)) return [];
      const kept = {
        ...later,
        start: Math.max(earlier.start, later.start),
        end: Math.min(earlier.end, later.end),
        syncedEnd: Math.min(earlier.syncedEnd, later.syncedEnd),
      };
      const promised = isPowerFailure ? afterPowerFailure(kept) : kept;
      return promised.end > promised.start ? { ...promised, config: log.config } : [];
    });
    const isBetweenOperations = step === undefined && !isPowerFailure;
    const backup = this.#backups.get(node) ?? disk;
    if (isBetweenOperations) this.#backups.set(node, disk.copy(clock, this.#random, false));
    const cause = `a ${isPowerFailure ? 'power failure' : 'kill'} of a copy of ${host}${step === undefined ? '' : ` before a change of ${step}`}`;
    const broker = { disk, backup, dataDirectories: allDataDirs(server.node) };
    const trace = (line: string): void => this.#cluster.trace(`copy of ${host}: ${line}`);
    this.count++;
    new Copy(broker, clock, this.#random, expected, { cause, isIntact: node.hasWrittenAll, trace }).run(
      isBetweenOperations,
    );
  }
}
