/** Goal: only a connection that the client closed of its own accord ends a session early, and the doctor notes it. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { systemClock } from '../../../src/common/base/clock.ts';
import { offsetCommitRequest, offsetCommitResponse } from '../../../src/common/protocol/messages/08-offset-commit.ts';
import {
  findCoordinatorRequest,
  findCoordinatorResponse,
} from '../../../src/common/protocol/messages/10-find-coordinator.ts';
import {
  consumerGroupHeartbeatRequest,
  consumerGroupHeartbeatResponse,
} from '../../../src/common/protocol/messages/68-consumer-group-heartbeat.ts';
import { ServerConnection } from '../../../src/server/broker/listeners/connection.ts';
import { TICK_MS } from '../../../src/server/group-coordinator/disconnected-members.ts';
import { ManualClock } from '../../support/clock.ts';
import { hasDiagnostics } from '../../support/listener-modes.ts';
import { type KafkaConnection, readAll } from '../../support/raw-client.ts';
import { skipTime } from '../../support/skip-time.ts';
import { until } from '../../support/wait.ts';
import { brokers } from './harness.ts';

const { withTopic, connect } = brokers();

function join(connection: KafkaConnection, memberId: string) {
  const fields = { groupId: 'g', rebalanceTimeoutMs: 60_000, subscribedTopicNames: ['t'], topicPartitions: [] };
  return connection.send(consumerGroupHeartbeatRequest, consumerGroupHeartbeatResponse, 1, { ...fields, memberId });
}

/** Gives the timers of the grace periods a clock of their own. */
function graceClock(): ManualClock {
  const [manual, { schedule }] = [new ManualClock(), systemClock];
  systemClock.schedule = (delayMs, run, isBackground) =>
    delayMs === TICK_MS ? manual.schedule(delayMs, run) : schedule(delayMs, run, isBackground);
  onTestFinished(() => void Object.assign(systemClock, { schedule }));
  return manual;
}

async function withMember(likeKafka = false) {
  const { broker, connection } = await withTopic({ likeKafka });
  const grace = graceClock();
  await connection.send(findCoordinatorRequest, findCoordinatorResponse, 3, { key: 'g' });
  await until('the member has joined', async () => (await join(connection, 'first')).errorCode === 0);
  /** Ends the first member's connection, and tells whether a second member gets the partition with its join. */
  const isReplaced = async () => {
    connection.socket.end();
    await connection.closed;
    const second = await connect(broker);
    await second.send(findCoordinatorRequest, findCoordinatorResponse, 3, { key: 'g' });
    grace.advance(1200);
    return (await join(second, 'second')).assignment?.topicPartitions.length === 1;
  };
  return { broker, connection, isReplaced, grace };
}

if (hasDiagnostics())
  test('the doctor notes for a while that the application did not leave, and how long Kafka waits', async () => {
    const { broker, isReplaced } = await withMember();
    expect(await isReplaced()).toBe(true);
    const notes = async () => (await broker.doctor()).filter(({ rule }) => rule === 'relies-on-kindness');
    expect(await notes()).toMatchObject([
      {
        severity: 'note',
        about: { group: 'g' },
        sentence: expect.stringMatching(/"raw" .*did not leave group "g".* 45 s/),
      },
    ]);
    skipTime(3_600_000);
    expect(await notes()).toEqual([]);
  });

if (hasDiagnostics())
  test('when the member was alive, the doctor says that its connection was lost, and does not blame it', async () => {
    const { broker, isReplaced } = await withMember();
    expect(await isReplaced()).toBe(true);
    await join(await connect(broker), 'first');
    const notes = (await broker.doctor()).filter(({ rule }) => rule === 'relies-on-kindness');
    expect(notes).toMatchObject([{ severity: 'note', about: { group: 'g', client: 'raw' } }]);
    expect(notes[0]?.sentence).toMatch(/lost its connection while it was running.* keep their sessions/);
    expect(notes[0]?.sentence).not.toMatch(/did not leave|close the consumer/);
  });

if (hasDiagnostics())
  test.each([
    ['before the restarts', true],
    ['after the restarts', false],
    ['never', false],
  ])('when a record is written %s, restarts without leaving are a crash loop: %s', async (written, isCrashLoop) => {
    let { broker, connection, grace } = await withMember();
    await connection.send(offsetCommitRequest, offsetCommitResponse, 9, {
      groupId: 'g',
      memberId: 'first',
      generationIdOrMemberEpoch: 2,
      topics: [{ name: 't', partitions: [{ partitionIndex: 0, committedOffset: 0 }] }],
    });
    if (written === 'before the restarts') await broker.produce('t', ['a']);
    for (const memberId of ['second', 'third', 'fourth']) {
      connection.socket.end();
      await connection.closed;
      connection = await connect(broker);
      await connection.send(findCoordinatorRequest, findCoordinatorResponse, 3, { key: 'g' });
      skipTime(5000);
      grace.advance(5000);
      await join(connection, memberId);
    }
    if (written === 'after the restarts') await broker.produce('t', ['a']);
    expect((await broker.doctor()).some(({ rule }) => rule === 'member-crashes')).toBe(isCrashLoop);
  });

test('with likeKafka, the member keeps its session', async () => {
  expect(await (await withMember(true)).isReplaced()).toBe(false);
});

test.each([
  ['raw', false],
  ['another', true],
])(
  'while the client "%s" fetches, the member is replaced after the short grace period: %s',
  async (clientId, expected) => {
    const { broker, isReplaced } = await withMember();
    await readAll(Object.assign(await connect(broker), { clientId }), 't', 0);
    expect(await isReplaced()).toBe(expected);
  },
);

test('a member that has not lost all its connections outlasts the short grace period', async () => {
  const { broker, isReplaced } = await withMember();
  await (await connect(broker)).send(findCoordinatorRequest, findCoordinatorResponse, 3, { key: 'g' });
  skipTime(10);
  expect(await isReplaced()).toBe(false);
});

test('a client with the same id that fetches from another address does not extend the grace period', async () => {
  const { broker, isReplaced } = await withMember();
  const reads = vi.spyOn(ServerConnection.prototype, 'onBytesRead');
  onTestFinished(() => reads.mockRestore());
  const fetching = await connect(broker);
  await readAll(fetching, 't', 0);
  for (const { info } of reads.mock.contexts as ServerConnection[])
    if (info.lastFetchMs >= 0) Object.assign(info, { remoteAddress: '127.0.0.2' });
  expect(await isReplaced()).toBe(true);
});

test.each([
  ['a test broker', { keepAlive: false }, [100, 3500]],
  ['a default broker', {}, [5000, 5000]],
])('on %s, a reconnect leads to a heartbeat interval that outlasts a stall', async (_, options, expected) => {
  const { broker, connection } = await withTopic(options);
  await connection.send(findCoordinatorRequest, findCoordinatorResponse, 3, { key: 'g' });
  await until('the member has joined', async () => (await join(connection, 'first')).errorCode === 0);
  const before = await join(connection, 'first');
  connection.socket.end();
  await connection.closed;
  const after = await join(await connect(broker), 'first');
  expect([before, after].map(({ heartbeatIntervalMs }) => heartbeatIntervalMs)).toEqual(expected);
});

test('the member keeps its session when the broker closes the connection', async () => {
  const { connection, isReplaced } = await withMember();
  connection.socket.write(Buffer.from('ffffffff00000000', 'hex'));
  await connection.closed;
  expect(await isReplaced()).toBe(false);
});

test.each([{ disconnect: true }, { silence: true }, { error: 'NOT_COORDINATOR' }] as const)(
  'the member keeps its session after the fault %j',
  async (action) => {
    const { broker, connection, isReplaced } = await withMember();
    await broker.fault({ api: 'ConsumerGroupHeartbeat', times: 1, ...action });
    join(connection, 'first').catch(() => {});
    expect(await isReplaced()).toBe(false);
  },
);

test('a fault from which the member has recovered does not protect it', async () => {
  const { broker, connection, isReplaced } = await withMember();
  await broker.fault({ api: 'ConsumerGroupHeartbeat', times: 1, error: 'NOT_COORDINATOR' });
  for (const _ of ['fails', 'succeeds']) await join(connection, 'first');
  expect(await isReplaced()).toBe(true);
});
