import type { Random } from '../../../src/common/base/random.ts';

/** A fault of the disk, or the file change at which the process dies. faulty-disk.cjs carries it out. */
export interface DiskFault {
  readonly kind: 'kill' | 'error';
  /** The number of the matching change at which the fault happens. */
  readonly at: number;
  /** A regular expression for `call path`, e.g. `renameSync orders-0/00.swap`. Without it, all changes match. */
  readonly match?: string;
  /** The event from which changes are counted: the start of the process, the start of the clients' work, or a clean stop. */
  readonly from: 'start' | 'work' | 'stop';
  readonly moment?: 'before' | 'half-way through' | 'after';
  readonly code?: 'EIO' | 'ENOSPC' | 'EROFS';
  /** The maximum number of changes that fail, and the maximum time. */
  readonly changes?: number;
  readonly forMs?: number;
  /** True when the first write writes only half of its data, and the next one fails. */
  readonly isShort?: boolean;
}

/** The kinds of faults; --faults uses these names. */
export const FAULT_KINDS = ['kill', 'eio', 'enospc', 'erofs', 'read'] as const;
export type FaultKind = (typeof FAULT_KINDS)[number];

/** The plan for one life of the broker: its settings and its fault. */
export interface RoundPlan {
  readonly round: number;
  readonly kind: FaultKind;
  readonly fault: DiskFault;
  /** The factor by which its clock runs faster. */
  readonly speed: number;
  readonly properties: ReadonlyMap<string, string>;
  /** The time for which the clients work with the broker, unless the fault ends it earlier. */
  readonly lifeMs: number;
  readonly end: 'SIGKILL' | 'SIGTERM';
}

// The kinds of changes at which a fault may happen. Rare ones have a line of their own; otherwise nearly all faults would
// hit writes of records.
const PLACES: readonly (string | undefined)[] = [
  undefined,
  undefined,
  undefined,
  '\\.(?:cleaned|swap)',
  '^renameSync .*\\.(?:swap|log|index|timeindex)',
  '\\.deleted',
  '-delete',
  '^mkdirSync',
  '\\.snapshot',
  'index$',
  'offset-checkpoint',
  'leader-epoch-checkpoint',
  'partition\\.metadata',
  '__cluster_metadata',
  '__cluster_metadata.*\\.checkpoint',
  'quorum-state',
  '__consumer_offsets',
  '__consumer_offsets.*(?:cleaned|swap|deleted|checkpoint)',
  '^(?:rename|unlink|rm)Sync',
  '^(?:ftruncate|fdatasync|fsync)',
];
const FAST_CLOCK = 100;
/** Hours, even with the fast clock on a busy machine. */
export const PATIENCE_MS = 2_000_000_000;
const PATIENT = [
  'broker.session.timeout.ms',
  'group.max.session.timeout.ms',
  'group.consumer.max.session.timeout.ms',
  'group.consumer.session.timeout.ms',
  'initial.broker.registration.timeout.ms',
];

function pick<T>(random: Random, items: readonly T[]): T {
  return items[random.int(items.length)] as T;
}

/** A whole number from 1 to `most`. Small numbers are as likely as large ones. */
function anySize(random: Random, most: number): number {
  return Math.round(most ** random.float());
}

function planFault(random: Random, kind: FaultKind): DiskFault {
  const place = pick(random, PLACES);
  const match = place === undefined ? {} : { match: place };
  const at = anySize(random, place === undefined ? 3000 : 60);
  const from = pick(random, ['start', 'start', 'work', 'work', 'work', 'work', 'work', 'stop'] as const);
  if (kind === 'kill') {
    return { kind, at, ...match, from, moment: pick(random, ['before', 'half-way through', 'after']) };
  }
  const changes = pick(random, [1, 1, anySize(random, 50), Number.MAX_SAFE_INTEGER]);
  const error = { kind: 'error', at, from, changes, forMs: pick(random, [50, 300, 1e9]) } as const;
  if (kind === 'read') return { ...error, code: 'EIO', match: '^readSync' };
  const code = kind === 'eio' ? 'EIO' : kind === 'enospc' ? 'ENOSPC' : 'EROFS';
  return { ...error, ...match, code, isShort: random.int(2) === 0 };
}

/** Properties with short intervals: things that usually happen every few minutes happen within a second. */
function planProperties(random: Random): Map<string, string> {
  const intervalMs = (): string => String(5 + anySize(random, 500));
  return new Map([
    ['offsets.topic.num.partitions', '3'],
    ['offsets.topic.replication.factor', '1'],
    ['group.initial.rebalance.delay.ms', '0'],
    ['log.initial.task.delay.ms', String(random.int(50))],
    ['log.cleaner.backoff.ms', String(1 + random.int(50))],
    ['log.retention.check.interval.ms', intervalMs()],
    ['log.flush.offset.checkpoint.interval.ms', intervalMs()],
    ['log.flush.start.offset.checkpoint.interval.ms', intervalMs()],
    ['log.flush.scheduler.interval.ms', pick(random, ['100', '9223372036854775807'])],
    ['replica.high.watermark.checkpoint.interval.ms', intervalMs()],
    ['log.segment.delete.delay.ms', pick(random, ['0', '20', '300', '60000'])],
    ['metadata.log.max.record.bytes.between.snapshots', String(500 + random.int(10_000))],
    ['metadata.log.max.snapshot.interval.ms', intervalMs()],
    ['metadata.log.segment.ms', intervalMs()],
    ['metadata.max.retention.ms', intervalMs()],
    // With a fast clock, all clients look slow to the broker.
    ...PATIENT.map((name): [string, string] => [name, String(PATIENCE_MS)]),
  ]);
}

/** Plans a round. The same seed and round always give the same plan. */
export function planRound(random: Random, round: number, kinds: readonly FaultKind[]): RoundPlan {
  const kind = pick(random, kinds);
  const fault = planFault(random, kind);
  return {
    round,
    kind,
    fault,
    speed: random.int(4) === 0 ? FAST_CLOCK : 1,
    properties: planProperties(random),
    lifeMs: 100 + anySize(random, 1500),
    end: fault.from === 'stop' || random.int(4) === 0 ? 'SIGTERM' : 'SIGKILL',
  };
}
