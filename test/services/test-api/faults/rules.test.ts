/** Goal: a rule hits the requests that it names and no others, does what it says, and lets go when it is removed. */
import { describe, expect, test } from 'vitest';
import { ErrorCode } from '../../../../src/common/protocol/error-codes.ts';
import { fetchRequest, fetchResponse } from '../../../../src/common/protocol/messages/01-fetch.ts';
import { metadataRequest, metadataResponse } from '../../../../src/common/protocol/messages/03-metadata.ts';
import {
  createTopicsRequest,
  createTopicsResponse,
} from '../../../../src/common/protocol/messages/19-create-topics.ts';
import { type FaultRule, startBroker } from '../../../../src/index.ts';
import { connectTo } from '../../../support/raw-client.ts';
import { acquiredText, ShareQueue } from '../../../support/share-queue.ts';
import { LONG_TIMEOUT, until } from '../../../support/wait.ts';
import { beat, sharedBroker, write } from './harness.ts';

const FOR_EVER_MS = 0x7fffffff;
const error = 'NOT_ENOUGH_REPLICAS';
const warnings: string[] = [];
const shared = sharedBroker({
  topics: [{ name: 'orders', partitions: 2 }, 'audit'],
  keepAlive: true,
  logger: { info() {}, warn: (line) => void warnings.push(line), error() {} },
});
const { connect, values } = shared;
const fault = (rule: FaultRule) => shared.broker.fault(rule);

describe('errors', () => {
  test.each([
    ['before', ['orders-0']],
    ['after', ['orders-0', 'orders-1']],
  ] as const)('%s the effect, one partition fails and the others succeed', async (when, written) => {
    await fault({ api: 'Produce', topic: 'orders', partition: 1, error, when });
    expect(await write(await connect(), ['orders-0', 'orders-1', 'audit-0'])).toEqual(['NONE', error, 'NONE']);
    expect([await values('orders'), await values('audit')]).toEqual([written, ['audit-0']]);
  });

  test('rules for other topics hit one request together, and rules for the same one take turns', async () => {
    await fault({ topic: 'orders', error, times: 1 });
    await fault({ topic: 'orders', error: 'REQUEST_TIMED_OUT', times: 1 });
    await fault({ topic: 'audit', error: 'MESSAGE_TOO_LARGE', times: 1 });
    const connection = await connect();
    const send = () => write(connection, ['orders-0', 'audit-0']);
    expect([await send(), await send(), await send()]).toEqual([
      [error, 'MESSAGE_TOO_LARGE'],
      ['REQUEST_TIMED_OUT', 'NONE'],
      ['NONE', 'NONE'],
    ]);
  });

  test('a topic that is failed before is not created, by the controller or by a request for metadata', async () => {
    await fault({ topic: 'rejected', error: 'POLICY_VIOLATION' });
    const connection = await connect();
    const topics = ['rejected', 'made'].map((name) => ({ name, numPartitions: 1, replicationFactor: 1 }));
    const created = await connection.send(createTopicsRequest, createTopicsResponse, 7, { topics, timeoutMs: 60_000 });
    expect(created.topics.map(({ name, errorCode }) => `${name} ${errorCode}`)).toEqual(['made 0', 'rejected 44']);
    const metadata = await connection.send(metadataRequest, metadataResponse, 12, { topics: [{ name: 'rejected' }] });
    expect(metadata).toMatchObject({ brokers: [{}], topics: [{ name: 'rejected', errorCode: 44 }] });
    await expect(shared.broker.records('rejected')).rejects.toMatchObject({ errorName: 'UNKNOWN_TOPIC_OR_PARTITION' });
  });

  test('a fetch session is hit for a partition that only earlier requests have named, and stays sound', async () => {
    await shared.broker.createTopic({ name: 'session', partitions: 2 });
    const connection = await connect();
    const metadata = await connection.send(metadataRequest, metadataResponse, 12, { topics: [{ name: 'session' }] });
    const partitions = [0, 1].map((partition) => ({ partition, partitionMaxBytes: 1 << 20 }));
    const topics = [{ topicId: metadata.topics[0]?.topicId, partitions }];
    const { sessionId } = await connection.send(fetchRequest, fetchResponse, 16, { sessionEpoch: 0, topics });
    const next = async (sessionEpoch: number, maxWaitMs = 0) => {
      const body = { sessionId, sessionEpoch, maxWaitMs, minBytes: 1 };
      const { errorCode, responses } = await connection.send(fetchRequest, fetchResponse, 16, body);
      expect(errorCode).toBe(0);
      const answers = responses.flatMap((topic) => topic.partitions);
      return answers.map((it) => `${it.partitionIndex}: ${it.records?.length ? 'records' : it.errorCode}`).sort();
    };
    const waiting = next(1, FOR_EVER_MS);
    await until('the fetch waits', async () => (await shared.broker.requests({ api: 'Fetch' })).length === 2);
    await fault({ api: 'Fetch', topic: 'session', partition: 1, error: 'KAFKA_STORAGE_ERROR', times: 1 });
    await shared.broker.produce('session', [{ partition: 0 }, { partition: 1 }]);
    expect(await waiting).toEqual([]);
    expect(await next(2)).toEqual(['0: records', '1: 56']);
    expect(await next(3)).toEqual(['0: records', '1: records']);
  });

  test('a share group locks no records of a failed partition, and a failed acknowledgement has no effect', async () => {
    const queue = await new ShareQueue(shared.broker.bootstrapServers, 'jobs').create();
    await queue.produce([2]);
    const member = await queue.member('m');
    await fault({ api: 'ShareFetch', group: 'jobs', topic: 'jobs', error: 'KAFKA_STORAGE_ERROR', times: 1 });
    const failed = await member.fetch();
    expect([acquiredText(failed), failed.responses[0]?.partitions[0]?.errorCode]).toEqual(['', 56]);
    expect(await member.acquire()).toMatch(/^0-1\D+1\D*$/);
    await fault({ api: 'ShareAcknowledge', error: 'KAFKA_STORAGE_ERROR', times: 1 });
    const accept = async () => (await member.acknowledge({}, [0, 1, 1])).responses[0]?.partitions[0]?.errorCode;
    expect([await accept(), await accept()]).toEqual([56, 0]);
    queue.close();
  });

  test('a write with acks=0 gets no answer: an error closes the connection, and a silence drops it', async () => {
    const [failed, silenced] = [await connect('failed'), await connect('silenced')];
    await fault({ clientId: 'failed', topic: 'orders', error });
    await fault({ clientId: 'silenced', api: 'Produce', silence: true });
    await expect(write(failed, ['orders-0', 'audit-0'], '', 0)).rejects.toThrow('closed');
    const unanswered = write(silenced, ['orders-1'], '', 0).catch(() => 'closed');
    await beat(silenced);
    silenced.close();
    expect([await unanswered, await values('orders'), await values('audit')]).toEqual(['closed', [], ['audit-0']]);
  });
});

describe('connections', () => {
  test.each([
    ['before', []],
    ['after', ['orders-0']],
  ] as const)('a disconnect %s the effect leaves the records %j', async (when, written) => {
    await fault({ api: 'Produce', disconnect: true, when });
    await expect(write(await connect(), ['orders-0'])).rejects.toThrow('closed');
    expect(await values('orders')).toEqual(written);
  });

  test('a delay holds its connection and no other, and keeps the records; its removal releases them in order', async () => {
    const delay = await fault({ api: 'Produce', clientId: 'slow', delayMs: FOR_EVER_MS });
    const slow = await connect('slow');
    const answered: string[] = [];
    const sent = [write(slow, ['audit-0'], 'a'), beat(slow), write(slow, ['audit-0'], 'b'.repeat(200_000))];
    const all = Promise.all(sent.map((answer, i) => answer.then(() => answered.push(`${i}`))));
    await delay.waitForHits(1, LONG_TIMEOUT);
    await write(await connect(), ['audit-0'], 'other');
    expect([answered, await values('audit')]).toEqual([[], ['other']]);
    await delay.remove();
    await all;
    expect([answered, await values('audit')]).toEqual([
      ['0', '1', '2'],
      ['a', 'b'.repeat(200_000), 'other'],
    ]);
  });

  test.each(['before', 'after'] as const)('the delays %s requests in flight do not add up', async (when) => {
    await fault({ api: 'Heartbeat', delayMs: 200, when });
    const connection = await connect();
    const timed = async (): Promise<number> => {
      const startMs = performance.now();
      await beat(connection);
      return performance.now() - startMs;
    };
    // One after another, they would take longer than a test may.
    const times = await Promise.all(Array.from({ length: 900 }, timed));
    expect(Math.min(...times)).toBeGreaterThan(190);
  });

  test('a silence holds later requests, too; its removal closes the connection', async () => {
    const silence = await fault({ api: 'Produce', silence: true, when: 'after', times: 1 });
    const connection = await connect();
    const answers = Promise.allSettled([write(connection, ['orders-0']), write(connection, ['orders-1'])]);
    await silence.waitForHits(1, LONG_TIMEOUT);
    expect([await values('orders'), connection.isClosed]).toEqual([['orders-0'], false]);
    await silence.remove();
    expect((await answers).map(({ status }) => status)).toEqual(['rejected', 'rejected']);
    expect([await values('orders'), await silence.hits()]).toEqual([['orders-0'], 1]);
  });

  test('the broker sees the end of a held connection, although more requests wait on it', async () => {
    const silence = await fault({ api: 'Heartbeat', silence: true });
    const connection = await connect();
    const answers = [beat(connection)];
    await silence.waitForHits(1, LONG_TIMEOUT);
    answers.push(beat(connection));
    connection.socket.end();
    expect((await Promise.allSettled(answers)).map(({ status }) => status)).toEqual(['rejected', 'rejected']);
  });

  test('close releases held requests and ends a wait', async () => {
    const broker = await startBroker();
    const silence = await broker.fault({ silence: true });
    const answer = beat(await connectTo(broker.bootstrapServers)).catch(() => 'closed');
    await silence.waitForHits(1, LONG_TIMEOUT);
    const wait = silence.waitForHits(2, LONG_TIMEOUT).catch(({ errorName }) => errorName);
    await broker.close();
    expect([await answer, await wait]).toEqual(['closed', 'BROKER_NOT_AVAILABLE']);
  });
});

describe('the choice', () => {
  const pattern = async (rule: FaultRule): Promise<string> => {
    const handle = await fault({ api: 'Heartbeat', error: 'FENCED_INSTANCE_ID', ...rule });
    const connection = await connect('billing');
    const errors = await Promise.all(Array.from({ length: 24 }, () => beat(connection, 'g')));
    await handle.remove();
    return errors.map((name) => (name === 'FENCED_INSTANCE_ID' ? 'x' : '.')).join('');
  };

  test.each<[FaultRule, RegExp]>([
    [{ skip: 2, times: 3 }, /^\.\.xxx\.+$/],
    [{ group: 'g', clientId: 'billing', user: 'ANONYMOUS', node: 1, times: Number.POSITIVE_INFINITY }, /^x+$/],
    [{ group: 'other' }, /^\.+$/],
    [{ clientId: 'bill' }, /^\.+$/],
    [{ user: 'alice' }, /^\.+$/],
  ])('%j hits the requests %s', async (rule, expected) => expect(await pattern(rule)).toMatch(expected));

  test('a seed repeats a chance', async () => {
    const first = await pattern({ chance: 0.5, seed: 7 });
    expect(first).toMatch(/x\..*x/);
    expect(await pattern({ chance: 0.5, seed: 7 })).toBe(first);
    expect(await pattern({ chance: 0.5, seed: 8 })).not.toBe(first);
  });

  test("a rule for everything spares the test's own calls and the doctor", async () => {
    const all = await fault({ disconnect: true });
    await shared.broker.produce('audit', ['own']);
    await shared.broker.doctor();
    expect([await values('audit'), await all.hits(), await shared.broker.requests()]).toEqual([['own'], 0, []]);
  });

  test.each<[object, string]>([
    [{ api: 'produce' }, 'did you mean Produce?'],
    [{ api: 'Heartbeat', topic: 'orders' }, 'a Heartbeat request is not about a topic'],
    [{ api: 'Fetch', group: 'g' }, 'a Fetch request is not about a group'],
    [{ api: 'CreateTopics', topic: 'a', partition: 0 }, 'not about a partition'],
    [{ api: 'Fetch', transactionalId: 't' }, 'a Fetch request is not about a transaction'],
    [{ api: 'FindCoordinator', group: 'g', transactionalId: 't' }, 'none would match both'],
    [{ error: 0 }, 'NONE is not an error'],
    [{ error: true }, 'error must be the name or the code of an error'],
    [{ partition: 0 }, 'partition needs a topic'],
    [{ node: 7 }, 'there is no broker 7; the brokers are 1'],
    [{ error, delayMs: 5 }, 'received error and delayMs'],
    [{ api: 'WriteTxnMarkers' }, 'an inter-node request'],
    [{ clientId: 'ottla-page' }, "one of ottla's own"],
    [{ error: 'toString' }, 'Kafka has no error "toString"'],
    [{ error: 'NONE' }, 'NONE is not an error'],
    [{ when: 'after' }, 'when needs one of'],
    [{ seed: 1 }, 'seed needs a chance'],
    [{ chance: 50 }, 'chance must be a number above 0 and at most 1'],
    [{ times: 0 }, 'times must be a whole number, 1 or more'],
    [{ delay: 5 }, 'did you mean delayMs?'],
  ])('%j is rejected', async (rule, message) => {
    await expect(fault(rule)).rejects.toThrow(message);
    expect(await shared.broker.faults()).toEqual([]);
  });
});

test('the list, the log, the doctor and a failed wait name a rule', async () => {
  const { id, remove, waitForHits } = await fault({ api: 'Produce', topic: 'orders', error, times: 2 });
  const description = `answers Produce requests for the topic "orders" with ${error}, 2 times`;
  const state = { id, api: 'Produce', topic: 'orders', error, times: 2, hits: 0, isActive: true, description };
  expect(await shared.broker.faults()).toEqual([state]);
  const sentence = `Fault ${id} is active: it ${description}.`;
  expect(await shared.broker.doctor()).toContainEqual(expect.objectContaining({ severity: 'warning', sentence }));
  await expect(waitForHits(1, { timeoutMs: 1 })).rejects.toThrow(`fault ${id} has 0 hits after 1 ms, expected 1`);
  await expect(waitForHits(3)).rejects.toThrow('ends after 2 hits, so it never has 3');
  await remove();
  await remove();
  expect(warnings.slice(-2)).toEqual([`fault ${id} is added: it ${description}`, `fault ${id} is removed`]);
});

test('fail rejects whole requests, and a second one for an API replaces the first', async () => {
  shared.broker.fail('Fetch', 'NOT_LEADER_OR_FOLLOWER', { times: 5 });
  shared.broker.fail('Fetch', 'KAFKA_STORAGE_ERROR');
  const connection = await connect();
  const fetch = async () => (await connection.send(fetchRequest, fetchResponse, 16, {})).errorCode;
  expect([await fetch(), await fetch()]).toEqual([ErrorCode.KAFKA_STORAGE_ERROR, 0]);
});
