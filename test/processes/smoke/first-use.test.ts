/** Goal: the built package does what people do first. This is the only test with processes that `npm test` runs. */
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { TestCluster } from '../../support/clusters.ts';
import { BackgroundProcess, ottla, repository, serve } from '../../support/processes.ts';
import { untilSettled } from '../../support/settled.ts';

/** Creates a topic, lists it, and sends lines to a consumer that runs in a group. Returns the description of the topic. */
async function useBrokers(bootstrap: string): Promise<string> {
  const at = ['--bootstrap-server', bootstrap];
  const succeed = async (tool: string, line: string, input = ''): Promise<string> => {
    const { code, stdout, stderr } = await ottla(tool, [...line.split(' '), ...at], { input });
    expect(code, `${tool} ${line}: ${stderr}`).toBe(0);
    return stdout;
  };
  await succeed('ottla', 'topics create orders -p 1');
  await untilSettled(bootstrap);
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
  await consumer.stop('SIGKILL');
  return succeed('kafka-topics', '--describe --topic orders');
}

test('ottla serve: create, list, pipe in, and tail in a group', async () => {
  const broker = await serve();
  onTestFinished(async () => void (await broker.stop('SIGKILL')));
  expect(await useBrokers(broker.bootstrap)).toMatch(/\tReplicas: 1\t/);
  expect(await broker.stop()).toMatchObject({ code: 0 });
});

test('ottla cluster: the same with three brokers, which all have the topic', async () => {
  const cluster = await TestCluster.start();
  onTestFinished(() => cluster.purge());
  expect(await useBrokers(cluster.bootstrap)).toMatch(/\tReplicas: \d,\d,\d\t/);
});
