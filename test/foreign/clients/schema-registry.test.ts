/**
 * Goal: real serializers work unchanged with the registry on the broker's own port. Each of them registers a schema, writes, reads
 * with a newer version, and is refused when it registers an incompatible one; in all formats that it has.
 */
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { FAST_JVM } from '../../support/java.ts';
import { isMissing, ottla, repository, run, type ServedBroker, serve } from '../../support/processes.ts';

const programs = join(repository, 'test/foreign/clients/schema-registry');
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

describe.skipIf(isMissing(python))('confluent-kafka for Python', () => {
  test('Avro, JSON Schema and Protobuf', async () => {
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
  });
});

describe.skipIf(isMissing(join(nodePackages, '@confluentinc/schemaregistry')))('@confluentinc/schemaregistry', () => {
  test('Avro, JSON Schema and Protobuf', async () => {
    expect(await linesOf(process.execPath, join(programs, 'confluent.cjs'))).toEqual([
      'AVRO [{"name":"Ada","age":7},{"name":"Bob","age":40}] false 409',
      'JSON [{"name":"Ada"},{"name":"Bob","age":40}] false 409',
      'PROTOBUF [{"name":"Ada"},{"name":"Bob","age":40}] false 409',
    ]);
  });
});

const kafkajsPackage = '@kafkajs/confluent-schema-registry';
describe.skipIf(isMissing(join(nodePackages, kafkajsPackage)))(kafkajsPackage, () => {
  test('Avro, JSON Schema and Protobuf', async () => {
    expect(await linesOf(process.execPath, join(programs, 'kafkajs.cjs'))).toEqual([
      'AVRO [{"name":"Ada"},{"name":"Bob","age":40}] 409',
      'JSON [{"name":"Ada"},{"name":"Bob","age":40}] 409',
      'PROTOBUF [{"name":"Ada"},{"name":"Bob","age":40}] 409',
    ]);
  });
});

describe.skipIf(isMissing('javac', flinkPackage))("Confluent's Java client and Flink's Avro serializer", () => {
  test('Avro', async () => {
    const classes = join(packages, 'java/*');
    expect(await linesOf('java', ...FAST_JVM, '-cp', classes, join(programs, 'Flink.java'))).toEqual([
      'flink [{"name": "Ada", "age": 7}, {"name": "Bob", "age": 40}] [1, 2]',
      'compatible false',
      'refused 409',
    ]);
  });
});
