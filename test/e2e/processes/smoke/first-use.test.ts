/** Goal: the built package serves the four main uses, with its own tools and with kafkajs. `npm test` starts no other processes. */
import { join } from 'node:path';
import { Partitioners } from 'kafkajs';
import { expect, onTestFinished, test } from 'vitest';
import { TestCluster } from '../../../support/clusters.ts';
import { createKafka, DEFAULT_FETCH_WAIT } from '../../../support/kafkajs.ts';
import { BackgroundProcess, freePort, ottla, repository, serve } from '../../../support/processes.ts';
import { untilMetadataPropagated } from '../../../support/settled.ts';

/** Appends a record with kafkajs, and reads the topic in a group. */
async function useKafkajs(bootstrap: string): Promise<void> {
  const kafka = createKafka(bootstrap);
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  const consumer = kafka.consumer({ groupId: 'shipping', ...DEFAULT_FETCH_WAIT });
  const values: string[] = [];
  try {
    await producer.connect();
    await producer.send({ topic: 'orders', messages: [{ value: 'lemon' }] });
    await consumer.subscribe({ topic: 'orders', fromBeginning: true });
    await consumer.run({ eachMessage: async ({ message }) => void values.push(String(message.value)) });
    await expect.poll(() => values).toEqual(['tea', 'milk', 'sugar', 'lemon']);
  } finally {
    await Promise.all([producer.disconnect(), consumer.disconnect()]);
  }
}

/** Creates a topic, lists it, and sends lines to a consumer that runs in a group. Returns the description of the topic. */
async function useBrokers(bootstrap: string): Promise<string> {
  const at = ['--bootstrap-server', bootstrap];
  const succeed = async (tool: string, line: string, input = ''): Promise<string> => {
    const { code, stdout, stderr } = await ottla(tool, [...line.split(' '), ...at], { input });
    expect(code, `${tool} ${line}: ${stderr}`).toBe(0);
    return stdout;
  };
  await succeed('ottla', 'topics create orders -p 1');
  await untilMetadataPropagated(bootstrap);
  expect(await succeed('kafka-topics', '--list')).toBe('orders\n');

  await succeed('kafka-console-producer', '--topic orders', 'tea\n');
  const words = ['--topic', 'orders', '--group', 'billing', '--from-beginning', ...at];
  const consumer = new BackgroundProcess(process.execPath, [join(repository, 'bin/kafka-console-consumer'), ...words]);
  onTestFinished(async () => void (await consumer.stop('SIGKILL')));
  await consumer.untilPrinted(/tea\n/);
  await succeed('ottla', 'produce orders', 'milk\nsugar\n');
  await consumer.untilPrinted(/sugar\n/);
  expect(consumer.stdout).toBe('tea\nmilk\nsugar\n');
  expect(await succeed('kafka-consumer-groups', '--list')).toBe('billing\n');
  await useKafkajs(bootstrap);
  await consumer.untilPrinted(/lemon\n/);
  await consumer.stop('SIGKILL');
  return succeed('kafka-topics', '--describe --topic orders');
}

test('ottla serve: a topic is created, listed, written from a pipe and tailed in a group', async () => {
  const broker = await serve();
  onTestFinished(async () => void (await broker.stop('SIGKILL')));
  expect(await useBrokers(broker.bootstrap)).toMatch(/\tReplicas: 1\t/);
  expect(await broker.stop()).toMatchObject({ code: 0 });
});

test('ottla start: a daemon keeps its records over a stop', async () => {
  const succeed = async (line: string, input = ''): Promise<string> => {
    const { code, stdout, stderr } = await ottla('ottla', line.split(' '), { input });
    expect(code, `${line}: ${stderr}`).toBe(0);
    return stdout;
  };
  const port = await freePort();
  onTestFinished(async () => void (await ottla('ottla', ['purge', '--yes'])));
  await succeed(`start --port ${port}`);
  await succeed(`topics create orders -b 127.0.0.1:${port}`);
  await succeed(`produce orders -b 127.0.0.1:${port}`, 'tea\n');
  await succeed('stop');
  await succeed('start');
  expect(await succeed(`consume orders --exit -b 127.0.0.1:${port}`)).toBe('tea\n');
});

test('ottla cluster: the same uses work with a leader and two followers', async () => {
  const cluster = await TestCluster.start();
  onTestFinished(() => cluster.purge());
  expect(await useBrokers(cluster.bootstrap)).toMatch(/\tLeader: \d\tReplicas: \d,\d,\d\t/);
});
