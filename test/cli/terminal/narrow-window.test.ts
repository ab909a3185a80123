/** Goal: tables fit a window of 60 columns and are sorted for people, and a sentence replaces an empty table. */

import { expect, test } from 'vitest';
import { tool as apiVersions } from '../../../src/cli/kafka/broker-api-versions/command.ts';
import { tool as cluster } from '../../../src/cli/kafka/cluster/command.ts';
import { tool as configs } from '../../../src/cli/kafka/configs/command.ts';
import { tool as consumerGroups } from '../../../src/cli/kafka/consumer-groups/command.ts';
import { tool as features } from '../../../src/cli/kafka/features/command.ts';
import { tool as getOffsets } from '../../../src/cli/kafka/get-offsets/command.ts';
import { tool as groups } from '../../../src/cli/kafka/groups/command.ts';
import { tool as logDirs } from '../../../src/cli/kafka/log-dirs/command.ts';
import { tool as quorum } from '../../../src/cli/kafka/metadata-quorum/command.ts';
import { tool as topics } from '../../../src/cli/kafka/topics/command.ts';
import { tool as transactions } from '../../../src/cli/kafka/transactions/command.ts';
import { command as groupOverview } from '../../../src/cli/ottla/groups/command.ts';
import { command as overview } from '../../../src/cli/ottla/topics/command.ts';
import { ottla } from '../../support/ottla.ts';
import { sharedSetup } from '../../support/shared-setup.ts';
import { ToolFixture } from '../../support/tool-fixture.ts';
import { type Runnable, runCaptured } from '../../support/tool-io.ts';

const CHANGELOG = 'word-count-KSTREAM-AGGREGATE-STATE-STORE-0000000003-changelog';
const plain = (text: string) => text.replaceAll(new RegExp(`${String.fromCharCode(27)}\\[[\\d;]*m`, 'g'), '');

let bench: ToolFixture;
let empty: ToolFixture;
sharedSetup(async () => {
  empty = await ToolFixture.start([]);
  bench = await ToolFixture.start([
    { name: 'orders', partitions: 12 },
    { name: CHANGELOG, partitions: 1 },
  ]);
  await bench.produce('orders', 10, 3);
  for (const group of ['zeta', 'billing', 'alpha']) {
    await bench.run(consumerGroups, [
      '--reset-offsets',
      '--group',
      group,
      '--topic',
      'orders',
      '--to-latest',
      '--execute',
    ]);
  }
  return () => Promise.all([bench.close(), empty.close()]);
});

const at = async (columns: number, tool: Runnable, argv: readonly string[], on = bench) =>
  plain((await on.run(tool, argv, { terminal: true, columns })).stdout);

test.each<[string, Runnable, string[]]>([
  ['topics', topics, ['--list']],
  ['the overview', overview, []],
  ['the partitions', overview, ['describe', 'orders']],
  ['a topic', topics, ['--describe', '--topic', 'orders']],
  ['offsets', getOffsets, ['--topic', '.*']],
  ['groups', groups, ['--list']],
  ['consumer groups', consumerGroups, ['--list']],
  ['lag', consumerGroups, ['--describe', '--all-groups']],
  ['states', consumerGroups, ['--describe', '--state', '--verbose', '--all-groups']],
  ['configs', configs, ['--describe', '--topic', 'orders', '--all']],
  ['log dirs', logDirs, ['--describe']],
  ['API versions', apiVersions, []],
])('%s fit into 60 columns, one line per row', async (_what, tool, argv) => {
  const lines = (await at(60, tool, argv)).split('\n').filter((line) => !/^\S+:\d+ \(id: |^ {2}\S+=/.test(line));
  expect(lines.length).toBeGreaterThan(2);
  expect(lines.filter((line) => line.length > 60)).toEqual([]);
});

test.each<[string, Runnable, string[]]>([
  ['the quorum', quorum, ['describe', '--replication']],
  ['the nodes', cluster, ['list-endpoints']],
  ['features', features, ['describe']],
  ['transactions', transactions, ['list']],
])('%s fit into 60 columns, one line per row', async (_what, tool, argv) => {
  // argparse4j accepts the address before the subcommand, kafka-cluster after it.
  const address = ['--bootstrap-server', bench.broker.bootstrapServers];
  const line = tool === cluster ? [...argv, ...address] : [...address, ...argv];
  const { stdout, code } = await runCaptured(tool, line, { terminal: true, columns: 60 });
  expect([
    code,
    plain(stdout)
      .split('\n')
      .filter((one) => one.length > 60),
  ]).toEqual([0, []]);
});

test("a group keeps Kafka's labels at 80 columns, and its state is said once", async () => {
  const { stdout, stderr } = await bench.run(consumerGroups, ['--describe', '--group', 'billing'], {
    terminal: true,
    columns: 80,
  });
  expect(plain(stdout)).toMatch(
    /GROUP: billing +STATE: Empty\nTOPIC +PARTITION +CURRENT-OFFSET +LOG-END-OFFSET +LAG +CONSUMER-ID/,
  );
  expect(stderr).toBe('');
});

test('groups are sorted by name, and partitions by number', async () => {
  const column = (text: string, index: number) =>
    text
      .split('\n')
      .slice(1, -1)
      .map((line) => line.split(/ +/)[index]);
  expect(column(await at(80, consumerGroups, ['--list']), 0)).toEqual(['alpha', 'billing', 'zeta']);
  expect(column(await at(80, groups, ['--list']), 0)).toEqual(['alpha', 'billing', 'zeta']);
  const numbers = Array.from({ length: 12 }, (_, i) => String(i));
  expect(column(await at(80, getOffsets, ['--topic', 'orders']), 1)).toEqual(numbers);
  const dirs = await at(80, logDirs, ['--describe', '--topic-list', 'orders']);
  expect(dirs.match(/orders-\d+/g)).toEqual(numbers.map((number) => `orders-${number}`));
});

test('the list of topics has only their names, as in Kafka', async () => {
  expect(await at(80, topics, ['--list'])).toContain(`\n${CHANGELOG}\n`);
  expect(await at(120, topics, ['--list'])).toMatch(/^TOPIC\n(?:\S+\n)+$/);
});

test('an empty list is reported in a sentence', async () => {
  expect(await at(80, topics, ['--list'], empty)).toBe(
    `There are no topics yet. To create one:\n  kafka-topics --create --topic NAME --bootstrap-server ${empty.broker.bootstrapServers}\n`,
  );
  expect(await at(80, topics, ['--list', '--topic', 'x.*'])).toBe('No topic is named x.*.\n');
  expect(await at(80, consumerGroups, ['--list'], empty)).toBe('There are no consumer groups.\n');
  expect(await at(80, consumerGroups, ['--describe', '--all-groups'], empty)).toBe('There are no consumer groups.\n');
  expect(await at(80, groups, ['--list'], empty)).toBe('There are no such groups.\n');
  expect(await at(80, topics, ['--describe'], empty)).toBe('There are no such topics.\n');
  expect(await at(80, topics, ['--describe', '--under-replicated-partitions'])).toBe('No partition matches.\n');
  expect(await at(80, configs, ['--describe', '--topic', 'orders'])).toBe(
    'Dynamic configs for topic orders are:\nnone; --all also shows the defaults\n',
  );
});

test.each(['help', 'topics --help', 'kafka-topics --help'])('the examples of %s fit into 60 columns', async (line) => {
  const { stdout } = await ottla(line, { terminal: true, columns: 60 });
  expect(/^(?:Examples:|ottla is [^:]*:[^.]*\.)\n(?: .*\n|\n)+/.exec(stdout)?.[0]).not.toMatch(/.{61}/);
});

test('a stopped group is named once', async () => {
  expect(await at(60, groupOverview, ['zeta'])).toMatch(/^Group zeta \(\w+, Empty\) has no active members\./);
});
