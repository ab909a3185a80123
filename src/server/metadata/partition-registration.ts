import { KafkaError } from '../../common/base/kafka-error.ts';
import { MIGRATING_DIRECTORY, type Uuid } from '../../common/base/uuid.ts';
import { type MetadataRecordBody, type MetadataRecordOf, metadataRecord } from './metadata-record.ts';
import { partitionRecordVersion } from './record-versions.ts';

/** The `leader` of a partition that has no leader. */
export const NO_LEADER = -1;
/** The `leader` of a PartitionChangeRecord that does not change the leader. */
export const NO_LEADER_CHANGE = -2;
/** Leader recovery states: RECOVERED after an election from the ISR, RECOVERING after an unclean election. */
export const RECOVERED = 0;
export const RECOVERING = 1;

/**
 * The metadata of one partition. It is immutable: a change creates a new object, so images can share it and callers can
 * compare it. Equal lists are usually the same array, which saves memory with 100,000 partitions.
 */
export interface PartitionRegistration {
  /** Broker ids; the first is the preferred leader. */
  readonly replicas: readonly number[];
  /** Id of the log directory of each replica, in the order of `replicas`. */
  readonly directories: readonly Uuid[];
  /** Ids of the brokers that are in sync. */
  readonly isr: readonly number[];
  /** Replicas that the current reassignment removes. */
  readonly removingReplicas: readonly number[];
  /** Replicas that the current reassignment adds. */
  readonly addingReplicas: readonly number[];
  /** Eligible leader replicas (KIP-966). */
  readonly elr: readonly number[];
  /** The last known leader, kept when both ISR and ELR are empty. */
  readonly lastKnownElr: readonly number[];
  /** Broker id, -1 when there is none. */
  readonly leader: number;
  /** 0 recovered, 1 recovering. */
  readonly leaderRecoveryState: number;
  /** Increases by one with each change that names a leader. */
  readonly leaderEpoch: number;
  /** Increases by one with each change. */
  readonly partitionEpoch: number;
}

const FIRST_VERSION_WITH_DIRECTORIES = 1;
const FIRST_VERSION_WITH_ELR = 2;

const NONE: readonly never[] = [];
const MAX_INTERNED_LISTS = 20_000;
const internedLists = new Map<string, readonly (number | string)[]>();

// Decoding creates a new array each time, but a cluster has only few different replica lists.
function intern<T extends number | string>(list: readonly T[] | null): readonly T[] {
  if (list === null || list.length === 0) return NONE;
  const key = list.join();
  const interned = internedLists.get(key);
  if (interned !== undefined && typeof interned[0] === typeof list[0]) return interned as readonly T[];
  if (internedLists.size >= MAX_INTERNED_LISTS) internedLists.clear();
  internedLists.set(key, list);
  return list;
}

function checkedDirectories(directories: readonly Uuid[] | null, replicaCount: number): readonly Uuid[] {
  if (directories === null || directories.length === 0) {
    return intern(new Array<Uuid>(replicaCount).fill(MIGRATING_DIRECTORY));
  }
  if (directories.length !== replicaCount) {
    throw new KafkaError(
      'INVALID_REQUEST',
      `a partition record has ${replicaCount} replicas but ${directories.length} directories`,
    );
  }
  return intern(directories);
}

/** The partition that a PartitionRecord creates. */
export function partitionFromRecord(record: MetadataRecordBody<'PartitionRecord'>): PartitionRegistration {
  return {
    replicas: intern(record.replicas),
    directories: checkedDirectories(record.directories, record.replicas.length),
    isr: intern(record.isr),
    removingReplicas: intern(record.removingReplicas),
    addingReplicas: intern(record.addingReplicas),
    elr: intern(record.eligibleLeaderReplicas),
    lastKnownElr: intern(record.lastKnownElr),
    leader: record.leader,
    leaderRecoveryState: record.leaderRecoveryState,
    leaderEpoch: record.leaderEpoch,
    partitionEpoch: record.partitionEpoch,
  };
}

/**
 * The partition after a PartitionChangeRecord. Every change increases partitionEpoch; a change that names a leader also
 * increases leaderEpoch.
 */
export function changedPartition(
  previous: PartitionRegistration,
  change: MetadataRecordBody<'PartitionChangeRecord'>,
): PartitionRegistration {
  const setsLeader = change.leader !== NO_LEADER_CHANGE;
  const replicas = change.replicas === null ? previous.replicas : intern(change.replicas);
  return {
    replicas,
    directories: checkedDirectories(change.directories ?? previous.directories, replicas.length),
    isr: change.isr === null ? previous.isr : intern(change.isr),
    removingReplicas: change.removingReplicas === null ? previous.removingReplicas : intern(change.removingReplicas),
    addingReplicas: change.addingReplicas === null ? previous.addingReplicas : intern(change.addingReplicas),
    elr: change.eligibleLeaderReplicas === null ? previous.elr : intern(change.eligibleLeaderReplicas),
    lastKnownElr: change.lastKnownElr === null ? previous.lastKnownElr : intern(change.lastKnownElr),
    leader: setsLeader ? change.leader : previous.leader,
    leaderRecoveryState: change.leaderRecoveryState < 0 ? previous.leaderRecoveryState : change.leaderRecoveryState,
    leaderEpoch: setsLeader ? previous.leaderEpoch + 1 : previous.leaderEpoch,
    partitionEpoch: previous.partitionEpoch + 1,
  };
}

/** The partition after a ClearElrRecord. */
export function withoutElr(previous: PartitionRegistration): PartitionRegistration {
  if (previous.elr.length === 0 && previous.lastKnownElr.length === 0) return previous;
  return { ...previous, elr: NONE, lastKnownElr: NONE, partitionEpoch: previous.partitionEpoch + 1 };
}

/** The record that creates the partition in its current state. */
export function partitionToRecord(
  topicId: Uuid,
  partitionId: number,
  partition: PartitionRegistration,
  metadataVersion: number,
): MetadataRecordOf<'PartitionRecord'> {
  const version = partitionRecordVersion(metadataVersion);
  const elr = version >= FIRST_VERSION_WITH_ELR && partition.elr.length > 0 ? [...partition.elr] : null;
  const lastKnownElr =
    version >= FIRST_VERSION_WITH_ELR && partition.lastKnownElr.length > 0 ? [...partition.lastKnownElr] : null;
  return metadataRecord(
    'PartitionRecord',
    {
      partitionId,
      topicId,
      replicas: partition.replicas,
      isr: partition.isr,
      removingReplicas: partition.removingReplicas,
      addingReplicas: partition.addingReplicas,
      leader: partition.leader,
      leaderRecoveryState: partition.leaderRecoveryState,
      leaderEpoch: partition.leaderEpoch,
      partitionEpoch: partition.partitionEpoch,
      directories: version >= FIRST_VERSION_WITH_DIRECTORIES ? partition.directories : [],
      eligibleLeaderReplicas: elr,
      lastKnownElr,
    },
    version,
  );
}

/** True while the partition is being reassigned. */
export function isReassigning(partition: PartitionRegistration): boolean {
  return partition.removingReplicas.length > 0 || partition.addingReplicas.length > 0;
}

export function samePartition(a: PartitionRegistration, b: PartitionRegistration): boolean {
  return (
    a.leader === b.leader &&
    a.leaderEpoch === b.leaderEpoch &&
    a.partitionEpoch === b.partitionEpoch &&
    a.leaderRecoveryState === b.leaderRecoveryState &&
    sameList(a.replicas, b.replicas) &&
    sameList(a.directories, b.directories) &&
    sameList(a.isr, b.isr) &&
    sameList(a.removingReplicas, b.removingReplicas) &&
    sameList(a.addingReplicas, b.addingReplicas) &&
    sameList(a.elr, b.elr) &&
    sameList(a.lastKnownElr, b.lastKnownElr)
  );
}

/** True when both lists have the same elements in the same order. */
export function sameList<T>(a: readonly T[], b: readonly T[]): boolean {
  return a === b || (a.length === b.length && a.every((value, i) => value === b[i]));
}
