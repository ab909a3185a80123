/** Goal: a record that is decoded, edited and encoded again changes only where it was edited, or it is rejected. */
import { describe, expect, test } from 'vitest';
import { command as consumeTool } from '../../../../src/cli/ottla/consume/command.ts';
import { command as produceTool } from '../../../../src/cli/ottla/produce/command.ts';
import { type Broker, startBroker } from '../../../../src/index.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';
import type { Runnable } from '../../../support/tool-io.ts';
import { runCaptured } from '../../../support/tool-io.ts';

let broker: Broker;
let topics = 0;
sharedSetup(async () => {
  broker = await startBroker({ schemaRegistry: true });
  return () => broker.close();
});

const run = (tool: Runnable, argv: readonly string[], stdin = '') =>
  runCaptured(tool, ['--bootstrap-server', broker.bootstrapServers, ...argv], { stdin });
const hex = (text: string): string => Buffer.from(text).toString('hex');
const record = (name: string, fields: Record<string, unknown>) => ({
  type: 'record',
  name,
  fields: Object.entries(fields).map(([field, type]) => ({ name: field, type })),
});

/** A new topic with a schema. `id` and `guid` are the bytes that name it. */
async function topicWith(schemaType: string, schema: unknown, topic = `t${topics++}`, part = 'value') {
  const body = JSON.stringify({ schemaType, schema: schemaType === 'PROTOBUF' ? schema : JSON.stringify(schema) });
  const answer = await fetch(`${broker.url}/subjects/${topic}-${part}/versions`, { method: 'POST', body });
  const { id, guid } = (await answer.json()) as { id: number; guid: string };
  return { topic, id: id.toString(16).padStart(10, '0'), guid: `01${guid.replaceAll('-', '')}` };
}

type Line = Record<string, unknown>;

/** Writes a record, passes its line through JavaScript and an edit, and returns the bytes of the result, or the error. */
async function edited(
  topic: string,
  bytes: { key?: string; value: string; header?: string },
  edit: (text: string) => string = (text) => text,
  argv = ['--schema', `${topic}-value`],
): Promise<Record<string, string | undefined>> {
  const [key, value, header] = [bytes.key, bytes.value, bytes.header].map((one) =>
    one === undefined ? null : Buffer.from(one, 'hex'),
  );
  await broker.produce(topic, [
    { key: key ?? null, value: value ?? null, headers: header ? { __value_schema_id: header } : {} },
  ]);
  const line: Line = JSON.parse((await run(consumeTool, [topic, '--exit', '--tail', '1', '--output', 'json'])).stdout);
  Object.assign(line, { value: JSON.parse(edit(JSON.stringify(line['decodedValue']))), valueEncoding: undefined });
  if (key) Object.assign(line, { key: line['decodedKey'], keyEncoding: undefined });
  const copy = `copy${topics++}`;
  const { code, stderr } = await run(produceTool, [copy, '--create', '--input', 'json', ...argv], JSON.stringify(line));
  if (code !== 0) return { error: stderr };
  const sent = JSON.parse((await run(consumeTool, [copy, '--exit', '--raw', '--output', 'json'])).stdout);
  const hexOf = (fields: Line | undefined, name: string) =>
    fields?.[name] == null
      ? undefined
      : Buffer.from(String(fields[name]), fields[`${name}Encoding`] ? 'base64' : 'utf8').toString('hex');
  return { key: hexOf(sent, 'key'), value: hexOf(sent, 'value'), header: hexOf(sent.headers[0], 'value') };
}

/** Sends lines with --schema; returns the payloads after the id, or the error. */
async function sent(topic: string, stdin: string, ...argv: string[]): Promise<string[] | string> {
  const copy = `copy${topics++}`;
  const { code, stderr } = await run(produceTool, [copy, '--create', '--schema', `${topic}-value`, ...argv], stdin);
  return code === 0
    ? (await broker.records(copy)).map(({ valueBytes }) => valueBytes?.toString('hex', 5) ?? '')
    : stderr;
}

describe('Protobuf', () => {
  const EVENTS =
    'syntax = "proto3"; package shop; message Created { string id = 1; } message Cancelled { string reason = 1; string id = 2; repeated Item items = 3; message Item { int32 n = 1; } }';

  test('keeps its message type, its header and its unknown fields', async () => {
    const { topic, id, guid } = await topicWith('PROTOBUF', EVENTS);
    const toO8 = (text: string) => text.replace('o7', 'o8');
    expect(await edited(topic, { value: `${id}0202480112026f37` })).toEqual({ value: `${id}0202480112026f37` });
    expect(await edited(topic, { value: `${id}020212026f374801` }, toO8)).toEqual({ value: `${id}020212026f384801` });
    expect(await edited(topic, { header: `${guid}0202`, value: '12026f37' }, toO8)).toEqual({
      header: `${guid}0202`,
      value: '12026f38',
    });
    const items = { value: `${id}02021a04080110051a0408021006` };
    expect(await edited(topic, items, () => '{"items":[{"n":2}]}')).toEqual({ value: `${id}02021a0408021006` });
    expect(await edited(topic, items, () => '{"items":[{"n":3}]}')).toEqual({
      error: expect.stringContaining('would be lost'),
    });
    const argv = ['--schema', '--message', 'Created'];
    expect(await edited(topic, { value: `${id}020212026f374801` }, undefined, argv)).toEqual({
      error: expect.stringContaining('would lose them'),
    });
  });

  test('a message can be named', async () => {
    const { topic } = await topicWith('PROTOBUF', EVENTS);
    expect(await sent(topic, '{"id":"o7"}', '--message', 'shop.Cancelled')).toEqual(['020212026f37']);
    expect(await sent(topic, '{"n":1}', '--message', 'Item')).toEqual(['0402000801']);
    expect(await sent(topic, '{}', '--message', 'X')).toContain('no message "X"; it has shop.Created, shop.Cancelled');
    expect(await sent(topic, '{"reason":"x"}')).toContain('the message shop.Cancelled would fit');
  });
});

describe('Avro', () => {
  const EVENT = [record('Opened', { id: 'long' }), record('Closed', { id: 'long' })];

  test('keeps the type of a union, also when items move, and never guesses it', async () => {
    const { topic, id } = await topicWith('AVRO', { type: 'array', items: EVENT });
    const value = `${id}040002020400`;
    expect(await edited(topic, { value }, () => '[{"id":1},{"id":3}]')).toEqual({ value: `${id}040002020600` });
    expect(await edited(topic, { value }, () => '[{"id":2}]')).toEqual({ value: `${id}02020400` });
    expect(await edited(topic, { value }, () => '[{"id":3}]')).toEqual({
      error: expect.stringContaining('{"Opened":{...}} or {"Closed":{...}}'),
    });
    expect(await sent(topic, '[{"Closed":{"id":3}}]')).toEqual(['02020600']);
  });

  test('keeps its version, its key and a long number; an edit may need the newest version', async () => {
    const first = record('Order', { id: 'long', total: 'int' });
    const { topic, id } = await topicWith('AVRO', first);
    const newest = await topicWith(
      'AVRO',
      { ...first, fields: [...first.fields, { name: 'n', type: 'int', default: 0 }] },
      topic,
    );
    const key = `${(await topicWith('AVRO', ['int', 'string'], topic, 'key')).id}0206${hex('123')}`;
    const long = '8280808080808020';
    const bytes = { key, value: `${id}${long}0e` };
    expect(await edited(topic, bytes, (text) => text.replace(':7', ':0'))).toEqual({ key, value: `${id}${long}00` });
    expect(await edited(topic, bytes, (text) => text.replace('}', ',"n":1}'))).toEqual({
      key,
      value: `${newest.id}${long}0e02`,
    });
  });

  test('content that is sent without --schema loses the header that names a schema', async () => {
    const { topic, guid } = await topicWith('AVRO', record('R', { n: 'int' }));
    expect(await edited(topic, { header: guid, value: '02' }, undefined, [])).toEqual({ value: hex('{"n":1}') });
  });

  test('an edit of decodedValue itself has its effect', async () => {
    const { topic } = await topicWith('AVRO', record('R', { n: 'int' }));
    await broker.produce(topic, [{ value: { n: 1 }, schema: true }]);
    const { stdout } = await run(consumeTool, [topic, '--exit', '--output', 'json']);
    expect(await sent(topic, stdout + stdout.replace('{"n":1}', '{"n":2}'), '--input', 'json')).toEqual(['02', '04']);
  });

  test('a string that looks like a record with a schema stays a string', async () => {
    const { topic, id } = await topicWith('AVRO', 'string');
    const value = `${id}0c000000000100`;
    expect(await edited(topic, { value })).toEqual({ value });
  });

  test('a long is not decoded with the schema of another topic', async () => {
    const { id } = await topicWith('AVRO', 'long');
    await broker.produce('numbers', [{ value: Buffer.from(`${id}828304`, 'hex') }]);
    expect((await run(consumeTool, ['numbers', '--exit', '--output', 'json'])).stdout).toMatch(/"base64"}\n$/);
  });
});

test('JSON keeps its numbers and its order through an edit, or is rejected', async () => {
  const { topic, id } = await topicWith('JSON', { type: 'object' });
  const text = '{"b":1.10,"2":202601180000000014,"total":7}';
  expect(await edited(topic, { value: id + hex(text) }, (one) => one.replace(':7', ':0'))).toEqual({
    value: id + hex(text.replace(':7', ':0')),
  });
  const ids = { value: id + hex('{ "ids": [202601180000000014, 202601180000000015] }') };
  expect(await edited(topic, ids)).toEqual(ids);
  expect(await edited(topic, ids, (one) => one.replace(/\d+,/, ''))).toEqual({
    error: expect.stringContaining('ids[0]: 202601180000000000 was rounded'),
  });
});

test('a line that does not fit is never sent as a string', async () => {
  const loose = await topicWith('JSON', { properties: { id: { type: 'integer' } }, required: ['id'] });
  const union = await topicWith('AVRO', ['string', record('R', { id: 'int' })]);
  for (const line of ['{"id":"seven"}', '{}', '{"id":1', '{"id":1\n{"id":2}']) {
    for (const { topic } of [loose, union])
      expect(await sent(topic, line), line).toContain('line 1: the value does not fit');
  }
  expect(await sent(loose.topic, 'id,name')).toContain('not valid JSON');
  expect(await sent(union.topic, 'hi')).toEqual(['00046869']);
  expect(await sent(loose.topic, '\ufeff[\r\n {\r\n  "id": 1.0\r\n },\r\n {"id":2}\r\n]')).toEqual([
    hex('{"id":1.0}'),
    hex('{"id":2}'),
  ]);
  expect(await sent((await topicWith('AVRO', 'bytes')).topic, '"hello"\né')).toEqual([hex('hello'), hex('é')]);
});

test('without --schema, an edit of decodedValue is not sent, and the user is told', async () => {
  const { topic } = await topicWith('AVRO', record('R', { n: 'long', m: 'int' }));
  await run(produceTool, [topic, '--create', '--schema'], '{"n":202601180000000014,"m":1}');
  const line = JSON.parse((await run(consumeTool, [topic, '--exit', '--output', 'json'])).stdout);
  const restore = (changed: Line) => run(produceTool, [topic, '--input', 'json'], JSON.stringify(changed));
  expect(await restore(line)).toMatchObject({ code: 0, stderr: '' });
  const { stderr } = await restore({ ...line, decodedValue: { ...line.decodedValue, m: 2 } });
  expect(stderr).toMatch(/line 1: its decoded content is not that of its bytes.*--schema/);
});

test('the name of a header keeps bytes that are not UTF-8', async () => {
  const headers = [{ key: Buffer.from('caf\xe9', 'latin1').toString('base64'), keyEncoding: 'base64', value: 'v' }];
  await run(produceTool, ['names', '--create', '--input', 'json'], JSON.stringify({ value: 'a', headers }));
  expect(JSON.parse((await run(consumeTool, ['names', '--exit', '--output', 'json'])).stdout).headers).toEqual(headers);
});
