import type { Uuid } from '../../../../common/base/uuid.ts';
import type { TopicImage } from '../../metadata-image.ts';
import { type MetadataRecordBody, type MetadataRecordOf, metadataRecord } from '../../metadata-record.ts';
import {
  NO_LEADER,
  NO_LEADER_CHANGE,
  type PartitionRegistration,
  RECOVERING,
  sameList,
} from '../../partition-registration.ts';
import { partitionChangeRecordVersion, supportsDirectoryAssignment } from '../../record-versions.ts';
import { hasOnlineDirectory } from '../../registrations.ts';
import {
  type ControllerState,
  defaultDirectory,
  effectiveMinIsr,
  isBrokerActive,
  isElrEnabled,
  isUncleanElectionEnabled,
} from '../controller-state.ts';

/**
 * `preferred`: elects the first replica if it is in the ISR. `online`: elects any online replica of ISR or ELR.
 * `unclean`: like `online`, but if there is none, elects a replica that is not in sync.
 */
type Election = 'preferred' | 'online' | 'unclean';

/** The requested state of a partition. Missing fields keep their current value. */
export interface PartitionTarget {
  readonly election?: Election;
  readonly isr?: readonly number[];
  readonly replicas?: readonly number[];
  readonly removingReplicas?: readonly number[];
  readonly addingReplicas?: readonly number[];
  readonly leaderRecoveryState?: number;
  /** Replicas that came back after a crash. They may have lost acknowledged records. */
  readonly uncleanShutdownReplicas?: readonly number[];
  /** Moves the replica of a broker to one of its directories. */
  readonly directory?: { readonly brokerId: number; readonly directoryId: Uuid };
  /** Decides whether a broker may lead; default: it must be active. Its directory must always be online. */
  readonly isAcceptableLeader?: (brokerId: number) => boolean;
}

type Change = MetadataRecordBody<'PartitionChangeRecord'>;

/** The new state of the partition while it is being computed. */
interface NextPartitionState {
  isr: readonly number[];
  replicas: readonly number[];
  removing: readonly number[];
  adding: readonly number[];
  elr: readonly number[];
}

/** The effective configs that all partition changes of one topic need, computed once. */
export interface TopicElectionConfig {
  readonly topic: TopicImage;
  readonly minIsr: number;
  readonly uncleanElection: boolean;
}

export function topicElectionConfig(state: ControllerState, topic: TopicImage): TopicElectionConfig {
  return {
    topic,
    minIsr: effectiveMinIsr(state, topic),
    uncleanElection: isUncleanElectionEnabled(state, topic.name),
  };
}

/**
 * The record that changes a partition to the requested state; undefined when nothing changes. Completes a reassignment
 * whose new replicas are in sync, updates the eligible leader replicas (KIP-966), and elects a leader if one is missing
 * or requested. Behaves like Kafka's PartitionChangeBuilder.
 */
export function buildPartitionChange(
  state: ControllerState,
  electionConfig: TopicElectionConfig,
  partitionId: number,
  partition: PartitionRegistration,
  target: PartitionTarget,
): MetadataRecordOf<'PartitionChangeRecord'> | undefined {
  const metadataVersion = state.image.metadataVersion;
  const elrEnabled = isElrEnabled(state.image);
  const record = metadataRecord(
    'PartitionChangeRecord',
    { topicId: electionConfig.topic.id, partitionId },
    partitionChangeRecordVersion(metadataVersion),
  );
  const change = record.body;
  const next: NextPartitionState = {
    isr: target.isr ?? partition.isr,
    replicas: target.replicas ?? partition.replicas,
    removing: target.removingReplicas ?? partition.removingReplicas,
    adding: target.addingReplicas ?? partition.addingReplicas,
    elr: partition.elr,
  };
  completeReassignment(next);
  if (elrEnabled) updateElr(next, partition, electionConfig.minIsr, target.uncleanShutdownReplicas ?? []);
  const isAcceptable = leaderAcceptor(state, partition, target.isAcceptableLeader);
  elect(change, next, partition, target.election ?? 'online', elrEnabled, isAcceptable);
  // A new leader epoch tells the leader that replicas were removed.
  if (change.leader === NO_LEADER_CHANGE && !partition.replicas.every((id) => next.replicas.includes(id))) {
    change.leader = partition.leader;
  }
  const isUnclean = change.isr !== null;
  if (isUnclean || !elrEnabled) next.elr = [];
  if (!sameList(next.elr, partition.elr)) change.eligibleLeaderReplicas = [...next.elr];
  if (change.isr === null && (next.isr.length > 0 || elrEnabled) && !sameList(next.isr, partition.isr)) {
    change.isr = [...next.isr];
  }
  if (elrEnabled) updateLastKnownLeader(change, partition);
  if (supportsDirectoryAssignment(metadataVersion)) updateDirectories(state, change, next, partition, target);
  if (next.replicas.length > 0 && !sameList(next.replicas, partition.replicas)) change.replicas = [...next.replicas];
  if (!sameList(next.removing, partition.removingReplicas)) change.removingReplicas = [...next.removing];
  if (!sameList(next.adding, partition.addingReplicas)) change.addingReplicas = [...next.adding];
  const recoveryState = target.leaderRecoveryState ?? partition.leaderRecoveryState;
  if (recoveryState !== partition.leaderRecoveryState) change.leaderRecoveryState = recoveryState;
  return isNoChange(change) ? undefined : record;
}

function leaderAcceptor(
  state: ControllerState,
  partition: PartitionRegistration,
  isAcceptable = (brokerId: number): boolean => isBrokerActive(state.image, brokerId),
): (brokerId: number) => boolean {
  return (brokerId) => {
    if (!isAcceptable(brokerId)) return false;
    const broker = state.image.brokers.get(brokerId);
    const directory = partition.directories[partition.replicas.indexOf(brokerId)];
    return broker !== undefined && (directory === undefined || hasOnlineDirectory(broker, directory));
  };
}

/** Completes the reassignment when all new replicas are in sync; if the number of replicas shrinks, all must be in sync. */
function completeReassignment(next: NextPartitionState): void {
  if (next.removing.length === 0 && next.adding.length === 0) return;
  const isr = next.isr.filter((id) => !next.removing.includes(id));
  const replicas = next.replicas.filter((id) => !next.removing.includes(id));
  if (next.removing.length > 0 && (isr.length === 0 || replicas.length === 0)) return;
  if (!next.adding.every((id) => isr.includes(id))) return;
  const isShrinking = next.adding.length < next.removing.length;
  if (isShrinking && !replicas.every((id) => isr.includes(id))) return;
  next.isr = isr;
  next.replicas = replicas;
  next.removing = [];
  next.adding = [];
}

/** Replicas that leave an ISR below min ISR stay eligible, unless they crashed or are no longer replicas. */
function updateElr(
  next: NextPartitionState,
  partition: PartitionRegistration,
  minIsr: number,
  unclean: readonly number[],
): void {
  if (next.isr.length >= minIsr) {
    next.elr = [];
    return;
  }
  const candidates = new Set([...next.elr, ...partition.isr]);
  next.elr = [...candidates]
    .filter((id) => next.replicas.includes(id) && !next.isr.includes(id) && !unclean.includes(id))
    .sort((a, b) => a - b);
}

interface ElectionResult {
  readonly id: number;
  readonly isUnclean: boolean;
}

function elect(
  change: Change,
  next: NextPartitionState,
  partition: PartitionRegistration,
  election: Election,
  elrEnabled: boolean,
  isAcceptable: (id: number) => boolean,
): void {
  const elected = chooseLeader(next, partition, election, elrEnabled, isAcceptable);
  if (elected.id === partition.leader) return;
  if (next.elr.includes(elected.id)) {
    next.isr = [elected.id];
    next.elr = next.elr.filter((id) => id !== elected.id);
  }
  change.leader = elected.id;
  if (!elected.isUnclean) return;
  change.isr = [elected.id];
  if (partition.leaderRecoveryState !== RECOVERING) change.leaderRecoveryState = RECOVERING;
}

function chooseLeader(
  next: NextPartitionState,
  partition: PartitionRegistration,
  election: Election,
  elrEnabled: boolean,
  isAcceptable: (id: number) => boolean,
): ElectionResult {
  const isValid = (id: number): boolean =>
    (next.isr.includes(id) || (next.isr.length === 0 && next.elr.includes(id))) && isAcceptable(id);
  const preferred = next.replicas[0] ?? NO_LEADER;
  if (election === 'preferred' && isValid(preferred)) return { id: preferred, isUnclean: false };
  if (isValid(partition.leader)) return { id: partition.leader, isUnclean: false };
  const online = next.replicas.find(isValid);
  if (online !== undefined) return { id: online, isUnclean: false };
  // A reassignment may have removed the last known leader, and its log with it.
  const lastKnown = partition.lastKnownElr.find((id) => next.replicas.includes(id));
  const mayUseLastKnown = elrEnabled && next.isr.length === 0 && next.elr.length === 0;
  if (mayUseLastKnown && partition.lastKnownElr.length === 1 && lastKnown !== undefined && isAcceptable(lastKnown)) {
    return { id: lastKnown, isUnclean: true };
  }
  const unclean = election === 'unclean' ? next.replicas.find(isAcceptable) : undefined;
  return unclean === undefined ? { id: NO_LEADER, isUnclean: false } : { id: unclean, isUnclean: true };
}

/** Stores the last known leader when the partition becomes leaderless, and clears it when a new leader is elected. */
function updateLastKnownLeader(change: Change, partition: PartitionRegistration): void {
  if (change.leader === NO_LEADER && partition.lastKnownElr.length === 0) change.lastKnownElr = [partition.leader];
  else if (change.leader >= 0 && partition.lastKnownElr.length > 0) change.lastKnownElr = [];
}

function updateDirectories(
  state: ControllerState,
  change: Change,
  next: NextPartitionState,
  partition: PartitionRegistration,
  target: PartitionTarget,
): void {
  if (next.replicas.length === 0) return;
  const directories = next.replicas.map((id) => {
    if (target.directory?.brokerId === id) return target.directory.directoryId;
    return partition.directories[partition.replicas.indexOf(id)] ?? defaultDirectory(state.image, id);
  });
  if (!sameList(directories, partition.directories)) change.directories = directories;
}

function isNoChange(change: Change): boolean {
  return (
    change.isr === null &&
    change.leader === NO_LEADER_CHANGE &&
    change.replicas === null &&
    change.removingReplicas === null &&
    change.addingReplicas === null &&
    change.leaderRecoveryState === -1 &&
    change.directories === null &&
    change.eligibleLeaderReplicas === null &&
    change.lastKnownElr === null
  );
}
