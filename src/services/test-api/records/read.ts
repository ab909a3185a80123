/** Reads the committed records of a topic. Only {@link listRecords} holds more than a chunk in memory. */
import type { TestApiSession } from '../session.ts';
import { timeoutOf } from '../waiting.ts';
import { TopicRecordCounter } from './counter.ts';
import { heapLimit, type ListMemoryLimit, listTooLargeError, recordSizeBytes } from './list-limit.ts';
import { PartitionMerger } from './merge.ts';
import { ConsumedTestRecord } from './records.ts';
import { ignoreUnknownTopic, TopicChangedError } from './topic-offsets.ts';
import { TopicReader } from './topic-reader.ts';
import { type RecordWait, waitForCount } from './wait.ts';

/** Buffered before the first record is yielded, so that the read of a small topic can restart if the topic changes. */
const READ_AHEAD_BYTES = 512 * 1024;

export interface ReadRequest {
  readonly topic: string;
  /** The number of records to wait for. The topic may then be created later. */
  readonly count?: number | undefined;
  readonly timeoutMs?: number | undefined;
  /** Reads only the first this many records. */
  readonly limit?: number | undefined;
  /** When set, the total size is checked against it before the first record is yielded. */
  readonly listLimit?: ListMemoryLimit | undefined;
}

/** Lazily yields the records in timestamp order, in non-empty chunks. Throws KafkaError. */
export async function* readRecordChunks(
  session: TestApiSession,
  request: ReadRequest,
): AsyncGenerator<ConsumedTestRecord[], void> {
  const reader = await TopicReader.open(session, request.topic);
  yield* session.streaming(reader, readChunks(session, reader, request));
}

async function* readChunks(
  session: TestApiSession,
  reader: TopicReader,
  request: ReadRequest,
): AsyncGenerator<ConsumedTestRecord[], void> {
  const first: ConsumedTestRecord[][] = [];
  const rest = await retryOnTopicChange(async () => {
    const progress = { bytes: 0 };
    const chunks = readOnce(session, reader, request, progress);
    for (first.length = 0; progress.bytes < READ_AHEAD_BYTES;) {
      const { done, value } = await chunks.next();
      if (done) break;
      first.push(value);
    }
    return chunks;
  });
  while (first.length > 0) yield first.shift() ?? [];
  yield* rest;
}

/**
 * Throws {@link TopicChangedError}.
 * @param progress updated with the bytes read so far
 */
async function* readOnce(
  session: TestApiSession,
  reader: TopicReader,
  request: ReadRequest,
  progress = { bytes: 0 },
): AsyncGenerator<ConsumedTestRecord[], void> {
  const { count, timeoutMs, limit = Number.POSITIVE_INFINITY, listLimit } = request;
  const { partitions } = await (count === undefined
    ? reader.refreshOffsets()
    : waitForCount(session, reader, { count, timeoutMs: timeoutOf(session, timeoutMs) }));
  if (listLimit !== undefined)
    await checkListLimit(reader.topic, new PartitionMerger(reader, partitions, limit), listLimit);
  const merge = new PartitionMerger(reader, partitions, limit);
  while (!merge.isFinished) {
    const chunk: ConsumedTestRecord[] = [];
    await merge.step((cursor, partition) => {
      progress.bytes += recordSizeBytes(cursor);
      chunk.push(new ConsumedTestRecord(cursor, partition));
    });
    await reader.decode(chunk);
    if (chunk.length > 0) yield chunk;
  }
  // Compaction may have run since the count.
  if (merge.count < Math.min(count ?? 0, limit)) throw new TopicChangedError(reader.topic);
}

/** Measures the records without retaining them, and throws as soon as the limit is exceeded. */
async function checkListLimit(topic: string, merge: PartitionMerger, listLimit: ListMemoryLimit): Promise<void> {
  let sizeBytes = 0;
  while (!merge.isFinished) {
    await merge.step((cursor) => {
      sizeBytes += listLimit.bytesOf(cursor);
      if (sizeBytes > listLimit.maxBytes) throw listTooLargeError(topic, merge.count, listLimit);
    });
  }
}

async function retryOnTopicChange<T>(action: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await action();
    } catch (error) {
      if (!(error instanceof TopicChangedError)) throw error;
    }
  }
}

async function withReader<T>(
  session: TestApiSession,
  topic: string,
  action: (reader: TopicReader) => Promise<T>,
): Promise<T> {
  const reader = await TopicReader.open(session, topic);
  try {
    return await session.using(reader, () => action(reader));
  } finally {
    reader.close();
  }
}

export async function* eachRecord(
  session: TestApiSession,
  request: ReadRequest,
): AsyncGenerator<ConsumedTestRecord, void> {
  for await (const chunk of readRecordChunks(session, request)) yield* chunk;
}

/** Throws KafkaError MESSAGE_TOO_LARGE when the list would not fit into the heap. */
export async function listRecords(session: TestApiSession, request: ReadRequest): Promise<ConsumedTestRecord[]> {
  const listLimit = await heapLimit();
  return withReader(session, request.topic, (reader) =>
    retryOnTopicChange(async () => {
      const records: ConsumedTestRecord[] = [];
      for await (const chunk of readOnce(session, reader, { ...request, listLimit })) records.push(...chunk);
      return records;
    }),
  );
}

/** Reads only as far as the first committed record. Throws KafkaError UNKNOWN_TOPIC_OR_PARTITION. */
export function hasRecords(session: TestApiSession, topic: string): Promise<boolean> {
  return withReader(session, topic, async (reader) => {
    const counter = new TopicRecordCounter(reader);
    await counter.catchUp(1);
    return counter.count > 0;
  });
}

/** Waits for at least `count` records, and returns the total. The timeout does not cover counting the rest. */
export function waitAndCount(session: TestApiSession, topic: string, wait: RecordWait): Promise<number> {
  return withReader(session, topic, async (reader) => {
    const counter = new TopicRecordCounter(reader);
    await waitForCount(session, reader, wait, counter);
    const { count } = counter;
    await counter.catchUp(Number.POSITIVE_INFINITY).catch(ignoreUnknownTopic);
    // Records deleted after the wait do not lower the result.
    return Math.max(count, counter.count);
  });
}
