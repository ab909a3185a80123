/** Goal: the account of a share group outlasts its members, and calls nothing read that a reset or a deletion has taken away. */
import { expect, onTestFinished, test } from 'vitest';
import { unknownRecordsMessage } from '../../../../src/admin/inspect/consumption/messages.ts';
import { consumptionTotalsOf } from '../../../../src/admin/inspect/consumption/totals.ts';
import { KafkaClient } from '../../../../src/client/index.ts';
import { startBroker } from '../../../../src/index.ts';
import { AcknowledgeType } from '../../../../src/server/share/partition/acknowledgement.ts';
import { createGroupPoller } from '../../../../src/services/test-api/groups/status.ts';
import { BROKER_HANDLE, diagnosticsSourceOf } from '../../../../src/services/test-api/remote.ts';
import { ShareQueue } from '../../../support/share-queue.ts';
import { sendRawRequest, sendUntilSuccess } from '../../../support/side-by-side.ts';
import { until } from '../../../support/wait.ts';

const NONE = { read: 0, waiting: 0, skipped: 0, deleted: 0, unknown: 0 };

async function queueWithWorker() {
  const broker = await startBroker();
  const { bootstrapServers } = broker;
  const client = await KafkaClient.create('admin', new Map([['bootstrap.servers', bootstrapServers]]));
  const queue = await new ShareQueue(bootstrapServers, 'jobs').create();
  onTestFinished(async () => {
    queue.close();
    client.close();
    await broker.close();
  });
  const source = diagnosticsSourceOf([Reflect.get(broker, BROKER_HANDLE)]);
  const look = createGroupPoller(client, 'jobs', { lag: 0 }, source);
  await sendUntilSuccess(bootstrapServers, [10, 3, { key: 'jobs' }]);
  /** A member accepts these offsets, and ends. */
  const work = async (memberId: string, first: number, last: number): Promise<void> => {
    const heartbeat = (memberEpoch: number) =>
      sendRawRequest(bootstrapServers, [
        76,
        1,
        { groupId: 'jobs', memberId, memberEpoch, subscribedTopicNames: ['jobs'] },
      ]);
    await until('the member has the topic', async () => JSON.stringify(await heartbeat(0)).includes(queue.topicId));
    const member = await queue.member(memberId);
    await member.acquire();
    await member.acknowledge({ shareSessionEpoch: -1 }, [first, last, AcknowledgeType.accept]);
    await heartbeat(-1);
    await until('the partition is unloaded', async () => (await look()).diagnostics?.shares.length === 0);
  };
  const records = async () => consumptionTotalsOf((await look()).group?.partitions ?? []).records;
  const doubts = async () => unknownRecordsMessage('the group', (await look()).group?.partitions ?? []);
  return { bootstrapServers, queue, work, records, doubts };
}

test('records stay read while members come and go, and a reset makes none read', async () => {
  const { bootstrapServers, queue, work, records } = await queueWithWorker();
  await queue.produce([3]);
  await work('a', 0, 2);
  await queue.produce([2]);
  await work('b', 3, 4);
  await queue.produce([4]);
  expect(await records()).toEqual({ ...NONE, read: 5, waiting: 4 });

  const topics = [{ topicName: 'jobs', partitions: [{ partitionIndex: 0, startOffset: 8 }] }];
  await sendUntilSuccess(bootstrapServers, [91, 0, { groupId: 'jobs', topics }]);
  expect(await records()).toEqual({ ...NONE, read: 5, unknown: 3, waiting: 1 });
  await work('c', 8, 8);
  expect(await records()).toEqual({ ...NONE, read: 1, unknown: 8 });
});

test('records that are deleted while the group is stopped stay in its account', async () => {
  const { bootstrapServers, queue, work, records, doubts } = await queueWithWorker();
  await queue.produce([3]);
  await work('a', 0, 2);
  await queue.produce([4, 1]);
  const topics = [{ name: 'jobs', partitions: [{ partitionIndex: 0, offset: 7 }] }];
  await sendUntilSuccess(bootstrapServers, [21, 2, { topics, timeoutMs: 60_000 }]);
  expect(await doubts()).toMatch(/: they are deleted, and/);
  await work('b', 7, 7);
  expect(await doubts()).toMatch(/: they are deleted, and/);
  const { read, unknown } = await records();
  expect([read, unknown >= 4]).toEqual([1, true]);
});
