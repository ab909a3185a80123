import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { ErrorCode, errorNameOf } from '../../../common/protocol/error-codes.ts';
import { fetchRequest, fetchResponse } from '../../../common/protocol/messages/01-fetch.ts';
import { listOffsetsRequest, listOffsetsResponse } from '../../../common/protocol/messages/02-list-offsets.ts';
import type { DecodedFields, Fields, InputFields, MessageSchema } from '../../../common/protocol/schema.ts';
import { batchesIn, lastOffset } from '../../../common/records/record-batch.ts';
import { forEachRecord, type RecordCursor } from '../../../common/records/record-cursor.ts';
import type { TopicImage } from '../../metadata/metadata-image.ts';
import type { BrokerChannel } from './broker-channel.ts';

const LATEST_TIMESTAMP = -1;
const EARLIEST_TIMESTAMP = -2;
/** With this replica id, ListOffsets returns the log end offset instead of the high watermark. */
const DEBUGGING_CONSUMER = -2;
const NO_SESSION = -1;
const FETCH_BYTES = 1024 * 1024;
/** The time for the high watermark to reach the log end offset. */
const FETCH_WAIT_MS = 200;

/** Reads the records of a topic from its leaders. Each scan continues where the previous one ended. */
export class TopicScan {
  readBytes = 0;
  readonly #channel: BrokerChannel;
  /** The next offset to read, by partition. */
  readonly #positions = new Map<number, number>();
  #rewindTimestamp = Number.POSITIVE_INFINITY;

  constructor(channel: BrokerChannel) {
    this.#channel = channel;
  }

  /** Makes the next scan include all records from this timestamp on. Records without one may be anywhere. */
  rewindTo(timestamp: number): void {
    this.#rewindTimestamp = Math.min(this.#rewindTimestamp, timestamp < 0 ? EARLIEST_TIMESTAMP : timestamp);
  }

  /**
   * Visits the records up to the current log end offsets, while `isNeeded` returns true. Throws KafkaError when a partition cannot
   * be read to its end.
   */
  async run(topic: TopicImage, visit: (record: RecordCursor) => void, isNeeded: () => boolean): Promise<void> {
    const timestamp = this.#rewindTimestamp;
    this.#rewindTimestamp = Number.POSITIVE_INFINITY;
    try {
      const ends = await this.#listOffsets(topic, LATEST_TIMESTAMP);
      const starts = Number.isFinite(timestamp) ? await this.#listOffsets(topic, timestamp) : undefined;
      for (const [partition, end] of ends) {
        // A partition without a position is newer than the previous scan.
        const position = this.#positions.get(partition) ?? (starts === undefined ? 0 : end);
        let offset = Math.min(position, starts?.get(partition) ?? end, end);
        while (offset < end && isNeeded()) offset = await this.#read(topic, partition, offset, visit);
        this.#positions.set(partition, offset);
      }
    } catch (error) {
      this.rewindTo(timestamp);
      throw error;
    }
  }

  /** The offsets by partition, without the partitions that have no record from the timestamp on. */
  async #listOffsets({ name, partitions: all }: TopicImage, timestamp: number): Promise<Map<number, number>> {
    const byLeader = new Map<number, { partitionIndex: number; currentLeaderEpoch: number; timestamp: number }[]>();
    for (const [partitionIndex, { leader, leaderEpoch: currentLeaderEpoch }] of all.entries())
      getOrInsert(byLeader, leader, () => []).push({ partitionIndex, currentLeaderEpoch, timestamp });
    const offsets = new Map<number, number>();
    for (const [leader, partitions] of byLeader) {
      const request = { replicaId: DEBUGGING_CONSUMER, topics: [{ name, partitions }] };
      const { topics } = await this.#send(leader, listOffsetsRequest, listOffsetsResponse, request);
      for (const { partitionIndex, errorCode, offset } of topics[0]?.partitions ?? []) {
        if (errorCode !== ErrorCode.NONE) throw new KafkaError(errorNameOf(errorCode));
        if (offset >= 0) offsets.set(partitionIndex, offset);
      }
    }
    return offsets;
  }

  /** Visits the records of one fetch, and returns the next offset. */
  async #read(topic: TopicImage, partition: number, fetchOffset: number, visit: (record: RecordCursor) => void) {
    const { responses } = await this.#send(topic.partitions[partition]?.leader ?? -1, fetchRequest, fetchResponse, {
      ...{ maxWaitMs: FETCH_WAIT_MS, minBytes: 1, maxBytes: FETCH_BYTES, sessionEpoch: NO_SESSION },
      topics: [
        {
          topicId: topic.id,
          topic: topic.name,
          partitions: [{ partition, fetchOffset, partitionMaxBytes: FETCH_BYTES }],
        },
      ],
    });
    const records = responses[0]?.partitions[0]?.records;
    const lastBatchAt = records ? [...batchesIn(records)].at(-1) : undefined;
    if (!records || lastBatchAt === undefined) throw new KafkaError('OFFSET_NOT_AVAILABLE');
    this.readBytes += records.length;
    forEachRecord(records, (record) => {
      if (record.offset >= fetchOffset) visit(record);
    });
    return lastOffset(records, lastBatchAt) + 1;
  }

  #send<Q extends Fields, P extends Fields>(
    leader: number,
    request: MessageSchema<Q>,
    response: MessageSchema<P>,
    body: InputFields<Q>,
  ): Promise<DecodedFields<P>> {
    return new Promise((resolve, reject) => {
      if (leader < 0) throw new KafkaError('LEADER_NOT_AVAILABLE');
      this.#channel.send(leader, request, response, body, (it) =>
        it instanceof KafkaError ? reject(it) : resolve(it),
      );
    });
  }
}
