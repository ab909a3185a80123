/** Goal: the records that a share group drops at its delivery limit leave a trace, until `restore` or `clear`. */
import { expect, onTestFinished, test } from 'vitest';
import { AcknowledgeType } from '../../../src/server/share/partition/acknowledgement.ts';
import { brokerWith } from '../../services/test-api/snapshots/harness.ts';
import { ShareQueue } from '../../support/share-queue.ts';
import { sendRawRequest, sendUntilSuccess } from '../../support/side-by-side.ts';
import { until } from '../../support/wait.ts';

const { accept, release, reject } = AcknowledgeType;

/** The member of the group `jobs` has accepted offset 0, and holds 1 and 2 in their last delivery. */
async function lastDelivery(configs: Record<string, string> = {}) {
  const broker = await brokerWith();
  const { bootstrapServers } = broker;
  const queue = await new ShareQueue(bootstrapServers, 'jobs').create({
    'share.delivery.count.limit': '2',
    ...configs,
  });
  onTestFinished(() => queue.close());
  await sendUntilSuccess(bootstrapServers, [10, 3, { key: 'jobs' }]);
  const heartbeat = (memberEpoch: number) =>
    sendRawRequest(bootstrapServers, [
      76,
      1,
      { groupId: 'jobs', memberId: 'a', memberEpoch, subscribedTopicNames: ['jobs'] },
    ]);
  await until('the member has the topic', async () => JSON.stringify(await heartbeat(0)).includes(queue.topicId));
  const state = await broker.remember();
  const member = await queue.member('a');
  await queue.produce([1, 1, 1]);
  expect(await member.acquire()).toMatch(/^0-.*2#1$/);
  await member.acknowledge({}, [0, 2, accept, release, release]);
  expect(await member.acquire()).toMatch(/^1-.*2#2$/);
  const drops = async () => (await broker.doctor()).filter(({ rule }) => rule === 'records-dropped');
  return { broker, state, queue, member, heartbeat, drops };
}

test('released records are named, also after the member has gone and come back', async () => {
  const { queue, member, heartbeat, drops } = await lastDelivery();
  expect(await drops()).toEqual([]);
  await member.acknowledge({}, [1, 2, release]);
  const found = {
    severity: 'warning',
    about: { group: 'jobs', topic: 'jobs', partition: 0 },
    sentence: expect.stringMatching(
      /^Share group jobs has dropped 2 records of jobs-0, the first at offset 1, .* 2 deliveries/,
    ),
    command: expect.stringMatching(/consume .*jobs --partition 0 --offset 1 --max 1/),
  };
  expect(await drops()).toMatchObject([found]);
  await member.acknowledge({ shareSessionEpoch: -1 });
  await heartbeat(-1);
  expect(await drops()).toMatchObject([found]);
  await heartbeat(0);
  await queue.produce([1]);
  await (await queue.member('a')).acquire();
  expect(await drops()).toMatchObject([found]);
});

test('a record whose last lock ends is dropped, too', async () => {
  const { member, drops } = await lastDelivery();
  await member.acknowledge({ shareSessionEpoch: -1 }, [1, 1, accept]);
  await expect.poll(drops).toMatchObject([{ sentence: expect.stringContaining('1 record of jobs-0, at offset 2,') }]);
});

test('records that are accepted or rejected in their last delivery are not dropped', async () => {
  const { broker, member, drops } = await lastDelivery();
  await member.acknowledge({}, [1, 2, accept, reject]);
  expect(await drops()).toEqual([]);
  expect(JSON.stringify(await broker.doctor())).toContain('is caught up');
});

test('dead letters are not dropped', async () => {
  const { queue, member, drops } = await lastDelivery({ 'errors.deadletterqueue.topic.name': 'dlq.jobs' });
  await queue.createTopic('dlq.jobs', { configs: [{ name: 'errors.deadletterqueue.group.enable', value: 'true' }] });
  await member.acknowledge({}, [1, 2, release]);
  await queue.deadLetters(2);
  expect(await drops()).toEqual([]);
});

test.each(['restore', 'clear'])('%s forgets the drops, also of a record that is still locked', async (call) => {
  const { broker, state, member, drops } = await lastDelivery();
  await member.acknowledge({}, [1, 1, release]);
  expect(await drops()).toHaveLength(1);
  await (call === 'clear' ? broker.clear() : broker.restore(state, { timeoutMs: 0 }));
  await member.acknowledge({}, [2, 2, release]);
  expect(await drops()).toEqual([]);
});
