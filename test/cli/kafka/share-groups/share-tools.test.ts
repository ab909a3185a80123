/**
 * Goal: the tools of share groups explain themselves to a person, answer in JSON and lose no record. Their texts for pipes are
 * compared with Kafka's in test/e2e/conformance/cases.
 */
import { describe, expect, test } from 'vitest';
import { tool as shareConsumer } from '../../../../src/cli/kafka/console-share-consumer/command.ts';
import { tool as consumerGroups } from '../../../../src/cli/kafka/consumer-groups/command.ts';
import { tool as groups } from '../../../../src/cli/kafka/groups/command.ts';
import { runKafkaTool } from '../../../../src/cli/kafka/runner/run-tool.ts';
import { tool as perfTest } from '../../../../src/cli/kafka/share-consumer-perf-test/command.ts';
import { tool as shareGroups } from '../../../../src/cli/kafka/share-groups/command.ts';
import { tool as verifiable } from '../../../../src/cli/kafka/verifiable-share-consumer/command.ts';
import { candidatesFor } from '../../../../src/cli/ottla/completion/candidates.ts';
import { command as topics } from '../../../../src/cli/ottla/topics/command.ts';
import { ShareConsumer } from '../../../../src/client/consumer/share/share-consumer.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';
import { ToolFixture } from '../../../support/tool-fixture.ts';
import { type Runnable, runTool, TestIo } from '../../../support/tool-io.ts';

let bench: ToolFixture;
const run = (tool: Runnable, line: string, terminal = false) => bench.run(tool, line.split(' '), { terminal });
const json = async (tool: Runnable, line: string) => JSON.parse((await run(tool, `${line} --output json`)).stdout);
const rewind = (group: string, tool = shareGroups) =>
  run(tool, `--reset-offsets --group ${group} --topic jobs --to-earliest --execute`);
const lagOf = async (group: string) => (await json(shareGroups, `--describe --group ${group}`))[0].offsets[0].lag;

sharedSetup(async () => {
  bench = await ToolFixture.start([{ name: 'jobs', partitions: 1 }]);
  await bench.produce('jobs', 0, 3);
  await rewind('idle');
  await rewind('index', consumerGroups);
  return () => bench.close();
});

describe('groups of several kinds', () => {
  test.each([
    [consumerGroups, '--describe --group idle', 'idle is a share group: kafka-share-groups @ --describe --group idle'],
    [consumerGroups, '--list', 'kafka-share-groups @ --describe'],
    [groups, '--list', 'kafka-share-groups @ --describe'],
    [shareGroups, '--describe --group index', 'index is a consumer group: kafka-consumer-groups @ --describe'],
  ])('a person is pointed to the right tool, a pipe is not (%#)', async (tool, line, text) => {
    const hint = text.replace('@', `--bootstrap-server ${bench.broker.bootstrapServers}`);
    expect((await run(tool, line, true)).stderr).toContain(hint);
    expect((await run(tool, line)).stderr).not.toContain(hint);
  });

  test('completion offers only the groups that fit the tool', async () => {
    const offered = async (tool: string) => {
      const line = [tool, '--bootstrap-server', bench.broker.bootstrapServers, '--group', 'i'];
      return (await candidatesFor(line, new TestIo())).map(({ word }) => word);
    };
    expect([await offered('kafka-share-groups'), await offered('kafka-consumer-groups')]).toEqual([
      ['idle'],
      ['index'],
    ]);
  });

  test('ottla topics counts share groups among the consumers', async () => {
    expect((await json(topics, 'jobs'))[0].readBy).toContainEqual({
      group: 'idle',
      lag: 3,
      records: expect.objectContaining({ waiting: 3 }),
      verdict: expect.objectContaining({ group: 'idle', kind: 'stopped', rule: 'group-without-members', lag: 3 }),
    });
  });

  test('the share tools find their broker without an address', async () => {
    const io = Object.assign(new TestIo(), { env: { OTTLA_BOOTSTRAP_SERVERS: bench.broker.bootstrapServers } });
    await runKafkaTool(shareGroups, ['--list'], io);
    expect(io.stdout.text).toContain('idle\n');
  });
});

describe.concurrent('kafka-console-share-consumer', () => {
  test('a new group says that it skips old records, and its advice works', async () => {
    const { code, stderr } = await bench.runUntilStderr(
      shareConsumer,
      '--topic jobs --group new'.split(' '),
      /latest offset/,
    );
    expect(code).toBe(130);
    expect(stderr).toMatch(/joined the share group.*\nnew: this member reads partition 0 of jobs\n/);
    await runTool(shareGroups, /kafka-share-groups (.*)/.exec(stderr)?.[1]?.split(' ') ?? []);
    expect(await json(shareConsumer, '--topic jobs --group new --max-messages 1')).toMatchObject({
      value: 'v0',
      deliveryCount: 1,
    });
    expect(await lagOf('new')).toBe(2);
  });

  test('it says that another member holds the locks', async () => {
    await rewind('busy');
    const settings = { 'bootstrap.servers': bench.broker.bootstrapServers, 'group.id': 'busy' };
    const other = await ShareConsumer.create(new Map(Object.entries(settings)), ['jobs']);
    await other.poll(30_000, () => {});
    const { stderr } = await bench.runUntilStderr(shareConsumer, '--topic jobs --group busy'.split(' '), /waiting/);
    await other.close();
    expect(stderr).toContain('3 records unfinished, but other members hold the locks; a lock lasts 30 s');
  });

  test('each round of redeliveries is announced once', async () => {
    await rewind('again');
    const { stderr } = await run(shareConsumer, '--topic jobs --group again --release --max-messages 9', true);
    expect(stderr.match(/delivery \d.*/g)).toEqual([
      'delivery 2 of jobs-0 from offset 0',
      'delivery 3 of jobs-0 from offset 0',
    ]);
  });

  test('records that could not be printed are not accepted', async () => {
    await rewind('closed');
    const io = new TestIo();
    io.stdout.write = () => {
      io.stdout.closed = true;
    };
    await runTool(
      shareConsumer,
      `--bootstrap-server ${bench.broker.bootstrapServers} --topic jobs --group closed`.split(' '),
      io,
    );
    expect(await lagOf('closed')).toBe(3);
  });
});

test.each(['auto', 'async', 'sync'])(
  'the verifiable consumer ends when its records are acknowledged in mode %s',
  async (mode) => {
    await rewind(mode);
    const { stdout } = await run(
      verifiable,
      `--topic jobs --group-id ${mode} --acknowledgement-mode ${mode} --max-messages 3`,
    );
    expect(stdout).toMatch(/"offsets_acknowledged","count":3,.*"success":true/);
    expect(await lagOf(mode)).toBe(0);
  },
);

test('the perf test accepts what it counts, and its members leave', async () => {
  await rewind('perf');
  expect(await json(perfTest, '--topic jobs --group perf --num-records 3 --threads 3')).toMatchObject({
    records: 3,
    bytes: 6,
  });
  expect(await json(shareGroups, '--describe --group perf')).toMatchObject([{ state: 'Empty', offsets: [{ lag: 0 }] }]);
});
