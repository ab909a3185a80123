/** Goal: a corrupt marker or a failed partition neither breaks nor falsifies the count of records. */
import { expect, test } from 'vitest';
import { fetchCommitted, findGaps } from '../../../src/admin/inspect/offset-gaps.ts';
import { KafkaClient } from '../../../src/client/index.ts';
import { buildEndTransactionMarker } from '../../../src/common/records/control-record.ts';
import { BATCH_HEADER_SIZE } from '../../../src/common/records/record-batch.ts';
import { startBroker } from '../../../src/index.ts';
import { batchOf, withByte } from '../../support/batches.ts';

test('a marker with a corrupt record still ends its aborted transaction', () => {
  const producer = { producerId: 7, producerEpoch: 0 };
  const data = () => batchOf(['a'], { ...producer, isTransactional: true });
  const marker = buildEndTransactionMarker(0, { ...producer, coordinatorEpoch: 0, isCommit: false });
  const batches = [data(), withByte(marker, BATCH_HEADER_SIZE, 0x7e), data()];
  for (const [offset, batch] of batches.entries()) batch.writeBigInt64BE(BigInt(offset));
  const fetched = { records: Buffer.concat(batches), abortedTransactions: [{ producerId: 7, firstOffset: 0 }] };
  const gaps: string[] = [];
  expect(findGaps(fetched as never, 0, (start, end) => gaps.push(`${start}-${end}`))).toBe(3);
  expect(gaps).toEqual(['0-1', '1-2']);
});

test('a partition with a fetch error has no result', async ({ onTestFinished }) => {
  const broker = await startBroker({ topics: ['a', 'b'] });
  onTestFinished(() => broker.close());
  const client = await KafkaClient.create('admin', new Map([['bootstrap.servers', broker.bootstrapServers]]));
  onTestFinished(() => client.close());
  await client.fetchMetadata(['a', 'b'], Date.now() + 60_000);
  const backlogs = [
    { topic: 'a', partition: 0, offset: 0 },
    { topic: 'b', partition: 0, offset: 99 },
  ];
  const results = await fetchCommitted(client, backlogs, { maxBytes: 1024, partitionMaxBytes: 1024 });
  expect([...results.keys()]).toEqual(['a-0']);
});
