/** Goal: a person at a terminal reads in one sentence what was wrong and what to do; a script gets Kafka's texts. */

import { describe, expect, test } from 'vitest';
import type { Tool } from '../../../../src/cli/framework/tool.ts';
import { tool as cluster } from '../../../../src/cli/kafka/cluster/command.ts';
import { tool as configs } from '../../../../src/cli/kafka/configs/command.ts';
import { tool as consoleConsumer } from '../../../../src/cli/kafka/console-consumer/command.ts';
import { tool as consoleProducer } from '../../../../src/cli/kafka/console-producer/command.ts';
import { tool as consumerGroups } from '../../../../src/cli/kafka/consumer-groups/command.ts';
import { tool as features } from '../../../../src/cli/kafka/features/command.ts';
import { runKafkaTool } from '../../../../src/cli/kafka/runner/run-tool.ts';
import { tool as topics } from '../../../../src/cli/kafka/topics/command.ts';
import { command as consume } from '../../../../src/cli/ottla/consume/command.ts';
import { ottla } from '../../../support/ottla.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';
import { ToolFixture } from '../../../support/tool-fixture.ts';
import { runCaptured, runTool, TestIo } from '../../../support/tool-io.ts';

const terminal = { terminal: true } as const;

describe('the error for a mistyped option suggests the right one, and nothing else is printed', () => {
  test.each<[Tool, string[], string]>([
    [consoleConsumer, ['--topc', 'orders'], 'there is no option --topc. Did you mean --topic?'],
    [consoleProducer, ['--topc', 'orders'], 'there is no option --topc. Did you mean --topic?'],
    [topics, ['--lits'], 'there is no option --lits. Did you mean --list?'],
    [topics, ['-lits'], 'there is no option --lits. Did you mean --list?'],
    [consumerGroups, ['--groups', 'g'], 'there is no option --groups. Did you mean --all-groups or --group?'],
    [configs, ['--xyzzy'], 'there is no option --xyzzy.'],
    [
      features,
      ['--bootstrap-sever', 'a:1', 'describe'],
      "unrecognized arguments: '--bootstrap-sever'. Did you mean --bootstrap-server?",
    ],
  ])('%o', async (tool, argv, reason) => {
    expect(await runCaptured(tool, argv, terminal)).toEqual({
      code: 1,
      stdout: '',
      stderr: `${tool.name}: ${reason}\n`,
    });
    const script = await runCaptured(tool, argv);
    expect(script.stderr + script.stdout).not.toContain(reason);
  });
});

describe('with a broker', () => {
  let bench: ToolFixture;
  sharedSetup(async () => {
    bench = await ToolFixture.start([{ name: 'orders', partitions: 3 }]);
    return () => bench.close();
  });

  test('options that exclude each other are named as typed, without the usage', async () => {
    const argv = ['--list', '--partitions', '3'];
    expect((await bench.run(topics, argv, terminal)).stderr).toBe(
      "kafka-topics: Option --partitions can't be used with option --list\n",
    );
    expect((await bench.run(topics, argv)).stderr).toMatch(
      /^Option "\[partitions\]" can't be used with option "\[list\]"\nOption /,
    );
  });

  test('a failed command is reported once, on stderr, without Java class names', async () => {
    const argv = ['--describe', '--topic', 'ordres'];
    expect(await bench.run(topics, argv, terminal)).toEqual({
      code: 1,
      stdout: '',
      stderr: 'kafka-topics: there is no topic ordres. Did you mean orders?\n',
    });
    const script = await bench.run(topics, argv);
    expect(script.stdout).toBe("Error while executing topic command : Topic 'ordres' does not exist as expected\n");
    expect(script.stderr).toMatch(/ERROR java\.lang\.IllegalArgumentException: .*TopicCommand\)\n$/s);
    const group = await bench.run(consumerGroups, ['--describe', '--group', 'none'], terminal);
    expect([group.stdout, group.stderr]).toEqual(['', 'kafka-consumer-groups: Group none not found.\n']);
  });

  test('kafka-topics --alter --config prints the kafka-configs command that does it', async () => {
    const address = bench.broker.bootstrapServers;
    const argv = ['--alter', '--topic', 'orders', '--config', 'retention.ms=1000'];
    const { stderr } = await bench.run(topics, argv, { ...terminal, calledAs: 'kafka-topics.sh' });
    const advice = `--bootstrap-server ${address} --alter --topic orders --add-config retention.ms=1000`;
    expect(stderr).toBe(
      `kafka-topics.sh: the configs of a topic are changed by another tool:\n  kafka-configs.sh ${advice}\n`,
    );
    await runCaptured(configs, advice.split(' '));
    const { stdout } = await bench.run(configs, ['--describe', '--topic', 'orders']);
    expect(stdout).toContain('retention.ms=1000');
  });

  test('a timeout after the last record is not an error', async () => {
    await bench.produce('orders', 0, 1);
    const argv = ['--topic', 'orders', '--from-beginning', '--timeout-ms', '1000'];
    const { stdout, stderr } = await bench.run(consoleConsumer, argv, terminal);
    expect([stdout, stderr]).toEqual(['v0\n', 'Processed a total of 1 messages\n']);
    const script = await bench.run(consoleConsumer, argv);
    expect(script.stderr).toMatch(/KIP-848[\s\S]*TimeoutException\nProcessed a total/);
  });
});

test("with stdout in a pipe, stdout gets Kafka's text and stderr a sentence for the person", async () => {
  class Mixed extends TestIo {
    override readonly terminal = { stdin: true, stdout: false, stderr: true };
  }
  const io = new Mixed();
  const bench = await ToolFixture.start([]);
  const argv = ['--bootstrap-server', bench.broker.bootstrapServers, '--delete', '--topic', 'x'];
  await runKafkaTool(topics, argv, io).finally(() => bench.close());
  expect([io.stdout.text, io.stderr.text]).toEqual([
    "Error while executing topic command : Topic 'x' does not exist as expected\n",
    expect.stringMatching(/^kafka-test: there is no topic x.*\n$/),
  ]);
  const help = new Mixed();
  expect(await runKafkaTool(topics, ['--help'], help)).toBe(0);
  expect(help.stdout.text).toContain('--partitions');
});

test('the innermost cause is reported', async () => {
  const { stderr } = await runCaptured(topics, ['--bootstrap-server', 'localhost', '--list'], terminal);
  expect(stderr).toBe('kafka-topics: Invalid url in bootstrap.servers: localhost\n');
});

test('a missing file is reported in plain words', async () => {
  const argv = ['--bootstrap-server', 'localhost:1', '--list', '--command-config', '/none.properties'];
  expect((await runCaptured(topics, argv, terminal)).stderr).toBe('kafka-topics: /none.properties does not exist\n');
  const line = ['--bootstrap-server', 'localhost:1', '--config', '/none.properties', 'cluster-id'];
  expect((await runCaptured(cluster, ['cluster-id', ...line.slice(0, 4)], terminal)).stderr).toContain(
    'does not exist\n',
  );
});

test('an unexpected failure is also reported without Java class names', async () => {
  class CommandPrefix extends TestIo {
    override readonly terminal = { stdin: true, stdout: true, stderr: true };
  }
  const broken: Tool = { name: 'x', summary: '', examples: {}, run: () => Promise.reject(new Error('the reason')) };
  const [person, script] = [new CommandPrefix(), new TestIo()];
  expect([await runKafkaTool(broken, [], person), await runKafkaTool(broken, [], script)]).toEqual([1, 1]);
  expect(person.stderr.text).toBe('kafka-test: the reason\n');
  expect(script.stderr.text).toBe('Exception in thread "main" java.lang.RuntimeException: the reason\n');
});

test.each([
  ['-j', 'unknown option -j. Did you mean: ottla consume orders --json'],
  [
    "--pasword=it's secret",
    'unknown option --pasword. Nothing similar was found. For a list, run: ottla consume --help',
  ],
  ['-Gx', 'unknown option -Gx. To join a consumer group, use -g GROUP.'],
  [
    '--from-follower',
    'unknown option --from-follower. To fetch from a follower, use --replica BROKER-ID or --rack NAME.',
  ],
  ['--outpt', 'unknown option --outpt. Did you mean: ottla consume orders --output VALUE'],
])("ottla's own commands tell of the unknown option %s in the same way", async (word, sentence) => {
  expect((await runTool(consume, ['orders', word])).stderr).toBe(`ottla consume: ${sentence}\n`);
});

test.each(['stop', 'restart', 'purge'])('ottla %s --name says where the name goes', async (name) => {
  expect((await ottla([name, '--name', 'shop'])).stderr).toBe(
    `ottla ${name}: unknown option --name. Did you mean: ottla ${name} shop\n`,
  );
});
