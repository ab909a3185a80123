/**
 * Goal: every declared command has examples that parse and a help that fits 80 columns. A usage error and an unreachable broker each
 * give one clear error, as text and as JSON.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { COMMANDS } from '../../src/cli/commands.ts';
import type { CommandDeclaration } from '../../src/cli/framework/declaration.ts';
import type { ParsingTool, Tool } from '../../src/cli/framework/tool.ts';
import { extensionOptionsOf } from '../../src/cli/kafka/parsers/extension-options.ts';
import { runByName } from '../../src/cli/main.ts';
import type { CommandParser } from '../../src/cli/runner/parser.ts';
import type { Clock } from '../../src/common/base/clock.ts';
import { ottlaCommandParsers } from '../support/commands.ts';
import { ottla } from '../support/ottla.ts';
import { createTempDir, freePort, removeTempDir } from '../support/processes.ts';
import { TestIo, type ToolResult } from '../support/tool-io.ts';
import { until } from '../support/wait.ts';

const directory = createTempDir();
afterAll(() => removeTempDir(directory));
const NOBODY = `127.0.0.1:${await freePort()}`;

const all = await ottlaCommandParsers();
const modules = await Promise.all([...COMMANDS.values()].map((load) => load()));
const kafkaTools = modules.flatMap((module) => ('tool' in module ? module.tool : []));
const declared = ({ declaration }: CommandParser): CommandDeclaration => declaration ?? expect.unreachable();
const visible = all.filter((parser) => declared(parser).hidden !== true);
const cases = (parsers: readonly CommandParser[]) => parsers.map((parser) => [parser.path, parser] as const);

function ioFor(name: string, isTerminal: boolean): TestIo {
  return Object.assign(new TestIo('a line\n'), {
    terminal: { stdin: false, stdout: isTerminal, stderr: isTerminal },
    calledAs: name,
    cwd: directory,
    env: { XDG_DATA_HOME: directory, XDG_CONFIG_HOME: directory, LOCALAPPDATA: directory, TMPDIR: directory },
  });
}

async function run([name = '', ...argv]: readonly string[], isTerminal = false): Promise<ToolResult> {
  const io = ioFor(name, isTerminal);
  const code = await runByName(name, argv, io);
  return { code, stdout: io.stdout.text, stderr: io.stderr.text };
}

/** The commands in a line of a shell that begin with `program`, without their redirections. */
function commandsIn(line: string, program: string): string[][] {
  const commands: string[][] = [[]];
  for (const word of line.match(/(?:'[^']*'|"[^"]*"|[^\s'"()])+|[()]/g) ?? [])
    if (/^(?:&&|\|\|?|[<>()&])$/.test(word)) commands.push([]);
    else commands.at(-1)?.push(word.replace(/'([^']*)'|"([^"]*)"/g, '$1$2'));
  return commands.filter(([first]) => first === program);
}

const ownExamples = (parser: CommandParser): string[][] =>
  Object.keys(declared(parser).examples).flatMap((line) => commandsIn(line, 'ottla'));
const tooWide = (text: string): string[] =>
  text.split('\n').filter((line) => line.length > 80 && !line.includes(directory));

/** An example's command is not broken at every word, and neither is a word itself. */
async function tooWideIn60Columns(line: string): Promise<string[]> {
  const { stdout } = await ottla(line.trim(), { terminal: true, columns: 60 });
  expect(stdout).toMatch(/usage: /i);
  const text = stdout.replace(/^Examples:\n(?: .*\n|\n)+/, '');
  return text.split('\n').filter((one) => one.length > 60 && /\S \S/.test(one) && !one.includes(directory));
}

const STACK_TRACE = /^\s+at |Exception in thread|\bundefined\b|\[object /m;

/** Runs a line that must fail, in a pipe, at a terminal, and with both options for JSON. */
async function expectError(
  parser: CommandParser,
  [...words]: readonly string[],
  code: string,
  cause: string,
): Promise<void> {
  const { json, exitCodes = {} } = declared(parser);
  const prefix = `${parser.chain[1]?.path}: `;
  const failed = expect.toBeOneOf([1, ...Object.keys(exitCodes).map(Number).filter(Boolean)]);
  for (const isTerminal of [false, true]) {
    const { code: exitCode, stdout, stderr } = await run(words, isTerminal);
    expect([exitCode, stdout + stderr]).toEqual([failed, expect.stringContaining(cause)]);
    expect(stdout + stderr).not.toMatch(STACK_TRACE);
    // The doctor's report on a broker that does not answer is its result.
    if (exitCode !== 1) continue;
    const lines = stderr.trimEnd().split('\n');
    expect([stdout, lines.filter((line) => line.startsWith(prefix)).length]).toEqual(['', 1]);
    if (!isTerminal) expect(lines).toHaveLength(1);
  }
  const depth = parser.chain.length;
  for (const option of json === undefined ? [] : [['--json'], ['--output', 'json']]) {
    const { code: exitCode, stdout, stderr } = await run(words.toSpliced(depth, 0, ...option));
    if (json === 'records') expect(stdout).toBe('');
    expect([exitCode, JSON.parse(json === 'records' ? stderr : stdout)]).toMatchObject([
      failed,
      { code, error: expect.stringContaining(cause) },
    ]);
    expect(stderr).not.toMatch(STACK_TRACE);
  }
}

describe("ottla's own commands", () => {
  test('each command with an action has JSON, unless its stdout belongs to another program', () => {
    const without = visible.filter((parser) => declared(parser).run && !declared(parser).json).map(({ path }) => path);
    expect(without.sort()).toEqual(['ottla completion', 'ottla exec']);
  });

  test.each(cases(visible))('the examples of %s parse, and one of them runs it', async (path, parser) => {
    const reached: string[] = [];
    // vitest keeps every spy, and visits all of them before each later test of the worker. These would be thousands.
    const actions = all.flatMap((other) => (declared(other).run ? { other, run: declared(other).run } : []));
    onTestFinished(() => {
      for (const { other, run } of actions) Object.assign(declared(other), { run });
    });
    for (const { other } of actions) Object.assign(declared(other), { run: async () => void reached.push(other.path) });
    for (const words of ownExamples(parser)) {
      const isWatch = words.includes('-w') || words.includes('--watch');
      const { code, stderr } = await run(words);
      // The line is parsed before the command looks for a terminal.
      if (isWatch && code === 1) expect(stderr, words.join(' ')).toContain('--watch needs a terminal');
      else expect([code, stderr], words.join(' ')).toEqual([0, '']);
    }
    expect(reached.filter((it) => `${it} `.startsWith(`${path} `))).not.toEqual([]);
  });

  test.each(cases(visible))('the help of %s begins with examples, and fits 80 columns', async (path) => {
    const [, ...words] = path.split(' ');
    const help = await run(['ottla', ...words, '--help']);
    expect([help.code, help.stderr, tooWide(help.stdout)]).toEqual([0, '', []]);
    expect(help.stdout).toMatch(new RegExp(`^Examples:\\n[\\s\\S]*\\nUsage: ${path}\\b`));
    expect(await run(['ottla', 'help', ...words])).toEqual(help);
  });

  test.each(cases(visible))('the help of %s fits 60 columns', async (path) => {
    expect(await tooWideIn60Columns(`${path.replace(/^ottla/, '')} --help`)).toEqual([]);
  });

  test.each(cases(visible))('%s gives one usage error for an unknown option', async (path, parser) => {
    const required = parser.registeredArguments.filter((argument) => argument.required).map(() => '1');
    await expectError(
      parser,
      [...path.split(' '), '--no-such-option=secret', ...required],
      'USAGE_ERROR',
      'unknown option --no-such-option.',
    );
  });

  test.each(cases(all.filter(({ commands, declaration }) => commands.length > 0 && !declaration?.run)))(
    '%s gives a JSON error without a subcommand, and for an unknown one',
    async (path) => {
      for (const words of [[], ['xyzzyplugh']]) {
        const { code, stdout } = await run([...path.split(' '), ...words, '--output', 'json']);
        expect([code, JSON.parse(stdout)]).toMatchObject([
          1,
          { code: 'USAGE_ERROR', message: expect.stringMatching(/command/) },
        ]);
      }
    },
  );

  test.each(cases(visible.filter((parser) => parser.connects && declared(parser).run)))(
    '%s gives one error for an unreachable broker',
    async (path, parser) => {
      const words =
        ownExamples(parser).find((line) => `${line.join(' ')} `.startsWith(`${path} `)) ?? expect.unreachable();
      for (const file of words.filter((word) => /\.(?:ya?ml|json|avsc)$/.test(word)))
        writeFileSync(join(directory, file), file.endsWith('.avsc') ? '"int"' : '{}');
      const address = words.findIndex((word) => word === '-b' || word === '--bootstrap-server');
      const line = address < 0 ? words : words.toSpliced(address, 2);
      await expectError(parser, [...line.filter((word) => word !== '-w'), '-b', NOBODY], 'BROKER_UNREACHABLE', NOBODY);
    },
  );
});

/** The files that the first examples of Kafka's tools name. */
const EXAMPLE_FILES = {
  'client.properties': '',
  'offsets.json': '{"version":1,"partitions":[{"topic":"t","partition":0,"offset":1}]}',
  'topics.json': '{"version":1,"topics":[{"topic":"t"}]}',
};

/** Gives a tool a clock whose speed the test sets, so that Kafka's timeouts of a minute pass quickly. */
function withSpeed(io: TestIo): { speed: number } {
  const control = { speed: 1 };
  let [realMs, ownMs] = [performance.now(), 0];
  const monotonicMs = (): number => {
    const nowMs = performance.now();
    [realMs, ownMs] = [nowMs, ownMs + (nowMs - realMs) * control.speed];
    return ownMs;
  };
  const startMs = Date.now();
  const clock: Clock = {
    monotonicMs,
    nowMs: () => startMs + Math.floor(monotonicMs()),
    schedule(delayMs, run) {
      const dueMs = monotonicMs() + delayMs;
      const timer = setInterval(() => {
        if (monotonicMs() < dueMs) return;
        clearInterval(timer);
        run();
      }, 5).unref();
      return { cancel: () => clearInterval(timer) };
    },
  };
  Object.assign(io, { clock });
  return control;
}

describe("Kafka's tools", () => {
  const tools = kafkaTools.map((tool) => [tool.name, tool] as const);

  test.each(tools)('the help of %s begins with examples at a terminal, and fits 80 columns', async (name) => {
    const { code, stdout } = await run(['ottla', 'help', name], true);
    expect([code, tooWide(stdout)]).toEqual([0, []]);
    expect(stdout).toMatch(new RegExp(`^Examples:\\n.*\\n.*${name}`));
  });

  // The tools with argparse4j keep its layout.
  test.each(tools.filter(([, tool]) => tool.parser === undefined))('the help of %s fits 60 columns', async (name) => {
    expect(await tooWideIn60Columns(`help ${name}`)).toEqual([]);
  });

  test('a usage line is not broken inside brackets', async () => {
    const { stdout } = await ottla('kafka-server-stop --help', { terminal: true, columns: 40 });
    expect(stdout).toContain('\n  [server.properties ...]\n');
  });

  const parsing = kafkaTools.filter((tool): tool is ParsingTool => 'parse' in tool);
  const examplesOf = ({ name, examples = {} }: Tool): string[][] =>
    Object.keys(examples).flatMap((line) => commandsIn(`${name} ${line}`, name));

  test.each(parsing.map((tool) => [tool.name, tool] as const))('the examples of %s parse', (_, tool) => {
    expect(examplesOf(tool)).not.toEqual([]);
    const isInvalid = ([, ...argv]: string[]): boolean =>
      tool.parse(argv, extensionOptionsOf(tool, false), new TestIo()).isInvalid;
    expect(examplesOf(tool).filter(isInvalid)).toEqual([]);
    expect(isInvalid([...(examplesOf(tool)[0] ?? []), '--no-such-option'])).toBe(true);
  });

  describe.concurrent.each(parsing.filter(({ connects }) => connects).map((tool) => [tool.name, tool] as const))(
    '%s with an unreachable broker',
    (name, tool) => {
      const [, ...argv] = (examplesOf(tool)[0] ?? []).map((word) => word.replace('localhost:9092', NOBODY));
      beforeAll(() => {
        for (const [file, text] of Object.entries(EXAMPLE_FILES)) writeFileSync(join(directory, file), text);
      });

      test('names the address once at a terminal, while it retries as Kafka does', async ({ expect }) => {
        const io = Object.assign(ioFor(name, true), { terminal: { stdin: false, stdout: false, stderr: true } });
        const clock = withSpeed(io);
        const ended = runByName(name, argv, io);
        const naming = () => io.stderr.text.split('\n').filter((line) => line.includes(`:${NOBODY.split(':')[1]}`));
        await until('it names the address', () => naming().length > 0);
        expect(io.stdout.text + io.stderr.text).not.toMatch(STACK_TRACE);
        clock.speed = 1000;
        io.interrupt('SIGINT');
        await ended;
        expect(naming()).toEqual([expect.stringMatching(/no broker at|does not answer/)]);
      });

      if (tool.supportsJsonOutput !== true) return;
      test('gives one JSON error', async ({ expect }) => {
        const io = ioFor(name, false);
        withSpeed(io).speed = 1000;
        await runByName(name, [...argv, '--output', 'json'], io);
        const code = expect.toBeOneOf(['REQUEST_TIMED_OUT', 'BROKER_NOT_AVAILABLE']);
        // A tool that reports on each of its items has a list.
        expect([JSON.parse(io.stdout.text)].flat()).toMatchObject([{ code, error: expect.any(String) }]);
        expect(io.stderr.text).not.toMatch(/^\s+at /m);
      });
    },
  );

  test.each(parsing.map((tool) => [tool.name, tool] as const))(
    '%s gives one usage error for an unknown option',
    async (name, tool) => {
      const line = [...(examplesOf(tool)[0] ?? []), '--no-such-option'];
      const { code, stderr } = await run(line, true);
      expect([code, stderr.replace(/^.* WARN .*\n/, '')]).toEqual([
        1,
        expect.stringMatching(`^${name}: .*--no-such-option.*\n$`),
      ]);
      if (tool.supportsJsonOutput === true)
        expect(JSON.parse((await run([...line, '--output', 'json'])).stdout)).toMatchObject({ code: 'USAGE_ERROR' });
    },
  );
});
