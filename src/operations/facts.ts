/** Reads the cluster state that admin operations validate before a change and verify after it. */

import { KafkaError } from '../base/kafka-error.ts';
import { pollUntil } from '../base/waiting/deadline.ts';
import {
  type AlterConfigOp,
  AlterConfigOpType,
  ConfigResourceType,
  ConfigSource,
  describeConfigs,
} from '../client/admin/configs.ts';
import { type KafkaClient, nameOfPartition, partitionName, type TopicPartition } from '../client/index.ts';
import { FIRST_VERSION_WITH_AUTO_TOPIC_CREATION } from '../client/metadata.ts';
import { ALL_ALLOWED, type Allowed, allowedTo } from '../client/refusals/allowed.ts';
import { ifAnswered, resultOf } from '../client/results.ts';
import { isSameTopicConfig } from '../configs/topic-configs.ts';
import { absenceOf } from '../inspect/cause.ts';
import { awaitedBrokers, silentAmong, unledPartitions } from '../inspect/silent-brokers.ts';
import { missingTopics } from '../inspect/topic-overview.ts';
import { type TopicFacts, topicFactsOf } from '../inspect/topics.ts';
import { listed } from '../inspect/words.ts';
import { ApiKey } from '../protocol/api-keys.ts';
import { metadataRequest, metadataResponse } from '../protocol/messages/03-metadata.ts';
import { PlanError, type Site } from './outcome.ts';
import type { Question } from './step.ts';

/** Fetches the metadata of those named topics that exist, and updates the client's metadata cache. */
export async function topicsAt(
  client: KafkaClient,
  names: readonly string[],
  { node, timeoutMs }: Partial<Question> = {},
): Promise<Map<string, TopicFacts>> {
  if (names.length === 0) return new Map();
  const response = await client.request({
    name: 'describeTopics',
    node: node ?? 'any',
    timeoutMs,
    request: metadataRequest,
    response: metadataResponse,
    minVersion: FIRST_VERSION_WITH_AUTO_TOPIC_CREATION,
    body: () => ({ topics: [...new Set(names)].map((name) => ({ name })), allowAutoTopicCreation: false }),
  });
  client.takeMetadata(response);
  return topicFactsOf(response);
}

/** The time that brokers get to agree on a topic. */
const AGREEMENT_MS = 500;
const PAUSE_MS = 20;

const versionOf = (topic: TopicFacts | undefined): string => `${topic?.id} ${topic?.partitions.length}`;

/**
 * The topics before a change, including at least the named ones that exist. A broker behind a network partition has
 * stale metadata, so the majority view of each topic is used. The initial metadata breaks ties.
 */
export async function topicsBefore(
  { client, look }: Site,
  names: readonly string[],
): Promise<ReadonlyMap<string, TopicFacts>> {
  if (look === undefined) return topicsAt(client, names);
  const [silent, { timeoutMs }] = [await look.silent, look];
  const ids = [...client.metadata.brokers.keys()].filter((id) => !silent.has(id));
  if (ids.length < 2) return withUnlistedTopics(client, look.topics, names);
  let views: ReadonlyMap<string, TopicFacts>[] = [];
  await pollUntil({ clock: client.environment.clock, timeoutMs: AGREEMENT_MS, pauseMs: PAUSE_MS }, async () => {
    views = (await Promise.all(ids.map((node) => ifAnswered(topicsAt(client, names, { node, timeoutMs }))))).flatMap(
      (view) => view ?? [],
    );
    return names.every((name) => new Set(views.map((view) => versionOf(view.get(name)))).size < 2);
  });
  const topics = new Map(look.topics);
  for (const name of names) {
    const seen = views.map((view) => view.get(name));
    const votesFor = (topic: TopicFacts | undefined): number =>
      seen.filter((other) => versionOf(other) === versionOf(topic)).length;
    const chosen = seen.reduce(
      (best, topic) => (votesFor(topic) > votesFor(best) ? topic : best),
      look.topics.get(name),
    );
    if (chosen === undefined) topics.delete(name);
    else topics.set(name, chosen);
  }
  return topics;
}

/** Adds the named topics that a listing lacks, but that the broker describes when it is asked for them. */
export async function withUnlistedTopics(
  client: KafkaClient,
  listing: ReadonlyMap<string, TopicFacts>,
  names: readonly string[],
): Promise<ReadonlyMap<string, TopicFacts>> {
  const unlisted = names.filter((name) => !listing.has(name));
  const found = await resultOf(topicsAt(client, unlisted));
  if (!(found instanceof KafkaError)) return found.size === 0 ? listing : new Map([...listing, ...found]);
  // Before Metadata v4, the request would create the topics.
  if (found.errorName === 'UNSUPPORTED_VERSION') return listing;
  throw found;
}

/** The named topics. Throws KafkaError UNKNOWN_TOPIC_OR_PARTITION when one is missing. */
export async function existingTopics(site: Site, names: readonly string[]): Promise<TopicFacts[]> {
  const topics = await topicsBefore(site, names);
  const missing = names.filter((name) => !topics.has(name));
  if (missing.length > 0) throw missingTopics(missing, [...topics.keys()]);
  return names.flatMap((name) => topics.get(name) ?? []);
}

/** Throws for partitions whose leader is missing or unresponsive, so that a change is not applied in part. */
export async function requireLeaders(
  { client, look }: Site,
  topics: readonly TopicFacts[],
  participle: string,
  chosen?: readonly TopicPartition[],
): Promise<void> {
  const names = chosen && new Set(chosen.map(nameOfPartition));
  const silent = (await look?.silent) ?? new Set<number>();
  const unled = unledPartitions(topics, silent).filter((name) => names?.has(name) !== false);
  if (unled.length === 0) return;
  const needed = topics.flatMap(({ name, partitions }) =>
    partitions.filter((_, partition) => names?.has(partitionName(name, partition)) !== false),
  );
  const cause = await absenceOf(client, awaitedBrokers(needed, silent));
  const problem = `no leader answers for ${listed(unled)}, so nothing was ${participle}${cause ? `: ${cause}` : ''}`;
  throw new PlanError('LEADER_NOT_AVAILABLE', 'no-leader', problem);
}

/**
 * Those of the partitions whose in-sync replicas all respond. A leader exposes a change before its followers have it,
 * so a failover could undo it.
 */
export async function withAnsweringReplicas(
  client: KafkaClient,
  partitions: readonly TopicPartition[],
  { timeoutMs }: Question,
): Promise<TopicPartition[]> {
  const topics = await topicsAt(
    client,
    partitions.map(({ topic }) => topic),
    { timeoutMs },
  );
  const isrOf = ({ topic, partition }: TopicPartition) => topics.get(topic)?.partitions[partition]?.isr ?? [];
  const silent = await silentAmong(client, [...new Set(partitions.flatMap(isrOf))], timeoutMs);
  return partitions.filter((partition) => !isrOf(partition).some((id) => silent.has(id)));
}

/** The user's permissions. They are not fetched for a single item, where the request itself fails cleanly. */
export async function permissionsFor({ client }: Site, itemCount: number): Promise<Allowed> {
  return itemCount > 1 ? allowedTo(client) : ALL_ALLOWED;
}

/** @param operation the name of the missing permission, such as `Delete` */
export function denial(errorName: `${string}_AUTHORIZATION_FAILED`, operation: string, resource: string): KafkaError {
  return new KafkaError(errorName, `you lack the permission ${operation} on ${resource}`);
}

/** Those of the topics whose config overrides reflect the changes. Throws KafkaError when DescribeConfigs fails. */
export async function withConfigsApplied(
  client: KafkaClient,
  changes: ReadonlyMap<string, readonly AlterConfigOp[]>,
  names: readonly string[],
  question: Question,
): Promise<string[]> {
  const resources = names.map((name) => ({ type: ConfigResourceType.TOPIC, name }));
  return (await describeConfigs(client, resources, question)).flatMap(({ resource, error, entries }) => {
    if (error?.errorName === 'UNKNOWN_TOPIC_OR_PARTITION') return [];
    if (error !== undefined) throw error;
    const isApplied = ({ name, op, value }: AlterConfigOp): boolean => {
      const own = entries.find((entry) => entry.name === name && entry.source === ConfigSource.DYNAMIC_TOPIC_CONFIG);
      if (op === AlterConfigOpType.DELETE) return own === undefined;
      return own !== undefined && (own.isSensitive || isSameTopicConfig(name, value ?? '', own.value));
    };
    return changes.get(resource.name)?.every(isApplied) === false ? [] : resource.name;
  });
}

/** True when a connected broker lacks DescribeQuorum, which every KRaft broker serves. */
export function usesZooKeeper(client: KafkaClient): boolean {
  return client.knownNodes.some(
    (node) => client.network.ready(node)?.versions.supports(ApiKey.DescribeQuorum) === false,
  );
}
