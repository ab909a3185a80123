/**
 * Goal: the transactions of the Java client, of librdkafka and of kafkajs work with the defaults of `ottla serve` and
 * `ottla cluster`. Each client plays the same story on three partitions: a commit, an abort, a producer that its successor
 * fences, and a last commit. It reads the records with read_committed. Then it commits offset 1 and aborts offset 2.
 */

import { join } from 'node:path';
import type { Producer } from 'kafkajs';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { TestCluster } from '../../../support/clusters.ts';
import { IS_FULL_RUN } from '../../../support/full-run.ts';
import { linesOf, runJava } from '../../../support/java.ts';
import { createKafka } from '../../../support/kafkajs.ts';
import { apacheKafka, isMissing, repository, serve } from '../../../support/processes.ts';
import { stableOffset } from '../../../support/raw-transactions.ts';
import { untilMetadataPropagated } from '../../../support/settled.ts';
import { sendUntilSuccess } from '../../../support/side-by-side.ts';
import { until } from '../../../support/wait.ts';

const programs = join(repository, 'test/e2e/interop/clients/transactions');
const python = process.env['OTTLA_PYTHON'] ?? join(repository, 'node_modules/.cache/ottla-python/bin/python');

/** Plays the story. Returns the values that were read, and `rejected` for the commit of the fenced producer. */
type Story = (bootstrap: string, name: string) => Promise<string[]>;

const withJava: Story = (...args) => runJava(join(programs, 'Transactions.java'), ...args);
const withPython: Story = (...args) => linesOf(python, [join(programs, 'python.py'), ...args]);

const withKafkajs: Story = async (bootstrap, topic) => {
  const kafka = createKafka(bootstrap);
  const [first, second] = [kafka.producer({ transactionalId: topic }), kafka.producer({ transactionalId: topic })];
  const consumer = kafka.consumer({ groupId: topic });
  const begin = async (producer: Producer, value: string) => {
    const transaction = await producer.transaction();
    await transaction.send({ topic, messages: [0, 1, 2].map((partition) => ({ partition, value })) });
    return transaction;
  };
  const lines: string[] = [];
  try {
    await Promise.all([first, second, consumer].map((client) => client.connect()));
    await (await begin(first, 'committed')).commit();
    await (await begin(first, 'aborted')).abort();
    const fenced = await begin(first, 'fenced');
    const last = await begin(second, 'last');
    await fenced.commit().catch(() => lines.push('rejected'));
    await last.commit();
    await consumer.subscribe({ topic, fromBeginning: true });
    await consumer.run({
      autoCommit: false,
      eachMessage: async ({ message }) => void lines.push(String(message.value)),
    });
    await until('all is read', () => lines.filter((line) => line === 'last').length === 3);
    for (const offset of ['1', '2']) {
      const transaction = await second.transaction();
      await transaction.sendOffsets({
        consumerGroupId: topic,
        topics: [{ topic, partitions: [{ partition: 0, offset }] }],
      });
      await (offset === '1' ? transaction.commit() : transaction.abort());
    }
    return lines;
  } finally {
    await Promise.all([first, second, consumer].map((client) => client.disconnect()));
  }
};

async function startCluster() {
  const cluster = await TestCluster.start();
  return { bootstrap: cluster.bootstrap, stop: () => cluster.purge() };
}

describe.each([
  ['one broker', () => serve()],
  ['three brokers', startCluster],
])('on %s', (where, start) => {
  let running: { readonly bootstrap: string; stop(): Promise<unknown> };
  beforeAll(async () => {
    running = await start();
  });
  afterAll(() => running.stop());

  async function expectExactlyOnce(name: string, story: Story): Promise<void> {
    const [address = ''] = running.bootstrap.split(',');
    await sendUntilSuccess(address, [
      19,
      7,
      { topics: [{ name, numPartitions: 3, replicationFactor: -1 }], timeoutMs: 30_000 },
    ]);
    await untilMetadataPropagated(running.bootstrap);
    const lines = await story(running.bootstrap, name);
    expect(lines.sort().join()).toBe('committed,committed,committed,last,last,last,rejected');
    await until('the last marker is written', async () => (await stableOffset(address, name, name)) !== 'unstable');
    expect(await stableOffset(address, name, name)).toBe(1);
  }

  test('kafkajs delivers exactly once', () => expectExactlyOnce('kafkajs', withKafkajs));
  if (where === 'one broker' && !IS_FULL_RUN) return;
  test.skipIf(isMissing(python))('confluent-kafka delivers exactly once', () =>
    expectExactlyOnce('python', withPython),
  );
  test.skipIf(isMissing(apacheKafka, 'javac'))('the Java client delivers exactly once', () =>
    expectExactlyOnce('java', withJava),
  );
});
