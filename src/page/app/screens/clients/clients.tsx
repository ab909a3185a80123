import type { JSX } from 'preact';
import { count } from '../../../../base/text/counts.ts';
import type { ClientSummary, ClientsEvent, Hello } from '../../../api.ts';
import { Ago, Command, Lost, OtherPages } from '../../parts/basics.tsx';
import { List } from '../../parts/list.tsx';
import { Filter, filterText, Switch } from '../../parts/query-controls.tsx';
import { parts, query, to } from '../../route.ts';
import { useLatest } from '../../server.ts';
import { Client, clientName, libraryText } from './client.tsx';

/** All clients of this broker, or the requests of one of them. */
export function Clients({ hello }: { readonly hello: Hello }): JSX.Element {
  const [, connectionId = ''] = parts.value;
  return connectionId === '' ? <ClientList hello={hello} /> : <Client key={connectionId} connectionId={connectionId} />;
}

function ClientList({ hello }: { readonly hello: Hello }): JSX.Element {
  const { latest, connection } = useLatest<ClientsEvent>('/_/clients/live', 'clients');
  const text = filterText();
  const withAll = query.value.has('all');
  const { clients = [], more = 0 } = latest ?? {};
  const found = clients.filter(
    (client) => (withAll || client.kind === 'client') && JSON.stringify(client).toLowerCase().includes(text),
  );
  return (
    <>
      <Lost connection={connection} />
      <div class="tools">
        <Filter label="Find a client, library, topic or group" />
        <Switch name="all" label="Brokers and this page" />
      </div>
      <List
        label="Clients"
        items={found}
        keyOf={({ connectionId }) => connectionId}
        hrefOf={({ connectionId }) => to('clients', connectionId)}
        columns="var(--client-columns)"
        head={
          <>
            <span>Client</span>
            <span class="wide">Library</span>
            <span>Topics</span>
            <span class="wide">Groups</span>
            <span class="number wide">Requests</span>
            <span class="number">Errors</span>
            <span class="wide">Connected</span>
          </>
        }
        row={clientCells}
        empty={latest === undefined ? undefined : <NoClients hello={hello} isEmpty={text === ''} />}
      />
      {hello.otherPages.length > 0 && (
        <OtherPages
          hello={hello}
          path="/clients"
          text={`These clients are connected to broker ${hello.nodeId}. Others:`}
        />
      )}
      {more > 0 && <p class="faint">{count(more)} more connections are not listed.</p>}
    </>
  );
}

function topicsText({ writes, reads }: ClientSummary): string {
  const texts = [
    writes.length === 0 ? '' : `writes ${writes.join(', ')}`,
    reads.length === 0 ? '' : `reads ${reads.join(', ')}`,
  ];
  return texts.filter((text) => text !== '').join('; ');
}

function clientCells(client: ClientSummary): JSX.Element {
  const { kind, user, groups, requestCount, errorCount, lastError, connectedMs, address } = client;
  return (
    <>
      <span title={address}>
        {clientName(client)} {user !== null && <span class="faint">as {user} </span>}
        {kind !== 'client' && <span class="faint">{kind === 'page' ? 'this page' : 'a broker'}</span>}
      </span>
      <span class="faint wide">{libraryText(client)}</span>
      <span title={topicsText(client)}>{topicsText(client)}</span>
      <span class="wide">{groups.join(', ')}</span>
      <span class="number wide">{count(requestCount)}</span>
      <span class="number problem" title={lastError ?? undefined}>
        {errorCount === 0 ? '' : count(errorCount)}
      </span>
      <span class="faint wide">
        <Ago ms={connectedMs} />
      </span>
    </>
  );
}

function NoClients({ hello, isEmpty }: { readonly hello: Hello; readonly isEmpty: boolean }): JSX.Element {
  if (!isEmpty) return <p class="empty">No client fits this text.</p>;
  return (
    <div class="empty">
      <h1>No client is connected</h1>
      <p>
        Your applications appear here as soon as they connect to {hello.bootstrapServers}. You can then see each of
        their requests with its answer. This is a client, too:
      </p>
      <Command text={hello.firstCommands[2] ?? ''} />
    </div>
  );
}
