/** Goal: the wait for new topics ends only when every broker knows them and each leader serves its partitions. */
import { expect, onTestFinished, test } from 'vitest';
import { waitUntilTopicsKnown } from '../../src/client/admin/topics/known-topics.ts';
import { KafkaClient } from '../../src/client/client.ts';
import { ErrorCode } from '../../src/common/protocol/error-codes.ts';
import { listOffsetsRequest, listOffsetsResponse } from '../../src/common/protocol/messages/02-list-offsets.ts';
import { metadataRequest, metadataResponse } from '../../src/common/protocol/messages/03-metadata.ts';
import { FakeCluster } from './fake-cluster.ts';

/** Three brokers. Broker 1 leads a partition of `orders`, and the other partition has no leader. */
async function start(offsetErrors: number[] = []) {
  const cluster = await FakeCluster.start(3);
  cluster.topics.push({ name: 'orders', topicId: `${'A'.repeat(20)}Bg`, leaders: [1, -1] });
  cluster.broker(1).on(listOffsetsRequest, listOffsetsResponse, () => ({
    topics: [{ name: 'orders', partitions: [{ partitionIndex: 0, errorCode: offsetErrors.shift() ?? 0 }] }],
  }));
  const client = await KafkaClient.create('admin', new Map([['bootstrap.servers', cluster.bootstrap]]));
  onTestFinished(() => {
    client.close();
    return cluster.close();
  });
  /** Lets broker 3 answer with the errors first. */
  const answerFirst = (errors: number[]): void =>
    void cluster.broker(3).on(metadataRequest, metadataResponse, ({ topics }) => {
      const metadata = cluster.metadata(topics?.map(({ name }) => name ?? ''));
      const errorCode = topics?.length ? errors.shift() : undefined;
      return errorCode === undefined ? metadata : { ...metadata, topics: [{ name: 'orders', errorCode }] };
    });
  return { client, answerFirst };
}

test('waits for a broker that leads nothing and learns of the topic late', async () => {
  const { client, answerFirst } = await start();
  const errors = Array(3).fill(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  answerFirst(errors);
  await waitUntilTopicsKnown(client, ['orders']);
  expect(errors).toEqual([]);
});

test('waits for a leader that has not opened its log', async () => {
  const errors = [ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, ErrorCode.NOT_LEADER_OR_FOLLOWER];
  const { client } = await start(errors);
  await waitUntilTopicsKnown(client, ['orders']);
  expect(errors).toEqual([]);
});

test('an error response ends the wait, and brokers that are not named are not asked', async () => {
  const { client, answerFirst } = await start();
  answerFirst([ErrorCode.TOPIC_AUTHORIZATION_FAILED]);
  await waitUntilTopicsKnown(client, ['orders'], { brokerIds: [1, 2] });
  await expect(waitUntilTopicsKnown(client, ['orders'])).rejects.toMatchObject({
    errorName: 'TOPIC_AUTHORIZATION_FAILED',
  });
});

test('the wait for a topic that never comes ends at its time limit', async () => {
  const { client } = await start();
  await expect(waitUntilTopicsKnown(client, ['missing'], { timeoutMs: 100 })).rejects.toMatchObject({
    errorName: 'REQUEST_TIMED_OUT',
  });
});
