/** Starts the logs of one copy of a disk a few times, with damage, compactions and repairs in between. */
import { attempt } from '../../../../src/common/base/errors.ts';
import { silentLogger } from '../../../../src/common/base/logger.ts';
import type { Random } from '../../../../src/common/base/random.ts';
import { DEFAULT_LOG_CONFIG, type LogConfig } from '../../../../src/common/configs/topic-configs.ts';
import { baseOffset } from '../../../../src/common/records/record-batch.ts';
import { LogManager } from '../../../../src/server/log/log-manager.ts';
import type { PartitionLog } from '../../../../src/server/log/partition-log.ts';
import { FilePool } from '../../../../src/server/log/segments/file-pool.ts';
import { offsetFileName } from '../../../../src/server/log/segments/log-files.ts';
import { refreshBackup, type StoppedBroker, spoilSideFiles } from '../file-damage.ts';
import { type FlippedBatches, flipBitOf } from '../flipped-bit.ts';
import { pick } from '../plan.ts';
import type { SimulatedClock } from '../simulated-clock.ts';
import { describe } from '../simulated-cluster.ts';
import type { SimulatedFileSystem } from '../simulated-file-system.ts';
import { StepWeights } from '../step-weights.ts';
import type { HeldRecords } from './committed-partition.ts';
import { type KeptLog, keptLogProblem, recoveryPointProblem } from './durability.ts';
import { cleanerCheckpointProblem, sideFileProblem } from './side-files.ts';

const CLEANER_BACKOFF_MS = 1000;
/** After this damage, the gaps of a log that is no longer compacted may be reported as lost (docs/reference/storage-damage.md). */
const HIDES_COMPACTION = /recovery-point|(empty|outdated|wrong) cleaner-offset/;

/** A log of the copy, and what it must have. */
export interface Expected extends KeptLog {
  readonly directory: string;
  config: LogConfig;
  /** A segment that was removed. The log must report that, until `restore` has put it back. */
  lost?: { readonly offset: number; restore: (() => void) | undefined } | undefined;
  /** The base offset of a lost segment that is back. */
  restoredOffset?: number;
  flipped?: FlippedBatches | undefined;
}

export interface DiskCopyOptions {
  readonly broker: StoppedBroker;
  readonly clock: SimulatedClock;
  readonly random: Random;
  readonly expected: readonly Expected[];
  /** How the broker has ended, in words. */
  readonly cause: string;
  /** Only then are the files like those of a backup. */
  readonly isBetweenOperations: boolean;
  readonly hasWrittenAll: boolean;
  readonly isPowerFailure: boolean;
  /** True when the copied disk has lost its power earlier. */
  readonly hadPowerFailure: boolean;
  trace(line: string): void;
}

export class DiskCopy {
  readonly #options: DiskCopyOptions;
  readonly #history: string[];
  readonly #startMs: number;
  /** The warnings and errors since the last start. */
  readonly #complaints: string[] = [];
  /** False after any damage: the cleaner's checkpoint may then be wrong, which must cost no record. */
  #isIntact: boolean;
  /** The logs in which a power failure has torn records that were not synced. */
  readonly #torn = new Set<Expected>();

  constructor(options: DiskCopyOptions) {
    this.#options = options;
    this.#history = [options.cause];
    this.#startMs = options.clock.nowMs();
    this.#isIntact = options.hasWrittenAll;
  }

  /** Throws an Error at a violation. */
  run(): void {
    const { random, broker, expected, isBetweenOperations } = this.#options;
    const startCount = 2 + random.int(2);
    const damagedStart = random.int(4) === 0 ? -1 : Math.max(random.int(startCount), Number(!isBetweenOperations));
    for (let i = 0; i < startCount; i++) {
      if (i === damagedStart) this.#damage(i === 0);
      else if (random.int(2) === 0) this.#restore();
      // A kill during the start that finds a missing segment may hide that loss (docs/reference/storage-damage.md).
      const hasWork = i === damagedStart || (i === 0 && !isBetweenOperations);
      if (random.int(hasWork ? 2 : 6) === 0 && !expected.some(({ lost }) => lost !== undefined)) this.#interruptStart();
      const manager = this.#open();
      this.#options.clock.runFor(1);
      this.#checkLogs(manager, (log) => log && recoveryPointProblem(log, broker.disk));
      this.#checkLogs(manager, (log, each) => log && this.#repair(manager, log, each));
      this.#checkLogs(manager, (log, each) => this.#problemAfterStart(manager, log, each));
      // With an invented high watermark, uncommitted records would replace committed ones.
      const mayCompact = !this.#history.includes('wrong replication-offset-checkpoint');
      if (random.int(3) === 0 && mayCompact) this.#compact(manager);
      if (this.#options.hadPowerFailure) this.#complaints.length = 0;
      this.#checkComplaints();
      const isClean = random.int(2) === 0;
      this.#history.push(isClean ? 'a start and a stop' : 'a start and a kill');
      manager.corruptionRegistry.save();
      if (isClean) manager.close(1);
      else manager.abandon();
      broker.disk.kill();
    }
  }

  #damage(hasBackup: boolean): void {
    const { random, expected, broker } = this.#options;
    const victim = pick(
      random,
      expected.filter((each) => !this.#torn.has(each) && broker.disk.exists(each.directory)),
    );
    const stopped = hasBackup ? broker : { ...broker, backup: broker.disk };
    const spoil = (): string => spoilSideFiles(stopped, random);
    const kinds = [
      () => victim && this.#loseSegment(victim),
      () => victim && this.#flipBit(victim),
      () => hasBackup && refreshBackup(broker, random),
      spoil,
      spoil,
    ];
    const damage = [pick(random, kinds)?.() || spoil()];
    // Only a side file shows the loss of a segment, so that one must be right.
    if (random.int(2) === 0 && victim?.lost === undefined && victim?.flipped === undefined)
      damage.push(spoilSideFiles(stopped, random, damage[0]));
    this.#isIntact = false;
    this.#history.push(...damage);
    for (const each of HIDES_COMPACTION.test(damage.join()) ? expected : [])
      if (each.committed.isCompacted) each.config = { ...each.config, cleanupPolicy: ['compact'] };
  }

  #segmentsOf({ directory }: Expected): number[] {
    const names = this.#options.broker.disk.list(directory);
    return names.filter((name) => name.endsWith('.log')).map((name) => Number.parseInt(name, 10));
  }

  // The oldest segments look like retention when they are gone, and those of a compacted log like compaction.
  #loseSegment(expected: Expected): string | undefined {
    const {
      random,
      broker: { disk },
    } = this.#options;
    const segments = this.#segmentsOf(expected);
    const offset = pick(
      random,
      segments.slice(1).filter((base) => base > expected.start && base < expected.end),
    );
    const pathOf = (suffix: string): string => `${expected.directory}/${offsetFileName(offset ?? 0, suffix)}`;
    if (offset === undefined || disk.fileSizeBytes(pathOf('.log')) === 0 || !disk.exists(pathOf('.index')))
      return undefined;
    // That looks like an interrupted deletion.
    if (disk.exists(pathOf('.log.deleted')) && !disk.exists(pathOf('.index.deleted'))) return undefined;
    const keepsIndexes = expected.committed.isCompacted || offset === segments.at(-1) || random.int(2) === 0;
    const bytes = disk.readFile(pathOf('.log'));
    for (const suffix of keepsIndexes ? ['.log'] : ['.log', '.index', '.timeindex', '.txnindex'])
      disk.remove(pathOf(suffix));
    // The loss lowers the recovery point, which may be the only evidence of an unfinished first compaction.
    if (expected.committed.isCompacted) expected.config = { ...expected.config, cleanupPolicy: ['compact'] };
    expected.lost = { offset, restore: () => disk.writeFileAtomically(pathOf('.log'), bytes) };
    return `the loss of ${pathOf('.log')}${keepsIndexes ? '' : ' and its indexes'}`;
  }

  #restore(): void {
    for (const expected of this.#options.expected) {
      if (expected.lost?.restore === undefined) continue;
      expected.lost.restore();
      expected.restoredOffset = expected.lost.offset;
      expected.lost = undefined;
      this.#history.push('its return');
    }
  }

  // Damage at the very end of a log would count as a torn write.
  #flipBit(expected: Expected): string | undefined {
    const { random, broker } = this.#options;
    const highWatermark = Math.min(expected.end, this.#segmentsOf(expected).at(-1) ?? 0);
    const log = {
      directory: expected.directory,
      logStartOffset: expected.start,
      highWatermark,
      logEndOffset: expected.end,
    };
    expected.flipped = flipBitOf(log, broker.disk, random);
    return expected.flipped && `a flipped bit at offset ${expected.flipped.firstOffset} of ${expected.directory}`;
  }

  #interruptStart(): void {
    const { broker, clock, random } = this.#options;
    const { disk } = broker;
    let interrupted: SimulatedFileSystem | undefined;
    const weights = new StepWeights();
    let totalWeight = 0;
    disk.onStep = (path) => {
      const weight = weights.weigh(path);
      totalWeight += weight;
      if (random.float() * totalWeight < weight) interrupted = disk.copy(clock, random, false);
    };
    this.#open().abandon();
    disk.onStep = undefined;
    disk.kill();
    disk.restore(interrupted ?? disk);
    this.#history.push('an interrupted start');
  }

  // A broker opens its logs before it has the metadata with their configs.
  #open(): LogManager {
    const {
      broker: { disk, dataDirectories },
      clock,
      random,
      trace,
    } = this.#options;
    const complain = (message: string): void => {
      trace(message);
      this.#complaints.push(message);
    };
    const logger = { ...silentLogger, info: trace, warn: complain, error: complain };
    trace(`starts after ${this.#history.join(', ')}`);
    const manager = LogManager.open({
      directories: dataDirectories,
      configOf: () => DEFAULT_LOG_CONFIG,
      cleanerBackoffMs: CLEANER_BACKOFF_MS,
      environment: { fileSystem: disk, clock, random, logger, filePool: new FilePool(disk) },
    });
    for (const { topic, partition, config, committed, end } of this.#options.expected) {
      const log = manager.get(topic, partition);
      if (log === undefined) continue;
      log.updateConfig(config);
      manager.detectMissingRanges(log, () => committed.isCompacted);
      log.updateHighWatermark(end);
    }
    this.#checkComplaints();
    return manager;
  }

  // A kill between two system calls damages nothing. It can leave an empty producer snapshot, or a checkpoint from before a truncation.
  #checkComplaints(): void {
    const complaints = this.#complaints.splice(0);
    const isOfExpected = (message: string): boolean =>
      !/\.snapshot|was synced up to/.test(message) &&
      this.#options.expected.some(({ directory }) => message.includes(directory));
    const complaint = this.#isIntact && !this.#options.isPowerFailure ? complaints.find(isOfExpected) : undefined;
    if (complaint !== undefined) throw new Error(`after ${this.#history.join(', ')}: ${complaint}`);
  }

  #checkLogs(
    manager: LogManager,
    problemOf: (log: PartitionLog | undefined, expected: Expected) => string | undefined,
  ): void {
    for (const expected of this.#options.expected) {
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

  /** Gives the log its damaged batches back one by one, as another replica would, at any step of a compaction. */
  #repair(manager: LogManager, log: PartitionLog, expected: Expected): string | undefined {
    const { flipped, committed } = expected;
    const { clock, random } = this.#options;
    if (flipped === undefined) return undefined;
    expected.flipped = undefined;
    const problem = committed.wrongOutcome(log, true);
    manager.cleaner.start();
    for (let steps = random.int(2) * random.int(60); steps > 0; steps--) clock.step();
    const offsets = flipped.batches.map((bytes) => baseOffset(bytes, 0));
    for (const [i, offset] of offsets.entries()) {
      attempt(() => log.read(offset, 1, log.logEndOffset, true));
      const damage = log.corruptions.find(({ nextOffset }) => nextOffset > offset);
      if (damage === undefined) return 'does not notice that';
      log.replaceCorruptRange(damage, flipped.batches.slice(i, i + 1), offsets[i + 1]);
    }
    this.#history.push('a repair');
    clock.runFor(CLEANER_BACKOFF_MS);
    manager.cleaner.stop();
    return problem;
  }

  #problemAfterStart(manager: LogManager, log: PartitionLog | undefined, expected: Expected): string | undefined {
    const { lost, committed } = expected;
    if (lost !== undefined) {
      const isReported = manager.corruptionRegistry
        .entriesOf(expected)
        .some(
          ({ kind, firstOffset, nextOffset = Infinity }) =>
            kind !== 'rebuilt' && firstOffset <= lost.offset && lost.offset < nextOffset,
        );
      return isReported ? undefined : 'does not report that loss';
    }
    const problem = keptLogProblem(expected, log, new Map());
    if (problem !== undefined || log === undefined) return problem;
    const { isPowerFailure, random, broker } = this.#options;
    // A truncated batch that a backup brings back is reported as bytes without records (docs/reference/storage-damage.md).
    const hasTruncatedBatches = broker.hasDiverged && this.#history.some((step) => step.includes('backup'));
    // So is a gap that compaction left before a restored segment, as it was a part of the lost range.
    const restoredOffset = committed.isCompacted ? expected.restoredOffset : undefined;
    const damage = log.corruptions.find(
      ({ mayBeCompacted, firstOffset, nextOffset }) =>
        !mayBeCompacted && nextOffset !== restoredOffset && !(hasTruncatedBatches && firstOffset === nextOffset),
    );
    const mayHaveGaps =
      isPowerFailure || (committed.isCompacted && this.#history.some((step) => HIDES_COMPACTION.test(step)));
    if (damage !== undefined && !mayHaveGaps) return `finds ${JSON.stringify(damage)}, although no record is lost`;
    if (log.corruptions.length > 0 || this.#torn.has(expected)) {
      this.#torn.add(expected);
      return undefined;
    }
    const isMixed = committed.isCompacted && this.#history.some((step) => step.includes('backup'));
    const reports = manager.corruptionRegistry.entriesOf(expected);
    const report = reports.find(
      ({ kind, foundMs, firstOffset }) =>
        kind !== 'rebuilt' &&
        !(kind === 'undecided' && isMixed) &&
        foundMs >= this.#startMs &&
        firstOffset >= expected.start &&
        firstOffset < expected.end,
    );
    if (report !== undefined && !mayHaveGaps) return `has all its records, but reports: ${report.message}`;
    // The backup has brought back a transaction without its marker, so read_committed rightly fails (docs/reference/storage-damage.md).
    if (isMixed && reports.some(({ kind }) => kind === 'undecided')) return undefined;
    return (
      sideFileProblem(log, committed, random) ?? (this.#isIntact ? cleanerCheckpointProblem(log, committed) : undefined)
    );
  }

  /** Runs the cleaner until all tombstones have expired. */
  #compact(manager: LogManager): void {
    const before = new Map<Expected, HeldRecords>();
    this.#checkLogs(manager, (log, expected) => {
      if (!log?.config.cleanupPolicy.includes('compact')) return undefined;
      log.roll();
      const held: HeldRecords = new Map();
      if (expected.lost === undefined) before.set(expected, held);
      else expected.lost.restore = undefined;
      return expected.lost === undefined ? keptLogProblem(expected, log, held) : undefined;
    });
    this.#history.push('a compaction');
    manager.cleaner.start();
    for (let pass = 0; pass < 2; pass++) {
      for (const log of manager.logs()) manager.cleaner.scanForExpired(log);
      this.#options.clock.runFor(3 * CLEANER_BACKOFF_MS);
    }
    this.#checkLogs(manager, (log, expected) => {
      const [held, after] = [before.get(expected), new Map()];
      return held && (keptLogProblem(expected, log, after) ?? expected.committed.deletionProblem(held, after));
    });
  }
}
