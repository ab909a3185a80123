import type { CommandContext } from './context.ts';
import { wrappedLines, wrapText } from './message-layout.ts';

/** The examples in a help: each command line with its purpose. */
export type Examples = Readonly<Record<string, string>>;

const MAX_WIDTH = 80;
const LINE_CONTINUATION = ' \\';
/** A line may be broken before an option, or behind a pipe or `&&`, unless that is inside quotes. */
const UNBREAKABLE_SEGMENTS = /(?:'[^']*'|"[^"]*"|(?! --?\w|(?<=\||&&) ).)+/g;

type Window = Pick<CommandContext, 'terminal' | 'columns'>;

const examplesWidth = (io?: Window): number => (io?.terminal.stdout ? Math.min(io.columns, MAX_WIDTH) : MAX_WIDTH);

/** Fits a help with comments beside its commands into a narrow window, where each comment precedes its command. */
export function fitHelp(text: string, io: Window): string {
  const width = examplesWidth(io);
  return width < MAX_WIDTH ? wrapText(text.replaceAll(/^(.*\S) +( {2}# .*)/gm, '$2\n$1'), width) : text;
}

function wrapCommand(line: string, width: number): string[] {
  if (line.length + 2 <= width) return [`  ${line}`];
  const lines: string[] = [];
  for (const part of line.match(UNBREAKABLE_SEGMENTS) ?? []) {
    const joined = `${lines.at(-1)} ${part}`;
    if (lines.length > 0 && joined.length + LINE_CONTINUATION.length <= width) lines[lines.length - 1] = joined;
    else lines.push(`${lines.length === 0 ? '  ' : '    '}${part}`);
  }
  return lines;
}

/**
 * The section with which a help begins; empty without examples. A long command continues on the next line.
 * @param command the name before each line, when the lines have only arguments
 */
export function examplesText(examples: Examples, command?: string, io?: Window): string {
  const width = examplesWidth(io);
  const texts = Object.entries(examples).map(([line, purpose]) => {
    const fullLine = command === undefined ? line : `${command} ${line}`;
    return `  # ${wrappedLines(purpose, width - 4).join('\n  # ')}\n${wrapCommand(fullLine, width).join(`${LINE_CONTINUATION}\n`)}\n`;
  });
  return texts.length === 0 ? '' : `Examples:\n${texts.join('\n')}`;
}

/** Wraps a usage line outside its brackets. */
export function wrapUsage(usage: string, columns: number): string {
  return wrappedLines(usage, columns - 2, /\[[^\]]*\]|\S+/g).join('\n  ');
}

/** The help of one of Kafka's scripts that has no option parser. */
export function scriptHelp(
  { examples, description, usage }: { examples: Examples; description: string; usage: string },
  io: Window & Pick<CommandContext, 'calledAs'>,
): string {
  return `${examplesText(examples, io.calledAs, io)}\n${wrapText(description, io.columns)}\n\n${wrapUsage(usage, io.columns)}\n`;
}
