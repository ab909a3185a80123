import { KafkaError } from '../../base/kafka-error.ts';
import type { Uuid } from '../../base/uuid.ts';
import { describeTopics } from '../../client/admin/topics/describe-topics.ts';
import { listOffsetsAt, OffsetSpec } from '../../client/admin/topics/offsets.ts';
import { Fetcher } from '../../client/consumer/fetcher.ts';
import type { KafkaClient } from '../../client/index.ts';
import { allSucceeded } from '../../client/results.ts';
import { partitionName, type TopicPartition } from '../../client/types.ts';
import type { TopicDecoder } from '../../registry/index.ts';
import type { Session } from '../session.ts';
import { ReadRecord } from './records.ts';
import { openDecoder } from './schemas.ts';

export const POLL_MS = 50;
/** A fetch cannot wait for a topic that does not exist. */
const TOPIC_POLL_MS = 2;
/** A broker answers one request of a connection at a time, so a fetch that waits delays the next one for another partition. */
const FETCH_WAIT_MS = 5;
/** The leader of a new topic may not serve it yet. */
const RETRY_MS = 5;

/** A topic as it was at one look. */
interface Outline {
  readonly topicId: Uuid;
  readonly partitions: readonly OutlinedPartition[];
}

interface OutlinedPartition extends TopicPartition {
  readonly startOffset: number;
  /** The last stable offset. */
  readonly endOffset: number;
  /** A log is only truncated when its leader epoch changes. */
  readonly leaderEpoch: number;
}

/** True when the topic has only got new records. Compaction leaves no trace in an outline. */
function hasOnlyGrown(before: Outline | undefined, after: Outline): boolean {
  if (before?.topicId !== after.topicId || before.partitions.length !== after.partitions.length) return false;
  return before.partitions.every(({ startOffset, leaderEpoch }, i) => {
    return startOffset === after.partitions[i]?.startOffset && leaderEpoch === after.partitions[i].leaderEpoch;
  });
}

/** Reads one topic from its start and continues with new records. After any other change of the topic, it starts again. */
export class TopicReader {
  readonly #topic: string;
  readonly #fetcher: Fetcher;
  readonly #session: Session;
  #records: ReadRecord[] = [];
  /** The records that may have a schema and are not decoded yet. */
  #encoded: ReadRecord[] = [];
  #decoder: Promise<TopicDecoder> | undefined;
  /** The outline to which the records belong; undefined while nothing is assigned. */
  #outline: Outline | undefined;
  /** The client for offsets. While a wait fetches, it has its own connections. */
  #client: KafkaClient;

  private constructor(topic: string, fetcher: Fetcher, session: Session) {
    this.#topic = topic;
    this.#session = session;
    this.#fetcher = fetcher;
    this.#client = fetcher.client;
  }

  /** Creates a reader, passes it to `use`, and closes it afterwards. */
  static async using<T>(session: Session, topic: string, use: (reader: TopicReader) => Promise<T>): Promise<T> {
    const settings = new Map([
      ...session.clientProperties,
      ['isolation.level', 'read_committed'],
      ['auto.offset.reset', 'none'],
      ['allow.auto.create.topics', 'false'],
      ['fetch.max.wait.ms', String(FETCH_WAIT_MS)],
      ['retry.backoff.ms', String(RETRY_MS)],
    ]);
    const fetcher = await Fetcher.create(settings, { environment: session.clientEnvironment });
    const reader = new TopicReader(topic, fetcher, session);
    try {
      return await session.using(reader, () => use(reader));
    } finally {
      reader.close();
    }
  }

  /** Ends the reader; a running call fails. */
  close(): void {
    this.#fetcher.close();
    void this.#decoder?.then(
      (decoder) => decoder.close(),
      () => {},
    );
  }

  /**
   * Reads all present records. Those of earlier calls stay in the result when compaction has removed them, until {@link forget}.
   * Throws KafkaError UNKNOWN_TOPIC_OR_PARTITION when there is no such topic.
   */
  async readAll(): Promise<ReadRecord[]> {
    let goal = await this.#look();
    while (this.#outline === undefined || this.#isBehind(goal)) {
      if (this.#outline !== undefined && (await this.#poll())) continue;
      // The goal may be gone with its records. Otherwise it stays, so that a busy topic is read to an end.
      const before = this.#outline;
      const present = await this.#look();
      if (!hasOnlyGrown(before, present)) goal = present;
    }
    await this.#decode();
    return inOrderOfTime(this.#records);
  }

  /** Drops the records, so that the next {@link readAll} reads the topic from its start. */
  forget(): void {
    this.#outline = undefined;
    this.#records = [];
    this.#encoded = [];
  }

  #isBehind({ partitions }: Outline): boolean {
    return partitions.some(
      ({ topic, partition, endOffset }) => (this.#fetcher.position(topic, partition) ?? 0) < endOffset,
    );
  }

  async #decode(): Promise<void> {
    const records = this.#encoded;
    this.#encoded = [];
    if (records.length === 0) return;
    this.#decoder ??= openDecoder(this.#session);
    for (const record of records) await record.decode(this.#topic, await this.#decoder);
  }

  /** True when the last fetch has seen records that {@link readAll} could not read: a transaction holds them back. */
  get isHeldBack(): boolean {
    const fetcher = this.#fetcher;
    return fetcher.assignment.some(
      ({ topic, partition }) => fetcher.highWatermark(topic, partition) > (fetcher.position(topic, partition) ?? 0),
    );
  }

  /** Waits a short time for more records. */
  async waitForMore(): Promise<void> {
    if (this.#client === this.#fetcher.client) {
      this.#client = this.#fetcher.client.apart;
      // It connects now, and not when the record has come.
      await this.#client.refreshNodes();
    }
    if (this.#outline === undefined) await this.#fetcher.client.sleep(TOPIC_POLL_MS);
    else await this.#poll();
  }

  /** Returns true when it has read further records. */
  async #poll(): Promise<boolean> {
    try {
      const count = await this.#fetcher.poll(POLL_MS, (cursor, _topic, partition) => {
        const record = new ReadRecord(cursor, partition);
        this.#records.push(record);
        if (record.mayHaveSchema) this.#encoded.push(record);
      });
      if (count === 0) return false;
      // The fetcher keeps its positions in a new topic of the same name.
      if (this.#fetcher.client.metadata.topics.get(this.#topic)?.topicId === this.#outline?.topicId) return true;
    } catch (error) {
      if (!(error instanceof KafkaError) || error.errorName !== 'OFFSET_OUT_OF_RANGE') throw error;
    }
    this.forget();
    return false;
  }

  /** Gets the present outline, and starts again unless the topic has only grown. */
  async #look(): Promise<Outline> {
    let present: Outline | undefined;
    while (present === undefined) present = await this.#readOutline();
    if (!hasOnlyGrown(this.#outline, present)) {
      this.forget();
      this.#fetcher.assign(
        present.partitions.map(({ topic, partition, startOffset }) => ({ topic, partition, offset: startOffset })),
      );
    }
    this.#outline = present;
    return present;
  }

  /** Returns undefined when the topic was replaced meanwhile. */
  async #readOutline(): Promise<Outline | undefined> {
    const { topicId, partitions } = await this.#describe();
    const offsetsAt = async (timestamp: number) =>
      allSucceeded(await listOffsetsAt(this.#client, partitions, timestamp, { readCommitted: true }));
    const asked = Promise.all([offsetsAt(OffsetSpec.EARLIEST), offsetsAt(OffsetSpec.LATEST)]);
    // The client asks for the offsets of a deleted topic until its time is over.
    const answered = () => Promise.race([asked, this.#client.sleep(POLL_MS)]);
    while ((await answered()) === undefined) if ((await this.#describe()).topicId !== topicId) return undefined;
    const [starts, ends] = await asked;
    const outlined = partitions.map(({ topic, partition }) => {
      const name = partitionName(topic, partition);
      const { offset: endOffset = 0, leaderEpoch = -1 } = ends.get(name) ?? {};
      return { topic, partition, startOffset: starts.get(name)?.offset ?? 0, endOffset, leaderEpoch };
    });
    return { topicId, partitions: outlined };
  }

  async #describe(): Promise<{ topicId: Uuid; partitions: TopicPartition[] }> {
    const topic = this.#topic;
    const description = (await describeTopics(this.#client, [topic])).get(topic);
    if (description === undefined || description instanceof KafkaError) {
      if (description?.errorName === 'REQUEST_TIMED_OUT') throw description;
      this.forget();
      this.#fetcher.assign([]);
      throw new KafkaError(description?.errorName ?? 'UNKNOWN_TOPIC_OR_PARTITION', `there is no topic ${topic}`);
    }
    const partitions = description.partitions.map(({ partition }) => ({ topic, partition }));
    return { topicId: description.topicId, partitions };
  }
}

/** Merges the records of several partitions by time. Records of one partition stay in the order of their offsets. */
function inOrderOfTime(records: readonly ReadRecord[]): ReadRecord[] {
  const sorted = [...records].sort((a, b) => a.partition - b.partition || a.offset - b.offset);
  let latestMs = 0;
  const placed = sorted.map((record, i) => {
    const isFirst = sorted[i - 1]?.partition !== record.partition;
    latestMs = isFirst ? record.timestamp : Math.max(latestMs, record.timestamp);
    return { record, atMs: latestMs };
  });
  return placed.sort((a, b) => a.atMs - b.atMs).map(({ record }) => record);
}
