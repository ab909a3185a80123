/**
 * Finds the offsets of a log that hold no consumable record: transaction markers and aborted records. Many clients
 * never commit past these, so a plain offset difference would show lag for a group that has consumed everything.
 */

import { BatchFilter } from '../../client/consumer/batch-filter.ts';
import {
  type FetchOnceResult,
  fetchOnce,
  type PartitionData,
  type PartitionFetch,
} from '../../client/consumer/fetch-once.ts';
import type { KafkaClient } from '../../client/index.ts';
import { ignoreKafkaError } from '../../client/results.ts';
import { getOrInsert } from '../../common/base/get-or-insert.ts';
import { ErrorCode } from '../../common/protocol/error-codes.ts';
import * as batch from '../../common/records/record-batch.ts';
import { RecordCursor } from '../../common/records/record-cursor.ts';
import type { Backlog } from './backlog.ts';

const RECORD_SEARCH_BYTES = 256 * 1024;

/** Fetches once from each leader. Results are keyed by `topic-partition`; a partition with an error is left out. */
export async function fetchCommitted(
  client: KafkaClient,
  backlogs: readonly Omit<Backlog, 'endOffset'>[],
  limits: { readonly maxBytes: number; readonly partitionMaxBytes: number; readonly timeoutMs?: number | undefined },
): Promise<Map<string, PartitionData>> {
  const byLeader = new Map<number, PartitionFetch[]>();
  for (const { topic, partition, offset } of backlogs) {
    const leader = client.metadata.leader(topic, partition);
    if (leader !== undefined)
      getOrInsert(byLeader, leader.id, () => []).push({ topic, partition, fetchOffset: offset });
  }
  const results = new Map<string, PartitionData>();
  const collect = ({ partitions }: FetchOnceResult): void => {
    for (const [name, data] of partitions) if (data.errorCode === ErrorCode.NONE) results.set(name, data);
  };
  const calls = Array.from(byLeader, ([node, fetches]) =>
    client.call({
      name: 'fetch',
      node,
      timeoutMs: limits.timeoutMs,
      attempt: (connection, timeoutMs) =>
        fetchOnce(connection, fetches, { ...limits, mode: 'committed', maxWaitMs: 0, timeoutMs }, collect),
    }),
  );
  await Promise.all(calls.map((call) => ignoreKafkaError(call)));
  return results;
}

/**
 * Reports the offset ranges without records, from `offset` on, and returns the offset after the last batch. It opens
 * no batch, so the records that survive compaction in a batch count as its last offsets.
 */
export function findGaps(
  { records, abortedTransactions }: PartitionData,
  offset: number,
  onGap: (startOffset: number, endOffset: number) => void,
  onAborted?: (startOffset: number, endOffset: number) => void,
): number {
  if (records === null) return offset;
  // Any marker ends its producer's transaction. No checksum is verified here, so opening one could throw.
  const filter = new BatchFilter(abortedTransactions ?? [], () => true);
  let nextOffset = offset;
  for (const at of batch.batchesIn(records)) {
    if (batch.magic(records, at) !== batch.CURRENT_MAGIC) break;
    const from = Math.max(offset, nextOffset);
    nextOffset = batch.lastOffset(records, at) + 1;
    const recordCount = filter.hasVisibleRecords(records, at) ? batch.recordCount(records, at) : 0;
    if (nextOffset - recordCount > from) onGap(from, nextOffset - recordCount);
    if (recordCount === 0 && !batch.isControl(records, at))
      onAborted?.(nextOffset - batch.recordCount(records, at), nextOffset);
  }
  return nextOffset;
}

/**
 * The offset of the first committed record from a position on; undefined when one fetch finds none.
 * @param readsCommitted false for a consumer that also gets aborted records. Then none of them may come first.
 */
export async function findRecordOffset(
  client: KafkaClient,
  position: Omit<Backlog, 'endOffset'>,
  readsCommitted: boolean,
  timeoutMs: number,
): Promise<number | undefined> {
  const limits = { maxBytes: RECORD_SEARCH_BYTES, partitionMaxBytes: RECORD_SEARCH_BYTES, timeoutMs };
  const [data] = (await fetchCommitted(client, [position], limits)).values();
  if (!data?.records) return undefined;
  const [filter, cursor] = [new BatchFilter(data.abortedTransactions ?? [], () => true), new RecordCursor()];
  try {
    for (const at of batch.batchesIn(data.records)) {
      const isCommitted = filter.hasVisibleRecords(data.records, at);
      if (!isCommitted && (readsCommitted || batch.isControl(data.records, at))) continue;
      cursor.open(data.records, at);
      while (cursor.next()) if (cursor.offset >= position.offset) return isCommitted ? cursor.offset : undefined;
    }
  } catch {
    // A damaged batch has no known record.
  }
  return undefined;
}
