/** Goal: with `--output json`, stdout is always one JSON document, and Kafka's messages still go to stderr. */
import { describe, expect, test } from 'vitest';
import type { CommandContext } from '../../../../src/cli/framework/context.ts';
import { CommandError } from '../../../../src/cli/framework/error.ts';
import type { Tool } from '../../../../src/cli/framework/tool.ts';
import { tool as configs } from '../../../../src/cli/kafka/configs/command.ts';
import { tool as consoleConsumer } from '../../../../src/cli/kafka/console-consumer/command.ts';
import { tool as consumerGroups } from '../../../../src/cli/kafka/consumer-groups/command.ts';
import { printJson } from '../../../../src/cli/kafka/output/json-output.ts';
import { joptTool } from '../../../../src/cli/kafka/parsers/jopt-tool.ts';
import { runKafkaTool } from '../../../../src/cli/kafka/runner/run-tool.ts';
import { tool as storage } from '../../../../src/cli/kafka/storage/command.ts';
import { tool as topics } from '../../../../src/cli/kafka/topics/command.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';
import { ToolFixture } from '../../../support/tool-fixture.ts';
import { TestIo } from '../../../support/tool-io.ts';

async function answerOf(tool: Tool, argv: readonly string[]) {
  const io = new TestIo();
  const code = await runKafkaTool(tool, [...argv, '--output', 'json'], io);
  return { code, document: JSON.parse(io.stdout.text) as unknown, stderr: io.stderr.text };
}

function toolThat(run: (io: CommandContext) => Promise<number> | number): Tool {
  const spec = {
    name: 'kafka-test',
    summary: '',
    examples: {},
    supportsJsonOutput: true,
    options: {},
    helpMessage: '',
    parserErrors: 'message',
  } as const;
  return joptTool(spec, async (_line, io) => run(io));
}

describe('a tool that answers in JSON', () => {
  test('prints only its document on stdout; all other output goes to stderr', async () => {
    const tool = toolThat((io) => {
      io.stdout.write('WARNING: mind the gap\n');
      printJson(io, { created: 'orders' });
      return 0;
    });
    expect(await answerOf(tool, [])).toEqual({
      code: 0,
      document: { created: 'orders' },
      stderr: 'WARNING: mind the gap\n',
    });
  });

  test('prints the reason when it fails, and keeps its exit code', async () => {
    const tool = toolThat(() => {
      throw new CommandError('NOT_FOUND', 'it is missing', {
        exitCode: 3,
        kafka: { stderr: 'no such thing\njava.lang.Exception: no such thing\n\n' },
      });
    });
    const { code, document, stderr } = await answerOf(tool, []);
    expect([code, document]).toEqual([3, { error: 'no such thing', code: 'NOT_FOUND', message: 'it is missing' }]);
    expect(stderr).toContain('java.lang.Exception');
  });

  test('prints the reason of an unexpected failure', async () => {
    const tool = toolThat(() => {
      throw new Error('broken');
    });
    expect((await answerOf(tool, [])).document).toEqual({
      error: 'java.lang.RuntimeException: broken',
      code: 'FAILED',
      message: 'broken',
    });
  });

  test('prints an empty document when there was nothing to do', async () => {
    expect(
      (
        await answerOf(
          toolThat(() => 0),
          [],
        )
      ).document,
    ).toEqual({});
  });

  test('asks no questions, not even at a terminal', async () => {
    const io = new TestIo();
    Object.assign(io.terminal, { stdin: true, stdout: true, stderr: true });
    const tool = toolThat((inner) => {
      printJson(inner, inner.terminal);
      return 0;
    });
    await runKafkaTool(tool, ['--output=json'], io);
    expect(JSON.parse(io.stdout.text)).toEqual({ stdin: false, stdout: false, stderr: false });
  });

  test.each([
    [topics, '--nonsense --json'],
    [storage, 'nonsense --json'],
    [storage, 'info --nonsense --out json'],
  ])('reads the format after an error of the parser: %#', async (tool, line) => {
    const io = new TestIo();
    expect(await runKafkaTool(tool, line.split(' '), io)).toBe(1);
    expect(JSON.parse(io.stdout.text)).toMatchObject({
      code: 'USAGE_ERROR',
      error: expect.stringContaining('nonsense'),
    });
  });

  test('does not change help and version', async () => {
    const io = new TestIo();
    await runKafkaTool(topics, ['--version', '--output', 'json'], io);
    expect(io.stdout.text).toBe('4.4.0\n');
  });
});

describe('failures of real tools', () => {
  let bench: ToolFixture;
  sharedSetup(async () => {
    bench = await ToolFixture.start([{ name: 'orders', partitions: 1 }]);
    return () => bench.close();
  });

  test.each<[string, Tool, string[], unknown]>([
    ['a missing topic', topics, ['--describe', '--topic', 'x'], "Topic 'x' does not exist as expected"],
    ['a topic that exists', topics, ['--create', '--topic', 'orders'], "Topic 'orders' already exists."],
    ['no action', topics, [], expect.stringMatching(/^Command must include exactly one action/)],
    ['an unknown option', topics, ['--nonsense'], 'nonsense is not a recognized option'],
    ['a missing group', consumerGroups, ['--describe', '--group', 'g'], expect.stringMatching(/g not found/)],
    [
      'an invalid config value',
      configs,
      ['--alter', '--topic', 'orders', '--add-config', 'retention.ms=x'],
      expect.stringMatching(/InvalidConfigurationException: Invalid value x for configuration retention.ms/),
    ],
  ])('%s gives a JSON error', async (_what, tool, argv, reason) => {
    const { document } = await answerOf(tool, ['--bootstrap-server', bench.broker.bootstrapServers, ...argv]);
    expect(document).toEqual({ error: reason, code: expect.any(String), message: expect.any(String) });
  });

  test('a missing topic has the code of the protocol', async () => {
    const { document } = await answerOf(topics, [
      '--bootstrap-server',
      bench.broker.bootstrapServers,
      '--describe',
      '--topic',
      'x',
    ]);
    expect(document).toMatchObject({ code: 'UNKNOWN_TOPIC_OR_PARTITION' });
  });

  test('records are printed as lines of JSON, and notes go to stderr', async () => {
    await bench.produce('orders', 0, 2);
    const argv = ['--topic', 'orders', '--from-beginning', '--max-messages', '2', '--property', 'print.key=true'];
    const { stdout, stderr } = await bench.run(consoleConsumer, [...argv, '--output', 'json']);
    const values = stdout
      .trim()
      .split('\n')
      .map((line) => (JSON.parse(line) as { value: string }).value);
    expect(values).toEqual(['v0', 'v1']);
    expect(stderr).toContain('Option --property is deprecated');
  });

  test('an unknown subcommand is reported as JSON', async () => {
    const { code, document } = await answerOf(storage, ['nonsense']);
    expect(code).toBe(1);
    expect(document).toEqual({
      error: expect.stringMatching(/invalid choice/),
      code: 'USAGE_ERROR',
      message: expect.any(String),
    });
  });

  test('feature dependencies are printed as JSON', async () => {
    const { document } = await answerOf(storage, [
      'feature-dependencies',
      '--feature',
      'eligible.leader.replicas.version=1',
    ]);
    expect(document).toEqual([
      { feature: 'eligible.leader.replicas.version', level: 1, requires: { 'metadata.version': 23 } },
    ]);
  });
});
