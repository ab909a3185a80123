/** Goal: a transaction of our producer is visible as a whole or not at all, with both transaction versions and after failures. */
import { describe, expect, onTestFinished, test } from 'vitest';
import { tool as features } from '../../../src/cli/kafka/features/command.ts';
import { command as consume } from '../../../src/cli/ottla/consume/command.ts';
import { Producer } from '../../../src/client/producer/producer.ts';
import { sharedSetup } from '../../support/shared-setup.ts';
import { ToolFixture } from '../../support/tool-fixture.ts';
import { until } from '../../support/wait.ts';

describe.each([0, 2])('transaction.version %d', (level) => {
  let bench: ToolFixture;
  sharedSetup(async () => {
    bench = await ToolFixture.start([]);
    if (level < 2) await bench.run(features, ['downgrade', '--feature', `transaction.version=${level}`]);
    return () => bench.close();
  });

  /** A producer whose transactional id is also its topic. */
  async function open(name: string, settings: Record<string, string> = {}) {
    const own = {
      'bootstrap.servers': bench.broker.bootstrapServers,
      'transactional.id': name,
      'retry.backoff.ms': '5',
    };
    const producer = await Producer.create(new Map(Object.entries({ ...own, ...settings })));
    onTestFinished(() => producer.close(0));
    const { transactions } = producer;
    if (transactions === undefined) throw new Error('the producer has no transactions');
    await producer.connectTopic(name);
    const send = (value: string) => producer.send(name, { key: null, value: Buffer.from(value) });
    const begin = (value: string) => {
      transactions.begin();
      send(value);
      return producer.flush();
    };
    /** Commits a last record, and returns the committed values before it. */
    const committed = async () => {
      await begin('last');
      await transactions.commit();
      return until('the markers are written', async () => {
        const values = (await bench.run(consume, [name, '--exit'])).stdout.trim().split('\n');
        return values.pop() === 'last' && values;
      });
    };
    return { transactions, send, begin, committed };
  }

  test('committed records are read and aborted ones are not; only version 2 takes an epoch for each transaction', async () => {
    const { transactions, begin, committed } = await open('plain');
    await transactions.init();
    await begin('kept');
    await transactions.commit();
    await begin('dropped');
    await transactions.abort();
    transactions.begin();
    await transactions.commit();
    expect(await committed()).toEqual(['kept']);
    expect(transactions.producerIdAndEpoch?.epoch).toBe(level === 2 ? 3 : 0);
  });

  test('temporary errors of coordinator and leader are not noticed', async () => {
    const { transactions, begin, committed } = await open('retried');
    bench.broker.fail('InitProducerId', 'COORDINATOR_LOAD_IN_PROGRESS');
    bench.broker.fail('Produce', 'NOT_LEADER_OR_FOLLOWER');
    bench.broker.fail('EndTxn', 'NOT_COORDINATOR');
    await transactions.init();
    await begin('once');
    await transactions.commit();
    expect(await committed()).toEqual(['once']);
  });

  test.each(['INVALID_RECORD', 'MESSAGE_TOO_LARGE'])(
    'a record that fails with %s forbids the commit; an abort fixes it',
    async (errorName) => {
      const { transactions, begin, send, committed } = await open(errorName, { 'max.request.size': '500' });
      await transactions.init();
      await begin('half');
      if (errorName === 'MESSAGE_TOO_LARGE') expect(() => send('x'.repeat(500))).toThrow('max.request.size');
      else {
        bench.broker.fail('Produce', errorName);
        send('rejected');
      }
      await expect(transactions.commit()).rejects.toMatchObject({ errorName });
      await transactions.abort();
      expect(await committed()).toEqual([]);
    },
  );

  test('a second producer with the same id fences the first', async () => {
    const [first, second] = [await open('fenced'), await open('fenced')];
    await first.transactions.init();
    await first.begin('old');
    await second.transactions.init();
    first.send('late');
    await expect(first.transactions.commit()).rejects.toMatchObject({ errorName: 'INVALID_PRODUCER_EPOCH' });
    await expect(first.transactions.abort()).rejects.toMatchObject({ errorName: 'PRODUCER_FENCED' });
    expect(await second.committed()).toEqual([]);
  });

  test('records outside a transaction are rejected', async () => {
    const { transactions, send } = await open('outside');
    expect(() => send('early')).toThrow('before completing a call to initTransactions');
    await transactions.init();
    expect(() => send('early')).toThrow('while in state READY');
  });
});

test('without a broker, init ends after max.block.ms', async () => {
  const settings = { 'bootstrap.servers': '127.0.0.1:1', 'transactional.id': 'alone', 'max.block.ms': '50' };
  const producer = await Producer.create(new Map(Object.entries(settings)), {
    environment: { usesKafkaMessages: true },
  });
  await expect(producer.transactions?.init()).rejects.toThrow(
    'Timeout expired after 50ms while awaiting InitProducerId',
  );
  await producer.close();
});
