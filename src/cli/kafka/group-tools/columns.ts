import type { GroupDescription } from '../../../client/admin/groups/describe-groups.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import type { CommandContext } from '../../framework/context.ts';
import type { TableColumn } from '../../terminal/table-width.ts';
import { COLUMN_GAP } from '../../terminal/table-width.ts';
import { type Cell, loadChalk, printColoured, writeTable } from '../../terminal/terminal.ts';
import { columnWidth, MISSING } from './context.ts';

/** A table column, with its layout for a pipe (as in Kafka's tool) and for a terminal. */
export interface Column<T> {
  /** Kafka's header, and the least width that Kafka gives the column. A fixed column does not grow with its cells. */
  readonly piped: readonly [header: string, width: number, growth?: 'fixed'];
  /** How it saves space on a terminal, where it also has Kafka's header; undefined hides the column there. */
  readonly terminal?: Omit<TableColumn, 'title'>;
  readonly isVerbose?: true;
  readonly cell: (row: T) => string | number | undefined;
  readonly isHighlighted?: (row: T) => boolean;
}

/** The width of a terminal's table in which nothing is dropped or truncated. */
export function fullWidthOf<T>(columns: readonly Column<T>[], rows: readonly T[], verbose: boolean): number {
  return columns
    .filter(({ isVerbose }) => verbose || !isVerbose)
    .map(({ piped: [header], cell }) => columnWidth(header.length, rows, (row) => String(cell(row) ?? MISSING)))
    .reduce((sum, width) => sum + COLUMN_GAP + width);
}

/** Prints Kafka's padded table to a pipe, after `prefix`. A terminal gets a table that fits its width. */
export async function printColumns<T>(
  io: CommandContext,
  allColumns: readonly Column<T>[],
  rows: readonly T[],
  verbose = false,
  prefix = '\n',
): Promise<void> {
  const columns = allColumns.filter(
    ({ isVerbose, terminal }) => (verbose || isVerbose !== true) && (terminal !== undefined || !io.terminal.stdout),
  );
  const textOf = ({ cell }: Column<T>, row: T) => String(cell(row) ?? MISSING);
  if (io.terminal.stdout) {
    const headers = columns.map(({ piped: [title], terminal }) => ({ title, ...terminal }));
    const cells = rows.map((row) =>
      columns.map(
        (column): Cell =>
          column.isHighlighted?.(row) ? { text: textOf(column, row), colour: 'yellow' } : textOf(column, row),
      ),
    );
    await writeTable(io, headers, cells);
    return;
  }
  const lines = rows.map((row) => columns.map((column) => textOf(column, row)));
  // The last column is not padded.
  const widths = columns
    .slice(0, -1)
    .map(({ piped: [, width, growth] }, i) =>
      growth === 'fixed' ? width : columnWidth(width, lines, (cells) => cells[i] ?? ''),
    );
  io.stdout.write(prefix);
  for (const cells of [columns.map(({ piped: [header] }) => header), ...lines]) {
    io.stdout.write(`${cells.map((text, i) => text.padEnd(widths[i] ?? 0)).join(' ')}\n`);
  }
}

/** Prints the table of one group. A pipe gets the group in each row, a terminal gets it as a heading. */
export async function printGroupTable<T>(
  io: CommandContext,
  { groupId, state }: GroupDescription,
  columns: readonly Column<T>[],
  rows: readonly T[],
  verbose: boolean,
): Promise<void> {
  if (io.terminal.stdout)
    printColoured(io, `\nGROUP: ${(await loadChalk()).bold(safeLine(groupId))}  STATE: ${state}\n`);
  await printColumns(io, [{ piped: ['GROUP', 15], cell: () => groupId }, ...columns], rows, verbose);
}
