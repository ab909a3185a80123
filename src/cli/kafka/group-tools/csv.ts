/** One line of a CSV plan for resetting offsets. `--export` writes such plans and `--from-file` reads them. */
import { illegalArgument, JavaException } from '../../java/errors.ts';

export interface PlannedOffset {
  readonly group: string;
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

// Jackson's CSV generator quotes a string that is longer than this or has a character below '-'.
const MAX_UNQUOTED_LENGTH = 24;

/**
 * Matches a name that a spreadsheet would evaluate as a formula (CSV injection), even after apostrophes. One more
 * apostrophe escapes it.
 */
const FORMULA = /^'*(?:[\t\r\n]|\s*[=+\-@\uff1d\uff0b\uff0d\uff20])/;
/** Many spreadsheets split an unquoted string at its semicolons. */
const FORMULA_AFTER_SEMICOLON = /;[=\-@]/;

/** Writes a name as one cell that is text to a spreadsheet. {@link unescapeCell} reverses it. */
function escapeCell(name: string): string {
  const text = FORMULA.test(name) ? `'${name}` : name;
  const needsQuotes =
    text.length > MAX_UNQUOTED_LENGTH || [...text].some((char) => char < '-') || FORMULA_AFTER_SEMICOLON.test(text);
  return needsQuotes ? `"${text.replaceAll('"', '""')}"` : text;
}

function unescapeCell(cell: string): string {
  return cell.startsWith("'") && FORMULA.test(cell) ? cell.slice(1) : cell;
}

/** Formats one line of a plan, with its line end. The group is omitted in a plan for a single group. */
export function csvLine(planned: PlannedOffset, withGroup: boolean): string {
  const { group, topic, partition, offset } = planned;
  return `${withGroup ? `${escapeCell(group)},` : ''}${escapeCell(topic)},${partition},${offset}\n`;
}

/**
 * Reads a plan. Lines are `group,topic,partition,offset`. For a single group they may also be `topic,partition,offset`; the first
 * line decides. Missing fields at the end of a line are empty or 0. Throws JavaException.
 */
export function parsePlan(text: string, groups: readonly string[], warn?: (problem: string) => void): PlannedOffset[] {
  const lines = splitLines(text);
  const [group] = groups;
  const omitsGroup =
    groups.length === 1 && group !== undefined && (lines.length === 0 || parsesWithoutGroup(lines[0] ?? ''));
  const offsetColumn = (omitsGroup ? RECORD_NO_GROUP : RECORD_WITH_GROUP).columns - 1;
  const incomplete = lines.find((line) => line.includes(',') && !splitCells(line)[offsetColumn]?.text.trim());
  if (incomplete !== undefined) {
    const form = `${omitsGroup ? '' : 'group,'}topic,partition,offset`;
    warn?.(
      `has no offset in the line ${JSON.stringify(incomplete.slice(0, 200))}, read as ${form}; a missing number counts as 0`,
    );
  }
  if (omitsGroup) return lines.map((line) => ({ group, ...readLine(line, RECORD_NO_GROUP).fields }));
  return lines.map((line) => {
    const { first, fields } = readLine(line, RECORD_WITH_GROUP);
    return { group: unescapeCell(first), ...fields };
  });
}

/** A line: its cells, of which a quoted one may have line breaks. */
const LINE = /(?:(?<=^|[,\r\n])"[^"]*(?:""[^"]*)*"|[^\r\n,]+|,)+/g;

/** The lines with content. Editors and spreadsheets add empty lines and rows of commas. */
function splitLines(text: string): string[] {
  const lines = (text.match(LINE) ?? []).filter((line) => /[^\s,]/.test(line));
  if (lines.length === 0 && !text.includes('\n')) {
    throw new JavaException(
      'com.fasterxml.jackson.databind.exc.MismatchedInputException',
      'No content to map due to end-of-input\n at [Source: (StringReader); line: UNKNOWN, column: UNKNOWN]',
    );
  }
  const other = lines.find((line) => !line.includes(',') && /[;\t]/.test(line));
  if (other === undefined) return lines;
  throw illegalArgument(
    `The fields of the plan are separated by ${other.includes(';') ? 'semicolons' : 'tabs'}; use commas`,
  );
}

const CLASSES = 'org.apache.kafka.tools.consumer.group.CsvUtils$CsvRecord';
const RECORD_NO_GROUP = { columns: 3, className: `${CLASSES}NoGroup` };
const RECORD_WITH_GROUP = { columns: 4, className: `${CLASSES}WithGroup` };
type RecordKind = typeof RECORD_NO_GROUP;

function parsesWithoutGroup(line: string): boolean {
  try {
    readLine(line, RECORD_NO_GROUP);
    return true;
  } catch (error) {
    if (error instanceof JavaException) return false;
    throw error;
  }
}

interface Cell {
  readonly text: string;
  /** The position of the cell in its line, from 1. */
  readonly column: number;
}

function readLine(line: string, kind: RecordKind) {
  const cells = splitCells(line);
  const extra = cells[kind.columns];
  // One comma at the end is allowed.
  if (extra !== undefined && (extra.text.trim() !== '' || cells.length > kind.columns + 1)) {
    const value = `(value #${kind.columns} (${extra.text.length} chars) "${extra.text}")`;
    throw new JavaException(
      'com.fasterxml.jackson.dataformat.csv.CsvReadException',
      `Too many entries: expected at most ${kind.columns} ${value}${sourceLocation(extra.column)}`,
    );
  }
  const at = kind.columns - 3;
  const fields = {
    topic: unescapeCell(cells[at]?.text.trim() ?? ''),
    partition: integer(cells[at + 1], 'partition', 'int', kind),
    offset: integer(cells[at + 2], 'offset', 'long', kind),
  };
  return { first: cells[0]?.text ?? '', fields };
}

function sourceLocation(column: number): string {
  return `\n at [Source: (StringReader); line: 1, column: ${column}]`;
}

function integer(cell: Cell | undefined, name: string, type: 'int' | 'long', kind: RecordKind): number {
  const text = cell?.text.trim() ?? '';
  if (text === '' || text === 'null') return 0;
  const value = /^[-+]?\d+$/.test(text) ? Number(text) : Number.NaN;
  if (type === 'int' ? (value | 0) === value : Number.isSafeInteger(value)) return value + 0;
  if (type === 'long' && Math.abs(value) <= 2 ** 63)
    throw illegalArgument(`The offset ${text} is beyond the limit of ${Number.MAX_SAFE_INTEGER}`);
  const where = `${sourceLocation(cell?.column ?? 1)} (through reference chain: ${kind.className}["${name}"])`;
  throw new JavaException(
    'com.fasterxml.jackson.databind.exc.InvalidFormatException',
    `Cannot deserialize value of type \`${type}\` from String "${text}": not a valid \`${type}\` value${where}`,
  );
}

function splitCells(line: string): Cell[] {
  const cells: Cell[] = [];
  for (let at = 0; at <= line.length;) {
    if (line[at] === '"') {
      const { text, end } = quotedCell(line, at);
      cells.push({ text, column: at + 1 });
      at = end + 1;
      continue;
    }
    const comma = line.indexOf(',', at);
    const end = comma < 0 ? line.length : comma;
    cells.push({ text: line.slice(at, end), column: at + 1 });
    at = end + 1;
  }
  return cells;
}

function quotedCell(line: string, start: number): { text: string; end: number } {
  let text = '';
  for (let at = start + 1; at < line.length; at++) {
    if (line[at] !== '"') text += line[at];
    else if (line[at + 1] === '"') {
      text += '"';
      at++;
    } else return { text, end: endOfCell(line, at + 1) };
  }
  throw new JavaException(
    'com.fasterxml.jackson.core.JsonParseException',
    `Missing closing quote for value${sourceLocation(line.length + 1)}`,
  );
}

/** Only whitespace is allowed between a closing quote and the next comma. */
function endOfCell(line: string, start: number): number {
  let end = start;
  while (end < line.length && line.charCodeAt(end) <= 0x20) end++;
  if (end === line.length || line[end] === ',') return end;
  const expected = "Expected column separator character (',' (code 44)) or end-of-line";
  throw new JavaException(
    'com.fasterxml.jackson.core.JsonParseException',
    `Unexpected character ('${line[end]}' (code ${line.charCodeAt(end)})): ${expected}${sourceLocation(end + 2)}`,
  );
}
