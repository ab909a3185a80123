/** Goal: `ottla tail` takes the options of `tail`, and prints the records that the web UI lists first. */
import { expect, test } from 'vitest';
import { command as tail } from '../../../../src/cli/ottla/tail/command.ts';
import type { RecordPage } from '../../../../src/services/web-ui/api.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';
import { ToolFixture } from '../../../support/tool-fixture.ts';
import { runTool, TestIo } from '../../../support/tool-io.ts';
import { until } from '../../../support/wait.ts';

let fixture: ToolFixture;

sharedSetup(async () => {
  const records = Array.from({ length: 12 }, (_, i) => ({ partition: i % 3, timestamp: 1000 + i, value: `${i + 1}` }));
  fixture = await ToolFixture.start([{ name: 'orders', partitions: 3, records }, { name: 'empty' }], true);
  return () => fixture.close();
});

test.each([
  ['orders', '3 4 5 6 7 8 9 10 11 12 '],
  ['orders -n 2', '11 12 '],
  ['-n2 orders', '11 12 '],
  ['-2 orders', '11 12 '],
  ['orders -n -2', '11 12 '],
  ['-t orders --lines=2', '11 12 '],
  ['orders -n 0', ''],
  ['orders -n +1 -p 0', '1 4 7 10 '],
  ['orders -n all -p 0', '1 4 7 10 '],
  ['orders -n 4 --grep 1', '1 10 11 12 '],
  ['orders -n 1 --format %p:%o', '2:3'],
  ['empty', ''],
])('tail %s prints "%s", and exits', async (line, expected) => {
  const { code, stdout, stderr } = await fixture.run(tail, line.split(' '));
  expect([code, stdout.replaceAll('\n', ' '), stderr]).toEqual([0, expected, '']);
});

test.each([
  ['orders -n +5', 'starts at one with --offset'],
  ['orders -n x', 'invalid value "x" for --lines'],
  ['orders -g billing', 'ottla consume TOPIC -g GROUP'],
  ['ordres', 'ottla tail: unknown topic "ordres". Did you mean orders?'],
])('tail %s fails with "%s"', async (line, message) => {
  expect(await fixture.run(tail, line.split(' '))).toEqual({
    code: 1,
    stdout: '',
    stderr: expect.stringContaining(message),
  });
});

test.each(['-f', '-F'])('with %s, new records follow the newest ones', async (flag) => {
  const [name, io] = [`follow${flag.charCodeAt(1)}`, new TestIo()];
  await fixture.broker.createTopic({ name, records: [{ value: 'a' }, { value: 'b' }] });
  const result = runTool(tail, [flag, name, '-n', '1', '-b', fixture.broker.bootstrapServers], io);
  await until('it prints the newest record', () => io.stdout.text !== '');
  await fixture.broker.produce(name, [{ value: 'c' }]);
  await until('it prints the new record', () => io.stdout.text.includes('c'));
  io.interrupt('SIGINT');
  expect(await result).toMatchObject({ code: 130, stdout: 'b\nc\n' });
});

test('replayed records in a segment of their own hide nothing from tail or the web UI', async () => {
  const { broker } = fixture;
  await broker.createTopic({ name: 'replay', partitions: 2, configs: { 'segment.bytes': 2 ** 20 } });
  const write = (partition: number, key: string, hoursAgo: number, count: number, value = '') =>
    broker.produce(
      'replay',
      Array(count).fill({ partition, key, value, timestamp: Date.now() - hoursAgo * 3_600_000 }),
    );
  await write(1, 'o', 1, 60);
  await write(0, 'n', 0, 1, 'x'.repeat(600_000));
  await write(0, 'r', 72, 1, 'x'.repeat(600_000));
  await write(0, 'r', 72, 39);
  const expected = `${'o'.repeat(9)}n${'r'.repeat(40)}`;
  for (const count of [1, 50])
    expect((await fixture.run(tail, ['replay', `-n${count}`, '--format', '%k'])).stdout).toBe(expected.slice(-count));
  const body = JSON.stringify({ query: '', nowMs: 0, offsets: { 'replay-0': 41, 'replay-1': 60 }, direction: 'older' });
  const { records } = (await (
    await fetch(`${broker.url}/_/records/page`, { method: 'POST', body })
  ).json()) as RecordPage;
  expect(
    records
      .slice(0, 41)
      .map(({ key }) => key)
      .reverse()
      .join(''),
  ).toBe(expected.slice(-41));
});
