import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { getJson } from '../../../http/client.ts';
import type { WebUiContext } from '../context.ts';
import { LagMonitor, type LagSnapshot } from '../flow/lag-monitor.ts';
import type { ConnectionsResponse, ObservedConnection } from './api.ts';
import { type Application, findApplications } from './applications.ts';
import { ConnectionTracker } from './connection-tracker.ts';
import { RefreshingCache } from './refreshing-cache.ts';
import type { RequestTap } from './request-tap.ts';

const PEER_TIMEOUT_MS = 3000;

/** The clients and groups of the whole cluster at one point in time. */
export interface ClientsSnapshot {
  readonly connections: readonly ObservedConnection[];
  /** Without the connections of brokers and of ottla itself. */
  readonly applications: readonly Application[];
  /** Undefined until the coordinators have responded. */
  readonly lagSnapshot: LagSnapshot | undefined;
  /** The reason why `lagSnapshot` is missing or stale. */
  readonly error: unknown;
  readonly unresponsiveBrokers: readonly number[];
  /** True while the first list of a broker's connections is on its way. */
  readonly isLoading: boolean;
}

const collectors = new WeakMap<WebUiContext, ClientCollector>();

/** Collects the connections of all brokers and the groups on demand, for the Flow and Clients screens. */
export class ClientCollector {
  readonly #context: WebUiContext;
  readonly #localTracker: ConnectionTracker | undefined;
  readonly #brokers = new Map<number, RefreshingCache<readonly ObservedConnection[] | null>>();
  readonly #lagSnapshot: RefreshingCache<LagSnapshot>;
  /** The request interceptor that tracks the errors of this broker's clients. */
  tap: RequestTap | undefined;
  /**
   * The number of browsers that show client errors. While there is one, all brokers scan their responses for errors.
   */
  errorViewerCount = 0;

  static of(context: WebUiContext): ClientCollector {
    const collector = collectors.get(context) ?? new ClientCollector(context);
    collectors.set(context, collector);
    return collector;
  }

  private constructor(context: WebUiContext) {
    const { broker, clock } = context;
    const groups = new LagMonitor(context);
    this.#context = context;
    this.#localTracker = broker && new ConnectionTracker(context, broker);
    this.#lagSnapshot = new RefreshingCache(clock, () => groups.read());
  }

  async localConnections(): Promise<ObservedConnection[]> {
    return (await this.#localTracker?.poll(this.tap)) ?? [];
  }

  /** Waits for the initial data, so that a new browser does not get a partial view. */
  async warmUp(): Promise<void> {
    await Promise.all([this.#lagSnapshot, ...this.#sources().values()].map((source) => source.warmUp()));
  }

  async collect(): Promise<ClientsSnapshot> {
    const [lagSnapshot, ...responses] = await Promise.all([
      this.#lagSnapshot.get(),
      ...[...this.#sources()].map(async ([nodeId, source]) => {
        const found = await source.get();
        return { nodeId, brokerConnections: found === undefined && source.error !== undefined ? null : found };
      }),
    ]);
    const connections = responses.flatMap(({ brokerConnections }) => brokerConnections ?? []);
    const groups = lagSnapshot?.groups ?? [];
    const applications = findApplications(
      connections.filter(({ summary }) => summary.kind === 'client'),
      groups.flatMap(({ members }) => members),
      new Map(groups.map(({ groupId, reads }) => [groupId, reads.map(({ topic }) => topic)])),
    );
    const unresponsiveBrokers = responses.flatMap(({ nodeId, brokerConnections }) =>
      brokerConnections === null ? nodeId : [],
    );
    const isLoading = responses.some(({ brokerConnections }) => brokerConnections === undefined);
    return { connections, applications, lagSnapshot, error: this.#lagSnapshot.error, unresponsiveBrokers, isLoading };
  }

  #sources(): ReadonlyMap<number, RefreshingCache<readonly ObservedConnection[] | null>> {
    const { broker, clock } = this.#context;
    const ids = broker === undefined ? [] : [broker.node.nodeId, ...broker.metadata.brokers.keys()];
    for (const id of this.#brokers.keys()) if (!ids.includes(id)) this.#brokers.delete(id);
    for (const id of ids)
      getOrInsert(this.#brokers, id, () => new RefreshingCache(clock, () => this.#connectionsOf(id)));
    return this.#brokers;
  }

  async #connectionsOf(nodeId: number): Promise<readonly ObservedConnection[] | null> {
    if (nodeId === this.#context.broker?.node.nodeId) return this.localConnections();
    const target = this.#context.httpTargetOf(nodeId);
    const path = `/_/connections${this.errorViewerCount > 0 ? '?errors' : ''}`;
    const response = target && (await getJson(target, path, PEER_TIMEOUT_MS));
    return (response?.json as ConnectionsResponse | undefined)?.connections ?? null;
  }
}
