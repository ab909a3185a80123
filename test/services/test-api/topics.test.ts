/** Goal: a test lists and deletes its topics, and cannot delete the internal ones. */
import { expect, test } from 'vitest';
import { startBroker } from '../../../src/index.ts';
import { call } from './harness.ts';
import { brokerWith } from './snapshots/harness.ts';

test('a deleted topic can be created in another shape, and internal topics are left alone', async () => {
  const broker = await startBroker({ topics: [{ name: 'orders', partitions: 3 }, 'audit'], schemaRegistry: true });
  try {
    await broker.seed({
      schemas: [{ subject: 'orders-value', schema: '"string"' }],
      groups: [{ id: 'billing', offsets: { orders: 0 } }],
    });
    expect(await broker.topics()).toEqual(['audit', 'orders']);
    for (const name of ['_schemas', '__consumer_offsets'])
      await expect(broker.deleteTopic(name)).rejects.toThrow(`no test has created the topic ${name}`);

    const remove = async () => (await fetch(`${broker.url}/ottla/v1/topics/orders`, { method: 'DELETE' })).json();
    expect([await remove(), await remove()]).toEqual([true, false].map((deleted) => ({ deleted, outcome: 'done' })));
    expect(await broker.topics()).toEqual(['audit']);
    await broker.createTopic({ name: 'orders', partitions: 2 });
    expect(await broker.topics()).toEqual(['audit', 'orders']);
  } finally {
    await broker.close();
  }
});

test('every interface takes a topic in the form of --topic', async () => {
  const broker = await brokerWith({ topics: ['first:2', { name: 'second:3', records: ['tea'] }], page: true });
  await broker.createTopic('third:4:1:cleanup.policy=compact,delete');
  expect(await call(broker.url, 'POST /topics', { name: 'fourth:5' })).toMatchObject({ json: { created: true } });
  expect(await broker.records('second')).toMatchObject([{ value: 'tea' }]);
  for (const [name, partitions] of Object.entries({ first: 2, second: 3, third: 4, fourth: 5 }))
    await expect(broker.createTopic({ name, partitions: 1 })).rejects.toThrow(`exists with partitions ${partitions}`);
  await expect(broker.createTopic('third:::cleanup.policy=compact')).rejects.toThrow('cleanup.policy compact,delete');
  await expect(broker.createTopic('a:x')).rejects.toThrow('PARTITIONS of the topic a:x must be a whole number');
  await expect(broker.createTopic({ name: 'a:2', partitions: 3 })).rejects.toThrow('also has partitions 3');
  await expect(startBroker({ topics: ['a:0'] })).rejects.toMatchObject({ errorName: 'INVALID_CONFIG' });
});
