import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { messageOf } from '../../../../base/errors.ts';
import type { ContentFormat } from '../../../api.ts';
import { Action } from '../../parts/action.tsx';
import { Dialog, Failed, Loading } from '../../parts/basics.tsx';
import { FormDialog } from '../../parts/form-dialog.tsx';
import { useAction, useDialog } from '../../parts/hooks.ts';
import { FormatBadge, Json } from '../../parts/payload.tsx';
import { go, query, to } from '../../route.ts';
import { readOnlyReason, request, useAnswer } from '../../server.ts';
import { differenceOf, indented, reasonsIn } from './schema-text.ts';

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
  return useAnswer<readonly string[]>('/_/topics').value ?? [];
}

/** The topic of a subject by TopicNameStrategy; undefined when there is none. */
export function topicOf(subject: string, topics: readonly string[]): string | undefined {
  const name = /^(.+)-(?:key|value)$/.exec(subject)?.[1];
  return topics.find((topic) => topic === name);
}

async function versionsAt(path: string): Promise<readonly SchemaVersion[]> {
  const numbers = await request<number[]>('GET', `${path}/versions`);
  return Promise.all(
    numbers.slice(-MAX_VERSIONS).map((number) => request<SchemaVersion>('GET', `${path}/versions/${number}`)),
  );
}

/** One subject: its versions, the diff to the previous one, its compatibility level, and a form for a new version. */
export function Subject({ name, canChange }: { readonly name: string; readonly canChange: boolean }): JSX.Element {
  const changes = useSignal(0);
  const dialog = useDialog<'version' | 'delete'>();
  const path = `/subjects/${encodeURIComponent(name)}`;
  const { value: all, problem } = useAnswer(`${path} ${changes.value}`, {
    load: () => versionsAt(path),
    keepsLast: true,
  });
  const topic = topicOf(name, useTopics());
  if (problem !== undefined) return <Failed problem={problem} />;
  const shown = all?.find(({ version }) => String(version) === query.value.get('version')) ?? all?.at(-1);
  if (all === undefined || shown === undefined) return <Loading />;
  const before = all[all.indexOf(shown) - 1];
  const reason = canChange
    ? undefined
    : (readOnlyReason.value ?? 'ottla ui only reads schemas. Change them with ottla schemas.');
  return (
    <>
      <div class="tools">
        <h1>{name}</h1>
        <FormatBadge format={formatOf(shown.schemaType)} />
        <span class="faint">Schema id {shown.id}</span>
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
            aria-current={version === shown.version ? 'true' : undefined}
            href={`${to('schema-registry', name)}?version=${version}`}
          >
            Version {version}
          </a>
        ))}
      </nav>
      {canChange && <Rule path={`/config/${encodeURIComponent(name)}`} />}
      <SchemaText shown={shown} before={before} />
      {(shown.references ?? []).length > 0 && (
        <p>
          References:{' '}
          {shown.references?.map((reference) => (
            <a key={reference.name} href={`${to('schema-registry', reference.subject)}?version=${reference.version}`}>
              {reference.name}{' '}
            </a>
          ))}
        </p>
      )}
      {dialog.name === 'version' && (
        <NewVersion
          newest={all.at(-1) ?? shown}
          onClose={dialog.close}
          onDone={() => {
            dialog.close();
            go(to('schema-registry', name), true);
            changes.value++;
          }}
        />
      )}
      {dialog.name === 'delete' && <Deletion name={name} path={path} onClose={dialog.close} />}
    </>
  );
}

function SchemaText(props: { readonly shown: SchemaVersion; readonly before: SchemaVersion | undefined }): JSX.Element {
  const { shown, before } = props;
  const text = indented(shown.schema);
  const lines = before === undefined ? differenceOf(text, text) : differenceOf(indented(before.schema), text);
  const isChanged = lines.some(({ kind }) => kind !== 'same');
  return (
    <section class="panel">
      {isChanged && <p class="faint">Compared with version {before?.version}</p>}
      <pre class={isChanged ? 'schema diff' : 'schema'}>
        {lines.map(({ kind, text: line }, i) => (
          <span key={`${i} ${kind}`} class={kind}>
            {isChanged || shown.schemaType === 'PROTOBUF' ? line : <Json text={line} />}
            {'\n'}
          </span>
        ))}
      </pre>
    </section>
  );
}

async function levelAt(path: string): Promise<string> {
  return (await request<{ compatibilityLevel?: string }>('GET', path)).compatibilityLevel ?? '';
}

/** The compatibility level: the subject's override, or the global default. */
function Rule({ path }: { readonly path: string }): JSX.Element | null {
  const changes = useSignal(0);
  const { run, problem } = useAction();
  const levels = useAnswer(`${path} ${changes.value}`, {
    load: async () => {
      // A subject without a level of its own has no config.
      const own = await levelAt(path).catch(() => '');
      return { own, global: await levelAt('/config') };
    },
    keepsLast: true,
  }).value;
  if (levels === undefined) return null;
  const { own, global } = levels;
  const change = async (next: string): Promise<void> => {
    await run(() => (next === '' ? request('DELETE', path) : request('PUT', path, { compatibility: next })));
    changes.value++;
  };
  return (
    <div class="tools">
      <label class="inline">
        Compatibility
        <select value={own} onChange={(event) => change(event.currentTarget.value)}>
          <option value="">Global default ({global})</option>
          {Object.keys(LEVELS).map((name) => (
            <option key={name} value={name}>
              {name}
            </option>
          ))}
        </select>
      </label>
      <span class="faint">{LEVELS[own || global]}</span>
      {problem !== '' && <span class="problem">{problem}</span>}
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
  const text = useSignal(indented(schema));
  const result = useSignal<readonly string[] | undefined>(undefined);
  const body = () => ({ schema: text.value, schemaType, references });
  const run = async (action: () => Promise<readonly string[]>): Promise<void> => {
    try {
      result.value = await action();
    } catch (error) {
      result.value = reasonsIn(messageOf(error));
    }
  };
  const path = encodeURIComponent(subject);
  const check = (): Promise<void> =>
    run(async () => {
      const url = `/compatibility/subjects/${path}/versions?verbose=true`;
      const answer = await request<{ is_compatible: boolean; messages?: string[] }>('POST', url, body());
      return answer.is_compatible ? [] : reasonsIn((answer.messages ?? []).join(', '));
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

function Deletion(props: { readonly name: string; readonly path: string; readonly onClose: () => void }): JSX.Element {
  const remove = () => request('DELETE', props.path).then(() => go(to('schema-registry')));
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
