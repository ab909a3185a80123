import { stripVTControlCharacters } from 'node:util';
import { groupBy } from '../../common/base/get-or-insert.ts';
import { displayWidth, WIDE } from '../framework/display-width.ts';

/** A column of a table, with the ways to save space when the window is too narrow. */
export interface TableColumn {
  readonly title: string;
  /** If set, the column may be dropped, lowest number first. */
  readonly dropOrder?: number;
  /**
   * If set, cells may be truncated: in the middle if both ends matter, or at the end. See {@link fitColumns} for the
   * order.
   */
  readonly shorten?: 'middle' | 'end';
}

/** The number of spaces between two columns. */
export const COLUMN_GAP = 2;
/** Cells are not truncated below this width while there is another way to save space. */
const SHORTENED_WIDTH = 14;
/** A column that must be truncated anyway shrinks to this width before other columns are dropped for it. */
const RESERVED_WIDTH = 28;
/** The minimum width in the last step, which truncates names in the middle. */
const MIN_WIDTH = 6;

const COLOURED = new RegExp(
  `^((?:${String.fromCharCode(27)}\\[[\\d;]*m)+)(.*?)((?:${String.fromCharCode(27)}\\[[\\d;]*m)+)$`,
);

/** The longest prefix that fits into `width`. */
function prefixThatFits(characters: readonly string[], width: number): string {
  let text = '';
  let remaining = width;
  for (const character of characters) {
    remaining -= displayWidth(character);
    if (remaining < 0) break;
    text += character;
  }
  return text;
}

/** Truncates a string to a width with `…`, keeping its colour. */
export function shortenTo(text: string, width: number, where: 'middle' | 'end'): string {
  if (displayWidth(text) <= width) return text;
  const [, opening = '', inner = text, closing = ''] = COLOURED.exec(text) ?? [];
  const characters = [...inner];
  const tailWidth = where === 'end' ? 0 : Math.floor((width - 1) / 2);
  const tail = [...prefixThatFits([...characters].reverse(), tailWidth)].reverse().join('');
  return `${opening}${prefixThatFits(characters, width - 1 - tailWidth)}…${tail}${closing}`;
}

/** A cell's text, with the positions at which it first differs from each other cell. */
interface MarkedText {
  readonly row: number;
  readonly characters: readonly string[];
  readonly positions: number[];
}

function markDifferences(texts: readonly MarkedText[]): void {
  const queue = [{ group: texts, from: 0 }];
  for (const { group, from } of queue) {
    const first = group[0]?.characters ?? [];
    let at = from;
    while (at < first.length && group.every(({ characters }) => characters[at] === first[at])) at++;
    const parts = [...groupBy(group, ({ characters }) => characters[at]).values()];
    if (parts.length === 1) continue;
    for (const { positions } of group) positions.push(at);
    queue.push(...parts.filter((part) => part.length > 1).map((part) => ({ group: part, from: at + 1 })));
  }
}

/**
 * Keeps the start, the end and the marked positions, with as much context as fits; undefined when not even they fit.
 */
function keepAroundPositions({ characters, positions }: MarkedText, width: number): string | undefined {
  let best: string | undefined;
  for (let radius = 0; radius < width; radius++) {
    let [text, end] = ['', 0];
    for (const position of [0, ...positions, characters.length - 1]) {
      const start = position - radius > end + 1 ? position - radius : end;
      text += (start > end ? '…' : '') + characters.slice(start, position + radius + 1).join('');
      end = Math.max(end, position + radius + 1);
    }
    if (displayWidth(text) > width) break;
    best = text;
  }
  return best;
}

/**
 * Truncates the cells of a column. Different texts that would look the same are truncated so that their differences
 * stay visible.
 */
export function shortenDistinctly(texts: readonly string[], width: number, where: 'middle' | 'end'): string[] {
  const shortened = texts.map((text) => shortenTo(text, width, where));
  const ambiguousRows = [...groupBy([...shortened.keys()], (row) => shortened[row]).values()]
    .filter((rows) => rows.some((row) => texts[row] !== texts[rows[0] ?? 0]))
    .flat();
  const marked = ambiguousRows.map(
    (row): MarkedText => ({ row, characters: [...stripVTControlCharacters(texts[row] ?? '')], positions: [] }),
  );
  markDifferences(marked);
  for (const entry of marked) {
    const [, opening = '', , closing = ''] = COLOURED.exec(texts[entry.row] ?? '') ?? [];
    const text = keepAroundPositions(entry, width);
    if (text !== undefined) shortened[entry.row] = opening + text + closing;
  }
  return shortened;
}

const ESCAPE = String.fromCharCode(27);
const TAB_WIDTH = 8;

/**
 * Truncates a string to `lineCount` terminal lines; undefined when all of it fits. Its only control characters must be
 * line feeds, tabs and colour codes. A colour left open by the truncation is reset.
 */
export function truncateToLines(text: string, lineCount: number, columns: number): string | undefined {
  let [lines, used, colours] = [1, 0, 0];
  for (let at = 0; at < text.length;) {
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

/**
 * Narrows the widest columns first, until all fit into `availableWidth`. No column gets narrower than its minimum
 * width.
 */
function narrow(widths: readonly number[], minWidths: readonly number[], availableWidth: number): number[] {
  const narrowed = [...widths];
  let excess = narrowed.reduce((sum, width) => sum + width, 0) - availableWidth;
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
  /** True for numbers, which are never truncated. */
  readonly isNumeric: boolean;
}

const totalWidth = (columns: readonly MeasuredColumn[]) => columns.reduce((sum, { width }) => sum + width, 0);

/**
 * Chooses the columns of a table and their widths, so that a row fits into one terminal line. Each optional column, in
 * order, is first truncated if allowed, and then dropped. Then the other truncatable columns are truncated, and finally
 * the names.
 */
export function fitColumns<Column extends MeasuredColumn>(
  columns: readonly Column[],
  windowWidth: number,
): readonly Column[] {
  let visible = columns;
  const availableWidth = () => windowWidth - COLUMN_GAP * (visible.length - 1);
  const clampedWidth = ({ width, title }: Column, minimum: number) => Math.min(width, Math.max(minimum, title.length));
  const narrowed = (minWidthOf: (column: Column) => number) => {
    const widths = narrow(
      visible.map(({ width }) => width),
      visible.map(minWidthOf),
      availableWidth(),
    );
    return visible.map((column, i) => ({ ...column, width: widths[i] ?? column.width }));
  };
  const rankOf = ({ dropOrder }: Column) => dropOrder ?? Number.MAX_SAFE_INTEGER;
  const mustTruncate = (column: Column) => {
    const kept = columns.filter((other) => other.index === column.index || rankOf(other) >= rankOf(column));
    return totalWidth(kept) + COLUMN_GAP * (kept.length - 1) > windowWidth;
  };
  const optional = columns.filter(({ dropOrder }) => dropOrder !== undefined).sort((a, b) => rankOf(a) - rankOf(b));
  for (const next of optional) {
    const candidate = narrowed((column) => {
      if (column.shorten === undefined) return column.width;
      if (column.index === next.index) return clampedWidth(column, SHORTENED_WIDTH);
      return mustTruncate(column) ? clampedWidth(column, RESERVED_WIDTH) : column.width;
    });
    if (totalWidth(candidate) <= availableWidth()) return candidate;
    visible = visible.filter(({ index }) => index !== next.index);
  }
  visible = narrowed((column) => (column.shorten === undefined ? column.width : clampedWidth(column, SHORTENED_WIDTH)));
  return narrowed((column) => (column.isNumeric ? column.width : clampedWidth(column, MIN_WIDTH)));
}

/** Formats rows for a pipe: each column is as wide as its longest cell. */
export function plainTable(rows: readonly (readonly string[])[]): string {
  const widths = (rows[0] ?? []).map((_, i) => rows.reduce((widest, row) => Math.max(widest, row[i]?.length ?? 0), 0));
  const lines = rows.map((row) =>
    row.map((cell, i) => (i === row.length - 1 ? cell : cell.padEnd(widths[i] ?? 0))).join('  '),
  );
  return lines.map((line) => `${line.trimEnd()}\n`).join('');
}
