/** Goal: `compact`, `applyRetention` and `expireTransaction` leave exactly the records that time would leave, or fail and change nothing. */
import { describe, expect, test } from 'vitest';
import { errorNameOf } from '../../../../src/common/protocol/error-codes.ts';
import { type Broker, type RecordToWrite, startBroker } from '../../../../src/index.ts';
import { batchOf, keyedBatchOf } from '../../../support/batches.ts';
import { createTempDir, removeTempDir } from '../../../support/processes.ts';
import { RawProducer, readCommitted } from '../../../support/raw-transactions.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';
import { sendUntilSuccess } from '../../../support/side-by-side.ts';

const DAY_MS = 86_400_000;
const COMPACTED = { 'cleanup.policy': 'compact' };
let broker: Broker;

sharedSetup(async () => {
  // The broker's own retention check must not come first.
  broker = await startBroker({ config: { 'log.initial.task.delay.ms': DAY_MS } });
  return () => broker.close();
});

const daysAgo = (days: number): number => Date.now() - days * DAY_MS;
/** `a=1` is a record, and `a=` a tombstone. */
const keyed = (text: string, timestamp = Date.now()): RecordToWrite[] =>
  text.split(' ').map((pair) => ({ key: pair.split('=')[0] ?? '', value: pair.split('=')[1] || null, timestamp }));
const contentOf = async (topic: string, at = broker): Promise<string> =>
  (await at.records(topic))
    .sort((a, b) => a.offset - b.offset)
    .map(({ key, value }) => `${key}=${value ?? ''}`)
    .join(' ');
const rejection = (errorName: string, text: string) => ({ errorName, message: expect.stringContaining(text) });

function append(name: string, records: Buffer, transactionalId: string | null = null): Promise<void> {
  const topicData = [{ name, partitionData: [{ index: 0, records }] }];
  return sendUntilSuccess(broker.bootstrapServers, [
    0,
    12,
    { transactionalId, acks: -1, timeoutMs: 30_000, topicData },
  ]);
}

async function openTransaction(name: string, value: string): Promise<RawProducer> {
  const producer = await RawProducer.start(broker.bootstrapServers, name);
  const options = { ...producer.identity, baseSequence: 0, isTransactional: true };
  await append(name, keyedBatchOf([value], options, Date.now()), name);
  return producer;
}

describe('compact', () => {
  test('keeps the newest record of each key, and a tombstone until its time has passed', async () => {
    await broker.createTopic({ name: 'prices', configs: COMPACTED, records: keyed('a=1 b=1 c=1 a=2 b=') });
    expect(await broker.compact('prices')).toEqual({
      removedRecords: 2,
      partitions: [{ partition: 0, removedRecords: 2, logStartOffset: 0 }],
    });
    expect(await contentOf('prices')).toBe('c=1 a=2 b=');
    expect((await broker.compact('prices', { after: '23h' })).removedRecords).toBe(0);
    await broker.produce('prices', keyed('c='));
    expect((await broker.compact('prices', { after: '1d' })).removedRecords).toBe(3);
    expect(await contentOf('prices')).toBe('a=2');
  });

  test('spares records within min.compaction.lag.ms, and the passed time counts for it', async () => {
    const configs = { ...COMPACTED, 'min.compaction.lag.ms': 2 * DAY_MS };
    await broker.createTopic({ name: 'lagging', configs, records: keyed('a=1 a=2 b=1', daysAgo(3)) });
    await broker.produce('lagging', keyed('a=3 b='));
    await broker.compact('lagging');
    expect(await contentOf('lagging')).toBe('a=2 b=1 a=3 b=');
    await broker.compact('lagging', { after: '2d1h' });
    expect(await contentOf('lagging')).toBe('a=3 b=');
    await broker.compact('lagging', { after: '3d1h' });
    expect(await contentOf('lagging')).toBe('a=3');
  });

  test('stops at an open transaction, and removes it when it is aborted', async () => {
    await broker.createTopic({ name: 'open', configs: COMPACTED, records: keyed('k0=1 k0=2') });
    await openTransaction('open', 'aborted');
    await broker.produce('open', keyed('x=1 x=2'));
    expect((await broker.compact('open')).removedRecords).toBe(1);
    await broker.expireTransaction('open');
    expect((await broker.compact('open')).removedRecords).toBe(2);
    expect(await contentOf('open')).toBe('k0=2 x=2');
  });

  test('counts no record that was deleted before', async () => {
    await using own = await startBroker({ topics: [{ name: 't', configs: COMPACTED, records: keyed('a=1 a=2') }] });
    await own.clear();
    await own.produce('t', keyed('a=3 a=4'));
    expect((await own.compact('t')).removedRecords).toBe(1);
    expect(await contentOf('t', own)).toBe('a=4');
  });

  test('finishes a log whose keys do not fit into the buffer, and the result lasts through a restart', async () => {
    const dataDir = createTempDir();
    const options = { dataDir, config: { 'log.cleaner.dedupe.buffer.size': 2 << 20 } };
    const round = (value: number) =>
      Array.from({ length: 300 }, (_, i) => `${String(i).padEnd(10_000, 'k')}=${value}`).join(' ');
    await using first = await startBroker({ ...options, topics: [{ name: 't', configs: COMPACTED }] });
    for (const value of [1, 2, 3]) await first.produce('t', keyed(round(value)));
    expect((await first.compact('t')).removedRecords).toBe(600);
    await first.close();
    await using second = await startBroker(options);
    expect((await second.records('t')).map(({ value }) => value).join('')).toBe('3'.repeat(300));
    await second.close();
    removeTempDir(dataDir);
  });
});

describe('applyRetention', () => {
  test('deletes old records that share a batch with young ones, but none behind a young one', async () => {
    const records = [9, 8, 3, 9, 0].flatMap((days, i) => keyed(`${i}=${days}`, daysAgo(days)));
    await broker.createTopic({ name: 'orders', records });
    expect(await broker.applyRetention('orders')).toEqual({
      removedRecords: 2,
      partitions: [{ partition: 0, removedRecords: 2, logStartOffset: 2 }],
    });
    expect(await contentOf('orders')).toBe('2=3 3=9 4=0');
    expect((await broker.applyRetention('orders', { afterMs: 3 * DAY_MS })).removedRecords).toBe(0);
    expect((await broker.applyRetention('orders', { after: '5d' })).removedRecords).toBe(2);
    expect((await broker.applyRetention('orders', { after: '8d' })).removedRecords).toBe(1);
    await broker.produce('orders', ['new']);
    expect(await broker.records('orders')).toMatchObject([{ offset: 5, value: 'new' }]);
  });

  test('keeps at least retention.bytes', async () => {
    const bytes = 2 * batchOf(['1']).length - 1;
    await broker.createTopic({ name: 'small', configs: { 'retention.ms': -1, 'retention.bytes': bytes } });
    for (const value of '12345') await append('small', batchOf([value]));
    expect((await broker.applyRetention('small', { after: '100d' })).removedRecords).toBe(3);
    expect(await contentOf('small')).toBe('null=4 null=5');
  });

  test('a record without a timestamp is as old as its segment', async () => {
    await broker.createTopic('timeless');
    await append('timeless', batchOf(['a'], {}, -1));
    expect((await broker.applyRetention('timeless', { after: '6d' })).removedRecords).toBe(0);
    expect((await broker.applyRetention('timeless', { after: '8d' })).removedRecords).toBe(1);
  });
});

test('expireTransaction aborts, frees consumers, and fences the producer', async () => {
  await expect(broker.expireTransaction('nobody')).rejects.toMatchObject(
    rejection('TRANSACTIONAL_ID_NOT_FOUND', 'nobody'),
  );
  await broker.createTopic('pay');
  const producer = await openTransaction('pay', 'lost');
  await broker.produce('pay', ['behind']);
  expect(await broker.expireTransaction('pay')).toEqual({ partitions: [{ topic: 'pay', partition: 0 }] });
  expect((await readCommitted(broker.bootstrapServers, 'pay')).values).toEqual(['behind']);
  await expect(broker.expireTransaction('pay')).rejects.toMatchObject(rejection('INVALID_TXN_STATE', 'CompleteAbort'));
  expect(errorNameOf((await producer.sendEndTxn(true)).errorCode)).toBe('INVALID_TXN_STATE');
});

test('a call that cannot have its effect names the cause, and changes nothing', async () => {
  const records = keyed('a=1 a=2', daysAgo(9));
  await broker.createTopic({ name: 'plain', records });
  await broker.createTopic({ name: 'table', configs: COMPACTED, records });
  await broker.createTopic({ name: 'eternal', configs: { 'retention.ms': -1 }, records });
  const cases: [() => Promise<unknown>, string, string][] = [
    [() => broker.compact('missing'), 'UNKNOWN_TOPIC_OR_PARTITION', 'there is no topic missing'],
    [() => broker.compact('plain'), 'INVALID_CONFIG', 'its cleanup.policy is delete'],
    [() => broker.applyRetention('table'), 'INVALID_CONFIG', 'its cleanup.policy is compact'],
    [() => broker.applyRetention('eternal'), 'INVALID_CONFIG', 'unlimited retention'],
    [() => broker.applyRetention('plain', { after: '8' }), 'INVALID_REQUEST', 'after must be a duration with its unit'],
    [() => broker.applyRetention('plain', { afterMs: -1 }), 'INVALID_REQUEST', 'afterMs must be a whole number'],
    [() => broker.applyRetention('plain', { after: '1d', afterMs: 1 }), 'INVALID_REQUEST', 'give one of them'],
    [() => broker.applyRetention('plain', '8d' as never), 'INVALID_REQUEST', '{ afterMs, after }'],
    [() => broker.moveLeader('plain', 0), 'ELIGIBLE_LEADERS_NOT_AVAILABLE', 'only one replica'],
    [() => broker.moveLeader('plain', 0, 7), 'INVALID_REPLICA_ASSIGNMENT', 'node 7 has no replica'],
    [() => broker.moveCoordinator('nobody'), 'GROUP_ID_NOT_FOUND', 'there is no group nobody'],
    [
      () => broker.moveTransactionCoordinator('alone'),
      'ELIGIBLE_LEADERS_NOT_AVAILABLE',
      'a fault with the error NOT_COORDINATOR',
    ],
    [() => broker.moveLeader('plain', 1), 'UNKNOWN_TOPIC_OR_PARTITION', 'only the partition 0'],
  ];
  await RawProducer.start(broker.bootstrapServers, 'alone');
  for (const [call, errorName, text] of cases) await expect(call()).rejects.toMatchObject(rejection(errorName, text));
  for (const topic of ['plain', 'table', 'eternal']) expect(await contentOf(topic)).toBe('a=1 a=2');
});
