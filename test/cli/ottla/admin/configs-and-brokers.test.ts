/** Goal: `ottla configs` shows where each value comes from and catches typos, and `ottla brokers` shows the cluster as it is. */
import { stripVTControlCharacters } from 'node:util';
import { expect, test } from 'vitest';
import { candidatesFor } from '../../../../src/cli/ottla/completion/candidates.ts';
import { alterPartitionReassignments } from '../../../../src/client/admin/topics/partitions.ts';
import { KafkaClient } from '../../../../src/client/index.ts';
import { testClusters } from '../../../admin/operations/harness.ts';
import { type OttlaOptions, ottlaWith } from '../../../support/ottla.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';
import { ToolFixture } from '../../../support/tool-fixture.ts';
import { TestIo } from '../../../support/tool-io.ts';
import { until } from '../../../support/wait.ts';

const startCluster = testClusters();
let bench: ToolFixture;
sharedSetup(async () => {
  bench = await ToolFixture.start([{ name: 'orders', partitions: 2 }]);
  return () => bench.close();
});

const ottla = ottlaWith(() => ({ defaultAddress: bench.broker.bootstrapServers }));

const json = async (line: string, options?: OttlaOptions) =>
  JSON.parse((await ottla(`${line} --json`, options)).stdout);

test('a value comes from the topic, the broker, the cluster or the default, and overrides are first', async () => {
  const retention = async () => (await json('config get orders retention.ms'))[0];
  const levels = [
    ['log.retention.ms', '--broker default', 'cluster-default'],
    ['log.retention.ms', '--broker 1', 'broker'],
    ['retention.ms', '--topic orders', 'topic'],
  ];
  expect(await retention()).toMatchObject({ source: 'default' });
  for (const [i, [name = '', resource, source]] of levels.entries()) {
    const value = String((i + 1) * 3_600_000);
    expect(await json(`configs set ${name}=${i + 1}h ${resource}`)).toMatchObject([
      { configs: { [name]: value }, outcome: 'done' },
    ]);
    expect(await retention()).toMatchObject({ value, source });
  }
  expect((await ottla('configs -t orders')).stdout).toMatch(
    /^Config +Value +Source\nretention.ms +10800000 +topic override\n/,
  );
  expect(await json('configs get -t orders --overrides')).toHaveLength(1);
  expect((await ottla('configs --describe --topic orders')).stdout).toContain('retention.ms=10800000 sensitive=false');
  for (const [name, resource] of levels) expect((await ottla(`configs unset ${name} ${resource}`)).code).toBe(0);
  expect(await retention()).toMatchObject({ source: 'default' });
  expect(await json('configs get log.retention.ms --broker default')).toMatchObject([{ value: null, source: 'unset' }]);
  expect(await json('configs get log.dir* --broker 1')).toContainEqual(expect.objectContaining({ source: 'static' }));
});

test('a group has configs, and a value may look like an address', async () => {
  expect(await ottla('configs set share.auto.offset.reset=earliest -g workers')).toMatchObject({
    code: 0,
    stderr: expect.stringContaining('there is no group workers'),
  });
  expect(await json('configs get -g workers --overrides')).toMatchObject([{ value: 'earliest', source: 'group' }]);
  const name = 'follower.replication.throttled.replicas';
  expect(await json(`configs set ${name}=0:1 -t orders`)).toMatchObject([{ outcome: 'done' }]);
  await ottla(`configs unset ${name} -t orders`);
});

test('a secret is not shown', async () => {
  const results = [
    await ottla('configs set acme.plugin.password=hunter2 --broker 1'),
    await ottla('configs set acme.plugin.password=hunter2 --broker 1 --json'),
    await ottla('configs get acme.plugin.password --broker 1'),
  ];
  expect(results).toMatchObject(Array(3).fill({ code: 0, stdout: expect.stringContaining('(hidden)') }));
  results.push(await ottla('configs set acme.plugin.password hunter2 --broker 1'));
  expect(JSON.stringify(results)).not.toContain('hunter2');
});

test.each([
  ['set retension.ms=1d -t orders', 'Did you mean retention.ms?'],
  ['unset retension.ms -t orders', 'Did you mean retention.ms?'],
  ['get retension.ms -t orders', 'Did you mean retention.ms?'],
  ['set log.retension.ms=1d --broker default', 'Did you mean log.retention.ms?'],
  ['set retention.ms=1d --broker 1', 'Did you mean log.retention.ms?'],
  ['set retention.ms=soon -t orders', 'a duration such as'],
  ['set log.dirs=x --broker 1', 'Cannot update these configs dynamically'],
  ['set orders retention.ms=1d', 'ottla configs set --topic orders retention.ms=1d'],
  ['set retention.ms=1d -t orders -t other', 'several resources'],
  ['get -t ordrs', 'Did you mean orders?'],
  ['get --broker 7', 'broker 7 is offline or does not exist'],
])('configs %s fails with "%s"', async (line, cause) => {
  expect(await ottla(`configs ${line}`)).toMatchObject({ code: 1, stderr: expect.stringContaining(cause) });
  expect(await json('configs get -t orders --overrides')).toEqual([]);
});

test.each([
  ['configs get --broker ', ['1', 'default']],
  ['configs set -t orders retention.m', ['retention.ms=']],
  ['configs unset --broker 1 log.retention.m', ['log.retention.ms']],
  ['configs --describe --entity-type to', ['topics']],
  ['acls create --operation Wr', ['Write']],
  ['users create bob --mechanism SCRAM-SHA-5', ['SCRAM-SHA-512']],
])('"%s" is completed', async (line, words) => {
  const io = Object.assign(new TestIo(), { env: { OTTLA_BOOTSTRAP_SERVERS: bench.broker.bootstrapServers } });
  const candidates = await candidatesFor(['ottla', ...line.split(' ')], io);
  expect(candidates.map(({ word }) => word)).toEqual(words);
});

test("brokers names the quorum's leader, and lists an offline broker that has replicas", async () => {
  const cluster = await startCluster();
  const atCluster = { defaultAddress: cluster.address };
  const brokers = () => json('broker ls', atCluster);
  await ottla('topics create spread -p 3 -r 3', atCluster);
  expect(await brokers()).toMatchObject([1, 2, 3].map((id) => ({ id, status: 'online', leads: 1, follows: 2 })));
  // Each broker has learned a change when the command returns.
  expect(await ottla('configs set log.cleaner.threads=2 --broker 3', atCluster)).toMatchObject({
    code: 0,
    stderr: '',
  });
  expect(await json('configs get --broker 3 --overrides', atCluster)).toMatchObject([{ value: '2' }]);
  await cluster.kill(3);
  await until('broker 3 is offline, and the controller is the leader of the quorum', async () => {
    const [all, quorum] = [await brokers(), await ottla('metadata-quorum describe --status', atCluster)];
    const leader = Number(/LeaderId:\s+(\d+)/.exec(quorum.stdout)?.[1]);
    return all[2]?.status === 'offline' && all[leader - 1]?.isController === true;
  });
  expect((await brokers())[2]).toMatchObject({ id: 3, leads: 0, follows: 3, address: expect.stringMatching(/:\d+$/) });
  await ottla('topics create pair -r 2', atCluster);
  const topics = stripVTControlCharacters((await ottla('topics', { ...atCluster, terminal: true })).stdout);
  expect(topics).toMatch(/^pair +1 +2 +0 .*\nspread +3 +2 of 3 +0 .*\nUnder-replicated: spread\./m);
  expect(await ottla('topics', atCluster)).toMatchObject({ stdout: expect.not.stringContaining(' of '), stderr: '' });

  // The partitions of a topic have different numbers of replicas during a reassignment.
  await ottla('kafka-topics --create --topic moving --replica-assignment 1:2,1:2', atCluster);
  await ottla('kafka-topics --create --topic uneven --replica-assignment 1:2,1:3', atCluster);
  const client = await KafkaClient.create('admin', new Map([['bootstrap.servers', cluster.address]]));
  const moves = [
    { topic: 'moving', partition: 1, replicas: [1, 2, 3] },
    { topic: 'uneven', partition: 0, replicas: [1, 2, 3] },
  ];
  await alterPartitionReassignments(client, moves).finally(() => client.close());
  const { stdout } = await until('the reassignment has started', async () => {
    const result = await ottla('topics', { ...atCluster, terminal: true });
    return /moving.* of /.test(result.stdout) && result;
  });
  expect(stripVTControlCharacters(stdout)).toMatch(/^moving +2 +2 of 3 .*^uneven +2 +1 of 2 /ms);
}, 120_000);

test('a terminal counts internal partitions apart, and a pipe and JSON count all', async () => {
  await ottla('groups reset billing --create -t orders --to start -y');
  // Kafka does not flag it as internal, but the web UI counts it apart, too.
  await ottla('topics create _schemas');
  const [{ leads, internal }] = await json('brokers');
  expect(internal).toEqual({ leads: leads - 2, follows: 0, outOfSync: 0 });
  expect((await ottla('brokers')).stdout).toMatch(new RegExp(` ${leads} +0\n$`));
  expect((await ottla('brokers', { terminal: true })).stdout).toMatch(
    new RegExp(`controller +2\nInternal topics have another ${leads - 2} leaders?\\.\n$`),
  );
});

test('elect-leaders takes --all in place of names', async () => {
  expect(await json('topics elect-leaders --all')).toContainEqual(expect.objectContaining({ topic: 'orders' }));
  expect(await json('topics elect-leaders orders --all')).toMatchObject({ code: 'USAGE_ERROR' });
});
