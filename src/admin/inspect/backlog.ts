/**
 * Finds the offsets of a log that hold no consumable record: transaction markers and aborted records. Many clients
 * never commit past these, so a plain offset difference would show lag for a group that has consumed everything.
 */

import { byTopic } from '../../client/admin/by-topic.ts';
import type { ProducerState } from '../../client/admin/producers.ts';
import { type KafkaClient, partitionName, type TopicPartition } from '../../client/index.ts';
import { ignoreKafkaError } from '../../client/results.ts';
import { getOrInsert } from '../../common/base/get-or-insert.ts';
import type { ExactInt64 } from '../../common/base/java/exact-int64.ts';
import { ErrorCode } from '../../common/protocol/error-codes.ts';
import { type FetchResponse, fetchRequest, fetchResponse } from '../../common/protocol/messages/01-fetch.ts';
import * as batch from '../../common/records/record-batch.ts';

/** The offsets of a partition from `offset` up to `endOffset`, which is not included. */
export interface Backlog extends TopicPartition {
  readonly offset: number;
  readonly endOffset: number;
}

export interface RecordCount {
  readonly count: number;
  /** False when a limit or an error ended the scan. Unscanned offsets then count as records. */
  readonly isExact: boolean;
}

const READ_COMMITTED = 1;
const LAST_VERSION_WITH_TOPIC_NAMES = 12;

type PartitionData = FetchResponse['responses'][number]['partitions'][number];

/** The offsets in a backlog. A commit can lie beyond the end of a partition. */
export function offsetCount({ offset, endOffset }: Backlog): number {
  return Math.max(0, endOffset - offset);
}

/** True when the transactions of a log's transactional producers have all ended. Its last offset is then most likely a marker. */
export function endsWithMarker(producers: readonly ProducerState[]): boolean {
  return (
    producers.length > 0 && producers.every(({ currentTransactionStartOffset }) => currentTransactionStartOffset < 0)
  );
}

/** Fetches once from each leader. Results are keyed by `topic-partition`; a partition with an error is left out. */
export async function fetchCommitted(
  client: KafkaClient,
  backlogs: readonly Omit<Backlog, 'endOffset'>[],
  limits: { readonly maxBytes: number; readonly partitionMaxBytes: number; readonly timeoutMs?: number | undefined },
): Promise<Map<string, PartitionData>> {
  const { maxBytes, partitionMaxBytes, timeoutMs } = limits;
  const byLeader = new Map<number, Omit<Backlog, 'endOffset'>[]>();
  for (const backlog of backlogs) {
    const leader = client.metadata.leader(backlog.topic, backlog.partition);
    if (leader !== undefined) getOrInsert(byLeader, leader.id, () => []).push(backlog);
  }
  const responses = await Promise.all(
    Array.from(byLeader, ([node, leaderBacklogs]) => {
      const topics = Array.from(byTopic(leaderBacklogs), ([topic, entries]) => ({
        topic,
        partitions: entries.map(({ partition, offset }) => ({ partition, fetchOffset: offset, partitionMaxBytes })),
      }));
      return ignoreKafkaError(
        client.request({
          name: 'fetch',
          node,
          timeoutMs,
          request: fetchRequest,
          response: fetchResponse,
          maxVersion: LAST_VERSION_WITH_TOPIC_NAMES,
          body: () => ({ maxWaitMs: 0, maxBytes, isolationLevel: READ_COMMITTED, topics }),
        }),
      );
    }),
  );
  const results = new Map<string, PartitionData>();
  for (const { topic, partitions } of responses.flatMap((response) => response?.responses ?? []))
    for (const fetched of partitions)
      if (fetched.errorCode === ErrorCode.NONE) results.set(partitionName(topic, fetched.partitionIndex), fetched);
  return results;
}

/**
 * Reports the offset ranges without records, from `offset` on, and returns the offset after the last batch. It reads
 * only batch headers, so the records that survive compaction in a batch count as its last offsets.
 */
export function findGaps(
  { records, abortedTransactions }: PartitionData,
  offset: number,
  onGap: (startOffset: number, endOffset: number) => void,
): number {
  if (records === null) return offset;
  const abortedStarts = new Map<ExactInt64, number[]>();
  for (const { producerId, firstOffset } of (abortedTransactions ?? []).toSorted(
    (a, b) => a.firstOffset - b.firstOffset,
  ))
    getOrInsert(abortedStarts, producerId, () => []).push(firstOffset);
  let nextOffset = offset;
  for (const at of batch.batchesIn(records)) {
    if (batch.magic(records, at) !== batch.CURRENT_MAGIC) break;
    const from = Math.max(offset, nextOffset);
    nextOffset = batch.lastOffset(records, at) + 1;
    const starts = batch.isTransactional(records, at)
      ? abortedStarts.get(batch.exactProducerId(records, at))
      : undefined;
    const isAborted = (starts?.[0] ?? nextOffset) < nextOffset;
    // The next marker of a producer ends its aborted transaction.
    if (isAborted && batch.isControl(records, at)) starts?.shift();
    const recordCount = isAborted || batch.isControl(records, at) ? 0 : batch.recordCount(records, at);
    if (nextOffset - recordCount > from) onGap(from, nextOffset - recordCount);
  }
  return nextOffset;
}
