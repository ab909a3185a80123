/** Goal: coordinators, partitions and groups work together, on one broker and across brokers that come and go. */

import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { ErrorCode } from '../../../../../src/common/protocol/error-codes.ts';
import type { DescribeProducersResponse } from '../../../../../src/common/protocol/messages/61-describe-producers.ts';
import { errorsIn } from '../../../../../src/common/protocol/response-errors.ts';
import type { BrokerServer } from '../../../../../src/server/broker/broker-server.ts';
import { clusters, settle } from '../../../../server/broker/cluster-harness.ts';
import { brokers } from '../../../../server/broker/harness.ts';
import { createTempDir, removeTempDir } from '../../../../support/processes.ts';
import { RawProducer, readCommitted, stableOffset } from '../../../../support/raw-transactions.ts';
import { sendRawRequest, sendUntilSuccess } from '../../../../support/side-by-side.ts';
import { until } from '../../../../support/wait.ts';

const BROKER = 4;

function setConfig(address: string, name: string, value: string) {
  return sendUntilSuccess(address, [44, 1, { resources: [{ resourceType: BROKER, configs: [{ name, value }] }] }]);
}

async function producersOf(address: string) {
  const response = await sendRawRequest(address, [61, 0, { topics: [{ name: 't', partitionIndexes: [0] }] }]);
  return (response as DescribeProducersResponse).topics[0]?.partitions[0]?.activeProducers ?? [];
}

describe('one broker', () => {
  const { start } = brokers();

  async function withProducer(config: Record<string, number> = {}, timeoutMs?: number) {
    const address = (await start({ topics: ['t'], config })).bootstrapServers;
    return { address, producer: await RawProducer.start(address, 'id', timeoutMs) };
  }

  test.each([true, false])('records and offsets are settled when EndTxn(%s) is answered', async (isCommit) => {
    const { address, producer } = await withProducer();
    const visible = async () => [(await readCommitted(address, 't')).values, await stableOffset(address, 'g', 't')];
    await producer.untilWritten('t', 'x');
    await producer.commitOffset('g', 't', 7);
    expect(await visible()).toEqual([[], 'unstable']);
    await producer.sendEndTxn(isCommit);
    expect(await visible()).toEqual(isCommit ? [['x'], 7] : [[], -1]);
  });

  test('a forgotten transaction is aborted, and its id expires', async () => {
    const config = {
      'transaction.abort.timed.out.transaction.cleanup.interval.ms': 10,
      'transaction.remove.expired.transaction.cleanup.interval.ms': 10,
      'transactional.id.expiration.ms': 1500,
    };
    const { address, producer } = await withProducer(config, 1);
    await producer.untilWritten('t', 'x');
    await until(
      'the id expires',
      async () => (await producer.describe())?.errorCode === ErrorCode.TRANSACTIONAL_ID_NOT_FOUND,
    );
    expect(await readCommitted(address, 't')).toMatchObject({ values: [], lastStableOffset: 2 });
    expect((await producer.write('t', 'late')).errorCode).toBe(ErrorCode.INVALID_PRODUCER_EPOCH);
  });

  test('an open transaction times out after a restart, although no request asks for transactions', async () => {
    const dataDir = createTempDir();
    onTestFinished(() => removeTempDir(dataDir));
    const interval = 'transaction.abort.timed.out.transaction.cleanup.interval.ms';
    const first = await start({ dataDir, topics: ['t'], config: { [interval]: 3_600_000 } });
    await (await RawProducer.start(first.bootstrapServers, 'id', 1)).untilWritten('t', 'x');
    expect(await readCommitted(first.bootstrapServers, 't')).toMatchObject({ lastStableOffset: 0 });
    await first.close();
    const address = (await start({ dataDir, config: { [interval]: 10 } })).bootstrapServers;
    await until('the marker is written', async () => (await readCommitted(address, 't')).lastStableOffset === 2);
    expect((await readCommitted(address, 't')).values).toEqual([]);
  });

  test('only without verification a transaction can hang, and a marker frees the partition', async () => {
    const { address, producer } = await withProducer();
    const write = async () => (await producer.write('t', 'x', { version: 9 })).errorCode;
    expect(await write()).toBe(ErrorCode.INVALID_TXN_STATE);
    await setConfig(address, 'transaction.partition.verification.enable', 'false');
    await until('the write is accepted', async () => (await write()) === 0);
    expect(await producersOf(address)).toMatchObject([{ currentTxnStartOffset: 0 }]);
    expect(await producer.describe()).toMatchObject({ transactionState: 'Empty' });
    await producer.writeMarker('t');
    expect(await readCommitted(address, 't')).toMatchObject({ values: [], lastStableOffset: 2 });
  });

  test('a new producer.id.expiration.ms removes idle producers, but none with an open transaction', async () => {
    const { address, producer } = await withProducer({ 'producer.id.expiration.check.interval.ms': 10 });
    const idle = await RawProducer.start(address, 'idle');
    for (const writer of [producer, idle]) await writer.untilWritten('t', 'x');
    await idle.end(true);
    await setConfig(address, 'producer.id.expiration.ms', '1');
    await until('a producer expires', async () => (await producersOf(address)).length < 2);
    expect(await producersOf(address)).toMatchObject([{ producerId: producer.producerId }]);
  });

  test('transactions stay open while transaction.version rises from 0 to 2', async () => {
    const { address, producer } = await withProducer();
    const setLevel = (maxVersionLevel: number, upgradeType = 1) =>
      sendUntilSuccess(address, [
        57,
        2,
        { featureUpdates: [{ feature: 'transaction.version', maxVersionLevel, upgradeType }] },
      ]);
    await setLevel(0, 2);
    for (const level of [1, 2]) {
      await producer.add('t', [0]);
      await producer.untilWritten('t', `before ${level}`, { version: 11 });
      await setLevel(level);
      await producer.end(true, 4);
    }
    await producer.init();
    await producer.untilWritten('t', 'after');
    await producer.end(true);
    expect((await readCommitted(address, 't')).values).toEqual(['before 1', 'before 2', 'after']);
  });

  test('a fetch beyond the last stable offset waits', async () => {
    const { address, producer } = await withProducer();
    await producer.untilWritten('t', 'x');
    const topics = [{ topic: 't', partitions: [{ fetchOffset: 1, partitionMaxBytes: 1000 }] }];
    const startMs = performance.now();
    await sendRawRequest(address, [1, 12, { isolationLevel: 1, minBytes: 1, maxWaitMs: 150, topics }]);
    expect(performance.now() - startMs).toBeGreaterThan(140);
  });

  test('one request causes a limited number of writes', async () => {
    const { address } = await withProducer();
    const many = Array.from({ length: 5001 }, (_, i) => i);
    const markers = many.map((producerId) => ({ producerId, topics: [{ name: 't', partitionIndexes: [0] }] }));
    expect(errorsIn(await sendRawRequest(address, [27, 2, { markers }])).join()).toContain('REQUEST_TIMED_OUT');
    expect((await readCommitted(address, 't')).highWatermark).toBe(5000);
    const transactions = many.map((i) => ({ transactionalId: String(i), topics: [{ name: 't', partitions: [0] }] }));
    const added = JSON.stringify(await sendRawRequest(address, [24, 5, { transactions }]));
    expect(added).toContain(`"partitionErrorCode":${ErrorCode.COORDINATOR_LOAD_IN_PROGRESS}`);
  });

  test('a long pattern is not matched with a very long id', async () => {
    const { address } = await withProducer();
    await RawProducer.start(address, 'a'.repeat(30_000));
    const list = (transactionalIdPattern: string) => sendRawRequest(address, [66, 2, { transactionalIdPattern }]);
    expect(await list('.*d')).toMatchObject({ transactionStates: [{ transactionalId: 'id' }] });
    expect(await list('(a*){900}b')).toMatchObject({ errorCode: ErrorCode.INVALID_REGULAR_EXPRESSION });
  });
});

describe('three brokers', () => {
  const { plan } = clusters();

  /** The first broker coordinates, the second follows it, and the third leads `t` and the groups. */
  async function withProducer() {
    const properties = {
      'broker.session.timeout.ms': '60000',
      'replica.fetch.backoff.ms': '20',
      'replica.fetch.wait.max.ms': '50',
      'replica.socket.timeout.ms': '1000',
    };
    const { start } = await plan([
      { id: 9, roles: 'controller', properties },
      ...[1, 2, 3].map((id) => ({ id, roles: 'broker', properties })),
    ]);
    const [controller, first, second, third] = await Promise.all([start(9), start(1), start(2), start(3)]);
    const replicas = { __transaction_state: [1, 2, 3], __consumer_offsets: [3, 2], t: [3, 2] };
    const topics = Object.entries(replicas).map(([name, brokerIds]) => ({
      name,
      numPartitions: -1,
      replicationFactor: -1,
      assignments: [{ partitionIndex: 0, brokerIds }],
    }));
    await sendUntilSuccess(first.bootstrapServers, [19, 7, { topics, timeoutMs: 30_000 }]);
    await settle([controller, first, second, third]);
    const leader = third.bootstrapServers;
    await stableOffset(leader, 'g', 't');
    await readCommitted(leader, 't');
    return { first, second, third, leader, producer: await RawProducer.start(leader, 'id') };
  }

  /** Holds the answers of a coordinator to other brokers back; each entry of the list sends one. */
  function holdVerifications({ internals: { transactions } }: BrokerServer): (() => void)[] {
    const held: (() => void)[] = [];
    const original = transactions.addOrVerify.bind(transactions);
    vi.spyOn(transactions, 'addOrVerify').mockImplementation((request, version, reply) =>
      original(request, version, (errors) => held.push(() => reply(errors))),
    );
    return held;
  }

  test('records that wait for their verification keep their bytes', async () => {
    const { leader } = await withProducer();
    const names = Array.from({ length: 10 }, (_, i) => `producer ${i}`);
    const producers = await Promise.all(names.map((name) => RawProducer.start(leader, name)));
    const results = await Promise.all(
      producers.map((producer) => producer.write('t', producer.transactionalId, { leader })),
    );
    expect(results.filter(({ errorCode }) => errorCode !== 0)).toEqual([]);
    await Promise.all(producers.map((producer) => producer.end(true)));
    expect((await readCommitted(leader, 't')).values.sort()).toEqual(names);
  });

  test.each([
    [11, 4, ErrorCode.INVALID_TXN_STATE],
    [12, 5, ErrorCode.INVALID_PRODUCER_EPOCH],
  ])(
    'a marker that overtakes the verification of Produce v%i stops the write',
    async (version, endVersion, errorCode) => {
      const { first, leader, producer } = await withProducer();
      await producer.add('t', [0]);
      const held = holdVerifications(first);
      const written = producer.write('t', 'late', { version, leader });
      const release = await until('the partition is verified', () => held[0]);
      await producer.end(false, endVersion);
      release();
      expect(await written).toMatchObject({ errorCode });
      expect(await readCommitted(leader, 't')).toMatchObject({ lastStableOffset: 1, highWatermark: 1 });
    },
  );

  test('a marker that overtakes the verification of offsets stops them', async () => {
    const { first, leader, producer } = await withProducer();
    await producer.addOffsets('g');
    const held = holdVerifications(first);
    const committed = producer.commitOffset('g', 't', 7, 4);
    const release = await until('the partition is verified', () => held[0]);
    await producer.end(false, 4);
    release();
    expect(await committed).toMatchObject({ topics: [{ partitions: [{ errorCode: ErrorCode.INVALID_TXN_STATE }] }] });
    expect(await stableOffset(leader, 'g', 't')).toBe(-1);
  });

  test('a follower knows the open transaction, and gets its markers as the next leader', async () => {
    const { second, third, leader, producer } = await withProducer();
    const follower = second.bootstrapServers;
    await producer.untilWritten('t', 'x', { leader });
    await producer.commitOffset('g', 't', 7);
    expect(await producersOf(follower)).toMatchObject([{ currentTxnStartOffset: 0 }]);
    await third.close();
    await producer.end(true);
    expect([(await readCommitted(follower, 't')).values, await stableOffset(follower, 'g', 't')]).toEqual([['x'], 7]);
  });

  test('the next coordinator completes a commit, but not before the decision is replicated', async () => {
    const { first, second, third, leader, producer } = await withProducer();
    await producer.untilWritten('t', 'x', { leader });
    const state = second.internals.replicaManager.getOrThrow('__transaction_state', 0);
    const { logEndOffset } = state.log;
    third.isolateFrom([1, 2]);
    const ended = producer.sendEndTxn(true);
    await until('the follower has the decision', () => state.log.logEndOffset > logEndOffset);
    await first.close();
    expect((await ended).errorCode).toBe(ErrorCode.NOT_COORDINATOR);
    await until('the follower leads', () => state.isLeader);
    producer.address = second.bootstrapServers;
    expect((await producer.describe())?.errorCode).toBe(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS);
    expect((await readCommitted(leader, 't')).values).toEqual([]);
    third.isolateFrom([]);
    expect(await producer.untilMarkersWritten()).toMatchObject({ transactionState: 'CompleteCommit' });
    expect((await readCommitted(leader, 't')).values).toEqual(['x']);
    expect(await producersOf(leader)).toMatchObject([{ coordinatorEpoch: state.leaderEpoch }]);
  });
});
