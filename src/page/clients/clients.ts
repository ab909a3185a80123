import type { BrokerView, ConnectionView } from '../../broker/broker-view.ts';
import { type Answer, type EventStream, HttpError } from '../../http/answer.ts';
import type { ClientEvent, ClientsEvent, RequestsEvent } from '../api.ts';
import type { PageContext, PagePart } from '../context.ts';
import { LiveLoop, liveEvent } from '../live-loop.ts';
import { findConnection, summariseClient, summariseClients } from './client-summaries.ts';
import type { Wiretap } from './wiretap.ts';

/** New requests are sent this often. */
const REQUESTS_MS = 250;

/** The screen Clients: all connections of this broker, and the requests of one of them. Another Kafka does not tell them. */
export const clients: PagePart = (context) => {
  const { broker } = context;
  if (broker === undefined) return [];
  let tap: Wiretap | undefined;
  // The tap needs the schemas of all requests, so it is loaded with the first look.
  const loadTap = async (): Promise<Wiretap> => {
    const { Wiretap } = await import('./wiretap.ts');
    tap ??= new Wiretap(context.clock, broker, (topicId) => broker.metadata.topicById(topicId)?.name);
    return tap;
  };
  let list: LiveLoop | undefined;
  return [
    {
      method: 'GET',
      path: '/_/clients/live',
      handle: async () => {
        const loaded = await loadTap();
        list ??= liveEvent<ClientsEvent>(context, 'clients', () => summariseClients(broker, loaded));
        return observing(loaded, (stream) => list?.add(stream));
      },
    },
    {
      method: 'GET',
      path: '/_/clients/:connection/live',
      handle: async ({ params }) => {
        const loaded = await loadTap();
        const info = findConnection(broker, params['connection'] ?? '');
        return observing(loaded, (stream) => {
          if (info === undefined) stream.send('client', null);
          else followClient(context, broker, loaded, info, stream);
        });
      },
    },
    {
      method: 'GET',
      path: '/_/clients/:connection/export',
      handle: async ({ params }) => exportRequests(broker, await loadTap(), params['connection'] ?? ''),
    },
  ];
};

/** An event stream during which the tap is open. */
function observing(tap: Wiretap, follow: (stream: EventStream) => void): Answer {
  return {
    events: (stream) => {
      stream.onClose(tap.start());
      follow(stream);
    },
  };
}

function followClient(
  context: PageContext,
  broker: BrokerView,
  tap: Wiretap,
  info: ConnectionView,
  stream: EventStream,
): void {
  const { clock } = context;
  const traffic = tap.trafficOf(info);
  traffic.watcherCount++;
  stream.onClose(() => {
    if (--traffic.watcherCount === 0) traffic.requests.length = 0;
  });
  let nextNumber = traffic.requests[0]?.number ?? traffic.decodedCount;
  let skippedBefore = traffic.skippedCount;
  let isFirst = true;
  const sendNews = (): void => {
    const requests = traffic.requests.filter(({ number }) => number >= nextNumber);
    // Requests between two looks can be more than are remembered.
    const forgotten = Math.max(0, (requests[0]?.number ?? nextNumber) - nextNumber);
    const skipped = traffic.skippedCount - skippedBefore + forgotten;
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
    sendNews();
    if (!stream.isClosed) clock.schedule(REQUESTS_MS, repeat, true);
  };
  repeat();
  let isGone = false;
  const loop = new LiveLoop(context, async () => {
    if (isGone) return;
    isGone = findConnection(broker, info.id) === undefined;
    // The last request may be the reason for the end. Browsers stop listening after null.
    if (isGone) sendNews();
    const event: ClientEvent = isGone ? null : summariseClient(broker, tap, info);
    stream.send('client', event);
  });
  loop.add(stream);
}

/** The requests that the tab shows, one JSON object in each line. */
function exportRequests(broker: BrokerView, tap: Wiretap, id: string): Answer {
  const info = findConnection(broker, id);
  if (info === undefined) throw new HttpError(404, 'This connection is closed.');
  const { requests } = tap.trafficOf(info);
  return {
    fileName: `requests-${info.clientId.slice(0, 50)}.ndjson`,
    contentType: 'application/x-ndjson',
    write: async (file) => {
      for (const request of [...requests]) if (!(await file.write(`${JSON.stringify(request)}\n`))) return;
    },
  };
}
