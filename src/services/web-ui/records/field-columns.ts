/** Chooses the field columns of a record list, and reads their cells. */
import type { QueriedRecord } from '../../../admin/inspect/search/conditions.ts';
import { ANY_MEMBER, type Field, formatField, parseField } from '../../../admin/inspect/search/field-names.ts';
import { testPath, withProtobufNames } from '../../../admin/inspect/search/fields.ts';
import { wildcardMatcher } from '../../../admin/inspect/wildcard.ts';
import { isNumber } from '../../../common/base/text/decimal.ts';
import { unquoted } from '../../../common/base/text/json-reader.ts';
import type { FieldCell, FieldColumn, ListOptions } from '../api.ts';
import { MAX_COLUMN_NAME_LENGTH, MAX_COLUMNS } from './list-options.ts';
import { isText, truncateUtf8 } from './utf8.ts';

const MAX_CELL_LENGTH = 120;
/** Enough bytes for more characters than a cell has. */
const MAX_HEADER_BYTES = 4 * MAX_CELL_LENGTH;
/** These strings keep their quotes, because they would look like another value. */
const AMBIGUOUS_STRING = /^(?:null|true|false|)$|^\s|\s$/;

/** The fields of the search, and then the added ones. A column that cannot be shown gets a note, and fails no search. */
export function chooseColumns(
  searched: readonly Field[],
  { columns: added = [], hiddenColumns = [] }: Partial<ListOptions>,
): { readonly fields: Field[]; readonly columns: FieldColumn[]; readonly notes: string[] } {
  const searchedNames = searched.map(formatField);
  const fields: Field[] = [];
  const columns: FieldColumn[] = [];
  const notes = new Set<string>();
  for (const name of new Set([...searchedNames.filter((it) => !hiddenColumns.includes(it)), ...added])) {
    const isTooLong = name.length > MAX_COLUMN_NAME_LENGTH;
    const field = isTooLong ? undefined : parseField(name);
    if (isTooLong) notes.add(`a column's name has at most ${MAX_COLUMN_NAME_LENGTH} characters`);
    else if (field === undefined) notes.add(`column "${name}" is not a field such as value.total or header:trace`);
    else if (fields.length === MAX_COLUMNS) notes.add(`only the first ${MAX_COLUMNS} field columns are shown`);
    else {
      fields.push(field);
      columns.push({ name, isSearched: searchedNames.includes(name) });
    }
  }
  return { fields, columns, notes: [...notes] };
}

/** The values that a search for each field would compare. */
export function cellsOf(record: QueriedRecord, fields: readonly Field[]): (FieldCell | null)[] {
  const contents: Partial<Record<'key' | 'value', ReturnType<typeof contentOf>>> = {};
  return fields.map((field) => {
    if (field.part === 'header') return cellOf(headerValues(record, field.pattern));
    const content = contents[field.part] ?? contentOf(record, field.part);
    contents[field.part] = content;
    const values: string[] = [];
    for (const path of content.isProtobuf ? withProtobufNames(field.steps) : [field.steps])
      testPath(content.json, path, (json) => values.push(json) > MAX_CELL_LENGTH);
    return cellOf(values, field.steps.includes(ANY_MEMBER));
  });
}

function contentOf(record: QueriedRecord, part: 'key' | 'value') {
  const message = record.protobufJson(part);
  const json = message ?? (part === 'key' ? record.keyText : record.valueText) ?? '';
  return { json, isProtobuf: message !== undefined };
}

/** As JSON, or as hexadecimal digits after `0x`. */
function headerValues({ headers }: QueriedRecord, pattern: string): string[] {
  const isName = wildcardMatcher(pattern);
  return headers
    .filter(({ key }) => isName(key))
    .slice(0, MAX_CELL_LENGTH)
    .map(({ value }) => {
      if (value === null) return 'null';
      const head = truncateUtf8(value, MAX_HEADER_BYTES);
      return isText(head) ? JSON.stringify(head.toString()) : `0x${head.toString('hex')}`;
    });
}

function cellOf(values: readonly string[], isList = false): FieldCell | null {
  const [first] = values;
  if (first === undefined) return null;
  if (values.length === 1 && !isList) {
    if (isNumber(first)) return { text: truncate(first), kind: 'number' };
    const text = first.startsWith('"') ? truncate(unquoted(first)) : '';
    if (!AMBIGUOUS_STRING.test(text)) return { text, kind: 'string' };
  }
  return {
    text: truncate(values.join(', ').replaceAll(/\n\s*/g, '')),
    kind: first.startsWith('0x') ? 'binary' : 'json',
  };
}

/** Returns a copy, because a slice would keep the whole record in memory. */
function truncate(text: string): string {
  const isLong = text.length > MAX_CELL_LENGTH;
  return Buffer.from(isLong ? `${text.slice(0, MAX_CELL_LENGTH).replace(/[\ud800-\udbff]$/, '')}…` : text).toString();
}
