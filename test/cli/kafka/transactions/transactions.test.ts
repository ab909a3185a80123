/** Goal: the tools make sense of markers, aborted records and open transactions, and they can end a transaction. */
import { describe, expect, test } from 'vitest';
import { tool as configs } from '../../../../src/cli/kafka/configs/command.ts';
import { tool as consoleConsumer } from '../../../../src/cli/kafka/console-consumer/command.ts';
import { tool as shareConsumer } from '../../../../src/cli/kafka/console-share-consumer/command.ts';
import { tool as consumerGroups } from '../../../../src/cli/kafka/consumer-groups/command.ts';
import { tool as shareGroups } from '../../../../src/cli/kafka/share-groups/command.ts';
import { tool as transactions } from '../../../../src/cli/kafka/transactions/command.ts';
import { candidatesFor } from '../../../../src/cli/ottla/completion/candidates.ts';
import { command as consume } from '../../../../src/cli/ottla/consume/command.ts';
import { command as topics } from '../../../../src/cli/ottla/topics/command.ts';
import { inHashOrder, topicPartitionHash } from '../../../../src/common/base/java/hash.ts';
import { RawProducer } from '../../../support/raw-transactions.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';
import { ToolFixture } from '../../../support/tool-fixture.ts';
import type { Runnable } from '../../../support/tool-io.ts';
import { TestIo } from '../../../support/tool-io.ts';
import { until } from '../../../support/wait.ts';

const HELD_BACK = /records of orders-0 from offset 4 on are held back until the open transaction of shop ends/;

let bench: ToolFixture;
const run = (tool: Runnable, line: string, terminal = false) => bench.run(tool, line.split(' '), { terminal });
const json = async (tool: Runnable, line: string) => JSON.parse((await run(tool, `${line} --output json`)).stdout);

sharedSetup(async () => {
  bench = await ToolFixture.start([
    { name: 'orders' },
    { name: 'hanging' },
    { name: 'jobs' },
    { name: 'wide', partitions: 3 },
  ]);
  const producer = await RawProducer.start(bench.broker.bootstrapServers, 'shop');
  await producer.untilWritten('orders', 'committed');
  await producer.end(true);
  await producer.untilWritten('orders', 'aborted');
  await producer.end(false);
  await producer.untilWritten('orders', 'open');
  await bench.produce('orders', 0, 1);
  return () => bench.close();
});

describe('consumers', () => {
  test.each(['', ' --tail 1', ' --group backup'])(
    'ottla consume --exit%s ends at an open transaction and names it',
    async (more) => {
      const { stdout, stderr } = await run(consume, `orders --exit${more}`);
      expect(stdout).toBe('committed\n');
      expect(stderr).toMatch(HELD_BACK);
    },
  );

  test('--uncommitted reads to the very end', async () => {
    expect(await run(consume, 'orders --exit --uncommitted')).toEqual({
      code: 0,
      stdout: 'committed\naborted\nopen\nv0\n',
      stderr: '',
    });
  });

  test('a person who waits is told for which transaction', async () => {
    const [own, kafkas] = await Promise.all([
      bench.runUntilStderr(consume, ['orders'], HELD_BACK),
      bench.runUntilStderr(
        consoleConsumer,
        '--topic orders --partition 0 --isolation-level read_committed'.split(' '),
        HELD_BACK,
      ),
    ]);
    expect(own.stderr).toMatch(/at most 4 records.*\n.*--uncommitted shows them/);
    expect(kafkas.stderr).toMatch(/kafka-transactions --bootstrap-server \S+ describe --transactional-id shop/);
  });

  test('a share group that has read nothing yet is told for which transaction it waits', async () => {
    await (await RawProducer.start(bench.broker.bootstrapServers, 'boss')).untilWritten('jobs', 'open');
    await run(
      configs,
      '--alter --group workers --add-config share.isolation.level=read_committed,share.auto.offset.reset=earliest',
    );
    const heldBack = 'held back until the open transaction of boss ends';
    const { stderr } = await bench.runUntilStderr(
      shareConsumer,
      '--topic jobs --group workers'.split(' '),
      /waiting|held back/,
    );
    expect(stderr).toContain(heldBack);
    expect((await run(shareGroups, '--describe --group workers', true)).stdout).toContain(heldBack);
    expect((await run(shareGroups, '--describe --group workers')).stdout).not.toContain(heldBack);
  });

  test('ottla topics explains its numbers', async () => {
    expect((await run(topics, 'orders --exact', true)).stdout).toMatch(
      /orders: the numbers may include aborted.*\norders: a transaction is open/s,
    );
    expect(await json(topics, 'orders')).toMatchObject([{ records: 3, openTransactions: 1, isEstimate: true }]);
  });

  test('the console consumer commits the leader epoch, and a consumer without new records keeps it', async () => {
    const offsets = async () => (await json(consumerGroups, '--describe --group epochs'))[0].offsets;
    await run(consoleConsumer, '--topic orders --group epochs --from-beginning --max-messages 4');
    expect(await offsets()).toMatchObject([{ currentOffset: 6, leaderEpoch: 0 }]);
    await run(consume, 'orders --group epochs --exit');
    expect(await offsets()).toMatchObject([{ currentOffset: 6, leaderEpoch: 0 }]);
  });

  test('the console consumer keeps the leader epoch when only a marker is left', async () => {
    const producer = await RawProducer.start(bench.broker.bootstrapServers, 'marker');
    await run(topics, '--create --topic marked');
    await producer.untilWritten('marked', 'x');
    await producer.end(true);
    await run(consoleConsumer, '--topic marked --group marked --from-beginning --max-messages 1');
    const [{ offsets }] = await json(consumerGroups, '--describe --group marked');
    expect(offsets).toMatchObject([{ leaderEpoch: 0 }]);
  });

  test('the console consumer commits no leader epoch when it leaves records unread, as in Kafka', async () => {
    await run(consoleConsumer, '--topic orders --group partly --from-beginning --max-messages 1');
    const [{ offsets }] = await json(consumerGroups, '--describe --group partly');
    expect(offsets).toMatchObject([{ currentOffset: 1, leaderEpoch: null }]);
  });
});

describe('kafka-transactions', () => {
  test('a hanging transaction is found and aborted; one that its coordinator knows is not found', async () => {
    await run(configs, '--alter --broker-defaults --add-config transaction.partition.verification.enable=false');
    const producer = await RawProducer.start(bench.broker.bootstrapServers, 'careless');
    await until(
      'an unverified record is written',
      async () => (await producer.write('hanging', 'x', { version: 11 })).errorCode === 0,
    );
    const find = () => json(transactions, 'find-hanging --broker-id 1 --max-transaction-timeout 0');
    await expect.poll(find).toMatchObject([{ Topic: 'hanging', StartOffset: '0' }]);
    expect((await run(transactions, 'abort --topic hanging --partition 0 --start-offset 0', true)).stdout).toContain(
      'is aborted',
    );
    expect(await find()).toEqual([]);
  });

  test('describe lists partitions in the order of Kafka, and forceTerminateTransaction ends them', async () => {
    const producer = await RawProducer.start(bench.broker.bootstrapServers, 'gone');
    await producer.add('wide', [0, 1, 2]);
    const order = inHashOrder([0, 1, 2], (partition) => topicPartitionHash('wide', partition));
    const described = async () => (await json(transactions, 'describe --transactional-id gone'))[0];
    expect((await described()).TopicPartitions).toBe(order.map((partition) => `wide-${partition}`).join());
    await run(transactions, 'forceTerminateTransaction --transactionalId gone');
    expect(await described()).toMatchObject({ TransactionState: 'Empty', TopicPartitions: '' });
  });

  test('forceTerminateTransaction of an unknown id ends', async () => {
    expect(await run(transactions, 'forceTerminateTransaction --transactionalId nobody')).toEqual({
      code: 0,
      stdout: '',
      stderr: '',
    });
  });

  test('a chosen broker without a replica is not asked again', async () => {
    bench.broker.fail('DescribeProducers', 'NOT_LEADER_OR_FOLLOWER');
    const { stderr } = await run(transactions, 'describe-producers --topic orders --partition 0 --broker-id 1');
    expect(stderr).toContain('Failed to describe active producers for partition orders-0 on brokerId 1');
  });

  test('transactional ids are completed', async () => {
    const line = `kafka-transactions --bootstrap-server ${bench.broker.bootstrapServers} describe --transactional-id sh`;
    expect(await candidatesFor(line.split(' '), new TestIo())).toMatchObject([{ word: 'shop' }]);
  });
});
