/** Requests that ottla answers like Apache Kafka only with `likeKafka`. */

import { expect, test } from 'vitest';
import { ErrorCode } from '../../../../../src/common/protocol/error-codes.ts';
import type { MetadataResponse } from '../../../../../src/common/protocol/messages/03-metadata.ts';
import { createKafka, DEFAULT_FETCH_WAIT } from '../../../../support/kafkajs.ts';
import { RawProducer, stableOffset } from '../../../../support/raw-transactions.ts';
import {
  type BrokerPair,
  expectSameRecording,
  expectSameResponses,
  type RawRequest,
  runningBrokersOf,
  sendRawRequest,
  sendUntilSuccess,
  untilTopicsKnown,
} from '../../../../support/side-by-side.ts';
import { until } from '../../../../support/wait.ts';
import { RUN } from './names.ts';

const FIRST_REQUESTS: readonly RawRequest[] = [
  [22, 4, { transactionalId: null, transactionTimeoutMs: 1000 }],
  [10, 3, { key: 'group', keyType: 0 }],
  [10, 4, { coordinatorKeys: ['transaction'], keyType: 1 }],
  [10, 6, { coordinatorKeys: ['group:AAAAAAAAAAAAAAAAAAAAAQ:0'], keyType: 2 }],
];

export function firstAnswers(pair: BrokerPair): void {
  test('the first producer id and the first coordinator of each kind', async () => {
    await expectSameResponses(pair, FIRST_REQUESTS);
    for (const bootstrap of runningBrokersOf(pair)) {
      for (const request of FIRST_REQUESTS) await sendUntilSuccess(bootstrap, request);
    }
  });
}

export function leniencyAnswers(pair: BrokerPair): void {
  test.each([0, 6, 13])('a new topic, and a deleted one that is named again, in Metadata v%i', (version) =>
    expectSameRecording(pair, async (bootstrap, note) => {
      const name = `new-${version}-${RUN}`;
      const create: RawRequest = [3, version, { topics: [{ name }] }];
      note('a new topic', await sendRawRequest(bootstrap, create));
      await untilTopicsKnown(bootstrap, name);
      note('the second request', await sendRawRequest(bootstrap, create));
      await sendUntilSuccess(bootstrap, [20, 5, { topicNames: [name], timeoutMs: 30_000 }]);
      await until(`${name} is gone`, async () => {
        const request: RawRequest = [3, 9, { topics: [{ name }], allowAutoTopicCreation: false }];
        const { topics } = (await sendRawRequest(bootstrap, request)) as MetadataResponse;
        return topics[0]?.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
      });
      note('a deleted topic', await sendRawRequest(bootstrap, create));
      // Kafka ignores the request while it still waits for the response to the first creation.
      await sendUntilSuccess(bootstrap, create);
    }),
  );

  test("kafkajs's subscribe to a new topic throws", async () => {
    for (const bootstrap of runningBrokersOf(pair)) {
      const consumer = createKafka(bootstrap).consumer({ groupId: 'early', ...DEFAULT_FETCH_WAIT });
      await consumer.connect();
      const subscribed = consumer.subscribe({ topic: `early-${RUN}` }).finally(() => consumer.disconnect());
      await expect(subscribed, bootstrap).rejects.toMatchObject({ type: 'UNKNOWN_TOPIC_OR_PARTITION' });
    }
  });

  test('a commit that does not fit into a batch', () =>
    expectSameRecording(pair, async (bootstrap, note) => {
      const name = `large-commit-${RUN}`;
      await sendUntilSuccess(bootstrap, [3, 9, { topics: [{ name }] }]);
      await stableOffset(bootstrap, name, name);
      const partition = { partitionIndex: 0, committedOffset: 1, committedMetadata: 'x'.repeat(4000) };
      const topics = [{ name, partitions: Array(300).fill(partition) }];
      note(
        'the commit',
        await sendRawRequest(bootstrap, [8, 8, { groupId: name, generationIdOrMemberEpoch: -1, topics }]),
      );
      const producer = await RawProducer.start(bootstrap, name);
      note('the commit in a transaction', await producer.commitOffset(name, name, 1, 5, { topics }));
      await producer.end(false);
      note('the offset', await stableOffset(bootstrap, name, name));
    }));
}
