/** The pickers and columns of a record list as URL parameters. The browser uses this, too. */
import { formatField, parseField } from '../../../admin/inspect/search/field-names.ts';
import type { ListOptions } from './api.ts';

export const MAX_COLUMNS = 10;
export const MAX_COLUMN_NAME_LENGTH = 250;

function normalizeName(name: string): string {
  const field = parseField(name);
  return field === undefined ? name : formatField(field);
}

export function readListOptions(parameters: URLSearchParams): ListOptions {
  return {
    topic: parameters.get('topic') ?? '',
    partition: parameters.get('partition') ?? '',
    start: parameters.get('start') ?? '',
    columns: parameters.getAll('column').map(normalizeName),
    hiddenColumns: parameters.getAll('hide').map(normalizeName),
  };
}

export function listParameters({ topic, partition, start, columns, hiddenColumns }: ListOptions): URLSearchParams {
  const parameters = new URLSearchParams(
    Object.entries({ topic, partition, start }).filter(([, value]) => value !== ''),
  );
  for (const name of columns) parameters.append('column', name);
  for (const name of hiddenColumns) parameters.append('hide', name);
  return parameters;
}
