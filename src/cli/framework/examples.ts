/** The examples in a help: each command line with its purpose. */
export type Examples = Readonly<Record<string, string>>;

/** The width of the examples. It does not depend on the terminal, because they are meant to be copied. */
const WIDTH = 80;
const LINE_CONTINUATION = ' \\';
/** A line may be broken before an option, or behind a pipe or `&&`, unless that is inside quotes. */
const UNBREAKABLE_SEGMENTS = /(?:'[^']*'|"[^"]*"|(?! --?\w|(?<=\||&&) ).)+/g;

function wrapCommand(line: string): string[] {
  if (line.length + 2 <= WIDTH) return [`  ${line}`];
  const lines: string[] = [];
  for (const part of line.match(UNBREAKABLE_SEGMENTS) ?? []) {
    const joined = `${lines.at(-1)} ${part}`;
    if (lines.length > 0 && joined.length + LINE_CONTINUATION.length <= WIDTH) lines[lines.length - 1] = joined;
    else lines.push(`${lines.length === 0 ? '  ' : '    '}${part}`);
  }
  return lines;
}

/**
 * The section with which a help begins; empty without examples. A long command continues on the next line.
 * @param command the name before each line, when the lines have only arguments
 */
export function examplesText(examples: Examples, command?: string): string {
  const texts = Object.entries(examples).map(([line, purpose]) => {
    const fullLine = command === undefined ? line : `${command} ${line}`;
    return `  # ${purpose}\n${wrapCommand(fullLine).join(`${LINE_CONTINUATION}\n`)}\n`;
  });
  return texts.length === 0 ? '' : `Examples:\n${texts.join('\n')}`;
}
