/** The layout of all warnings, hints and other prose on a terminal. */
import { type Message, partsOf } from '../../common/base/text/hint.ts';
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

/** The punctuation between a command and the next sentence or clause. On a terminal, the line break separates them. */
const SEPARATOR = /^[.,;]? */;

/** Wraps prose at words, and puts each command on a line of its own, below the line that introduces it. */
export function layOutMessage(message: Message, columns: number): string {
  let [laidOut, prose, indent] = ['', '', ''];
  for (const [i, { text, isCommand }] of partsOf(message).entries()) {
    if (isCommand) {
      const lastLine = prose.slice(prose.lastIndexOf('\n') + 1);
      indent = indentOf(lastLine);
      laidOut += wrapProse(lastLine === indent ? prose : `${prose.trimEnd()}\n${indent}  `, columns) + text;
      prose = '';
    } else if (i === 0) prose = text;
    else {
      const rest = text.replace(SEPARATOR, '');
      prose = rest === '' || rest.startsWith('\n') ? rest : `\n${indent}${rest}`;
    }
  }
  return laidOut + wrapProse(prose, columns);
}
