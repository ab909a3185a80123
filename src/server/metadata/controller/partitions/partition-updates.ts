/** Changes of many partitions at once, when a broker registers, leaves or loses a directory. */

import type { Uuid } from '../../../../common/base/uuid.ts';
import type { TopicImage } from '../../metadata-image.ts';
import { type MetadataRecord, metadataRecord } from '../../metadata-record.ts';
import { NO_LEADER, type PartitionRegistration } from '../../partition-registration.ts';
import { brokerRegistrationChangeVersion } from '../../record-versions.ts';
import { type ControllerState, isBrokerActive, isElrEnabled } from '../controller-state.ts';
import { buildPartitionChange, type TopicElectionConfig, topicElectionConfig } from './partition-change.ts';

interface BrokerUpdate {
  /** This broker leaves every ISR and leads no partition any more. */
  readonly brokerToRemove?: number;
  /** This broker may lead from now on, although it is not active in the image yet. */
  readonly brokerToAdd?: number;
  /** This broker came back after a crash: it leaves every ISR and ELR and leads no partition any more. */
  readonly brokerWithUncleanShutdown?: number;
}

type PartitionFilter = (partition: PartitionRegistration) => boolean;

/** A BrokerRegistrationChangeRecord in the lowest version that has all of its fields. */
export function registrationChange(
  brokerId: number,
  brokerEpoch: number,
  change: {
    fenced?: number;
    inControlledShutdown?: number;
    logDirs?: readonly Uuid[];
    cordonedLogDirs?: readonly Uuid[];
  },
): MetadataRecord {
  const { body } = metadataRecord('BrokerRegistrationChangeRecord', { brokerId, brokerEpoch, ...change });
  return { type: 'BrokerRegistrationChangeRecord', version: brokerRegistrationChangeVersion(body), body };
}

/** Updates ISR, ELR and leader of all partitions that match the filter. */
export function generateLeaderAndIsrUpdates(
  state: ControllerState,
  update: BrokerUpdate,
  filter: PartitionFilter,
): MetadataRecord[] {
  const isRemoved = (id: number): boolean => id === update.brokerToRemove || id === update.brokerWithUncleanShutdown;
  const isAcceptableLeader = (id: number): boolean =>
    !isRemoved(id) && (id === update.brokerToAdd || isBrokerActive(state.image, id));
  const records: MetadataRecord[] = [];
  forEachPartition(state, filter, (electionConfig, partitionId, partition) => {
    const record = buildPartitionChange(state, electionConfig, partitionId, partition, {
      election: electionConfig.uncleanElection ? 'unclean' : 'online',
      isr: partition.isr.filter((id) => !isRemoved(id)),
      uncleanShutdownReplicas: update.brokerWithUncleanShutdown === undefined ? [] : [update.brokerWithUncleanShutdown],
      isAcceptableLeader,
    });
    if (record !== undefined) records.push(record);
  });
  return records;
}

/** Calls `visit` for each partition that matches the filter. A topic's election config is computed lazily. */
export function forEachPartition(
  state: ControllerState,
  filter: PartitionFilter,
  visit: (
    electionConfig: TopicElectionConfig,
    partitionId: number,
    partition: PartitionRegistration,
    topic: TopicImage,
  ) => void,
  topics: Iterable<TopicImage> = state.image.topics(),
): void {
  for (const topic of topics) {
    let electionConfig: TopicElectionConfig | undefined;
    for (const [partitionId, partition] of topic.partitions.entries()) {
      if (!filter(partition)) continue;
      electionConfig ??= topicElectionConfig(state, topic);
      visit(electionConfig, partitionId, partition, topic);
    }
  }
}

const inIsr =
  (id: number): PartitionFilter =>
  ({ isr }) =>
    isr.includes(id);

/** Fences a broker whose session has expired or that asked for it. */
export function fenceBroker(state: ControllerState, id: number, epoch: number): MetadataRecord[] {
  const records = generateLeaderAndIsrUpdates(state, { brokerToRemove: id }, inIsr(id));
  return [...records, registrationChange(id, epoch, { fenced: 1 })];
}

/** Unfences a broker. It can then lead partitions that have no leader. */
export function unfenceBroker(state: ControllerState, id: number, epoch: number): MetadataRecord[] {
  const records = generateLeaderAndIsrUpdates(state, { brokerToAdd: id }, ({ leader }) => leader === NO_LEADER);
  return [registrationChange(id, epoch, { fenced: -1 }), ...records];
}

/** Moves leaderships away from a broker that wants to stop. */
export function startControlledShutdown(state: ControllerState, id: number, epoch: number): MetadataRecord[] {
  const isAlreadyShuttingDown = state.image.brokers.get(id)?.inControlledShutdown ?? false;
  const records = generateLeaderAndIsrUpdates(state, { brokerToRemove: id }, inIsr(id));
  return isAlreadyShuttingDown ? records : [registrationChange(id, epoch, { inControlledShutdown: 1 }), ...records];
}

/** Removes a broker from the cluster permanently. */
export function unregisterBroker(state: ControllerState, id: number, epoch: number): MetadataRecord[] {
  const isInIsr = inIsr(id);
  return [
    ...generateLeaderAndIsrUpdates(
      state,
      { brokerToRemove: id },
      (partition) => isInIsr(partition) || partition.elr.includes(id),
    ),
    metadataRecord('UnregisterBrokerRecord', { brokerId: id, brokerEpoch: epoch }),
  ];
}

/** Removes the old incarnation of a broker from all ISRs and, after a crash, from all ELRs. */
export function handlePreviousIncarnation(
  state: ControllerState,
  id: number,
  wasCleanShutdown: boolean,
): MetadataRecord[] {
  const isInIsr = inIsr(id);
  if (!isElrEnabled(state.image) || wasCleanShutdown)
    return generateLeaderAndIsrUpdates(state, { brokerToRemove: id }, isInIsr);
  return generateLeaderAndIsrUpdates(
    state,
    { brokerWithUncleanShutdown: id },
    (partition) => isInIsr(partition) || partition.elr.includes(id),
  );
}

/** Handles failed directories: the broker no longer leads partitions that have their replica there. */
export function handleDirectoriesOffline(
  state: ControllerState,
  id: number,
  epoch: number,
  offline: readonly Uuid[],
): MetadataRecord[] {
  const directories = state.image.brokers.get(id)?.directories ?? [];
  const newlyOffline = directories.filter((directory) => offline.includes(directory));
  if (newlyOffline.length === 0) return [];
  const records = generateLeaderAndIsrUpdates(state, { brokerToRemove: id }, (partition) =>
    partition.directories.some((directory) => newlyOffline.includes(directory)),
  );
  const logDirs = directories.filter((directory) => !offline.includes(directory));
  return [...records, registrationChange(id, epoch, { logDirs })];
}
