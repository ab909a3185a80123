import { KafkaError } from '../base/kafka-error.ts';
import { listConsumerGroupOffsets } from '../client/admin/groups/group-offsets.ts';
import { describeConsumerGroups } from '../client/admin/groups/list-groups.ts';
import { listOffsets, OffsetSpec } from '../client/admin/topics/offsets.ts';
import { type KafkaClient, partitionName, type TopicPartition } from '../client/index.ts';
import type { CallOptions } from '../client/types.ts';
import { type Backlog, countRecords } from '../inspect/backlog.ts';
import { ifAnswered, QUESTION_MS, succeeded } from './collect-cluster.ts';
import { collectShareGroups, collectStreamsGroups, type GroupOffset } from './collect-other-groups.ts';
import type { DescribedGroup, GroupFacts, GroupPartitionFacts, LogFacts, TopicFacts } from './facts.ts';

/** The number of groups or partitions in one request, so that a broker answers it in a moment. */
const GROUPS_AT_ONCE = 10;
const PARTITIONS_AT_ONCE = 100;

type Topics = ReadonlyMap<string, TopicFacts>;

/** The limits of the questions about groups. */
export interface Patience {
  /** The time limit of each question. */
  readonly timeoutMs: number;
  /** The monotonic time after which no more groups are asked for. */
  readonly endMs: number;
  /** The brokers that are not asked for offsets, because they do not answer. */
  readonly silent: ReadonlySet<number>;
}

const PATIENT: Patience = { timeoutMs: QUESTION_MS, endMs: Number.POSITIVE_INFINITY, silent: new Set() };

function* inParts<T>(items: readonly T[], size: number): Generator<T[]> {
  for (let at = 0; at < items.length; at += size) yield items.slice(at, at + size);
}

/** The groups with their members and offsets. Groups that do not exist, and those of other protocols such as Connect, are left out. */
export async function collectGroups(
  client: KafkaClient,
  groupIds: readonly string[],
  topicsOf: (names: readonly string[]) => Promise<Topics>,
  patience = PATIENT,
): Promise<GroupFacts[]> {
  const options = { timeoutMs: patience.timeoutMs };
  const groups: GroupFacts[] = [];
  for (const ids of inParts(groupIds, GROUPS_AT_ONCE)) {
    if (client.environment.clock.monotonicMs() > patience.endMs) break;
    const placed = (await describeGroups(client, ids, options)).map(({ group, offsets }) => ({
      group,
      partitions: partitionsOf(group, offsets),
    }));
    const all = placed.flatMap(({ partitions }) => partitions);
    const topics = await topicsOf([...new Set(all.map(({ topic }) => topic))]);
    const logs = await collectLogs(client, topics, all, patience);
    const backlogOf = ({ topic, partition, committed }: GroupPartitionFacts): Backlog => {
      const endOffset = logs.get(partitionName(topic, partition))?.endOffset ?? 0;
      return { topic, partition, offset: committed ?? endOffset, endOffset };
    };
    const committing = placed.flatMap(({ group, partitions }) => (group.share === undefined ? partitions : []));
    const countOf = await countRecords(client, committing.map(backlogOf));
    for (const { group, partitions } of placed) {
      const withLogs = partitions.map((entry) => {
        const log = logs.get(partitionName(entry.topic, entry.partition));
        if (group.share === undefined) return { ...entry, log, unfinishedCount: countOf(backlogOf(entry)).count };
        // A share group that begins with the oldest record stores no start offset until it finishes or releases a record.
        const firstOffset = group.share.startsAtEarliest ? log?.startOffset : undefined;
        return { ...entry, committed: entry.committed ?? firstOffset ?? null, log };
      });
      groups.push({ ...group, partitions: withLogs });
    }
  }
  return groups;
}

/** Describes groups of all types. Most are consumer groups, so the other types are tried only for the rest. */
async function describeGroups(client: KafkaClient, groupIds: readonly string[], options: CallOptions) {
  const described = await ifAnswered(describeConsumerGroups(client, groupIds, options));
  const consumers = [...succeeded(described).values()].filter(({ state, members, protocolType }) =>
    state === 'Dead' ? members.length > 0 : protocolType === 'consumer' || protocolType === '',
  );
  const otherIds = groupIds.filter((groupId) => {
    const result = described?.get(groupId);
    return result instanceof KafkaError && result.errorName === 'GROUP_ID_NOT_FOUND';
  });
  const [streams, shares] = await Promise.all([
    collectStreamsGroups(client, otherIds, options),
    collectShareGroups(client, otherIds, options),
  ]);
  const committing: DescribedGroup[] = [...consumers, ...streams];
  const requested = new Map(committing.map(({ groupId }) => [groupId, undefined]));
  const committedOffsets = succeeded(await ifAnswered(listConsumerGroupOffsets(client, requested, options)));
  const withOffsets = committing.map((group) => {
    const entries = [...(committedOffsets.get(group.groupId)?.values() ?? [])];
    return { group, offsets: entries.map((entry) => ({ ...entry, committed: entry.committed?.offset ?? null })) };
  });
  return [...withOffsets, ...shares];
}

/** The partitions that members have or that have a committed offset. */
function partitionsOf(group: DescribedGroup, offsets: readonly GroupOffset[]): GroupPartitionFacts[] {
  const partitions = new Map<string, GroupPartitionFacts>();
  for (const offset of offsets) {
    partitions.set(partitionName(offset.topic, offset.partition), { ...offset, log: undefined, member: undefined });
  }
  for (const member of group.members) {
    for (const { topic, partition } of member.assignment) {
      const name = partitionName(topic, partition);
      partitions.set(name, { topic, partition, log: undefined, committed: null, ...partitions.get(name), member });
    }
  }
  return [...partitions.values()];
}

async function collectLogs(
  client: KafkaClient,
  topics: Topics,
  partitions: readonly TopicPartition[],
  { timeoutMs, silent }: Patience,
): Promise<Map<string, LogFacts>> {
  const unique = new Map(partitions.map((entry) => [partitionName(entry.topic, entry.partition), entry]));
  // A partition without a leader would not answer.
  const askable = [...unique.values()].filter(({ topic, partition }) => {
    const leader = topics.get(topic)?.partitions[partition]?.leader ?? -1;
    return leader >= 0 && !silent.has(leader);
  });
  const logs = new Map<string, LogFacts>();
  for (const part of inParts(askable, PARTITIONS_AT_ONCE)) {
    const ask = async (timestamp: number, readCommitted = false) => {
      const queries = part.map(({ topic, partition }) => ({ topic, partition, timestamp }));
      return succeeded(await ifAnswered(listOffsets(client, queries, { timeoutMs, readCommitted })));
    };
    const starts = await ask(OffsetSpec.EARLIEST);
    // The end comes before the stable end. Otherwise records that arrive meanwhile would look like an open transaction.
    const ends = await ask(OffsetSpec.LATEST);
    const stable = await ask(OffsetSpec.LATEST, true);
    for (const [name, { offset: endOffset }] of ends) {
      const startOffset = starts.get(name)?.offset ?? 0;
      logs.set(name, {
        startOffset,
        endOffset,
        stableOffset: Math.min(endOffset, stable.get(name)?.offset ?? endOffset),
      });
    }
  }
  return logs;
}

/** The time of the newest record in the topics of a group. */
export async function newestRecordMs(client: KafkaClient, { partitions }: GroupFacts): Promise<number | undefined> {
  const queries = partitions
    .filter(({ log }) => log !== undefined)
    .slice(0, PARTITIONS_AT_ONCE)
    .map(({ topic, partition }) => ({ topic, partition, timestamp: OffsetSpec.MAX_TIMESTAMP }));
  if (queries.length === 0) return undefined;
  const found = succeeded(await ifAnswered(listOffsets(client, queries, { timeoutMs: QUESTION_MS })));
  const newest = Math.max(...[...found.values()].map(({ timestamp }) => timestamp));
  return newest > 0 ? newest : undefined;
}
