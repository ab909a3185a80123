/**
 * Goal: a whole broker uses the turns and the memory limit of its listeners. The clock stands still and the test decides when a
 * turn is over, so it sees the order of responses and their bytes.
 */
import { expect, test, vi } from 'vitest';
import { fetchRequest, fetchResponse } from '../../../../src/common/protocol/messages/01-fetch.ts';
import { metadataRequest, metadataResponse } from '../../../../src/common/protocol/messages/03-metadata.ts';
import { type KafkaConnection, produceBatch } from '../../../support/raw-client.ts';
import { NEVER_MS, until } from '../../../support/wait.ts';
import { throttlingBrokers } from '../quotas/harness.ts';

const MIB = 1024 * 1024;
const RECORD_BYTES = 400_000;
const RECORDS = 5;

const start = throttlingBrokers();

/** A broker whose topic `t` has five large batches. */
async function filled(configs: Record<string, string> = {}) {
  const { broker, client } = await start(configs);
  const connect = async () => (await client('peer')).connection;
  const producer = await connect();
  for (let i = 0; i < RECORDS; i++) await produceBatch(producer, 't', 0, ['x'.repeat(RECORD_BYTES)]);
  return { broker, connect, producer, turns: broker.internals.listeners.scheduler };
}

/** Asks for all of `t`, and returns the number of batches in the response. */
async function fetchAll(connection: KafkaConnection, minBytes = 0): Promise<number> {
  const { responses } = await connection.send(fetchRequest, fetchResponse, 11, {
    maxWaitMs: NEVER_MS,
    minBytes,
    topics: [{ topic: 't', partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 100 * MIB }] }],
  });
  return Math.floor((responses[0]?.partitions[0]?.records?.length ?? 0) / RECORD_BYTES);
}

const describeAll = (connection: KafkaConnection) =>
  connection.send(metadataRequest, metadataResponse, 12, { topics: null });

test('a fetch gets no more than its share of queued.max.request.bytes', async () => {
  const { connect } = await filled({ 'queued.max.request.bytes': `${8 * MIB}`, 'socket.request.max.bytes': `${MIB}` });
  expect(await fetchAll(await connect())).toBe(2);
});

test('a fetch gets one MiB while other work waits for a turn, and else everything', async () => {
  const { connect, turns } = await filled();
  const consumer = await connect();
  expect(await fetchAll(consumer)).toBe(RECORDS);
  vi.spyOn(turns, 'hasQueuedTasks', 'get').mockReturnValue(true);
  expect(await fetchAll(consumer)).toBe(2);
});

test.each([
  ['a large fetch', fetchAll],
  ['the metadata of thousands of partitions', describeAll],
])('when a turn is over, %s waits for the next one, and a small request does not', async (_, ask) => {
  const { broker, connect, producer, turns } = await filled();
  const peer = await connect();
  vi.spyOn(broker.internals.loader.image, 'partitionCount', 'get').mockReturnValue(2500);
  const isOver = vi.spyOn(turns, 'isBudgetExhausted', 'get').mockReturnValue(true);
  const answered: string[] = [];
  const large = ask(peer).then(() => answered.push('large'));
  await until('the broker has the request', () => turns.hasQueuedTasks || answered.length > 0);
  await produceBatch(producer, 't', 0, ['small']);
  answered.push('small');
  isOver.mockRestore();
  await large;
  expect(answered).toEqual(['small', 'large']);
});

test('a fetch that waits for more bytes than there are reads no records until it has enough', async () => {
  const { broker, connect, producer } = await filled();
  const { replicaManager } = broker.internals;
  const log = replicaManager.get('t', 0)?.log;
  if (log === undefined) throw new Error('t has no log');
  const reads = vi.spyOn(log, 'read');
  const readBytes = () => reads.mock.results.reduce((sum, { value }) => sum + value.sizeBytes, 0);
  const fetched = fetchAll(await connect(), (RECORDS + 0.5) * RECORD_BYTES);
  await until('the broker has looked at the log', () => reads.mock.calls.length > 0);
  for (let i = 0; i < 3; i++) await produceBatch(producer, 't', 0, ['small']);
  expect(readBytes()).toBe(0);
  await produceBatch(producer, 't', 0, ['x'.repeat(RECORD_BYTES)]);
  expect(await fetched).toBe(RECORDS + 1);
  expect(Math.floor(readBytes() / RECORD_BYTES)).toBe(RECORDS + 1);
});

test('each new connection is announced to the turns, which let it go first', async () => {
  const { broker, client } = await start();
  const newcomer = vi.spyOn(broker.internals.listeners.scheduler, 'onNewConnection');
  for (let i = 0; i < 3; i++) await (await client('new')).metadata();
  expect(newcomer.mock.calls.length).toBeGreaterThanOrEqual(3);
});
