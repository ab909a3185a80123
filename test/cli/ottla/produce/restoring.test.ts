/** Goal: lines with schemas keep their meaning in another cluster or context and through edits, or the user is told. */
import { describe, expect, test } from 'vitest';
import { command as consumeTool } from '../../../../src/cli/ottla/consume/command.ts';
import { command as produceTool } from '../../../../src/cli/ottla/produce/command.ts';
import { type Broker, startBroker } from '../../../../src/index.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';
import { runCaptured } from '../../../support/tool-io.ts';

const record = (name: string, fields: Record<string, unknown>) => ({
  type: 'record',
  name,
  fields: Object.entries(fields).map(([field, type]) => ({ name: field, type })),
});
const ORDER = record('Order', { item: 'string', total: 'long' });
const TEA = '{"item":"tea","total":202601180000000014}';
const QUIET = { code: 0, stderr: '' };

async function register(broker: Broker, subject: string, schema: unknown, schemaType = 'AVRO'): Promise<void> {
  const body = JSON.stringify({ schemaType, schema: JSON.stringify(schema) });
  expect((await fetch(`${broker.url}/subjects/${subject}/versions`, { method: 'POST', body })).status).toBe(200);
}
const produce = (broker: Broker, topic: string, stdin: string, ...argv: string[]) =>
  runCaptured(produceTool, [topic, '--create', '--bootstrap-server', broker.bootstrapServers, ...argv], { stdin });
const restore = (broker: Broker, topic: string, stdin: string, ...argv: string[]) =>
  produce(broker, topic, stdin, '--input', 'json', ...argv);
const consume = (broker: Broker, topic: string, ...argv: string[]) =>
  runCaptured(consumeTool, [topic, '--exit', '--bootstrap-server', broker.bootstrapServers, ...argv]);
const newest = async (broker: Broker, topic: string) => (await consume(broker, topic, '--tail', '1')).stdout.trim();
const dump = async (broker: Broker, topic: string) => (await consume(broker, topic, '--output', 'json')).stdout;
const bytesIn = async (broker: Broker, topic: string) => (await broker.records(topic)).at(-1)?.valueBytes;
const oneLine = (pattern: string) => expect.stringMatching(new RegExp(`^[^\\n]*${pattern}[^\\n]*\\n$`));

/** Follows the recipe of docs/guides/produce-and-consume.md in JavaScript, which rounds long numbers. */
function edited(line: string, value: object, decoded: object = {}): string {
  const { decodedValue, valueEncoding: _, ...rest } = JSON.parse(line);
  return JSON.stringify({
    ...rest,
    value: { ...decodedValue, ...value },
    decodedValue: { ...decodedValue, ...decoded },
  });
}

let a: Broker;
let b: Broker;
let orders: string;
sharedSetup(async () => {
  [a, b] = await Promise.all([startBroker({ schemaRegistry: true }), startBroker({ schemaRegistry: true })]);
  await register(a, 'orders-value', ORDER);
  await register(b, 'users-value', record('User', { name: 'string', age: 'long' }));
  await register(b, 'orders-value', ORDER);
  await produce(a, 'orders', TEA, '--schema');
  orders = await dump(a, 'orders');
  return () => Promise.all([a.close(), b.close()]);
});

describe('in another cluster', () => {
  test('the bytes are sent, with one warning that their id means another schema', async () => {
    const stderr = oneLine('line 1: readers of orders take schema 1 for that of users-value.*--schema');
    expect(await restore(b, 'orders', orders + orders)).toMatchObject({ code: 0, stderr });
    expect(await bytesIn(b, 'orders')).toEqual(await bytesIn(a, 'orders'));
  });

  test('a line without a GUID gets both causes', async () => {
    const { stderr } = await restore(b, 'orders', orders.replace(/"guid":"[^"]*",/, ''));
    expect(stderr).toEqual(oneLine('was edited, or schema 1 is another one'));
  });

  test('a cluster without schemas takes the bytes, with a warning', async () => {
    const bare = await startBroker();
    try {
      expect(await restore(bare, 'orders', orders)).toMatchObject({ code: 0, stderr: oneLine('schema 1 is not in') });
      expect(await bytesIn(bare, 'orders')).toEqual(await bytesIn(a, 'orders'));
    } finally {
      await bare.close();
    }
  });

  test.each(['orders', 'without-subject'])('--schema gives %s the id that the schema has there', async (topic) => {
    for (const line of [orders, orders.replace(/,"decodedValue".*/, '}')]) {
      expect(await restore(b, topic, line, '--schema')).toMatchObject(QUIET);
      expect(await newest(b, topic)).toBe(TEA);
    }
    await restore(b, topic, edited(orders, { item: 'cake' }), '--schema');
    expect(await newest(b, topic)).toBe(TEA.replace('tea', 'cake'));
  });

  test('--schema changes an id in a header, too', async () => {
    const bytes = (await bytesIn(a, 'orders')) ?? Buffer.alloc(0);
    await a.produce('headed', [{ value: bytes.subarray(5), headers: { __value_schema_id: bytes.subarray(0, 5) } }]);
    expect(await restore(b, 'headed', await dump(a, 'headed'), '--schema')).toMatchObject(QUIET);
    expect([await newest(b, 'headed'), await bytesIn(b, 'headed')]).toEqual([TEA, bytes.subarray(5)]);
  });

  test('--schema does not read the bytes with another schema of the same id', async () => {
    await register(a, 'pairs-value', record('Pair', { item: 'string', total: 'long' }));
    await produce(a, 'pairs', TEA, '--schema');
    const line = await dump(a, 'pairs');
    expect(line).toContain('"id":2,');
    const { stderr } = await restore(b, 'orders', edited(line, {}), '--schema');
    expect(stderr).toEqual(oneLine('schema of its value is not in this cluster.*rounded'));
    expect(await newest(b, 'orders')).toBe(TEA.replace('14}', '00}'));
    expect(await restore(b, 'no-subject', line, '--schema')).toMatchObject({ code: 1 });
  });
});

test('an id of another context gets a warning where it is written and where it is read', async () => {
  await register(a, ':.stg:cw-value', record('Weather', { place: 'string', celsius: 'long' }));
  const weather = '{"place":"Oslo","celsius":21}';
  expect(await produce(a, 'cw', weather, '--schema')).toMatchObject({
    code: 0,
    stderr: expect.stringContaining('so :.stg:cw-value is used'),
  });
  expect(await consume(a, 'cw')).toMatchObject(QUIET);
  const line = await dump(a, 'cw');
  const stderr = oneLine('readers of cwcopy take schema 1 for that of orders-value');
  expect(await restore(a, 'cwcopy', line)).toMatchObject({ code: 0, stderr });
  for (const argv of [['--schema', ':.stg:cw-value'], ['--schema']]) {
    expect(await restore(a, 'cwcopy', edited(line, { celsius: 0 }), ...argv)).toMatchObject({ code: 0, stderr });
  }
  expect(await restore(a, 'cwcopy', edited(line, { celsius: 0 }), '--schema', 'cw-value')).toMatchObject({
    code: 0,
    stderr: expect.stringContaining('so :.stg:cw-value is used'),
  });
  expect((await consume(a, 'cwcopy')).stderr).toEqual(oneLine('schema 1 of orders-value.*:.stg:cw-value'));
  await register(a, 'own-value', record('Weather', { place: 'string', celsius: 'int' }));
  expect(await restore(a, 'own', line, '--schema')).toMatchObject(QUIET);
  expect(await consume(a, 'own')).toMatchObject({ ...QUIET, stdout: `${weather}\n` });
});

describe('edits', () => {
  test('a restored value is told once, and restoring can be turned off', async () => {
    const line = orders.replace('202601180000000014', '202601180000000000');
    const { stderr } = await restore(a, 'long', line + line, '--schema');
    expect(stderr).toEqual(oneLine('202601180000000000 .*202601180000000014.*--no-restore-numbers'));
    expect(await newest(a, 'long')).toBe(TEA);
    expect(await restore(a, 'long', line, '--schema', '--no-restore-numbers')).toMatchObject(QUIET);
    expect(await newest(a, 'long')).toBe(TEA.replace('14}', '00}'));
  });

  test('the spelling of a number is restored without a warning, unless that is turned off', async () => {
    await register(a, 'prices-value', { type: 'object' }, 'JSON');
    await produce(a, 'prices', '{"price":1.10}', '--schema');
    const line = edited(await dump(a, 'prices'), {});
    expect(await restore(a, 'prices', line, '--schema')).toMatchObject(QUIET);
    expect(await newest(a, 'prices')).toBe('{"price":1.10}');
    await restore(a, 'prices', line, '--schema', '--no-restore-numbers');
    expect(await newest(a, 'prices')).toBe('{"price":1.1}');
  });

  test('different edits of value and decodedValue are rejected', async () => {
    expect(await restore(a, 'both', edited(orders, { item: 'cake' }, { total: 1 }), '--schema')).toMatchObject({
      code: 1,
      stderr: oneLine('both "value" and "decodedValue"'),
    });
    expect(await restore(a, 'both', edited(orders, { total: 1 }, { total: 1 }), '--schema')).toMatchObject(QUIET);
    expect((await consume(a, 'both')).stdout).toBe('{"item":"tea","total":1}\n');
  });

  test('content without --schema, and changed bytes, get a warning', async () => {
    expect((await restore(a, 'plain', edited(orders, {}))).stderr).toEqual(oneLine('not encoded.*--schema'));
    const line = JSON.parse(orders);
    const bytes = Buffer.from(line.value, 'base64').fill('T', 6, 7);
    for (const argv of [[], ['--schema']]) {
      const { stderr } = await restore(
        a,
        'loud',
        JSON.stringify({ ...line, value: bytes.toString('base64') }),
        ...argv,
      );
      expect(stderr).toEqual(oneLine('the bytes of its value were changed'));
    }
    expect(await restore(a, 'plain', JSON.stringify({ ...line, value: null }))).toMatchObject(QUIET);
  });
});
