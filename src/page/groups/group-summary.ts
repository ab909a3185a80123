import { KafkaError } from '../../base/kafka-error.ts';
import { type CommittedOffset, listConsumerGroupOffsets } from '../../client/admin/groups/group-offsets.ts';
import {
  describeConsumerGroups,
  type GroupDescription,
  type GroupListing,
  listGroups,
} from '../../client/admin/groups/list-groups.ts';
import { describeShareGroups, listShareGroupOffsets } from '../../client/admin/groups/share-groups.ts';
import { type KafkaClient, partitionName, type TopicPartition } from '../../client/index.ts';
import { type Backlog, countRecords } from '../../inspect/backlog.ts';
import type { GroupSummary } from '../api.ts';
import { readStreamsGroups } from './streams-groups.ts';

/** A coordinator that does not answer must not stop the screen. */
const TIMEOUT_MS = 5000;

type Member = Pick<
  GroupDescription['members'][number],
  'memberId' | 'clientId' | 'groupInstanceId' | 'host' | 'assignment'
>;

/** The parts of a description that groups of all types have. */
export interface DescribedGroup
  extends Pick<GroupDescription, 'state' | 'coordinator' | 'groupEpoch' | 'partitionAssignor'> {
  readonly groupType: string;
  readonly members: readonly Member[];
}

/** All that a Kafka tells about a group. */
export interface GroupFacts {
  readonly listing: GroupListing;
  /** Undefined when the group cannot be described. */
  readonly description: DescribedGroup | undefined;
  /** The committed offsets by `topic-partition`. */
  readonly offsets: ReadonlyMap<string, CommittedOffset>;
  /** The unfinished records of a share group, whose `offsets` are start offsets. It finishes records in any order. */
  readonly shareLags?: ReadonlyMap<string, number | undefined>;
  /** The records after the committed offsets of the other types of groups, see {@link withLags}. */
  readonly lags?: ReadonlyMap<string, number>;
  /** The topics that a streams group reads, also while it has no tasks. */
  readonly topology?: { readonly inputTopics: readonly string[]; readonly missingSourceTopics: readonly string[] };
}

/** Asks the coordinators about all groups, or about one of them. */
export async function readGroups(client: KafkaClient, groupId?: string): Promise<GroupFacts[]> {
  const listed = await listGroups(client, { timeoutMs: TIMEOUT_MS });
  const listings = listed.groups.filter((group) => groupId === undefined || group.groupId === groupId);
  const idsOf = (type: RegExp) =>
    listings.filter(({ groupType }) => type.test(groupType)).map((group) => group.groupId);
  const consumerIds = idsOf(/^(?!share$|streams$)/i);
  const streamsIds = idsOf(/^streams$/i);
  const streams = await readStreamsGroups(client, streamsIds, { timeoutMs: TIMEOUT_MS });
  const described =
    consumerIds.length === 0
      ? new Map<string, undefined>()
      : await describeConsumerGroups(client, consumerIds, { timeoutMs: TIMEOUT_MS });
  const asked = new Map([...consumerIds, ...streamsIds].map((id) => [id, undefined]));
  const offsets = asked.size === 0 ? asked : await listConsumerGroupOffsets(client, asked, { timeoutMs: TIMEOUT_MS });
  return Promise.all(
    listings.map((listing) =>
      /^share$/i.test(listing.groupType)
        ? readShareGroup(client, listing)
        : {
            listing,
            description: resultOf(described.get(listing.groupId)),
            offsets: resultOf(offsets.get(listing.groupId)) ?? new Map(),
            ...streams.get(listing.groupId),
          },
    ),
  );
}

async function readShareGroup(client: KafkaClient, listing: GroupListing): Promise<GroupFacts> {
  const { groupId } = listing;
  const [described, starts] = await Promise.all([
    describeShareGroups(client, [groupId], { timeoutMs: TIMEOUT_MS }),
    // The group is shown even when its share coordinators do not answer.
    listShareGroupOffsets(client, groupId, { timeoutMs: TIMEOUT_MS }).catch(() => []),
  ]);
  const offsets = new Map<string, CommittedOffset>();
  const shareLags = new Map<string, number | undefined>();
  for (const { topic, partition, startOffset: offset, lag } of starts) {
    const committed = offset === undefined ? null : { offset, leaderEpoch: -1, metadata: '' };
    offsets.set(partitionName(topic, partition), { topic, partition, committed });
    shareLags.set(partitionName(topic, partition), lag);
  }
  return { listing, description: resultOf(described.get(groupId)), offsets, shareLags };
}

function resultOf<T>(result: T | KafkaError | undefined): T | undefined {
  return result instanceof KafkaError ? undefined : result;
}

/** The end offsets of partitions by `topic-partition`. */
export type EndOffsets = ReadonlyMap<string, number>;

/**
 * The partitions that a group reads: those with a commit or a member, and the others of the same topics. A member reads its
 * partition for a while before it commits there, and it may be lost before that.
 */
export function partitionsOf(
  { listing, description, offsets, topology }: GroupFacts,
  ends: EndOffsets,
): ReadonlyMap<string, TopicPartition> {
  const found = new Map<string, TopicPartition>();
  const add = (topic: string, partition: number): void => {
    found.set(partitionName(topic, partition), { topic, partition });
  };
  for (const { topic, partition, committed } of offsets.values()) if (committed !== null) add(topic, partition);
  for (const { assignment } of description?.members ?? []) {
    for (const { topic, partition } of assignment) add(topic, partition);
  }
  // A consumer that chooses its partitions itself reads no others.
  if (listing.protocolType !== 'consumer' && topology === undefined) return found;
  const topics = [...found.values()].map((entry) => entry.topic);
  for (const topic of new Set([...topics, ...(topology?.inputTopics ?? [])])) {
    for (let partition = 0; ends.has(partitionName(topic, partition)); partition++) add(topic, partition);
  }
  return found;
}

/** The names of the topics that a group reads. */
export function topicsOf(facts: GroupFacts): Set<string> {
  const partitions = [...partitionsOf(facts, new Map()).values()];
  return new Set([...partitions.map(({ topic }) => topic), ...(facts.topology?.inputTopics ?? [])]);
}

/** Counts the waiting records of groups. */
export async function withLags(
  client: KafkaClient,
  groups: readonly GroupFacts[],
  ends: EndOffsets,
): Promise<GroupFacts[]> {
  const backlogsOf = ({ offsets, shareLags }: GroupFacts): Backlog[] =>
    [...(shareLags === undefined ? offsets : [])].flatMap(([name, { topic, partition, committed }]) =>
      committed === null ? [] : { topic, partition, offset: committed.offset, endOffset: ends.get(name) ?? 0 },
    );
  const countOf = await countRecords(client, groups.flatMap(backlogsOf));
  return groups.map((facts) => ({
    ...facts,
    lags: new Map(
      backlogsOf(facts).map((backlog) => [partitionName(backlog.topic, backlog.partition), countOf(backlog).count]),
    ),
  }));
}

export function lagOf({ shareLags, lags }: GroupFacts, name: string, offsetsBehind: number): number {
  return (shareLags ?? lags)?.get(name) ?? Math.max(0, offsetsBehind);
}

export function summaryOf(facts: GroupFacts, ends: EndOffsets, rates: CommitRates): GroupSummary {
  const { listing, description, offsets } = facts;
  let lag: number | null = null;
  let committedSum = 0;
  let isLagPartial = false;
  for (const name of partitionsOf(facts, ends).keys()) {
    const end = ends.get(name);
    const committed = offsets.get(name)?.committed?.offset;
    committedSum += committed ?? 0;
    if (committed === undefined) isLagPartial ||= (end ?? 0) > 0;
    else if (end !== undefined) lag = (lag ?? 0) + lagOf(facts, name, end - committed);
  }
  const type = listing.groupType || description?.groupType || 'classic';
  return {
    groupId: listing.groupId,
    type: type.charAt(0).toUpperCase() + type.slice(1).toLowerCase(),
    protocolType: listing.protocolType,
    state: description?.state ?? listing.groupState,
    memberCount: description?.members.length ?? null,
    topics: [...topicsOf(facts)].sort(),
    lag,
    isLagPartial,
    // Offsets of a group without members change only when somebody sets them.
    recordsPerSecond: description?.members.length === 0 ? 0 : rates.of(listing.groupId, committedSum),
  };
}

/** Consumers commit every few seconds, so the speed is an average of this time. */
const AVERAGE_MS = 10_000;

/** Measures how fast groups commit. */
export class CommitRates {
  readonly #monotonicMs: () => number;
  readonly #samples = new Map<string, { readonly atMs: number; readonly sum: number }[]>();

  constructor(monotonicMs: () => number) {
    this.#monotonicMs = monotonicMs;
  }

  /** The committed records per second. `sum` is the sum of the group's committed offsets now. */
  of(groupId: string, sum: number): number {
    const atMs = this.#monotonicMs();
    const samples = (this.#samples.get(groupId) ?? []).filter((sample) => atMs - sample.atMs <= AVERAGE_MS);
    // The offsets were reset.
    if (sum < (samples.at(-1)?.sum ?? 0)) samples.length = 0;
    samples.push({ atMs, sum });
    this.#samples.set(groupId, samples);
    const [first] = samples;
    if (first === undefined || first.atMs === atMs) return 0;
    const rate = ((sum - first.sum) * 1000) / (atMs - first.atMs);
    return rate < 10 ? Math.round(rate * 10) / 10 : Math.round(rate);
  }

  /** Forgets all other groups. */
  keepOnly(groupIds: ReadonlySet<string>): void {
    for (const groupId of this.#samples.keys()) if (!groupIds.has(groupId)) this.#samples.delete(groupId);
  }
}

/** The position of a partition in a list that is sorted by topic and number. */
export function byPartition(
  a: { readonly topic: string; readonly partition: number },
  b: { readonly topic: string; readonly partition: number },
): number {
  return a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1;
}

/** The reader of each partition: the id of the member that has it. */
export function ownersOf(description: DescribedGroup | undefined): Map<string, string> {
  const owners = new Map<string, string>();
  for (const { memberId, assignment } of description?.members ?? []) {
    for (const { topic, partition } of assignment) owners.set(partitionName(topic, partition), memberId);
  }
  return owners;
}
