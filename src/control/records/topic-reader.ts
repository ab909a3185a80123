import { KafkaError } from '../../base/kafka-error.ts';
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

const POLL_MS = 50;
/** A fetch cannot wait for a topic that does not exist. */
const TOPIC_POLL_MS = 2;
/** A broker answers one request of a connection at a time, so a fetch that waits delays the next one for another partition. */
const FETCH_WAIT_MS = 5;
/** The leader of a new topic may not serve it yet. */
const RETRY_MS = 5;

/** Reads one topic from its start and continues with new records. */
export class TopicReader {
  readonly #topic: string;
  readonly #fetcher: Fetcher;
  readonly #session: Session;
  readonly #records: ReadRecord[] = [];
  /** The records that may have a schema and are not decoded yet. */
  #encoded: ReadRecord[] = [];
  #decoder: Promise<TopicDecoder> | undefined;
  #partitions: TopicPartition[] = [];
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
      ['auto.offset.reset', 'earliest'],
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

  /** Reads all present records. Throws KafkaError UNKNOWN_TOPIC_OR_PARTITION when there is no such topic. */
  async readAll(): Promise<ReadRecord[]> {
    if (this.#partitions.length === 0) await this.#findPartitions();
    const ends = await this.#offsets(OffsetSpec.LATEST);
    for (;;) {
      const isBehind = this.#partitions.some(({ topic, partition }) => {
        return (
          (this.#fetcher.position(topic, partition) ?? 0) < (ends.get(partitionName(topic, partition))?.offset ?? 0)
        );
      });
      if (!isBehind) break;
      await this.#poll(POLL_MS);
    }
    await this.#decode();
    return inOrderOfTime(this.#records);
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
    return this.#partitions.some(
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
    if (this.#partitions.length === 0) await this.#fetcher.client.sleep(TOPIC_POLL_MS);
    else await this.#poll(POLL_MS);
  }

  async #poll(timeoutMs: number): Promise<void> {
    await this.#fetcher.poll(timeoutMs, (cursor, _topic, partition) => {
      const record = new ReadRecord(cursor, partition);
      this.#records.push(record);
      if (record.mayHaveSchema) this.#encoded.push(record);
    });
  }

  async #findPartitions(): Promise<void> {
    const topic = this.#topic;
    const description = (await describeTopics(this.#fetcher.client, [topic])).get(topic);
    if (description === undefined || description instanceof KafkaError) {
      if (description?.errorName === 'REQUEST_TIMED_OUT') throw description;
      throw new KafkaError(description?.errorName ?? 'UNKNOWN_TOPIC_OR_PARTITION', `there is no topic ${topic}`);
    }
    const partitions = description.partitions.map(({ partition }) => ({ topic, partition }));
    const starts = await this.#offsets(OffsetSpec.EARLIEST, partitions);
    this.#partitions = partitions;
    const startOf = ({ partition }: TopicPartition) => starts.get(partitionName(topic, partition))?.offset ?? 0;
    this.#fetcher.assign(this.#partitions.map((found) => ({ ...found, offset: startOf(found) })));
  }

  async #offsets(timestamp: number, partitions = this.#partitions) {
    return allSucceeded(await listOffsetsAt(this.#client, partitions, timestamp, { readCommitted: true }));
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
