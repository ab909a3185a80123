import { KafkaError } from '../../base/kafka-error.ts';
import { Slices } from '../../base/slices.ts';
import { describeLogDirs } from '../../client/admin/cluster/cluster.ts';
import { describeTopics, listTopics } from '../../client/admin/topics/list-topics.ts';
import { listOffsets, OffsetSpec } from '../../client/admin/topics/offsets.ts';
import type { KafkaClient } from '../../client/index.ts';
import type { MetadataReader } from '../../metadata/metadata-image.ts';
import type { TopicPartitionDetail, TopicSummary } from '../api.ts';
import type { PageContext } from '../context.ts';
import { isInternalTopic } from '../records/logs.ts';

/** A partition while its facts are collected. */
type PartitionFacts = { -readonly [K in keyof TopicPartitionDetail]: TopicPartitionDetail[K] };

/** The state of a topic, without its configs and groups. */
export interface TopicFacts {
  readonly name: string;
  readonly topicId: string;
  readonly isInternal: boolean;
  readonly partitions: readonly PartitionFacts[];
}

/** The offsets of a partition whose leader did not answer. */
const UNKNOWN = { startOffset: 0, endOffset: 0, sizeBytes: null };

/**
 * Reads the state of all topics, or of one. The broker that serves the page knows the metadata and its own replicas; other
 * brokers are asked for the rest.
 */
export async function readTopics(context: PageContext, name?: string): Promise<TopicFacts[]> {
  const { broker, clock } = context;
  if (broker === undefined) {
    const client = await context.admin();
    const topics = await topicsOfKafka(client, name);
    await askLeaders(client, remotePartitions(topics), (await context.allowed()).onCluster('DESCRIBE'));
    return topics;
  }
  const topics: TopicFacts[] = [];
  const slices = new Slices(clock);
  for (const topic of topicsOfImage(broker.metadata, name)) {
    for (const facts of topic.partitions) {
      const log = broker.replica(topic.name, facts.partition)?.log;
      if (log === undefined) continue;
      facts.startOffset = log.logStartOffset;
      facts.endOffset = log.highWatermark;
      facts.sizeBytes = log.sizeBytes;
    }
    topics.push(topic);
    if (slices.isOver) await slices.rest();
  }
  const remote = remotePartitions(topics);
  if (remote.length > 0) await askLeaders(await context.admin(), remote, true);
  return topics;
}

function remotePartitions(topics: readonly TopicFacts[]): PartitionOfTopic[] {
  return topics.flatMap(({ name, partitions }) =>
    partitions
      .filter(({ leader, sizeBytes }) => leader >= 0 && sizeBytes === null)
      .map((facts) => ({ topic: name, facts })),
  );
}

interface PartitionOfTopic {
  readonly topic: string;
  readonly facts: PartitionFacts;
}

function* topicsOfImage(image: MetadataReader, name: string | undefined): Generator<TopicFacts> {
  const named = name === undefined ? undefined : image.topic(name);
  const topics = name === undefined ? image.topics() : named === undefined ? [] : [named];
  for (const topic of topics) {
    yield {
      name: topic.name,
      topicId: topic.id,
      isInternal: isInternalTopic(topic.name),
      partitions: topic.partitions.map(({ leader, replicas, isr }, partition) => ({
        partition,
        leader,
        replicas,
        isr,
        ...UNKNOWN,
      })),
    };
  }
}

async function topicsOfKafka(client: KafkaClient, name: string | undefined): Promise<TopicFacts[]> {
  const names =
    name === undefined ? (await listTopics(client, { listInternal: true })).map((topic) => topic.name) : [name];
  const topics: TopicFacts[] = [];
  for (const topic of (await describeTopics(client, names)).values()) {
    if (topic instanceof KafkaError) continue;
    const partitions = topic.partitions.map(({ partition, leader, replicas, isr }) => ({
      partition,
      leader: leader?.id ?? -1,
      replicas: replicas.map(({ id }) => id),
      isr: isr.map(({ id }) => id),
      ...UNKNOWN,
    }));
    topics.push({ name: topic.name, topicId: topic.topicId, isInternal: topic.isInternal, partitions });
  }
  return topics;
}

/** Completes partitions with the offsets and sizes that their leaders know. */
async function askLeaders(
  client: KafkaClient,
  partitions: readonly PartitionOfTopic[],
  withSizes: boolean,
): Promise<void> {
  const queries = (timestamp: number) =>
    partitions.map(({ topic, facts }) => ({ topic, partition: facts.partition, timestamp }));
  const [starts, ends, directories] = await Promise.all([
    listOffsets(client, queries(OffsetSpec.EARLIEST)),
    listOffsets(client, queries(OffsetSpec.LATEST)),
    withSizes ? describeLogDirs(client, [...new Set(partitions.map(({ facts }) => facts.leader))]) : undefined,
  ]);
  for (const { topic, facts } of partitions) {
    const start = starts.get(`${topic}-${facts.partition}`);
    const end = ends.get(`${topic}-${facts.partition}`);
    if (start !== undefined && !(start instanceof KafkaError)) facts.startOffset = start.offset;
    if (end !== undefined && !(end instanceof KafkaError)) facts.endOffset = end.offset;
    const described = directories?.get(facts.leader);
    if (described === undefined || described instanceof KafkaError) continue;
    const replicas = described.map((directory) => directory.replicas.get(topic)?.get(facts.partition));
    facts.sizeBytes = replicas.find((replica) => replica?.isFuture === false)?.sizeBytes ?? null;
  }
}

/** Measures how fast topics grow, from the ends of their partitions at two times. */
export class GrowthRates {
  #known = new Map<string, { readonly endOffsets: number; readonly atMs: number }>();

  /** The new records per second since the last call for this topic; 0 at the first call. */
  of({ topicId, partitions }: TopicFacts, nowMs: number): number {
    const endOffsets = partitions.reduce((sum, { endOffset }) => sum + endOffset, 0);
    const before = this.#known.get(topicId);
    const elapsedMs = nowMs - (before?.atMs ?? nowMs);
    const rate = before === undefined || elapsedMs <= 0 ? 0 : ((endOffsets - before.endOffsets) * 1000) / elapsedMs;
    this.#known.set(topicId, { endOffsets, atMs: nowMs });
    return Math.max(0, rate < 10 ? Math.round(rate * 10) / 10 : Math.round(rate));
  }

  /** Forgets topics that were deleted. */
  keepOnly(topicIds: ReadonlySet<string>): void {
    for (const id of this.#known.keys()) if (!topicIds.has(id)) this.#known.delete(id);
  }
}

export function summaryOf(topic: TopicFacts, recordsPerSecond: number, groups: readonly string[]): TopicSummary {
  const { name, isInternal, partitions } = topic;
  let recordCount = 0;
  let sizeBytes: number | null = null;
  let underReplicated = 0;
  let offline = 0;
  for (const { startOffset, endOffset, sizeBytes: size, leader, isr, replicas } of partitions) {
    recordCount += endOffset - startOffset;
    if (size !== null) sizeBytes = (sizeBytes ?? 0) + size;
    if (leader < 0) offline++;
    else if (isr.length < replicas.length) underReplicated++;
  }
  return {
    name,
    partitionCount: partitions.length,
    replicationFactor: partitions[0]?.replicas.length ?? 0,
    isInternal,
    recordCount,
    sizeBytes,
    recordsPerSecond,
    underReplicated,
    offline,
    groups,
  };
}
