/** Goal: after routine operations on a healthy cluster the doctor prints one line, and a dead node is one finding. */

import { expect, onTestFinished, test } from 'vitest';
import { startCluster } from '../../../../../src/index.ts';
import { createKafka, OVER_IPV4 } from '../../../../support/kafkajs.ts';
import { ottla } from '../../../../support/ottla.ts';
import { freePort } from '../../../../support/processes.ts';
import { until } from '../../../../support/wait.ts';

test('the doctor prints one line after console consumers, a pause, a failover and a restart', {
  timeout: 240_000,
}, async () => {
  const topics = [{ name: 'orders', partitions: 3, records: ['a', 'b', 'c'] }];
  const cluster = await startCluster({
    port: await freePort(),
    brokers: 3,
    topics,
    config: { 'offsets.topic.num.partitions': 1 },
  });
  const { bootstrapServers } = cluster;
  const kafka = createKafka(bootstrapServers, { ...OVER_IPV4 });
  const consumer = kafka.consumer({ groupId: 'billing', maxWaitTimeInMs: 100, heartbeatInterval: 100 });
  onTestFinished(() => consumer.disconnect().finally(() => cluster.close()));
  const stdoutOf = async (line: string): Promise<string> => (await ottla(line, { address: bootstrapServers })).stdout;
  const expectOneLine = async (scenario: string): Promise<void> => {
    await until(
      'all replicas are in sync',
      async () => (await stdoutOf('topics --describe --under-replicated-partitions')) === '',
    );
    expect(await stdoutOf('doctor -X default.api.timeout.ms=60000'), scenario).toMatch(/^All is well\. [^\n]*\n$/);
  };

  await consumer.subscribe({ topic: 'orders', fromBeginning: true });
  await consumer.run({ eachMessage: async () => {} });
  await cluster.waitForGroup('billing', { lag: 0, timeoutMs: 60_000 });
  await stdoutOf('console-consumer --topic orders --from-beginning --max-messages 3');
  await expectOneLine('a running group and a finished console consumer');
  expect(await stdoutOf('doctor --group billing')).toContain('Group billing');

  consumer.pause([{ topic: 'orders' }]);
  await cluster.produce('orders', ['d', 'e', 'f']);
  consumer.resume([{ topic: 'orders' }]);
  await cluster.waitForGroup('billing', { lag: 0, timeoutMs: 60_000 });
  await consumer.disconnect();
  await stdoutOf('consume orders --group audit --exit --replica 2');
  await expectOneLine('pause and resume, follower reads, and stopped groups without lag');

  await cluster.kill(1);
  await until('the dead node is a missing broker and a missing controller', async () => {
    const json = await stdoutOf('doctor --json');
    return json.includes('"broker-missing"') && json.includes('"controller-missing"');
  });
  expect((await stdoutOf('doctor')).match(/^(?:Problem|Warning|Note)\n.*/gm)).toEqual([
    expect.stringMatching(/^Warning\n {2}Broker 1 is offline: 4 partitions are under-replicated\.$/),
  ]);

  await cluster.start(1);
  await expectOneLine('a failover that leaves non-preferred leaders');
});
