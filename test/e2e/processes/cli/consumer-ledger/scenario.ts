/** Generates a topic, its consumers and a broker outage from a seed. */
import { type Random, seededRandom } from '../../../../../src/common/base/random.ts';

export const [SURVIVOR, VICTIM] = [1, 2];

export interface ConsumerPlan {
  readonly tool: 'ottla' | 'kafka-console-consumer';
  /** `signal` and `exit-signal` (with `--exit`) get their signal mid-read, and `follow` after the last available record. */
  readonly end: 'exit' | 'timeout' | 'count' | 'signal' | 'exit-signal' | 'follow' | 'head';
  readonly reader: 'fast' | 'slow' | 'stalled';
  readonly signal: 'SIGINT' | 'SIGTERM';
  /** The number of records for `count` and `head`. */
  readonly count: number;
}

export interface Scenario {
  readonly seed: number;
  /** The replicas of each partition, leader first. */
  readonly replicas: readonly (readonly number[])[];
  readonly recordsPerPartition: number;
  /** The size of a record in the output. */
  readonly lineBytes: number;
  readonly fitsInPipe?: boolean;
  /** Undefined without a group. */
  readonly protocol: 'classic' | 'consumer' | undefined;
  readonly first: ConsumerPlan;
  /** The first consumer's reader pauses here, so that signals, joins and kills happen mid-read on any machine. */
  readonly pauseAtBytes: number;
  /** A member that joins mid-read. */
  readonly second?: ConsumerPlan;
  readonly hasLongRebalance?: boolean;
  readonly outage?: { readonly starts: 'before' | 'mid-read'; readonly returns: boolean };
}

// These exceed what the pipe and the consumer's output buffer hold, so a paused reader blocks the consumer.
const PARTITION_BYTES_IN_GROUP = 400_000;
const TOPIC_BYTES_WITHOUT_GROUP = 4_000_000;

function pick<const T>(random: Random, choices: readonly T[]): T {
  return choices[random.int(choices.length)] as T;
}

function consumerPlan(random: Random, ends: readonly ConsumerPlan['end'][], maxCount: number): ConsumerPlan {
  const end = pick(random, ends);
  const tool = end.startsWith('exit') ? 'ottla' : pick(random, ['ottla', 'kafka-console-consumer']);
  return {
    tool: end === 'timeout' ? 'kafka-console-consumer' : tool,
    end,
    reader: end === 'head' ? 'fast' : pick(random, ['fast', 'slow', 'stalled']),
    signal: pick(random, ['SIGINT', 'SIGTERM']),
    count: end === 'head' ? pick(random, [1, 3, 10]) : 1 + random.int(maxCount),
  };
}

export function scenarioOf(seed: number): Scenario {
  const random = seededRandom(seed);
  const kind = pick(random, ['alone', 'alone', 'head', 'members', 'members', 'outage', 'outage', 'outage']);
  const protocol = kind === 'members' || random.int(3) > 0 ? pick(random, ['classic', 'consumer']) : undefined;
  const partitionCount = 2 + random.int(4);
  const replicationFactor = pick(random, [1, 1, 2]);
  const replicas = Array.from({ length: partitionCount }, (_, partition) =>
    (partition % 2 === 0 ? [SURVIVOR, VICTIM] : [VICTIM, SURVIVOR]).slice(0, replicationFactor),
  );
  const lineBytes = pick(random, [100, 333, 1000, 5000]);
  const partitionBytes = protocol ? PARTITION_BYTES_IN_GROUP : TOPIC_BYTES_WITHOUT_GROUP / replicas.length;
  const recordsPerPartition = Math.ceil(partitionBytes / lineBytes);
  const total = recordsPerPartition * replicas.length;
  const base = { seed, protocol, replicas, lineBytes, recordsPerPartition, pauseAtBytes: 1 + random.int(80_000) };
  switch (kind) {
    case 'alone':
      return { ...base, first: consumerPlan(random, ['exit', 'timeout', 'count', 'signal', 'exit-signal'], total) };
    case 'head': {
      const small = { fitsInPipe: true, replicas: [[SURVIVOR]], lineBytes: 16, recordsPerPartition: 1000 };
      return { ...base, first: consumerPlan(random, ['head'], 1), ...(protocol && random.int(3) > 0 ? small : {}) };
    }
    case 'members':
      return {
        ...base,
        first: consumerPlan(random, ['exit', 'exit', 'follow'], 1),
        second: consumerPlan(random, ['exit', 'exit', 'follow', 'count', 'signal'], recordsPerPartition >> 3),
        hasLongRebalance: protocol === 'classic' && random.int(2) === 0,
        ...(random.int(4) === 0 ? { outage: { starts: 'mid-read', returns: true } } : {}),
      };
    case 'outage': {
      const outage = { starts: pick(random, ['before', 'mid-read']), returns: random.int(2) === 0 };
      const first = outage.returns
        ? { ...consumerPlan(random, ['exit', 'follow', 'count'], 1), count: total }
        : consumerPlan(random, ['exit', 'exit', 'timeout', 'follow', 'signal', 'exit-signal'], 1);
      return { ...base, outage, first };
    }
  }
}

/** The ledger: each value follows from its position. */
export function valueAt({ lineBytes }: Scenario, partition: number, offset: number): string {
  return ''.padEnd(lineBytes - 1, `${partition}:${offset}:`);
}

/** The partitions that have a leader while the scenario's outage, if any, lasts. */
export function healthyPartitions({ replicas, outage }: Scenario): number[] {
  return replicas.flatMap((ids, partition) => (outage === undefined || ids.includes(SURVIVOR) ? partition : []));
}

export function isInterrupted({ end }: ConsumerPlan): boolean {
  return end === 'signal' || end === 'exit-signal';
}
