import { PassThrough, Readable } from 'node:stream';
import { COMMAND_LIST } from '../../src/cli/commands.ts';
import type { CommandContext, ShutdownSignal, TerminalFlags } from '../../src/cli/framework/context.ts';
import type { CommandDeclaration } from '../../src/cli/framework/declaration.ts';
import type { Tool } from '../../src/cli/framework/tool.ts';
import { runKafkaTool } from '../../src/cli/kafka/runner/run-tool.ts';
import { runByName } from '../../src/cli/main.ts';
import { type Clock, systemClock } from '../../src/common/base/clock.ts';
import { type Random, seededRandom } from '../../src/common/base/random.ts';
import { CapturedOutput } from './captured-output.ts';

/** The environment of a tool under test: streams, clock, terminal and signals. */
export class TestIo implements CommandContext {
  readonly stdin: Readable;
  readonly stdout = new CapturedOutput();
  readonly stderr = new CapturedOutput();
  readonly env = {};
  readonly cwd = '/';
  readonly terminal: TerminalFlags = { stdin: false, stdout: false, stderr: false };
  readonly calledAs: string = 'kafka-test';
  readonly columns: number = 80;
  readonly clock: Clock = systemClock;
  readonly random: Random = seededRandom(1);
  readonly name: string = 'ottla test';
  readonly output: CommandContext['output'] = 'text';
  readonly jsonStyle = 'document';
  readonly writes = false;
  readonly isWatching = false;
  readonly commands = COMMAND_LIST;
  readonly target: CommandContext['target'] = { origins: new Map() };
  readonly warnings: CommandContext['warnings'] = { printed: new Set(), hints: new Map() };
  #interrupt: ((signal: ShutdownSignal) => void) | undefined;

  constructor(input: string | Iterable<Buffer> = '') {
    this.stdin = Readable.from(typeof input === 'string' ? [Buffer.from(input)] : input);
  }

  onResize(_run: () => void): () => void {
    return () => {};
  }

  /** A field, because a tool may call it on a copy that `ioWith` has made. */
  readonly onInterrupt = (run: (signal: ShutdownSignal) => void): (() => void) => {
    this.#interrupt = run;
    return () => {
      this.#interrupt = undefined;
    };
  };

  /** True while the tool handles signals. */
  get isInterruptible(): boolean {
    return this.#interrupt !== undefined;
  }

  interrupt(signal: ShutdownSignal): void {
    this.#interrupt?.(signal);
  }
}

/** Simulates an interactive terminal. Data that a test writes to `stdin` counts as typed. */
export class InteractiveIo extends TestIo {
  override readonly stdin = new PassThrough();
  override readonly terminal: TerminalFlags = { stdin: true, stdout: true, stderr: true };
}

/** The exit code and the output of a tool. */
export interface ToolResult {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** One of Kafka's tools, or the declaration of one of ottla's own top-level commands. */
export type Runnable = Tool | CommandDeclaration;

export const isOttlaCommand = (tool: Runnable): tool is CommandDeclaration =>
  'examples' in tool && !/^(?:kafka|zookeeper)-/.test(tool.name);

/** Runs a tool and waits for its end. */
export async function runTool(tool: Runnable, argv: readonly string[], io = new TestIo()): Promise<ToolResult> {
  const code = isOttlaCommand(tool) ? await runByName(tool.name, argv, io) : await runKafkaTool(tool, argv, io);
  return { code, stdout: io.stdout.text, stderr: io.stderr.text };
}

export interface CapturedOptions {
  readonly cwd?: string;
  readonly stdin?: string | Buffer;
  /** True when all three streams are a terminal; by default they are pipes. */
  readonly terminal?: boolean;
  /** The width of the window; 100 by default. */
  readonly columns?: number;
  /** The command as the user typed it; the tool's name by default. */
  readonly calledAs?: string;
  readonly env?: CommandContext['env'];
  /** By default, every run gets the same random numbers. */
  readonly random?: Random;
}

/** Runs a tool in the environment that these options describe. */
export function runCaptured(
  tool: Runnable,
  argv: readonly string[],
  options: CapturedOptions = {},
): Promise<ToolResult> {
  const { cwd = process.cwd(), stdin = '', terminal = false, columns = 100, calledAs = tool.name, env = {} } = options;
  const flags = { stdin: terminal, stdout: terminal, stderr: terminal };
  const io = Object.assign(new TestIo(typeof stdin === 'string' ? stdin : [stdin]), {
    cwd,
    columns,
    calledAs,
    env,
    terminal: flags,
    ...(options.random && { random: options.random }),
  });
  return runTool(tool, argv, io);
}
