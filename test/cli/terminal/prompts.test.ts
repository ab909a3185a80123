/** Goal: a person at a terminal is asked for missing arguments; a script gets Kafka's error. */

import { beforeEach, describe, expect, test } from 'vitest';
import type { Tool } from '../../../src/cli/framework/tool.ts';
import { tool as configs } from '../../../src/cli/kafka/configs/command.ts';
import { tool as consoleConsumer } from '../../../src/cli/kafka/console-consumer/command.ts';
import { tool as consumerGroups } from '../../../src/cli/kafka/consumer-groups/command.ts';
import { tool as deleteRecords } from '../../../src/cli/kafka/delete-records/command.ts';
import { tool as getOffsets } from '../../../src/cli/kafka/get-offsets/command.ts';
import { tool as leaderElection } from '../../../src/cli/kafka/leader-election/command.ts';
import { tool as topics } from '../../../src/cli/kafka/topics/command.ts';
import { answerPrompts } from '../../support/prompts.ts';
import { sharedSetup } from '../../support/shared-setup.ts';
import { ToolFixture } from '../../support/tool-fixture.ts';
import { runCaptured, runTool, TestIo } from '../../support/tool-io.ts';

interface Asked {
  readonly type: string;
  readonly message: string;
  readonly choices?: readonly string[];
  readonly source?: (typed?: string) => Promise<{ value: string }[]>;
  readonly validate?: (answer: string) => string | true;
}

/**
 * A simulated person: `asked` are the questions, `answers` the answers to give (a text, yes or no, or the start of a
 * choice), `told` the messages about invalid answers. After an invalid answer, the next one is given.
 */
const person = {
  asked: [] as Asked[],
  offered: [] as (readonly string[])[],
  answers: [] as (string | boolean)[],
  told: [] as string[],
};

function nextAnswer(question: Asked): string | boolean {
  const answer = person.answers.shift();
  if (answer === undefined) throw new Error(`there is no answer to ${JSON.stringify(question)}`);
  const problem = typeof answer === 'string' ? (question.validate?.(answer) ?? true) : true;
  if (problem === true) return answer;
  person.told.push(problem);
  return nextAnswer(question);
}

answerPrompts(async (question: Asked) => {
  person.asked.push(question);
  const names = (await question.source?.())?.map(({ value }) => value) ?? question.choices ?? [];
  person.offered.push(names);
  const answer = nextAnswer(question);
  return names.find((name) => name.startsWith(String(answer))) ?? answer;
});

const plain = (text: string) => text.replaceAll(new RegExp(`${String.fromCharCode(27)}\\[[\\d;]*m`, 'g'), '');

/** With a terminal as its stderr, a tool would take the default address instead of asking. */
const withPipedStderr = () => Object.assign(new TestIo(), { terminal: { stdin: true, stdout: true, stderr: false } });

let bench: ToolFixture;
sharedSetup(async () => {
  bench = await ToolFixture.start([
    { name: 'orders', partitions: 1 },
    { name: 'pay', partitions: 1 },
  ]);
  await bench.produce('orders', 0, 3);
  const offsets = bench.file('plan.csv', 'orders,0,2\n');
  await bench.run(consumerGroups, ['--reset-offsets', '--group', 'billing', '--from-file', offsets, '--execute']);
  return () => bench.close();
});
beforeEach(() => {
  person.asked = [];
  person.answers = [];
  person.offered = [];
  person.told = [];
});

const atTerminal = { terminal: true } as const;
const ensureTopicNew = () => bench.run(topics, '--create --if-not-exists --topic new --partitions 4'.split(' '));

async function committed(group: string): Promise<string> {
  const { stdout } = await bench.run(consumerGroups, ['--describe', '--group', group]);
  return (
    stdout
      .split('\n')
      .find((line) => line.includes('orders'))
      ?.split(/\s+/)[3] ?? ''
  );
}

describe('at a terminal', () => {
  test('a missing address is asked for, with the local broker as the default', async () => {
    person.answers = [bench.broker.bootstrapServers];
    const { stdout, code } = await runTool(getOffsets, ['--topic', 'orders'], withPipedStderr());
    expect(code).toBe(0);
    expect(plain(stdout)).toMatch(/orders +0 +3/);
    expect(person.asked).toMatchObject([{ type: 'input', default: 'localhost:9092' }]);
  });

  test('the console consumer asks for the address, then offers the existing topics', async () => {
    person.answers = [bench.broker.bootstrapServers, 'orders'];
    const argv = ['--from-beginning', '--max-messages', '3'];
    const { stdout } = await runTool(consoleConsumer, argv, withPipedStderr());
    expect(stdout).toContain('v0\nv1\nv2\n');
    expect(person.offered[1]).toEqual(['orders', 'pay']);
  });

  test('kafka-topics without arguments asks for the action', async () => {
    person.answers = ['list'];
    const { stdout } = await bench.run(topics, [], atTerminal);
    expect(stdout).toContain('orders');
  });

  test('kafka-configs asks for the entity and the change', async () => {
    person.answers = ['topic', 'pay', 'add-config', 'retention.ms=1000'];
    const { stdout, code } = await bench.run(configs, ['--alter'], atTerminal);
    expect([code, stdout]).toEqual([0, 'Completed updating config for topic pay.\n']);
  });

  test('kafka-leader-election asks for the kind and the partitions', async () => {
    person.answers = ['preferred', 'topic', 'orders', '0'];
    const { stdout } = await bench.run(leaderElection, [], atTerminal);
    expect(stdout).toBe('Valid replica already elected for partitions orders-0\n');
  });

  test('a plan of new offsets is shown, and executed only after a yes', async () => {
    const argv = ['--reset-offsets', '--group', 'billing', '--topic', 'orders', '--to-earliest'];
    expect(await committed('billing')).toBe('2');
    person.answers = [false];
    const rejected = await bench.run(consumerGroups, argv, atTerminal);
    expect([rejected.code, rejected.stderr]).toEqual([1, 'kafka-consumer-groups: no offsets were changed\n']);
    expect(plain(rejected.stdout)).toMatch(/OLD-OFFSET +NEW-OFFSET\nbilling +orders +0 +2 +0/);
    expect(await committed('billing')).toBe('2');
    person.answers = [true];
    await bench.run(consumerGroups, argv, atTerminal);
    expect(await committed('billing')).toBe('0');
  });

  test('a reset asks for the group, the scope and the scenario', async () => {
    person.answers = ['group', 'billing', 'all-topics', 'to-offset', '1', true];
    const { code } = await bench.run(consumerGroups, ['--reset-offsets'], atTerminal);
    expect(code).toBe(0);
    expect(await committed('billing')).toBe('1');
  });

  test('a group chosen from a list is deleted only after a yes', async () => {
    await bench.run(
      consumerGroups,
      '--reset-offsets --group billing --topic orders --to-offset 1 --execute'.split(' '),
    );
    person.answers = ['group', 'billing', false];
    const { code } = await bench.run(consumerGroups, ['--delete'], atTerminal);
    expect([code, await committed('billing')]).toEqual([1, '1']);
  });

  test('a reset offers the topics of the group, and explains the format of a time', async () => {
    person.answers = ['topic', 'orders', 'to-datetime', '2026-12-17', '2026-12-17T06:00:00.000', false];
    await bench.run(consumerGroups, ['--reset-offsets', '--group', 'billing'], atTerminal);
    expect(person.offered[1]).toEqual(['orders']);
    expect(person.told).toEqual([expect.stringContaining('It must be like 2026-12-17T06:00:00.000')]);
  });

  test('a new topic: each answer is checked at once, and an invalid one does not lose the others', async () => {
    person.answers = ['orders', 'a b', 'new', 'abc', '0', '4'];
    const { stdout } = await bench.run(topics, ['--create'], atTerminal);
    expect(stdout).toBe('Created topic new.\n');
    expect(person.told).toEqual([
      'There is a topic orders already.',
      expect.stringContaining('A name has'),
      'It must be a whole number from 1 to 10000.',
      'It must be a whole number from 1 to 10000.',
    ]);
  });

  test('kafka-topics --alter offers the existing topics and accepts only a larger number of partitions', async () => {
    await ensureTopicNew();
    person.answers = ['new', '4', '5'];
    const { code } = await bench.run(topics, ['--alter'], atTerminal);
    expect([code, person.told]).toEqual([0, ['It must be a whole number from 5 to 10000.']]);
    expect(person.offered[0]).toEqual(['new', 'orders', 'pay']);
  });

  test('a topic chosen from a list is deleted only after a yes', async () => {
    await ensureTopicNew();
    person.answers = ['new', false];
    const rejected = await bench.run(topics, ['--delete'], atTerminal);
    expect([rejected.code, rejected.stderr]).toEqual([1, 'kafka-topics: nothing was deleted\n']);
    person.answers = ['new', true];
    expect((await bench.run(topics, ['--delete'], atTerminal)).code).toBe(0);
    expect((await bench.run(topics, ['--list'])).stdout).not.toContain('new');
  });

  test('kafka-delete-records asks for topic, partition and offset', async () => {
    await bench.produce('pay', 0, 5);
    person.answers = ['pay', '0 ', '9', '2', true];
    const { stdout } = await bench.run(deleteRecords, [], atTerminal);
    expect(stdout).toContain('partition: pay-0\tlow_watermark: 2\n');
    expect(person.told).toEqual(['It must be a whole number from 1 to 5.']);
    person.answers = ['pay', 'all', true];
    expect((await bench.run(deleteRecords, [], atTerminal)).stdout).toContain('low_watermark: 5\n');
    const { stderr } = await bench.run(deleteRecords, []);
    expect(stderr).toMatch(/^Missing required argument "\[offset-json-file\]"\nOption /);
  });

  test('kafka-delete-records asks the same questions when it is called without arguments', async () => {
    person.answers = ['orders', 'all', false];
    const env = { OTTLA_BOOTSTRAP_SERVERS: bench.broker.bootstrapServers };
    const { stderr } = await runCaptured(deleteRecords, [], { ...atTerminal, env });
    expect(person.asked.map(({ message }) => message)).toEqual([
      'Topic:',
      'Partition:',
      'Delete all records of topic orders?',
    ]);
    expect(stderr).toMatch(/^Using .*\nkafka-delete-records: nothing was deleted\n$/);
  });

  test('a complete command asks nothing, because scripts are also started from terminals', async () => {
    await bench.run(topics, ['--create', '--topic', 'scripted']);
    const file = bench.file('offsets.json', '{"partitions":[{"topic":"scripted","partition":0,"offset":-1}]}');
    for (const [tool, argv] of [
      [deleteRecords, ['--offset-json-file', file]],
      [topics, ['--delete', '--topic', 'scripted']],
      [consumerGroups, ['--delete-offsets', '--group', 'billing', '--topic', 'orders']],
      [consumerGroups, ['--delete', '--group', 'billing']],
    ] as const) {
      expect((await bench.run(tool, argv, atTerminal)).code).toBe(0);
    }
    expect(person.asked).toEqual([]);
    expect((await bench.run(topics, ['--list'])).stdout).toBe('__consumer_offsets\norders\npay\n');
    expect((await bench.run(consumerGroups, ['--list'])).stdout).not.toContain('billing');
  });
});

test('--output json asks nothing', async () => {
  const { code } = await bench.run(consoleConsumer, ['--output', 'json'], atTerminal);
  expect([code, person.asked]).toEqual([1, []]);
});

test.each<[string, Tool, string[], RegExp]>([
  ['no address', getOffsets, ['--topic', 't'], /^Missing required argument "\[bootstrap-server\]"\nOption /],
  ['no topic', consoleConsumer, [], /^/],
  ['no topic to read', consoleConsumer, ['--from-beginning'], /^Exactly one of the following arguments is required/],
  ['no action', topics, ['--topic', 't'], /^Command must include exactly one action/],
  ['no entity', configs, ['--alter', '--bootstrap-server', 'x:1'], /^At least one entity type must be specified\n$/],
  [
    'no kind of election',
    leaderElection,
    ['--topic', 't'],
    /^Missing required option\(s\): bootstrap-server, election-type\norg/,
  ],
  ['no group', consumerGroups, ['--delete', '--bootstrap-server', 'x:1'], /^Option \[delete\] takes one of these/],
])('through a pipe nothing is asked: %s', async (_what, tool, argv, message) => {
  const { code, stderr } = await runCaptured(tool, argv);
  expect([code, person.asked]).toEqual([1, []]);
  expect(stderr).toMatch(message);
});
