/** Goal: `restore` gives back the subjects of the registry, and no schema id ever gets another meaning. */
import { expect, test } from 'vitest';
import { http } from '../../../support/secured-http.ts';
import { brokerWith } from './harness.ts';

const recordOf = (field: string, type = 'string', name = 'Thing') =>
  JSON.stringify({ type: 'record', name, fields: [{ name: field, type }] });

async function withRegistry() {
  const broker = await brokerWith({ schemaRegistry: true });
  const ask = async (route: string, json?: object) => {
    const [method = '', path = ''] = route.split(' ');
    return JSON.parse((await http(broker.url + path, { method, ...(json && { json }) })).text);
  };
  const register = async (subject: string, schema: string, more = {}): Promise<number> =>
    (await ask(`POST /subjects/${subject}/versions`, { schema, ...more })).id;
  const describe = () =>
    Promise.all(
      ['/schemas?subjectPrefix=:*:', '/config', '/mode', '/config/orders-value'].map((path) => ask(`GET ${path}`)),
    );
  /** A record as a serializer writes it that remembers its id. */
  const readWith = async (id: number, ...bytes: number[]) => {
    await broker.produce('orders', [{ value: Buffer.from([0, 0, 0, 0, id, ...bytes]) }]);
    return (await broker.records('orders')).at(-1)?.json();
  };
  return { broker, ask, register, describe, readWith };
}

const TEA = [6, ...Buffer.from('tea')];

test('a removed subject starts again at version 1, and its id keeps its meaning', async () => {
  const { broker, ask, register, readWith } = await withRegistry();
  const state = await broker.remember();
  const first = await register('orders-value', recordOf('item'));
  await broker.restore(state);
  expect(await ask('GET /subjects')).toEqual([]);
  await broker.seed({ schemas: [{ subject: 'orders-value', schema: recordOf('name') }] });
  const second = await ask('GET /subjects/orders-value/versions/latest');
  expect(second).toMatchObject({ version: 1, id: first + 1 });
  expect(await readWith(first, ...TEA)).toEqual({ item: 'tea' });
  await broker.restore(state);
  expect([await readWith(first, ...TEA), await readWith(second.id, ...TEA)]).toEqual([
    { item: 'tea' },
    { name: 'tea' },
  ]);
  expect(await ask(`GET /schemas/ids/${first}?subject=orders-value`)).toMatchObject({ schema: recordOf('item') });
  expect(await register('orders-value', recordOf('item'))).toBe(first);
});

test('versions, deletions, configs and modes are as before', async () => {
  const { broker, ask, register, describe } = await withRegistry();
  await ask('PUT /config/orders-value', { compatibility: 'NONE' });
  await register('orders-value', recordOf('item'));
  await register(':.staging:orders-value', recordOf('item'));
  const [state, before] = [await broker.remember(), await describe()];
  const deleteForGood = async () => {
    for (const query of ['', '?permanent=true']) await ask(`DELETE /subjects/orders-value${query}`);
  };
  const changes = [
    () => register('orders-value', recordOf('other')),
    () => register(':.staging:more-value', recordOf('other')),
    () => ask('DELETE /subjects/orders-value'),
    deleteForGood,
    () => deleteForGood().then(() => register('orders-value', recordOf('third'))),
    () => ask('PUT /config', { compatibility: 'FULL' }),
    () => ask('DELETE /config/orders-value'),
    () => ask('PUT /mode', { mode: 'READONLY' }),
    () => broker.clear({ schemas: true }),
    () => broker.clear({ schemas: true }).then(() => register('people-value', recordOf('name'))),
  ];
  for (const change of changes) {
    await change();
    expect(await describe(), String(change)).not.toEqual(before);
    await broker.restore(state);
    expect(await describe(), String(change)).toEqual(before);
  }
});

test('a removed schema keeps the schemas that it refers to, and does not keep them from being deleted', async () => {
  const { broker, ask, register, readWith } = await withRegistry();
  const outer = await broker.remember();
  await register('item', recordOf('name', 'string', 'Item'));
  const inner = await broker.remember();
  const id = await register('orders-value', recordOf('item', 'Item'), {
    references: [{ name: 'Item', subject: 'item', version: 1 }],
  });
  await broker.restore(inner);
  for (const query of ['', '?permanent=true']) expect(await ask(`DELETE /subjects/item${query}`)).toEqual([1]);
  await broker.restore(outer);
  expect(await readWith(id, ...TEA)).toEqual({ item: { name: 'tea' } });
});
