/** Looks for signs that the client of a disconnected member still runs. Other processes may have its client id too. */
import type { ClientSign } from '../../group-coordinator/disconnected-members.ts';
import type { MemberConnection } from '../../group-coordinator/group-history.ts';
import type { ConnectionInfo } from '../listeners/connection-info.ts';

/** The connections of a process that ends, or of a proxy that drops them, close within this time. */
const TOGETHER_MS = 500;
const MAX_CLIENTS = 1000;

type Connection = MemberConnection & Pick<ConnectionInfo, 'lastFetchMs' | 'fetchedPartitions'>;

function keyOf({ remoteAddress, clientId }: MemberConnection): string {
  return `${remoteAddress} ${clientId}`;
}

export class RunningClients {
  readonly #openConnections: () => Iterable<{ readonly info: Connection }>;
  /** By client: the time at which it last closed a connection that had fetched. */
  readonly #fetcherClosedMs = new Map<string, number>();

  constructor(openConnections: () => Iterable<{ readonly info: Connection }>) {
    this.#openConnections = openConnections;
  }

  onClosed(connection: Connection): void {
    if (connection.lastFetchMs < 0) return;
    if (this.#fetcherClosedMs.size >= MAX_CLIENTS) this.#fetcherClosedMs.clear();
    this.#fetcherClosedMs.set(keyOf(connection), connection.closedMs ?? 0);
  }

  /**
   * A client seems to run when it fetches the group's topics on a new connection, or has lost only its connection to
   * the coordinator. If it has lost a fetching one too, the older connections belong to other processes.
   */
  signOf(closed: MemberConnection, isSubscribedTo: (topic: string) => boolean): ClientSign {
    const { clientId, remoteAddress, closedMs = 0 } = closed;
    const hasLostAll = Math.abs((this.#fetcherClosedMs.get(keyOf(closed)) ?? -Infinity) - closedMs) < TOGETHER_MS;
    for (const { info } of this.#openConnections()) {
      if (info.clientId !== clientId || info.remoteAddress !== remoteAddress) continue;
      if (info.connectedMs < closedMs && !hasLostAll) return 'running';
      if (info.connectedMs < closedMs - TOGETHER_MS || info.lastFetchMs < 0) continue;
      // The partitions are unknown for a share fetch, and for a very large one.
      const topics = Array.from(info.fetchedPartitions, ({ topicName = '' }) => topicName);
      if (topics.length === 0 || topics.some(isSubscribedTo)) return 'running';
    }
    return hasLostAll ? 'lost-all' : 'none';
  }
}
