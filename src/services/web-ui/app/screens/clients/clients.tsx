import './clients.css';
import type { JSX } from 'preact';
import { useEffect } from 'preact/hooks';
import { formatCount, plural, pluralize } from '../../../../../common/base/text/counts.ts';
import type { ClientSummary, ClientsEvent, ServerInfo } from '../../../api.ts';
import type { ApplicationSummary } from '../../../clients/api.ts';
import { ConnectionLostBanner, CopyableCommand, Links, Loading, TimeAgo } from '../../components/basics.tsx';
import { TruncatedName } from '../../components/name.tsx';
import { Filter, filterText, Switch } from '../../components/query-controls.tsx';
import { moveFocus, useKeys } from '../../keys.ts';
import { pathSegments, pathTo, query, setQuery } from '../../route.ts';
import { useLatestEvent } from '../../server.ts';
import { Client, clientName, libraryText } from './client.tsx';

/** The applications of the cluster, or the requests of one connection. */
export function Clients({ serverInfo }: { readonly serverInfo: ServerInfo }): JSX.Element {
  const [, connectionId = ''] = pathSegments.value;
  return connectionId === '' ? (
    <ClientList serverInfo={serverInfo} />
  ) : (
    <Client key={connectionId} connectionId={connectionId} />
  );
}

function ClientList({ serverInfo }: { readonly serverInfo: ServerInfo }): JSX.Element {
  const { latest, connection } = useLatestEvent<ClientsEvent>('/_/clients/live', 'clients');
  const text = filterText();
  const includeInternal = query.value.has('all');
  const { clients = [], applications = [], more = 0, silentBrokers: unresponsiveBrokers = [] } = latest ?? {};
  const byId = new Map(clients.map((client) => [`${client.nodeId} ${client.connectionId}`, client]));
  const found = applications
    .map((application) => ({
      application,
      connections: application.connections.flatMap(({ nodeId, connectionId, instance }) => {
        const client = byId.get(`${nodeId} ${connectionId}`);
        return client === undefined ? [] : { ...client, instance };
      }),
    }))
    .filter(({ application }) => includeInternal || application.kind === 'client')
    .filter(({ application: { name, programs }, connections }) =>
      JSON.stringify([name, programs, connections]).toLowerCase().includes(text),
    );
  useKeys([
    { keys: 'j', description: 'Next row', run: () => moveFocus('.applications .list-row', 1) },
    { keys: 'k', description: 'Previous row', run: () => moveFocus('.applications .list-row', -1) },
  ]);
  useEffect(() => {
    document.querySelector('.applications [open]')?.scrollIntoView({ block: 'nearest' });
  }, [latest === undefined]);
  return (
    <>
      <ConnectionLostBanner connection={connection} />
      <div class="tools">
        <Filter label="Filter by client, library, topic or group" />
        <Switch name="all" label="Internal clients" />
      </div>
      <section class="list applications" aria-label="Applications">
        <div class="list-head">
          <span>Application</span>
          <span class="wide">Library</span>
          <span class="wide">Topics</span>
          <span class="wide">Groups</span>
          <span class="number wide">Requests</span>
          <span class="number">Errors</span>
          <span class="wide">Connected</span>
        </div>
        {found.map(({ application, connections }) => (
          <Application key={application.id} application={application} clients={connections} serverInfo={serverInfo} />
        ))}
        {latest === undefined || latest.isLoading ? (
          <Loading />
        ) : (
          found.length === 0 && <NoClients serverInfo={serverInfo} isEmpty={text === ''} />
        )}
      </section>
      {unresponsiveBrokers.length > 0 && (
        <p class="faint">
          The clients of {plural(unresponsiveBrokers.length, 'broker')} {unresponsiveBrokers.join(', ')} are missing:
          unreachable.
        </p>
      )}
      {more > 0 && <p class="faint">Not listed: {pluralize(more, 'more connection')}.</p>}
    </>
  );
}

function namesIn(
  clients: readonly ClientSummary[],
  select: (client: ClientSummary) => string | readonly string[],
): string[] {
  return [...new Set(clients.flatMap(select))].filter((name) => name !== '').sort();
}

/** The row of an application. The URL says which one is expanded. */
function Application(props: {
  readonly application: ApplicationSummary;
  readonly clients: readonly (ClientSummary & { readonly instance: string })[];
  readonly serverInfo: ServerInfo;
}): JSX.Element {
  const { application, clients, serverInfo } = props;
  const { id, name, kind } = application;
  const instances = [...new Set(clients.map(({ instance }) => instance))].sort();
  const isOpen = query.value.get('open') === id;
  const users = namesIn(clients, ({ user }) => user ?? '');
  const topics = namesIn(clients, ({ writes, reads }) => [...writes, ...reads]);
  const groups = namesIn(clients, (client) => client.groups);
  const toggle = ({ currentTarget: { open } }: { readonly currentTarget: HTMLDetailsElement }): void => {
    if (open !== (query.value.get('open') === id)) setQuery('open', open ? id : '');
  };
  return (
    <details open={isOpen} onToggle={toggle}>
      <summary class="list-row">
        <span class="with-name" title={name}>
          <TruncatedName text={name} />
          <span class="faint rest">
            {' '}
            {users.length > 0 && `as ${users.join(', ')}, `}
            {kind === 'client' && instances.length > 1 && `${formatCount(instances.length)} instances, `}
            {pluralize(clients.length, 'connection')}
          </span>
        </span>
        <Cells clients={clients} />
      </summary>
      {isOpen &&
        instances.map((instance) => (
          <div key={instance}>
            {kind === 'client' && <h2 class="instance">{instance}</h2>}
            {clients
              .filter((client) => client.instance === instance)
              .map((client) => (
                <Connection key={`${client.nodeId} ${client.connectionId}`} client={client} serverInfo={serverInfo} />
              ))}
          </div>
        ))}
      {isOpen && kind === 'client' && (
        <p class="application-links faint">
          {topics.length > 0 && (
            <>
              Topics: <Links screen="topics" names={topics} />.{' '}
            </>
          )}
          {groups.length > 0 && (
            <>
              Groups: <Links screen="groups" names={groups} />.{' '}
            </>
          )}
          {topics.length + groups.length > 0 && <a href={`/flow?q=${encodeURIComponent(name)}`}>Show in Flow</a>}
        </p>
      )}
    </details>
  );
}

function Connection({
  client,
  serverInfo,
}: {
  readonly client: ClientSummary;
  readonly serverInfo: ServerInfo;
}): JSX.Element {
  const { nodeId, connectionId, address } = client;
  return (
    <a
      class="list-row"
      href={pathTo('clients', connectionId) + (nodeId === serverInfo.nodeId ? '' : `?node=${nodeId}`)}
    >
      <span class="with-name" title={`${clientName(client)} at ${address}`}>
        <span class="faint">broker {nodeId}: </span>
        <TruncatedName text={clientName(client)} />
      </span>
      <Cells clients={[client]} />
    </a>
  );
}

/** The cells after the name, for one connection or for all of an application. */
function Cells({ clients }: { readonly clients: readonly ClientSummary[] }): JSX.Element {
  const sum = (field: 'requestCount' | 'errorCount'): number => clients.reduce((all, client) => all + client[field], 0);
  const topics = (
    [
      ['produces', 'writes'],
      ['consumes', 'reads'],
    ] as const
  )
    .map(([verb, field]) => ({ verb, names: namesIn(clients, (client) => client[field]) }))
    .flatMap(({ verb, names }) => (names.length === 0 ? [] : `${verb} ${names.join(', ')}`))
    .join('; ');
  return (
    <>
      <span class="faint wide">{namesIn(clients, libraryText).join(', ')}</span>
      <span class="client-topics" title={topics}>
        <TruncatedName text={topics} />
      </span>
      <span class="wide">
        <TruncatedName text={namesIn(clients, ({ groups }) => groups).join(', ')} />
      </span>
      <span class="number wide">{formatCount(sum('requestCount'))}</span>
      <span
        class={sum('errorCount') === 0 ? 'number faint' : 'number problem'}
        title={namesIn(clients, ({ lastError }) => lastError ?? '').join('\n')}
      >
        {formatCount(sum('errorCount'))}
      </span>
      <span class="faint wide">
        <TimeAgo ms={Math.min(...clients.map(({ connectedMs }) => connectedMs))} />
      </span>
    </>
  );
}

function NoClients({
  serverInfo,
  isEmpty,
}: {
  readonly serverInfo: ServerInfo;
  readonly isEmpty: boolean;
}): JSX.Element {
  if (!isEmpty) return <p class="empty">No matching clients.</p>;
  return (
    <div class="empty">
      <h1>No clients connected</h1>
      <p>
        Clients that connect to {serverInfo.bootstrapServers} appear here with their requests and responses. Try it:
      </p>
      <CopyableCommand text={serverInfo.firstCommands[2] ?? ''} />
    </div>
  );
}
