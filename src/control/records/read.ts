/** Reads the committed records of a topic. Only {@link listRecords} holds more than a chunk in memory. */
import type { Session } from '../session.ts';
import { DEFAULT_TIMEOUT_MS } from '../waiting.ts';
import { RecordCounter } from './counter.ts';
import { heapLimit, type Room, sizeOf, tooLarge } from './list-limit.ts';
import { Merge } from './merge.ts';
import { noneWithoutTopic, TopicChanged } from './outline.ts';
import { ReadRecord } from './records.ts';
import { TopicReader } from './topic-reader.ts';
import { type RecordWait, waitForCount } from './wait.ts';

/** Buffered before the first record is yielded, so that the read of a small topic can restart if the topic changes. */
const FIRST_BYTES = 512 * 1024;

export interface Reading {
  readonly topic: string;
  /** The number of records to wait for. The topic may then be created later. */
  readonly count?: number | undefined;
  readonly timeoutMs?: number;
  /** Reads only the first this many records. */
  readonly limit?: number | undefined;
  /** When set, the total size is checked against it before the first record is yielded. */
  readonly room?: Room | undefined;
}

/** Lazily yields the records in timestamp order, in non-empty chunks. Throws KafkaError. */
export async function* recordPieces(session: Session, reading: Reading): AsyncGenerator<ReadRecord[], void> {
  const reader = await TopicReader.open(session, reading.topic);
  yield* session.streaming(reader, piecesOf(session, reader, reading));
}

async function* piecesOf(session: Session, reader: TopicReader, reading: Reading): AsyncGenerator<ReadRecord[], void> {
  const first: ReadRecord[][] = [];
  const rest = await againAfterChange(async () => {
    const read = { bytes: 0 };
    const pieces = readOnce(session, reader, reading, read);
    for (first.length = 0; read.bytes < FIRST_BYTES; ) {
      const { done, value } = await pieces.next();
      if (done) break;
      first.push(value);
    }
    return pieces;
  });
  while (first.length > 0) yield first.shift() ?? [];
  yield* rest;
}

/**
 * Throws {@link TopicChangedError}.
 * @param progress updated with the bytes read so far
 */
async function* readOnce(
  session: Session,
  reader: TopicReader,
  reading: Reading,
  read = { bytes: 0 },
): AsyncGenerator<ReadRecord[], void> {
  const { count, timeoutMs = DEFAULT_TIMEOUT_MS, limit = Number.POSITIVE_INFINITY, room } = reading;
  const { partitions } = await (count === undefined
    ? reader.look()
    : waitForCount(session, reader, { count, timeoutMs }));
  if (room !== undefined) await checkRoom(reader.topic, new Merge(reader, partitions, limit), room);
  const merge = new Merge(reader, partitions, limit);
  while (!merge.isFinished) {
    const piece: ReadRecord[] = [];
    await merge.step((cursor, partition) => {
      read.bytes += sizeOf(cursor);
      piece.push(new ReadRecord(cursor, partition));
    });
    await reader.decode(piece);
    if (piece.length > 0) yield piece;
  }
  // Compaction may have run since the count.
  if (merge.count < Math.min(count ?? 0, limit)) throw new TopicChanged(reader.topic);
}

/** Measures the records without retaining them, and throws as soon as the limit is exceeded. */
async function checkRoom(topic: string, merge: Merge, room: Room): Promise<void> {
  let sizeBytes = 0;
  while (!merge.isFinished) {
    await merge.step((cursor) => {
      sizeBytes += room.bytesOf(cursor);
      if (sizeBytes > room.maxBytes) throw tooLarge(topic, merge.count, room);
    });
  }
}

async function againAfterChange<T>(work: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await work();
    } catch (error) {
      if (!(error instanceof TopicChanged)) throw error;
    }
  }
}

async function withReader<T>(session: Session, topic: string, work: (reader: TopicReader) => Promise<T>): Promise<T> {
  const reader = await TopicReader.open(session, topic);
  try {
    return await session.using(reader, () => work(reader));
  } finally {
    reader.close();
  }
}

export async function* eachRecord(session: Session, reading: Reading): AsyncGenerator<ReadRecord, void> {
  for await (const piece of recordPieces(session, reading)) yield* piece;
}

/** Throws KafkaError MESSAGE_TOO_LARGE when the list would not fit into the heap. */
export async function listRecords(session: Session, reading: Reading): Promise<ReadRecord[]> {
  const room = await heapLimit();
  return withReader(session, reading.topic, (reader) =>
    againAfterChange(async () => {
      const records: ReadRecord[] = [];
      for await (const piece of readOnce(session, reader, { ...reading, room })) records.push(...piece);
      return records;
    }),
  );
}

/** Reads only as far as the first committed record. Throws KafkaError UNKNOWN_TOPIC_OR_PARTITION. */
export function hasRecords(session: Session, topic: string): Promise<boolean> {
  return withReader(session, topic, async (reader) => {
    const counter = new RecordCounter(reader);
    await counter.catchUp(1);
    return counter.count > 0;
  });
}

/** Waits for at least `count` records, and returns the total. The timeout does not cover counting the rest. */
export function waitAndCount(session: Session, topic: string, wait: RecordWait): Promise<number> {
  return withReader(session, topic, async (reader) => {
    const counter = new RecordCounter(reader);
    await waitForCount(session, reader, wait, counter);
    const { count } = counter;
    await counter.catchUp(Number.POSITIVE_INFINITY).catch(noneWithoutTopic);
    // Records deleted after the wait do not lower the result.
    return Math.max(count, counter.count);
  });
}
