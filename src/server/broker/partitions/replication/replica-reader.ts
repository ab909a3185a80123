/** Reads from any replica of a partition, as a consumer does. */
import { EMPTY_BUFFER } from '../../../../common/base/bytes.ts';
import { KafkaError } from '../../../../common/base/kafka-error.ts';
import { tunable } from '../../../../common/base/simulation-hooks.ts';
import type { NodeChannel } from '../../../../common/network/node-network.ts';
import { ErrorCode } from '../../../../common/protocol/error-codes.ts';
import { type FetchResponse, fetchRequest, fetchResponse } from '../../../../common/protocol/messages/01-fetch.ts';
import { listOffsetsRequest, listOffsetsResponse } from '../../../../common/protocol/messages/02-list-offsets.ts';
import * as recordBatch from '../../../../common/records/record-batch.ts';
import { EARLIEST_TIMESTAMP, type ReadResult } from '../../../log/partition-log-types.ts';
import type { LogCorruption } from '../../../log/recovery/log-corruption.ts';
import type { FetchIsolation, Partition } from '../partition.ts';

/** Replication needs this version too. A consumer can read from any replica in it (KIP-392). */
const FIRST_VERSION_WITH_REPLICA_STATE = 15;
const CONSUMER_REPLICA_ID = -1;
/** A follower answers ListOffsets only for this id. A repair that fetches with it reads beyond the high watermark. */
export const DEBUGGING_REPLICA_ID = -2;
const NO_SESSION = -1;
const FETCH_BYTES = 8 * 1024 * 1024;

type PartitionData = FetchResponse['responses'][number]['partitions'][number];
type FetchCallback = (data: PartitionData | undefined, error: Error | undefined) => void;

/** `unknown` after any error that does not show damage. */
export type ReplicaHealth = 'whole' | 'damaged' | 'unknown';

export const repairClientId = (nodeId: number): string => `broker-${nodeId}-repair`;
export const isRepairClient = (clientId: string): boolean => /^broker-\d+-repair$/.test(clientId);

/** Throws CORRUPT_MESSAGE when a read has skipped lost records, as it does in a compacted log. A repair would take that for compaction. */
export function throwIfSkipped(
  partition: Partition,
  fetchOffset: number,
  isolation: FetchIsolation,
  read: ReadResult,
): void {
  const { log } = partition;
  const endOffset = read.sizeBytes > 0 ? read.baseOffset : partition.endOffset(isolation);
  const isSkipped = ({ kind, firstOffset, nextOffset, mayBeCompacted }: LogCorruption): boolean =>
    kind === 'missing' && !mayBeCompacted && nextOffset > fetchOffset && firstOffset < endOffset;
  if (log.corruptions.some(isSkipped))
    throw new KafkaError('CORRUPT_MESSAGE', `${log.directory} has lost records after offset ${fetchOffset}`);
}

export class ReplicaReader {
  readonly #partition: Partition;
  readonly #channel: Pick<NodeChannel, 'send' | 'close'>;
  readonly #timeoutMs: number;

  constructor(partition: Partition, channel: Pick<NodeChannel, 'send' | 'close'>, timeoutMs: number) {
    this.#partition = partition;
    this.#channel = channel;
    this.#timeoutMs = timeoutMs;
  }

  /** Reads committed records. */
  fetch(fetchOffset: number, done: FetchCallback): void {
    this.#fetchAs(CONSUMER_REPLICA_ID, fetchOffset, done);
  }

  #fetchAs(replicaId: number, fetchOffset: number, done: FetchCallback): void {
    const { topic, topicId, partition } = this.#partition;
    const partitions = [{ partition, fetchOffset, partitionMaxBytes: tunable('repairBytesPerStep', FETCH_BYTES) }];
    this.#channel.send(
      fetchRequest,
      fetchResponse,
      {
        replicaState: { replicaId },
        maxWaitMs: 0,
        maxBytes: FETCH_BYTES,
        sessionEpoch: NO_SESSION,
        topics: [{ topicId, topic, partitions }],
      },
      this.#timeoutMs,
      ({ response, error }) => done(response?.responses[0]?.partitions[0], error),
      FIRST_VERSION_WITH_REPLICA_STATE,
    );
  }

  /**
   * Reads all offsets that the local log has. The other broker may not know its damage before somebody reads it, and its high
   * watermark may be outdated after a restart.
   */
  checkHealth(done: (health: ReplicaHealth) => void): void {
    const { topic, partition, log } = this.#partition;
    const readFrom = (offset: number): void =>
      this.#fetchAs(DEBUGGING_REPLICA_ID, offset, (data) => {
        const records = data?.records ?? EMPTY_BUFFER;
        const batches = [...recordBatch.batchesIn(records)];
        const last = batches.at(-1);
        const nextOffset = last === undefined ? Infinity : recordBatch.lastOffset(records, last) + 1;
        // A broker does not check batches again that it has written or checked before.
        const isDamaged = (at: number): boolean =>
          recordBatch.baseOffset(records, at) < log.logEndOffset && !recordBatch.hasValidCrc(records, at);
        if (data?.errorCode !== ErrorCode.NONE)
          done(data?.errorCode === ErrorCode.CORRUPT_MESSAGE ? 'damaged' : 'unknown');
        else if (batches.some(isDamaged)) done('damaged');
        else if (nextOffset >= log.logEndOffset) done('whole');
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
