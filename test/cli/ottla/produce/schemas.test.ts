/** Goal: `ottla produce --schema` writes what deserializers can read, and `ottla consume` shows it. */
import { describe, expect, test } from 'vitest';
import { command as consumeTool } from '../../../../src/cli/ottla/consume/command.ts';
import { command as produceTool } from '../../../../src/cli/ottla/produce/command.ts';
import { type Broker, startBroker } from '../../../../src/index.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';
import type { Runnable } from '../../../support/tool-io.ts';
import {
  type CapturedOptions,
  InteractiveIo,
  runCaptured,
  runTool,
  type ToolResult,
} from '../../../support/tool-io.ts';
import { untilTrue } from '../../../support/wait.ts';

let broker: Broker;
sharedSetup(async () => {
  broker = await startBroker({ schemaRegistry: true, topics: ['orders', 'hints', 'plain', 'lost'] });
  for (const subject of ['orders-value', 'hints-value']) await register(subject, ORDER);
  await register('orders-key', 'string');
  return () => broker.close();
});

const ORDER = {
  type: 'record',
  name: 'Order',
  fields: [
    { name: 'id', type: 'string' },
    { name: 'total', type: 'long' },
  ],
};
const register = (subject: string, schema: unknown) => {
  const body = JSON.stringify({ schema: JSON.stringify(schema) });
  return fetch(`${broker.url}/subjects/${subject}/versions`, { method: 'POST', body });
};
const run = (tool: Runnable, argv: readonly string[], options: CapturedOptions = {}): Promise<ToolResult> =>
  runCaptured(tool, ['--bootstrap-server', broker.bootstrapServers, ...argv], options);
const DONE = { code: 0, stdout: '', stderr: '' };

describe('produce --schema', () => {
  test('encodes lines of JSON, and keys when they have a schema', async () => {
    const stdin = '{"id":"x","total":1}\n\n{"id":"y","total":9007199254740993}\n';
    expect(await run(produceTool, ['orders', '--schema', '--key', 'k7'], { stdin })).toEqual(DONE);
    const [first, second] = await broker.records('orders');
    expect(first?.valueBytes).toEqual(Buffer.from([0, 0, 0, 0, 1, 2, 120, 2]));
    expect(second).toMatchObject({ key: 'k7', value: '{"id":"y","total":9007199254740993}' });
    expect(second?.keyBytes).toEqual(Buffer.from([0, 0, 0, 0, 2, 4, 107, 55]));
  });

  test('accepts another subject, or an id', async () => {
    for (const schema of ['orders-value', '1']) {
      const stdin = '{"id":"x","total":1}';
      expect(await run(produceTool, ['plain', '--schema', schema], { stdin })).toEqual(DONE);
    }
    expect((await broker.records('plain')).map((record) => record.json())).toEqual(
      Array(2).fill({ id: 'x', total: 1 }),
    );
  });

  test.each([
    [['orders', '--schema'], 'line 2: the value does not fit its schema: total: a number is needed, received "no"'],
    [['plain', '--schema'], 'plain has no schema: there is no subject plain-value'],
    [['plain', '--schema', 'order-value'], 'there is no schema with the subject or id "order-value"'],
    [['plain', '--schema', 'https://ann:hush@host'], 'The URL of a registry goes after --schema-registry'],
    [['--schema', 'orders'], 'missing topic. Put it before the options'],
  ])('%j is rejected', async (argv, message) => {
    const stdin = '{"id":"x","total":1}\n{"id":"y","total":"no"}\n';
    const { code, stderr } = await run(produceTool, argv, { stdin });
    expect(code).toBe(1);
    expect(stderr).toContain(message);
  });
});

test('without --schema there is one hint, but only for a topic that has a schema', async () => {
  const hint = 'hints has a schema; --schema encodes the lines with it\n';
  expect(await run(produceTool, ['hints'], { stdin: '1\n2\n' })).toEqual({ ...DONE, stderr: `ottla produce: ${hint}` });
  const typed = await run(produceTool, ['hints'], { stdin: '1\r\n2\r\n', terminal: true });
  expect([typed.stderr, typed.stdout]).toEqual([`ottla produce: ${hint}`, expect.stringContaining('Ctrl-D ends')]);
  expect(await run(produceTool, ['plain'], { stdin: '1\n' })).toEqual(DONE);
});

describe('consume', () => {
  test('--output json has the content beside the bytes, and produce restores the bytes', async () => {
    await broker.produce('source', [{ key: 'k', value: { id: 'x', total: 1 } }]);
    await register('source-value', ORDER);
    await register('source-key', 'string');
    await broker.produce('source', [{ key: 'k', value: { id: 'x', total: 200 }, schema: true }]);
    const { stdout } = await run(consumeTool, ['source', '--exit', '--output', 'json']);
    const [plain, encoded] = stdout
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line));
    expect(plain).not.toHaveProperty('decodedValue');
    expect(encoded).toMatchObject({ decodedKey: 'k', decodedValue: { id: 'x', total: 200 }, valueEncoding: 'base64' });
    expect(await run(produceTool, ['copy', '--create', '--input', 'json'], { stdin: stdout })).toEqual(DONE);
    const bytesIn = async (topic: string) => (await broker.records(topic)).map((one) => [one.keyBytes, one.valueBytes]);
    expect(await bytesIn('copy')).toEqual(await bytesIn('source'));
    const raw = await run(consumeTool, ['source', '--exit', '--output', 'json', '--raw']);
    expect(raw.stdout).not.toContain('decoded');
    expect((await run(consumeTool, ['source', '--exit', '--key', 'k'])).stdout.split('\n')).toHaveLength(3);
  });

  test('says once why records are shown as bytes', async () => {
    const lost = Buffer.from([0, 0, 0, 0, 99, 2, 2]);
    const wrong = Buffer.from([0, 0, 0, 0, 1, 7]);
    // This is a long; it looks like a schema with the id 29.
    const number = Buffer.from([0, 0, 0, 0, 29, 205, 101, 0]);
    await broker.produce(
      'lost',
      [lost, lost, wrong, wrong, number].map((value) => ({ value })),
    );
    const { stderr } = await run(consumeTool, ['lost', '--exit']);
    expect(stderr.split('\n')).toEqual([
      'ottla consume: schema 99 is not in _schemas; its records are shown as bytes (--schema-registry URL names another registry)',
      expect.stringMatching(/^ottla consume: schema 1 does not fit a value: .*; its records are shown as bytes$/),
      '',
    ]);
  });
});

test('at a terminal the hint has left its buffer before the prompt appears', async () => {
  const io = new InteractiveIo();
  const atDrains: string[] = [];
  io.stderr.drained = async () => void atDrains.push(io.stderr.text + io.stdout.text);
  const running = runTool(produceTool, ['--bootstrap-server', broker.bootstrapServers, 'hints'], io);
  await untilTrue(() => io.stdout.text.includes('> '));
  io.stdin.end();
  await running;
  expect(atDrains).toContainEqual(expect.stringMatching(/has a schema[^>]*$/));
});
