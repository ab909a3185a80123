import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { count } from '../../../../base/text/counts.ts';
import type { ClientSummary, ClientsEvent, Hello } from '../../../api.ts';
import { Ago, Command, Lost, OtherPages, Search } from '../../parts/basics.tsx';
import { List } from '../../parts/list.tsx';
import { parts, query, setQuery, to } from '../../route.ts';
import { useLive } from '../../server.ts';
import { Client } from './client.tsx';

/** All clients of this broker, or the requests of one of them. */
export function Clients({ hello }: { readonly hello: Hello }): JSX.Element {
  const [, connectionId = ''] = parts.value;
  return connectionId === '' ? <ClientList hello={hello} /> : <Client key={connectionId} connectionId={connectionId} />;
}

function ClientList({ hello }: { readonly hello: Hello }): JSX.Element {
  const latest = useSignal<ClientsEvent | undefined>(undefined);
  const connection = useLive<{ clients: ClientsEvent }>('/_/clients/live', {
    clients: (event) => {
      latest.value = event;
    },
  });
  const text = (query.value.get('q') ?? '').toLowerCase();
  const withAll = query.value.has('all');
  const { clients = [], more = 0 } = latest.value ?? {};
  const found = clients.filter(
    (client) => (withAll || client.kind === 'client') && JSON.stringify(client).toLowerCase().includes(text),
  );
  return (
    <>
      <Lost connection={connection.value} />
      <div class="tools">
        <Search
          label="Find a client, library, topic or group"
          value={query.value.get('q') ?? ''}
          onInput={(value) => setQuery('q', value)}
        />
        <label class="check">
          <input
            type="checkbox"
            checked={withAll}
            onChange={(event) => setQuery('all', event.currentTarget.checked ? '1' : '')}
          />
          Brokers and this page
        </label>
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
        empty={latest.value === undefined ? undefined : <NoClients hello={hello} isEmpty={text === ''} />}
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

/** The name of a client, also when it has none. */
export function clientName({ clientId, address }: ClientSummary): string {
  return clientId === '' ? `unnamed client at ${address}` : clientId;
}

/** The library of a client with its version; empty when the client does not tell it. */
export function libraryText({ software, softwareVersion }: ClientSummary): string {
  return software === 'unknown' ? '' : `${software} ${softwareVersion}`;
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
