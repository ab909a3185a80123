import { type Signal, signal } from '@preact/signals';
import type { JSX } from 'preact';
import { useLayoutEffect, useMemo } from 'preact/hooks';
import { sizeText } from '../../../../../common/base/text/sizes.ts';
import type { NewContent, NewRecord, RecordContent, RecordDetail, RecordLocation, SchemaSample } from '../../../api.ts';
import { Dialog } from '../../components/basics.tsx';
import { bindInput, useAction } from '../../components/hooks.ts';
import { navigate, pathTo } from '../../route.ts';
import { request, useFetch } from '../../server.ts';

const SCHEMA_DEBOUNCE_MS = 150;

/** A key, value or header value in the form. An unchanged one is not sent: the server copies the original bytes. */
interface Draft {
  readonly text: string;
  readonly isNull: boolean;
  readonly isUnchanged: boolean;
  /** True when the text is sent as it is, although there is a schema. */
  readonly isPlain: boolean;
  /** The name of a Protobuf message; by default that of the original, or the first one. */
  readonly message?: string | undefined;
}

type Schema = NonNullable<RecordContent['schema']> & { readonly schemaType?: string };

/** The latest schemas of a topic, by TopicNameStrategy. */
interface TopicSchemas {
  readonly topic: string;
  readonly key: Schema | undefined;
  readonly value: Schema | undefined;
}

async function schemasOf(topic: string): Promise<TopicSchemas> {
  const newest = async (subject: string): Promise<Schema | undefined> => {
    const path = `/subjects/${encodeURIComponent(subject)}/versions`;
    try {
      const found = await request<Schema>('GET', `${path}/latest`);
      // A version may come from another context, but the list of versions never does.
      if (found.subject !== subject) await request('GET', path);
      return found;
    } catch (error) {
      if (error instanceof Error && error.cause === 404) return undefined;
      throw error;
    }
  };
  const [key, value] = await Promise.all([newest(`${topic}-key`), newest(`${topic}-value`)]);
  return { topic, key, value };
}

interface HeaderDraft {
  readonly id: number;
  readonly name: string;
  readonly value: Draft;
  readonly originalIndex?: number;
}

const EMPTY_DRAFT: Draft = { text: '', isNull: false, isUnchanged: false, isPlain: false };
const NULL_DRAFT: Draft = { ...EMPTY_DRAFT, isNull: true };

function draftOf(content: RecordContent | null): Draft {
  return content === null ? NULL_DRAFT : { ...EMPTY_DRAFT, text: content.text ?? '', isUnchanged: true };
}

/** The schema for edited content: the original record's if it decoded successfully, otherwise the topic's latest. */
function schemaFor(original: RecordContent | null | undefined, newest: Schema | undefined): Schema | undefined {
  return original?.schema != null && original.problem === null ? original.schema : newest;
}

function contentOf(
  { text, isNull, isUnchanged, isPlain, message }: Draft,
  schema: Schema | undefined,
): NewContent | null {
  if (isNull) return null;
  if (isUnchanged) return { isUnchanged };
  return schema === undefined || isPlain ? { text } : { text, schemaId: schema.id, ...(message ? { message } : {}) };
}

function headerContentOf({ value, originalIndex }: HeaderDraft): NewContent | null {
  const content = contentOf(value, undefined);
  return value.isUnchanged && originalIndex !== undefined ? { isUnchanged: true, originalIndex } : content;
}

/** False for a header that was added and left empty. */
function isFilled({ name, value, originalIndex }: HeaderDraft): boolean {
  return name !== '' || value.text !== '' || originalIndex !== undefined;
}

/** False for content that is binary, undecodable or truncated (`isCut`). */
function isEditable(content: RecordContent | null | undefined): boolean {
  return content == null || (content.text !== null && content.problem === null && !content.isCut);
}

interface RecordFormProps {
  readonly topic: string;
  /** True when the topic is not just a guess, so that a draft for another topic is not restored. */
  readonly isTopicExplicit?: boolean;
  /** The record to start from. */
  readonly original: RecordDetail | null;
  readonly onClose: () => void;
}

function fieldsOf(topic: string, original: RecordDetail | null) {
  return {
    topic: signal(topic),
    partition: signal(original === null ? '' : String(original.partition)),
    key: signal(original === null ? NULL_DRAFT : draftOf(original.key)),
    value: signal(original === null ? EMPTY_DRAFT : draftOf(original.value)),
    headers: signal<readonly HeaderDraft[]>(
      (original?.headers ?? []).map(({ name, value }, i) => ({ id: i, name, value: draftOf(value), originalIndex: i })),
    ),
  };
}

type Fields = ReturnType<typeof fieldsOf>;

/** A new record that was not sent. It is still there when the form opens again. */
let unsentDraft: Fields | undefined;

function useFields({ topic, isTopicExplicit, original }: RecordFormProps): Fields {
  return useMemo(() => {
    if (original !== null) return fieldsOf(topic, original);
    const isForOtherTopic = isTopicExplicit === true && unsentDraft?.topic.value !== topic;
    if (unsentDraft === undefined || unsentDraft.value.value.text === '' || isForOtherTopic)
      unsentDraft = fieldsOf(topic, null);
    return unsentDraft;
  }, []);
}

function recordOf(fields: Fields, original: RecordDetail | null, newest: TopicSchemas | undefined): NewRecord {
  const { topic, partition, key, value, headers } = fields;
  return {
    topic: topic.value.trim(),
    partition: partition.value === '' ? null : Number(partition.value),
    key: contentOf(key.value, schemaFor(original?.key, newest?.key)),
    value: contentOf(value.value, schemaFor(original?.value, newest?.value)),
    headers: headers.value.filter(isFilled).map((header) => ({ name: header.name, value: headerContentOf(header) })),
    original:
      original === null ? null : { topic: original.topic, partition: original.partition, offset: original.offset },
  };
}

/** Produces a record: a new one, or an edited copy. */
export function RecordForm(props: RecordFormProps): JSX.Element {
  const { original, onClose } = props;
  const fields = useFields(props);
  const { run, errorMessage, isBusy } = useAction();
  const name = fields.topic.value.trim();
  const schemas = useFetch(name === '' ? null : name, { load: () => schemasOf(name), debounceMs: SCHEMA_DEBOUNCE_MS });
  // The dialog would give the focus to its first button.
  useLayoutEffect(() => document.getElementById('record-Value')?.focus(), []);
  const send = (event: Event): void => {
    event.preventDefault();
    if (isBusy) return;
    void run(async () => {
      // The user may submit before the schemas have loaded. When loading has failed, the form already shows that.
      const isKnown = schemas.value?.topic === name || schemas.errorMessage !== undefined;
      const newest = isKnown ? schemas.value : await schemasOf(name);
      const written = await request<RecordLocation>('POST', '/_/records', recordOf(fields, original, newest));
      if (original === null) unsentDraft = undefined;
      onClose();
      navigate(pathTo('topics', written.topic, written.partition, written.offset) + location.search);
    });
  };
  return (
    <Dialog title={original === null ? 'Produce record' : 'Edit and resend'} onClose={onClose}>
      <form
        class="form"
        onSubmit={send}
        onKeyDown={(event) => {
          if (event.key === 'Enter' && (event.ctrlKey || event.metaKey)) send(event);
        }}
      >
        <TopicPartitionFields fields={fields} />
        <ContentField
          label="Key"
          draft={fields.key}
          original={original?.key}
          schema={schemaFor(original?.key, schemas.value?.key)}
          rows={1}
        />
        <ContentField
          label="Value"
          draft={fields.value}
          original={original?.value}
          schema={schemaFor(original?.value, schemas.value?.value)}
          rows={10}
        />
        {schemas.errorMessage !== undefined && (
          <p class="faint">
            The topic's schemas could not be loaded, so the content is sent as plain text. {schemas.errorMessage}
          </p>
        )}
        <Headers headers={fields.headers} />
        {errorMessage !== '' && (
          <p class="problem" role="alert">
            {errorMessage}
          </p>
        )}
        <div class="tools">
          <button type="submit" class="main" disabled={isBusy}>
            Send
          </button>
          <span class="faint">or Ctrl+Enter</span>
        </div>
      </form>
    </Dialog>
  );
}

function TopicPartitionFields({ fields }: { readonly fields: Fields }): JSX.Element {
  return (
    <div class="columns">
      <label>
        Topic
        <input required value={fields.topic.value} onInput={bindInput(fields.topic)} />
      </label>
      <label>
        Partition
        <input
          type="number"
          min={0}
          placeholder="by key"
          value={fields.partition.value}
          onInput={bindInput(fields.partition)}
        />
      </label>
    </div>
  );
}

interface ContentFieldProps {
  readonly label: string;
  readonly draft: Signal<Draft>;
  readonly original: RecordContent | null | undefined;
  /** The schema with which the server encodes edited content. */
  readonly schema: Schema | undefined;
  readonly rows: number;
}

function ContentField({ label, draft, original, schema, rows }: ContentFieldProps): JSX.Element {
  const { text, isNull, isUnchanged, isPlain, message } = draft.value;
  const isProtobuf = schema?.schemaType === 'PROTOBUF' || original?.message !== undefined;
  const isReadOnly = isUnchanged && !isEditable(original);
  const { run, errorMessage } = useAction();
  const insertSample = async ({ id, subject }: Schema): Promise<void> => {
    const parameters = { schemaId: String(id), subject: subject ?? '', message: message || (original?.message ?? '') };
    const sample = await request<SchemaSample>('GET', `/_/records/sample?${new URLSearchParams(parameters)}`);
    draft.value = { ...EMPTY_DRAFT, text: sample.text, message };
    document.getElementById(`record-${label}`)?.focus();
  };
  return (
    <div class="field">
      <div class="tools">
        <label for={`record-${label}`}>{label}</label>
        <span class="space" />
        {schema !== undefined && (
          <button type="button" class="quiet" onClick={() => run(() => insertSample(schema))}>
            Insert sample {label.toLowerCase()}
          </button>
        )}
        <label class="choice">
          <input
            type="checkbox"
            aria-label={`${label} is null`}
            checked={isNull}
            onChange={(event) => {
              draft.value = event.currentTarget.checked
                ? NULL_DRAFT
                : original == null
                  ? EMPTY_DRAFT
                  : draftOf(original);
            }}
          />
          null
        </label>
      </div>
      {isReadOnly ? (
        <p class="tools">
          <span class="faint">
            {sizeText(original?.sizeBytes ?? 0)} sent unchanged{original?.schema != null && ', with the same schema'}
          </span>
          <button
            type="button"
            class="quiet"
            onClick={() => {
              draft.value = { ...EMPTY_DRAFT, text };
            }}
          >
            Replace with text
          </button>
        </p>
      ) : (
        <textarea
          id={`record-${label}`}
          rows={rows}
          spellcheck={false}
          placeholder={isNull ? 'null' : ''}
          value={text}
          onInput={(event) => {
            draft.value = { ...EMPTY_DRAFT, text: event.currentTarget.value, isPlain, message };
          }}
        />
      )}
      {errorMessage !== '' && (
        <p class="problem" role="alert">
          {errorMessage}
        </p>
      )}
      {isProtobuf && !isNull && !isUnchanged && !isPlain && (
        <MessageField label={label} draft={draft} original={original} />
      )}
      {schema !== undefined && !isNull && !isUnchanged && (
        <p class="faint">
          {isPlain ? 'sent as plain text' : `encoded with version ${schema.version} of ${schema.subject}`}{' '}
          <button
            type="button"
            class="quiet"
            onClick={() => {
              draft.value = { ...draft.value, isPlain: !isPlain };
            }}
          >
            {isPlain ? `Encode with version ${schema.version} of ${schema.subject}` : 'Send as plain text'}
          </button>
        </p>
      )}
    </div>
  );
}

function MessageField({
  label,
  draft,
  original,
}: Pick<ContentFieldProps, 'label' | 'draft' | 'original'>): JSX.Element {
  return (
    <input
      aria-label={`Protobuf message of the ${label.toLowerCase()}`}
      placeholder={`message: ${original?.message ?? 'the first one of the schema'}`}
      value={draft.value.message ?? ''}
      onInput={({ currentTarget }) => {
        draft.value = { ...draft.value, message: currentTarget.value.trim() };
      }}
    />
  );
}

function Headers({ headers }: { readonly headers: Signal<readonly HeaderDraft[]> }): JSX.Element {
  const change = (id: number, changes: Partial<HeaderDraft>): void => {
    headers.value = headers.value.map((header) => (header.id === id ? { ...header, ...changes } : header));
  };
  return (
    <div class="field">
      {headers.value.map(({ id, name, value }) => (
        <div key={id} class="tools header-field">
          <input
            aria-label="Header name"
            placeholder="name"
            value={name}
            onInput={(event) => change(id, { name: event.currentTarget.value })}
          />
          <input
            aria-label="Header value"
            placeholder={value.isNull ? 'null' : 'value'}
            value={value.text}
            onInput={(event) => change(id, { value: { ...EMPTY_DRAFT, text: event.currentTarget.value } })}
          />
          <button
            type="button"
            class="quiet"
            onClick={() => {
              headers.value = headers.value.filter((header) => header.id !== id);
            }}
          >
            Remove
          </button>
        </div>
      ))}
      <div>
        <button
          type="button"
          class="quiet"
          onClick={() => {
            const id = Math.max(-1, ...headers.value.map((header) => header.id)) + 1;
            headers.value = [...headers.value, { id, name: '', value: EMPTY_DRAFT }];
          }}
        >
          Add header
        </button>
      </div>
    </div>
  );
}
