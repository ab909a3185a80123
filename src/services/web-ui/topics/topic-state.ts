import { callInBatches } from '../../../admin/inspect/batches.ts';
import {
  type LogOffsetsByPartition,
  readAllTopics,
  readLogOffsets,
  readReplicaSizes,
  readTopics,
  type TopicInfo,
} from '../../../admin/inspect/topics.ts';
import { successfulResults } from '../../../client/results.ts';
import { TimeSlicer } from '../../../common/base/async/time-slicer.ts';
import { isInternalTopic } from '../../../common/base/internal-topics.ts';
import { partitionName, type TopicPartition } from '../../../common/base/topic-partition.ts';
import type { TopicPartitionDetail, TopicSummary } from '../api.ts';
import type { WebUiContext } from '../context.ts';
import type { RateTracker } from '../rates.ts';
import { recordCounterOf, updateRecordCounts } from '../record-counts.ts';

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
  abortedCount: number;
}

/** Reads the state of all topics, or of some, and updates the shared record counter. */
export async function readTopicStates(context: WebUiContext, names?: readonly string[]): Promise<TopicState[]> {
  const topics = await readOffsets(context, names);
  const logs = topics.flatMap(({ name: topic, topicId, partitions }) =>
    partitions.flatMap(({ partition, leader, hasOffsets, startOffset, endOffset, sizeBytes }) =>
      hasOffsets && leader >= 0 && endOffset > 0
        ? { topic, topicId, partition, startOffset, endOffset, sizeBytes }
        : [],
    ),
  );
  await updateRecordCounts(context, logs);
  const counter = recordCounterOf(context);
  for (const topic of topics) {
    for (const state of topic.partitions) {
      const { partition, startOffset: offset, endOffset } = state;
      const range = { topic: topic.name, partition, offset, endOffset };
      const { count, isExact } = counter.count(range);
      topic.abortedCount += counter.countAborted(range);
      state.recordCount = count;
      topic.isEstimate ||= !isExact;
    }
  }
  return topics;
}

/** The broker that serves the web UI knows the metadata and its own replicas; other brokers are asked for the rest. */
async function readOffsets(context: WebUiContext, names?: readonly string[]): Promise<TopicState[]> {
  const { broker, clock } = context;
  const topics: TopicState[] = [];
  const remote: (TopicPartition & { readonly state: PartitionState })[] = [];
  const timeSlicer = new TimeSlicer(clock);
  for (const { name: topic, id, isInternal = isInternalTopic(topic), ...info } of await findTopics(context, names)) {
    const partitions = info.partitions.map(({ leader, replicas, isr }, partition) => {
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
    topics.push({ name: topic, topicId: id, isInternal, partitions, isEstimate: false, abortedCount: 0 });
    if (timeSlicer.shouldYield) await timeSlicer.yieldToEventLoop();
  }
  if (remote.length === 0) return topics;
  const client = await context.admin();
  const canDescribeLogDirs = broker !== undefined || (await context.permissions()).onCluster('DESCRIBE');
  const [logs, sizes] = await Promise.all([
    callInBatches(client, remote, (batch) => readLogOffsets(client, batch)).then((results) =>
      successfulResults(new Map(results)),
    ),
    readReplicaSizes(client, canDescribeLogDirs ? [...new Set(remote.map(({ state }) => state.leader))] : []),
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

async function findTopics(context: WebUiContext, names: readonly string[] | undefined): Promise<Iterable<TopicInfo>> {
  const image = context.broker?.metadata;
  if (image !== undefined)
    return names === undefined ? image.topics() : names.flatMap((name) => image.topic(name) ?? []);
  const client = await context.admin();
  return (await (names === undefined ? readAllTopics(client) : readTopics(client, names))).values();
}

/** The offsets of the partitions, as far as they are known. */
export function logOffsetsOf(topics: readonly TopicState[]): LogOffsetsByPartition {
  return new Map(
    topics.flatMap(({ name, partitions }) =>
      partitions
        .filter(({ hasOffsets }) => hasOffsets)
        .map((log) => [partitionName(name, log.partition), log] as const),
    ),
  );
}

/** The produce rate of a topic, in records per second. */
function produceRateOf({ name, topicId, partitions }: TopicState, rates: RateTracker, context: WebUiContext): number {
  const endOffsets = partitions.flatMap(({ partition, hasOffsets, endOffset }) =>
    hasOffsets ? { topic: name, partition, offset: endOffset } : [],
  );
  return rates.sampleOffsets(topicId, endOffsets, recordCounterOf(context), context.clock.monotonicMs());
}

export function summarizeTopic(
  context: WebUiContext,
  topic: TopicState,
  groups: readonly string[],
  rates: RateTracker,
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
    abortedCount: topic.abortedCount || undefined,
    isEstimate: topic.isEstimate || undefined,
    sizeBytes,
    recordsPerSecond: produceRateOf(topic, rates, context),
    underReplicated,
    offline,
    groups,
  };
}
