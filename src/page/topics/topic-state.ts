import { isInternalTopic } from '../../base/internal-topics.ts';
import { Slices } from '../../base/waiting/slices.ts';
import { partitionName, type TopicPartition } from '../../client/index.ts';
import { succeeded } from '../../client/results.ts';
import {
  type Logs,
  readAllTopics,
  readLogOffsets,
  readReplicaSizes,
  readTopics,
  type TopicFacts,
} from '../../inspect/topics.ts';
import type { TopicPartitionDetail, TopicSummary } from '../api.ts';
import type { PageContext } from '../context.ts';
import type { Rates } from '../rates.ts';
import { counterOf, followLogs } from '../record-counts.ts';

/** The state of a partition. The offsets of a remote one are filled in from its leader. */
type PartitionState = { -readonly [K in keyof TopicPartitionDetail]: TopicPartitionDetail[K] } & {
  /** False when no replica has reported the offsets. They are then 0. */
  hasOffsets: boolean;
};

/** The state of a topic, without its configs and groups. */
export interface TopicState {
  readonly name: string;
  readonly topicId: string;
  readonly isInternal: boolean;
  readonly partitions: readonly PartitionState[];
  /** True when the `recordCount` of a partition may include offsets without a record. */
  isEstimate: boolean;
}

/** Reads the state of all topics, or of some, and updates the shared record counter. */
export async function readTopicStates(context: PageContext, names?: readonly string[]): Promise<TopicState[]> {
  const topics = await readOffsets(context, names);
  const logs = topics.flatMap(({ name: topic, topicId, partitions }) =>
    partitions.flatMap(({ partition, leader, hasOffsets, startOffset, endOffset, sizeBytes }) =>
      hasOffsets && leader >= 0 && endOffset > 0
        ? { topic, topicId, partition, startOffset, endOffset, sizeBytes }
        : [],
    ),
  );
  await followLogs(context, logs);
  const counter = counterOf(context);
  for (const topic of topics) {
    for (const state of topic.partitions) {
      const { partition, startOffset: offset, endOffset } = state;
      const { count, isExact } = counter.count({ topic: topic.name, partition, offset, endOffset });
      state.recordCount = count;
      topic.isEstimate ||= !isExact;
    }
  }
  return topics;
}

/** The broker that serves the web UI knows the metadata and its own replicas; other brokers are asked for the rest. */
async function readOffsets(context: PageContext, names?: readonly string[]): Promise<TopicState[]> {
  const { broker, clock } = context;
  const topics: TopicState[] = [];
  const remote: (TopicPartition & { readonly state: PartitionState })[] = [];
  const slices = new Slices(clock);
  for (const { name: topic, id, isInternal = isInternalTopic(topic), ...facts } of await findTopics(context, names)) {
    const partitions = facts.partitions.map(({ leader, replicas, isr }, partition) => {
      const log = broker?.replica(topic, partition)?.log;
      const { logStartOffset: startOffset = 0, highWatermark: endOffset = 0, sizeBytes = null } = log ?? {};
      const state = {
        partition,
        leader,
        replicas,
        isr,
        startOffset,
        endOffset,
        sizeBytes,
        recordCount: 0,
        hasOffsets: log !== undefined,
      };
      if (log === undefined && leader >= 0) remote.push({ topic, partition, state });
      return state;
    });
    topics.push({ name: topic, topicId: id, isInternal, partitions, isEstimate: false });
    if (slices.isOver) await slices.rest();
  }
  if (remote.length === 0) return topics;
  const client = await context.admin();
  const hasSizes = broker !== undefined || (await context.allowed()).onCluster('DESCRIBE');
  const [logs, sizes] = await Promise.all([
    readLogOffsets(client, remote).then(succeeded),
    readReplicaSizes(client, hasSizes ? [...new Set(remote.map(({ state }) => state.leader))] : []),
  ]);
  for (const { topic, partition, state } of remote) {
    const key = partitionName(topic, partition);
    Object.assign(state, logs.get(key), {
      hasOffsets: logs.has(key),
      sizeBytes: sizes.get(key)?.get(state.leader) ?? null,
    });
  }
  return topics;
}

async function findTopics(context: PageContext, names: readonly string[] | undefined): Promise<Iterable<TopicFacts>> {
  const image = context.broker?.metadata;
  if (image !== undefined)
    return names === undefined ? image.topics() : names.flatMap((name) => image.topic(name) ?? []);
  const client = await context.admin();
  return (await (names === undefined ? readAllTopics(client) : readTopics(client, names))).values();
}

/** The offsets of the partitions, as far as they are known. */
export function logsOf(topics: readonly TopicState[]): Logs {
  return new Map(
    topics.flatMap(({ name, partitions }) =>
      partitions
        .filter(({ hasOffsets }) => hasOffsets)
        .map((log) => [partitionName(name, log.partition), log] as const),
    ),
  );
}

/** The records that a topic gains per second. */
function rateOf({ name, topicId, partitions }: TopicState, rates: Rates, context: PageContext): number {
  const ends = partitions.flatMap(({ partition, hasOffsets, endOffset }) =>
    hasOffsets ? { topic: name, partition, offset: endOffset } : [],
  );
  return rates.ofOffsets(topicId, ends, counterOf(context), context.clock.monotonicMs());
}

export function summaryOf(
  context: PageContext,
  topic: TopicState,
  groups: readonly string[],
  rates: Rates,
): TopicSummary {
  const { name, isInternal, partitions } = topic;
  let recordCount = 0;
  let sizeBytes: number | null = null;
  let underReplicated = 0;
  let offline = 0;
  for (const { recordCount: records, sizeBytes: size, leader, isr, replicas } of partitions) {
    recordCount += records;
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
    isEstimate: topic.isEstimate || undefined,
    sizeBytes,
    recordsPerSecond: rateOf(topic, rates, context),
    underReplicated,
    offline,
    groups,
  };
}
