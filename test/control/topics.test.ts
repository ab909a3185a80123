/** Goal: a test lists and deletes its topics, and cannot delete the internal ones. */
import { expect, test } from 'vitest';
import { startBroker } from '../../src/index.ts';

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
    expect([await remove(), await remove()]).toEqual([{ deleted: true }, { deleted: false }]);
    expect(await broker.topics()).toEqual(['audit']);
    await broker.createTopic({ name: 'orders', partitions: 2 });
    expect(await broker.topics()).toEqual(['audit', 'orders']);
  } finally {
    await broker.close();
  }
});
