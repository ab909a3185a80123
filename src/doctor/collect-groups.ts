import { KafkaError } from '../base/kafka-error.ts';
import { ConfigResourceType, describeConfigs } from '../client/admin/configs.ts';
import { isSnapshot } from '../client/admin/snapshot.ts';
import { type KafkaClient, partitionName, type TopicPartition } from '../client/index.ts';
import { ifAnswered, succeeded } from '../client/results.ts';
import { type DescribedGroup, describeGroups, isOtherType, withOffsets } from '../inspect/groups.ts';
import { type LogOffsets, readLogOffsets, type TopicFacts } from '../inspect/topics.ts';
import { requestOptions } from './collect-cluster.ts';
import { DEAD_LETTERS_AUTO_CREATE, DEAD_LETTERS_ENABLE, type ExaminedGroup, type ShareFacts } from './facts.ts';
import { isUnauthorized } from './unauthorized.ts';

/** The number of groups or partitions in one request of a doctor that runs repeatedly, so that no request keeps a broker busy. */
const GROUPS_AT_ONCE = 10;
const PARTITIONS_AT_ONCE = 100;
/** After this many batches without any response, the remaining groups are skipped. */
const MAX_LATE_PARTS = 2;

type Topics = ReadonlyMap<string, TopicFacts>;

export interface Limits {
  /** The timeout of each request. */
  readonly timeoutMs: number;
  /** The monotonic deadline after which no more groups are queried. */
  readonly endMs: number;
  /** The unresponsive brokers, which are not queried for offsets. */
  readonly silent: ReadonlySet<number>;
}

function defaultLimits(client: KafkaClient): Limits {
  return { ...requestOptions(client), endMs: Number.POSITIVE_INFINITY, silent: new Set() };
}

/** A one-shot command requests all items at once, because each batch would cost round trips. */
function* inParts<T>(client: KafkaClient, items: readonly T[], usualSize: number): Generator<T[]> {
  const size = isSnapshot(client) ? items.length : usualSize;
  for (let at = 0; at < items.length; at += size) yield items.slice(at, at + size);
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
): Promise<{ groups: ExaminedGroup[]; unanswered: string[] }> {
  const options = { timeoutMs: limits.timeoutMs };
  const groups: ExaminedGroup[] = [];
  const unanswered: string[] = [];
  let lateParts = 0;
  for (const ids of inParts(client, groupIds, GROUPS_AT_ONCE)) {
    if (client.environment.clock.monotonicMs() > limits.endMs || lateParts >= MAX_LATE_PARTS) {
      unanswered.push(...ids);
      continue;
    }
    const results = await describeGroups(client, ids, options);
    const failures = [...results].filter(
      ([, it]) => it instanceof KafkaError && !isOtherType(it) && !isUnauthorized(it),
    );
    unanswered.push(...failures.map(([groupId]) => groupId));
    if (failures.length === ids.length) lateParts++;
    const described = [...succeeded(results).values()].filter(readsRecords);
    const found = await withOffsets(client, described, options);
    for (const { groupId, offsetsError } of found)
      if (offsetsError?.errorName === 'REQUEST_TIMED_OUT') unanswered.push(groupId);
    const all = found.flatMap(({ partitions }) => partitions);
    const topics = await topicsOf([...new Set(all.map(({ topic }) => topic))]);
    const logs = await collectLogs(client, topics, all, limits);
    const examined = found.map(async (group): Promise<ExaminedGroup> => {
      const share = group.groupType === 'share' ? await collectShareConfigs(client, group, options) : undefined;
      const partitions = group.partitions.map((entry) => {
        const log = logs.get(partitionName(entry.topic, entry.partition));
        // A share group that starts at the earliest record stores no start offset until it finishes or releases a record.
        const start = share?.startsAtEarliest ? log?.startOffset : undefined;
        return { ...entry, log, committed: entry.committed ?? start ?? null };
      });
      return { ...group, ...(share && { share }), partitions };
    });
    groups.push(...(await Promise.all(examined)));
  }
  return { groups, unanswered };
}

/** The configs that decide where a share group starts, and where its dead letters go. */
async function collectShareConfigs(
  client: KafkaClient,
  group: DescribedGroup,
  options: { timeoutMs: number },
): Promise<ShareFacts> {
  const { GROUP, TOPIC, BROKER } = ConfigResourceType;
  const valuesOf = async (type: number, name: string, ...names: string[]) => {
    const [described] = (await ifAnswered(describeConfigs(client, [{ type, name }], { ...options, names }))) ?? [];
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
function readsRecords({ state, members, groupType, protocolType }: DescribedGroup): boolean {
  if (state === 'Dead') return members.length > 0;
  return groupType !== 'classic' || protocolType === 'consumer' || protocolType === '';
}

export async function collectLogs(
  client: KafkaClient,
  topics: Topics,
  partitions: readonly TopicPartition[],
  { timeoutMs, silent } = defaultLimits(client),
) {
  const unique = new Map(partitions.map((entry) => [partitionName(entry.topic, entry.partition), entry]));
  // Skip partitions without a responsive leader.
  const askable = [...unique.values()].filter(({ topic, partition }) => {
    const leader = topics.get(topic)?.partitions[partition]?.leader ?? -1;
    return leader >= 0 && !silent.has(leader);
  });
  const logs = new Map<string, LogOffsets>();
  for (const part of inParts(client, askable, PARTITIONS_AT_ONCE)) {
    for (const [name, log] of succeeded(await readLogOffsets(client, part, { timeoutMs }))) logs.set(name, log);
  }
  return logs;
}
