/** Measures the time from sending a record until a waiting consumer has it, with the same client for both brokers. */

import { fetchRequest, fetchResponse } from '../src/common/protocol/messages/01-fetch.ts';
import { createTopicsRequest, createTopicsResponse } from '../src/common/protocol/messages/19-create-topics.ts';
import { connectTo, type KafkaConnection, produceBatch } from '../test/support/raw-client.ts';
import { until } from '../test/support/wait.ts';
import { inTurns, percentile, type Row, startBroker } from './support.ts';

const RECORDS = 2000;

async function first(producer: KafkaConnection): Promise<number | undefined> {
  return await produceBatch(producer, 'latency', 0, ['first']).catch(() => undefined);
}

/** The times of 2,000 records with acks=all. The topic `latency` is created if it is missing, and this broker must lead it. */
export async function latencies(bootstrap: string): Promise<number[]> {
  const producer = await connectTo(bootstrap);
  const consumer = await connectTo(bootstrap);
  await producer.send(createTopicsRequest, createTopicsResponse, 5, {
    topics: [{ name: 'latency', numPartitions: 1, replicationFactor: 1 }],
    timeoutMs: 10_000,
  });
  // Apache Kafka responds before the partition has a leader.
  let offset = 0;
  await until('a first record is taken', async () => {
    offset = ((await first(producer)) ?? -1) + 1;
    return offset > 0;
  });
  const found: number[] = [];
  for (let i = 0; i < RECORDS + 500; i++) {
    const expected = offset;
    const fetched = (async () => {
      for (;;) {
        const topics = [
          { topic: 'latency', partitions: [{ partition: 0, fetchOffset: expected, partitionMaxBytes: 1 << 20 }] },
        ];
        const response = await consumer.send(fetchRequest, fetchResponse, 11, { maxWaitMs: 500, minBytes: 1, topics });
        if ((response.responses[0]?.partitions[0]?.records?.length ?? 0) > 0) return performance.now();
      }
    })();
    // The fetch must already wait at the broker when the record is sent.
    await new Promise((resolve) => setTimeout(resolve, 1));
    const sent = performance.now();
    offset = (await produceBatch(producer, 'latency', 0, ['x'.repeat(100)])) + 1;
    const arrived = await fetched;
    if (i >= 500) found.push(arrived - sent);
  }
  producer.close();
  consumer.close();
  return found;
}

export async function endToEndLatency(runs: number): Promise<Row[]> {
  const both = await inTurns(runs, 0, async (system) => {
    const broker = await startBroker(system);
    return await latencies(broker.bootstrap).finally(() => broker.stop());
  });
  return [
    { name: 'end-to-end latency p50', unit: 'ms', ...both((found) => percentile(found, 0.5)) },
    { name: 'end-to-end latency p99', unit: 'ms', ...both((found) => percentile(found, 0.99)) },
  ];
}
