import type { TableColumn } from '../terminal/table-width.ts';
import { draw, terminalTable } from '../terminal/terminal.ts';
import type { ToolIo } from '../tool.ts';
import { columnWidth, MISSING } from './context.ts';

/** A column of a table, in both of its forms. */
export interface Column<T> {
  /** Kafka's header, and the least width that Kafka gives the column. */
  readonly piped: readonly [header: string, width: number];
  /** The head at a terminal; missing when a terminal does not show the column. */
  readonly shown?: string | TableColumn;
  readonly isVerbose?: true;
  readonly cell: (row: T) => string | number | undefined;
}

/** Prints Kafka's padded table to a pipe, after `lead`, and a table that fits the window to a terminal. */
export async function printColumns<T>(
  io: ToolIo,
  allColumns: readonly Column<T>[],
  rows: readonly T[],
  verbose = false,
  lead = '\n',
): Promise<void> {
  const columns = allColumns.filter(
    ({ isVerbose, shown }) => (verbose || isVerbose !== true) && (shown !== undefined || !io.terminal.stdout),
  );
  const lines = rows.map((row) => columns.map(({ cell }) => String(cell(row) ?? MISSING)));
  if (io.terminal.stdout) {
    const head = columns.map(({ shown }) => shown ?? '');
    draw(io, await terminalTable(head, lines, io.columns));
    return;
  }
  const cellsOf = (column: number) => lines.map((cells) => cells[column] ?? '');
  // The last column is not padded.
  const widths = columns.slice(0, -1).map(({ piped: [, width] }, i) => columnWidth(width, cellsOf(i)));
  io.stdout.write(lead);
  for (const cells of [columns.map(({ piped: [header] }) => header), ...lines]) {
    io.stdout.write(`${cells.map((text, i) => text.padEnd(widths[i] ?? 0)).join(' ')}\n`);
  }
}
