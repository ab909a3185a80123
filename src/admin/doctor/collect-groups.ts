import { ConfigResourceType, describeConfigs } from '../../client/admin/configs.ts';
import type { KafkaClient } from '../../client/index.ts';
import { ignoreKafkaError, successfulResults } from '../../client/results.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { nameOfPartition, type TopicPartition } from '../../common/base/topic-partition.ts';
import { inBatches } from '../inspect/batches.ts';
import { type DescribedGroup, describeGroups, isGroupTypeMismatch, withOffsets } from '../inspect/groups.ts';
import { type LogOffsets, readLogOffsets, type TopicInfo } from '../inspect/topics.ts';
import { requestOptions } from './collect-cluster.ts';
import {
  DEAD_LETTERS_AUTO_CREATE,
  DEAD_LETTERS_ENABLE,
  type DoctorGroupInfo,
  type ShareGroupSettings,
} from './context.ts';
import { isUnauthorized } from './unauthorized.ts';

/** The number of groups or partitions in one request of a doctor that runs repeatedly, so that no request keeps a broker busy. */
const GROUPS_PER_REQUEST = 10;
const PARTITIONS_PER_REQUEST = 100;
/** After this many batches without any response, the remaining groups are skipped. */
const MAX_FAILED_BATCHES = 2;

type Topics = ReadonlyMap<string, TopicInfo>;

export interface CollectLimits {
  /** The timeout of each request. */
  readonly timeoutMs: number;
  /** The monotonic deadline after which no more groups are queried. */
  readonly deadlineMs: number;
  /** The unresponsive brokers, which are not queried for offsets. */
  readonly unresponsive: ReadonlySet<number>;
}

function defaultLimits(client: KafkaClient): CollectLimits {
  return { ...requestOptions(client), deadlineMs: Number.POSITIVE_INFINITY, unresponsive: new Set() };
}

/**
 * The groups with their members and offsets, and the ids of those whose requests failed. Missing or unauthorized
 * groups, and those of other protocols such as Connect, are in neither list.
 */
export async function collectGroups(
  client: KafkaClient,
  groupIds: readonly string[],
  topicsOf: (names: readonly string[]) => Promise<Topics>,
  limits = defaultLimits(client),
): Promise<{ groups: DoctorGroupInfo[]; failedIds: string[] }> {
  const options = { timeoutMs: limits.timeoutMs };
  const groups: DoctorGroupInfo[] = [];
  const failedIds: string[] = [];
  let failedBatches = 0;
  for (const ids of inBatches(client, groupIds, GROUPS_PER_REQUEST)) {
    if (client.environment.clock.monotonicMs() > limits.deadlineMs || failedBatches >= MAX_FAILED_BATCHES) {
      failedIds.push(...ids);
      continue;
    }
    const results = await describeGroups(client, ids, options);
    const failures = [...results].filter(
      ([, it]) => it instanceof KafkaError && !isGroupTypeMismatch(it) && !isUnauthorized(it),
    );
    failedIds.push(...failures.map(([groupId]) => groupId));
    if (failures.length === ids.length) failedBatches++;
    const described = [...successfulResults(results).values()].filter(isConsumingGroup);
    const found = await withOffsets(client, described, options);
    for (const { groupId, offsetsError } of found)
      if (offsetsError?.errorName === 'REQUEST_TIMED_OUT') failedIds.push(groupId);
    const all = found.flatMap(({ partitions }) => partitions);
    const topics = await topicsOf([...new Set(all.map(({ topic }) => topic))]);
    const logs = await collectLogOffsets(client, topics, all, limits);
    const examined = found.map(async (group): Promise<DoctorGroupInfo> => {
      const share = group.groupType === 'share' ? await collectShareConfigs(client, group, options) : undefined;
      const partitions = group.partitions.map((entry) => {
        const log = logs.get(nameOfPartition(entry));
        // A share group that starts at the earliest record stores no start offset until it finishes or releases a record.
        const start = share?.startsAtEarliest ? log?.startOffset : undefined;
        return { ...entry, log, committed: entry.committed ?? start ?? null };
      });
      return { ...group, ...(share && { share }), partitions };
    });
    groups.push(...(await Promise.all(examined)));
  }
  return { groups, failedIds };
}

/** The configs that decide where a share group starts, and where its dead letters go. */
async function collectShareConfigs(
  client: KafkaClient,
  group: DescribedGroup,
  options: { timeoutMs: number },
): Promise<ShareGroupSettings> {
  const { GROUP, TOPIC, BROKER } = ConfigResourceType;
  const valuesOf = async (type: number, name: string, ...names: string[]) => {
    const [described] =
      (await ignoreKafkaError(describeConfigs(client, [{ type, name }], { ...options, names }))) ?? [];
    return names.map((configName) => described?.entries.find((entry) => entry.name === configName)?.value || undefined);
  };
  const names = ['share.auto.offset.reset', 'errors.deadletterqueue.topic.name'];
  const [offsetReset, deadLetterTopic] = await valuesOf(GROUP, group.groupId, ...names);
  const flagOf = async (type: number, name: string, configName: string) => {
    const [value] = deadLetterTopic === undefined ? [] : await valuesOf(type, name, configName);
    return value === undefined ? undefined : value.trim().toLowerCase() === 'true';
  };
  return {
    startsAtEarliest: offsetReset === 'earliest',
    deadLetterTopic,
    isDeadLetterTopicEnabled: await flagOf(TOPIC, deadLetterTopic ?? '', DEAD_LETTERS_ENABLE),
    createsDeadLetterTopic: await flagOf(BROKER, String(group.coordinator?.id), DEAD_LETTERS_AUTO_CREATE),
  };
}

/** Old brokers describe a group that does not exist as Dead. */
function isConsumingGroup({ state, members, groupType, protocolType }: DescribedGroup): boolean {
  if (state === 'Dead') return members.length > 0;
  return groupType !== 'classic' || protocolType === 'consumer' || protocolType === '';
}

export async function collectLogOffsets(
  client: KafkaClient,
  topics: Topics,
  partitions: readonly TopicPartition[],
  { timeoutMs, unresponsive } = defaultLimits(client),
) {
  const unique = new Map(partitions.map((entry) => [nameOfPartition(entry), entry]));
  // Skip partitions without a responsive leader.
  const available = [...unique.values()].filter(({ topic, partition }) => {
    const leader = topics.get(topic)?.partitions[partition]?.leader ?? -1;
    return leader >= 0 && !unresponsive.has(leader);
  });
  const logs = new Map<string, LogOffsets>();
  for (const batch of inBatches(client, available, PARTITIONS_PER_REQUEST)) {
    for (const [name, log] of successfulResults(await readLogOffsets(client, batch, { timeoutMs })))
      logs.set(name, log);
  }
  return logs;
}
