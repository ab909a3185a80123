/** The three requests that alter a topic. Their results are keyed by topic name. */
import { type AlterConfigOp, ConfigResourceType, incrementalAlterConfigs } from '../../client/admin/configs.ts';
import { findUnservedTopic } from '../../client/admin/topics/known-topics.ts';
import { alterPartitionReassignments, listPartitionReassignments } from '../../client/admin/topics/partitions.ts';
import { createPartitions } from '../../client/admin/topics/topic-changes.ts';
import type { KafkaClient, Results } from '../../client/index.ts';
import type { ChangeOptions } from '../../client/types.ts';
import { nameOfPartition, type TopicPartition } from '../../common/base/topic-partition.ts';
import { fetchTopics, topicsWithConfigsApplied } from './cluster-checks.ts';
import type { AdminContext, ItemResult } from './outcome.ts';
import { type ChangeStep, executeStep, mergeResults, propagationCheck } from './step.ts';

type SendOptions = ChangeOptions & { readonly validateOnly?: boolean };

/** The changes of the configs of topics, only with SET and DELETE. */
export type ConfigChanges = ReadonlyMap<string, readonly AlterConfigOp[]>;
/** The new total numbers of partitions. */
export type PartitionCounts = ReadonlyMap<string, number>;
export type ReplicaReassignment = TopicPartition & { readonly replicas: readonly number[] };

export async function sendAlterConfigs(
  client: KafkaClient,
  changes: ConfigChanges,
  options: SendOptions,
): Promise<Results<string, undefined>> {
  const alterations = Array.from(changes, ([name, ops]) => ({
    resource: { type: ConfigResourceType.TOPIC, name },
    ops,
  }));
  const errors = await incrementalAlterConfigs(client, alterations, options);
  return new Map(alterations.map(({ resource }, i) => [resource.name, errors[i]]));
}

export function sendCreatePartitions(
  client: KafkaClient,
  counts: PartitionCounts,
  options: SendOptions,
): Promise<Results<string, undefined>> {
  return createPartitions(client, new Map(Array.from(counts, ([name, totalCount]) => [name, { totalCount }])), options);
}

export function setConfigs(context: AdminContext, changes: ConfigChanges): Promise<Map<string, ItemResult>> {
  const findApplied: ChangeStep['findApplied'] = (names, requestOptions) =>
    topicsWithConfigsApplied(context.client, changes, names, requestOptions);
  return executeStep(context, {
    keys: [...changes.keys()],
    send: (options) => sendAlterConfigs(context.client, changes, options),
    findApplied,
    checkPropagation: propagationCheck(findApplied),
  });
}

export function addPartitions(context: AdminContext, counts: PartitionCounts): Promise<Map<string, ItemResult>> {
  const { client } = context;
  return executeStep(context, {
    keys: [...counts.keys()],
    send: (options) => sendCreatePartitions(client, counts, options),
    async findApplied(names, requestOptions) {
      const topics = await fetchTopics(client, names, requestOptions);
      return names.filter((name) => topics.get(name)?.partitions.length === counts.get(name));
    },
    checkPropagation: (names, requestOptions) =>
      findUnservedTopic(
        client,
        new Map(names.map((name) => [name, { partitionCount: counts.get(name) }])),
        requestOptions,
      ),
  });
}

/** Starts reassignments, without waiting for them to complete. */
export async function reassignReplicas(
  context: AdminContext,
  moves: readonly ReplicaReassignment[],
): Promise<Map<string, ItemResult>> {
  const { client } = context;
  const findApplied: ChangeStep['findApplied'] = async (names, requestOptions) => {
    const pending = new Set(names);
    const pendingMoves = moves.filter((move) => pending.has(nameOfPartition(move)));
    const topics = await fetchTopics(
      client,
      pendingMoves.map(({ topic }) => topic),
      requestOptions,
    );
    const replicasOf = ({ topic, partition }: TopicPartition) =>
      topics.get(topic)?.partitions[partition]?.replicas ?? [];
    const started = pendingMoves.filter((move) => move.replicas.every((id) => replicasOf(move).includes(id)));
    // A replica that is being removed stays listed until the others have caught up.
    const withExtraReplicas = started.filter((move) => replicasOf(move).length > move.replicas.length);
    const ongoing =
      withExtraReplicas.length === 0 ? [] : await listPartitionReassignments(client, withExtraReplicas, requestOptions);
    const shrinking = new Set(
      ongoing.filter(({ removingReplicas }) => removingReplicas.length > 0).map(nameOfPartition),
    );
    return started
      .filter((move) => !withExtraReplicas.includes(move) || shrinking.has(nameOfPartition(move)))
      .map(nameOfPartition);
  };
  const results = await executeStep(context, {
    keys: moves.map(nameOfPartition),
    send: (options) => alterPartitionReassignments(client, moves, options),
    findApplied,
    checkPropagation: propagationCheck(findApplied),
  });
  const topicResult = (topic: string): ItemResult =>
    mergeResults(moves.flatMap((move) => (move.topic === topic ? (results.get(nameOfPartition(move)) ?? []) : [])));
  return new Map(Array.from(new Set(moves.map(({ topic }) => topic)), (topic) => [topic, topicResult(topic)]));
}
