import { KafkaError } from '../../../../common/base/kafka-error.ts';
import type {
  AlterPartitionReassignmentsRequest,
  AlterPartitionReassignmentsResponseInput,
} from '../../../../common/protocol/messages/45-alter-partition-reassignments.ts';
import type {
  ListPartitionReassignmentsRequest,
  ListPartitionReassignmentsResponseInput,
} from '../../../../common/protocol/messages/46-list-partition-reassignments.ts';
import type { MetadataImage, TopicImage } from '../../metadata-image.ts';
import type { MetadataRecord } from '../../metadata-record.ts';
import { isReassigning, type PartitionRegistration } from '../../partition-registration.ts';
import { addRecords, apiError, type ControllerResult, type ControllerState } from '../controller-state.ts';
import { checkManualAssignment } from '../topics/new-partitions.ts';
import { buildPartitionChange, type TopicElectionConfig, topicElectionConfig } from './partition-change.ts';

/** AlterPartitionReassignments (KIP-455): starts or changes a reassignment; `replicas` null cancels it. */
export function processAlterPartitionReassignments(
  state: ControllerState,
  request: AlterPartitionReassignmentsRequest,
): ControllerResult<AlterPartitionReassignmentsResponseInput> {
  const records: MetadataRecord[] = [];
  const { allowReplicationFactorChange } = request;
  const responses = request.topics.map(({ name, partitions }) => ({
    name,
    partitions: partitions.map(({ partitionIndex, replicas }) => {
      try {
        const { rules: electionConfig, partition } = findPartition(state, name, partitionIndex);
        const record =
          replicas === null
            ? cancel(state, electionConfig, partitionIndex, partition)
            : reassign(state, electionConfig, partitionIndex, partition, replicas, allowReplicationFactorChange);
        if (record !== undefined) addRecords(records, [record]);
        return { partitionIndex, errorMessage: null };
      } catch (error) {
        return { partitionIndex, ...apiError(error) };
      }
    }),
  }));
  return { records, response: { allowReplicationFactorChange, errorMessage: null, responses }, isAtomic: true };
}

function findPartition(
  state: ControllerState,
  topicName: string,
  partitionId: number,
): { rules: TopicElectionConfig; partition: PartitionRegistration } {
  const topic = state.image.topic(topicName);
  if (topic === undefined) {
    throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `Unable to find a topic named ${topicName}.`);
  }
  const partition = topic.partitions[partitionId];
  if (partition === undefined) {
    throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `Unable to find partition ${topicName}:${partitionId}.`);
  }
  return { rules: topicElectionConfig(state, topic), partition };
}

function cancel(
  state: ControllerState,
  electionConfig: TopicElectionConfig,
  partitionId: number,
  partition: PartitionRegistration,
): MetadataRecord | undefined {
  if (!isReassigning(partition)) throw new KafkaError('NO_REASSIGNMENT_IN_PROGRESS');
  const isOriginal = (id: number): boolean => !partition.addingReplicas.includes(id);
  const replicas = partition.replicas.filter(isOriginal);
  let isr = partition.isr.filter(isOriginal);
  if (isr.length === 0) {
    const [first] = replicas;
    if (first === undefined) {
      throw new KafkaError(
        'INVALID_REPLICA_ASSIGNMENT',
        'Invalid replica assignment: addingReplicas contains all replicas.',
      );
    }
    if (!electionConfig.uncleanElection) {
      throw new KafkaError(
        'INVALID_REPLICA_ASSIGNMENT',
        `Unable to revert partition assignment for ${electionConfig.topic.name}:${partitionId} because it would require ` +
          'an unclean leader election.',
      );
    }
    isr = [first];
  }
  return buildPartitionChange(state, electionConfig, partitionId, partition, {
    election: electionConfig.uncleanElection ? 'unclean' : 'online',
    isr,
    replicas,
    removingReplicas: [],
    addingReplicas: [],
  });
}

function reassign(
  state: ControllerState,
  electionConfig: TopicElectionConfig,
  partitionId: number,
  partition: PartitionRegistration,
  target: readonly number[],
  allowReplicationFactorChange: boolean,
): MetadataRecord | undefined {
  checkManualAssignment(state, target, undefined);
  const replicationFactor = partition.replicas.filter((id) => !partition.removingReplicas.includes(id)).length;
  if (!allowReplicationFactorChange && replicationFactor !== target.length) {
    throw new KafkaError(
      'INVALID_REPLICATION_FACTOR',
      `The replication factor is changed from ${replicationFactor} to ${target.length}`,
    );
  }
  const ascending = (a: number, b: number): number => a - b;
  const removing = partition.replicas.filter((id) => !target.includes(id)).sort(ascending);
  // Replicas that a running reassignment is adding are not original replicas. Kafka keeps its list of adding replicas
  // when the new target adds none; a replica can then be both added and removed, and the reassignment never ends.
  const isOriginal = (id: number): boolean => partition.replicas.includes(id) && !partition.addingReplicas.includes(id);
  const adding = target.filter((id) => !isOriginal(id)).sort(ascending);
  return buildPartitionChange(state, electionConfig, partitionId, partition, {
    replicas: [...target, ...removing],
    removingReplicas: removing,
    addingReplicas: adding,
  });
}

/** ListPartitionReassignments for the named partitions or for all. */
export function listPartitionReassignments(
  image: MetadataImage,
  request: ListPartitionReassignmentsRequest,
): ListPartitionReassignmentsResponseInput {
  const topics: NonNullable<ListPartitionReassignmentsResponseInput['topics']>[number][] = [];
  const list = (topic: TopicImage, ids: Iterable<number>): void => {
    const partitions = [...ids].flatMap((partitionIndex) => {
      const partition = topic.partitions[partitionIndex];
      if (partition === undefined || !isReassigning(partition)) return [];
      const { replicas, addingReplicas, removingReplicas } = partition;
      return [{ partitionIndex, replicas, addingReplicas, removingReplicas }];
    });
    if (partitions.length > 0) topics.push({ name: topic.name, partitions });
  };
  if (request.topics === null) for (const topic of image.topics()) list(topic, topic.partitions.keys());
  for (const { name, partitionIndexes } of request.topics ?? []) {
    const topic = image.topic(name);
    if (topic !== undefined) list(topic, partitionIndexes);
  }
  return { errorMessage: null, topics };
}
