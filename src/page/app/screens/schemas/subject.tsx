import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { messageOf } from '../../../../base/errors.ts';
import { Dialog, Failed } from '../../parts/basics.tsx';
import { FormDialog } from '../../parts/form-dialog.tsx';
import { useAction, useDialog } from '../../parts/hooks.ts';
import { go, query, to } from '../../route.ts';
import { request, useAnswer } from '../../server.ts';
import { differenceOf, indented, reasonsIn } from './schema-text.ts';

const MAX_VERSIONS = 50;
/** The levels of compatibility, with their meaning for a person who changes a schema. */
const LEVELS: Readonly<Record<string, string>> = {
  BACKWARD: 'new readers can read the records of the previous version',
  BACKWARD_TRANSITIVE: 'new readers can read all older records',
  FORWARD: 'readers with the previous version can read new records',
  FORWARD_TRANSITIVE: 'readers with any older version can read new records',
  FULL: 'both ways with the previous version',
  FULL_TRANSITIVE: 'both ways with all versions',
  NONE: 'anything goes',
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

export function formatName(schemaType = 'AVRO'): string {
  return { AVRO: 'Avro', JSON: 'JSON', PROTOBUF: 'Protobuf' }[schemaType] ?? schemaType;
}

/** The names of all topics; empty until they are known. */
export function useTopics(): readonly string[] {
  return useAnswer<readonly string[]>('/_/topics').value ?? [];
}

/** The topic whose records use a subject by the usual naming; undefined when there is none. */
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

/** One subject: its versions, the difference to an earlier one, its rules, and a form for the next version. */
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
  if (all === undefined || shown === undefined) return <p class="faint">Loading</p>;
  const before = all[all.indexOf(shown) - 1];
  return (
    <>
      <div class="tools">
        <h1>{name}</h1>
        <span class="faint">
          {formatName(shown.schemaType)}, id {shown.id}
        </span>
        {topic !== undefined && <a href={`/?q=${encodeURIComponent(`topic:${topic}`)}`}>Records of {topic}</a>}
        <span class="space" />
        {canChange && (
          <>
            <button type="button" class="main" onClick={dialog.opener('version')}>
              New version
            </button>
            <button type="button" class="danger" onClick={dialog.opener('delete')}>
              Delete
            </button>
          </>
        )}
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
          Uses{' '}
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
            {line}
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

/** The level of compatibility: one of the subject's own, or the one for all subjects. */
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
        Rule for new versions
        <select value={own} onChange={(event) => change(event.currentTarget.value)}>
          <option value="">as for all subjects ({global})</option>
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
        {result.value?.length === 0 && <p role="status">The schema keeps the rule of this subject.</p>}
        {result.value !== undefined && result.value.length > 0 && (
          <ul class="reasons problem" role="alert">
            {result.value.map((message) => (
              <li key={message}>{message}</li>
            ))}
          </ul>
        )}
        <div class="tools">
          <button type="button" onClick={check}>
            Check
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
      action="Delete the subject"
      isDangerous
      onSubmit={remove}
      onClose={props.onClose}
    >
      <p>
        Serializers cannot find the subject any more. Records that were written with it can still be read, because its
        schemas keep their ids.
      </p>
    </FormDialog>
  );
}
