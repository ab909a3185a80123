import { KafkaError } from '../../../common/base/kafka-error.ts';
import { downConvert } from '../../../common/records/message-sets/down-conversion.ts';
import { batchSizeBytes } from '../../../common/records/record-batch.ts';
import type { FetchIsolation, Partition, PartitionRead } from '../partitions/partition.ts';
import type { CachedPartition } from '../requests/fetch-partitions.ts';
import type { RequestContext } from '../requests/request-context.ts';
import type { BrokerServices } from '../requests/services.ts';

const FIRST_VERSION_WITH_FORMAT_1 = 2;
/** Older versions get no batch that is larger than their limit for the partition (KIP-74). */
const FIRST_VERSION_WITH_SOFT_LIMIT = 3;
/** Limits the time for which one response keeps other clients waiting. */
const MAX_CONVERTED_BYTES = 8 * 1024 * 1024;

export interface ConvertedRead extends PartitionRead {
  readonly recordCount?: number;
}

/** Reads the partitions of one Fetch request of version 0 to 3, and down-converts their batches. */
export class MessageSetFetch {
  readonly #services: BrokerServices;
  readonly #context: RequestContext;
  /** For the partitions that have batches from the fetch offset on, but no message for this client: the offset after those. */
  readonly #awaitedOffsets = new Map<CachedPartition, number>();
  #budgetBytes = MAX_CONVERTED_BYTES;

  constructor(services: BrokerServices, context: RequestContext) {
    this.#services = services;
    this.#context = context;
  }

  /** The offset for which a long poll waits. The client sees no transaction marker, so it never moves past the last one. */
  awaitedOffset(requested: CachedPartition): number {
    return this.#awaitedOffsets.get(requested) ?? requested.fetchOffset;
  }

  /** `isFirst` is true while the response has no records. Throws KafkaError. */
  read(
    partition: Partition,
    requested: CachedPartition,
    isolation: FetchIsolation,
    maxBytes: number,
    isFirst: boolean,
  ): ConvertedRead {
    const { compressionType, isDownConversionEnabled } = partition.log.config;
    if (compressionType === 'zstd') throw new KafkaError('UNSUPPORTED_COMPRESSION_TYPE', 'zstd needs message format 2');
    if (!isDownConversionEnabled) throw new KafkaError('UNSUPPORTED_VERSION', 'message.downconversion.enable is false');
    const { apiVersion } = this.#context;
    const { buffers } = this.#services.listeners.memory;
    const format = apiVersion >= FIRST_VERSION_WITH_FORMAT_1 ? 1 : 0;
    const limitBytes = Math.max(0, Math.min(maxBytes, this.#budgetBytes));
    for (let offset = requested.fetchOffset; ;) {
      const read = partition.read(offset, -1, isolation, limitBytes, isFirst, buffers.allocate, true);
      const [batches] = read.records?.chunks ?? [];
      if (batches === undefined) return read;
      try {
        if (apiVersion < FIRST_VERSION_WITH_SOFT_LIMIT && batchSizeBytes(batches, 0) > requested.maxBytes) {
          this.#reportLargeBatch(partition, batchSizeBytes(batches, 0), requested.maxBytes);
          this.#awaitedOffsets.set(requested, partition.endOffset(isolation));
          return { ...read, records: undefined };
        }
        const { messageSet, recordCount, nextOffset, uncompressedBytes } = downConvert(
          batches,
          format,
          offset,
          this.#budgetBytes,
          buffers.allocate,
        );
        this.#budgetBytes -= uncompressedBytes;
        if (recordCount > 0) {
          // As in Kafka, the limits of a fetch count the stored bytes.
          const records = { chunks: [messageSet], sizeBytes: batches.length, baseOffset: offset, nextOffset };
          return { ...read, records, recordCount };
        }
        offset = nextOffset;
        this.#awaitedOffsets.set(requested, offset);
      } finally {
        buffers.release(batches);
      }
    }
  }

  /** Kafka has no error for this, so the consumer just gets no records. */
  #reportLargeBatch(partition: Partition, sizeBytes: number, maxBytes: number): void {
    const { diagnostics, logger } = this.#services;
    const { connection, clientId, apiVersion } = this.#context;
    diagnostics.onClientProblem({
      kind: 'old-client',
      client: connection,
      clientId,
      describe: () =>
        `is stuck in ${partition} at a batch of ${sizeBytes} bytes, because Fetch version ${apiVersion} gets none above its fetch size of ${maxBytes}. Raise that size`,
      subject: { topic: partition.topic },
      logger,
    });
  }
}
