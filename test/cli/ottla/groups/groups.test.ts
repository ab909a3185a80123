/** Goal: `ottla groups` shows each group with its lag and verdict; a reset or a deletion does what was asked, or fails and does nothing. */
import { beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import type { groupOverviewJson } from '../../../../src/admin/inspect/overview/groups.ts';
import { parsePosition } from '../../../../src/cli/ottla/groups/position.ts';
import { ottlaWith } from '../../../support/ottla.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';
import { ToolFixture } from '../../../support/tool-fixture.ts';
import { InteractiveIo, TestIo } from '../../../support/tool-io.ts';
import { until } from '../../../support/wait.ts';

let bench: ToolFixture;
sharedSetup(async () => {
  const configs = { 'retention.ms': -1 };
  bench = await ToolFixture.start(['orders', 'prices'].map((name) => ({ name, partitions: 2, configs })));
  await bench.produce('orders', 0, 5);
  await bench.produce('orders', 1, 2);
  await bench.produce('prices', 0, 4);
  await ottla('groups reset both --create -t orders:0 -t prices:0 --to 1 -y');
  return () => bench.close();
});
beforeEach(() => ottla('groups reset billing --create -t orders --to 1 -y'));

const ottla = ottlaWith(() => ({ defaultAddress: bench.broker.bootstrapServers }));

const overviews = async (line = 'list'): Promise<ReturnType<typeof groupOverviewJson>[]> =>
  JSON.parse((await ottla(`groups ${line} --output json`)).stdout);
const offsets = async (line: string) =>
  (await overviews(line)).flatMap(({ partitions }) => partitions.flatMap(({ committed }) => committed ?? []));

test('the overview has members, lag, topics and the status', async () => {
  const { code, stdout, stderr } = await ottla('group');
  expect([code, stdout]).toEqual([
    0,
    'Group    Type     Members  Lag  Topics          Status\n' +
      'billing  classic        0    5  orders          stopped\n' +
      'both     classic        0    9  orders, prices  stopped\n',
  ]);
  expect(stderr).toMatch(/^Group billing has no active members/);
});

test('a suggested command leaves out the default address, except in JSON', async () => {
  expect((await ottla('doctor -g billing')).stdout).toMatch(/^ +ottla (?!.*(?:-b |--bootstrap-server)).*$/m);
  expect((await ottla('doctor -g billing --json')).stdout).toContain(bench.broker.bootstrapServers);
});

test('a group of the same name in another cluster is no earlier look', async () => {
  const other = await ToolFixture.start([{ name: 'orders', partitions: 2, records: ['a', 'b'] }]);
  onTestFinished(() => other.close());
  const address = `-b ${other.broker.bootstrapServers}`;
  await ottla(`groups reset billing --create -t orders --to start -y ${address}`);
  await ottla(`groups ${address}`);
  expect((await ottla('groups')).stdout).toMatch(/^billing .* stopped$/m);
});

test('--watch shows a change', async () => {
  const io = new InteractiveIo();
  const watching = ottla('groups billing -w', { io });
  await until('the lag is shown', () => /Lag:\s5/.test(io.stdout.text));
  await ottla('groups reset billing --to end -y');
  await until('the new lag is shown', () => /orders +0 +5 +5 +0 /.test(io.stdout.text));
  io.interrupt('SIGINT');
  expect((await watching).code).toBe(0);
});

test.each(['--list', '-list --consumer', '--list --output json', '--list --share'])(
  'with %s it is kafka-groups',
  async (options) => expect(await ottla(`groups ${options}`)).toEqual(await ottla(`kafka-groups ${options}`)),
);

test('a group with a member is described, and neither reset nor deleted', async () => {
  const io = new TestIo();
  const reading = ottla('consume prices --group live', { io });
  await until('it has partitions', async () => (await overviews()).some((it) => it.members?.[0]?.partitions.length));
  expect((await ottla('groups live')).stdout).toMatch(
    /^Group live: .*, 1 member[\s\S]*\nottla-consume +\S+ +prices:0,1 /,
  );
  for (const line of ['reset live --to start -y', 'delete billing live']) {
    const { code, stderr } = await ottla(`groups ${line}`);
    expect([code, stderr]).toEqual([1, expect.stringContaining('group live has 1 member (ottla-consume)')]);
  }
  expect((await ottla('groups reset live -t prices --to start --dry-run')).code).toBe(0);
  io.interrupt('SIGINT');
  await reading;
  expect(await ottla('groups rm live billing')).toMatchObject({
    stdout: 'Deleted group live.\nDeleted group billing.\n',
  });
  expect(await overviews('delete live --if-exists')).toEqual([{ group: 'live', deleted: false, outcome: 'done' }]);
  expect((await overviews()).map(({ group }) => group)).toEqual(['both']);
});

describe('reset', () => {
  test.each([
    ['reset billing --to start', [0, 0]],
    ['seek billing --to end --topics orders', [5, 2]],
    ['commit billing -t orders -p 1 -o newest', [1, 2]],
    ['reset --group billing --all-topics --to-latest', [5, 2]],
    ['reset billing --to 1970-01-01T00:00:02.5Z', [2, 2]],
    ['reset billing --to 1h', [5, 2]],
    ['reset billing -p 0 --to 3', [3, 1]],
    ['reset billing --shift-by -1', [0, 0]],
  ])('%s sets the offsets %j', async (line, expected) => {
    const { code, stderr } = await ottla(`groups ${line} -y`);
    expect([code, stderr, await offsets('billing')]).toEqual([0, expect.stringMatching(/^Set \d/m), expected]);
  });

  test.each([
    ['--to-datetime 1970-01-01T00:00:02.500', '1970-01-01 00:00:02.500 UTC', [2, 2]],
    ['--to-datetime 1970-01-01T09:00:02.500+09:00', '1970-01-01 00:00:02.500 UTC', [2, 2]],
    ['--to 1970-01-01T09:00:02.500', '1970-01-01 09:00:02.500 +09:00', [2, 2]],
    ['--to 6M', '(6 minutes ago)', [5, 2]],
  ])('in Tokyo, %s is repeated as %s', async (place, understood, expected) => {
    vi.stubEnv('TZ', 'Asia/Tokyo');
    onTestFinished(() => void vi.unstubAllEnvs());
    const { stderr } = await ottla(`groups reset billing ${place} -y`);
    expect([stderr, await offsets('billing')]).toEqual([expect.stringContaining(understood), expected]);
    expect(stderr.includes('month')).toBe(place.endsWith('M'));
  });

  test('says where an offset is outside a partition', async () => {
    const { stderr } = await ottla('groups reset billing --to 4 -y');
    expect([stderr, await offsets('billing')]).toEqual([expect.stringContaining('past the end of orders-1,'), [4, 2]]);
  });

  test('copies the offsets of another group, and no others', async () => {
    expect((await ottla('groups reset copy --create --to-group both -y')).stderr).toContain('no offset in orders-1');
    expect(await offsets('copy')).toEqual([1, 1]);
    await ottla('groups delete copy');
  });

  test('a preview changes nothing, even beside -y', async () => {
    const { stdout } = await ottla('groups reset billing -p 0 --to end --dry-run -y');
    expect(stdout).toMatch(/\norders +0 +1 +5 +4 ahead\n$/);
    expect(await overviews('reset billing -p 0 --to end --dry-run')).toEqual({
      group: 'billing',
      isSet: false,
      partitions: [{ topic: 'orders', partition: 0, oldOffset: 1, newOffset: 5 }],
    });
    expect(await offsets('billing')).toEqual([1, 1]);
  });

  test('a share group gets its start offsets', async () => {
    await ottla('share-groups --reset-offsets --group jobs --topic orders --to-earliest --execute');
    expect((await ottla('groups reset jobs --to end -y')).code).toBe(0);
    expect([(await overviews('jobs'))[0]?.type, await offsets('jobs')]).toEqual(['share', [5, 2]]);
    expect((await ottla('groups delete jobs')).code).toBe(0);
  });

  test('--watch does not repeat it', async () => {
    const { code } = await ottla('groups reset billing --shift-by 1 -y --watch', { io: new InteractiveIo() });
    expect([code, await offsets('billing')]).toEqual([1, [1, 1]]);
  });
});

test.each([
  ['reset billing --to start', 'nothing was changed. Add -y'],
  ['reset billing --to start --output json', 'nothing was changed. Add -y'],
  ['reset billing -y', 'the position is missing'],
  ['reset --to start -y', 'the group is missing'],
  ['reset biling --to start -y', 'there is no group biling. Did you mean billing?'],
  ['reset new --to start -t orders -y', 'Add --create'],
  ['reset new --to start --create -y', 'Name a topic with -t'],
  ['reset billing both --to start -y', 'a reset takes one group'],
  ['reset billing --to start --to end -y', 'only one position'],
  ['reset billing --to start --to-latest -y', 'more than one position'],
  ['reset billing --to start -t ordres -y', 'did you mean orders?'],
  ['reset billing --to start --topic= -y', 'It must be like orders'],
  ['reset billing --to start --partition= -y', 'It must be a number'],
  ['reset billing --to start -p 0,2 -y', 'topic orders has no partition 2'],
  ['reset billing --to start -t orders:0 -p 1 -y', 'Use only one'],
  ['reset billing --to 1622505600 -y', '--to @1622505600'],
  ['reset billing --to -1 -y', '--shift-by -1'],
  ['reset billing --to 2999-01-01 -y', 'in the past'],
  ['reset billing --shift-by 1 -t prices -y', 'has no offset in prices-0 and prices-1'],
  ['reset both --to 2 -y', 'Name the topic with -t'],
  ['reset both --to start -p 0 -y', 'Name the topic with -t'],
  ['delete billing nope', 'there is no group nope'],
  ['delete billing -t orders', 'unknown option -t'],
  ['rest billing', 'Did you mean: ottla groups reset billing'],
  ['seek billing --to-file f', '--from-file'],
  ['peek billing', 'ottla consume'],
  ['offset-delete billing -t orders', '--delete-offsets'],
])('%s fails, and changes nothing: %s', async (line, reason) => {
  const { code, stderr } = await ottla(`groups ${line}`);
  expect([code, stderr]).toEqual([1, expect.stringMatching(/^ottla groups: /)]);
  expect(stderr).toContain(reason);
  expect(await offsets('list')).toEqual([1, 1, 1, 1]);
});

test.each([
  ['@1622505600', 1_622_505_600_000],
  ['1622505600000', 1_622_505_600_000],
  ['@1622505600000', 1_622_505_600_000],
  ['@-1h', 1_699_996_400_000],
  ['1h', 1_699_996_400_000],
])('%s is a time', (text, timeMs) =>
  expect(parsePosition(text, 1_700_000_000_000)).toMatchObject({ kind: 'to-time', timeMs }),
);

test('a terminal tells the members with one client id apart, and a pipe has their client id', async () => {
  const consumers = [1, 2].map(() => ottla('consume orders --group workers'));
  onTestFinished(async () => {
    for (const { io } of consumers) io.interrupt('SIGINT');
    await Promise.all(consumers);
  });
  const owners = await until('each member has a partition', async () => {
    const group = (await overviews()).find(({ group }) => group === 'workers');
    const ids = group?.partitions.flatMap(({ memberId }) => memberId ?? []) ?? [];
    return new Set(ids).size === 2 ? ids : undefined;
  });
  const { stdout } = await ottla('groups workers', { terminal: true });
  for (const [partition, id] of owners.entries()) {
    expect(stdout).toMatch(new RegExp(`^orders +${partition} .* ottla-consume ${id.slice(-4)}$`, 'm'));
    expect(stdout).toMatch(new RegExp(`^ottla-consume ${id.slice(-4)} .* orders:${partition} `, 'm'));
  }
  expect((await ottla('groups workers')).stdout.match(/^orders .* ottla-consume$|^ottla-consume {2}/gm)).toHaveLength(
    4,
  );
});
