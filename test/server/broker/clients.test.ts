/** Goal: a complete client works with the broker. kafkajs uses only versions from before the flexible encodings. */

import { expect, test } from 'vitest';
import { createKafka } from '../../support/kafkajs.ts';
import { untilTrue } from '../../support/wait.ts';
import { brokers } from './harness.ts';

const { start } = brokers();

test('kafkajs creates, produces, consumes in a group, commits, and continues at the committed offset', async () => {
  const broker = await start();
  const kafka = createKafka(broker.bootstrapServers);
  const admin = kafka.admin();
  await admin.connect();
  await admin.createTopics({ topics: [{ topic: 'orders', numPartitions: 2 }] });
  const producer = kafka.producer();
  await producer.connect();
  const send = (values: string[]) =>
    producer.send({ topic: 'orders', messages: values.map((value) => ({ key: value, value })) });
  await send(['a', 'b', 'c', 'd']);

  const read = async (count: number): Promise<string[]> => {
    const consumer = kafka.consumer({ groupId: 'readers' });
    const values: string[] = [];
    await consumer.connect();
    await consumer.subscribe({ topic: 'orders', fromBeginning: true });
    await consumer.run({
      eachMessage: async ({ message }) => {
        values.push(String(message.value));
      },
    });
    await untilTrue(() => values.length >= count);
    await consumer.disconnect();
    return values.sort();
  };
  expect(await read(4)).toEqual(['a', 'b', 'c', 'd']);
  await send(['e']);
  expect(await read(1)).toEqual(['e']);

  const [group] = (await admin.describeGroups(['readers'])).groups;
  expect(group?.state).toBe('Empty');
  await admin.deleteGroups(['readers']);
  await admin.deleteTopics({ topics: ['orders'] });
  expect(await admin.listTopics()).not.toContain('orders');
  await producer.disconnect();
  await admin.disconnect();
});
