import type { Clock } from '../../../common/base/clock.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { Logger } from '../../../common/base/logger.ts';
import type { Random } from '../../../common/base/random.ts';
import type { Uuid } from '../../../common/base/uuid.ts';
import { MIGRATING_DIRECTORY, UNASSIGNED_DIRECTORY } from '../../../common/base/uuid.ts';
import { ELR_VERSION } from '../../../common/configs/features.ts';
import type { Leniencies } from '../../../common/configs/leniencies.ts';
import { errorCodeOf } from '../../../common/protocol/error-codes.ts';
import type { BrokerConfig } from '../configs/broker-config.ts';
import { type BrokerConfigLayers, effectiveTopicConfig } from '../configs/topic-config.ts';
import { type MetadataImage, RESOURCE_BROKER, RESOURCE_TOPIC, type TopicImage } from '../metadata-image.ts';
import type { MetadataRecord } from '../metadata-record.ts';
import { isActive } from '../registrations.ts';
import type { BrokerSessions } from './broker-sessions.ts';
import type { DiskLimits } from './topics/topic-directories.ts';

/** Access to kraft.version (KIP-853). The raft layer stores it in control records. */
export interface KRaftVersionAccess {
  /** The current level, which may not be committed yet. */
  readonly level: () => number;
  /**
   * Raises kraft.version to `level`. Appends nothing when it already has this level, or with `isValidationOnly`.
   * Throws KafkaError: INVALID_UPDATE_VERSION while a voter does not support the level; NOT_LEADER_OR_FOLLOWER when
   * this node does not lead in `epoch`.
   */
  readonly upgrade: (epoch: number, level: number, isValidationOnly: boolean) => void;
}

/** The state against which the controller handles requests. Only the controller changes it, by applying records. */
export interface ControllerState {
  readonly nodeId: number;
  readonly clusterId: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Configs of the node that the controller runs on. */
  readonly config: BrokerConfig;
  readonly leniencies: Leniencies;
  readonly diskLimits: DiskLimits | undefined;
  /** The result of all appended records, including uncommitted ones. */
  readonly image: MetadataImage;
  readonly sessions: BrokerSessions;
  /** Broker id -> offset of its registration record, for brokers that registered with this active controller. */
  readonly registrationOffsets: Map<number, number>;
  /** The offset of the next record. */
  nextOffset(): number;
  /** Ids of the voters. */
  quorumNodeIds(): readonly number[];
  /** The epoch in which this controller is the active one. */
  readonly epoch: number;
  readonly kraftVersion: KRaftVersionAccess;
  /** The incarnation id of the broker in this process; undefined when there is none. */
  localIncarnationId(): Uuid | undefined;
}

/**
 * Maximum number of records in a batch, and in a request that writes all of its records or none. Other requests wait
 * while records are applied. Kafka has the same limit.
 */
export const MAX_RECORDS_PER_BATCH = 10_000;

/** Rejects the whole request. A KafkaError could be the result for a single element of the request. */
export class TooManyRecordsError extends Error {}

/** Adds records to those of a request. Throws TooManyRecordsError when there are more than MAX_RECORDS_PER_BATCH. */
export function addRecords(records: MetadataRecord[], added: readonly MetadataRecord[]): void {
  if (records.length + added.length > MAX_RECORDS_PER_BATCH) throw new TooManyRecordsError();
  records.push(...added);
}

/** The records to write, and the response to send once they are committed. */
export interface ControllerResult<T> {
  readonly records: readonly MetadataRecord[];
  readonly response: T;
  /** True when all records must be in one batch. The request is rejected when they are too many for it. */
  readonly isAtomic?: boolean;
}

/** The error code and message for a response. Rethrows any error that is not a KafkaError. */
export function apiError(error: unknown): { errorCode: number; errorMessage: string | null } {
  if (!(error instanceof KafkaError)) throw error;
  return { errorCode: errorCodeOf(error), errorMessage: error.message === error.errorName ? null : error.message };
}

/** A request that counts for its sender's `controller_mutation_rate`. */
export interface ControllerMutation {
  /** Called for each valid topic with the number of its changed partitions. Throws KafkaError THROTTLING_QUOTA_EXCEEDED. */
  readonly chargeQuota?: (partitionCount: number) => void;
}

export function isElrEnabled(image: MetadataImage): boolean {
  return image.featureLevel(ELR_VERSION) >= 1;
}

/** The configs of the controller's node, including uncommitted changes. */
export function controllerConfigLayers(state: ControllerState): BrokerConfigLayers {
  return {
    dynamicBrokerProperties: state.image.configs(RESOURCE_BROKER, String(state.nodeId)),
    dynamicDefaultProperties: state.image.configs(RESOURCE_BROKER, ''),
    staticProperties: state.config.staticProperties,
  };
}

function topicConfigText(state: ControllerState, topicName: string, name: string): string {
  const overrides = state.image.configs(RESOURCE_TOPIC, topicName);
  return effectiveTopicConfig(name, overrides, controllerConfigLayers(state)).value ?? '';
}

/** min.insync.replicas of the topic, limited to its number of replicas (KIP-966). */
export function effectiveMinIsr(state: ControllerState, topic: TopicImage): number {
  const minIsr = Number(topicConfigText(state, topic.name, 'min.insync.replicas'));
  return Math.min(minIsr, topic.partitions[0]?.replicas.length ?? minIsr);
}

export function isUncleanElectionEnabled(state: ControllerState, topicName: string): boolean {
  return topicConfigText(state, topicName, 'unclean.leader.election.enable').trim().toLowerCase() === 'true';
}

/** True when the broker may lead partitions and be in an ISR. */
export function isBrokerActive(image: MetadataImage, id: number): boolean {
  return isActive(image.brokers.get(id));
}

/** The directory of a new replica: the broker's only one, or "unassigned" while the broker has to choose one of several. */
export function defaultDirectory(image: MetadataImage, brokerId: number): Uuid {
  const broker = image.brokers.get(brokerId);
  if (broker === undefined) return UNASSIGNED_DIRECTORY;
  const [first] = broker.directories;
  if (first === undefined) return MIGRATING_DIRECTORY;
  return broker.directories.length === 1 ? first : UNASSIGNED_DIRECTORY;
}
