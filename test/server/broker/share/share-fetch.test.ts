/** Goal: members of a share group wait for records in turn, within the broker's limits, and no record stays locked for ever. */
import { describe, expect, onTestFinished, test } from 'vitest';
import { ErrorCode } from '../../../../src/common/protocol/error-codes.ts';
import { AcknowledgeType } from '../../../../src/server/share/partition/acknowledgement.ts';
import { acquiredText, ShareQueue } from '../../../support/share-queue.ts';
import { sendRawRequest, sendUntilSuccess } from '../../../support/side-by-side.ts';
import { until } from '../../../support/wait.ts';
import { clusters } from '../cluster-harness.ts';

const { accept, release, reject } = AcknowledgeType;
const { startAll } = clusters();
const DEAD_LETTERS = { 'errors.deadletterqueue.topic.name': 'dlq.jobs' };
const AUTO_CREATE = { 'errors.deadletterqueue.auto.create.topics.enable': 'true' };
type Configs = Record<string, string>;

/** Starts brokers, of which the first is the controller. `replicas` are those of the topic `jobs`. */
async function start(group: Configs = {}, broker: Configs = {}, replicas = [1]) {
  const properties = {
    'share.coordinator.state.topic.num.partitions': '1',
    'broker.session.timeout.ms': '20000',
    ...broker,
  };
  const nodes = await startAll(
    replicas.map((id) => ({ id, roles: id === 1 ? 'broker,controller' : 'broker', properties })),
  );
  const node = (id = 1) => nodes.get(id) ?? expect.unreachable();
  const queue = new ShareQueue(node(replicas[0]).bootstrapServers, 'jobs');
  onTestFinished(() => queue.close());
  await queue.create(group, replicas.length > 1 ? { assignments: [{ partitionIndex: 0, brokerIds: replicas }] } : {});
  const { replicaManager, shareDelivery } = node(replicas[0]).internals;
  const untilWaiting = (count: number) =>
    until(
      'the fetches wait',
      () => replicaManager.purgatory.size === count && shareDelivery.describe('jobs').length > 0,
    );
  return { queue, node, untilWaiting, shareDelivery, a: await queue.member('a'), b: await queue.member('b') };
}

const setShareVersion = ({ bootstrap }: ShareQueue, maxVersionLevel: number) =>
  sendUntilSuccess(bootstrap, [
    57,
    1,
    { timeoutMs: 5000, featureUpdates: [{ feature: 'share.version', maxVersionLevel, upgradeType: 2 }] },
  ]);

describe('waiting', () => {
  test('members get new records in the order in which they came, when there are enough bytes', async () => {
    const { queue, a, b, untilWaiting } = await start();
    const first = a.fetch({ minBytes: 100 });
    await untilWaiting(1);
    const second = b.fetch({ minBytes: 100 });
    await untilWaiting(2);
    await queue.produce([1, 1, 1, 1]);
    expect([acquiredText(await first), acquiredText(await second)]).toEqual(['0-1#1', '2-3#1']);
  });

  test('the room in a full window goes to the member that waits, not to the one that made it', async () => {
    const { queue, a, b, untilWaiting } = await start({ 'share.partition.max.record.locks': '100' });
    await queue.produce([100, 100]);
    await a.fetch();
    const waiting = b.fetch();
    await untilWaiting(1);
    expect(acquiredText(await a.fetch({ maxWaitMs: 0 }, [0, 99, accept]))).toBe('');
    expect(acquiredText(await waiting)).toBe('100-199#1');
  });

  test('a waiting member gets the records of an expired lock', async () => {
    const { queue, a, b } = await start(
      { 'share.record.lock.duration.ms': '1000' },
      { 'group.share.min.record.lock.duration.ms': '1000' },
    );
    await queue.produce([2]);
    await a.fetch();
    expect(acquiredText(await b.fetch())).toBe('0-1#2');
  });

  test('a connection that closes during a fetch releases its records and takes no others', async () => {
    const { queue, a, b, untilWaiting, shareDelivery } = await start();
    await queue.produce([2]);
    await a.fetch();
    a.fetch().catch(() => {});
    await untilWaiting(1);
    a.connection.close();
    await until('the group is forgotten', () => shareDelivery.describe('jobs').length === 0);
    await queue.produce([1]);
    expect(acquiredText(await b.fetch())).toBe('0-1#2 2-2#1');
  });

  test('busy partitions take turns', async () => {
    const { queue, a, shareDelivery } = await start({}, { 'num.partitions': '3' });
    await a.fetch({ minBytes: 0 });
    await until('all are loaded', () => shareDelivery.describe('jobs').length === 3);
    for (const index of queue.partitions) await queue.produce([1, 1], { index });
    const served: unknown[] = [];
    for (let i = 0; i < 6; i++)
      served.push((await a.fetch({ maxRecords: 1 })).responses[0]?.partitions[0]?.partitionIndex);
    expect(served).toEqual([0, 1, 2, 0, 1, 2]);
  });

  test('the first fetch of a group gets one partition, as in Kafka; later ones get all', async () => {
    const { queue, a } = await start({}, { 'num.partitions': '3' });
    for (const index of queue.partitions) await queue.produce([2], { index });
    expect([acquiredText(await a.fetch()), acquiredText(await a.fetch())]).toEqual(['0-1#1', '0-1#1 0-1#1']);
  });

  test('the deletion of the topic ends the wait', async () => {
    const { queue, a, untilWaiting } = await start();
    const waiting = a.fetch({ maxWaitMs: 600_000 });
    await untilWaiting(1);
    await sendRawRequest(queue.bootstrap, [20, 4, { topicNames: ['jobs'], timeoutMs: 5000 }]);
    expect((await waiting).responses[0]?.partitions[0]?.errorCode).toBe(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    expect((await a.fetch()).responses[0]?.partitions[0]?.errorCode).toBe(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  });
});

describe('limits', () => {
  test('a response grows with its records, but not beyond the share of the network memory', async () => {
    const { queue, a } = await start(
      {},
      { 'queued.max.request.bytes': '4000000', 'socket.request.max.bytes': '1000000' },
    );
    await queue.produce([1, 1, 1, 1], { value: 'x'.repeat(200_000) });
    expect(acquiredText(await a.fetch())).toBe('0-1#1');
  });

  test('a session beyond the limit is rejected until another one ends', async () => {
    const { a, b } = await start({}, { 'group.share.max.share.sessions': '1', 'group.share.max.size': '1' });
    await a.fetch({ maxWaitMs: 0 });
    expect((await b.fetch({ maxWaitMs: 0 })).errorCode).toBe(ErrorCode.SHARE_SESSION_LIMIT_REACHED);
    expect((await a.fetch({ maxWaitMs: 0, shareSessionEpoch: 0 })).errorCode).toBe(0);
    await a.acknowledge({ shareSessionEpoch: -1 });
    expect((await b.fetch({ maxWaitMs: 0 })).errorCode).toBe(0);
  });

  test('a session cannot collect partitions that do not exist', async () => {
    const { queue, a } = await start();
    queue.partitions = Array.from({ length: 600 }, (_, i) => 1 + i);
    expect((await a.fetch()).errorCode).toBe(0);
    queue.partitions = queue.partitions.map((partition) => partition + 600);
    expect((await a.fetch()).errorCode).toBe(ErrorCode.SHARE_SESSION_NOT_FOUND);
  });

  test('a default outside its bounds stops the start', async () => {
    await expect(start({}, { 'group.share.record.lock.duration.ms': '1000' })).rejects.toThrow(
      'group.share.min.record.lock.duration.ms',
    );
  });

  test('share.version 1 has no dead letters, and 0 no share groups', async () => {
    const { queue, a, shareDelivery } = await start(DEAD_LETTERS);
    await a.fetch({ minBytes: 0 });
    expect(shareDelivery.settings('jobs').deadLetterTopic).toBe('dlq.jobs');
    await setShareVersion(queue, 1);
    await until('dead letters are off', () => shareDelivery.settings('jobs').deadLetterTopic === undefined);
    await setShareVersion(queue, 0);
    await until('the group is forgotten', () => shareDelivery.describe('jobs').length === 0);
    expect((await a.fetch()).errorCode).toBe(ErrorCode.UNSUPPORTED_VERSION);
    expect((await a.acknowledge({})).errorCode).toBe(ErrorCode.UNSUPPORTED_VERSION);
  });
});

test('a deleted group cannot acknowledge, and a new one with its name starts afresh', async () => {
  const { queue, a } = await start();
  await queue.produce([3]);
  await a.fetch();
  await queue.sendStateRequest(86);
  expect((await a.acknowledge({}, [0, 2, accept])).responses[0]?.partitions[0]?.errorCode).toBe(
    ErrorCode.UNKNOWN_SERVER_ERROR,
  );
  await queue.initialize(0, 1);
  expect(acquiredText(await a.fetch())).toBe('1-2#1');
});

describe('dead letters', () => {
  test('the topic is created, and gets the letters of a member that has already gone', async () => {
    const { queue, a } = await start(
      { ...DEAD_LETTERS, 'errors.deadletterqueue.copy.record.enable': 'true' },
      AUTO_CREATE,
    );
    await queue.produce([1500]);
    await a.fetch();
    await a.acknowledge({ shareSessionEpoch: -1 }, [0, 1499, reject]);
    expect((await queue.deadLetters(1500)).map(({ key }) => key)).toEqual(
      Array.from({ length: 1500 }, (_, i) => `k${i}`),
    );
  });

  test.each([
    ['dlq.missing', 'does not exist', true],
    ['jobs', 'does not start with "dlq."', false],
    ['dlq.plain', 'errors.deadletterqueue.group.enable=true', true],
  ])('the group goes on without topic %s, and the reason is shown', async (topic, reason, isConfigMissing) => {
    const { queue, a, shareDelivery } = await start({ 'errors.deadletterqueue.topic.name': topic });
    await queue.createTopic('dlq.plain', {});
    await queue.produce([1]);
    await a.fetch();
    await a.acknowledge({}, [0, 0, reject]);
    const view = await until('the record is done', () =>
      shareDelivery.describe('jobs').find(({ startOffset }) => startOffset === 1),
    );
    expect(view.deadLetterProblem).toContain(reason);
    expect(view.isDeadLetterConfigMissing).toBe(isConfigMissing);
  });
});

describe('on three brokers', () => {
  const REPLICATED = { 'share.coordinator.state.topic.replication.factor': '3' };

  test('a new leader knows what was acknowledged, and sends dead letters to another broker', async () => {
    const { queue, node, a } = await start(DEAD_LETTERS, REPLICATED, [2, 3, 1]);
    const configs = [{ name: 'errors.deadletterqueue.group.enable', value: 'true' }];
    await queue.createTopic('dlq.jobs', { assignments: [{ partitionIndex: 0, brokerIds: [1] }], configs });
    await queue.produce([4]);
    await a.fetch();
    await a.acknowledge({}, [1, 2, accept, release]);
    queue.bootstrap = node(3).bootstrapServers;
    const c = await queue.member('c');
    expect(await c.fetch()).toMatchObject({
      responses: [{ partitions: [{ errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER, currentLeader: { leaderId: 2 } }] }],
      nodeEndpoints: [{ nodeId: 2, port: node(2).port() }],
    });
    await node(2).close();
    expect(await c.acquire()).toBe('0-0#1 2-2#2 3-3#1');
    await c.acknowledge({}, [2, 2, reject]);
    expect((await queue.deadLetters(1, node(1).bootstrapServers))[0]?.headers).toContain('__dlq.errors.offset=2');
  });

  test('a group that started at the end loses no delivered record with its leader', async () => {
    const { queue, node, a } = await start({ 'share.auto.offset.reset': 'latest' }, REPLICATED, [2, 3, 1]);
    await queue.produce([2]);
    await a.fetch({ minBytes: 0 });
    await queue.produce([2]);
    expect(await a.acquire()).toBe('2-3#1');
    await until('the start is stored', async () =>
      JSON.stringify(await queue.sendStateRequest(84)).includes('"startOffset":2'),
    );
    await node(2).close();
    queue.bootstrap = node(3).bootstrapServers;
    expect(await (await queue.member('c')).acquire()).toBe('2-3#1');
  });
});
