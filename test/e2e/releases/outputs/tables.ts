/** Records piped tables, and compares them. A later release may rename a column, but not add, move or remove one. */

/** Rows of cells; the first row is the header. */
type Table = readonly (readonly string[])[];

/** The columns that differ between runs, with their placeholders. */
const VARIABLE_COLUMNS: Readonly<Record<string, string>> = {
  pid: '<number>',
  'metadata lag': '<number>',
  size: '<size>',
};
const PLACEHOLDERS: Readonly<Record<string, RegExp>> = { '<number>': /^\d+$/, '<size>': /^[\d.]+ \w*B$/ };
/** The cells of these columns are recorded after a `~`. Their words may change, but their numbers must stay. */
const PROSE_COLUMNS: ReadonlySet<string> = new Set(['kept', 'read by', 'verdict', 'change']);

/** Finds the tables in a text: two or more lines in a row, whose cells are at least two spaces apart. */
export function tablesIn(text: string): Table[] {
  const blocks = text.match(/(?:^.*\S {2,}\S.*\n){2,}/gm) ?? [];
  // A list of `Label:  value` is prose.
  return blocks
    .filter((block) => !/^\w+: {2}/.test(block))
    .map((block) =>
      block
        .trimEnd()
        .split('\n')
        .map((line) => line.trim().split(/ {2,}/)),
    );
}

export function isOnlyTable(text: string): boolean {
  return tablesIn(text)[0]?.length === text.split('\n').length - 1;
}

/** The tables of a text without the prose around them, and with placeholders. */
export function maskTables(text: string): string {
  const masked = tablesIn(text).map(([header = [], ...rows]) => {
    const mask = (cell: string, column: number): string => {
      const name = header[column]?.toLowerCase() ?? '';
      // A stopped node has no pid.
      if (name === 'pid' && cell === '-') return cell;
      return VARIABLE_COLUMNS[name] ?? (PROSE_COLUMNS.has(name) ? `~${cell}` : cell);
    };
    const table = [header, ...rows.map((row) => row.map(mask))];
    const pad = (cell: string, column: number) =>
      cell.padEnd(Math.max(...table.map((row) => row[column]?.length ?? 0)));
    return table.map((row) => `${row.map(pad).join('  ').trimEnd()}\n`).join('');
  });
  return masked.join('\n');
}

function cellMatches(recorded: string, actual = ''): boolean {
  if (!recorded.startsWith('~')) return PLACEHOLDERS[recorded]?.test(actual) ?? recorded === actual;
  const numbersIn = (cell: string): string[] => cell.match(/\d+/g) ?? [];
  return actual !== '' && numbersIn(recorded).every((number) => numbersIn(actual).includes(number));
}

function tableMatches([header = [], ...rows]: Table, [actualHeader = [], ...actualRows]: Table): boolean {
  const names = actualHeader.map((name) => name.toLowerCase());
  return (
    names.length === header.length &&
    header.every((name, column) => [column, -1].includes(names.indexOf(name.toLowerCase()))) &&
    actualRows.length === rows.length &&
    rows.every((row, i) => row.every((cell, column) => cellMatches(cell, actualRows[i]?.[column])))
  );
}

export function tablesMatch(recorded: string, actual: string): boolean {
  const [before, after] = [tablesIn(recorded), tablesIn(actual)];
  return before.length === after.length && before.every((table, i) => tableMatches(table, after[i] ?? []));
}
