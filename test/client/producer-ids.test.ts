/** Goal: clients keep all 64 bits of the producer ids that other brokers assign. */
import { describe, expect, onTestFinished, test } from 'vitest';
import { tool } from '../../src/cli/kafka/transactions/command.ts';
import { BatchFilter } from '../../src/client/consumer/batch-filter.ts';
import { Producer } from '../../src/client/producer/producer.ts';
import { type ExactInt64, toExactInt64 } from '../../src/common/base/java/exact-int64.ts';
import { ApiKey } from '../../src/common/protocol/api-keys.ts';
import { produceRequest } from '../../src/common/protocol/messages/00-produce.ts';
import { addPartitionsToTxnRequest } from '../../src/common/protocol/messages/24-add-partitions-to-txn.ts';
import { endTxnRequest } from '../../src/common/protocol/messages/26-end-txn.ts';
import { writeTxnMarkersRequest } from '../../src/common/protocol/messages/27-write-txn-markers.ts';
import { BatchBuilder } from '../../src/common/records/batch-builder.ts';
import { runCaptured } from '../support/tool-io.ts';
import { FakeCluster, quickSettings } from './fake-cluster.ts';

async function brokerThatAssigns(producerId: ExactInt64) {
  const cluster = await FakeCluster.start(1);
  onTestFinished(() => cluster.close());
  cluster.topics.push({ name: 't', topicId: 'AAAAAAAAAAAAAAAAAAAAAg', leaders: [1] });
  const broker = cluster.broker(1);
  const topics = [{ name: 't', partitions: [{ partitionIndex: 0, activeProducers: [{ producerId }] }] }];
  return broker
    .script(ApiKey.FindCoordinator, () => ({
      coordinators: [{ key: 'x', nodeId: 1, host: '127.0.0.1', port: broker.port }],
    }))
    .script(ApiKey.InitProducerId, () => ({ producerId }))
    .script(ApiKey.AddPartitionsToTxn, () => ({}))
    .script(ApiKey.Produce, () => ({ responses: [{ name: 't', partitionResponses: [{ index: 0 }] }] }))
    .script(ApiKey.EndTxn, () => ({}))
    .script(ApiKey.DescribeProducers, () => ({ topics }))
    .script(ApiKey.ListTransactions, () => ({
      transactionStates: [{ transactionalId: 'x', producerId, transactionState: 'Ongoing' }],
    }))
    .script(ApiKey.DescribeTransactions, () => ({
      transactionStates: [{ transactionalId: 'x', producerId, transactionState: 'Ongoing' }],
    }))
    .script(ApiKey.WriteTxnMarkers, () => ({ markers: [{ producerId, topics }] }));
}

test('an id is a number in JSON as long as that is exact', () => {
  expect(JSON.stringify([2n ** 53n - 1n, 2n ** 53n].map(toExactInt64))).toBe('[9007199254740991,"9007199254740992"]');
});

describe.each([2n ** 53n, 2n ** 62n + 1n, 2n ** 63n - 1n])('the id %s', (bits) => {
  const producerId = toExactInt64(bits);

  test('is in every request of a transaction', async () => {
    const broker = await brokerThatAssigns(producerId);
    const producer = await Producer.create(quickSettings(broker.address, { 'transactional.id': 'x' }));
    onTestFinished(() => producer.close(0));
    await producer.connectTopic('t');
    await producer.transactions?.init();
    producer.transactions?.begin();
    producer.send('t', { key: null, value: null });
    await producer.transactions?.commit();
    expect(broker.bodies(produceRequest)[0]?.topicData[0]?.partitionData[0]?.records?.readBigInt64BE(43)).toBe(bits);
    expect(broker.bodies(addPartitionsToTxnRequest)).toMatchObject([{ v3AndBelowProducerId: producerId }]);
    expect(broker.bodies(endTxnRequest)).toMatchObject([{ producerId }]);
  });

  test('of an aborted transaction does not hide the records of the id below it', () => {
    const filter = new BatchFilter([{ producerId, firstOffset: 0 }]);
    const isVisible = (id: bigint): boolean => {
      const builder = new BatchBuilder();
      builder.appendKeyedSlice(0, Buffer.alloc(0), 0, -1, 0, -1);
      return filter.hasVisibleRecords(builder.finish({ producerId: toExactInt64(id), isTransactional: true }), 0);
    };
    expect([bits, bits - 1n].map(isVisible)).toEqual([false, true]);
  });

  test('is printed and accepted by kafka-transactions', async () => {
    const broker = await brokerThatAssigns(producerId);
    const run = (line: string) => runCaptured(tool, ['--bootstrap-server', broker.address, ...line.split(' ')]);
    for (const line of ['list', 'describe --transactional-id x', 'describe-producers --topic t --partition 0'])
      expect((await run(line)).stdout, line).toContain(String(bits));
    const abort = `abort --topic t --partition 0 --producer-id ${bits} --producer-epoch 0 --coordinator-epoch 0`;
    expect((await run(abort)).code).toBe(0);
    expect(broker.bodies(writeTxnMarkersRequest)).toMatchObject([{ markers: [{ producerId }] }]);
  });
});
