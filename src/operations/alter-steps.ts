/** The three requests that alter a topic. Their results are keyed by topic name. */
import { type AlterConfigOp, ConfigResourceType, incrementalAlterConfigs } from '../client/admin/configs.ts';
import { findUnservedTopic } from '../client/admin/topics/known-topics.ts';
import { alterPartitionReassignments, listPartitionReassignments } from '../client/admin/topics/partitions.ts';
import { createPartitions } from '../client/admin/topics/topic-changes.ts';
import { type KafkaClient, nameOfPartition, type Results, type TopicPartition } from '../client/index.ts';
import type { ChangeOptions } from '../client/types.ts';
import { topicsAt, withConfigsApplied } from './facts.ts';
import type { Ending, Site } from './outcome.ts';
import { carryOut, joinEndings, type Step, unlessShown } from './step.ts';

type SendOptions = ChangeOptions & { readonly validateOnly?: boolean };

/** The changes of the configs of topics, only with SET and DELETE. */
export type ConfigChanges = ReadonlyMap<string, readonly AlterConfigOp[]>;
/** The new total numbers of partitions. */
export type PartitionCounts = ReadonlyMap<string, number>;
export type ReplicaMove = TopicPartition & { readonly replicas: readonly number[] };

export async function sendConfigs(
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

export function sendCounts(
  client: KafkaClient,
  counts: PartitionCounts,
  options: SendOptions,
): Promise<Results<string, undefined>> {
  return createPartitions(client, new Map(Array.from(counts, ([name, totalCount]) => [name, { totalCount }])), options);
}

export function setConfigs(site: Site, changes: ConfigChanges): Promise<Map<string, Ending>> {
  const findChanged: Step['findChanged'] = (names, question) =>
    withConfigsApplied(site.client, changes, names, question);
  return carryOut(site, {
    keys: [...changes.keys()],
    send: (options) => sendConfigs(site.client, changes, options),
    findChanged,
    findDelay: unlessShown(findChanged),
  });
}

export function addPartitions(site: Site, counts: PartitionCounts): Promise<Map<string, Ending>> {
  const { client } = site;
  return carryOut(site, {
    keys: [...counts.keys()],
    send: (options) => sendCounts(client, counts, options),
    async findChanged(names, question) {
      const topics = await topicsAt(client, names, question);
      return names.filter((name) => topics.get(name)?.partitions.length === counts.get(name));
    },
    findDelay: (names, question) =>
      findUnservedTopic(client, new Map(names.map((name) => [name, { partitionCount: counts.get(name) }])), question),
  });
}

/** Starts reassignments, without waiting for them to complete. */
export async function moveReplicas(site: Site, moves: readonly ReplicaMove[]): Promise<Map<string, Ending>> {
  const { client } = site;
  const findChanged: Step['findChanged'] = async (names, question) => {
    const open = new Set(names);
    const asked = moves.filter((move) => open.has(nameOfPartition(move)));
    const topics = await topicsAt(
      client,
      asked.map(({ topic }) => topic),
      question,
    );
    const replicasOf = ({ topic, partition }: TopicPartition) =>
      topics.get(topic)?.partitions[partition]?.replicas ?? [];
    const begun = asked.filter((move) => move.replicas.every((id) => replicasOf(move).includes(id)));
    // A replica that is being removed stays listed until the others have caught up.
    const larger = begun.filter((move) => replicasOf(move).length > move.replicas.length);
    const ongoing = larger.length === 0 ? [] : await listPartitionReassignments(client, larger, question);
    const shrinking = new Set(
      ongoing.filter(({ removingReplicas }) => removingReplicas.length > 0).map(nameOfPartition),
    );
    return begun.filter((move) => !larger.includes(move) || shrinking.has(nameOfPartition(move))).map(nameOfPartition);
  };
  const endings = await carryOut(site, {
    keys: moves.map(nameOfPartition),
    send: (options) => alterPartitionReassignments(client, moves, options),
    findChanged,
    findDelay: unlessShown(findChanged),
  });
  const endingOf = (topic: string): Ending =>
    joinEndings(moves.flatMap((move) => (move.topic === topic ? (endings.get(nameOfPartition(move)) ?? []) : [])));
  return new Map(Array.from(new Set(moves.map(({ topic }) => topic)), (topic) => [topic, endingOf(topic)]));
}
