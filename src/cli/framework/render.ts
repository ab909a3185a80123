/** Prints the results and errors of commands for a terminal, a pipe or JSON. */

import { safeColouredText, safeLine, safeText } from '../../common/base/text/escape.ts';
import { hintedMessageOf, hintText, type Message, mapMessage, safeMessage } from '../../common/base/text/hint.ts';
import type { CommandContext } from './context.ts';
import type { CommandError } from './error.ts';
import { layOutMessage } from './message-layout.ts';
import { printDeferredHints } from './warnings.ts';

/** The result of an action. The command reference documents the JSON fields from the type `Json` and its comments. */
export interface CommandResult<Json = unknown> {
  readonly json?: Json;
  /** The JSON text in chunks, for a document that is too large for memory. */
  readonly jsonChunks?: AsyncIterable<string>;
  /** The lines for stdout without `--output json`. */
  readonly text?: Message | readonly Message[] | undefined;
  /** Formats a table, or other text with colours and line ends. It follows `text`. */
  readonly view?: () => string | Promise<string>;
  /** Formats notes, with line ends. They follow the text on a terminal, and go to stderr when stdout is piped. */
  readonly notes?: () => Message | Promise<Message>;
  /** The items that have failed. They go to stderr, because `json` has them too. */
  readonly errors?: readonly CommandError[];
  /** By default 0, or 1 with `errors`. */
  readonly exitCode?: number;
}

type Stdout = Pick<CommandContext, 'stdout' | 'terminal' | 'columns'>;

/** Prose for stdout: laid out for a terminal, and unchanged for a pipe. */
export function messageText(io: Stdout, text: Message): string {
  return io.terminal.stdout ? layOutMessage(text, io.columns) : text.toString();
}

/** Prints prose, with its line ends, on stdout. */
export function printMessage(io: Stdout, text: Message): void {
  io.stdout.write(messageText(io, text));
}

function printTo(io: CommandContext, stream: 'stdout' | 'stderr', text: Message): void {
  if (stream === 'stdout') printMessage(io, text);
  else io.stderr.write(text);
}

/**
 * Prints a line that may contain untrusted text. Control characters are escaped at a terminal; a pipe gets it verbatim,
 * as from Kafka's tool.
 */
export function printLine(io: CommandContext, line: Message, stream: 'stdout' | 'stderr' = 'stdout'): void {
  printTo(io, stream, hintText`${io.terminal[stream] ? safeMessage(line) : line}\n`);
}

/** Like {@link printLine}, for records, names and values, which are never wrapped. */
export function printDataLine(io: CommandContext, line: string): void {
  io.stdout.write(`${io.terminal.stdout ? safeLine(line) : line}\n`);
}

/** Like {@link printLine}, after an empty line. */
export function printParagraph(io: CommandContext, line: Message, stream: 'stdout' | 'stderr' = 'stdout'): void {
  io[stream].write('\n');
  printLine(io, line, stream);
}

function jsonText({ jsonStyle }: CommandContext, value: unknown): string {
  return `${JSON.stringify(value, null, jsonStyle === 'document' ? 2 : undefined)}\n`;
}

async function printChunks({ stdout }: CommandContext, chunks: AsyncIterable<string>): Promise<void> {
  try {
    for await (const chunk of chunks) {
      stdout.write(chunk);
      await stdout.drained();
      if (stdout.closed) return;
    }
  } finally {
    stdout.write('\n');
  }
}

/** Prints a result, or one event of a long-running command. Returns the exit code. */
export async function printResult(io: CommandContext, result: CommandResult): Promise<number> {
  const { json, jsonChunks, text = [], view, notes, errors = [], exitCode = Math.min(errors.length, 1) } = result;
  if (io.output === 'text') {
    for (const line of [text].flat()) printMessage(io, hintText`${safeMessage(line)}\n`);
    if (view !== undefined) io.stdout.write(Buffer.from(safeColouredText(await view())));
    if (notes !== undefined) printTo(io, io.terminal.stdout ? 'stdout' : 'stderr', await notes());
  } else if (jsonChunks !== undefined) await printChunks(io, jsonChunks);
  else if (json !== undefined) io.stdout.write(jsonText(io, json));
  for (const error of errors) io.stderr.write(hintText`${errorText(io, error, io.terminal.stderr)}\n`);
  return exitCode;
}

export function messageWithHint(error: CommandError, separator = ' '): Message {
  const [message, { hint }] = [hintedMessageOf(error), error.details];
  const fullStop = '.?'.includes(error.message.at(-1) ?? '') ? '' : '.';
  return mapMessage(hint === undefined ? message : hintText`${message}${fullStop}${separator}${hint}`, safeText);
}

/** A terminal gets the hint on a line of its own. */
function errorText({ name }: CommandContext, error: CommandError, isTerminal: boolean): Message {
  return hintText`${name}: ${messageWithHint(error, isTerminal ? '\n' : ' ')}`;
}

export function errorJson(io: CommandContext, error: CommandError) {
  const { code, message, details } = error;
  const { stdout, stderr, reason = stdout ?? stderr } = details.kafka ?? {};
  const text = reason?.trim().split('\n')[0]?.trim() ?? errorText(io, error, false).toString();
  return {
    error: text,
    code,
    message,
    hint: details.hint?.toString(),
    outcome: io.writes ? details.outcome : undefined,
  };
}

/**
 * Adds the reason why a write (read-only profile) or a broker address (another cluster) was blocked, which a timeout
 * alone does not show.
 */
function withTargetHint({ target }: CommandContext, error: CommandError): CommandError {
  const { code, details } = error;
  const rejection = target.resolved?.guard.lastRejection?.message;
  const reason = code === 'READ_ONLY' ? target.readOnlyHint : rejection && `The address ${rejection}.`;
  if (!reason || code === 'INVALID_TARGET' || code === 'CANCELLED') return error;
  return error.with({ hint: details.hint === undefined ? reason : hintText`${reason} ${details.hint}` });
}

/** Prints the error that ends a command. Returns the exit code. */
export function printError(io: CommandContext, thrownError: CommandError): number {
  const error = withTargetHint(io, thrownError);
  const { message, details } = error;
  const { kafka } = details;
  const isJson = io.output === 'json';
  const isRecordStream = isJson && io.jsonStyle === 'records';
  if (kafka?.stdout !== undefined && !(io.terminal.stdout && io.terminal.stderr)) io.stdout.write(kafka.stdout);
  if (kafka !== undefined && !io.terminal.stderr) io.stderr.write(kafka.stderr ?? '');
  else if (message !== '' && !isRecordStream) io.stderr.write(hintText`${errorText(io, error, io.terminal.stderr)}\n`);
  printDeferredHints(io);
  if (isJson) io[isRecordStream ? 'stderr' : 'stdout'].write(jsonText(io, errorJson(io, error)));
  return details.exitCode ?? 1;
}
