/** Goal: the commands for records and tests report results and failures as JSON, with a truthful code and outcome. */
import { expect, test } from 'vitest';
import { command as consume } from '../../../../src/cli/ottla/consume/command.ts';
import { command as fault } from '../../../../src/cli/ottla/fault/command.ts';
import { command as force } from '../../../../src/cli/ottla/force/command.ts';
import { command as produce } from '../../../../src/cli/ottla/produce/command.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';
import { ToolFixture } from '../../../support/tool-fixture.ts';
import { type Runnable, runCaptured, runTool, TestIo } from '../../../support/tool-io.ts';

let bench: ToolFixture;
sharedSetup(async () => {
  bench = await ToolFixture.start([{ name: 'orders' }, { name: '_schemas' }], true);
  return () => bench.close();
});

async function json(command: Runnable, line: string, stdin = '') {
  const { code, stdout } = await bench.run(command, [...line.split(' '), '--json'], { stdin });
  return [code, JSON.parse(stdout)];
}

test('produce prints one result at the end', async () => {
  const partitions = [{ topic: 'orders', partition: 0, records: 2, firstOffset: 0, lastOffset: 1 }];
  expect(await json(produce, 'orders', 'a\nb\n')).toEqual([0, { topic: 'orders', records: 2, partitions }]);
});

test.each([
  ['ordres', 'a', 'UNKNOWN_TOPIC_OR_PARTITION', 'refused'],
  ['orders --file missing', '', 'FILE_ERROR', 'refused'],
  ['orders --format json', '{"value":"a"}', 'USAGE_ERROR', 'refused'],
  ['orders -K :', 'no key', 'INVALID_INPUT', 'refused'],
  ['orders -K :', 'k:v\nno key', 'INVALID_INPUT', 'unknown'],
  ['orders -X max.request.size=200', 'x'.repeat(190), 'MESSAGE_TOO_LARGE', 'refused'],
  ['orders -X max.request.size=200', `${'x'.repeat(190)}\na`, 'INCOMPLETE', 'unknown'],
])('a failure of produce %s has its code and outcome (%#)', async (line, stdin, code, outcome) => {
  expect(await json(produce, line, stdin)).toMatchObject([1, { code, outcome }]);
});

test('produce --json rejects a directory as stdin', async () => {
  const terminal = { stdin: false, stdout: false, stderr: false, isStdinDirectory: true };
  const argv = ['orders', '--json', '-b', bench.broker.bootstrapServers];
  const { stdout } = await runTool(produce, argv, Object.assign(new TestIo(), { terminal }));
  expect(JSON.parse(stdout)).toMatchObject({ code: 'FILE_ERROR' });
});

test('consume keeps its error out of the records', async () => {
  const { stdout, stderr } = await bench.run(consume, ['ordres', '--json']);
  expect([stdout, JSON.parse(stderr)]).toMatchObject(['', { code: 'UNKNOWN_TOPIC_OR_PARTITION' }]);
});

test('consume does not select _schemas', async () => {
  await bench.produce('orders', 0, 1);
  expect((await bench.run(consume, ['-e'], { terminal: true })).stderr).toMatch(/^orders: 1 partition/m);
});

test('fault needs a subcommand', async () => {
  const { code, stdout } = await runCaptured(fault, ['--output', 'json']);
  expect([code, JSON.parse(stdout)]).toMatchObject([1, { code: 'USAGE_ERROR', message: 'missing subcommand' }]);
});

test("a failed call has the broker's error name", async () => {
  expect(await json(force, 'rebalance nobody')).toMatchObject([1, { code: 'GROUP_ID_NOT_FOUND', outcome: 'refused' }]);
});
