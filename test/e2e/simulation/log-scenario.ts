/**
 * Runs a single log without a broker, and recovers copies of its disk. A cluster spends most of its time on other things, so this
 * tries many more combinations of truncation, compaction, deletion and damage.
 */
import { attempt } from '../../../src/common/base/errors.ts';
import { silentLogger } from '../../../src/common/base/logger.ts';
import { type Random, randomUuid, seededRandom } from '../../../src/common/base/random.ts';
import { simulationHooks } from '../../../src/common/base/simulation-hooks.ts';
import { DEFAULT_LOG_CONFIG, type LogConfig } from '../../../src/common/configs/topic-configs.ts';
import { BatchBuilder } from '../../../src/common/records/batch-builder.ts';
import { buildEndTransactionMarker } from '../../../src/common/records/control-record.ts';
import * as batch from '../../../src/common/records/record-batch.ts';
import { LogManager } from '../../../src/server/log/log-manager.ts';
import type { PartitionLog } from '../../../src/server/log/partition-log.ts';
import { FilePool } from '../../../src/server/log/segments/file-pool.ts';
import { batchesOf, CommittedPartition, type HeldRecords } from './checks/committed-partition.ts';
import { durabilityProblem, type KeptLog, keptLogProblem } from './checks/durability.ts';
import { RecoveryCheck } from './checks/recovery.ts';
import { cleanerCheckpointProblem, sideFileProblem } from './checks/side-files.ts';
import { appendRecord, newRecord } from './clients/simulated-record.ts';
import { pick, planOf, someOf } from './plan.ts';
import { type ScenarioOptions, SimulationFailure } from './scenario.ts';
import { SimulatedClock } from './simulated-clock.ts';
import { describe } from './simulated-cluster.ts';
import { SimulatedFileSystem } from './simulated-file-system.ts';
import { StepWeights } from './step-weights.ts';
import { TransactionLedger } from './transactions/ledger.ts';

const LOG_COUNT = 12;
const TOPIC = 'log';
const DIRECTORY = '/data';
const STEP_MS = 100;
const IDEMPOTENT_PRODUCER = 1;

/** Throws {@link SimulationFailure}. */
export function runLogScenarios({ seed, trace }: ScenarioOptions): void {
  const random = seededRandom(seed ^ 0x2545f491);
  const stepWeights = new StepWeights();
  try {
    for (let i = 0; i < LOG_COUNT; i++) {
      const { constants, policies } = planOf(random.int(2 ** 31));
      simulationHooks.constants = constants;
      new LogScenario(random, policies, (line) => trace?.(`log ${i}: ${line}`)).run(stepWeights);
    }
  } catch (error) {
    throw new SimulationFailure(seed, describe(error));
  } finally {
    simulationHooks.constants = {};
  }
}

class LogScenario {
  readonly #random: Random;
  readonly #policies: readonly string[];
  readonly #trace: (line: string) => void;
  readonly #clock = new SimulatedClock();
  readonly #disk: SimulatedFileSystem;
  readonly #topicId: string;
  readonly #committed = new CommittedPartition(new TransactionLedger());
  /** The committed epochs. A producer keeps its epoch when the log forgets it with its deleted records. */
  readonly #producerEpochs = new Map<number, number>();
  #config: LogConfig;
  #manager: LogManager;
  #isRunning = true;
  #hasReportedFailure = false;
  #leaderEpoch = 0;
  #recordCount = 0;

  constructor(random: Random, policies: readonly string[], trace: (line: string) => void) {
    this.#random = random;
    this.#policies = policies;
    this.#trace = trace;
    this.#disk = new SimulatedFileSystem({ clock: this.#clock, random, maxSyncMs: pick(random, [2, 200]) });
    this.#topicId = randomUuid(random);
    this.#config = {
      ...DEFAULT_LOG_CONFIG,
      segmentBytes: pick(random, [400, 1000, 1_000_000]),
      indexIntervalBytes: pick(random, [1, 200, 4096]),
      fileDeleteDelayMs: pick(random, [0, 60_000]),
      deleteRetentionMs: pick(random, [0, STEP_MS]),
      minCleanableDirtyRatio: pick(random, [0.01, 0.5]),
    };
    this.#setPolicy(policies[0]);
    this.#disk.makeDirectory(DIRECTORY);
    this.#disk.writeFileAtomically(`${DIRECTORY}/meta.properties`, `directory.id=${randomUuid(random)}\n`);
    this.#manager = this.#open();
  }

  get #log(): PartitionLog {
    return this.#manager.getOrCreate(TOPIC, 0, this.#topicId);
  }

  #setPolicy(policy = 'delete'): void {
    this.#config = { ...this.#config, cleanupPolicy: policy.split(',') };
    this.#committed.isCompacted ||= policy.includes('compact');
  }

  #open(): LogManager {
    const [fileSystem, random] = [this.#disk, this.#random];
    const logger = { ...silentLogger, warn: this.#trace, error: this.#trace };
    const manager = LogManager.open({
      directories: [DIRECTORY],
      configOf: () => this.#config,
      verifyTransactions: () => false,
      initialTaskDelayMs: 0,
      onDirectoryFailed: () => {
        this.#hasReportedFailure = true;
      },
      cleanerBackoffMs: STEP_MS,
      retentionCheckIntervalMs: STEP_MS,
      recoveryPointCheckpointIntervalMs: pick(random, [STEP_MS, 60_000]),
      highWatermarkCheckpointIntervalMs: pick(random, [STEP_MS, 60_000]),
      environment: { fileSystem, clock: this.#clock, random, logger, filePool: new FilePool(fileSystem) },
    });
    const log = manager.getOrCreate(TOPIC, 0, this.#topicId);
    manager.detectMissingRanges(log, () => this.#committed.isCompacted);
    log.updateHighWatermark(this.#committed.endOffset);
    manager.start();
    return manager;
  }

  #keptLog(): KeptLog {
    const { logStartOffset: start, recoveryPoint } = this.#log;
    const committed = this.#committed;
    const syncedEnd = committed.endBefore(recoveryPoint);
    return {
      topic: TOPIC,
      topicId: this.#topicId,
      partition: 0,
      committed,
      start,
      end: committed.endOffset,
      syncedEnd,
    };
  }

  /** Throws an Error at a violation. */
  run(stepWeights: StepWeights): void {
    const random = this.#random;
    const recovery = new RecoveryCheck(
      {
        name: 'the log',
        disk: this.#disk,
        dataDirectories: [DIRECTORY],
        nowMs: () => this.#clock.nowMs(),
        logManager: () => (this.#isRunning ? this.#manager : undefined),
        keptLogs: () => [this.#keptLog()],
        hasWrittenAll: () => true,
        trace: this.#trace,
      },
      random,
      { eventsPerCopy: pick(random, [5, 15]), stepsPerCopy: pick(random, [15, 60]), stepWeights },
    );
    const producerIds = someOf(random, [-1, IDEMPOTENT_PRODUCER, 2, 3]);
    const others = {
      roll: () => this.#log.roll(),
      flush: () => this.#log.flushInBackground(),
      truncate: () => this.#truncate(),
      'delete records': () => this.#deleteRecords(),
      'change the policy': () => this.#changePolicy(),
      restart: () => this.#restart(),
      retry: () => this.#retry(),
    };
    const operations = [
      ...Array(3).fill(['append', () => this.#append(producerIds)]),
      ...Object.entries({ commit: () => this.#commit(), wait: () => this.#clock.runFor(random.int(3 * STEP_MS)) }),
      ...someOf(random, Object.entries(others), 2),
    ] as [name: string, run: () => void][];
    let held: HeldRecords = new Map();
    for (let left = 30 + random.int(50); left > 0; left--) {
      const [name, run] = pick(random, operations) ?? [];
      this.#trace(`${name} at offset ${this.#log.logEndOffset}`);
      run?.();
      this.#clock.runFor(1);
      const before = new Map([...held].filter(([offset]) => offset >= this.#log.logStartOffset));
      held = new Map();
      const problem =
        keptLogProblem(this.#keptLog(), this.#log, held) ??
        this.#committed.deletionProblem(before, held) ??
        durabilityProblem(this.#log, this.#disk) ??
        (name === 'truncate' || name === 'restart' ? this.#sideFileProblem() : undefined);
      if (problem !== undefined) throw new Error(`after "${name}", a single log ${problem}`);
      recovery.check(true);
    }
    this.#disk.onStep = undefined;
    this.#failOnce(operations.filter(([name]) => name !== 'restart'));
    this.#manager.abandon();
  }

  // After one failed write or sync, nothing on the disk can be trusted.
  #failOnce(operations: readonly [name: string, run: () => void][]): void {
    const disk = this.#disk;
    let hasFailed = false;
    disk.faultyPath = pick(this.#random, ['', ...disk.list(DIRECTORY).map((name) => `${DIRECTORY}/${name}`)]);
    disk.failure = 'EIO';
    disk.onFailure = () => {
      hasFailed = true;
      disk.failure = undefined;
    };
    for (let left = 10; left > 0 && !hasFailed; left--) attempt(() => pick(this.#random, operations)?.[1]());
    this.#clock.runFor(1);
    if (hasFailed && !this.#hasReportedFailure) throw new Error(`a single log ignores an error of ${disk.faultyPath}`);
  }

  #sideFileProblem(): string | undefined {
    const [log, committed] = [this.#log, this.#committed];
    return sideFileProblem(log, committed, this.#random) ?? cleanerCheckpointProblem(log, committed);
  }

  // The producer ids above 1 write transactions. Timestamps are not in order.
  #append(producerIds: readonly number[]): void {
    const [log, random] = [this.#log, this.#random];
    for (let left = 1 + random.int(2); left > 0; left--) {
      const producerId = pick(random, producerIds) ?? -1;
      const state = log.activeProducers().find((each) => each.producerId === producerId);
      const {
        producerEpoch = this.#producerEpochs.get(producerId) ?? 0,
        lastSequence = -1,
        currentTransactionStartOffset = -1,
      } = state ?? {};
      if (currentTransactionStartOffset >= 0 && random.int(2) === 0) {
        const marker = { producerId, producerEpoch: producerEpoch + random.int(2), coordinatorEpoch: 0 };
        const bytes = buildEndTransactionMarker(this.#clock.nowMs(), { ...marker, isCommit: random.int(2) === 0 });
        log.appendAsLeader(bytes, this.#leaderEpoch, { origin: 'coordinator' });
        continue;
      }
      const builder = new BatchBuilder();
      const hasTimestamps = producerId >= 0 || random.int(2) === 0;
      for (let count = 1 + random.int(2); count > 0; count--) {
        const timestamp = hasTimestamps ? this.#clock.nowMs() - random.int(50) : -1;
        appendRecord(builder, timestamp, newRecord('p', 0, this.#recordCount++, random));
      }
      const producer = { producerId, producerEpoch, baseSequence: lastSequence + 1, isTransactional: producerId > 1 };
      log.appendAsLeader(builder.finish(producerId < 0 ? {} : producer), this.#leaderEpoch);
    }
  }

  // After a truncation or a restart, a log knows only a producer's last batch for certain, as in Kafka.
  #retry(): void {
    const log = this.#log;
    const from = log.logEndOffset;
    for (let left = 1 + this.#random.int(2); left > 0; left--) this.#append([IDEMPOTENT_PRODUCER]);
    const [offset, bytes] = pick(this.#random, [...batchesOf(log, from, log.logEndOffset)]) ?? [];
    if (bytes === undefined) return;
    const request = Buffer.from(bytes).fill(0, 0, batch.BATCH_LENGTH_AT);
    const { isDuplicate, baseOffset } = log.appendAsLeader(request, this.#leaderEpoch);
    if (!isDuplicate || baseOffset !== offset) throw new Error(`a retry of the batch at ${offset} is at ${baseOffset}`);
  }

  #uncommitted(): [offset: number, bytes: Buffer][] {
    return [...batchesOf(this.#log, this.#committed.endOffset, this.#log.logEndOffset)];
  }

  #commit(): void {
    const batches = this.#uncommitted();
    for (const [offset, bytes] of batches.slice(0, batches.length - this.#random.int(2) * this.#random.int(3))) {
      const problem = this.#committed.learn(offset, bytes, () => {});
      if (problem !== undefined) throw new Error(`a single log ${problem}`);
      this.#producerEpochs.set(batch.producerId(bytes, 0), batch.producerEpoch(bytes, 0));
    }
    this.#log.updateHighWatermark(this.#committed.endOffset);
  }

  #truncate(): void {
    const [offset] = pick(this.#random, this.#uncommitted()) ?? [];
    if (offset !== undefined) this.#log.truncateTo(offset);
    this.#leaderEpoch++;
  }

  #deleteRecords(): void {
    const offset = this.#random.int(this.#committed.endOffset + 1);
    this.#committed.deletableTo = Math.max(this.#committed.deletableTo, offset);
    this.#log.deleteRecordsBefore(offset);
  }

  #changePolicy(): void {
    this.#setPolicy(pick(this.#random, this.#policies));
    this.#manager.updateConfig(TOPIC);
  }

  #restart(): void {
    this.#isRunning = false;
    if (this.#random.int(2) === 0) this.#manager.close(1);
    else this.#manager.abandon();
    this.#disk.kill();
    this.#manager = this.#open();
    this.#isRunning = true;
  }
}
