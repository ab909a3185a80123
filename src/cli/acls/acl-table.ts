/** Formats ACLs for a terminal. */

import { type Acl, operationOption } from '../../client/admin/security/acls.ts';
import { getOrInsert } from '../../common/base/get-or-insert.ts';
import { safeLine } from '../../common/base/text/escape.ts';
import { displayWidth } from '../framework/display-width.ts';
import { wrapText } from '../framework/message-layout.ts';
import { terminalTable } from '../terminal/terminal.ts';
import { aclJson } from './acl-text.ts';

/** The ACLs that differ only in their operations. */
interface Row {
  readonly resource: string;
  readonly principal: string;
  readonly access: string;
  readonly operations: string[];
  readonly host: string;
}

export function resourceText(acl: Acl): string {
  const { resourceType, resourceName, patternType } = aclJson(acl);
  const type = resourceType.toLowerCase().replace('_', ' ');
  if (patternType === 'PREFIXED') return `${type} ${safeLine(resourceName)}* (prefix)`;
  if (resourceName === '*') return `every ${type}`;
  return resourceType === 'CLUSTER' ? type : `${type} ${safeLine(resourceName)}`;
}

function rowsOf(acls: readonly Acl[]): Row[] {
  const rows = new Map<string, Row>();
  for (const acl of acls) {
    const { principal, host, operation, permissionType } = aclJson(acl);
    const row = {
      resource: resourceText(acl),
      principal: safeLine(principal),
      access: permissionType.toLowerCase(),
      host: safeLine(host),
    };
    const key = Object.values(row).join('\t');
    getOrInsert(rows, key, () => ({ ...row, operations: [] })).operations.push(operationOption(operation));
  }
  for (const { operations } of rows.values()) operations.sort();
  return [...rows].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, row]) => row);
}

/** One block per resource, with a line for each row. */
function blocksOf(rows: readonly Row[], columns: number): string {
  const lines = rows.flatMap(({ resource, principal, access, operations, host }, i) => {
    const text = `${access} ${principal}${host === '*' ? '' : ` from ${host}`}: ${operations.join(', ')}`;
    const indented = `  ${wrapText(text, Math.max(columns - 4, 1)).replaceAll('\n', '\n    ')}`;
    return resource === rows[i - 1]?.resource ? [indented] : [resource, indented];
  });
  return `${lines.join('\n')}\n`;
}

/**
 * Formats ACLs as a table. If the terminal is too narrow, it prints one block per resource instead, because a truncated
 * name or a dropped column would misrepresent an ACL.
 */
export async function aclTable(acls: readonly Acl[], columns: number): Promise<string> {
  const rows = rowsOf(acls);
  const columnCount = rows.every(({ host }) => host === '*') ? 4 : 5;
  const table = await terminalTable(
    ['Resource', 'Principal', 'Access', 'Operations', 'From host'].slice(0, columnCount),
    rows.map((row) => [row.resource, row.principal, row.access, row.operations.join(', '), row.host]),
    Infinity,
  );
  return table.split('\n').every((line) => displayWidth(line) <= columns) ? table : blocksOf(rows, columns);
}
