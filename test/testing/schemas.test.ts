/** Goal: a test suite writes and checks records with schemas as easily as others. */
import { expect, test } from 'vitest';
import { type Broker, startBroker } from '../../src/index.ts';
import { sharedSetup } from '../support/shared-setup.ts';
import { LONG_TIMEOUT } from '../support/wait.ts';

let broker: Broker;
sharedSetup(async () => {
  broker = await startBroker({ schemaRegistry: true, topics: ['plain'] });
  return () => broker.close();
});

const RECORD = { type: 'record', name: 'Order', fields: [{ name: 'total', type: 'long' }] };

async function register(subject: string, schema: unknown): Promise<number> {
  const body = JSON.stringify({ schema: JSON.stringify(schema) });
  return (await fetch(`${broker.url}/subjects/${subject}/versions`, { method: 'POST', body })).status;
}

test('a record with a schema is written and read as its content, and its bytes stay available', async () => {
  await register('orders-value', RECORD);
  await register('orders-key', 'string');
  await broker.produce('orders', [{ key: 'k7', value: { total: 5 }, schema: true }, 'plain text']);
  const [record, plain] = await broker.waitForRecords('orders', 2, LONG_TIMEOUT);
  expect(record).toMatchObject({ key: 'k7', value: '{"total":5}' });
  expect(record?.json()).toEqual({ total: 5 });
  expect(record?.valueBytes).toEqual(Buffer.from([0, 0, 0, 0, 1, 10]));
  expect(plain?.value).toBe('plain text');
});

test('a value whose schema is a string is a plain text', async () => {
  await register('texts-value', 'string');
  await broker.produce('texts', [{ value: 'tea', schema: true }]);
  const [record] = await broker.records('texts');
  expect([record?.value, record?.json()]).toEqual(['tea', 'tea']);
});

test('a header may name the schema', async () => {
  const id = await register('named-value', RECORD).then(() => Buffer.from([0, 0, 0, 0, 1]));
  await broker.produce('named', [{ value: Buffer.from([10]), headers: { __value_schema_id: id } }]);
  expect((await broker.records('named'))[0]?.json()).toEqual({ total: 5 });
});

test('a record that does not fit, and a topic without a schema, are rejected', async () => {
  await register('strict-value', RECORD);
  const produce = (topic: string) => broker.produce(topic, [{ value: { total: 'x' }, schema: true }]);
  await expect(produce('strict')).rejects.toThrow('total: a number is needed, received "x"');
  await expect(produce('plain')).rejects.toThrow('plain has no schema: there is no subject plain-value');
  const wrong = { value: 'a', schema: 7 as never };
  await expect(broker.produce('plain', [wrong])).rejects.toThrow('schema must be true or false, received 7');
});

test('clear keeps the schemas, unless it is asked to remove them', async () => {
  expect(await register('kept-value', RECORD)).toBe(200);
  await broker.clear();
  expect(await register('kept-value', 'string')).toBe(409);
  await broker.clear({ schemas: true });
  expect(await (await fetch(`${broker.url}/subjects`)).json()).toEqual([]);
  expect(await register('kept-value', 'string')).toBe(200);
  await broker.clear({ schemas: true });
  await broker.clear({ schemas: true });
});

test('a broker without a registry says how to get its url', async () => {
  const plain = await startBroker();
  expect(() => plain.url).toThrow('url needs startBroker({ schemaRegistry: true })');
  await plain.close();
});
