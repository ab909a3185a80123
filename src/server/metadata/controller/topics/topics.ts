import { METADATA_TOPIC } from '../../../../common/base/internal-topics.ts';
import { KafkaError } from '../../../../common/base/kafka-error.ts';
import { randomUuid } from '../../../../common/base/random.ts';
import type { Uuid } from '../../../../common/base/uuid.ts';
import { ZERO_UUID } from '../../../../common/base/uuid.ts';
import { isSensitive } from '../../../../common/configs/config-definition.ts';
import { TOPIC_TABLE } from '../../../../common/configs/topic-configs.ts';
import { ErrorCode } from '../../../../common/protocol/error-codes.ts';
import type {
  CreateTopicsRequest,
  CreateTopicsResponseInput,
} from '../../../../common/protocol/messages/19-create-topics.ts';
import type {
  DeleteTopicsRequest,
  DeleteTopicsResponseInput,
} from '../../../../common/protocol/messages/20-delete-topics.ts';
import { effectiveTopicConfig } from '../../configs/topic-config.ts';
import { RESOURCE_TOPIC } from '../../metadata-image.ts';
import { type MetadataRecord, metadataRecord } from '../../metadata-record.ts';
import { partitionToRecord } from '../../partition-registration.ts';
import { checkTopicName, hasCollisionCharacters, unifyCollisionCharacters } from '../../topic-name.ts';
import { configChangeRecords } from '../config-changes.ts';
import {
  addRecords,
  apiError,
  type ControllerMutation,
  type ControllerResult,
  type ControllerState,
  controllerConfigLayers,
  isBrokerActive,
} from '../controller-state.ts';
import { checkManualAssignment, newPartition } from './new-partitions.ts';
import { ReplicaPlacer, usableBrokers } from './replica-placement.ts';
import { withSchemasDefaults } from './schemas-topic.ts';
import { TopicDirectoryValidator } from './topic-directories.ts';

const FIRST_VERSION_WITH_TOPIC_DELETION_DISABLED = 3;

type CreatableTopic = CreateTopicsRequest['topics'][number];
type CreatableTopicResult = NonNullable<CreateTopicsResponseInput['topics']>[number];
type DeletableTopicResult = NonNullable<DeleteTopicsResponseInput['responses']>[number];

/** A CreateTopics request with the permissions of its sender. A broker's own request has none and may do everything. */
export interface TopicCreations extends CreateTopicsRequest, ControllerMutation {
  readonly permissions?: { mayCreate(topic: string): boolean; mayDescribeConfigs(topic: string): boolean };
}

/** A DeleteTopics request with the permissions of its sender, like {@link TopicCreations}. */
export interface TopicDeletions extends DeleteTopicsRequest, ControllerMutation {
  readonly permissions?: { mayDescribe(topic: string): boolean; mayDelete(topic: string): boolean };
}

const ALL_ALLOWED = {
  mayCreate: () => true,
  mayDescribeConfigs: () => true,
  mayDescribe: () => true,
  mayDelete: () => true,
};

/** Maximum number of partitions that one request may create. */
const MAX_PARTITIONS_PER_REQUEST = 10_000;

/**
 * CreateTopics: each topic succeeds or fails separately. Throws KafkaError POLICY_VIOLATION when the request has too
 * many partitions in total.
 * @param isForwarded true when a broker has already checked the request
 */
export function processCreateTopics(
  state: ControllerState,
  request: TopicCreations,
  isForwarded: boolean,
): ControllerResult<CreateTopicsResponseInput> {
  const counts = new Map<string, number>();
  for (const { name } of request.topics) counts.set(name, (counts.get(name) ?? 0) + 1);
  const isCreatable = ({ name }: CreatableTopic): boolean => counts.get(name) === 1 && name !== METADATA_TOPIC;
  const { mayCreate, mayDescribeConfigs } = request.permissions ?? ALL_ALLOWED;
  const newTopics = request.topics
    .filter((topic) => isCreatable(topic) && mayCreate(topic.name))
    .map((topic) => withSchemasDefaults(state, topic));
  checkPartitionCount(state, newTopics);
  const directories = new TopicDirectoryValidator(state.diskLimits, state.image);
  const records: MetadataRecord[] = [];
  // Computed once, because most topics have no configs of their own and a request may have thousands of topics.
  const defaults = responseConfigs(state, new Map());
  const topics: CreatableTopicResult[] = newTopics.map((topic) => {
    try {
      const created = createTopic(state, topic, isForwarded);
      const partitionCount = created.response.numPartitions ?? 0;
      directories.checkNewTopic(topic.name, partitionCount);
      request.chargeQuota?.(partitionCount);
      addRecords(records, created.records);
      directories.add(topic.name);
      if (!mayDescribeConfigs(topic.name)) return withoutConfigs(created.response);
      const configs = topic.configs.length === 0 ? defaults : responseConfigs(state, creationConfigs(topic));
      return { ...created.response, configs };
    } catch (error) {
      return { name: topic.name, ...apiError(error), configs: [] };
    }
  });
  const processedNames = new Set(newTopics.map(({ name }) => name));
  for (const [name, count] of counts) {
    if (count > 1) topics.push(topicError(name, 'Duplicate topic name.'));
    else if (name === METADATA_TOPIC) {
      topics.push(topicError(name, `Creation of internal topic ${METADATA_TOPIC} is prohibited.`));
    } else if (!processedNames.has(name)) {
      topics.push(topicError(name, 'Authorization failed.', 'TOPIC_AUTHORIZATION_FAILED'));
    }
  }
  return { records: request.validateOnly ? [] : records, response: { topics }, isAtomic: true };
}

function withoutConfigs({ name, topicId }: CreatableTopicResult): CreatableTopicResult {
  return { name, topicId, errorMessage: null, configs: [], topicConfigErrorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED };
}

function topicError(name: string, message: string, errorName = 'INVALID_REQUEST'): CreatableTopicResult {
  return { name, ...apiError(new KafkaError(errorName, message)), configs: [] };
}

function checkPartitionCount(state: ControllerState, topics: readonly CreatableTopic[]): void {
  let total = 0;
  for (const { numPartitions, assignments } of topics) {
    if (assignments.length > 0) total += assignments.length;
    else if (numPartitions === -1) total += state.config.number('num.partitions');
    else if (numPartitions > 0) total += numPartitions;
  }
  if (total > MAX_PARTITIONS_PER_REQUEST) {
    throw new KafkaError('POLICY_VIOLATION', 'Excessively large number of partitions per request.');
  }
}

function checkNewName(state: ControllerState, name: string): void {
  if (state.image.topic(name) !== undefined) {
    throw new KafkaError('TOPIC_ALREADY_EXISTS', `Topic '${name}' already exists.`);
  }
  const collides = (other: string): boolean => unifyCollisionCharacters(other) === unifyCollisionCharacters(name);
  const collision = hasCollisionCharacters(name) ? state.image.similarNames(name).findLast(collides) : undefined;
  if (collision !== undefined) {
    throw new KafkaError('INVALID_TOPIC_EXCEPTION', `Topic '${name}' collides with existing topic: ${collision}`);
  }
  checkTopicName(name);
}

function createTopic(
  state: ControllerState,
  topic: CreatableTopic,
  isForwarded: boolean,
): ControllerResult<CreatableTopicResult> {
  checkNewName(state, topic.name);
  const configs = creationConfigs(topic);
  const changes = [...configs].map(([name, value]) => ({ name, value }));
  const configRecords = configChangeRecords(state, RESOURCE_TOPIC, topic.name, { changes, isNew: true, isForwarded });
  const assignments = topic.assignments.length > 0 ? manualAssignments(state, topic) : placedAssignments(state, topic);
  const topicId = randomUuid(state.random);
  const records: MetadataRecord[] = [metadataRecord('TopicRecord', { name: topic.name, topicId }), ...configRecords];
  for (const [partitionId, replicas] of assignments.entries()) {
    records.push(partitionToRecord(topicId, partitionId, newPartition(state, replicas), state.image.metadataVersion));
  }
  const response = {
    name: topic.name,
    topicId,
    errorMessage: null,
    numPartitions: assignments.length,
    replicationFactor: assignments[0]?.length ?? 0,
  };
  return { records, response };
}

function creationConfigs(topic: CreatableTopic): Map<string, string> {
  const nullNames = topic.configs.filter(({ value }) => value === null).map(({ name }) => name);
  if (nullNames.length > 0) {
    throw new KafkaError('INVALID_CONFIG', `Null value not supported for topic configs: ${nullNames.join(',')}`);
  }
  return new Map(topic.configs.map(({ name, value }) => [name, value ?? '']));
}

function manualAssignments(state: ControllerState, topic: CreatableTopic): number[][] {
  if (topic.replicationFactor !== -1) {
    throw new KafkaError(
      'INVALID_REQUEST',
      'A manual partition assignment was specified, but replication factor was not set to -1.',
    );
  }
  if (topic.numPartitions !== -1) {
    throw new KafkaError(
      'INVALID_REQUEST',
      'A manual partition assignment was specified, but numPartitions was not set to -1.',
    );
  }
  const invalidAssignment = (message: string): KafkaError => new KafkaError('INVALID_REPLICA_ASSIGNMENT', message);
  const byPartition = new Map<number, number[]>();
  let replicationFactor: number | undefined;
  for (const { partitionIndex, brokerIds } of topic.assignments) {
    if (byPartition.has(partitionIndex)) {
      throw invalidAssignment(`Found multiple manual partition assignments for partition ${partitionIndex}`);
    }
    checkManualAssignment(state, brokerIds, replicationFactor);
    replicationFactor = brokerIds.length;
    if (!brokerIds.some((id) => isBrokerActive(state.image, id))) {
      throw invalidAssignment(
        `All brokers specified in the manual partition assignment for partition ${partitionIndex} ` +
          'are fenced or in controlled shutdown.',
      );
    }
    byPartition.set(partitionIndex, brokerIds);
  }
  return Array.from({ length: byPartition.size }, (_, partition) => {
    const replicas = byPartition.get(partition);
    if (replicas === undefined) throw invalidAssignment('partitions should be a consecutive 0-based integer sequence');
    return replicas;
  });
}

function placedAssignments(state: ControllerState, topic: CreatableTopic): number[][] {
  if (topic.replicationFactor < -1 || topic.replicationFactor === 0) {
    throw new KafkaError(
      'INVALID_REPLICATION_FACTOR',
      'Replication factor must be larger than 0, or -1 to use the default value.',
    );
  }
  if (topic.numPartitions < -1 || topic.numPartitions === 0) {
    throw new KafkaError('INVALID_PARTITIONS', 'Number of partitions was set to an invalid non-positive value.');
  }
  const partitionCount = topic.numPartitions === -1 ? state.config.number('num.partitions') : topic.numPartitions;
  const replicationFactor =
    topic.replicationFactor === -1 ? state.config.number('default.replication.factor') : topic.replicationFactor;
  const invalidReplicationFactor = (reason: string): KafkaError =>
    new KafkaError(
      'INVALID_REPLICATION_FACTOR',
      `Unable to replicate the partition ${replicationFactor} time(s): ${reason}`,
    );
  const usable = usableBrokers(state.image.brokers.values(), (id) => state.sessions.isShuttingDown(id));
  let assignments: number[][];
  try {
    assignments = new ReplicaPlacer(state.random, usable).place(partitionCount, replicationFactor);
  } catch (error) {
    if (error instanceof KafkaError && error.errorName === 'INVALID_REPLICATION_FACTOR')
      throw invalidReplicationFactor(error.message);
    throw error;
  }
  if (assignments.some((replicas) => !replicas.some((id) => isBrokerActive(state.image, id)))) {
    throw invalidReplicationFactor('All brokers are currently fenced or in controlled shutdown.');
  }
  return assignments;
}

/** The effective configs of a new topic, for the response. */
function responseConfigs(
  state: ControllerState,
  overrides: ReadonlyMap<string, string>,
): CreatableTopicResult['configs'] {
  const layers = controllerConfigLayers(state);
  return [...TOPIC_TABLE.values()]
    .filter((definition) => !definition.internal || overrides.has(definition.name))
    .map((definition) => {
      const { value, source } = effectiveTopicConfig(definition.name, overrides, layers);
      const isHidden = isSensitive(definition);
      return {
        name: definition.name,
        value: isHidden ? null : value,
        readOnly: false,
        configSource: source,
        isSensitive: isHidden,
      };
    })
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

/**
 * DeleteTopics by name or by id. Throws KafkaError TOPIC_DELETION_DISABLED (INVALID_REQUEST before version 3) when
 * delete.topic.enable is false.
 */
export function processDeleteTopics(
  state: ControllerState,
  request: TopicDeletions,
  apiVersion: number,
): ControllerResult<DeleteTopicsResponseInput> {
  if (!state.config.boolean('delete.topic.enable')) {
    if (apiVersion < FIRST_VERSION_WITH_TOPIC_DELETION_DISABLED) {
      throw new KafkaError('INVALID_REQUEST', 'This version does not support topic deletion.');
    }
    throw new KafkaError('TOPIC_DELETION_DISABLED');
  }
  const responses: DeletableTopicResult[] = [];
  const addError = (name: string | null, topicId: Uuid, error: KafkaError): void => {
    responses.push({ name, topicId, ...apiError(error) });
  };
  const invalid = (message: string): KafkaError => new KafkaError('INVALID_REQUEST', message);
  const { mayDescribe, mayDelete } = request.permissions ?? ALL_ALLOWED;
  const forbidden = new KafkaError('TOPIC_AUTHORIZATION_FAILED', 'Topic authorization failed.');
  const names: string[] = [...request.topicNames];
  const ids: Uuid[] = [];
  for (const { name, topicId } of request.topics) {
    if (name === null && topicId === ZERO_UUID) {
      addError(null, ZERO_UUID, invalid('Neither topic name nor id were specified.'));
    } else if (name === null) ids.push(topicId);
    else if (topicId === ZERO_UUID) names.push(name);
    else addError(name, topicId, invalid('You may not specify both topic name and topic id.'));
  }
  const uniqueNames = withoutDuplicates(names, (name) => addError(name, ZERO_UUID, invalid('Duplicate topic name.')));
  const duplicateIds = new Set<Uuid>();
  const uniqueIds = withoutDuplicates(ids, (id) => {
    duplicateIds.add(id);
    addError(null, id, invalid('Duplicate topic id.'));
  });
  const deletedTopics = new Map<Uuid, string>();
  for (const id of uniqueIds) {
    const topic = state.image.topicById(id);
    if (topic === undefined) {
      addError(null, id, new KafkaError('UNKNOWN_TOPIC_ID', 'This server does not host this topic ID.'));
    } else if (mayDelete(topic.name)) deletedTopics.set(id, topic.name);
    else addError(mayDescribe(topic.name) ? topic.name : null, id, forbidden);
  }
  for (const name of uniqueNames) {
    const id = state.image.topic(name)?.id;
    if (!mayDescribe(name) || (id !== undefined && !mayDelete(name))) addError(name, ZERO_UUID, forbidden);
    else if (id === undefined) {
      const message = 'This server does not host this topic-partition.';
      addError(name, ZERO_UUID, new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', message));
    } else if (deletedTopics.has(id) || duplicateIds.has(id)) {
      deletedTopics.delete(id);
      duplicateIds.add(id);
      addError(name, id, invalid('The provided topic name maps to an ID that was already supplied.'));
    } else deletedTopics.set(id, name);
  }
  for (const [topicId, name] of deletedTopics) {
    const result = chargeDeletion(request, state.image.topicById(topicId)?.partitions.length ?? 0);
    if (result.errorCode !== ErrorCode.NONE) deletedTopics.delete(topicId);
    responses.push({ name, topicId, ...result });
  }
  const records = [...deletedTopics.keys()].map((topicId) => metadataRecord('RemoveTopicRecord', { topicId }));
  return { records, response: { responses }, isAtomic: true };
}

function chargeDeletion({ chargeQuota }: ControllerMutation, partitionCount: number): ReturnType<typeof apiError> {
  try {
    chargeQuota?.(partitionCount);
    return { errorCode: ErrorCode.NONE, errorMessage: null };
  } catch (error) {
    return apiError(error);
  }
}

/** The values that appear once. `onDuplicate` is called once for each of the other values. */
function withoutDuplicates<T>(values: readonly T[], onDuplicate: (value: T) => void): T[] {
  const counts = new Map<T, number>();
  for (const value of values) counts.set(value, (counts.get(value) ?? 0) + 1);
  const unique: T[] = [];
  for (const [value, count] of counts) {
    if (count === 1) unique.push(value);
    else onDuplicate(value);
  }
  return unique;
}
