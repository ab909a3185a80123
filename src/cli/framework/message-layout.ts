/** The layout of all warnings, hints and other prose on a terminal. */
import { splitAtCommands } from '../../common/base/text/hint.ts';
import { displayWidth } from './display-width.ts';

/** A path may have spaces, as in `~/Library/Application Support/ottla`. A short quoted name stays together, too. */
const WORD =
  /[("']?(?:~?\/|[A-Z]:\\)[^ ]*(?:(?<![.,;:)])(?: [\p{L}\d_-]+){1,3}[/\\][^ ]*)*|"[^" ][^"]{0,38}"[^ ]*|[^ ]+/gu;

/** Aligned columns, JSON, stack traces, and indented code or examples. */
const PREFORMATTED = /\t|\S {2}|^\[?\{"|^ {4}|^ +(?:ottla |kafka-|# |new Kafka)/;

/** Wraps a line at spaces. A word that is wider than `columns` stays whole, so that it can be copied. */
export function wrappedLines(line: string, columns: number, word: RegExp = WORD): string[] {
  if (displayWidth(line) <= columns) return [line];
  const lines: string[] = [];
  let [start, end] = [0, 0];
  for (const { 0: text, index } of line.matchAll(word)) {
    if (end > start && displayWidth(line.slice(start, index + text.length)) > columns) {
      lines.push(line.slice(start, end));
      start = index;
    }
    end = index + text.length;
  }
  return [...lines, line.slice(start)];
}

export function wrapText(text: string, columns: number): string {
  return text
    .split('\n')
    .flatMap((line) => wrappedLines(line, columns))
    .join('\n');
}

const indentOf = (line: string): string => /^ */.exec(line)?.[0] ?? '';

/** Wraps each line, and keeps its indentation. */
export function wrapIndented(text: string, columns: number): string {
  return text.replaceAll(/.+/g, (line) => {
    const indent = indentOf(line);
    return indent + wrappedLines(line.slice(indent.length), columns - indent.length).join(`\n${indent}`);
  });
}

function wrapProse(text: string, columns: number): string {
  return text.replaceAll(/.+(\n *\^$)?/gm, (line, pointer?: string) =>
    pointer !== undefined || PREFORMATTED.test(line) ? line : wrapIndented(line, columns),
  );
}

/** Wraps prose at words, and puts each command of `hintText` on a line of its own, without quotes or punctuation. */
export function layOutMessage(message: string, columns: number): string {
  const parts = splitAtCommands(message);
  let text = '';
  let prose = parts[0] ?? '';
  for (let at = 1; at < parts.length; at += 2) {
    let before = prose.replace(/"$/, '');
    let after = (parts[at + 1] ?? '').replace(/^"/, '');
    // "Run X for a list." reads better with the command last.
    const purpose = before.endsWith('Run ') ? /^ for ([a-z ]+)\./.exec(after) : null;
    if (purpose !== null) {
      before = before.replace(/Run $/, `For ${purpose[1]}, run`);
      after = after.slice(purpose[0].length);
    }
    if (after.startsWith(' lists them.')) [before, after] = [`${before}for a list`, after.replace(' lists them', '')];
    // A closing parenthesis would stand alone below the command.
    if (after.startsWith(')')) [before, after] = [before.replace(/ \((?=[^()]*$)/, '; '), after.slice(1)];
    const lastLine = before.slice(before.lastIndexOf('\n') + 1);
    const indent = indentOf(lastLine);
    if (lastLine === indent) text += wrapProse(before, columns);
    else text += `${wrapProse(`${before.trimEnd().replace(/:$/, '')}:`, columns)}\n${indent}  `;
    text += parts[at];
    after = after.replace(/^[.,;?]* */, '');
    prose = after === '' || after.startsWith('\n') ? after : `\n${indent}${after}`;
  }
  return text + wrapProse(prose, columns);
}
