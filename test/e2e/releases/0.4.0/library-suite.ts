/** A user's vitest file; library.ts runs it. */
import { broker } from 'ottla/vitest';
import { expect, test } from 'vitest';

test.each(['first', 'second'])('the %s test finds nothing of the other', async (name) => {
  expect(await broker.topics()).toEqual(['orders']);
  expect(await broker.records('orders')).toEqual([]);
  await broker.createTopic(name);
  await broker.produce('orders', [{ value: name, partition: 1 }]);
});

test('the file has the address for containers', () => {
  expect(broker.containers.bootstrapServers).toMatch(/^host\.docker\.internal:\d+$/);
});
