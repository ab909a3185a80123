/** The rules for the topic of the schema registry. It is always compacted, because retention would delete schemas that records need. */
import { SCHEMAS_TOPIC } from '../../../../common/base/internal-topics.ts';
import { KafkaError } from '../../../../common/base/kafka-error.ts';
import { internalReplicationFactor } from '../../../../common/configs/internal-replication.ts';
import type { CreateTopicsRequest } from '../../../../common/protocol/messages/19-create-topics.ts';
import { RESOURCE_TOPIC } from '../../metadata-image.ts';
import { type MetadataRecord, metadataRecord } from '../../metadata-record.ts';
import type { ControllerState } from '../controller-state.ts';
import { usableBrokers } from './replica-placement.ts';

type CreatableTopic = CreateTopicsRequest['topics'][number];

const POLICY = 'cleanup.policy';
const COMPACT = 'compact';
const BROKER_DEFAULT = -1;
/**
 * A schema id that was returned to a client must survive a power failure and an election, or it would be assigned
 * again.
 */
const DEFAULT_CONFIGS = [
  { name: POLICY, value: COMPACT },
  { name: 'flush.messages', value: '1' },
  { name: 'unclean.leader.election.enable', value: 'false' },
];

const isOnlyCompact = (policy: string | undefined): boolean =>
  policy?.split(',').every((part) => part.trim() === COMPACT) === true;

/**
 * Applies defaults to the settings that a CreateTopics request for this topic omits. Other topics are returned
 * unchanged.
 */
export function withSchemasDefaults(state: ControllerState, topic: CreatableTopic): CreatableTopic {
  if (topic.name !== SCHEMAS_TOPIC) return topic;
  const missing = DEFAULT_CONFIGS.filter(({ name }) => !topic.configs.some((config) => config.name === name));
  const configured = { ...topic, configs: [...topic.configs, ...missing] };
  if (topic.assignments.length > 0) return configured;
  const brokers = usableBrokers(state.image.brokers.values(), (id) => state.sessions.isShuttingDown(id));
  const replicas = internalReplicationFactor(brokers.length);
  return {
    ...configured,
    numPartitions: topic.numPartitions === BROKER_DEFAULT ? 1 : topic.numPartitions,
    replicationFactor: topic.replicationFactor === BROKER_DEFAULT ? replicas : topic.replicationFactor,
  };
}

/** Throws KafkaError INVALID_CONFIG when the configs of the topic would let retention delete its records. */
export function checkSchemasCleanupPolicy(topic: string, configs: ReadonlyMap<string, string>): void {
  if (topic !== SCHEMAS_TOPIC || isOnlyCompact(configs.get(POLICY))) return;
  const reason = 'the schema registry keeps its schemas there, and any other policy would delete them';
  throw new KafkaError('INVALID_CONFIG', `The topic ${SCHEMAS_TOPIC} must have ${POLICY}=${COMPACT}: ${reason}.`);
}

/** The record that corrects the policy of a topic that Apache Kafka or an earlier release has created. */
export function enforceSchemasCleanupPolicy({ image, logger }: ControllerState): MetadataRecord[] {
  if (image.topic(SCHEMAS_TOPIC) === undefined) return [];
  if (isOnlyCompact(image.configs(RESOURCE_TOPIC, SCHEMAS_TOPIC).get(POLICY))) return [];
  logger.warn(`the topic ${SCHEMAS_TOPIC} gets ${POLICY}=${COMPACT}, so that retention deletes no schemas`);
  const config = { resourceType: RESOURCE_TOPIC, resourceName: SCHEMAS_TOPIC, name: POLICY, value: COMPACT };
  return [metadataRecord('ConfigRecord', config)];
}
