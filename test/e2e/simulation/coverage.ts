import { NO_FALSE_SIGNAL_COUNTS } from './false-signals.ts';
import { NO_REGISTRY_COUNTS } from './registry/ledger.ts';
import { NO_SHARE_COUNTS } from './share/load.ts';
import { NO_TRANSACTION_COUNTS } from './transactions/ledger.ts';

/**
 * Counts of everything that happened in one run or in several runs. They show people and tests that no part of the
 * simulation was idle.
 */
export interface Coverage
  extends Readonly<
    typeof NO_TRANSACTION_COUNTS & typeof NO_SHARE_COUNTS & typeof NO_REGISTRY_COUNTS & typeof NO_FALSE_SIGNAL_COUNTS
  > {
  readonly events: number;
  readonly simulatedMs: number;
  readonly faults: number;
  /** The number of times a machine lost its power, or a process died in the middle of a write. */
  readonly losses: number;
  /** The number of times a disk had no space left for a while. */
  readonly fullDisks: number;
  /** The number of times a disk answered with EIO. */
  readonly failedDisks: number;
  readonly pauses: number;
  /** The number of times the other nodes had to go on without one of them. */
  readonly outages: number;
  /** Copies of a broker's disk that were recovered beside the cluster. */
  readonly recoveredCopies: number;
  /** Requests to move a log to another data directory. */
  readonly movedLogs: number;
  /** The number of times a process was started, including the first time. */
  readonly starts: number;
  readonly committedRecords: number;
  readonly ackedRecords: number;
  readonly consumedRecords: number;
  /** Leader epochs of partitions that had a leader. */
  readonly leaderEpochs: number;
  readonly quorumEpochs: number;
  /** The number of times a follower truncated records that its leader did not have. */
  readonly truncations: number;
  readonly committedOffsets: number;
  readonly createdTopics: number;
  readonly deletedTopics: number;
  readonly reassignments: number;
  readonly deletedRecords: number;
  readonly voterChanges: number;
  readonly changedConfigs: number;
  /** Records that retention deleted by time, summed over all replicas. */
  readonly expiredRecords: number;
  /** Records that retention deleted by size, summed over all replicas. */
  readonly surplusRecords: number;
  readonly rolledSegments: number;
  /** The number of times segments of a replica were replaced by compacted ones. */
  readonly compactions: number;
  readonly mergedSegments: number;
  readonly removedTombstones: number;
  readonly removedMarkers: number;
  /** Records of aborted transactions that compaction removed. */
  readonly removedAborted: number;
  /** The number of times a bit of a record was flipped on a disk. */
  readonly flippedBits: number;
  /** The number of times a node lost the directory of a partition, or its segments. */
  readonly lostDirectories: number;
  /** The number of times damaged records were restored from another replica. */
  readonly repairs: number;
  /** Compacted logs that were recovered after a kill or a power failure. */
  readonly recoveredCompactedLogs: number;
  /** Snapshots of the metadata that exist at the end of a run. */
  readonly snapshots: number;
  /** The number of times `cleanup.policy` was set. */
  readonly changedPolicies: number;
}

export const NO_COVERAGE: Coverage = {
  events: 0,
  simulatedMs: 0,
  faults: 0,
  losses: 0,
  fullDisks: 0,
  failedDisks: 0,
  pauses: 0,
  outages: 0,
  recoveredCopies: 0,
  movedLogs: 0,
  starts: 0,
  committedRecords: 0,
  ackedRecords: 0,
  consumedRecords: 0,
  leaderEpochs: 0,
  quorumEpochs: 0,
  truncations: 0,
  committedOffsets: 0,
  createdTopics: 0,
  deletedTopics: 0,
  reassignments: 0,
  deletedRecords: 0,
  voterChanges: 0,
  changedConfigs: 0,
  expiredRecords: 0,
  surplusRecords: 0,
  rolledSegments: 0,
  compactions: 0,
  mergedSegments: 0,
  removedTombstones: 0,
  removedMarkers: 0,
  removedAborted: 0,
  flippedBits: 0,
  lostDirectories: 0,
  repairs: 0,
  recoveredCompactedLogs: 0,
  snapshots: 0,
  changedPolicies: 0,
  ...NO_TRANSACTION_COUNTS,
  ...NO_SHARE_COUNTS,
  ...NO_REGISTRY_COUNTS,
  ...NO_FALSE_SIGNAL_COUNTS,
};

export function sumOf(one: Coverage, other: Coverage): Coverage {
  const names = Object.keys(NO_COVERAGE) as (keyof Coverage)[];
  return { ...NO_COVERAGE, ...Object.fromEntries(names.map((name) => [name, one[name] + other[name]])) };
}

/** A table for people: the sum of each count, and its average for one run. */
export function describeCoverage(coverage: Coverage, runs: number): string {
  return Object.entries(coverage)
    .map(([name, sum]: [string, number]) => {
      return `  ${name.padEnd(24)}${Math.round(sum).toString().padStart(12)}${(sum / runs).toFixed(2).padStart(12)} per seed`;
    })
    .join('\n');
}
