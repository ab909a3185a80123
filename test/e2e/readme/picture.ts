/** Draws the text of a terminal as an SVG picture. */
import { COLUMNS } from './first-steps.ts';

export const PICTURE = 'docs/images/first-steps.svg';

const CELL = 8.4;
const LINE = 19;
const PADDING = 14;
const WIDTH = COLUMNS * CELL + 2 * PADDING;
/** The class for each parameter of `ESC [ … m` that these commands use. */
const CLASSES: Readonly<Record<string, string>> = { 1: 'bold', 2: 'dim', 32: 'green', 22: '', 39: '' };
const STYLE =
  'text{font:14px ui-monospace,Menlo,Consolas,"DejaVu Sans Mono",monospace;fill:#c9d1d9;white-space:pre}' +
  '.bold{font-weight:bold;fill:#fff}.dim{fill:#8b949e}.green{fill:#56d364}';

const escaped = (text: string): string => text.replaceAll('&', '&amp;').replaceAll('<', '&lt;');

/** Returns the rows that a line of output takes, as SVG. */
export function rowsOf(line: string): string[] {
  const rows = [''];
  let column = 0;
  let name = line.startsWith('$ ') ? 'bold' : '';
  for (const [i, part] of line.split('\x1b').entries()) {
    const [sequence = '', parameter = ''] = i === 0 ? [] : (/^\[(\d+)m/.exec(part) ?? []);
    const next = i === 0 ? name : CLASSES[parameter];
    if (next === undefined) throw new Error(`the picture cannot show ${JSON.stringify(line)}`);
    name = next;
    for (let rest = part.slice(sequence.length); rest !== '';) {
      if (column === COLUMNS) rows.push('');
      column %= COLUMNS;
      const text = rest.slice(0, COLUMNS - column);
      rows[rows.length - 1] += name === '' ? escaped(text) : `<tspan class="${name}">${escaped(text)}</tspan>`;
      column += text.length;
      rest = rest.slice(text.length);
    }
  }
  return rows;
}

/** The commands up to the short forms, and their output. The first output is left out, because it only tells what to try next. */
export function shownLines(outputs: ReadonlyMap<string, string>): string[] {
  const end = [...outputs.keys()].findIndex((line) => line.startsWith('ottla topics'));
  return [...outputs].slice(1, end).flatMap(([line, output]) => `$ ${line}\n${output}`.trimEnd().split('\n'));
}

export function pictureOf(outputs: ReadonlyMap<string, string>): string {
  const rows = shownLines(outputs).flatMap(rowsOf);
  const height = rows.length * LINE + 2 * PADDING;
  const shapes = [
    `<rect width="${WIDTH}" height="${height}" rx="8" fill="#161b22"/>`,
    ...rows.map((row, i) => `<text x="${PADDING}" y="${PADDING + (i + 1) * LINE - 5}">${row}</text>`),
  ];
  const size = `width="${WIDTH}" height="${height}" viewBox="0 0 ${WIDTH} ${height}"`;
  return `<svg xmlns="http://www.w3.org/2000/svg" ${size} xml:space="preserve">\n<style>${STYLE}</style>\n${shapes.join('\n')}\n</svg>\n`;
}
