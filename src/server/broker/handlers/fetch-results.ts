import { EMPTY_BUFFER } from '../../../common/base/bytes.ts';
import type { FetchResponseInput } from '../../../common/protocol/messages/01-fetch.ts';
import type { Partition } from '../partitions/partition.ts';
import type { SentRecords } from '../requests/diagnostics-listener.ts';
import type { CachedPartition } from '../requests/fetch-partitions.ts';
import type { FetchPartitionResult } from '../requests/fetch-session.ts';

type TopicResponse = NonNullable<FetchResponseInput['responses']>[number];
type PartitionResponse = NonNullable<TopicResponse['partitions']>[number];

/** The result of a fetch for one partition. */
export interface LogReadResult extends FetchPartitionResult, Omit<SentRecords, 'request'> {
  readonly response: PartitionResponse;
}

export function recordsSizeOf(results: readonly LogReadResult[]): number {
  return results.reduce((sum, result) => sum + result.recordsSizeBytes, 0);
}

export function errorResult(
  requested: CachedPartition,
  errorCode: number,
  currentLeader?: { leaderId: number; leaderEpoch: number },
): LogReadResult {
  return {
    request: requested,
    errorCode,
    highWatermark: -1,
    logStartOffset: -1,
    chunks: [],
    recordsSizeBytes: 0,
    preferredReadReplica: -1,
    hasDivergingEpoch: false,
    response: {
      partitionIndex: requested.partition,
      errorCode,
      highWatermark: -1,
      abortedTransactions: null,
      currentLeader,
      records: EMPTY_BUFFER,
    },
  };
}

// The list of aborted transactions is empty, not null, for a partition that does not exist, as in Kafka.
export function missingPartitionResult(requested: CachedPartition, errorCode: number): LogReadResult {
  const result = errorResult(requested, errorCode);
  return { ...result, response: { ...result.response, abortedTransactions: [] } };
}

/** A result without records: the consumer must fetch from the preferred replica. */
export function preferredReplicaResult(
  requested: CachedPartition,
  partition: Partition,
  preferredReadReplica: number,
): LogReadResult {
  const { highWatermark, lastStableOffset, logStartOffset } = partition.log;
  return {
    request: requested,
    errorCode: 0,
    highWatermark,
    logStartOffset,
    chunks: [],
    recordsSizeBytes: 0,
    preferredReadReplica,
    hasDivergingEpoch: false,
    response: {
      partitionIndex: requested.partition,
      highWatermark,
      lastStableOffset,
      logStartOffset,
      preferredReadReplica,
      abortedTransactions: null,
      records: EMPTY_BUFFER,
    },
  };
}

export function groupByTopic(results: readonly LogReadResult[]): TopicResponse[] {
  const topics: { topic: string; topicId: string; partitions: PartitionResponse[] }[] = [];
  let last: (typeof topics)[number] | undefined;
  for (const { request, response } of results) {
    const topic = request.topicName ?? '';
    if (last === undefined || last.topic !== topic || last.topicId !== request.topicId) {
      last = { topic, topicId: request.topicId, partitions: [] };
      topics.push(last);
    }
    last.partitions.push(response);
  }
  return topics;
}

/** Kafka reports a consumer's unknown topic ids before authorization errors. */
export function unknownIdsFirst(a: LogReadResult, b: LogReadResult): number {
  return Number(b.request.topicName === undefined) - Number(a.request.topicName === undefined);
}
