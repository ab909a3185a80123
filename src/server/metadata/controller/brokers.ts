/**
 * Registers and fences brokers. Unlike Kafka, a restarted broker may register while its old session is valid, if it runs in the
 * controller's process or names the epoch of its clean shutdown.
 */
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { Uuid } from '../../../common/base/uuid.ts';
import { METADATA_VERSION } from '../../../common/configs/features.ts';
import type {
  BrokerRegistrationRequest,
  BrokerRegistrationResponseInput,
} from '../../../common/protocol/messages/62-broker-registration.ts';
import type {
  BrokerHeartbeatRequest,
  BrokerHeartbeatResponseInput,
} from '../../../common/protocol/messages/63-broker-heartbeat.ts';
import type { ControllerRegistrationRequest } from '../../../common/protocol/messages/70-controller-registration.ts';
import { type MetadataRecord, metadataRecord } from '../metadata-record.ts';
import {
  registerBrokerRecordVersion,
  supportsControllerRegistration,
  supportsCordonedLogDirs,
  supportsDirectoryAssignment,
} from '../record-versions.ts';
import type { BrokerRegistration } from '../registrations.ts';
import type { ControllerResult, ControllerState } from './controller-state.ts';
import {
  fenceBroker,
  handleDirectoriesOffline,
  handlePreviousIncarnation,
  registrationChange,
  startControlledShutdown,
  unfenceBroker,
  unregisterBroker,
} from './partitions/partition-updates.ts';

/** Throws KafkaError STALE_BROKER_EPOCH unless the broker is registered with this epoch. */
export function checkBrokerEpoch(state: ControllerState, id: number, epoch: number): BrokerRegistration {
  const broker = state.image.brokers.get(id);
  if (broker === undefined) {
    throw new KafkaError('STALE_BROKER_EPOCH', `No broker registration found for broker id ${id}`);
  }
  if (broker.epoch !== epoch) {
    throw new KafkaError('STALE_BROKER_EPOCH', `Expected broker epoch ${broker.epoch}, but got broker epoch ${epoch}`);
  }
  return broker;
}

/** True for a reserved directory id: 15 zero bytes and a last byte below 100 (KIP-858). */
function isReserved(directoryId: Uuid): boolean {
  const bytes = Buffer.from(directoryId, 'base64url');
  return bytes.subarray(0, 15).every((byte) => byte === 0) && (bytes[15] ?? 0) < 100;
}

/**
 * BrokerRegistration: registers a new incarnation of a broker as fenced, or updates the registration of the current
 * one. The epoch of a new incarnation is the next offset of the log. Throws KafkaError INCONSISTENT_CLUSTER_ID,
 * DUPLICATE_BROKER_REGISTRATION, INVALID_REGISTRATION, UNSUPPORTED_VERSION.
 */
export function processBrokerRegistration(
  state: ControllerState,
  request: BrokerRegistrationRequest,
): ControllerResult<BrokerRegistrationResponseInput> {
  const { brokerId, incarnationId } = request;
  if (request.clusterId !== state.clusterId) {
    throw new KafkaError(
      'INCONSISTENT_CLUSTER_ID',
      `Expected cluster ID ${state.clusterId}, but got cluster ID ${request.clusterId}`,
    );
  }
  const existing = state.image.brokers.get(brokerId);
  const isSameIncarnation = existing?.incarnationId === incarnationId;
  const isLocalBroker = brokerId === state.nodeId && incarnationId === state.localIncarnationId();
  // -2 means "never registered"; previousBrokerEpoch never has this value.
  const wasCleanShutdown = (existing?.epoch ?? -2) === request.previousBrokerEpoch;
  // Kafka waits for the end of the old session even after a clean shutdown. ottla does not: the previous epoch proves
  // that the old incarnation has ended, because only its own directory contains that epoch.
  const mayBeDuplicate = !isSameIncarnation && !isLocalBroker && !wasCleanShutdown;
  if (existing !== undefined && mayBeDuplicate && state.sessions.hasValidSession(brokerId, existing.epoch)) {
    throw new KafkaError(
      'DUPLICATE_BROKER_REGISTRATION',
      'Another broker is registered with that broker id. If the broker was recently restarted this should ' +
        "self-resolve once the heartbeat manager expires the broker's session.",
    );
  }
  if (request.isMigratingZkBroker) {
    throw new KafkaError('BROKER_ID_NOT_REGISTERED', 'Controller does not support registering ZK brokers.');
  }
  const metadataVersion = state.image.metadataVersion;
  if (supportsDirectoryAssignment(metadataVersion)) checkLogDirs(state, request);
  checkFeatures(state, request);
  const records = isSameIncarnation ? [] : handlePreviousIncarnation(state, brokerId, wasCleanShutdown);
  const brokerEpoch = isSameIncarnation ? existing.epoch : state.nextOffset();
  const registration = metadataRecord(
    'RegisterBrokerRecord',
    {
      brokerId,
      incarnationId,
      brokerEpoch,
      endPoints: request.listeners,
      features: request.features,
      rack: request.rack,
      fenced: isSameIncarnation ? existing.fenced : true,
      inControlledShutdown: isSameIncarnation ? existing.inControlledShutdown : false,
      logDirs: supportsDirectoryAssignment(metadataVersion) ? request.logDirs : [],
    },
    registerBrokerRecordVersion(metadataVersion),
  );
  // The registration comes last: if only the batches before it are written, the broker registers again.
  return { records: [...records, registration], response: { brokerEpoch } };
}

function checkLogDirs(state: ControllerState, { brokerId, logDirs }: BrokerRegistrationRequest): void {
  const invalidRegistration = (message: string): KafkaError => new KafkaError('INVALID_REGISTRATION', message);
  if (logDirs.length === 0) throw invalidRegistration('No directories specified in request');
  if (logDirs.some(isReserved)) throw invalidRegistration('Reserved directory ID in request');
  if (new Set(logDirs).size !== logDirs.length) throw invalidRegistration('Duplicate directory ID in request');
  for (const directory of logDirs) {
    for (const other of state.image.brokers.values()) {
      if (other.id !== brokerId && other.directories.includes(directory)) {
        throw invalidRegistration(`Broker ${other.id} is already registered with directory ${directory}`);
      }
    }
  }
}

function checkFeatures(state: ControllerState, { features }: BrokerRegistrationRequest): void {
  const check = (name: string, min: number, max: number): void => {
    const finalised = name === METADATA_VERSION ? state.image.metadataVersion : state.image.featureLevel(name);
    if (finalised >= min && finalised <= max) return;
    throw new KafkaError(
      'UNSUPPORTED_VERSION',
      `Unable to register because the broker does not support finalized version ${finalised} of ${name}. ` +
        `The broker wants a version between ${min} and ${max}, inclusive.`,
    );
  };
  for (const { name, minSupportedVersion, maxSupportedVersion } of features) {
    check(name, minSupportedVersion, maxSupportedVersion);
  }
  const featureNames = new Set(features.map(({ name }) => name));
  if (!featureNames.has(METADATA_VERSION)) {
    throw new KafkaError('INVALID_REGISTRATION', `Request features do not contain '${METADATA_VERSION}'`);
  }
  for (const [name, level] of state.image.features) {
    if (level !== 0 && !featureNames.has(name)) check(name, 0, 0);
  }
}

/** ControllerRegistration: each controller registers when it starts. */
export function processControllerRegistration(
  state: ControllerState,
  request: ControllerRegistrationRequest,
): ControllerResult<Record<string, never>> {
  if (!supportsControllerRegistration(state.image.metadataVersion)) {
    throw new KafkaError(
      'UNSUPPORTED_VERSION',
      'The current MetadataVersion is too old to support controller registrations.',
    );
  }
  const { controllerId, incarnationId, listeners, features } = request;
  const body = { controllerId, incarnationId, zkMigrationReady: false, endPoints: listeners, features };
  return { records: [metadataRecord('RegisterControllerRecord', body)], response: {}, isAtomic: true };
}

/** UnregisterBroker. Throws KafkaError BROKER_ID_NOT_REGISTERED. */
export function processUnregisterBroker(
  state: ControllerState,
  brokerId: number,
): ControllerResult<Record<string, never>> {
  const broker = state.image.brokers.get(brokerId);
  if (broker === undefined) {
    throw new KafkaError('BROKER_ID_NOT_REGISTERED', `Broker ID ${brokerId} is not currently registered`);
  }
  return { records: unregisterBroker(state, brokerId, broker.epoch), response: {} };
}

type BrokerControlState = 'fenced' | 'unfenced' | 'controlledShutdown' | 'shutdownNow';

/**
 * BrokerHeartbeat: extends the broker's session. The broker changes between fenced, unfenced and controlled shutdown
 * when it asks for that and the cluster is ready for it. Throws KafkaError STALE_BROKER_EPOCH.
 */
export function processBrokerHeartbeat(
  state: ControllerState,
  request: BrokerHeartbeatRequest,
): ControllerResult<BrokerHeartbeatResponseInput> {
  const { brokerId, brokerEpoch, currentMetadataOffset } = request;
  const broker = checkBrokerEpoch(state, brokerId, brokerEpoch);
  const registrationOffset = state.registrationOffsets.get(brokerId) ?? broker.epoch;
  const isCaughtUp = currentMetadataOffset >= registrationOffset;
  const isShuttingDown = state.sessions.isShuttingDown(brokerId);
  const current: BrokerControlState = isShuttingDown ? 'controlledShutdown' : broker.fenced ? 'fenced' : 'unfenced';
  const next = nextState(state, request, current, isCaughtUp);
  const records: MetadataRecord[] = [];
  if (next !== current) {
    if (next === 'unfenced') records.push(...unfenceBroker(state, brokerId, brokerEpoch));
    else if (next === 'controlledShutdown') records.push(...startControlledShutdown(state, brokerId, brokerEpoch));
    else records.push(...fenceBroker(state, brokerId, brokerEpoch));
  }
  const isFenced = next === 'fenced' || next === 'shutdownNow';
  state.sessions.renewSession(brokerId);
  state.sessions.touch(brokerId, isFenced, currentMetadataOffset);
  if (next === 'controlledShutdown') {
    // The offset of the last record that moves leaderships away from the broker.
    state.sessions.enterControlledShutdown(brokerId, state.nextOffset() + records.length - 1);
  }
  records.push(...directoryRecords(state, broker, request));
  return { records, response: { isCaughtUp, isFenced, shouldShutDown: next === 'shutdownNow' } };
}

function nextState(
  state: ControllerState,
  request: BrokerHeartbeatRequest,
  current: BrokerControlState,
  isCaughtUp: boolean,
): BrokerControlState {
  const { brokerId, wantFence, wantShutDown } = request;
  if (current === 'fenced') {
    if (wantShutDown) return 'shutdownNow';
    return !wantFence && isCaughtUp ? 'unfenced' : 'fenced';
  }
  if (current === 'unfenced') {
    if (wantFence) return wantShutDown ? 'shutdownNow' : 'fenced';
    if (!wantShutDown) return 'unfenced';
    return hasLeaderships(state, brokerId) ? 'controlledShutdown' : 'shutdownNow';
  }
  if (hasLeaderships(state, brokerId)) return 'controlledShutdown';
  // Every active broker must have read the new leaderships; otherwise clients would find no leader.
  const isPropagated = state.sessions.controlledShutdownOffset(brokerId) <= state.sessions.lowestActiveOffset();
  return isPropagated ? 'shutdownNow' : 'controlledShutdown';
}

function hasLeaderships(state: ControllerState, brokerId: number): boolean {
  for (const topic of state.image.topics()) {
    if (topic.partitions.some(({ leader }) => leader === brokerId)) return true;
  }
  return false;
}

function directoryRecords(
  state: ControllerState,
  broker: BrokerRegistration,
  { brokerEpoch, offlineLogDirs, cordonedLogDirs }: BrokerHeartbeatRequest,
): MetadataRecord[] {
  const records: MetadataRecord[] = [];
  const metadataVersion = state.image.metadataVersion;
  if (supportsDirectoryAssignment(metadataVersion)) {
    records.push(...handleDirectoriesOffline(state, broker.id, brokerEpoch, offlineLogDirs));
  }
  if (supportsCordonedLogDirs(metadataVersion) && cordonedLogDirs !== null) {
    const current = broker.cordonedDirectories;
    const isSame =
      current !== null &&
      current.length === cordonedLogDirs.length &&
      cordonedLogDirs.every((id) => current.includes(id));
    if (!isSame) records.push(registrationChange(broker.id, brokerEpoch, { cordonedLogDirs }));
  }
  return records;
}

/** UnregisterController (4.4). Throws KafkaError CONTROLLER_ID_NOT_REGISTERED. */
export function processUnregisterController(
  state: ControllerState,
  controllerId: number,
): ControllerResult<Record<string, never>> {
  if (!state.image.controllers.has(controllerId)) {
    throw new KafkaError('CONTROLLER_ID_NOT_REGISTERED', `Controller ID ${controllerId} is not currently registered.`);
  }
  return { records: [metadataRecord('UnregisterControllerRecord', { controllerId })], response: {}, isAtomic: true };
}
