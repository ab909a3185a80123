/** Goal: the helpers for test suites wait for share groups and clear them, as they do with consumer groups. */
import { expect, onTestFinished, test } from 'vitest';
import { brokers } from '../server/broker/harness.ts';
import { ShareQueue } from '../support/share-queue.ts';
import { sendRawRequest, sendUntilSuccess } from '../support/side-by-side.ts';
import { LONG_TIMEOUT } from '../support/wait.ts';

const { start } = brokers();
const ACCEPT = 1;

test('waitForGroup waits for partitions and acknowledgements, and clear removes the lag and the empty group', async () => {
  const broker = await start();
  const queue = await new ShareQueue(broker.bootstrapServers, 'jobs').create();
  onTestFinished(() => queue.close());
  const beat = (memberEpoch: number) =>
    sendUntilSuccess(queue.bootstrap, [
      76,
      1,
      { groupId: 'jobs', memberId: 'a', memberEpoch, subscribedTopicNames: ['jobs'] },
    ]);
  await sendUntilSuccess(queue.bootstrap, [10, 6, { coordinatorKeys: ['jobs'] }]);
  await queue.produce([5]);
  await beat(0);
  await expect(broker.waitForGroup('jobs', { timeoutMs: 200 })).rejects.toThrow('the group jobs');
  await beat(2);
  await broker.waitForGroup('jobs', { members: 1, lag: 5, ...LONG_TIMEOUT });
  await expect(broker.waitForGroup('jobs', { lag: 4, timeoutMs: 200 })).rejects.toThrow('the group jobs');
  const member = await queue.member('a');
  await member.acquire();
  await member.acknowledge({}, [1, 3, ACCEPT]);
  await broker.waitForGroup('jobs', { lag: 2, ...LONG_TIMEOUT });
  await broker.clear();
  await broker.waitForGroup('jobs', { members: 1, lag: 0, ...LONG_TIMEOUT });
  await beat(-1);
  await broker.clear();
  expect(await sendRawRequest(queue.bootstrap, [16, 5, {}])).toMatchObject({ groups: [] });
});
