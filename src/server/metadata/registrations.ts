import { KafkaError } from '../../common/base/kafka-error.ts';
import { LOST_DIRECTORY, MIGRATING_DIRECTORY, UNASSIGNED_DIRECTORY, type Uuid } from '../../common/base/uuid.ts';
import { featureRanges } from '../../common/configs/features.ts';
import type { VersionRange } from '../../common/protocol/versions.ts';
import { type MetadataRecordBody, type MetadataRecordOf, metadataRecord } from './metadata-record.ts';
import {
  registerBrokerRecordVersion,
  supportsCordonedLogDirs,
  supportsDirectoryAssignment,
} from './record-versions.ts';

/** The address of one listener, as other nodes and clients see it. */
export interface Endpoint {
  readonly name: string;
  readonly host: string;
  readonly port: number;
  /** 0 PLAINTEXT, 1 SSL, 2 SASL_PLAINTEXT, 3 SASL_SSL. */
  readonly securityProtocol: number;
}

/** A registered broker. Immutable. */
export interface BrokerRegistration {
  readonly id: number;
  /** The end offset of the metadata log when the controller registered this incarnation of the broker. */
  readonly epoch: number;
  readonly incarnationId: Uuid;
  readonly listeners: readonly Endpoint[];
  readonly supportedFeatures: ReadonlyMap<string, VersionRange>;
  readonly rack: string | null;
  /** A fenced broker is hidden from clients and leads no partition. */
  readonly fenced: boolean;
  readonly inControlledShutdown: boolean;
  readonly isMigratingZkBroker: boolean;
  /** Ids of the online log directories, sorted. */
  readonly directories: readonly Uuid[];
  /** Ids of the log directories that get no new replicas; null until the broker has reported them. */
  readonly cordonedDirectories: readonly Uuid[] | null;
}

/** A registered controller. */
export interface ControllerRegistration {
  readonly id: number;
  readonly incarnationId: Uuid;
  readonly zkMigrationReady: boolean;
  readonly listeners: readonly Endpoint[];
  readonly supportedFeatures: ReadonlyMap<string, VersionRange>;
}

/** True when the broker may lead partitions and be in an ISR: it is unfenced and not in controlled shutdown. */
export function isActive(broker: BrokerRegistration | undefined): broker is BrokerRegistration {
  return broker !== undefined && !broker.fenced && !broker.inControlledShutdown;
}

/** True when the replica's directory is online on this broker. A directory whose state is unknown counts as online. */
export function hasOnlineDirectory(broker: BrokerRegistration, directory: Uuid): boolean {
  if (directory === UNASSIGNED_DIRECTORY || directory === MIGRATING_DIRECTORY) return true;
  if (directory === LOST_DIRECTORY) return false;
  return broker.directories.length === 0 || broker.directories.includes(directory);
}

export function brokerFromRecord(record: MetadataRecordBody<'RegisterBrokerRecord'>): BrokerRegistration {
  return {
    id: record.brokerId,
    epoch: record.brokerEpoch,
    incarnationId: record.incarnationId,
    listeners: record.endPoints,
    supportedFeatures: featureRanges(record.features),
    rack: record.rack,
    fenced: record.fenced,
    inControlledShutdown: record.inControlledShutdown,
    isMigratingZkBroker: record.isMigratingZkBroker,
    directories: [...record.logDirs].sort(),
    cordonedDirectories: record.cordonedLogDirs === null ? null : [...record.cordonedLogDirs].sort(),
  };
}

export function brokerToRecord(
  broker: BrokerRegistration,
  metadataVersion: number,
): MetadataRecordOf<'RegisterBrokerRecord'> {
  return metadataRecord(
    'RegisterBrokerRecord',
    {
      brokerId: broker.id,
      isMigratingZkBroker: broker.isMigratingZkBroker,
      incarnationId: broker.incarnationId,
      brokerEpoch: broker.epoch,
      endPoints: broker.listeners,
      features: featuresToRecord(broker.supportedFeatures),
      rack: broker.rack,
      fenced: broker.fenced,
      inControlledShutdown: broker.inControlledShutdown,
      logDirs: supportsDirectoryAssignment(metadataVersion) ? broker.directories : [],
      cordonedLogDirs: supportsCordonedLogDirs(metadataVersion) ? broker.cordonedDirectories : null,
    },
    registerBrokerRecordVersion(metadataVersion),
  );
}

function featuresToRecord(features: ReadonlyMap<string, VersionRange>) {
  return [...features].map(([name, range]) => ({
    name,
    minSupportedVersion: range.min,
    maxSupportedVersion: range.max,
    unknownTaggedFields: undefined,
  }));
}

/** The broker after a BrokerRegistrationChangeRecord. Throws KafkaError when the record is for another incarnation. */
export function changedBroker(
  previous: BrokerRegistration | undefined,
  change: MetadataRecordBody<'BrokerRegistrationChangeRecord'>,
): BrokerRegistration {
  const broker = checkEpoch(previous, change.brokerId, change.brokerEpoch);
  return {
    ...broker,
    fenced: change.fenced === 0 ? broker.fenced : change.fenced > 0,
    inControlledShutdown: change.inControlledShutdown === 0 ? broker.inControlledShutdown : true,
    directories: change.logDirs.length === 0 ? broker.directories : [...change.logDirs].sort(),
    cordonedDirectories:
      change.cordonedLogDirs === null ? broker.cordonedDirectories : [...change.cordonedLogDirs].sort(),
  };
}

/** Returns the broker. Throws KafkaError UNKNOWN_SERVER_ERROR when it is not registered with this epoch. */
export function checkEpoch(broker: BrokerRegistration | undefined, id: number, epoch: number): BrokerRegistration {
  if (broker === undefined || broker.epoch !== epoch) {
    const actualState = broker === undefined ? 'is not registered' : `has epoch ${broker.epoch}`;
    throw new KafkaError(
      'UNKNOWN_SERVER_ERROR',
      `a record changes broker ${id} with epoch ${epoch}, which ${actualState}`,
    );
  }
  return broker;
}

export function controllerFromRecord(record: MetadataRecordBody<'RegisterControllerRecord'>): ControllerRegistration {
  return {
    id: record.controllerId,
    incarnationId: record.incarnationId,
    zkMigrationReady: record.zkMigrationReady,
    listeners: record.endPoints,
    supportedFeatures: featureRanges(record.features),
  };
}

export function controllerToRecord(controller: ControllerRegistration): MetadataRecordOf<'RegisterControllerRecord'> {
  return metadataRecord('RegisterControllerRecord', {
    controllerId: controller.id,
    incarnationId: controller.incarnationId,
    zkMigrationReady: controller.zkMigrationReady,
    endPoints: controller.listeners,
    features: featuresToRecord(controller.supportedFeatures),
  });
}
