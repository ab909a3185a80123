/** Goal: the doctor inside a broker says why records of a share group wait, come back or get lost. */
import { afterEach, expect, test } from 'vitest';
import { AcknowledgeType } from '../../../src/server/share/partition/acknowledgement.ts';
import type { Diagnosis } from '../../../src/services/web-ui/api.ts';
import { brokers } from '../../server/broker/harness.ts';
import { ottla } from '../../support/ottla.ts';
import { RawProducer } from '../../support/raw-transactions.ts';
import { ShareQueue } from '../../support/share-queue.ts';
import { sendRawRequest, sendUntilSuccess } from '../../support/side-by-side.ts';
import { until } from '../../support/wait.ts';
import { findingOf, practice } from './harness.ts';

const { start } = brokers();
const { call } = practice();
const queues: ShareQueue[] = [];
afterEach(() => {
  for (const queue of queues.splice(0)) queue.close();
});

/** The share group `jobs` with one member. */
async function setUp(groupConfigs: Record<string, string> = {}) {
  const { bootstrapServers, url } = await start({ page: true });
  const queue = await new ShareQueue(bootstrapServers, 'jobs').create(groupConfigs);
  queues.push(queue);
  await sendUntilSuccess(bootstrapServers, [10, 3, { key: 'jobs' }]);
  const heartbeat = (memberEpoch: number) =>
    sendRawRequest(bootstrapServers, [
      76,
      1,
      { groupId: 'jobs', memberId: 'a', memberEpoch, subscribedTopicNames: ['jobs'] },
    ]);
  await until('the member has the topic', async () => JSON.stringify(await heartbeat(0)).includes(queue.topicId));
  const problems = async () => {
    const { findings } = (await (await fetch(`${url}/_/doctor?now`)).json()) as Diagnosis;
    return findings.filter(({ severity }) => severity !== 'note');
  };
  return { bootstrapServers, queue, member: await queue.member('a'), heartbeat, problems };
}

test('unfinished records are a problem only without members', async () => {
  const { queue, member, heartbeat, problems } = await setUp();
  await queue.produce([3]);
  await member.acquire();
  await member.acknowledge({}, [0, 2, AcknowledgeType.release, AcknowledgeType.accept, AcknowledgeType.release]);
  expect(await problems()).toEqual([]);
  await heartbeat(-1);
  const { sentence } = await findingOf('group-without-members', problems);
  expect(sentence).toMatch(/^Group jobs has no active members\. Lag: 2.* Its last member raw /);
});

test('records wait for a stopped group that has not yet stored a start offset', async () => {
  const { queue, heartbeat, problems } = await setUp();
  await heartbeat(-1);
  await queue.produce([3]);
  const sentence = expect.stringMatching(/^Group jobs has no active members\. Lag: 3.* Its last member raw /);
  expect(await problems()).toMatchObject([{ sentence }]);
});

test('a dead-letter topic with a forbidden name is reported after a letter was dropped', async () => {
  const { queue, member, problems } = await setUp({ 'errors.deadletterqueue.topic.name': 'failed' });
  await queue.createTopic('failed', { configs: [{ name: 'errors.deadletterqueue.group.enable', value: 'true' }] });
  await queue.produce([1]);
  await member.acquire();
  await member.acknowledge({}, [0, 0, AcknowledgeType.reject]);
  expect((await findingOf('dead-letters-refused', problems)).sentence).toContain('does not start with "dlq."');
});

test('the command of the doctor allows dead letters in a topic that exists', async () => {
  const { queue, member, problems } = await setUp({ 'errors.deadletterqueue.topic.name': 'dlq.jobs' });
  await queue.createTopic('dlq.jobs', {});
  await queue.produce([1]);
  await member.acquire();
  await member.acknowledge({}, [0, 0, AcknowledgeType.reject]);
  const { command } = await findingOf('dead-letters-dropped', problems);
  expect(await ottla(`topics ${command?.split(' topics ')[1]}`)).toMatchObject({ code: 0 });
  await expect.poll(problems).toEqual([]);
});

test('a record that keeps coming back is reported', async () => {
  const { queue, member, problems } = await setUp();
  await queue.produce([1]);
  for (let delivery = 1; delivery <= 3; delivery++) {
    expect(await problems()).toEqual([]);
    await member.acquire();
    await member.acknowledge({}, [0, 0, AcknowledgeType.release]);
  }
  const { sentence, command } = await findingOf('record-comes-back', problems);
  expect(sentence).toMatch(/jobs-0 offset 0: 3 of 5 deliveries.* no dead-letter topic/);
  expect(command).toMatch(/ottla consume .* jobs --partition 0 --offset 0 --max 1$/);
});

test('dead letters are dropped until their topic is created', async () => {
  const { queue, member, heartbeat, problems } = await setUp({ 'errors.deadletterqueue.topic.name': 'dlq.jobs' });
  await queue.produce([1]);
  await member.acquire();
  // The broker forgets the dropped letter when the last member has gone.
  await member.acknowledge({ shareSessionEpoch: -1 }, [0, 0, AcknowledgeType.reject]);
  await heartbeat(-1);
  const { severity, sentence, command } = await findingOf('dead-letters-dropped', problems);
  expect(severity).toBe('problem');
  expect(sentence).toContain('topic dlq.jobs does not exist');
  expect(command).toContain('topics create dlq.jobs -c errors.deadletterqueue.group.enable=true');
  await queue.createTopic('dlq.jobs', { configs: [{ name: 'errors.deadletterqueue.group.enable', value: 'true' }] });
  await expect.poll(problems).toEqual([]);
});

test.each([
  ['read_committed', [{ rule: 'held-by-transaction', command: expect.stringContaining('--transactionalId payer') }]],
  ['read_uncommitted', [{ rule: 'group-unclear', severity: 'note' }]],
])('an open transaction is blamed only under read_committed: share.isolation.level=%s', async (level, expected) => {
  const { bootstrapServers, member } = await setUp({ 'share.isolation.level': level });
  await (await RawProducer.start(bootstrapServers, 'payer')).untilWritten('jobs', 'open');
  await member.fetch({ maxWaitMs: 0 });
  const { doctor, skip } = await call(bootstrapServers);
  skip(6000);
  expect(await doctor.examineGroup('jobs')).toMatchObject(expected);
});
