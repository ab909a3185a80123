import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { type EventStream, HttpError, type HttpResult, type RouteRequest } from '../../../http/route.ts';
import type { BrokerView, ConnectionView } from '../../../server/broker/broker-view.ts';
import type { ClientEvent, ClientsEvent, RequestsEvent } from '../api.ts';
import type { RouteFactory, WebUiContext } from '../context.ts';
import { LiveLoop, liveStateLoop } from '../live-loop.ts';
import type { ConnectionsResponse, RequestLogResponse } from './api.ts';
import { ClientCollector } from './client-collector.ts';
import { listClients } from './client-list.ts';
import { findConnection, summarizeConnection } from './client-summaries.ts';
import { fetchRequestLog, Lease, streamRemoteRequests } from './other-broker.ts';
import type { RequestTap } from './request-tap.ts';

const PUSH_INTERVAL_MS = 250;

/**
 * The routes of the Clients screen: the applications, and the requests of one connection. Not available for external
 * clusters.
 */
export const clientRoutes: RouteFactory = (context) => {
  const { broker } = context;
  if (broker === undefined) return [];
  const screen = new ClientsScreen(context, broker);
  return [
    { method: 'GET', path: '/_/clients/live', handle: () => screen.list() },
    { method: 'GET', path: '/_/clients/:connection/live', handle: (request) => screen.streamRequests(request) },
    { method: 'GET', path: '/_/clients/:connection/export', handle: (request) => screen.export(request) },
    { method: 'GET', path: '/_/clients/:connection/requests', handle: (request) => screen.requests(request) },
    { method: 'GET', path: '/_/connections', handle: (request) => screen.connections(request) },
  ];
};

const idOf = ({ params }: RouteRequest): string => params['connection'] ?? '';

class ClientsScreen {
  readonly #context: WebUiContext;
  readonly #broker: BrokerView;
  /** The connections that the web UIs of other brokers watch, by id. */
  readonly #watched = new Map<string, { readonly info: ConnectionView; readonly lease: Lease }>();
  #errorLease: Lease | undefined;
  #list: LiveLoop | undefined;

  constructor(context: WebUiContext, broker: BrokerView) {
    this.#context = context;
    this.#broker = broker;
  }

  // The tap needs the schemas of all requests, so it is loaded on first use.
  async #tap(): Promise<RequestTap> {
    const { RequestTap } = await import('./request-tap.ts');
    const collector = ClientCollector.of(this.#context);
    const broker = this.#broker;
    collector.tap ??= new RequestTap(
      this.#context.clock,
      broker,
      (topicId) => broker.metadata.topicById(topicId)?.name,
    );
    return collector.tap;
  }

  /** The broker that `?node=` names; undefined when it is this one. */
  #otherNode({ query }: RouteRequest): number | undefined {
    const text = query.get('node');
    if (text === null) return undefined;
    if (!/^\d{1,10}$/.test(text)) throw new HttpError(400, 'The parameter node must be the id of a broker.');
    return Number(text) === this.#broker.node.nodeId ? undefined : Number(text);
  }

  async list(): Promise<HttpResult> {
    const collector = ClientCollector.of(this.#context);
    const [tap] = await Promise.all([this.#tap(), collector.warmUp()]);
    this.#list ??= liveStateLoop<ClientsEvent>(this.#context, 'clients', async () =>
      listClients(await collector.collect()),
    );
    return tappedStream(tap, (stream) => {
      collector.errorViewerCount++;
      stream.onClose(() => collector.errorViewerCount--);
      this.#list?.add(stream);
    });
  }

  async streamRequests(request: RouteRequest): Promise<HttpResult> {
    const nodeId = this.#otherNode(request);
    if (nodeId !== undefined) {
      return { events: (stream) => streamRemoteRequests(this.#context, nodeId, idOf(request), stream) };
    }
    const tap = await this.#tap();
    const info = findConnection(this.#broker, idOf(request));
    return tappedStream(tap, (stream) => {
      if (info === undefined) stream.send('client', null);
      else streamLocalRequests(this.#context, this.#broker, tap, info, stream);
    });
  }

  /** The requests that the tab shows, one JSON object in each line. */
  async export(request: RouteRequest): Promise<HttpResult> {
    const nodeId = this.#otherNode(request);
    const { client, requests } =
      nodeId === undefined
        ? this.#requestsOf(await this.#tap(), findConnection(this.#broker, idOf(request)), 0)
        : await fetchRequestLog(this.#context, nodeId, idOf(request), 0);
    if (client === null) throw new HttpError(404, 'This connection is closed.');
    return {
      fileName: `requests-${client.clientId.slice(0, 50)}.ndjson`,
      contentType: 'application/x-ndjson',
      write: async (file) => {
        for (const line of requests) if (!(await file.write(`${JSON.stringify(line)}\n`))) return;
      },
    };
  }

  async requests(request: RouteRequest): Promise<HttpResult> {
    const tap = await this.#tap();
    const id = idOf(request);
    const open = findConnection(this.#broker, id);
    if (open !== undefined) {
      const start = (): (() => void) => {
        const cleanups = [tap.start(), tap.watch(open), () => this.#watched.delete(id)];
        return () => {
          for (const cleanup of cleanups) cleanup();
        };
      };
      getOrInsert(this.#watched, id, () => ({
        info: open,
        lease: new Lease(this.#context.clock, start),
      })).lease.renew();
    }
    // The last request may explain why the connection was closed.
    const response = this.#requestsOf(tap, this.#watched.get(id)?.info, Number(request.query.get('from')) || 0);
    return { json: open === undefined ? { ...response, client: null } : response };
  }

  #requestsOf(tap: RequestTap, info: ConnectionView | undefined, from: number): RequestLogResponse {
    if (info === undefined) return { client: null, requests: [], skippedCount: 0 };
    const { requests, skippedCount } = tap.trafficOf(info);
    const client = summarizeConnection(this.#broker, info, tap);
    return { client, requests: requests.filter(({ number }) => number >= from), skippedCount };
  }

  async connections({ query }: RouteRequest): Promise<HttpResult> {
    if (query.has('errors')) {
      const tap = await this.#tap();
      this.#errorLease ??= new Lease(this.#context.clock, () => tap.start());
      this.#errorLease.renew();
    }
    const response: ConnectionsResponse = { connections: await ClientCollector.of(this.#context).localConnections() };
    return { json: response };
  }
}

/** An event stream that intercepts client requests while it is open. */
function tappedStream(tap: RequestTap, follow: (stream: EventStream) => void): HttpResult {
  return {
    events: (stream) => {
      stream.onClose(tap.start());
      follow(stream);
    },
  };
}

function streamLocalRequests(
  context: WebUiContext,
  broker: BrokerView,
  tap: RequestTap,
  info: ConnectionView,
  stream: EventStream,
): void {
  const { clock } = context;
  const traffic = tap.trafficOf(info);
  stream.onClose(tap.watch(info));
  let nextNumber = traffic.requests[0]?.number ?? traffic.decodedCount;
  let skippedBefore = traffic.skippedCount;
  let isFirst = true;
  const sendNewRequests = (): void => {
    const requests = traffic.requests.filter(({ number }) => number >= nextNumber);
    // More requests may arrive between two polls than the buffer holds.
    const evicted = Math.max(0, (requests[0]?.number ?? nextNumber) - nextNumber);
    const skipped = traffic.skippedCount - skippedBefore + evicted;
    if (requests.length > 0 || skipped > 0 || isFirst) {
      const event: RequestsEvent = { isFirst, requests, skipped };
      if (stream.send('requests', event)) {
        isFirst = false;
        nextNumber = (requests.at(-1)?.number ?? nextNumber - 1) + 1;
        skippedBefore = traffic.skippedCount;
      }
    }
  };
  const repeat = (): void => {
    sendNewRequests();
    if (!stream.isClosed) clock.schedule(PUSH_INTERVAL_MS, repeat, true);
  };
  repeat();
  let isGone = false;
  const loop = new LiveLoop(context, async () => {
    if (isGone) return;
    isGone = findConnection(broker, info.id) === undefined;
    // The last request may explain the disconnect. Browsers stop listening after null.
    if (isGone) sendNewRequests();
    const event: ClientEvent = isGone ? null : summarizeConnection(broker, info, tap);
    stream.send('client', event);
  });
  loop.add(stream);
}
