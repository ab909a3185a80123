/** Goal: `--schema-file` reads and writes records without a registry's prefix, and a wrong file is named with its line. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { command as consume } from '../../../../src/cli/ottla/consume/command.ts';
import { command as produce } from '../../../../src/cli/ottla/produce/command.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';
import { ToolFixture } from '../../../support/tool-fixture.ts';
import type { Runnable } from '../../../support/tool-io.ts';
import { runCaptured } from '../../../support/tool-io.ts';

const P3 = 'syntax = "proto3";\n';
const ORDER = `${P3}package shop; // Größe
import "common/money.proto";
import "google/protobuf/timestamp.proto";
message Order { string id = 1; common.Money total = 2; google.protobuf.Timestamp at = 3; message Key { int32 n = 1; } }
`;
const record = (name: string, fields: string): string =>
  `{"type":"record","name":"${name}","namespace":"shop",\n"fields":[\n${fields}\n]}`;
const FILES: Record<string, string | Buffer> = {
  'proto/shop/order.proto': ORDER,
  'proto/common/money.proto': `${P3}package common;\nmessage Money { int64 cents = 1; }`,
  'proto/utf16.proto': Buffer.from(`\ufeff${ORDER.replaceAll('\n', '\r\n')}`, 'utf16le'),
  'proto/latin1.proto': Buffer.from(ORDER.replaceAll('\n', '\r'), 'latin1'),
  'proto/common/twice.proto': `${P3}import "money.proto";\nimport "common/money.proto";\nmessage T { common.Money m = 1; }`,
  'elsewhere/order.proto': ORDER,
  'two.proto': `${P3}message A { message B {} }\nmessage B { string id = 1; }`,
  'options.proto': `${P3}import "validate/validate.proto";\nmessage A { string id = 1 [(validate.rules).string.min_len = 1]; }`,
  'avro/order.avsc': `// an order\n${record('Order', '{"name":"id","type":"string"},\n{"name":"to","type":["null","Address"]},')}`,
  'avro/places.avsc': record('Address', '{"name":"city","type":"string"},{"name":"last","type":["null","Order"]}'),
  'union.avsc': '["null","long","string"]',
  'bytes.avsc': '"bytes"',
};
const PROTO = ['--schema-file', 'proto/shop/order.proto'];
const hex = (text: string): Buffer => Buffer.from(text, 'hex');
const DONE = { code: 0, stdout: '', stderr: '' };

let bench: ToolFixture;
let topicCount = 0;

function write(files: Record<string, string | Buffer>): void {
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(bench.directory, name)), { recursive: true });
    writeFileSync(join(bench.directory, name), content);
  }
}
const run = (tool: Runnable, argv: readonly string[], stdin = '') =>
  bench.run(tool, argv, { cwd: bench.directory, stdin });
const bytesIn = async (topic: string) =>
  (await bench.broker.records(topic)).map(({ valueBytes }) => valueBytes?.toString('hex'));

async function topicWith(...values: (Buffer | null)[]): Promise<string> {
  const topic = `t${topicCount++}`;
  await bench.broker.createTopic(topic);
  if (values.length > 0)
    await bench.broker.produce(
      topic,
      values.map((value) => ({ value })),
    );
  return topic;
}

sharedSetup(async () => {
  bench = await ToolFixture.start([], true);
  write(FILES);
  return () => bench.close();
});

test.each([
  ['"bytes"', 'bytes', '0008636166e9'],
  ['{"type":"fixed","name":"Four","size":4}', 'Four', '00636166e9'],
])('text is a string in a union with %s, and copies and edits keep the branch', async (type, name, bytes) => {
  write({
    'event.avsc': record('Event', `{"name":"data","type":[${type},"null","string"]},{"name":"n","type":"int"}`),
  });
  const [topic, copy, file] = [await topicWith(), await topicWith(), ['--schema-file', 'event.avsc']];
  const lines = `{"data":"café","n":1}\n{"data":{"${name}":"café"},"n":1}\n`;
  expect(await run(produce, [topic, ...file], lines)).toEqual(DONE);
  const { stdout } = await run(consume, [topic, '-e', '--output', 'json', ...file]);
  const edited = stdout.replaceAll('"n":1', '"n":2');
  expect(await run(produce, [copy, '--input', 'json', ...file], stdout + edited)).toEqual(DONE);
  expect(await bytesIn(copy)).toEqual(['02', '04'].flatMap((n) => [`040a636166c3a9${n}`, bytes + n]));
});

test.each([
  ['"string"', 'null', '"x"'],
  ['"int"', '"0"', '1'],
  ['["null","long"]', '"null"', '1'],
  ['{"type":"array","items":"int"}', '{}', '[1]'],
])('a field of type %s with the default %s only fails a record that omits it', async (type, invalid, value) => {
  write({ 'default.avsc': record('D', `{"name":"id","type":${type},"default":${invalid}}`) });
  const [argv, line] = [[await topicWith(), '--schema-file', 'default.avsc'], `{"id":${value}}\n`];
  expect(await run(produce, argv, line)).toEqual(DONE);
  expect(await run(produce, argv, '{}')).toMatchObject({ code: 1, stderr: expect.stringMatching(/\bid\b/) });
  expect(await run(consume, [...argv, '-e'])).toEqual({ ...DONE, stdout: line });
});

test.each(['--schema-file', '--key-schema-file'])('the last %s counts, with a warning', async (option) => {
  const argv = [await topicWith(), option, 'two.proto', option, 'union.avsc'];
  const stderr = expect.stringContaining(`WARNING: ${option} two.proto is ignored`);
  expect(await run(produce, [...argv, '-K', ':'], '1:2')).toEqual({ ...DONE, stderr });
  expect(await run(consume, [...argv, '-e', '-f', '%k:%s'])).toEqual({ code: 0, stdout: '1:2', stderr });
});

test('values and keys are written and read, and the filters see their JSON', async () => {
  const topic = await topicWith();
  const options = [...PROTO, '--key-message', 'Key'];
  const lines = '{"n":1}|{"id":"a","total":{"cents":5},"at":"1970-01-01T00:00:01Z"}\n{"n":2}|{}\n';
  expect(await run(produce, [topic, '-K', '|', ...options], lines)).toEqual(DONE);
  expect(await run(produce, [topic, '--input', 'json', ...options], '{"key":{"n":3},"value":null}')).toEqual(DONE);
  expect(await bytesIn(topic)).toEqual(['0a0161120208051a020801', '', undefined]);
  const read = async (...argv: string[]) => (await run(consume, [topic, '-e', ...options, ...argv])).stdout;
  const first = '{"id":"a","total":{"cents":"5"},"at":"1970-01-01T00:00:01Z"}\n';
  expect(await read()).toBe(`${first}{}\nnull\n`);
  expect(await read('--grep', 'cents', '--tail', '1')).toBe(first);
  expect(await read('--where', 'value.total.cents = 5')).toBe(first);
  expect(await read('--key', '{"n":2}', '-f', '%k %s')).toBe('{"n":2} {}');
  expect(await read('--raw', '-n', '1')).toBe(`${hex('0a0161120208051a020801')}\n`);
});

test('a file for the keys leaves the values as they are', async () => {
  const topic = await topicWith();
  expect(await run(produce, [topic, '-K', ':', '--key-schema-file', 'union.avsc'], '7:tea\nk:[1,\n')).toEqual(DONE);
  expect((await bench.broker.records(topic)).map(({ keyBytes }) => keyBytes)).toEqual([hex('020e'), hex('04026b')]);
  const { stdout } = await run(consume, [topic, '-e', '-f', '%k %s;', '--key-schema-file', 'union.avsc']);
  expect(stdout).toBe('7 tea;"k" [1,;');
});

test.each([
  ['proto/utf16.proto', [], '{"id":"a"}', '0a0161'],
  ['proto/latin1.proto', [], '{"id":"a"}', '0a0161'],
  ['proto/common/twice.proto', [], '{"m":{}}', '0a00'],
  ['elsewhere/order.proto', ['--import-path', 'proto'], '{"id":"a"}', '0a0161'],
  ['proto/shop/order.proto', ['--message', 'Money'], '{"cents":"1"}', '0801'],
  ['two.proto', ['--message', 'B'], '{"id":"a"}', '0a0161'],
  ['avro/order.avsc', [], '{"id":"a","to":{"city":"b","last":null}}', '026102026200'],
  ['avro/order.avsc', ['--message', 'Address'], '{"city":"b","last":null}', '026200'],
  ['union.avsc', [], 'null', '00'],
  ['bytes.avsc', [], '"ab"', '046162'],
])('%s %j has %s as %s', async (file, more, json, bytes) => {
  const [topic, options] = [await topicWith(), ['--schema-file', file, ...more]];
  expect(await run(produce, [topic, ...options], json)).toEqual(DONE);
  expect(await bytesIn(topic)).toEqual([bytes]);
  expect(await run(consume, [topic, '-e', ...options])).toEqual({ ...DONE, stdout: `${json}\n` });
});

test('a record that does not fit, has more fields or has a prefix gets a warning', async () => {
  const topic = await topicWith(
    hex('0a0161'),
    Buffer.from('tea'),
    hex('0a01624801'),
    hex('0000000007000a0163'),
    hex('ff'),
  );
  const { code, stdout, stderr } = await run(consume, [topic, '-e', '-n', '5', ...PROTO]);
  expect([code, stdout]).toEqual([0, '{"id":"a"}\ntea\n{"id":"b"}\n{"id":"c"}\n\ufffd\n']);
  expect(stderr.split('\n')).toEqual([
    expect.stringMatching(
      /the value at \w+ 0:1 does not fit shop.Order of proto\/shop\/order.proto: .*shown as bytes$/,
    ),
    expect.stringContaining('0:2 has fields that shop.Order of proto/shop/order.proto lacks'),
    expect.stringContaining("0:3 has a registry's prefix"),
    'ottla consume: 2 values did not fit proto/shop/order.proto',
    '',
  ]);
  const rejected = await run(produce, [topic, ...PROTO], '{"id":"a"}\n{"id":5}');
  expect([rejected.code, rejected.stderr]).toEqual([
    1,
    expect.stringContaining('line 2: the value does not fit shop.Order'),
  ]);
});

test('a copy through JSON keeps the bytes, and an edit keeps unknown fields and a prefix', async () => {
  const values = ['0a01614801', '', '0000000007000a0161', '120308ff01'];
  const source = await topicWith(...values.map(hex), null);
  const dump = (await run(consume, [source, '-e', '--output', 'json', ...PROTO])).stdout;
  const raw = (await run(consume, [source, '-e', '--output', 'json', '--raw'])).stdout;
  const copy = async (lines: string, ...options: string[]) => {
    const topic = await topicWith();
    const { code, stderr } = await run(produce, [topic, '--input', 'json', ...options], lines);
    return { code, stderr, bytes: await bytesIn(topic) };
  };
  const same = { code: 0, stderr: '', bytes: [...values, undefined] };
  expect(await copy(dump, ...PROTO)).toEqual(same);
  expect(await copy(raw, ...PROTO)).toEqual(same);
  expect(await copy(dump)).toEqual({ ...same, stderr: expect.stringMatching(/^[^\n]*add --schema-file\n$/) });
  const edited = await copy(dump.replaceAll('"decodedValue":{"id":"a"}', '"decodedValue":{"id":"z"}'), ...PROTO);
  expect(edited.bytes).toEqual(['0a017a4801', '', '0000000007000a017a', '120308ff01', undefined]);
});

test('of two files for an import, the one at the root of the packages is taken, with a warning', async () => {
  write({
    'tree/money.proto': `${P3}message Money { int64 cents = 1; }`,
    'tree/shop/money.proto': `${P3}package shop; message Money { string cents = 2; }`,
    'tree/shop/o.proto': `${P3}package shop; import "money.proto"; message O { Money m = 1; }`,
  });
  const topic = await topicWith();
  const send = (...more: string[]) =>
    run(produce, [topic, '--schema-file', 'tree/shop/o.proto', ...more], '{"m":{"cents":"1"}}');
  expect((await send()).stderr).toContain(
    `line 2: "money.proto" is taken for ${join('tree', 'money.proto')}, and not for`,
  );
  expect(await send('--import-path', 'tree/shop')).toEqual(DONE);
  expect(await bytesIn(topic)).toEqual(['0a020801', '0a03120131']);
});

test('the default of a double may be NaN', async () => {
  write({ 'nan.avsc': record('R', '{"name":"d","type":"double","default":"NaN"}') });
  const topic = await topicWith();
  expect(await run(produce, [topic, '--schema-file', 'nan.avsc'], '{}')).toEqual(DONE);
  expect(await bytesIn(topic)).toEqual(['000000000000f87f']);
});

test('an import that only declares options may be missing', async () => {
  const { code, stderr } = await run(consume, [await topicWith(), '-e', '--schema-file', 'options.proto']);
  expect([code, stderr]).toEqual([0, expect.stringMatching(/options.proto, line 2: .* so it is left out\n$/)]);
});

describe('before anything connects', () => {
  const rejectionOf = async (argv: readonly string[]): Promise<string> => {
    const line = ['t', '-b', 'no address', ...argv];
    const [first, second] = await Promise.all(
      [consume, produce].map((tool) => runCaptured(tool, line, { cwd: bench.directory })),
    );
    expect([first?.code, second?.code]).toEqual([1, 1]);
    expect(second?.stderr.replace('produce', 'consume')).toBe(first?.stderr);
    return first?.stderr ?? '';
  };

  test.each([
    ['a.proto', `${P3}message A {\n  string id 1;\n}`, 'line 3, column 13: expected "="'],
    ['a.proto', `${P3}message A {\n\n  Strng id = 1;\n}`, 'line 4: Could not resolve type: Strng'],
    ['a.proto', `${P3}message A {\n  string a = 1;\n  string b = 1;\n}`, 'line 4: A uses the number 1'],
    ['a.proto', `${P3}message A {}\n\nmessage A {}`, 'line 4: "A" is declared twice'],
    ['a.proto', `${P3}enum E {\n  X = 0;\n  X = 1;\n}`, 'line 4: The enum E has two values'],
    ['a.proto', `${P3}message A {\n  reserved 2 to 4;\n  string a = 3;\n}`, 'line 4: A has reserved the name or'],
    ['a.proto', `${P3}\nenum E {\n  X = 1;\n}`, 'line 4: In proto3, the first value of the enum E must be 0'],
    ['a.proto', `${P3}\nimport "gone.proto";\nmessage A {}`, 'line 3: the import "gone.proto" is not in'],
    ['a.proto', `${P3}\nimport "a.proto";\nmessage A {}`, 'line 3: the import of "a.proto" leads back'],
    ['a.avsc', record('A', '{"name":"a","type":"int"}\n{"name":"b"}'), 'line 4: it is not valid JSON: expected ","'],
    ['a.avsc', record('A', '{"name":"a",\n"type":"strng"}'), 'line 4: The type shop.strng is used, but not defined'],
    ['a.avsc', record('A', '{"name":"a","type":"int"},\n{"name":"b"}'), 'line 4: No field type'],
    ['a.avsc', record('A', '{"name":"a","type":"int"},\n{"name":"a","type":"int"}'), 'line 4: Duplicate field a'],
    ['a.avsc', record('A', '{"name":"a","type":\n["int","int"]}'), 'line 4: Duplicate in union: int'],
    ['a.avsc', record('A', '\n{"name":"a-b","type":"int"}'), 'line 4: Illegal character in: a-b'],
    ['a.avsc', '\n"strng"', 'line 2: The type strng is used'],
  ])('%s with %j is rejected: %s', async (name, text, problem) => {
    write({ [`wrong/${name}`]: text.replaceAll('\n', '\r\n') });
    expect(await rejectionOf(['--schema-file', `wrong/${name}`])).toContain(`: wrong/${name}, ${problem}`);
  });

  test('a file that another one needs is named with its own line', async () => {
    write({
      'deep/a.proto': `${P3}import "b.proto";\nmessage A { B b = 1; }`,
      'deep/b.proto': `${P3}\n\nmessage B { C c = 1; }`,
      'deep/a.avsc': record('A', '{"name":"b","type":"B"}'),
      'deep/B.avsc': record('B', '\n\n{"name":"c" "type":"int"}'),
    });
    expect(await rejectionOf(['--schema-file', 'deep/a.proto'])).toContain(
      `${join('deep', 'b.proto')}, line 4: Could not`,
    );
    expect(await rejectionOf(['--key-schema-file', 'deep/a.avsc'])).toContain(
      `${join('deep', 'B.avsc')}, line 5: it is not`,
    );
  });

  test.each([
    [['--schema-file', 'two.proto'], 'two.proto has 2 messages; choose one with --message: A, B'],
    [['--key-schema-file', 'two.proto', '--key-message', 'C'], 'has no type "C"; --key-message can be A, A.B, B'],
    [['--schema-file', 'gone.proto'], 'gone.proto does not exist'],
    [['--schema-file', 'proto'], 'proto is a directory'],
    [[...PROTO, '--import-path', 'gone'], '--import-path gone is not a directory'],
  ])('%j is rejected', async (argv, problem) => {
    expect(await rejectionOf(argv)).toContain(problem);
  });
});

test('a search sees the fields of Protobuf that are zero, also by the names of the file', async () => {
  const text = `${P3}enum S { NEW = 0; PAID = 1; } message Line { int64 unit_price = 1; }
message O { string order_id = 1; S state = 2; optional int32 tip = 3; repeated Line lines = 4; map<string, int32> by_name = 5; }`;
  write({ 'zero.proto': text });
  const lines = '{"order_id":"a","lines":[{}],"byName":{"x_y":0}}\n{"order_id":"b","state":"PAID","tip":0}\n';
  const schema = JSON.stringify({ schemaType: 'PROTOBUF', schema: text });
  await fetch(`${bench.broker.url}/subjects/zero/versions`, { method: 'POST', body: schema });
  for (const [sending, reading] of [
    [['--schema', 'zero', '--message', 'O'], []],
    Array(2).fill(['--schema-file', 'zero.proto', '--message', 'O']),
  ]) {
    const topic = await topicWith();
    expect(await run(produce, [topic, ...sending], lines)).toEqual(DONE);
    const found = async (search: string) =>
      (await run(consume, [topic, '-e', '-f', '%o', '--where', search, ...reading])).stdout;
    const searches = [
      'value.state = NEW',
      'value.state != PAID',
      'value.lines[0].unit_price < 1',
      'value.order_id = a',
    ];
    for (const search of [...searches, 'value.by_name.x_y = 0', 'not value.tip = 0'])
      expect(await found(search), search).toBe('0');
    expect(await found('value.orderId = b and value.tip = 0')).toBe('1');
  }
});

test('a file beside a registry gets a warning, because its values have no prefix', async () => {
  const argv = [await topicWith(), '--schema-file', 'union.avsc', '--schema-registry', String(bench.broker.url)];
  expect(await run(produce, argv, '7')).toEqual({
    ...DONE,
    stderr: expect.stringContaining("get no registry's prefix"),
  });
});
