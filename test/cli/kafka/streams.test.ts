/** Goal: the tools for Kafka Streams explain groups to people and to programs, and never harm a running application. */

import { expect, onTestFinished, test } from 'vitest';
import { tool as features } from '../../../src/cli/kafka/features/command.ts';
import { tool as resetTool } from '../../../src/cli/kafka/streams-application-reset/command.ts';
import { tool as groupsTool } from '../../../src/cli/kafka/streams-groups/command.ts';
import { tool as topicsTool } from '../../../src/cli/kafka/topics/command.ts';
import { ErrorCode } from '../../../src/common/protocol/error-codes.ts';
import { startBroker } from '../../../src/index.ts';
import { sharedSetup } from '../../support/shared-setup.ts';
import { sendRawRequest } from '../../support/side-by-side.ts';
import { DESCRIPTION, StreamThread, taskNames, topologyOf } from '../../support/streams.ts';
import { RemoteGroup, startStreamsFixtures } from '../../support/streams-fixtures.ts';
import { ToolFixture } from '../../support/tool-fixture.ts';
import { until } from '../../support/wait.ts';

let bench: ToolFixture;
let stopGroups: () => void;
sharedSetup(async () => {
  bench = await ToolFixture.start([]);
  stopGroups = await startStreamsFixtures(bench.broker.bootstrapServers);
  return async () => {
    stopGroups();
    await bench.close();
  };
});

const groups = (line: string, terminal = false) => bench.run(groupsTool, line.split(' '), { terminal });
const reset = (line: string, terminal = false) =>
  bench.run(resetTool, `--application-id ${line}`.split(' '), { terminal });
const topics = async () => (await bench.run(topicsTool, ['--list'])).stdout;

test('a person sees tasks, the lag of a stopped application, and why a group is not ready', async () => {
  expect((await groups('--describe --group app-running --members', true)).stdout).toMatch(
    /ASSIGNMENTS\n.*ACTIVE: 0:\[0\]; 1:\[0\]; STANDBY: 1:\[1\]\n/,
  );
  expect((await groups('--describe --group app-stopped', true)).stdout).toMatch(
    /no active members.*LOG-END-OFFSET.*app-lines/s,
  );
  expect((await groups('--describe --group app-waiting', true)).stdout).toContain(
    'waits for the source topics app-missing',
  );
  expect((await groups('--list --state notready')).stdout).toBe('GROUP           STATE\napp-waiting     NotReady\n');
});

test('the topology is shown without any setting, once a member has sent it', async () => {
  const missing = await groups('--describe --group app-running --topology', true);
  expect([missing.code, missing.stderr.trim().split('\n').length]).toEqual([1, 1]);
  await sendRawRequest(bench.broker.bootstrapServers, [
    93,
    0,
    { groupId: 'app-running', memberId: 'a', topologyDescription: DESCRIPTION },
  ]);
  const { stdout } = await groups('--describe --group app-running --topology');
  expect(stdout).toContain('    Processor: count (stores: [counts])\n      --> route, write\n      <-- read\n');
  expect(stdout).toContain('   Sub-topology: 1 for global store (will not generate tasks)\n');
});

test('a reset answers in JSON, and changes nothing in a dry run', async () => {
  const lags = async () => JSON.parse((await groups('--describe --group app-again --output json')).stdout)[0].offsets;
  expect((await reset('app-again --input-topics app-lines --dry-run', true)).stdout).toContain('OLD-OFFSET');
  expect(await lags()).toMatchObject([{ lag: 4 }, { lag: 3 }]);
  const { internalTopics } = JSON.parse((await reset('app-again --input-topics app-lines --output json')).stdout);
  expect(internalTopics.sort()).toEqual(['app-again-counts-changelog', 'app-again-counts-repartition']);
  expect(await lags()).toMatchObject([{ lag: 5 }, { lag: 5 }]);
  expect(await topics()).not.toContain('app-again');
});

test('rejected resets and dry runs keep topics and members', async () => {
  const before = await topics();
  expect(await reset('app-running --force')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('still active'),
  });
  expect((await reset('app-old --internal-topics ,')).code).toBe(1);
  await groups(
    '--reset-offsets --group app-old --input-topic app-old-counts-changelog --to-earliest --execute --delete-all-internal-topics',
  );
  expect(await topics()).toBe(before);
  expect((await reset('app-classic --force --dry-run')).code).toBe(0);
  expect((await reset('app-classic', true)).stderr).toContain('still has members');
});

test('the broker makes internal topics; a deleted group takes only its own with it', async () => {
  const group = await RemoteGroup.find(bench.broker.bootstrapServers, 'table');
  await group.createTopics('table-source-changelog');
  await group.configure();
  const stateChangelogTopics = ['table-source-changelog', 'table-own-changelog', 'other-changelog'].map((name) => ({
    name,
  }));
  const thread = new StreamThread(
    'table',
    'a',
    topologyOf({ sourceTopics: ['table-source-changelog'], stateChangelogTopics }),
  );
  await until('the tasks run', async () => taskNames((await group.heartbeat(thread)).activeTasks).length === 2);
  await group.heartbeat(thread, { memberEpoch: -1 });
  await groups('--delete --group table --delete-all-internal-topics');
  expect((await topics()).match(/^(table|other).*/gm)).toEqual(['other-changelog', 'table-source-changelog']);
});

test.each([
  [{}, 1],
  [{ 'group.streams.initial.rebalance.delay.ms': 3000 }, 0],
])('with the configs %o, the first heartbeat gets %i tasks', async (config, taskCount) => {
  const broker = await startBroker({ config, topics: [{ name: 't' }] });
  onTestFinished(() => broker.close());
  const group = await RemoteGroup.find(broker.bootstrapServers, 'g');
  const { activeTasks } = await group.heartbeat(new StreamThread('g', 'a', topologyOf({ sourceTopics: ['t'] })));
  expect(activeTasks).toHaveLength(taskCount);
});

test('streams groups need their feature and their protocol, and known classes', async () => {
  const rejected = { errorCode: ErrorCode.UNSUPPORTED_VERSION };
  const broker = await startBroker({
    config: {
      'group.coordinator.rebalance.protocols': 'classic',
      'group.streams.topology.description.plugin.class': '',
    },
  });
  expect(await sendRawRequest(broker.bootstrapServers, [88, 1, {}]).finally(() => broker.close())).toMatchObject(
    rejected,
  );
  await expect(startBroker({ config: { 'group.streams.assignors': 'my.Assignor' } })).rejects.toThrow(
    'can name sticky',
  );
  await bench.run(features, ['disable', '--feature', 'streams.version']);
  for (const apiKey of [88, 93])
    expect(await sendRawRequest(bench.broker.bootstrapServers, [apiKey, 0, {}])).toMatchObject(rejected);
  expect((await groups('--describe --group app-running')).code).toBe(1);
  expect((await reset('unknown')).code).toBe(0);
});
