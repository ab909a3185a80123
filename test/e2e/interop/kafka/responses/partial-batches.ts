/** Fetches whose byte limit ends inside a batch. */

import { test } from 'vitest';
import type { FetchResponse } from '../../../../../src/common/protocol/messages/01-fetch.ts';
import { batchOf } from '../../../../support/batches.ts';
import { RawProducer, readCommitted } from '../../../../support/raw-transactions.ts';
import { ShareQueue } from '../../../../support/share-queue.ts';
import {
  type Body,
  type BrokerPair,
  expectSameRecording,
  sendRawRequest,
  sendUntilSuccess,
} from '../../../../support/side-by-side.ts';
import { until } from '../../../../support/wait.ts';
import { RUN } from './names.ts';

/** With an old timestamp, the batch after it would start a new segment. */
const BATCH = batchOf(['x'.repeat(30)], {}, RUN);
const SIZE = BATCH.length;
const LIMITS = [1, SIZE - 1, SIZE, SIZE + 1, SIZE + 12, SIZE + 61, 2 * SIZE - 1, 2 * SIZE + 5, 3 * SIZE + 5, 9 * SIZE];
const MIB = 1024 * 1024;

/** Creates a topic with two partitions, and returns the functions that write and read it. */
async function topicAt(bootstrap: string, name: string, configs: readonly Body[] = []) {
  const created = [{ name, numPartitions: 2, replicationFactor: 1, configs }];
  await sendUntilSuccess(bootstrap, [19, 7, { topics: created, timeoutMs: 30_000 }]);
  return {
    async append(index: number, ...batches: Buffer[]): Promise<void> {
      for (const records of batches) {
        const topicData = [{ name, partitionData: [{ index, records }] }];
        await sendUntilSuccess(bootstrap, [0, 9, { acks: -1, timeoutMs: 30_000, topicData }]);
      }
    },
    async fetch(partitionMaxBytes: number, body: Body = {}, fetchOffset = 0, version = 12) {
      const partitions = [0, 1].map((partition) => ({ partition, fetchOffset, partitionMaxBytes }));
      const request = { maxWaitMs: 0, minBytes: 1, maxBytes: MIB, ...body, topics: [{ topic: name, partitions }] };
      return (await sendRawRequest(bootstrap, [1, version, request])) as FetchResponse;
    },
  };
}

export function cutBatchAnswers(pair: BrokerPair): void {
  test('the limits of partitions and of the response', () =>
    expectSameRecording(pair, async (bootstrap, note) => {
      const { append, fetch } = await topicAt(bootstrap, `cut-${RUN}`);
      for (const index of [0, 1]) await append(index, BATCH, BATCH, BATCH);
      for (const limit of LIMITS) {
        note(`partition limit ${limit}`, await fetch(limit));
        note(`the same from offset 1, in version 4`, await fetch(limit, {}, 1, 4));
        note(`the same for a reader of replicas`, await fetch(limit, { replicaId: -2 }));
        note(`response limit ${limit}`, await fetch(MIB, { maxBytes: limit }));
        note(`the same with a partition limit`, await fetch(SIZE + 20, { maxBytes: limit }));
      }
      note('cut bytes count for minBytes', await fetch(SIZE + 20, { minBytes: 2 * SIZE + 40, maxWaitMs: 600_000 }));
      note('after a wait', await fetch(SIZE + 20, { minBytes: MIB, maxWaitMs: 20 }));
    }));

  test('a read ends with its segment', () =>
    expectSameRecording(pair, async (bootstrap, note) => {
      const { append, fetch } = await topicAt(bootstrap, `cut-segment-${RUN}`, [
        { name: 'segment.bytes', value: `${MIB}` },
      ]);
      const large = batchOf(['x'.repeat(400_000)]);
      await append(0, large, large, large);
      await append(1, BATCH);
      for (const limit of [500_000, 900_000]) note(`limit ${limit}`, await fetch(limit));
    }));

  test('a read of committed records ends before an open transaction', () =>
    expectSameRecording(
      pair,
      async (bootstrap, note) => {
        const name = `cut-transaction-${RUN}`;
        const { append, fetch } = await topicAt(bootstrap, name);
        await append(0, BATCH);
        const producer = await RawProducer.start(bootstrap, name);
        await producer.untilWritten(name, 'committed');
        await producer.end(true);
        await until('the marker is written', async () => (await readCommitted(bootstrap, name)).lastStableOffset === 3);
        await producer.untilWritten(name, 'open');
        for (const limit of [...LIMITS, 3 * SIZE - 20]) {
          for (const isolationLevel of [0, 1])
            note(`limit ${limit}, isolation ${isolationLevel}`, await fetch(limit, { isolationLevel }));
        }
        await producer.end(false);
        await until('it is aborted', async () => (await readCommitted(bootstrap, name)).lastStableOffset === 5);
        // For a short read, Kafka also names aborted transactions that start behind its end.
        note('a cut marker', await fetch(4 * SIZE, { isolationLevel: 1 }));
      },
      ['producerId'],
    ));

  test('ShareFetch', () =>
    expectSameRecording(pair, async (bootstrap, note) => {
      const queue = await new ShareQueue(bootstrap, `cut-share-${RUN}`).create();
      await queue.produce(Array(12).fill(1), { value: 'x'.repeat(28) });
      const member = await queue.member('a');
      await member.acquire({ maxBytes: 1 });
      for (const maxBytes of [SIZE + 5, SIZE + 20, SIZE + 70, 2 * SIZE + 5, 2 * SIZE + 70])
        note(`limit ${maxBytes}`, await member.fetch({ maxBytes }));
      note('fewer records than fit', await member.fetch({ maxBytes: 2 * SIZE + 70, maxRecords: 1 }));
      queue.close();
    }));
}
