/** Reads the cluster state that admin operations validate before a change and verify after it. */

import {
  type AlterConfigOp,
  AlterConfigOpType,
  ConfigResourceType,
  ConfigSource,
  describeConfigs,
} from '../../client/admin/configs.ts';
import {
  ALL_ALLOWED,
  type AuthorizedOperations,
  getAuthorizedOperations,
} from '../../client/diagnostics/authorized-operations.ts';
import type { KafkaClient } from '../../client/index.ts';
import { FIRST_VERSION_WITH_AUTO_TOPIC_CREATION } from '../../client/metadata.ts';
import { ignoreKafkaError, resultOf } from '../../client/results.ts';
import { pollUntil } from '../../common/base/async/deadline.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { nameOfPartition, partitionName, type TopicPartition } from '../../common/base/topic-partition.ts';
import { isSameTopicConfig } from '../../common/configs/topic-configs.ts';
import { ApiKey } from '../../common/protocol/api-keys.ts';
import { metadataRequest, metadataResponse } from '../../common/protocol/messages/03-metadata.ts';
import { formatList } from '../inspect/format.ts';
import { missingTopicsError } from '../inspect/overview/topics.ts';
import { explainUnavailableBrokers } from '../inspect/problems/cause.ts';
import { type TopicInfo, topicInfosOf } from '../inspect/topics.ts';
import { awaitedBrokers, findUnresponsive, unavailablePartitions } from '../inspect/unresponsive-brokers.ts';
import { type AdminContext, PlanError } from './outcome.ts';
import type { ProbeOptions } from './step.ts';

/** Fetches the metadata of those named topics that exist, and updates the client's metadata cache. */
export async function fetchTopics(
  client: KafkaClient,
  names: readonly string[],
  { node, timeoutMs }: Partial<ProbeOptions> = {},
): Promise<Map<string, TopicInfo>> {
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
  client.updateMetadata(response);
  return topicInfosOf(response);
}

/** The time that brokers get to agree on a topic. */
const CONVERGENCE_TIMEOUT_MS = 500;
const POLL_INTERVAL_MS = 20;

const versionOf = (topic: TopicInfo | undefined): string => `${topic?.id} ${topic?.partitions.length}`;

/**
 * The topics before a change, including at least the named ones that exist. A broker behind a network partition has
 * stale metadata, so the majority view of each topic is used. The initial metadata breaks ties.
 */
export async function fetchTopicsByMajority(
  { client, initialMetadata }: AdminContext,
  names: readonly string[],
): Promise<ReadonlyMap<string, TopicInfo>> {
  if (initialMetadata === undefined) return fetchTopics(client, names);
  const [unresponsive, { timeoutMs }] = [await initialMetadata.unresponsive, initialMetadata];
  const ids = [...client.metadata.brokers.keys()].filter((id) => !unresponsive.has(id));
  if (ids.length < 2) return withUnlistedTopics(client, initialMetadata.topics, names);
  let views: ReadonlyMap<string, TopicInfo>[] = [];
  await pollUntil(
    { clock: client.environment.clock, timeoutMs: CONVERGENCE_TIMEOUT_MS, pauseMs: POLL_INTERVAL_MS },
    async () => {
      views = (
        await Promise.all(ids.map((node) => ignoreKafkaError(fetchTopics(client, names, { node, timeoutMs }))))
      ).flatMap((view) => view ?? []);
      return names.every((name) => new Set(views.map((view) => versionOf(view.get(name)))).size < 2);
    },
  );
  const topics = new Map(initialMetadata.topics);
  for (const name of names) {
    const candidates = views.map((view) => view.get(name));
    const votesFor = (topic: TopicInfo | undefined): number =>
      candidates.filter((other) => versionOf(other) === versionOf(topic)).length;
    const selected = candidates.reduce(
      (best, topic) => (votesFor(topic) > votesFor(best) ? topic : best),
      initialMetadata.topics.get(name),
    );
    if (selected === undefined) topics.delete(name);
    else topics.set(name, selected);
  }
  return topics;
}

/** Adds the named topics that a listing lacks, but that the broker describes when it is asked for them. */
export async function withUnlistedTopics(
  client: KafkaClient,
  listing: ReadonlyMap<string, TopicInfo>,
  names: readonly string[],
): Promise<ReadonlyMap<string, TopicInfo>> {
  const unlisted = names.filter((name) => !listing.has(name));
  const found = await resultOf(fetchTopics(client, unlisted));
  if (!(found instanceof KafkaError)) return found.size === 0 ? listing : new Map([...listing, ...found]);
  // Before Metadata v4, the request would create the topics.
  if (found.errorName === 'UNSUPPORTED_VERSION') return listing;
  throw found;
}

/** The named topics. Throws KafkaError UNKNOWN_TOPIC_OR_PARTITION when one is missing. */
export async function requireTopics(context: AdminContext, names: readonly string[]): Promise<TopicInfo[]> {
  const topics = await fetchTopicsByMajority(context, names);
  const missing = names.filter((name) => !topics.has(name));
  if (missing.length > 0) throw missingTopicsError(missing, [...topics.keys()]);
  return names.flatMap((name) => topics.get(name) ?? []);
}

/** Throws for partitions whose leader is missing or unresponsive, so that a change is not applied in part. */
export async function requireLeaders(
  { client, initialMetadata }: AdminContext,
  topics: readonly TopicInfo[],
  pastTenseVerb: string,
  selected?: readonly TopicPartition[],
): Promise<void> {
  const names = selected && new Set(selected.map(nameOfPartition));
  const unresponsive = (await initialMetadata?.unresponsive) ?? new Set<number>();
  const leaderless = unavailablePartitions(topics, unresponsive).filter((name) => names?.has(name) !== false);
  if (leaderless.length === 0) return;
  const needed = topics.flatMap(({ name, partitions }) =>
    partitions.filter((_, partition) => names?.has(partitionName(name, partition)) !== false),
  );
  const cause = await explainUnavailableBrokers(client, awaitedBrokers(needed, unresponsive));
  const problem = `no leader answers for ${formatList(leaderless)}, so nothing was ${pastTenseVerb}${cause ? `: ${cause}` : ''}`;
  throw new PlanError('LEADER_NOT_AVAILABLE', 'no-leader', problem);
}

/**
 * Those of the partitions whose in-sync replicas all respond. A leader exposes a change before its followers have it,
 * so a failover could undo it.
 */
export async function filterResponsiveIsr(
  client: KafkaClient,
  partitions: readonly TopicPartition[],
  { timeoutMs }: ProbeOptions,
): Promise<TopicPartition[]> {
  const topics = await fetchTopics(
    client,
    partitions.map(({ topic }) => topic),
    { timeoutMs },
  );
  const isrOf = ({ topic, partition }: TopicPartition) => topics.get(topic)?.partitions[partition]?.isr ?? [];
  const unresponsive = await findUnresponsive(client, [...new Set(partitions.flatMap(isrOf))], timeoutMs);
  return partitions.filter((partition) => !isrOf(partition).some((id) => unresponsive.has(id)));
}

/** The user's permissions. They are not fetched for a single item, where the request itself fails cleanly. */
export async function permissionsFor({ client }: AdminContext, itemCount: number): Promise<AuthorizedOperations> {
  return itemCount > 1 ? getAuthorizedOperations(client) : ALL_ALLOWED;
}

/** @param operation the name of the missing permission, such as `Delete` */
export function authorizationError(
  errorName: `${string}_AUTHORIZATION_FAILED`,
  operation: string,
  resource: string,
): KafkaError {
  return new KafkaError(errorName, `you lack the permission ${operation} on ${resource}`);
}

/** Those of the topics whose config overrides reflect the changes. Throws KafkaError when DescribeConfigs fails. */
export async function topicsWithConfigsApplied(
  client: KafkaClient,
  changes: ReadonlyMap<string, readonly AlterConfigOp[]>,
  names: readonly string[],
  requestOptions: ProbeOptions,
): Promise<string[]> {
  const resources = names.map((name) => ({ type: ConfigResourceType.TOPIC, name }));
  return (await describeConfigs(client, resources, requestOptions)).flatMap(({ resource, error, entries }) => {
    if (error?.errorName === 'UNKNOWN_TOPIC_OR_PARTITION') return [];
    if (error !== undefined) throw error;
    const isApplied = ({ name, op, value }: AlterConfigOp): boolean => {
      const override = entries.find(
        (entry) => entry.name === name && entry.source === ConfigSource.DYNAMIC_TOPIC_CONFIG,
      );
      if (op === AlterConfigOpType.DELETE) return override === undefined;
      return override !== undefined && (override.isSensitive || isSameTopicConfig(name, value ?? '', override.value));
    };
    return changes.get(resource.name)?.every(isApplied) === false ? [] : resource.name;
  });
}

/** True when a connected broker lacks DescribeQuorum, which every KRaft broker serves. */
export function usesZooKeeper(client: KafkaClient): boolean {
  return client.knownNodes.some(
    (node) => client.network.readyConnection(node)?.versions.supports(ApiKey.DescribeQuorum) === false,
  );
}
