import { getOrInsert } from '../base/get-or-insert.ts';
import { KafkaError } from '../base/kafka-error.ts';
import { similarName } from '../base/text/closest.ts';
import { durationText } from '../base/text/durations.ts';
import { sizeText } from '../base/text/sizes.ts';
import { byTopic } from '../client/admin/by-topic.ts';
import { describeLogDirs } from '../client/admin/cluster/log-dirs.ts';
import type { ConfigEntry } from '../client/admin/configs.ts';
import { type KafkaClient, partitionName } from '../client/index.ts';
import { allowedTo } from '../client/refusals/allowed.ts';
import { succeeded } from '../client/results.ts';
import { topicsOfGroup } from './account/account.ts';
import { type Totals, totalsOf } from './account/totals.ts';
import { NO_ACCOUNTS } from './accounts.ts';
import { readVisibleGroups, visibleGroups } from './group-overview.ts';
import type { GroupFacts } from './groups.ts';
import { type LogSurvey, surveyLogs } from './log-survey.ts';
import { isMetadataOnly } from './metadata-only.ts';
import { type FirstLook, firstLook, ledPartitions } from './silent-brokers.ts';
import { GroupObserver, type Observation } from './status/observer.ts';
import { sumOf } from './status/offset-history.ts';
import type { Status } from './status/types.ts';
import { type Logs, replicaSizesOf, type TopicFacts } from './topics.ts';
import { openTransactions, transactionalAmong } from './transactions.ts';
import {
  missingOffsetsReason,
  missingPermission,
  reasonOf,
  type Unavailable,
  unavailableField,
} from './unavailable.ts';
import { nameText } from './words.ts';

/** A group that reads a topic. */
export interface TopicGroup extends Totals {
  readonly group: string;
  /** The status of the whole group. */
  readonly verdict?: Status;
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

type Retention = Pick<TopicOverview, 'cleanupPolicy' | 'retentionMs' | 'retentionBytes' | 'unavailable'>;

export const RETENTION_CONFIGS = ['cleanup.policy', 'retention.ms', 'retention.bytes'];

export function retentionOf(entries: readonly ConfigEntry[]): Retention {
  const config = (wanted: string) => entries.find((entry) => entry.name === wanted)?.value;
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
function groupsByTopic({ groups, statuses }: Observation<GroupFacts>): Map<string, TopicGroup[]> {
  const topicGroups = new Map<string, TopicGroup[]>();
  for (const { groupId: group, partitions } of groups) {
    const verdict = statuses.get(group);
    for (const [topic, own] of byTopic(partitions))
      getOrInsert(topicGroups, topic, () => []).push({ group, ...totalsOf(own), ...(verdict && { verdict }) });
  }
  return topicGroups;
}

/** The error for topics that do not exist, with similar names or else `fallbackHint`. */
export function missingTopics(missing: readonly string[], existing: readonly string[], advice = ''): KafkaError {
  const similar = [...new Set(missing.flatMap((name) => similarName(name, existing) ?? []))];
  const hint = similar.length === 0 ? advice && `.${advice}` : `; did you mean ${similar.join(', ')}?`;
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
  observer = new GroupObserver(NO_ACCOUNTS, {
    command: 'ottla',
    bootstrapServers: admin.config.bootstrapServers.join(','),
  }),
  taken?: FirstLook,
): Promise<TopicOverview[]> {
  const look = taken ?? (await firstLook(admin));
  const all = look.topics;
  const missing = names.filter((name) => !all.has(name));
  if (missing.length > 0) throw missingTopics(missing, [...all.keys()]);
  const topics = [...new Set(names.length === 0 ? [...all.keys()].sort() : names)]
    .flatMap((name) => all.get(name) ?? [])
    .filter(({ isInternal }) => !isInternal || listInternal || names.length > 0);
  return topics.length === 0 ? [] : (await inspectTopics(admin, topics, look, observer)).overviews;
}

/** The sizes of partitions by `topic-partition`, and the reason why some may be missing. */
async function readSizes(admin: KafkaClient, look: FirstLook, silent: ReadonlySet<number>) {
  const mayAsk = (await allowedTo(admin)).onCluster('DESCRIBE');
  const brokerIds = [...admin.metadata.brokers.keys()].filter((id) => mayAsk && !silent.has(id));
  const results = await describeLogDirs(admin, brokerIds, { timeoutMs: look.timeoutMs });
  const error = [...results.values()].find((result) => result instanceof KafkaError);
  const sizes = new Map(
    Array.from(replicaSizesOf(results), ([name, replicas]) => [name, Math.max(...replicas.values())]),
  );
  return { sizes, sizeGap: mayAsk ? error && reasonOf(error) : missingPermission('Describe on the cluster') };
}

/** The groups that may read some topics, and the reason why there may be more. */
async function readGroupsOf(admin: KafkaClient, shown: ReadonlySet<string>, look: FirstLook) {
  const { listings, gap } = await visibleGroups(admin, look);
  const [found, allowed] = await Promise.all([readVisibleGroups(admin, listings, look), allowedTo(admin)]);
  // Only its coordinator knows the topics of a group whose members have ended before their first commit.
  const mayRead = (names: ReadonlySet<string>): boolean =>
    names.size === 0 || [...names].some((name) => shown.has(name));
  const [failure] = found.flatMap(({ groupId, offsetsError, describeError = offsetsError }) =>
    describeError === undefined ? [] : `group ${nameText(groupId)}: ${reasonOf(describeError)}`,
  );
  const hidden = allowed.onCluster('DESCRIBE') ? undefined : missingPermission('Describe on the cluster');
  return { groups: found.filter((group) => mayRead(topicsOfGroup(group))), groupGap: gap ?? failure ?? hidden };
}

/**
 * The log offsets of the groups' other topics. A metadata-only client reads them up front; otherwise they are read on
 * demand.
 */
async function furtherLogs(
  admin: KafkaClient,
  names: readonly string[],
  look: FirstLook,
  { counter }: GroupObserver,
): Promise<Logs> {
  const topics = isMetadataOnly(admin) ? [...new Set(names)].flatMap((name) => look.topics.get(name) ?? []) : [];
  const survey = await surveyLogs(admin, topics, ledPartitions(topics, await look.silent), look.topics);
  await counter.follow(
    admin,
    survey.logs.map((log) => ({ ...log, sizeBytes: null })),
    survey,
  );
  return succeeded(survey.offsets);
}

/** Describes topics. `logMetadata` has their offsets and configs. */
export async function inspectTopics(
  admin: KafkaClient,
  topics: readonly TopicFacts[],
  look: FirstLook,
  observer: GroupObserver,
  configNames: readonly string[] | 'all' = RETENTION_CONFIGS,
): Promise<{ overviews: TopicOverview[]; survey: LogSurvey }> {
  const shown = new Set(topics.map(({ name }) => name));
  const [{ groups, groupGap }, silent, survey, { sizes, sizeGap }] = await Promise.all([
    readGroupsOf(admin, shown, look),
    look.silent,
    look.silent.then((ids) => surveyLogs(admin, topics, ledPartitions(topics, ids), look.topics, configNames)),
    look.silent.then((ids) => readSizes(admin, look, ids)),
  ]);
  const counted = survey.logs.map((log) => ({
    ...log,
    sizeBytes: sizes.get(partitionName(log.topic, log.partition)) ?? null,
  }));
  const { counter } = observer;
  await counter.follow(admin, counted, survey);
  const others = groups.flatMap((group) => [...topicsOfGroup(group)].filter((name) => !shown.has(name)));
  const logs = new Map([...succeeded(survey.offsets), ...(await furtherLogs(admin, others, look, observer))]);
  const topicGroups = groupsByTopic(
    await observer.observe(admin, groups, { silent, topics: look.topics, logs, isCounted: true }),
  );
  const logsByTopic = byTopic(counted);
  const producers = byTopic(transactionalAmong(counted, survey.producers));
  const overviews = topics.map(({ name, partitions: facts }): TopicOverview => {
    const ownSizes = facts.flatMap((_, partition) => sizes.get(partitionName(name, partition)) ?? []);
    const { entries = [], error } = survey.configs.get(name) ?? {};
    const open = producers.has(name) ? openTransactions(producers.get(name) ?? []) : undefined;
    const own = logsByTopic.get(name) ?? [];
    const { count, isExact } = counter.total(own);
    const [recordGap] = facts.flatMap((_, partition) => {
      const result = survey.offsets.get(partitionName(name, partition));
      return missingOffsetsReason({ topic: name, partition }, result, look, silent) ?? [];
    });
    const hasSize = ownSizes.length === facts.length;
    return {
      topic: name,
      partitions: facts.length,
      replicationFactor: facts[0]?.replicas.length ?? 0,
      records: own.length === facts.length ? count : null,
      ...(open === undefined ? {} : { openTransactions: new Set(open.map(({ producerId }) => producerId)).size }),
      ...(isExact && !open?.length ? {} : { isEstimate: true as const }),
      sizeBytes: hasSize ? sumOf(ownSizes, (size) => size) : null,
      ...retentionOf(entries),
      readBy: topicGroups.get(name) ?? [],
      ...unavailableField({
        records: recordGap,
        size: hasSize ? undefined : (sizeGap ?? recordGap ?? 'no broker reports it'),
        configs: error && reasonOf(error, 'DescribeConfigs'),
        groups: groupGap,
      }),
    };
  });
  return { overviews, survey };
}
