import { byTopic } from '../../../client/admin/by-topic.ts';
import { describeLogDirs } from '../../../client/admin/cluster/log-dirs.ts';
import type { ConfigEntry } from '../../../client/admin/configs.ts';
import { getAuthorizedOperations } from '../../../client/diagnostics/authorized-operations.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { successfulResults } from '../../../client/results.ts';
import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { similarName } from '../../../common/base/text/closest.ts';
import { durationText } from '../../../common/base/text/durations.ts';
import { sizeText } from '../../../common/base/text/sizes.ts';
import { nameOfPartition, partitionName } from '../../../common/base/topic-partition.ts';
import { topicsOfGroup } from '../consumption/consumption.ts';
import { type ConsumptionTotals, consumptionTotalsOf } from '../consumption/totals.ts';
import { NO_DIAGNOSTICS } from '../diagnostics.ts';
import { nameText } from '../format.ts';
import type { GroupInfo } from '../groups.ts';
import { type LogMetadata, readLogMetadata } from '../log-metadata.ts';
import { isMetadataOnly } from '../metadata-only.ts';
import { GroupObserver, type Observation } from '../status/observer.ts';
import { sumOf } from '../status/offset-history.ts';
import type { GroupStatus } from '../status/types.ts';
import { type LogOffsetsByPartition, replicaSizesOf, type TopicInfo } from '../topics.ts';
import { openTransactions, transactionalAmong } from '../transactions.ts';
import {
  missingOffsetsReason,
  missingPermission,
  reasonOf,
  type Unavailable,
  unavailableField,
} from '../unavailable.ts';
import { availablePartitions, type InitialMetadata, readInitialMetadata } from '../unresponsive-brokers.ts';
import { readVisibleGroups, visibleGroups } from './groups.ts';

/** A group that reads a topic. */
export interface TopicGroup extends ConsumptionTotals {
  readonly group: string;
  /** The status of the whole group. */
  readonly status?: GroupStatus;
}

/** A topic in the output of `ottla topics`. */
export interface TopicOverview {
  readonly topic: string;
  readonly partitions: number;
  /** The number of replicas of the first partition. */
  readonly replicationFactor: number;
  /** Null when a partition has no leader. */
  readonly records: number | null;
  /** Set when producers use transactions. */
  readonly openTransactions?: number;
  /** Set when `records` may include offsets without a record: the topic was not read to its end, or has an open transaction. */
  readonly isEstimate?: true;
  /** The size of the partitions, with the largest replica of each; null when no broker reported it. */
  readonly sizeBytes: number | null;
  readonly cleanupPolicy: string;
  /** -1 means no limit. */
  readonly retentionMs: number;
  readonly retentionBytes: number;
  /** The groups that consume the topic. */
  readonly readBy: readonly TopicGroup[];
  /** Set when something could not be read. With `configs`, the cleanup policy is empty; with `groups`, `readBy` may lack groups. */
  readonly unavailable?: Unavailable<'records' | 'size' | 'configs' | 'groups'>;
}

/** A topic in JSON output, where the status of a group is named `verdict`. */
export function topicOverviewJson(overview: TopicOverview) {
  const readBy = overview.readBy.map(({ status, ...group }) => ({ ...group, ...(status && { verdict: status }) }));
  return { ...overview, readBy };
}

type Retention = Pick<TopicOverview, 'cleanupPolicy' | 'retentionMs' | 'retentionBytes' | 'unavailable'>;

export const RETENTION_CONFIGS = ['cleanup.policy', 'retention.ms', 'retention.bytes'];

export function retentionOf(entries: readonly ConfigEntry[]): Retention {
  const config = (name: string) => entries.find((entry) => entry.name === name)?.value;
  return {
    cleanupPolicy: config('cleanup.policy') ?? '',
    retentionMs: Number(config('retention.ms') ?? Number.NaN),
    retentionBytes: Number(config('retention.bytes') ?? Number.NaN),
  };
}

/** Describes the retention: `7 days`, `compacted`, `7 days or 1 GB per partition`. */
export function retentionText({ cleanupPolicy, retentionMs, retentionBytes, unavailable }: Retention): string {
  if (unavailable?.configs !== undefined) return 'unknown';
  const limits = [
    ...(retentionMs >= 0 ? [durationText(retentionMs, 'exact')] : []),
    ...(retentionBytes >= 0 ? [`${sizeText(retentionBytes, 'down')} per partition`] : []),
  ];
  const deletes = cleanupPolicy.includes('delete');
  const parts = [
    ...(cleanupPolicy.includes('compact') ? ['compacted'] : []),
    ...(deletes ? [limits.length === 0 ? 'forever' : limits.join(' or ')] : []),
  ];
  return parts.join(', ');
}

/** Returns the groups that read each topic, or have read it. */
function groupsByTopic({ groups, statuses }: Observation<GroupInfo>): Map<string, TopicGroup[]> {
  const topicGroups = new Map<string, TopicGroup[]>();
  for (const { groupId: group, partitions } of groups) {
    const status = statuses.get(group);
    for (const [topic, topicPartitions] of byTopic(partitions))
      getOrInsert(topicGroups, topic, () => []).push({
        group,
        ...consumptionTotalsOf(topicPartitions),
        ...(status && { status }),
      });
  }
  return topicGroups;
}

/** The error for topics that do not exist, with similar names or else `fallbackHint`. */
export function missingTopicsError(
  missing: readonly string[],
  existing: readonly string[],
  fallbackHint = '',
): KafkaError {
  const similar = [...new Set(missing.flatMap((name) => similarName(name, existing) ?? []))];
  const hint = similar.length === 0 ? fallbackHint && `.${fallbackHint}` : `; did you mean ${similar.join(', ')}?`;
  return new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `there is no topic ${missing.map(nameText).join(', ')}${hint}`);
}

/**
 * Describes all topics, or the named ones. Unnamed internal topics are included only with `listInternal`.
 * @param observer one from an earlier call reads only what is new
 */
export async function topicOverviews(
  admin: KafkaClient,
  names: readonly string[],
  listInternal: boolean,
  observer = new GroupObserver(NO_DIAGNOSTICS, {
    command: 'ottla',
    bootstrapServers: admin.config.bootstrapServers.join(','),
  }),
  knownMetadata?: InitialMetadata,
): Promise<TopicOverview[]> {
  const metadata = knownMetadata ?? (await readInitialMetadata(admin));
  const all = metadata.topics;
  const missing = names.filter((name) => !all.has(name));
  if (missing.length > 0) throw missingTopicsError(missing, [...all.keys()]);
  const topics = [...new Set(names.length === 0 ? [...all.keys()].sort() : names)]
    .flatMap((name) => all.get(name) ?? [])
    .filter(({ isInternal }) => !isInternal || listInternal || names.length > 0);
  return topics.length === 0 ? [] : (await inspectTopics(admin, topics, metadata, observer)).overviews;
}

/** The sizes of partitions by `topic-partition`, and the reason why some may be missing. */
async function readSizes(admin: KafkaClient, metadata: InitialMetadata, unresponsive: ReadonlySet<number>) {
  const mayDescribe = (await getAuthorizedOperations(admin)).onCluster('DESCRIBE');
  const brokerIds = [...admin.metadata.brokers.keys()].filter((id) => mayDescribe && !unresponsive.has(id));
  const results = await describeLogDirs(admin, brokerIds, { timeoutMs: metadata.timeoutMs });
  const error = [...results.values()].find((result) => result instanceof KafkaError);
  const sizes = new Map(
    Array.from(replicaSizesOf(results), ([name, replicas]) => [name, Math.max(...replicas.values())]),
  );
  return { sizes, sizeError: mayDescribe ? error && reasonOf(error) : missingPermission('Describe on the cluster') };
}

/** The groups that may read some topics, and the reason why there may be more. */
async function readGroupsOf(admin: KafkaClient, topicNames: ReadonlySet<string>, metadata: InitialMetadata) {
  const { listings, incompleteReason } = await visibleGroups(admin, metadata);
  const [found, allowed] = await Promise.all([
    readVisibleGroups(admin, listings, metadata),
    getAuthorizedOperations(admin),
  ]);
  // Only its coordinator knows the topics of a group whose members have ended before their first commit.
  const mayRead = (names: ReadonlySet<string>): boolean =>
    names.size === 0 || [...names].some((name) => topicNames.has(name));
  const [failure] = found.flatMap(({ groupId, offsetsError, describeError = offsetsError }) =>
    describeError === undefined ? [] : `group ${nameText(groupId)}: ${reasonOf(describeError)}`,
  );
  const hidden = allowed.onCluster('DESCRIBE') ? undefined : missingPermission('Describe on the cluster');
  return {
    groups: found.filter((group) => mayRead(topicsOfGroup(group))),
    groupError: incompleteReason ?? failure ?? hidden,
  };
}

/**
 * The log offsets of the groups' other topics. A metadata-only client reads them up front; otherwise they are read on
 * demand.
 */
async function readOtherLogs(
  admin: KafkaClient,
  names: readonly string[],
  metadata: InitialMetadata,
  { counter }: GroupObserver,
): Promise<LogOffsetsByPartition> {
  const topics = isMetadataOnly(admin) ? [...new Set(names)].flatMap((name) => metadata.topics.get(name) ?? []) : [];
  const logMetadata = await readLogMetadata(
    admin,
    topics,
    availablePartitions(topics, await metadata.unresponsive),
    metadata.topics,
  );
  await counter.refresh(
    admin,
    logMetadata.logs.map((log) => ({ ...log, sizeBytes: null })),
    logMetadata,
  );
  return successfulResults(logMetadata.offsets);
}

/** Describes topics. `logMetadata` has their offsets and configs. */
export async function inspectTopics(
  admin: KafkaClient,
  topics: readonly TopicInfo[],
  metadata: InitialMetadata,
  observer: GroupObserver,
  configNames: readonly string[] | 'all' = RETENTION_CONFIGS,
): Promise<{ overviews: TopicOverview[]; logMetadata: LogMetadata }> {
  const topicNames = new Set(topics.map(({ name }) => name));
  const [{ groups, groupError }, unresponsive, logMetadata, { sizes, sizeError }] = await Promise.all([
    readGroupsOf(admin, topicNames, metadata),
    metadata.unresponsive,
    metadata.unresponsive.then((ids) =>
      readLogMetadata(admin, topics, availablePartitions(topics, ids), metadata.topics, configNames),
    ),
    metadata.unresponsive.then((ids) => readSizes(admin, metadata, ids)),
  ]);
  const sizedLogs = logMetadata.logs.map((log) => ({
    ...log,
    sizeBytes: sizes.get(nameOfPartition(log)) ?? null,
  }));
  const { counter } = observer;
  await counter.refresh(admin, sizedLogs, logMetadata);
  const others = groups.flatMap((group) => [...topicsOfGroup(group)].filter((name) => !topicNames.has(name)));
  const logs = new Map([
    ...successfulResults(logMetadata.offsets),
    ...(await readOtherLogs(admin, others, metadata, observer)),
  ]);
  const topicGroups = groupsByTopic(
    await observer.observe(admin, groups, { unresponsive, topics: metadata.topics, logs, isCounted: true }),
  );
  const logsByTopic = byTopic(sizedLogs);
  const producers = byTopic(transactionalAmong(sizedLogs, logMetadata.producers));
  const overviews = topics.map(({ name, partitions: partitionInfos }): TopicOverview => {
    const partitionSizes = partitionInfos.flatMap((_, partition) => sizes.get(partitionName(name, partition)) ?? []);
    const { entries = [], error } = logMetadata.configs.get(name) ?? {};
    const open = producers.has(name) ? openTransactions(producers.get(name) ?? []) : undefined;
    const topicLogs = logsByTopic.get(name) ?? [];
    const { count, isExact } = counter.total(topicLogs);
    const [recordError] = partitionInfos.flatMap((_, partition) => {
      const result = logMetadata.offsets.get(partitionName(name, partition));
      return missingOffsetsReason({ topic: name, partition }, result, metadata, unresponsive) ?? [];
    });
    const hasSize = partitionSizes.length === partitionInfos.length;
    return {
      topic: name,
      partitions: partitionInfos.length,
      replicationFactor: partitionInfos[0]?.replicas.length ?? 0,
      records: topicLogs.length === partitionInfos.length ? count : null,
      ...(open === undefined ? {} : { openTransactions: new Set(open.map(({ producerId }) => producerId)).size }),
      ...(isExact && !open?.length ? {} : { isEstimate: true as const }),
      sizeBytes: hasSize ? sumOf(partitionSizes, (size) => size) : null,
      ...retentionOf(entries),
      readBy: topicGroups.get(name) ?? [],
      ...unavailableField({
        records: recordError,
        size: hasSize ? undefined : (sizeError ?? recordError ?? 'no broker reports it'),
        configs: error && reasonOf(error, 'DescribeConfigs'),
        groups: groupError,
      }),
    };
  });
  return { overviews, logMetadata };
}
