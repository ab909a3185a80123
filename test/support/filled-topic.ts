/** Fills a topic with batches of a chosen shape. */
import { produceRequest, produceResponse } from '../../src/common/protocol/messages/00-produce.ts';
import { BatchBuilder } from '../../src/common/records/batch-builder.ts';
import type { CodecName } from '../../src/common/records/compression.ts';
import { connectTo } from './raw-client.ts';

export interface FillOptions {
  readonly partitions: number;
  /** The number of batches, distributed round-robin over the partitions. */
  readonly batches: number;
  readonly recordsInBatch: number;
  readonly codec?: CodecName;
  /** The value and timestamp of a record, by its batch number and its index in the batch. */
  record(batch: number, index: number): readonly [value: Buffer, timestamp: number];
}

/** The broker at this address must lead all partitions of the topic. */
export async function fillTopic(address: string, name: string, options: FillOptions): Promise<void> {
  const { partitions, batches, recordsInBatch, codec = 'none' } = options;
  const connection = await connectTo(address);
  const builder = new BatchBuilder();
  try {
    for (let batch = 0; batch < batches; batch++) {
      for (let i = 0; i < recordsInBatch; i++) {
        const [value, timestamp] = options.record(batch, i);
        builder.append(timestamp, null, value);
      }
      const partitionData = [{ index: batch % partitions, records: builder.finish({ codec }) }];
      const request = { acks: -1, timeoutMs: 60_000, topicData: [{ name, partitionData }] };
      const { responses } = await connection.send(produceRequest, produceResponse, 9, request);
      const errorCode = responses[0]?.partitionResponses[0]?.errorCode;
      if (errorCode !== 0) throw new Error(`a batch for ${name} has got the error ${errorCode}`);
    }
  } finally {
    connection.close();
  }
}
