import type { JSX } from 'preact';
import { pluralize } from '../../../../../common/base/text/counts.ts';
import { fetchAllPages } from '../../../../../schema-registry/pagination.ts';
import type { ServerInfo } from '../../../api.ts';
import { CopyableCommand, LoadError, Loading } from '../../components/basics.tsx';
import { List } from '../../components/list.tsx';
import { TruncatedName } from '../../components/name.tsx';
import { FormatBadge } from '../../components/payload.tsx';
import { Filter } from '../../components/query-controls.tsx';
import { pathSegments, pathTo, query } from '../../route.ts';
import { request, useFetch } from '../../server.ts';
import { formatOf, type SchemaVersion, Subject, topicOf, useTopics } from './subject.tsx';

/** The subjects of the schema registry, or one of them. */
export function Schemas({ serverInfo }: { readonly serverInfo: ServerInfo }): JSX.Element {
  const subject = pathSegments.value[1];
  // Only the broker's built-in registry is writable from the web UI.
  const canChange = serverInfo.isEmbedded;
  return subject === undefined || subject === '' ? (
    <Subjects canChange={canChange} />
  ) : (
    <Subject key={subject} name={subject} canChange={canChange} />
  );
}

function Subjects({ canChange }: { readonly canChange: boolean }): JSX.Element {
  const path = '/schemas?latestOnly=true';
  const { value: latest, errorMessage } = useFetch(path, {
    load: () => fetchAllPages(path, (page) => request<SchemaVersion[]>('GET', page)),
  });
  const topics = useTopics();
  const text = query.value.get('q') ?? '';
  if (errorMessage !== undefined) return <LoadError error={errorMessage} />;
  if (latest === undefined) return <Loading />;
  if (latest.length === 0) {
    return canChange ? <NoSchemas /> : <p class="empty faint">No schemas.</p>;
  }
  const found = latest.filter(({ subject, schema }) =>
    `${subject}\n${schema}`.toLowerCase().includes(text.toLowerCase()),
  );
  return (
    <>
      <div class="tools">
        <Filter label="Filter by subject or field" />
        <span class="faint">{pluralize(latest.length, 'subject')}</span>
      </div>
      <List
        label="Subjects"
        items={found}
        keyOf={({ subject }) => subject}
        hrefOf={({ subject }) => pathTo('schema-registry', subject)}
        columns="var(--schema-columns)"
        head={
          <>
            <span>Subject</span>
            <span>Format</span>
            <span class="number wide">Latest version</span>
            <span class="wide">Topic</span>
          </>
        }
        row={({ subject, schemaType, version }) => (
          <>
            <span title={subject}>
              <TruncatedName text={subject} />
            </span>
            <span>
              <FormatBadge format={formatOf(schemaType)} />
            </span>
            <span class="number wide">{version}</span>
            <span class="faint wide">
              <TruncatedName text={topicOf(subject, topics) ?? ''} />
            </span>
          </>
        )}
        empty={<p class="empty faint">No matching subjects.</p>}
      />
    </>
  );
}

function NoSchemas(): JSX.Element {
  const url = location.origin;
  return (
    <section class="empty">
      <h1>No schemas yet</h1>
      <p>Point your serializers at the built-in schema registry:</p>
      <CopyableCommand text={`schema.registry.url=${url}`} />
      <p>Or register a schema:</p>
      <CopyableCommand
        text={`curl -d '{"schema":"{\\"type\\":\\"string\\"}"}' ${url}/subjects/first-topic-value/versions`}
      />
    </section>
  );
}
