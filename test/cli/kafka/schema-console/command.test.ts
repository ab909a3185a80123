/** Goal: the schema console tools take Confluent's properties, read and print its JSON, and name what does not fit. */

import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { beforeEach, expect, onTestFinished, test } from 'vitest';
import { listenOn } from '../../../../src/common/base/system/listen.ts';
import { type OttlaOptions, ottlaWith } from '../../../support/ottla.ts';
import { freePort } from '../../../support/processes.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';
import { ToolFixture } from '../../../support/tool-fixture.ts';
import { InteractiveIo, TestIo } from '../../../support/tool-io.ts';
import { until } from '../../../support/wait.ts';

let bench: ToolFixture;
let topic = 't';
sharedSetup(async () => {
  bench = await ToolFixture.start([], true);
  return () => bench.close();
});
beforeEach(async () => {
  topic += 't';
  await ottla(`topics create ${topic} --partitions 1`);
});

const ottla = ottlaWith(() => ({
  cwd: bench.directory,
  env: { XDG_CONFIG_HOME: bench.directory },
  defaultAddress: bench.broker.bootstrapServers,
}));
/** A word that is no option is a property. */
const argsOf = (words: readonly string[]) =>
  words.flatMap((word) => (word.startsWith('-') ? word : ['--property', word]));
const produce = (format: string, stdin: string, words: readonly string[], options: OttlaOptions = {}) =>
  ottla(`kafka-${format}-console-producer --topic ${topic}`, { stdin, args: argsOf(words), ...options });
const consume = (format: string, count: number, ...words: string[]) =>
  ottla(`kafka-${format}-console-consumer --topic ${topic} --from-beginning --max-messages ${count}`, {
    args: argsOf(words),
  });
const latest = async (subject = `${topic}-value`) => JSON.parse((await ottla(`schemas get ${subject} --json`)).stdout);
const payloads = async () =>
  (await bench.broker.records(topic)).map(({ valueBytes }) => valueBytes && Buffer.from(valueBytes).toString('hex', 5));
const record = (name: string, fields: Record<string, unknown>) =>
  JSON.stringify({
    type: 'record',
    name,
    fields: Object.entries(fields).map(([field, type]) => ({ name: field, type })),
  });

const DONE = { code: 0, stdout: '', stderr: '' };
const failure = (text: string | RegExp) => ({ code: 1, stderr: expect.stringMatching(text) });
const KAFKA = 'org.apache.kafka.common.serialization.';
const SCHEMAS = {
  avro: record('shop.Order', { total: 'int' }),
  protobuf: 'syntax = "proto3"; package shop; message Order { int32 total = 1; }',
  'json-schema': '{"title":"shop.Order","properties":{"total":{"type":"integer"}}}',
};
const ORDER = `value.schema=${SCHEMAS.avro}`;

test.each(Object.entries(SCHEMAS))('%s stops at a line that does not fit, and names it', async (format, schema) => {
  writeFileSync(join(bench.directory, format), schema);
  const words = [
    `value.schema.file=${format}`,
    'value.subject.name.strategy=io.confluent.kafka.serializers.subject.TopicRecordNameStrategy',
  ];
  expect(await produce(format, '{"total":"x"}', words)).toMatchObject(failure('line 1: total: '));
  expect(await latest(`${topic}-shop.Order`)).toMatchObject({ code: 'NOT_FOUND' });
  expect(await produce(format, '{ "total": 7 }\r\n\n{"total":"x"}\n{"total":8}', words)).toMatchObject(
    failure('line 3: total: '),
  );
  expect(await payloads()).toHaveLength(1);
  const { id } = await latest(`${topic}-shop.Order`);
  const address = bench.broker.bootstrapServers;
  for (const url of [[], [`schema.registry.url=${address}, ${address}`]])
    expect(await consume(format, 1, 'print.schema.ids=true', ...url)).toMatchObject({
      code: 0,
      stdout: `{"total":7}\t${id}\n`,
    });
});

test("Avro has the specification's JSON encoding", async () => {
  const types = {
    u: ['null', 'double'],
    d: { type: 'int', logicalType: 'date' },
    b: { type: 'bytes', logicalType: 'decimal', precision: 1 },
  };
  const line = '{"u":{"double":2.0},"d":1,"b":"A"}\n';
  const plain = '{"u":2,"d":"1970-01-02","b":"A"}';
  expect(
    await produce('avro', line + plain, [`value.schema=${record('A', types)}`, '--producer-property=acks=1']),
  ).toEqual(DONE);
  expect(await payloads()).toEqual(Array(2).fill('020000000000000040020241'));
  expect((await consume('avro', 2)).stdout).toBe(line + line);
});

test('Protobuf has a named message, and prints defaults in the order of the fields', async () => {
  const schema = 'value.schema=syntax = "proto3"; message A {} message B { float unit_price = 1; int64 id = 2; }';
  expect(await produce('protobuf', '{"id":3}', [schema, 'value.schema.full.name=B'])).toEqual(DONE);
  expect(await payloads()).toEqual(['02021003']);
  expect((await consume('protobuf', 1)).stdout).toBe('{"unitPrice":0.0,"id":"3"}\n');
  expect((await consume('protobuf', 1, 'preserve.json.field.name=true')).stdout).toContain('unit_price');
});

test('the named Protobuf message is the record name of the subject', async () => {
  const words = [
    'value.schema=syntax = "proto3"; package p; message A {} message B {}',
    'value.schema.full.name=p.B',
    'value.subject.name.strategy=RecordNameStrategy',
  ];
  expect(await produce('protobuf', '{}', words)).toEqual(DONE);
  expect(await latest('p.B')).toMatchObject({ version: 1 });
});

test('use.latest.version takes the last of several versions', async () => {
  for (const type of ['int', 'double']) await produce('avro', '1', [`value.schema="${type}"`]);
  expect(await produce('avro', '1.5', ['use.latest.version=true'])).toEqual(DONE);
});

test('a registered schema of another format is rejected', async () => {
  await produce('avro', '{"total":1}', [ORDER]);
  expect(await produce('protobuf', '', ['use.latest.version=true'])).toMatchObject(failure('is AVRO, not PROTOBUF'));
});

test.each([
  ['key.schema="string"', DONE],
  [`key.serializer=${KAFKA}ShortSerializer`, failure('key on line 1: an integer of 16 bits')],
])('the unquoted key 32768 is checked against %s', async (key, result) => {
  expect(await produce('avro', '32768\t{"total":1}', [ORDER, 'parse.key=true', key])).toMatchObject(result);
});

test('JSON Schema is validated unless that is turned off', async () => {
  const lenient = 'json.fail.invalid.schema=false';
  expect(await produce('json-schema', '1', ['value.schema={"type":"string"}', lenient])).toEqual(DONE);
  expect(await consume('json-schema', 1)).toMatchObject(failure('at offset 0'));
  expect((await consume('json-schema', 1, lenient)).stdout).toBe('1\n');
});

test.each([
  ['key.schema="string"', 'key.deserializer=io.confluent.kafka.serializers.KafkaAvroDeserializer', '"k"'],
  [`key.serializer=${KAFKA}StringSerializer`, `--key-deserializer=${KAFKA}StringDeserializer`, 'k'],
  [`key.serializer=${KAFKA}ShortSerializer`, `key.deserializer=${KAFKA}ShortDeserializer`, '-2'],
])('keys, headers and nulls pass with %s', async (writing, reading, key) => {
  const lines = `h:1\t${key}\tNIL\nh:2\tNIL\t{"total":1}\n`;
  expect(
    await produce('avro', lines, [ORDER, writing, 'parse.key=true', 'parse.headers=true', 'null.marker=NIL']),
  ).toEqual(DONE);
  expect(await payloads()).toEqual([null, '02']);
  expect((await consume('avro', 2, reading, 'print.key=true', 'print.headers=true', 'null.literal=NIL')).stdout).toBe(
    lines,
  );
  expect(JSON.parse((await consume('avro', 1, reading, '--output=json')).stdout)).toMatchObject({ key, value: null });
});

test.each([false, true])('a schema is named by references, its id or its subject (HTTP: %s)', async (isHttp) => {
  const send = (...words: string[]) =>
    produce('avro', '{"o":{"total":1}}', isHttp ? [...words, `schema.registry.url=${bench.broker.url}`] : words);
  await ottla('schemas create part -', { stdin: SCHEMAS.avro });
  const text = [
    `value.schema=${record('Outer', { o: 'shop.Order' })}`,
    'value.refs=[{"name":"shop.Order","subject":"part","version":1}]',
  ];
  expect(await send(...text, 'auto.register=false')).toMatchObject(failure('auto.register.schemas is false'));
  expect(await send('use.latest.version=true')).toMatchObject(failure('there is no subject'));
  expect(await send(...text)).toEqual(DONE);
  const { id } = await latest();
  const others = [[`value.schema.id=${id}`], [`use.schema.id=${id}`], [...text, 'auto.register.schemas=false']];
  for (const words of others) expect(await send(...words)).toEqual(DONE);
  expect(await send(ORDER, 'auto.register=false', 'use.latest.version=true')).toEqual({
    ...DONE,
    stderr: 'WARNING: the value schema is shop.Order, but values are written as the registered Outer\n',
  });
  expect(await produce('avro', '{"total":1}', [ORDER])).toMatchObject(failure('incompatible'));
  expect((await consume('avro', 5, 'print.schema.ids=true')).stdout).toBe(`{"o":{"total":1}}\t${id}\n`.repeat(5));
});

test.each([
  [[], 'the value schema is missing'],
  [[ORDER, 'parse.key=true'], 'the key schema is missing'],
  [['value.schema={type:int}'], 'not valid Avro'],
  [['value.schema.file=none.avsc'], 'none.avsc'],
  [['value.schema.id=999'], 'schema 999 was not found'],
  [[ORDER, '--old-producer', 'schema.registry.url=ftp://x'], 'must begin with http'],
  [[ORDER, 'value.refs=x'], 'value.refs must be'],
  [[ORDER, 'value.rule.set={}'], 'not supported'],
])('the properties %j are rejected before the first line', async (words, text) => {
  expect(await produce('avro', '', words)).toMatchObject(failure(text));
});

test('records keep their order when new schemas appear within a fetch', async () => {
  const schemas = [record('V', { a: 'int' }), record('V', { a: 'long' }), record('V', { a: 'double' })];
  for (const [i, schema] of schemas.entries()) await produce('avro', `{"a":${i}}\n{"a":9}`, [`value.schema=${schema}`]);
  const { stdout } = await consume(
    'avro',
    5,
    `schema.registry.url=${bench.broker.url}`,
    '--group=order',
    '--new-consumer',
  );
  expect(stdout.match(/[\d.]+/g)).toEqual(['0', '9', '1', '9', '2.0']);
  expect((await consume('avro', 1, '--group=order')).stdout).toBe('{"a":9.0}\n');
});

test('a record without a known schema ends the consumer, or is skipped', async () => {
  await bench.broker.produce(topic, [{ value: 'text' }, { value: Buffer.from('00000003e702', 'hex') }]);
  await produce('avro', '{"total":1}', [ORDER]);
  expect(await consume('avro', 3)).toMatchObject({ ...failure('offset 0: Unknown magic byte!'), stdout: '' });
  expect(await consume('avro', 3, '--skip-message-on-error')).toEqual({
    code: 0,
    stdout: '{"total":1}\n',
    stderr: expect.stringContaining('offset 1: schema 999 was not found'),
  });
});

test('credentials are sent, and a record whose lookup fails is neither skipped nor committed', async () => {
  const server = createServer(async ({ headers, url }, response) => {
    if (headers.authorization !== `Basic ${btoa('ann:a,b')}`) response.writeHead(401).end();
    else response.end(await (await fetch(bench.broker.url + url)).text());
  });
  onTestFinished(() => void server.close());
  const host = `127.0.0.1:${await listenOn(server, '127.0.0.1', 0)}`;
  await produce('avro', '{"total":1}\n{"total":2}', [ORDER]);
  const next = (...words: string[]) => consume('avro', 1, '--group=g', '--skip-message-on-error', ...words);
  expect(await next(`schema.registry.url=${host}`)).toMatchObject(failure('requires authentication'));
  expect((await next(`schema.registry.url=${host}`, 'basic.auth.user.info=ann:a,b')).stdout).toBe('{"total":1}\n');
  expect((await next(`schema.registry.url=ann:a,b@${host}`)).stdout).toBe('{"total":2}\n');
});

test('a read-only profile consumes, and registers nothing', async () => {
  const { bootstrapServers, url } = bench.broker;
  await ottla(`profile add safe -b ${bootstrapServers} --read-only`);
  for (const target of ['--profile=safe', `--bootstrap-server=${bootstrapServers}`]) {
    const words = [ORDER, target, `schema.registry.url=${url}`];
    expect(await produce('avro', '{"total":1}', words, { env: { OTTLA_PROFILE: 'safe' } })).toMatchObject(
      failure('read-only'),
    );
  }
  expect(await latest()).toMatchObject({ code: 'NOT_FOUND' });
  await produce('avro', '{"total":1}', [ORDER]);
  expect((await consume('avro', 1, '--profile=safe')).stdout).toBe('{"total":1}\n');
});

test('on a terminal, a wrong line can be typed again', async () => {
  const io = new InteractiveIo();
  const running = produce('avro', '', [ORDER], { io });
  io.stdin.write('{}\n{"total":1}\n');
  await until('the record', async () => (await payloads()).length === 1);
  io.stdin.end();
  const { code, stdout, stderr } = await running;
  expect([code, stdout + stderr]).toEqual([0, expect.stringMatching('not sent: .* line 1: total')]);
});

const LATEST = ['auto.register.schemas=false', 'use.latest.version=true'];

async function register(subject: string, schema: string, schemaType = 'AVRO'): Promise<void> {
  const headers = { 'content-type': 'application/json' };
  const { url } = bench.broker;
  await fetch(`${url}/config/${subject}`, { method: 'PUT', headers, body: '{"compatibility":"NONE"}' });
  const body = JSON.stringify({ schema, schemaType });
  expect((await fetch(`${url}/subjects/${subject}/versions`, { method: 'POST', headers, body })).status).toBe(200);
}

test('key.schema and value.schema select the types of union subjects', async () => {
  const [paid, refunded] = [record('Paid', { n: 'int' }), record('Refunded', { n: 'int' })];
  await register(`${topic}-key`, '["int","long"]');
  await register(`${topic}-value`, `[${paid},${refunded}]`);
  const words = [...LATEST, 'parse.key=true', 'key.schema="long"', `value.schema=${refunded}`];
  expect(await produce('avro', '2\t{"n":3}', words)).toEqual(DONE);
  expect(await payloads()).toEqual(['0206']);
  const [stored] = await bench.broker.records(topic);
  expect(Buffer.from(stored?.keyBytes ?? []).toString('hex', 5)).toBe('0204');
});

test('value.schema selects the message of a registered Protobuf file', async () => {
  const file = (...names: string[]) =>
    `syntax = "proto3"; ${names.map((name) => `message ${name} { int32 n = 1; }`).join(' ')}`;
  await register(`${topic}-value`, file('Paid', 'Refunded'), 'PROTOBUF');
  const send = (name: string) => produce('protobuf', '{"n":3}', [...LATEST, `value.schema=${file(name)}`]);
  expect(await send('Refunded')).toEqual(DONE);
  expect(await send('Lost')).toMatchObject(failure('no message "Lost"'));
  expect(await payloads()).toEqual(['02020803']);
});

test('a JSON line is validated against the registered oneOf, whatever value.schema is', async () => {
  await register(`${topic}-value`, '{"oneOf":[{"required":["a"]},{"required":["b"]}]}', 'JSON');
  const words = [...LATEST, 'value.schema={"required":["b"]}'];
  expect(await produce('json-schema', '{"b":1}\n{"a":1}\n{"a":1,"b":1}', words)).toMatchObject(failure('line 3'));
});

test.each([false, true])(
  'use.latest.version converts keys and values, and prints their own ids (HTTP: %s)',
  async (isHttp) => {
    const strategy = 'value.subject.name.strategy=TopicRecordNameStrategy';
    await produce('avro', '1\t{"total":2}', [ORDER, strategy, 'parse.key=true', 'key.schema="int"']);
    const [key, value] = [await latest(`${topic}-key`), await latest(`${topic}-shop.Order`)];
    await register(`${topic}-key`, '"double"');
    await register(`${topic}-shop.Order`, record('shop.Order', { total: ['null', 'long'] }));
    const words = [strategy, 'use.latest.version=true', 'print.key=true', 'print.schema.ids=true'];
    if (isHttp) words.push(`schema.registry.url=${bench.broker.url}`);
    expect((await consume('avro', 1, ...words)).stdout).toBe(`1.0\t${key.id}\t{"total":{"long":2}}\t${value.id}\n`);
  },
);

test('a running consumer finds a newer latest version with its first record', async () => {
  await produce('avro', '1', ['value.schema="int"']);
  await register(`${topic}-value`, '"long"');
  const io = new TestIo();
  const args = argsOf(['use.latest.version=true', `schema.registry.url=${bench.broker.url}`]);
  const running = ottla(`kafka-avro-console-consumer --topic ${topic} --from-beginning --max-messages 2`, { io, args });
  await until('the first record', () => io.stdout.text === '1\n');
  await produce('avro', '1.5', ['value.schema="double"']);
  expect(await running).toMatchObject({ stdout: '1\n1.5\n', stderr: expect.not.stringContaining('WARNING') });
});

test('without a latest version that reads them, records are printed with one warning', async () => {
  const lines = '{"total":1}\n{"total":2}\n';
  await produce('json-schema', lines, [
    `value.schema=${SCHEMAS['json-schema']}`,
    'value.subject.name.strategy=TopicRecordNameStrategy',
  ]);
  const expectWarning = async (reason: string) => {
    const { code, stdout, stderr } = await consume('json-schema', 2, 'use.latest.version=true');
    expect([code, stdout, stderr.match(/^WARNING.*/gm)]).toEqual([0, lines, [expect.stringContaining(reason)]]);
  };
  await expectWarning('there is no subject');
  await register(`${topic}-value`, '"int"');
  await expectWarning('is AVRO, not JSON');
  await register(`${topic}-value`, '{"properties":{"total":{"type":"string"}}}', 'JSON');
  await expectWarning('total: a string is needed');
});

test.each<[string, (text: string) => Buffer]>([
  ['UTF-8 with a BOM in each line', (text) => Buffer.from(text.replace(/^(?=.)/gm, '\uFEFF'))],
  ['UTF-16LE', (text) => Buffer.from(`\uFEFF${text}`, 'utf16le')],
  ['UTF-16BE without a BOM', (text) => Buffer.from(text, 'utf16le').swap16()],
])('input and schema files in %s are decoded, and a line is sent before the input ends', async (_name, encode) => {
  writeFileSync(join(bench.directory, 'encoded.avsc'), encode('{"type":"string"}'));
  const io = Object.assign(new InteractiveIo(), { terminal: new TestIo().terminal });
  const running = produce('avro', '', ['value.schema.file=encoded.avsc'], { io });
  const bytes = encode('"é"\r\n"😀"');
  io.stdin.write(bytes.subarray(0, -3));
  await until('the first record', async () => (await payloads()).length === 1);
  io.stdin.end(bytes.subarray(-3));
  expect(await running).toEqual(DONE);
  expect(await payloads()).toEqual(['04c3a9', '08f09f9880']);
});

test('Latin-1 input gets a warning, and UTF-32 an error', async () => {
  const send = (text: string) =>
    produce('avro', '', ['value.schema=\uFEFF"string"'], { stdin: [Buffer.from(text, 'latin1')] });
  expect(await send('"a"\n"é"\n"ü"')).toMatchObject({
    code: 0,
    stderr: expect.stringMatching(/^WARNING: line 2 .*UTF-8\n$/),
  });
  expect(await send('\xff\xfe\0\0"\0\0\0')).toMatchObject(failure('KafkaException: The input is in UTF-32'));
});

test.each([
  ['acks=all', 'here; set it with --command-property'],
  ['schema.registry.ulr=x', 'in this tool; did you mean schema.registry.url?'],
  ['print.key=true', 'in this tool'],
  ['latest.compatibility.strict=true', 'in this tool'],
  ['key.schema="int"', 'without parse.key=true'],
  ['use.latest.version=true', 'without auto.register.schemas=false'],
  ['value.schema.file=a.avsc', 'with value.schema'],
  ['value.schema.full.name=A', 'for Avro'],
])('the producer warns that %s has no effect %s', async (property, reason) => {
  expect(await produce('avro', '', [ORDER, 'id.compatibility.strict=false', property])).toEqual({
    ...DONE,
    stderr: `WARNING: the property ${property.split('=')[0]} has no effect ${reason}\n`,
  });
});

test('the consumer warns of each property without effect', async () => {
  await produce('avro', '{"total":1}', [ORDER]);
  const { stdout, stderr } = await consume(
    'avro',
    1,
    'print.keys=true',
    'print.value=false',
    'print.offset=true',
    ORDER,
  );
  expect(stdout).toBe('Offset:0\t{"total":1}\n');
  expect(stderr.match(/\S+(?= has no effect)/g)).toEqual(['print.keys', 'print.value', 'value.schema']);
});

test('the hint for a closed local port names --schema-registry', async () => {
  const port = await freePort();
  expect(await produce('avro', '{"total":1}', [ORDER, `schema.registry.url=http://localhost:${port}`])).toMatchObject(
    failure(`start the broker with --schema-registry ${port}`),
  );
});
