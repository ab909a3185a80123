/** What a seed decides before its cluster starts. Each choice is independent of the others, so that all combinations occur. */
import { type Random, seededRandom } from '../../../src/common/base/random.ts';
import type { TunableConstant } from '../../../src/common/base/simulation-hooks.ts';
import { groupProperties } from './clients/groups/properties.ts';
import { shareProperties } from './share/load.ts';
import { type ClusterOptions, type DiskLayout, ON_LOOPBACK } from './simulated-cluster.ts';
import { transactionProperties } from './transactions/load.ts';

export type Load = 'transactions' | 'share';

export interface Plan {
  readonly cluster: ClusterOptions;
  readonly constants: Record<TunableConstant, number>;
  /** The clients that work beside the ordinary ones. */
  readonly loads: readonly Load[];
  /** True when one producer and one consumer are the only clients. The saved time goes to many faults of a few kinds. */
  readonly isBare: boolean;
  /** The values of `cleanup.policy` of the permanent topic. If there are several, the policy changes between them. */
  readonly policies: readonly string[];
  /** True when brokers sync every write before they acknowledge it. */
  readonly flushesEach: boolean;
  /** On loopback, a refused connection ends a timeout. Such seeds get false signs of death. */
  readonly isOnLoopback: boolean;
}

export function pick<T>(random: Random, choices: readonly [T, ...T[]]): T;
export function pick<T>(random: Random, choices: readonly T[]): T | undefined;
export function pick<T>(random: Random, choices: readonly T[]): T | undefined {
  return choices[random.int(Math.max(1, choices.length))];
}

/** About half of the choices, but at least `minCount`. Leaving things out lets the others happen often (swarm testing). */
export function someOf<T>(random: Random, choices: readonly T[], minCount = 1): T[] {
  const rest = [...choices];
  const count = minCount + random.int(Math.max(1, choices.length - minCount + 1));
  return Array.from({ length: count }, () => rest.splice(random.int(rest.length), 1)).flat();
}

/** The values of broker properties. Times are short and segments have a few batches, so that much happens in few events. */
const PROPERTIES: Readonly<Record<string, readonly [number, ...number[]]>> = {
  'replica.lag.time.max.ms': [600, 1200, 1200, 30_000],
  'replica.fetch.max.bytes': [150, 600, 1_048_576],
  'replica.high.watermark.checkpoint.interval.ms': [300, 5000],
  'max.incremental.fetch.session.cache.slots': [1, 1000, 1000],
  'num.replica.fetchers': [1, 1, 2],
  'leader.imbalance.check.interval.seconds': [2, 300],
  'log.flush.offset.checkpoint.interval.ms': [300, 2000, 60_000],
  'log.flush.scheduler.interval.ms': [500, 3_600_000],
  'log.flush.interval.ms': [700, 3_600_000],
  'log.index.size.max.bytes': [48, 72, 144],
  'log.index.interval.bytes': [1, 200, 200],
  'log.roll.ms': [300, 800, 604_800_000],
  'log.segment.delete.delay.ms': [0, 500, 60_000],
  'log.cleaner.backoff.ms': [100, 300, 1500],
  'log.cleaner.delete.retention.ms': [0, 100, 500],
  'log.cleaner.min.compaction.lag.ms': [0, 100, 1000],
  'log.cleaner.min.cleanable.ratio': [0.01, 0.1, 0.5],
  'log.cleaner.io.max.bytes.per.second': [20_000, 200_000, 1e12],
  'metadata.log.max.record.bytes.between.snapshots': [1000, 4000],
  'metadata.log.segment.ms': [1000, 604_800_000],
  'metadata.max.retention.bytes': [1, 104_857_600],
  'controller.quorum.fetch.max.bytes': [200, 1_048_576],
  'controller.quorum.fetch.snapshot.max.bytes': [500, 1_048_576],
};

const SEEDS_A_BARE = 3;
const LOADS: readonly [Load[], ...Load[][]] = [
  [],
  ['transactions'],
  ['transactions'],
  ['share'],
  ['transactions', 'share'],
];

const POLICIES: readonly [string[], ...string[][]] = [
  ['delete'],
  ['compact'],
  ['compact'],
  ['compact', 'delete', 'compact,delete'],
  ['delete', 'compact'],
  ['compact', 'delete'],
  ['compact,delete', 'delete'],
];

/** @param brokerCount replaces the number of brokers that the seed would choose */
export function planOf(seed: number, brokerCount?: number): Plan {
  // The cluster's own random source has the seed itself.
  const random = seededRandom(seed ^ 0x5bd1e995);
  const isBare = seed % SEEDS_A_BARE === 0;
  const drawnCount = pick(random, isBare ? [3, 3, 4] : [1, 1, 3, 3, 3, 3, 3, 3, 4, 5]);
  const nodeCount = brokerCount ?? drawnCount;
  const flushesEach = random.int(4) === 0;
  const isOnLoopback = random.int(3) === 0;
  const loads = isBare ? [] : pick(random, LOADS);
  const properties = {
    ...Object.fromEntries(Object.entries(PROPERTIES).map(([name, values]) => [name, String(pick(random, values))])),
    ...groupProperties(seed),
    ...(flushesEach && { 'log.flush.interval.messages': '1' }),
    ...(loads.includes('transactions') && transactionProperties(nodeCount)),
    // The topics of the clients override this default. A broker must not apply it while it does not know them.
    ...(loads.includes('share') ? shareProperties(nodeCount) : { 'log.retention.bytes': pick(random, ['-1', '1']) }),
  };
  return {
    cluster: {
      seed,
      nodeCount,
      controllerCount: pick(random, [0, 0, 0, 1, nodeCount === 1 ? 0 : 3]),
      diskLayout: pick<DiskLayout>(random, ['one directory', 'one directory', 'metadata apart', 'two log dirs']),
      quorum: pick(random, ['dynamic', 'dynamic', 'static', 'joining']),
      hasRacks: random.int(3) === 0,
      hasSmallDisks: random.int(2) === 0,
      properties,
      // Without eager logs, each log gets its directory with its first record, as in a large data directory.
      environment: { ...(isOnLoopback && ON_LOOPBACK), ...(random.int(3) === 0 && { maxEagerLogs: 0 }) },
    },
    constants: {
      cleanerBytesPerStep: pick(random, [100, 400, 262_144]),
      cleanerMapBytes: pick(random, [600, 134_217_728]),
      maxLogsPerTick: pick(random, [1, 16]),
      maxOpenFiles: pick(random, [10, 4000]),
      metadataCleaningIntervalMs: pick(random, [500, 2000]),
      repairBytesPerStep: pick(random, [1, 8_388_608]),
    },
    loads,
    isBare,
    policies: pick(random, POLICIES),
    flushesEach,
    isOnLoopback,
  };
}
