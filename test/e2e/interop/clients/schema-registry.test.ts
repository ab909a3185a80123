/**
 * Goal: real serializers work unchanged with the registry on the broker's own port. Each of them registers a schema, writes, reads
 * with a newer version, and is rejected when it registers an incompatible one; in all formats that it has.
 */
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { ottla } from '../../../support/built-ottla.ts';
import { FAST_JVM } from '../../../support/java.ts';
import { ottlaWith } from '../../../support/ottla.ts';
import { isMissing, repository, run, type ServedBroker, serve } from '../../../support/processes.ts';

const programs = join(repository, 'test/e2e/interop/clients/schema-registry');
/** The packages that .ci/run installs. */
const packages = join(repository, 'node_modules/.cache/ottla-serializers');
const python = process.env['OTTLA_PYTHON'] ?? join(repository, 'node_modules/.cache/ottla-python/bin/python');
const nodePackages = join(packages, 'node_modules');
const flinkPackage = join(packages, 'java/flink-sql-avro-confluent-registry-2.1.0.jar');

let broker: ServedBroker;
beforeAll(async () => {
  broker = await serve();
});
afterAll(async () => {
  await broker.stop();
});

/** Runs a program with the addresses of the broker and the registry, and returns the lines that it prints. */
async function linesOf(command: string, ...args: string[]): Promise<string[]> {
  const all = [...args, broker.bootstrap, `http://${broker.bootstrap}`];
  const { stdout, stderr, code } = await run(command, all, { env: { NODE_PATH: nodePackages } });
  expect(code, `${stdout}\n${stderr}`).toBe(0);
  return stdout.trimEnd().split('\n');
}

const inProcess = ottlaWith(() => ({ address: broker.bootstrap }));

async function valuesOf(topic: string, count: number): Promise<Buffer[]> {
  const { stdout } = await inProcess(
    `kafka-console-consumer --topic ${topic} --from-beginning --max-messages ${count} --output json`,
  );
  const records = stdout
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line));
  return records.map(({ value, valueEncoding }) => Buffer.from(value, valueEncoding));
}

async function printed(format: string, topic: string, count: number): Promise<string[]> {
  const { stdout } = await inProcess(
    `kafka-${format}-console-consumer --topic ${topic} --from-beginning --max-messages ${count}`,
  );
  return stdout.trimEnd().split('\n');
}

describe.skipIf(isMissing(python))('confluent-kafka for Python', () => {
  test('registers, writes and reads Avro, JSON Schema and Protobuf', async () => {
    expect(await linesOf(python, join(programs, 'python.py'))).toEqual([
      "avro [{'name': 'Ada', 'age': 7}, {'name': 'Bob', 'age': 40}] 409",
      "json [{'name': 'Ada'}, {'name': 'Bob', 'age': 40}] 409",
      "protobuf [('Ada', 0), ('Bob', 40)] 409",
      "['avro-value', 'json-value', 'protobuf-value'] [1, 2]",
    ]);
  });

  test('ottla consume shows the records as JSON, also those with the GUID of their schema in a header', async () => {
    const topics = ['avro', 'json', 'protobuf', 'headers'];
    const { stdout } = await ottla('ottla', ['consume', ...topics, '--exit', '--bootstrap-server', broker.bootstrap]);
    const lines = stdout.trimEnd().split('\n').sort();
    expect(lines).toEqual([...topics.map(() => '{"name":"Ada"}'), ...topics.map(() => '{"name":"Bob","age":40}')]);
    expect((await printed('avro', 'headers', 2)).sort()).toEqual(['{"name":"Ada"}', '{"name":"Bob","age":40}']);
  });
});

describe.skipIf(isMissing(join(nodePackages, '@confluentinc/schemaregistry')))('@confluentinc/schemaregistry', () => {
  test('registers, writes and reads Avro, JSON Schema and Protobuf', async () => {
    expect(await linesOf(process.execPath, join(programs, 'confluent.cjs'))).toEqual([
      'AVRO [{"name":"Ada","age":7},{"name":"Bob","age":40}] false 409',
      'JSON [{"name":"Ada"},{"name":"Bob","age":40}] false 409',
      'PROTOBUF [{"name":"Ada"},{"name":"Bob","age":40}] false 409',
    ]);
  });

  test.each(['avro', 'json-schema', 'protobuf'])(
    'the %s console tools read its records, and write the same bytes',
    async (format) => {
      const topic = `confluent-${format.replace('-schema', '')}`;
      const stdin = '{"name":"Bob","age":40}';
      expect((await printed(format, topic, 2)).sort()).toEqual(['{"name":"Ada"}', stdin]);
      const producer = `kafka-${format}-console-producer --topic ${topic} --property use.latest.version=true`;
      expect(await inProcess(producer, { stdin })).toMatchObject({ code: 0 });
      const [first, ...others] = (await valuesOf(topic, 3)).filter((value) => value.includes('Bob'));
      expect(others).toEqual([first]);
    },
  );
});

const kafkajsPackage = '@kafkajs/confluent-schema-registry';
describe.skipIf(isMissing(join(nodePackages, kafkajsPackage)))(kafkajsPackage, () => {
  test('registers, writes and reads Avro, JSON Schema and Protobuf', async () => {
    expect(await linesOf(process.execPath, join(programs, 'kafkajs.cjs'))).toEqual([
      'AVRO [{"name":"Ada"},{"name":"Bob","age":40}] 409',
      'JSON [{"name":"Ada"},{"name":"Bob","age":40}] 409',
      'PROTOBUF [{"name":"Ada"},{"name":"Bob","age":40}] 409',
    ]);
  });
});

describe.skipIf(isMissing('javac', flinkPackage))("Confluent's Java client and Flink's Avro serializer", () => {
  test('registers, writes and reads Avro', async () => {
    const classes = join(packages, 'java/*');
    expect(await linesOf('java', ...FAST_JVM, '-cp', classes, join(programs, 'Flink.java'))).toEqual([
      'flink [{"name": "Ada", "age": 7}, {"name": "Bob", "age": 40}] [1, 2]',
      'compatible false',
      'rejected 409',
    ]);
  });

  test("the Avro console tools have Confluent's JSON", async () => {
    const inner = { type: 'record', name: 'a.Inner', fields: [{ name: 'n', type: ['null', 'long'] }] };
    const fields: [type: unknown, json: string][] = [
      [['null', inner], '{"a.Inner":{"n":{"long":9007199254740993}}}'],
      [['null', 'string'], 'null'],
      [['string', 'bytes'], '{"bytes":"\\u0000\\u001f\\u007fÿ"}'],
      ['string', '"é€😀\\n\\"/<"'],
      [{ type: 'array', items: 'double' }, '[1,0.1,-0.0,12345678.9,1e-4]'],
      [{ type: 'array', items: 'float' }, '[1,0.1,99.99,1e10]'],
      [['null', { type: 'map', values: ['int', 'boolean'] }], '{"map":{"int":{"int":1}}}'],
      [['string', { type: 'enum', name: 'a.E', symbols: ['X'] }], '{"a.E":"X"}'],
      [['null', { type: 'fixed', name: 'F', size: 2, logicalType: 'decimal', precision: 2 }], '{"F":"12"}'],
      [['null', { type: 'long', logicalType: 'timestamp-millis' }], '{"long":1700000000000}'],
      [{ type: 'int', logicalType: 'time-millis' }, '-1'],
      [{ type: 'string', logicalType: 'uuid' }, '"id-1"'],
    ];
    const all = { type: 'record', name: 'All', fields: fields.map(([type], i) => ({ name: `f${i}`, type })) };
    const cases = [
      [JSON.stringify(all), `{${fields.map(([, json], i) => `"f${i}":${json}`).join(', ')}}`],
      [JSON.stringify(['int', inner]), '{"a.Inner":{"n":{"long":1}}}'],
      ['"double"', '5'],
    ];
    let lines = '';
    for (const [i, [schema, stdin]] of cases.entries()) {
      const producer = `kafka-avro-console-producer --topic java-${i} --property value.schema=${schema}`;
      expect(await inProcess(producer, { stdin })).toMatchObject({ code: 0 });
      lines += `${(await valuesOf(`java-${i}`, 1))[0]?.toString('hex', 5)}\t${await printed('avro', `java-${i}`, 1)}\n`;
    }
    const input = cases.map((parts) => parts.join('\t')).join('\n');
    const java = await run('java', [...FAST_JVM, '-cp', join(packages, 'java/*'), join(programs, 'AvroJson.java')], {
      input,
    });
    expect(lines, java.stderr).toBe(java.stdout);
  });
});
