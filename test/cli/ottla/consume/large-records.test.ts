/** Goal: a terminal gets only the start of a large record, and the command that is offered with it shows the rest. */
import { stripVTControlCharacters } from 'node:util';
import { expect, test } from 'vitest';
import { command as tool } from '../../../../src/cli/ottla/consume/command.ts';
import { Producer } from '../../../../src/client/producer/producer.ts';
import { ottla } from '../../../support/ottla.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';
import { ToolFixture } from '../../../support/tool-fixture.ts';
import { runCaptured } from '../../../support/tool-io.ts';

const END = 'THE-END';
const COLUMNS = 80;
const long = (piece: string): Buffer => Buffer.from(piece.repeat(50_000) + END);
const binary = Buffer.concat([Buffer.alloc(50_000, 0xff), Buffer.from(END)]);
const rows = Array.from({ length: 5000 }, (_, id) => ({ id, tags: ['a', 'b'] }));
const many = Array.from({ length: 5000 }, (_, i) => ({ key: i === 4999 ? END : 'h', value: null }));

const CASES = [
  ['JSON', { value: Buffer.from(JSON.stringify({ rows, last: END })) }, 'a value of 144 KB'],
  ['a text in JSON', { value: Buffer.from(`{"a":"${long('x')}"}`) }, 'a value of 50 KB'],
  ['deep JSON', { value: Buffer.from(`${'['.repeat(30_000)}"${END}"${']'.repeat(30_000)}`) }, 'a value of 60 KB'],
  ['many lines', { value: long('\n') }, 'a value of 50 KB'],
  ['one line', { value: long('x') }, 'a value of 50 KB'],
  ['wide characters', { value: long('😀') }, 'a value of 200 KB'],
  ['control characters', { value: long('\x1b') }, 'a value of 50 KB'],
  ['bytes', { value: binary }, 'a value of 50 KB'],
  ['a key', { key: long('語') }, 'a key of 150 KB'],
  ['a key of bytes', { key: binary }, 'a key of 50 KB'],
  ['a header', { headers: [{ key: 'h', value: long('x') }] }, '1 header of 50 KB'],
  ['the name of a header', { headers: [{ key: String(long('x')), value: null }] }, '1 header of 50 KB'],
  ['many headers', { headers: many }, '5,000 headers of 5.0 KB'],
] as const;

let bench: ToolFixture;
sharedSetup(async () => {
  bench = await ToolFixture.start([{ name: 'large' }, { name: 'usual' }, { name: 'avro' }, { name: 'small' }], true);
  const producer = await Producer.create(new Map([['bootstrap.servers', bench.broker.bootstrapServers]]));
  for (const topic of ['large', 'usual', 'avro']) await producer.connectTopic(topic);
  for (const [, record] of CASES) producer.send('large', { key: null, value: null, ...record });
  for (const text of [JSON.stringify([...rows.slice(0, 90), END]), `[${' '.repeat(500_000)}"${END}"]`])
    producer.send('usual', { key: null, value: Buffer.from(text) });
  // Avro writes the length of 50,007 characters as these three bytes.
  producer.send('avro', { key: null, value: Buffer.concat([Buffer.of(0xae, 0x8d, 0x06), long('x')]) });
  await producer.close();
  return () => bench.close();
});

const AT_TERMINAL = { terminal: true, columns: COLUMNS };
const shown = async (...argv: string[]) => (await bench.run(tool, argv, AT_TERMINAL)).stdout;

test.each(CASES.map(([name, , size], offset) => [name, size, offset] as const))(
  'a large record is cut, and the suggested command prints it whole: %s',
  async (_, size, offset) => {
    const text = await shown('large', '-o', String(offset), '-n', '1');
    const lineCount = text.split('\n').reduce((sum, line) => sum + Math.max(1, Math.ceil(line.length / COLUMNS)), 0);
    expect(lineCount).toBeLessThan(110);
    expect(text).toContain(`Cut: ${size}.`);
    expect(text).not.toContain(END);
    const words = /\n {2}ottla consume (.*)\n$/.exec(text)?.[1]?.split(' ') ?? [];
    const whole = await runCaptured(tool, words, AT_TERMINAL);
    expect([whole.code, whole.stdout.includes(END), whole.stdout.includes('Cut:')]).toEqual([0, true, false]);
  },
);

test('a record that fits in a hundred lines is whole, and so are the exact formats', async () => {
  expect((await shown('usual', '-e')).split(END)).toHaveLength(3);
  expect((await shown('large', '-e', '-f', '%k%s%h\\n')).split(END)).toHaveLength(CASES.length + 1);
  expect(await shown('large', '-e', '--output', 'json')).toBe(
    (await bench.run(tool, ['large', '-e', '--output', 'json'])).stdout,
  );
});

test('the command keeps the way to read, and has no filter, group or secret', async () => {
  const text = await shown(
    'large',
    '-n',
    '1',
    '--raw',
    '--uncommitted',
    '--grep',
    'id',
    '-g',
    'g',
    '-X',
    'ssl.key.password=secret',
  );
  const command = `ottla consume -b ${bench.broker.bootstrapServers} large -p 0 -o 0 -n 1 -e --full --raw --uncommitted`;
  expect(text.slice(text.indexOf('This shows'))).toBe(
    `This shows all of it, if you add your -X settings:\n  ${command}\n`,
  );
});

test('the command keeps the schema of a decoded record, but not the credentials of a registry', async () => {
  const schema = ['--schema-file', bench.file('text.avsc', '"string"')];
  const registry = ['--schema-registry', bench.broker.url.replace('//', '//anna:secret@')];
  const text = await shown('avro', '-e', ...schema, ...registry);
  expect(text).toContain('Cut: a value of 50 KB as JSON. This shows all of it, if you add your --schema-registry:');
  expect(text).toMatch(/ --full --schema-file \S.*text\.avsc\S?\n$/);
  expect(text).not.toContain('secret');
  expect(await shown('avro', '-e', '--full', ...schema)).toContain(`${END}"`);
});

test('a small JSON value fills its lines, and a large one has a line for each member', async () => {
  const lines = [
    '{ "id": "o-1042", "customer": { "name": "Anna", "city": "Oslo" },',
    '  "items": [{ "sku": "tea", "qty": 2 }, { "sku": "cup", "qty": 1 }],',
    '  "total": 198.5, "currency": "EUR", "paid": true,',
    '  "at": "2027-01-02T09:00:00Z" }',
  ];
  await ottla('produce small', { address: bench.broker.bootstrapServers, stdin: `${lines.join('')}\n` });
  expect(
    stripVTControlCharacters(await shown('small', '-e'))
      .split('\n')
      .slice(1, -1),
  ).toEqual(lines);
  expect((await shown('usual', '-n', '1')).split('\n').length).toBeGreaterThan(90);
});
