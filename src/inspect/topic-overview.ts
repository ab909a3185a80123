import { getOrInsert } from '../base/get-or-insert.ts';
import { KafkaError } from '../base/kafka-error.ts';
import { byTopic } from '../client/admin/by-topic.ts';
import { describeCluster } from '../client/admin/cluster/cluster.ts';
import { describeLogDirs } from '../client/admin/cluster/log-dirs.ts';
import { ConfigResourceType, describeConfigs } from '../client/admin/configs.ts';
import { listConsumerGroupOffsets } from '../client/admin/groups/group-offsets.ts';
import { describeConsumerGroups, listGroups } from '../client/admin/groups/list-groups.ts';
import { listShareGroupOffsets } from '../client/admin/groups/share-groups.ts';
import { describeTopics, listTopics, type TopicDescription } from '../client/admin/topics/list-topics.ts';
import { listOffsets, OffsetSpec } from '../client/admin/topics/offsets.ts';
import { type KafkaClient, partitionName, type Results, type TopicPartition } from '../client/index.ts';
import { allowedTo } from '../client/refusals/allowed.ts';
import { kindOf } from '../tools/shared/groups/sibling-tools.ts';
import { type Backlog, countRecords } from './backlog.ts';
import { isOpen, transactionalProducers } from './transactions.ts';

/** A group that reads a topic. */
export interface TopicReader {
  readonly group: string;
  /** The number of unread records; null when the group has committed no offset. */
  readonly lag: number | null;
}

/** A topic in the output of `ottla topics`. */
export interface TopicOverview {
  readonly topic: string;
  readonly partitions: number;
  /** Null when a partition has no leader. */
  readonly records: number | null;
  /** Set when producers use transactions. */
  readonly openTransactions?: number;
  /** Set when `records` includes markers or aborted records, because the topic is too large to count or has an open transaction. */
  readonly isEstimate?: true;
  /** The size of the partitions, with one replica of each; null when no broker reported it. */
  readonly sizeBytes: number | null;
  readonly cleanupPolicy: string;
  /** -1 means no limit. */
  readonly retentionMs: number;
  readonly retentionBytes: number;
  readonly readBy: readonly TopicReader[];
}

type Offsets = ReadonlyMap<string, number>;

/** For requests to every broker: one that has just died is still in the metadata, and must not hold up the others. */
const EACH_BROKER = { timeoutMs: 2000 };

/** The records of topics with transactions are counted by reading, as far as that takes only a moment. */
const TOPIC_LIMITS = { maxOffsets: 2_000_000, maxBytes: 64_000_000, maxTotalBytes: 64_000_000, timeoutMs: 3000 };

function valuesOf<K, T>(results: Results<K, T>): [K, T][] {
  return [...results].flatMap(([key, result]) => (result instanceof KafkaError ? [] : [[key, result] as [K, T]]));
}

async function offsetsAt(admin: KafkaClient, partitions: readonly TopicPartition[], time: number): Promise<Offsets> {
  if (partitions.length === 0) return new Map();
  const results = await listOffsets(
    admin,
    partitions.map((partition) => ({ ...partition, timestamp: time })),
  );
  return new Map(valuesOf(results).map(([name, { offset }]) => [name, offset]));
}

/** Returns the size of the largest replica of each partition. */
async function sizesOf(admin: KafkaClient): Promise<Map<string, number>> {
  const { nodes } = await describeCluster(admin);
  const sizes = new Map<string, number>();
  const described = valuesOf(
    await describeLogDirs(
      admin,
      nodes.map(({ id }) => id),
      EACH_BROKER,
    ),
  );
  for (const { replicas } of described.flatMap(([, directories]) => directories)) {
    for (const [topic, partitions] of replicas) {
      for (const [partition, { sizeBytes, isFuture }] of partitions) {
        const name = partitionName(topic, partition);
        if (!isFuture) sizes.set(name, Math.max(sizeBytes, sizes.get(name) ?? 0));
      }
    }
  }
  return sizes;
}

async function configsOf(admin: KafkaClient, topics: readonly string[]): Promise<Map<string, Map<string, string>>> {
  const described = await describeConfigs(
    admin,
    topics.map((name) => ({ type: ConfigResourceType.TOPIC, name })),
    { names: ['cleanup.policy', 'retention.ms', 'retention.bytes'] },
  );
  return new Map(
    described.map(({ resource, entries }) => [
      resource.name,
      new Map(entries.map(({ name, value }) => [name, value ?? ''])),
    ]),
  );
}

async function shareReadersOf(admin: KafkaClient, groupIds: readonly string[]): Promise<Map<string, TopicReader[]>> {
  const offsets = await Promise.all(
    groupIds.map((group) => listShareGroupOffsets(admin, group, EACH_BROKER).catch(() => [])),
  );
  const readers = new Map<string, TopicReader[]>();
  groupIds.forEach((group, i) => {
    for (const [topic, partitions] of byTopic(offsets[i] ?? [])) {
      const lags = partitions.flatMap(({ lag }) => lag ?? []);
      getOrInsert(readers, topic, () => []).push({
        group,
        lag: lags.length === 0 ? null : lags.reduce((a, b) => a + b),
      });
    }
  });
  return readers;
}

/** Returns the groups of each topic that have members or committed offsets. */
async function readersOf(admin: KafkaClient, ends: Offsets): Promise<Map<string, TopicReader[]>> {
  const { groups } = await listGroups(admin, EACH_BROKER);
  const groupIds = groups
    .filter(({ groupType }) => /^(?:|classic|consumer|streams)$/i.test(groupType))
    .map((group) => group.groupId);
  const shareGroupIds = groups.filter((group) => kindOf(group) === 'share').map((group) => group.groupId);
  const readers = await shareReadersOf(admin, shareGroupIds.sort());
  if (groupIds.length === 0) return readers;
  const [committed, described] = await Promise.all([
    listConsumerGroupOffsets(admin, new Map(groupIds.map((groupId) => [groupId, undefined]))),
    describeConsumerGroups(admin, groupIds),
  ]);
  const members = new Map(valuesOf(described).map(([groupId, group]) => [groupId, group.members]));
  const offsets = new Map(valuesOf(committed));
  const backlogsOf = (group: string): Backlog[] =>
    [...(offsets.get(group) ?? [])].flatMap(([name, { topic, partition, committed: at }]) =>
      at === null ? [] : { topic, partition, offset: at.offset, endOffset: ends.get(name) ?? at.offset },
    );
  const countOf = await countRecords(admin, groupIds.flatMap(backlogsOf));
  for (const group of groupIds.toSorted()) {
    const lags = new Map<string, number | null>();
    for (const { topic } of (members.get(group) ?? []).flatMap(({ assignment }) => assignment)) lags.set(topic, null);
    for (const backlog of backlogsOf(group))
      lags.set(backlog.topic, (lags.get(backlog.topic) ?? 0) + countOf(backlog).count);
    for (const [topic, lag] of lags) readers.set(topic, [...(readers.get(topic) ?? []), { group, lag }]);
  }
  return readers;
}

function sumOf(partitions: readonly string[], sizeOf: (name: string) => number | undefined): number | null {
  let sum = 0;
  for (const name of partitions) {
    const value = sizeOf(name);
    if (value === undefined) return null;
    sum += value;
  }
  return sum;
}

/** Describes all topics, or the named ones. Unnamed internal topics are included only with `listInternal`. */
export async function topicOverviews(
  admin: KafkaClient,
  names: readonly string[],
  listInternal: boolean,
): Promise<TopicOverview[]> {
  const listed = (await listTopics(admin, { listInternal: listInternal || names.length > 0 })).map(({ name }) => name);
  const missing = names.filter((name) => !listed.includes(name));
  if (missing.length > 0) {
    throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `there is no topic ${missing.join(', ')}`);
  }
  const topics = names.length === 0 ? listed : [...new Set(names)];
  if (topics.length === 0) return [];
  const described: TopicDescription[] = valuesOf(await describeTopics(admin, topics)).map(([, topic]) => topic);
  const partitions = described.flatMap(({ name, partitions: infos }) =>
    infos.filter(({ leader }) => leader !== null).map(({ partition }) => ({ topic: name, partition })),
  );
  const allowed = await allowedTo(admin);
  const withConfigs = topics.filter((topic) => allowed.onTopic('DESCRIBE_CONFIGS', topic));
  const readable = partitions.filter(({ topic }) => allowed.onTopic('READ', topic));
  const [starts, ends, sizes, configs, producers] = await Promise.all([
    offsetsAt(admin, partitions, OffsetSpec.EARLIEST),
    offsetsAt(admin, partitions, OffsetSpec.LATEST),
    allowed.onCluster('DESCRIBE') ? sizesOf(admin) : undefined,
    configsOf(admin, withConfigs),
    transactionalProducers(admin, readable).then(byTopic),
  ]);
  const readers = await readersOf(admin, ends);
  const wholeLogs = new Map(
    readable.flatMap(({ topic, partition }) => {
      const name = partitionName(topic, partition);
      const [offset, endOffset] = [starts.get(name), ends.get(name)];
      return !producers.has(topic) || offset === undefined || endOffset === undefined
        ? []
        : [[name, { topic, partition, offset, endOffset }] as const];
    }),
  );
  const countOf = await countRecords(admin, [...wholeLogs.values()], TOPIC_LIMITS);
  const counts = new Map([...wholeLogs].map(([name, backlog]) => [name, countOf(backlog)]));
  return described.map(({ name, partitions: infos }) => {
    const partitionNames = infos.map(({ partition }) => partitionName(name, partition));
    const config = configs.get(name);
    const open = producers.get(name)?.filter(isOpen);
    return {
      topic: name,
      partitions: infos.length,
      records: sumOf(partitionNames, (partition) => {
        const [start, end] = [starts.get(partition), ends.get(partition)];
        return start === undefined || end === undefined ? undefined : (counts.get(partition)?.count ?? end - start);
      }),
      ...(open === undefined ? {} : { openTransactions: new Set(open.map(({ producerId }) => producerId)).size }),
      ...(partitionNames.some((partition) => counts.get(partition)?.isExact === false)
        ? { isEstimate: true as const }
        : {}),
      sizeBytes: sumOf(partitionNames, (partition) => sizes?.get(partition)),
      cleanupPolicy: config?.get('cleanup.policy') ?? '',
      retentionMs: Number(config?.get('retention.ms') ?? Number.NaN),
      retentionBytes: Number(config?.get('retention.bytes') ?? Number.NaN),
      readBy: readers.get(name) ?? [],
    };
  });
}
