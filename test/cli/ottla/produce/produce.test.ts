/** Goal: `ottla produce` sends each line as the options say, and shows a person the partitions and offsets. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { tool as consoleProducer } from '../../../../src/cli/kafka/console-producer/command.ts';
import { command as consumeTool } from '../../../../src/cli/ottla/consume/command.ts';
import { command as tool } from '../../../../src/cli/ottla/produce/command.ts';
import { seededRandom } from '../../../../src/common/base/random.ts';
import { batchesIn, batchSizeBytes } from '../../../../src/common/records/record-batch.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';
import { ToolFixture } from '../../../support/tool-fixture.ts';
import { InteractiveIo, runTool, TestIo } from '../../../support/tool-io.ts';
import { until } from '../../../support/wait.ts';

let bench: ToolFixture;
let topics = 0;

sharedSetup(async () => {
  bench = await ToolFixture.start([{ name: 'orders', partitions: 3 }]);
  return () => bench.close();
});

interface Sent {
  readonly partition: number;
  readonly key: string | null;
  readonly value: string | null;
  readonly headers: unknown[];
}

/** Sends lines to a new topic with three partitions; resolves to its records in order. */
async function sent(stdin: string, ...argv: string[]): Promise<Sent[]> {
  const topic = `t${topics++}`;
  const result = await bench.run(tool, [topic, '--create', '3', ...argv], { stdin });
  expect(result).toEqual({ code: 0, stdout: '', stderr: '' });
  const { stdout } = await bench.run(consumeTool, [topic, '--exit', '--output', 'json']);
  return stdout
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line));
}

describe('lines', () => {
  test('without a key go to the partitions in turn', async () => {
    const records = await sent('1\n2\n3\n4\n5\n6\n7');
    const valuesOf = (partition: number) =>
      records.filter((one) => one.partition === partition).map((one) => one.value);
    const first = records.find(({ value }) => value === '1')?.partition ?? 0;
    expect([0, 1, 2].map((step) => valuesOf((first + step) % 3))).toEqual([
      ['1', '4', '7'],
      ['2', '5'],
      ['3', '6'],
    ]);
  });

  test.each([
    ['piped', tool, [], false],
    ['typed', tool, [], true],
    ['JSON', tool, ['--input', 'json'], false],
    ['a file', tool, ['--file', '-'], false],
    ['piped to kafka-console-producer', consoleProducer, [], false],
    ['typed in kafka-console-producer', consoleProducer, [], true],
  ])('without a key spread over the partitions in separate runs: %s', async (_, producer, argv, terminal) => {
    const name = `t${topics++}`;
    await bench.broker.createTopic({ name, partitions: 3 });
    const random = seededRandom(1);
    const used = new Set<number>();
    for (let runs = 0; runs < 20 && used.size < 3; runs++) {
      await bench.run(producer, ['--topic', name, ...argv], { stdin: '{"value":"a"}\n', terminal, random });
      for (const { partition } of await bench.broker.records(name)) used.add(partition);
    }
    expect(used.size).toBe(3);
  });

  test('with the same key go to one partition, and may have headers', async () => {
    const records = await sent('anna:tea\r\nben:\nanna:a:b\n', '--key-separator', ':', '--header', 'by=hand= ');
    const headers = [{ key: 'by', value: 'hand= ' }];
    const ofAnna = records.filter(({ key }) => key === 'anna');
    expect(ofAnna).toMatchObject([
      { value: 'tea', headers },
      { value: 'a:b', headers },
    ]);
    expect(new Set(ofAnna.map(({ partition }) => partition)).size).toBe(1);
    expect(records).toHaveLength(3);
  });

  test('can all get one key or go to one partition', async () => {
    expect(await sent('a\nb\n', '--key', 'k')).toMatchObject([{ key: 'k' }, { key: 'k' }]);
    expect(await sent('a\nb\n', '--partition', '2')).toMatchObject([{ partition: 2 }, { partition: 2 }]);
  });

  test('are each sent once, also when there are many', async () => {
    const lines = Array.from({ length: 20_000 }, (_, i) => `line ${i}`);
    const records = await sent(lines.join('\n'));
    expect(records.map(({ value }) => value).toSorted()).toEqual(lines.toSorted());
  });
});

test('typed lines are confirmed with partition and offsets, and an invalid line does not end the tool', async () => {
  const { stdout, code } = await bench.run(tool, ['orders', '--key-separator', ':'], {
    stdin: 'a:1\r\nwrong\r\na:2\r\n',
    terminal: true,
  });
  expect(code).toBe(0);
  expect(stdout).toContain('Each line becomes a record of orders (3 partitions). Ctrl-D ends.\n');
  expect(stdout).toContain('not sent: it has no ":" between key and value\n');
  expect(stdout).toMatch(/2 records: partition \d, offsets 0 to 1\n/);
});

test('typed lines that wait for a lost broker are counted when the person gives up', async () => {
  const own = await ToolFixture.start([{ name: 'brief' }]);
  const io = new InteractiveIo();
  const running = runTool(tool, ['brief', '--bootstrap-server', own.broker.bootstrapServers], io);
  await until('it is ready', () => io.stdout.text.includes('Each line becomes a record'));
  io.stdin.write('first\n');
  await until('the first line is there', () => io.stdout.text.includes('partition 0, offset 0'));
  await own.close();
  io.stdin.write('second\n');
  io.stdin.write('third\n');
  await until('both lines are read', () => io.stdout.text.includes('third'));
  io.interrupt('SIGINT');
  const { code, stderr } = await running;
  expect(code).toBe(130);
  // A line may have gone into the old connection before its end was noticed.
  const counts = Array.from(stderr.matchAll(/(\d) of 3 records were (?:not )?delivered/g), ([, count]) =>
    Number(count),
  );
  expect(counts.reduce((sum, count) => sum + count, 0)).toBe(2);
});

test('records without an answer are not called undelivered', async () => {
  await bench.broker.createTopic('unanswered');
  await bench.broker.fault({ api: 'Produce', topic: 'unanswered', when: 'after', disconnect: true });
  const { code, stderr } = await bench.run(tool, ['unanswered', '-X', 'retries=1'], { stdin: 'a\n' });
  expect([code, stderr]).toEqual([
    1,
    expect.stringContaining('produce: it is unknown whether 1 of 1 record was delivered: '),
  ]);
  expect(await bench.broker.records('unanswered')).toHaveLength(1);
});

test('JSON input names the topic of each record', async () => {
  const stdin = '{"topic":"x","value":"1"}\n\n{"topic":"y","value":"2"}\n';
  expect(await bench.run(tool, ['--input', 'json', '--create'], { stdin })).toMatchObject({ code: 0, stderr: '' });
  const { stdout } = await bench.run(consumeTool, ['x', 'y', '--exit']);
  expect(stdout.split('\n').toSorted()).toEqual(['', '1', '2']);
});

test.each([
  [['ordres'], 'a', 'unknown topic "ordres". Did you mean orders?'],
  [['orders', '--partition', '3'], 'a', 'orders has no partition 3; it has partitions 0 to 2'],
  [['orders', '--key-separator', ':'], 'a:b\nc', 'line 2: it has no ":" between key and value'],
  [['orders', '--input', 'json'], '{"value":"a","partition":5}', 'line 1: it belongs to partition 5, and orders has 3'],
  [['orders', '--input', 'json'], '{"id":1}', 'line 1: it has no "value"'],
  [[], 'a', 'missing topic. Usage: ottla produce TOPIC'],
  [['--create', 'orders'], 'a', 'the topic stands before the options'],
])('%j is rejected', async (argv, stdin, message) => {
  const { code, stderr } = await bench.run(tool, argv, { stdin });
  expect(code).toBe(1);
  expect(stderr).toContain(message);
});

describe('large batches', () => {
  const COUNT = 4000;
  /** The tool learns the limits after its first chunk. */
  const inChunks = (line: (index: number) => string) =>
    new TestIo(
      Array.from({ length: 4 }, () => Buffer.from(Array.from({ length: COUNT / 4 }, (_, i) => line(i)).join(''))),
    );
  const run = (io: TestIo, ...argv: string[]) => runTool(tool, [...argv, '-b', bench.broker.bootstrapServers], io);

  test('keep to the limit of each topic', async () => {
    await bench.broker.createTopic({ name: 'narrow', configs: { 'max.message.bytes': 20_000 } });
    await bench.broker.createTopic('wide');
    const io = inChunks((i) => `{"topic":"${i % 2 === 0 ? 'narrow' : 'wide'}","value":"${'x'.repeat(200)}"}\n`);
    expect(await run(io, '--input', 'json', '-X', 'linger.ms=200')).toEqual({ code: 0, stdout: '', stderr: '' });
    expect(await bench.broker.records('narrow')).toHaveLength(COUNT / 2);
  });

  test('keep to max.request.size', async () => {
    await bench.broker.createTopic('small-requests');
    const io = inChunks(() => `${'x'.repeat(200)}\n`);
    expect((await run(io, 'small-requests', '-X', 'max.request.size=30000', '-X', 'linger.ms=200')).code).toBe(0);
    const log = readFileSync(join(bench.broker.dataDir, 'small-requests-0', `${'0'.repeat(20)}.log`));
    const largest = Math.max(...[...batchesIn(log)].map((at) => batchSizeBytes(log, at)));
    expect(largest).toBeLessThanOrEqual(30_000);
  });
});
