import type { Readable } from 'node:stream';
import type { Clock } from '../../base/clock.ts';
import type { Random } from '../../base/random.ts';
import { safeLine } from '../../base/text/escape.ts';
import type { Properties } from '../../configs/properties.ts';
import { asksForJson } from './json-answer.ts';
import type { OptionDeclarations } from './options/option-types.ts';
import { styledError } from './own-error.ts';
import { plainError } from './plain-error.ts';
import { printAdvice } from './refusals/advice.ts';
import { takeRefusedChange } from './refusals/refused-change.ts';
import type { TargetOptions } from './targeting/words.ts';

/** An output stream of a tool. Small writes are collected. When the reader is gone, all further output is dropped. */
export interface ToolOutput {
  /**
   * Queues text (UTF-8) or bytes. Never throws. A terminal gets the control characters of a text escaped, and bytes as they are;
   * `draw` writes text with colours.
   * @param onSent may be called when the bytes are not needed any more
   */
  write(data: string | Uint8Array, onSent?: () => void): void;
  /** True while the reader is slower than the tool. A loop that prints much must then await {@link drained}. */
  readonly needsDrain: boolean;
  /** Resolves when the operating system has accepted all output so far, or when the reader is gone. */
  drained(): Promise<void>;
  /** True when the reader has closed its end (`| head`); an endless tool must then stop. */
  readonly closed: boolean;
  /** The error when output was lost for another reason, such as a full disk. `closed` is true then, too. */
  readonly failure?: Error | undefined;
}

/** Tells for each standard stream if it is a terminal. */
export interface TerminalFlags {
  readonly stdin: boolean;
  readonly stdout: boolean;
  readonly stderr: boolean;
  /** True when stdout is written to a file, so neither a person nor another program reads it now. */
  readonly isStdoutFile?: boolean;
  /** True when stdin is a folder. Node gives an empty stream for it. */
  readonly isStdinFolder?: boolean;
}

/** The outside world of a tool, except the network and files. */
export interface ToolIo {
  readonly stdin: Readable;
  readonly stdout: ToolOutput;
  readonly stderr: ToolOutput;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** The folder for relative file names. */
  readonly cwd: string;
  readonly terminal: TerminalFlags;
  /** The command as it was typed, for advice that can be pasted: `kafka-topics`, `kafka-topics.sh` or `ottla topics`. */
  readonly calledAs: string;
  /** The options that choose a Kafka and that the command's own parser does not see, such as those before its name. */
  readonly targetOptions?: TargetOptions | undefined;
  /** Returns the client settings of a Kafka tool's target. It gets the file that the tool has found on its line. */
  readonly clientSettings?: ((file: string | undefined) => Properties) | undefined;
  /** Gets the settings with which a Kafka tool really reads or writes, to remark on those of the user's that the tool has replaced. */
  readonly checkSettings?: ((used: ReadonlyMap<string, string>) => void) | undefined;
  /** The current width of the terminal in characters; 80 when there is no terminal. */
  readonly columns: number;
  /** Calls `run` when the window changes its size; returns a function that removes the hook. */
  onResize(run: () => void): () => void;
  readonly clock: Clock;
  readonly random: Random;
  /** Shows a status line at the terminal. The next status replaces it, any other output removes it, and '' clears it. */
  readonly showStatus?: (line: string) => void;
  /** Ends the process at once, after printing all output; for a tool that waits for something that will never happen. */
  readonly end?: (exitCode: number) => void;
  /** Set while `--watch` repeats the command. It makes this run the last one. */
  readonly endWatch?: (() => void) | undefined;
  /** Stores the compiled code for the next start now; for a tool that expects to be killed. */
  readonly keepCompiledCode?: () => void;
  /** Receives the answer to `--output json` of a tool with {@link Tool.answersInJson}. */
  readonly document?: (value: unknown) => void;
  /** Sets the fields that stand beside `error` when the tool fails without such an answer. */
  readonly setFailureFields?: (fields: object) => void;
  /** Returns the output for such an answer that the tool writes itself, because it is too large to hold. */
  readonly longDocument?: () => ToolOutput;
  /**
   * Calls `run` on Ctrl-C (SIGINT), SIGTERM or the end of the terminal (SIGHUP); returns a function that removes the hook.
   * Without a hook the signal ends the process with {@link EXIT_CODE_OF}.
   * The tool then has two seconds to end, and a second signal ends it at once. A tool that may need longer for a clean stop names
   * what it waits for, such as `the broker to stop`. It then gets the time, and the user is told.
   */
  onInterrupt(run: (signal: Interrupt) => void, waitsFor?: string): () => void;
}

/** A signal that asks a tool to end. */
export type Interrupt = 'SIGHUP' | 'SIGINT' | 'SIGTERM';

/** The exit code that a shell reports for a process that the signal ended. */
export const EXIT_CODE_OF: Readonly<Record<Interrupt, number>> = { SIGHUP: 129, SIGINT: 130, SIGTERM: 143 };

/** One command-line tool. Tests run it in their own process, so it never exits; it returns its exit code. */
export interface Tool {
  /** The name: Kafka's without `.sh`, such as `kafka-topics`, or that of one of ottla's own commands, such as `serve`. */
  readonly name: string;
  /** The options of a tool whose parser, jopt-simple, ignores words that are left over. The other parsers refuse them. */
  readonly options?: OptionDeclarations;
  /** True when the tool answers `--output json` with a document. Other tools print records or a report line by line. */
  readonly answersInJson?: true | undefined;
  /** Turns a line in a form that only ottla takes into Kafka's form; undefined for any other line. */
  readonly respell?: (argv: readonly string[], io: ToolIo) => readonly string[] | undefined;
  /** True when a Kafka tool without arguments asks for them, and does not print its help. */
  readonly asksForAll?: (io: ToolIo) => boolean;
  /** Runs with the arguments after the tool's name; resolves to the exit code. May throw {@link ToolExit}. */
  run(argv: readonly string[], io: ToolIo): Promise<number>;
}

/** The exports of each tool's `command.ts`. */
export interface ToolModule {
  readonly tool: Tool;
}

/** An error that ends a tool from any place in it. The tool prints its texts and returns its exit code. */
export class ToolExit extends Error {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
  /** The failure in one sentence for a person at a terminal. By default it is made from the texts for scripts. */
  readonly reason: string | undefined;

  constructor(exitCode: number, texts: { stdout?: string; stderr?: string; reason?: string | undefined } = {}) {
    super(texts.stderr ?? texts.stdout ?? `exit ${exitCode}`);
    this.name = 'ToolExit';
    this.exitCode = exitCode;
    this.stdout = texts.stdout ?? '';
    this.stderr = texts.stderr ?? '';
    this.reason = texts.reason;
  }
}

/** An option that the user can be asked for. */
export interface AskableOption {
  readonly name: string;
  readonly description: string;
  readonly takesValue: boolean;
  /** The default answer. */
  readonly defaultValue?: string | undefined;
  readonly isNumber: boolean;
  /** Looks up the possible values, such as the topics of the cluster. */
  readonly choices?: (() => Promise<readonly string[]>) | undefined;
}

/** Details of the question for a missing option. */
export interface HowToAsk {
  /** True when a name that is not in the list is a valid answer too. */
  readonly acceptsOthers?: boolean;
  /** The kind of thing that the command deletes, such as `group`. The user must then confirm the deletion. */
  readonly deletes?: string | undefined;
  /** Returns an error text for an answer, or undefined when the answer is valid. */
  readonly problemOf?: (option: string, answer: string) => string | undefined;
}

/** Ends a tool because its command line needs one of some options. At a terminal the user is asked for it instead. */
export class MissingOption extends ToolExit {
  /** The options that can complete the command line; one is enough. */
  readonly options: readonly AskableOption[];
  readonly how: HowToAsk;

  constructor(exit: ToolExit, options: readonly AskableOption[], how: HowToAsk = {}) {
    super(exit.exitCode, exit);
    this.options = options;
    this.how = how;
  }
}

/**
 * Ends a tool like Kafka's does, because its command line has an old address from before `--bootstrap-server`. If a broker runs
 * at the default address of this machine, the tool uses that broker instead.
 */
export class OldAddress extends ToolExit {
  /** The command line with the local broker in place of the old address. */
  readonly argv: readonly string[];
  readonly warning: string;

  constructor(exit: ToolExit, argv: readonly string[], warning: string) {
    super(exit.exitCode, exit);
    this.argv = argv;
    this.warning = warning;
  }
}

/** Prints a line that may hold a foreign name. At a terminal it stays one line; a pipe gets it as it is, like from Kafka's tool. */
export function printLine(io: ToolIo, line: string, stream: 'stdout' | 'stderr' = 'stdout'): void {
  io[stream].write(`${io.terminal[stream] ? safeLine(line) : line}\n`);
}

/** Does the same after an empty line. */
export function printParagraph(io: ToolIo, line: string, stream: 'stdout' | 'stderr' = 'stdout'): void {
  io[stream].write('\n');
  printLine(io, line, stream);
}

/** Tells a person at a terminal in one line why a command failed. One of ottla's own tools gets their style. */
export function sayFailure(io: ToolIo, reason: string, tool?: Tool): void {
  sayFailureLines(io, safeLine(reason.replaceAll('\n at [Source', ' at [Source')), tool);
}

/** The name of one of ottla's own commands at the start of its error. */
const OWN_NAME = /^ottla(?: [a-z-]+)*: /;

function sayFailureLines(io: ToolIo, reason: string, tool: Tool | undefined): void {
  const prefix = `${io.calledAs}: `;
  const text = reason.startsWith(prefix) ? reason.slice(prefix.length) : reason;
  const isStyled = io.terminal.stderr && tool !== undefined && !tool.name.startsWith('kafka-');
  io.stderr.write(isStyled ? styledError(`ottla ${tool.name}`, text.replace(OWN_NAME, '')) : `${prefix}${text}\n`);
  printAdvice(io);
}

/** Returns a corrected command line after an error that ended a tool; undefined when there is none. */
async function correct(error: unknown, argv: readonly string[], io: ToolIo): Promise<readonly string[] | undefined> {
  if (error instanceof OldAddress) {
    const { hasLocalBroker } = await import('./local-nodes/local-broker.ts');
    if (await hasLocalBroker()) {
      io.stderr.write(error.warning);
      return error.argv;
    }
    return undefined;
  }
  const canAsk = io.terminal.stdin && io.terminal.stdout && !asksForJson(argv);
  if (!(error instanceof MissingOption && canAsk)) return undefined;
  await Promise.all([io.stdout.drained(), io.stderr.drained()]);
  const { askForOption } = await import('./terminal/questions.ts');
  return [...argv, ...(await askForOption(error, io))];
}

async function runAsking(tool: Tool, argv: readonly string[], io: ToolIo): Promise<number> {
  try {
    return await tool.run(argv, io);
  } catch (error) {
    const corrected = await correct(error, argv, io);
    if (corrected === undefined) throw error;
    return runAsking(tool, corrected, io);
  }
}

/** Runs a tool. It prints the texts of a thrown {@link ToolExit} and returns its exit code. Other errors are passed on. */
export async function runInProcess(tool: Tool, argv: readonly string[], io: ToolIo): Promise<number> {
  try {
    const exitCode = await runAsking(tool, argv, io).finally(() => {
      const reason = takeRefusedChange(io);
      if (reason !== undefined) throw new ToolExit(1, { stderr: `${io.calledAs}: ${reason}\n`, reason });
    });
    printAdvice(io);
    return exitCode;
  } catch (error) {
    if (!(error instanceof ToolExit)) throw error;
    if (error.exitCode !== 0 && io.terminal.stderr) {
      if (!io.terminal.stdout && error.stdout !== '') io.stdout.write(error.stdout);
      const reason = error.reason ?? plainError(error.stdout + error.stderr);
      if (reason !== '') sayFailureLines(io, reason, tool);
      else printAdvice(io);
      return error.exitCode;
    }
    if (error.stdout !== '') io.stdout.write(error.stdout);
    if (error.stderr !== '') io.stderr.write(error.stderr);
    printAdvice(io);
    return error.exitCode;
  }
}
