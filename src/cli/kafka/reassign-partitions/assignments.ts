import { describeTopics, type TopicDescription } from '../../../client/admin/topics/describe-topics.ts';
import type { PartitionReassignment } from '../../../client/admin/topics/partitions.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import {
  comparePartitions,
  nameOfPartition,
  partitionName,
  type TopicPartition,
} from '../../../common/base/topic-partition.ts';
import { executionException } from '../../java/errors.ts';
import { withExecutionException } from '../admin/admin-session.ts';
import { directoriesOf } from './directory-moves.ts';
import { ANY_LOG_DIR, type PlannedPartition } from './plan-file.ts';

/** A partition and its present replicas. */
export interface CurrentPartition extends TopicPartition {
  readonly replicas: readonly number[];
}

/** Writes an assignment in the format of `--reassignment-json-file`, on one line. */
export function assignmentJson(partitions: readonly PlannedPartition[]): string {
  const sorted = partitions.toSorted(comparePartitions);
  return JSON.stringify({
    version: 1,
    partitions: sorted.map(({ topic, partition, replicas, logDirs }) => ({
      topic,
      partition,
      replicas,
      log_dirs: logDirs,
    })),
  });
}

function partitionsOf({ name, partitions }: TopicDescription): CurrentPartition[] {
  return partitions.map(({ partition, replicas }) => ({
    topic: name,
    partition,
    replicas: replicas.map(({ id }) => id),
  }));
}

/** Returns all partitions of the topics. Throws for a missing topic. */
export async function partitionsOfTopics(admin: KafkaClient, topics: readonly string[]): Promise<CurrentPartition[]> {
  const partitions: CurrentPartition[] = [];
  if (topics.length === 0) return partitions;
  for (const [topic, result] of await withExecutionException(describeTopics(admin, topics))) {
    if (result instanceof KafkaError) {
      const isUnknown = result.errorName === 'UNKNOWN_TOPIC_OR_PARTITION';
      throw executionException(isUnknown ? new KafkaError(result.errorName, `Topic ${topic} not found.`) : result);
    }
    partitions.push(...partitionsOf(result));
  }
  return partitions;
}

/** Returns the present state of the planned partitions. Throws for a missing partition. */
export async function currentPartitions(
  admin: KafkaClient,
  plan: readonly PlannedPartition[],
): Promise<CurrentPartition[]> {
  const missing = new Set(plan.map(nameOfPartition));
  const all = await partitionsOfTopics(admin, [...new Set(plan.map(({ topic }) => topic))]);
  const found = all.filter(({ topic, partition }) => missing.has(partitionName(topic, partition)));
  for (const { topic, partition } of found) missing.delete(partitionName(topic, partition));
  if (missing.size > 0) {
    const text = `Unable to find partition: ${[...missing].join(', ')}`;
    throw executionException(new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', text));
  }
  return found;
}

/** Adds the directories of the replicas. */
export async function logDirsOf(
  admin: KafkaClient,
  partitions: readonly CurrentPartition[],
): Promise<PlannedPartition[]> {
  const brokers = [...new Set(partitions.flatMap(({ replicas }) => replicas))];
  const directories = await directoriesOf(admin, brokers);
  return partitions.map(({ topic, partition, replicas }) => ({
    topic,
    partition,
    replicas,
    logDirs: replicas.map((id) => directories.get(`${partitionName(topic, partition)}-${id}`)?.current ?? ANY_LOG_DIR),
  }));
}

/** The state of a planned partition. */
export interface ReassignmentState {
  readonly partition: PlannedPartition;
  readonly current: readonly number[];
  readonly isRunning: boolean;
}

/** Reads the state of each planned partition. A missing partition has no replicas. */
export async function reassignmentStatesOf(
  admin: KafkaClient,
  plan: readonly PlannedPartition[],
  running: readonly PartitionReassignment[],
): Promise<ReassignmentState[]> {
  const byName = new Map(running.map((move) => [nameOfPartition(move), move.replicas]));
  const others = plan.filter(({ topic, partition }) => !byName.has(partitionName(topic, partition)));
  const topics = [...new Set(others.map(({ topic }) => topic))];
  const described = topics.length === 0 ? new Map() : await withExecutionException(describeTopics(admin, topics));
  return plan.map((partition) => {
    const replicas = byName.get(nameOfPartition(partition));
    if (replicas !== undefined) return { partition, current: replicas, isRunning: true };
    const topic: TopicDescription | KafkaError | undefined = described.get(partition.topic);
    if (topic instanceof KafkaError && topic.errorName !== 'UNKNOWN_TOPIC_OR_PARTITION')
      throw executionException(topic);
    const info =
      topic === undefined || topic instanceof KafkaError
        ? undefined
        : topic.partitions.find((candidate) => candidate.partition === partition.partition);
    return { partition, current: info?.replicas.map(({ id }) => id) ?? [], isRunning: false };
  });
}
