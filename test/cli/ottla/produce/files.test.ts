/** Goal: files, tombstones and separators become the records that the user means, and a mistake is named before anything is sent. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { tool as consoleProducer } from '../../../../src/cli/kafka/console-producer/command.ts';
import { command as tool } from '../../../../src/cli/ottla/produce/command.ts';
import { type Broker, startBroker } from '../../../../src/index.ts';
import { createTempDir, removeTempDir } from '../../../support/processes.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';
import { runCaptured, runTool, TestIo } from '../../../support/tool-io.ts';

const ORDER = '{\r\n  "id": 1\r\n}\r\n';
const FILES = {
  'order.json': ORDER,
  'wide.json': Buffer.from(`\ufeff${ORDER}`, 'utf16le'),
  'order.avsc': '{"type":"record","name":"Order","fields":[{"name":"id","type":"int"}]}',
  'records.json': '{\n"key":"a",\n"value":"1"}\n{"value":"2"}',
  latin: Buffer.from('caf\xe9\r\n', 'latin1'),
  empty: '',
  large: 'x'.repeat(1024 * 1024 - 10),
};
const file = (...names: string[]): string[] => names.flatMap((name) => ['--file', name]);

let broker: Broker;
let cwd: string;
let topics = 0;
sharedSetup(async () => {
  broker = await startBroker();
  cwd = createTempDir();
  mkdirSync(join(cwd, 'subdir'));
  for (const [name, content] of Object.entries(FILES)) writeFileSync(join(cwd, name), content);
  return async () => {
    await broker.close();
    removeTempDir(cwd);
  };
});

async function produce(argv: string[], stdin: string | Buffer = '') {
  const topic = `t${topics++}`;
  await broker.createTopic(topic);
  const { code, stderr } = await runCaptured(tool, [topic, '-b', broker.bootstrapServers, ...argv], { stdin, cwd });
  return { code, stderr, records: await broker.records(topic) };
}

const ENCODED = { valueBytes: Buffer.of(2) };
const SCHEMA = ['--schema-file', 'order.avsc'];

test.each<[string[], string | Buffer, object[]]>([
  [[...file('order.json', '-'), '-k', 'a', '-p', '0'], 'b\nc', [{ key: 'a', value: ORDER }, { value: 'b\nc' }]],
  [[...file('latin'), '--encoding', 'latin1'], '', [{ value: 'café\r\n' }]],
  [[...file('order.json', 'wide.json'), ...SCHEMA], '', [ENCODED, ENCODED]],
  [[...file('records.json', '-'), '--input', 'json'], '{"value":3}', [{ key: 'a' }, { value: '2' }, { value: '3' }]],
  [[...file('empty'), '-k', 'a', '-Z'], '', [{ key: 'a', value: null }]],
  [['-k', 'a', '-Z'], 'x\n\r\n \n', [{ value: 'x' }, { key: 'a', value: null }, { value: ' ' }]],
  [['-k', 'a', '-Z', ...SCHEMA], '{"id":\n\n1}\n\n', [ENCODED, { key: 'a', value: null }]],
  [['-K', ':', '--tombstone'], 'a:\n:b\nc:\n', [{ value: null }, { key: null }, { key: 'c', value: null }]],
  [['-K', ':'], 'a:\n:b\n', [{ value: '' }, { key: '' }]],
  [['-K', '\\\\t\\x'], 'a\\t\\xb\n', [{ key: 'a', value: 'b' }]],
  [['-K', '\\xa7'], Buffer.from('a\xa7b\n', 'latin1'), [{ key: 'a', value: 'b' }]],
  [['-K', '\\xa7', '--encoding', 'latin1'], Buffer.from('\xe7\xa7b\n', 'latin1'), [{ key: 'ç', value: 'b' }]],
  [[], '{"id":1}\n{\n', [{}, {}]],
  [[], '[INFO] a\n', [{}]],
])('%j with %j gives its records without a warning', async (argv, stdin, records) => {
  expect(await produce(argv, stdin)).toMatchObject({ code: 0, stderr: '', records });
});

test.each<[string[], string, string]>([
  [file('order.json', 'missing'), '', 'missing does not exist'],
  [file('order.json', 'subdir'), '', 'subdir is a directory'],
  [file('order.json', 'large'), '', 'large is too large'],
  [file('order.json', '-'), FILES.large, 'the input is too large'],
  [file('-', '/dev/stdin'), '', 'only once'],
  [[...file('order.json'), '-K', ':'], '', 'Set its key with --key'],
  [[...file('records.json'), ...SCHEMA], '', 'records.json: '],
  [
    [...file('order.json'), '--input', 'json'],
    '',
    'order.json, line 1: it has no "value"; without --input json, --file',
  ],
  [['order.json'], '', 'use --file order.json'],
  [['two teas'], '', "echo 'two teas' | ottla produce"],
  [['-K', '\\n'], '', 'A line feed ends the line'],
  [['-K', '\\xfe'], 'abc\n', 'it has no \\xfe between'],
])('%j sends nothing', async (argv, stdin, message) => {
  expect(await produce(argv, stdin)).toMatchObject({ code: 1, stderr: expect.stringContaining(message), records: [] });
});

test.each<[string[], string | Buffer, string]>([
  [[], ORDER, '--file PATH'],
  [[], FILES['wide.json'], '--file PATH'],
  [[], '\ufeff[\n{\n}\n]', '--file PATH'],
  [[], ' \n\t{ "a": [1, {}],\n"b": 2 }', 'line 2: it begins JSON'],
  [file('wide.json'), '', 'byte order mark'],
  [file('empty'), '', 'empty is empty'],
  [['-k', 'a', '-Z'], '', 'no tombstone was sent'],
])('%j with %j gets one warning', async (argv, stdin, text) => {
  const { code, stderr } = await produce(argv, stdin);
  expect([code, ...stderr.trimEnd().split('\n')]).toEqual([0, expect.stringContaining(text)]);
});

test('a directory as the input is an error of both producers', async () => {
  const argv = ['--topic', 'unused', '--bootstrap-server', broker.bootstrapServers];
  const terminal = { stdin: false, stdout: false, stderr: false, isStdinDirectory: true };
  const io = () => Object.assign(new TestIo(), { terminal });
  expect(await runTool(tool, argv, io())).toMatchObject({ code: 1, stderr: expect.stringContaining('is a directory') });
  expect(await runTool(consoleProducer, argv, io())).toMatchObject({
    code: 1,
    stderr: 'org.apache.kafka.common.KafkaException: java.io.IOException: Is a directory\n',
  });
});

test('copied lines and other lines keep their order and their checks, also while the buffer is full', async () => {
  await broker.createTopic('mixed');
  const values = Array.from({ length: 3000 }, (_, index) => String(index).padEnd(100, '.'));
  const lines = values.map((value, index) => `{"topic":"mixed","value":"${value}"${index % 97 === 0 ? ',' : ''}}\n`);
  lines.splice(2000, 0, `{"topic":"mixed","value":"${'x'.repeat(30_000)}"}\n`);
  lines.push('{"topic":"mixed","value":"a","timestamp":1798500000}\n', '{"topic":"mixed","value":"b","partition":1}\n');
  const chunks = Array.from({ length: 31 }, (_, at) => Buffer.from(lines.slice(at * 100, at * 100 + 100).join('')));
  const settings = ['-X', 'buffer.memory=40000', '-X', 'max.request.size=20000', '-X', 'linger.ms=60000'];
  const argv = ['--input', 'json', '-b', broker.bootstrapServers, '-k', 'k', '-H', 'h=1', ...settings];
  const { code, stderr } = await runTool(tool, argv, new TestIo(chunks));
  expect(code).toBe(1);
  for (const text of ['line 2001: The message is', 'line 3002: the timestamp', 'line 3003: it belongs to partition 1'])
    expect(stderr).toContain(text);
  const records = await broker.records('mixed');
  expect(records.map(({ value }) => value)).toEqual([...values, 'a']);
  expect(new Set(records.map(({ key, headers }) => JSON.stringify([key, headers]))).size).toBe(1);
});
