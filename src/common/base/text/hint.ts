/**
 * Marks the commands that a message suggests. Messages stay plain strings for errors, logs, pipes and JSON, so the positions of their
 * commands are kept here, where the terminal's renderer looks them up.
 */

type Range = readonly [start: number, end: number];

/** A text, and the positions of the commands in it. */
export type MarkedHint = readonly [text: string, commands: readonly Range[]];

/** A hint is printed soon after it is built, and a broker builds them as long as it runs. */
const MAX_HINTS = 500;

const recent = new Map<string, readonly Range[]>();

/** Adds a hint, such as one that a child process has sent with its error. */
export function rememberHint([text, commands]: MarkedHint): void {
  recent.delete(text);
  recent.set(text, commands);
  if (recent.size > MAX_HINTS) recent.delete(recent.keys().next().value ?? '');
}

/**
 * The tag for a text with commands between `[[` and `]]`; it returns the text without the brackets. Brackets in interpolated values mean
 * nothing, so a name or a server's message cannot suggest a command.
 */
export function hintText(literals: TemplateStringsArray, ...values: readonly unknown[]): string {
  const commands: Range[] = [];
  let [text, start] = ['', 0];
  for (const [i, literal] of literals.entries()) {
    for (const part of literal.split(/(\[\[|\]\])/)) {
      if (part === '[[') start = text.length;
      else if (part === ']]') commands.push([start, text.length]);
      else text += part;
    }
    if (i < values.length) text += String(values[i]);
  }
  if (text !== '') rememberHint([text, commands]);
  return text;
}

export function hintsIn(message: string): MarkedHint[] {
  return [...recent].filter(([text]) => message.includes(text));
}

/** Splits a message into prose, at the even indexes, and the commands of its hints. */
export function splitAtCommands(message: string): string[] {
  const ranges: Range[] = [];
  for (const [text, commands] of hintsIn(message))
    for (let at = message.indexOf(text); at >= 0; at = message.indexOf(text, at + text.length))
      for (const [start, end] of commands) {
        // The message may continue the command of a shorter hint.
        const isWhole = end < text.length || /^(?:[.,;)]*(?:$|\n)|[.,;)]+ | [(A-Z])/.test(message.slice(at + end));
        if (isWhole) ranges.push([at + start, at + end]);
      }
  const parts: string[] = [];
  let from = 0;
  for (const [start, end] of ranges.sort((a, b) => a[0] - b[0] || b[1] - a[1])) {
    if (start < from) continue;
    parts.push(message.slice(from, start), message.slice(start, end));
    from = end;
  }
  return [...parts, message.slice(from)];
}
