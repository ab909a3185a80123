import type { ChalkInstance } from 'chalk';
import { safeColouredText, safeLine, safeText } from '../../common/base/text/escape.ts';
import { hintText, type Message } from '../../common/base/text/hint.ts';
import type { CommandContext } from '../framework/context.ts';
import { displayWidth } from '../framework/display-width.ts';
import { CommandError } from '../framework/error.ts';
import { wrapText } from '../framework/message-layout.ts';
import { printMessage } from '../framework/render.ts';
import { COLUMN_GAP, fitColumns, shortenDistinctly, type TableColumn } from './table-width.ts';

/** True when prompts are possible: stdin and stdout are a terminal. */
export function canPrompt(io: CommandContext): boolean {
  return io.terminal.stdin && io.terminal.stdout;
}

/** True when both stdout and stderr are a terminal. */
export function isTerminalOutput(io: CommandContext): boolean {
  return io.terminal.stdout && io.terminal.stderr;
}

/** Prints coloured text, such as a table. Names outside of a table's cells must have passed `safeLine`. */
export function printColoured(io: Pick<CommandContext, 'stdout'>, text: string): void {
  io.stdout.write(Buffer.from(safeColouredText(text)));
}

interface Key {
  readonly name?: string | undefined;
  readonly ctrl?: boolean | undefined;
}

/** Returns an error text for an answer, or undefined when the answer is valid. */
export type AnswerValidator = (answer: string) => string | undefined;

/** The number of names that are shown at once. A name in a longer list is found by typing a part of it. */
const PAGE_SIZE = 10;

/** Asks one question. Esc, Ctrl-C and Ctrl-D end the tool like Ctrl-C does elsewhere. */
async function prompt<T>(question: Record<string, unknown> & { readonly message: string }): Promise<T> {
  const { default: inquirer } = await import('inquirer');
  const abort = new AbortController();
  const onKey = (_text: string | undefined, key: Key) => {
    if (key.name === 'escape' || (key.ctrl === true && key.name === 'd')) abort.abort();
  };
  process.stdin.on('keypress', onKey);
  try {
    // The question follows `? `, and `(y/N)` may follow it.
    const width = (process.stdout.columns || 80) - 9;
    const ask = inquirer.createPromptModule({ signal: abort.signal });
    const answers: Record<string, T> = await ask([
      { ...question, message: wrapText(safeText(question.message), width), name: 'answer' },
    ] as never);
    return answers['answer'] as T;
  } catch (error) {
    if (error instanceof Error && /^(?:Exit|Abort)PromptError$/.test(error.name))
      throw new CommandError('CANCELLED', '', { exitCode: 130 });
    throw error;
  } finally {
    process.stdin.off('keypress', onKey);
  }
}

/** Prompts for a string until it is valid. The answer is trimmed. It may only be empty if there is a default. */
export async function promptText(message: string, defaultValue?: string, validator?: AnswerValidator): Promise<string> {
  const answer = await prompt<string>({
    type: 'input',
    message,
    ...(defaultValue === undefined ? {} : { default: defaultValue }),
    validate: (text: string) => {
      if (text.trim() === '') return defaultValue !== undefined || 'An answer is needed; Esc leaves.';
      return validator?.(text.trim()) ?? true;
    },
  });
  return answer.trim();
}

/** Asks for a password without showing it. */
export function promptPassword(message: string): Promise<string> {
  const validate = (text: string) => text !== '' || 'A password is needed; Esc leaves.';
  return prompt<string>({ type: 'password', message, mask: '*', validate });
}

/** Returns a validator for an integer within inclusive bounds. */
export function integerValidator(min: number, max = Number.MAX_SAFE_INTEGER): AnswerValidator {
  const bounds = max === Number.MAX_SAFE_INTEGER ? `from ${min} up` : `from ${min} to ${max}`;
  return (answer) => {
    const isValid = /^-?\d+$/.test(answer) && Number(answer) >= min && Number(answer) <= max;
    return isValid ? undefined : `It must be a whole number ${bounds}.`;
  };
}

export async function promptChoice(message: string, choices: readonly string[]): Promise<string> {
  return prompt<string>({
    type: 'select',
    message,
    choices: [...choices],
    loop: false,
    pageSize: PAGE_SIZE,
  });
}

/**
 * Asks the user to choose one of the existing names; typing a part of a name finds it.
 * @param acceptsOthers true when a name that does not exist is a valid answer too
 */
export async function promptName(
  message: string,
  names: readonly string[],
  acceptsOthers = false,
  problem = '',
): Promise<string> {
  const matching = (input: string) => {
    const part = input.trim().toLowerCase();
    const found = names
      .filter((name) => name.toLowerCase().includes(part))
      .sort((a, b) => Number(b.toLowerCase().startsWith(part)) - Number(a.toLowerCase().startsWith(part)))
      .map((name) => ({ name: safeLine(name), value: name }));
    const isOther = acceptsOthers && part !== '' && !names.includes(input.trim());
    return isOther ? [...found, { name: `${input.trim()} (another one)`, value: input.trim() }] : found;
  };
  let found = matching('');
  let typed = '';
  let isRendered = false;
  let isStaleChoice = false;
  const source = async (input = '') => {
    found = matching(input);
    typed = input.trim();
    isRendered = false;
    queueMicrotask(() => {
      isRendered = true;
    });
    return found;
  };
  // When characters and Enter arrive together (typed ahead or pasted), inquirer selects from the stale list.
  const validate = () => {
    isStaleChoice = !isRendered;
    return true;
  };
  const chosen = await prompt<string>({
    type: 'search',
    message: problem + message,
    source,
    validate,
    pageSize: PAGE_SIZE,
  });
  return isStaleChoice
    ? (found[0]?.value ?? promptName(message, names, acceptsOthers, `No name matches "${safeLine(typed)}". `))
    : chosen;
}

/** Asks a yes-or-no question after all earlier output was printed. Enter alone means no. */
export async function promptYesNo(io: CommandContext, message: string): Promise<boolean> {
  await Promise.all([io.stdout.drained(), io.stderr.drained()]);
  return prompt<boolean>({ type: 'confirm', message, default: false });
}

/** Asks before something is deleted that the command line did not name. The answer no ends the tool with exit code 1. */
export async function confirmDeletion(io: CommandContext, message: string): Promise<void> {
  if (!(await promptYesNo(io, message)))
    throw new CommandError('CANCELLED', 'nothing was deleted', { outcome: 'refused' });
}

/** The table has no borders, so that its text is easy to copy and each row takes one line. */
const NO_BORDERS = Object.fromEntries(
  ['top', 'bottom', 'mid', 'left', 'right'].flatMap((side) =>
    ['', '-mid', '-left', '-right'].map((corner) => [`${side}${corner}`, '']),
  ),
);

/** cli-table3 takes quadratic time in the number of rows, so a long table is rendered in chunks. */
const ROWS_PER_CHUNK = 40;

/** A table cell. Its text is untrusted and gets escaped, so the colour is given separately. */
export type Cell = string | { readonly text: string; readonly colour: 'red' | 'yellow' | 'green' };

export const textOf = (cell: Cell = ''): string => (typeof cell === 'string' ? cell : cell.text);

/** True when a column holds only numbers, or `-` for unknown ones. On a terminal, sizes and `2 of 3` count too. */
function isNumeric(texts: readonly string[], isTerminal: boolean): boolean {
  const number = isTerminal ? /^[-~]?(?:\d*|[\d.]+ [KMGTP]?i?B|\d+ of \d+)$/ : /^[-~]?\d*$/;
  return texts.some((text) => /\d/.test(text)) && texts.every((text) => number.test(text));
}

/** Every header on a terminal has the style of kafka-consumer-groups: `LOG-END-OFFSET`. */
function headerOf(title: string): string {
  return title.replaceAll(/(?<=[a-z])(?=[A-Z])|[ _](?=\w)/g, '-').toUpperCase();
}

/**
 * Formats rows as a table for a terminal, with a bold heading. Numeric columns are right-aligned.
 * @param head titles, or columns that may be dropped or truncated when the terminal is too narrow
 * @param columns the terminal width, which no line exceeds. Without it the table is for a pipe, where titles and empty
 * cells stay as they are.
 */
export async function terminalTable(
  head: readonly (string | TableColumn)[],
  rows: readonly (readonly Cell[])[],
  columns?: number,
): Promise<string> {
  const [{ default: Table }, chalk] = await Promise.all([import('cli-table3'), loadChalk()]);
  const measured = head.map((column, index) => {
    const declared = typeof column === 'string' ? { title: column } : { ...column };
    if (columns !== undefined) declared.title = headerOf(declared.title);
    const empty = columns === undefined ? '' : '-';
    const texts = rows.map((row) => safeLine(textOf(row[index])) || empty);
    const width = texts.reduce((widest, text) => Math.max(widest, displayWidth(text)), displayWidth(declared.title));
    return { ...declared, index, width, texts, isNumeric: isNumeric(texts, columns !== undefined) };
  });
  const fitted = fitColumns(measured, columns ?? Infinity).map(
    ({ title, index, width, texts, isNumeric, shorten = 'middle' }) => {
      const cells = shortenDistinctly(texts, width, shorten).map((text, row) => {
        const cell = rows[row]?.[index];
        return typeof cell === 'object' ? chalk[cell.colour](text) : text;
      });
      // Every chunk gets the heading, padded to the column width, so that all chunks align.
      const padding = ' '.repeat(Math.max(0, width - displayWidth(title)));
      return { cells, isNumeric, heading: isNumeric ? padding + chalk.bold(title) : chalk.bold(title) + padding };
    },
  );
  // The last column needs no padding, which could be far longer than the rest of the table.
  const last = fitted.length > 1 && fitted.at(-1)?.isNumeric === false ? fitted.pop() : undefined;
  const gap = ' '.repeat(COLUMN_GAP);
  let text = '';
  for (let from = 0; from === 0 || from < rows.length; from += ROWS_PER_CHUNK) {
    const table = new Table({
      head: fitted.map(({ heading }) => heading),
      colAligns: fitted.map((column) => (column.isNumeric ? 'right' : 'left')),
      chars: { ...NO_BORDERS, middle: gap },
      style: { head: [], border: [], 'padding-left': 0, 'padding-right': 0 },
    });
    for (let row = from; row < Math.min(rows.length, from + ROWS_PER_CHUNK); row++)
      table.push(fitted.map(({ cells }) => cells[row]));
    for (const [i, line] of table.toString().split('\n').entries()) {
      const end = i === 0 ? last?.heading : last?.cells[from + i - 1];
      if (i > 0 || from === 0) text += `${(line + gap + (end ?? '')).trimEnd()}\n`;
    }
  }
  return text;
}

/** Prints rows as a table that fits the terminal. With no rows, prints `whenEmpty` instead if it is given. */
export async function writeTable(
  io: CommandContext,
  head: readonly (string | TableColumn)[],
  rows: readonly (readonly Cell[])[],
  whenEmpty?: Message,
): Promise<void> {
  if (rows.length === 0 && whenEmpty !== undefined) printMessage(io, hintText`${whenEmpty}\n`);
  else printColoured(io, await terminalTable(head, rows, io.columns));
}

/** Loads the colours for a terminal when they are first needed. NO_COLOR turns them off. */
export async function loadChalk(): Promise<ChalkInstance> {
  const { default: chalk } = await import('chalk');
  detectedLevel ??= chalk.level;
  // chalk itself respects FORCE_COLOR and TERM=dumb, but not NO_COLOR (https://no-color.org).
  const { NO_COLOR, FORCE_COLOR } = process.env;
  chalk.level = (NO_COLOR ?? '') !== '' && FORCE_COLOR === undefined ? 0 : detectedLevel;
  return chalk;
}

/** The colour level that chalk has detected for the terminal. */
let detectedLevel: ChalkInstance['level'] | undefined;
