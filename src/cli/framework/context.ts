/** Everything that a running command may use, apart from the network and files. */

import type { Readable } from 'node:stream';
import type { Clock } from '../../common/base/clock.ts';
import type { Random } from '../../common/base/random.ts';
import type { CodeCacheWriter } from '../../common/base/system/files/code-cache.ts';
import type { Message } from '../../common/base/text/hint.ts';
import type { CommandList } from './command-list.ts';
import type { TargetState } from './target-state.ts';
import type { ToolRun } from './tool.ts';
import type { WarningState } from './warnings.ts';

/** A buffered output stream of a tool. Once the reader has closed the pipe, further output is dropped. */
export interface ToolOutput {
  /**
   * Queues text (UTF-8) or bytes. Never throws. On a terminal, control characters in strings are escaped, and bytes
   * are written unchanged; use `printColoured` for coloured output.
   * @param onSent may be called when the bytes are no longer needed
   */
  readonly write: (data: Message | Uint8Array, onSent?: () => void) => void;
  /** Set when the stream is also copied to a log file: prints `text`, and logs `logText` in its place. */
  readonly writeAndLog?: (text: string, logText: string) => void;
  /** True while the reader is slower than the tool. A loop that prints much must then await {@link drained}. */
  readonly needsDrain: boolean;
  /** Resolves when the operating system has accepted all output so far, or when the reader is gone. */
  drained(): Promise<void>;
  /** True when the reader has closed its end (`| head`); an endless tool must then stop. */
  readonly closed: boolean;
  /** The error when output was lost for another reason, such as a full disk. `closed` is true then, too. */
  readonly failure?: Error | undefined;
}

/** Whether each standard stream is a terminal. */
export interface TerminalFlags {
  readonly stdin: boolean;
  readonly stdout: boolean;
  readonly stderr: boolean;
  /** True when stdout is written to a file, so neither a person nor another program reads it now. */
  readonly isStdoutFile?: boolean;
  /** True when stdout is a socket, as in a child of Node. Unlike a pipe, it fails an empty write once the reader has gone. */
  readonly isStdoutSocket?: boolean;
  /** True when stdin is a directory. Node gives an empty stream for it. */
  readonly isStdinDirectory?: boolean;
}

/** The streams, the environment and the signals of the process. */
export interface ProcessIo {
  readonly stdin: Readable;
  readonly stdout: ToolOutput;
  /** On a terminal, its messages pass `layOutMessage`. For prose on stdout, use `printMessage`. */
  readonly stderr: ToolOutput;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** The directory for relative file names. */
  readonly cwd: string;
  readonly terminal: TerminalFlags;
  /** The command as it was typed, for hints that can be pasted: `kafka-topics`, `kafka-topics.sh` or `ottla topics`. */
  readonly calledAs: string;
  /** The current width of the terminal in characters; 80 when there is no terminal. */
  readonly columns: number;
  /** Calls `run` when the terminal is resized; returns a function that removes the hook. */
  onResize(run: () => void): () => void;
  readonly clock: Clock;
  readonly random: Random;
  /** Returns the addresses of a host for Kafka's clients; by default the system's resolver does. */
  readonly resolveHost?: (host: string) => Promise<string[]>;
  /** Shows a status line at the terminal. The next status replaces it, any other output removes it, and '' clears it. */
  readonly showStatus?: (line: string) => void;
  /** Flushes all output and exits at once; for a tool that waits for something that will never happen. */
  readonly exit?: (exitCode: number) => void;
  readonly codeCache?: CodeCacheWriter;
  /**
   * Calls `run` on SIGINT, SIGTERM or SIGHUP; returns a function that removes the hook. Without a hook, the process
   * exits with {@link SIGNAL_EXIT_CODES}. With one, the tool has two seconds to exit, and a second signal ends it at
   * once. A tool that may need longer for a clean shutdown passes `waitsFor`, such as `the broker to stop`, which lifts
   * the timeout and is shown to the user.
   */
  onInterrupt(run: (signal: ShutdownSignal) => void, waitsFor?: string): () => void;
}

export const NULL_OUTPUT = {
  write: (): void => {},
  needsDrain: false,
  drained: () => Promise.resolve(),
  closed: false,
};

export type ShutdownSignal = 'SIGHUP' | 'SIGINT' | 'SIGTERM';

/** The exit code that a shell reports for a process that the signal ended. */
export const SIGNAL_EXIT_CODES: Readonly<Record<ShutdownSignal, number>> = { SIGHUP: 129, SIGINT: 130, SIGTERM: 143 };

export const isSignalExitCode = (code: number): boolean => Object.values(SIGNAL_EXIT_CODES).includes(code);

export type OutputFormat = 'text' | 'json';

/**
 * How a command prints JSON: as one indented `document`, as `lines` with one event each, or as `records`, one per line. Only a stream of
 * records gets its error on stderr.
 */
export type JsonOutputStyle = 'document' | 'lines' | 'records';

/** The process, and the state of one run of a command. */
export interface CommandContext extends ProcessIo {
  /** The prefix of errors, such as `ottla topics`. */
  readonly name: string;
  /** The arguments of `ottla` without the command's name, for hints. They may contain a password. */
  readonly args?: readonly string[];
  readonly output: OutputFormat;
  readonly jsonStyle: JsonOutputStyle;
  /** True when the command changes data. */
  readonly writes: boolean;
  /** True when the command deletes data. */
  readonly isDestructive?: boolean;
  /** True while `--watch` repeats the command. */
  readonly isWatching: boolean;
  readonly startedAtMs?: number;
  readonly commands: CommandList;
  readonly target: TargetState;
  readonly warnings: WarningState;
  /** Undefined for ottla's own commands. */
  readonly tool?: ToolRun;
}

/** Copies `io` with some parts replaced. The parts are not read here, because opening stdin has side effects. */
export function ioWith<Io extends ProcessIo>(io: Io, changes: Partial<CommandContext>): Io {
  return Object.create(io, Object.getOwnPropertyDescriptors(changes));
}

export function createContext(
  io: ProcessIo,
  commands: CommandList,
  overrides: Partial<CommandContext> = {},
): CommandContext {
  return ioWith(io as CommandContext, {
    name: io.calledAs,
    output: 'text',
    jsonStyle: 'document',
    writes: false,
    isWatching: false,
    startedAtMs: io.clock.nowMs(),
    commands,
    target: { origins: new Map() },
    warnings: { printed: new Set(), hints: new Map() },
    ...overrides,
  });
}
