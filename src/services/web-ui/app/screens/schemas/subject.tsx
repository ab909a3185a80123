import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { messageOf } from '../../../../../common/base/errors.ts';
import type { ContentFormat, SubjectInfo } from '../../../api.ts';
import { Action } from '../../components/action.tsx';
import { Dialog, LoadError, Loading } from '../../components/basics.tsx';
import { FormDialog } from '../../components/form-dialog.tsx';
import { useAction, useDialog } from '../../components/hooks.ts';
import { FormatBadge, HighlightedJson } from '../../components/payload.tsx';
import { navigate, pathTo, query } from '../../route.ts';
import { readOnlyReason, request, useFetch } from '../../server.ts';
import { diffLines, incompatibilityReasons, indentJson } from './schema-text.ts';

const MAX_VERSIONS = 50;
/** The compatibility levels with their descriptions. */
const LEVELS: Readonly<Record<string, string>> = {
  BACKWARD: 'A new schema can read data of the previous version.',
  BACKWARD_TRANSITIVE: 'A new schema can read data of all earlier versions.',
  FORWARD: 'The previous version can read data of a new schema.',
  FORWARD_TRANSITIVE: 'All earlier versions can read data of a new schema.',
  FULL: 'Backward and forward compatible with the previous version.',
  FULL_TRANSITIVE: 'Backward and forward compatible with all versions.',
  NONE: 'No compatibility check.',
};

/** A version of a subject, as the registry returns it. */
export interface SchemaVersion {
  readonly subject: string;
  readonly version: number;
  readonly id: number;
  /** Missing for Avro. */
  readonly schemaType?: string;
  readonly schema: string;
  readonly references?: readonly { readonly name: string; readonly subject: string; readonly version: number }[];
}

export function formatOf(schemaType: string | undefined): ContentFormat {
  return schemaType === 'PROTOBUF' ? 'protobuf' : schemaType === 'JSON' ? 'json-schema' : 'avro';
}

/** The names of all topics; empty until they are known. */
export function useTopics(): readonly string[] {
  return useFetch<readonly string[]>('/_/topics').value ?? [];
}

/** The topic of a subject by TopicNameStrategy; undefined when there is none. */
export function topicOf(subject: string, topics: readonly string[]): string | undefined {
  const name = /^(.+)-(?:key|value)$/.exec(subject)?.[1];
  return topics.find((topic) => topic === name);
}

async function fetchVersions(path: string): Promise<readonly SchemaVersion[]> {
  const numbers = await request<number[]>('GET', `${path}/versions`);
  return Promise.all(
    numbers.slice(-MAX_VERSIONS).map((number) => request<SchemaVersion>('GET', `${path}/versions/${number}`)),
  );
}

/** One subject: its versions, the diff to the previous one, its compatibility level, and a form for a new version. */
export function Subject({ name, canChange }: { readonly name: string; readonly canChange: boolean }): JSX.Element {
  const reloadCount = useSignal(0);
  const dialog = useDialog<'version' | 'delete'>();
  const path = `/subjects/${encodeURIComponent(name)}`;
  const { value: all, errorMessage } = useFetch(`${path} ${reloadCount.value}`, {
    load: () => fetchVersions(path),
    keepPrevious: true,
  });
  const topic = topicOf(name, useTopics());
  if (errorMessage !== undefined) return <LoadError error={errorMessage} />;
  const selected = all?.find(({ version }) => String(version) === query.value.get('version')) ?? all?.at(-1);
  if (all === undefined || selected === undefined) return <Loading />;
  const previous = all[all.indexOf(selected) - 1];
  const reason = canChange
    ? undefined
    : (readOnlyReason.value ?? 'ottla ui only reads schemas. Change them with ottla schemas.');
  return (
    <>
      <div class="tools">
        <h1>{name}</h1>
        <FormatBadge format={formatOf(selected.schemaType)} />
        <span class="faint">Schema id {selected.id}</span>
        {topic !== undefined && <a href={`/?q=${encodeURIComponent(`topic:${topic}`)}`}>Records of {topic}</a>}
        <span class="space" />
        <Action label="New version" class="main" disabledReason={reason} onClick={dialog.opener('version')} />
        <Action label="Delete" class="danger" disabledReason={reason} onClick={dialog.opener('delete')} />
      </div>
      <nav class="tools" aria-label="Versions">
        {all.map(({ version }) => (
          <a
            key={version}
            class="button"
            aria-current={version === selected.version ? 'true' : undefined}
            href={`${pathTo('schema-registry', name)}?version=${version}`}
          >
            Version {version}
          </a>
        ))}
      </nav>
      {canChange && <CompatibilitySelect subject={name} />}
      <SchemaText selected={selected} previous={previous} />
      {(selected.references ?? []).length > 0 && (
        <p>
          References:{' '}
          {selected.references?.map((reference) => (
            <a
              key={reference.name}
              href={`${pathTo('schema-registry', reference.subject)}?version=${reference.version}`}
            >
              {reference.name}{' '}
            </a>
          ))}
        </p>
      )}
      {dialog.name === 'version' && (
        <NewVersion
          newest={all.at(-1) ?? selected}
          onClose={dialog.close}
          onDone={() => {
            dialog.close();
            navigate(pathTo('schema-registry', name), true);
            reloadCount.value++;
          }}
        />
      )}
      {dialog.name === 'delete' && <DeleteDialog name={name} path={path} onClose={dialog.close} />}
    </>
  );
}

function SchemaText(props: {
  readonly selected: SchemaVersion;
  readonly previous: SchemaVersion | undefined;
}): JSX.Element {
  const { selected, previous } = props;
  const text = indentJson(selected.schema);
  const lines = previous === undefined ? diffLines(text, text) : diffLines(indentJson(previous.schema), text);
  const isChanged = lines.some(({ kind }) => kind !== 'same');
  return (
    <section class="panel">
      {isChanged && <p class="faint">Compared with version {previous?.version}</p>}
      <pre class={isChanged ? 'schema diff' : 'schema'}>
        {lines.map(({ kind, text: line }, i) => (
          <span key={`${i} ${kind}`} class={kind}>
            {isChanged || selected.schemaType === 'PROTOBUF' ? line : <HighlightedJson text={line} />}
            {'\n'}
          </span>
        ))}
      </pre>
    </section>
  );
}

/** The compatibility level: the subject's override, or the global default. */
function CompatibilitySelect({ subject }: { readonly subject: string }): JSX.Element | null {
  const path = pathTo('config', subject);
  const reloadCount = useSignal(0);
  const { run, errorMessage } = useAction();
  const levels = useFetch(`${path} ${reloadCount.value}`, {
    load: async () => {
      const levelAt = async (url: string) => (await request<SubjectInfo>('GET', url)).compatibilityLevel ?? '';
      return { subjectLevel: await levelAt(`/_${pathTo('schemas', subject)}`), global: await levelAt('/config') };
    },
    keepPrevious: true,
  }).value;
  if (levels === undefined) return null;
  const { subjectLevel, global } = levels;
  const change = async (next: string): Promise<void> => {
    await run(() => (next === '' ? request('DELETE', path) : request('PUT', path, { compatibility: next })));
    reloadCount.value++;
  };
  return (
    <div class="tools">
      <label class="inline">
        Compatibility
        <select value={subjectLevel} onChange={(event) => change(event.currentTarget.value)}>
          <option value="">Global default ({global})</option>
          {Object.keys(LEVELS).map((name) => (
            <option key={name} value={name}>
              {name}
            </option>
          ))}
        </select>
      </label>
      <span class="faint">{LEVELS[subjectLevel || global]}</span>
      {errorMessage !== '' && <span class="problem">{errorMessage}</span>}
    </div>
  );
}

/** A form that checks a schema before it registers it. */
function NewVersion(props: {
  readonly newest: SchemaVersion;
  readonly onClose: () => void;
  readonly onDone: () => void;
}): JSX.Element {
  const { subject, schemaType, schema, references } = props.newest;
  const text = useSignal(indentJson(schema));
  const result = useSignal<readonly string[] | undefined>(undefined);
  const body = () => ({ schema: text.value, schemaType, references });
  const run = async (action: () => Promise<readonly string[]>): Promise<void> => {
    try {
      result.value = await action();
    } catch (error) {
      result.value = incompatibilityReasons(messageOf(error));
    }
  };
  const path = encodeURIComponent(subject);
  const check = (): Promise<void> =>
    run(async () => {
      const url = `/compatibility/subjects/${path}/versions?verbose=true`;
      const response = await request<{ is_compatible: boolean; messages?: string[] }>('POST', url, body());
      return response.is_compatible ? [] : incompatibilityReasons((response.messages ?? []).join(', '));
    });
  const register = (): Promise<void> =>
    run(async () => {
      await request('POST', `/subjects/${path}/versions`, body());
      props.onDone();
      return [];
    });
  return (
    <Dialog title={`New version of ${subject}`} onClose={props.onClose}>
      <div class="form">
        <textarea
          class="schema"
          rows={16}
          aria-label="Schema"
          spellcheck={false}
          value={text.value}
          onInput={(event) => {
            text.value = event.currentTarget.value;
            result.value = undefined;
          }}
        />
        {result.value?.length === 0 && <p role="status">The schema is compatible.</p>}
        {result.value !== undefined && result.value.length > 0 && (
          <ul class="reasons problem" role="alert">
            {result.value.map((message) => (
              <li key={message}>{message}</li>
            ))}
          </ul>
        )}
        <div class="tools">
          <button type="button" onClick={check}>
            Check compatibility
          </button>
          <button type="button" class="main" onClick={register}>
            Register
          </button>
        </div>
      </div>
    </Dialog>
  );
}

function DeleteDialog(props: {
  readonly name: string;
  readonly path: string;
  readonly onClose: () => void;
}): JSX.Element {
  const remove = () => request('DELETE', props.path).then(() => navigate(pathTo('schema-registry')));
  return (
    <FormDialog
      title={`Delete ${props.name}`}
      action="Delete subject"
      isDangerous
      onSubmit={remove}
      onClose={props.onClose}
    >
      <p>
        This is a soft delete: serializers no longer find the subject, but existing records can still be decoded by
        schema id.
      </p>
    </FormDialog>
  );
}
