import type { JSX } from 'preact';
import { counted } from '../../../../base/text/counts.ts';
import type { Hello } from '../../../api.ts';
import { Command, Failed } from '../../parts/basics.tsx';
import { List } from '../../parts/list.tsx';
import { Name } from '../../parts/name.tsx';
import { Filter } from '../../parts/query-controls.tsx';
import { parts, query, to } from '../../route.ts';
import { useAnswer } from '../../server.ts';
import { formatName, type SchemaVersion, Subject, topicOf, useTopics } from './subject.tsx';

/** The subjects of the schema registry, or one of them. */
export function Schemas({ hello }: { readonly hello: Hello }): JSX.Element {
  const subject = parts.value[1];
  // Only the registry that keeps the schemas can change them.
  const canChange = hello.isInside;
  return subject === undefined || subject === '' ? (
    <Subjects canChange={canChange} />
  ) : (
    <Subject key={subject} name={subject} canChange={canChange} />
  );
}

function Subjects({ canChange }: { readonly canChange: boolean }): JSX.Element {
  const { value: latest, problem } = useAnswer<readonly SchemaVersion[]>('/schemas?latestOnly=true');
  const topics = useTopics();
  const text = query.value.get('q') ?? '';
  if (problem !== undefined) return <Failed problem={problem} />;
  if (latest === undefined) return <p class="faint">Loading</p>;
  if (latest.length === 0) {
    return canChange ? <NoSchemas /> : <p class="empty faint">The topic _schemas has no schema yet.</p>;
  }
  const found = latest.filter(({ subject, schema }) =>
    `${subject}\n${schema}`.toLowerCase().includes(text.toLowerCase()),
  );
  return (
    <>
      <div class="tools">
        <Filter label="Find a subject, or a field in a schema" />
        <span class="faint">{counted(latest.length, 'subject')}</span>
      </div>
      <List
        label="Subjects"
        items={found}
        keyOf={({ subject }) => subject}
        hrefOf={({ subject }) => to('schema-registry', subject)}
        columns="var(--schema-columns)"
        head={
          <>
            <span>Subject</span>
            <span>Format</span>
            <span class="number wide">Newest version</span>
            <span class="wide">Topic</span>
          </>
        }
        row={({ subject, schemaType, version }) => (
          <>
            <span title={subject}>
              <Name text={subject} />
            </span>
            <span class="faint">{formatName(schemaType)}</span>
            <span class="number wide">{version}</span>
            <span class="faint wide">
              <Name text={topicOf(subject, topics) ?? ''} />
            </span>
          </>
        )}
        empty={<p class="empty faint">No subject has “{text}”.</p>}
      />
    </>
  );
}

function NoSchemas(): JSX.Element {
  const url = location.origin;
  return (
    <section class="empty">
      <h1>No schema yet</h1>
      <p>
        A schema says which fields the records of a topic have. Serializers register it here when they write the first
        record. Give them this address:
      </p>
      <Command text={`schema.registry.url=${url}`} />
      <p>Or register one by hand:</p>
      <Command text={`curl -d '{"schema":"{\\"type\\":\\"string\\"}"}' ${url}/subjects/first-topic-value/versions`} />
    </section>
  );
}
