/**
 * Goal: keys and values that serializers wrote are decoded with the schema that they name, and can be encoded again; all other bytes are
 * left alone.
 */
import { expect, test } from 'vitest';
import type { SchemaRegistry } from '../../src/schema-registry/index.ts';
import { type Broker, startBroker } from '../../src/testing/start-broker.ts';
import { sharedSetup } from '../support/shared-setup.ts';
import { ask, avroRecord, registryAt } from './harness.ts';

let broker: Broker;
let registry: SchemaRegistry;
sharedSetup(async () => {
  broker = await startBroker();
  registry = registryAt(broker.bootstrapServers);
  await ask(registry, 'POST /subjects/users-value/versions', { schema });
  return async () => {
    registry.close();
    await broker.close();
  };
});

const schema = avroRecord('User', { name: 'name', type: 'string' });
const ADA = Buffer.from('\u0006Ada');
const withId = (id: number, payload: Buffer): Buffer => Buffer.concat([Buffer.from([0, 0, 0, 0, id]), payload]);

test('an id in front of the value names the schema', async () => {
  expect(await registry.decoder.decode('users', 'value', withId(1, ADA))).toEqual({
    json: '{"name":"Ada"}',
    error: undefined,
    schemaId: 1,
    guid: ((await ask(registry, 'GET /schemas/ids/1')).body as { guid: string }).guid,
    type: 'AVRO',
    subject: 'users-value',
    version: 1,
  });
});

test('a GUID and headers name it, too', async () => {
  const { body } = await ask(registry, 'GET /schemas/ids/1');
  const { guid } = body as { guid: string };
  const name = Buffer.concat([Buffer.from([1]), Buffer.from(guid.replaceAll('-', ''), 'hex')]);
  const decoded = { json: '{"name":"Ada"}', schemaId: 1 };
  expect(await registry.decoder.decode('t', 'value', Buffer.concat([name, ADA]))).toMatchObject(decoded);
  const headers = [{ key: '__value_schema_id', value: name }];
  expect(await registry.decoder.decode('t', 'value', ADA, headers)).toMatchObject(decoded);
  expect(await registry.decoder.decode('t', 'key', ADA, headers)).toBeUndefined();
});

test.each([
  ['null', null],
  ['nothing', Buffer.alloc(0)],
  ['text', Buffer.from('{"a":1}')],
  ['a number that begins with a zero byte', Buffer.from([0, 0, 1, 0, 0, 0, 0, 5])],
  ['a short number', Buffer.from([0, 0, 0, 1])],
  ['a one and sixteen bytes', Buffer.alloc(17, 1)],
])('%s does not name a schema', async (_, bytes) => {
  expect(await registry.decoder.decode('users', 'value', bytes)).toBeUndefined();
});

test('bytes that do not fit the schema give the reason', async () => {
  const decoded = await registry.decoder.decode('users', 'value', withId(1, Buffer.from([200])));
  expect(decoded).toMatchObject({ json: undefined, schemaId: 1 });
  expect(decoded?.error).toBeTypeOf('string');
});

test('a schema that was registered a moment ago by another node is found', async () => {
  const other = registryAt(broker.bootstrapServers);
  await ask(other, 'POST /subjects/new/versions', { schema: '"int"' });
  other.close();
  expect(await registry.decoder.decode('new', 'key', withId(2, Buffer.from([4])))).toMatchObject({ json: '2' });
});

test('text is encoded with the id of its schema, and the example decides where it is ambiguous', async () => {
  const { decoder } = registry;
  expect(await decoder.encode(1, '{"name":"Ada"}')).toEqual(withId(1, ADA));
  const { body } = await ask(registry, 'POST /subjects/either-value/versions', { schema: '["int","long"]' });
  const { id } = body as { id: number };
  const long = withId(id, Buffer.from([2, 2]));
  expect(await decoder.encode(id, '2')).toEqual(withId(id, Buffer.from([0, 4])));
  expect(await decoder.encode(id, '2', long)).toEqual(withId(id, Buffer.from([2, 4])));
  // The example of another schema says nothing.
  expect(await decoder.encode(id, '2', withId(1, Buffer.from([2, 2])))).toEqual(withId(id, Buffer.from([0, 4])));
  await expect(decoder.encode(1, '{"name":5}')).rejects.toThrow('name: a string is needed, received 5');
  await expect(decoder.encode(99, '5')).rejects.toThrow('There is no schema with the id 99');
});
