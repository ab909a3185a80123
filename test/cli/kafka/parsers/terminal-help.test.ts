/** Goal: help at a terminal starts with examples and shows every option with its argument and its default. */
import { describe, expect, test } from 'vitest';
import type { Tool } from '../../../../src/cli/framework/tool.ts';
import { tool as acls } from '../../../../src/cli/kafka/acls/command.ts';
import { tool as consoleConsumer } from '../../../../src/cli/kafka/console-consumer/command.ts';
import { tool as latency } from '../../../../src/cli/kafka/e2e-latency/command.ts';
import { tool as topics } from '../../../../src/cli/kafka/topics/command.ts';
import { tool as transactions } from '../../../../src/cli/kafka/transactions/command.ts';
import { loadTool, toolNames } from '../../../support/commands.ts';
import { runCaptured } from '../../../support/tool-io.ts';

const help = async (tool: Tool, ...argv: string[]) =>
  (await runCaptured(tool, [...argv, '--help'], { terminal: true })).stdout;

describe('help at a terminal', () => {
  test('shows the default of an option', async () => {
    const text = await help(consoleConsumer);
    expect(text).toMatch(/--offset <consume offset> [\s\S]*?\(default: latest\)/);
    expect(text).toMatch(/--isolation-level [\s\S]*?\(default:\s+read_uncommitted\)/);
  });

  test('keeps the names of options that contain "value"', async () => {
    expect(await help(consoleConsumer)).toContain('--value-deserializer <deserializer for values>');
  });

  test.each([60, 80, 120])('fits a window of %i columns', async (columns) => {
    const { stdout } = await runCaptured(topics, ['--help'], { terminal: true, columns });
    const options = stdout.slice(stdout.indexOf('Options:')).split('\n');
    expect(options.length).toBeGreaterThan(25);
    expect(options.filter((line) => line.length > columns)).toEqual([]);
  });

  test('a tool without arguments shows a short introduction, with the command name that was typed', async () => {
    const { stdout } = await runCaptured(topics, [], { terminal: true, calledAs: 'ottla topics' });
    expect(stdout).toContain('  ottla topics --bootstrap-server localhost:9092 --list\n');
    expect(stdout).toMatch(/\nFor every option, run:\n {2}ottla topics --help\n$/);
    expect(stdout.split('\n').length).toBeLessThan(24);
  });

  test('also works for kafka-e2e-latency, which once had positional arguments', async () => {
    expect(await help(latency)).toContain('Examples:\n');
  });

  test("shows ottla's own --output option for argparse tools and their subcommands", async () => {
    const output = /--output \{text,json\} +Print text or JSON\. \(default: text\)\n/;
    expect(await help(transactions)).toMatch(output);
    expect(await help(transactions, 'find-hanging')).toMatch(output);
  });

  test('shows <value> for an argument without a name in Kafka', async () => {
    expect(await help(acls)).toContain('--operation <value>');
  });

  const names = toolNames().filter((name) => /^kafka-/.test(name));
  test.each(names)('%s has examples', async (name) => {
    const tool = (await loadTool(name))?.tool;
    if (tool === undefined) throw new Error(`there is no ${name}`);
    const { stdout, stderr, code } = await runCaptured(tool, ['--help'], { terminal: true });
    expect([stderr.replace(/^.* WARN .*\n/, ''), code]).toEqual(['', 0]);
    expect(stdout).toMatch(/^Examples:\n/m);
  });
});
