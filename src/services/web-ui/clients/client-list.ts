import { isLoopback } from '../../../common/base/hosts.ts';
import type { ClientSummary, ClientsEvent } from '../api.ts';
import type { ApplicationSummary, ObservedConnection } from './api.ts';
import { programsOf } from './applications.ts';
import type { ClientsSnapshot } from './client-collector.ts';
import { limitNames } from './client-summaries.ts';

/** The limit of connections that the screen lists. */
const MAX_CLIENTS = 500;
/** The display names of the internal client kinds; `page` is the web UI. */
const INTERNAL_NAMES = { broker: 'brokers', page: 'ottla web UI and tools' } as const;

type Entry = Omit<ApplicationSummary, 'connections'> & { readonly clients: readonly ClientSummary[] };

function compare(a: string, b: string): number {
  return a === b ? 0 : a < b ? -1 : 1;
}

function instanceOf({ process, host }: ObservedConnection): string {
  if (process?.pid !== undefined) return `${process.program}, process ${process.pid}`;
  return isLoopback(host) ? 'on this machine' : `at ${host}`;
}

/** The applications with their open connections: those with errors first, then by name, ottla's own last. */
export function listClients({
  applications,
  connections,
  unresponsiveBrokers,
  isLoading,
}: ClientsSnapshot): ClientsEvent {
  const entries = applications.map(({ id, name, groups, clients }): Entry => {
    const open = clients.filter(({ isClosed }) => !isClosed);
    // Consumers read on one connection and talk to the coordinator on another one.
    const summaries = open.map(({ summary }) =>
      summary.groups.length === 0 && summary.reads.length > 0 ? { ...summary, groups: limitNames(groups) } : summary,
    );
    return { id, name, kind: 'client', programs: programsOf(open), clients: summaries };
  });
  const hasErrors = ({ clients }: Entry): number => Number(clients.some(({ errorCount }) => errorCount > 0));
  entries.sort((a, b) => hasErrors(b) - hasErrors(a) || compare(a.name, b.name) || compare(a.id, b.id));
  for (const kind of ['broker', 'page'] as const) {
    const clients = connections.flatMap(({ summary, isClosed }) => (summary.kind === kind && !isClosed ? summary : []));
    entries.push({ id: kind, name: INTERNAL_NAMES[kind], kind, programs: [], clients });
  }
  const running = entries.filter(({ clients }) => clients.length > 0);
  // One application with very many connections must not push the others out.
  const limitPerApplication = Math.max(10, Math.floor(MAX_CLIENTS / running.length));
  const total = running.reduce((sum, { clients }) => sum + clients.length, 0);
  const instances = new Map(
    connections.map((connection) => [
      `${connection.summary.nodeId} ${connection.summary.connectionId}`,
      instanceOf(connection),
    ]),
  );
  const listed: ClientSummary[] = [];
  const summaries = running.flatMap(({ clients, ...entry }): ApplicationSummary[] => {
    const visible = clients
      .toSorted((a, b) => b.errorCount - a.errorCount || a.nodeId - b.nodeId || compare(a.connectionId, b.connectionId))
      .slice(0, total <= MAX_CLIENTS ? total : Math.min(limitPerApplication, MAX_CLIENTS - listed.length));
    listed.push(...visible);
    const references = visible.map(({ nodeId, connectionId }) => ({
      nodeId,
      connectionId,
      instance: instances.get(`${nodeId} ${connectionId}`) ?? '',
    }));
    return references.length === 0 ? [] : [{ ...entry, connections: references }];
  });
  return {
    clients: listed,
    applications: summaries,
    more: total - listed.length,
    silentBrokers: unresponsiveBrokers,
    isLoading: isLoading || undefined,
  };
}
