import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { formatCount, pluralize } from '../../../../../common/base/text/counts.ts';
import { sizeText } from '../../../../../common/base/text/sizes.ts';
import type { ClientEvent, ClientSummary, RequestsEvent, WireRequest } from '../../../api.ts';
import { ConnectionLostBanner, CopyButton, Links, NotFound } from '../../components/basics.tsx';
import { HighlightedJson } from '../../components/payload.tsx';
import { Filter, filterText } from '../../components/query-controls.tsx';
import { Stat, Stats } from '../../components/stats.tsx';
import { pathTo, query } from '../../route.ts';
import { useEventStream } from '../../server.ts';
import { formatExactTime, needsDate } from '../../times.ts';

const MAX_BUFFERED = 1000;
const MAX_SHOWN = 200;

interface Events {
  client: ClientEvent;
  requests: RequestsEvent;
}

/** The client id, or a placeholder with the address when it is empty. */
export function clientName({ clientId, address }: ClientSummary): string {
  return clientId === '' ? `unnamed client at ${address}` : clientId;
}

/** The client software name and version; empty when the client does not report them. */
export function libraryText({ software, softwareVersion }: ClientSummary): string {
  return software === 'unknown' ? '' : `${software} ${softwareVersion}`;
}

/** A client connection, with a live log of its requests and responses. */
export function Client({ connectionId }: { readonly connectionId: string }): JSX.Element {
  const client = useSignal<ClientSummary | undefined>(undefined);
  const isClosed = useSignal(false);
  const requests = useSignal<readonly WireRequest[]>([]);
  const skipped = useSignal(0);
  /** The requests shown while paused; undefined = live. */
  const pausedRequests = useSignal<readonly WireRequest[] | undefined>(undefined);
  const pause = (): void => {
    pausedRequests.value ??= requests.value;
  };
  const path = `/_${pathTo('clients', connectionId)}`;
  const nodeId = query.value.get('node') ?? '';
  const node = /^\d{1,10}$/.test(nodeId) ? `?node=${nodeId}` : '';
  const connection = useEventStream<Events>(isClosed.value ? null : `${path}/live${node}`, {
    client: (event) => {
      isClosed.value = event === null;
      client.value = event ?? client.value;
    },
    requests: (event) => {
      // After a reconnect, the server may have restarted its numbering.
      const previous = event.isFirst ? [] : requests.value;
      requests.value = [...previous, ...event.requests].slice(-MAX_BUFFERED);
      skipped.value = event.isFirst ? event.skipped : skipped.value + event.skipped;
    },
  });
  const summary = client.value;
  if (summary === undefined && isClosed.value) {
    return (
      <NotFound title="Connection closed" reason="A client that reconnects gets a new connection." screen="clients" />
    );
  }
  const text = filterText();
  const source = pausedRequests.value ?? requests.value;
  const found = source.filter((request) => matchesFilter(request, text)).reverse();
  const emptyText = source.length === 0 ? 'Waiting for requests…' : 'No matching requests.';
  const newCount = requests.value.length - source.length;
  return (
    <>
      <ConnectionLostBanner connection={connection.value} />
      <div class="tools">
        <h1>{summary === undefined ? 'Client' : clientName(summary)}</h1>
        {isClosed.value && <span class="problem">The connection is closed.</span>}
      </div>
      {summary !== undefined && <ClientDetails client={summary} />}
      <div class="tools">
        <Filter label="Filter by API or text; -fetch excludes" />
        <button
          type="button"
          onClick={() => {
            pausedRequests.value = pausedRequests.value === undefined ? requests.value : undefined;
          }}
        >
          {pausedRequests.value === undefined
            ? 'Pause'
            : newCount > 0
              ? `Resume (${formatCount(newCount)} new)`
              : 'Resume'}
        </button>
        {!isClosed.value && (
          <a class="button" href={`${path}/export${node}`} download>
            Export
          </a>
        )}
      </div>
      {skipped.value > 0 && <p class="faint">{pluralize(skipped.value, 'request')} not decoded (rate too high).</p>}
      <RequestList requests={found} empty={emptyText} onOpen={pause} />
    </>
  );
}

function RequestList(props: {
  readonly requests: readonly WireRequest[];
  readonly empty: string;
  readonly onOpen: () => void;
}): JSX.Element {
  if (props.requests.length === 0) return <p class="panel faint">{props.empty}</p>;
  return (
    <section class="panel">
      <ol class="requests" aria-label="Requests, newest first">
        {props.requests.slice(0, MAX_SHOWN).map((request) => (
          <li key={request.number}>
            <Request request={request} onOpen={props.onOpen} />
          </li>
        ))}
      </ol>
    </section>
  );
}

/** True when the request contains every search term, and its API name contains no `-term`. */
function matchesFilter(request: WireRequest, text: string): boolean {
  const words = text.split(/\s+/).filter((word) => word !== '' && word !== '-');
  if (words.length === 0) return true;
  const name = request.name.toLowerCase();
  const all = JSON.stringify(request).toLowerCase();
  return words.every((word) => (word.startsWith('-') ? !name.includes(word.slice(1)) : all.includes(word)));
}

function ClientDetails({ client }: { readonly client: ClientSummary }): JSX.Element {
  const { address, nodeId, listener, user, connectedMs, writes, reads, groups } = client;
  const library = libraryText(client);
  const links = (label: string, screen: string, names: readonly string[]): JSX.Element | null =>
    names.length === 0 ? null : (
      <Stat label={label}>
        <Links screen={screen} names={names} />
      </Stat>
    );
  return (
    <section class="panel summary" aria-label="Summary">
      <Stats>
        <Stat label="Library">{library || 'unknown'}</Stat>
        <Stat label="Address">{address}</Stat>
        <Stat label="Broker">{nodeId}</Stat>
        <Stat label="Listener">{listener}</Stat>
        {user !== null && <Stat label="User">{user}</Stat>}
        <Stat label="Connected">{formatExactTime(connectedMs).slice(0, -4)}</Stat>
        {links('Produces to', 'topics', writes)}
        {links('Consumes', 'topics', reads)}
        {links('Groups', 'groups', groups)}
      </Stats>
    </section>
  );
}

function Request({ request, onOpen }: { readonly request: WireRequest; readonly onOpen: () => void }): JSX.Element {
  const { name, version, timeMs, tookMs, sizeBytes, errors } = request;
  const isOpen = useSignal(false);
  return (
    <details
      onToggle={(event) => {
        isOpen.value = event.currentTarget.open;
        if (isOpen.value) onOpen();
      }}
    >
      <summary>
        <time>{formatExactTime(timeMs).slice(needsDate(timeMs) ? 0 : 11)}</time>
        <span>{name}</span>
        <span class="number">{tookMs} ms</span>
        <span class="problem">{errors.join(', ')}</span>
      </summary>
      {isOpen.value && (
        <div class="exchange">
          <Message title={`Request, version ${version}, ${sizeText(sizeBytes)}`} content={request.request} />
          <Message title="Response" content={request.response} />
        </div>
      )}
    </details>
  );
}

function Message({
  title,
  content,
}: {
  readonly title: string;
  readonly content: WireRequest['request'];
}): JSX.Element {
  const text = content === null ? 'none' : typeof content === 'string' ? content : JSON.stringify(content, null, 2);
  return (
    <div>
      <p class="faint">
        {title} <CopyButton text={text} />
      </p>
      <pre>{typeof content === 'string' ? text : <HighlightedJson text={text} />}</pre>
    </div>
  );
}
