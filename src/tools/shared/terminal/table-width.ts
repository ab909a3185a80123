import { stripVTControlCharacters } from 'node:util';

/** A column of a table, with the ways to save space when the window is too narrow. */
export interface TableColumn {
  readonly title: string;
  /** The column may be left out; the column with the lowest number is left out first. */
  readonly leaveOut?: number;
  /** The cells may be cut: in the middle if both ends matter, or at the end. See {@link fitColumns} for the order. */
  readonly shorten?: 'middle' | 'end';
}

/** The number of blanks between two columns. */
export const COLUMN_GAP = 2;
/** Cells are not cut below this width as long as there is another way to save space. */
const SHORTENED_WIDTH = 14;
/** A column that is cut in any case claims this width before other columns are left out for it. */
const CLAIMED_WIDTH = 28;
/** The smallest width for the last step, which cuts names in the middle. */
const LEAST_WIDTH = 6;

/** East Asian characters and emoji take two columns. */
const WIDE =
  /[\u1100-\u115F\u2E80-\uA4CF\uAC00-\uD7A3\uF900-\uFAFF\uFE30-\uFE6F\uFF00-\uFF60\uFFE0-\uFFE6\u{20000}-\u{3FFFD}\p{Emoji_Presentation}]/u;
const COLOURED = new RegExp(
  `^((?:${String.fromCharCode(27)}\\[[\\d;]*m)+)(.*?)((?:${String.fromCharCode(27)}\\[[\\d;]*m)+)$`,
);

/** The width of a text at a terminal, in columns. Colour codes have no width. */
export function shownWidth(text: string): number {
  const plain = stripVTControlCharacters(text);
  if (/^[ -~]*$/.test(plain)) return plain.length;
  let width = 0;
  for (const character of plain) width += /\p{Mark}/u.test(character) ? 0 : WIDE.test(character) ? 2 : 1;
  return width;
}

/** The longest start of a text that fits into `width`. */
function startOf(characters: readonly string[], width: number): string {
  let text = '';
  let left = width;
  for (const character of characters) {
    left -= shownWidth(character);
    if (left < 0) break;
    text += character;
  }
  return text;
}

/** Cuts a text to a width and marks the cut with `…`. The colour of the text is kept. */
export function shortenTo(text: string, width: number, where: 'middle' | 'end'): string {
  if (shownWidth(text) <= width) return text;
  const [, opening = '', inner = text, closing = ''] = COLOURED.exec(text) ?? [];
  const characters = [...inner];
  const tailWidth = where === 'end' ? 0 : Math.floor((width - 1) / 2);
  const tail = [...startOf([...characters].reverse(), tailWidth)].reverse().join('');
  return `${opening}${startOf(characters, width - 1 - tailWidth)}…${tail}${closing}`;
}

/** A cut cell shows so many characters before the first one in which it differs from another. */
const CONTEXT_LENGTH = 3;

/** Cuts the texts of a column. If different texts would look the same, they are cut so that the place of their difference shows. */
export function shortenApart(texts: readonly string[], width: number, where: 'middle' | 'end'): string[] {
  const shown = texts.map((text) => shortenTo(text, width, where));
  const alike = new Map<string, number[]>();
  for (const [row, text] of shown.entries()) {
    if (text === texts[row]) continue;
    if (!alike.has(text)) alike.set(text, []);
    alike.get(text)?.push(row);
  }
  const startWidth = Math.floor(width / 4);
  for (const rows of alike.values()) {
    const own = rows.map((row) => texts[row] ?? '');
    const [first = ''] = own;
    if (width < LEAST_WIDTH || own.every((text) => text === first)) continue;
    let from = 0;
    while (own.every((text) => text[from] === first[from])) from++;
    from = Math.max(0, from - Math.min(CONTEXT_LENGTH, startWidth));
    // Half of a surrogate pair is no character.
    if ((first.codePointAt(from - 1) ?? 0) > 0xffff) from--;
    const start = `${startOf([...first.slice(0, Math.min(from, width))], startWidth)}…`;
    const rests = shortenApart(
      own.map((text) => text.slice(from)),
      width - shownWidth(start),
      'end',
    );
    for (const [i, row] of rows.entries()) shown[row] = start + rests[i];
  }
  return shown;
}

const ESCAPE = String.fromCharCode(27);
const TAB_WIDTH = 8;

/**
 * The start of a text that fills so many lines of a window; undefined when all of the text fits. Its only control characters are line
 * feeds, tabs and colour codes. A colour that is open at the cut is closed.
 */
export function startOfLines(text: string, lineCount: number, columns: number): string | undefined {
  let [lines, used, colours] = [1, 0, 0];
  for (let at = 0; at < text.length; ) {
    if (text[at] === ESCAPE) {
      at = text.indexOf('m', at) + 1 || text.length;
      colours++;
      continue;
    }
    const code = text.codePointAt(at) ?? 0;
    const width = code === 0x09 ? TAB_WIDTH : code > 0xff && WIDE.test(String.fromCodePoint(code)) ? 2 : 1;
    used += width;
    if (code === 0x0a || used > columns) {
      if (++lines > lineCount) return text.slice(0, at) + (colours % 2 === 1 ? `${ESCAPE}[0m` : '');
      used = code === 0x0a ? 0 : width;
    }
    at += code > 0xffff ? 2 : 1;
  }
  return undefined;
}

/** Wraps lines between words at the width of the window; a longer word stays whole. */
export function wrapped(text: string, columns: number): string {
  return text.replaceAll(new RegExp(`(?=.{${columns + 1}})(.{1,${columns}}) +`, 'g'), '$1\n');
}

/** Narrows the widest columns first, until all columns fit into `room`. No column gets narrower than its minimum width. */
function narrow(widths: readonly number[], minWidths: readonly number[], room: number): number[] {
  const narrowed = [...widths];
  let excess = narrowed.reduce((sum, width) => sum + width, 0) - room;
  while (excess > 0) {
    const widest = Math.max(...narrowed.filter((width, i) => width > (minWidths[i] ?? 0)));
    if (widest === Number.NEGATIVE_INFINITY) break;
    const at = narrowed.findIndex((width, i) => width === widest && width > (minWidths[i] ?? 0));
    narrowed[at] = widest - 1;
    excess--;
  }
  return narrowed;
}

/** A column together with the size of its content. */
export interface MeasuredColumn extends TableColumn {
  readonly index: number;
  /** The width of its widest cell or title. */
  readonly width: number;
  /** True for numbers, which are never cut. */
  readonly isNumeric: boolean;
}

const total = (columns: readonly MeasuredColumn[]) => columns.reduce((sum, { width }) => sum + width, 0);

/**
 * Chooses the columns of a table and their widths, so that a row fits into one line of the window. The optional columns give way in
 * their order: each is first cut, if it may be, and then left out. Then the other cells that may be cut are cut, and at last the names.
 */
export function fitColumns<Column extends MeasuredColumn>(
  columns: readonly Column[],
  windowWidth: number,
): readonly Column[] {
  let shown = columns;
  const room = () => windowWidth - COLUMN_GAP * (shown.length - 1);
  const leastWidth = ({ width, title }: Column, least: number) => Math.min(width, Math.max(least, title.length));
  const narrowed = (minWidthOf: (column: Column) => number) => {
    const widths = narrow(
      shown.map(({ width }) => width),
      shown.map(minWidthOf),
      room(),
    );
    return shown.map((column, i) => ({ ...column, width: widths[i] ?? column.width }));
  };
  const rankOf = ({ leaveOut }: Column) => leaveOut ?? Number.MAX_SAFE_INTEGER;
  const isCutAnyway = (column: Column) => {
    const kept = columns.filter((other) => other.index === column.index || rankOf(other) >= rankOf(column));
    return total(kept) + COLUMN_GAP * (kept.length - 1) > windowWidth;
  };
  const optional = columns.filter(({ leaveOut }) => leaveOut !== undefined).sort((a, b) => rankOf(a) - rankOf(b));
  for (const next of optional) {
    const tried = narrowed((column) => {
      if (column.shorten === undefined) return column.width;
      if (column.index === next.index) return leastWidth(column, SHORTENED_WIDTH);
      return isCutAnyway(column) ? leastWidth(column, CLAIMED_WIDTH) : column.width;
    });
    if (total(tried) <= room()) return tried;
    shown = shown.filter(({ index }) => index !== next.index);
  }
  shown = narrowed((column) => (column.shorten === undefined ? column.width : leastWidth(column, SHORTENED_WIDTH)));
  return narrowed((column) => (column.isNumeric ? column.width : leastWidth(column, LEAST_WIDTH)));
}

/** Breaks a text into lines of at most `width` characters; a longer word gets its own line. */
export function wrappedLines(text: string, width: number): string[] {
  const lines: string[] = [];
  for (const word of text.split(' ')) {
    const last = lines.at(-1);
    if (last !== undefined && last.length + 1 + word.length <= width) lines[lines.length - 1] = `${last} ${word}`;
    else lines.push(word);
  }
  return lines;
}

/** Formats rows for a pipe: each column is as wide as its longest cell. */
export function plainTable(rows: readonly (readonly string[])[]): string {
  const widths = (rows[0] ?? []).map((_, i) => rows.reduce((widest, row) => Math.max(widest, row[i]?.length ?? 0), 0));
  const lines = rows.map((row) =>
    row.map((cell, i) => (i === row.length - 1 ? cell : cell.padEnd(widths[i] ?? 0))).join('  '),
  );
  return lines.map((line) => `${line.trimEnd()}\n`).join('');
}
