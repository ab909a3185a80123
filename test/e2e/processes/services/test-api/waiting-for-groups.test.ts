/** Goal: a wait for a group never succeeds because something went wrong, and a member that asks for nothing does not fail it. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { alterConsumerGroupOffsets } from '../../../../../src/client/admin/groups/group-offsets.ts';
import { Fetcher } from '../../../../../src/client/consumer/fetcher.ts';
import type { Broker } from '../../../../../src/index.ts';
import { readGroupStatus } from '../../../../../src/services/test-api/groups/status.ts';
import type { FlowEvent } from '../../../../../src/services/web-ui/flow/api.ts';
import { brokers } from '../../../../server/broker/harness.ts';
import { EventReader } from '../../../../services/web-ui/event-reader.ts';
import { ottla } from '../../../../support/built-ottla.ts';
import { createKafka } from '../../../../support/kafkajs.ts';
import { sendRawRequest } from '../../../../support/side-by-side.ts';
import { LONG_TIMEOUT, until } from '../../../../support/wait.ts';

const { start } = brokers();
const SHORT = { timeoutMs: 300 };

/** Starts a consumer that begins at the end, unless `poison` is given: then it reads from the start and ends at that value. */
async function consume({ bootstrapServers }: Broker, groupId: string, poison?: string): Promise<string[]> {
  const kafka = createKafka(bootstrapServers);
  const retry = { retries: 0, restartOnFailure: async () => false };
  const consumer = kafka.consumer({ groupId, maxWaitTimeInMs: 50, retry });
  onTestFinished(() => consumer.disconnect());
  const seen: string[] = [];
  await consumer.subscribe({ topic: 'orders', fromBeginning: poison !== undefined });
  void consumer.run({
    eachMessage: async ({ message }) => {
      if (String(message.value) === poison) throw new Error('poison');
      seen.push(String(message.value));
    },
  });
  return seen;
}

/** Joins with the new protocol, or leaves with the epoch -1. The member never asks for offsets or records. */
function heartbeat({ bootstrapServers }: Broker, memberEpoch: number, memberId = 'm'): Promise<unknown> {
  return until('the heartbeat is accepted', async () => {
    const joining = { rebalanceTimeoutMs: 5000, topicPartitions: [], subscribedTopicNames: ['orders'] };
    await sendRawRequest(bootstrapServers, [10, 2, { key: 'idle' }]);
    const body = { groupId: 'idle', memberId, memberEpoch, ...(memberEpoch === 0 && joining) };
    return ((await sendRawRequest(bootstrapServers, [68, 1, body])) as { errorCode: number }).errorCode === 0;
  });
}

test('the record after the wait arrives, although the consumer gets its position late', async () => {
  const broker = await start({ topics: ['orders'] });
  // The delay is longer than the wait's patience with a member that does not ask.
  await broker.fault({ api: 'ListOffsets', delayMs: 3000, times: 1 });
  const seen = await consume(broker, 'billing');
  await broker.waitForGroup('billing', LONG_TIMEOUT);
  await broker.produce('orders', ['first']);
  await until('the record arrives', () => seen.includes('first'));
});

test('the fetches of another group with the same client id are no position', async () => {
  const broker = await start({ topics: ['orders'] });
  await consume(broker, 'audit');
  await broker.waitForGroup('audit', LONG_TIMEOUT);
  const fault = await broker.fault({ api: 'ListOffsets', silence: true });
  await consume(broker, 'billing');
  await fault.waitForHits(1, LONG_TIMEOUT);
  await until('the wait names the fault', () =>
    broker.waitForGroup('billing', SHORT).then(
      () => Promise.reject(new Error('the wait has succeeded')),
      ({ message }) => message.includes('a fault keeps the group billing from its position in orders-0'),
    ),
  );
  await fault.remove();
  await broker.waitForGroup('billing', LONG_TIMEOUT);
});

test('a member that never asks for a position passes, with a short and with a long time limit', async () => {
  const broker = await start({ topics: ['orders'] });
  await heartbeat(broker, 0);
  await until('the short wait passes', () =>
    broker.waitForGroup('idle', SHORT).then(
      () => true,
      () => false,
    ),
  );
  await expect(broker.waitForGroup('idle', { members: 1, timeoutMs: 3_600_000 })).resolves.toBeUndefined();
});

test('a crash does not make the lag 0, and the failure shows the status', async () => {
  const records = [{ value: 'good', partition: 0 }];
  const broker = await start({ topics: [{ name: 'orders', partitions: 2, records }] });
  await consume(broker, 'sender', 'poison');
  await broker.waitForGroup('sender', { lag: 0, ...LONG_TIMEOUT });
  await broker.produce(
    'orders',
    ['poison', 'unread'].map((value) => ({ value, partition: 1 })),
  );
  await broker.waitForGroup('sender', { members: 0, ...LONG_TIMEOUT });
  const failure = () =>
    broker.waitForGroup('sender', { lag: 0, ...SHORT }).then(
      () => 'passed',
      ({ message }) => message,
    );
  await expect
    .poll(failure, { timeout: 60_000 })
    .toMatch(/and lag 2, expected lag 0[\s\S]*Group sender has no active members.* Lag: 2/);
  await broker.waitForGroup('sender', { lag: 2, ...LONG_TIMEOUT });
});

test('ottla topics and the flow link a group to the topic in which it has ended before its first commit', async () => {
  const broker = await start({ page: true, topics: [{ name: 'orders', records: ['poison'] }] });
  await consume(broker, 'sender', 'poison');
  const readers = async () => {
    const { stdout } = await ottla('ottla', ['topics', '--bootstrap-server', broker.bootstrapServers, '--output=json']);
    return JSON.parse(stdout)[0].readBy;
  };
  const verdict = { kind: 'stopped', topics: ['orders'] };
  await expect.poll(readers, { timeout: 60_000 }).toMatchObject([{ group: 'sender', lag: 1, verdict }]);
  const events = await EventReader.open(`${broker.url}/_/flow/live`);
  const edges = async () => (await events.next<FlowEvent | null>('flow'))?.edges;
  await expect
    .poll(edges, { timeout: 60_000 })
    .toMatchObject([{ topic: 'orders', group: 'sender', verdict: { kind: 'stopped' } }]);
  await events.close();
});

test('a topic counts in which the group has had partitions and has no commit, until the broker is cleared', async () => {
  const broker = await start({ topics: [{ name: 'orders', records: ['a'] }, 'other'] });
  const { client } = await Fetcher.create(new Map([['bootstrap.servers', broker.bootstrapServers]]), {});
  onTestFinished(() => client.close());
  await heartbeat(broker, 0);
  await heartbeat(broker, -1);
  await alterConsumerGroupOffsets(client, 'idle', [{ topic: 'other', partition: 0, offset: 0 }]);
  const failure = () =>
    broker.waitForGroup('idle', { lag: 0, ...SHORT }).then(
      () => 'passed',
      ({ message }) => message,
    );
  await expect.poll(failure, { timeout: 60_000 }).toContain('and lag 1, expected lag 0');
  await broker.clear();
  await broker.produce('orders', ['b']);
  await alterConsumerGroupOffsets(client, 'idle', [{ topic: 'other', partition: 0, offset: 0 }]);
  await broker.waitForGroup('idle', { lag: 0, ...LONG_TIMEOUT });
});

// A wait closes its client when its time is over, also in the middle of a look.
test('the lag is unknown, and not 0, when the client is closed before a leader has told its end', async () => {
  const broker = await start({ topics: [{ name: 'orders', records: ['a'] }] });
  const { client } = await Fetcher.create(new Map([['bootstrap.servers', broker.bootstrapServers]]), {});
  onTestFinished(() => client.close());
  await alterConsumerGroupOffsets(client, 'idle', [{ topic: 'orders', partition: 0, offset: 0 }]);
  expect(await readGroupStatus(client, 'idle', { lag: 0 })).toMatchObject({ lag: 1 });
  const assign = client.assignNode.bind(client);
  vi.spyOn(client, 'assignNode').mockImplementation((choice, deadlineMs, callName, ...rest) => {
    if (callName.startsWith('listOffsets')) client.close();
    return assign(choice, deadlineMs, callName, ...rest);
  });
  expect(await readGroupStatus(client, 'idle', { lag: 0 })).toEqual({ state: 'Empty', members: 0, lag: undefined });
});

test('a failure tells why old records count, and has no status of another group', async () => {
  const broker = await start({ topics: [{ name: 'orders', records: ['old'] }] });
  await broker.seed({ groups: [{ id: 'stopped', offsets: { orders: 0 } }] });
  await heartbeat(broker, 0);
  const failure = () => broker.waitForGroup('idle', { lag: 0, ...SHORT }).then(String, String);
  const message = await until('the wait tells the lag and a verdict', async () => {
    const text = await failure();
    return text.includes('and lag 1') && text.includes('The doctor finds') && text;
  });
  expect(message).toContain('expected lag 0 (a partition without a commit counts with all its records)');
  expect(message).not.toContain('Group stopped');
});
