/** A user's vitest file; library.ts runs it. */
import { broker, type FileBroker } from 'ottla/vitest';
import { expect, test } from 'vitest';

test('the file has a broker, and the application finds it', async () => {
  const { bootstrapServers, url }: FileBroker = broker;
  expect(process.env).toMatchObject({
    KAFKA_BOOTSTRAP_SERVERS: bootstrapServers,
    KAFKA_BROKERS: bootstrapServers,
    SCHEMA_REGISTRY_URL: url,
  });
  expect(await broker.records('orders')).toMatchObject([{ value: 'first' }]);
});
