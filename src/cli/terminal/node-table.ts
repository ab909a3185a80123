/** The table of nodes that every command prints on a terminal. */
import type { TableColumn } from './table-width.ts';
import { type Cell, terminalTable } from './terminal.ts';

type Known<T> = T | null | undefined;

export interface NodeRow {
  readonly id: Known<number>;
  readonly name?: Known<string>;
  readonly address: Known<string>;
  /** Such as `running` or `fenced, disk full`. */
  readonly state: string;
  readonly roles: readonly string[];
  readonly isActiveController?: Known<boolean>;
  readonly rack?: Known<string>;
  readonly leads?: Known<number>;
  readonly follows?: Known<number>;
  readonly outOfSync?: Known<number>;
  readonly metadataLag?: Known<number>;
  readonly pid?: Known<number>;
}

export function rolesText({ roles, isActiveController }: NodeRow): string {
  return roles.map((role) => (role === 'controller' && isActiveController ? 'active controller' : role)).join(', ');
}

function stateCell({ state }: NodeRow): Cell {
  const isDown = /^(?:stopped|offline|unreachable)/.test(state);
  return { text: state, colour: state === 'running' ? 'green' : isDown ? 'red' : 'yellow' };
}

const COLUMNS: readonly (TableColumn & { needsPeers?: true; cell(node: NodeRow): Known<Cell | number> })[] = [
  { title: 'Node', cell: (node) => node.id },
  { title: 'Name', cell: (node) => node.name },
  { title: 'Address', cell: (node) => node.address },
  { title: 'State', cell: stateCell },
  { title: 'Roles', dropOrder: 5, cell: rolesText },
  { title: 'Rack', dropOrder: 3, cell: (node) => node.rack },
  { title: 'Leads', dropOrder: 6, cell: (node) => node.leads },
  { title: 'Follows', dropOrder: 4, needsPeers: true, cell: (node) => node.follows },
  { title: 'Out of sync', needsPeers: true, cell: (node) => node.outOfSync },
  { title: 'Metadata lag', dropOrder: 2, needsPeers: true, cell: (node) => node.metadataLag },
  { title: 'PID', dropOrder: 1, cell: (node) => node.pid },
];

/** A column for which no node has a value is left out, as are those about replication for a single node. */
export function nodeTable(nodes: readonly NodeRow[], width: number): Promise<string> {
  const columns = COLUMNS.filter(
    ({ cell, needsPeers }) => (!needsPeers || nodes.length > 1) && nodes.some((node) => (cell(node) ?? '') !== ''),
  );
  const rows = nodes.map((node) =>
    columns.map(({ cell }) => cell(node) ?? '').map((cell) => (typeof cell === 'number' ? String(cell) : cell)),
  );
  return terminalTable(columns, rows, width);
}
