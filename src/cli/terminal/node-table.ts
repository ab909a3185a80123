/** The table of nodes that every command prints on a terminal. */
import type { ReplicaCounts, WithInternal } from '../../admin/inspect/replica-counter.ts';
import { pluralize } from '../../common/base/text/counts.ts';
import { wrapText } from '../framework/message-layout.ts';
import type { TableColumn } from './table-width.ts';
import { type Cell, terminalTable } from './terminal.ts';

type Known<T> = T | null | undefined;

/** The partitions that a broker leads, follows, and has an out-of-sync replica of. */
export type RowCounts = Readonly<Record<'leads' | 'follows' | 'outOfSync', number>>;

export function rowCounts(counts: WithInternal<ReplicaCounts>): WithInternal<RowCounts> {
  const rename = (it: ReplicaCounts) => ({
    leads: it.partitionsLed,
    follows: it.partitionsFollowed,
    outOfSync: it.partitionsOutOfSync,
  });
  return { ...rename(counts), internal: rename(counts.internal) };
}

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
  /** The part of these counts that belongs to internal topics. */
  readonly internal?: Known<RowCounts>;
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

const userCount = (field: keyof RowCounts) => (node: NodeRow) =>
  node[field] && node[field] - (node.internal?.[field] ?? 0);

function internalNote(nodes: readonly NodeRow[]): string {
  const total = (field: keyof RowCounts) => nodes.reduce((sum, { internal }) => sum + (internal?.[field] ?? 0), 0);
  if (total('leads') + total('follows') === 0) return '';
  const followers = total('follows') > 0 ? ` and ${pluralize(total('follows'), 'follower')}` : '';
  const outOfSync = total('outOfSync') > 0 ? ` (${total('outOfSync')} out of sync)` : '';
  return `Internal topics have another ${pluralize(total('leads'), 'leader')}${followers}${outOfSync}.\n`;
}

const COLUMNS: readonly (TableColumn & { needsPeers?: true; cell(node: NodeRow): Known<Cell | number> })[] = [
  { title: 'Node', cell: (node) => node.id },
  { title: 'Name', cell: (node) => node.name },
  { title: 'Address', cell: (node) => node.address },
  { title: 'State', cell: stateCell },
  { title: 'Roles', dropOrder: 5, cell: rolesText },
  { title: 'Rack', dropOrder: 3, cell: (node) => node.rack },
  { title: 'Leads', dropOrder: 6, cell: userCount('leads') },
  { title: 'Follows', dropOrder: 4, needsPeers: true, cell: userCount('follows') },
  { title: 'Out of sync', needsPeers: true, cell: userCount('outOfSync') },
  { title: 'Metadata lag', dropOrder: 2, needsPeers: true, cell: (node) => node.metadataLag },
  { title: 'PID', dropOrder: 1, cell: (node) => node.pid },
];

/** A column for which no node has a value is left out, as are those about replication for a single node. */
export async function nodeTable(nodes: readonly NodeRow[], width: number): Promise<string> {
  const columns = COLUMNS.filter(
    ({ cell, needsPeers }) => (!needsPeers || nodes.length > 1) && nodes.some((node) => (cell(node) ?? '') !== ''),
  );
  const rows = nodes.map((node) =>
    columns.map(({ cell }) => cell(node) ?? '').map((cell) => (typeof cell === 'number' ? String(cell) : cell)),
  );
  return (await terminalTable(columns, rows, width)) + wrapText(internalNote(nodes), width);
}
