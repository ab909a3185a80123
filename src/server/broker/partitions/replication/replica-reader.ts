/** Reads from any replica of a partition, as a consumer does. */
import { EMPTY_BUFFER } from '../../../../common/base/bytes.ts';
import { tunable } from '../../../../common/base/simulation-hooks.ts';
import type { NodeChannel } from '../../../../common/network/node-network.ts';
import { ErrorCode } from '../../../../common/protocol/error-codes.ts';
import { type FetchResponse, fetchRequest, fetchResponse } from '../../../../common/protocol/messages/01-fetch.ts';
import { listOffsetsRequest, listOffsetsResponse } from '../../../../common/protocol/messages/02-list-offsets.ts';
import * as recordBatch from '../../../../common/records/record-batch.ts';
import { EARLIEST_TIMESTAMP } from '../../../log/partition-log-types.ts';
import type { Partition } from '../partition.ts';

/** The first version in which a consumer can read from any replica, not only from the leader (KIP-392). */
const FIRST_VERSION_WITH_ANY_REPLICA = 11;
const CONSUMER_REPLICA_ID = -1;
/** A follower answers ListOffsets only for this id. */
const DEBUGGING_REPLICA_ID = -2;
const NO_SESSION = -1;
const FETCH_BYTES = 8 * 1024 * 1024;

type PartitionData = FetchResponse['responses'][number]['partitions'][number];

/** `unknown` after any error that does not show damage. */
export type ReplicaHealth = 'whole' | 'damaged' | 'unknown';

export class ReplicaReader {
  readonly #partition: Partition;
  readonly #channel: Pick<NodeChannel, 'send' | 'close'>;
  readonly #timeoutMs: number;

  constructor(partition: Partition, channel: Pick<NodeChannel, 'send' | 'close'>, timeoutMs: number) {
    this.#partition = partition;
    this.#channel = channel;
    this.#timeoutMs = timeoutMs;
  }

  fetch(fetchOffset: number, done: (data: PartitionData | undefined, error: Error | undefined) => void): void {
    const { topic, topicId, partition } = this.#partition;
    const partitions = [{ partition, fetchOffset, partitionMaxBytes: tunable('repairBytesPerStep', FETCH_BYTES) }];
    this.#channel.send(
      fetchRequest,
      fetchResponse,
      {
        replicaId: CONSUMER_REPLICA_ID,
        maxWaitMs: 0,
        maxBytes: FETCH_BYTES,
        sessionEpoch: NO_SESSION,
        topics: [{ topicId, topic, partitions }],
      },
      this.#timeoutMs,
      ({ response, error }) => done(response?.responses[0]?.partitions[0], error),
      FIRST_VERSION_WITH_ANY_REPLICA,
    );
  }

  /** Reads all offsets that the local log has. The other broker may not know its damage before somebody reads it. */
  checkHealth(done: (health: ReplicaHealth) => void): void {
    const { topic, partition, log } = this.#partition;
    const readFrom = (offset: number): void =>
      this.fetch(offset, (data) => {
        const records = data?.records ?? EMPTY_BUFFER;
        const last = [...recordBatch.batchesIn(records)].at(-1);
        const nextOffset = last === undefined ? Infinity : recordBatch.lastOffset(records, last) + 1;
        if (data?.errorCode !== ErrorCode.NONE)
          done(data?.errorCode === ErrorCode.CORRUPT_MESSAGE ? 'damaged' : 'unknown');
        else if (nextOffset >= Math.min(log.logEndOffset, data.highWatermark)) done('whole');
        else readFrom(nextOffset);
      });
    const topics = [{ name: topic, partitions: [{ partitionIndex: partition, timestamp: EARLIEST_TIMESTAMP }] }];
    const request = { replicaId: DEBUGGING_REPLICA_ID, topics };
    this.#channel.send(listOffsetsRequest, listOffsetsResponse, request, this.#timeoutMs, ({ response }) => {
      const start = response?.topics[0]?.partitions[0];
      if (start?.errorCode === ErrorCode.NONE) readFrom(start.offset);
      else done('unknown');
    });
  }

  close(): void {
    this.#channel.close();
  }
}
