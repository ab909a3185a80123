/** Goal: `ottla consume` and `ottla produce` give a client setting its effect, or say that they do not. */
import { expect, test } from 'vitest';
import { command as consume } from '../../../src/cli/ottla/consume/command.ts';
import { command as produce } from '../../../src/cli/ottla/produce/command.ts';
import { listGroups } from '../../../src/client/admin/groups/list-groups.ts';
import { withClient } from '../../support/sasl-clients.ts';
import { sharedSetup } from '../../support/shared-setup.ts';
import { ToolFixture } from '../../support/tool-fixture.ts';
import { wordsOf } from '../../support/words.ts';

let bench: ToolFixture;

sharedSetup(async () => {
  bench = await ToolFixture.start([{ name: 'orders' }, { name: 'written' }, { name: 'atomic' }]);
  await bench.produce('orders', 0, 2);
  return () => bench.close();
});

const ALL = 'v0\nv1\n';

async function read(line: string, topic = 'orders'): Promise<[string, string]> {
  const { stdout, stderr, code } = await bench.run(consume, [topic, '-e', ...wordsOf(line)]);
  expect(code, stderr).toBe(0);
  return [stdout, stderr];
}

async function groups(): Promise<string> {
  return JSON.stringify(await withClient({ 'bootstrap.servers': bench.broker.bootstrapServers }, listGroups));
}

test('-X group.id joins the group, unless an option says otherwise', async () => {
  expect(await read('-X group.id=own')).toEqual([ALL, '']);
  expect(await read('-X group.id=own')).toEqual(['', '']);
  expect(await read('-X group.id=own -g other')).toEqual([ALL, 'WARNING: -X group.id has no effect beside --group\n']);
  expect(await read('-X group.id=own --tail 1')).toEqual([
    'v1\n',
    expect.stringContaining('-X group.id has no effect'),
  ]);
});

test("a file's group and reset policy count only with --group", async () => {
  const file = bench.file('app.conf', 'group.id=application\nauto.offset.reset=largest\n');
  const [records, warnings] = await read(`--command-config ${file}`);
  expect(records).toBe(ALL);
  expect(warnings).toContain(`group.id in ${file} has no effect; to join a group, add --group`);
  expect(warnings).toContain(`auto.offset.reset in ${file} has no effect without --group`);
  expect(await read(`--command-config ${file} -g late`)).toEqual(['', '']);
  expect(await read(`--command-config ${file} -g early --from-beginning`)).toEqual([ALL, '']);
  expect(await groups()).toContain('early');
  expect(await groups()).not.toContain('application');
});

test('-X auto.offset.reset says where to start, unless an option does', async () => {
  expect(await read('-X auto.offset.reset=latest')).toEqual(['', '']);
  expect(await read('-X auto.offset.reset=by_duration:PT1H')).toEqual([
    '',
    expect.stringMatching(/^ottla consume: shows the records since .* \(1 hour ago\)\n$/),
  ]);
  expect(await read('-X auto.offset.reset=smallest')).toEqual([ALL, '']);
  expect(await read('-X topic.auto.offset.reset=end -g new')).toEqual(['', '']);
  expect(await read('-X auto.offset.reset=latest -o 1')).toEqual([
    'v1\n',
    'WARNING: -X auto.offset.reset has no effect beside --offset\n',
  ]);
  const { code, stderr } = await bench.run(consume, ['orders', '-e', '-g', 'none', '-X', 'auto.offset.reset=error']);
  expect([code, stderr]).toEqual([1, expect.stringMatching(/reset policy/)]);
});

test("the user's times do not collide with ottla's", async () => {
  expect(await read('-g slow -X heartbeat.interval.ms=12000 -X default.api.timeout.ms=20000')).toEqual([ALL, '']);
  for (const setting of ['message.timeout.ms=20000', 'request.timeout.ms=200000', 'max.in.flight=1000000'])
    expect(await bench.run(produce, ['written', '-X', setting], { stdin: 'a\n' })).toMatchObject({
      code: 0,
      stderr: '',
    });
});

test('-X transactional.id writes all records or none, and that of a file is left to its application', async () => {
  const argv = ['atomic', '--input', 'json', '-X', 'transactional.id=import'];
  const failed = await bench.run(produce, argv, { stdin: '{"value":"lost"}\n{"value":"x","partition":7}\n' });
  expect([failed.code, failed.stderr]).toEqual([1, expect.stringContaining('the transaction was not committed')]);
  expect(await bench.run(produce, argv, { stdin: '{"value":"kept"}\n' })).toMatchObject({ code: 0, stderr: '' });
  const file = bench.file('writer.conf', 'transactional.id=application\n');
  const plain = await bench.run(produce, ['atomic', '--command-config', file], { stdin: 'plain\n' });
  expect([plain.code, plain.stderr]).toEqual([0, expect.stringContaining(`transactional.id in ${file} has no effect`)]);
  expect((await read('--raw', 'atomic'))[0]).toBe('kept\nplain\n');
});
