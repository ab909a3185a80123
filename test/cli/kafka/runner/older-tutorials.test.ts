/** Goal: at a terminal, a line of an older tutorial gets today's form, and a producer says what it has done. Scripts get Kafka's texts. */
import { describe, expect, test } from 'vitest';
import { tool as consumer } from '../../../../src/cli/kafka/console-consumer/command.ts';
import { tool as producer } from '../../../../src/cli/kafka/console-producer/command.ts';
import { tool as topics } from '../../../../src/cli/kafka/topics/command.ts';
import { command as produce } from '../../../../src/cli/ottla/produce/command.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';
import { ToolFixture } from '../../../support/tool-fixture.ts';
import type { Runnable } from '../../../support/tool-io.ts';
import { runTool, TestIo } from '../../../support/tool-io.ts';

let bench: ToolFixture;
sharedSetup(async () => {
  bench = await ToolFixture.start([{ name: 'orders', partitions: 3 }]);
  return () => bench.close();
});

const atTerminal = (tool: Runnable, line: string) => bench.run(tool, line.split(' '), { terminal: true });

/** `seq 1 6 | tool` at a terminal. */
function piped(tool: Runnable, line: string) {
  const terminal = { stdin: false, stdout: true, stderr: true };
  const io = Object.assign(new TestIo('1\n2\n3\n4\n5\n6\n'), { terminal, calledAs: tool.name });
  return runTool(tool, ['--bootstrap-server', bench.broker.bootstrapServers, ...line.split(' ')], io);
}

describe('a removed option', () => {
  test("of another tool is rejected with today's name", async () => {
    expect((await atTerminal(consumer, '--bootstrap-servers a')).stderr).toContain('Did you mean --bootstrap-server?');
  });

  test('is only an unknown one in a tool that lacks its successor', async () => {
    expect((await atTerminal(topics, '--whitelist orders')).stderr).toContain('there is no option --whitelist');
  });
});

describe('a removed class', () => {
  const TODAY = 'Today it is: --formatter org.apache.kafka.tools.consumer.';
  test.each([
    ['DefaultMessageFormatter', 'Leave --formatter out'],
    ['NoOpMessageFormatter', `${TODAY}NoOpMessageFormatter`],
    ['kafka.coordinator.group.GroupMetadataManager\\$OffsetsMessageFormatter', `${TODAY}OffsetsMessageFormatter`],
    ['kafka.coordinator.transaction.TransactionLog', `${TODAY}TransactionLogMessageFormatter`],
    ['com.example.Mine', 'loads no Java classes'],
  ])('the formatter %s gets a sentence', async (name, advice) => {
    const { code, stderr } = await atTerminal(consumer, `--topic orders --formatter ${name}`);
    expect([code, stderr.split('\n')[0]]).toEqual([
      1,
      `kafka-console-consumer: there is no formatter ${JSON.stringify(name)}.`,
    ]);
    expect(stderr).toContain(advice);
    const suggested = /--formatter org\S+/.exec(stderr)?.[0] ?? '';
    expect((await atTerminal(consumer, `--topic orders --max-messages 0 ${suggested}`.trim())).code).toBe(0);
  });

  test('in a script, a missing formatter is rejected before the notice about --property, as in Kafka', async () => {
    const result = await bench.run(consumer, '--topic orders --formatter a.B --property print.key=true'.split(' '));
    expect(result).toEqual({ code: 1, stdout: '', stderr: expect.stringMatching(/^a\.B\nOption /) });
  });

  test('the line reader gets a sentence, and a script the exception', async () => {
    const line = '--topic orders --line-reader kafka.LineMessageReader';
    expect((await atTerminal(producer, line)).stderr).toContain('Leave --line-reader out: this one is the default.');
    const stderr = 'java.lang.ClassNotFoundException: kafka.LineMessageReader\n';
    expect(await bench.run(producer, line.split(' '))).toEqual({ code: 1, stdout: '', stderr });
  });
});

test.each([
  ['red,blue', /--include ['"]red\|blue['"]\n/],
  ['logs-*', /--include ['"]logs-\.\*['"]\n/],
])('the console consumer does not say that it waits for the topic %s, which cannot exist', async (name, advice) => {
  const { stderr } = await atTerminal(consumer, `--topic ${name}`);
  expect(stderr).not.toContain('Waiting');
  expect(stderr).toMatch(advice);
});

describe('a producer', () => {
  test('says once that it has created a topic, with a similar name', async () => {
    const created = 'kafka-console-producer: created the topic ordres; did you mean orders?\n';
    expect(await piped(producer, '--topic ordres')).toMatchObject({ code: 0, stderr: created });
    expect(await piped(producer, '--topic ordres')).toMatchObject({ code: 0, stderr: '' });
    expect((await piped(produce, 'payments --create')).stderr).toMatch(/^ottla produce: created the topic payments\n/);
    expect((await piped(produce, 'payments --create')).stderr).not.toContain('created');
  });

  test('says nothing of that in a script', async () => {
    expect(await bench.run(producer, ['--topic', 'order'], { stdin: 'a\n' })).toMatchObject({ code: 0, stderr: '' });
    expect(await bench.run(produce, ['quiet', '--create'], { stdin: 'a\n' })).toMatchObject({ code: 0, stderr: '' });
  });

  test('that rejects a missing topic gives the command that creates it', async () => {
    const { code, stderr } = await piped(produce, 'invoices');
    const command = `ottla topics create -b ${bench.broker.bootstrapServers} invoices`;
    expect([code, stderr.split('\n').at(-2)]).toEqual([1, `To create it, add --create, or run: ${command}`]);
  });

  test('says why piped lines have all gone to one partition', async () => {
    const { stderr } = await piped(producer, '--topic orders');
    expect(stderr).toMatch(/^All lines went to partition \d: .*\n$/);
    expect(stderr).toContain(`To spread them: ottla produce -b ${bench.broker.bootstrapServers} orders\n`);
    expect((await bench.run(producer, ['--topic', 'orders'], { stdin: 'a\nb\n' })).stderr).toBe('');
  });
});
