import { KafkaError } from '../../../../common/base/kafka-error.ts';
import type {
  CreatePartitionsRequest,
  CreatePartitionsResponseInput,
} from '../../../../common/protocol/messages/37-create-partitions.ts';
import type { MetadataRecord } from '../../metadata-record.ts';
import { NO_LEADER, type PartitionRegistration, partitionToRecord, RECOVERED } from '../../partition-registration.ts';
import {
  addRecords,
  apiError,
  type ControllerMutation,
  type ControllerResult,
  type ControllerState,
  defaultDirectory,
  isBrokerActive,
} from '../controller-state.ts';
import { ReplicaPlacer, usableBrokers } from './replica-placement.ts';
import { TopicDirectoryValidator } from './topic-directories.ts';

type PartitionsTopic = CreatePartitionsRequest['topics'][number];

const MAX_PARTITIONS_PER_REQUEST = 10_000;

/** The initial state of a partition: its active replicas are in sync, and the first of them leads. */
export function newPartition(state: ControllerState, replicas: readonly number[]): PartitionRegistration {
  const isr = replicas.filter((id) => isBrokerActive(state.image, id));
  return {
    replicas,
    directories: replicas.map((id) => defaultDirectory(state.image, id)),
    isr,
    removingReplicas: [],
    addingReplicas: [],
    elr: [],
    lastKnownElr: [],
    leader: isr[0] ?? NO_LEADER,
    leaderRecoveryState: RECOVERED,
    leaderEpoch: 0,
    partitionEpoch: 0,
  };
}

/** Throws KafkaError INVALID_REPLICA_ASSIGNMENT when a partition cannot have these replicas. */
export function checkManualAssignment(
  state: ControllerState,
  replicas: readonly number[],
  replicationFactor: number | undefined,
): void {
  const invalidAssignment = (message: string): KafkaError =>
    new KafkaError('INVALID_REPLICA_ASSIGNMENT', `The manual partition assignment includes ${message}`);
  if (replicas.length === 0) throw invalidAssignment('an empty replica list.');
  let previous: number | undefined;
  for (const id of [...replicas].sort((a, b) => a - b)) {
    if (!state.image.brokers.has(id)) throw invalidAssignment(`broker ${id}, but no such broker is registered.`);
    if (id === previous) throw invalidAssignment(`the broker ${id} more than once.`);
    previous = id;
  }
  if (replicationFactor !== undefined && replicas.length !== replicationFactor) {
    throw invalidAssignment(
      `a partition with ${replicas.length} replica(s), but this is not consistent with previous partitions, ` +
        `which have ${replicationFactor} replica(s).`,
    );
  }
}

/** A CreatePartitions request with the permission of its sender; without it, all topics may be changed. */
export interface PartitionCreations extends CreatePartitionsRequest, ControllerMutation {
  readonly mayAlter?: (topic: string) => boolean;
}

/** CreatePartitions: each topic succeeds or fails separately. */
export function processCreatePartitions(
  state: ControllerState,
  request: PartitionCreations,
): ControllerResult<CreatePartitionsResponseInput> {
  const counts = new Map<string, number>();
  for (const { name } of request.topics) counts.set(name, (counts.get(name) ?? 0) + 1);
  const forbidden = new Set([...counts.keys()].filter((name) => request.mayAlter?.(name) === false));
  const uniqueTopics = request.topics.filter(({ name }) => counts.get(name) === 1 && !forbidden.has(name));
  checkPartitionCount(state, uniqueTopics);
  const results: NonNullable<CreatePartitionsResponseInput['results']>[number][] = [];
  for (const [name, count] of counts) {
    if (count > 1) results.push({ name, ...apiError(new KafkaError('INVALID_REQUEST', 'Duplicate topic name.')) });
    else if (forbidden.has(name)) results.push({ name, ...apiError(new KafkaError('TOPIC_AUTHORIZATION_FAILED')) });
  }
  const records: MetadataRecord[] = [];
  const directories = new TopicDirectoryValidator(state.diskLimits, state.image);
  for (const topic of uniqueTopics) {
    try {
      const added = addPartitions(state, topic);
      directories.checkMorePartitions(topic.name, topic.count);
      request.chargeQuota?.(added.length);
      addRecords(records, added);
      results.push({ name: topic.name, errorMessage: null });
    } catch (error) {
      results.push({ name: topic.name, ...apiError(error) });
    }
  }
  return { records: request.validateOnly ? [] : records, response: { results }, isAtomic: true };
}

function checkPartitionCount(state: ControllerState, topics: readonly PartitionsTopic[]): void {
  let additional = 0;
  for (const { name, count } of topics) {
    const topic = state.image.topic(name);
    if (topic !== undefined) additional += Math.max(0, count - topic.partitions.length);
  }
  if (additional > MAX_PARTITIONS_PER_REQUEST) {
    throw new KafkaError('POLICY_VIOLATION', 'Excessively large number of additional partitions per request.');
  }
}

function addPartitions(state: ControllerState, requested: PartitionsTopic): MetadataRecord[] {
  const topic = state.image.topic(requested.name);
  if (topic === undefined) throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION');
  const currentCount = topic.partitions.length;
  if (requested.count === currentCount) {
    throw new KafkaError('INVALID_PARTITIONS', `Topic already has ${currentCount} partition(s).`);
  }
  if (requested.count < currentCount) {
    throw new KafkaError(
      'INVALID_PARTITIONS',
      `The topic ${requested.name} currently has ${currentCount} partition(s); ${requested.count} would not be an increase.`,
    );
  }
  const replicationFactor = topic.partitions[0]?.replicas.length ?? 0;
  const assignments = chosenAssignments(
    state,
    requested,
    requested.count - currentCount,
    currentCount,
    replicationFactor,
  );
  return assignments.map((replicas, i) => {
    const partition = newPartition(state, replicas);
    if (partition.isr.length === 0) {
      throw new KafkaError(
        'INVALID_REPLICATION_FACTOR',
        `Unable to replicate the partition ${replicationFactor} time(s): ` +
          'All brokers are currently fenced or in controlled shutdown.',
      );
    }
    return partitionToRecord(topic.id, currentCount + i, partition, state.image.metadataVersion);
  });
}

function chosenAssignments(
  state: ControllerState,
  requested: PartitionsTopic,
  additional: number,
  firstNew: number,
  replicationFactor: number,
): readonly (readonly number[])[] {
  if (requested.assignments === null) {
    const usable = usableBrokers(state.image.brokers.values(), (id) => state.sessions.isShuttingDown(id));
    return new ReplicaPlacer(state.random, usable).place(additional, replicationFactor);
  }
  if (requested.assignments.length !== additional) {
    throw new KafkaError(
      'INVALID_REPLICA_ASSIGNMENT',
      `Attempted to add ${additional} additional partition(s), but only ${requested.assignments.length} ` +
        'assignment(s) were specified.',
    );
  }
  return requested.assignments.map(({ brokerIds }, i) => {
    checkManualAssignment(state, brokerIds, replicationFactor);
    if (!brokerIds.some((id) => isBrokerActive(state.image, id))) {
      throw new KafkaError(
        'INVALID_REPLICA_ASSIGNMENT',
        `All brokers specified in the manual partition assignment for partition ${firstNew + i} ` +
          'are fenced or in controlled shutdown.',
      );
    }
    return brokerIds;
  });
}
