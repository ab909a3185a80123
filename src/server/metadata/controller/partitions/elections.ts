import { KafkaError } from '../../../../common/base/kafka-error.ts';
import { type ErrorName, errorInfo } from '../../../../common/protocol/error-codes.ts';
import type {
  ElectLeadersRequest,
  ElectLeadersResponseInput,
} from '../../../../common/protocol/messages/43-elect-leaders.ts';
import type { TopicImage } from '../../metadata-image.ts';
import type { MetadataRecord } from '../../metadata-record.ts';
import { NO_LEADER } from '../../partition-registration.ts';
import { addRecords, apiError, type ControllerResult, type ControllerState } from '../controller-state.ts';
import { buildPartitionChange, type TopicElectionConfig, topicElectionConfig } from './partition-change.ts';
import { forEachPartition } from './partition-updates.ts';

const PREFERRED = 0;
const UNCLEAN = 1;

type TopicResult = NonNullable<ElectLeadersResponseInput['replicaElectionResults']>[number];
type PartitionResult = NonNullable<TopicResult['partitionResult']>[number];

/**
 * ElectLeaders for the named partitions or for all. A response for all partitions leaves out those that need no
 * election. Throws KafkaError INVALID_REQUEST for an unknown election type.
 */
export function processElectLeaders(
  state: ControllerState,
  request: ElectLeadersRequest,
): ControllerResult<ElectLeadersResponseInput> {
  const { electionType, topicPartitions } = request;
  if (electionType !== PREFERRED && electionType !== UNCLEAN) {
    throw new KafkaError('INVALID_REQUEST', `Unknown election type ${electionType}`);
  }
  const records: MetadataRecord[] = [];
  const elect = (topicName: string, topic: TopicImage | undefined, ids: readonly number[]): PartitionResult[] => {
    const electionConfig = topic === undefined ? undefined : topicElectionConfig(state, topic);
    return ids.map((partitionId) => {
      try {
        addRecords(records, [electLeader(state, topicName, electionConfig, partitionId, electionType)]);
        return { partitionId, errorMessage: null };
      } catch (error) {
        return { partitionId, ...apiError(error) };
      }
    });
  };
  if (topicPartitions !== null) {
    const replicaElectionResults = topicPartitions.map(({ topic, partitions }) => ({
      topic,
      partitionResult: elect(topic, state.image.topic(topic), partitions),
    }));
    return { records, response: { replicaElectionResults } };
  }
  const replicaElectionResults: TopicResult[] = [];
  for (const topic of state.image.topics()) {
    const ids = [...topic.partitions.keys()].filter((id) => isElectionNeeded(topic, id, electionType));
    replicaElectionResults.push({ topic: topic.name, partitionResult: elect(topic.name, topic, ids) });
  }
  return { records, response: { replicaElectionResults } };
}

function isElectionNeeded(topic: TopicImage, partitionId: number, electionType: number): boolean {
  const partition = topic.partitions[partitionId];
  if (partition === undefined) return true;
  return electionType === PREFERRED ? partition.leader !== partition.replicas[0] : partition.leader === NO_LEADER;
}

function electLeader(
  state: ControllerState,
  topicName: string,
  electionConfig: TopicElectionConfig | undefined,
  partitionId: number,
  electionType: number,
): MetadataRecord {
  if (electionConfig === undefined) throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `No such topic as ${topicName}`);
  const partition = electionConfig.topic.partitions[partitionId];
  if (partition === undefined) {
    throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `No such partition as ${topicName}-${partitionId}`);
  }
  if (!isElectionNeeded(electionConfig.topic, partitionId, electionType))
    throw errorWithDefaultMessage('ELECTION_NOT_NEEDED');
  const isPreferred = electionType === PREFERRED;
  const election = isPreferred ? 'preferred' : 'unclean';
  const record = buildPartitionChange(state, electionConfig, partitionId, partition, { election });
  if (record !== undefined) return record;
  throw errorWithDefaultMessage(isPreferred ? 'PREFERRED_LEADER_NOT_AVAILABLE' : 'ELIGIBLE_LEADERS_NOT_AVAILABLE');
}

function errorWithDefaultMessage(errorName: ErrorName): KafkaError {
  return new KafkaError(errorName, errorInfo(errorName).message ?? undefined);
}

/** Elects the first replica of at most `limit` partitions where it is in sync but does not lead. */
export function balanceLeaders(state: ControllerState, limit: number): MetadataRecord[] {
  const records: MetadataRecord[] = [];
  forEachPartition(
    state,
    ({ leader, replicas }) => records.length < limit && leader !== replicas[0],
    (electionConfig, partitionId, partition) => {
      const record = buildPartitionChange(state, electionConfig, partitionId, partition, { election: 'preferred' });
      if (record !== undefined) records.push(record);
    },
    state.image.imbalancedTopics(),
  );
  return records;
}

/** Elects a replica that is not in sync for at most `limit` partitions without a leader, if the topic allows it. */
export function electUncleanLeaders(state: ControllerState, limit: number): MetadataRecord[] {
  const records: MetadataRecord[] = [];
  forEachPartition(
    state,
    ({ leader }) => records.length < limit && leader === NO_LEADER,
    (electionConfig, partitionId, partition) => {
      if (!electionConfig.uncleanElection) return;
      const record = buildPartitionChange(state, electionConfig, partitionId, partition, { election: 'unclean' });
      if (record !== undefined) records.push(record);
    },
    state.image.imbalancedTopics(),
  );
  return records;
}
