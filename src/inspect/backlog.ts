/**
 * Counts the records between two offsets, for all of ottla's own views. The marker of a transaction takes an offset, and aborted
 * records keep theirs. An application never gets these, so many clients never commit past them, and a difference of offsets would
 * call a group behind that has read everything.
 */

import { getOrInsert } from '../base/get-or-insert.ts';
import { byTopic, groupBy } from '../client/admin/by-topic.ts';
import type { ProducerState } from '../client/admin/producers.ts';
import { type KafkaClient, partitionName, type TopicPartition } from '../client/index.ts';
import { allowedTo } from '../client/refusals/allowed.ts';
import { ifAnswered } from '../client/results.ts';
import { ErrorCode } from '../protocol/error-codes.ts';
import { type FetchResponse, fetchRequest, fetchResponse } from '../protocol/messages/01-fetch.ts';
import * as batch from '../records/record-batch.ts';
import { isGuest } from './guest.ts';
import { transactionalProducers } from './transactions.ts';

/** The offsets of a partition from `offset` up to `endOffset`, which is not included. */
export interface Backlog extends TopicPartition {
  readonly offset: number;
  readonly endOffset: number;
}

export interface RecordCount {
  readonly count: number;
  /** False when a limit or an error ended the reading. The offsets that were not read then count as records. */
  readonly isExact: boolean;
}

export interface CountLimits {
  /** A longer backlog is not read. */
  readonly maxOffsets: number;
  /** The bytes that are read of one backlog, and of all together. */
  readonly maxBytes: number;
  readonly maxTotalBytes: number;
  readonly timeoutMs: number;
}

const MIB = 1024 * 1024;
/** Live views count again and again, and a few markers do not matter in a long backlog. */
export const LAG_LIMITS: CountLimits = { maxOffsets: 10_000, maxBytes: MIB, maxTotalBytes: 16 * MIB, timeoutMs: 2000 };

const READ_COMMITTED = 1;
const LAST_VERSION_WITH_TOPIC_NAMES = 12;

type Fetched = FetchResponse['responses'][number]['partitions'][number];

/** The exact counts of each client's last question. They do not change while a backlog stays the same. */
const known = new WeakMap<KafkaClient, Map<string, RecordCount>>();

const keyOf = ({ topic, partition, offset, endOffset }: Backlog): string =>
  `${topic} ${partition} ${offset} ${endOffset}`;

/** The offsets in a backlog. A commit can lie beyond the end of a partition. */
export function offsetCount({ offset, endOffset }: Backlog): number {
  return Math.max(0, endOffset - offset);
}

/**
 * Returns a function that gives the count of each of the backlogs. Only partitions with transactions are read. All offsets from the
 * start of an open transaction on count as records.
 */
export async function countRecords(
  client: KafkaClient,
  backlogs: readonly Backlog[],
  limits = LAG_LIMITS,
): Promise<(backlog: Backlog) => RecordCount> {
  const counts = new Map<string, RecordCount>();
  const budget = { bytes: limits.maxTotalBytes, endMs: client.environment.clock.monotonicMs() + limits.timeoutMs };
  for (const backlog of await withTransactions(client, backlogs, limits)) {
    const key = keyOf(backlog);
    if (isGuest(client))
      counts.set(key, { count: offsetCount(backlog) - Number(backlog.endsWithMarker), isExact: false });
    const before = known.get(client)?.get(key);
    if (!counts.has(key)) counts.set(key, before?.isExact ? before : await readCount(client, backlog, limits, budget));
  }
  known.set(client, counts);
  return (backlog) =>
    counts.get(keyOf(backlog)) ?? { count: offsetCount(backlog), isExact: offsetCount(backlog) <= limits.maxOffsets };
}

async function withTransactions(
  client: KafkaClient,
  backlogs: readonly Backlog[],
  limits: CountLimits,
): Promise<(Backlog & { readonly endsWithMarker: boolean })[]> {
  const short = backlogs.filter((backlog) => offsetCount(backlog) > 0 && offsetCount(backlog) <= limits.maxOffsets);
  if (short.length === 0) return [];
  const allowed = await ifAnswered(allowedTo(client, limits));
  const readable = short.filter(({ topic }) => allowed?.onTopic('READ', topic));
  const producers = await transactionalProducers(client, readable);
  const byPartition = groupBy(producers, ({ topic, partition }) => partitionName(topic, partition));
  return readable.flatMap((backlog) => {
    const own = byPartition.get(partitionName(backlog.topic, backlog.partition)) ?? [];
    // Brokers forget a producer after a day, and its last marker stays.
    return own.length > 0 || offsetCount(backlog) === 1 ? { ...backlog, endsWithMarker: endsWithMarker(own) } : [];
  });
}

/** True when the transactions of a log's transactional producers have all ended. Its last offset is then most likely a marker. */
export function endsWithMarker(producers: readonly ProducerState[]): boolean {
  return (
    producers.length > 0 && producers.every(({ currentTransactionStartOffset }) => currentTransactionStartOffset < 0)
  );
}

async function readCount(
  client: KafkaClient,
  backlog: Backlog,
  { maxBytes }: CountLimits,
  budget: { bytes: number; readonly endMs: number },
): Promise<RecordCount> {
  let { offset } = backlog;
  let count = 0;
  for (let bytesLeft = maxBytes; offset < backlog.endOffset && bytesLeft > 0 && budget.bytes > 0; ) {
    const timeoutMs = budget.endMs - client.environment.clock.monotonicMs();
    // A broker always sends the first batch, so a backlog of one offset takes no more than that.
    const fetchBytes = backlog.endOffset - offset === 1 ? 1 : Math.min(bytesLeft, MIB);
    const limits = { maxBytes: fetchBytes, partitionMaxBytes: fetchBytes, timeoutMs };
    const [fetched] = timeoutMs > 0 ? (await fetchCommitted(client, [{ ...backlog, offset }], limits)).values() : [];
    if (fetched === undefined) break;
    const nextOffset = findGaps(fetched, offset, (start, end) => {
      count -= Math.max(0, Math.min(end, backlog.endOffset) - start);
    });
    if (nextOffset <= offset) break;
    count += Math.min(nextOffset, backlog.endOffset) - offset;
    offset = nextOffset;
    bytesLeft -= fetched.records?.length ?? 0;
    budget.bytes -= fetched.records?.length ?? 0;
  }
  return { count: count + offsetCount({ ...backlog, offset }), isExact: offset >= backlog.endOffset };
}

/** Fetches once from each leader. The answers are by `topic-partition`; a partition with an error is left out. */
export async function fetchCommitted(
  client: KafkaClient,
  backlogs: readonly Omit<Backlog, 'endOffset'>[],
  limits: { readonly maxBytes: number; readonly partitionMaxBytes: number; readonly timeoutMs?: number | undefined },
): Promise<Map<string, Fetched>> {
  const { maxBytes, partitionMaxBytes, timeoutMs } = limits;
  const byLeader = new Map<number, Omit<Backlog, 'endOffset'>[]>();
  for (const backlog of backlogs) {
    const leader = client.metadata.leader(backlog.topic, backlog.partition);
    if (leader !== undefined) getOrInsert(byLeader, leader.id, () => []).push(backlog);
  }
  const responses = await Promise.all(
    Array.from(byLeader, ([node, led]) => {
      const topics = Array.from(byTopic(led), ([topic, entries]) => ({
        topic,
        partitions: entries.map(({ partition, offset }) => ({ partition, fetchOffset: offset, partitionMaxBytes })),
      }));
      return ifAnswered(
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
  const answers = new Map<string, Fetched>();
  for (const { topic, partitions } of responses.flatMap((response) => response?.responses ?? []))
    for (const fetched of partitions)
      if (fetched.errorCode === ErrorCode.NONE) answers.set(partitionName(topic, fetched.partitionIndex), fetched);
  return answers;
}

/**
 * Reports the ranges of offsets without records, from `offset` on, and returns the offset after the last batch. It goes by the
 * headers of the batches and opens no record, so the records that compaction has left in a batch count as its last ones.
 */
export function findGaps(
  { records, abortedTransactions }: Fetched,
  offset: number,
  onGap: (startOffset: number, endOffset: number) => void,
): number {
  if (records === null) return offset;
  const abortedStarts = new Map<number, number[]>();
  for (const { producerId, firstOffset } of (abortedTransactions ?? []).toSorted(
    (a, b) => a.firstOffset - b.firstOffset,
  ))
    getOrInsert(abortedStarts, producerId, () => []).push(firstOffset);
  let nextOffset = offset;
  for (const at of batch.batchesIn(records)) {
    if (batch.magic(records, at) !== batch.CURRENT_MAGIC) break;
    const from = Math.max(offset, nextOffset);
    nextOffset = batch.lastOffset(records, at) + 1;
    const starts = batch.isTransactional(records, at) ? abortedStarts.get(batch.producerId(records, at)) : undefined;
    const isAborted = (starts?.[0] ?? nextOffset) < nextOffset;
    // The next marker of a producer ends its aborted transaction.
    if (isAborted && batch.isControl(records, at)) starts?.shift();
    const recordCount = isAborted || batch.isControl(records, at) ? 0 : batch.recordCount(records, at);
    if (nextOffset - recordCount > from) onGap(from, nextOffset - recordCount);
  }
  return nextOffset;
}
