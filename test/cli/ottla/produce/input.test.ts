/** Goal: input as people save it gives the records of the clean file, or a message that names the line and the cause. */
import { expect, test } from 'vitest';
import { tool as consoleProducer } from '../../../../src/cli/kafka/console-producer/command.ts';
import { command as consumeTool } from '../../../../src/cli/ottla/consume/command.ts';
import { command as tool } from '../../../../src/cli/ottla/produce/command.ts';
import { RecordInput } from '../../../../src/common/base/text/lines/input.ts';
import { type Broker, startBroker } from '../../../../src/index.ts';
import { NO_RETENTION_CHECK } from '../../../support/batches.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';
import { runCaptured } from '../../../support/tool-io.ts';

let broker: Broker;
let topics = 0;
sharedSetup(async () => {
  broker = await startBroker({ config: NO_RETENTION_CHECK });
  return () => broker.close();
});

async function produce(stdin: string | Buffer, ...argv: string[]) {
  const topic = `t${topics++}`;
  const { code, stderr } = await runCaptured(
    tool,
    [topic, '--create', '--bootstrap-server', broker.bootstrapServers, ...argv],
    { stdin },
  );
  return { topic, code, stderr, records: await broker.records(topic) };
}

const latin1 = (text: string): Buffer => Buffer.from(text, 'latin1');
const RECORDS = [
  { key: 'a', value: 'café }' },
  { key: 'a', value: '"[\\' },
];
const LINES = RECORDS.map((record) => JSON.stringify(record));
const JSON_INPUT = ['--input', 'json'];

test.each<[string, string | Buffer, string[]]>([
  ['marks and empty lines', '\ufeffa:café }\r\n\r\n\ufeffa:"[\\\r\n \r\n', ['--key-separator', ':']],
  ['UTF-16', Buffer.from('\ufeffa:café }\r\na:"[\\\r\n', 'utf16le'), ['--key-separator', ':']],
  ['Latin-1', latin1(LINES.join('\n')), [...JSON_INPUT, '--encoding', 'latin1']],
  ['an array in UTF-16', Buffer.from(`\ufeff${JSON.stringify(RECORDS, null, 2)}`, 'utf16le'), JSON_INPUT],
  ['an array on one line', JSON.stringify(RECORDS), JSON_INPUT],
  ['pretty objects', RECORDS.map((record) => JSON.stringify(record, null, '\t')).join('\n\n'), JSON_INPUT],
  ['comments and a last comma', `// "[\n[ /*/ { */\n${LINES.join(', // }\n')},\n/* a\n ] */ ]`, JSON_INPUT],
  ['commas behind last members', JSON.stringify(RECORDS, null, 2).replaceAll('"\n', '", /* , */\n'), JSON_INPUT],
  ['objects on one line', LINES.join('\r'), JSON_INPUT],
])('%s give the clean records', async (_name, stdin, argv) => {
  expect(await produce(stdin, ...argv)).toMatchObject({ code: 0, stderr: '', records: RECORDS });
});

test('the cuts between chunks do not matter', () => {
  const bytes = Buffer.from(`\ufeff[${LINES.join(',\r\n')}, 5 ,"x"]\n${LINES[0]}`, 'utf16le');
  const entries: string[] = [];
  const settings = { encoding: 'auto', inputFormat: 'items', maxBytes: 1000, onNotUtf8: undefined } as const;
  const input = new RecordInput(settings, (entry, line) => entries.push(`${line} ${entry}`.trim()));
  for (const byte of bytes) input.push(Buffer.of(byte));
  input.end();
  expect(entries).toEqual([`1 ${LINES[0]}`, `2 ${LINES[1]}`, '2 5', '2 "x"', `3 ${LINES[0]}`]);
});

test.each<[string | Buffer, string]>([
  [latin1('{"value":"a"}\n{"value":"café"}'), 'line 2: it is not UTF-8'],
  ['{"value":"a"}\n\n{"value":\n{"value":"b"}\n{"value":"c"}', 'line 3: it is not valid JSON'],
  ['[{"value":"a"}\n{"value":"b"}]', 'line 2: it is not valid JSON: the items of an array need one comma'],
  [
    '{"value":"a"}\n{"id":1}',
    'line 2: it has no "value"; a line that is itself the value is sent without --input json',
  ],
  ['{"value":"a"}\n/* b\n{"value":"b"}', 'line 2: it begins a comment that has no end'],
  ['{"value":"a"}\n{"value":[,]}', 'line 2: it is not valid JSON'],
  ['{"value":"a"}\n{"value":[1,,]}', 'line 2: it is not valid JSON'],
  ['[{"value":"a"},\n', 'line 1: it begins an array that has no end'],
  ['{"value":"a"}\n{"Key":"k","value":"b"}', 'line 2: the field "Key" is not known; did you mean "key"?'],
])('%s ends the command after its first record', async (stdin, message) => {
  expect(await produce(stdin, ...JSON_INPUT)).toMatchObject({
    code: 1,
    stderr: expect.stringContaining(message),
    records: [{ value: 'a' }],
  });
});

test('slashes and commas in a text stay', async () => {
  const value = 'http://a/* b */\\",}';
  expect((await produce(`{"value":${JSON.stringify(value)},}`, ...JSON_INPUT)).records).toMatchObject([{ value }]);
});

test('a time in seconds is named once, and so is a header whose name may be meant to end at a colon', async () => {
  const { code, stderr } = await produce(
    '{"value":"a","timestamp":1798500000}\n'.repeat(2),
    ...JSON_INPUT,
    '-H',
    'id:YQ==',
  );
  expect([code, ...stderr.trimEnd().split('\n')]).toEqual([
    0,
    expect.stringContaining('a header is named id:YQ;'),
    expect.stringContaining('line 1: the timestamp 1798500000 looks like seconds'),
  ]);
});

test('an unknown field is named once', async () => {
  const stderr = 'ottla produce: line 1: the field "note" is not known and is not sent\n';
  expect(await produce('{"value":"a","note":1}\n'.repeat(2), ...JSON_INPUT)).toMatchObject({
    code: 0,
    stderr,
    records: [{}, {}],
  });
});

test('other bytes and empty lines are sent with a warning, and binary input exactly', async () => {
  const { stderr, records } = await produce(latin1('a\ncafé\n\n'));
  expect(records.map(({ valueBytes }) => valueBytes?.toString('latin1'))).toEqual(['a', 'café', '']);
  expect(stderr).toMatch(/line 2 is not UTF-8.*\n.*1 empty line became an empty record\n$/);
  const valueBytes = Buffer.from('fffe6f000d', 'hex');
  expect(await produce(valueBytes, '--encoding', 'binary')).toMatchObject({ stderr: '', records: [{ valueBytes }] });
});

test('UTF-16 after UTF-8 is rejected, and other NUL bytes are sent with a warning', async () => {
  const mixed = Buffer.concat([Buffer.from('the first line of the file\r\n'), Buffer.from('мир\r\n', 'utf16le')]);
  expect(await produce(mixed)).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('line 2: it is UTF-16'),
    records: [{ value: 'the first line of the file' }],
  });
  expect(await produce('abcd\0\n\0\x01\n')).toMatchObject({
    code: 0,
    stderr: expect.stringMatching(/^[^\n]*line 1 has a NUL byte[^\n]*\n$/),
    records: [{ value: 'abcd\0' }, { value: '\0\x01' }],
  });
  expect(await produce('key\0value\n', '--key-separator', '\\0')).toMatchObject({ code: 0, stderr: '' });
  const likeUtf16 = await produce('a\0b\n1\0c\n', '--key-separator', '\\0');
  expect(likeUtf16).toMatchObject({ code: 0, stderr: '', records: [{ value: 'b' }, { value: 'c' }] });
});

test.each(['\ufeffä\n', 'a\n\ufeffä\n'])('%j is not read as Latin-1', async (stdin) => {
  const stderr = expect.stringContaining('mark of UTF-8');
  expect(await produce(stdin, '--encoding', 'latin1')).toMatchObject({ code: 1, stderr, records: [] });
});

test('a line past the limit ends both producers, and the lines before it are sent', async () => {
  const stdin = Buffer.concat([Buffer.from('a\n'), Buffer.alloc(33 * 1024 * 1024, 'x')]);
  const stderr = expect.stringContaining('line 2: it is longer than the limit of 32 MiB');
  const { topic, ...result } = await produce(stdin);
  expect(result).toMatchObject({ code: 1, stderr, records: [{ value: 'a' }] });
  const argv = ['--topic', topic, '--bootstrap-server', broker.bootstrapServers];
  expect(await runCaptured(consoleProducer, argv, { stdin })).toMatchObject({ code: 1, stderr });
  expect(await broker.records(topic)).toHaveLength(2);
});

test("--since and --until compare each record's own time", async () => {
  const startMs = Date.now() - 3_600_000;
  const at = (minutes: number): string => String(startMs + minutes * 60_000);
  const lines = [0, 30, 5, 40, 10].map((minutes) => `{"value":"${minutes}","timestamp":${at(minutes)}}`);
  const { topic } = await produce(lines.join('\n'), ...JSON_INPUT);
  const read = async (...argv: string[]) =>
    (await runCaptured(consumeTool, [topic, '--bootstrap-server', broker.bootstrapServers, ...argv])).stdout;
  expect(await read('--since', at(2), '--until', at(10))).toBe('5\n');
  expect(await read('--since', at(20), '--max', '2')).toBe('30\n40\n');
  expect(await read('--until', at(20), '--tail', '2')).toBe('5\n10\n');
  expect(await read('--since', at(20), '--tail', '1', '--exit')).toBe('40\n');
});
