/** Runs command lines in this process. The `ottla` of processes.ts starts a real process instead. */
import type { ProcessIo, TerminalFlags } from '../../src/cli/framework/context.ts';
import { runByName } from '../../src/cli/main.ts';
import { TestIo, type ToolResult } from './tool-io.ts';
import { wordsOf } from './words.ts';

/** A string is split by {@link wordsOf}. */
export type CommandLine = string | readonly string[];

export interface OttlaOptions
  extends Partial<Pick<ProcessIo, 'env' | 'cwd' | 'columns' | 'calledAs' | 'clock' | 'resolveHost'>> {
  /** Appended as `--bootstrap-server`. */
  readonly address?: string | undefined;
  /** Set as `OTTLA_BOOTSTRAP_SERVERS`, so the command line stays as written and may name another broker. */
  readonly defaultAddress?: string | undefined;
  /** Appended to the command line. */
  readonly args?: readonly string[];
  /** The whole input. An `io` brings its own. */
  readonly stdin?: string | Iterable<Buffer> | undefined;
  /** The streams that are a terminal; `true` means all three. By default they are pipes. */
  readonly terminal?: boolean | Partial<TerminalFlags>;
  /** Used instead of a new `TestIo`, such as a `InteractiveIo`. The other options are assigned to it. */
  readonly io?: TestIo;
}

/** Await it for the result. Until then, `io` has the output so far and sends signals. */
export interface RunningCommand extends Promise<ToolResult> {
  readonly io: TestIo;
  readonly hasEnded: boolean;
}

function createIo({ address, defaultAddress, args, stdin, terminal, env, io, ...fields }: OttlaOptions): TestIo {
  const base = io ?? new TestIo(stdin);
  const flags = typeof terminal === 'boolean' ? { stdin: terminal, stdout: terminal, stderr: terminal } : terminal;
  return Object.assign(base, fields, {
    env: { ...base.env, ...(defaultAddress !== undefined && { OTTLA_BOOTSTRAP_SERVERS: defaultAddress }), ...env },
    terminal: { ...base.terminal, ...flags },
  });
}

/**
 * Runs a command line, such as `topics create orders`. The leading `ottla` is optional, and a line that starts with one of
 * Kafka's tools, such as `kafka-topics --list`, runs that tool.
 */
export function ottla(line: CommandLine, options: OttlaOptions = {}): RunningCommand {
  const [name = 'ottla', ...argv] = typeof line === 'string' ? wordsOf(line) : line;
  const bootstrap = options.address === undefined ? [] : ['--bootstrap-server', options.address];
  const io = createIo(options);
  const result: Promise<ToolResult> = runByName(name, [...argv, ...bootstrap, ...(options.args ?? [])], io)
    .then((code) => ({ code, stdout: io.stdout.text, stderr: io.stderr.text }))
    .finally(() => void Object.assign(result, { hasEnded: true }));
  return Object.assign(result, { io, hasEnded: false });
}

/**
 * Binds default options. A function is called for each command, so it can name a broker that a hook starts later.
 * The options of a call replace the defaults, except that `env` is merged.
 */
export function ottlaWith(defaults: OttlaOptions | (() => OttlaOptions)): typeof ottla {
  return (line, options = {}) => {
    const bound = typeof defaults === 'function' ? defaults() : defaults;
    return ottla(line, { ...bound, ...options, env: { ...bound.env, ...options.env } });
  };
}
